/** A server's response time: the longest of its last three responses, including those that missed their deadline. */

const keptResponses = 3

export class ResponseTime {
  #recentMs: readonly number[] = []

  /** 0 before the first response. */
  get ms(): number {
    return Math.max(0, ...this.#recentMs)
  }

  /** Measure `tookMs` with `unblockedNow`, so that a stall of the exporter is not blamed on the server. */
  note(tookMs: number): void {
    this.#recentMs = [...this.#recentMs.slice(1 - keptResponses), tookMs]
  }

  /** Call this when the server's process has exited. */
  forget(): void {
    this.#recentMs = []
  }
}
