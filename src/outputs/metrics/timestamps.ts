/** Families for the times of each topic's records. */
import type { RecordEnd } from '../../model/facts/timestamps.ts'
import { aggregation, gauge, perKey, type Family } from './family.ts'

const recordTime = (end: RecordEnd, help: string): Family =>
  gauge(
    `kafka_ha_topic_${end}_record_timestamp_seconds`,
    `With --topic.record-times: ${help}. Absent for an empty topic. ${aggregation.max}`,
    ['topic'],
    ({ view }) => perKey('topic', view.timestamps?.value[end] ?? [], (ms) => ms / 1_000),
  )

export const timestampFamilies: readonly Family[] = [
  recordTime('oldest', 'the earliest timestamp among the first records of the partitions'),
  recordTime('newest', 'the largest timestamp of any record (Kafka 3.0 and newer)'),
]
