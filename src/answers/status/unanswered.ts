/** The sentences for a broker that responds to probes, but leaves a request unanswered. */
import type { RequestSubject } from '../../model/facts/unanswered.ts'
import { brokers, capitalize, durationText } from '../../model/text/text.ts'
import type { Situation } from '../../engine/situation.ts'
import type { ShownFault } from '../../engine/tracking/faults/faults.ts'
import { lostQuorum } from '../../engine/questions/quorum/proof.ts'
import { noRestartWithoutQuorum } from '../advice/shared-cautions.ts'
import type { Wording } from './finding.ts'
import { complaintAdvice } from '../advice/complaint-text.ts'

const subjects: Readonly<Record<RequestSubject, string>> = {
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

export const noMoreRequests = 'The exporter sends no more such requests until the broker answers.'

export function unansweredText(fault: ShownFault<'request_unanswered'>, situation: Situation): Wording {
  const { at, judgement } = situation
  const complaint = complaintAdvice(situation, [{ kind: 'broker', id: String(fault.brokers[0]) }])
  const { subject, since, isLost } = fault.detail
  const broker = brokers(fault.brokers)
  const duration = durationText(Math.round((at.mono - since) / 1_000))
  const doubt = fault.severity === 'unknown' ? ' Not known whether writes to its partitions succeed.' : ''
  const causes = [
    'the disk',
    ...(judgement.mode === 'kraft' ? [] : ['ZooKeeper']),
    ...(subject === 'record_times' ? ['remote storage'] : []),
  ]
  const otherwise =
    isLost === true
      ? 'restart the exporter: the connection has closed, so no answer can come'
      : "check the broker's load and the exporter's connection to it"
  const look =
    complaint === undefined
      ? `Check the disks of ${broker}, and take a thread dump (jstack).`
      : `${complaint} Take a thread dump (jstack).`
  const todo =
    lostQuorum(situation) === undefined
      ? `${look} If no thread is blocked on ${causes.join(' or ')}, ${otherwise}.`
      : `Restore the quorum first. ${noRestartWithoutQuorum(broker).text}`
  return {
    text: `${capitalize(broker)} responds, but has not answered a request for ${subjects[subject]} for ${duration}.${doubt}`,
    advice: isLost === true ? todo : `${todo} ${noMoreRequests}`,
  }
}
