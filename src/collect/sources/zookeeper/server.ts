/**
 * Tracks the state of one ZooKeeper server across polls, and decides when to report an unresponsive server as `hung` or
 * `unreachable`. The requests themselves are in queries.ts.
 */
import type tls from 'node:tls'
import type { EnsembleServer, Membership } from '../../../model/facts/zookeeper.ts'
import { responseDeadlineMs, slowResponseMs } from '../../../model/facts/response-times.ts'
import type { Address } from '../../../model/helpers/address.ts'
import { isLocalLimit, failed, type Failure, type FailureReason } from '../../../model/helpers/result.ts'
import { deadline } from '../../net/deadline.ts'
import { openSocket } from '../../net/socket.ts'
import { idleConnection, type IdleConnection } from '../../zookeeper/idle-connection.ts'
import { ServerClient } from '../../zookeeper/server-client.ts'
import type { NumbersOptions, ServerReport } from '../../zookeeper/server-report.ts'
import type { Clock } from '../../../model/time/instant.ts'
import type { Triggers, Counters } from '../source.ts'
import { wrongListener } from '../wrong-listener.ts'
import { addOtherWord, queryConf, queryOptionalWord, queryState, type StateResponse } from './queries.ts'

/** The timeouts for one server, and how often to read its details (membership and `ruok`). */
export interface Timeouts {
  /** How long one poll waits. After two polls with an overdue response, the server is `hung` or `unreachable`. */
  readonly pollMs: number
  /** How long to wait for a connection to be accepted. */
  readonly connectMs: number
  /**
   * How long a command may be unanswered until it is repeated. It is longer than a poll, so that the exporter does not
   * open a new connection in every poll. That matters because a hung server accepts only 51 connections.
   */
  readonly hungMs: number
  /** How often to read the membership and `ruok`. Neither is needed to determine the server's state. */
  readonly detailsMs: number
}

export const usualTimeouts: Timeouts = { pollMs: 1_000, connectMs: 2_500, hungMs: 10_000, detailsMs: 300_000 }

interface WatchSetup extends Triggers, NumbersOptions {
  readonly tls: tls.ConnectionOptions | undefined
  readonly clock: Clock
  readonly counters: Counters
  readonly timeouts: Timeouts
}

/** A single missed poll is not enough to declare a server down. */
const pollsUntilUnresponsive = 2
/** The membership and `ruok` are read after each state change, but at most this often if the server flaps. */
const minDetailsIntervalMs = 10_000
/** These failures mean that no listener accepted the connection. */
const noListenerReasons: readonly FailureReason[] = ['refused', 'timeout', 'no_route']

/** What a poll reads besides the server's state. */
interface PollOptions {
  /** Send `srvr` first, because only `srvr` reports the zxid. */
  readonly wantsZxid: boolean
  /** Send both `srvr` and `mntr`, and reuse nothing from the last poll. */
  readonly isFullRead: boolean
}

export class ServerWatch {
  /** Undefined before the first result, or if the server allows no command that reports its state. */
  state: EnsembleServer | undefined
  /** The members that the server last listed, however long ago. */
  membership: Membership | undefined
  /** Why the state is unknown although the server responds. */
  whyUnknown: Failure | undefined
  readonly #address: Address
  readonly #setup: WatchSetup
  readonly #client: ServerClient
  readonly #idleConnection: IdleConnection
  readonly #closed = new AbortController()
  #polling: Promise<void> | undefined
  /** When `#polling` began, on the clock of `performance.now`. */
  #pollingSince = 0
  #isPollOpen = false
  /** The server's state at the end of the last poll. */
  #stateOfLastPoll: EnsembleServer['state'] | undefined
  #missedPolls = 0
  /** When the server was last declared unresponsive, on the clock of `performance.now`. */
  #judgedUnresponsiveAt = -Infinity
  #firstMissedAt = 0
  /**
   * The server accepted the connection for a request, but a later connection attempt failed. That indicates a network
   * partition.
   */
  #isCutOff = false
  /** Server state -> when the membership and `ruok` were last read in that state, in `mono` ms. */
  readonly #detailsReadAt = new Map<EnsembleServer['state'], number>()
  #areDetailsDue = true
  /** Whether the address has ever responded like a ZooKeeper server. */
  #hasAnswered = false
  /** What listens at the address instead of ZooKeeper. `#listenerProbedAt` is when that was checked, in `mono` ms. */
  #wrongListener: Failure | undefined
  #listenerProbedAt = -Infinity

