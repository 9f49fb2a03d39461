/** Evaluates the dashboards' queries with promtool, on the golden expositions of known cluster states. */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { dashboards } from '../../../dashboards/all.ts'
import { notCurrent, notKnown } from '../../../dashboards/queries.ts'
import { verdicts, type Verdict } from '../../../src/answers/status/verdict.ts'
import { promtoolTest } from '../../support/promtool.ts'

interface Panel {
  readonly title?: string
  readonly panels?: readonly Panel[]
  readonly targets?: readonly { readonly expr: string }[]
}

/** Fills in Grafana's variables: "All" everywhere, and the last hour. */
const asked = (expr: string): string =>
  expr
    .replaceAll('$__range', '1h')
    .replaceAll('$__rate_interval', '1m')
    .replaceAll(/\$[a-z_]+/g, '.*')

function queriesOf(file: string, title?: string, team = '.*'): readonly string[] {
  const panels = (dashboards().get(file)?.panels ?? []) as unknown as readonly Panel[]
  const found = panels
    .flatMap((panel) => [panel, ...(panel.panels ?? [])])
    .filter((panel) => title === undefined || panel.title === title)
  const queries = found.flatMap(({ targets = [] }) => targets.map(({ expr }) => asked(expr.replaceAll('$team', team))))
  if (queries.length === 0) throw new Error(`no panel ${title} in ${file}`)
  return queries
}
const queryOf = (title: string, file = 'kafka-ha-overview.json'): string => queriesOf(file, title)[0] ?? ''

type Labels = Readonly<Record<string, string>>
interface Series {
  readonly series: string
  readonly values: string
}
interface Expectation {
  readonly expr: string
  readonly eval_time: string
  readonly exp_samples: readonly { readonly labels: string; readonly value: number }[]
}
const eval_time = '1m'

const written = (labels: Labels): string =>
  Object.entries(labels)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join(', ')

/** The series of a golden exposition, with the labels that Prometheus adds. */
function seriesOf(golden: string | undefined, added: Labels = {}): readonly Series[] {
  if (golden === undefined) return []
  const page = readFileSync(new URL(`../../outputs/metrics/golden/${golden}.prom`, import.meta.url), 'utf8')
  const lines = page.split('\n').filter((line) => line.startsWith('kafka_ha_'))
  return lines.map((line) => {
    const at = line.lastIndexOf(' ')
    const [, name = '', exporterLabels = ''] = /^(\w+)(?:\{(.*)\})?$/.exec(line.slice(0, at)) ?? []
    const labels = [exporterLabels, written(added)].filter((some) => some !== '').join(', ')
    return { series: `${name}{${labels}}`, values: `${line.slice(at + 1)}x8` }
  })
}

/** Returns promtool's failure report, or an empty string if the queries give the expected results. */
function failuresOf(input_series: readonly Series[], promql_expr_test: readonly Expectation[]): string {
  const { isOk, text } = promtoolTest({ tests: [{ interval: '15s', input_series, promql_expr_test }] })
  return isOk ? '' : text
}

/** The labels of one kafka_ha_next_step series. */
type Step = readonly [order: string, action: string, kind: string, target: string, reason: string]

const stepsOf = (lists: Readonly<Record<string, readonly Step[]>>): Expectation => ({
  expr: `(${queryOf('Next steps, one list for each exporter')}) and on (instance, order) kafka_ha_next_step`,
  eval_time,
  exp_samples: Object.entries(lists).flatMap(([instance, steps]) =>
    steps.map(([order, action, kindLabel, target, reason]) => {
      const kind = kindLabel === 'zookeeper' ? 'ZooKeeper' : kindLabel
      const step = `${action} ${reason} ${kind} ${target}`
      return { labels: `{${written({ instance, order, action, kind, target, reason, step })}}`, value: 1 }
    }),
  ),
})

