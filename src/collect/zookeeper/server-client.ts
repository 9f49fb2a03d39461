/**
 * Sends requests to one ZooKeeper server, as four-letter commands or through its AdminServer. Records the commands that
 * the server refuses, the time of its last response, and its response time.
 */
import type tls from 'node:tls'
import { addressText, type Address } from '../../model/helpers/address.ts'
import type { Clock } from '../../model/time/instant.ts'
import { failed, type Failure, type Result } from '../../model/helpers/result.ts'
import { maxResponseDeadlineMs, responseDeadlineMs, slowResponseMs } from '../../model/facts/response-times.ts'
import { deadline, unblockedNow } from '../net/deadline.ts'
import type { RequestCounters } from '../net/network-failure.ts'
import { ResponseTime } from '../net/response-time.ts'
import { sendAdminCommand, type AdminRequest, type AdminCommand } from './admin-server.ts'
import { sendWord, replyKind, type WordRequest, type FourLetterWord } from './four-letter-words.ts'
import type { NumbersOptions } from './server-report.ts'

export interface ClientSetup extends NumbersOptions {
  readonly address: Address
  /** The URL of the server's AdminServer, if configured. */
  readonly adminServer: string | undefined
  readonly tls: tls.ConnectionOptions | undefined
  readonly clock: Clock
  readonly counters: RequestCounters
  readonly limits: () => {
    /** How long a command may be unanswered until it is repeated on a new connection, in case it was lost. */
    readonly repeatMs: number
    readonly connectMs: number
    /** How long the caller waits for a prompt AdminServer. */
    readonly adminMs: number
  }
  /** Called when the AdminServer responds after its caller has stopped waiting. */
  readonly late?: () => void
  readonly signal: AbortSignal
  readonly ask?: ((asking: WordRequest) => Promise<Result<string>>) | undefined
  readonly askAdmin?: ((asking: AdminRequest) => Promise<Result<string>>) | undefined
}

/** After a timeout the AdminServer is skipped for this long, provided that the server responds to four-letter words. */
const skipAdminAfterTimeoutMs = 10_000

/**
 * A refused four-letter word is retried after this long. The whitelist changes only when the server restarts, but the
 * exporter may not notice a restart.
 */
const retryRefusedWordMs = 300_000

/** The most connections that one command holds at a hung server. */
const maxAttempts = 4

export class ServerClient {
  readonly setup: ClientSetup
  /** Four-letter word -> when the server refused it or sent an unusable response, in monotonic ms. */
  readonly refused = new Map<FourLetterWord, number>()
  /** The words that the server's whitelist lacked when they were last sent. */
  readonly #unlisted = new Set<FourLetterWord>()
  /** Whether the server has accepted a connection in this poll. */
  isAccepted = false
  /** The time (`performance.now`) of the server's last response. */
  answeredAt = -Infinity
  /** Whether the server has executed a four-letter word in this poll. */
  #hasExecutedWord = true
  #adminTimedOutAt = -Infinity
  readonly #wordTime = new ResponseTime()
  readonly #adminTime = new ResponseTime()
  /** Which of `#wordTime` and `#adminTime` this poll, and the poll before it, have used. */
  #used = { now: new Set<ResponseTime>(), before: new Set<ResponseTime>() }
  /** The AdminServer's commands that are under way. */
  readonly #adminReplies = new Map<AdminCommand, Promise<Result<string>>>()

  constructor(setup: ClientSetup) {
    this.setup = setup
  }

  /**
   * Call before polling the server's state. After this call, even an AdminServer that timed out recently is queried
   * again, until a four-letter command succeeds.
   */
  beginPoll(): void {
    this.isAccepted = false
    this.#hasExecutedWord = false
    this.#used = { now: new Set(), before: this.#used.now }
  }

