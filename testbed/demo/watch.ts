/** Polls /metrics, the status and the groups four times a second, and prints each change with the time since the last command. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Status } from '../../src/answers/status/status-json.ts'
import { verdictLine } from '../../src/answers/status/text.ts'
import { fetchText } from '../exporter/fetch-text.ts'
import { diagnosisChanges, readDiagnoses, type Diagnoses } from './diagnoses.ts'
import { changesBetween, isSameVerdict, readSample, type Sample } from './watched.ts'

const EVERY_MS = 250
const SCRAPE_DEADLINE_MS = 2_000
const MAX_SETTLE_S = 15

export class Watch {
  /** If both are false, only verdicts are printed. */
  printsSeries = false
  printsGroups = false
  readonly #url: string
  readonly #print: (line: string) => void
  #sample: Sample | undefined
  #groups: Diagnoses = new Map()
  #verdict = ''
  #level: Status['level'] = 'unknown'
  #nextSteps: Status['nextSteps'] = []
  #since = performance.now()
  #isSilent = false
  #timer: NodeJS.Timeout | undefined
  #isOver = false

  constructor(url: string, say: (line: string) => void) {
    this.#url = url
    this.#print = say
  }

  get sample(): Sample | undefined {
    return this.#sample
  }

  get groups(): Diagnoses {
    return this.#groups
  }

  get nextSteps(): Status['nextSteps'] {
    return this.#nextSteps
  }

  /** Waits until there is a verdict and the metrics have not changed for a second, or gives up. */
  async settle(): Promise<void> {
    for (let second = 0; second < MAX_SETTLE_S; second++) {
      const before = this.#sample
      await sleep(1_000)
      const now = this.#sample
      if (before && now && before !== now && this.#level !== 'unknown' && changesBetween(before, now).length === 0)
        return
    }
  }

  start(): void {
    void this.#poll()
  }

  end(): void {
    this.#isOver = true
    clearTimeout(this.#timer)
  }

  /** Resets the elapsed time that prefixes each line. */
  restartClock(): void {
    this.#since = performance.now()
  }

  elapsed(): string {
    return `+${((performance.now() - this.#since) / 1000).toFixed(1)} s`.padEnd(9)
  }

  async #poll(): Promise<void> {
    const began = performance.now()
    try {
      const [sample, status, groups] = await Promise.all([
        scrape(this.#url),
        readStatus(this.#url),
        readDiagnoses(this.#url, SCRAPE_DEADLINE_MS),
      ])
      this.#level = status.level
      this.#nextSteps = status.nextSteps
      this.#printChanges(sample, groups, verdictLine(status))
    } catch (error) {
      if (!this.#isSilent && !this.#isOver)
        this.#print(`${this.elapsed()} /metrics: ${error instanceof Error ? error.message : String(error)}`)
      this.#isSilent = true
    }
    if (this.#isOver) return
    this.#timer = setTimeout(() => void this.#poll(), Math.max(0, began + EVERY_MS - performance.now()))
  }

  #printChanges(sample: Sample, groups: Diagnoses, verdict: string): void {
    if (this.#isOver) return
    this.#isSilent = false
    const changes = this.#sample === undefined || !this.printsSeries ? [] : changesBetween(this.#sample, sample)
    if (this.printsGroups) changes.push(...diagnosisChanges(this.#groups, groups))
    this.#sample = sample
    this.#groups = groups
    for (const change of changes) this.#print(`${this.elapsed()} ${change}`)
    if (!isSameVerdict(this.#verdict, verdict)) this.#print(`${this.elapsed()} ${verdict}`)
    this.#verdict = verdict
  }
}

export async function scrape(url: string): Promise<Sample> {
  return readSample(await read(url))
}

/** Fetches `/api/v1/status` from the exporter that serves `metricsUrl`. */
export async function readStatus(metricsUrl: string): Promise<Status> {
  return JSON.parse(await read(new URL('/api/v1/status', metricsUrl).href)) as Status
}

function read(url: string): Promise<string> {
  return fetchText(url, false, AbortSignal.timeout(SCRAPE_DEADLINE_MS))
}
