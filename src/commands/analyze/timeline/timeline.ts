/**
 * Builds the timeline from the parsed logs, in these stages:
 *
 * 1. Identify the processes (actors.ts), and read the life cycle of each (own-log.ts).
 * 2. Collect what the logs say about each process (observations.ts).
 * 3. Derive the periods in which it was down (absences.ts), and why (causes.ts).
 * 4. Add the exporter's view (outages.ts).
 * 5. Group those periods into failovers (groups.ts), and describe each failover (phases.ts, titles.ts).
 * 6. Work out which partitions were unavailable (broker-downtime.ts, early-fetch.ts, fetch-stalls.ts, availability.ts).
 */
import type { LogFileFacts, ParsedLogs, TimedEvent } from '../parsed-logs.ts'
import { actorsOf, type Actors } from './actors.ts'
import { connectivityOf } from './connectivity.ts'
import { between, lastUntil } from './by-time.ts'
import { exporterZoneWarnings, zoneWarningsOf } from './clocks.ts'
import { absencesOf } from './absences.ts'
import { availabilityOf, unavailabilityPerExporter } from './availability.ts'
import { brokerDowntimeOf, brokersIn } from './broker-downtime.ts'
import { explain, type ExplainedAbsence } from './causes.ts'
import { directoryFailuresIn } from './directories.ts'
import { exporterViewOf } from './exporter.ts'
import { fetchStallsIn, isExplainedBy } from './fetch-stalls.ts'
import { quorumLossesOf, zookeeperLossesOf } from './gaps.ts'
import { groupsOf, type Group } from './groups.ts'
import { leadershipIn } from './leadership.ts'
import { isFailedStartLine } from './life-cycle-events.ts'
import { electionMs, memberStatesOf, type MemberStates } from './member-states.ts'
import { connectionEvents } from './observations.ts'
import { otherChangesIn } from './other-changes.ts'
import { withOutages } from './outages.ts'
import { ownLogsOf } from './own-log.ts'
import { retryMs } from './pauses.ts'
import { lacksRejoin, phasesOf, type FailoverFacts } from './phases.ts'
import { caveatsOf, warningsOf } from './caveats.ts'
import { causeTextOf, exitTextOf, orderOf, howOf, scopeOf, titleOf } from './titles.ts'
import { resourceErrorsIn } from './resource-errors.ts'
import { withoutSecondProcesses } from './second-processes.ts'
import type { Failover, Loss, QuorumLoss, Timeline, ZookeeperLoss } from './types.ts'
import { openEnd } from './timing.ts'

/** To find a failover's steps, search the events from `beforeMs` before its first line to `afterMs` after its end. */
const beforeMs = 1000
const afterMs = 180_000

/** A pure function that reports only what the log lines prove. */
export function timelineOf(parsed: ParsedLogs): Timeline {
  const { events, failedStarts } = withoutSecondProcesses(parsed)
  const record = { ...parsed, events }
  const actors = actorsOf(record)
  const ownLogs = ownLogsOf(record, actors)
  const connectivity = connectivityOf(record.events, actors)
  const states = memberStatesOf(record, actors, ownLogs, connectivity)
  const absences = absencesOf(record, actors, states, ownLogs, connectivity)
    .map(explain)
    .filter((absence) => !isOrdinaryClose(absence, actors))
  const exporterView = exporterViewOf(record, actors)
  const zookeeperGaps = zookeeperLossesOf(record, actors)
  const groups = groupsOf(withOutages(absences, exporterView, ownLogs), states, zookeeperGaps, connectivity)
  const quorumGaps = states.members.length > 0 ? quorumLossesOf(record, states, absences) : exporterView.quorumLosses
  const leadership = leadershipIn(record.events, actors)
  const brokers = brokersIn(record, actors, leadership)
  const downtime = brokerDowntimeOf(
    groups.flatMap((group) => group.absences),
    { record, actors, brokers },
  )
  const fetchStalls = fetchStallsIn(record)
  const directoryFailures = directoryFailuresIn(
    record.events,
    actors,
    groups.flatMap((group) => group.absences),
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
      actors,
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
    resourceErrors: [...resourceErrorsIn(record.events, actors, failovers), ...failedStarts].sort(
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
      ...zoneWarningsOf(record.events, actors),
      ...exporterZoneWarnings(absences, exporterView),
      ...(isTruncated
        ? ['too many partitions were unavailable too often, so topics are missing. Use --from and --to']
        : []),
    ],
    notes: caveatsOf(record, actors),
  }
}

