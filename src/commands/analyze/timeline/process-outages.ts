/**
 * Decides when each process was down or unreachable. Such a period is called a process outage.
 *
 * The process's own log is the best evidence of when it exited and started. The other logs then add the details. If its
 * own log shows no downtime, only unambiguous lines in the other logs can prove that the process failed.
 */
import type { TimedEvent, ParsedLogs } from '../parsed-logs.ts'
import { loggedProcessKey, type ProcessResolver } from './processes.ts'
import type { Connectivity } from './connectivity.ts'
import { between } from './by-time.ts'
import type { MemberStates } from './member-states.ts'
import type { ExporterOutage } from './exporter.ts'
import { withoutFalseAlarms } from './false-alarms.ts'
import { observationsIn, type Observation, type ObservationKind } from './observations.ts'
import { runsAt, servesAt, type LoggedDowntime, type OwnLog, type OwnLogs } from './own-log.ts'
import { bootMs, clockSkewMs, expiryDelayMs, openEnd, settleMs, simultaneousMs } from './timing.ts'
import type { LoggedProcess } from './types.ts'

/** A period in which a process was down or unreachable, with everything that the logs say about it. */
export interface ProcessOutage {
  readonly process: LoggedProcess
  readonly from: number
  readonly backAt: number | undefined
  /** The time of the last related line, including the lines about the process's return. */
  readonly until: number
  readonly observations: readonly Observation[]
  /** True if the evidence for the failure is stronger than just failed connections. */
  readonly isConfirmed: boolean
  /** The log shows a restart, but no line shows when the previous process exited. */
  readonly isOnlyRestart: boolean
  /** The downtime that the process's own log shows. Undefined if the process kept running or its log is missing. */
  readonly downtime: LoggedDowntime | undefined
  /** Undefined if no log of the process covers this period. */
  readonly ownLog: OwnLog | undefined
  /**
   * Connection errors that the process logged before the cluster dropped it. They show that it was running, but cut
   * off.
   */
  readonly connectionErrors: readonly TimedEvent[]
  /** What the exporter logged about this period. */
  readonly exporterOutage?: ExporterOutage | undefined
}

/** Two consecutive lines about the same failure are at most this far apart. Session expiries have a longer limit. */
const chainMs = 10_000
/** The default of `zookeeper.session.timeout.ms`, for lines that do not state the timeout. */
const defaultSessionTimeoutMs = 18_000
/** Failed connections further apart than this are separate failures, even if no line shows a recovery in between. */
const separateFailureMs = 30_000
/**
 * If a broker is fenced a second time within this period, it may just be restarting after the first failure. The period
 * allows a minute for registration (`initial.broker.registration.timeout.ms`), plus time for the operator to start the
 * broker.
 */
const restartMs = 300_000

const returnKinds: ReadonlySet<ObservationKind> = new Set(['started', 'registered', 'back', 'session', 'serving'])
/** One line of any of these kinds proves that a process went down. A failed connection does not. */
const conclusiveKinds: ReadonlySet<ObservationKind> = new Set([
  'fatal',
  'leaving',
  'expired',
  'closed',
  'fenced',
  'removed',
])
/** A disconnect is weak evidence, because brokers also close idle connections. */
const isWeak = ({ event }: Observation): boolean => event.event === 'kafka_peer_disconnected'
/**
 * Whether the line reports a single broken or failed connection. The next attempt may succeed, so this does not prove
 * that the peer was down, even if the peer's log ends at that time.
 */
export const isTransient = ({ event, kind }: Observation): boolean =>
  event.event === 'kafka_peer_disconnected' ||
  event.event === 'kafka_fetch_session_error' ||
  (kind === 'timeout' && event.repeats === 0)
const isConclusive = ({ kind, process }: Observation): boolean =>
  conclusiveKinds.has(kind) || (process.role === 'zookeeper' && !returnKinds.has(kind))
/**
 * The kinds of line that prove that the cluster dropped a process, even though its own log shows that it kept running.
 * A closed connection does not prove that.
 */
