/**
 * Decides whether a loss was real, or a fault between the exporter and the cluster. The two look the same at first, so
 * the verdict of reachability.ts is followed over time. Failovers and incidents take back the impact of a loss that is refuted.
 *
 * Example: the probes of broker 2 time out from 0 s on, while other brokers respond. Its failure is `probable`.
 * - If its session expires at 18 s, or it leaves an ISR, the failure is `confirmed`.
 * - If Kafka has not reacted by 30 s, the failure is `improbable`, and the impact is hidden.
 * - If it responds at 50 s and Kafka never reacted, the failure is `refuted`.
 *
 * A failure is `unwitnessed` while no broker responds. If no other server responds either, the verdict afterwards waits for
 * the quorum (total-silence.ts). A failure is `one_sided` if only the exporter's own host confirms it, while no other host
 * responds.
 */
import { listLength, listOf } from '../../../model/helpers/int-lists.ts'
import { maxResponseMs } from '../../../model/facts/response-times.ts'
import { isMetadataCurrent } from '../../history.ts'
import { isOwnHostAlone } from '../../questions/servers/hosts.ts'
import { isContradicted, serverPresenceOf } from '../../questions/servers/reachability.ts'
import type { Confirmation, Failover, FailedServer, AllUnresponsivePeriod } from '../../records/failovers.ts'
import type { Situation } from '../../situation.ts'
import { downReasonOf } from '../../subjects/brokers/brokers.ts'
import { writeStates } from '../../subjects/partitions/health.ts'
import { isQuorumLost } from './departure.ts'
import { isQuorumStillLost } from './recovery-proofs.ts'
import { causeByProbe } from './server-loss.ts'

/**
 * An ordinary failure is confirmed within this time. It is a margin over the 18 to 25.5 s that failovers took on real
 * clusters with the default zookeeper.session.timeout.ms of 18 s. More would show a false outage for longer.
 */
const confirmedWithinMs = 30_000

export const isFinal = ({ confirmation }: FailedServer): boolean =>
  confirmation === 'confirmed' || confirmation === 'refuted'

export const isStillDown = ({ backAt, overAt }: FailedServer): boolean => backAt === undefined && overAt === undefined

export const isOnlyUnresponsive = ({ hasEnded, lastReason }: FailedServer): boolean =>
  !hasEnded && lastReason !== 'hung'

/** Whether all that is known is that the server did not respond to the exporter. */
export function isOnlySeenByExporter({ confirmation }: Pick<FailedServer, 'confirmation'>): boolean {
  return confirmation === 'refuted' || confirmation === 'improbable'
}

export function isUnconfirmedFailover({ members, isConfirmed, dataLoss }: Failover): boolean {
  return isConfirmed !== true && dataLoss === undefined && members.every(isOnlySeenByExporter)
}

/** Whether a loss has to wait for a verdict, or has been refuted, so that the metrics must not count it. */
export function isPendingOrRefuted(member: FailedServer, members: readonly FailedServer[]): boolean {
  if (isOnlySeenByExporter(member) || member.confirmation === 'unwitnessed') return true
  const isUndecided = ({ confirmation, hasEnded }: FailedServer): boolean => confirmation === 'probable' && !hasEnded
  // A controller's or ZooKeeper server's failure may never be confirmed, so it is in doubt only while a broker's is.
  return isUndecided(member) && members.some((other) => other.kind === 'broker' && isUndecided(other))
}

/** Whether a total silence ended so recently that the quorum and the other servers may still be about to respond. */
export function isWithinQuorumWait({ until }: AllUnresponsivePeriod, { at }: Situation): boolean {
  return at.wall - until < confirmedWithinMs
}

/** For a loss that is no longer followed: its server is lost again, or its failover was dropped as a false alarm. */
export function lastConfirmationOf(member: FailedServer): Confirmation | undefined {
  const { kind, confirmation, hasEnded, wasAlive } = member
  if (confirmation === undefined || isFinal(member)) return confirmation
  if (isOnlySeenByExporter(member)) return 'refuted'
  if (kind !== 'broker') return confirmation
  return confirmation === 'one_sided' || (hasEnded && wasAlive !== true) ? 'confirmed' : 'refuted'
}

