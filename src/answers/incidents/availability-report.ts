/** Adds up the days of a period. Every figure of availability that the exporter shows is computed here. */
import type {
  Availability,
  AvailabilityFigures,
  AvailabilityQuery,
  DayRange,
  TopicAvailability,
} from '../../model/records/availability.ts'
import type { UnprovenTopics } from '../../engine/subjects/partitions/unproven-topics.ts'
import { notKeptMsIn, observedMsIn, type Calendar } from './calendar.ts'
import { dayMs, dayOf } from '../../model/time/days.ts'
import { maxListedTopics, recentDays } from '../../model/records/availability-query.ts'
import { shared, type TopicDays } from './topic-days.ts'

export interface SavedAvailability {
  readonly calendar: Calendar
  readonly cluster: TopicDays
  /** Each entry holds the topics that have fared alike. */
  readonly topics: readonly (TopicDays & { readonly names: readonly string[] })[]
}

/** What a report needs to know about the present. */
export interface Present {
  /** Unix ms. */
  readonly now: number
  /** Whether the current incident is maintenance so far. */
  readonly isMaintenance: boolean
  readonly deleted: ReadonlySet<string>
  readonly unproven: UnprovenTopics
  /** Whether a topic is listed even if it did not exist in the period. */
  readonly listsAll: boolean
}

export function availabilityOf(saved: SavedAvailability, query: AvailabilityQuery, present: Present): Availability {
  const { calendar } = saved
  const { days = recentDays(present.now), excludesMaintenance = false, offset = 0, limit = maxListedTopics } = query
  const from = days.firstDay * dayMs
  const until = Math.max(from, Math.min(present.now, (days.lastDay + 1) * dayMs))
  const observedAfter = shared((appearedAt: number) => observedMsIn(calendar, days, appearedAt))
  const figuresOf = (topic: TopicDays): AvailabilityFigures => {
    const sums = sumsOf(topic, days, present.isMaintenance)
    // The observed time is at least the downtime, because downtime can be backdated into a time in which the topic's
    // state was not known.
    const watchedMs = Math.max(sums.unwritableMs, observedAfter(topic.appearedAt) - sums.unobservedMs)
    const excludedMs = excludesMaintenance ? sums.maintenanceMs : 0
    const [unwritableMs, observedMs] = [sums.unwritableMs - excludedMs, watchedMs - excludedMs]
    return {
      ratio: observedMs === 0 ? undefined : 1 - unwritableMs / observedMs,
      unwritableMs,
      maintenanceMs: sums.maintenanceMs,
      observedMs,
      unobservedMs: Math.max(0, until - from - watchedMs),
    }
  }

  // A period that includes today lists a topic as soon as it is created.
  const includesToday = days.lastDay >= dayOf(present.now)
  const groups = saved.topics.map((topic) => {
    const figures = figuresOf(topic)
    const hadDowntime = figures.unwritableMs + figures.maintenanceMs > 0
    const existed = includesToday || observedAfter(topic.appearedAt) > 0
    const names = topic.names.filter((name) => present.listsAll || (present.deleted.has(name) ? hadDowntime : existed))
    return { names, isInternal: topic.isInternal, figures }
  })
  groups.sort(
    (a, b) =>
      Number(a.isInternal) - Number(b.isInternal) ||
      (a.figures.ratio ?? 1) - (b.figures.ratio ?? 1) ||
      a.figures.observedMs - b.figures.observedMs,
  )
  const topics: TopicAvailability[] = []
  let total = 0
  for (const { names, isInternal, figures } of groups) {
    for (const topic of names.slice(Math.max(0, offset - total), Math.max(0, offset + limit - total))) {
      const isNeverWritable = present.unproven.get(topic) === 'never'
      topics.push({ topic, isInternal, isDeleted: present.deleted.has(topic), isNeverWritable, ...figures })
    }
    total += names.length
  }

  const observedMs = Math.min(until - from, observedAfter(0))
  return {
    from,
    until,
    excludesMaintenance,
    countedSince: calendar.since > from ? calendar.since : undefined,
    detailedSince: observedAfter(saved.cluster.appearedAt) < observedAfter(0) ? calendar.detailedSince : undefined,
    observedMs,
    notKeptMs: Math.min(until - from - observedMs, notKeptMsIn(calendar, from, until)),
    mayLackTopics: (calendar.hidTopicsAt ?? -Infinity) >= from,
    cluster: figuresOf(saved.cluster),
    topics,
    offset: Math.min(offset, total),
    moreTopics: Math.max(0, total - offset - topics.length),
  }
}

/** Counts the current incident as the kind that it has so far. */
function sumsOf({ days }: TopicDays, { firstDay, lastDay }: DayRange, isMaintenance: boolean) {
  let [unwritableMs, unobservedMs, maintenanceMs] = [0, 0, 0]
  for (const day of days) {
    if (day[0] < firstDay || day[0] > lastDay) continue
    unwritableMs += day[1]
    unobservedMs += day[2]
    maintenanceMs += day[3] + (isMaintenance ? day[4] : 0)
  }
  return { unwritableMs, unobservedMs, maintenanceMs }
}
