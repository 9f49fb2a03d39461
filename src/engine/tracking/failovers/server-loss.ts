/**
 * Follows one lost server through a failover, and decides how it was lost: clean stop, crash, hang or unreachable
 * host. The cause stays `unknown` unless metadata, sessions, probes or logs prove one.
 */
import { isPodCause } from '../../../model/facts/pod-state.ts'
import { configuredSessionTimeoutMs } from '../../../model/facts/configs.ts'
import { wallOf } from '../../../model/time/instant.ts'
import { listHas, listLength } from '../../../model/helpers/int-lists.ts'
import { fixed, time, type FieldShifts } from '../../../model/time/time-shift.ts'
import { mapRows, type Topology } from '../../../model/facts/topology.ts'
import { runsUnseen, isPortClosed } from '../../subjects/brokers/brokers.ts'
import { detailOf, isFailedStart } from '../../subjects/brokers/exit-causes.ts'
import { podOfServer } from '../../questions/servers/pod-causes.ts'
import { maintainedServers } from '../turn-phases.ts'
import { configuredKraftTimeoutMs } from '../../subjects/brokers/session-timeout.ts'
import { provenAlive } from '../../subjects/brokers/unseen.ts'
import { rowsLedBy } from '../../subjects/partitions/leader-rows.ts'
import { serversOf, type Server } from '../../subjects/quorum/metadata-mode.ts'
import { unknownQuorum } from '../../subjects/quorum/quorum.ts'
import type { Situation } from '../../situation.ts'
import { hasFailedAgain, relistedAtOf } from '../lives/relisting.ts'
import { presenceOf } from '../../questions/brokers/presence.ts'
import { controllerIdAt } from '../../questions/servers/controllers.ts'
import { outageOf } from '../../questions/servers/exits.ts'
import type { LostMember, LossCause } from '../../records/failovers.ts'

export const lostMemberShifts: FieldShifts<LostMember> = {
  lostAt: time,
  neededAt: time,
  givenUpAt: time,
  electedAt: time,
  relistedAt: time,
  backAt: time,
  overAt: time,
  failedStartSeenAt: time,
  failedStartAt: fixed,
  earlyStartAt: fixed,
  earlierCauses: fixed,
  losses: fixed,
  sessionMs: fixed,
  led: fixed,
  leaderless: fixed,
}

/** An unresponsive server that recovers within this time, and keeps its session, has not caused a failover. */
export const minOutageMs = 5_000
/** In a clean shutdown, a broker leaves the cluster before its port closes, or at most this long after. */
export const leavesWithinMs = 3_000

/** For each kind of server, the source that lists the servers of that kind. */
export const sourceOfKind = { broker: 'topology', zookeeper: 'zookeeper', controller: 'quorum' } as const

export const serverKey = ({ kind, id }: Pick<Server, 'kind' | 'id'>): string => `${kind} ${id}`

export function isQuorumLost({ judgement, history }: Situation): boolean {
  return judgement.quorums.get(history.coordinator ?? 'zookeeper')?.available === false
}

/**
 * Whether the quorum was lost before a server that goes down now. One kill of two combined nodes closes four ports, and
 * the probes find them in any order. A KRaft broker that is stopped without a quorum takes far longer to exit.
 */
export function wasQuorumLostFirst(situation: Situation): boolean {
  const { conditions, history, at } = situation
  const lostAt = conditions.find(({ condition, kind }) => condition === 'quorum_lost' && kind === 'kraft')?.since
  const isSameMoment = history.mode === 'kraft' && lostAt !== undefined && at.mono - lostAt <= leavesWithinMs
  return isQuorumLost(situation) && !isSameMoment
}

