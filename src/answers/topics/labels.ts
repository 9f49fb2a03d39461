/** The short words for a topic's values, which the pages and `status --topic` share. `status` loads no engine for them. */
import { atLeastText, bytesText, count, durationText, thousands } from '../../model/text/text.ts'
import type { Answer, PartitionState, TopicStatus } from './topic-json.ts'

export const stateLabels: Readonly<Record<PartitionState, string>> = {
  leaderless: 'no leader',
  unreachable_leader: 'leader unreachable',
  under_min_isr: 'under min ISR',
  stalled: 'writes stalled',
  never_writable: 'min ISR too high',
  unknown: 'not known',
  under_replicated: 'under-replicated',
  ok: 'healthy',
}

export const answerLabels: Readonly<Record<Answer, string>> = {
  yes: 'yes',
  partly: 'partly',
  no: 'no',
  unknown: 'not known',
}

/** Records per second: `0.25`, `12,300`. A rate above zero is never shown as 0. */
export function rateText(perSecond: number): string {
  return perSecond >= 10 ? thousands(Math.round(perSecond)) : String(Number(perSecond.toPrecision(2)))
}

/** What is known of the topic's shape and traffic: `6 partitions`, `replication factor 3`, ... */
export function factTexts(topic: TopicStatus): readonly string[] {
  const { partitionCount, replicationFactor, minIsr, recordsPerSecond, sizeBytes } = topic
  return [
    count(partitionCount, 'partition'),
    `replication factor ${replicationFactor ?? 'not known'}`,
    `min ISR ${minIsr ?? 'not known'}`,
    recordsPerSecond === undefined ? 'rate not known' : `${rateText(recordsPerSecond)} records/s`,
    lastRecordText(topic),
    sizeBytes === undefined ? 'size not known' : `${bytesText(sizeBytes)} on all replicas`,
  ]
}

function lastRecordText({ lastRecordAt, silenceSeconds = 0, maxSilenceSeconds, isSilentTooLong }: TopicStatus): string {
  const undated = silenceSeconds < 60 ? 'last record not known' : `no record for ${atLeastText(silenceSeconds)}`
  const last = lastRecordAt === undefined ? undated : `last record ${lastRecordAt.slice(0, 19).replace('T', ' ')} UTC`
  if (maxSilenceSeconds === undefined) return last
  const limit = durationText(maxSilenceSeconds)
  return `${last} (${isSilentTooLong === true ? `silent beyond its limit of ${limit}` : `limit: ${limit} without a record`})`
}
