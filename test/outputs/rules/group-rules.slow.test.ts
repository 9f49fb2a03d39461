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
  const { groups } = parse(printedRules(...flags)) as { groups: readonly { rules: readonly Rule[] }[] }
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

/** The rules do not know the target label `zone`. */
const at = (pod: string): string => `instance="${pod}",pod="${pod}",service="s",zone="${pod}",consumergroup="g"`
const [warning, critical] = ['severity="warning"', 'severity="critical"']
const pay = `team="pay",${critical}`
const inUse = (values: string): Series => ({ [`kafka_ha_consumergroup_in_use{${at('old')}}`]: values })

describe('promtool', () => {
  for (const name of ['KafkaConsumerGroupBehind', 'KafkaRecordsLost', 'KafkaRecordsAboutToBeLost']) {
    const of = (pod: string, routing: string) =>
      `${at(pod)},alertname="${name}",routing_id="${routing.replaceAll('"', '')}"`
    const labelled = (pod: string, values: string, routing: string): Series =>
      routing === '' ? {} : { [`kafka_ha_alert_labels{${of(pod, routing)},${routing}}`]: values }
    const decided = (pod: string, values: string, routing = ''): Series => ({
      [`kafka_ha_alert_state{${of(pod, routing)},agreement="any"}`]: values,
      ...labelled(pod, values.replaceAll('2x', '1x').replace(/ 0x.*/, ' stale'), routing),
    })
    const deferred = (reason: string): Series => ({
      [`kafka_ha_alert_deferred_wait_seconds{${of('a', pay)},agreement="any",reason="${reason}"}`]: '_x30 300x20 stale',
      ...labelled('a', '_x30 1x20 stale', pay),
      [`kafka_ha_alert_all_checked{alertname="${name}"}`]: '1x99',
    })
    const ofPay = [`${pay},zone="a"`]

    it(`${name} has no target labels without an entry`, () => {
      expectAlerts(name, { ...decided('a', '1 2x3 0x3'), ...decided('b', '1 2x3 0x3') }, { 0: [], 1: [warning], 5: [] })
    })

    it(`${name} stays one alert with two exporters, with none, and with a new pod`, () => {
      const series = {
        ...decided('a', '2x3 stale', pay),
        ...decided('b', '_ 2x7 stale', pay),
        ...decided('c', '_x20 1x4 2x4 0x3', pay),
      }
      expectAlerts(name, series, { 0: ofPay, 2: ofPay, 8: ofPay, 18: ofPay, 22: ofPay, 28: ofPay, 30: [] })
    })

    it(`${name} takes the settings of the rules as defaults, also if they make two alerts equal`, () => {
      const series = { ...decided('a', '2x3'), ...decided('a', '2x3', critical), ...decided('a', '2x3', 'team="pay"') }
      const firing = ['$1', 'pay'].map((team) => `team="${team}",${critical},service="s",zone="a"`)
      expectAlerts(
        name,
        series,
        { 2: firing },
        '--labels=team=$1',
        `--severity=${name}=critical`,
        '--cluster-labels=job,service,zone',
      )
    })

    it(`a deferred ${name} fires after its wait, unless the group is abandoned or retired`, () => {
      const firing = { 34: [], 35: ofPay, 50: ofPay, 54: [] }
      expectAlerts(name, { ...deferred('unused'), ...inUse('1x20 stale') }, firing)
      for (const retired of ['1x20 0x70', '1x20 0x3 stale'])
        expectAlerts(name, { ...deferred('unused'), ...inUse(retired) }, { 45: [] })
      expectAlerts(name, deferred('too_many'), firing)
      expectAlerts(name, deferred('unused'), { 45: [] })
    })
  }

  for (const name of ['KafkaCommitsBeyondEnd', 'KafkaPartitionNeverCommitted']) {
    const of = (topic: string) => `${at('a')},alertname="${name}",topic="${topic}",routing_id="1"`
    const state = (topic: string) => `kafka_ha_alert_state{${of(topic)},agreement="any"}`
    const deferred = (topic: string, reason: string) =>
      `kafka_ha_alert_deferred_wait_seconds{${of(topic)},agreement="any",reason="${reason}"}`
    const common = {
      ...inUse('1x60'),
      ...Object.fromEntries(['t', 'u'].map((topic) => [`kafka_ha_alert_labels{${of(topic)},team="pay"}`, '1x60'])),
      [`kafka_ha_alert_all_checked{alertname="${name}"}`]: '1x60',
    }
    const alerts = (...topics: string[]) => topics.map((topic) => `${warning},team="pay",zone="a",topic="${topic}"`)

    it(`${name} fires and resolves for each topic, whether decided or deferred`, () => {
      const series = { ...common, [state('t')]: '2x9 0x5', [deferred('u', 'too_many')]: '300x20 stale' }
      expectAlerts(
        name,
        series,
        { 1: alerts('t'), 7: alerts('t', 'u'), 12: alerts('u'), 25: [] },
        '--labels=team=kafka',
      )
    })

    it(`an unconfirmed ${name} keeps firing, but does not begin`, () => {
      const series = {
        ...common,
        [state('t')]: '2x3 stale',
        [deferred('t', 'unconfirmed')]: '_x4 300x30 stale',
        [deferred('u', 'unconfirmed')]: '300x60',
      }
      expectAlerts(name, series, { 30: alerts('t'), 40: [] })
    })
  }
})