const conclusiveKindsIfRunning: ReadonlySet<ObservationKind> = new Set([
  'expired',
  'fenced',
  'removed',
  'leaving',
  'replaced',
])
const isConclusiveIfRunning = ({ kind, process, isOwn }: Observation): boolean =>
  (conclusiveKindsIfRunning.has(kind) && !isOwn) ||
  (process.role === 'zookeeper' && (kind === 'timeout' || kind === 'alone'))

export function processOutagesOf(
  record: ParsedLogs,
  processes: ProcessResolver,
  states: MemberStates,
  ownLogs: OwnLogs,
  connectivity: Connectivity,
): ProcessOutage[] {
  const endsAt = record.files.reduce((latest, { lastAt = 0 }) => Math.max(latest, lastAt), 0)
  const observations = withoutFalseAlarms(
    observationsIn(record.events, processes, states),
    record.events,
    processes,
    ownLogs,
  )
  const peersOf = peersIn(record, processes)
  const outages = [...Map.groupBy(observations, ({ process }) => loggedProcessKey(process)).values()]
    .flatMap((ofProcess) => outagesOfProcess(ofProcess, ownLogs, connectivity, endsAt))
    .filter((outage) => hadRunningPeer(outage, peersOf(outage.process), ownLogs))
  return mergedByServerId(outages.sort((a, b) => a.from - b.from))
}

/**
 * Finds a server's peers: the other servers that have the same role and whose logs are in the input. The roles are
 * broker, KRaft controller and ZooKeeper server.
 */
function peersIn({ files, events }: ParsedLogs, processes: ProcessResolver): (process: LoggedProcess) => number[] {
  const ids = { node: new Set<number>(), myid: new Set<number>(), controller: new Set<number>() }
  for (const { node, myid } of files) {
    if (node !== undefined) ids.node.add(node)
    if (myid !== undefined) ids.myid.add(myid)
  }
  for (const event of events) {
    const id = event.event === 'kraft_controller_starting' ? processes.writerOf(event) : undefined
    if (id !== undefined) ids.controller.add(id)
  }
  return ({ role, id = -1 }) => {
    const kind = role === 'zookeeper' ? 'myid' : ids.controller.has(id) ? 'controller' : 'node'
    return [...ids[kind]].filter((other) => other !== id)
  }
}

/**
 * If a process kept running, report it as failed only if at least one of its peers was up at the time. If all peers
 * were down, the failure was theirs.
 */
const hadRunningPeer = (
  { process, from, downtime, ownLog }: ProcessOutage,
  peers: readonly number[],
  ownLogs: OwnLogs,
): boolean =>
  downtime !== undefined ||
  ownLog === undefined ||
  peers.length === 0 ||
  // A ZooKeeper server contacts its peers as soon as it runs. A broker does so only after it has finished starting.
  peers.some((id) => (process.role === 'zookeeper' ? runsAt : servesAt)(ownLogs({ ...process, id }), from))

/**
 * Some lines identify a failed ZooKeeper server only by its address. If exactly one server with a known id failed at
 * the same time, this function assumes that the address belongs to that server.
 */
function mergedByServerId(outages: readonly ProcessOutage[]): ProcessOutage[] {
  const isServer = ({ process }: ProcessOutage, hasId: boolean): boolean =>
    process.role === 'zookeeper' && (process.id !== undefined) === hasId
  const known = outages.filter((outage) => isServer(outage, true))
  const joined = new Map<ProcessOutage, Observation[]>()
  const remaining = outages.filter((outage) => {
    if (!isServer(outage, false)) return true
    const [owner, ...more] = between(known, outage.from - simultaneousMs, outage.from + simultaneousMs)
    if (owner !== undefined && more.length === 0)
      joined.set(owner, [...(joined.get(owner) ?? []), ...outage.observations])
    return owner === undefined
  })
  return remaining.map((outage) => {
    const more = joined.get(outage)?.map((observation) => ({ ...observation, process: outage.process })) ?? []
    const observations = [...outage.observations, ...more].sort((a, b) => a.at - b.at)
    return more.length === 0
      ? outage
      : { ...outage, from: Math.min(outage.from, observations[0]?.at ?? 0), observations }
  })
}

