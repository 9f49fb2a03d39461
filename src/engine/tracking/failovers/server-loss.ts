/**
 * Follows one failed server through the phases of its failover, and names the cause: clean stop, crash, hang or
 * unreachable host. The cause stays `unknown` unless metadata, sessions, probes or logs prove one.
 */
import { isPodCause } from '../../../model/facts/pod-state.ts'
import { configuredSessionTimeoutMs } from '../../../model/facts/configs.ts'
import { wallOf } from '../../../model/time/instant.ts'
import { fixed, time, type FieldShifts } from '../../../model/time/time-shift.ts'
import { mapRows } from '../../../model/facts/topology.ts'
import { isRunningUnreachable, isPortClosed, isProbeLate } from '../../subjects/brokers/brokers.ts'
import { detailOf, isFailedStart } from '../../subjects/brokers/exit-causes.ts'
import { podOfServer } from '../../questions/servers/pod-causes.ts'
import { maintainedServers } from '../turn-phases.ts'
import { configuredKraftTimeoutMs } from '../../subjects/brokers/session-timeout.ts'
import { provenAlive } from '../../subjects/brokers/running-unreachable.ts'
import { rowsLedBy } from '../../subjects/partitions/leader-rows.ts'
import { serversOf, type Server } from '../../subjects/quorum/metadata-mode.ts'
import { unknownQuorum } from '../../subjects/quorum/quorum.ts'
import type { Situation } from '../../situation.ts'
import { hasFailedAgain, reregisteredAtOf } from '../server-lifecycle/reregistration.ts'
import { controllerIdAt } from '../../questions/servers/controllers.ts'
import { outageOf } from '../../questions/servers/exits.ts'
import type {
  ElectionPhase,
  ExitPhase,
  FailedServer,
  RecoveryPhase,
  ServerFailureCause,
} from '../../records/failovers.ts'
import {
  isQuorumLost,
  leavesWithinMs,
  metadataAfterFailure,
  sessionEndOf,
  withDeregistration,
  type MetadataAfterFailure,
} from './departure.ts'
import { isJustBackFromHang, verdictOnEndedHang } from './ended-hang.ts'

export const failedServerShifts: FieldShifts<FailedServer> = {
  lostAt: time,
  neededAt: time,
  givenUpAt: time,
  electedAt: time,
  relistedAt: time,
  backAt: time,
  recoveredAt: time,
  overAt: time,
  failedStartSeenAt: time,
  failedStartAt: fixed,
  earlyStartAt: fixed,
  earlierCauses: fixed,
  losses: fixed,
  sessionMs: fixed,
  led: fixed,
  leaderless: fixed,
  leadersBefore: fixed,
  inSyncBefore: fixed,
}

/** An unresponsive server that recovers within this time, and keeps its session, has not caused a failover. */
export const minOutageMs = 5_000

/** For each kind of server, the source that lists the servers of that kind. */
export const sourceOfKind = { broker: 'topology', zookeeper: 'zookeeper', controller: 'quorum' } as const

export const serverKey = ({ kind, id }: Pick<Server, 'kind' | 'id'>): string => `${kind} ${id}`

/**
 * Whether the quorum was lost before the server that goes down now. In KRaft mode, a quorum loss in the last 3 s counts
 * as simultaneous: one kill of two combined nodes closes four ports, which the probes find in any order. A broker that
 * is stopped after the quorum loss takes far longer than that to exit.
 */
export function wasQuorumLostFirst(situation: Situation): boolean {
  const { conditions, history, at } = situation
  const lostAt = conditions.find(({ condition, kind }) => condition === 'quorum_lost' && kind === 'kraft')?.since
  const isSameMoment = history.mode === 'kraft' && lostAt !== undefined && at.mono - lostAt <= leavesWithinMs
  return isQuorumLost(situation) && !isSameMoment
}