  /**
   * The longest of the last three responses to four-letter words, or from the AdminServer, in ms. Each of the two kinds
   * counts only if this poll or the last has used it. Otherwise one slow response to a rare command would make the
   * server count as slow for minutes.
   */
  get responseMs(): number {
    return Math.max(0, ...[...this.#used.now, ...this.#used.before].map(({ ms }) => ms))
  }

  /** Whether to send this four-letter word. False if the server has refused it recently. */
  allows(word: FourLetterWord): boolean {
    const since = this.refused.get(word)
    if (since !== undefined && this.setup.clock().mono - since >= retryRefusedWordMs) this.refused.delete(word)
    return !this.refused.has(word)
  }

  /** The words that the whitelist lacks, unless an AdminServer replaces them. */
  get missingWords(): readonly FourLetterWord[] {
    return this.setup.adminServer === undefined ? [...this.#unlisted] : []
  }

  markRefused(word: FourLetterWord): void {
    this.refused.set(word, this.setup.clock().mono)
  }

  failed(failure: Failure): void {
    this.setup.counters.failed(addressText(this.setup.address), failure)
  }

  async word(word: FourLetterWord): Promise<Result<string>> {
    const { address, tls, counters, limits, ask = sendWord } = this.setup
    const connected = (): void => void (this.isAccepted = true)
    this.#used.now.add(this.#wordTime)
    const reply = await this.#exchange(this.#wordTime, (deadlineMs, signal) => {
      counters.sent(word)
      return ask({ address, word, tls, deadlineMs, connectMs: limits().connectMs, connected, signal })
    })
    if (reply.ok) {
      this.answeredAt = performance.now()
      if (replyKind(word, reply.value) === 'refused') {
        this.markRefused(word)
        this.#unlisted.add(word)
      } else {
        this.#hasExecutedWord = true
        this.#unlisted.delete(word)
      }
    } else if (reply.failure.reason === 'protocol') {
      // The response exceeded the size limit. Treat the command as refused, because its next response would be too
      // large as well.
      this.markRefused(word)
    }
    return reply
  }

  /**
   * Sends an AdminServer command and counts a failure. Returns undefined if this server has no AdminServer configured.
   */
  async admin(command: AdminCommand): Promise<Result<string> | undefined> {
    const { adminServer: server, counters, limits, clock } = this.setup
    if (server === undefined) return undefined
    const hasTimedOutRecently = clock().mono - this.#adminTimedOutAt < skipAdminAfterTimeoutMs
    if (this.#hasExecutedWord && hasTimedOutRecently)
      return failed('hung', `${server} is skipped after a recent timeout`)
    this.#used.now.add(this.#adminTime)
    const pending = this.#adminReplies.get(command) ?? this.#sendAdmin(server, command)
    const { adminMs } = limits()
    // Wait longer once the AdminServer needs more than half of `adminMs`. `adminMs` can be below `slowResponseMs`, so
    // requests would otherwise time out before the server counts as slow and its deadline is extended.
    const usualMs = this.#adminTime.ms > adminMs / 2 ? Math.max(adminMs, 2 * slowResponseMs) : adminMs
    const waitMs = responseDeadlineMs(usualMs, this.#adminTime.ms)
    const inTime = await deadline(pending, waitMs)
    if (inTime === undefined) void pending.then(({ ok }) => ok && this.#adminRespondedLate())
    const reply = inTime ?? failed('hung', `${server}/commands/${command}: no answer within ${Math.round(waitMs)} ms`)
    if (reply.ok || reply.failure.reason === 'protocol') this.answeredAt = performance.now()
    else if (reply.failure.reason === 'hung') this.#adminTimedOutAt = clock().mono
    if (!reply.ok) counters.failed(server, reply.failure)
    return reply
  }

  #sendAdmin(server: string, command: AdminCommand): Promise<Result<string>> {
    const { tls, counters, askAdmin = sendAdminCommand } = this.setup
    const reply = this.#exchange(this.#adminTime, (deadlineMs, signal) => {
      counters.sent(`/commands/${command}`)
      return askAdmin({ server, command, tls, deadlineMs, signal })
    }).finally(() => this.#adminReplies.delete(command))
    this.#adminReplies.set(command, reply)
    return reply
  }

  #adminRespondedLate(): void {
    this.#adminTimedOutAt = -Infinity
    this.setup.late?.()
  }

  /**
   * Waits for a command's response as long as a slow server may need. A lost request looks like a slow one, so the command
   * is repeated while the earlier attempts keep waiting. The first outcome ends all attempts.
   */
  async #exchange(
    time: ResponseTime,
    send: (deadlineMs: number, signal: AbortSignal) => Promise<Result<string>>,
  ): Promise<Result<string>> {
    const ended = new AbortController()
    const end = (): void => ended.abort()
    if (this.setup.signal.aborted) end()
    this.setup.signal.addEventListener('abort', end)
    const repeatMs = responseDeadlineMs(this.setup.limits().repeatMs, time.ms)
    const totalMs = Math.max(repeatMs, Math.min(maxAttempts * repeatMs, maxResponseDeadlineMs))
    const attempts: Promise<{ readonly reply: Result<string>; readonly tookMs: number }>[] = []
    try {
      for (let leftMs = totalMs; ; leftMs -= repeatMs) {
        const sentAt = unblockedNow()
        attempts.push(send(leftMs, ended.signal).then((reply) => ({ reply, tookMs: unblockedNow() - sentAt })))
        const first = Promise.race(attempts)
        const outcome = await (leftMs > repeatMs ? deadline(first, repeatMs) : first)
        if (outcome === undefined) continue
        const { reply, tookMs } = outcome
        if (reply.ok) time.note(tookMs)
        else if (reply.failure.reason === 'refused') time.forget()
        return reply
      }
    } finally {
      this.setup.signal.removeEventListener('abort', end)
      end()
    }
  }
}
