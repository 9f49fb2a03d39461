/**
 * Reduces timeline rows to the rows of the chart: clipped to the window, at a fixed resolution, with healthy servers
 * collapsed. The size of the result does not depend on the number of servers or segments.
 */
import type { TimelineRow, Segment } from '../../model/records/incident.ts'

export type SegmentState = Segment['state']

export interface TimeWindow {
  readonly from: number
  readonly until: number
}

/** A segment that is not `ok`, with its full extent, which may reach beyond the window. */
export interface Period extends TimeWindow {
  readonly lane: string
  readonly state: SegmentState
  readonly label: string
  readonly isOpen: boolean
}

export interface ChartRow {
  readonly name: string
  /** For each column of the chart, an index into `statesByRank`. */
  readonly columns: Uint8Array
  readonly periods: readonly Period[]
  readonly isAffected: boolean
  /** The chart row merges several timeline rows, so its periods may overlap. */
  readonly isMerged: boolean
}

/** The number of columns in the chart. A column is about 3 px wide on a laptop, and 1 px on a phone. */
export const columnCount = 400
/** However short a fault is, it gets this many columns, so that it is visible on a phone. */
const minFaultColumns = 2
/** The maximum number of rows for servers. More would push the rows of the clients off a laptop's screen. */
const maxServerRows = 10
/** A collapsed row names up to this many servers, and counts them beyond that. */
const maxNamedServers = 4

/** Where two states share a column, the later one in this list is drawn. */
export const statesByRank: readonly SegmentState[] = ['ok', 'unknown', 'maintenance', 'warning', 'critical']
const rankOf = (state: SegmentState): number => statesByRank.indexOf(state)
const isFault = (state: SegmentState): boolean => state !== 'ok' && state !== 'unknown'

/** The exporter extends its timeline rows about once a second. A row that ended longer ago than this has a real gap. */
const maxSampleAgeMs = 2_000

/** Removes the end of each segment that reaches the newest sample, because its state still lasts. */
export function openAt(rows: readonly TimelineRow[], now: number): TimelineRow[] {
  return rows.map((row) => {
    const last = row.segments.at(-1)
    if (last?.until === undefined || Math.abs(now - last.until) > maxSampleAgeMs) return row
    return { ...row, segments: row.segments.with(-1, { ...last, until: undefined }) }
  })
}

export function rowsOf(rows: readonly TimelineRow[], window: TimeWindow): ChartRow[] {
  const servers = rows.filter(({ kind }) => kind === 'server').map((row) => rowOf(row, window))
  const others = rows.filter(({ kind }) => kind !== 'server').map((row) => rowOf(row, window))
  const affected = servers.filter((row) => row.isAffected)
  const unaffected = servers.filter((row) => !row.isAffected)
  const alike = Map.groupBy(unaffected, (row) => `${roleOf(row.name)} ${Buffer.from(row.columns).toString('latin1')}`)
  return [...limited([...affected.map((row) => [row]), ...alike.values()]), ...others]
}

/** The columns that a period covers: from the first up to, but not including, the second. */
export function columnsOf(period: TimeWindow & Pick<Period, 'state'>, window: TimeWindow): [number, number] {
  const columnAt = (at: number): number => {
    const share = (at - window.from) / (window.until - window.from)
    return Math.round(Math.min(1, Math.max(0, share)) * columnCount)
  }
  const minColumns = isFault(period.state) ? minFaultColumns : 0
  const first = Math.min(columnAt(period.from), columnCount - minColumns)
  return [first, Math.max(columnAt(period.until), first + minColumns)]
}

function rowOf({ name, segments }: TimelineRow, window: TimeWindow): ChartRow {
  const columns = new Uint8Array(columnCount).fill(rankOf('unknown'))
  const periods: Period[] = []
  for (const { from, until, state, label } of segments) {
    const end = until ?? window.until
    if (from > window.until || (from < window.from && end <= window.from)) continue
    const period = { lane: name, from, until: end, state, label, isOpen: until === undefined }
    if (state === 'ok') columns.fill(rankOf('ok'), ...columnsOf(period, window))
    else periods.push(period)
  }
  for (const period of periods.toSorted((a, b) => rankOf(a.state) - rankOf(b.state))) {
    columns.fill(rankOf(period.state), ...columnsOf(period, window))
  }
  return { name, columns, periods, isAffected: periods.some(({ state }) => isFault(state)), isMerged: false }
}

/** Makes one row of each group. If there are too many, the groups in the best state share the last row. */
function limited(groups: readonly (readonly ChartRow[])[]): ChartRow[] {
  const rows = groups.map((group) => ({ group, row: merged(group, nameOf(group)) }))
  if (rows.length <= maxServerRows) return rows.map(({ row }) => row)
  const worstFirst = rows
    .map((entry) => ({ entry, weight: weightOf(entry.row) }))
    .sort((a, b) => b.weight - a.weight)
    .map(({ entry }) => entry)
  const kept = new Set(worstFirst.slice(0, maxServerRows - 1))
  const rest = rows.filter((entry) => !kept.has(entry)).flatMap(({ group }) => group)
  const shown = rows.filter((entry) => kept.has(entry)).map(({ row }) => row)
  return [...shown, merged(rest, `worst of ${rest.length} others`)]
}

/** Orders rows by their state at the end of the window, then by their worst state, then by how long that lasted. */
function weightOf({ columns }: ChartRow): number {
  const worst = statesByRank.findLastIndex((_, rank) => columns.includes(rank))
  let length = 0
  for (let i = 0; i < columnCount; i++) if (columns[i] === worst) length++
  return ((columns.at(-1) ?? 0) * statesByRank.length + worst) * (columnCount + 1) + length
}

function merged(rows: readonly ChartRow[], name: string): ChartRow {
  const [first] = rows
  if (first !== undefined && rows.length === 1) return first
  const columns = new Uint8Array(columnCount)
  for (const row of rows) {
    for (let i = 0; i < columnCount; i++) columns[i] = Math.max(columns[i] ?? 0, row.columns[i] ?? 0)
  }
  const isAffected = rows.some((row) => row.isAffected)
  // If no row is affected, all rows are alike, so use the periods of the first.
  const periods = isAffected
    ? rows.flatMap((row) => row.periods)
    : (first?.periods ?? []).map((period) => ({ ...period, lane: name }))
  return { name, columns, periods, isAffected, isMerged: isAffected }
}

/** `broker` for `broker 2`. */
const roleOf = (name: string): string => name.slice(0, Math.max(0, name.lastIndexOf(' ')))

/** `brokers 1, 3, 4`, or `97 brokers`. All rows have the same role. */
function nameOf(rows: readonly ChartRow[]): string {
  const role = roleOf(rows[0]?.name ?? '')
  const plural = /^(|ZooKeeper)$/.test(role) ? `${role} servers`.trim() : `${role}s`
  const ids = rows.map(({ name }) => name.slice(role.length).trim())
  const areIdsShort = ids.every((id) => /^\d+$/.test(id))
  if (!areIdsShort || rows.length > maxNamedServers) return `${rows.length} ${plural}`
  return `${role === 'ZooKeeper' ? role : plural} ${ids.join(', ')}`
}
