/**
 * One lane of a broker's gate: a queue in front of one connection. The gate (gate.ts) limits the requests that could
 * block the broker's threads. A broker handles the requests of a connection one at a time, so a lane holds at most one
 * thread, however many requests are under way.
 *
 * A timeout ends only the sender's wait: the broker may still be handling the request. So the lane sends nothing more
 * until the request or a repeat of it is answered, or the gate knows that the request has ended.
 */
import {
  laneDeadlineMs,
  responseDeadlineMs,
  slowResponseMs,
  stretchedDeadlineMs,
} from '../../../model/facts/response-times.ts'
import type { RequestSubject } from '../../../model/facts/unanswered.ts'
import type { Address } from '../../../model/helpers/address.ts'
import { failed, type Failure, type Result } from '../../../model/helpers/result.ts'
import type { Clock } from '../../../model/time/instant.ts'
import { deadline, unblockedNow } from '../../net/deadline.ts'
import { frameLimit } from '../../net/framer.ts'
import { notOffered, type ApiName, type ApiVersions, type Call } from '../api.ts'
import { closedByExporter, type Connection, type ConnectionOptions } from '../connection.ts'
import { maxQuotaWaitMs, throttleTimeMs } from '../request-quota.ts'
import { ApiLimits } from './api-limits.ts'
import type { GateDecision, LaneState, Recovery } from './decision.ts'
import { LaneConnection, outcomeOfClose, type Sender } from './lane-connection.ts'
import { LaneTimes } from './lane-times.ts'
import { RequestRepeats, type Repeat } from './repeats.ts'
import { lanes, type LaneName, type LaneTraits } from './requests.ts'
import { dayMs } from './schedule.ts'

export interface LaneRequest<T> {
  readonly sender: Sender
  readonly api: ApiName
  readonly subject?: RequestSubject | undefined
  readonly call: (versions: ApiVersions) => Call<T> | undefined
  readonly deadlineMs: number
  /** Builds the request to send as the repeat. Set if the original request must not be sent twice. */
  readonly repeatCall?: (versions: ApiVersions) => Call<unknown> | undefined
  /**
   * The connection to use, for a request about the server at the other end of that connection. The lane of such
   * requests has no connection of its own.
   */
  readonly connection?: Connection
  /** Gets the response's frame or the connection's failure, also after the deadline. */
  readonly onResponse?: (response: Result<Buffer>) => void
}

interface LaneSetup {
  readonly clock: Clock
  /** The broker's response time in ms, from its probes. */
  readonly probeMs: () => number
  /** When a probe of the broker last failed, in `mono` ms. */
  readonly probeFailedAt: () => number
  readonly decide: () => GateDecision
  readonly onHandlerFree: () => void
}

/** The request that the broker is handling. Times are in `mono` ms. */
export interface InFlightRequest {
  readonly api: ApiName
  readonly subject: RequestSubject | undefined
  /** When the broker could begin this request: when it was sent, or when the request before it was answered. */
  readonly since: number
  /** Set once it has missed its deadline. */
  readonly overdueAt: number | undefined
  /** Set once its connection has closed. No response can come then, but the thread may still be blocked. */
  readonly closedAt: number | undefined
}

interface QueuedRequest extends LaneRequest<unknown> {
  /** The usual deadline, on the clock of `unblockedNow`. */
  readonly until: number
  /**
   * The lane's longest response time while the request has waited. The longer that time, the later the request's
   * deadline.
   */
  responseMs: number
  readonly settle: (result: Result<unknown>) => void
  overdueAt: number | undefined
  closedAt?: number
  isAnswered?: true
}

/** How many requests each sender may have queued, so that one sender cannot fill the queue for the others. */
const maxQueued = 128
/**
 * How long an overdue request must have waited before its lane counts as taken. A request at the end of a poll can have
 * a very short deadline, and missing that deadline does not show a slow broker.
 */
const minTakenMs = 1_000
/** How often a request that has passed its usual deadline checks whether it may still wait. */
const recheckMs = 250
/** If a partial response pauses for this long, it is not expected to complete, and the connection is closed. */
const brokenOffMs = 10_000
/**
 * How long a lane counts as throttled after a throttled response. It is longer than the interval of the frequent polls,
 * so that lasting throttling is reported without gaps.
 */
const throttledMs = 20_000
/**
 * The extra wait that a throttled lane allows for a response. A request may follow a ping, whose response does not
 * announce its throttle time.
 */
const unannouncedThrottleMs = 2_500

export function unsent({ failure }: { readonly failure: Failure }): { readonly ok: false; readonly failure: Failure } {
  return { ok: false, failure: { ...failure, isUnsent: true } }
}