export function withConfirmations(record: Failover, situation: Situation): readonly FailedServer[] {
  const { members, quorumLostMs, totalSilence } = record
  const judged = members.map((member): FailedServer => {
    if (isFinal(member)) return member
    const byQuorum = totalSilence && afterAllUnresponsive(member, members, totalSilence, situation)
    if (byQuorum !== undefined) return byQuorum
    if (member.kind !== 'broker') return { ...member, confirmation: ofQuorumServer(member, record, situation) }
    const next = isContradicted(situation, member) ? { ...member, wasAlive: true } : member
    return { ...next, confirmation: ofBroker(next, members, situation) }
  })
  if (totalSilence !== undefined && totalSilence.outcome === undefined && isWithinQuorumWait(totalSilence, situation))
    return judged
  const brokers = judged.filter(({ kind }) => kind === 'broker')
  // Without a quorum, Kafka cannot react to every failure, so one that is confirmed stands for the others.
  if (quorumLostMs > 0 && brokers.some(({ confirmation }) => confirmation === 'confirmed'))
    return judged.map((member) =>
      brokers.includes(member) && member.wasAlive !== true ? { ...member, confirmation: 'confirmed' } : member,
    )
  const isOpen = (broker: FailedServer): boolean =>
    isOnlySeenByExporter(broker) || broker.confirmation === 'unwitnessed'
  return brokers.length > 0 && brokers.every(isOpen) ? withConfirmationOf(brokers, judged) : judged
}

/**
 * Judges a server that was lost in a total silence. Returns undefined if the usual rules decide. They do so after the
 * same epoch, and refute the loss unless Kafka shows that this very server has failed.
 */
function afterAllUnresponsive(
  member: FailedServer,
  members: readonly FailedServer[],
  period: AllUnresponsivePeriod,
  situation: Situation,
): FailedServer | undefined {
  if (member.hasEnded || member.lostAt > period.until) return undefined
  if (period.outcome === 'new_epoch') {
    const cause = member.cause === 'unknown' && !member.isFoundLost ? causeByProbe(member) : member.cause
    return { ...member, cause, confirmation: 'confirmed' }
  }
  if (period.outcome !== undefined || member.reason !== undefined || member.givenUpAt !== undefined) return undefined
  if (member.kind === 'broker' && (hasLeftAnIsr(member, situation) || hasKeptHanging(member, situation)))
    return undefined
  if (!isStillDown(member)) return { ...member, confirmation: 'improbable' }
  if (!isWithinQuorumWait(period, situation)) return undefined
  const brokers = members.filter(({ kind }) => kind === 'broker')
  const areBrokersBack = brokers.length > 0 && !brokers.some(isStillDown)
  return { ...member, confirmation: areBrokersBack ? 'improbable' : 'unwitnessed' }
}

/** A server without a witness shares the verdict on the brokers that fell silent with it. */
function withConfirmationOf(
  brokers: readonly FailedServer[],
  members: readonly FailedServer[],
): readonly FailedServer[] {
  const failedAlike = ({ hasEnded, host }: FailedServer): boolean =>
    !hasEnded || brokers.some((broker) => broker.host === host && broker.hasEnded)
  const verdictOf = (member: FailedServer): Confirmation => {
    if (!brokers.every(isOnlySeenByExporter)) return 'unwitnessed'
    return brokers.every(isFinal) && !isStillDown(member) ? 'refuted' : 'improbable'
  }
  return members.map((member) =>
    member.confirmation === 'probable' && failedAlike(member) ? { ...member, confirmation: verdictOf(member) } : member,
  )
}

/** ZooKeeper's leader counts its followers only with `mntr`, so a real loss can stay `probable`. */
function ofQuorumServer(member: FailedServer, { quorumElectedAt }: Failover, situation: Situation): Confirmation {
  if (member.reason !== undefined) return 'confirmed'
  if (!isStillDown(member)) return isOnlySeenByExporter(member) ? 'refuted' : 'probable'
  const presence = serverPresenceOf(situation, member)
  if (presence === 'down') return 'confirmed'
  // A server at its connection limit closes connections.
  const isQuorumCalm = quorumElectedAt === undefined && !isQuorumLost(situation)
  const mayBeFull = presence !== undefined && member.lastReason === 'closed' && isQuorumCalm
  return isContradicted(situation, member) || mayBeFull ? 'improbable' : 'probable'
}

