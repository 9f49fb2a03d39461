/** Builders for the four kinds of panel: a verdict tile, a graph, a state timeline and a table. */
import * as common from '@grafana/grafana-foundation-sdk/common'
import * as dashboard from '@grafana/grafana-foundation-sdk/dashboard'
import * as prometheus from '@grafana/grafana-foundation-sdk/prometheus'
import * as stat from '@grafana/grafana-foundation-sdk/stat'
import * as statetimeline from '@grafana/grafana-foundation-sdk/statetimeline'
import * as table from '@grafana/grafana-foundation-sdk/table'
import * as timeseries from '@grafana/grafana-foundation-sdk/timeseries'
import { identity, notKnown, orNotKnown } from './queries.ts'

export const datasource = { type: 'prometheus', uid: '${datasource}' }
/** The cluster's name in a legend. It comes last, so that cutting it off costs nothing if there is only one cluster. */
const clusterName = '{{namespace}} {{cluster}} {{kafka_cluster}}'

/** Transformations that remove the spaces and empty brackets which a cluster's missing labels leave in a legend. */
const tidyLegends = [
  { id: 'renameByRegex', options: { regex: '/\\( *(.*?) *\\)$/', renamePattern: '($1)' } },
  { id: 'renameByRegex', options: { regex: '/ \\(\\)$/', renamePattern: '' } },
]

/** A PromQL expression and its legend, which may have labels in double braces. */
export type Query = readonly [expression: string, legend: string]

export interface Tile {
  /** Must fit the panel in a window of 1,100 pixels. */
  readonly title: string
  readonly description: string
  /** The text of an empty panel. An absent series means unknown or healthy, and is never shown as 0. */
  readonly emptyText?: string
  /** The width is in columns of Grafana's 24-column grid, and the height in grid rows. */
  readonly width: number
  readonly height: number
  /** The uid of the dashboard with more detail. */
  readonly more?: string
}

/**
 * The colour of an unknown value. Grafana gives a missing value the colour of the lowest threshold, so the lowest
 * threshold must be grey.
 */
export const grey = '#6b6f7a'
/** Blue is only for maintenance. */
type Colour = 'green' | 'dark-green' | 'light-green' | 'orange' | 'red' | 'blue' | 'text' | typeof grey
/** The lower bound of each colour. An unknown value gets none of these colours. */
export type Colours = readonly (readonly [colour: Colour, from: number])[]

export const noneIsGood: Colours = [
  ['green', 0],
  ['red', 1],
]
/** In a table, most numbers are 0, so only the other numbers are coloured. */
export const redFromOne: Colours = [['red', 1]]
/** Grafana's unit for a duration in hours, minutes and seconds. */
export const duration = 'dtdhms'

/**
 * Maps values to display texts. A key such as `<0` or `>9` matches a range, and the key `_` replaces underscores in all other values.
 * A key between slashes is a regular expression whose groups the text can use, as in `$1`. The first expression that matches applies.
 */
export type Texts = Readonly<Record<string, readonly [text: string, colour: Colour]>>
export const upOrDown: Texts = { '1': ['up', 'green'], '0': ['DOWN', 'red'] }
export const margin: Texts = { '<0': ['EXCEEDED', 'red'], '0': ['NONE', 'orange'] }

export interface Look {
  readonly unit?: string
  readonly decimals?: number
  readonly texts?: Texts
  readonly colours?: Colours
}

const unknownText = 'not known'

/**
 * Whether a tile's value is good or bad, and so gets a background colour. A neutral number gets none, because it would
 * be the brightest tile on the dashboard.
 */
const isJudgedBy = ({ texts, colours }: Look): boolean => texts !== undefined || colours !== undefined

/** A tile with one number or word per series. */
export function verdict(tile: Tile & { readonly queries: readonly Query[] }, look: Look) {
  // Add a placeholder for each cluster without a value. Grafana shows cluster names only if there are two values, so
  // one cluster's green would otherwise pass for both.
  const queries = tile.queries.map(([expression, legend]): Query => [`${expression}\n${orNotKnown}`, legend])
  const texts: Texts = { ...look.texts, [notKnown]: [tile.emptyText ?? unknownText, grey] }
  return total({ ...tile, queries }, { ...look, texts }, isJudgedBy(look))
}

