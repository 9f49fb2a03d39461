/**
 * Draws the timeline chart. Each row is an inline SVG whose bars stretch with the page while its text keeps its size,
 * so the same markup is readable on a phone. Each state has its own shape, and a fold-out repeats the chart as text.
 */
import { elapsedText } from '../../model/text/elapsed.ts'
import { joinHtml, markup, type Html } from '../../model/text/html.ts'
import type { TimelineRow } from '../../model/records/incident.ts'
import { count, truncate } from '../../model/text/text.ts'
import type { TimeZone } from '../../model/time/time-zone.ts'
import { keptTogether } from './sentence.ts'
import { trackWidths } from './style.ts'
import { atLeast } from './summary.ts'
import { clockText, dateText, dayMs, momentText, timeSince, utc, zoneText } from './time.ts'
import { columnCount, columnsOf, openAt, rowsOf, statesByRank } from './timeline-rows.ts'
import type { SegmentState, Period, ChartRow, TimeWindow } from './timeline-rows.ts'

export interface TimelineOptions {
  /** The default is UTC. */
  readonly zone?: TimeZone | undefined
  /** The id of the fold-out, by which a refresh keeps it open. */
  readonly id?: string | undefined
  /** Formats the times on the axis and in the fold-out, if they need a date. */
  readonly datedText?: ((at: number) => string) | undefined
  /** The window lies in the past. By default it ends now, and the newest state of each row still lasts. */
  readonly isPast?: boolean | undefined
}

export const stateNames: Readonly<Record<SegmentState, string>> = {
  ok: 'healthy',
  unknown: 'not known',
  maintenance: 'maintenance',
  warning: 'warning',
  critical: 'critical',
}

/** The most periods of a row that get a label and a tooltip. The longest are chosen, and more would not fit. */
const maxLabelsPerRow = 8
/** The most periods that the fold-out lists. The longest are chosen. */
const maxListedPeriods = 60
const maxLabelLength = 60
/** The average width of a character at 12 px in a wide font (DejaVu Sans), with a margin. */
const characterPx = 7.2
const labelPaddingPx = 5
/** The shortest window of the chart, because the axis needs two ticks of whole seconds. */
const minWindowMs = 2_000

export function timelineSvg(
  timelineRows: readonly TimelineRow[],
  span: TimeWindow,
  options: TimelineOptions = {},
): Html {
  const { zone = utc, id, isPast = false, datedText } = options
  const window = { from: Math.min(span.from, span.until - minWindowMs), until: span.until }
  const rows = rowsOf(isPast ? timelineRows : openAt(timelineRows, window.until), window)
  const ticks = ticksOf(window, zone, datedText)
  const grid = ticks.map(({ share }) => `M${Math.round(share * columnCount)} 0v20`).join('')
  const timeText = datedText ?? ((at: number): string => timeSince(window.from, at, zone))
  const describe = (period: Period): string => periodText(period, window, timeText)
  const name = `Timeline from ${momentText(window.from, zone)} to ${momentText(window.until, zone)}`
  const drawn = rows.map((row) => rowHtml(row, window, grid, describe))
  return markup`<figure class="tl" aria-label="${name}">
${joinHtml(drawn, '\n')}
<div class="tl-row tl-axis" aria-hidden="true"><div class="tl-track"><svg>${ticks.map(tickHtml)}</svg></div></div>
<div class="tl-foot">${legendOf(statesIn(rows))}<span>Times in ${zoneText(window.from, zone)}</span>${periodList(rows, describe, id)}</div>
</figure>`
}

function rowHtml(row: ChartRow, window: TimeWindow, grid: string, describe: (period: Period) => string): Html {
  const states = statesIn([row])
  const bars = states.map((state) => barHtml(state, (y) => pathOf(row.columns, state, y)))
  const periods = longest(row.periods, maxLabelsPerRow)
  const tooltips = periods.map((period) => {
    const [first, end] = columnsOf(period, window)
    return markup`<rect x="${percent(first)}" width="${percent(end - first)}" height="20"><title>${describe(period)}</title></rect>`
  })
  const labels = row.isMerged ? [] : periods.map((period) => labelHtml(period, window))
  const name = truncate(row.name, maxLabelLength)
  const summary = `${name}: ${states.map((state) => stateNames[state]).join(', ')}`
  const stretched = markup`<svg viewBox="0 0 ${columnCount} 20" preserveAspectRatio="none"><path class="tl-grid" d="${grid}"/>${bars}</svg>`
  return markup`<div class="tl-row${row.isAffected && ' tl-affected'}"><span class="tl-name">${keptTogether(name)}</span><div class="tl-track"><svg role="img" aria-label="${summary}">${stretched}${tooltips}${labels}</svg></div></div>`
}

/** One row without labels or an axis, for an element of the class `tl`. `text` says what it shows. */
export function stripSvg(columns: Uint8Array, text: string): Html {
  const bars = statesIn([{ columns }]).map((state) => barHtml(state, (y) => pathOf(columns, state, y)))
  return markup`<svg role="img" viewBox="0 0 ${columnCount} 20" preserveAspectRatio="none"><title>${text}</title>${bars}</svg>`
}

/** A warning has a dashed lower edge and maintenance a solid one, so that neither depends on its colour. */
function barHtml(state: SegmentState, pathAt: (y: number) => string, middle = 10): Html {
  const hasEdge = state === 'warning' || state === 'maintenance'
  const edge = hasEdge && markup`<path class="tl-${state}-edge" d="${pathAt(2 * middle - 1)}"/>`
  return markup`<path class="tl-${state}" d="${pathAt(middle)}"/>${edge}`
}

