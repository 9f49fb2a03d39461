/** Builds the rows of the charts. Time for which the input has no log stays empty, which means unknown. */
import type { TimelineRow, Segment } from '../../../model/records/incident.ts'
import { count } from '../../../model/text/text.ts'
import type { LogFileFacts } from '../parsed-logs.ts'
import { isCleanStop } from '../timeline/causes.ts'
import type { LoggedProcess, Timeline } from '../timeline/types.ts'
import { named } from '../wording.ts'
import { coverageOf, hasAllBrokerLogs, type Context } from './context.ts'
import type { IncidentParts } from './grouping.ts'
import { spellsOf } from './impact.ts'
import { serverFailuresOf, serverName, traitsOf } from './servers.ts'

interface Window {
  readonly from: number
  readonly until: number
}

/** The timeline rows extend this fraction of the incident's duration before and after it. */
const margin = 0.05

/**
 * Builds a row's segments: the problems, and `ok` for the rest of the `covered` time. Where two problems overlap, the
 * earlier one is shown.
 */
function segmentsOf(problems: readonly Segment[], window: Window, covered: Window | undefined): Segment[] {
  const segments: Segment[] = []
  let at = window.from
  const fillUntil = (end: number): void => {
    if (covered === undefined) return
    const from = Math.max(at, covered.from)
    const until = Math.min(end, covered.until)
    if (from < until) segments.push({ from, until, state: 'ok', label: '' })
  }
  for (const problem of problems.toSorted((a, b) => a.from - b.from)) {
    const from = Math.max(at, problem.from)
    const until = Math.min(window.until, problem.until ?? window.until)
    if (from >= until) continue
    fillUntil(from)
    segments.push({ ...problem, from, until })
    at = until
  }
  fillUntil(window.until)
  return segments
}

function writersOf({ roles, node, myid }: LogFileFacts): LoggedProcess[] {
  return roles.flatMap((role) => {
    const id = role === 'zookeeper' ? myid : node
    if (id === undefined || role === 'client' || role === 'exporter') return []
    return { role: role === 'kraft' ? 'node' : role, id, name: String(id) }
  })
}

function serverRows(
  { timeline: { files, failovers, brokers, directoryFailures } }: Context,
  window: Window,
): TimelineRow[] {
  const logs = files.flatMap((file) => writersOf(file).map((process) => ({ process, file })))
  const logsByName = Map.groupBy(logs, ({ process }) => serverName(process, brokers))
  const failures = failovers
    .filter(({ from, until = window.until }) => from <= window.until && until >= window.from)
    .flatMap(serverFailuresOf)
  const failuresByName = Map.groupBy(failures, ({ process }) => serverName(process, brokers))
  const names = [...new Set([...logsByName.keys(), ...failuresByName.keys()])]
  return names
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .map((name) => {
      const problems = (failuresByName.get(name) ?? []).map((failure): Segment => {
        return {
          from: failure.from,
          until: failure.backAt,
          state: isCleanStop(failure) ? 'maintenance' : 'critical',
          label: failure.hasFailedStart ? 'failed to start' : traitsOf(failure).label,
        }
      })
      for (const { broker, from, until } of directoryFailures)
        if (name === `broker ${broker}`)
          problems.push({ from, until, state: 'critical', label: 'log directory offline' })
      const covered = coverageOf((logsByName.get(name) ?? []).map(({ file }) => file))
      return { kind: 'server', name, segments: segmentsOf(problems, window, covered) }
    })
}

function quorumRow({ timeline }: Context, window: Window): TimelineRow {
  const problems = [
    ...timeline.quorumGaps.map(({ from, until, kind }): Segment => {
      return kind === 'lost'
        ? { from, until, state: 'critical', label: 'lost' }
        : { from, until, state: 'warning', label: 'election' }
    }),
    ...timeline.zookeeperGaps.map(({ from, until, brokers }): Segment => {
      return { from, until, state: 'critical', label: `unreachable from ${named('broker', brokers)}` }
    }),
  ]
  const memberLogs = timeline.files.filter(({ roles }) => roles.includes('zookeeper') || roles.includes('kraft'))
  return {
    kind: 'quorum',
    name: 'quorum',
    segments: segmentsOf(problems, window, coverageOf(memberLogs)),
  }
}

function writesRow(
  { unavailable, totalOutages }: Pick<Timeline, 'unavailable' | 'totalOutages'>,
  logsEndAt: number,
  window: Window,
  covered: Window | undefined,
): TimelineRow {
  const problems = [
    ...spellsOf(unavailable, logsEndAt).map((spell) => ({
      ...spell,
      label: count(spell.partitions, 'partition'),
    })),
    ...totalOutages.map((outage) => ({ ...outage, label: 'all partitions' })),
  ].map(({ from, until, label }): Segment => ({ from, until, state: 'critical', label }))
  return { kind: 'writes', name: 'writes', segments: segmentsOf(problems, window, covered) }
}

function leadersRow(
  { timeline: { leaderless }, logsEndAt }: Context,
  window: Window,
  covered: Window | undefined,
): TimelineRow {
  const periods = leaderless.map((period) => ({ ...period, topic: undefined, partitions: 1 }))
  const problems = spellsOf(periods, logsEndAt).map(({ from, until, partitions }): Segment => {
    return { from, until, state: 'critical', label: `${count(partitions, 'partition')} without a leader` }
  })
  return { kind: 'writes', name: 'leaders', segments: segmentsOf(problems, window, covered) }
}

/** The part of the window in which the absence of a line means that partitions were available. */
function partitionCoverageOf(context: Context, { until }: Window): Window | undefined {
  const { brokers, files, failovers, hasPartitions } = context.timeline
  const serverLogs = Map.groupBy(
    files.filter(({ logsConnections }) => logsConnections),
    ({ node }) => node,
  )
  const from = Math.max(...brokers.map((id) => coverageOf(serverLogs.get(id) ?? []).from))
  return hasPartitions && hasAllBrokerLogs(context, { from, until, failovers }) ? { from, until } : undefined
}

export interface Overview {
  readonly lanes: readonly TimelineRow[]
  readonly window: Window
}

/** The chart of all that the logs cover between `from` and `to`. Undefined if they cover none of it. */
export function overviewOf(context: Context, from: number, to: number): Overview | undefined {
  const { timeline, logsEndAt } = context
  const window = { from: Math.max(from, timeline.from ?? Infinity), until: Math.min(to, logsEndAt) }
  if (window.from >= window.until) return undefined
  const covered = partitionCoverageOf(context, window)
  const leaders = timeline.leaderless.length === 0 ? [] : [leadersRow(context, window, covered)]
  const writes = writesRow(timeline, logsEndAt, window, covered)
  return { window, lanes: [...serverRows(context, window), quorumRow(context, window), ...leaders, writes] }
}

export function timelineRowsOf(parts: IncidentParts, context: Context): TimelineRow[] {
  const { timeline, logsEndAt } = context
  const { from, until = logsEndAt } = parts
  const marginMs = (until - from) * margin
  const window = {
    from: Math.max(timeline.from ?? from, from - marginMs),
    until: Math.min(logsEndAt, until + marginMs),
  }
  const covered = timeline.hasPartitions && hasAllBrokerLogs(context, parts) ? window : undefined
  return [...serverRows(context, window), quorumRow(context, window), writesRow(parts, logsEndAt, window, covered)]
}
