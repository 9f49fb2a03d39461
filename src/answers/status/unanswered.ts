/** The sentences for a broker that responds to probes, but leaves a request unanswered. */
import type { RequestSubject } from '../../model/facts/unanswered.ts'
import { brokers, capitalize, durationText, list, nameText } from '../../model/text/text.ts'
import type { Situation } from '../../engine/situation.ts'
import type { ShownFault } from '../../engine/tracking/faults/faults.ts'
import { lostQuorum } from '../../engine/questions/quorum/proof.ts'
import { unwatchedGroups } from '../../engine/questions/groups/unwatched.ts'
import { noRestartWithoutQuorum } from '../advice/shared-cautions.ts'
import { withQuote } from '../advice/repeated-error-text.ts'
import { providerAdvice, type Wording } from '../../wording/sentences.ts'

const subjects: Readonly<Record<RequestSubject, string>> = {
  topics: 'topic metadata',
  offsets: 'its offsets',
  groups: 'its consumer groups',
  transactions: 'its transactions',
  log_dirs: 'its log directories',
  producers: 'its producers',
  record_times: 'record timestamps',
  records: 'a record',
  coordinator: 'its consumer groups',
  configs: 'its configs',
}

export const asksAgain = 'The exporter asks again by itself.'

/** After a test of the authorizer was lost with its connection, the exporter waits for a day. Only a restart ends that sooner. */
export const unansweredMetadataAdvice = `A request for topic metadata is unanswered. Check the brokers' load and their authorizer. ${asksAgain} If other clients get metadata again and the exporter does not within 6 minutes, restart the exporter.`

const mayBeLost = `The request may be delayed in the broker, or lost in the network. ${asksAgain}`

export function unansweredText(fault: ShownFault<'request_unanswered'>, situation: Situation): Wording {
  const { subject, since } = fault.detail
  const broker = capitalize(brokers(fault.brokers))
  const duration = durationText(Math.round((situation.at.mono - since) / 1_000))
  const caveat = fault.severity === 'unknown' ? ' Not known whether writes to its partitions succeed.' : ''
  const unwatched = unwatchedText(situation, fault.brokers)
  return {
    text: `${broker} responds, but has not answered a request for ${subjects[subject]} for ${duration}.${caveat}${unwatched}`,
    advice: adviceOn(fault, situation),
  }
}

function adviceOn(fault: ShownFault<'request_unanswered'>, situation: Situation): string {
  const { subject, isStuck } = fault.detail
  const { mode, service } = situation.judgement
  const broker = brokers(fault.brokers)
  if (service.isManaged) return isStuck ? `${providerAdvice} ${asksAgain}` : mayBeLost
  if (lostQuorum(situation) !== undefined)
    return `Restore the quorum first. ${noRestartWithoutQuorum(broker).text} ${asksAgain}`
  if (!isStuck) return mayBeLost
  const causes = [
    'the disk',
    ...(mode === 'kraft' ? [] : ['ZooKeeper']),
    ...(subject === 'topics' ? ['the authorizer'] : []),
    ...(subject === 'record_times' ? ['remote storage'] : []),
  ]
  const look = `Check the disks of ${broker}, and take a thread dump (jstack). If no thread is blocked on ${causes.join(' or ')}, check the broker's load and the exporter's connection to it.`
  return `${withQuote(look, situation, [{ kind: 'broker', id: String(fault.brokers[0]) }])} ${asksAgain}`
}

/**
 * Names the consumer groups that are not watched because these brokers cannot be read, with a leading space. Empty if
 * there is no such group.
 */
export function unwatchedText(situation: Situation, unread: readonly number[]): string {
  const { ids, isPartial } = unwatchedGroups(situation, unread)
  if (ids.length === 0) return isPartial ? ` Consumer groups coordinated by ${brokers(unread)} may not be watched.` : ''
  const names = list(ids.map((id) => nameText(id)))
  return ` Consumer groups not watched: ${names}${isPartial ? ', and possibly others' : ''}.`
}

export function canaryUnansweredText(fault: ShownFault<'canary_unanswered'>): Wording {
  return {
    text: `Not known whether writes through ${brokers(fault.brokers)} succeed: a request of the canary is unanswered.`,
    advice: mayBeLost,
  }
}
