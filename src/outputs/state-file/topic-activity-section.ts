/** The state file's section for each topic's last record and its silence. */
import * as z from 'zod'
import { emptyActivity, type TopicActivity } from '../../engine/subjects/topics/activity.ts'
import type { Store } from '../../engine/store.ts'
import { wallOf, type Clock, type Instant } from '../../model/time/instant.ts'
import type { Section } from './file.ts'
import { amount, decodeTopicId, encodeTopicId, savedTime } from '../../model/helpers/schemas.ts'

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

export function topicActivitySection(store: Store, clock: Clock): Section {
  return {
    // The values change with every poll, so they wait for the regular write every 5 minutes and the one at the exit.
    write() {
      const { history, at } = store.state
      return { parts: history.topicActivity ? { topicActivity: rowsOf(history.topicActivity, at) } : {}, changes: [] }
    },
    read({ topicActivity }) {
      const rows = z.array(row).safeParse(topicActivity).data
      const activity = emptyActivity((rows ?? []).map(([name, id]) => ({ name, id: decodeTopicId(id ?? undefined) })))
      const now = clock()
      rows?.forEach(([, , end, readAt, lastRecordAt, silentMs], t) => {
        activity.ends[t] = end
        activity.readAt[t] = now.mono - (now.wall - readAt)
        activity.lastRecordAt[t] = lastRecordAt ?? Number.NaN
        activity.silentMs[t] = silentMs
      })
      store.restoreHistory({ topicActivity: rows && activity })
    },
  }
}
