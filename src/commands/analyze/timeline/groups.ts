/**
 * Groups process failures that share a cause into failovers. Examples are the broker and ZooKeeper server of one host,
 * or the nodes behind one broken link. Also decides whether to report a failure whose only evidence is failed
 * connections.
 */
import { isTimeout } from '../parsed-logs.ts'
import type { Connectivity } from './connectivity.ts'
import { between, countUntil, lastUntil } from './by-time.ts'
import type { ExplainedAbsence } from './causes.ts'
import { electionMs, type MemberStates } from './member-states.ts'
import { expiryDelayMs, openEnd } from './timing.ts'
import type { How, ZookeeperLoss } from './types.ts'

/** When a host fails, all its processes are reported lost within this time. */
const sameHostFailureMs = 5000
/**
 * When a host is cut off, the timeouts for its processes are at most this far apart. Its ZooKeeper server times out
 * first, and its broker's session expires last.
 */
const sameHostCutMs = 60_000
/** If one broken network link cuts off several nodes, their failures appear in the logs at most this far apart. */
const oneLinkMs = 3000

/**
 * Failed connections suggest that a node is down only if they go on this long, with at least `minAttempts` attempts.
 */
const minFailingMs = 6000
const minAttempts = 2

const isCut = (how: How): boolean => how === 'cut' || how === 'silent' || how === 'frozen'

/** Process failures that have the same cause. */
export interface Group {
  readonly absences: ExplainedAbsence[]
  from: number
  until: number | undefined
}

/** Returns the groups in time order. */
export function groupsOf(
  absences: readonly ExplainedAbsence[],
  states: MemberStates,
  zookeeperLosses: readonly ZookeeperLoss[],
  connectivity: Connectivity,
): Group[] {
  const groups: Group[] = []
  const unconfirmed: ExplainedAbsence[] = []
  const sessions: ExplainedAbsence[] = []
  for (const absence of [...absences].sort((a, b) => a.from - b.from)) {
    if (absence.actor.role === 'client') sessions.push(absence)
    else if (!absence.isConfirmed && !lostItsQuorum(absence, states)) unconfirmed.push(absence)
    else place(absence, groups)
  }
  // Failed connections alone do not prove that a process was lost. Report it only with more evidence, such as another
  // process on its host being cut off.
  for (const absence of unconfirmed) {
    const group = groupsNear(absence, groups).find(
      (group) =>
        isCut(absence.cause.how) &&
        group.absences.some(({ actor, cause }) => actor.id === absence.actor.id && cause.how === 'cut') &&
        belongs(absence, group),
    )
    if (group !== undefined) add(absence, group, groups)
    else if (isNetworkPartition(absence, unconfirmed, states)) place(absence, groups)
    else if (wasCutOff(absence, zookeeperLosses, connectivity)) place(absence, groups)
    // The logs show only that this process was unreachable, so it is not grouped with other absences.
    else if (wasGoneForController(absence) || wasUnreachable(absence, zookeeperLosses, connectivity) || absence.outage)
      addGroup(absence, groups)
  }
  const sessionGroups: Group[] = []
  // If a session's owner is unknown, first try the processes that were only seen to be unreachable. They are more
  // likely to own the session than a process whose failure the logs confirm.
  const unreached = groups.filter(({ absences }) => absences[0]?.isConfirmed === false)
  for (const absence of sessions) addSession(absence, [sessionGroups, unreached, groups], sessionGroups)
  return [...groups, ...sessionGroups].sort((a, b) => a.from - b.from)
}

/**
 * Detects a network partition: two nodes kept running but failed to elect a leader, so they could not reach each other.
 */
const isNetworkPartition = (
  { actor, from, cause }: ExplainedAbsence,
  others: readonly ExplainedAbsence[],
  states: MemberStates,
): boolean =>
  cause.how === 'cut' &&
  others.some(
    (other) => other.cause.how === 'cut' && other.actor.id !== actor.id && Math.abs(other.from - from) <= oneLinkMs,
  ) &&
  states.members.length > 1 &&
  states.isWithoutLeader(from + electionMs)

/** A KRaft quorum member found no leader, and the other members could not reach it. */
const lostItsQuorum = (
  { actor, observations, backAt = openEnd, cause, from }: ExplainedAbsence,
  states: MemberStates,
): boolean =>
  actor.role === 'node' &&
  actor.id !== undefined &&
  cause.how === 'cut' &&
  states.isServing(actor.id, from + electionMs) === false &&
  (observations.some(({ isOwn, at }) => !isOwn && at <= backAt) || states.isOnlyLogAndAlone(actor.id, from))

/**
 * Whether the controller's log shows that a broker was down: the controller took its replicas offline, and the broker
 * later registered again. Used if the broker's own log is missing.
 */
const wasGoneForController = ({ actor, observations, backAt, ownLog }: ExplainedAbsence): boolean =>
  actor.role === 'broker' &&
  ownLog === undefined &&
  observations.some(({ kind }) => kind === 'offline') &&
  observations.some(({ kind, at, event }) => kind === 'back' && at === backAt && event.event === 'kafka_broker_started')

/**
 * Whether a peer failed to reach this node for a long time. The peer must still have reached ZooKeeper or another
 * machine, which shows that its own network worked. Used if the node's own log is missing.
 */
