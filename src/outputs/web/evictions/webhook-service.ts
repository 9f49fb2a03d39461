/**
 * Decides when this process joins and leaves the Service of the eviction webhook: it joins once it can decide on
 * evictions. After its own eviction, it leaves only when a successor has joined.
 */
import { randomUUID } from 'node:crypto'
import type { RequestListener } from 'node:http'
import { get } from 'node:https'
import { setTimeout as pause } from 'node:timers/promises'
import type { Address } from '../../../model/helpers/address.ts'
import { systemClock, type Clock } from '../../../model/time/instant.ts'

export const readyPath = '/-/ready'
const processHeader = 'x-exporter-process'

/**
 * After this time the process reports ready even if it cannot judge evictions. An exporter that is not ready is not
 * reachable at all, and it is needed most when Kafka does not respond.
 */
const maxStartMs = 20_000
/** A stop signal this soon after an allowed eviction is the result of that eviction. */
const signalWithinMs = 60_000
const maxHandOverMs = 60_000
/**
 * How many consecutive responses must come from a successor. One is not enough, because the nodes do not all learn of a
 * new endpoint at the same moment.
 */
const confirmations = 3

export class WebhookService {
  readonly #id = randomUUID()
  readonly #canJudge: () => boolean
  readonly #clock: Clock
  readonly #startedAt: number
  #isReady = false
  #evictedAt = -Infinity

  constructor(canJudge: () => boolean, clock = systemClock) {
    this.#canJudge = canJudge
    this.#clock = clock
    this.#startedAt = clock().mono
  }

  /**
   * Wraps a handler so that the readiness probe fails until the process can judge evictions. Readiness is never
   * withdrawn afterwards: without an endpoint, `failurePolicy: Ignore` allows every eviction.
   */
  gate(handler: RequestListener): RequestListener {
    return (request, response) => {
      const isProbe = request.url === readyPath
      if (isProbe) {
        this.#isReady ||= this.#clock().mono - this.#startedAt >= maxStartMs || this.#canJudge()
        response.setHeader(processHeader, this.#id)
      }
      if (!isProbe || this.#isReady) handler(request, response)
      else response.writeHead(503, { 'Content-Type': 'text/plain' }).end('not ready, cannot judge evictions yet\n')
    }
  }

  noteOwnEviction(): void {
    this.#evictedAt = this.#clock().mono
  }

  get isEvicted(): boolean {
    return this.#clock().mono - this.#evictedAt < signalWithinMs
  }

  /**
   * Waits until another exporter process responds at the Service. This holds up the next drain, because a drain waits
   * for the pods that it has evicted. Resolves with false if no successor has responded in time.
   */
  async awaitSuccessor(service: Address, intervalMs = 1_000): Promise<boolean> {
    const until = this.#clock().mono + maxHandOverMs
    let seen = 0
    while (this.#clock().mono < until) {
      seen = (await this.#isServedByOther(service)) ? seen + 1 : 0
      if (seen === confirmations) return true
      await pause(intervalMs)
    }
    return false
  }

  #isServedByOther({ host, port }: Address): Promise<boolean> {
    // Skip certificate verification, because the exporter does not have the webhook's CA. That is safe: the request has
    // nothing secret, and a forged response only ends the wait.
    const options = { host, port, path: readyPath, agent: false, rejectUnauthorized: false }
    return new Promise((resolve) => {
      get({ ...options, signal: AbortSignal.timeout(2_000) }, (response) => {
        resolve(response.statusCode === 200 && response.headers[processHeader] !== this.#id)
        response.destroy()
      }).on('error', () => resolve(false))
    })
  }
}
