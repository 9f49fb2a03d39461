/** Static checks of the generated dashboards: structure, metric names, and that texts fit. */
import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { dashboards, text } from '../../../dashboards/all.ts'
import { families } from '../../support/families.ts'
import { bucketLabelsOf, targetLabels, unknownNames } from '../../support/names.ts'
import { namesUsedBy, withoutVariables } from '../../support/promql.ts'

interface Place {
  readonly x: number
  readonly y: number
  readonly w: number
  readonly h: number
}
interface Source {
  readonly type: string
  readonly uid: string
}
interface Target {
  readonly expr: string
  readonly refId: string
  readonly legendFormat?: string
  readonly datasource: Source
}
interface Panel {
  readonly id: number
  readonly type: string
  readonly title: string
  readonly description?: string
  readonly gridPos: Place
  /** The panels inside a collapsed row. */
  readonly panels?: readonly Panel[]
  readonly datasource?: Source
  readonly targets?: readonly Target[]
  readonly links?: readonly { readonly url: string }[]
  readonly fieldConfig?: {
    readonly defaults: {
      readonly noValue?: string
      readonly unit?: string
      readonly color?: { readonly mode: string }
      readonly mappings?: readonly { readonly options: object }[]
      readonly thresholds: { readonly steps: readonly { readonly color: string; readonly value: number | null }[] }
    }
    readonly overrides: readonly {
      readonly matcher: { readonly options: string }
      readonly properties: readonly { readonly id: string; readonly value: unknown }[]
    }[]
  }
  readonly transformations?: readonly {
    readonly id: string
    readonly options: { readonly excludeByName?: object; readonly regex?: string; readonly renamePattern?: string }
  }[]
  readonly options?: { readonly sortBy?: readonly { readonly displayName: string }[] }
}
interface Variable {
  readonly name: string
  readonly type: string
  readonly query: string | { readonly qryType: number; readonly query: string }
  readonly allValue?: string
  readonly datasource?: Source
}
interface File {
  readonly id: null
  readonly uid: string
  readonly editable: boolean
  readonly tags: readonly string[]
  readonly links: readonly { readonly type: string; readonly tags: readonly string[]; readonly placement?: string }[]
  readonly panels: readonly Panel[]
  readonly templating: { readonly list: readonly Variable[] }
  readonly annotations: { readonly list: readonly { readonly expr: string }[] }
}

const folder = new URL('../../../dashboards/', import.meta.url)
const files = readdirSync(folder).filter((name) => name.endsWith('.json'))
const read = (name: string): string => readFileSync(new URL(name, folder), 'utf8')
const expanded = (panels: readonly Panel[]): readonly Panel[] =>
  panels.flatMap((panel) => [panel, ...(panel.panels ?? [])])

it('every dashboard is generated, and every file is a dashboard', () => {
  expect([...dashboards().keys()]).toEqual(files)
})

const variableQuery = ({ query }: Variable): string => (typeof query === 'string' ? query : query.query)

describe('the queries of panels, annotations and variables', () => {
  const all = files
    .map((name) => JSON.parse(read(name)) as File)
    .flatMap(({ panels, annotations, templating }) => [
      ...[...expanded(panels).flatMap(({ targets = [] }) => targets), ...annotations.list].map(({ expr }) => expr),
      ...templating.list.filter(({ type }) => type === 'query').map(variableQuery),
    ])
  const metricsOf = (query: string) => query.match(/\b(?:kafka_(?!cluster\b)[\w:]+|ALERTS|up)\b/g) ?? []

  it('can be read in Grafana’s editor', async ({ annotate }) => {
    const lengths = all.map(({ length }) => length).toSorted((a, b) => a - b)
    const median = lengths[Math.floor(lengths.length / 2)]
    const simple = all.filter((query) => metricsOf(query).length === 1).length
    await annotate(`${all.length} queries: median ${median}, maximum ${lengths.at(-1)}, ${simple} name one metric once`)
    expect(all.filter(({ length }) => length > 800)).toEqual([])
    expect(median).toBeLessThan(250)
    expect(simple).toBeGreaterThan(all.length / 2)
  })

  it('have no NaN, which VictoriaMetrics drops', () => {
    expect(all.filter((query) => query.includes('NaN'))).toEqual([])
  })

  it('read no recorded series', () => {
    expect(all.flatMap(metricsOf).filter((metric) => metric.includes(':'))).toEqual([])
  })
})

