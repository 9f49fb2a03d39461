/**
 * Times the polls that read offsets so that one begins a fixed time before each visit of a regular scraper. The
 * scraper then gets fresh values, and values that are equally old, which is what keeps `rate` and `irate` steady.
 *
 * A request never causes a poll. Only a rhythm does, so the load on Kafka is bounded by `maxSchedules` and `minPeriodMs`.
 * All times are on the clock of `performance.now`.
 */
import type { Scraper } from '../../model/sources.ts'

/** A pair of Prometheus servers. Those that were recognized first keep their places. */
const maxSchedules = 2
/** A faster scraper gets what the usual pace provides. */
const minPeriodMs = 5_000
/** This many visits at equal distances make a rhythm. */
const scrapesToRecognize = 4
/** Scrape intervals are multiples of this, and the distances between the visits of a new rhythm round to the same one. */
const periodStepMs = 500
/** A known scraper's visit may be this far from its expected time. A scraper that misses one has to be recognized anew. */
const toleranceMs = 750
/** Visits are kept for this many clients. A client that has not come for the longest time is dropped first. */
const maxClients = 64

interface ScrapeSchedule extends Scraper {
  readonly periodMs: number
  /** When the last visit would have come without delays. */
  lastAt: number
}

export class ScrapeSchedules {
  #schedules: ScrapeSchedule[] = []
  /** By client, its newest visits that belong to no rhythm. */
  readonly #unexplained = new Map<string, readonly number[]>()

  visit(scraper: Scraper, at: number): void {
    this.#forgetMissed(at)
    // Health checks of /metrics are regular too, and begin before the first scrape.
    if (!scraper.isPrometheus && this.#schedules.some(({ isPrometheus }) => isPrometheus)) return
    const known = this.#schedules.find(
      (schedule) =>
        schedule.client === scraper.client && Math.abs(at - schedule.lastAt - schedule.periodMs) <= toleranceMs,
    )
    if (known === undefined) {
      this.#learn(scraper, at)
      return
    }
    // A request can only be delayed. So an early visit shows the true time, and a late one is mostly noise.
    const lateMs = at - known.lastAt - known.periodMs
    known.lastAt += known.periodMs + (lateMs < 0 ? lateMs : lateMs / 8)
  }