/** Updates a failed server's record from the current facts. `server` is undefined if no source lists it any more. */
export function followMember(member: FailedServer, server: Server | undefined, situation: Situation): FailedServer {
  if (member.overAt !== undefined) return member
  const now = situation.at.wall
  if (server === undefined) {
    // No source lists the server any more. If the list of servers is current, the server was decommissioned. If the
    // list is stale, draw no conclusion.
    return situation.view[sourceOfKind[member.kind]] === undefined
      ? member
      : { ...member, isRemoved: true, overAt: now }
  }
  const isBack = server.state === 'up'
  const lastReason = server.state === 'down' ? server.reason : member.lastReason
  const probed = {
    ...member,
    lastReason,
    hasEnded: member.hasEnded || isPortClosed(lastReason),
    backAt: member.backAt ?? (isBack ? now : undefined),
  }
  if (member.kind === 'broker') return followBroker(probed, situation)
  // For a ZooKeeper server or a controller, a clean stop and a crash look the same.
  const cause = probed.hasEnded ? 'unknown' : causeByProbe(probed)
  const isOver = isBack && (member.kind !== 'controller' || hasRejoinedQuorum(member, situation))
  const logged = causeFields(member, situation)
  return { ...probed, ...logged, cause: isBack ? cause : member.cause, overAt: isOver ? now : undefined }
}

/**
 * Whether an exit cause or planned maintenance already explains the failure. A pod that waits for a node must then not
 * become the cause: it would replace the cause of a crash, or turn a drain into a failure.
 */
function isExplained(member: FailedServer, situation: Situation): boolean {
  if (member.reason !== undefined) return !isFailedStart(member.reason, member)
  const ids = podOfServer(situation, member.id)?.servers ?? []
  return maintainedServers(situation).some(({ id }) => ids.includes(id))
}

/**
 * Copies the exit cause and the last failed start from the server's lifecycle, which forgets them when the server is
 * back.
 */
function causeFields(member: FailedServer, situation: Situation): Partial<ExitPhase> {
  const { cause: exit, failedStart } = outageOf(situation, member.kind, member.id) ?? {}
  if (failedStart?.isEarly === true && exit?.failedStartAt !== undefined) return { earlyStartAt: failedStart.id }
  const start = failedStart?.isEarly === false &&
    failedStart.id !== member.failedStartAt && { failedStartAt: failedStart.id, failedStartSeenAt: situation.at.wall }
  if (exit === undefined) return start ? { reason: member.reason ?? 'start_failed', ...start } : {}
  if (exit.cause === 'pod_waiting' && isExplained(member, situation)) return {}
  // Keep the known cause. A completed start clears the log's cause a moment before the server responds, and only the
  // container's exit code is left.
  if (exit.cause === 'container_exit' && member.reason !== undefined) return {}
  const needsDetail = exit.failedStartAt !== undefined || exit.cause === 'fatal_error' || isPodCause(exit.cause)
  return { reason: exit.cause, startError: needsDetail ? detailOf(exit) : undefined, ...start }
}

/**
 * Whether a responding controller is a voter of the quorum again. A controller also responds from outside the quorum,
 * for example with another cluster id. So its response is enough only if the exporter has never seen the quorum.
 */
function hasRejoinedQuorum({ id: address }: FailedServer, situation: Situation): boolean {
  const { leaderId, absent } = situation.judgement.quorums.get('kraft') ?? unknownQuorum
  if (leaderId === undefined) return situation.history.quorums.kraft?.last === undefined
  if (leaderId === -1) return false
  const nodeId = controllerIdAt(situation, address)
  if (nodeId !== undefined) return !absent.includes(String(nodeId))
  // Without a node id, the controllers that do not respond must account for all absent voters.
  return absent.length <= serversOf(situation.view, 'kraft').filter(({ state }) => state === 'down').length
}