it('the steps of two exporters are never mixed', () => {
  const { panels } = JSON.parse(read('kafka-ha-overview.json')) as File
  const sortBy = panels.find(({ title }) => title.startsWith('Next steps'))?.options?.sortBy ?? []
  expect(sortBy.map(({ displayName }) => displayName)).toEqual(['Namespace', 'Cluster', 'Kafka', 'Exporter', 'Step'])
})

it.each([
  ['broker 1 (  )', 'broker 1'],
  ['broker 1 (  shop)', 'broker 1 (shop)'],
  ['broker 1 (prod  )', 'broker 1 (prod)'],
  ['broker 1 (prod eu shop)', 'broker 1 (prod eu shop)'],
])('the legend "%s" is shown as "%s"', (legend, shown) => {
  const { panels } = JSON.parse(read('kafka-ha-overview.json')) as File
  const renamings = panels.find(({ title }) => title === 'Availability timeline')?.transformations ?? []
  const renamed = renamings.reduce(
    (name, { options: { regex = '', renamePattern = '' } }) =>
      name.replace(new RegExp(regex.slice(1, -1)), renamePattern),
    legend,
  )
  expect(renamed).toBe(shown)
})

it('the quorum is orange when no margin is left', () => {
  const { panels } = JSON.parse(read('kafka-ha-overview.json')) as File
  expect(panels.find(({ title }) => title === 'Quorum')?.fieldConfig?.defaults.mappings?.[0]?.options).toMatchObject({
    0: { text: 'LOST', color: 'red' },
    23: { text: '2 of 3', color: 'orange' },
    133: { text: '3 of 3', color: 'green' },
    145: { text: '4 of 5', color: 'green' },
  })
})

it('the overview keeps its file name', () => {
  expect(files).toContain('kafka-ha-overview.json')
})

it.each([
  ['start down broker 2', 'Start broker 2.'],
  ['start awaited broker 2', 'Start broker 2, and keep its disk.'],
  ['start quorum ZooKeeper zk1:2181', 'Start ZooKeeper zk1:2181.'],
  ['wait unclean_election broker 3', 'Do not start broker 3 yet.'],
])('the overview shows the step "%s" as a sentence', (step, sentence) => {
  const { panels } = JSON.parse(read('kafka-ha-overview.json')) as File
  const overrides = panels.find(({ title }) => title.startsWith('Next steps'))?.fieldConfig?.overrides ?? []
  const mappings = overrides
    .filter(({ matcher }) => matcher.options === 'What to do')
    .flatMap(({ properties }) => properties.filter(({ id }) => id === 'mappings'))
    .flatMap(({ value }) => value as { type: string; options: { pattern: string; result: { text: string } } }[])
    .filter(({ type }) => type === 'regex')
    .map(({ options }) => [new RegExp(options.pattern.slice(1, -1)), options.result.text] as const)
  const [pattern = '', text = ''] = mappings.find(([candidate]) => candidate.test(step)) ?? []
  expect(step.replace(pattern, text)).toBe(sentence)
})

