/** Families for what grows without a known limit: replicas that are not compacted, and producer ids. */
import { compactionStops, subjectOf } from '../../engine/tracking/faults/compaction.ts'
import { producerIdRate } from '../../engine/tracking/faults/producer-ids.ts'
import { aggregation, gauge, scalarGauge, type Family } from './family.ts'
import { labelText } from './label-text.ts'

export const growthFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_compaction_stopped',
    `1 for a replica that is no longer compacted. reason: uncleanable or thread_died (from the logs), or oversized (from the sizes). Unknown labels are empty. ${aggregation.max}`,
    ['topic', 'partition', 'broker', 'reason'],
    (state) => {
      // Two stops whose brokers are not known can have the same labels.
      const texts = new Set(
        compactionStops(state).map((stop) => labelText({ ...subjectOf(stop), reason: stop.reason })),
      )
      return [...texts].map((labels) => ({ labels, value: 1 }))
    },
  ),
  scalarGauge(
    'kafka_ha_producer_ids_per_second',
    `New producer ids a second over the last 3 to 9 minutes, counted in blocks of 1,000. Needs ZooKeeper, or logs that have shown a block. ${aggregation.max}`,
    (state) => {
      const rate = producerIdRate(state)
      return rate && Math.round(rate * 10) / 10
    },
  ),
]
