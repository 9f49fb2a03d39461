/**
 * Keeps each topic's availability for writes over 30 days. The ledger (the engine's record of downtime) measures the
 * time without writes and the time observed. This file spreads both over days, and carries them across restarts. While
 * the cluster is healthy, a judgement (an evaluation of the cluster) causes no work for each topic.
 *
 * Days are counted on a private calendar, so that setting the system clock does not move them. The calendar begins at
 * the system time and then follows the monotonic clock. The system clock only supplies the length of an exporter
 * restart.
 */
import type { Availability, TopicAvailability } from '../../model/records/availability.ts'
import { groupBy } from '../../model/helpers/group-by.ts'
import type { Instant } from '../../model/time/instant.ts'
import { topicsByName } from '../../model/facts/topology.ts'
import { nothingAffected, type AffectedByName } from '../../engine/tracking/ledger/account.ts'
import { emptyLedger, unwritableSecondsOf, type Ledger } from '../../engine/tracking/ledger/ledger.ts'
import { noUnprovenTopics, unprovenTopics } from '../../engine/subjects/partitions/unproven-topics.ts'
import { canaryTopicOf } from '../../engine/questions/canary/results.ts'
import type { Confirmation } from '../../engine/records/failovers.ts'
import { isFinal, isPresumedReal } from '../../engine/tracking/failovers/confirmation.ts'
import type { ObservedSituation } from './sample.ts'
import { hasLostWrites, shared, withDay, withoutUnconfirmed, type TopicDay, type TopicDays } from './topic-days.ts'

export const windowDays = 30
const dayMs = 86_400_000
/** The most topics that a report lists. Any other topic can be requested by name. */
const maxListedTopics = 1_000
/**
 * Deleted topics are kept only while the number of all topics stays within this limit. The limit bounds memory if
 * topics are created and deleted without end.
 */
export const maxTopics = 100_000

const hasSameNames = (a: AffectedByName, b: AffectedByName): boolean =>
  a === b || (a.size === b.size && [...a.keys()].every((name) => b.has(name)))

export interface Calendar {
  /** When counting began, and the time of the last judgement, on this calendar. */
  readonly since: number
  readonly now: number
  /** The system time of the last judgement. */
  readonly wall: number
  /** For how long the cluster has been observed in total. */
  readonly observedMs: number
  /** The last days on which the exporter ran, each with the value of `observedMs` at its start. */
  readonly days: readonly (readonly [day: number, observedMs: number])[]
  readonly doubt?: 'probable' | 'improbable' | undefined
}

export interface SavedAvailability {
  readonly calendar: Calendar
  readonly topics: readonly (TopicDays & { readonly names: readonly string[] })[]
}

const dayOf = (time: number): number => Math.floor(time / dayMs)

/**
 * For how long the exporter was not running. The downtime counts from the calendar time of the stop, unless the system
 * clock is still behind that time. In that case it counts from the system time of the stop. Example: at the stop the
 * calendar says 12:00, but the system clock has been set back and says 11:00. If the system clock at the next start
 * says:
 * - 11:05, it is still behind the calendar, and the downtime counts from 11:00: 5 min.
 * - 12:05, it was probably corrected, and the downtime counts from 12:00: also 5 min.
 */
function exporterDowntimeMs(before: Calendar, wall: number): number {
  return Math.max(0, wall - (wall >= before.now ? Math.max(before.now, before.wall) : before.wall))
}

export class AvailabilityRecorder {
  #calendar: Calendar | undefined
  #topics = new Map<string, TopicDays>()
  /** `mono` ms of this process's last judgement. */
  #judgedAt: number | undefined
  #ledger = emptyLedger
  /** The ledger as it was when its totals were last added to `#topics`. */
  #posted = emptyLedger
  #unproven = noUnprovenTopics
  /** The topics whose downtime counts whether or not the current unconfirmed failure proves real. */
  #confirmed = nothingAffected
  #deleted: ReadonlySet<string> = new Set()

