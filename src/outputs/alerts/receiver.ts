/** Delivers alerts to one receiver, and decides when to retry a failed delivery. */
import { labelsKey } from '../../engine/tracking/alert-lifecycle/conditions.ts'
import type { UndeliveredReason } from '../../model/records/incident.ts'
import type { Instant } from '../../model/time/instant.ts'
import type { Endpoint, Reply } from './endpoint.ts'
import type { StatusSummary, OutgoingAlert } from './outgoing-alerts.ts'

/** The delay after a transient failure: no response, 5xx, 408 or 429. */
const retryMs = 10_000
/**
 * The first retry delay after a rejection such as 404. It is long, because a retry will probably be rejected too. The
 * delay doubles after each further rejection.
 */
const firstRejectionRetryMs = 60_000
/** Caps both the doubling delay and a server's `Retry-After`. */
const maxRetryMs = 3_600_000

export interface Message {
  readonly body: unknown
  /** The alerts whose status the message reports. */
  readonly alerts?: readonly OutgoingAlert[]
  readonly delivered: (aheadMs: number) => void
}

/** What a webhook has received, as far as a restarted exporter needs it to recognize news. */
export interface Received {
  /** Identifies the alerts that were announced, and not reported as resolved. */
  readonly alerts: readonly string[]
  /** Identifies the last next step. */
  readonly action: string
  /** The incidents of the alerts in the last message. */
  readonly incidents: readonly string[]
  /** The time of the last announcement or reminder (Unix ms). */
  readonly announcedAt: number
}

/** Decides which messages one kind of receiver gets, and when. */
export interface Notifier {
  /** Appended to the receiver's URL. */
  readonly path?: string
  /**
   * Returns the message that is due, if any. `delivered` is called once the receiver has accepted the message. Its
   * argument is how far the receiver's clock is ahead of the exporter's.
   */
  next(alerts: readonly OutgoingAlert[], now: Instant, page: () => StatusSummary): Message | undefined
  /** Whether the receiver has learned of the alert in another way than from a message that lists it. */
  covers?(alert: OutgoingAlert): boolean
  /** Why `next` has put the alert's status into no message. */
  whyHeldBack?(alert: OutgoingAlert): UndeliveredReason
  /** Reads from the receiver whatever `next` needs. Called before each delivery, and never rejects. */
  prepare?(now: Instant): Promise<void>
  /** What the receiver has been sent, for the state file. Undefined if the receiver knows of no alert. */
  snapshot?(): Received | undefined
  restore?(received: Received | undefined): void
}

export type Log = (message: string, fields: Readonly<Record<string, string>>) => void

/** Messages are not queued while a receiver is unreachable. When it is back, it gets the current state. */
export class Receiver {
  /** The host only. The URL's path may be a secret, as in Slack's webhooks. */
  name: string
  /** Whether the receiver accepted the last message. Undefined until a message has been sent. */
  isUp: boolean | undefined
  /** The reply to the last message, unless the receiver accepted it. */
  failure: Extract<Reply, { readonly ok: false }> | undefined
  readonly endpoint: Endpoint
  readonly notifier: Notifier
  readonly #log: Log
  /** The keys of the current alerts whose status the receiver has accepted. */
  #accepted: ReadonlySet<string> = new Set()
  #isBusy = false
  #retryAt = -Infinity
  /** The last rejection. If the alerts or the credentials change, the next attempt does not wait for the backoff. */
  #rejection:
    { readonly alerts: string; readonly access: string; readonly waitMs: number; readonly at: number } | undefined

  constructor(name: string, endpoint: Endpoint, notifier: Notifier, log: Log) {
    this.name = name
    this.endpoint = endpoint
    this.notifier = notifier
    this.#log = log
  }

  /** The earliest time of the next attempt after a failure (monotonic ms). */
  get retryAt(): number {
    return this.#retryAt
  }

  hasAccepted(alert: OutgoingAlert): boolean {
    return this.#accepted.has(statusKey(alert)) || this.notifier.covers?.(alert) === true
  }

  /** Why the receiver has not accepted an alert that was passed to `notify`. Undefined while a request is under way. */
  whyUndelivered(alert: OutgoingAlert): UndeliveredReason | undefined {
    if (this.isUp === false) return 'not_accepted'
    return this.#isBusy ? undefined : this.notifier.whyHeldBack?.(alert)
  }

  async notify(alerts: readonly OutgoingAlert[], now: Instant, page: () => StatusSummary): Promise<void> {
    if (this.#isBusy || this.#isWaiting(alerts, now) || this.notifier.next(alerts, now, page) === undefined) return
    this.#isBusy = true
    try {
      await this.notifier.prepare?.(now)
      const message = this.notifier.next(alerts, now, page)
      if (message === undefined) return
      const { path } = this.notifier
      const reply = await this.endpoint.send({ method: 'POST', body: message.body, ...(path && { path }) })
      if (reply.ok) {
        message.delivered(reply.aheadMs)
        const earlier = alerts.map(statusKey).filter((key) => this.#accepted.has(key))
        this.#accepted = new Set([...earlier, ...(message.alerts ?? []).map(statusKey)])
      }
      this.#planRetry(reply, alerts, now)
      this.#report(reply)
    } finally {
      this.#isBusy = false
    }
  }

  #isWaiting(alerts: readonly OutgoingAlert[], now: Instant): boolean {
    if (now.mono < this.#retryAt) return true
    const rejection = this.#rejection
    if (rejection === undefined || now.mono - rejection.at >= rejection.waitMs) return false
    return rejection.alerts === firingKey(alerts) && rejection.access === this.#accessKey()
  }

  #planRetry(reply: Reply, alerts: readonly OutgoingAlert[], now: Instant): void {
    const before = this.#rejection
    this.#rejection = undefined
    if (reply.ok) return
    this.#retryAt = now.mono + Math.min(maxRetryMs, Math.max(retryMs, reply.retryAfterMs ?? 0))
    if (!isRejection(reply.status) || reply.retryAfterMs !== undefined) return
    const waitMs = before === undefined ? firstRejectionRetryMs : Math.min(maxRetryMs, 2 * before.waitMs)
    this.#rejection = { alerts: firingKey(alerts), access: this.#accessKey(), waitMs, at: now.mono }
  }

  #accessKey(): string {
    const { token, client } = this.endpoint.access ?? {}
    return `${token?.value.reveal() ?? ''} ${client?.cert.pem ?? ''}`
  }

  #report(reply: Reply): void {
    const receiver = this.name
    if (!reply.ok && this.isUp !== false) this.#log('alert delivery failed', { receiver, problem: reply.problem })
    if (reply.ok && this.isUp === false) this.#log('alert delivery has recovered', { receiver })
    this.isUp = reply.ok
    this.failure = reply.ok ? undefined : reply
  }
}

function isRejection(status: number | undefined): boolean {
  return status !== undefined && status < 500 && status !== 408 && status !== 429
}

function statusKey({ labels, status, startsAt }: OutgoingAlert): string {
  return `${status} ${startsAt} ${labelsKey(labels)}`
}

function firingKey(alerts: readonly OutgoingAlert[]): string {
  const firing = alerts.filter(({ status }) => status === 'firing')
  return firing
    .map(({ labels }) => labelsKey(labels))
    .sort()
    .join()
}
