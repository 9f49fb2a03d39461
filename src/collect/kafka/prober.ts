/**
 * The liveness probe of one broker or controller, over a dedicated connection. It decides whether the address is up:
 *
 * - The address is up whenever a probe gets a response, also after its deadline.
 * - It is down as soon as the connection closes and a new connection fails.
 * - It is `hung` if requests time out on both the existing connection and a new one.
 * - It is unknown if it responds, but the login for a new connection is unanswered or withheld (not sent, because
 *   earlier logins are overdue), or if only the handshake has had a late response so far.
 *
 * A connection whose SASL session is about to expire stays in use until its replacement has authenticated.
 */
import type { Address } from '../../model/helpers/address.ts'
import type { Clock } from '../../model/time/instant.ts'
import { success, type Failure, type Result } from '../../model/helpers/result.ts'
import type { NewConnections } from '../../model/facts/liveness.ts'
import { isRateLimited, isThrottled } from '../../model/facts/throttling.ts'
import { maxResponseDeadlineMs } from '../../model/facts/response-times.ts'
import { Backoff } from '../net/backoff.ts'
import { probeAnonymously } from './anonymous-probe.ts'
import { ConnectionTrial } from './connection-trial.ts'
import { closedByExporter, Connection, type ConnectionEvents, type ConnectionOptions } from './connection.ts'
import { ProbeRenewal } from './probe-renewal.ts'
import { ProbeWaits, type WaitsSetup } from './probe-waits.ts'
import { unauthenticatedFrameLimit } from '../net/framer.ts'

/** The latest response of an address, or the reason why it does not respond. */
export type ProbeState<V> =
  | (NewConnections & {
      readonly up: true
      readonly view: V
      readonly returnedAt: number | undefined
    })
  | { readonly up: false; readonly failure: Failure; readonly since?: number | undefined }

export interface ProberSetup<V> extends WaitsSetup {
  readonly clock: Clock
  readonly connection: ConnectionOptions
  /** Sends one probe over an established connection. */
  readonly probe: (connection: Connection, deadlineMs: number) => Promise<Result<V>>
  /** Whether two probe responses are equivalent. */
  readonly same: (a: V, b: V) => boolean
  /** Whether to check, while the probe's connection works, that a new one would work too. */
  readonly triesNewConnections?: boolean
  /**
   * Whether the probe belongs to `check`. Its first TLS handshake then gets no extra time, because the deadline of
   * `check` already allows for a slow first response.
   */
  readonly isOneShot?: boolean | undefined
  /** Called when the state of the address changes. */
  readonly changed: () => void
  /**
   * Requests an immediate probe, because the connection closed between probes. The closed connection alone does not
   * show that the broker is down, because healthy brokers also close old connections.
   */
  readonly trigger: () => void
  /**
   * Requests an immediate probe and the alert pace (the shorter poll interval), because a hung address responded or
   * closed its connection.
   */
  readonly alert: () => void
  readonly sent: (api: string) => void
  readonly failed: (failure: Failure) => void
  /** Replaces `Math.random` in tests. */
  readonly random?: () => number
}

/**
 * If a connection closes within this time after opening, no immediate probe follows. Some servers close every
 * connection right away, which would cause a reconnect loop.
 */
const minConnectionAgeMs = 1_000

/**
 * The time between reconnects to a hung address. It is long because each connection occupies a slot in the server's
 * accept backlog until the process resumes.
 */
const hungReconnectMs = 10_000

/**
 * How many usual deadlines the first TLS handshake with an address may take. A JVM's first handshake is slow, and can
 * take longer than one deadline on a busy host. A later hang also takes two deadlines to show: one on the existing
 * connection, and one on a new connection.
 */
const firstTlsDeadlines = 2

/** Enough for a Metadata response that lists 10,000 brokers. */
const maxFrameBytes = unauthenticatedFrameLimit

