/** The state file's section for what the checks remember. Each memory that is saved is one part, under its key. */
import { checkMemories } from '../../checks/all.ts'
import { remembered } from '../../engine/memories.ts'
import type { Store } from '../../engine/store.ts'
import type { Clock } from '../../model/time/instant.ts'
import type { Section } from './file.ts'

const savedMemories = checkMemories.flatMap((memory) => (memory.saved ? [{ ...memory, saved: memory.saved }] : []))

export function memoriesSection(store: Store, clock: Clock): Section {
  return {
    write() {
      const { state } = store
      const parts = savedMemories.map(
        (memory) => [memory.key, memory.saved.write(remembered(state, memory), state.at)] as const,
      )
      return {
        parts: Object.fromEntries(parts.filter(([, part]) => part !== undefined)),
        changes: savedMemories.flatMap((memory) => memory.saved.changes?.(remembered(state, memory)) ?? []),
      }
    },
    read(found) {
      store.catchUp()
      const memories = new Map(store.state.history.memories)
      for (const { key, saved } of savedMemories) memories.set(key, saved.read(found[key], clock()))
      store.restoreHistory({ memories })
    },
  }
}