function overviewFailures(golden: string | undefined, serving: Verdict | undefined, steps: readonly Step[]): string {
  const exp_samples = serving === undefined ? [] : [{ labels: '{}', value: verdicts.indexOf(serving) }]
  const expectations = [{ expr: queryOf('Is Kafka serving?'), eval_time, exp_samples }, stepsOf({ a: steps })]
  return failuresOf(seriesOf(golden, { instance: 'a' }), expectations)
}

describe('the overview shows', () => {
  const start = (kind: string, target: string, reason: string): Step => ['1', 'start', kind, target, reason]

  it('that a healthy cluster is serving', () => {
    expect(overviewFailures('healthy-ensemble', 'serving', [])).toBe('')
    expect(overviewFailures('healthy-ensemble', 'warning', [])).toContain('FAILED')
  })

  it('no verdict while no exporter responds', () => {
    expect(overviewFailures(undefined, undefined, [])).toBe('')
  })

  it.each<[string, Verdict, readonly Step[]]>([
    ['b-leaderless', 'partly_down', [start('broker', '3', 'awaited')]],
    ['quorum-lost', 'no_failover', ['zk1:2181', 'zk2:2181'].map((server) => start('zookeeper', server, 'quorum'))],
    ['kraft-quorum-lost', 'no_failover', ['c2:9093', 'c3:9093'].map((server) => start('controller', server, 'quorum'))],
    // Broker 1 hangs, and the host of broker 2 is gone. Either has all records, and neither can just be started.
    ['total-outage', 'no_broker_responds', [['1', 'resume', 'broker', '1', 'newest_records'] as const]],
  ])('what the exporter advises: %s', (golden, serving, steps) => {
    expect(overviewFailures(golden, serving, steps)).toBe('')
  })

  const tile = (title: string, value?: number, file?: string): Expectation => ({
    expr: `sum((${queryOf(title, file)}) != ${notKnown})`,
    eval_time,
    exp_samples: value === undefined ? [] : [{ labels: '{}', value }],
  })
  const without = (family: string): readonly Series[] =>
    seriesOf('healthy-ensemble').filter(({ series }) => !series.startsWith(family))

  const healthyExcept = (series: string, value: number): readonly Series[] => [
    ...without(series.split('{')[0] ?? ''),
    { series, values: `${value}x8` },
  ]
  const whenHealthy = {
    'Is Kafka serving?': 0,
    Unavailable: 0,
    'Under min ISR': 0,
    'Without writes': 0,
    'Brokers down': 0,
    Leaderless: 0,
    'Under-replicated': 0,
    Quorum: 133,
    Controller: 1,
  }

  it('nothing green about writes or the controller while every broker is dead', () => {
    const tiles = [
      tile('Controller', 0),
      tile('Without writes', 6),
      tile('Under min ISR', notCurrent),
      tile('Broker margin'),
    ]
    expect(failuresOf(seriesOf('total-outage'), tiles)).toBe('')
  })

  it('green on every tile of a healthy cluster', () => {
    const tiles = Object.entries(whenHealthy).map(([title, value]) => tile(title, value))
    expect(failuresOf(seriesOf('healthy-ensemble'), tiles)).toBe('')
  })

  it('no "not known" beside the value of a cluster', () => {
    const counts = ['Quorum', 'Quorum failure margin'].map((title) => ({
      expr: `count(${queryOf(title, 'kafka-ha-quorum.json')})`,
      eval_time,
      exp_samples: [{ labels: '{}', value: 1 }],
    }))
    expect(failuresOf(seriesOf('healthy-ensemble'), counts)).toBe('')
  })

  it('"not known" on every tile of a cluster whose exporter is gone, beside a healthy cluster', () => {
    const gone = seriesOf('healthy-ensemble', { kafka_cluster: 'gone' }).map(({ series, values }) => ({
      series,
      values: values.replace('x8', 'x1 stale'),
    }))
    const unknown = Object.keys(whenHealthy).map((title) => ({
      expr: `count by (kafka_cluster) ((${queryOf(title)}) == ${notKnown})`,
      eval_time,
      exp_samples: [{ labels: '{kafka_cluster="gone"}', value: 1 }],
    }))
    expect(failuresOf([...gone, ...seriesOf('healthy-ensemble', { kafka_cluster: 'shop' })], unknown)).toBe('')
  })

  it.each([
    ['Is Kafka serving?', 'kafka_ha_verdict'],
    ['Quorum', 'kafka_ha_quorum_available'],
    ['Controller', 'kafka_ha_controller_up'],
    ['Brokers down', 'kafka_ha_down_brokers'],
    ['Without writes', 'kafka_ha_unwritable_partitions'],
  ])('nothing on "%s" without %s', (title, family) => {
    expect(failuresOf(without(family), [tile(title)])).toBe('')
  })

  it.each([
    [1, true, 1],
    [1, false, undefined],
    [0, false, 0],
  ])('for a margin of %i, if min ISR is known: %s, the margin %s', (margin, isKnown, shown) => {
    const input = healthyExcept('kafka_ha_broker_failure_margin{guarantee="leader",scope="all"}', margin).filter(
      ({ series }) => isKnown || !series.startsWith('kafka_ha_under_min_isr_partitions'),
    )
    expect(failuresOf(input, [tile('Broker margin', shown)])).toBe('')
  })

  it.each([
    [{ available: 1, failure_margin: 0, serving_voters: 2, configured_voters: 3 }, 23],
    [{ available: 0, failure_margin: -1, serving_voters: 0, configured_voters: 3 }, 0],
    [{ available: 0 }, 0],
    [{ available: 1 }, 133],
  ])('for the quorum %j, beside a healthy view, the digits %i', (values, digits) => {
    const input = Object.entries(values).map(([name, value]) => ({
      series: `kafka_ha_quorum_${name}{kind="zookeeper",instance="b"}`,
      values: `${value}x8`,
    }))
    expect(failuresOf([...input, ...seriesOf('healthy-ensemble')], [tile('Quorum', digits)])).toBe('')
  })

  const twoViews = [
    ...seriesOf('total-outage', { instance: 'cut off' }),
    ...seriesOf('b-leaderless', { instance: 'a' }),
  ]

  it('a value of its own if no topic takes writes', () => {
    expect(failuresOf(seriesOf('c-right-after-the-kill'), [tile('Is Kafka serving?', 10.5)])).toBe('')
  })

  it('the worst view of several exporters, or that of the chosen one', () => {
    const ofA = ({ expr, ...rest }: Expectation): Expectation => ({
      ...rest,
      expr: expr.replaceAll('instance=~".*"', 'instance=~"a"'),
    })
    const tiles = [
      tile('Is Kafka serving?', verdicts.indexOf('no_broker_responds')),
      tile('Brokers down', 3),
      tile('Unavailable', 6),
      tile('Controller', 0),
      ofA(tile('Is Kafka serving?', verdicts.indexOf('partly_down'))),
      ofA(tile('Brokers down', 1)),
      ofA(tile('Controller', 1)),
    ]
    expect(failuresOf(twoViews, tiles)).toBe('')
  })

  it('one row for each broker, with the reason of the worst view', () => {
    const [, reasons = ''] = queriesOf('kafka-ha-overview.json', 'Brokers')
    const exp_samples = ['hung', 'no_route', 'refused'].map((reason, index) => ({
      labels: `{broker="${index + 1}", reason="${reason}"}`,
      value: 3,
    }))
    expect(failuresOf(twoViews, [{ expr: reasons, eval_time, exp_samples }])).toBe('')
  })

  it('the steps of each exporter as a list of its own', () => {
    const resume: Step = ['1', 'resume', 'broker', '1', 'newest_records']
    expect(failuresOf(twoViews, [stepsOf({ 'cut off': [resume], a: [start('broker', '3', 'awaited')] })])).toBe('')
  })
})

