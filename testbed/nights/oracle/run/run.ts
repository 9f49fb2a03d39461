/** Turns a night's record into the record of the general judges. */
import type { Claim, Firing, Reading, Run } from '../../../judges/run.ts'
import { eventsOf, isHealthy, latest, wasStarved } from '../history.ts'
import { absencesOf, periodsWhen, playedPeriodOf, proxyOutagesOf } from '../outages.ts'
import { without, type Period } from '../../../judges/periods.ts'
import { hasOperations } from '../plan.ts'
import type { Event, NightRecord } from '../record.ts'
import { failuresOf } from './failures.ts'
import { groundsOf } from './grounds.ts'
import { outagesOf } from './outages.ts'
import { stopsOf } from './stops.ts'

/** A webhook gets the same alerts up to 80 s later. */
export const RECEIVERS = ['alertmanager', 'webhook'] as const

export function runOf(record: NightRecord): Run {
  const grounds = groundsOf(record)
  return {
    ...grounds,
    failures: failuresOf(record),
    outages: outagesOf(record),
    repaired: repairedOf(record, grounds.grounds.harm),
    stops: stopsOf(record),
    readings: record.events.flatMap(readingOf),
    snapshots: snapshotsOf(record),
    receivers: RECEIVERS,
    firings: firingsOf(record),
    impacts: impactsOf(record),
  }
}

/** Planned work can leave a true warning behind while every server is well. */
function repairedOf(record: NightRecord, harm: readonly Period[]): Period[] {
  if (hasOperations(record.plan.setup)) return []
  const holes = [...harm, ...absencesOf(record), ...proxyOutagesOf(record)]
  return periodsWhen(record, (at) => isHealthy(record, at)).flatMap((period) => without(period, holes))
}

/** A snapshot takes two requests, between which the cluster can change. So it counts only if it was read for this long. */
const STEADY_MS = 3_000

function snapshotsOf(record: NightRecord): Run['snapshots'] {
  const changes = record.events.filter(({ kind }) => kind === 'snapshot' || kind === 'exporter')
  return changes.flatMap((event, index) => {
    const until = changes[index + 1]?.at ?? event.at
    if (event.kind !== 'snapshot' || until - event.at < STEADY_MS) return []
    return [{ ...event, doubt: wasStarved(record, event.at, until) ? 'the machine was starved' : undefined }]
  })
}

/** A status is recorded only when it changes. Its two claims that can be wrong are also recorded at every poll. */
function readingOf(event: Event): Reading[] {
  const { at } = event
  if (event.kind === 'serving') return [{ from: event.askedAt, until: at, saysServing: true, text: '' }]
  if (event.kind === 'critical') return [{ from: event.askedAt, until: at, level: 'critical', text: event.text }]
  if (event.kind !== 'status') return []
  const level = event.level === 'critical' ? undefined : event.level
  return [
    { from: at, until: at, level, saysServing: event.saysServing === false ? false : undefined, text: event.text },
  ]
}

export function firingsOf(record: NightRecord): Firing[] {
  const alerts = eventsOf(record, 'alert').map((alert) => ({
    ...alert,
    key: JSON.stringify([alert.receiver, Object.entries(alert.labels).sort()]),
  }))
  return alerts.flatMap(({ key, status, receiver, at, labels: { alertname = '', broker } }, index) => {
    if (status !== 'firing') return []
    const until = alerts.slice(index + 1).find((later) => later.key === key)?.at ?? Infinity
    const text = `${alertname}${broker === undefined ? '' : ` of broker ${broker}`} fired`
    return [{ name: alertname, receiver, from: at, until, text }]
  })
}

function impactsOf(record: NightRecord): Claim[] {
  const incidents = latest(record, 'incidents', Number.MAX_SAFE_INTEGER)?.incidents ?? []
  return incidents
    .filter(({ kind, impact }) => kind === 'outage' || impact !== undefined)
    .map((incident) => {
      const { from, until = playedPeriodOf(record).until } = incident.impact ?? incident
      return { from, until, text: `${incident.id} ("${incident.title}") states an effect on clients` }
    })
}
