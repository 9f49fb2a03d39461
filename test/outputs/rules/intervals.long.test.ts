/**
 * The alerts that fire must not depend on the scrape and evaluation intervals. This simulates 50 minutes of one cluster per alert. Each cluster
 * has its alert's fault twice: first for 25 s, like a normal failover, and later for 21 minutes.
 */
import { describe, expect, it } from 'vitest'
import { alertNames, alertRules, type AlertName } from '../../../src/engine/tracking/faults/alerts.ts'
import { promtoolTest } from '../../support/promtool.ts'
import { ruleFile, rules, rulesFor, rulesIn } from './rules.ts'

const intervals = [5, 15, 30, 60]
const evaluations = [15, 60]

const minute = 60
const end = 50 * minute
const repaired = 37 * minute
const faults = [
  { from: 5 * minute, to: 5 * minute + 25 },
  { from: 16 * minute, to: repaired },
]
/** Two scrapes time out: one while the clusters are healthy, and one while every alert fires. */
const missed = [10 * minute, 35 * minute]

interface Moment {
  /** Seconds for which the current fault has lasted; 0 without a fault. */
  readonly faultSeconds: number
  readonly second: number
}
/** Undefined means that the exporter does not have the series. */
type Value = (moment: Moment) => number | undefined

const level =
  (healthy: number | undefined, faulty: number | undefined): Value =>
  ({ faultSeconds }) =>
    faultSeconds > 0 ? faulty : healthy
const always = (value: number): Value => level(value, value)
/** The exporter's decision. It waits for 30 s at least, as it does for the faults that a failover causes. */
const decision = (name: AlertName): Readonly<Record<string, Value>> => {
  const { agreement, forMs } = alertRules[name]
  const isDue = ({ faultSeconds }: Moment): number => Number(faultSeconds > Math.max(30, forMs / 1_000))
  return {
    [`kafka_ha_alert_state{alertname="${name}",agreement="${agreement}"}`]: (moment) =>
      Number(moment.faultSeconds > 0) + isDue(moment),
    [`kafka_ha_alert_firing{alertname="${name}"}`]: isDue,
  }
}

/** The series of each alert's cluster. Unless overridden, the cluster has an exporter `a` that is up and reaches Kafka. */
const faultSeries: Readonly<Record<string, Readonly<Record<string, Value>>>> = {
  ...Object.fromEntries(alertNames.map((name) => [name, decision(name)])),
  KafkaHaNoDecisions: { kafka_ha_alert_firing_series: level(1, undefined) },
  KafkaHaSourceStale: {
    // The exporter's clock is an hour ahead of Prometheus'.
    'kafka_ha_source_last_success_timestamp_seconds{source="liveness"}': ({ second }) => 3_600 + second,
    'kafka_ha_source_last_success_timestamp_seconds{source="sessions"}': ({ second, faultSeconds }) =>
      3_600 + second - faultSeconds,
    'kafka_ha_source_max_age_seconds{source="liveness"}': always(5),
    'kafka_ha_source_max_age_seconds{source="sessions"}': always(15),
  },
  KafkaHaLogNotRead: { 'kafka_ha_log_file_up{file="/server.log"}': level(1, 0) },
  KafkaHaLogsBehind: { 'kafka_ha_log_file_lag_bytes{file="/server.log"}': level(0, 20e6) },
  KafkaHaStateFileUnusable: { kafka_ha_state_file_up: level(1, 0) },
  KafkaHaConfigReloadFailed: { kafka_ha_config_last_reload_successful: level(1, 0) },
  KafkaHaClustersMixed: {
    'kafka_ha_cluster_info{cluster_id="x"}': always(1),
    'kafka_ha_cluster_info{cluster_id="y"}': level(undefined, 1),
  },
  KafkaHaExporterDown: {
    'up{instance="b"}': level(1, 0),
    'kafka_ha_cluster_reachable{instance="b"}': level(1, undefined),
    'kafka_ha_alert_firing_series{instance="b"}': level(1, undefined),
  },
  KafkaHaNoExporter: { up: level(1, undefined), kafka_ha_cluster_reachable: level(1, undefined) },
}
/** Tested in alerts/tests instead: these alerts need hours of history. */
const elsewhere = ['KafkaHaNeverScraped', 'KafkaHaGroupHistoryLost']

