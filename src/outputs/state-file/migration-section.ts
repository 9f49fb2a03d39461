/**
 * The state file's section for a migration to KRaft. It saves what the servers no longer show once the migration has
 * been rolled back or finalized.
 */
import * as z from 'zod'
import { noMigration, stages } from '../../engine/subjects/migration/memory.ts'
import type { Section } from './file.ts'
import type { Store } from '../../engine/store.ts'

const saved = z.object({
  stage: z.enum(stages).optional(),
  kraftEpoch: z.int().min(-1),
  hasLostTopics: z.boolean().optional(),
})

export function migrationSection(store: Store): Section {
  return {
    write() {
      const { stage, kraftEpoch, hasLostTopics } = store.state.history.migration
      return {
        parts: kraftEpoch === undefined ? {} : { migration: { stage, kraftEpoch, hasLostTopics } },
        changes: [stage, kraftEpoch, hasLostTopics],
      }
    },
    read({ migration }) {
      const found = saved.safeParse(migration).data
      store.restoreHistory({ migration: found === undefined ? noMigration : { ...noMigration, ...found } })
    },
  }
}
