/** Checks that no `critical`, no impact and no alert comes without a client that saw it, or a lost quorum. */
import { eventsOf, latest } from '../history.ts'
import { lossesOf } from '../losses.ts'
import { playedPeriodOf } from '../outages.ts'
import { overlaps, type Period } from '../periods.ts'
import { hasOperations } from '../plan.ts'
import type { EventOf, NightRecord } from '../record.ts'
import { about, type Finding, type Statement } from '../../../judges/finding.ts'
import { CHANGE_MS, doubtAbout, harmOf, hasLostAnIsr, lossesOfRedundancy, unplannedLossesOf } from './grounds.ts'

const LOSS_ALERTS = ['KafkaRecordsTruncated', 'KafkaCanaryRecordsLost', 'KafkaUncleanLeaderElection']

const isWithin = (periods: readonly Period[], news: Period): boolean => periods.some((period) => overlaps(period, news))

function unfounded(record: NightRecord, statement: Statement, news: Period, subject: string): Finding {
  const { violated, undecided } = about(statement, news.from)
  const doubt = doubtAbout(record, news)
  const text = `no client saw this: ${subject}`
  return doubt === undefined ? violated(text) : undecided(`${text}; ${doubt}`)
}

/**
 * One finding for each time that the level became `critical`. Every response in that time must be justified by a
 * failing client or a lost quorum.
 */
export function judgeCriticals(record: NightRecord): Finding[] {
  const harm = harmOf(record)
  return criticalRuns(record).map((run) => {
    const { held } = about('critical', run[0]?.at ?? 0)
    const unseen = run.filter(({ askedAt, at }) => !isWithin(harm, { from: askedAt, until: at }))
    const [first] = unseen
    if (first === undefined) return held('a client failed, or the quorum was lost')
    const judge = ({ askedAt, at, text }: EventOf<'critical'>): Finding =>
      unfounded(record, 'critical', { from: askedAt, until: at }, text)
    return judge(unseen.find((response) => judge(response).outcome === 'violated') ?? first)
  })
}

function criticalRuns({ events }: NightRecord): EventOf<'critical'>[][] {
  const runs: EventOf<'critical'>[][] = [[]]
  for (const event of events) {
    if (event.kind === 'critical') runs.at(-1)?.push(event)
    else if (event.kind === 'status' && event.level !== 'critical') runs.push([])
  }
  return runs.filter(({ length }) => length > 0)
}

/** Checks that each reported impact really occurred. Its length is judged in incidents.ts. */
export function judgeImpacts(record: NightRecord): Finding[] {
  const harm = harmOf(record)
  const incidents = latest(record, 'incidents', Number.MAX_SAFE_INTEGER)?.incidents ?? []
  return incidents
    .filter(({ kind, impact }) => kind === 'outage' || impact !== undefined)
    .map((incident) => {
      const { from, until = playedPeriodOf(record).until } = incident.impact ?? incident
      const subject = `${incident.id} ("${incident.title}") states an effect on clients`
      const isTrue = isWithin(harm, { from, until })
      return isTrue ? about('impact', from).held(subject) : unfounded(record, 'impact', { from, until }, subject)
    })
}

/**
 * Checks that each fired alert was true. Only the Alertmanager's alerts are read, because a webhook gets the same ones
 * up to 80 s later.
 */
export function judgeFiredAlerts(record: NightRecord): Finding[] {
  return eventsOf(record, 'alert')
    .filter(({ receiver, status }) => receiver === 'alertmanager' && status === 'firing')
    .map((alert) => judgeFired(record, alert))
}

/**
 * An alert about lost records is true only after data loss. Any other alert needs a client that failed or stalled, or a
 * lost quorum. A warning is also true if redundancy was lost outside planned work.
 */
function judgeFired(record: NightRecord, { labels, at }: EventOf<'alert'>): Finding {
  const { held, violated, undecided } = about('alert is true', at)
  const { alertname = '', severity, broker } = labels
  const subject = `${alertname}${broker === undefined ? '' : ` of broker ${broker}`} fired`
  const news = { from: at - CHANGE_MS, until: at }
  if (LOSS_ALERTS.includes(alertname)) {
    if (lossesOf(record).some(({ from }) => from <= at)) return held(`${subject} after records were lost`)
    return hasLostAnIsr(record, at)
      ? undecided(`${subject}; the outage may have cost records that the oracle does not track`)
      : violated(`${subject}, although every partition kept an in-sync replica and no record is missing`)
  }
  if (isWithin(harmOf(record), news)) return held(`${subject} while a client failed, or the quorum was lost`)
  if (severity === 'warning') {
    if (isWithin(unplannedLossesOf(record), news)) return held(`${subject} while redundancy was lost`)
    if (!hasOperations(record.plan.setup) && isWithin(lossesOfRedundancy(record), news))
      return undecided(`${subject} in planned work, but this night's --alert.wait is shorter than a handover`)
  }
  return unfounded(record, 'alert is true', news, subject)
}