/** Updates a lost server's record from the current facts. `server` is undefined if no source lists it any more. */
export function followMember(member: LostMember, server: Server | undefined, situation: Situation): LostMember {
  if (member.overAt !== undefined) return member
  const now = situation.at.wall
  if (server === undefined) {
    if (situation.view.quorum?.value.pendingLeaders?.includes(member.id) === true) return member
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

/** A pod that waits for a node neither replaces the cause of a crash, nor turns a drain into a failure. */
function isExplained(member: LostMember, situation: Situation): boolean {
  if (member.reason !== undefined) return !isFailedStart(member.reason, member)
  const ids = podOfServer(situation, member.id)?.servers ?? []
  return maintainedServers(situation).some(({ id }) => ids.includes(id))
}

/** Copies the cause and the last failed start from the server's record, which forgets them when the server is back. */
function causeFields(member: LostMember, situation: Situation): Partial<LostMember> {
  const { cause: exit, failedStart } = outageOf(situation, member.kind, member.id) ?? {}
  if (failedStart?.isEarly === true && exit?.failedStartAt !== undefined) return { earlyStartAt: failedStart.id }
  const start = failedStart?.isEarly === false &&
    failedStart.id !== member.failedStartAt && { failedStartAt: failedStart.id, failedStartSeenAt: situation.at.wall }
  if (exit === undefined) return start ? { reason: member.reason ?? 'start_failed', ...start } : {}
  if (exit.cause === 'pod_waiting' && isExplained(member, situation)) return {}
  // A completed start clears the log's cause a moment before the server responds, and leaves only the exit code.
  if (exit.cause === 'container_exit' && member.reason !== undefined) return {}
  const needsDetail = exit.failedStartAt !== undefined || exit.cause === 'fatal_error' || isPodCause(exit.cause)
  return { reason: exit.cause, startError: needsDetail ? detailOf(exit) : undefined, ...start }
}

/**
 * A controller also responds while it is outside the quorum, for example with another cluster id. Its response is
 * enough only if the exporter has never seen the quorum.
 */
function hasRejoinedQuorum({ id: address }: LostMember, situation: Situation): boolean {
  const { leaderId, absent } = situation.judgement.quorums.get('kraft') ?? unknownQuorum
  if (leaderId === undefined) return situation.history.quorums.kraft?.last === undefined
  if (leaderId === -1) return false
  const nodeId = controllerIdAt(situation, address)
  if (nodeId !== undefined) return !absent.includes(String(nodeId))
  // Without a node id, the controllers that do not respond must account for all absent voters.
  return absent.length <= serversOf(situation.view, 'kraft').filter(({ state }) => state === 'down').length
}

/** Metadata that was read after a broker went down. Older metadata says nothing about that failure. */
interface MetadataAfterLoss {
  /** Unix ms. */
  readonly readAt: number
  readonly topology: Topology
  /** Whether the metadata lists the lost broker. */
  readonly isListed: boolean
}

type SessionEnd = Situation['history']['sessions']['ends']['newest'][number]

function followBroker(member: LostMember, situation: Situation): LostMember {
  const { history, at } = situation
  const id = Number(member.id)
  const session = history.sessions.ends.newest.findLast(
    (end) => end.broker === id && end.at.wall >= member.lostAt - leavesWithinMs,
  )
  const metadata = metadataAfterLoss(member, situation)
  const givenUpAt = member.givenUpAt ?? leftClusterAt(session, metadata)
  const isNeeded = metadata !== undefined && givenUpAt === undefined && isTreatedAsAlive(member, metadata, situation)
  const listedAt = relistedAtOf(id, situation) ?? -Infinity
  // An earlier listing belongs to the start that this loss ended.
  const relistedAt = member.relistedAt ?? (listedAt > (givenUpAt ?? Infinity) ? listedAt : undefined)
  const updated = {
    ...member,
    ...(mayHaveStoppedWithoutQuorum(member, situation) && { hadNoQuorum: true }),
    relistedAt,
    // A broker that is back and down is a new loss.
    backAt: member.backAt ?? (relistedAt !== undefined && hasFailedAgain(id, situation) ? relistedAt : undefined),
    neededAt: isNeeded ? metadata.readAt : member.neededAt,
    givenUpAt,
    ...electionProgress(member, metadata, situation),
    ...causeFields(member, situation),
    sessionMs: member.sessionMs ?? sessionTimeoutMs(situation, id),
    overAt: isBackInSync(member, metadata, situation) && servesItsPartitions(member, situation) ? at.wall : undefined,
  }
  return member.cause === 'unknown' ? { ...updated, cause: causeOf({ member: updated, session, situation }) } : updated
}

/** ZooKeeper's loss can show after the exit of a broker that had nothing left to hand over, and yet have come first. */
function mayHaveStoppedWithoutQuorum({ id, lostAt }: LostMember, situation: Situation): boolean {
  const { coordinator, topology } = situation.history
  if (coordinator !== 'zookeeper' || situation.at.wall - lostAt > leavesWithinMs) return false
  return isQuorumLost(situation) && topology !== undefined && !isInSyncWithOthers(Number(id), topology)
}

function metadataAfterLoss({ id, lostAt }: LostMember, { view, at }: Situation): MetadataAfterLoss | undefined {
  if (view.topology === undefined) return undefined
  const readAt = wallOf(view.topology.at.mono, at)
  if (readAt < lostAt) return undefined
  const topology = view.topology.value
  return { readAt, topology, isListed: topology.brokers.some((broker) => broker.id === Number(id)) }
}

function leftClusterAt(session: SessionEnd | undefined, metadata: MetadataAfterLoss | undefined): number | undefined {
  if (session !== undefined) return session.at.wall
  return metadata?.isListed === false ? metadata.readAt : undefined
}

/** Tracks the partitions without a working leader, until each has a new leader or no leader can be elected for it. */
function electionProgress(
  member: LostMember,
  metadata: MetadataAfterLoss | undefined,
  { judgement, at }: Situation,
): Pick<LostMember, 'led' | 'electedAt' | 'leaderless'> {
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
  { id, backAt }: LostMember,
  metadata: MetadataAfterLoss | undefined,
  { judgement }: Situation,
): boolean {
  // A single broker has nothing to catch up with, and gives no metadata while it rejects the exporter.
  if (judgement.brokers.size === 1 && runsUnseen(judgement.brokers.get(Number(id)))) return true
  if (backAt === undefined || metadata?.isListed !== true || metadata.readAt < backAt) return false
  if (judgement.replication === undefined || judgement.brokers.get(Number(id))?.state === 'down') return false
  const share = judgement.replication.perBroker.get(Number(id))
  return share === undefined || share.inSync === share.replicas
}

/**
 * Metadata names a leader even if that broker cannot use its log, for example after a topic id mismatch. So the broker
 * must have reported the offsets of the partitions that it leads. Offsets that were never readable are not required.
 */
function servesItsPartitions({ id: name, lostAt }: LostMember, { view, judgement, at }: Situation): boolean {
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

function sessionTimeoutMs({ history, judgement, view }: Situation, id: number): number | undefined {
  if (history.mode === 'kraft') return configuredKraftTimeoutMs(view.configs?.value)
  return judgement.sessions.get(id)?.timeoutMs ?? configuredSessionTimeoutMs(view.configs?.value, id)
}

/** Whether Kafka still treats a lost broker as alive, which it would not do after a clean shutdown. */
function isTreatedAsAlive(
  member: LostMember,
  { isListed, topology }: MetadataAfterLoss,
  situation: Situation,
): boolean {
  if (!isListed || member.cause !== 'unknown' || member.backAt !== undefined) return false
  const hasNotHandedOver = (): boolean =>
    situation.history.mode === 'kraft' || isInSyncWithOthers(Number(member.id), topology)
  return isWitnessed(member.lostAt, situation) && hasNotHandedOver()
}

/**
 * Whether at least one broker has responded continuously since before `lostAt`. If none has, the whole cluster may have
 * restarted. Finding the lost broker in the metadata then proves no crash, because it may have registered again.
 */
function isWitnessed(lostAt: number, { judgement, history, at }: Situation): boolean {
  return [...judgement.brokers].some(([id, { state }]) => {
    const { silence } = history.sessions.responseTimes.get(id) ?? {}
    return state === 'up' && (silence === undefined || wallOf(silence.to, at) < lostAt)
  })
}

/**
 * Whether a broker is still in an ISR that has other members. If so, it did not shut down cleanly, because a controlled
 * shutdown first removes the broker from those ISRs.
 * With ZooKeeper, this is the only early way to recognize a clean stop. The broker stays registered while it closes its
 * logs, which can take minutes.
 */
function isInSyncWithOthers(id: number, { partitions: { isr, leader } }: Topology): boolean {
  return leader.some((_, row) => listLength(isr, row) > 1 && listHas(isr, row, id))
}

interface LossEvidence {
  readonly member: LostMember
  /** How the broker's session ended, if that was observed. */
  readonly session: SessionEnd | undefined
  readonly situation: Situation
}

/**
 * A rule that decides how a broker was lost. It returns undefined to pass the decision to the next rule. If it returns
 * `unknown`, the remaining rules are skipped until the next judgement.
 */
type CauseRule = (evidence: LossEvidence) => LossCause | undefined

const sessionClosed: CauseRule = ({ session }) => (session?.kind === 'closed' ? 'clean_stop' : undefined)

/**
 * A single KRaft node leaves no witness but its log. The broker must have been lost during the logged shutdown, or else
 * that shutdown may be another process's.
 */
const loggedShutdown: CauseRule = ({ member: { id, lostAt }, situation }) => {
  const { shutdown } = outageOf(situation, 'broker', id) ?? {}
  if (shutdown?.until === undefined) return undefined
  return shutdown.from - leavesWithinMs <= lostAt && lostAt <= shutdown.until + leavesWithinMs
    ? 'clean_stop'
    : undefined
}

/** Without a quorum a broker cannot close its session, so a clean stop looks like a crash. */
const exitedWithoutQuorum: CauseRule = ({ member }) => (member.hasEnded && member.hadNoQuorum ? 'unknown' : undefined)

/**
 * A broker whose session expired did not stop cleanly. However, a clean stop that takes long to close the logs can look
 * like an expiry. So if the process has exited, this rule applies only if ZooKeeper's `dump` command showed the
 * session's expiry time.
 */
const sessionExpired: CauseRule = ({ member, session }) => {
  if (session?.kind !== 'expired') return undefined
  return member.hasEnded && session.announced === undefined ? undefined : causeByProbe(member)
}

/**
 * Leaves the cause unknown if the exporter did not see the broker go down. The later rules need the time of the failure
 * (`lostAt`), and that time is not known then.
 */
const lossNotObserved: CauseRule = ({ member }) => (member.isFoundLost ? 'unknown' : undefined)

/**
 * A broker stopped cleanly if it left the cluster long before its session could expire, because it must have
 * deregistered itself. The rule does not require a refused connection, because a stopped pod's address may simply
 * disappear.
 */
const leftPromptly: CauseRule = ({ member: { id, hasEnded: hasExited, givenUpAt, lostAt }, situation }) => {
  const isDown = hasExited || situation.judgement.brokers.get(Number(id))?.state === 'down'
  return isDown && givenUpAt !== undefined && givenUpAt - lostAt <= leavesWithinMs ? 'clean_stop' : undefined
}

/** A broker has crashed if Kafka kept treating it as alive after its process had exited. */
const processExited: CauseRule = ({ member }) => {
  if (!member.hasEnded) return undefined
  return wasStillNeeded(member) ? 'crash' : 'unknown'
}

/**
 * Decides the cause for a broker that stays unresponsive. The rule applies in three cases:
 * - Kafka has dropped the broker.
 * - The broker's process hangs.
 * - The quorum is lost, so no session can expire.
 * Otherwise the broker is still registered and therefore alive, and the network fault is on the exporter's side.
 */
const stayedUnresponsive: CauseRule = ({ member, situation }) => {
  const isReal = member.givenUpAt !== undefined || isQuorumLost(situation) || member.lastReason === 'hung'
  return isReal && situation.at.wall - member.lostAt > minOutageMs ? causeByProbe(member) : undefined
}

/** A broker that is down for clients while it is proven to run has lost only its address. */
const stillRuns: CauseRule = ({ member, situation: { history, judgement } }) => {
  const id = Number(member.id)
  const isDown = judgement.brokers.get(id)?.state === 'down'
  return isDown && provenAlive(history.unseen).includes(id) ? 'unreachable' : undefined
}

/** The other rules rest on Kafka's sessions and ISRs. Another implementation may drop or keep a dead broker at will. */
const notKafka: CauseRule = ({ situation }) => (situation.judgement.hasIsr ? undefined : 'unknown')

/** The first rule that applies decides how a broker was lost. */
const causeRules = [
  notKafka,
  stillRuns,
  sessionClosed,
  loggedShutdown,
  exitedWithoutQuorum,
  sessionExpired,
  lossNotObserved,
  leftPromptly,
  processExited,
  stayedUnresponsive,
]

function causeOf(evidence: LossEvidence): LossCause {
  for (const rule of causeRules) {
    const cause = rule(evidence)
    // A start that fails deregisters just as a clean stop does, and a broker that never registered is absent anyway.
    if (cause === 'clean_stop' && evidence.member.hasNeverServed === true) return 'unknown'
    if (cause !== undefined) return cause
  }
  return 'unknown'
}

/** The cause that the last failed probe suggests, for a server that did not stop cleanly. */
function causeByProbe({ hasEnded: hasExited, lastReason }: LostMember): LossCause {
  if (hasExited) return 'crash'
  if (lastReason === 'hung') return 'hung'
  return lastReason === 'timeout' || lastReason === 'no_route' ? 'unreachable' : 'unknown'
}

/** Whether Kafka kept treating the lost broker as alive for longer than it does in a clean shutdown. */
export function wasStillNeeded({ neededAt, lostAt }: LostMember): boolean {
  return neededAt !== undefined && neededAt - lostAt > leavesWithinMs
}

/**
 * Corrects the cause of a broker that seemed to have crashed, but now hands over its partitions while it is still
 * registered in ZooKeeper. Only a controlled shutdown does that, so a proxy or a firewall had refused the probes. KRaft
 * gives no such proof, because it also moves the partitions of a dead broker before it fences that broker.
 */
export function withLateShutdown(member: LostMember, previous: Situation, current: Situation): LostMember {
  const isRegistered = member.givenUpAt === undefined && member.backAt === undefined
  if (member.kind !== 'broker' || current.history.mode !== 'zookeeper' || !isRegistered) return member
  const id = Number(member.id)
  const [before, now] = [previous, current].map(({ judgement }) => judgement.replication?.perBroker.get(id))
  if (before?.inSync === undefined || now?.inSync === undefined || !wasStillNeeded(member)) return member
  const hasHandedOver = now.leaders < before.leaders && now.inSync < before.inSync && now.replicas === before.replicas
  const { topology } = current.history
  // A failed disk moves partitions too, but leaves the replicas on the other disks in sync.
  const isComplete = hasHandedOver && topology !== undefined && !isInSyncWithOthers(id, topology)
  return isComplete && presenceOf(current, id) !== 'starting' ? { ...member, cause: 'clean_stop' } : member
}

/**
 * Gives the controller of a combined KRaft node the same failure cause as its broker, because they are one process. The
 * exporter has no other way to learn how a controller or a ZooKeeper server exited.
 * If several combined nodes on one host have exited, the cause is copied only if their brokers all have the same cause.
 * `voters` are the node ids of the controllers.
 */
export function withCauseOfProcess(
  member: LostMember,
  members: readonly LostMember[],
  voters: readonly number[],
): LostMember {
  if (member.kind !== 'controller' || member.cause !== 'unknown' || !member.hasEnded) return member
  const [broker, ...others] = members.filter(
    ({ kind, id, host, hasEnded: hasExited }) =>
      kind === 'broker' && host === member.host && hasExited && voters.includes(Number(id)),
  )
  if (broker === undefined || others.some(({ cause }) => cause !== broker.cause)) return member
  // The controller also comes up in a start that the broker does not survive. That exit is not the broker's last one.
  // The counts alone do not show it, because the exporter may have missed an earlier loss of the controller.
  const isLaterExit = member.losses > 1 && broker.failedStartAt !== undefined
  return isLaterExit || member.losses > broker.losses ? member : { ...member, cause: broker.cause }
}

export function lossCausesOf(...members: readonly LostMember[]): readonly LossCause[] {
  return [...new Set(members.flatMap(({ cause, earlierCauses = [] }) => [...earlierCauses, cause]))]
}
