/**
 * Builds the timeline from the parsed logs, in these stages:
 *
 * 1. Identify the processes (processes.ts), and read the life cycle of each (own-log.ts).
 * 2. Collect what the logs say about each process (observations.ts).
 * 3. Derive the periods in which it was down (process-outages.ts), and why (causes.ts).
 * 4. Add the exporter's view (exporter-outages.ts).
 * 5. Group those periods into failovers (groups.ts), and describe each failover (phases.ts, titles.ts).
 * 6. Work out which partitions were unavailable (broker-downtime.ts, early-fetch.ts, fetch-stalls.ts, availability.ts).
 */
import type { LogFileFacts, ParsedLogs, TimedEvent } from '../parsed-logs.ts'
import { processResolverOf, type ProcessResolver } from './processes.ts'
import { connectivityOf } from './connectivity.ts'
import { between, lastUntil } from './by-time.ts'
import { exporterZoneWarnings, zoneWarningsOf } from './clocks.ts'
import { processOutagesOf } from './process-outages.ts'
import { availabilityOf, unavailabilityPerExporter } from './availability.ts'
import { brokerDowntimeOf, brokersIn } from './broker-downtime.ts'
import { explain, type ExplainedOutage } from './causes.ts'
import { directoryFailuresIn } from './directories.ts'
import { exporterViewOf } from './exporter.ts'
import { fetchStallsIn, isExplainedBy } from './fetch-stalls.ts'
import { quorumLossesOf, zookeeperLossesOf } from './gaps.ts'
import { groupsOf, type OutageGroup } from './groups.ts'
import { leadershipIn } from './leadership.ts'
import { isFailedStartLine } from './lifecycle-events.ts'
import { electionMs, memberStatesOf, type MemberStates } from './member-states.ts'
import { connectionEvents } from './observations.ts'
import { otherChangesIn } from './other-changes.ts'
import { withExporterOutages } from './exporter-outages.ts'
import { ownLogsOf } from './own-log.ts'
import { retryMs } from './pauses.ts'
import { lacksRejoin, phasesOf, type FailoverFacts } from './phases.ts'
import { caveatsOf, warningsOf } from './caveats.ts'
import { causeTextOf, exitTextOf, orderOf, howOf, scopeOf, titleOf } from './titles.ts'
import { resourceErrorsIn } from './resource-errors.ts'
import { withoutSecondProcesses } from './second-processes.ts'
import type { LoggedFailover, ProcessFailure, QuorumLoss, Timeline, ZookeeperLoss } from './types.ts'
import { openEnd } from './timing.ts'

/** To find a failover's steps, search the events from `beforeMs` before its first line to `afterMs` after its end. */
const beforeMs = 1000
const afterMs = 180_000

