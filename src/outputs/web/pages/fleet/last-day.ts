/** Reduces a cluster's timeline of the last 24 hours to the one strip in its row of the fleet page. */
import type { Incident, TimelineRow, Segment } from '../../../../model/records/incident.ts'
import { categories } from '../../../report/summary.ts'
import { dayMs } from '../../../report/time.ts'
import { columnCount, columnsOf, openAt, statesByRank } from '../../../report/timeline-rows.ts'
import type { SegmentState, TimeWindow } from '../../../report/timeline-rows.ts'

export interface LastDay {
  /** For each column of the strip, an index into `statesByRank`. */
  readonly columns: Uint8Array
  /** How long the cluster was in each state. At each moment only the worst state counts. */
  readonly durationsMs: Readonly<Record<SegmentState, number>>
}

interface StateInterval extends TimeWindow {
  readonly state: SegmentState
}

/**
 * The shortest gap that the strip shows. A column is several minutes wide, so routine short gaps, as after a new topic,
 * would break up every strip.
 */
const minGapMs = 10_000
/** The strip is narrow. However short a fault or a gap is, it gets this many columns, which are about 3 px. */
const minColumns = 4

export function lastDay(rows: readonly TimelineRow[], now: number, incidents: readonly Incident[] = []): LastDay {
  const window = { from: now - dayMs, until: now }
  const columns = new Uint8Array(columnCount).fill(statesByRank.indexOf('ok'))
  const durationsMs = { ok: 0, unknown: 0, maintenance: 0, warning: 0, critical: 0 }
  for (const interval of intervalsOf(openAt(rows, now), window)) {
    const { from, until } = interval
    const state = shownState(interval, incidents)
    durationsMs[state] += until - from
    if (state === 'ok' || (state === 'unknown' && until - from < minGapMs)) continue
    const [first, end] = columnsOf(interval, window)
    const start = Math.min(first, columnCount - minColumns)
    const rank = statesByRank.indexOf(state)
    for (let i = start; i < Math.max(end, start + minColumns); i++) columns[i] = Math.max(columns[i] ?? 0, rank)
  }
  return { columns, durationsMs }
}

/**
 * The state in which an interval is drawn. A routine failover, maintenance and a test get the same colour as in the
 * list of incidents.
 */
function shownState({ state, from, until }: StateInterval, incidents: readonly Incident[]): SegmentState {
  if (state === 'ok' || state === 'unknown') return state
  const middle = (from + until) / 2
  const incident = incidents.find((other) => other.from <= middle && middle <= (other.until ?? Infinity))
  if (state === 'maintenance') return incident?.kind === 'outage' ? 'warning' : state
  return incident?.kind === 'maintenance' || incident?.category === 'failover'
    ? categories[incident.category].tone
    : state
}

/**
 * What a segment says about the whole cluster. Only the timeline row of writes is evidence that the cluster was
 * healthy. A failed server is critical in its own row, but for the cluster it is a warning unless clients are affected.
 */
function meaningOf(kind: TimelineRow['kind'], { state }: Segment): SegmentState | undefined {
  if (state === 'unknown') return undefined
  if (state === 'ok') return kind === 'writes' ? 'ok' : undefined
  return kind === 'server' && state === 'critical' ? 'warning' : state
}

/** Covers the window without overlap. */
function intervalsOf(rows: readonly TimelineRow[], window: TimeWindow): readonly StateInterval[] {
  const clipped = (at: number): number => Math.min(window.until, Math.max(window.from, at))
  const edges = rows.flatMap(({ kind, segments }) =>
    segments.flatMap((segment) => {
      const state = meaningOf(kind, segment)
      if (state === undefined) return []
      return [
        { at: clipped(segment.from), state, change: 1 },
        { at: clipped(segment.until ?? window.until), state, change: -1 },
      ]
    }),
  )
  const open = { ok: 0, unknown: 0, maintenance: 0, warning: 0, critical: 0 }
  const intervals: StateInterval[] = []
  let from = window.from
  const extendTo = (until: number): void => {
    if (until > from)
      intervals.push({ from, until, state: statesByRank.findLast((state) => open[state] > 0) ?? 'unknown' })
    from = until
  }
  for (const { at, state, change } of edges.sort((a, b) => a.at - b.at)) {
    extendTo(at)
    open[state] += change
  }
  extendTo(window.until)
  return intervals
}
