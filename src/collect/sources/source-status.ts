/**
 * Counts the requests, failures and CPU time of one source, and derives its `SourceStatus`. A source polls one kind of
 * data.
 */
import type { Instant } from '../../model/time/instant.ts'
import { isLocalLimit, type Failure } from '../../model/helpers/result.ts'
import type { OverLimit, SourceStatus } from '../../model/source-status.ts'
import { stretchedMaxAgeMs } from '../../model/facts/response-times.ts'
import { isRateLimited } from '../../model/facts/throttling.ts'
import type { PollReport } from './runner.ts'
import type { Counters } from './source.ts'

/**
 * The maximum number of distinct values of the label `target`. The limit is needed because brokers in containers may
 * get a new address at every start. Errors of further targets are counted as `other`.
 */
const maxTargets = 1_000

export class SourceCounters implements Counters {
  #status: SourceStatus
  /** Reset to undefined whenever a counter changes. */
  #cachedStatus: SourceStatus | undefined
  #busyMs = 0
  /** The longest response time that the running poll, and the poll before it, have waited for. */
  #waitedFor = { running: 0, last: 0 }
  #refusal: string | undefined
  #overLimit: OverLimit | undefined
  /** The local limit that the running poll has run into. */
  #localLimit: string | undefined
  readonly #sent = new Map<string, number>()
  readonly #errors = new Map<string, Map<string, number>>()

  constructor(name: string, maxAgeMs: number) {
    this.#status = { name, maxAgeMs, failures: 0, sent: new Map(), errors: [] }
  }

  get status(): SourceStatus {
    const errors = (): SourceStatus['errors'] =>
      [...this.#errors].flatMap(([target, reasons]) =>
        [...reasons].map(([reason, count]) => ({ target, reason, count })),
      )
    return (this.#cachedStatus ??= {
      ...this.#status,
      maxAgeMs: this.maxAgeMs,
      sent: new Map(this.#sent),
      errors: errors(),
    })
  }

  /** The response time of the slowest server that the source waits for. */
  get responseMs(): number {
    return Math.max(this.#waitedFor.running, this.#waitedFor.last)
  }

  get maxAgeMs(): number {
    return stretchedMaxAgeMs(this.#status.maxAgeMs, this.responseMs)
  }

  waitsFor(responseMs: number): void {
    if (responseMs <= this.#waitedFor.running) return
    this.#waitedFor.running = responseMs
    this.#cachedStatus = undefined
  }

  /** Makes the counters of these APIs start at 0. */
  expect(apis: readonly string[]): void {
    for (const api of apis) this.#sent.getOrInsert(api, 0)
    this.#cachedStatus = undefined
  }

  sent(api: string): void {
    this.#sent.set(api, (this.#sent.get(api) ?? 0) + 1)
    this.#cachedStatus = undefined
  }

  failed(target: string, failure: Failure): void {
    // Count throttling separately from `auth`: a rate limit is neither wrong credentials nor a missing ACL.
    const reason = isRateLimited(failure) ? 'throttled' : failure.reason
    this.#count(target, reason)
    if (isLocalLimit(failure)) this.#localLimit = failure.detail
    if (reason === 'auth') this.#refusal = `${target}: ${failure.detail}`
  }

  overLimit(excess: OverLimit): void {
    this.#overLimit = excess
  }

  busy(ms: number): void {
    this.#busyMs += ms
  }

  takeBusyMs(): number {
    const ms = this.#busyMs
    this.#busyMs = 0
    return ms
  }

  polled(report: PollReport, now: Instant): void {
    this.#cachedStatus = undefined
    this.#waitedFor = { running: 0, last: this.#waitedFor.running }
    const usable = report.fact !== undefined
    if (usable) this.#refusal = undefined
    if (usable) this.#overLimit = undefined
    if (report.failure !== undefined) this.#count('', report.failure.reason)
    this.#status = {
      ...this.#status,
      up: usable,
      hasAsked: this.#status.hasAsked === true || usable || this.#errors.size > 0 || this.#overLimit !== undefined,
      failures: usable ? 0 : this.#status.failures + 1,
      lastSuccess: usable ? now : this.#status.lastSuccess,
      durationMs: report.tookMs,
      failure: report.failure,
      refusal: this.#refusal,
      overLimit: this.#overLimit,
      ...(this.#localLimit !== undefined && { localLimit: { detail: this.#localLimit, at: now.mono } }),
    }
    this.#localLimit = undefined
  }

  #count(target: string, reason: string): void {
    const label = this.#errors.has(target) || this.#errors.size < maxTargets ? target : 'other'
    const reasons = this.#errors.getOrInsertComputed(label, () => new Map())
    reasons.set(reason, (reasons.get(reason) ?? 0) + 1)
    this.#cachedStatus = undefined
  }
}