/** A pure function that reports only what the log lines prove. */
export function timelineOf(parsed: ParsedLogs): Timeline {
  const { events, failedStarts } = withoutSecondProcesses(parsed)
  const record = { ...parsed, events }
  const processes = processResolverOf(record)
  const ownLogs = ownLogsOf(record, processes)
  const connectivity = connectivityOf(record.events, processes)
  const states = memberStatesOf(record, processes, ownLogs, connectivity)
  const outages = processOutagesOf(record, processes, states, ownLogs, connectivity)
    .map((outage) => explain(outage, record.files))
    .filter((outage) => !isOrdinaryClose(outage, processes))
  const exporterView = exporterViewOf(record, processes)
  const zookeeperGaps = zookeeperLossesOf(record, processes)
  const groups = groupsOf(withExporterOutages(outages, exporterView, ownLogs), states, zookeeperGaps, connectivity)
  const quorumGaps = states.members.length > 0 ? quorumLossesOf(record, states, outages) : exporterView.quorumLosses
  const leadership = leadershipIn(record.events, processes)
  const brokers = brokersIn(record, processes, leadership)
  const downtime = brokerDowntimeOf(
    groups.flatMap((group) => group.outages),
    { record, processes, brokers },
  )
  const fetchStalls = fetchStallsIn(record)
  const directoryFailures = directoryFailuresIn(
    record.events,
    processes,
    groups.flatMap((group) => group.outages),
  )
  const { unavailable, leaderless, singleReplicas, isTruncated } = availabilityOf(record.events, leadership, {
    downtime,
    fetchStalls,
    directoryFailures,
  })
  const nextBegins = nextBeginOfSameNodes(groups)
  const failovers = groups.map((group, index) => {
    const ids = idsOf(group)
    const next = groups[index + 1]?.from ?? openEnd
    const nextOfSame = nextBegins[index]
    // Without a node id, later events cannot be linked to this failover. So end it where the next failover begins.
    const until = nextOfSame ?? (ids.size === 0 ? next : openEnd)
    const facts: FailoverFacts = {
      group,
      ids,
      until,
      processes,
      exporterView,
      leadership,
      gaps: between(quorumGaps, group.from, next),
      leaderless: between(leaderless, group.from, until),
      events: between(
        record.events,
        group.from - beforeMs,
        Math.min(nextOfSame ?? openEnd, lastTimeOf(group) + afterMs),
      ),
      isNewestAt: (at) => lastUntil(groups, at) === group,
    }
    return failoverOf(facts, states, record)
  })
  const firsts = record.files.flatMap(({ firstAt }) => firstAt ?? [])
  const lasts = record.files.flatMap(({ lastAt }) => lastAt ?? [])
  return {
    from: firsts.length === 0 ? undefined : Math.min(...firsts),
    until: lasts.length === 0 ? undefined : Math.max(...lasts),
    files: record.files,
    failovers,
    resourceErrors: [...resourceErrorsIn(record.events, processes, failovers), ...failedStarts].sort(
      (a, b) => a.at - b.at,
    ),
    otherChanges: otherChangesIn(record.events, leadership.isrs, failovers),
    quorumGaps,
    zookeeperGaps: zookeeperGaps.filter((gap) => !isKnownFromServers(gap, states, quorumGaps)),
    leaderless,
    brokers,
    hasPartitions: leadership.states.size > 0,
    totalOutages: downtime.totalOutages,
    fetchStalls: fetchStalls.filter((stall) => !isExplainedBy(stall, failovers)),
    unavailable: [...unavailable, ...unavailabilityPerExporter(exporterView)].sort((a, b) => a.from - b.from),
    singleReplicas,
    directoryFailures,
    exporterAlone: exporterView.alone,
    warnings: [
      ...warningsOf(record),
      ...zoneWarningsOf(record.events, processes),
      ...exporterZoneWarnings(outages, exporterView),
      ...(isTruncated
        ? ['too many partitions were unavailable too often, so topics are missing. Use --from and --to']
        : []),
    ],
    notes: caveatsOf(record, processes),
  }
}

const idsOf = ({ outages }: OutageGroup): Set<number> => new Set(outages.flatMap(({ process }) => process.id ?? []))

/**
 * Whether to omit a period in which brokers could not reach ZooKeeper, because ZooKeeper's own logs cover it. True if
 * the input has the logs of at least half of the ZooKeeper servers, or shows a quorum loss at that time. Fewer logs are
 * not enough, because those servers may have been down.
 */
function isKnownFromServers(
  { from, until = openEnd, tried, servers }: ZookeeperLoss,
  states: MemberStates,
  quorumGaps: readonly QuorumLoss[],
): boolean {
  if (states.members.length * 2 >= (servers ?? Math.max(1, tried))) return true
  return quorumGaps.some((gap) => gap.from <= until && (gap.until === undefined || gap.until >= from))
}

/** For each failover, the start of the next failover that involves one of the same nodes, if any. */
function nextBeginOfSameNodes(groups: readonly OutageGroup[]): (number | undefined)[] {
  const beginOf = new Map<number, number>()
  return groups
    .toReversed()
    .map((group) => {
      const ids = [...idsOf(group)]
      const laterBegins = ids.flatMap((id) => beginOf.get(id) ?? [])
      for (const id of ids) beginOf.set(id, group.from)
      return laterBegins.length === 0 ? undefined : Math.min(...laterBegins)
    })
    .reverse()
}

/**
 * The end time of a failover, or `openEnd` if it is ongoing. A failover that has only client sessions is never
 * treated as ongoing, and ends at its last line. That saves time: there may be thousands of such failovers, and each
 * would otherwise scan all later events.
 */
function lastTimeOf({ until, outages }: OutageGroup): number {
  if (until !== undefined || outages.some(({ process }) => process.role !== 'client')) return until ?? openEnd
  return outages.reduce((latest, outage) => Math.max(latest, outage.until), -Infinity)
}

