/**
 * One process-wide queue for CPU-heavy work, such as decoding a large response or rendering a chunk of /metrics.
 * The work is cut into "slices", and timers and liveness probes run between them.
 *
 * The queue is fair: the next slice goes to the waiting owner that has used the least time. However many slices a large
 * cluster has queued, a source of another cluster waits only for the slice that is running.
 */
import { performance as nodePerformance } from 'node:perf_hooks'
import { setImmediate as nextIteration, setTimeout as sleep } from 'node:timers/promises'

interface TimeAccount {
  usedMs: number
  readonly waiting: (() => void)[]
}

/** No further slice begins in an iteration whose slices have taken this long. */
const sharedIterationMs = 5
const maxSlicesPerIteration = 32

/** The owner of the callers that name none. They share one account of used time. */
const anyOwner = {}
const accounts = new WeakMap<object, TimeAccount>()
const waitingAccounts = new Set<TimeAccount>()
/**
 * The `usedMs` of the account that was served last. An account that begins to wait is raised to this value, so that it
 * cannot save up time while it is idle.
 */
let servedAtMs = 0
let isServing = false

/**
 * Waits for the next slice, which is the code after the `await`. Its time is charged to `owner`, such as a source. The
 * slices of one owner run in the order of the calls.
 */
export function nextSlice(owner: object = anyOwner): Promise<void> {
  const account = accounts.getOrInsert(owner, { usedMs: 0, waiting: [] })
  account.usedMs = Math.max(account.usedMs, servedAtMs)
  waitingAccounts.add(account)
  const slice = new Promise<void>((resolve) => account.waiting.push(resolve))
  if (!isServing) void serve()
  return slice
}

/** Runs `work` as one slice and returns its result. */
export async function runInSlice<T>(work: () => T, owner?: object): Promise<T> {
  await nextSlice(owner)
  return work()
}

async function serve(): Promise<void> {
  isServing = true
  // Most work is a single slice. So allow one slice in the first iteration, and more in each further iteration while
  // slices are still waiting.
  for (let slices = 1; waitingAccounts.size > 0; slices = Math.min(4 * slices, maxSlicesPerIteration)) {
    await serveOneIteration(slices)
  }
  isServing = false
}

/**
 * Runs up to `maxSlices` slices in one iteration of the event loop. With one iteration each, short slices would pile up
 * when many clusters make every iteration long.
 */
async function serveOneIteration(maxSlices: number): Promise<void> {
  // Node runs these immediates in the same iteration. Between two of them it runs all code that the earlier one has
  // resumed, so each marks the end of one slice.
  const [first, ...sliceEnds] = Array.from({ length: 1 + maxSlices }, () => nextIteration())
  await first
  const until = performance.now() + sharedIterationMs
  for (const sliceEnd of sliceEnds) {
    const account = [...waitingAccounts].reduce((least, other) => (other.usedMs < least.usedMs ? other : least))
    const startedAt = performance.now()
    servedAtMs = account.usedMs
    account.waiting.shift()?.()
    if (account.waiting.length === 0) waitingAccounts.delete(account)
    await sliceEnd
    // Limit the time that is charged, so that one long slice, such as a scrape's first in an outage, does not put its
    // owner behind all others for seconds.
    account.usedMs += Math.min(performance.now() - startedAt, minLongWorkMs)
    if (waitingAccounts.size === 0 || performance.now() >= until) return
  }
}

let scrapes = 0

/** Runs a scrape, during which expensive polls of every cluster wait. */
export async function asScrape(work: () => Promise<void>): Promise<void> {
  scrapes++
  try {
    await work()
  } finally {
    scrapes--
  }
}

/**
 * The longest time for which a scrape runs without a pause, even if it is owed more time (see `scrapeSlices`), so that
 * the probes can run. One chunk counts for at most `minLongWorkMs`, so if chunks are unusually slow, the pause comes
 * after ten of them.
 */
