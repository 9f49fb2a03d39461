/**
 * Reduces the margins (the numbers of broker failures that partitions tolerate) to one number for the whole cluster,
 * and says why a failure may cost more than they show.
 */
import { isImpaired } from '../../subjects/brokers/details.ts'
import { countUnwritable } from '../partitions/affected.ts'
import { hidesQuorum, quorumProofs } from '../quorum/proof.ts'
import { crashLoopOf, episodesOf } from '../servers/unstable.ts'
import type { Situation } from '../../situation.ts'

/**
 * The reasons why the margins may be too optimistic. The margins assume that Kafka elects a replica that works, and
 * that failover works unless it is known to be broken.
 */
export interface MarginCaveats {
  /** The degraded brokers, which Kafka may elect all the same. */
  readonly impaired: readonly number[]
  /** The brokers that keep pausing or restarting, and may do so again when they have to take over. */
  readonly unstable: readonly number[]
  readonly isQuorumUnknown: boolean
  /** The failure of a broker that is also a KRaft voter would lose the quorum. */
  readonly losesQuorum: boolean
}

export function marginCaveats(situation: Situation): MarginCaveats {
  const { brokers, margins } = situation.judgement
  const isUnstable = (id: number, isUp: boolean): boolean =>
    episodesOf(situation, { kind: 'broker', id: String(id) }).instability !== undefined ||
    (isUp && crashLoopOf(situation, id) !== undefined)
  return {
    impaired: [...brokers].flatMap(([id, { degraded }]) => (isImpaired(degraded) ? [id] : [])),
    unstable: [...brokers].flatMap(([id, { state }]) => (isUnstable(id, state === 'up') ? [id] : [])),
    isQuorumUnknown: hidesQuorum(situation) || quorumProofs(situation).some(({ state }) => state === 'unknown'),
    losesQuorum: margins?.voters === 0,
  }
}

/**
 * The number of broker failures that the whole cluster tolerates. Negative if clients are already affected. undefined
 * unless every part of a positive number is known.
 */
export function toleratedFailures(situation: Situation): number | undefined {
  const { margins } = situation.judgement
  // The margins need current ISRs and min ISR. An outage is also known without them.
  if (margins?.acksAll.all === undefined && (countUnwritable(situation) ?? 0) > 0) return -1
  if (margins?.leader.all === undefined) return undefined
  const tolerated = Math.min(margins.leader.all, margins.acksAll.all ?? Infinity)
  if (tolerated <= 0) return tolerated
  const { impaired, unstable, isQuorumUnknown } = marginCaveats(situation)
  return margins.complete && impaired.length + unstable.length === 0 && !isQuorumUnknown ? tolerated : undefined
}