/** A tile without a placeholder for each cluster, for a number about all clusters. */
export function total(tile: Tile & { readonly queries: readonly Query[] }, look: Look, isJudged = isJudgedBy(look)) {
  const panel = new stat.PanelBuilder()
    .reduceOptions(new common.ReduceDataOptionsBuilder().calcs(['lastNotNull']))
    .colorMode(isJudged ? common.BigValueColorMode.Background : common.BigValueColorMode.None)
    .graphMode(common.BigValueGraphMode.None)
    .textMode(tile.queries.length > 1 ? common.BigValueTextMode.ValueAndName : common.BigValueTextMode.Auto)
  return withQueries(finish(panel, tile, look, isJudged ? grey : 'text'), tile.queries, 'instant')
}

export function graph(
  tile: Tile & { readonly queries: readonly Query[] },
  { min = 0, bars = false, ...look }: Look & { readonly min?: number; readonly bars?: boolean } = {},
) {
  const panel = new timeseries.PanelBuilder()
    .legend(
      new common.VizLegendOptionsBuilder()
        .showLegend(true)
        .displayMode(common.LegendDisplayMode.List)
        .placement(common.LegendPlacement.Bottom)
        .calcs([]),
    )
    .tooltip(new common.VizTooltipOptionsBuilder().mode(common.TooltipDisplayMode.Multi))
    // A gap means unknown, so no line is drawn across it.
    .spanNulls(false)
    .min(min)
  // Without a soft maximum, Grafana draws an axis up to 100 if all values are 0.
  if (look.unit === undefined) panel.axisSoftMax(1)
  if (bars) {
    const stack = new common.StackingConfigBuilder().mode(common.StackingMode.Normal).group('A')
    panel.drawStyle(common.GraphDrawStyle.Bars).fillOpacity(80).stacking(stack)
  } else {
    panel.lineInterpolation(common.LineInterpolation.StepAfter).lineWidth(2).fillOpacity(5)
  }
  // Bars are rounded, because increase() extrapolates and would show 4 leader changes as 4.4.
  return withQueries(finish(panel, tile, bars ? { decimals: 0, ...look } : look), tile.queries, 'range')
}

/** A timeline with one bar per series, coloured by the series' value at each time. */
export function states(tile: Tile & { readonly queries: readonly Query[] }, texts: Texts) {
  const panel = new statetimeline.PanelBuilder()
    // Use a fixed colour: with colours from thresholds, a timeline shows the thresholds' ranges instead of the mapped
    // values.
    .colorScheme(new dashboard.FieldColorBuilder().mode(dashboard.FieldColorModeId.Fixed).fixedColor(grey))
    .mergeValues(true)
    .showValue(common.VisibilityMode.Never)
    .rowHeight(0.8)
    .legend(new common.VizLegendOptionsBuilder().showLegend(true).placement(common.LegendPlacement.Bottom).calcs([]))
  return withQueries(finish(panel, tile, { texts }), tile.queries, 'range')
}

export interface Column extends Look {
  readonly title: string
  /** Shows this label, which the query adds, instead of the query's number. */
  readonly label?: string
  /** In pixels. Columns without a width share the remaining space. */
  readonly width?: number
  /** Wraps a long text, in the versions of Grafana that can. */
  readonly wraps?: true
}

/** Pairs of a query and its column. A query without a column only contributes labels. */
export type Columns = readonly (readonly [expression: string, column: Column | undefined])[]

export interface Rows {
  /** The labels that identify a row, in column order. */
  readonly labels: Readonly<Record<string, Column>>
  /** Labels of the series that are not shown. */
  readonly hidden?: readonly string[]
  /** The value columns, each with the latest value of its query. */
  readonly values: Columns
  /** Titles of the columns to sort by; a leading `-` means descending. By default, rows keep the first query's order. */
  readonly sort?: readonly string[]
  /** The uid of a dashboard that a click opens for the row's cluster. The table then shows the job, which the link needs. */
  readonly opens?: string
}