function ofBroker(member: FailedServer, members: readonly FailedServer[], situation: Situation): Confirmation {
  const { confirmation: last = 'probable', givenUpAt, wasAlive = false, lostAt, lastReason } = member
  if (givenUpAt !== undefined) return 'confirmed'
  const isBack = !isStillDown(member)
  const isBackInMetadata = isBack && (isMetadataCurrent(situation) || member.overAt !== undefined)
  if (last === 'one_sided') {
    if (isBackInMetadata) return haveTakenOver(members, situation) ? 'refuted' : 'confirmed'
    return last
  }
  // A broker that has exited or hangs explains a stall by itself.
  const isAlike = (each: FailedServer): boolean =>
    each.id === member.id || (isOnlyUnresponsive(each) && isOnlyUnresponsive(member))
  const suspects = members.flatMap((each) =>
    each.kind === 'broker' && !isFinal(each) && isAlike(each) ? Number(each.id) : [],
  )
  if (isNoticedByKafka(member, suspects, situation)) return isOwnHostAlone(situation) ? 'one_sided' : 'confirmed'
  const isLate = situation.at.wall - lostAt >= confirmedWithinMs
  if (lastReason === 'hung' && !wasAlive && !isBack) return hasKeptHanging(member, situation) ? 'confirmed' : 'probable'
  const hasExited = member.hasEnded && !wasAlive
  if (isBackInMetadata) return hasExited && !hasKeptLeadership(member, situation) ? 'confirmed' : 'refuted'
  if (hasExited) return 'probable'
  if (isBack) return last
  if (situation.judgement.reachable !== true && !wasAlive) return 'unwitnessed'
  // Without a quorum no session expires, so a failure stays unconfirmed for as long as it lasts.
  const isTooEarly = !isLate || isQuorumStillLost(situation, situation.history.coordinator ?? 'zookeeper')
  return isTooEarly && !wasAlive ? 'probable' : 'improbable'
}

/**
 * Whether a broker has accepted connections and answered nothing for as long as a client waits. Kafka does not notice a
 * hung listener. A shorter hang needs Kafka's confirmation like any silence, because an overload begins in the same way.
 */
function hasKeptHanging({ id, lostAt, backAt }: FailedServer, { judgement, at }: Situation): boolean {
  return backAt === undefined && downReasonOf(judgement, Number(id)) === 'hung' && at.wall - lostAt >= maxResponseMs
}

/** Brokers that have gained partitions were on the side that kept the quorum. */
function haveTakenOver(members: readonly FailedServer[], { judgement }: Situation): boolean {
  const gainOf = ({ id, leadersBefore = Infinity }: FailedServer): number =>
    (judgement.replication?.perBroker.get(Number(id))?.leaders ?? 0) - leadersBefore
  return members.filter(({ kind }) => kind === 'broker').reduce((sum, member) => sum + gainOf(member), 0) > 0
}

/**
 * Whether a broker that is back still leads a partition with other in-sync replicas. A restart would have moved that
 * leadership, so a proxy or a firewall had refused the connections. After a restart of the whole cluster any broker may
 * lead, so this needs `neededAt`, which shows that Kafka was running during the loss.
 */
function hasKeptLeadership({ id, neededAt }: FailedServer, { judgement }: Situation): boolean {
  if (neededAt === undefined || !judgement.hasMetadata || judgement.partitions === undefined) return false
  const { leader, isr } = judgement.partitions
  const broker = Number(id)
  return leader.some((other, row) => other === broker && listLength(isr, row) > 1)
}

function isNoticedByKafka(member: FailedServer, suspects: readonly number[], situation: Situation): boolean {
  const { degradation, awaited } = situation.judgement
  const id = Number(member.id)
  const degraded = degradation?.brokers.get(id)
  return (
    hasLeftAnIsr(member, situation) ||
    awaited?.has(id) === true ||
    // Only the exporter has seen a broker's slow responses.
    (degraded !== undefined && degraded.times === undefined) ||
    hasCostQuorum(member, situation) ||
    stallsWrites(id, suspects, situation)
  )
}

function hasLeftAnIsr({ id, inSyncBefore = Infinity }: FailedServer, { judgement }: Situation): boolean {
  const { inSync = Infinity, replicas = 0 } = judgement.replication?.perBroker.get(Number(id)) ?? {}
  return inSync < Math.min(replicas, inSyncBefore)
}

/** Closed ports alone make a quorum look lost. Silent hosts do so only if a responding server has no quorum. */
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