function followBroker(before: FailedServer, situation: Situation): FailedServer {
  const { at } = situation
  const member = withDeregistration(before, situation)
  const id = Number(member.id)
  const metadata = metadataAfterFailure(member, situation)
  const isRecovered = isBackInSync(member, metadata, situation) && servesItsPartitions(member, situation)
  const awaitsVerdict = isJustBackFromHang(member, situation) || verdictOnEndedHang(member, situation) === 'probable'
  const recoveredAt = isRecovered ? (member.recoveredAt ?? (awaitsVerdict ? at.wall : undefined)) : undefined
  const updated = {
    ...member,
    ...reregistrationProgress(member, situation),
    ...electionProgress(member, metadata, situation),
    ...causeFields(member, situation),
    sessionMs: member.sessionMs ?? knownSessionTimeoutMs(situation, id),
    recoveredAt,
    overAt: isRecovered && !awaitsVerdict ? (recoveredAt ?? at.wall) : undefined,
  }
  return { ...updated, cause: causeOf(updated, situation) }
}

function reregistrationProgress(member: FailedServer, situation: Situation): RecoveryPhase {
  const id = Number(member.id)
  const listedAt = reregisteredAtOf(id, situation) ?? -Infinity
  // A registration from before the deregistration belongs to the process that has failed.
  const relistedAt = member.relistedAt ?? (listedAt > (member.givenUpAt ?? Infinity) ? listedAt : undefined)
  // If the new process fails before it has responded, the broker counts as back, so that a new failure is recorded.
  const backAt = member.backAt ?? (relistedAt !== undefined && hasFailedAgain(id, situation) ? relistedAt : undefined)
  return { relistedAt, backAt }
}

/** Tracks the partitions without a working leader, until each has a new leader or no leader can be elected for it. */
function electionProgress(
  member: FailedServer,
  metadata: MetadataAfterFailure | undefined,
  { judgement, at }: Situation,
): ElectionPhase {
  const { led: peak = 0 } = member
  if (metadata === undefined || member.electedAt !== undefined) return { led: peak }
  const { unreachableLeader = 0, leaderless = 0 } = judgement.health ?? {}
  const led = Math.max(peak, unreachableLeader + leaderless)
  const isUp = (id: number): boolean => judgement.brokers.get(id)?.state === 'up'
  const isElecting = leaderless > 0 && [...(judgement.awaited?.keys() ?? [])].some(isUp)
  const isFinished = led > 0 && unreachableLeader === 0 && !isElecting
  return isFinished ? { led, electedAt: at.wall, leaderless } : { led }
}

function isBackInSync(
  { id, backAt }: FailedServer,
  metadata: MetadataAfterFailure | undefined,
  { judgement }: Situation,
): boolean {
  // A single broker has nothing to catch up with, and gives no metadata while it rejects the exporter.
  if (judgement.brokers.size === 1 && isRunningUnreachable(judgement.brokers.get(Number(id)))) return true
  if (backAt === undefined || metadata?.isListed !== true || metadata.readAt < backAt) return false
  const broker = judgement.brokers.get(Number(id))
  // A slow broker whose probe is late may have failed again.
  if (judgement.replication === undefined || broker?.state === 'down' || isProbeLate(broker)) return false
  const share = judgement.replication.perBroker.get(Number(id))
  return share === undefined || share.inSync === share.replicas
}

/**
 * Whether the broker has reported offsets since its failure for all partitions that it leads. Metadata is not enough,
 * because it names a leader even if that broker cannot use its log, for example after a topic id mismatch. Offsets that
 * were never read are not required, unless the leader refuses them.
 */
function servesItsPartitions({ id: name, lostAt }: FailedServer, { view, judgement, at }: Situation): boolean {
  const id = Number(name)
  const [offsets, { partitions }] = [view.offsets?.value, judgement]
  if (offsets === undefined || partitions === undefined || judgement.brokers.get(id)?.state !== 'up') return true
  const polledRows = offsets.layout === partitions.layout ? undefined : mapRows(offsets.layout, partitions.layout)
  return rowsLedBy(partitions, id).every((row) => {
    const polled = polledRows?.[row] ?? row
    const readAt = offsets.observedAt[polled] ?? -Infinity
    if (readAt === -Infinity) return offsets.commits?.refused?.has(polled) !== true
    return offsets.answeredBy[polled] === id && wallOf(readAt, at) >= lostAt
  })
}

