/**
 * One lane of a broker's gate: a queue in front of one connection. A broker handles the requests of a connection one at a
 * time, so a lane holds at most one thread, however many requests are under way.
 *
 * A timeout ends the sender's waiting, and not the request. Nothing more is sent until the response comes, or the gate
 * calls `release`.
 */
import type { RequestSubject } from '../../../model/facts/unanswered.ts'
import type { Address } from '../../../model/helpers/address.ts'
import { failed, type Failure, type Result } from '../../../model/helpers/result.ts'
import type { Clock } from '../../../model/time/instant.ts'
import { deadline, unblockedNow } from '../../net/deadline.ts'
import { frameLimit } from '../../net/framer.ts'
import { notOffered, type ApiName, type ApiVersions, type Call } from '../api.ts'
import { closedByExporter, type Connection } from '../connection.ts'
import { ApiLimits } from './api-limits.ts'
import { LaneConnection, type Sender } from './lane-connection.ts'
import type { LaneTraits } from './requests.ts'

export interface LaneRequest<T> {
  readonly sender: Sender
  readonly api: ApiName
  readonly subject?: RequestSubject | undefined
  readonly call: (versions: ApiVersions) => Call<T> | undefined
  readonly deadlineMs: number
}

/** The request that the broker is handling. Times are in `mono` ms. */
export interface Unanswered {
  readonly api: ApiName
  readonly subject: RequestSubject | undefined
  /** When it was sent, or the request before it was answered. */
  readonly since: number
  /** Set once it has missed its deadline. */
  readonly overdueAt: number | undefined
  /** Set once its connection has closed. No response can come then, but the thread may still be blocked. */
  readonly closedAt?: number
}

interface Entry extends LaneRequest<unknown> {
  /** The deadline, on the clock of `unblockedNow`. */
  readonly until: number
  readonly settle: (result: Result<unknown>) => void
  overdueAt: number | undefined
  isAnswered?: true
}

/** For each sender, so that one cannot fill the queue for the others. */
const maxQueued = 128
/** A request at the end of a poll can have a very short deadline. To miss that does not show a slow broker. */
const minTakenMs = 1_000
/** To close the connection this soon is how brokers and proxies refuse a request. */
const refusalMs = 2_000

export function unsent({ failure }: { readonly failure: Failure }): Result<never> {
  return { ok: false, failure: { ...failure, isUnsent: true } }
}

export class Lane {
  readonly traits: LaneTraits
  readonly connection: LaneConnection
  /** When the last response arrived, in `mono` ms. */
  answeredAt: number | undefined
  readonly #clock: Clock
  readonly #limits = new ApiLimits()
  /** The senders whose last response was late. */
  readonly #late = new WeakSet<Sender>()
  #queued: Entry[] = []
  /** Oldest first. The broker is handling the first one, since `#firstSince`. */
  #sent: Entry[] = []
  #firstSince = 0
  #lost: Unanswered | undefined
  #lostSender: Sender | undefined
  readonly #answeredAtByApi = new Map<ApiName, number>()
  #isConfirming = false

  constructor(address: Address, traits: LaneTraits, clock: Clock) {
    this.traits = traits
    this.connection = new LaneConnection(address)
    this.#clock = clock
  }

  get isInUse(): boolean {
    return this.#queued.length + this.#sent.length > 0
  }

