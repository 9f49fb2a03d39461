/**
 * Times the polls that read offsets so that one begins a fixed time before each scrape of a regular scraper. The
 * scraper then gets values that are fresh and always equally old, which keeps `rate` and `irate` steady.
 *
 * A single scrape never causes a poll. Only a recognized schedule does, so the load on Kafka is bounded by
 * `maxSchedules` and `minPeriodMs`. All times are on the clock of `performance.now`.
 */
import type { Scraper } from '../../model/sources.ts'

/**
 * The most schedules that are followed, which is enough for a pair of Prometheus servers. The schedules that were
 * recognized first are kept.
 */
const maxSchedules = 2
/** The shortest scrape interval that is followed. A faster scraper gets the values of the regular polls. */
const minPeriodMs = 5_000
/** This many scrapes at equal intervals are recognized as a schedule. */
const scrapesToRecognize = 4
/**
 * Scrape intervals are assumed to be multiples of this. To form a new schedule, the gaps between scrapes must all round
 * to the same multiple.
 */
const periodStepMs = 500
/**
 * A known scraper's scrape may be this far from its expected time. A scraper that misses a scrape has to be recognized
 * anew.
 */
const toleranceMs = 750
/**
 * Scrape times are kept for this many clients. The client that has not scraped for the longest time is dropped first.
 */
const maxClients = 64

interface ScrapeSchedule extends Scraper {
  readonly periodMs: number
  /** When the last scrape would have arrived without delays. */
  lastAt: number
}

export class ScrapeSchedules {
  #schedules: ScrapeSchedule[] = []
  /** Client -> the times of its newest scrapes that belong to no schedule. */
  readonly #unexplained = new Map<string, readonly number[]>()

  visit(scraper: Scraper, at: number): void {
    this.#forgetMissed(at)
    // Ignore other clients once a Prometheus server has a schedule. Health checks of /metrics are regular too, and
    // begin before the first scrape.
    if (!scraper.isPrometheus && this.#schedules.some(({ isPrometheus }) => isPrometheus)) return
    const known = this.#schedules.find(
      (schedule) =>
        schedule.client === scraper.client && Math.abs(at - schedule.lastAt - schedule.periodMs) <= toleranceMs,
    )
    if (known === undefined) {
      this.#learn(scraper, at)
      return
    }
    // A request can only be delayed. So an early scrape shows the true time and corrects the schedule fully, while a
    // late one is mostly noise and corrects it by an eighth.
    const lateMs = at - known.lastAt - known.periodMs
    known.lastAt += known.periodMs + (lateMs < 0 ? lateMs : lateMs / 8)
  }

  /** The first time after `earliest` that is `leadMs` before an expected scrape. Undefined without a regular scraper. */
  nextPollAfter(earliest: number, leadMs: number, now: number): number | undefined {
    this.#forgetMissed(now)
    const starts = this.#schedules.flatMap((schedule) => {
      const start = scrapeAfter(schedule, earliest + leadMs) - leadMs
      // Skip a poll that would run during another scraper's scrape, because that scraper would get its values only
      // sometimes. Both scrapers then share the poll before the earlier scrape.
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

/**
 * Returns the newest scrapes and their interval, if they are regular. Otherwise tries every second scrape, because two
 * scrapers behind one proxy alternate.
 */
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

/**
 * The minimum lead, which is the time from the start of a poll to the scrape. It is enough for a poll of the offsets
 * with its second look, which waits a second.
 */
const minLeadMs = 1_500
const leadMarginMs = 300
/**
 * The lead is rounded up to a multiple of this. It should change seldom, because each change distorts one value of
 * `rate`.
 */
const leadStepMs = 250
const pollsForLead = 20
/**
 * This many of the slowest recent polls are ignored for the lead, because a poll that waited for a dead broker says
 * nothing about the next ones.
 */
const ignoredSlowPolls = 2
/** A poll that began up to this long before a planned time counts as the planned poll. */
const samePollMs = 250
/**
 * How much the usual interval may be exceeded to follow a scraper that drifts later. A timer is no more exact than
 * this.
 */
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
    // Spread the regular polls evenly over the time until `plannedAt`, so that none of them is still running at
    // `plannedAt`.
    const polls = Math.max(1, Math.ceil((plannedAt - lastStartedAt - samePollMs) / intervalMs))
    const gapMs = Math.min((plannedAt - lastStartedAt) / polls, intervalMs + driftMs)
    return Math.max(lastStartedAt + gapMs, cooledDownAt)
  }

  /**
   * The first time after `earliest` at which a poll should start to precede a scrape. Undefined if no scrape is
   * expected.
   */
  firstAfter(lastStartedAt: number, earliest: number, now: number): number | undefined {
    const neededMs = (this.#durationsMs.toSorted((a, b) => b - a)[ignoredSlowPolls] ?? 0) + leadMarginMs
    const leadMs = Math.max(minLeadMs, Math.ceil(neededMs / leadStepMs) * leadStepMs)
    return this.#schedules.nextPollAfter(Math.max(lastStartedAt + samePollMs, earliest, now), leadMs, now)
  }
}