const clusterColumns = { namespace: 'Namespace', cluster: 'Cluster', kafka_cluster: 'Kafka' }
const jobTitle = 'Job'
/** For sorting. Grafana ignores sort columns that a table does not have. */
export const clusterTitles = Object.values(clusterColumns)

/** A table of the queries' latest values. The cluster columns come last, because users with one cluster do not need them. */
export function list(tile: Tile & Rows) {
  const { labels, values, sort = [], opens } = tile
  // Without the unit `string`, Grafana formats broker 1001 as the number 1.00 K.
  const asText = ([field, column]: readonly [string, Column]): readonly [string, Column] => [
    field,
    { unit: 'string', ...column },
  ]
  const fields = values.flatMap(([, column], index): readonly (readonly [string, Column | undefined])[] => {
    const value = values.length === 1 ? 'Value' : `Value #${refId(index)}`
    if (column?.label === undefined) return [[value, column]]
    return [asText([column.label, column]), [value, undefined]]
  })
  const columns = [...Object.entries(labels).map(asText), ...fields]
  const shown = columns.flatMap(([field, column]) => (column === undefined ? [] : [[field, column] as const]))
  const hidden = [
    'Time',
    '__name__',
    ...(opens === undefined ? ['job'] : []),
    ...(tile.hidden ?? []),
    ...columns.flatMap(([field, column]) => (column === undefined ? [field] : [])),
  ]
  const order = [...new Set([...shown.map(([field]) => field), ...identity])]
  const titles = { ...(opens === undefined ? {} : { job: jobTitle }), ...clusterColumns }
  // Grafana's default minimum width of 150 pixels would push the last columns out of a small table.
  const panel = new table.PanelBuilder().minWidth(60).transformations([
    ...(values.length > 1 ? [{ id: 'merge', options: {} }] : []),
    {
      id: 'organize',
      options: {
        excludeByName: Object.fromEntries(hidden.map((field) => [field, true])),
        indexByName: Object.fromEntries(order.map((field, index) => [field, index])),
        renameByName: { ...titles, ...Object.fromEntries(shown.map(([field, { title }]) => [field, title])) },
      },
    },
  ])
  panel.sortBy(
    sort.map((title) =>
      new common.TableSortByFieldStateBuilder().displayName(title.replace('-', '')).desc(title.startsWith('-')),
    ),
  )
  for (const [, { title, width, wraps, unit, decimals, texts, colours }] of shown) {
    const isColoured = (texts ?? colours) !== undefined
    // Grafana reads `wrapText` from the cell options or from the field's own options, depending on its version.
    const cellOptions = { type: isColoured ? 'color-text' : 'auto', ...(wraps && { wrapText: true }) }
    panel.overrideByName(title, [
      { id: 'noValue', value: '-' },
      ...(width === undefined ? [] : [{ id: 'custom.width', value: width }]),
      ...(wraps ? [{ id: 'custom.wrapText', value: true }] : []),
      ...(unit === undefined ? [] : [{ id: 'unit', value: unit }]),
      ...(decimals === undefined ? [] : [{ id: 'decimals', value: decimals }]),
      ...(texts === undefined ? [] : [{ id: 'mappings', value: mappings(texts) }]),
      ...(colours === undefined ? [] : [{ id: 'thresholds', value: thresholds(colours).build() }]),
      ...(isColoured || wraps ? [{ id: 'custom.cellOptions', value: cellOptions }] : []),
    ])
  }
  // The cluster columns are narrow, to leave room for the others.
  for (const name of clusterTitles.filter((title) => !shown.some(([, column]) => column.title === title))) {
    panel.overrideByName(name, [
      { id: 'custom.width', value: name === clusterColumns.namespace ? 100 : 95 },
      { id: 'unit', value: 'string' },
    ])
  }
  if (opens !== undefined) linkRows(panel, opens)
  const queries = values.map(([expression]): Query => [expression, ''])
  return withQueries(finish(panel, tile, {}), queries, 'table')
}