const idsOf = ({ absences }: Group): Set<number> => new Set(absences.flatMap(({ actor }) => actor.id ?? []))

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
function nextBeginOfSameNodes(groups: readonly Group[]): (number | undefined)[] {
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
function lastTimeOf({ until, absences }: Group): number {
  if (until !== undefined || absences.some(({ actor }) => actor.role !== 'client')) return until ?? openEnd
  return absences.reduce((latest, absence) => Math.max(latest, absence.until), -Infinity)
}

/**
 * Whether a tool or client just closed its ZooKeeper session, which is routine and not a failure. If no broker log is
 * available, a close that ZooKeeper logged is not treated as routine, because the session may have been a broker's.
 */
const isOrdinaryClose = ({ actor, observations }: ExplainedAbsence, actors: Actors): boolean =>
  actor.role === 'client' &&
  observations.every(({ kind }) => kind === 'closed' || kind === 'disconnected') &&
  (observations.every(({ event }) => event.component !== 'zookeeper') ||
    observations.every(({ kind }) => kind === 'disconnected') ||
    actors.knowsSessions)

/**
 * Whether the failure may have begun before the logs do. Peers repeat their connection errors, so errors at the very
 * start of a log may continue earlier ones.
 */
function isFromFirstLine({ from, observations, downtime }: ExplainedAbsence, files: readonly LogFileFacts[]): boolean {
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

function failoverOf(facts: FailoverFacts, states: MemberStates, record: ParsedLogs): Failover {
  const { group, actors } = facts
  const nodes = [...facts.ids].sort((a, b) => a - b)
  const alone = withoutMajority(group, states)
  const scope = scopeOf(group)
  const phases = phasesOf(facts)
  const isFromLastLine =
    scope !== 'client' &&
    group.absences.every(
      ({ actor, isOnlyRestart, downtime, from }) =>
        actor.role === 'client' || from > group.from || (isOnlyRestart && downtime?.lastLine !== undefined),
    )
  const describeExit = (absence: ExplainedAbsence): string | undefined => exitTextOf(absence, record, actors)
  return {
    from: group.from,
    until: group.until,
    isFromLastLine,
    isFromFirstLine: group.absences.every((absence) => isFromFirstLine(absence, record.files)),
    isDurationUnknown:
      group.absences.length === 1 &&
      group.absences.every(
        ({ isConfirmed, cause, downtime }) =>
          (!isConfirmed && cause.how === 'unknown') ||
          // The process came back, but no line shows when.
          (downtime?.until !== undefined && downtime.start === undefined && downtime.pause === undefined),
      ),
    lacksRejoin: lacksRejoin(facts),
    how: howOf(group),
    nodes,
    scope,
    title: titleOf(group, nodes, alone, actors.kraft, describeExit),
    losses: group.absences.map((absence) => lossOf(absence, causeTextOf(absence, describeExit))),
    phases,
    order: orderOf(scope, phases, actors.kraft),
    alone,
    notes: [
      ...(alone.length > 1 ? ['the logs cannot show which of the links between these nodes was broken'] : []),
      ...(isFromLastLine ? ['the exit time is unknown: it lies between the last line of the log and the restart'] : []),
    ],
  }
}

/** The quorum members that were cut off, if no side had a majority. Empty if any member found a leader. */
function withoutMajority({ absences }: Group, states: MemberStates): number[] {
  const members = absences.filter(
    ({ actor, cause }) =>
      (cause.how === 'cut' || cause.how === 'silent') && (actor.role === 'zookeeper' || actor.role === 'node'),
  )
  const ids = members.flatMap(({ actor }) => actor.id ?? []).sort((a, b) => a - b)
  if (ids.length < 2 || members.every(({ cause }) => cause.how === 'silent')) return []
  const latest = Math.max(...members.map(({ from }) => from)) + 2 * electionMs
  return states.members.some((member) => states.isServing(member, latest) === true) ? [] : ids
}

function lossOf(
  { actor, cause, from, backAt, downtime, observations }: ExplainedAbsence,
  texts: Pick<Loss, 'causeText' | 'detail'>,
): Loss {
  const hasFailedStart =
    downtime?.failedStart !== undefined || observations.some(({ event }) => isFailedStartLine(event))
  return {
    actor,
    how: cause.how,
    ...texts,
    isUnfinished: cause.isUnfinished === true,
    hasFailedStart,
    from,
    backAt,
    because: cause.because,
  }
}