/** The scrape times. The scrape after the one that sees a fault begin is 10 s late, as a worst case. */
function scrapesEvery(interval: number): ReadonlySet<number> {
  const scrapes = new Set<number>()
  for (let due = 0; due <= end; due += interval) {
    const isLate = interval > 5 && faults.some(({ from }) => due - interval === from)
    scrapes.add(isLate ? due + 10 : due)
  }
  return scrapes
}

/** A series in promtool's notation, with one value every 5 s. */
function valuesOf(value: Value, scrapes: ReadonlySet<number>, isUp: boolean): string {
  const values: string[] = []
  let isThere = false
  for (let second = 0; second <= end; second += 5) {
    const fault = faults.find(({ from, to }) => from <= second && second < to)
    const exported = value({
      second,
      faultSeconds: fault === undefined ? 0 : second - fault.from + 5,
    })
    const seen = missed.includes(second) && exported !== undefined ? (isUp ? 0 : undefined) : exported
    if (!scrapes.has(second)) values.push('_')
    else values.push(seen === undefined ? (isThere ? 'stale' : '_') : String(seen))
    if (scrapes.has(second)) isThere = seen !== undefined
  }
  return values.join(' ')
}

function seriesOf(alert: string, scrapes: ReadonlySet<number>): readonly { series: string; values: string }[] {
  const ofAlert = faultSeries[alert] ?? {}
  const usual = { up: always(1), kafka_ha_cluster_reachable: always(1), kafka_ha_alert_firing_series: always(1) }
  return Object.entries({ ...usual, ...ofAlert }).map(([series, value]) => {
    const [name = '', labels = ''] = series.replace('}', '').split('{')
    const instance = labels.includes('instance=') ? [] : ['instance="a"']
    const all = [labels, 'job="kafka"', `cluster="${alert}"`, ...instance].filter((label) => label !== '')
    const values = valuesOf(value, scrapes, name === 'up')
    return { series: `${name}{${all.join(',')}}`, values }
  })
}

function firingAt(time: number, severity: string, alerts: readonly string[]) {
  return {
    expr: `count by (alertname, cluster) (ALERTS{alertstate="firing",severity=~"${severity}"})`,
    eval_time: `${time}s`,
    exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}",cluster="${alert}"}`, value: 1 })),
  }
}

const alerts = Object.keys(faultSeries)
const critical = alerts.filter((name) =>
  rules.some(({ alert, labels }) => alert === name && labels['severity'] === 'critical'),
)

describe('the rules at any interval', () => {
  it('have a simulated fault for each alert', () => {
    expect([...alerts, ...elsewhere].sort()).toEqual(rules.map(({ alert }) => alert).sort())
  })

  const cases = intervals.flatMap((interval) => evaluations.map((evaluation) => [interval, evaluation] as const))
  it.each(cases)(
    'scraped every %i s, evaluated every %i s: silent for a failover and a missed scrape, each fires, all resolve',
    (interval, evaluation) => {
      const scrapes = scrapesEvery(interval)
      const test = {
        interval: '5s',
        input_series: alerts.flatMap((alert) => seriesOf(alert, scrapes)),
        promql_expr_test: [
          {
            expr: 'count by (alertname, cluster) (count_over_time(ALERTS{alertstate="firing"}[16m]))',
            eval_time: '16m',
            exp_samples: [],
          },
          firingAt(21 * minute, 'critical', critical),
          firingAt(34 * minute, '.+', alerts),
          firingAt(36 * minute, '.+', alerts),
          // Critical alerts resolve within two scrapes of the repair.
          firingAt(repaired + 2 * interval + evaluation, 'critical', []),
          firingAt(end, '.+', []),
        ],
      }
      const content = { evaluation_interval: `${evaluation}s`, tests: [test] }
      const { isOk, text } = promtoolTest(content, rulesFor(test, rulesIn(ruleFile)))
      expect(text).toContain('SUCCESS')
      expect(isOk).toBe(true)
    },
  )
})
