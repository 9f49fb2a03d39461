/**
 * Decides what is posted to an Alertmanager, and when. Every Alertmanager gets every alert; they deduplicate
 * notifications among themselves.
 */
import { Secret } from '../../config/values/secret.ts'
import { labelsKey } from '../../engine/tracking/alert-lifecycle/conditions.ts'
import type { Instant } from '../../model/time/instant.ts'
import type { ActiveAlerts } from './active-alerts.ts'
import { templateSafe } from './chat-safe.ts'
import type { Notifier } from './receiver.ts'
import type { OutgoingAlert } from './outgoing-alerts.ts'

/** Alerts are resent this often, because a request may be lost or an Alertmanager may restart. */
const repeatMs = 60_000
/**
 * An Alertmanager resolves an alert at its `endsAt`. That is set far ahead, so that an exporter crash does not look
 * like a recovery.
 */
const leaseMs = 24 * 3_600_000
/**
 * How far ahead `endsAt` is set if the exporter cannot read alerts from the Alertmanager. After a restart, the exporter
 * could not find such an alert to resolve it. So the time is short, and the alert soon expires by itself.
 */
const shortLeaseMs = 240_000
/**
 * The time allowed for an exporter restart. An alert's `endsAt` is always at least this time plus its `for` duration
 * ahead, so that the alert does not expire during a restart.
 */
const restartMs = 150_000
/** Smaller clock differences are ignored: the Date header has whole seconds, and the response itself takes time. */
const clockToleranceMs = 15_000

/** The root of the API, below the path that a proxy may add. */
export function apiUrl(base: Secret): Secret {
  const url = new URL(base.reveal())
  url.pathname = `${url.pathname.replace(/\/(api\/v2\/alerts)?\/?$/, '')}/api/v2`
  return new Secret(url.href)
}

/** `active` reads the Alertmanager's current alerts. Without it, alerts are only posted. */
export function alertmanagerNotifier(active?: ActiveAlerts): Notifier {
  let sent = '[]'
  let sentAt = -Infinity
  /**
   * The offset that converts timestamps to the Alertmanager's clock. It is needed because an Alertmanager sends no
   * notification if, by its own clock, the alert's `endsAt` has passed.
   */
  let shiftMs = 0
  const serverTime = (ms: number): string => new Date(ms + shiftMs).toISOString()
  const leaseOf = ({ rule }: OutgoingAlert): number =>
    active?.isReadable === true ? leaseMs : Math.max(shortLeaseMs, rule.forMs + restartMs)
  /** When the Alertmanager's active alerts were last read (monotonic ms). The result is used only in that same tick. */
  let readAt: number | undefined
  return {
    path: '/alerts',
    covers: ({ labels, status }) => status === 'firing' && active?.isSentByRules(labels) === true,
    whyHeldBack: ({ status }) => (status === 'resolved' ? 'left_to_alertmanager' : 'no_longer_seen'),
    async prepare(now) {
      await active?.read(now)
      readAt = now.mono
    },
    next(alerts: readonly OutgoingAlert[], { mono, wall }: Instant) {
      const due = alerts.filter((alert) => isWorthPosting(alert, active))
      const key = JSON.stringify(
        due.map(({ labels, endsAt, holds, nextAction }) => [
          labelsKey(labels),
          endsAt,
          holds === false,
          nextAction?.(),
        ]),
      )
      if (due.length === 0) sent = key
      if (key === sent && (due.length === 0 || mono - sentAt < repeatMs)) return undefined
      const ours = readAt === mono ? due.filter((alert) => isOursToPost(alert, active)) : due
      if (ours.length === 0) {
        sent = key
        sentAt = mono
        return undefined
      }
      const body = ours.map((alert) => ({
        labels: alert.labels,
        annotations: annotationsOf(alert),
        startsAt: serverTime(alert.startsAt),
        endsAt: serverTime(alert.endsAt ?? wall + leaseOf(alert)),
      }))
      return {
        body,
        alerts: ours,
        delivered(aheadMs) {
          const isInTime = Math.abs(aheadMs - shiftMs) < clockToleranceMs
          if (!isInTime) shiftMs = aheadMs
          sent = isInTime ? key : ''
          sentAt = mono
        },
      }
    },
  }
}

function annotationsOf({ words }: OutgoingAlert): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(words().annotations).map(([name, text]) => [name, templateSafe(text)]))
}

/**
 * Resolved and firing alerts are posted, except for two kinds of firing alert:
 * - The condition has ended, and the exporter cannot check that no other sender has resolved the alert.
 * - An earlier exporter process fired the alert, and this process has not seen the condition yet.
 */
function isWorthPosting({ status, holds, isInherited }: OutgoingAlert, active: ActiveAlerts | undefined): boolean {
  if (status !== 'firing') return status === 'resolved'
  return !isInherited && (holds !== false || active?.isReadable === true)
}

/** Whether this exporter should post the alert, or leave it to another sender. */
function isOursToPost({ labels, status, holds, rule }: OutgoingAlert, active: ActiveAlerts | undefined): boolean {
  // Do not post an alert that Prometheus sends. The two senders would overwrite each other's text, and the exporter
  // might resolve the alert while Prometheus' rule still fires.
  if (active?.isSentByRules(labels) === true) return false
  const isActive = active?.has(labels)
  // If the alert has a `for` duration, post its resolution only if the Alertmanager lists the alert as active. If that
  // list cannot be read, Prometheus may be sending the same alert, so post nothing and let the alert expire.
  if (status === 'resolved') return rule.forMs === 0 || isActive === true
  // If the condition has ended but the alert is still active, post the alert to replace its text. Otherwise the
  // notifications of its group would repeat steps that are already done.
  if (holds === false) return isActive === true
  // If this exporter does not know whether the condition holds, do not post an alert that the Alertmanager no longer
  // lists as active. Another exporter may have seen the recovery and resolved the alert.
  return holds === true || isActive !== false
}
