/** The state file's section for stopped compaction. Kafka logs it only once, and the sizes take an hour to show it. */
import * as z from 'zod'
import { maxFailures, noCompactionHistory } from '../../engine/subjects/compaction/compaction.ts'
import { maxOversized, type Oversized } from '../../engine/subjects/compaction/oversized.ts'
import type { Store } from '../../engine/store.ts'
import type { Section } from './file.ts'
import { amount, objectOf } from '../../model/helpers/schemas.ts'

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

export function compactionSection(store: Store): Section {
  return {
    write() {
      const { failures, readLines, oversized } = store.state.history.compaction
      const isEmpty = failures.length + readLines.length + oversized.length === 0
      // Leave out `readAt`, which is on this process's monotonic clock.
      const compaction = { failures: failures.map((each) => ({ ...each, readAt: undefined })), readLines, oversized }
      return { parts: isEmpty ? {} : { compaction }, changes: [failures, oversized] }
    },
    read({ compaction }) {
      store.restoreHistory({ compaction: saved.safeParse(compaction).data ?? noCompactionHistory })
    },
  }
}