export class Prober<V> {
  state: ProbeState<V> | undefined
  /** The monotonic time in ms at which the first unanswered probe was sent. Undefined while the address responds. */
  unansweredSince: number | undefined
  readonly #address: Address
  readonly #setup: ProberSetup<V>
  #connection: Connection | undefined
  /**
   * The connections with an overdue request -> when the wait began, in `mono` ms. They stay open, because a late
   * response or a reset is the earliest sign that the process is only slow, has resumed, or has exited.
   */
  readonly #overdue = new Map<Connection, number>()
  /** The connections that have completed their handshake, and have been sent a probe. */
  readonly #probed = new WeakSet<Connection>()
  readonly #waits: ProbeWaits
  /** Counts the successful probes and the late rejections. If it grows during an attempt, that attempt's failure is outdated. */
  #responseCount = 0
  readonly #renewal: ProbeRenewal
  #trial: ConnectionTrial | undefined
  /** Whether a probe has timed out on an established connection since the last response. */
  #hasProbeHung = false
  /**
   * A connection that is open, but waits for the end of the backoff before it authenticates. It is kept open so that
   * the exporter notices if the broker exits during the backoff.
   */
  #unauthenticated: Connection | undefined
  /** Delays the next authentication after a rate-limit refusal or a failed renewal. */
  readonly #backoff: Backoff
  /**
   * Whether the address has been down at any time since its last response. A connection that the broker refused because
   * of its rate limit is ignored.
   */
  #wasDown = false
  #probing: Promise<void> | undefined
  /** Ends the probe that is running on the existing connection, with this result. */
  #endProbe: ((result: Result<V>) => void) | undefined
  #lastConnectAt = -Infinity
  #returnedAt: number | undefined
  #hasChanged = false
  /** Whether an overdue connection was reset, which means that the hung process has exited. */
  #wasReset = false
  #closed = false