/** One horizontal line for each run of columns in this state. */
function pathOf(columns: Uint8Array, state: SegmentState, y: number): string {
  const rank = statesByRank.indexOf(state)
  let path = ''
  for (let first = columns.indexOf(rank); first !== -1;) {
    let end = first
    while (columns[end] === rank) end++
    path += `M${first} ${y}h${end - first}`
    first = columns.indexOf(rank, end)
  }
  return path
}

/**
 * Places a label inside its bar. Beside a short bar, it would seem to describe the healthy time there. The server does
 * not know the width of the screen, so a class says from which width the label fits.
 */
function labelHtml(period: Period, window: TimeWindow): Html | undefined {
  const text = truncate(period.label, maxLabelLength)
  if (text === '') return undefined
  const [first, end] = columnsOf(period, window)
  const inside = fitsFrom(text, end - first)
  if (inside === undefined) return undefined
  return markup`<text class="tl-on-${period.state} tl-from-${inside}" x="${percent(first)}" dx="${labelPaddingPx}" y="14">${text}</text>`
}

/** The narrowest track, in px, on which `text` fits into this many columns. */
function fitsFrom(text: string, columns: number): number | undefined {
  const neededPx = text.length * characterPx + 2 * labelPaddingPx
  return trackWidths.find((width) => (width * columns) / columnCount >= neededPx)
}

const percent = (columns: number): string => `${Number(((100 * columns) / columnCount).toFixed(2))}%`

const statesIn = (rows: readonly Pick<ChartRow, 'columns'>[]): SegmentState[] =>
  statesByRank.filter((_, rank) => rows.some(({ columns }) => columns.includes(rank)))

/** The `limit` longest periods, in their original order. */
function longest(periods: readonly Period[], limit: number): readonly Period[] {
  if (periods.length <= limit) return periods
  const kept = new Set(periods.toSorted((a, b) => b.until - b.from - (a.until - a.from)).slice(0, limit))
  return periods.filter((period) => kept.has(period))
}

export function legendOf(states: readonly SegmentState[]): Html[] {
  return states.map((state) => {
    const sample = barHtml(state, (y) => `M0 ${y}h20`, 7)
    return markup`<span class="tl-key"><svg aria-hidden="true">${sample}</svg>${stateNames[state]}</span>`
  })
}

/** Lists the periods as text, because tooltips are not available on a phone or with a keyboard. */
function periodList(
  rows: readonly ChartRow[],
  describe: (period: Period) => string,
  id: string | undefined,
): Html | false {
  const all = rows.flatMap((row) => row.periods).sort((a, b) => a.from - b.from)
  const listed = longest(all, maxListedPeriods)
  const items = listed.map((period) => markup`<li>${keptTogether(describe(period))}</li>`)
  const more = all.length > listed.length && markup`<li>and ${count(all.length - listed.length, 'shorter period')}</li>`
  const attribute = id !== undefined && markup` id="${id}"`
  return all.length > 0 && markup`<details${attribute}><summary>As text</summary><ul>${items}${more}</ul></details>`
}

function periodText(
  { lane, state, label, from, until, isOpen }: Period,
  window: TimeWindow,
  timeText: (at: number) => string,
): string {
  const what = label === '' ? stateNames[state] : `${truncate(label, maxLabelLength)} (${stateNames[state]})`
  const isCut = isOpen || from === window.from
  const length = isCut ? atLeast(until - from) : elapsedText(until - from)
  return `${timeText(from)} ${truncate(lane, maxLabelLength)}: ${what}, ${length}`
}

interface Tick {
  /** The position, as a fraction of the window. */
  readonly share: number
  readonly text: string
  /** Hidden on a narrow screen. */
  readonly isMinor: boolean
}

/** The most ticks on the axis. A phone shows every other tick, and has room for four. */
const maxTicks = 8
/** The most ticks if their labels have a date, which makes them twice as wide. */
const maxDatedTicks = 4
const tickStepsMs = [
  ...[1, 2, 5, 10, 15, 30].map((seconds) => seconds * 1_000),
  ...[1, 2, 5, 10, 15, 30].map((minutes) => minutes * 60_000),
  ...[1, 2, 3, 6, 12].map((hours) => hours * 3_600_000),
]
/** The label of a tick that is closer than this to an end of the axis, as a fraction, would be cut off on a phone. */
const axisEdge = 0.1

/** Ticks at round local times. */
function ticksOf({ from, until }: TimeWindow, zone: TimeZone, datedText: TimelineOptions['datedText']): Tick[] {
  const limit = datedText === undefined ? maxTicks : maxDatedTicks
  const length = until - from
  const step = tickStepsMs.find((ms) => length / ms <= limit) ?? Math.ceil(length / limit / dayMs) * dayMs
  const offset = zone(from) * 60_000
  const ticks: Tick[] = []
  for (let index = Math.ceil((from + offset) / step); index * step - offset <= until; index++) {
    const at = index * step - offset
    const time = clockText(at, zone)
    const isDate = step >= dayMs || (step >= 3_600_000 && time === '00:00:00')
    const short = isDate ? dateText(at, zone).slice(5) : time.slice(0, step < 60_000 ? 8 : 5)
    const text = datedText?.(at) ?? short
    ticks.push({ share: (at - from) / length, text, isMinor: length / step > limit / 2 && index % 2 !== 0 })
  }
  return ticks
}

function tickHtml({ share, text, isMinor }: Tick): Html {
  const isNearEnd = share < axisEdge || share > 1 - axisEdge
  const isAtEnd = share < axisEdge / 2 || share > 1 - axisEdge / 2
  const anchor = !isAtEnd ? 'middle' : share < 0.5 ? 'start' : 'end'
  const isWideOnly = isMinor || isNearEnd
  return markup`<text${isWideOnly && markup` class="tl-minor"`} x="${percent(share * columnCount)}" y="14" text-anchor="${anchor}">${text}</text>`
}