/** Links the cells that name a cluster to a dashboard, with that cluster selected. */
function linkRows(panel: table.PanelBuilder, uid: string): void {
  const titles = { job: jobTitle, ...clusterColumns }
  const variables = identity.map((label) => `var-${label}=\${__data.fields.${titles[label]}:percentencode}`)
  const url = `/d/${uid}?\${__url_time_range}&\${datasource:queryparam}&${variables.join('&')}`
  for (const title of Object.values(titles)) {
    panel.overrideByName(title, [
      // A link gets the cell's text, so a missing label must stay empty.
      { id: 'noValue', value: '' },
      { id: 'unit', value: 'string' },
      { id: 'links', value: [{ title: 'Open this cluster', url }] },
      // The chart's jobs differ only at their end.
      ...(title === jobTitle ? [{ id: 'custom.width', value: 200 }] : []),
    ])
  }
}

type Builder = stat.PanelBuilder | timeseries.PanelBuilder | statetimeline.PanelBuilder | table.PanelBuilder
export type AnyPanel = ReturnType<typeof verdict | typeof graph | typeof states | typeof list>

function finish<P extends Builder>(
  panel: P,
  tile: Tile,
  { unit = 'short', decimals, texts = {}, colours = [] }: Look,
  lowest = 'text',
): P {
  const { title, description, emptyText = unknownText, width, height, more } = tile
  panel.title(title).description(description).datasource(datasource).span(width).height(height).noValue(emptyText)
  panel.unit(unit).mappings(mappings(texts)).thresholds(thresholds(colours, lowest))
  if (decimals !== undefined) panel.decimals(decimals)
  if (more !== undefined) {
    const url = `/d/${more}?\${__url_time_range}&\${__all_variables}`
    panel.links([new dashboard.DashboardLinkBuilder('More').type(dashboard.DashboardLinkType.Link).url(url)])
  }
  return panel
}

function withQueries<P extends Builder>(panel: P, queries: readonly Query[], kind: 'instant' | 'range' | 'table'): P {
  for (const [index, [expr, legend]] of queries.entries()) {
    const format = legend === '' ? clusterName : `${legend} (${clusterName})`
    const query = new prometheus.DataqueryBuilder().datasource(datasource).expr(expr).refId(refId(index))
    if (kind === 'table') query.instant().format(prometheus.PromQueryFormat.Table)
    else if (kind === 'instant') query.instant().legendFormat(format)
    else query.range().legendFormat(format)
    panel.withTarget(query)
  }
  if (queries.some(([, legend]) => legend !== '')) panel.transformations(tidyLegends)
  return panel
}

function refId(index: number): string {
  return String.fromCharCode(65 + index)
}

function thresholds(colours: Colours, lowest = 'text'): dashboard.ThresholdsConfigBuilder {
  return new dashboard.ThresholdsConfigBuilder()
    .mode(dashboard.ThresholdsMode.Absolute)
    .steps([{ color: lowest, value: null }, ...colours.map(([color, value]) => ({ color, value }))])
}

function mappings(texts: Texts): dashboard.ValueMapping[] {
  const results = Object.entries(texts).map(([value, [text, color]], index) => [value, { text, color, index }] as const)
  const named = results.filter(([value]) => !/^[<>/]|^_$/.test(value))
  const ranges = results.filter(([value]) => /^[<>]/.test(value))
  const patterns = results.filter(([value]) => value === '_' || value.startsWith('/'))
  return [
    // Named values come before ranges, because the first match applies and `notKnown` is in the range below 0.
    ...(named.length === 0
      ? []
      : [{ type: dashboard.MappingType.ValueToText, options: Object.fromEntries(named) } as const]),
    ...ranges.map(([range, result]): dashboard.ValueMapping => ({
      type: dashboard.MappingType.RangeToText,
      options: { ...boundsOf(range), result },
    })),
    ...patterns.map(([value, result]): dashboard.ValueMapping => ({
      type: dashboard.MappingType.RegexToText,
      options: { pattern: value === '_' ? '/_/g' : value, result },
    })),
  ]
}

/** Converts an exclusive range such as `<0` to Grafana's bounds, which are inclusive. */
function boundsOf(range: string): { readonly from: number | null; readonly to: number | null } {
  const bound = Number(range.slice(1))
  return range.startsWith('<') ? { from: null, to: bound - 0.001 } : { from: bound + 0.001, to: null }
}
