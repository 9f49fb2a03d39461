/**
 * Passes the reports of polls that end together to the store in one call, so that they are judged once. The sources
 * poll on a common beat, and a judgement costs more than most polls do.
 */
import type { Report } from '../engine/store.ts'

/** How long a report may wait for others. A healthy broker in the same network responds within this time. */
export const maxWaitMs = 10

interface Batch {
  readonly reports: Report[]
  /** Resolves with the ms that judging took. */
  readonly judged: PromiseWithResolvers<number>
  timer?: NodeJS.Timeout
}

export class ReportBatch {
  readonly #accept: (reports: readonly Report[]) => void
  readonly #expected: () => number
  #batch: Batch | undefined

  /**
   * `expected` returns how many reports a full batch has: one for each source that is polling, or will begin within
   * `maxWaitMs`. A source counts as polling until its report is judged.
   */
  constructor(accept: (reports: readonly Report[]) => void, expected: () => number) {
    this.#accept = accept
    this.#expected = expected
  }

  /** Resolves once the report is judged, with the ms that this took for its whole batch. */
  add(report: Report): Promise<number> {
    const batch = (this.#batch ??= { reports: [], judged: Promise.withResolvers() })
    batch.reports.push(report)
    if (batch.reports.length >= this.#expected()) this.flush()
    else batch.timer ??= setTimeout(() => this.flush(), maxWaitMs)
    return batch.judged.promise
  }

  /** Judges the waiting reports now. */
  flush(): void {
    if (this.#batch === undefined) return
    const { reports, judged, timer } = this.#batch
    this.#batch = undefined
    clearTimeout(timer)
    const startedAt = performance.now()
    try {
      this.#accept(reports)
      judged.resolve(performance.now() - startedAt)
    } catch (error) {
      judged.reject(error)
    }
  }
}
