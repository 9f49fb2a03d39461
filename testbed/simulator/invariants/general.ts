/** Gives the general judges of testbed/judges the current second of a story as their record. */
import { judgeAgreement, levelDiffers, snapshotOf } from '../../judges/agreement.ts'
import { judgeCriticals, judgeFirings, judgeImpacts } from '../../judges/bad-news.ts'
import { endsWithinMs, judgeEndings } from '../../judges/ending.ts'
import type { Finding } from '../../judges/finding.ts'
import { judgePages, judgeServing } from '../../judges/good-news.ts'
import type { Firing, Reading, Run } from '../../judges/run.ts'
import { bounds } from '../bounds.ts'
import type { Truth } from '../truth.ts'
import { storyTimeOf } from '../wire/addresses.ts'
import { monoNow } from '../wire/clock.ts'
import { healthySince, noticeableFailures } from './client.ts'
import type { Moment, Objection } from './invariant.ts'

export const objectionsIn = (findings: readonly Finding[]): Objection[] =>
  findings.flatMap(({ outcome, statement, kind = statement, text }) =>
    outcome === 'violated' ? [[kind, text] as const] : [],
  )

const receivers = ['webhook']

function groundsOf(truth: Truth): Run['grounds'] {
  const always = truth.isAllPlanned && truth.failedUntil === 0 ? [] : [{ from: -Infinity, until: Infinity }]
  return { harm: [{ from: -Infinity, until: healthySince(truth) - 1 }], fault: always, loss: always }
}

function readingsOf({ truth, outputs }: Moment): Reading[] {
  const { now } = truth.cluster
  const { level, summary } = outputs.status
  // docs/status.md: `ok` and `warning` both mean "Kafka is serving".
  return [{ from: now, until: now, level, saysServing: level === 'ok' || level === 'warning', text: summary }]
}

function firingsOf(
  { truth, outputs }: Moment,
  alerts: readonly { readonly name: string }[] = outputs.exporter.firingAlerts(),
): Firing[] {
  const { summary: text } = outputs.status
  return alerts.map(({ name }) => ({ name, receiver: 'webhook', from: truth.cluster.now, until: Infinity, text }))
}

export const noCriticalWhileServed = (moment: Moment): Objection[] =>
  objectionsIn(judgeCriticals({ grounds: groundsOf(moment.truth), readings: readingsOf(moment) })).map(
    ([kind, text]) => [`${kind} (${moment.outputs.status.findings[0]?.runbook})`, text],
  )

export function noImpactWhileServed({ truth, outputs, earlier }: Moment): Objection[] {
  // The truth keeps only the end of the latest harm. So judge only an interval that lies wholly after that end.
  if (earlier === undefined || earlier.at < healthySince(truth)) return []
  const reported = outputs.exporter.incidents().flatMap(({ impact, title }) => {
    return impact === undefined ? [] : [{ from: storyTimeOf(impact.from), until: truth.cluster.now, text: title }]
  })
  const counted = [...outputs.series].flatMap(([series, value]) => {
    const before = earlier.series.get(series) ?? value
    if (!series.startsWith('topic_unwritable_seconds_total') || value <= before) return []
    return [{ from: earlier.at, until: truth.cluster.now, text: `${series} rose from ${before} to ${value}` }]
  })
  return objectionsIn(judgeImpacts({ grounds: groundsOf(truth), impacts: [...reported, ...counted] }))
}

/** An alert counts as beginning in each second in which its condition holds. */
export function noAlertWithoutCause(moment: Moment): Objection[] {
  const firings = firingsOf(moment, moment.outputs.exporter.alerts())
  return objectionsIn(judgeFirings({ grounds: groundsOf(moment.truth), firings, receivers }))
}

export function noServingWhileFailing(moment: Moment): Objection[] {
  const readings = readingsOf(moment)
  const second = { from: moment.truth.cluster.now, until: moment.truth.cluster.now }
  const failures = [...noticeableFailures(moment)].map(({ partition, text }) => ({
    ...second,
    kind: partition.write,
    text,
    noticeable: [second],
  }))
  return objectionsIn(judgeServing({ failures, readings }))
}

/**
 * Whether the process has started while requests were blocked, and has never read the topics. It then knows no
 * partition, and can only page that it is blind.
 */
function isBlindFromStart({ truth: { sight, cluster }, outputs: { exporter } }: Moment): boolean {
  if (sight.blindSince > cluster.watchedSince || exporter.state.history.topology !== undefined) return false
  const isDue = cluster.now >= cluster.watchedSince + bounds.blindPageMs
  return !isDue || exporter.firingAlerts().some(({ name }) => name === 'KafkaHaBlind')
}

export function alertComesWhenWritesFail(moment: Moment): Objection[] {
  if (isBlindFromStart(moment)) return []
  const due = { from: moment.truth.cluster.now, until: moment.truth.cluster.now }
  const outages = [...noticeableFailures(moment)].flatMap(({ partition: { write }, noticedMs, text }) =>
    write === 'ok' || noticedMs < bounds.alertWaitMs[write]
      ? []
      : [{ ...due, due, of: 'writes' as const, kind: write, text }],
  )
  return objectionsIn(judgePages({ outages, firings: firingsOf(moment), receivers }))
}

export function seriesAgreeWithStatus({ truth, outputs }: Moment): Objection[] {
  const snapshot = snapshotOf(outputs.status, Object.fromEntries(outputs.series))
  return objectionsIn(judgeAgreement({ snapshots: [{ ...snapshot, at: truth.cluster.now }] }))
}

/** The part of the agreement that needs no series, and so is cheap enough for every second. */
export const levelAgreesWithCounts = ({ outputs }: Moment): Iterable<Objection> =>
  levelDiffers(snapshotOf(outputs.status, {}))

/** Planned work and consumers can leave a true warning behind while every server is well. */
export function everythingEnds(moment: Moment): Objection[] {
  const { cluster, sight, chronicle } = moment.truth
  const from = Math.max(sight.repairedAt, healthySince(moment.truth), ...chronicle.injections.map(({ until }) => until))
  const hasOtherCauses = cluster.setup.firstBrokers !== undefined || cluster.setup.applications !== undefined
  if (hasOtherCauses || cluster.now < from + endsWithinMs) return []
  const repaired = [{ from, until: cluster.now }]
  // A fault that comes and goes holds for 2 minutes after its repair, and its alert then outlasts it as any other does.
  const overdue = moment.outputs.exporter
    .firingAlerts()
    .filter(({ holds, since }) => holds !== false || monoNow() - since > bounds.alertOutlastsMs + bounds.alertTickMs)
  return objectionsIn(judgeEndings({ repaired, readings: readingsOf(moment), firings: firingsOf(moment, overdue) }))
}