describe('the canary’s row', () => {
  const expectation = (title: string, labels: string, value: number): Expectation => ({
    expr: `round(1000 * (${queryOf(title, 'kafka-ha-brokers.json')}))`,
    eval_time: '59m',
    exp_samples: [{ labels, value }],
  })
  const counters = (instance: string, records: string, failures: string): readonly Series[] => [
    { series: `kafka_ha_canary_records_total{broker="1",instance="${instance}"}`, values: records },
    {
      series: `kafka_ha_canary_failures_total{broker="1",reason="no_leader",instance="${instance}"}`,
      values: failures,
    },
  ]

  it('shows the availability that the worst working exporter measured', () => {
    const input = [
      ...counters('right', '0+20x240', '0+1x240'),
      ...counters('lossy', '0+20x240', '0+2x240'),
      ...counters('denied', '0x240', '0x240'),
    ]
    expect(failuresOf(input, [expectation('Canary writes, 30 days', '{}', 900)])).toBe('')
  })

  it('shows the latency of each broker', () => {
    const input = Object.entries({ '0.1': '0x240', '0.2': '0+15x240', '+Inf': '0+15x240' }).map(([le, values]) => ({
      series: `kafka_ha_canary_duration_seconds_bucket{broker="2",step="produce",le="${le}"}`,
      values,
    }))
    expect(failuresOf(input, [expectation('Write latency by broker', '{broker="2"}', 199)])).toBe('')
  })
})

