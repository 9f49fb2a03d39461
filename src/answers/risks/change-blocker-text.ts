/**
 * Says why replicas and configs must not be changed now, as clauses. engine/questions/risks/change-blockers.ts decides
 * that.
 */
import { brokers, count } from '../../model/text/text.ts'
import type { ChangeBlocker, ReassignmentBlocker } from '../../engine/questions/risks/change-blockers.ts'

const brokersAre = (ids: readonly number[]): string => `${brokers(ids)} ${ids.length === 1 ? 'is' : 'are'}`
const are = (number: number, what: string): string => `${count(number, what)} ${number === 1 ? 'is' : 'are'}`

const diskStates = { failed: 'offline', full: 'full', filling: 'filling up' }

export function changeBlockerText(blocker: ChangeBlocker): string {
  switch (blocker.kind) {
    case 'brokers_down':
      return `${brokersAre(blocker.brokers)} down`
    case 'brokers_unknown':
      return `${brokersAre(blocker.brokers)} not known to be up`
    case 'brokers_unregistered':
      return `${brokersAre(blocker.brokers)} not registered in the cluster`
    case 'brokers_degraded':
      return `${brokersAre(blocker.brokers)} degraded`
    case 'request_unanswered':
      return `${brokersAre(blocker.brokers)} not answering a request`
    case 'quorum_lost':
      return 'the quorum is lost'
    case 'quorum_suspect':
      return 'the quorum may be lost'
    case 'reassigning':
      return `a reassignment of ${count(blocker.count, 'partition')} is running`
    case 'isr_unknown':
      return 'it is not known which replicas are in sync'
    case 'leaders_disputed':
      return 'the brokers disagree on the leaders of partitions'
    case 'disk':
      return `a log directory of broker ${blocker.disk.broker} is ${diskStates[blocker.disk.state]}`
    case 'leaderless':
      return `${are(blocker.count, 'partition')} offline`
    case 'offline_replicas':
      return `${are(blocker.count, 'replica')} offline`
    case 'under_replicated':
      return `${are(blocker.count, 'partition')} under-replicated`
    case 'stalled':
      return `writes to ${count(blocker.count, 'partition')} are stalled`
    case 'turn':
      return 'may-stop has granted a turn for a restart'
  }
}

const unknown = 'it is not known whether a reassignment is running'

export const reassignmentBlockerTexts: Readonly<Record<ReassignmentBlocker, string>> = {
  not_offered: 'this service places the replicas itself',
  one_broker: 'the cluster has only one broker. To survive a failure, add brokers first',
  denied: `${unknown}, as the exporter lacks the ACL Describe on the cluster`,
  hidden_topics: `${unknown}, as ACLs may hide topics`,
  unanswered: `${unknown}, as the controller has not responded`,
}
