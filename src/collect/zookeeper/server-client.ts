/**
 * Sends requests to one ZooKeeper server, as four-letter commands or through its AdminServer. Records the commands that
 * the server refuses, and the time of the server's last response.
 */
import type tls from 'node:tls'
import { addressText, type Address } from '../../model/helpers/address.ts'
import type { Clock } from '../../model/time/instant.ts'
import { failed, type Failure, type Result } from '../../model/helpers/result.ts'
import type { RequestCounters } from '../net/network-failure.ts'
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
  /**
   * Returns three timeouts: for a whole four-letter-word request, for connecting only, and for an AdminServer request.
   */
  readonly limits: () => { readonly wordMs: number; readonly connectMs: number; readonly adminMs: number }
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
    const { address, tls, counters, limits, signal, ask = sendWord } = this.setup
    counters.sent(word)
    const connected = (): void => void (this.isAccepted = true)
    const { wordMs: deadlineMs, connectMs } = limits()
    const reply = await ask({ address, word, tls, deadlineMs, connectMs, connected, signal })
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
    const { adminServer: server, tls, counters, limits, clock, signal, askAdmin = sendAdminCommand } = this.setup
    if (server === undefined) return undefined
    const hasTimedOutRecently = clock().mono - this.#adminTimedOutAt < skipAdminAfterTimeoutMs
    if (this.#hasExecutedWord && hasTimedOutRecently)
      return failed('hung', `${server} is skipped after a recent timeout`)
    counters.sent(`/commands/${command}`)
    const reply = await askAdmin({ server, command, tls, deadlineMs: limits().adminMs, signal })
    if (reply.ok || reply.failure.reason === 'protocol') this.answeredAt = performance.now()
    else if (reply.failure.reason === 'hung') this.#adminTimedOutAt = clock().mono
    if (!reply.ok) counters.failed(server, reply.failure)
    return reply
  }
}
