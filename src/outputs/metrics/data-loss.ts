/** Families for truncated records and unclean elections. The topic filter never hides a topic that has lost records. */
import { dataLossNoteMs, eventsWithin, type DataLoss, type TopicEvent } from '../../model/records/data-loss.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import type { Layout } from '../../model/facts/topology.ts'
import { aggregation, bounded, columnGauge, firstOf, maxSeries, series } from './family.ts'
import type { Bounded, Family } from './family.ts'
import { labelText } from './label-text.ts'
import { LabelColumn } from './labels.ts'

/**
 * Counts truncated records by topic. Each topic that passes the filter starts at 0, so that `increase()` sees its first
 * data loss.
 */
export function truncatedRecords(wantsTopic: (topic: string) => boolean): Family {
  const family = columnGauge(
    'kafka_ha_truncated_records_total',
    `Committed records that Kafka lost by truncating a log below a high watermark that this exporter had seen. Excludes retention. ${aggregation.max}`,
    ['topic'],
    ({ judgement, sources }) => {
      const layout = judgement.partitions?.layout
      // Export nothing if the `offsets` or `epochs` source is disabled. Truncations are not detected then, so 0 would
      // falsely claim that there were none.
      if (layout === undefined || !sources.has('offsets') || !sources.has('epochs')) return undefined
      const totals = judgement.dataLoss.truncatedRecords
      return {
        labels: labelsOf(layout, totals, wantsTopic),
        value: (index) => totals.get(layout.topics[index]?.name ?? '') ?? 0,
      }
    },
  )
  return { ...family, type: 'counter' }
}

const labelsOf = memoize(
  ({ topics }: Layout, totals: DataLoss['truncatedRecords'], wantsTopic: (topic: string) => boolean) =>
    new LabelColumn(topics.length, (index) => {
      const topic = topics[index]?.name ?? ''
      return totals.has(topic) || wantsTopic(topic) ? labelText({ topic }) : undefined
    }),
)

/**
 * The times of the last data loss events. The alerts use these instead of the counters for two reasons: a timestamp
 * needs no earlier sample, and the state file preserves it across restarts.
 */
export const dataLossTimestamps: readonly Bounded[] = [
  lastEvent(
    'kafka_ha_last_truncation_timestamp_seconds',
    'Unix time at which this exporter last detected a loss of committed records in the topic',
    ({ truncations }) => truncations,
  ),
  lastEvent(
    'kafka_ha_last_unclean_election_timestamp_seconds',
    'Unix time at which this exporter last saw an unclean leader election in the topic',
    ({ uncleanElections }) => uncleanElections,
  ),
]

function lastEvent(name: string, help: string, eventsOf: (loss: DataLoss) => readonly TopicEvent<unknown>[]): Bounded {
  return bounded(
    name,
    `${help}. Kept for a day (newest ${maxSeries}). ${aggregation.max}`,
    ['topic'],
    ({ judgement, at }) => {
      const events = eventsWithin(eventsOf(judgement.dataLoss), dataLossNoteMs, at.wall)
      const lastByTopic = new Map(events.map((event) => [event.topic, event.at]))
      const newestFirst = [...lastByTopic].sort(([, a], [, b]) => b - a)
      return firstOf(newestFirst, ([topic, time]) => series({ topic }, time / 1_000))
    },
  )
}
