/**
 * Groups process failures that share a cause into failovers. Examples are the broker and ZooKeeper server of one host,
 * or the nodes behind one broken link. Also decides whether to report a failure whose only evidence is failed
 * connections.
 */
import { isTimeout } from '../parsed-logs.ts'
import type { Connectivity } from './connectivity.ts'
import { between, countUntil, lastUntil } from './by-time.ts'
import type { ExplainedOutage } from './causes.ts'
import { electionMs, type MemberStates } from './member-states.ts'
import { expiryDelayMs, openEnd } from './timing.ts'
import type { How, ZookeeperLoss } from './types.ts'

/** When a host fails, the failures of all its processes appear in the logs within this time. */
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
export interface OutageGroup {
  readonly outages: ExplainedOutage[]
  from: number
  until: number | undefined
}

/** Returns the groups in time order. */
export function groupsOf(
  outages: readonly ExplainedOutage[],
  states: MemberStates,
  zookeeperLosses: readonly ZookeeperLoss[],
  connectivity: Connectivity,
): OutageGroup[] {
  const groups: OutageGroup[] = []
  const unconfirmed: ExplainedOutage[] = []
  const sessions: ExplainedOutage[] = []
  for (const outage of [...outages].sort((a, b) => a.from - b.from)) {
    if (outage.process.role === 'client') sessions.push(outage)
    else if (!outage.isConfirmed && !lostItsQuorum(outage, states)) unconfirmed.push(outage)
    else place(outage, groups)
  }
  // Failed connections alone do not prove that a process failed. Report a failure only with more evidence, such as
  // another process on its host being cut off.
  for (const outage of unconfirmed) {
    const group = groupsNear(outage, groups).find(
      (group) =>
        isCut(outage.cause.how) &&
        group.outages.some(({ process, cause }) => process.id === outage.process.id && cause.how === 'cut') &&
        belongs(outage, group),
    )
    if (group !== undefined) add(outage, group, groups)
    else if (isNetworkPartition(outage, unconfirmed, states)) place(outage, groups)
    else if (wasCutOff(outage, zookeeperLosses, connectivity)) place(outage, groups)
    // The logs show only that this process was unreachable, so it is not grouped with other outages.
    else if (
      wasGoneForController(outage) ||
      wasUnreachable(outage, zookeeperLosses, connectivity) ||
      outage.exporterOutage
    )
      addGroup(outage, groups)
  }
  const sessionGroups: OutageGroup[] = []
  // If a session's owner is unknown, first try the processes that were only seen to be unreachable. They are more
  // likely to own the session than a process whose failure the logs confirm.
  const unreached = groups.filter(({ outages }) => outages[0]?.isConfirmed === false)
  for (const outage of sessions) addSession(outage, [sessionGroups, unreached, groups], sessionGroups)
  return [...groups, ...sessionGroups].sort((a, b) => a.from - b.from)
}

/**
 * Detects a network partition: two nodes kept running but failed to elect a leader, so they could not reach each other.
 */
const isNetworkPartition = (
  { process, from, cause }: ExplainedOutage,
  others: readonly ExplainedOutage[],
  states: MemberStates,
): boolean =>
  cause.how === 'cut' &&
  others.some(
    (other) => other.cause.how === 'cut' && other.process.id !== process.id && Math.abs(other.from - from) <= oneLinkMs,
  ) &&
  states.members.length > 1 &&
  states.isWithoutLeader(from + electionMs)

/** A KRaft quorum member found no leader, and the other members could not reach it. */
const lostItsQuorum = (
  { process, observations, backAt = openEnd, cause, from }: ExplainedOutage,
  states: MemberStates,
): boolean =>
  process.role === 'node' &&
  process.id !== undefined &&
  cause.how === 'cut' &&
  states.isServing(process.id, from + electionMs) === false &&
  (observations.some(({ isOwn, at }) => !isOwn && at <= backAt) || states.isOnlyLogAndAlone(process.id, from))

/**
 * Whether the controller's log shows that a broker was down: the controller took its replicas offline, and the broker
 * later registered again. Used if the broker's own log is missing.
 */
const wasGoneForController = ({ process, observations, backAt, ownLog }: ExplainedOutage): boolean =>
  process.role === 'broker' &&
  ownLog === undefined &&
  observations.some(({ kind }) => kind === 'offline') &&
  observations.some(({ kind, at, event }) => kind === 'back' && at === backAt && event.event === 'kafka_broker_started')

/**
 * Whether a peer failed to reach this node for a long time. The peer must still have reached ZooKeeper or another
 * machine, which shows that its own network worked. Used if the node's own log is missing.
 */