describe('minutes without writes', () => {
  it('are summed across a replaced exporter, and counted once if two exporters saw the outage', () => {
    const family = 'kafka_ha_topic_unwritable_seconds_total'
    // An outage of two minutes while the first exporter ran, and one of a minute while two others did.
    const input = [
      { series: `${family}{topic="orders",instance="a"}`, values: '0x20 15+15x7 120x40 stale' },
      { series: `${family}{topic="orders",instance="b"}`, values: '_x80 0x20 15+15x3 60x60' },
      { series: `${family}{topic="orders",instance="c"}`, values: '_x80 0x20 15+15x3 60x60' },
      { series: `${family}{topic="well",instance="b"}`, values: '_x80 0x80' },
    ]
    const expr = `round(${queryOf('Minutes without writes, by topic', 'kafka-ha-brokers.json')})`
    const exp_samples = [{ labels: '{topic="orders"}', value: 3 }]
    expect(failuresOf(input, [{ expr, eval_time: '40m', exp_samples }])).toBe('')
  })
})

// This happens with Thanos, or with one Prometheus for clusters whose services have the same names.
describe('two clusters whose exporters have the same job and instance', () => {
  const target = { job: 'kafka-ha', instance: 'kafka-ha-exporter:9190' }
  const scrape = (golden: string, up: number, labels: Labels): readonly Series[] => [
    ...seriesOf(golden, { ...target, ...labels }),
    { series: `up{${written({ ...target, ...labels })}}`, values: `${up}x8` },
  ]
  const timeline = queryOf('Exporters', 'kafka-ha-exporter.json')
  const isAnyDown = { expr: queryOf('Exporters'), eval_time, exp_samples: [{ labels: '{}', value: 0 }] }

  it.each(['namespace', 'cluster', 'kafka_cluster', 'region'])('break no query: by %s', (label) => {
    for (const golden of ['b-leaderless', 'kraft-quorum-lost']) {
      const series = ['a', 'b'].flatMap((name) => scrape(golden, 1, { [label]: name }))
      const queries = [...dashboards().keys()].flatMap((file) => queriesOf(file))
      // The result does not matter. The test is that no query fails with a many-to-one join.
      const expectations = queries.map((expr) => ({
        expr: `(count(${expr}) or vector(0)) >= bool 0`,
        eval_time,
        exp_samples: [{ labels: '{}', value: 1 }],
      }))
      expect(failuresOf(series, expectations)).toBe('')
    }
  })

  it.each(['namespace', 'cluster', 'kafka_cluster'])('show which exporter is down: by %s', (label) => {
    const series = [1, 0].flatMap((up) => scrape('healthy-ensemble', up, { [label]: `up ${up}` }))
    const exp_samples = [1, 0].map((value) => ({ labels: `{${label}="up ${value}"}`, value }))
    const expectations = [{ expr: `max by (${label}) (${timeline})`, eval_time, exp_samples }, isAnyDown]
    expect(failuresOf(series, expectations)).toBe('')
  })

  it('show an exporter as down if they differ only in a label that the dashboards do not know', () => {
    const series = [1, 0].flatMap((up) => scrape('healthy-ensemble', up, { region: `up ${up}` }))
    const exp_samples = [{ labels: '{}', value: 0 }]
    expect(failuresOf(series, [{ expr: `sum(${timeline})`, eval_time, exp_samples }, isAnyDown])).toBe('')
  })

  it('need no label from Prometheus if the exporters set kafka_cluster', () => {
    const series = [1, 0].flatMap((up) => {
      const exporterLabels = { ...target, instance: `up ${up}` }
      return [
        ...seriesOf('healthy-ensemble', { ...exporterLabels, kafka_cluster: `up ${up}` }),
        { series: `up{${written(exporterLabels)}}`, values: `${up}x8` },
      ]
    })
    const expectations = [1, 0].map((value) => ({
      expr: `sum(${timeline.replaceAll('kafka_cluster=~".*', `kafka_cluster=~"up ${value}`)})`,
      eval_time,
      exp_samples: [{ labels: '{}', value }],
    }))
    expect(failuresOf(series, [...expectations, isAnyDown])).toBe('')
  })
})

