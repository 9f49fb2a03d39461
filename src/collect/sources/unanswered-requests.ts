/**
 * Decides which brokers may be asked for topic configs after a request that got no response. In ZooKeeper mode a broker
 * reads topic configs from ZooKeeper. Without a quorum, each request blocks one of the broker's request handler threads
 * (num.io.threads, 8 by default) until the quorum is back, even if the connection is closed. See contributing/decisions/0009.
 */
import type { AnsweringBroker } from './answering-brokers.ts'

/**
 * After a request gets no response, the other brokers are not asked for this long. Then another broker is tried, in
 * case only the first broker is cut off from ZooKeeper.
 */
const nextBrokerAfterMs = 5 * 60_000

/**
 * If a broker's connection closed without a response, the broker is asked again after this delay. If that request also
 * gets no response, the delay doubles.
 */
const firstPauseMs = 10 * 60_000
const maxPauseMs = 20 * 60_000

export type AskedBroker = Pick<AnsweringBroker, 'text' | 'returnedAt'>

interface UnansweredRequest {
  /** When the request failed, in `mono` ms. */
  readonly since: number
  readonly pauseMs: number
  /**
   * The broker's `returnedAt` at the time of the request. A different value later means that the broker was down in
   * between.
   */
  readonly returnedAt: number | undefined
  /** The connection is closed, so no response will come. */
  readonly isClosed: boolean
  /** Whether this unanswered request pauses requests to the other brokers. The pause ends once any broker responds. */
  readonly delaysOthers: boolean
}

export class UnansweredRequests {
  /** `host:port` -> its unanswered request. */
  readonly #requests = new Map<string, UnansweredRequest>()

  /**
   * The brokers that may get a request now. After one broker leaves a request unanswered, requests to all brokers are
   * normally paused. The other brokers may still be asked in two cases:
   * - The broker that did not respond is down.
   * - ZooKeeper reports a quorum (`hasQuorum`), and only one broker did not respond. That broker alone may be cut off
   *   from ZooKeeper. (With two such brokers, all brokers may be cut off.)
   */
  askable<T extends AskedBroker>(brokers: readonly T[], now: number, hasQuorum = false): readonly T[] {
    for (const broker of brokers) if (this.#hasRestarted(broker)) this.#requests.delete(broker.text)
    const silent = brokers
      .flatMap(({ text }) => this.#requests.get(text) ?? [])
      .filter((request) => request.delaysOthers)
    const isPaused = silent.some(({ since }) => now - since < nextBrokerAfterMs)
    if (isPaused && (!hasQuorum || silent.length > 1)) return []
    return brokers.filter(({ text }) => {
      const request = this.#requests.get(text)
      return request === undefined || (request.isClosed && now - request.since >= request.pauseMs)
    })
  }

  /** When the oldest pending request timed out, in `mono` ms. Requests on closed connections are ignored. */
  get waitingSince(): number | undefined {
    const open = [...this.#requests.values()].filter(({ isClosed }) => !isClosed)
    return open.length === 0 ? undefined : Math.min(...open.map(({ since }) => since))
  }

  add({ text, returnedAt }: AskedBroker, now: number, isClosed: boolean): void {
    const previous = this.#requests.get(text)
    const pauseMs = previous === undefined ? firstPauseMs : Math.min(previous.pauseMs * 2, maxPauseMs)
    this.#requests.set(text, { since: now, pauseMs, returnedAt, isClosed, delaysOthers: true })
  }

  /** Records a response. It proves that ZooKeeper has a quorum, so the pause for the other brokers ends. */
  answered(text: string): void {
    this.#requests.delete(text)
    for (const [other, request] of this.#requests) this.#requests.set(other, { ...request, delaysOthers: false })
  }

  connectionClosed(text: string): void {
    const request = this.#requests.get(text)
    if (request !== undefined) this.#requests.set(text, { ...request, isClosed: true })
  }

  /** Forgets the request to a process that no longer exists. */
  forget(text: string): void {
    this.#requests.delete(text)
  }

  /** Forgets the requests to brokers that are not in `expected`. */
  keep(expected: ReadonlySet<string>): void {
    for (const text of this.#requests.keys()) if (!expected.has(text)) this.#requests.delete(text)
  }

  /**
   * Whether the broker has restarted since its unanswered request. A restart frees the blocked thread. If the broker
   * was seen down but the request's connection is still open, the broker was only paused and has not restarted.
   */
  #hasRestarted({ text, returnedAt }: AskedBroker): boolean {
    const request = this.#requests.get(text)
    return request?.isClosed === true && request.returnedAt !== returnedAt
  }
}