function wasUnreachable(
  { process, observations, from, backAt = openEnd, ownLog }: ExplainedOutage,
  zookeeperLosses: readonly ZookeeperLoss[],
  connectivity: Connectivity,
): boolean {
  if (process.role === 'zookeeper' || ownLog !== undefined) return false
  const attempts = observations.filter(({ kind, at }) => (kind === 'unreachable' || kind === 'timeout') && at <= backAt)
  const last = attempts.reduce((latest, { event }) => Math.max(latest, event.lastAt), 0)
  // Add the repeats, because repeated lines were merged into one event.
  const count = attempts.reduce((sum, { event }) => sum + 1 + event.repeats, 0)
  const hadZookeeper = (id: number): boolean =>
    process.role === 'broker' && !lossesWithin(zookeeperLosses, from, last).some(({ brokers }) => brokers.includes(id))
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
  { process: { role, id = -1 }, from, backAt = openEnd, connectionErrors, cause }: ExplainedOutage,
  zookeeperLosses: readonly ZookeeperLoss[],
  connectivity: Connectivity,
): boolean =>
  role === 'broker' &&
  cause.how === 'cut' &&
  backAt - from > electionMs &&
  connectionErrors.some(({ fields }) => isTimeout(fields.reason ?? '')) &&
  (connectivity.otherGotResponse(id, from, backAt) ||
    lossesWithin(zookeeperLosses, from, backAt).every(({ brokers }) => brokers.every((other) => other === id)))

const groupsNear = ({ from }: ExplainedOutage, groups: readonly OutageGroup[]): OutageGroup[] =>
  between(groups, from - sameHostCutMs, from + sameHostCutMs)

function place(outage: ExplainedOutage, groups: OutageGroup[]): void {
  const group = groupsNear(outage, groups).find((group) => belongs(outage, group))
  if (group === undefined) addGroup(outage, groups)
  else add(outage, group, groups)
}

const insert = (group: OutageGroup, groups: OutageGroup[]): void =>
  void groups.splice(countUntil(groups, group.from), 0, group)

const addGroup = (outage: ExplainedOutage, groups: OutageGroup[]): void =>
  insert({ outages: [outage], from: outage.from, until: outage.backAt }, groups)

function add(outage: ExplainedOutage, group: OutageGroup, groups: OutageGroup[]): void {
  const { backAt } = outage
  group.until = group.until === undefined || backAt === undefined ? undefined : Math.max(group.until, backAt)
  group.outages.push(outage)
  if (outage.from >= group.from) return
  groups.splice(groups.indexOf(group), 1)
  group.from = outage.from
  insert(group, groups)
}

function belongs({ process, from, backAt = openEnd, cause }: ExplainedOutage, group: OutageGroup): boolean {
  if (group.outages.some((other) => other.process.role === process.role && other.process.id === process.id))
    return false
  const apart = Math.abs(from - group.from)
  const isGroupCut = group.outages.some(({ cause }) => isCut(cause.how))
  const bothCut = isCut(cause.how) && isGroupCut
  const sameNode = process.id !== undefined && group.outages.some((other) => other.process.id === process.id)
  if (sameNode)
    return bothCut
      ? apart <= sameHostCutMs && (group.until === undefined || from < group.until) && backAt > group.from
      : !isCut(cause.how) && !isGroupCut && apart <= sameHostFailureMs
  return bothCut && process.role !== 'broker' && apart <= oneLinkMs
}

/**
 * Assigns an ended session with an unknown owner to a failover. The failover must have begun at most one session
 * timeout before the session ended. `lists` are searched in order, and the latest such failover in a list is used. If
 * there is no such failover, the session becomes a separate failover.
 */
function addSession(
  outage: ExplainedOutage,
  lists: readonly (readonly OutageGroup[])[],
  sessionGroups: OutageGroup[],
): void {
  const timeoutMs = Math.max(0, ...outage.observations.map(({ event }) => event.fields.durationMs ?? 0))
  const earliest = outage.from - timeoutMs - expiryDelayMs
  const latest = lists.map((groups) => lastUntil(groups, outage.from))
  // Client sessions form one failover only if they ended at about the same time and in the same way.
  const isTogether = (candidate: OutageGroup): boolean =>
    outage.from - candidate.from <= expiryDelayMs && candidate.outages[0]?.cause.how === outage.cause.how
  const group = latest.find(
    (candidate, index) =>
      candidate !== undefined &&
      candidate.from >= earliest &&
      (lists[index] !== sessionGroups || isTogether(candidate)),
  )
  if (group === undefined) sessionGroups.push({ outages: [outage], from: outage.from, until: undefined })
  else group.outages.push(outage)
}
