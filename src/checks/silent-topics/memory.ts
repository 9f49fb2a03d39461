/** Remembers each topic's last record and its silence, also across restarts. */
import * as z from 'zod'
import { emptyActivity, type TopicActivity, nextActivity } from './activity.ts'
import { wallOf, type Instant } from '../../model/time/instant.ts'
import { amount, decodeTopicId, encodeTopicId, savedTime } from '../../model/helpers/schemas.ts'
import type { Memory } from '../../engine/memories.ts'
import { someFieldsOf, times } from '../../model/time/time-shift.ts'

/** The topic's name and id, the sum of its high watermarks and when that was read, its last record, and its silence. */
const row = z.tuple([z.string(), z.string().nullable(), amount, savedTime, savedTime.nullable(), amount])

function* rowsOf(activity: TopicActivity, at: Instant): Iterable<z.infer<typeof row>> {
  for (const [t, { name, id }] of activity.topics.entries()) {
    const valueOf = (column: Float64Array): number => Math.round(column[t] ?? Number.NaN)
    const [end, lastRecordAt] = [valueOf(activity.ends), valueOf(activity.lastRecordAt)]
    if (Number.isNaN(end)) continue
    const readAt = Math.round(wallOf(valueOf(activity.readAt), at))
    const last = Number.isNaN(lastRecordAt) ? null : lastRecordAt
    yield [name, encodeTopicId(id) ?? null, end, readAt, last, valueOf(activity.silentMs)]
  }
}

function activityOf(rows: readonly z.infer<typeof row>[], now: Instant): TopicActivity {
  const activity = emptyActivity(rows.map(([name, id]) => ({ name, id: decodeTopicId(id ?? undefined) })))
  rows.forEach(([, , end, readAt, lastRecordAt, silentMs], t) => {
    activity.ends[t] = end
    activity.readAt[t] = now.mono - (now.wall - readAt)
    activity.lastRecordAt[t] = lastRecordAt ?? Number.NaN
    activity.silentMs[t] = silentMs
  })
  return activity
}

const shift = someFieldsOf<TopicActivity>({ lastRecordAt: times })

export const memory: Memory<TopicActivity | undefined> = {
  key: 'topicActivity',
  empty: undefined,
  next: (value, { arrived, view: { offsets, timestamps }, after, now }) =>
    arrived === 'offsets' && offsets !== undefined
      ? nextActivity(value, offsets, timestamps, after.partitions?.health.value, now)
      : value,
  sources: ['offsets'],
  shift: (value, step) => value && shift(value, step),
  // The values change with every poll, so they wait for the regular write.
  saved: {
    write: (value, now) => value && rowsOf(value, now),
    read(found, now) {
      const rows = z.array(row).safeParse(found).data
      return rows && activityOf(rows, now)
    },
  },
}