function outagesOfProcess(
  observations: readonly Observation[],
  ownLogs: OwnLogs,
  connectivity: Connectivity,
  endsAt: number,
): ProcessOutage[] {
  const process = observations[0]?.process
  if (process === undefined) return []
  const ownLog = ownLogs(process)
  const downtimes = ownLog?.downtimes ?? []
  const byDowntime = new Map<LoggedDowntime, Observation[]>(downtimes.map((downtime) => [downtime, []]))
  const others: Observation[] = []
  const hasBegun = (downtime: LoggedDowntime | undefined, at: number): downtime is LoggedDowntime =>
    downtime !== undefined && at >= downtime.from - clockSkewMs
  let next = 0
  for (const observation of observations) {
    const { at } = observation
    while (hasBegun(downtimes[next + 1], at)) next++
    const downtime = downtimes[next]
    const isDuring = hasBegun(downtime, at) && at <= (downtime.until ?? openEnd) + settleMs
    if (isDuring) byDowntime.get(downtime)?.push(observation)
    else if (!isStartupNoise(observation, ownLogs)) others.push(observation)
  }
  // Do not report a start at the beginning of a log as a restart, because the process may never have run before.
  const isFirstStart = ([first, next]: readonly Observation[]): boolean =>
    first === observations[0] && first?.kind === 'starting' && (next === undefined || returnKinds.has(next.kind))
  const failureLists = splitByFailure(others, downtimes).filter((list) => !isFirstStart(list))
  return [
    ...downtimes.map((downtime) => outageOfDowntime(process, downtime, byDowntime.get(downtime) ?? [], ownLogs)),
    ...failureLists.flatMap((list) => outageSeenByPeers(process, list, ownLog, connectivity, endsAt) ?? []),
  ]
}

function isStartupNoise({ by, at, process, kind }: Observation, ownLogs: OwnLogs): boolean {
  if (conclusiveKinds.has(kind)) return false
  const { firstReadyAt, downtimes = [] } = ownLogs({ ...process, id: by }) ?? {}
  // Ignore closed connections while a ZooKeeper server starts. The server and its peer each open an election
  // connection, and it is normal for one of the two to be closed.
  const isStarting = ({ start }: LoggedDowntime): boolean =>
    start !== undefined && at >= start.at && at < start.at + bootMs
  const isFirstStart = firstReadyAt !== undefined && at < firstReadyAt + bootMs
  return isFirstStart || (process.role === 'zookeeper' && kind === 'disconnected' && downtimes.some(isStarting))
}

/**
 * Builds the `ProcessOutage` for a downtime that the process's own log shows. If that log has only a gap and no exit
 * message, the exit time is taken from the peers' logs.
 */
function outageOfDowntime(
  process: LoggedProcess,
  downtime: LoggedDowntime,
  all: readonly Observation[],
  ownLogs: OwnLogs,
): ProcessOutage {
  const { until: backAt, exitLines, pause } = downtime
  const latestFrom = pause?.latestFrom
  const isExitLogged = exitLines.length > 0 || (pause !== undefined && latestFrom === undefined)
  const failureLines = withoutLatecomers(
    all.filter(({ kind, at, isOwn }) => !returnKinds.has(kind) && !isOwn && at <= (downtime.start?.at ?? openEnd)),
    downtime.from,
    ownLogs,
  )
  const noticedAt =
    pause === undefined
      ? (closedAt(failureLines) ?? beginOf(failureLines))
      : beginOf(failureLines.filter(({ at }) => at < (downtime.until ?? openEnd)))
  const endedAt = downtime.lastLine === undefined ? downtime.start?.at : downtime.from
  const from = isExitLogged ? downtime.from : (noticedAt ?? latestFrom ?? endedAt ?? downtime.from)
  const observations = all.filter(({ at }) => at >= from - clockSkewMs)
  return {
    process,
    from,
    backAt,
    until: Math.max(observations.at(-1)?.at ?? from, backAt ?? from),
    observations,
    isConfirmed: true,
    isOnlyRestart: !isExitLogged && pause === undefined && noticedAt === undefined,
    downtime,
    ownLog: ownLogs(process),
    connectionErrors: [],
  }
}

/**
 * Drops the lines of peers that started too late to show when the failed process exited. Such a peer started after the
 * process's last log line, and failed to reach the process right away. Even the time at which such a peer fences the
 * process is useless, because a new controller first gives every broker a fresh session.
 */