describe('a fleet', () => {
  const file = 'kafka-ha-fleet.json'
  const table = 'Clusters, the worst first'
  const one = (name: string, labels: Labels, values: string): Series => ({
    series: `${name}{${written({ job: 'kafka-ha', ...labels })}}`,
    values,
  })
  const cluster = (kafka_cluster: string, golden: string, instance = 'eu'): readonly Series[] => [
    ...seriesOf(golden, { job: 'kafka-ha', instance, kafka_cluster }),
    one('up', { instance, kafka_cluster }, '1x8'),
  ]
  const ofProcess = ['up', 'kafka_ha_clusters', 'kafka_ha_exporter_build_info'].map((name) =>
    one(name, { instance: 'eu' }, '1x8'),
  )
  /** A healthy cluster whose series end after 30 s. */
  const gone = (name: string, instance: string): readonly Series[] =>
    cluster(name, 'healthy-ensemble', instance).map(({ series, values }) => ({
      series,
      values: values.replace('x8', 'x1 stale'),
    }))
  const input = [
    ...ofProcess,
    ...cluster('shop', 'healthy-ensemble'),
    ...cluster('pay', 'b-leaderless'),
    ...cluster('logs', 'quorum-lost', 'us'),
    ...gone('orphan', 'asia'),
    ...gone('removed', 'eu'),
    one('kafka_ha_cluster_reachable', { instance: 'eu', kafka_cluster: 'starting' }, '1x8'),
    one('kafka_ha_cluster_configured', { instance: 'eu', kafka_cluster: 'unscraped' }, '1x8'),
  ]
  const byCluster = (expr: string, values: Readonly<Record<string, number>>, at = eval_time): Expectation => ({
    expr: `max by (kafka_cluster) (${expr})`,
    eval_time: at,
    exp_samples: Object.entries(values).map(([name, value]) => ({ labels: `{kafka_cluster="${name}"}`, value })),
  })

  it('has a row for each cluster of each process: outages first, then unknown clusters, then those that serve', () => {
    const ranks = { pay: 10, logs: 6, orphan: 3.75, unscraped: 3.75, starting: 3.5, shop: 0 }
    const everyRow = Object.fromEntries(Object.keys(ranks).map((name) => [name, 1]))
    const columns = queriesOf(file, table).map((expr) => byCluster(`count by (kafka_cluster) (${expr})`, everyRow))
    expect(failuresOf(input, [byCluster(queryOf(table, file), ranks), ...columns])).toBe('')
  })

  it("counts each cluster's own alerts", () => {
    const alert = (alertname: string, severity: string, labels: Labels): Series =>
      one('ALERTS', { alertname, severity, alertstate: 'firing', ...labels }, '1x8')
    const series = [
      ...cluster('shop', 'healthy-ensemble'),
      ...cluster('pay', 'b-leaderless'),
      alert('KafkaPartitionsLeaderless', 'critical', { kafka_cluster: 'pay' }),
      ...['1', '2'].map((broker) => alert('KafkaBrokerDown', 'warning', { kafka_cluster: 'pay', broker })),
      alert('KafkaHaConfigReloadFailed', 'warning', { instance: 'eu' }),
    ]
    const [, critical = '', warning = ''] = queriesOf(file, table)
    const expectations = [byCluster(critical, { pay: 1, shop: 0 }), byCluster(warning, { pay: 2, shop: 0 })]
    expect(failuresOf(series, expectations)).toBe('')
  })

  it('has a text for every rank', () => {
    const panel = (dashboards().get(file)?.panels as unknown as readonly Panel[]).find(({ title }) => title === table)
    const ranks = [...JSON.stringify(panel).matchAll(/"([\d.]+)":\{"text":"[A-Z]/g)].map(([, value]) => Number(value))
    expect(new Set(ranks)).toEqual(new Set([...verdicts.keys(), 3.5, 3.75, 10.5]))
  })

  it('counts each cluster once, and counts nothing if no cluster is known', () => {
    const counts = Object.entries({ Clusters: 6, Failing: 2, 'Not known': 3, 'Serving, but impaired': 0, Healthy: 1 })
    const tiles = counts.map(([title, value]) => ({
      expr: queryOf(title, file),
      eval_time,
      exp_samples: [{ labels: '{}', value }],
    }))
    expect(failuresOf(input, tiles)).toBe('')
    expect(
      failuresOf(
        ofProcess,
        tiles.map((tile) => ({ ...tile, exp_samples: [] })),
      ),
    ).toBe('')
  })

  it('shows no number for a cluster whose exporter is gone', () => {
    const numbers = queriesOf(file, table)
      .slice(3)
      .map((expr) => byCluster(`(${expr}) != ${notKnown}`, {}))
    expect(failuresOf(gone('orphan', 'asia'), numbers)).toBe('')
  })

  it('keeps the row of a cluster without an exporter for as long as its alert fires', () => {
    const labels = { alertname: 'KafkaHaNoExporter', alertstate: 'firing', kafka_cluster: 'orphan' }
    const series = [...gone('orphan', 'asia'), one('ALERTS', labels, '1x2000')]
    expect(failuresOf(series, [byCluster(queryOf(table, file), { orphan: 3.75 }, '8h')])).toBe('')
  })

  it('lists a dead process once, and a failed reload', () => {
    const series = [
      one('kafka_ha_exporter_build_info', { instance: 'dead' }, '1 stale'),
      one('up', { instance: 'dead' }, '1 0x8'),
      one('up', { instance: 'dead', kafka_cluster: 'shop' }, '1 0x8'),
      one('up', { instance: 'another program' }, '0x8'),
      one('kafka_ha_config_last_reload_successful', { instance: 'eu' }, '0x8'),
    ]
    const exp_samples = ['dead', 'eu'].map((instance, value) => ({
      labels: `{job="kafka-ha", instance="${instance}"}`,
      value,
    }))
    expect(failuresOf(series, [{ expr: queryOf('Exporters with a problem', file), eval_time, exp_samples }])).toBe('')
  })

  it('has no tile on the overview for its process', () => {
    const tiles = byCluster(`count by (kafka_cluster) (${queryOf('Is Kafka serving?')})`, { shop: 1 })
    expect(failuresOf([...ofProcess, ...cluster('shop', 'healthy-ensemble')], [tiles])).toBe('')
  })
})

describe('the dashboard of groups', () => {
  const [file, table] = ['kafka-ha-groups.json', 'Diagnoses, the worst first']
  const one = (family: string, labels: Labels, value = 1): Series => ({
    series: `kafka_ha_${family}{${written({ instance: 'a', ...labels })}}`,
    values: `${value}x8`,
  })
  const exporter = (instance: string, reachable = 1): readonly Series[] => [
    one('exporter_build_info', { instance }),
    one('cluster_reachable', { instance }, reachable),
  ]
  const stuck = { consumergroup: 'checkout', diagnosis: 'stuck' }
  const fine = (consumergroup: string): Labels => ({ consumergroup, diagnosis: 'keeping_up' })
  const input = [
    ...exporter('a'),
    one('consumergroup_diagnosis', stuck, 4),
    ...['shipping', 'unowned'].map((group) => one('consumergroup_diagnosis', fine(group))),
    ...['checkout', 'shipping', 'unowned'].flatMap((consumergroup) =>
      ['lag_seconds', 'lag_limit_seconds', 'skipped_records_total'].map((family) =>
        one(`consumergroup_${family}`, { consumergroup }),
      ),
    ),
    one('consumergroup_label', { consumergroup: 'checkout', name: 'team', value: 'payments' }),
    one('consumergroup_label', { consumergroup: 'shipping', name: 'team', value: 'logistics' }),
    one('consumergroup_label', { consumergroup: 'unowned', name: 'tier', value: 'payments' }),
  ]

  it.each([
    ['.*', ['checkout', 'shipping', 'unowned']],
    ['payments', ['checkout']],
    ['(payments|logistics)', ['checkout', 'shipping']],
    ['dissolved', []],
  ])('shows for the team %s the groups %j', (team, groups) => {
    const expr = `group by (consumergroup) (${queriesOf(file, table, team).join(' or ')})`
    const exp_samples = groups.map((group) => ({ labels: `{consumergroup="${group}"}`, value: 1 }))
    expect(failuresOf(input, [{ expr, eval_time, exp_samples }])).toBe('')
  })

  it.each([
    ['.*', 3],
    ['payments', 2],
    ['logistics', 0],
    ['unknown', notKnown],
  ])('counts for the team %s %d groups over their limit', (team, value) => {
    const counts = Object.entries({ '': 1, payments: 2, logistics: 0 }).map(([group_team, count]) =>
      one('over_limit_consumergroups', { group_team }, count),
    )
    const [expr = ''] = queriesOf(file, 'Groups over their limit', team)
    const exp_samples = [{ labels: '{}', value }]
    expect(failuresOf([...input, ...counts], [{ expr, eval_time, exp_samples }])).toBe('')
  })

  it('has one diagnosis for each group: the worst of all exporters', () => {
    const unknown = { consumergroup: 'shipping', diagnosis: 'unknown' }
    const others = [
      ...exporter('restarted'),
      one('consumergroup_diagnosis', { instance: 'restarted', ...fine('checkout') }),
      ...exporter('cut off', 0),
      one('consumergroup_diagnosis', { instance: 'cut off', ...unknown }, 2),
    ]
    const exp_samples = [
      { labels: `{${written(stuck)}}`, value: 4 },
      { labels: `{${written(unknown)}}`, value: 2 },
      { labels: `{${written(fine('unowned'))}}`, value: 1 },
    ]
    expect(failuresOf([...input, ...others], [{ expr: queryOf(table, file), eval_time, exp_samples }])).toBe('')
  })
})