  constructor(address: Address, adminServer: string | undefined, setup: WatchSetup) {
    this.#address = address
    this.#setup = setup
    const { tls, counters, timeouts, alert, trigger } = setup
    this.#client = new ServerClient({
      ...setup,
      address,
      adminServer,
      signal: this.#closed.signal,
      // A poll must have time for two AdminServer requests in a row.
      limits: () => ({ repeatMs: timeouts.hungMs, connectMs: timeouts.connectMs, adminMs: timeouts.pollMs / 3 }),
      late: () => {
        this.#areDetailsDue = true
        trigger()
      },
    })
    this.#idleConnection = idleConnection({
      address,
      tls,
      connectMs: () => responseDeadlineMs(timeouts.pollMs, this.#client.responseMs),
      lost: alert,
      closedEarly: trigger,
      sent: () => counters.sent('connect'),
    })
  }

  /**
   * Sends a request, unless the last poll's request is still pending. Resolves on the response or at the poll's
   * timeout. A server that is known to be unresponsive or slow gets a tenth of the timeout, so that it does not
   * delay the others.
   */
  async poll(options: PollOptions): Promise<void> {
    const { pollMs } = this.#setup.timeouts
    const since = performance.now()
    this.#polling ??= this.#runPoll(options)
    this.#isPollOpen = true
    const answered = this.#polling.then(() => true)
    const isDone = await deadline(answered, this.#isUnresponsive || this.slowMs !== undefined ? pollMs / 10 : pollMs)
    this.#isPollOpen = false
    this.#stateOfLastPoll = this.state?.state
    if (isDone !== undefined || this.#closed.signal.aborted) return
    const { answeredAt, responseMs } = this.#client
    const waitedMs = performance.now() - Math.max(answeredAt, this.#pollingSince)
    // A server that responded to some of the requests is slow, not unresponsive.
    if (answeredAt < since && waitedMs >= responseDeadlineMs(0, responseMs)) this.#recordMissedPoll()
  }

  /** The server's response time, if it is slow and not down. */
  get slowMs(): number | undefined {
    const { responseMs } = this.#client
    return responseMs > slowResponseMs && this.state?.failure === undefined ? responseMs : undefined
  }

  close(): void {
    this.#closed.abort()
    this.#idleConnection.close()
  }

  /** Whether a ZooKeeper server responds at the address, in any state. */
  get isAnswering(): boolean {
    return this.#hasAnswered && this.state?.failure === undefined
  }

  get missingWords(): readonly string[] {
    return this.#client.missingWords
  }

  /** When the server first missed a poll (`mono` ms). undefined while it responds. */
  get silentSince(): number | undefined {
    return this.#missedPolls === 0 ? undefined : this.#firstMissedAt
  }

  /** Whether the server was declared unresponsive and has not responded since. */
  get #isUnresponsive(): boolean {
    return this.#missedPolls >= pollsUntilUnresponsive
  }

  /** Whether the newest response is outdated, because the server has been declared unresponsive since it arrived. */
  get #isAnswerOutdated(): boolean {
    return this.#isUnresponsive && this.#client.answeredAt < this.#judgedUnresponsiveAt
  }

  async #runPoll(options: PollOptions): Promise<void> {
    this.#client.beginPoll()
    this.#pollingSince = performance.now()
    this.#isCutOff = false
    try {
      await this.#readState(options)
    } catch (error) {
      // A bug in a parser must only fail this poll of this server.
      this.#recordFailure(failed('protocol', `its response cannot be parsed: ${String(error)}`).failure)
    } finally {
      this.#polling = undefined
    }
    this.#reportLateChange()
    // Trigger a poll to report a slow server's response. After an overload, these extra polls also bring its measured
    // response time down at once.
    if (this.slowMs !== undefined) this.#setup.trigger()
  }

  /** Triggers a new poll if the state has changed after the last one ended, as when a hung server resumes. */
  #reportLateChange(): void {
    if (!this.#isPollOpen && this.state?.state !== this.#stateOfLastPoll) this.#setup.alert()
  }

  async #readState(options: PollOptions): Promise<void> {
    const before = this.state
    const response = await queryState(this.#client, options.wantsZxid ? ['srvr', 'mntr'] : ['mntr', 'srvr'])
    if (this.#closed.signal.aborted) return
    if (response.kind === 'failed') {
      this.#recordFailure(response.failure)
      return
    }
    this.#missedPolls = 0
    this.#hasAnswered = true
    this.whyUnknown = undefined
    if (response.kind === 'unknown') {
      const detail = 'it allows neither mntr nor srvr (4lw.commands.whitelist), and no AdminServer is configured for it'
      this.#recordUnknownState(failed('auth', detail).failure)
      return
    }
    this.#idleConnection.keep()
    const details = { id: before?.id, ruok: before?.ruok }
    if (response.kind === 'not_serving') {
      this.state = withoutReport('not_serving', undefined, details)
    } else {
      const completing = this.#completeReport(response, before, options)
      // The second command only adds details, so a slow server's new state does not wait for it.
      const isUrgent = this.#client.responseMs > slowResponseMs && before?.state !== response.report.state
      if (isUrgent && (await deadline(completing, this.#setup.timeouts.pollMs / 10)) === undefined) {
        this.state = { ...response.report, ...details, failure: undefined }
        this.#reportLateChange()
      }
      const report = await completing
      if (this.#isAnswerOutdated) return
      this.state = { ...report, ...details, failure: undefined }
    }
    this.#areDetailsDue ||= before?.state !== this.state.state
    if (!this.#shouldReadDetails(this.state)) return
    if (this.slowMs !== undefined) this.#reportLateChange()
    await this.#readDetails(this.state)
  }

  #recordUnknownState(why: Failure): void {
    this.state = undefined
    this.whyUnknown = why
    this.#client.failed(why)
  }

  /**
   * Completes a `srvr` response with the values of `mntr`, or the reverse. While the server's state is unchanged, the
   * missing values are reused from the last poll.
   */
  async #completeReport(
    response: StateResponse & { kind: 'serving' },
    before: EnsembleServer | undefined,
    { wantsZxid, isFullRead }: PollOptions,
  ): Promise<ServerReport> {
    const reusable = !isFullRead && before?.state === response.report.state ? before : undefined
    const report = await addOtherWord(this.#client, response, reusable, wantsZxid)
    // Update the zxid only in polls that read it from all servers. Zxids are compared between servers, so they must be
    // read at the same time.
    return { ...report, zxid: reusable === undefined || wantsZxid ? report.zxid : reusable.zxid }
  }

  #shouldReadDetails({ state }: EnsembleServer): boolean {
    const { clock, timeouts } = this.#setup
    const readAt = this.#detailsReadAt.get(state)
    if (readAt === undefined) return true
    return clock().mono - readAt >= (this.#areDetailsDue ? minDetailsIntervalMs : timeouts.detailsMs)
  }

  async #readDetails(server: EnsembleServer): Promise<void> {
    this.#detailsReadAt.set(server.state, this.#setup.clock().mono)
    this.#areDetailsDue = false
    const [conf, ruok] = await Promise.all([
      server.state === 'not_serving' ? undefined : queryConf(this.#client),
      queryOptionalWord(this.#client, 'ruok'),
    ])
    if (this.#closed.signal.aborted || this.#isAnswerOutdated) return
    this.membership = conf?.membership ?? this.membership
    this.state = { ...server, id: conf?.id ?? server.id, ruok: ruok === undefined ? undefined : ruok.trim() === 'imok' }
  }

  #recordMissedPoll(): void {
    if (this.#missedPolls === 0) this.#firstMissedAt = this.#setup.clock().mono
    this.#missedPolls++
    if (this.#missedPolls === 1) {
      if (this.#client.isAccepted) void this.#tryToConnect()
      this.#setup.alert()
    }
    if (this.#missedPolls !== pollsUntilUnresponsive) return
    this.#judgedUnresponsiveAt = performance.now()
    const waited = `no response in ${pollsUntilUnresponsive} polls`
    this.#recordFailure(
      (this.#client.isAccepted ? failed('hung', waited) : failed('timeout', `no connection, ${waited}`)).failure,
    )
    this.#stateOfLastPoll = this.state?.state
  }

  /**
   * Opens a new connection to find out why a request gets no response. A hung server still accepts the connection.
   * After a network partition, the attempt fails.
   */
  async #tryToConnect(): Promise<void> {
    this.#setup.counters.sent('connect')
    // Time out before the next poll ends, because that poll needs the result.
    const opened = await openSocket(this.#address, undefined, this.#setup.timeouts.pollMs * 0.9)
    if (opened.ok) opened.value.destroy()
    else if (!isLocalLimit(opened.failure))
      this.#isCutOff = opened.failure.reason === 'timeout' || opened.failure.reason === 'no_route'
  }

  #recordFailure(found: Failure): void {
    if (isLocalLimit(found)) {
      this.#recordUnknownState(found)
      return
    }
    const isCutOff = found.reason === 'hung' && this.#isCutOff
    const failure = isCutOff ? failed('timeout', `no connection any more; ${found.detail}`).failure : found
    this.#client.failed(failure)
    const { reason } = failure
    if (reason !== 'timeout' && reason !== 'hung') this.#missedPolls = 0
    // Keep the state `hung` after a connect timeout, because a hung server stops accepting connections once its backlog
    // is full.
    if (this.state?.state === 'hung' && reason === 'timeout') return
    // Forget which four-letter commands were refused, because the server may come back with a different whitelist.
    this.#client.refused.clear()
    this.whyUnknown = undefined
    const known = { id: this.state?.id, ruok: undefined }
    const isUnidentified = !this.#hasAnswered && !noListenerReasons.includes(reason)
    if (isUnidentified) void this.#findWrongListener()
    const why = (isUnidentified ? this.#wrongListener : undefined) ?? withHint(failure)
    this.state = withoutReport(why.reason === 'hung' ? 'hung' : 'unreachable', why, known)
  }

  async #findWrongListener(): Promise<void> {
    const { tls, timeouts, clock, trigger } = this.#setup
    const { signal } = this.#closed
    if (clock().mono - this.#listenerProbedAt < timeouts.detailsMs) return
    this.#listenerProbedAt = clock().mono
    this.#wrongListener = await wrongListener({ address: this.#address, tls, deadlineMs: timeouts.pollMs, signal })
    if (this.#wrongListener === undefined || this.#hasAnswered || this.state === undefined || signal.aborted) return
    this.state = { ...this.state, state: 'unreachable', failure: this.#wrongListener }
    trigger()
  }
}

/**
 * Adds the likely causes to the error for a closed connection. ZooKeeper silently closes a connection if it has too
 * many from the same host. A Kafka broker or a TLS port closes the connection too.
 */
function withHint(failure: Failure): Failure {
  const { reason, detail } = failure
  const hint =
    'is this its client port, without TLS? Does it have too many connections from this host (maxClientCnxns)?'
  return reason === 'closed' ? { ...failure, detail: `${detail}: ${hint}` } : failure
}

/** The state of a server that reports no metrics. */
function withoutReport(
  state: 'not_serving' | 'unreachable' | 'hung',
  failure: Failure | undefined,
  known: Pick<EnsembleServer, 'id' | 'ruok'>,
): EnsembleServer {
  return { ...known, state, failure, metrics: new Map(), omitted: 0 }
}
