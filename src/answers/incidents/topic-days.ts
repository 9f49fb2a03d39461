/**
 * One topic's time without writes, day by day. The values are immutable, and topics that fared alike share one, so a
 * failover on a cluster with 50,000 topics adds only a few objects.
 */

/** One day of one topic. `doubtedMs` is time without writes that Kafka has not confirmed yet: see confirmation.ts. */
export type TopicDay = readonly [day: number, unwritableMs: number, unobservedMs: number, doubtedMs: number]

export interface TopicDays {
  /** For how long the cluster had been observed in total when the topic appeared. */
  readonly appearedAt: number
  readonly isInternal: boolean
  /** Ascending. A day on which the topic was observed to take writes throughout has no entry. */
  readonly days: readonly TopicDay[]
}

export function withDay(topic: TopicDays, added: TopicDay): TopicDays {
  const last = topic.days.at(-1)
  if (last?.[0] !== added[0]) return { ...topic, days: topic.days.concat([added]) }
  return { ...topic, days: topic.days.with(-1, [last[0], last[1] + added[1], last[2] + added[2], last[3] + added[3]]) }
}

/** Resolves a day's unconfirmed time: it becomes downtime if `isOutage`, and otherwise unobserved time. */
export function withoutUnconfirmed(entry: TopicDay, isOutage: boolean): TopicDay {
  const [day, unwritableMs, unobservedMs, unconfirmedMs] = entry
  if (unconfirmedMs === 0) return entry
  return isOutage
    ? [day, unwritableMs + unconfirmedMs, unobservedMs, 0]
    : [day, unwritableMs, unobservedMs + unconfirmedMs, 0]
}

export const hasLostWrites = ({ days }: TopicDays): boolean =>
  days.some(([, unwritableMs, , unconfirmedMs]) => unwritableMs + unconfirmedMs > 0)

/** Calls `compute` once for each key, so that what was shared before a change is shared after it. */
export function shared<Key, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const values = new Map<Key, Value>()
  return (key) => {
    const value = values.get(key) ?? compute(key)
    values.set(key, value)
    return value
  }
}
