/**
 * Follows when each topic last received a record, from its partitions' high watermarks. Retention does not move those,
 * so the time outlasts the records. Transaction markers move them too, and so count as records.
 */
import { topicsByName, type Offsets, type Topic } from '../../model/facts/topology.ts'
import type { Instant } from '../../model/time/instant.ts'
import type { Observed, View } from '../../model/view.ts'
import { isUnwritable, type PartitionHealth } from '../../engine/subjects/partitions/health.ts'

/** The time between two readings counts as watched up to this length. */
const maxWatchedGapMs = 60_000
/**
 * A record is dated by the reading that first shows it, if the reading before is at most this old. That covers a
 * restart with a state file that is 5 minutes old. After a longer gap, the record's time is unknown.
 */
const maxDatingGapMs = 600_000

/** One row for each topic. NaN is unknown. */
export interface TopicActivity {
  readonly topics: readonly Pick<Topic, 'name' | 'id'>[]
  /** The sum of the high watermarks at the last complete reading, and the time of that reading (`mono` ms). */
  readonly ends: Float64Array
  readonly readAt: Float64Array
  /** 1 if the last poll read all partitions of the topic. The other columns are current only then. */
  readonly isRead: Uint8Array
  /** Unix ms. */
  readonly lastRecordAt: Float64Array
  /** For how long the topic was watched, and took writes, since its last record. */
  readonly silentMs: Float64Array
}

export function emptyActivity(topics: TopicActivity['topics']): TopicActivity {
  const unknown = (): Float64Array => new Float64Array(topics.length).fill(Number.NaN)
  const [isRead, silentMs] = [new Uint8Array(topics.length), new Float64Array(topics.length)]
  return { topics, ends: unknown(), readAt: unknown(), isRead, lastRecordAt: unknown(), silentMs }
}

/** Call with each poll of the offsets. `timestamps` date the records from before the exporter's first reading. */
export function nextActivity(
  before: TopicActivity | undefined,
  { value: offsets, at }: Observed<Offsets>,
  timestamps: View['timestamps'],
  health: PartitionHealth | undefined,
  now: Instant,
): TopicActivity {
  const { topics } = offsets.layout
  // A broker that has just started can list no topics, which does not show that they were deleted.
  if (topics.length === 0 && before !== undefined) return { ...before, isRead: new Uint8Array(before.topics.length) }
  const next = copyFor(topics, before)
  const { ends, readAt, isRead, lastRecordAt, silentMs } = next
  for (let t = 0; t < topics.length; t++) {
    const topic = topics[t]
    if (topic === undefined) continue
    const end = endOf(offsets, topic)
    const last = ends[t] ?? Number.NaN
    const gapMs = at.mono - (readAt[t] ?? Number.NaN)
    const wasRead = isRead[t] === 1
    isRead[t] = Number(!Number.isNaN(end))
    if (Number.isNaN(end)) continue
    if (end > last) lastRecordAt[t] = gapMs <= maxDatingGapMs ? now.wall : Number.NaN
    // A lower end follows a truncation, which may hide new records. So it is no silence either.
    if (end !== last) silentMs[t] = 0
    else if (wasRead && gapMs <= maxWatchedGapMs && !hasOutage(health, offsets, topic))
      silentMs[t] = (silentMs[t] ?? 0) + gapMs
    if (Number.isNaN(lastRecordAt[t]) && end === last)
      lastRecordAt[t] = Math.min(now.wall, timestamps?.value.newest.get(topic.name) ?? Number.NaN)
    ends[t] = end
    readAt[t] = at.mono
  }
  return next
}

/** The offsets do not show an outage: a partition without a leader is not polled, and keeps its last reading. */
function hasOutage(health: PartitionHealth | undefined, { layout }: Offsets, ofOffsets: Topic): boolean {
  if (health === undefined) return false
  // The layouts are nearly always the same, and a lookup for each topic would be a third of a poll's cost.
  const topic = health.layout === layout ? ofOffsets : topicsByName(health.layout).get(ofOffsets.name)
  if (topic === undefined) return false
  for (let row = topic.first; row < topic.first + topic.count; row++) if (isUnwritable(health, row)) return true
  return false
}

/** The sum of the topic's high watermarks. NaN unless each leader has reported its own. */
function endOf({ latest, answeredBy }: Offsets, { first, count }: Topic): number {
  let sum = count === 0 ? Number.NaN : 0
  for (let row = first; row < first + count; row++) sum += (answeredBy[row] ?? -1) < 0 ? Number.NaN : (latest[row] ?? 0)
  return sum
}

const columns = ['ends', 'readAt', 'isRead', 'lastRecordAt', 'silentMs'] as const

/** A copy with the rows of these topics. A topic that is new, or was created again, starts as unknown. */
function copyFor(topics: TopicActivity['topics'], before: TopicActivity | undefined): TopicActivity {
  const copy = emptyActivity(topics)
  if (before === undefined) return copy
  if (before.topics === topics) {
    for (const column of columns) copy[column].set(before[column])
    return copy
  }
  const rows = new Map(before.topics.map(({ name }, row) => [name, row]))
  topics.forEach(({ name, id }, t) => {
    const row = rows.get(name)
    if (row === undefined || (id !== undefined && (before.topics[row]?.id ?? id) !== id)) return
    for (const column of columns) copy[column][t] = before[column][row] ?? Number.NaN
  })
  return copy
}
