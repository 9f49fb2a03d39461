/** Keeps stopped compaction across restarts. Kafka logs it only once, and the sizes take an hour to show it. */
import * as z from 'zod'
import { maxFailures, noCompactionHistory, nextCompaction, type CompactionHistory } from './history.ts'
import { maxOversized, type Oversized } from './oversized.ts'
import { amount, objectOf } from '../../model/helpers/schemas.ts'
import type { Memory } from '../../engine/memories.ts'

const ofPartition = { topic: z.string(), partition: z.int() }

const failure = z.object({
  file: z.string(),
  at: z.number(),
  partition: z.object(ofPartition).optional(),
  brokers: z.array(z.int()),
  wasCompacted: z.boolean().optional(),
})

const oversized = objectOf<Oversized>({
  ...ofPartition,
  broker: z.int(),
  bytes: amount,
  peerBytes: amount,
  watchedMs: amount,
  grownBytes: amount,
  isOverdue: z.boolean(),
})

const saved = z.object({
  failures: z.array(failure).max(maxFailures),
  readLines: z.array(z.string()).max(maxFailures),
  oversized: z.array(oversized).max(maxOversized),
})

export const memory: Memory<CompactionHistory> = {
  key: 'compaction',
  empty: noCompactionHistory,
  next: (value, { view, before, arrived, now }) => nextCompaction(value, view, before.lives, arrived, now.mono),
  saved: {
    write({ failures, readLines, oversized }) {
      if (failures.length + readLines.length + oversized.length === 0) return undefined
      // Leave out `readAt`, which is on this process's monotonic clock.
      return { failures: failures.map((each) => ({ ...each, readAt: undefined })), readLines, oversized }
    },
    read: (found) => saved.safeParse(found).data,
    changes: ({ failures, oversized }) => [failures, oversized],
  },
}