  /** `confirmation`: whether the brokers that the current incident could not reach had really failed. */
  observe(
    { at, ledger, judgement }: ObservedSituation,
    confirmation: Confirmation | undefined,
    confirmed = nothingAffected,
  ): void {
    if (this.#judgedAt === undefined) this.#ledger = this.#posted = { ...ledger, recorded: undefined }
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
    const calendar = this.#advance(at)
    const before = this.#ledger
    const observedMs = calendar.observedMs + Math.round(ledger.now) - Math.round(before.now)
    this.#calendar = { ...calendar, observedMs, doubt: unconfirmed ?? unconfirmedBefore }
    this.#ledger = ledger
    if (unconfirmed === undefined && unconfirmedBefore !== undefined) {
      const isOutage = confirmation === undefined ? unconfirmedBefore === 'probable' : confirmation === 'confirmed'
      this.#rewrite((days) => days.map((day) => withoutUnconfirmed(day, isOutage)))
      this.#calendar = { ...this.#calendar, doubt: unconfirmed }
    }
    const health = ledger.recorded?.health
    if (health === undefined || health === before.recorded?.health) return
    const unproven = unprovenTopics(health)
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

  /**
   * Reports the availability of the topics, or only of the topic named `only`. undefined before the first judgement.
   */
  report(only?: string): Availability | undefined {
    this.#post()
    if (this.#calendar === undefined) return undefined
    const { since, now, wall, observedMs: total, days, doubt } = this.#calendar
    const firstDay = dayOf(now) - windowDays + 1
    const windowMs = Math.round(now - firstDay * dayMs)
    const atStart = days.find(([day]) => day >= firstDay)?.[1] ?? total
    const figuresOf = ({ appearedAt, isInternal, days: own }: TopicDays) => {
      let unwritableMs = 0
      let missedMs = 0
      for (const entry of own) {
        if (entry[0] < firstDay) continue
        const day = withoutUnconfirmed(entry, doubt === 'probable')
        unwritableMs += day[1]
        missedMs += day[2]
      }
      // The observed time is at least the downtime, because downtime can be backdated into a time in which the topic's
      // state was not known.
      const observedMs = Math.max(unwritableMs, total - Math.max(atStart, appearedAt) - missedMs)
      const ratio = observedMs === 0 ? undefined : 1 - unwritableMs / observedMs
      return { isInternal, ratio, unwritableMs, observedMs, unobservedMs: Math.max(0, windowMs - observedMs) }
    }
    // A deleted topic is listed only if it had time without writes.
    const isShown = (name: string, topic: TopicDays): boolean =>
      only === undefined ? !this.#deleted.has(name) || hasLostWrites(topic) : name === only
    const groups = this.#groups()
      .map((group) => ({ names: group.names.filter((name) => isShown(name, group)), figures: figuresOf(group) }))
      .sort(
        ({ figures: a }, { figures: b }) =>
          Number(a.isInternal) - Number(b.isInternal) || (a.ratio ?? 1) - (b.ratio ?? 1) || a.observedMs - b.observedMs,
      )
    const topics: TopicAvailability[] = []
    for (const { names, figures } of groups) {
      for (const topic of names.slice(0, maxListedTopics - topics.length)) {
        const isNeverWritable = this.#unproven.get(topic) === 'never'
        topics.push({ topic, isDeleted: this.#deleted.has(topic), isNeverWritable, ...figures })
      }
    }
    return {
      from: wall - windowMs,
      until: wall,
      countedSince: now - since < windowMs ? wall - Math.round(now - since) : undefined,
      observedMs: Math.min(windowMs, total - atStart),
      topics,
      moreTopics: groups.reduce((sum, { names }) => sum + names.length, 0) - topics.length,
    }
  }

  save(): SavedAvailability | undefined {
    this.#post()
    return this.#calendar && { calendar: this.#calendar, topics: this.#groups() }
  }

  restore(saved: SavedAvailability | undefined): void {
    this.#calendar = saved?.calendar
    this.#topics = new Map()
    for (const { names, ...topic } of saved?.topics ?? []) for (const name of names) this.#topics.set(name, topic)
    this.#judgedAt = undefined
    this.#posted = this.#ledger
    this.#deleted = new Set()
  }

  #groups(): SavedAvailability['topics'] {
    const groups = new Map<TopicDays, TopicDays & { names: string[] }>()
    for (const [name, topic] of this.#topics) {
      const { appearedAt, isInternal, days } = topic
      const group = groups.get(topic)
      if (group === undefined) groups.set(topic, { appearedAt, isInternal, days, names: [name] })
      else group.names.push(name)
    }
    return [...groups.values()]
  }

  #advance({ mono, wall }: Instant): Calendar {
    const before = this.#calendar ?? { since: wall, now: wall, wall, observedMs: 0, days: [] }
    const now = before.now + (this.#judgedAt === undefined ? exporterDowntimeMs(before, wall) : mono - this.#judgedAt)
    this.#judgedAt = mono
    if (dayOf(now) === before.days.at(-1)?.[0]) return this.#withoutFalseDowntime({ ...before, now, wall })
    // Keep the last 30 days on which the exporter ran, whatever their age: a wrong clock at a start must not erase
    // them.
    const days = [...before.days, [dayOf(now), before.observedMs] as const].slice(-windowDays)
    const oldest = days[0]?.[0] ?? 0
    this.#rewrite((own) => own.filter(([day]) => day >= oldest))
    this.#keepDeleted([...this.#deleted], 0)
    return { ...before, now, wall, days }
  }

  /**
   * Undoes an exporter downtime that was only a wrong clock. If the calendar is whole days ahead of the system clock,
   * up to that many days are removed from the latest downtime. Example: the exporter restarts on day 100 with a clock
   * that says day 110, so days 101 to 109 stay empty. Once the clock is corrected, these empty days are removed, and
   * day 110 becomes day 101. It does not become day 100, which has figures of its own.
   */
  #withoutFalseDowntime(calendar: Calendar): Calendar {
    const { now, wall, days } = calendar
    const aheadDays = Math.round((now - wall) / dayMs)
    if (aheadDays < 1) return calendar
    const downtimes = days.map(([day], i) => ({ end: day, length: day - 1 - (days[i - 1]?.[0] ?? day) }))
    const downtime = downtimes.findLast(({ length }) => length > 0)
    if (downtime === undefined) return calendar
    const byDays = Math.min(aheadDays, downtime.length)
    const moved = (day: number): number => (day >= downtime.end ? day - byDays : day)
    this.#rewrite((own) => own.map(([day, ...amounts]) => [moved(day), ...amounts]))
    return { ...calendar, now: now - byDays * dayMs, days: days.map(([day, ms]) => [moved(day), ms]) }
  }

  /** Adds to today what the ledger has counted since the last call. */
  #post(): void {
    const [before, ledger, calendar] = [this.#posted, this.#ledger, this.#calendar]
    if (calendar === undefined || before === ledger) return
    this.#posted = ledger
    const passedMs = Math.round(ledger.now) - Math.round(before.now)
    const msOf = (of: Ledger, name: string): number => Math.round(unwritableSecondsOf(of, name) * 1_000)
    const today = dayOf(calendar.now)
    const adder = (isProven: boolean, isCertain = calendar.doubt === undefined) =>
      shared((ms: number) => {
        const missedMs = isProven ? 0 : Math.max(0, passedMs - ms)
        const day: TopicDay = isCertain ? [today, ms, missedMs, 0] : [today, 0, missedMs, ms]
        return shared((topic: TopicDays) => (ms + missedMs === 0 ? topic : withDay(topic, day)))
      })
    const [toProven, toUnproven, toConfirmed] = [adder(true), adder(false), adder(true, true)]
    const isCalm = ledger.closedMs === before.closedMs && ledger.unwritable.count === 0
    for (const name of isCalm ? [...this.#unproven.keys(), ...this.#deleted] : this.#topics.keys()) {
      const topic = this.#topics.get(name)
      const toKnown = this.#confirmed.has(name) ? toConfirmed : toProven
      const add = this.#unproven.has(name) || this.#deleted.has(name) ? toUnproven : toKnown
      if (topic !== undefined) this.#topics.set(name, add(Math.max(0, msOf(ledger, name) - msOf(before, name)))(topic))
    }
  }

  #rewrite(change: (days: TopicDays['days']) => TopicDays['days']): void {
    this.#post()
    const changed = shared((topic: TopicDays) => ({ ...topic, days: change(topic.days) }))
    for (const [name, topic] of this.#topics) this.#topics.set(name, changed(topic))
  }

  /**
   * Chooses the deleted topics to keep, first those that had time without writes. The others stay only for the rest of
   * the day, in case they are not really deleted: a starting broker can list too few topics.
   */
  #keepDeleted(names: readonly string[], maxUnaffected = maxTopics): void {
    const byLostWrites = groupBy(names, (name) => {
      const topic = this.#topics.get(name)
      return topic !== undefined && hasLostWrites(topic)
    })
    const kept = [...(byLostWrites.get(true) ?? []), ...(byLostWrites.get(false) ?? []).slice(0, maxUnaffected)]
    this.#deleted = new Set(kept.slice(0, Math.max(0, maxTopics - (this.#topics.size - names.length))))
    for (const name of names) if (!this.#deleted.has(name)) this.#topics.delete(name)
  }
}
