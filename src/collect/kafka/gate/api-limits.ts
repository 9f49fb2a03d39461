/**
 * Limits the requests to each API in one lane (a connection to a broker, with its queue), according to how the broker
 * has treated the earlier requests. Times are in `mono` ms.
 */
import type { ApiName } from '../api.ts'

/**
 * The bounds of the window: how many requests one sender may have in flight. A slow link needs a large window. But
 * another sender's request waits behind all of them, so the window grows only while the broker needs less than
 * `quickMs` for each request.
 */
const windows = { min: 3, max: 16 }
const quickMs = 50

/**
 * How long an API is paused after the second refusal in a row, because each refusal costs a new connection. The pause
 * doubles with each further refusal.
 */
const firstPauseMs = 1_000
/** The longest pause after a refusal, so that the metrics return soon after a proxy's fault has ended. */
const maxPauseMs = 10_000

export class ApiLimits {
  readonly #windows = new Map<ApiName, number>()
  readonly #pauses = new Map<ApiName, { readonly until: number; readonly nextMs: number }>()

  windowOf(api: ApiName): number {
    return this.#windows.get(api) ?? windows.min
  }

  isPaused(api: ApiName, now: number): boolean {
    return now < (this.#pauses.get(api)?.until ?? now)
  }

  wasRefused(api: ApiName): boolean {
    return this.#pauses.has(api)
  }

  answered(api: ApiName, tookMs: number): void {
    const window = this.windowOf(api) + (tookMs < quickMs ? 2 : -2)
    this.#windows.set(api, Math.min(windows.max, Math.max(windows.min, window)))
    this.#pauses.delete(api)
  }

  /** Records a refusal: the broker has closed the connection at once instead of responding. */
  refused(api: ApiName, now: number): void {
    const pauseMs = this.#pauses.get(api)?.nextMs ?? 0
    this.#pauses.set(api, { until: now + pauseMs, nextMs: Math.min(maxPauseMs, Math.max(firstPauseMs, 2 * pauseMs)) })
  }

  forgetRefusals(): void {
    this.#pauses.clear()
  }
}