/** The result of a request that the gate did not send, as a precaution. It is no error of the broker. */
export const withheld = unsent(failed('hung', 'not requested, because it could block a thread of the broker'))

export class Lane implements LaneState {
  readonly name: LaneName
  readonly traits: LaneTraits
  readonly connection: LaneConnection
  readonly repeats: RequestRepeats
  /** When the last response arrived, in `mono` ms. */
  answeredAt: number | undefined
  droppedAt = -Infinity
  /** When an overdue request or its repeat was last answered. */
  recoveredAt = -Infinity
  lastRecovery: Recovery | undefined
  readonly #setup: LaneSetup
  readonly #limits = new ApiLimits()
  /** The senders whose last response was late. */
  readonly #late = new WeakSet<Sender>()
  #queued: QueuedRequest[] = []
  /** The requests in flight, oldest first. The broker has been handling the first one since `#firstSince`. */
  #sent: QueuedRequest[] = []
  #firstSince = 0
  /** `#firstSince` on the clock of `unblockedNow`. */
  #firstSinceUnblocked = 0
  /** The recent response times of each API that the broker has answered in this lane. */
  readonly #responseTimes = new Map<ApiName, LaneTimes>()
  #queuedSince: number | undefined
  #abandonedAt: number[] = []
  #throttledAt = -Infinity
  #isConfirming = false

  constructor(name: LaneName, address: Address, setup: LaneSetup) {
    this.name = name
    this.traits = lanes[name]
    this.connection = new LaneConnection(address)
    this.repeats = new RequestRepeats(address, setup.clock)
    this.#setup = setup
  }

  get isInUse(): boolean {
    return this.#queued.length + this.#sent.length > 0
  }

