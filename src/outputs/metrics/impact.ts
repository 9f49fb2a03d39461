/** Families for the cumulative impact of outages since the exporter started. */
import type { State } from '../../engine/store.ts'
import { unwritableSecondsOf } from '../../engine/tracking/ledger/ledger.ts'
import { aggregation, columnGauge, histogram, scalarGauge, type Family } from './family.ts'
import type { TopicLabels } from './labels.ts'

/**
 * The caveat in the help texts. It is needed because a counter cannot decrease when a suspected failure turns out to be
 * false.
 */
const asObserved = 'As this exporter saw it, so a fault in its own connections counts too.'

export function impactFamilies(labels: TopicLabels): readonly Family[] {
  const total = (name: string, help: string, value: (ledger: State['ledger']) => number): Family => {
    return {
      ...scalarGauge(name, `${help} ${asObserved} ${aggregation.min}`, ({ ledger }) => value(ledger)),
      type: 'counter',
    }
  }
  const ofTopics = columnGauge(
    'kafka_ha_topic_unwritable_seconds_total',
    `Seconds in which at least one partition of the topic accepted no acks=all writes. ${asObserved} ${aggregation.min}`,
    ['topic'],
    ({ judgement, ledger }) => {
      const layout = judgement.health?.layout
      const value = (t: number): number => unwritableSecondsOf(ledger, layout?.topics[t]?.name ?? '')
      return layout && { labels: labels.of(layout).topics, value }
    },
  )
  return [
    total(
      'kafka_ha_unavailable_partition_seconds_total',
      'Partition-seconds without a responding leader.',
      ({ partitionSeconds }) => partitionSeconds.unavailable,
    ),
    total(
      'kafka_ha_unwritable_partition_seconds_total',
      'Partition-seconds without acks=all writes: no responding leader, under min ISR, waiting for an in-sync replica, or a leader that does not write.',
      ({ partitionSeconds }) => partitionSeconds.unwritable,
    ),
    { ...ofTopics, type: 'counter' },
    histogram(
      'kafka_ha_partition_unavailable_seconds',
      `Duration of each period in which a partition had no responding leader, recorded when the period ends. ${aggregation.min}`,
      [],
      ({ ledger }) => [['', ledger.unavailableFor]],
    ),
    total(
      'kafka_ha_unwritten_records_total',
      "Experimental estimate: records that clients did not write during outages, from each topic's steady write rate before and after. Updated at least a minute after the outage.",
      ({ unwritten }) => unwritten.records,
    ),
  ]
}
