/** The dashboard row for the canary: whether writes succeed, how long they take, and their share over a month. */
import type { Row } from './frame.ts'
import { graph, states, verdict, type AnyPanel } from './panels.ts'
import { increaseOf, maxOf, minOf, over, select } from './queries.ts'

const emptyText = 'No canary data'
const tile = { width: 6, height: 4, emptyText }
const third = { width: 8, height: 8, emptyText }

export function canaryRow(): Row {
  return {
    title: 'Do writes succeed? (needs --canary.topic)',
    isCollapsed: true,
    panels: [
      availability(),
      writes(),
      uncovered(),
      latency('produce', 'Write latency by broker', 'until the leader acknowledges an acks=all write'),
      latency('consume', 'Read latency by broker', 'that the canary needs to read its record back'),
      failures(),
    ],
  }
}

function availability(): AnyPanel {
  const all = (counter: string): string =>
    `sum without (broker, reason) (increase(${select(counter)}[$__rate_interval]))`
  // Exporters are aggregated at each step, so that a replaced exporter does not change the result.
  const failed = over(
    'max',
    [],
    `${all('kafka_ha_canary_failures_total')}\n/ (${all('kafka_ha_canary_records_total')} > 0)`,
  )
  return verdict(
    {
      ...tile,
      title: 'Canary writes, 30 days',
      description:
        'The share of canary writes that were acknowledged and read back. It is not the availability of other topics. Time without a working canary, or beyond the retention of Prometheus, is not counted.',
      queries: [[`1 - avg_over_time(${failed}[$__range:$__rate_interval])`, '']],
    },
    { unit: 'percentunit', decimals: 3 },
  ).timeFrom('30d')
}

function writes(): AnyPanel {
  return states(
    {
      width: 18,
      height: 8,
      emptyText,
      title: 'Canary writes by leader',
      description: 'Whether the last write through each broker was acknowledged and read back. A gap means unknown.',
      queries: [[minOf('kafka_ha_canary_up', 'broker'), 'broker {{broker}}']],
    },
    { '1': ['verified', 'green'], '0': ['FAILED', 'red'] },
  )
}

function uncovered(): AnyPanel {
  return verdict(
    {
      ...tile,
      title: 'Brokers not covered',
      description: "Brokers that lead no partition of the canary's topic. Writes through them are not verified.",
      queries: [[maxOf('kafka_ha_canary_uncovered_brokers'), '']],
    },
    {
      colours: [
        ['green', 0],
        ['orange', 1],
      ],
    },
  )
}

function latency(step: 'produce' | 'consume', title: string, what: string): AnyPanel {
  const buckets = `increase(${select('kafka_ha_canary_duration_seconds_bucket', `step="${step}"`)}[$__rate_interval])`
  return graph(
    {
      ...third,
      title,
      description: `The 99th percentile of the time ${what}, as seen by the slowest exporter.`,
      queries: [[over('max', ['broker'], `histogram_quantile(0.99, ${buckets})`), 'broker {{broker}}']],
    },
    { unit: 's' },
  )
}

function failures(): AnyPanel {
  const byReason = increaseOf('kafka_ha_canary_failures_total', 'broker', 'reason')
  return graph(
    {
      ...third,
      title: 'Failed canary writes',
      description: 'Failed writes by leader and reason, as seen by the exporter with the most failures.',
      emptyText: 'No failure is known',
      queries: [[`${byReason} > 0`, 'broker {{broker}} {{reason}}']],
    },
    { bars: true },
  )
}
