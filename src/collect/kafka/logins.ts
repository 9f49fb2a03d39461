/**
 * Limits the unanswered SaslAuthenticate requests ("logins") of all connections to one cluster. A broker checks a login
 * on one of its three network threads, which serves no client while it waits for an identity provider. A timeout in the
 * exporter does not free that thread.
 *
 *     unanswered logins   the next one is sent
 *     none                at once
 *     one                 after `providerTimeoutMs`, or once its connection has closed: it may have been lost
 *                         after `maxResponseMs`, if no network thread is blocked: see `checkIfLost`
 *     two                 when one of them no longer counts
 *
 * A login counts as unanswered until its connection has a response, another authentication succeeds, or the broker's
 * port closes. Without such evidence, it counts for `providerTimeoutMs` after its connection has closed, or else for
 * `maxCountedMs`.
 */
import { loginWithheld } from '../../model/facts/throttling.ts'
import { maxResponseDeadlineMs, maxResponseMs } from '../../model/facts/response-times.ts'
import { addressText, type Address } from '../../model/helpers/address.ts'
import { success, type Result } from '../../model/helpers/result.ts'
import { deadline, unblockedNow } from '../net/deadline.ts'
import { SlowSteps } from './slow-steps.ts'

/**
 * How long a login is assumed to block a network thread. This is longer than a broker usually waits for its identity
 * provider: Strimzi's default is 60 s.
 */
const providerTimeoutMs = 90_000
const maxCountedMs = 3_600_000

/** A connection that wants to send a login. */
export interface Applicant {
  /**
   * The connection's deadline. The queue is sorted by it, so that a probe does not wait behind sources that have more
   * time.
   */
  readonly dueAt: number
  /**
   * The usual deadline for the connection's own login, and for each login ahead of it in the queue. It is extended at
   * addresses where logins are slow.
   */
  readonly deadlineMs: number
  /** Called when the connection's login no longer counts as unanswered. The connection must stay open until then. */
  readonly released: () => void
}

/** How a connection reports what became of its login. */
export interface LoginPermit {
  /** When to call `timedOut`, in ms from now. */
  readonly deadlineMs: number
  answered(): void
  timedOut(): void
  disconnected(): void
}

interface Login {
  readonly address: string
  readonly sentAt: number
  readonly released: () => void
  state: 'awaited' | 'overdue' | 'disconnected'
  countsUntil: number
  /** What `checkIfLost` has found out about the broker's network threads. */
  threads?: 'unknown' | 'free' | 'blocked'
}

interface Waiter extends Applicant {
  readonly target: Address
  readonly address: string
  readonly settle: (permit: Result<LoginPermit>) => void
}

export class Logins {
  readonly #unanswered = new Set<Login>()
  readonly #waiters = new Set<Waiter>()
  /**
   * Address -> the number of logins that have timed out since the broker last answered one within the time that a
   * client waits.
   */
  readonly #timeouts = new Map<string, number>()
  readonly #slow = new SlowSteps()
  readonly #isAlias: (address: string) => boolean
  #isClosed = false

  /** An alias is an address that may lead to any broker, such as a load balancer for bootstrapping. */
  constructor(isAlias: (address: string) => boolean = () => false) {
    this.#isAlias = isAlias
  }

  /** Whether further logins to this address are held back, because earlier ones are overdue. */
  isWithholding(target: Address): boolean {
    return this.#isWithholding(addressText(target))
  }

  /** Whether a login is unanswered for longer than a client waits, or several in a row have timed out. */
  areHanging(target: Address): boolean {
    const address = addressText(target)
    return this.#hangingAt(address) !== undefined || (this.#timeouts.get(address) ?? 0) > 1
  }

  /** Whether a login has missed its deadline. It may be slow, lost or blocked. */
  isAnyOverdue(target: Address): boolean {
    return this.#overdueAt(addressText(target)).length > 0
  }

  /**
   * Whether the hang is confirmed: a network thread is blocked, or a second login is overdue. A login that the network
   * has lost would explain neither.
   */
  isHangConfirmed(target: Address): boolean {
    const overdue = this.#overdueAt(addressText(target))
    return overdue.length > 1 || overdue.some(({ threads }) => threads === 'blocked')
  }

  /**
   * Tests whether a hanging login blocks a network thread. A login that the network has lost looks like one that hangs,
   * and must not raise an alert. If all network threads respond, the login blocks none of them, so a second login may
   * be sent at once to find out. Each login is checked only once.
   */
  async checkIfLost(target: Address, doAllThreadsRespond: () => Promise<boolean>): Promise<void> {
    const login = this.#hangingAt(addressText(target))
    if (login === undefined || login.threads !== undefined) return
    login.threads = 'unknown'
    login.threads = (await doAllThreadsRespond()) ? 'free' : 'blocked'
  }

