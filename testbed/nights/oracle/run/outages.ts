/** The failures of writes or commits that last long enough to page. */
import type { Doubt, Run } from '../../../judges/run.ts'
import { eventsOf, impairmentAt, isHealthy, streamsOf, wasStarved } from '../history.ts'
import { absencesOf, failureRuns, periodsWhen, playedPeriodOf } from '../outages.ts'
import { coveredMs, overlaps, type Period } from '../../../judges/periods.ts'
import type { Setup } from '../plan.ts'
import { COMMITS, type NightRecord } from '../record.ts'
import { isAccepted } from './stops.ts'

/** As in failures.ts: the longest time for which failing writes may go unnoticed. */
const NOTICE_MS = 10_000
/** The `interval` for outages in alerts/kafka-ha.rules.yaml, which direct alerts share. */
export const EVALUATION_MS = 5_000

export const alertDeadlineMs = ({ alertWaitSeconds }: Setup): number =>
  NOTICE_MS + alertWaitSeconds * 1_000 + EVALUATION_MS

export function outagesOf(record: NightRecord): Run['outages'] {
  const played = playedPeriodOf(record)
  // Requests are known to fail only until the last failed one was sent.
  const failures = streamsOf(record).flatMap((stream) =>
    failureRuns(record, stream)
      .map(({ from, lastSentAt }) => ({ stream, from, until: lastSentAt }))
      .filter((failure) => failure.from >= played.from && !wasAccepted(record, failure)),
  )
  const lasting = failures.filter(({ from, until }) => until - from >= record.plan.setup.alertWaitSeconds * 1_000)
  return lasting.map((failure) => outageOf(record, failure))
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

function outageOf(record: NightRecord, { stream, from, until }: Failure): Run['outages'][number] {
  const deadlineMs = alertDeadlineMs(record.plan.setup)
  const due = { from, until: from + deadlineMs }
  // A new exporter process gets the whole time again.
  for (const away of absencesOf(record)) if (overlaps(away, due)) due.until = away.until + deadlineMs
  const text = `${stream} failed for ${((until - from) / 1_000).toFixed(1)} s`
  const of = stream === COMMITS ? 'commits' : 'writes'
  return { from, until, text, of, kind: `for ${deadlineMs / 1_000} s`, due, doubt: doubtAbout(record, due) }
}

function doubtAbout(record: NightRecord, due: Period): Doubt {
  if (wasStarved(record, due.from, due.until)) return 'the machine was starved'
  if (record.plan.setup.hasCanary !== true && impairmentAt(record, due.until)?.type === 'frozen disk')
    return "a leader's hung disk shows only to the canary"
  const healthy = periodsWhen(record, (at) => isHealthy(record, at))
  return coveredMs(healthy, due) > NOTICE_MS
    ? "every server was up and in sync, so the fault may be the client's"
    : undefined
}