/**
 * Whether a tool or client just closed its ZooKeeper session, which is routine and not a failure. If no broker log is
 * available, a close that ZooKeeper logged is not treated as routine, because the session may have been a broker's.
 */
const isOrdinaryClose = ({ process, observations }: ExplainedOutage, processes: ProcessResolver): boolean =>
  process.role === 'client' &&
  observations.every(({ kind }) => kind === 'closed' || kind === 'disconnected') &&
  (observations.every(({ event }) => event.component !== 'zookeeper') ||
    observations.every(({ kind }) => kind === 'disconnected') ||
    processes.knowsSessions)

/**
 * Whether the failure may have begun before the logs do. Peers repeat their connection errors, so errors at the very
 * start of a log may continue earlier ones.
 */
function isFromFirstLine({ from, observations, downtime }: ExplainedOutage, files: readonly LogFileFacts[]): boolean {
  const isAtStartOfLog = (event: TimedEvent): boolean => {
    const firstAt = files.find(({ file }) => file === event.file)?.firstAt
    return firstAt !== undefined && event.at - firstAt < retryMs
  }
  return (
    downtime === undefined &&
    between(observations, from, from + retryMs).every(
      ({ event }) => connectionEvents.has(event.event) && isAtStartOfLog(event),
    )
  )
}

function failoverOf(facts: FailoverFacts, states: MemberStates, record: ParsedLogs): LoggedFailover {
  const { group, processes } = facts
  const nodes = [...facts.ids].sort((a, b) => a - b)
  const alone = withoutMajority(group, states)
  const scope = scopeOf(group)
  const phases = phasesOf(facts)
  const isFromLastLine =
    scope !== 'client' &&
    group.outages.every(
      ({ process, isOnlyRestart, downtime, from }) =>
        process.role === 'client' || from > group.from || (isOnlyRestart && downtime?.lastLine !== undefined),
    )
  const describeExit = (outage: ExplainedOutage): string | undefined => exitTextOf(outage, record, processes)
  return {
    from: group.from,
    until: group.until,
    isFromLastLine,
    isFromFirstLine: group.outages.every((outage) => isFromFirstLine(outage, record.files)),
    isDurationUnknown:
      group.outages.length === 1 &&
      group.outages.every(
        ({ isConfirmed, cause, downtime }) =>
          (!isConfirmed && cause.how === 'unknown') ||
          // The process came back, but no line shows when.
          (downtime?.until !== undefined && downtime.start === undefined && downtime.pause === undefined),
      ),
    lacksRejoin: lacksRejoin(facts),
    how: howOf(group),
    nodes,
    scope,
    title: titleOf(group, nodes, alone, processes.kraft, describeExit),
    losses: group.outages.map((outage) => processFailureOf(outage, causeTextOf(outage, describeExit))),
    phases,
    order: orderOf(scope, phases, processes.kraft),
    alone,
    notes: [
      ...(alone.length > 1 ? ['the logs cannot show which of the links between these nodes was broken'] : []),
      ...(isFromLastLine ? ['the exit time is unknown: it lies between the last line of the log and the restart'] : []),
    ],
  }
}

/** The quorum members that were cut off, if no side had a majority. Empty if any member found a leader. */
function withoutMajority({ outages }: OutageGroup, states: MemberStates): number[] {
  const members = outages.filter(
    ({ process, cause }) =>
      (cause.how === 'cut' || cause.how === 'silent') && (process.role === 'zookeeper' || process.role === 'node'),
  )
  const ids = members.flatMap(({ process }) => process.id ?? []).sort((a, b) => a - b)
  if (ids.length < 2 || members.every(({ cause }) => cause.how === 'silent')) return []
  const latest = Math.max(...members.map(({ from }) => from)) + 2 * electionMs
  return states.members.some((member) => states.isServing(member, latest) === true) ? [] : ids
}

function processFailureOf(
  { process, cause, from, backAt, downtime, observations }: ExplainedOutage,
  texts: Pick<ProcessFailure, 'causeText' | 'detail'>,
): ProcessFailure {
  const hasFailedStart =
    downtime?.failedStart !== undefined || observations.some(({ event }) => isFailedStartLine(event))
  return {
    process,
    how: cause.how,
    ...texts,
    isUnfinished: cause.isUnfinished === true,
    hasFailedStart,
    from,
    backAt,
    because: cause.because,
  }
}
