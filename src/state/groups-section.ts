/**
 * The state file's section for what is known of each consumer group's use. A row that is invalid is left out, so that
 * it never costs the rest of the file.
 */
import * as z from 'zod'
import type { Clock } from '../model/instant.ts'
import { memoize } from '../model/memoize.ts'
import { maxUncommitted } from '../verdicts/groups/topic-use.ts'
import type { GroupUse, GroupUses } from '../verdicts/groups/use.ts'
import type { Section } from './file.ts'
import { arrayOf, savedTime } from './schemas.ts'
import type { State, Store } from './store.ts'

export function groupSection(store: Store, clock: Clock): Section {
  return {
    write: () => ({ parts: { groups: rowsOf(store.state) }, changes: [gistOf(store.state.history.groupUses)] }),
    read({ groups }, writtenAt) {
      const now = clock()
      const downtimeMs = Math.max(0, now.wall - writtenAt)
      const schema = rowSchema((unix) => now.mono - downtimeMs - Math.max(0, writtenAt - unix))
      const byId = new Map<string, GroupUse>()
      for (const row of Array.isArray(groups) ? (groups as unknown[]) : []) {
        const saved = schema.safeParse(row).data
        if (saved !== undefined) byId.set(saved.id, { ...saved, skippedTotal: 0 })
      }
      store.restoreHistory({ groupUses: { byId, hasListed: false } })
    },
  }
}

/** Changes with what a crash must not lose. The times alone can wait for the next regular write. */
const gistOf = memoize(({ byId }: GroupUses): string => {
  const counts = { used: 0, idle: 0, skipped: 0, dropped: 0, expired: 0 }
  for (const { usedAt, isIdle, hadMembers, skippedTotal, topics } of byId.values()) {
    counts.used += Number(usedAt !== undefined)
    counts.idle += Number(isIdle && hadMembers)
    counts.skipped += skippedTotal
    counts.dropped += topics.filter(({ isDropped }) => isDropped).length
    counts.expired += topics.filter(({ expiredAt }) => expiredAt !== undefined).length
  }
  return Object.values(counts).join()
})

function* rowsOf({ at, history }: State): Generator<object> {
  const unix = (mono: number | undefined): number | undefined =>
    mono === undefined ? undefined : Math.round(at.wall - at.mono + mono)
  for (const [id, use] of history.groupUses.byId) {
    if (use.usedAt === undefined) continue
    yield {
      id,
      createdAt: unix(use.createdAt),
      usedAt: unix(use.usedAt),
      advancedAt: unix(use.advancedAt),
      hadMembers: use.hadMembers,
      isIdle: use.isIdle,
      resumedAt: unix(use.resumedAt),
      lastIdleMs: Math.round(use.lastIdleMs),
      lost: use.lost,
      lostAt: unix(use.lostAt),
      skipped: use.skipped.map((run) => ({ ...run, at: unix(run.at) })),
      topics: use.topics.map((topic) => ({
        ...topic,
        usedAt: unix(topic.usedAt),
        oldestAt: unix(topic.oldestAt),
        expiredAt: unix(topic.expiredAt),
        uncommitted: topic.uncommitted.map((partition) => ({ ...partition, since: unix(partition.since) })),
      })),
    }
  }
}

function rowSchema(toMono: (unix: number) => number) {
  const time = savedTime.transform(toMono)
  const amount = z.number().min(0)
  const topic = z.object({
    topic: z.string(),
    usedAt: time.optional(),
    isDropped: z.boolean(),
    wasAssigned: z.boolean(),
    wasOverLimit: z.boolean(),
    wasComplete: z.boolean(),
    uncommitted: arrayOf(z.object({ partition: amount, end: amount, since: time.optional() })).transform((all) =>
      all.slice(0, maxUncommitted),
    ),
    committed: amount,
    partitions: amount,
    records: amount,
    oldestAt: time.optional(),
    expiredAt: time.optional(),
  })
  return z.object({
    id: z.string(),
    createdAt: time.optional(),
    usedAt: time,
    advancedAt: time.optional(),
    hadMembers: z.boolean(),
    isIdle: z.boolean(),
    resumedAt: time.optional(),
    lastIdleMs: amount,
    lost: amount,
    lostAt: time.optional(),
    skipped: arrayOf(
      z.object({ topic: z.string(), partition: amount, records: amount, isInferred: z.boolean(), at: time }),
    ),
    topics: arrayOf(topic),
  })
}
