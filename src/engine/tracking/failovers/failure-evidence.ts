/** What Kafka shows for or against a failure. confirmation.ts weighs this evidence. */
import { maxResponseMs } from '../../../model/facts/response-times.ts'
import { listLength, listOf } from '../../../model/helpers/int-lists.ts'
import { wallOf } from '../../../model/time/instant.ts'
import type { AllUnresponsivePeriod, FailedServer } from '../../records/failovers.ts'
import type { Situation } from '../../situation.ts'
import { downReasonOf } from '../../subjects/brokers/brokers.ts'
import { writeStates } from '../../subjects/partitions/health.ts'

/** Compares the quorum's epochs before and after the period. undefined until the quorum's leader has responded again. */
export function epochOutcomeOf(
  { epoch, until }: AllUnresponsivePeriod,
  { history, judgement, at }: Situation,
): AllUnresponsivePeriod['outcome'] {
  const kind = history.coordinator ?? 'zookeeper'
  const leadership = history.quorums[kind]?.newest
  if (leadership?.epoch === undefined || wallOf(leadership.at, at) <= until) return undefined
  if (epoch === undefined) return 'unknown'
  if (leadership.epoch !== epoch) return 'new_epoch'
  // A leader that was cut off can claim its old epoch for a moment, so the same epoch counts only with a majority.
  return judgement.quorums.get(kind)?.available === true ? 'same_epoch' : undefined
}

/**
 * Whether a broker has accepted connections and answered nothing for as long as a client waits. That confirms a failure
 * by itself, because Kafka does not notice a hung listener. A shorter hang may be the start of an overload, so
 * ended-hang.ts judges it once it has ended.
 */
export function hasKeptHanging({ id, lostAt, backAt }: FailedServer, { judgement, at }: Situation): boolean {
  return backAt === undefined && downReasonOf(judgement, Number(id)) === 'hung' && at.wall - lostAt >= maxResponseMs
}

/**
 * Whether the failed brokers lead more partitions than before. If so, they were on the side of the network partition
 * that kept the quorum, and the exporter's own host was cut off.
 */
export function haveTakenOver(members: readonly FailedServer[], { judgement }: Situation): boolean {
  const gainOf = ({ id, leadersBefore = Infinity }: FailedServer): number =>
    (judgement.replication?.perBroker.get(Number(id))?.leaders ?? 0) - leadersBefore
  return members.filter(({ kind }) => kind === 'broker').reduce((sum, member) => sum + gainOf(member), 0) > 0
}

/**
 * Whether a broker that is back still leads a partition with other in-sync replicas. A restart would have moved that
 * leadership, so a proxy or a firewall had refused the connections. After a restart of the whole cluster any broker may
 * lead, so this needs `neededAt`, which shows that Kafka was running during the failure.
 */
export function hasKeptLeadership({ id, neededAt }: FailedServer, { judgement }: Situation): boolean {
  if (neededAt === undefined || !judgement.hasMetadata || judgement.partitions === undefined) return false
  const { leader, isr } = judgement.partitions
  const broker = Number(id)
  return leader.some((other, row) => other === broker && listLength(isr, row) > 1)
}

/**
 * Whether the cluster shows an effect of this broker's failure, such as a smaller ISR or stalled writes. `suspects` are
 * the ids of the brokers that share the blame for a stall with it, including its own.
 */
export function isNoticedByKafka(member: FailedServer, suspects: readonly number[], situation: Situation): boolean {
  const { degradation, awaited } = situation.judgement
  const id = Number(member.id)
  const degraded = degradation?.brokers.get(id)
  return (
    hasLeftAnIsr(member, situation) ||
    awaited?.has(id) === true ||
    // A degradation with response times does not count, because only the exporter has seen those slow responses.
    (degraded !== undefined && degraded.times === undefined) ||
    hasCostQuorum(member, situation) ||
    stallsWrites(id, suspects, situation)
  )
}

export function hasLeftAnIsr({ id, inSyncBefore = Infinity }: FailedServer, { judgement }: Situation): boolean {
  const { inSync = Infinity, replicas = 0 } = judgement.replication?.perBroker.get(Number(id)) ?? {}
  return inSync < Math.min(replicas, inSyncBefore)
}

/**
 * Whether a quorum loss confirms the failure of a broker that is still down. The broker's port must not be closed,
 * because closed ports alone make a quorum look lost. With hosts that only time out, a quorum counts as lost only if
 * a responding server reports the loss, which is evidence from Kafka.
 */
function hasCostQuorum({ hasEnded, backAt }: FailedServer, { judgement, conditions }: Situation): boolean {
  const isLost = conditions.some(({ condition, isOverdue }) => condition === 'quorum_lost' && isOverdue === true)
  return isLost && judgement.reachable === true && !hasEnded && backAt === undefined
}

/** Whether writes wait in an ISR with this broker, and no member but the suspects is known to be at fault. */
function stallsWrites(id: number, suspects: readonly number[], { judgement }: Situation): boolean {
  const { stalls, partitions, degradation, brokers, health } = judgement
  if (partitions === undefined || stalls?.layout !== partitions.layout) return false
  const stuck = new Set(
    [...(degradation?.links ?? []), ...(degradation?.replicas ?? [])].map(({ follower }) => follower),
  )
  const isOtherSuspect = (other: number): boolean =>
    !suspects.includes(other) &&
    (brokers.get(other)?.state === 'down' || degradation?.brokers.has(other) === true || stuck.has(other))
  return stalls.rows.some((row) => {
    if (health?.writes[row] === writeStates.rejected) return false
    const members = listOf(partitions.isr, row)
    return members.includes(id) && !members.some(isOtherSuspect)
  })
}