  get unanswered(): InFlightRequest | undefined {
    const [first] = this.#sent
    if (first === undefined) return undefined
    const { api, subject, overdueAt, closedAt } = first
    return { api, subject, since: this.#firstSince, overdueAt, closedAt }
  }

  /** The first request in flight, if it has missed its deadline. It keeps the lane from sending others. */
  get overdue(): InFlightRequest | undefined {
    return this.#sent[0]?.overdueAt === undefined ? undefined : this.unanswered
  }

  /**
   * The overdue request, once it has waited for `minTakenMs`. The lane then counts as taken, and the gate refuses new
   * requests for it.
   */
  get takenBy(): InFlightRequest | undefined {
    const { overdue } = this
    return overdue !== undefined && this.#now - overdue.since >= minTakenMs ? overdue : undefined
  }

  get isTaken(): boolean {
    return this.takenBy !== undefined
  }

  get isReceiving(): boolean {
    return this.connection.receiving !== undefined
  }

  get repeatedAt(): readonly number[] {
    return this.repeats.times
  }

  get latestRepeat(): Repeat | undefined {
    return this.repeats.latest
  }

  get testedAt(): readonly number[] {
    return this.repeats.testTimes
  }

  get queuedSince(): number | undefined {
    return this.#queued.length > 0 ? this.#queuedSince : undefined
  }

  /**
   * The number of abandoned Fetch requests, each of which may hold a thread. They count for a day, or until another
   * Fetch is answered.
   */
  get abandonedFetches(): number {
    return this.#abandonedAt.length
  }

  get isThrottled(): boolean {
    return this.#now - this.#throttledAt < throttledMs
  }

  hasAnswered(api: ApiName): boolean {
    return this.#responseTimes.has(api)
  }

  /** The longest of the last three responses to this API in this lane, in ms. */
  ownResponseMs(api: ApiName): number {
    return this.#responseTimes.get(api)?.longestMs(this.#setup.probeMs()) ?? 0
  }

  /** Whether a request to this API is waiting, or was answered within the last `ms`. */
  isAskedFor(api: ApiName, ms: number): boolean {
    const isWaiting = [...this.#sent, ...this.#queued].some((entry) => entry.api === api)
    return isWaiting || this.#now - (this.#responseTimes.get(api)?.answeredAt ?? -Infinity) < ms
  }

  /**
   * Discards the measured response time of this API. Call this if the last response was late for another reason than a
   * slow server.
   */
  forgetResponseTime(api: ApiName): void {
    this.#responseTimes.get(api)?.forget()
  }

  /** How long a response is expected to take now: as long as a probe, or as the requests in the lane have needed. */
  get responseMs(): number {
    let longestMs = this.#setup.probeMs()
    for (const { api } of [...this.#sent, ...this.#queued]) longestMs = Math.max(longestMs, this.ownResponseMs(api))
    return longestMs
  }

  async request<T>(request: LaneRequest<T>): Promise<Result<T>> {
    const { api, sender, deadlineMs } = request
    if (this.#queued.filter((entry) => entry.sender === sender).length >= maxQueued)
      return unsent(failed('hung', 'too many requests are waiting for this broker'))
    let settle: QueuedRequest['settle'] = () => undefined
    const response = new Promise<Result<unknown>>((resolve) => (settle = resolve))
    const entry: QueuedRequest = {
      ...request,
      until: unblockedNow() + deadlineMs,
      settle,
      overdueAt: undefined,
      responseMs: 0,
    }
    if (this.#queued.push(entry) === 1) this.#queuedSince = undefined
    this.#stretchWaits()
    this.advance()
    // The extra 10 ms let a connection attempt fail first, with its more specific reason.
    let inTime = await deadline(response, deadlineMs + 10)
    while (inTime === undefined && (this.#waitsForSlowBroker(entry) || this.#waitsForQuota(entry)))
      inTime = await deadline(response, recheckMs)
    // A response that has arrived but is still being decoded is no timeout, because the decoding time is not the
    // broker's.
    if (inTime !== undefined || entry.isAnswered === true) return (await response) as Result<T>
    entry.overdueAt = this.#now
    this.#queued = this.#queued.filter((other) => other !== entry)
    if (this.#sent.length === 0 && this.#setup.decide().action !== 'send') return withheld
    const waitedMs = entry.responseMs > slowResponseMs ? unblockedNow() - entry.until + deadlineMs : deadlineMs
    const timeout = failed('hung', `no answer to ${api} within ${Math.round(waitedMs)} ms`)
    if (!this.#sent.includes(entry)) return unsent(timeout)
    if (this.traits.endsAtDeadline === true) this.release()
    return timeout
  }

  /** Sends the unanswered request again. A response proves that nothing blocks the request. */
  async repeat(options: ConnectionOptions, isStillDue: () => boolean, isRenewal = false): Promise<void> {
    const [first] = this.#sent
    if (first === undefined) return
    const { api, sender, call, repeatCall = call } = first
    const callIfDue = ({ versions }: Connection) =>
      this.#sent[0] === first && isStillDue() ? repeatCall(versions) : undefined
    const probeMs = this.#setup.probeMs()
    const outcome = await this.repeats.send({ ...sender, options }, callIfDue, { probeMs, isRenewal })
    if (outcome === 'answered' && this.#sent[0] === first) this.#onRepeatAnswered()
    // If the service has refused this API every time, it never handled the original request either, so the lane can be
    // freed.
    const isAlwaysRefused = outcome === 'refused' && this.#limits.wasRefused(api) && !this.hasAnswered(api)
    if (this.#sent[0] === first && isAlwaysRefused) this.release()
  }

  review(): void {
    this.connection.disconnectIfIdle()
    // Try to send again, because the lane that was ahead in the wait for a request handler may have stopped waiting.
    if (this.queuedSince !== undefined) this.advance()
    const { receiving } = this.connection
    if (receiving !== undefined && receiving.silentMs >= brokenOffMs) this.connection.disconnect()
    if (this.repeats.hasResponseBegun) this.#onRepeatAnswered()
    if (this.#now - (this.#abandonedAt[0] ?? Infinity) >= dayMs) this.#abandonedAt.shift()
  }

  abandonFetch(): void {
    this.#abandonedAt.push(this.#now)
    this.release()
  }

  /**
   * Frees the lane: fails the requests in flight and closes the connection. The broker's thread may stay blocked, so
   * call this only if the broker can afford another request.
   */
  release(): void {
    const sender = this.#sent[0]?.sender
    if (sender === undefined) return
    this.droppedAt = this.#now
    for (const entry of this.#sent.splice(0)) entry.settle(closedByExporter)
    this.repeats.forget()
    this.connection.disconnect()
    this.#goOn()
    if (!sender.isClosed) sender.pollAgain?.()
  }

  /**
   * Forgets the lane's earlier requests and response times. Call this only if none of those requests can still hold a
   * thread.
   */
  reset(): void {
    this.#abandonedAt = []
    for (const responseTime of this.#responseTimes.values()) responseTime.forget()
    this.release()
  }

  /**
   * Call this when the broker or the network path to it has changed. The old connection may be dead, and a refused API
   * may now be accepted.
   */
  reconnect(): void {
    this.connection.retire()
    this.#limits.forgetRefusals()
  }

  close(): void {
    this.#failQueued(closedByExporter)
    this.connection.close()
    this.release()
  }

  /** Sends the queued requests, if the gate allows that. */
  advance(): void {
    const [next] = this.#queued
    if (next === undefined || this.#isConfirming || this.overdue !== undefined) return
    // Do not ping while the lane waits for a request handler, because the result would be outdated by the time that one
    // is free.
    if (this.#queuedSince !== undefined && !this.#mayBegin()) return
    const connection = next.connection ?? this.connection.confirmed
    if (connection !== undefined) this.#sendQueued(connection)
    else if (this.#sent.length === 0) void this.#confirm(next)
  }

  get #now(): number {
    return this.#setup.clock().mono
  }

  /**
   * Whether the gate lets the idle lane send a request. The lane keeps its place in the wait for a request handler only
   * while the lack of a handler is the gate's reason for refusing.
   */
  #mayBegin(): boolean {
    const { action, reason } = this.#setup.decide()
    if (action === 'withhold') this.#queuedSince = reason === 'busy' ? (this.#queuedSince ?? this.#now) : undefined
    return action === 'send'
  }

  /** Passes the lane's response time on to the waiting requests, and to the polls that have sent them. */
  #stretchWaits(): void {
    const { responseMs } = this
    for (const entry of [...this.#sent, ...this.#queued]) {
      entry.responseMs = Math.max(entry.responseMs, responseMs)
      if (entry.overdueAt === undefined) entry.sender.counters.waitsFor?.(entry.responseMs)
    }
  }

  /**
   * Whether a request may wait beyond its usual deadline because the broker is slow. False once the first request in
   * flight has waited much longer than the broker's response time.
   */
  #waitsForSlowBroker(entry: QueuedRequest): boolean {
    this.#stretchWaits()
    const { until, responseMs } = entry
    const firstWaitedMs = this.#sent.length === 0 ? 0 : unblockedNow() - this.#firstSinceUnblocked
    const isAdvancing = firstWaitedMs < laneDeadlineMs(minTakenMs, this.responseMs)
    return isAdvancing && unblockedNow() + recheckMs < stretchedDeadlineMs(until, responseMs)
  }

  /**
   * Whether a request may wait beyond its usual deadline because a quota throttles the lane. False once the broker has
   * stopped responding in this lane.
   */
  #waitsForQuota({ until }: QueuedRequest): boolean {
    const isAdvancing = this.#sent.length === 0 || this.#now < this.#firstSince + unannouncedThrottleMs
    return this.isThrottled && isAdvancing && unblockedNow() + minTakenMs < until + maxQuotaWaitMs
  }

  async #confirm({ sender, until, responseMs, deadlineMs: wholeMs }: QueuedRequest): Promise<void> {
    this.#isConfirming = true
    // The time left is counted to the stretched deadline. In a slow lane, the wait for a request handler can use up the
    // usual deadline, which would leave the ping no time.
    const leftMs = Math.min(wholeMs, stretchedDeadlineMs(until, responseMs) - unblockedNow())
    const usualMs = Math.max(this.isThrottled ? unannouncedThrottleMs : 1, leftMs)
    const deadlineMs = responseDeadlineMs(usualMs, this.#setup.probeMs())
    const confirmed = await (this.traits.skipsPing === true
      ? this.connection.connect(sender, deadlineMs)
      : this.connection.confirm(sender, deadlineMs))
    this.#isConfirming = false
    if (confirmed.ok) {
      this.#sendQueued(confirmed.value)
      return
    }
    // If connecting or the ping timed out, the requests whose deadline is more than `minTakenMs` later stay queued for
    // another attempt. After any other failure, all queued requests fail.
    const isTimeout = confirmed.failure.reason === 'hung' || confirmed.failure.reason === 'timeout'
    this.#failQueued(confirmed, isTimeout ? until + minTakenMs : Infinity)
    this.advance()
  }

  #failQueued(failure: { readonly failure: Failure }, dueBefore = Infinity): void {
    for (const entry of this.#queued) if (entry.until <= dueBefore) entry.settle(unsent(failure))
    this.#queued = this.#queued.filter(({ until }) => until > dueBefore)
  }

  /**
   * Sends the queued requests, keeping each sender's order. If a sender has filled its window, the other senders'
   * requests overtake its own.
   */
  #sendQueued(connection: Connection): void {
    if (this.#sent.length === 0 && !this.#mayBegin()) return
    this.#queuedSince = undefined
    const full = new Set<Sender>()
    for (const entry of this.#queued.splice(0)) {
      const { sender, api } = entry
      if (this.#sent.filter((other) => other.sender === sender).length >= this.#limits.windowOf(api)) full.add(sender)
      if (sender.isClosed) entry.settle(unsent(closedByExporter))
      else if (this.#limits.isPaused(api, this.#now))
        entry.settle(unsent(failed('closed', `the broker keeps closing the connection at ${api}`)))
      else if (full.has(sender)) this.#queued.push(entry)
      // A bug in one source must not make the lane unusable for the other sources.
      else
        this.#send(entry, entry.connection ?? connection).catch((error: unknown) =>
          this.#end(entry, failed('protocol', String(error))),
        )
    }
  }

  async #send(entry: QueuedRequest, connection: Connection): Promise<void> {
    const call = entry.call(connection.versions)
    if (call === undefined) {
      entry.settle(notOffered)
      return
    }
    if (this.#sent.push(entry) === 1) this.#beginFirst(Math.max(0, this.#firstSince - this.#now))
    connection.limitFrames(Math.max(...this.#sent.map(({ sender }) => sender.options.maxFrameBytes ?? frameLimit)))
    const response = await connection.send(call, Infinity, entry.sender.counters)
    // Ignore the result if the request was released, or was queued again because an earlier request ended the
    // connection.
    if (this.#sent[0] !== entry && (!response.ok || !this.#sent.includes(entry))) return
    entry.onResponse?.(response)
    if (!response.ok) {
      this.#onClosed(entry, connection, response.failure)
      return
    }
    if (call.mutesConnection?.(response.value) === true) this.connection.retire()
    this.#onResponse(entry, throttleTimeMs(call, response.value))
    const isAwaited = entry.overdueAt === undefined
    const result = isAwaited ? await connection.decode(call, response.value, entry.sender.counters) : undefined
    this.#end(entry, result)
  }

  #onRepeatAnswered(): void {
    this.recoveredAt = this.answeredAt = this.#now
    this.lastRecovery = { lostAt: this.#firstSince, at: this.#now }
    this.release()
  }

  #onResponse(entry: QueuedRequest, throttleMs: number): void {
    const { api, sender } = entry
    const isOverdue = entry.overdueAt !== undefined
    const now = this.#now
    entry.isAnswered = true
    this.#sent = this.#sent.filter((other) => other !== entry)
    this.#limits.answered(api, now - this.#firstSince)
    const responseTime = this.#responseTimes.getOrInsertComputed(api, () => new LaneTimes())
    const wasBrokerSlow = this.#setup.probeMs() > slowResponseMs || this.#setup.probeFailedAt() >= this.#firstSince
    responseTime.note({ tookMs: Math.max(0, unblockedNow() - this.#firstSinceUnblocked), wasBrokerSlow }, now)
    this.repeats.forget()
    if (api === 'Fetch') this.#abandonedAt = []
    if (throttleMs > 0) this.#throttledAt = now
    if (isOverdue) this.recoveredAt = now
    this.answeredAt = now
    this.#beginFirst(throttleMs)
    // After a late response, let the source poll again. But not twice in a row, or a broker that is always too slow
    // would be polled without a pause.
    if (isOverdue && !this.#late.has(sender)) sender.pollAgain?.()
    if (isOverdue) this.#late.add(sender)
    else this.#late.delete(sender)
  }

  /**
   * Records when the broker begins to handle the first request in flight: after `delayMs`, the remaining throttle time.
   */
  #beginFirst(delayMs: number): void {
    this.#firstSince = this.#now + delayMs
    this.#firstSinceUnblocked = unblockedNow() + delayMs
  }

  /**
   * Handles a connection that closed while the broker was handling `first`. The broker has not begun the requests
   * behind `first`, so those of other senders are queued again.
   */
  #onClosed(first: QueuedRequest, connection: Connection, failure: Failure): void {
    const now = this.#now
    for (const entry of this.#sent.splice(0).reverse()) {
      if (entry.sender === first.sender) entry.settle({ ok: false, failure })
      else if (entry.overdueAt === undefined) this.#queued.unshift(entry)
    }
    const outcome =
      this.traits.holdsHandler && outcomeOfClose(first.api, connection, now - this.#firstSince, this.#setup.probeMs())
    if (outcome === 'refused') this.#limits.refused(first.api, now)
    if (outcome === 'lost') {
      first.overdueAt ??= now
      first.closedAt = now
      this.#sent.push(first)
      this.#failQueued({ failure })
      return
    }
    this.droppedAt = now
    this.repeats.forget()
    this.#goOn()
  }

  #end(entry: QueuedRequest, result: Result<unknown> | undefined): void {
    if (result !== undefined) entry.settle(result)
    this.#goOn()
  }

  #goOn(): void {
    if (this.traits.holdsHandler && this.#sent.length === 0) this.#setup.onHandlerFree()
    else this.advance()
  }
}