function withoutLatecomers(failureLines: readonly Observation[], lastLineAt: number, ownLogs: OwnLogs): Observation[] {
  const isLatecomer = new Map<string, boolean>()
  return failureLines.filter(({ by, at, process, event }) => {
    if (by === undefined) return true
    const role = event.component === 'zookeeper' ? 'zookeeper' : process.role
    const key = `${role} ${by}`
    const started = ownLogs({ ...process, role, id: by })?.downtimes.findLast(
      ({ start }) => start !== undefined && start.at <= at,
    )
    const startedAt = started?.start?.at
    const isLate =
      isLatecomer.get(key) ?? (startedAt !== undefined && startedAt > lastLineAt && at < startedAt + bootMs)
    isLatecomer.set(key, isLate)
    return !isLate
  })
}

/**
 * Estimates the exit time as the moment at which the most peers lost their connection to the process. An exit closes
 * all connections at once. A peer that lost its connection at another time may have been cut off itself.
 */
function closedAt(failureLines: readonly Observation[]): number | undefined {
  const closed = failureLines.filter((observation) => observation.kind === 'disconnected' && !isWeak(observation))
  const writersAt = (at: number): number =>
    new Set(between(closed, at, at + simultaneousMs).map(({ by, event }) => by ?? event.file)).size
  const maxWriters = closed.reduce((max, { at }) => Math.max(max, writersAt(at)), 0)
  return closed.find(({ at }) => writersAt(at) === maxWriters)?.at
}

/**
 * The time at which the failure began. Disconnects are weak evidence, so this is the time of the first line that is not
 * a disconnect. If disconnects come shortly before that line, it is the time of the earliest of them.
 */
function beginOf(failureLines: readonly Observation[]): number | undefined {
  const conclusive = failureLines.findIndex((observation) => !isWeak(observation))
  return chainStart(failureLines.slice(0, conclusive < 0 ? undefined : conclusive + 1))
}

/** The start time of the last burst of lines. A burst is a run of lines with only short gaps between them. */
function chainStart(failureLines: readonly Observation[]): number | undefined {
  let index = failureLines.length - 1
  for (; index > 0; index--) {
    const [before, after] = [failureLines[index - 1], failureLines[index]]
    if (before === undefined || after === undefined || after.at - before.at > maxGapBefore(after)) break
  }
  return failureLines[index]?.at
}

/**
 * The longest gap between the previous line and this line, if both are about the same failure. The limit is longer if
 * this line is a session expiry, because the session timeout must pass first.
 */
const maxGapBefore = ({ kind, event }: Observation): number =>
  kind === 'expired' || kind === 'fenced' || kind === 'removed'
    ? (event.fields.durationMs ?? defaultSessionTimeoutMs) + expiryDelayMs
    : chainMs

/**
 * The period to search for connection errors in the log of a process that was cut off. The process logs these errors
 * before its session expires, because its client timeouts are shorter than the session timeout. Its peers log their own
 * timeouts at about the same time.
 */
function connectionErrorWindow(
  conclusive: Observation | undefined,
  from: number,
  backAt = openEnd,
): readonly [number, number] {
  if (conclusive === undefined) return [from - chainMs, Math.min(backAt, from + chainMs)]
  const isMutual = conclusive.kind === 'timeout' || conclusive.kind === 'replaced'
  return isMutual
    ? [from - settleMs, conclusive.at + settleMs]
    : [from - maxGapBefore(conclusive) / 2, conclusive.at + clockSkewMs]
}

/**
 * Whether the broker was fenced a second time, with a new broker epoch. That happens if it restarts and its first
 * heartbeats are late. Kafka versions that do not log the epoch never fence a broker twice.
 */
const isFencedAtStart = ({ kind, event: { fields } }: Observation, open: readonly Observation[]): boolean => {
  if (kind !== 'fenced') return false
  const before = open.filter((observation) => observation.kind === kind)
  return before.length > 0 && before.every(({ event }) => event.fields.epoch !== fields.epoch)
}

