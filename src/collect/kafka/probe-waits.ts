/**
 * Times the requests on a probe's connections. A deadline only reports a request as overdue. The request keeps waiting,
 * because an overloaded server answers it later, and that response counts like any other.
 */
import { maxResponseDeadlineMs, responseDeadlineMs } from '../../model/facts/response-times.ts'
import { failed, type Result } from '../../model/helpers/result.ts'
import { deadline, unblockedNow } from '../net/deadline.ts'
import { ResponseTime } from '../net/response-time.ts'
import type { ApiName, Call } from './api.ts'
import type { Connection } from './connection.ts'
import { throttleTimeMs } from './request-quota.ts'

/** The requests whose times make up the response time. A request handler answers each of them from memory. */
const probeApis: ReadonlySet<ApiName> = new Set(['Metadata', 'DescribeCluster', 'DescribeQuorum'])
/** A network thread may answer these by itself, so a quick response says nothing about the request handlers. */
const handshakeApis: ReadonlySet<ApiName> = new Set(['ApiVersions', 'SaslHandshake'])

/** What to do about a request that has missed its deadline. `wasLate`: an earlier one on the connection did so too. */
type OnOverdue = (timeout: ReturnType<typeof failed>, wasLate: boolean) => void

export class ProbeWaits {
  readonly #responseTime = new ResponseTime()
  readonly #usualDeadlineMs: number
  readonly #measured: ((responseMs: number) => void) | undefined

  constructor(usualDeadlineMs: number, measured?: (responseMs: number) => void) {
    this.#usualDeadlineMs = usualDeadlineMs
    this.#measured = measured
  }

  get responseMs(): number {
    return this.#responseTime.ms
  }

  /** Call this when the server's process has exited, because the next process starts with the usual deadline. */
  forget(): void {
    this.#responseTime.forget()
    this.#measured?.(0)
  }

  /** The deadline for one round trip. */
  get deadlineMs(): number {
    return responseDeadlineMs(this.#usualDeadlineMs, this.responseMs)
  }

  /** Takes over the waits for the connection's probe and handshake requests. */
  watch(connection: Connection, onOverdue: OnOverdue): void {
    let wasLate = false
    let lastThrottleMs = 0
    const wait = async (call: Call<unknown>, response: Promise<Result<Buffer>>): Promise<Result<Buffer>> => {
      const [sentAt, { deadlineMs }] = [unblockedNow(), this]
      const isOverdue = (await deadline(response, deadlineMs)) === undefined
      if (isOverdue) {
        onOverdue(failed('hung', `no answer to ${call.api} within ${Math.round(deadlineMs)} ms`), wasLate)
        // This wait only lets `unblockedNow` notice the exporter's own stalls.
        await deadline(response, maxResponseDeadlineMs)
      }
      wasLate = isOverdue
      const frame = await response
      if (!frame.ok) return frame
      // A quota delays the next request (KIP-219), or before Kafka 2.0 the response itself.
      const throttleMs = throttleTimeMs(call, frame.value)
      const tookMs = Math.max(0, unblockedNow() - sentAt - Math.max(throttleMs, lastThrottleMs))
      lastThrottleMs = throttleMs
      if (probeApis.has(call.api) || tookMs > this.responseMs) this.#responseTime.note(tookMs)
      this.#measured?.(this.responseMs)
      return frame
    }
    connection.waiter = { takes: (api) => probeApis.has(api) || handshakeApis.has(api), wait }
  }
}