  constructor(address: Address, setup: ProberSetup<V>) {
    this.#address = address
    this.#setup = setup
    this.#backoff = new Backoff(setup.random)
    this.#waits = new ProbeWaits(setup)
    const open = () => Connection.open(address, this.#options(), this.#events(), this.#waits.deadlineMs)
    this.#renewal = new ProbeRenewal({ clock: setup.clock, open, backoff: this.#backoff, failed: setup.failed })
  }

  /** The longest of the last three probes, in ms. */
  get responseMs(): number {
    return this.#waits.responseMs
  }

  /** The share of the recent probes that were delayed (net/delayed-responses.ts). */
  get delayedPercent(): number {
    return this.#waits.delayedPercent
  }

  /** Whether the address counts as up, but its response is later than its slowness explains. */
  get isLate(): boolean {
    return this.state?.up === true && this.#waits.isLate
  }

  /**
   * Whether the address needs an immediate probe, because its state is unknown, or because its connection changed or a
   * late response arrived since the last probe.
   */
  get urgent(): boolean {
    return this.state === undefined || this.#hasChanged
  }

  /** Starts a probe unless one is already running, and resolves when the running probe has finished. */
  probe(): Promise<void> {
    if (this.#probing === undefined) this.#hasChanged = false
    this.#probing ??= this.#probe().finally(() => (this.#probing = undefined))
    return this.#probing
  }

  /** Makes a responding address unknown until its next probe has ended. */
  forgetResponse(): void {
    if (this.state?.up === true) this.state = undefined
  }

  close(): void {
    this.#closed = true
    this.#connection?.destroy()
    this.#closeOverdue()
    this.#renewal.close()
    this.#unauthenticated?.destroy()
  }

  async #probe(): Promise<void> {
    const now = this.#setup.clock().mono
    const isBackingOff = this.#isRateLimited && this.#backoff.isWaiting(now)
    if (isBackingOff && this.#unauthenticated?.closed === false) return
    this.unansweredSince ??= now
    this.#useReplacement()
    if (this.#connection?.working === true) return this.#probeExistingConnection(this.#connection)
    if (this.#isHung && now - this.#lastConnectAt < hungReconnectMs) return
    if (isBackingOff && this.#unauthenticated === undefined) return this.#connectWithoutAuthentication()
    return this.#probeNewConnection()
  }

  /**
   * Probes over the existing connection. A failure there does not prove that the broker is down, so a new connection is
   * tried next.
   *
   * The probe fails as soon as the connection closes. Otherwise a broker could answer Metadata, exit while the identity
   * request waits in the gate, and still be marked as up.
   */
  async #probeExistingConnection(connection: Connection): Promise<void> {
    const ended = Promise.withResolvers<Result<V>>()
    this.#endProbe = ended.resolve
    const result = await this.#attempt(connection, () => Promise.race([this.#sendProbe(connection), ended.promise]))
    this.#endProbe = undefined
    if (this.#closed) return
    if (result.ok) {
      this.#markUp(result.value)
      if (!connection.usable) void this.#renewal.start()
      void this.#trial?.runIfDue()
      return
    }
    // Brokers and load balancers close old connections, so a closed connection is not counted as a failure.
    if (result.failure.reason !== 'closed') this.#setup.failed(result.failure)
    // If the connection closed before the probe was late, count the broker as unresponsive only from the close. A slow
    // broker nearly always has a probe in flight, and that normal wait must not count as a hang.
    else if (!this.#waits.isLate) this.unansweredSince = this.#setup.clock().mono
    await this.#probeNewConnection()
  }

  async #probeNewConnection(): Promise<void> {
    const responseCount = this.#responseCount
    const result = await this.#reconnectUnlessWithheld()
    if (this.#closed || (!result.ok && responseCount !== this.#responseCount)) return
    if (result.ok) {
      this.#startTrials()
      this.#markUp(result.value)
    } else {
      const isOnlyAtConnect = result.failure.reason === 'hung' && !this.#hasProbeHung
      this.#markDown(isOnlyAtConnect ? { ...result.failure, isOnlyAtConnect } : result.failure)
    }
  }

  #startTrials(): void {
    if (this.#setup.triesNewConnections !== true) return
    this.#trial = new ConnectionTrial(this.#address, { ...this.#setup, deadlineMs: () => this.#waits.deadlineMs })
  }

  get #isHung(): boolean {
    return this.state?.up === false && this.state.failure.reason === 'hung' && !this.#wasReset
  }

  get #isRateLimited(): boolean {
    return this.state?.up === false && isRateLimited(this.state.failure)
  }

  /**
   * Probes over a new connection, or anonymously while logins are withheld. A login may then be blocking one network
   * thread, so a single connection that hangs does not show a hung broker.
   */
  async #reconnectUnlessWithheld(): Promise<Result<V>> {
    const isWithheld = (): boolean => this.#setup.connection.logins?.isWithholding(this.#address) === true
    if (!isWithheld()) {
      const probed = await this.#reconnect()
      if (probed.ok || this.#closed || !isWithheld()) return probed
    }
    this.#lastConnectAt = this.#setup.clock().mono
    const { deadlineMs } = this.#waits
    return { ok: false, failure: await probeAnonymously(this.#address, { ...this.#setup, deadlineMs }) }
  }

  /**
   * Probes over a new connection. It does not wait for the rate limiter, so that a broker's exit is reported
   * immediately.
   */
  async #reconnect(): Promise<Result<V>> {
    this.#connection?.destroy()
    this.#connection = undefined
    const waiting = this.#unauthenticated
    this.#unauthenticated = undefined
    const responseCount = this.#responseCount
    const permit = this.#setup.connection.limiter?.take(this.#address)
    const connected = waiting?.closed === false ? success(waiting) : await this.#connect()
    if (!connected.ok || responseCount !== this.#responseCount) {
      permit?.unused()
      if (connected.ok) connected.value.destroy()
      return connected.ok ? closedByExporter : connected
    }
    const connection = (this.#connection = connected.value)
    return this.#attempt(connection, async () => {
      const ready = await connection.handshake(this.#waits.deadlineMs)
      permit?.used(ready.ok ? undefined : ready.failure)
      if (ready.ok) this.#backoff.reset()
      else if (isRateLimited(ready.failure)) this.#backoff.failed(this.#setup.clock().mono)
      return ready.ok ? this.#sendProbe(connection) : ready
    })
  }

  async #connect(): Promise<Result<Connection>> {
    const isFirst = this.state === undefined && this.#lastConnectAt === -Infinity
    this.#lastConnectAt = this.#setup.clock().mono
    const { deadlineMs } = this.#waits
    const tlsMs = isFirst && this.#setup.isOneShot !== true ? firstTlsDeadlines * this.#setup.deadlineMs : deadlineMs
    const connected = await Connection.connect(this.#address, this.#options(), this.#events(), deadlineMs, tlsMs)
    if (!connected.ok || !this.#closed) return connected
    connected.value.destroy()
    return closedByExporter
  }

  async #connectWithoutAuthentication(): Promise<void> {
    const connected = await this.#connect()
    if (connected.ok) {
      this.#unauthenticated = connected.value
      this.unansweredSince = undefined
    } else if (!this.#closed) {
      this.#markDown(connected.failure)
    }
  }

  #useReplacement(): void {
    const replacement = this.#renewal.take()
    if (replacement === undefined) return
    this.#connection?.destroy()
    this.#connection = replacement
  }

  #options(): ConnectionOptions {
    // While confirming a hang, do not extend the deadline because of an earlier slow TLS handshake. That would delay
    // the report that the broker has stopped responding.
    const isConfirmingHang = this.state?.up === true && this.#hasProbeHung
    return { ...this.#setup.connection, maxFrameBytes, ...(isConfirmingHang && { slowTls: undefined }) }
  }

  /** The event handlers for a connection that is being opened now. */
  #events(): ConnectionEvents {
    const openedAt = this.#setup.clock().mono
    return {
      sent: this.#setup.sent,
      closed: (failure) => this.#closedByPeer(openedAt, failure),
      securedLate: () => this.#markGreetingLate(),
    }
  }

  #sendProbe(connection: Connection): Promise<Result<V>> {
    this.#probed.add(connection)
    return this.#setup.probe(connection, this.#waits.deadlineMs)
  }

  /**
   * Runs `work` on the current connection, and resolves with its result or with its first timeout. After a timeout the
   * work goes on, and `#takeLate` gets its result.
   */
  async #attempt(connection: Connection, work: () => Promise<Result<V>>): Promise<Result<V>> {
    const result = await new Promise<Result<V>>((resolve, reject) => {
      this.#waits.watch(connection, { overdue: resolve, greetedLate: () => this.#markGreetingLate() })
      const finish = (outcome: Result<V>): void => {
        if (this.#overdue.has(connection)) this.#takeLate(connection, outcome)
        resolve(outcome)
      }
      work().then(finish).catch(reject)
    })
    if (connection !== this.#connection) return result.ok ? closedByExporter : result
    if (this.#probed.has(connection)) this.#hasProbeHung = !result.ok && result.failure.reason === 'hung'
    if (!result.ok) this.#drop(connection, result.failure)
    return result
  }

  /**
   * Handles the result of an overdue probe. A late response makes its connection the current one again, and ends any
   * newer attempt.
   */
  #takeLate(connection: Connection, result: Result<V>): void {
    if (!result.ok) {
      this.#takeLateFailure(connection, result.failure)
      return
    }
    this.#overdue.delete(connection)
    this.#connection?.destroy()
    this.#connection = connection
    this.#hasProbeHung = false
    const wasDown = this.state?.up !== true
    if (wasDown || this.#trial === undefined) this.#startTrials()
    this.#markUp(result.value)
    // Probe again at once, because the deadline stays long until a prompt response shows that this was only a pause.
    this.#hasChanged = true
    if (wasDown) this.#setup.alert()
  }

  /** Reports a late rejection, for example of a wrong password, like a prompt one. `#closedByPeer` handles a reset. */
  #takeLateFailure(connection: Connection, failure: Failure): void {
    if (failure.reason === 'hung' || failure.reason === 'closed') return
    this.#overdue.delete(connection)
    connection.destroy()
    this.#responseCount++
    this.#markDown(failure)
  }

  /**
   * Called when the handshake of a new connection has had a late response, and its probe is still to come. The address
   * then becomes unknown instead of hung. An address that has left a probe unanswered stays hung until it answers one.
   */
  #markGreetingLate(): void {
    if (!this.#isHung || this.#hasProbeHung || this.#closed) return
    this.state = undefined
    this.#setup.changed()
  }

  /** Stops using a failed connection. After a timeout it stays open for as long as a client would wait. */
  #drop(connection: Connection, failure: Failure): void {
    this.#connection = undefined
    if (failure.reason !== 'hung' || this.#closed) {
      connection.destroy()
      return
    }
    const now = this.#setup.clock().mono
    this.#closeOverdue((older, since) => Math.min(now - since, older.silentMs) >= maxResponseDeadlineMs)
    this.#overdue.set(connection, now)
  }

  #closeOverdue(which: (connection: Connection, since: number) => boolean = () => true): void {
    for (const [connection, since] of this.#overdue) {
      if (!which(connection, since)) continue
      this.#overdue.delete(connection)
      connection.destroy()
    }
  }

  #closedByPeer(openedAt: number, failure: Failure): void {
    if (this.#connection?.closed === true) this.#endProbe?.({ ok: false, failure })
    if ([...this.#overdue.keys()].some(({ closed }) => closed)) {
      this.#closeOverdue()
      this.#wasReset = true
      this.#lastConnectAt = -Infinity
      this.#hasChanged = true
      this.#setup.alert()
    } else if (this.#probing === undefined && this.#setup.clock().mono - openedAt >= minConnectionAgeMs) {
      this.#hasChanged = true
      this.#setup.trigger()
    }
  }

  #markUp(view: V): void {
    this.unansweredSince = undefined
    this.#responseCount++
    this.#closeOverdue()
    this.#unauthenticated?.destroy()
    this.#unauthenticated = undefined
    if (this.#wasDown) this.#returnedAt = this.#setup.clock().mono
    this.#wasDown = false
    const previous = this.state
    const findings = this.#trial?.findings ?? {}
    this.state = { up: true, view, returnedAt: this.#returnedAt, ...findings }
    const isSame =
      previous?.up === true &&
      previous.newConnectionFailure === findings.newConnectionFailure &&
      previous.isLoginOverdue === findings.isLoginOverdue &&
      previous.loginsHangSince === findings.loginsHangSince &&
      this.#setup.same(previous.view, view)
    if (!isSame) this.#setup.changed()
  }

  #markDown(failure: Failure): void {
    this.#setup.failed(failure)
    if (failure.reason === 'refused') this.#waits.forget()
    // If the address is already `hung`, a connect timeout does not change that state, because connections to a hung
    // process time out once its accept backlog is full. The exception is after a connection reset, which shows that the
    // hung process has exited.
    if (this.#isHung && failure.reason === 'timeout') return
    this.#wasReset = false
    // A throttled broker is alive: a rate-limit refusal is a response, and a withheld login is reported only after a
    // response.
    if (isThrottled(failure)) this.unansweredSince = undefined
    else this.#wasDown = true
    const previous = this.state
    // A host that is powered off alternates between `timeout` and `no_route`. That is not a change of state.
    if (previous?.up === false && isUnreachable(previous.failure) && isUnreachable(failure)) return
    this.state = { up: false, failure, since: this.unansweredSince }
    if (previous?.up !== false || !isSameKind(previous.failure, failure)) this.#setup.changed()
  }
}

function isSameKind(a: Failure, b: Failure): boolean {
  return a.reason === b.reason && a.isExporterSide === b.isExporterSide
}

function isUnreachable({ reason }: Failure): boolean {
  return reason === 'timeout' || reason === 'no_route'
}
