/**
 * Records the availability for writes of each topic and of the cluster. The ledger (the engine's record of downtime)
 * measures the time without writes and the time observed. This file spreads both over days (calendar.ts), and carries
 * them across restarts. While the cluster is healthy, a judgement (an evaluation of the cluster) causes no work for each
 * topic.
 */
import type { Availability, AvailabilityQuery } from '../../model/records/availability.ts'
import { topicsByName } from '../../model/facts/topology.ts'
import { nothingAffected, type AffectedByName } from '../../engine/tracking/ledger/account.ts'
import {
  clusterUnwritableSecondsOf,
  emptyLedger,
  maxJudgementGapMs,
  unwritableSecondsOf,
  type Ledger,
} from '../../engine/tracking/ledger/ledger.ts'
import { noUnprovenTopics, unprovenTopics } from '../../engine/subjects/partitions/unproven-topics.ts'
import { canaryTopicOf } from '../../engine/questions/canary/results.ts'
import type { Confirmation } from '../../engine/records/failovers.ts'
import { isFinal, isPresumedReal } from '../../engine/tracking/failovers/confirmation.ts'
import { availabilityOf, type SavedAvailability } from './availability-report.ts'
import { datesIn, daysAt, newCalendar, type Calendar } from './calendar.ts'
import { dayOf } from '../../model/time/days.ts'
import type { ObservedSituation } from './sample.ts'
import {
  adding,
  countersOf,
  hasLostWrites,
  shared,
  withoutCurrent,
  withVerdict,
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

const hasSameNames = (a: AffectedByName, b: AffectedByName): boolean =>
  a === b || (a.size === b.size && [...a.keys()].every((name) => b.has(name)))

export class AvailabilityRecorder {
  readonly #isMaintenance: () => boolean
  #calendar: Calendar | undefined
  #cluster = newCluster
  #topics = new Map<string, TopicDays>()
  #hasJudged = false
  #ledger = emptyLedger
  /** The ledger as it was when its totals were last added to `#topics`, and the observed time at that moment. */
  #posted = emptyLedger
  #soFar: ObservedSoFar = { atStart: 0, now: 0 }
  #unproven = noUnprovenTopics
  /** The topics whose downtime counts whether or not the current unconfirmed failure proves real. */
  #confirmed = nothingAffected
  #deleted: ReadonlySet<string> = new Set()

  /** `isMaintenance`: whether the current incident is maintenance so far. */
  constructor(isMaintenance: () => boolean) {
    this.#isMaintenance = isMaintenance
  }

  /** `confirmation`: whether the brokers that the current incident could not reach had really failed. */
  observe(
    { at, ledger, judgement }: ObservedSituation,
    confirmation: Confirmation | undefined,
    confirmed = nothingAffected,
  ): void {
    if (!this.#hasJudged) this.#ledger = this.#posted = { ...ledger, recorded: undefined }
    this.#hasJudged = true
    const isPending = confirmation !== undefined && !isFinal({ confirmation })
    const presumption = isPresumedReal({ confirmation }) ? 'probable' : 'improbable'
    const unconfirmed = isPending ? presumption : undefined
    const unconfirmedBefore = this.#calendar?.doubt
    // Downtime is counted as unconfirmed while a broker's failure is unconfirmed. When such a failure begins, or the
    // confirmed topics change, first add the elapsed time to the daily totals, so that it keeps the certainty that it
    // had.
    if (unconfirmed !== undefined && (unconfirmedBefore === undefined || !hasSameNames(confirmed, this.#confirmed)))
      this.#post()
    if (unconfirmed !== undefined) this.#confirmed = confirmed
    const calendar = this.#advance(at.wall)
    const before = this.#ledger
    const observedMs = calendar.observedMs + Math.round(ledger.now) - Math.round(before.now)
    const hidesTopics = judgement.hidesTopics || (judgement.access.hiddenTopics ?? 0) > 0
    const hidTopicsAt = hidesTopics ? at.wall : calendar.hidTopicsAt
    this.#calendar = { ...calendar, observedMs, hidTopicsAt, doubt: unconfirmed ?? unconfirmedBefore }
    this.#ledger = ledger
    if (unconfirmed === undefined) this.#resolveUnconfirmed(confirmation)
    const health = ledger.recorded?.health
    if (health === undefined) return
    const unproven = unprovenTopics(health, judgement.underReplicated === 0 ? undefined : judgement.partitions)
    const hasOtherTopics = health.layout !== before.recorded?.health.layout
    if (hasOtherTopics || unproven !== this.#unproven) this.#post()
    this.#unproven = unproven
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

  /** Decides for good whether the downtime of the current incident was maintenance. */
  endIncident(): void {
    this.#resolveUnconfirmed(undefined)
    const isMaintenance = this.#isMaintenance()
    const resolved = shared((entry: TopicDay) => withoutCurrent(entry, isMaintenance))
    this.#rewrite((topic) =>
      topic.days.some((entry) => entry[5] > 0) ? { ...topic, days: topic.days.map(resolved) } : topic,
    )
  }

  /**
   * Reports the availability of the cluster and its topics, or only of the topic named `only`. `now` is Unix ms.
   * undefined if nothing has been recorded.
   */
  report(only?: string, query: AvailabilityQuery = {}, now?: number): Availability | undefined {
    const saved = this.save(only)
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
    this.#post()
    return {
      cluster: countersOf(this.#cluster, this.#soFar),
      of: (name) => {
        const topic = this.#topics.get(name)
        return topic && countersOf(topic, this.#soFar)
      },
    }
  }

  /** All that is recorded, with all topics or only the one named `only`. */
  save(only?: string): SavedAvailability | undefined {
    this.#post()
    const groups = new Map<TopicDays, TopicDays & { names: string[] }>()
    for (const [name, topic] of only === undefined ? this.#topics : [[only, this.#topics.get(only)] as const]) {
      if (topic === undefined) continue
      const { appearedAt, isInternal, days } = topic
      groups.getOrInsert(topic, { appearedAt, isInternal, days, names: [] }).names.push(name)
    }
    return this.#calendar && { calendar: this.#calendar, cluster: this.#cluster, topics: [...groups.values()] }
  }

  restore(saved: SavedAvailability | undefined): void {
    this.#calendar = saved?.calendar
    this.#cluster = saved?.cluster ?? newCluster
    this.#topics = new Map()
    for (const { names, ...topic } of saved?.topics ?? []) for (const name of names) this.#topics.set(name, topic)
    this.#hasJudged = false
    this.#posted = this.#ledger
    const observedMs = saved?.calendar.observedMs ?? 0
    this.#soFar = { atStart: observedMs, now: observedMs }
    this.#deleted = new Set()
  }

  #advance(wall: number): Calendar {
    const before = this.#calendar ?? newCalendar(wall)
    const days = daysAt(before, wall)
    if (days !== before.days) {
      const kept = datesIn(days)
      this.#rewrite((topic) => ({ ...topic, days: topic.days.filter(([day]) => kept.has(day)) }))
      this.#keepDeleted([...this.#deleted], 0)
    }
    return { ...before, wall, days }
  }

  /** Ends the unconfirmed failure, if there is one. Without a `confirmation`, the last presumption stands. */
  #resolveUnconfirmed(confirmation: Confirmation | undefined): void {
    const calendar = this.#calendar
    if (calendar?.doubt === undefined) return
    const isOutage = confirmation === undefined ? calendar.doubt === 'probable' : confirmation === 'confirmed'
    this.#rewrite((topic) => withVerdict(topic, isOutage, this.#soFar))
    this.#calendar = { ...calendar, doubt: undefined }
  }

  /** Adds to today what the ledger has counted since the last call. */
  #post(): void {
    const [before, ledger, calendar] = [this.#posted, this.#ledger, this.#calendar]
    if (calendar === undefined || before === ledger) return
    this.#posted = ledger
    this.#soFar = { ...this.#soFar, now: calendar.observedMs }
    const passedMs = Math.round(ledger.now) - Math.round(before.now)
    const addedMs = (secondsOf: (of: Ledger) => number): number =>
      Math.max(0, Math.round(secondsOf(ledger) * 1_000) - Math.round(secondsOf(before) * 1_000))
    const today = dayOf(calendar.wall)
    const adder = (isProven: boolean, isCertain = calendar.doubt === undefined) =>
      shared((ms: number) => {
        const missedMs = isProven ? 0 : Math.max(0, passedMs - ms)
        if (ms + missedMs === 0) return (topic: TopicDays) => topic
        return adding(isCertain ? [today, ms, missedMs, 0, 0, ms] : [today, 0, missedMs, ms, 0, 0])
      })

    // The cluster is known to be up only while every topic is. A topic that can never take writes does not count.
    const isProven = ![...this.#unproven.values()].includes('unknown')
    const toCluster = adder(isProven, calendar.doubt === undefined || this.#confirmed.size > 0)
    this.#cluster = toCluster(addedMs(clusterUnwritableSecondsOf))(this.#cluster)

    const [toProven, toUnproven, toConfirmed] = [adder(true), adder(false), adder(true, true)]
    // Unless a period without writes has ended, only these topics can have time to add.
    const current = () => new Set([...ledger.unwritable.open.keys(), ...this.#unproven.keys(), ...this.#deleted])
    for (const name of ledger.closedMs === before.closedMs ? current() : this.#topics.keys()) {
      const topic = this.#topics.get(name)
      const toKnown = this.#confirmed.has(name) ? toConfirmed : toProven
      const add = this.#unproven.has(name) || this.#deleted.has(name) ? toUnproven : toKnown
      if (topic !== undefined) this.#topics.set(name, add(addedMs((of) => unwritableSecondsOf(of, name)))(topic))
    }
  }

  #rewrite(change: (topic: TopicDays) => TopicDays): void {
    this.#post()
    this.#cluster = change(this.#cluster)
    const changed = shared(change)
    for (const [name, topic] of this.#topics) this.#topics.set(name, changed(topic))
  }

  /**
   * Chooses the deleted topics to keep, first those that had time without writes. The others stay only for the rest of
   * the day, in case they are not really deleted: a starting broker can list too few topics.
   */
  #keepDeleted(names: readonly string[], maxUnaffected = maxTopics): void {
    const byLostWrites = Map.groupBy(names, (name) => {
      const topic = this.#topics.get(name)
      return topic !== undefined && hasLostWrites(topic)
    })
    const kept = [...(byLostWrites.get(true) ?? []), ...(byLostWrites.get(false) ?? []).slice(0, maxUnaffected)]
    this.#deleted = new Set(kept.slice(0, Math.max(0, maxTopics - (this.#topics.size - names.length))))
    for (const name of names) if (!this.#deleted.has(name)) this.#topics.delete(name)
  }
}
