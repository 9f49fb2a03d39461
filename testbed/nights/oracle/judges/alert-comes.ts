/** Checks that a critical alert reaches both receivers when writes or commits keep failing. */
import { eventsOf, impairmentAt, isHealthy, streamsOf, wasStarved } from '../history.ts'
import { absencesOf, failureRuns, periodsWhen, playedPeriodOf } from '../outages.ts'
import { coveredMs, overlaps, union, type Period } from '../periods.ts'
import type { Setup } from '../plan.ts'
import type { NightRecord, Notification } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'
import { isAccepted } from './yes.ts'

/** As in serving.ts: the longest time for which failing writes may go unnoticed. */
const NOTICE_MS = 10_000
/** The `interval` for outages in alerts/kafka-ha.rules.yaml, which direct alerts share. */
export const EVALUATION_MS = 5_000

export const RECEIVERS = ['alertmanager', 'webhook'] as const

export const alertDeadlineMs = ({ alertWaitSeconds }: Setup): number =>
  NOTICE_MS + alertWaitSeconds * 1_000 + EVALUATION_MS

/** Whether a critical alert was firing at the receiver at some time in the period. */
export function isPaged(record: NightRecord, receiver: Notification['receiver'], { from, until }: Period): boolean {
  const alerts = eventsOf(record, 'alert', 0, until).filter(
    (alert) => alert.receiver === receiver && alert.labels['severity'] === 'critical',
  )
  const lastOfEach = new Map(alerts.map((alert) => [JSON.stringify(Object.entries(alert.labels).sort()), alert]))
  return [...lastOfEach.values()].some(({ status, at }) => status === 'firing' || at > from)
}

export function judgeAlertComes(record: NightRecord): Finding[] {
  const played = playedPeriodOf(record)
  // Requests are known to fail only until the last failed one was sent.
  const failures = streamsOf(record).flatMap((stream) =>
    failureRuns(record, stream)
      .map(({ from, lastSentAt }) => ({ stream, from, until: lastSentAt }))
      .filter((failure) => failure.from >= played.from && !wasAccepted(record, failure)),
  )
  const lasting = failures.filter(({ from, until }) => until - from >= record.plan.setup.alertWaitSeconds * 1_000)
  return union(lasting).flatMap((outage) => {
    const findings = lasting
      .filter((failure) => overlaps(failure, outage))
      .flatMap((failure) => judgeFailure(record, failure))
    return findings.find(({ outcome }) => outcome === 'violated') ?? findings.slice(0, 1)
  })
}

type Failure = Period & { readonly stream: string }

/** docs/may-stop.md, "Planned restarts": accepted impact raises no alert. */
function wasAccepted(record: NightRecord, failure: Failure): boolean {
  return eventsOf(record, 'allowed-stop').some(
    (stop) =>
      overlaps({ from: stop.signalledAt, until: stop.at + NOTICE_MS }, failure) &&
      isAccepted(record, stop, failure.stream),
  )
}

function judgeFailure(record: NightRecord, { stream, from, until }: Failure): Finding[] {
  const { setup } = record.plan
  const deadlineMs = alertDeadlineMs(setup)
  const due = { from, until: from + deadlineMs }
  // A new exporter process gets the whole time again.
  for (const away of absencesOf(record)) if (overlaps(away, due)) due.until = away.until + deadlineMs
  const { held, violated, undecided } = about('alert comes', from)
  const subject = `${stream} failed for ${((until - from) / 1_000).toFixed(1)} s`
  const silent = RECEIVERS.filter((receiver) => !isPaged(record, receiver, due))
  if (silent.length === 0) return [held(`${subject}, and a critical alert was firing in time`)]
  if (until < due.until) return []
  const text = `${subject}, and the ${silent.join(' and the ')} had no critical alert after ${deadlineMs / 1_000} s`
  if (wasStarved(record, from, due.until)) return [undecided(`${text}; the machine was starved`)]
  if (setup.hasCanary !== true && impairmentAt(record, due.until)?.type === 'frozen disk')
    return [undecided(`${text}; a leader's hung disk shows only to the canary`)]
  if (
    coveredMs(
      periodsWhen(record, (at) => isHealthy(record, at)),
      due,
    ) > NOTICE_MS
  )
    return [undecided(`${text}; every server was up and in sync, so the fault may be the client's`)]
  return [violated(text)]
}
