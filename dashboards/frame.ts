/** The frame that all dashboards share: variables, links to each other, alert annotations and the panel layout. */
import * as dashboard from '@grafana/grafana-foundation-sdk/dashboard'
import { DataqueryBuilder } from '@grafana/grafana-foundation-sdk/prometheus'
import { datasource, type AnyPanel } from './panels.ts'
import { firing, select } from './queries.ts'

export interface Page {
  /** Also the file name. Users have the uid in their links, so it must not change. */
  readonly uid: string
  readonly title: string
  readonly description: string
  readonly rows: readonly Row[]
  /** The page has no variables that select a cluster, so a link from another dashboard cannot narrow it. */
  readonly showsAllClusters?: true
  /** Variables after those that select a cluster. */
  readonly variables?: readonly dashboard.QueryVariableBuilder[]
}

/** Panels in reading order. A row without a title has no header. */
export interface Row {
  readonly title?: string
  /** Whether the row starts collapsed, for panels that are empty for most users. Such a row needs a title. */
  readonly isCollapsed?: true
  readonly panels: readonly AnyPanel[]
}

const columns = 24
/** The query type "Label values". A Grafana without query types reads only the `query` beside it. */
const labelValues = 1
const builds = 'kafka_ha_exporter_build_info'

export function page({ uid, title, description, rows, showsAllClusters, variables = [] }: Page): dashboard.Dashboard {
  const built = new dashboard.DashboardBuilder(title)
    .uid(uid)
    .id(null)
    .description(description)
    .tags(['kafka', 'kafka-ha'])
    .readonly()
    .tooltip(dashboard.DashboardCursorSync.Crosshair)
    .time({ from: 'now-1h', to: 'now' })
    .refresh('30s')
    .variables([
      new dashboard.DatasourceVariableBuilder('datasource').label('Data source').type('prometheus'),
      ...(showsAllClusters ? [] : clusterVariables()),
      ...variables,
    ])
    .annotations(showsAllClusters ? [] : [alertAnnotations()])
  place(built, rows)
  const links = new dashboard.DashboardLinkBuilder('Kafka')
    .type(dashboard.DashboardLinkType.Dashboards)
    .tags(['kafka-ha'])
    .keepTime(true)
    .includeVars(true)
    .build()
  // The builder's default placement would hide the links in a menu.
  delete links.placement
  return { ...built.build(), links: [links] }
}

function clusterVariables(): readonly dashboard.QueryVariableBuilder[] {
  return [
    chosen('job', 'Job', builds),
    optionalVariable('namespace', 'Namespace', 'job=~"$job"'),
    optionalVariable('cluster', 'Cluster', 'job=~"$job", namespace=~"$namespace"'),
    optionalVariable('kafka_cluster', 'Kafka cluster', 'job=~"$job", namespace=~"$namespace", cluster=~"$cluster"'),
    optionalVariable(
      'instance',
      'Exporter',
      'job=~"$job", namespace=~"$namespace", cluster=~"$cluster", kafka_cluster=~"$kafka_cluster"',
    ),
  ]
}

function alertAnnotations(): dashboard.AnnotationQueryBuilder {
  return new dashboard.AnnotationQueryBuilder()
    .name('Alerts')
    .datasource(datasource)
    .enable(true)
    .iconColor('red')
    .target(new DataqueryBuilder().refId('Anno').expr(firing))
    .expr(firing)
    .titleFormat('{{alertname}}')
    .textFormat('{{severity}} {{broker}} {{kind}} {{source}}')
}

function chosen(name: string, label: string, selector: string, valuesOf = name): dashboard.QueryVariableBuilder {
  const query = `label_values(${selector}, ${valuesOf})`
  return new dashboard.QueryVariableBuilder(name)
    .label(label)
    .datasource(datasource)
    .definition(query)
    .query({ qryType: labelValues, query, refId: 'PrometheusVariableQueryEditor-VariableQuery' })
    .refresh(dashboard.VariableRefresh.OnTimeRangeChanged)
    .sort(dashboard.VariableSort.AlphabeticalAsc)
}

/** A variable for an optional label. Its "All" also matches series without the label. */
function optionalVariable(name: string, label: string, matchers: string): dashboard.QueryVariableBuilder {
  return withAll(chosen(name, label, `${builds}{${matchers}}`))
}

/** A variable for a label that the entries of `group.limits` give to groups. */
export function groupLabelVariable(name: string, label: string): dashboard.QueryVariableBuilder {
  return withAll(chosen(name, label, select('kafka_ha_consumergroup_label', `name="${name}"`), 'value'))
}

function withAll(variable: dashboard.QueryVariableBuilder): dashboard.QueryVariableBuilder {
  const all = { selected: true, text: ['All'], value: ['$__all'] }
  return variable.multi(true).includeAll(true).allValue('.*').current(all)
}

/** Stacks the rows. Ids depend on the order, so a link to a panel stays valid as long as no panel is inserted before it. */
function place(built: dashboard.DashboardBuilder, rows: readonly Row[]): void {
  let top = 0
  for (const [index, { title, isCollapsed, panels }] of rows.entries()) {
    const rowId = (index + 1) * 100
    const header = new dashboard.RowBuilder(title ?? '').id(rowId).gridPos({ x: 0, y: top, w: columns, h: 1 })
    if (title !== undefined) top++
    const bottom = arrange(panels, top, rowId + 1)
    if (isCollapsed) {
      // A collapsed row contains its panels, and takes only the height of its header.
      for (const panel of panels) header.withPanel(panel)
      built.withRow(header.collapsed(true))
    } else {
      if (title !== undefined) built.withRow(header)
      for (const panel of panels) built.withPanel(panel)
      top = bottom
    }
  }
}

/** Numbers the panels, and puts each at the highest, then leftmost, free position. Returns their lower edge. */
function arrange(panels: readonly AnyPanel[], top: number, firstId: number): number {
  const filled = Array.from({ length: columns }, () => top)
  for (const [number, panel] of panels.entries()) {
    const { w = columns, h = 8 } = panel.build().gridPos ?? {}
    const free = Array.from({ length: columns - w + 1 }, (_, x) => ({ x, y: Math.max(...filled.slice(x, x + w)) }))
    const { x, y } = free.reduce((best, spot) => (spot.y < best.y ? spot : best))
    filled.fill(y + h, x, x + w)
    panel.id(firstId + number).gridPos({ x, y, w, h })
  }
  return Math.max(...filled)
}
