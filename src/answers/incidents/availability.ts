/**
 * Keeps the availability for writes of each topic and of the cluster, day by day (calendar.ts). The time without writes
 * is a query on the record of downtime. Its result is posted to the days once it cannot change, because they are kept for
 * longer than the record. While the cluster is healthy, a judgement causes no work for each topic.
 */
import type { Availability, AvailabilityQuery } from '../../model/records/availability.ts'
import { topicsByName, type Layout } from '../../model/facts/topology.ts'
import { time, type ClockStep } from '../../model/time/time-shift.ts'
import type { Downtime } from '../../engine/records/downtime.ts'
import { noDowntime, shiftDowntime } from '../../engine/tracking/downtime/downtime.ts'
import {
  coveredMs,
  disbelievedFailures,
  indexesOf,
  periodsIn,
  totalsOf,
  type Interval,
  type Selection,
} from '../../engine/tracking/downtime/queries.ts'
import { maxBackdatingMs, maxJudgementGapMs } from '../../engine/tracking/ledger/ledger.ts'
import { noUnprovenTopics, unprovenTopics } from '../../engine/subjects/partitions/unproven-topics.ts'
import { canaryTopicOf } from '../../engine/questions/canary/results.ts'
import { isFinal } from '../../engine/tracking/failovers/confirmation.ts'
import { availabilityOf, type SavedAvailability } from './availability-report.ts'
import { datesIn, daysAt, newCalendar, type Calendar } from './calendar.ts'
import { dayMs, dayOf } from '../../model/time/days.ts'
import type { ObservedSituation } from './sample.ts'
import {
  adding,
  countersOf,
  counting,
  hasLostWrites,
  shared,
  withoutCurrent,
  type AvailabilityCounters,
  type ObservedSoFar,
  type TopicDay,
  type TopicDays,
} from './topic-days.ts'

/**
 * Deleted topics are kept only while the number of all topics stays within this limit. The limit bounds memory if
 * topics are created and deleted without end.
 */
export const maxTopics = 100_000

const newCluster: TopicDays = { appearedAt: 0, isInternal: false, days: [] }

/** A figure of a topic, or of the cluster if there is no name. */
type ByName<Value> = (name?: string) => Value
type Change = (topic: TopicDays) => TopicDays

/** The time without writes in an interval. */
function unwritableMsIn(downtime: Downtime, interval: Interval, selection: Selection): ByName<number> {
  const periods = periodsIn(downtime, 'unwritable', interval, selection)
  if (periods.length === 0) return () => 0
  const [{ ms }, ofCluster] = [totalsOf(downtime, periods), coveredMs(periods)]
  return (name) => Math.round(name === undefined ? ofCluster : (ms[indexesOf(downtime.subjects).get(name) ?? -1] ?? 0))
}

export class AvailabilityRecorder {
  readonly #isMaintenance: () => boolean
  #calendar: Calendar | undefined
  #cluster = newCluster
  #topics = new Map<string, TopicDays>()
  #downtime = noDowntime
  #layout: Layout | undefined
  /** The record's `observedMs` at the last judgement. undefined before this process's first. */
  #observedMs: number | undefined
  /** The counters leave out the downtime before this time, which belongs to an earlier process. */
  #countsFrom = Infinity
  /** `now` is the observed time up to which the unproven topics have been posted. */
  #soFar: ObservedSoFar = { atStart: 0, now: 0 }
  #unproven = noUnprovenTopics
  #deleted: ReadonlySet<string> = new Set()

  /** `isMaintenance`: whether the current incident is maintenance so far. */
  constructor(isMaintenance: () => boolean) {
    this.#isMaintenance = isMaintenance
  }

