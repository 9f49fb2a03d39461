/** The sentences about one topic. The page, the JSON and `status --topic` show the same ones. */
import type { PartitionState, UnknownCause } from '../../engine/questions/topics/access.ts'
import type { AbsentBrokers, Tolerance, ToleranceGap, TopicVerdict } from '../../engine/tracking/topic-verdicts.ts'
import { allOf, brokers, capitalize, count, fullList, thousands } from '../../model/text/text.ts'
import type { Finding } from '../status/finding.ts'

const causeTexts: Readonly<Record<UnknownCause, string>> = {
  stale: 'the exporter has no current metadata of the cluster',
  canary: "the exporter does not judge its canary's topic, which no application depends on",
  leader: 'the exporter cannot confirm that every leader serves clients',
  follower: 'the exporter cannot confirm that every in-sync replica works',
  min_isr: 'a replica is out of sync, and min.insync.replicas is not known',
  offsets: 'the exporter has no current offsets to show that writes complete',
}

const gapTexts: Readonly<Record<ToleranceGap, string>> = {
  replicas: 'the state of its replicas is not known',
  min_isr: 'min.insync.replicas is not known',
  quorum: 'a failover needs the quorum, and it is not known whether the quorum works',
  troubled_broker: 'a broker with a fault may be unable to take over',
  cluster_fault: 'the cluster is not known to be stable',
}

/** Completes "3 partitions", in the singular and in the plural. */
const predicates: Readonly<Partial<Record<PartitionState, readonly [string, string]>>> = {
  leaderless: ['has no leader', 'have no leader'],
  unreachable_leader: ['has no reachable leader', 'have no reachable leader'],
  under_min_isr: ['is under min ISR', 'are under min ISR'],
  stalled: ['does not complete writes', 'do not complete writes'],
  never_writable: ['has fewer replicas than min.insync.replicas', 'have fewer replicas than min.insync.replicas'],
  under_replicated: ['is under-replicated', 'are under-replicated'],
}

/** `findings` are those of the topic's own faults. */
export function summaryOf(
  verdict: TopicVerdict,
  tolerance: Tolerance,
  findings: readonly Finding[],
  absent: AbsentBrokers,
): string {
  const { writes, troubledBrokers, stalledGroups, hasClusterFault, areTransactionsStalled } = verdict
  const sentences = [
    accessText(verdict),
    statesText(verdict),
    ...absenceTexts(absent),
    writes.answer === 'yes' && toleranceText(tolerance),
    troubledBrokers.length > 0 &&
      writes.failing === 0 &&
      `It has replicas on ${brokers(troubledBrokers)}, which ${troubledBrokers.length === 1 ? 'has' : 'have'} a fault.`,
    hasClusterFault && writes.failing === 0 && 'The cluster has a fault that may affect this topic.',
    areTransactionsStalled && writes.answer !== 'no' && 'Transactional producers may be unable to commit.',
    findings[0]?.text ?? false,
    stalledGroups > 0 && `${thousands(stalledGroups)} of its consumer groups cannot commit or rebalance.`,
  ]
  return sentences.filter((sentence) => sentence !== false).join(' ')
}

function absenceTexts({ down, inMaintenance }: AbsentBrokers): readonly (string | false)[] {
  const about = (ids: readonly number[], singular: string, plural: string): string | false =>
    ids.length > 0 && `${capitalize(brokers(ids))} ${ids.length === 1 ? singular : plural}.`
  return [
    about(down, 'does not answer', 'do not answer'),
    about(inMaintenance, 'is in maintenance', 'are in maintenance'),
  ]
}

function accessText({ writes, reads, unknownCause }: TopicVerdict): string {
  const because = unknownCause === undefined ? '' : `: ${causeTexts[unknownCause]}`
  if (writes.answer === 'yes') return 'Can be written and read.'
  if (reads.answer === 'no') return 'Cannot be written or read.'
  if (writes.answer === 'unknown') {
    return reads.answer === 'yes'
      ? `Can be read. Whether it can be written is not known${because}.`
      : `Whether it can be written and read is not known${because}.`
  }
  const ofWrites = `${writes.answer === 'no' ? 'All' : 'Some'} writes with acks=all fail`
  // A partition that cannot be read takes no writes at all, whatever their acks.
  if (reads.answer === 'partly')
    return writes.answer === 'no'
      ? `${ofWrites}. Some partitions cannot be written or read at all.`
      : 'Some writes and reads fail.'
  return `${ofWrites}. ${reads.answer === 'yes' ? 'Can be read.' : 'Whether it can be read is not known.'}`
}

/** `2 of 6 partitions have no leader and 1 is under min ISR.` */
function statesText({ affected, topic }: TopicVerdict): string | false {
  const clauses = Object.entries(predicates)
    .map(([state, forms]) => ({ forms, number: affected.get(state as PartitionState)?.length ?? 0 }))
    .filter(({ number }) => number > 0)
    .map(({ forms, number }, index) => {
      const subject = index === 0 ? shareText(number, topic.count) : thousands(number)
      return `${subject} ${forms[number === 1 ? 0 : 1]}`
    })
  return clauses.length > 0 && `${capitalize(fullList(clauses))}.`
}

function shareText(number: number, total: number): string {
  if (total === 1) return 'its only partition'
  return `${number === total ? allOf(total) : `${thousands(number)} of ${thousands(total)}`} partitions`
}

function toleranceText({ failures, failuresForReads, gap = 'replicas', isUsedUp }: Tolerance): string {
  if (failures === undefined) return `How many broker failures it tolerates is not known: ${gapTexts[gap]}.`
  if (failures > 0) return `Tolerates ${count(failures, 'broker failure')}.`
  const effect = failuresForReads === 0 ? 'takes partitions offline' : 'stops writes with acks=all'
  return isUsedUp
    ? `No redundancy left: one more broker failure ${effect}.`
    : `Tolerates no broker failure: the first one ${effect}.`
}