  get unanswered(): Unanswered | undefined {
    const [first] = this.#sent
    if (first === undefined) return this.#lost
    return { api: first.api, subject: first.subject, since: this.#firstSince, overdueAt: first.overdueAt }
  }

  /** The request that keeps the lane from sending others. */
  get overdue(): Unanswered | undefined {
    return this.#sent[0]?.overdueAt === undefined ? this.#lost : this.unanswered
  }

  /** The overdue request, once it is no use to wait for it. */
  get takenBy(): Unanswered | undefined {
    const { overdue } = this
    return overdue !== undefined && this.#clock().mono - overdue.since >= minTakenMs ? overdue : this.#lost
  }

  hasAnswered(api: ApiName, since: number): boolean {
    return (this.#answeredAtByApi.get(api) ?? -Infinity) >= since
  }

  async request<T>(request: LaneRequest<T>): Promise<Result<T>> {
    const { api, sender, deadlineMs } = request
    if (this.#queued.filter((entry) => entry.sender === sender).length >= maxQueued)
      return unsent(failed('hung', 'too many requests are waiting for this broker'))
    let settle: Entry['settle'] = () => undefined
    const response = new Promise<Result<unknown>>((resolve) => (settle = resolve))
    const entry: Entry = { ...request, until: unblockedNow() + deadlineMs, settle, overdueAt: undefined }
    this.#queued.push(entry)
    this.#advance()
    // The extra 10 ms let a connection attempt fail first, with its more specific reason.
    const inTime = await deadline(response, deadlineMs + 10)
    // The time to decode a response is not the broker's.
    if (inTime !== undefined || entry.isAnswered === true) return (await response) as Result<T>
    entry.overdueAt = this.#clock().mono
    this.#queued = this.#queued.filter((other) => other !== entry)
    const timeout = failed('hung', `no answer to ${api} within ${Math.round(deadlineMs)} ms`)
    return this.#sent.includes(entry) ? timeout : unsent(timeout)
  }

  /** Stops waiting for the unanswered request. Only the gate knows whether the broker can afford that. */
  release(): void {
    const sender = this.#sent[0]?.sender ?? this.#lostSender
    this.#lost = this.#lostSender = undefined
    for (const entry of this.#sent.splice(0)) entry.settle(closedByExporter)
    this.connection.disconnect()
    this.#advance()
    if (sender?.isClosed === false) sender.pollAgain?.()
  }

  /** The broker or the way to it has changed. The connection may be dead, and what was refused may be accepted. */
  reconnect(): void {
    this.connection.retire()
    this.#limits.forgetRefusals()
  }

  close(): void {
    this.#failQueued(closedByExporter)
    this.connection.close()
    this.release()
  }

  #advance(): void {
    const [next] = this.#queued
    if (next === undefined || this.#isConfirming || this.overdue !== undefined) return
    const connection = this.connection.confirmed
    if (connection !== undefined) this.#sendQueued(connection)
    else if (this.#sent.length === 0) void this.#confirm(next)
  }

  async #confirm({ sender, until }: Entry): Promise<void> {
    this.#isConfirming = true
    const deadlineMs = Math.max(1, until - unblockedNow())
    const confirmed = await (this.traits.skipsPing === true
      ? this.connection.connect(sender, deadlineMs)
      : this.connection.confirm(sender, deadlineMs))
    this.#isConfirming = false
    if (confirmed.ok) {
      this.#sendQueued(confirmed.value)
      return
    }
    // After a timeout, the requests that have much more time get another attempt.
    const isTimeout = confirmed.failure.reason === 'hung' || confirmed.failure.reason === 'timeout'
    this.#failQueued(confirmed, isTimeout ? until + minTakenMs : Infinity)
    this.#advance()
  }

  #failQueued(failure: { readonly failure: Failure }, dueBefore = Infinity): void {
    for (const entry of this.#queued) if (entry.until <= dueBefore) entry.settle(unsent(failure))
    this.#queued = this.#queued.filter(({ until }) => until > dueBefore)
  }

  /** Each sender's requests keep their order. Those of a sender that has filled its window are passed by the others. */
  #sendQueued(connection: Connection): void {
    const full = new Set<Sender>()
    for (const entry of this.#queued.splice(0)) {
      const { sender, api } = entry
      if (this.#sent.filter((other) => other.sender === sender).length >= this.#limits.windowOf(api)) full.add(sender)
      if (sender.isClosed) entry.settle(unsent(closedByExporter))
      else if (this.#limits.isPaused(api, this.#clock().mono))
        entry.settle(unsent(failed('closed', `the broker keeps closing the connection at ${api}`)))
      else if (full.has(sender)) this.#queued.push(entry)
      // A bug in one source must not take the lane from the others.
      else this.#send(entry, connection).catch((error: unknown) => this.#end(entry, failed('protocol', String(error))))
    }
  }

  async #send(entry: Entry, connection: Connection): Promise<void> {
    const call = entry.call(connection.versions)
    if (call === undefined) {
      entry.settle(notOffered)
      return
    }
    if (this.#sent.push(entry) === 1) this.#firstSince = this.#clock().mono
    connection.limitFrames(Math.max(...this.#sent.map(({ sender }) => sender.options.maxFrameBytes ?? frameLimit)))
    const response = await connection.send(call, Infinity, entry.sender.counters)
    // It was released, or queued again behind a request that ended the connection.
    if (this.#sent[0] !== entry && (!response.ok || !this.#sent.includes(entry))) return
    if (!response.ok) {
      this.#onClosed(entry, response.failure)
      return
    }
    if (call.mutesConnection?.(response.value) === true) this.connection.retire()
    this.#onResponse(entry)
    const isAwaited = entry.overdueAt === undefined
    const result = isAwaited ? await connection.decode(call, response.value, entry.sender.counters) : undefined
    this.#end(entry, result)
  }

  #onResponse(entry: Entry): void {
    const { api, sender } = entry
    const isOverdue = entry.overdueAt !== undefined
    const now = this.#clock().mono
    entry.isAnswered = true
    this.#sent = this.#sent.filter((other) => other !== entry)
    this.#limits.answered(api, now - this.#firstSince)
    this.#answeredAtByApi.set(api, now)
    this.answeredAt = this.#firstSince = now
    // Not twice in a row, or a broker that is always too slow would be asked without a pause.
    if (isOverdue && !this.#late.has(sender)) sender.pollAgain?.()
    if (isOverdue) this.#late.add(sender)
    else this.#late.delete(sender)
  }

  /** The broker has not begun the requests behind `first`. Those of other senders are queued again. */
  #onClosed(first: Entry, failure: Failure): void {
    const { unanswered } = this
    const now = this.#clock().mono
    for (const entry of this.#sent.splice(0).reverse()) {
      if (entry.sender === first.sender) entry.settle({ ok: false, failure })
      else if (entry.overdueAt === undefined) this.#queued.unshift(entry)
    }
    const hasResponded = failure.reason === 'protocol'
    if (!hasResponded && this.traits.holdsHandler && unanswered !== undefined) {
      const isRefusal = first.overdueAt === undefined && now - unanswered.since < refusalMs
      if (isRefusal) this.#limits.refused(first.api, now)
      else this.#lost = { ...unanswered, closedAt: now }
    }
    if (this.#lost !== undefined) {
      this.#lostSender = first.sender
      this.#failQueued({ failure })
    }
    this.#advance()
  }

  #end(entry: Entry, result: Result<unknown> | undefined): void {
    if (result !== undefined) entry.settle(result)
    this.#advance()
  }
}