function wasUnreachable(
  { actor, observations, from, backAt = openEnd, ownLog }: ExplainedAbsence,
  zookeeperLosses: readonly ZookeeperLoss[],
  connectivity: Connectivity,
): boolean {
  if (actor.role === 'zookeeper' || ownLog !== undefined) return false
  const attempts = observations.filter(({ kind, at }) => (kind === 'unreachable' || kind === 'timeout') && at <= backAt)
  const last = attempts.reduce((latest, { event }) => Math.max(latest, event.lastAt), 0)
  // Add the repeats, because repeated lines were merged into one event.
  const count = attempts.reduce((sum, { event }) => sum + 1 + event.repeats, 0)
  const hadZookeeper = (id: number): boolean =>
    actor.role === 'broker' && !lossesWithin(zookeeperLosses, from, last).some(({ brokers }) => brokers.includes(id))
  return (
    count >= minAttempts &&
    last - from >= minFailingMs &&
    attempts.some(({ by = -1 }) => hadZookeeper(by) || connectivity.gotResponse(by, from, last))
  )
}

const lossesWithin = (losses: readonly ZookeeperLoss[], from: number, to: number): readonly ZookeeperLoss[] =>
  losses.filter((loss) => loss.from <= to && (loss.until === undefined || loss.until >= from))

/**
 * Whether a running broker was cut off: it could not reach ZooKeeper, while the other brokers either reached ZooKeeper
 * or had a working network.
 */
const wasCutOff = (
  { actor: { role, id = -1 }, from, backAt = openEnd, connectionErrors, cause }: ExplainedAbsence,
  zookeeperLosses: readonly ZookeeperLoss[],
  connectivity: Connectivity,
): boolean =>
  role === 'broker' &&
  cause.how === 'cut' &&
  backAt - from > electionMs &&
  connectionErrors.some(({ fields }) => isTimeout(fields.reason ?? '')) &&
  (connectivity.otherGotResponse(id, from, backAt) ||
    lossesWithin(zookeeperLosses, from, backAt).every(({ brokers }) => brokers.every((other) => other === id)))

const groupsNear = ({ from }: ExplainedAbsence, groups: readonly Group[]): Group[] =>
  between(groups, from - sameHostCutMs, from + sameHostCutMs)

function place(absence: ExplainedAbsence, groups: Group[]): void {
  const group = groupsNear(absence, groups).find((group) => belongs(absence, group))
  if (group === undefined) addGroup(absence, groups)
  else add(absence, group, groups)
}

const insert = (group: Group, groups: Group[]): void => void groups.splice(countUntil(groups, group.from), 0, group)

const addGroup = (absence: ExplainedAbsence, groups: Group[]): void =>
  insert({ absences: [absence], from: absence.from, until: absence.backAt }, groups)

function add(absence: ExplainedAbsence, group: Group, groups: Group[]): void {
  const { backAt } = absence
  group.until = group.until === undefined || backAt === undefined ? undefined : Math.max(group.until, backAt)
  group.absences.push(absence)
  if (absence.from >= group.from) return
  groups.splice(groups.indexOf(group), 1)
  group.from = absence.from
  insert(group, groups)
}

function belongs({ actor, from, backAt = openEnd, cause }: ExplainedAbsence, group: Group): boolean {
  if (group.absences.some((other) => other.actor.role === actor.role && other.actor.id === actor.id)) return false
  const apart = Math.abs(from - group.from)
  const isGroupCut = group.absences.some(({ cause }) => isCut(cause.how))
  const bothCut = isCut(cause.how) && isGroupCut
  const sameNode = actor.id !== undefined && group.absences.some((other) => other.actor.id === actor.id)
  if (sameNode)
    return bothCut
      ? apart <= sameHostCutMs && (group.until === undefined || from < group.until) && backAt > group.from
      : !isCut(cause.how) && !isGroupCut && apart <= sameHostFailureMs
  return bothCut && actor.role !== 'broker' && apart <= oneLinkMs
}

/**
 * Assigns an ended session with an unknown owner to a failover. The failover must have begun at most one session
 * timeout before the session ended. `lists` are searched in order, and the latest such failover in a list is used. If
 * there is no such failover, the session becomes a separate failover.
 */
function addSession(absence: ExplainedAbsence, lists: readonly (readonly Group[])[], sessionGroups: Group[]): void {
  const timeoutMs = Math.max(0, ...absence.observations.map(({ event }) => event.fields.durationMs ?? 0))
  const earliest = absence.from - timeoutMs - expiryDelayMs
  const latest = lists.map((groups) => lastUntil(groups, absence.from))
  // Client sessions form one failover only if they ended at about the same time and in the same way.
  const isTogether = (candidate: Group): boolean =>
    absence.from - candidate.from <= expiryDelayMs && candidate.absences[0]?.cause.how === absence.cause.how
  const group = latest.find(
    (candidate, index) =>
      candidate !== undefined &&
      candidate.from >= earliest &&
      (lists[index] !== sessionGroups || isTogether(candidate)),
  )
  if (group === undefined) sessionGroups.push({ absences: [absence], from: absence.from, until: undefined })
  else group.absences.push(absence)
}