function knownSessionTimeoutMs({ history, judgement, view }: Situation, id: number): number | undefined {
  if (history.mode === 'kraft') return configuredKraftTimeoutMs(view.configs?.value)
  return judgement.sessions.get(id)?.timeoutMs ?? configuredSessionTimeoutMs(view.configs?.value, id)
}

/**
 * The cause of a broker's failure. The server's lifecycle says whether the stop was clean. A cause that was already
 * given changes only to `clean_stop`.
 */
function causeOf(member: FailedServer, situation: Situation): ServerFailureCause {
  const { history, judgement } = situation
  const id = Number(member.id)
  // Name no cause for a service without ISRs. The evidence rests on Kafka's sessions and ISRs, and another
  // implementation may drop or keep a dead broker at will.
  if (!judgement.hasIsr) return member.cause
  const stop = member.backAt === undefined ? outageOf(situation, 'broker', id)?.stop : undefined
  const hasLostOnlyAddress =
    judgement.brokers.get(id)?.state === 'down' && provenAlive(history.runningUnreachable).includes(id)
  if (member.cause === 'unknown' && hasLostOnlyAddress) return 'unreachable'
  if (stop === 'clean') return 'clean_stop'
  if (member.cause !== 'unknown') return member.cause
  return stop === 'unclean' || hasStayedUnresponsive(member, situation) ? causeByProbe(member) : 'unknown'
}

/**
 * Whether a broker whose port is not closed has really failed. A broker that stays registered, does not hang, and whose
 * session could expire is alive, and the network fault is on the exporter's side.
 */
function hasStayedUnresponsive(member: FailedServer, situation: Situation): boolean {
  if (member.hasEnded) return false
  if (sessionEndOf(member, situation)?.kind === 'expired') return true
  const isReal = member.givenUpAt !== undefined || isQuorumLost(situation) || member.lastReason === 'hung'
  const hasOnlyHung = member.lastReason === 'hung' && member.givenUpAt === undefined
  const until = (hasOnlyHung ? member.backAt : undefined) ?? situation.at.wall
  return isReal && !member.isFoundLost && until - member.lostAt > minOutageMs
}

/** The cause that the last failed probe suggests, for a server that did not stop cleanly. */
export function causeByProbe({ hasEnded: hasExited, lastReason }: ExitPhase): ServerFailureCause {
  if (hasExited) return 'crash'
  if (lastReason === 'hung') return 'hung'
  return lastReason === 'timeout' || lastReason === 'no_route' ? 'unreachable' : 'unknown'
}

/**
 * Gives the controller of a combined KRaft node the same failure cause as its broker, because they are one process. The
 * exporter has no other way to learn how a controller or a ZooKeeper server exited.
 * If several combined nodes on one host have exited, the cause is copied only if their brokers all have the same cause.
 * `voters` are the node ids of the controllers.
 */
export function withCauseOfProcess(
  member: FailedServer,
  members: readonly FailedServer[],
  voters: readonly number[],
): FailedServer {
  if (member.kind !== 'controller' || member.cause !== 'unknown' || !member.hasEnded) return member
  const [broker, ...others] = members.filter(
    ({ kind, id, host, hasEnded: hasExited }) =>
      kind === 'broker' && host === member.host && hasExited && voters.includes(Number(id)),
  )
  if (broker === undefined || others.some(({ cause }) => cause !== broker.cause)) return member
  // Do not copy the cause if the controller's exit is not the broker's. The controller also comes up and exits in a
  // start in which the broker never responds. The counts alone do not show that, because the exporter may have missed
  // an earlier failure of the controller.
  const isLaterExit = member.losses > 1 && broker.failedStartAt !== undefined
  return isLaterExit || member.losses > broker.losses ? member : { ...member, cause: broker.cause }
}

export function failureCausesOf(...members: readonly FailedServer[]): readonly ServerFailureCause[] {
  return [...new Set(members.flatMap(({ cause, earlierCauses = [] }) => [...earlierCauses, cause]))]
}