  /** The first time after `earliest` that is `leadMs` before an expected scrape. Undefined without a regular scraper. */
  nextPollAfter(earliest: number, leadMs: number, now: number): number | undefined {
    this.#forgetMissed(now)
    const starts = this.#schedules.flatMap((schedule) => {
      const start = scrapeAfter(schedule, earliest + leadMs) - leadMs
      // A poll that runs during another scraper's visit would reach that scraper only sometimes. Both share its poll.
      const isShared = (at: number): boolean =>
        this.#schedules.some((other) => other !== schedule && scrapeAfter(other, at) < at + leadMs - 1)
      return [start, start + schedule.periodMs].filter((at) => !isShared(at))
    })
    return starts.length === 0 ? undefined : Math.min(...starts)
  }

  #forgetMissed(now: number): void {
    this.#schedules = this.#schedules.filter(({ lastAt, periodMs }) => now <= lastAt + periodMs + toleranceMs)
  }

  #learn(scraper: Scraper, at: number): void {
    const { client, isPrometheus } = scraper
    let scrapes = [...(this.#unexplained.get(client) ?? []), at].slice(-scrapesToRecognize * maxSchedules)
    const peers = this.#schedules.filter((schedule) => schedule.isPrometheus === isPrometheus)
    const regular = peers.length < maxSchedules ? regularAmong(scrapes) : undefined
    if (regular !== undefined) {
      const { own, periodMs } = regular
      const lastAt = Math.min(...own.map((scrape, i) => scrape + (own.length - 1 - i) * periodMs))
      this.#schedules = [...peers, { ...scraper, periodMs, lastAt }]
      scrapes = scrapes.filter((scrape) => !own.includes(scrape))
    }
    this.#unexplained.delete(client)
    this.#unexplained.set(client, scrapes)
    const [oldest] = this.#unexplained.keys()
    if (this.#unexplained.size > maxClients && oldest !== undefined) this.#unexplained.delete(oldest)
  }
}

/** The newest visits, if they are regular. Otherwise every second one, because a pair behind one proxy alternates. */
function regularAmong(scrapes: readonly number[]): { own: readonly number[]; periodMs: number } | undefined {
  for (const candidates of [scrapes, scrapes.filter((_, i) => (scrapes.length - i) % 2 === 1)]) {
    const own = candidates.slice(-scrapesToRecognize)
    const periodMs = periodOf(own)
    if (periodMs !== undefined) return periodMs >= minPeriodMs ? { own, periodMs } : undefined
  }
  return undefined
}

function periodOf(scrapes: readonly number[]): number | undefined {
  const gaps = scrapes.slice(1).map((at, i) => Math.round((at - (scrapes[i] ?? at)) / periodStepMs) * periodStepMs)
  return scrapes.length === scrapesToRecognize && gaps.every((gap) => gap === gaps[0]) ? gaps[0] : undefined
}

function scrapeAfter({ lastAt, periodMs }: ScrapeSchedule, time: number): number {
  return lastAt + (Math.floor((time - lastAt) / periodMs) + 1) * periodMs
}

/** Enough for a poll of the offsets with its second look, which waits a second. */
const minLeadMs = 1_500
const leadMarginMs = 300
/** The lead changes in steps and seldom, because each change shows in one rate. */
const leadStepMs = 250
const pollsForLead = 20
/** A poll that waited for a dead broker says nothing about the next ones. */
const ignoredSlowPolls = 2
/** A poll that began this shortly before its planned time was that poll. */
const samePollMs = 250
/** The most by which a poll follows a late scraper, beyond the usual interval. A timer is no more exact. */
const driftMs = 10

export interface UsualSchedule {
  readonly lastStartedAt: number
  /** The longest time from one poll to the next. */
  readonly intervalMs: number
  /** The earliest time that the cost of the last poll allows. */
  readonly cooledDownAt: number
}

/** Plans the polls of one source. */
export class PollsBeforeScrapes {
  readonly #schedules: ScrapeSchedules
  #durationsMs: readonly number[] = []

  constructor(schedules: ScrapeSchedules) {
    this.#schedules = schedules
  }

  /** Call as each poll ends. Returns when the next one begins, or undefined if no scrape is expected. */
  next({ lastStartedAt, intervalMs, cooledDownAt }: UsualSchedule, now: number): number | undefined {
    this.#durationsMs = [...this.#durationsMs, now - lastStartedAt].slice(-pollsForLead)
    const plannedAt = this.firstAfter(lastStartedAt, cooledDownAt, now)
    if (plannedAt === undefined) return undefined
    // The polls that the verdicts need before then are spread evenly, so that none is still running at that time.
    const polls = Math.max(1, Math.ceil((plannedAt - lastStartedAt - samePollMs) / intervalMs))
    const gapMs = Math.min((plannedAt - lastStartedAt) / polls, intervalMs + driftMs)
    return Math.max(lastStartedAt + gapMs, cooledDownAt)
  }

  /** The first start of a poll before a scrape that is after `earliest`. Undefined if no scrape is expected. */
  firstAfter(lastStartedAt: number, earliest: number, now: number): number | undefined {
    const neededMs = (this.#durationsMs.toSorted((a, b) => b - a)[ignoredSlowPolls] ?? 0) + leadMarginMs
    const leadMs = Math.max(minLeadMs, Math.ceil(neededMs / leadStepMs) * leadStepMs)
    return this.#schedules.nextPollAfter(Math.max(lastStartedAt + samePollMs, earliest, now), leadMs, now)
  }
}
