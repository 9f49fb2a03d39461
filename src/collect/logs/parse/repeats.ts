/** Deduplicates events that Kafka or ZooKeeper log as several lines, according to each rule's `once`. */
import type { EventFields } from '../../../model/facts/log-event.ts'
import { owned } from './owned.ts'
import type { LogRule } from '../rules/rule.ts'

const maxEntries = 512

interface Occurrence {
  readonly at: number | undefined
  readonly line: number
  readonly values: string
}

export class RepeatFilter {
  readonly #seen = new Map<string, Occurrence>()

  /** Records the event, and returns false if it repeats an earlier one. */
  isNew({ event, once }: LogRule, fields: EventFields, at: number | undefined, line: number): boolean {
    if (once === undefined) return true
    const { by, withinMs } = once
    const values = owned(by.map((key) => String(fields[key])).join('\u0000'))
    // A rule without `withinMs` matches lines that report a server's state. Such a line is a repeat unless the state
    // differs from the last state that the same server logged.
    const key = `${event}\u0000${withinMs === undefined ? String(fields.self) : values}`
    const before = this.#seen.get(key)
    const isRepeat = withinMs === undefined ? before?.values === values : before && isNear(before, at, line, withinMs)
    if (isRepeat === true) return false
    // Reinsert the key, so that the map stays ordered by age and the oldest entry is evicted first.
    this.#seen.delete(key)
    if (this.#seen.size >= maxEntries) this.#seen.delete(this.#seen.keys().next().value ?? '')
    this.#seen.set(key, { at, line, values })
    return true
  }
}

/**
 * Whether two log lines are at most `withinMs` apart. If a timestamp is missing, they must be at most two lines apart.
 */
function isNear(before: Occurrence, at: number | undefined, line: number, withinMs: number): boolean {
  if (before.at === undefined || at === undefined) return line > before.line && line - before.line <= 2
  return Math.abs(at - before.at) <= withinMs
}