/** A broker that is shutting down still fetches and may rejoin an ISR. Do not mistake that for a recovery. */
const isBackDuringShutdown = ({ kind, at }: Observation, open: readonly Observation[]): boolean =>
  kind === 'back' && open.some((earlier) => earlier.kind === 'leaving' && at - earlier.at < settleMs)

/** Whether the line reports a new failure, because too much time has passed since the previous line. */
function isAfterLongGap(observation: Observation, open: readonly Observation[], gapMs: number): boolean {
  const { kind } = observation
  // These kinds of line never begin a new failure, because they refer to an earlier one:
  // - a recovery
  // - a refused connection, which shows that the process is still down
  // - offline replicas, which a new controller reports even if they went offline earlier
  if (returnKinds.has(kind) || kind === 'refused' || kind === 'offline') return false
  if (gapMs <= restartMs && isFencedAtStart(observation, open)) return false
  return gapMs > Math.max(separateFailureMs, maxGapBefore(observation))
}

/**
 * Whether a controlled shutdown is a separate failure from the current one. A broker that requests a shutdown well
 * after it failed must have recovered in between.
 */
const isNewShutdown = ({ kind, at }: Observation, open: readonly Observation[]): boolean =>
  kind === 'leaving' && at - (open[0]?.at ?? at) > settleMs && !open.some((earlier) => earlier.kind === kind)

/**
 * Splits the lines about a process into one list per failure. A list ends when the process recovers. It also ends when
 * the process's own log shows a downtime, because the lines of a downtime are handled separately.
 */
function splitByFailure(observations: readonly Observation[], downtimes: readonly LoggedDowntime[]): Observation[][] {
  const lists: Observation[][] = []
  let open: Observation[] = []
  let lastSeen = -Infinity
  let backAt: number | undefined
  const close = (): void => {
    if (open.length > 0) lists.push(open)
    open = []
    backAt = undefined
  }
  for (const observation of observations) {
    const { at, kind, event } = observation
    if (isBackDuringShutdown(observation, open)) continue
    const isAfterDowntime = downtimes.some(({ from }) => from > lastSeen && from <= at)
    const isAfterReturn = backAt !== undefined && at - backAt > settleMs
    if (isAfterLongGap(observation, open, at - lastSeen) || isAfterDowntime || isAfterReturn) close()
    if (isNewShutdown(observation, open)) close()
    lastSeen = Math.max(lastSeen, event.lastAt)
    if (returnKinds.has(kind)) {
      if (open.length === 0) continue
      backAt ??= at
    }
    open.push(observation)
  }
  close()
  return lists
}

/** The first proof that the process failed: a conclusive line, or simultaneous timeouts at several peers. */
function firstConclusive(failureLines: readonly Observation[], isRunning: boolean): Observation | undefined {
  const timeouts = failureLines.filter(({ kind, isOwn }) => kind === 'timeout' && !isOwn)
  const isShared = ({ by, at }: Observation): boolean =>
    timeouts.some((other) => other.by !== by && Math.abs(other.at - at) <= simultaneousMs)
  return failureLines.find(isRunning ? isConclusiveIfRunning : isConclusive) ?? timeouts.find(isShared)
}

/**
 * The time at which a running process was cut off. If no line proves that the cluster dropped the process, this is the
 * time of the process's own connection errors. groups.ts then decides whether to report the failure.
 */
function cutOffAt(failureLines: readonly Observation[], conclusive: Observation | undefined): number | undefined {
  const evidence = conclusive ?? failureLines.find(({ kind }) => kind === 'alone')
  if (evidence === undefined) return undefined
  const timeouts = failureLines.filter(({ kind, at }) => (kind === 'timeout' || kind === 'alone') && at <= evidence.at)
  return chainStart([...timeouts, evidence])
}

/**
 * Builds the `ProcessOutage` of a process that kept logging during the failure. Returns undefined if the logs show that
 * its network worked.
 */