const maxScrapeSliceMs = 250
/** How much time a scrape gets for each millisecond of other work. */
const scrapeWeight = 4
/**
 * The time that all scrapes have taken. It is subtracted from a scrape's wait, because a scrape is owed no time for
 * waiting behind another scrape.
 */
let scrapedMs = 0

/**
 * Returns the function that a large scrape awaits before each chunk. If other work has kept the scrape waiting, it is
 * owed `scrapeWeight` times that wait, during which it goes on without a pause. So the scrape gets most of the time,
 * even beside work that is not cut into slices, such as the evaluation of a cluster's state.
 */
export function scrapeSlices(owner: object): () => Promise<void> {
  let owedMs = 0
  let sliceMs = 0
  let resumedAt = performance.now()
  return async () => {
    const pausedAt = performance.now()
    const tookMs = pausedAt - resumedAt
    // Count at most `maxScrapeSliceMs`, because a longer time was probably spent waiting for a slow client.
    scrapedMs += Math.min(tookMs, maxScrapeSliceMs)
    owedMs = Math.max(0, owedMs - tookMs)
    // Count at most `minLongWorkMs` for a chunk. The first chunks are slow, because they evaluate every consumer group,
    // and a pause after each chunk would let a long evaluation of the cluster run in between.
    sliceMs += Math.min(tookMs, minLongWorkMs)
    if (owedMs === 0 || sliceMs >= maxScrapeSliceMs) {
      const scrapedBeforeMs = scrapedMs
      await nextSlice(owner)
      const waitedMs = performance.now() - pausedAt - (scrapedMs - scrapedBeforeMs)
      if (waitedMs >= sharedIterationMs) owedMs += scrapeWeight * waitedMs
      sliceMs = 0
    }
    resumedAt = performance.now()
  }
}

export function isScraped(): boolean {
  return scrapes > 0
}

/** Work that takes at least this long counts as long. Shorter work needs no rest after it: see `nextLongSlice`. */
const minLongWorkMs = 25
/**
 * The longest rest after a long slice. It is enough for another cluster to notice a closed connection, reconnect,
 * evaluate the result and serve it.
 */
const maxRestMs = 150

let rested: Promise<void> = Promise.resolve()

/**
 * Waits for one long slice, for work that cannot be cut up, such as evaluating a large cluster. Such work runs one
 * piece at a time, with a rest after each. Another cluster needs several iterations of the event loop to detect a
 * failure, and without the rests each of them could be a long one.
 */
export function nextLongSlice(): Promise<void> {
  const begins = rested.then(() => nextIteration())
  rested = begins.then(async () => {
    const startedAt = performance.now()
    await nextIteration()
    const tookMs = performance.now() - startedAt
    if (tookMs >= minLongWorkMs) await sleep(Math.min(tookMs, maxRestMs))
  })
  return begins
}

/**
 * The event loop is overloaded above this share of busy time. Iterations then grow long, because each finds more timers
 * due than the one before.
 */
const maxUtilization = 0.7
const minSampleMs = 1_000
/**
 * An overload is assumed to last this long after it was measured. Otherwise the measures against it would end as soon
 * as they work.
 */
const overloadLastsMs = 20_000

/** Detects whether the event loop has lately had more work than time. Time spent waiting for a CPU counts as work. */
export class Overload {
  readonly #read: () => { readonly active: number; readonly idle: number }
  #sample = { active: 0, idle: 0 }
  #until = -Infinity

  /** `read` returns the busy and the idle ms since the start. */
  constructor(read = (): { active: number; idle: number } => nodePerformance.eventLoopUtilization()) {
    this.#read = read
  }

  get holds(): boolean {
    const { active, idle } = this.#read()
    const elapsedMs = active + idle - this.#sample.active - this.#sample.idle
    if (elapsedMs >= minSampleMs) {
      if ((active - this.#sample.active) / elapsedMs > maxUtilization) this.#until = active + idle + overloadLastsMs
      this.#sample = { active, idle }
    }
    return active + idle < this.#until
  }
}

export const overload = new Overload()
