/**
 * Checks every alarm of a night with workloads against the producers' writes and the restarts. The cluster is healthy,
 * so unlike judges/bad-news.ts this also judges warnings and metrics, and a starved machine excuses nothing.
 */
import { brokerOf } from '../exporter.ts'
import { eventsOf } from '../history.ts'
import { playedPeriodOf } from '../outages.ts'
import { union, type Period } from '../../../judges/periods.ts'
import type { Attempt, EventOf, NightRecord, Signal } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'
import { STALLED_MS } from '../run/grounds.ts'

/** An alarm may outlast its cause by one poll at calm pace, and by the deadline of that poll. */
const NOTICE_MS = 8_000
/** Naming a broker, or notifying an operator, needs more than one pause of the garbage collector. */
const OUTAGE_MS = 5_000
/** An alert about a broker that restarts is true only if the restart takes longer than an ordinary one. */
const LONG_RESTART_MS = 30_000

/** A signal, from the first to the last consecutive poll that showed it. */
export interface Alarm extends Signal, Period {}

export const latencyOf = ({ sentAt, doneAt }: Attempt): number => doneAt - sentAt

/** The writes from the start of the played period on. Earlier writes are slow because the producers are starting. */
export function writesUnderLoad(record: NightRecord): Attempt[] {
  const { from } = playedPeriodOf(record)
  return record.attempts.filter(({ doneAt }) => doneAt >= from)
}

export function judgeFalseAlarms(record: NightRecord): Finding[] {
  return [...polledAlarms(record), ...sentAlerts(record)].map((alarm) => judgeAlarm(record, alarm))
}

/** Headlines that differ only in their figures continue one alarm. */
const keyOf = ({ kind, name, broker, text }: Signal): string =>
  JSON.stringify([kind, name, broker, text?.replaceAll(/\d+/g, '')])

function polledAlarms(record: NightRecord): Alarm[] {
  const alarms: Alarm[] = []
  let open = new Map<string, Alarm>()
  for (const { signals, at } of eventsOf(record, 'signals')) {
    const shown = new Map<string, Alarm>()
    for (const signal of signals) {
      const begun = open.get(keyOf(signal)) ?? { ...signal, from: at }
      shown.set(keyOf(signal), { ...begun, until: at })
    }
    for (const [key, alarm] of open) if (!shown.has(key)) alarms.push(alarm)
    open = shown
  }
  return [...alarms, ...open.values()]
}

function sentAlerts(record: NightRecord): Alarm[] {
  return eventsOf(record, 'alert')
    .filter(({ receiver, status }) => receiver === 'alertmanager' && status === 'firing')
    .map(({ labels, at }) => ({
      kind: 'alert',
      name: labels['alertname'] ?? '',
      broker: brokerOf(labels),
      from: at,
      until: at,
    }))
}

function judgeAlarm(record: NightRecord, alarm: Alarm): Finding {
  const { held, violated } = about('alarm under load', alarm.from)
  const causes = [...delays(record, alarm), ...restarts(record, alarm).map(({ from, at }) => ({ from, until: at }))]
  const justified = union(causes.map(({ from, until }) => ({ from, until: until + NOTICE_MS })))
  const cause = justified.find(({ from, until }) => from <= alarm.from && alarm.from < until)
  const text = describeAlarm(record, alarm)
  if (cause === undefined) return violated(text)
  // An alert may outlast its fault by design, so only its start is judged.
  if (alarm.kind === 'overdue' || cause.until >= alarm.until) return held(text)
  return violated(`${text}; true only for the first ${seconds(cause.until - alarm.from)}`)
}

/** The writes that waited or failed badly enough to justify the alarm. */
function delays(record: NightRecord, { kind }: Alarm): Period[] {
  const minMs = kind === 'stall' || kind === 'level' ? STALLED_MS : OUTAGE_MS
  return writesUnderLoad(record)
    .filter((write) => write.error !== undefined || latencyOf(write) >= minMs)
    .map(({ sentAt, doneAt }) => ({ from: sentAt, until: doneAt }))
}

/** The exporter waits this long at most for the metadata and the probes to agree. */
const UNSETTLED_MS = 2_000

/**
 * The restarts that can justify this alarm. A restart justifies a warning, because redundancy is reduced, and a short
 * `unknown` as the broker stops or starts. It never justifies a stall or a degraded broker.
 */
function restarts(record: NightRecord, alarm: Alarm): EventOf<'restart'>[] {
  const { kind, name, broker } = alarm
  const all = eventsOf(record, 'restart')
  const isUnsettled = name === 'unknown' && alarm.until - alarm.from <= UNSETTLED_MS
  if (kind === 'level') return name === 'warning' || isUnsettled ? all : []
  if (name !== 'KafkaBrokerDown') return []
  return all.filter((restart) => restart.broker === broker && restart.at - restart.from >= LONG_RESTART_MS)
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

function describeAlarm(record: NightRecord, { kind, name, broker, text, from, until }: Alarm): string {
  const what = `${kind} ${name}${broker === undefined ? '' : ` of broker ${broker}`}${text === undefined ? '' : ` "${text}"`}`
  const slowest = writesUnderLoad(record)
    .filter(({ sentAt, doneAt }) => sentAt <= until && doneAt >= from - NOTICE_MS)
    .reduce((max, write) => Math.max(max, latencyOf(write)), 0)
  const restarting = eventsOf(record, 'restart', from - NOTICE_MS)
    .filter((restart) => restart.from <= until)
    .map((restart) => `broker ${restart.broker} was restarting`)
  return [`${what} for ${seconds(until - from)}`, `slowest write ${slowest} ms`, ...restarting].join('; ')
}