  /** Takes the newest record of downtime. Periods that it has dropped are first posted from the previous record. */
  read(downtime: Downtime): void {
    if (downtime.keptFrom > this.#downtime.keptFrom) this.#post(downtime.keptFrom)
    this.#downtime = downtime
  }

  /** Follows a step of the system clock. What is over keeps its date. */
  shift(step: ClockStep): void {
    this.#post(this.#finalUntil)
    this.#downtime = shiftDowntime(this.#downtime, step)
    this.#countsFrom = time(this.#countsFrom, step)
    this.#calendar &&= { ...this.#calendar, postedUntil: time(this.#calendar.postedUntil, step) }
  }

  observe({
    at,
    ledger,
    judgement,
    downtime,
  }: Pick<ObservedSituation, 'at' | 'ledger' | 'judgement' | 'downtime'>): void {
    if (this.#observedMs === undefined) this.#countsFrom = downtime.lastGap?.from ?? downtime.knownAt
    const calendar = this.#advance(at.wall)
    const observedMs = calendar.observedMs + Math.round(downtime.observedMs) - (this.#observedMs ?? 0)
    this.#observedMs = Math.round(downtime.observedMs)
    const hidesTopics = judgement.hidesTopics || (judgement.access.hiddenTopics ?? 0) > 0
    this.#calendar = { ...calendar, observedMs, hidTopicsAt: hidesTopics ? at.wall : calendar.hidTopicsAt }
    const health = ledger.recorded?.health
    if (health === undefined) return
    const unproven = unprovenTopics(health, judgement.underReplicated === 0 ? undefined : judgement.partitions)
    const hasOtherTopics = health.layout !== this.#layout
    if (hasOtherTopics || unproven !== this.#unproven) this.#postUnproven()
    this.#unproven = unproven
    this.#layout = health.layout
    if (!hasOtherTopics) return
    const appeared = shared((isInternal: boolean): TopicDays => ({ appearedAt: observedMs, isInternal, days: [] }))
    for (const { name, internal } of health.layout.topics) {
      if (!this.#topics.has(name)) this.#topics.set(name, appeared(internal))
    }
    // Leave out the canary's topic. The ledger exempts its partitions from most faults, so its availability would look
    // too good.
    this.#topics.delete(canaryTopicOf(judgement) ?? '')
    const listed = topicsByName(health.layout)
    this.#keepDeleted([...this.#topics.keys()].filter((name) => !listed.has(name)))
  }

  /** Posts the downtime of the incident that ended at `until`, and decides for good whether it was maintenance. */
  endIncident(until: number): void {
    this.#post(until)
    const isMaintenance = this.#isMaintenance()
    const resolved = shared((entry: TopicDay) => withoutCurrent(entry, isMaintenance))
    const change = shared((topic: TopicDays) =>
      topic.days.some((entry) => entry[4] > 0) ? { ...topic, days: topic.days.map(resolved) } : topic,
    )
    this.#rewrite(() => change)
  }

  /**
   * Reports the availability of the cluster and its topics, or only of the topic named `only`. `now` is Unix ms.
   * undefined if nothing has been recorded.
   */
  report(only?: string, query: AvailabilityQuery = {}, now?: number): Availability | undefined {
    const saved = this.#grouped(only, this.#unposted(Infinity, adding))
    if (saved === undefined) return undefined
    const { wall } = saved.calendar
    return availabilityOf(saved, query, {
      // End at the last judgement if that is recent, so that the moment since then is not shown as unobserved.
      now: now === undefined || Math.abs(now - wall) <= maxJudgementGapMs ? wall : now,
      isMaintenance: this.#isMaintenance(),
      deleted: this.#deleted,
      unproven: this.#unproven,
      listsAll: only !== undefined,
    })
  }

  /** The totals since this process started. */
  counters(): { readonly cluster: AvailabilityCounters; of(topic: string): AvailabilityCounters | undefined } {
    this.#postUnproven()
    // Post refuted time early, so that the counter of observed time makes up for it soon.
    const [postedUntil, finalUntil] = [this.#calendar?.postedUntil ?? 0, this.#finalUntil]
    if (
      disbelievedFailures(this.#downtime).some(
        ({ decidedAt = 0 }) => postedUntil < decidedAt && decidedAt <= finalUntil,
      )
    )
      this.#post(finalUntil)
    const from = Math.max(this.#calendar?.postedUntil ?? 0, this.#countsFrom)
    const unpostedMs = unwritableMsIn(this.#downtime, { from, until: this.#downtime.settledAt }, 'confirmed')
    const withUnposted = (topic: TopicDays, name?: string): AvailabilityCounters => {
      const { downtimeMs, observedMs } = countersOf(topic, this.#soFar)
      return { downtimeMs: downtimeMs + unpostedMs(name), observedMs }
    }
    return {
      cluster: withUnposted(this.#cluster),
      of: (name) => {
        const topic = this.#topics.get(name)
        return topic && withUnposted(topic, name)
      },
    }
  }

  /** The days with the downtime that is posted. The rest is saved in the record of downtime. */
  save(): SavedAvailability | undefined {
    return this.#grouped(undefined, () => (topic) => topic)
  }

  #grouped(only: string | undefined, changeOf: ByName<Change>): SavedAvailability | undefined {
    this.#postUnproven()
    const groups = new Map<TopicDays, TopicDays & { names: string[] }>()
    for (const [name, posted] of only === undefined ? this.#topics : [[only, this.#topics.get(only)] as const]) {
      if (posted === undefined) continue
      const topic = changeOf(name)(posted)
      const { appearedAt, isInternal, days } = topic
      groups.getOrInsert(topic, { appearedAt, isInternal, days, names: [] }).names.push(name)
    }
    return (
      this.#calendar && { calendar: this.#calendar, cluster: changeOf()(this.#cluster), topics: [...groups.values()] }
    )
  }

  restore(saved: SavedAvailability | undefined): void {
    this.#calendar = saved?.calendar
    this.#cluster = saved?.cluster ?? newCluster
    this.#topics = new Map()
    for (const { names, ...topic } of saved?.topics ?? []) for (const name of names) this.#topics.set(name, topic)
    this.#layout = undefined
    this.#observedMs = undefined
    const observedMs = saved?.calendar.observedMs ?? 0
    this.#soFar = { atStart: observedMs, now: observedMs }
    this.#deleted = new Set()
  }

  #advance(wall: number): Calendar {
    const before = this.#calendar ?? newCalendar(wall)
    const days = daysAt(before, wall)
    if (days !== before.days) {
      this.#postUnproven()
      this.#post(this.#finalUntil)
      const kept = datesIn(days)
      const change = shared((topic: TopicDays) => ({ ...topic, days: topic.days.filter(([day]) => kept.has(day)) }))
      this.#rewrite(() => change)
      this.#keepDeleted([...this.#deleted], 0)
    }
    return { ...(this.#calendar ?? before), wall, days }
  }

  /** The time up to which the downtime is final: no period is backdated beyond it, and no earlier failure is undecided. */
  get #finalUntil(): number {
    const { knownAt, failures } = this.#downtime
    return Math.min(knownAt - maxBackdatingMs, ...failures.flatMap((failure) => (isFinal(failure) ? [] : failure.from)))
  }

  /**
   * Returns, for each topic, the change that adds its unposted downtime between `from` and `until`. `apply` makes the
   * change for one day's amounts. Downtime that rests on a failure that is left out is added as time not observed.
   */
  #unposted(until: number, apply: (added: TopicDay) => Change, from = 0): ByName<Change> {
    const start = Math.max(from, this.#calendar?.postedUntil ?? 0)
    const seen = periodsIn(this.#downtime, 'unwritable', { from: start, until }, 'seen')
    const daysOf = (period: Interval): readonly number[] =>
      Array.from({ length: dayOf(period.until) - dayOf(period.from) + 1 }, (_, i) => dayOf(period.from) + i)
    const ofDays = [...new Set(seen.flatMap(daysOf))].map((day): ByName<Change> => {
      const interval = { from: Math.max(start, day * dayMs), until: Math.min(until, (day + 1) * dayMs) }
      const [msOf, seenMsOf] = [
        unwritableMsIn(this.#downtime, interval, 'counted'),
        unwritableMsIn(this.#downtime, interval, 'seen'),
      ]
      const changeOf = shared((ms: number) =>
        shared((seenMs: number): Change => (seenMs === 0 ? (topic) => topic : apply([day, ms, seenMs - ms, 0, ms]))),
      )
      return (name) => changeOf(msOf(name))(seenMsOf(name))
    })
    return (name) => (topic) => ofDays.reduce((sum, changeOf) => changeOf(name)(sum), topic)
  }

  /** Adds the downtime up to this time to the days and the counters. */
  #post(until: number): void {
    if (this.#calendar === undefined || until <= this.#calendar.postedUntil) return
    this.#postUnproven()
    if (periodsIn(this.#downtime, 'unwritable', { from: this.#calendar.postedUntil, until }, 'seen').length > 0) {
      this.#rewrite(this.#unposted(until, (added) => counting(added, this.#soFar), this.#countsFrom))
      this.#rewrite(this.#unposted(until, adding))
    }
    this.#calendar = { ...this.#calendar, postedUntil: until }
  }

  /** Adds the time since the last call to today as not observed, for each topic that is not known to take writes. */
  #postUnproven(): void {
    const [calendar, counted] = [this.#calendar, this.#soFar]
    if (calendar === undefined || calendar.observedMs === counted.now) return
    this.#soFar = { ...counted, now: calendar.observedMs }
    if (this.#unproven.size + this.#deleted.size === 0) return
    const [passedMs, until] = [calendar.observedMs - counted.now, this.#downtime.knownAt]
    const seenMsOf = unwritableMsIn(this.#downtime, { from: until - passedMs, until }, 'seen')
    const changeOf = shared((seenMs: number): Change => {
      const added = [dayOf(calendar.wall), 0, passedMs - seenMs, 0, 0] as const
      const [add, count] = [adding(added), counting(added, counted)]
      return seenMs >= passedMs ? (topic) => topic : (topic) => count(add(topic))
    })
    // The cluster is known to be up only while every topic is. A topic that can never take writes does not count.
    if ([...this.#unproven.values()].includes('unknown')) this.#cluster = changeOf(seenMsOf())(this.#cluster)
    for (const name of new Set([...this.#unproven.keys(), ...this.#deleted])) {
      const topic = this.#topics.get(name)
      if (topic !== undefined) this.#topics.set(name, changeOf(seenMsOf(name))(topic))
    }
  }

  #rewrite(changeOf: ByName<Change>): void {
    this.#cluster = changeOf()(this.#cluster)
    for (const [name, topic] of this.#topics) this.#topics.set(name, changeOf(name)(topic))
  }

  /**
   * Chooses the deleted topics to keep, first those that had time without writes. The others stay only for the rest of
   * the day, in case they are not really deleted: a starting broker can list too few topics.
   */
  #keepDeleted(names: readonly string[], maxUnaffected = maxTopics): void {
    const unpostedMs = unwritableMsIn(
      this.#downtime,
      { from: this.#calendar?.postedUntil ?? 0, until: Infinity },
      'seen',
    )
    const byLostWrites = Map.groupBy(names, (name) => {
      const topic = this.#topics.get(name)
      return topic !== undefined && (hasLostWrites(topic) || unpostedMs(name) > 0)
    })
    const kept = [...(byLostWrites.get(true) ?? []), ...(byLostWrites.get(false) ?? []).slice(0, maxUnaffected)]
    this.#deleted = new Set(kept.slice(0, Math.max(0, maxTopics - (this.#topics.size - names.length))))
    for (const name of names) if (!this.#deleted.has(name)) this.#topics.delete(name)
  }
}
