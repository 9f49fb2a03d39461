/**
 * One topic's time without writes, day by day. The cluster as a whole has the same record. The values are immutable, and
 * topics that fared alike share one, so a failover on a cluster with 50,000 topics adds only a few objects.
 */

/**
 * One day of one topic.
 * - `maintenanceMs` is the part of `unwritableMs` that belongs to incidents that ended as maintenance.
 * - `currentMs` is the part of `unwritableMs` that belongs to the current incident, whose kind can still change.
 */
export type TopicDay = readonly [
  day: number,
  unwritableMs: number,
  unobservedMs: number,
  maintenanceMs: number,
  currentMs: number,
]

export interface TopicDays {
  /** For how long the cluster had been observed in total when the topic appeared. */
  readonly appearedAt: number
  readonly isInternal: boolean
  /** One entry for each day. A day on which the topic was observed to take writes throughout has none. */
  readonly days: readonly TopicDay[]
  /** The sums since this process started, for the counters. They are not saved. undefined: all are 0. */
  readonly totals?: Totals | undefined
}

interface Totals {
  readonly unwritableMs: number
  readonly unobservedMs: number
  /** The value that the counter of observed time had when time was last taken back from it. */
  readonly minObservedMs: number
}

const noTotals: Totals = { unwritableMs: 0, unobservedMs: 0, minObservedMs: 0 }

const sumOf = (a: TopicDay, b: TopicDay): TopicDay => [a[0], a[1] + b[1], a[2] + b[2], a[3] + b[3], a[4] + b[4]]

/** Adds the amounts to the entry of their day. `plus` returns that entry with the amounts added. */
export function withEntry(
  days: TopicDays['days'],
  added: TopicDay,
  plus = (entry: TopicDay): TopicDay => sumOf(entry, added),
): TopicDays['days'] {
  const index = days.findLastIndex(([day]) => day === added[0])
  const entry = days[index]
  return entry === undefined ? days.concat([added]) : days.with(index, plus(entry))
}

/** Returns a function that adds the amounts to a topic's days. */
export function adding(added: TopicDay): (topic: TopicDays) => TopicDays {
  const plus = shared((entry: TopicDay) => sumOf(entry, added))
  return shared((topic) => ({ ...topic, days: withEntry(topic.days, added, plus) }))
}

/**
 * Returns a function that adds the amounts to a topic's totals. The counter of observed time has already counted time
 * that turns out to be unobserved, so it does not advance for as long. `counted` is how far it has got.
 */
export function counting([, ms, missedMs]: TopicDay, counted: ObservedSoFar): (topic: TopicDays) => TopicDays {
  return shared((topic) => {
    const { unwritableMs, unobservedMs } = topic.totals ?? noTotals
    const minObservedMs = countersOf(topic, counted).observedMs
    return {
      ...topic,
      totals: { unwritableMs: unwritableMs + ms, unobservedMs: unobservedMs + missedMs, minObservedMs },
    }
  })
}

/** Resolves a day's downtime of the current incident. */
export function withoutCurrent(entry: TopicDay, isMaintenance: boolean): TopicDay {
  const ms = entry[4]
  return ms === 0 ? entry : sumOf(entry, [0, 0, 0, isMaintenance ? ms : 0, -ms])
}

/** The values of `Calendar.observedMs` when this process started, and now. */
export interface ObservedSoFar {
  readonly atStart: number
  readonly now: number
}

export interface AvailabilityCounters {
  readonly downtimeMs: number
  readonly observedMs: number
}

/** The counters, which never decrease. */
export function countersOf({ appearedAt, totals = noTotals }: TopicDays, soFar: ObservedSoFar): AvailabilityCounters {
  const observedMs = soFar.now - Math.max(soFar.atStart, appearedAt) - totals.unobservedMs
  return { downtimeMs: totals.unwritableMs, observedMs: Math.max(totals.minObservedMs, observedMs) }
}

export const hasLostWrites = ({ days }: TopicDays): boolean => days.some(([, unwritableMs]) => unwritableMs > 0)

/** Calls `compute` once for each key, so that what was shared before a change is shared after it. */
export function shared<Key, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const values = new Map<Key, Value>()
  return (key) => values.getOrInsertComputed(key, compute)
}