  async acquire(target: Address, applicant: Applicant): Promise<Result<LoginPermit>> {
    const address = addressText(target)
    let settle: Waiter['settle'] = () => undefined
    const settled = new Promise<Result<LoginPermit>>((resolve) => (settle = resolve))
    const waiter = { ...applicant, target, address, settle }
    this.#waiters.add(waiter)
    this.#advance(address)
    while (this.#waiters.has(waiter)) {
      const deadlineMs = this.#slow.deadlineMs(target, applicant.deadlineMs)
      const leftMs = (this.#awaitedAt(address)?.sentAt ?? -Infinity) + deadlineMs - unblockedNow()
      if (leftMs > 0) await deadline(settled, leftMs)
      else this.#settle(waiter, loginWithheld)
    }
    return settled
  }

  /**
   * Stops counting the overdue logins of an address. Call this when none of them can still be blocked: an
   * authentication has succeeded, or the broker has exited.
   */
  forgetOverdue(target: Address): void {
    const address = addressText(target)
    this.#timeouts.delete(address)
    for (const login of this.#unanswered) if (login.address === address && login.state !== 'awaited') this.#drop(login)
  }

  close(): void {
    this.#isClosed = true
    for (const waiter of this.#waiters) this.#settle(waiter, loginWithheld)
    for (const login of this.#unanswered) this.#drop(login)
  }

  #isWithholding(address: string): boolean {
    if (this.#isClosed) return true
    const now = unblockedNow()
    for (const login of this.#unanswered) if (now >= login.countsUntil) this.#drop(login)
    const overdue = [...this.#unanswered].filter(({ state }) => state !== 'awaited')
    const own = overdue.filter((login) => login.address === address || this.#isAlias(address))
    // All overdue logins through aliases together count as one of the two that are allowed, so that they cannot make a
    // healthy broker unreadable.
    const isAnyThroughAlias = overdue.some((login) => !own.includes(login) && this.#isAlias(login.address))
    if (own.length + Number(isAnyThroughAlias) >= 2) return true
    return own.some(
      ({ state, sentAt, threads }) => state === 'overdue' && threads !== 'free' && now - sentAt < providerTimeoutMs,
    )
  }

  #hangingAt(address: string): Login | undefined {
    const sentBefore = unblockedNow() - maxResponseMs
    return this.#overdueAt(address).find(({ sentAt }) => sentAt <= sentBefore)
  }

  #overdueAt(address: string): readonly Login[] {
    return [...this.#unanswered].filter((login) => login.address === address && login.state === 'overdue')
  }

  #awaitedAt(address: string): Login | undefined {
    return [...this.#unanswered].find((login) => login.address === address && login.state === 'awaited')
  }

  #advance(address: string): void {
    const queue = [...this.#waiters].filter((waiter) => waiter.address === address).sort((a, b) => a.dueAt - b.dueAt)
    const [first] = queue
    if (this.#isWithholding(address)) {
      for (const waiter of queue) this.#settle(waiter, loginWithheld)
    } else if (first !== undefined && this.#awaitedAt(address) === undefined) {
      this.#settle(first, success(this.#permit(first)))
    }
  }

  #permit({ target, address, released, deadlineMs }: Waiter): LoginPermit {
    const sentAt = unblockedNow()
    const login: Login = { address, released, sentAt, state: 'awaited', countsUntil: sentAt + maxCountedMs }
    this.#unanswered.add(login)
    const end = (): void => {
      this.#drop(login)
      this.#advance(address)
    }
    return {
      deadlineMs: this.#slow.deadlineMs(target, deadlineMs),
      answered: () => {
        const tookMs = unblockedNow() - sentAt
        this.#slow.note(target, tookMs)
        if (tookMs <= maxResponseDeadlineMs) this.#timeouts.delete(address)
        end()
      },
      timedOut: () => {
        login.state = 'overdue'
        this.#timeouts.set(address, (this.#timeouts.get(address) ?? 0) + 1)
        this.#advance(address)
      },
      disconnected: () => {
        // A prompt close means that the broker has rejected the login or has exited, so no thread is blocked. A late
        // close may be a proxy's timeout, so the login keeps counting.
        if (login.state === 'awaited' && unblockedNow() - sentAt <= deadlineMs) {
          end()
          return
        }
        login.state = 'disconnected'
        login.countsUntil = unblockedNow() + providerTimeoutMs
        this.#advance(address)
      },
    }
  }

  #settle(waiter: Waiter, permit: Result<LoginPermit>): void {
    this.#waiters.delete(waiter)
    waiter.settle(permit)
  }

  #drop(login: Login): void {
    if (this.#unanswered.delete(login)) login.released()
  }
}