function outageOfRunning(
  process: LoggedProcess,
  list: readonly Observation[],
  ownLog: OwnLog,
  connectivity: Connectivity,
): ProcessOutage | undefined {
  const failureLines = failureLinesIn(list)
  const conclusive = firstConclusive(failureLines, true)
  const from = cutOffAt(failureLines, conclusive)
  if (from === undefined) return undefined
  const outage = outageFrom(process, list, from, conclusive)
  const [earliest, latest] = connectionErrorWindow(conclusive, from, outage.backAt)
  // Ignore responses just before the recovery, because they do not show that the network worked during the failure.
  const until = outage.backAt === undefined ? latest : Math.min(latest, outage.backAt - settleMs)
  const isConnected = process.id !== undefined && connectivity.gotResponse(process.id, from, until)
  if (isConnected && (conclusive === undefined || conclusive.kind === 'alone')) return undefined
  const connectionErrors = isConnected ? [] : between(ownLog.connectionErrors, earliest, latest)
  const firstErrorAt = conclusive === undefined ? undefined : connectionErrors[0]?.at
  return { ...outage, from: Math.min(from, firstErrorAt ?? from), ownLog, connectionErrors }
}

/** Builds the `ProcessOutage` of a process whose log is missing, or whose log ends during the failure. */
function outageWithoutOwnLog(
  process: LoggedProcess,
  list: readonly Observation[],
  ownLog: OwnLog | undefined,
): ProcessOutage | undefined {
  const failureLines = failureLinesIn(list)
  const from = beginOf(failureLines.filter(({ at }) => ownLog === undefined || at >= ownLog.lastAt - clockSkewMs))
  if (from === undefined) return undefined
  const outage = outageFrom(process, list, from, firstConclusive(failureLines, false))
  const isConfirmedByLogEnd = ownLog !== undefined && !failureLines.every(isTransient)
  return { ...outage, isConfirmed: outage.isConfirmed || isConfirmedByLogEnd, ownLog }
}

const failureLinesIn = (list: readonly Observation[]): Observation[] =>
  list.filter(({ kind }) => !returnKinds.has(kind))

function outageFrom(
  process: LoggedProcess,
  list: readonly Observation[],
  from: number,
  conclusive: Observation | undefined,
): ProcessOutage {
  const observations = list.filter(({ at }) => at >= from)
  const backAt = observations.find(({ kind, at }) => returnKinds.has(kind) && at >= (conclusive?.at ?? from))?.at
  return {
    process,
    from,
    backAt,
    until: Math.max(observations.at(-1)?.at ?? from, backAt ?? from),
    observations,
    isConfirmed: conclusive !== undefined,
    isOnlyRestart: false,
    downtime: undefined,
    ownLog: undefined,
    connectionErrors: [],
  }
}

/**
 * Whether the line reports a closed ZooKeeper election connection. That does not prove an exit: two servers also close
 * one connection if both have opened one, and then reconnect at once.
 */
export const isElectionClose = ({ event: { event } }: Observation): boolean =>
  event === 'zk_sendworker_left' || event === 'zk_recvworker_interrupts'

function isElectionReconnect(list: readonly Observation[]): boolean {
  const failureLines = failureLinesIn(list)
  const lastAt = failureLines.at(-1)?.at ?? openEnd
  const isBackAtOnce = ({ kind, at }: Observation): boolean =>
    returnKinds.has(kind) && at >= lastAt && at < lastAt + simultaneousMs
  return failureLines.every(isElectionClose) && list.some(isBackAtOnce)
}

/**
 * Builds the `ProcessOutage` for a failure during which the process's own log shows no exit or pause. `endsAt` is the
 * latest timestamp in any log.
 */
function outageSeenByPeers(
  process: LoggedProcess,
  list: readonly Observation[],
  ownLog: OwnLog | undefined,
  connectivity: Connectivity,
  endsAt: number,
): ProcessOutage | undefined {
  const failureLines = failureLinesIn(list)
  const [first, last] = [failureLines[0], failureLines.at(-1)]
  if (first === undefined || last === undefined) return undefined
  if (isElectionReconnect(list)) return undefined
  const isCovered = ownLog?.logsConnections === true && ownLog.firstAt <= first.at + clockSkewMs
  if (!isCovered) return outageWithoutOwnLog(process, list, undefined)
  const hasLogEnded = ownLog.lastAt <= last.at && endsAt > ownLog.lastAt + clockSkewMs
  return hasLogEnded ? outageWithoutOwnLog(process, list, ownLog) : outageOfRunning(process, list, ownLog, connectivity)
}
