/**
 * Remembers what the exporter has warned of lately, so that a report can show the warnings that came before its
 * incident. A warning is the condition of any alert, from the moment it holds. That can be minutes before the alert fires.
 */
import type { Warning } from '../../model/records/incident.ts'
import { truncate } from '../../model/text/text.ts'
import { isFiring, labelWords, type Alert } from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { isAboutGroup } from '../../engine/tracking/faults/alerts.ts'
import type { Row } from '../../engine/tracking/faults/fault.ts'
import { forecastKinds } from '../../engine/tracking/faults/forecasts.ts'
import { faultKinds } from '../../engine/tracking/faults/kinds.ts'

/**
 * How long a warning is kept after it was last seen. It can vanish shortly before the incident: a forecast does so
 * when retention frees space, and in the first minutes after a restart of the exporter.
 */
const keepMs = 3_600_000
/** A condition that held for less than this, and raised no alert, is part of a cluster's normal work. */
const minHeldMs = 60_000
/** These limits keep a record small. The one for each alert keeps 100 filling disks from displacing other warnings. */
const maxWarnings = 12
const maxOfOneAlert = 3
const maxTextLength = 300

const forecastAlerts = new Set(forecastKinds.map((kind) => (faultKinds[kind] as Row).alert?.name))

const keyOf = ({ name, subject }: Pick<Warning, 'name' | 'subject'>): string => `${name} ${subject}`

const counts = ({ name, at, seenAt, firedAt }: Warning): boolean =>
  forecastAlerts.has(name) || firedAt !== undefined || seenAt - at >= minHeldMs

/** The forecasts first, then the most recently seen, then the oldest. */
const byRelevance = (a: Warning, b: Warning): number =>
  Number(forecastAlerts.has(b.name)) - Number(forecastAlerts.has(a.name)) || b.seenAt - a.seenAt || a.at - b.at

export interface AlertReading {
  /** Unix ms. */
  readonly now: number
  readonly alerts: readonly Alert[]
  /** What the alert says now. It is called once for each warning that is kept. */
  readonly textOf: (alert: Alert) => string
}

/** While an incident is open, only a forecast begins a warning. Any other alert belongs to that incident. */
export function nextWarnings(
  before: readonly Warning[],
  { now, alerts, textOf }: AlertReading,
  isIncidentOpen: boolean,
): readonly Warning[] {
  // An alert about a group counts only once it fires, because groups lag for a moment all the time.
  const holding = new Map(
    alerts
      .filter((alert) => alert.holds === true && alert.isPlanned !== true)
      .filter((alert) => isFiring(alert) || !isAboutGroup(alert.name))
      .map((alert) => [keyOf({ name: alert.name, subject: labelWords(alert.labels).join(', ') }), alert]),
  )
  const firedAtOf = (alert: Alert): number | undefined => (isFiring(alert) ? alert.startsAt : undefined)
  const continued = before.flatMap((warning) => {
    const alert = holding.get(keyOf(warning))
    if (alert !== undefined) return [{ ...warning, seenAt: now, firedAt: warning.firedAt ?? firedAtOf(alert) }]
    return counts(warning) && now - warning.seenAt <= keepMs ? [warning] : []
  })
  const known = new Set(before.map(keyOf))
  const begun = [...holding]
    .filter(([key, { name }]) => !known.has(key) && (!isIncidentOpen || forecastAlerts.has(name)))
    .map(([, alert]): Warning => {
      const subject = labelWords(alert.labels).join(', ')
      return { name: alert.name, subject, text: '', at: now, seenAt: now, firedAt: firedAtOf(alert) }
    })
  return [...Map.groupBy([...continued, ...begun].sort(byRelevance), ({ name }) => name).values()]
    .flatMap((ofAlert) => ofAlert.slice(0, maxOfOneAlert))
    .sort(byRelevance)
    .slice(0, maxWarnings)
    .map((warning) => {
      const alert = known.has(keyOf(warning)) ? undefined : holding.get(keyOf(warning))
      return alert === undefined ? warning : { ...warning, text: truncate(textOf(alert), maxTextLength) }
    })
}

/** The warnings as they stood when an incident began at `from`, the earliest first. */
export function warningsBefore(warnings: readonly Warning[], from: number): readonly Warning[] {
  return warnings
    .filter(({ at, seenAt }) => at < from && from - seenAt <= keepMs)
    .map(({ firedAt = from, ...warning }) => ({
      ...warning,
      seenAt: Math.min(warning.seenAt, from),
      ...(firedAt < from && { firedAt }),
    }))
    .filter(counts)
    .sort((a, b) => a.at - b.at)
}