it('a row of the fleet dashboard opens the overview with all labels of its cluster', () => {
  const { panels } = JSON.parse(read('kafka-ha-fleet.json')) as File
  const overrides = panels.find(({ title }) => title === 'Clusters, the worst first')?.fieldConfig?.overrides ?? []
  const urls = overrides
    .flatMap(({ properties }) => properties.filter(({ id }) => id === 'links'))
    .flatMap(({ value }) => (value as readonly { readonly url: string }[]).map(({ url }) => url))
  const columns = overrides.map(({ matcher }) => matcher.options)
  expect(urls).toHaveLength(4)
  for (const url of urls) {
    const passed = [...url.matchAll(/var-(\w+)=\$\{__data\.fields\.(\w+)/g)]
    expect(url).toMatch(/^\/d\/kafka-ha-overview\?/)
    expect(passed.map(([, variable]) => variable)).toEqual(['job', 'namespace', 'cluster', 'kafka_cluster'])
    expect(columns).toEqual(expect.arrayContaining(passed.map(([, , column]) => column)))
  }
})

// Grafana is in neither Debian nor npm, so these files were never opened in it. The tests check what its import relies on.
describe.each(files)('%s', (name) => {
  const file = JSON.parse(read(name)) as File
  const panels = expanded(file.panels).filter(({ type }) => type !== 'row')
  const queries = panels.flatMap(({ id, targets = [] }) => targets.map((target) => ({ id, ...target })))
  const expressions = [...queries, ...file.annotations.list].map(({ expr }) => expr)
  const showsAllClusters = name === 'kafka-ha-fleet.json'

  it('is up to date with its source (npm run dashboards)', () => {
    const generated = dashboards().get(name)
    expect(generated && text(generated)).toBe(read(name))
  })

  it('has a query in every panel', () => {
    expect(panels.length).toBeGreaterThanOrEqual(8)
    expect(panels.filter(({ targets = [] }) => targets.length === 0)).toEqual([])
  })

  it('uses only metrics and labels that exist', () => {
    // The filter by team relies on a label that no series has.
    const plain = expressions.map((expr) => withoutVariables(expr.replaceAll(', no_team=~"$team"', '')))
    expect([...new Set(plain.flatMap(unknownNames))]).toEqual([])
  })

  it('puts only labels into legends that the series have', () => {
    const wrong = queries.flatMap(({ id, expr, legendFormat = '' }) => {
      const { metrics, grouping } = namesUsedBy(withoutVariables(expr))
      const labels = families.filter(({ name }) => metrics.has(name)).flatMap((family) => family.labels)
      const kept = new Set([...targetLabels, ...(grouping.size > 0 ? grouping : labels)])
      const shown = [...legendFormat.matchAll(/\{\{(\w+)\}\}/g)].map(([, label = '']) => label)
      return shown.filter((label) => !kept.has(label)).map((label) => `panel ${id}: no label ${label} in ${expr}`)
    })
    expect(wrong).toEqual([])
  })

  it('takes every series from the clusters and exporters that were chosen, unless it shows all', () => {
    // The right side of an `and` only filters what the left side has chosen.
    const withoutFilters = (expr: string): string =>
      expr.replaceAll(/\w+\{job=~"\$job"(?!, namespace)[^}]*\}/g, 'vector(1)')
    const asked = queries.flatMap(({ expr }) => [...namesUsedBy(withoutVariables(withoutFilters(expr))).metrics])
    const unchosen = asked.filter(([metric, matched]) => {
      if (metric === 'ALERTS') return false
      const labels = ['job', 'namespace', 'cluster', 'kafka_cluster', 'instance']
      // Prometheus itself writes `up`, without the labels that an exporter adds.
      return !labels.every((label) => matched.has(label) || (metric === 'up' && label === 'kafka_cluster'))
    })
    expect(asked.length).toBeGreaterThan(5)
    if (showsAllClusters) expect(unchosen).not.toEqual([])
    else expect(unchosen).toEqual([])
  })

  it('never aggregates across clusters', () => {
    const merged = expressions.flatMap((expr) =>
      [...expr.matchAll(/\b(?:max|min|sum|count|topk) by \(([^)]*)\)/g)].filter(
        ([, by = '']) =>
          !['job', 'namespace', 'cluster', 'kafka_cluster'].every((label) => by.split(', ').includes(label)),
      ),
    )
    expect(merged.map(([by]) => by)).toEqual([])
  })

  it('never joins across clusters, except with the series of a process', () => {
    const joins = expressions.flatMap((expr) => [...expr.matchAll(/\bon \(([^)]*)\)/g)].map(([, on = '']) => on))
    const withProcess = ['job, namespace, instance', 'job, namespace, cluster, instance']
    expect(joins.filter((on) => !on.includes('kafka_cluster') && !withProcess.includes(on))).toEqual([])
  })

  it('uses increase() for counters and deriv() for gauges, over Grafana’s intervals', () => {
    const isCounter = new Set(families.filter(({ type }) => type === 'counter').map(({ name }) => name))
    const grown = expressions.flatMap((expr) => [
      ...expr.matchAll(/\b(\w+)\((\w+)\{[^}]*\}\[([^\]]+)\](?: @ end\(\))?\)/g),
    ])
    for (const [, how, metric = '', range] of grown) {
      if (how === 'last_over_time') continue
      expect(['$__rate_interval', '$__range']).toContain(range)
      const grows = isCounter.has(metric) || bucketLabelsOf(metric) !== undefined
      expect([metric, grows ? 'increase' : 'deriv']).toEqual([metric, how])
    }
  })

  it('has a stable uid and unique panel ids', () => {
    expect(file.id).toBeNull()
    expect(file.uid).toBe(name.replace('.json', ''))
    expect(file.editable).toBe(false)
    const ids = expanded(file.panels).map(({ id }) => id)
    expect(new Set(ids).size).toBe(ids.length)
    expect(Math.min(...ids)).toBeGreaterThan(0)
  })

  it('has a data source that can be chosen, everywhere', () => {
    const chosen = { type: 'prometheus', uid: '${datasource}' }
    expect(file.templating.list[0]).toMatchObject({ name: 'datasource', type: 'datasource', query: 'prometheus' })
    for (const panel of panels) expect([panel.title, panel.datasource]).toEqual([panel.title, chosen])
    for (const query of queries) expect(query.datasource).toEqual(chosen)
    for (const { datasource, type } of file.templating.list) if (type === 'query') expect(datasource).toEqual(chosen)
  })

  it('defines every variable that it uses, with a valid query', () => {
    const known = file.templating.list.map((variable) => variable.name)
    const selecting = showsAllClusters ? [] : ['job', 'namespace', 'cluster', 'kafka_cluster', 'instance']
    expect(known).toEqual(['datasource', ...selecting, ...(name === 'kafka-ha-groups.json' ? ['team'] : [])])
    // These labels are optional, so "All" must match an empty value.
    for (const { name, allValue } of file.templating.list.slice(2)) expect([name, allValue]).toEqual([name, '.*'])
    const used = [...read(name).matchAll(/\$\{?([a-z]\w*)/g)].map(([, variable = '']) => variable)
    expect([...new Set(used)].filter((variable) => !known.includes(variable))).toEqual([])
    for (const variable of file.templating.list.filter(({ type }) => type === 'query')) {
      // A plain string would be a classic query, which Grafana deprecates.
      expect(variable.query).toMatchObject({ qryType: 1 })
      const [, vector = '', label = ''] = /^label_values\((.+), (\w+)\)$/.exec(variableQuery(variable)) ?? []
      expect(unknownNames(`group by (${label}) (${withoutVariables(vector)})`)).toEqual([])
    }
  })

  it('has a description and a no-data text for every panel', () => {
    for (const { title, description = '', fieldConfig } of panels) {
      expect(title).toMatch(/^\S.{2,}/)
      expect([title, description.length > 20]).toEqual([title, true])
      expect([title, fieldConfig?.defaults.noValue]).toEqual([
        title,
        expect.stringMatching(/^[A-Za-z][a-z A-Z,_]{5,}$/),
      ])
      expect([title, fieldConfig?.defaults.unit]).toEqual([title, expect.any(String)])
    }
  })

  it('has titles that are not cut off at a window of 1,100 pixels', () => {
    // Beside the title Grafana keeps room for the mark of the description.
    const long = panels.filter(({ title, gridPos }) => title.length * 7.2 > (gridPos.w * 1084) / 24 - 56)
    expect(long.map(({ title }) => title)).toEqual([])
  })

  it('has headers that are not cut off, and sorts by columns that are there', () => {
    for (const { title, fieldConfig, options } of panels.filter(({ type }) => type === 'table')) {
      const columns = (fieldConfig?.overrides ?? []).map(({ matcher, properties }) => ({
        name: matcher.options,
        width: properties.find(({ id }) => id === 'custom.width')?.value ?? Infinity,
      }))
      // A sorted column has an arrow beside its name.
      const needs = (name: string): number =>
        name.length * 7.2 + 14 + (options?.sortBy?.some((by) => by.displayName === name) ? 12 : 0)
      expect([title, columns.filter(({ name, width }) => Number(width) < needs(name))]).toEqual([title, []])
      const names = new Set(columns.map(({ name }) => name))
      expect((options?.sortBy ?? []).filter((by) => !names.has(by.displayName))).toEqual([])
    }
  })

  // A query that only filters keeps its metric's name, and Grafana makes a column of it.
  it('has no column of metric names', () => {
    for (const { title, transformations = [] } of panels.filter(({ type }) => type === 'table')) {
      const hidden = transformations.find(({ id }) => id === 'organize')?.options.excludeByName
      // The links of the fleet's table need the job.
      const job = title === 'Clusters, the worst first' ? {} : { job: true }
      expect([title, hidden]).toEqual([title, expect.objectContaining({ __name__: true, Time: true, ...job })])
    }
  })

  // Grafana gives a missing value the colour of the lowest threshold.
  it('does not colour unknown values green', () => {
    for (const { title, fieldConfig } of panels) {
      const lowest = fieldConfig?.defaults.thresholds.steps[0]
      expect([title, lowest?.value]).toEqual([title, null])
      expect([title, lowest?.color]).toEqual([title, expect.stringMatching(/^(text|#\w{6})$/)])
    }
  })

  it('uses blue only for maintenance', () => {
    const blue = [...JSON.stringify(file).matchAll(/"text":"([^"]*)","color":"blue"/g)].map(([, shown = '']) => shown)
    expect(blue.filter((shown) => !/maintenance|planned|has the turn/.test(shown))).toEqual([])
  })

  it('colours its timelines by their mapped values', () => {
    const timelines = panels.filter(({ type }) => type === 'state-timeline')
    expect(timelines.filter(({ fieldConfig }) => fieldConfig?.defaults.color?.mode !== 'fixed')).toEqual([])
  })

  it('links to the other dashboards', () => {
    expect(file.tags).toContain('kafka-ha')
    expect(file.links).toMatchObject([{ type: 'dashboards', tags: ['kafka-ha'], keepTime: true, includeVars: true }])
    expect(file.links[0]?.placement).toBeUndefined()
    const led = panels.flatMap(({ links = [] }) => links).map(({ url }) => `${/^\/d\/([\w-]+)\?/.exec(url)?.[1]}.json`)
    expect(led.filter((target) => !files.includes(target) || target === name)).toEqual([])
  })

  it('fits the grid, without overlapping panels', () => {
    const grids = [file.panels, ...file.panels.map((row) => row.panels ?? [])]
    const wrong = grids.flatMap((grid) =>
      grid.flatMap(({ title, gridPos: a }, index) => {
        const outside = a.x < 0 || a.y < 0 || a.w < 1 || a.h < 1 || a.x + a.w > 24 ? [`${title} is outside`] : []
        const covered = grid
          .slice(index + 1)
          .filter(({ gridPos: b }) => a.x < b.x + b.w && b.x < a.x + a.w && a.y < b.y + b.h && b.y < a.y + a.h)
        return [...outside, ...covered.map((other) => `${title} covers ${other.title}`)]
      }),
    )
    expect(wrong).toEqual([])
  })
})
