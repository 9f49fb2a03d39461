/**
 * Builds the sentence that says how many broker failures the cluster tolerates. The sentence follows two rules:
 * - Its number for the whole cluster never exceeds `kafka_ha_broker_failure_margin{scope="all"}`.
 * - If may-stop would refuse a stop because of a partition or a quorum, the sentence does not suggest that a broker can
 *   be stopped.
 */
import { brokers, count } from '../../model/text/text.ts'
import { unconfirmedBrokers } from '../../engine/questions/brokers/unconfirmed.ts'
import { minIsrAge } from '../../engine/questions/partitions/min-isr-age.ts'
import { hidesQuorum, quorumProofs } from '../../engine/questions/quorum/proof.ts'
import { marginCaveats } from '../../engine/questions/what-if/tolerance.ts'
import type { Situation } from '../../engine/situation.ts'
import { fragilityAt } from '../../engine/subjects/redundancy/margins.ts'
import { subjectOf } from './partitions.ts'

/** The margin sentence with a leading space, to append to other text. Empty if the margin is not known. */
export function marginSuffix(situation: Situation): string {
  const text = marginText(situation)
  return text === undefined ? '' : ` ${text}`
}

function marginText(situation: Situation): string | undefined {
  const { margins, failsOver } = situation.judgement
  if (margins?.leader.all === undefined) return undefined
  const { leader, acksAll, voters = Infinity } = margins
  const unconfirmed = unconfirmedBrokers(situation)
  const noneLeft = 'No redundancy left: one more broker failure'
  if (leader.redundant === undefined) return 'Tolerates no broker failure: no partition has a second replica.'
  if (voters <= 0 && failsOver && leader.redundant >= 0) return `${noneLeft} costs the controllers their quorum.`
  const isUsedUp = Math.min(leader.redundant, acksAll.redundant ?? Infinity) <= 0
  if (isUsedUp && unconfirmed.length > 0)
    return `Redundancy is not known: the ISRs have not been read since ${brokers(unconfirmed)} began to respond again.`
  if (leader.redundant <= 0) return `${noneLeft} takes partitions offline.`
  if (acksAll.redundant !== undefined && acksAll.redundant <= 0) return `${noneLeft} stops writes with acks=all.`
  const { unstable } = marginCaveats(situation)
  if (unstable.length > 0) return `Redundancy is not known, because it relies on unstable ${brokers(unstable)}.`
  return toleranceText(situation, Math.min(leader.redundant, acksAll.redundant ?? Infinity))
}

/** Used when no partition has used up its redundancy. Partitions that never had any are named separately. */
function toleranceText(situation: Situation, failures: number): string {
  const { margins } = situation.judgement
  const fragile = fragilePartitions(situation)
  const [number, provisos] = [count(failures, 'broker failure'), provisoText(situation)]
  const tolerated =
    margins?.complete === true
      ? `${number}${provisos}`
      : `${number} for reads${provisos}. Writes may tolerate fewer: min.insync.replicas is not known`
  if (fragile.length === 0) return `Tolerates ${tolerated}.`
  // If no partition has redundancy for acks=all, leave out the sentence about "the others", because there are none.
  const areAllFragile = margins?.complete === true && margins.acksAll.redundant === undefined
  const others = areAllFragile ? '' : ` The others tolerate ${tolerated}.`
  return `Tolerates no broker failure: ${fragile.join(', and ')}.${others}`
}

/** Describes the partitions that tolerate no broker failure even with a full ISR. */
function fragilePartitions({ judgement: { partitions, margins } }: Situation): readonly string[] {
  if (partitions === undefined || margins === undefined) return []
  const { leader, acksAll } = margins
  if (leader.all === leader.redundant && acksAll.all === acksAll.redundant) return []
  const single = subjectOf(partitions, (row) => fragilityAt(partitions, row) === 'single_replica')
  const strict = subjectOf(partitions, (row) => fragilityAt(partitions, row) === 'strict_min_isr')
  const needs = strict.count === 1 ? 'needs' : 'need'
  return [
    ...(single.count === 0 ? [] : [`${single.text} ${single.count === 1 ? 'has' : 'have'} only one replica`]),
    ...(strict.count === 0 ? [] : [`${strict.text} ${needs} every replica for writes with acks=all`]),
  ]
}

/**
 * The caveats to append to the margin sentence, such as ", if ZooKeeper has a quorum". They are needed when the
 * quorum or some topics are not known, or when min ISR was read long ago.
 */
function provisoText(situation: Situation): string {
  const { judgement } = situation
  const unproven = quorumProofs(situation).filter(({ state }) => state === 'unknown')
  const age = minIsrAge(situation)
  const unchanged =
    age?.isOld === true ? [`min.insync.replicas has not changed in the last ${Math.ceil(age.ms / 60_000)} minutes`] : []
  const ofMinIsr = judgement.partitions?.isMinIsrRestored === true ? ['min.insync.replicas allows it'] : unchanged
  const provisos = [
    ...(judgement.margins?.complete === true ? ofMinIsr : []),
    ...(hidesQuorum(situation) ? ['the service keeps its quorum'] : []),
    ...unproven.map(({ kind }) => (kind === 'zookeeper' ? 'ZooKeeper has a quorum' : 'the controllers have a quorum')),
  ]
  const scope = judgement.hidesTopics ? ' in the topics that the exporter may see' : ''
  return provisos.length === 0 ? scope : `${scope}, if ${provisos.join(' and ')}`
}
