/**
 * Decides whether unreachable brokers are an outage, or a fault between the exporter and the cluster. The two look the
 * same at first. So the impact is counted with reservation, and taken back if Kafka never confirms a failure.
 *
 * Example: the probes of broker 2 time out from 0 s on, while other brokers respond. Its failure is `probable`.
 * - If its session expires at 18 s, or it leaves an ISR, the failure is `confirmed`.
 * - If Kafka has not reacted by 30 s, the failure is `improbable`, and the impact is hidden.
 * - If it responds at 50 s and Kafka never reacted, the failure is `refuted`, and the 50 s are not counted.
 */
import { listLength, listOf } from '../../model/helpers/int-lists.ts'
import { writeStates } from '../../engine/subjects/partitions/health.ts'
import { isStillLost } from './episodes.ts'
import type { Loss } from './record.ts'
import type { Observed, Sample } from './sample.ts'
import { simultaneousWithinMs } from './story.ts'
import { wasStillNeeded } from '../../engine/tracking/failovers/departure.ts'
import { isMetadataCurrent } from '../../engine/history.ts'

/** Brokers have been unreachable since `from`, and nothing has confirmed a failure yet. */
export interface Doubt {
  readonly from: number
  /** The number of under-replicated partitions before. */
  readonly underReplicated: number
  /** Kafka was seen to receive heartbeats from every unreachable broker. */
  readonly wasAlive: boolean
}

/**
 * - `confirmed`, `refuted`: the doubt is over.
 * - `probable`, `improbable`: the doubt lasts, and the impact is shown only if it is probable.
 */
export type Confirmation = 'confirmed' | 'refuted' | 'probable' | 'improbable'

/**
 * An ordinary failure is confirmed within this time. It is a margin over the 18 to 25.5 s that failovers took on real
 * clusters with the default zookeeper.session.timeout.ms of 18 s. More would show a false outage for longer.
 */
const confirmedWithinMs = 30_000

const isOnlySilent = ({ hasEnded, lastReason }: Loss): boolean => !hasEnded && lastReason !== 'hung'

/**
 * Whether a loss is separate from the doubt that began at `from`. Broker 1 times out from 0 s on, and broker 2 crashes
 * at 10 s. The crash does not confirm that broker 1 failed, and it still counts if broker 1 proves to have worked.
 */
export function isOwnFailure(loss: Loss, from: number, losses: readonly Loss[]): boolean {
  return !isOnlySilent(loss) && beganWithSilence(from, losses)
}

function beganWithSilence(from: number, losses: readonly Loss[]): boolean {
  const first = losses.filter(({ kind, lostAt }) => kind === 'broker' && Math.abs(lostAt - from) < simultaneousWithinMs)
  return first.length > 0 && first.every(isOnlySilent)
}

/** The broker losses since the doubt began, without those for which `isOwnFailure` holds. */
function brokersOf({ from }: Doubt, losses: readonly Loss[]): readonly Loss[] {
  const since = losses.filter(({ kind, lostAt }) => kind === 'broker' && lostAt >= from)
  return beganWithSilence(from, losses) ? since.filter(isOnlySilent) : since
}

export function doubtedBrokers(doubt: Doubt, losses: readonly Loss[]): ReadonlySet<number> {
  return new Set(brokersOf(doubt, losses).map(({ id }) => Number(id)))
}

export function nextDoubt(doubt: Doubt, losses: readonly Loss[], state: Observed): Doubt {
  const down = brokersOf(doubt, losses).filter(isStillLost)
  const isRunning = ({ id }: Loss): boolean => {
    const broker = state.judgement.brokers.get(Number(id))
    return broker?.state === 'down' && broker.presence === 'running'
  }
  return down.length > 0 && down.every(isRunning) ? { ...doubt, wasAlive: true } : doubt
}

export function confirmationOf(doubt: Doubt, losses: readonly Loss[], sample: Sample, state: Observed): Confirmation {
  const brokers = brokersOf(doubt, losses)
  // A broker that shuts down cleanly was running until then, although the exporter could not reach it.
  const wasRunning = (loss: Loss): boolean => loss.cause === 'clean_stop' && wasStillNeeded(loss)
  if (brokers.length > 0 && brokers.every(wasRunning)) return 'refuted'
  if (isNoticedByKafka(doubt, brokers, state)) return 'confirmed'
  const hasExited = !doubt.wasAlive && brokers.some(({ hasEnded }) => hasEnded)
  if (!brokers.some(isStillLost) && isMetadataCurrent(state)) {
    const hasRestarted = hasExited && brokers.some((loss) => loss.hasEnded && !hasKeptLeadership(loss, state))
    return hasRestarted ? 'confirmed' : 'refuted'
  }
  if (hasExited) return 'probable'
  // Without a quorum no session expires, so a failure stays unconfirmed for as long as it lasts.
  const isTooEarly = sample.at - doubt.from < confirmedWithinMs || sample.counts.quorum_lost > 0
  const isFailing = brokers.some(isStillLost) && state.judgement.reachable === true
  return isFailing && isTooEarly && !doubt.wasAlive ? 'probable' : 'improbable'
}

/**
 * Whether a broker that is back still leads a partition with other in-sync replicas. A restart would have moved that
 * leadership, so a proxy or a firewall had refused the connections. After a restart of the whole cluster any broker may
 * lead, so this needs `neededAt`, which shows that Kafka was running during the loss.
 */
function hasKeptLeadership({ id, neededAt }: Loss, { judgement }: Observed): boolean {
  if (neededAt === undefined || !judgement.hasMetadata || judgement.partitions === undefined) return false
  const { leader, isr } = judgement.partitions
  const broker = Number(id)
  return leader.some((other, row) => other === broker && listLength(isr, row) > 1)
}

/**
 * Only evidence about one of these brokers counts. A hung process does too: it accepts connections, so the network
 * between it and the exporter works.
 */
function isNoticedByKafka(doubt: Doubt, brokers: readonly Loss[], state: Observed): boolean {
  const { underReplicated = 0, replication, degradation, awaited } = state.judgement
  const mayHaveLeftAnIsr = (id: number): boolean => {
    const share = replication?.perBroker.get(id)
    return underReplicated > doubt.underReplicated && (share?.inSync === undefined || share.inSync < share.replicas)
  }
  const ids = brokers.map(({ id }) => Number(id))
  return (
    brokers.some(({ givenUpAt, lastReason }) => givenUpAt !== undefined || lastReason === 'hung') ||
    ids.some((id) => mayHaveLeftAnIsr(id) || awaited?.has(id) === true || degradation?.brokers.has(id) === true) ||
    stallsWrites(ids, state)
  )
}

/** Whether writes wait in an ISR with one of these brokers, and no other member is known to be at fault. */
function stallsWrites(ids: readonly number[], { judgement }: Observed): boolean {
  const { stalls, partitions, degradation, brokers, health } = judgement
  if (partitions === undefined || stalls?.layout !== partitions.layout) return false
  const stuck = new Set(
    [...(degradation?.links ?? []), ...(degradation?.replicas ?? [])].map(({ follower }) => follower),
  )
  const isOtherSuspect = (id: number): boolean =>
    !ids.includes(id) && (brokers.get(id)?.state === 'down' || degradation?.brokers.has(id) === true || stuck.has(id))
  return stalls.rows.some((row) => {
    if (health?.writes[row] === writeStates.rejected) return false
    const members = listOf(partitions.isr, row)
    return members.some((id) => ids.includes(id)) && !members.some(isOtherSuspect)
  })
}
