/**
 * What a check remembers between facts. A check declares its memory, and common code does the rest: it applies each fact,
 * forgets the memory of another cluster, moves it when the system clock is set, and keeps it in the state file.
 */
import type { Instant } from '../model/time/instant.ts'
import type { ClockStep } from '../model/time/time-shift.ts'
import type { FactName, View } from '../model/view.ts'
import type { History } from './history.ts'

/** One new fact, and the core's history before and after it. */
export interface Arrival {
  readonly arrived: FactName
  readonly now: Instant
  /** The current facts, including the new one. */
  readonly view: View
  readonly before: History
  readonly after: History
}

export interface Memory<Value = unknown> {
  /** Unique among the checks. It is also the memory's key in the state file, so it never changes. */
  readonly key: string
  readonly empty: Value
  /**
   * Runs for every fact, so return `value` itself at once unless the fact matters. The same fact may be applied twice,
   * and one that only repeats its predecessor may be skipped.
   */
  next(value: Value, arrival: Arrival): Value
  /** The memory is emptied when a reload disables one of these sources, because no poll would correct it. */
  readonly sources?: readonly FactName[]
  /** Moves the Unix times in the value when the system clock is set. Times in `mono` ms need no shift. */
  shift?(value: Value, step: ClockStep): Value
  /** Without this, the memory starts empty in each process. */
  readonly saved?: {
    /** The JSON for the state file. undefined saves nothing. A time in `mono` ms means nothing to another process. */
    write(value: Value, now: Instant): unknown
    /** Validates what any release has written. undefined leaves the memory empty. */
    read(found: unknown, now: Instant): Value | undefined
    /** The file is written at once if one of these differs by `===`, and otherwise every 5 minutes and at the exit. */
    changes?(value: Value): readonly unknown[]
  }
}

type Values = History['memories']

export function remembered<Value>({ history }: { readonly history: History }, { key, empty }: Memory<Value>): Value {
  // Only this memory's own functions store a value under its key.
  return (history.memories.get(key) as Value | undefined) ?? empty
}

/** Returns the same map if no memory has changed. */
export function nextMemories(memories: readonly Memory[], arrival: Arrival): Values {
  let values = arrival.before.memories
  for (const memory of memories) {
    const value = values.get(memory.key) ?? memory.empty
    const next = memory.next(value, arrival)
    if (next !== value) values = new Map(values).set(memory.key, next)
  }
  return values
}

export function withoutMemoriesOf(source: FactName, memories: readonly Memory[], values: Values): Values {
  const kept = new Map(values)
  for (const { key, sources } of memories) if (sources?.includes(source) === true) kept.delete(key)
  return kept
}

export function shiftMemories(memories: readonly Memory[], values: Values, step: ClockStep): Values {
  const shifted = new Map(values)
  for (const memory of memories) {
    const value = values.get(memory.key)
    if (value !== undefined && memory.shift !== undefined) shifted.set(memory.key, memory.shift(value, step))
  }
  return shifted
}
