/** Prometheus' alerts for groups with an entry in `group.limits`. Samples and evaluations are a minute apart. */
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { promtoolTest } from '../../support/promtool.ts'
import { printedRules, rulesFor, type Rule } from './rules.ts'

type Series = Readonly<Record<string, string>>

/** `firing` has, by minute, the labels of each alert besides its name, job, group and component. */
function expectAlerts(
  name: string,
  series: Series,
  firing: Readonly<Record<number, readonly string[]>>,
  ...flags: string[]
): void {
  const { groups } = parse(printedRules(...flags), { maxAliasCount: -1 }) as {
    groups: readonly { rules: readonly Rule[] }[]
  }
  const common = `alertname="${name}",alertstate="firing",component="kafka",consumergroup="g",job="k"`
  const test = {
    interval: '1m',
    input_series: Object.entries(series).map(([text, values]) => ({ series: text.replace('{', '{job="k",'), values })),
    promql_expr_test: Object.entries(firing).map(([minute, alerts]) => ({
      expr: `ALERTS{alertname="${name}",alertstate="firing"}`,
      eval_time: `${minute}m`,
      exp_samples: alerts.map((labels) => ({ labels: `ALERTS{${common},${labels}}`, value: 1 })),
    })),
  }
  const rules = rulesFor(
    test,
    groups.flatMap(({ rules }) => rules),
  )
  expect(promtoolTest({ evaluation_interval: '1m', tests: [test] }, rules).text).toContain('SUCCESS')
}

const [warning, critical] = ['severity="warning"', 'severity="critical"']
const pay = `team="pay",${critical}`

/**
 * One exporter's series about an alert. In `states`, 0 is inactive, 1 pending and 2 firing. `routing` has the entry's labels.
 */
function decided(name: string, pod: string, states: string, routing = '', topic = ''): Series {
  const target = `instance="${pod}",pod="${pod}",service="s"`
  const alert = `${target},alertname="${name}",consumergroup="g",topic="${topic}",routing_id="${routing.replaceAll('"', '')}"`
  const firing = states.replaceAll(/(?<!\S)[12]/g, (state) => (state === '2' ? '1' : '0'))
  return {
    [`kafka_ha_alert_state{${alert},agreement="any"}`]: states,
    [`kafka_ha_alert_firing{${alert},${routing}}`]: firing,
  }
}

describe.each(['KafkaConsumerGroupBehind', 'KafkaRecordsLost', 'KafkaRecordsAboutToBeLost'])('%s', (name) => {
  it('is one alert without the labels of its two exporters', () => {
    const series = { ...decided(name, 'a', '1 2x3 0x3'), ...decided(name, 'b', '1 2x3 0x3') }
    expectAlerts(name, series, { 0: [], 1: [warning], 5: [] })
  })

  it("keeps the entry's labels with two exporters, with none for 5 minutes, and with a new pod", () => {
    const series = {
      ...decided(name, 'a', '2x3 stale', pay),
      ...decided(name, 'b', '_ 2x7 stale', pay),
      ...decided(name, 'c', '_x12 2x4 0x3', pay),
    }
    expectAlerts(name, series, { 0: [pay], 2: [pay], 8: [pay], 11: [pay], 16: [pay], 17: [] })
  })

  it('fires if one exporter still waits or has resolved it, and resolves 2 minutes after the firing one is gone', () => {
    const series = { ...decided(name, 'a', '2x5 stale', pay), ...decided(name, 'b', '1x2 0x9', pay) }
    expectAlerts(name, series, { 1: [pay], 4: [pay], 6: [pay], 8: [] })
  })

  it('takes the settings of the rules as defaults, also if they make two alerts equal', () => {
    const series = Object.assign(
      {},
      ...['', critical, 'team="pay"'].map((routing) => decided(name, 'a', '2x3', routing)),
    ) as Series
    const firing = ['$1', 'pay'].map((team) => `team="${team}",${critical},service="s"`)
    const flags = ['--labels=team=$1', `--severity=${name}=critical`, '--cluster-labels=job,service']
    expectAlerts(name, series, { 2: firing }, ...flags)
  })
})

it.each(['KafkaCommitsBeyondEnd', 'KafkaPartitionNeverCommitted'])('%s fires and resolves for each topic', (name) => {
  const series = {
    ...decided(name, 'a', '2x9 0x15', 'team="pay"', 't'),
    ...decided(name, 'a', '1x4 2x15 0x5', 'team="pay"', 'u'),
  }
  const alerts = (...topics: string[]) => topics.map((topic) => `${warning},team="pay",topic="${topic}"`)
  expectAlerts(name, series, { 1: alerts('t'), 7: alerts('t', 'u'), 12: alerts('u'), 25: [] }, '--labels=team=kafka')
})
