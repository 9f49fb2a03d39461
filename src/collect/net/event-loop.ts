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

/** Callers without an owner share one account. */
const anyOwner = {}
const accounts = new WeakMap<object, TimeAccount>()
const waitingAccounts = new Set<TimeAccount>()
/** The `usedMs` of the account that was served last. An idle account cannot save up time beyond it. */
let servedAtMs = 0
let isServing = false

/**
 * Waits for the next slice, which is the code after the `await`. Its time is charged to `owner`, such as a source. The
 * slices of one owner run in the order of the calls.
 */
export function nextSlice(owner: object = anyOwner): Promise<void> {
  const account = accounts.get(owner) ?? { usedMs: 0, waiting: [] }
  accounts.set(owner, account)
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
  // Most work is one slice, so an iteration is prepared for more slices only while the queue does not empty.
  for (let slices = 1; waitingAccounts.size > 0; slices = Math.min(4 * slices, maxSlicesPerIteration)) {
    await serveOneIteration(slices)
  }
  isServing = false
}

/** Short slices share an iteration. Otherwise they would pile up when many clusters make every iteration long. */
async function serveOneIteration(maxSlices: number): Promise<void> {
  // Node runs these in the same iteration, and between two of them all code that the first one has resumed.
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
    // One long slice, such as a scrape's first in an outage, must not put its owner behind all others for seconds.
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

/** Even a scrape that is owed more lets the probes run after this long, or after ten chunks that are unusually slow. */
const maxScrapeSliceMs = 250
/** How much time a scrape gets for each millisecond of other work. */
const scrapeWeight = 4
/** The time that all scrapes have taken. A scrape is owed nothing for the slices of another. */
let scrapedMs = 0

/**
 * Returns the function that a large scrape awaits before each chunk. After other work has kept it waiting, the scrape goes on
 * without a pause. So it gets most of the time, also beside work that is not cut into slices, such as a judgement.
 */
export function scrapeSlices(owner: object): () => Promise<void> {
  let owedMs = 0
  let sliceMs = 0
  let resumedAt = performance.now()
  return async () => {
    const pausedAt = performance.now()
    const tookMs = pausedAt - resumedAt
    // A longer time was probably spent waiting for a slow client.
    scrapedMs += Math.min(tookMs, maxScrapeSliceMs)
    owedMs = Math.max(0, owedMs - tookMs)
    // The first chunks are slow, because they judge every group. A pause after each would let a long judgement in.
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

/** A shorter piece of work needs no rest after it. */
const minLongWorkMs = 25
/** Enough to notice a closed connection, reconnect, judge the result and serve it. */
const maxRestMs = 150

let rested: Promise<void> = Promise.resolve()

/**
 * Waits for one long slice, for work that cannot be cut up, such as judging a large cluster. Such work runs one piece at
 * a time, with a rest after each. Otherwise each of the iterations that another cluster needs to reach a verdict could
 * be a long one.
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

/** Beyond this share of busy time, iterations grow long, because each finds more timers due than the one before. */
const maxUtilization = 0.7
const minSampleMs = 1_000
/** An overload counts for this long, so that the relief does not end as soon as it works. */
const overloadLastsMs = 20_000

/** Tells whether the event loop has lately had more work than time. A lack of CPU counts as work. */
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
