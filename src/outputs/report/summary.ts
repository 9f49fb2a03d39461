/**
 * What a report says about an incident: its summary, key figures and chronology. The HTML and the Markdown only lay
 * this out, so they always agree.
 */
import { elapsedText } from '../../model/text/elapsed.ts'
import {
  endsInGap,
  type AlertEvent,
  type Category,
  type Event,
  type CitedLine,
  type Incident,
  type Segment,
  type ServerEpisode,
  type Span,
  type UndeliveredReason,
} from '../../model/records/incident.ts'
import { capitalize, count, records, thousands } from '../../model/text/text.ts'
import { countedTopics, effectText } from './effects.ts'
import type { TimeZone } from '../../model/time/time-zone.ts'
import { clockText, dateText, momentText, preciseClockText, timeSince, zoneText } from './time.ts'

export type Tone = Segment['state']

export interface ReportOptions {
  /** The default is UTC. */
  readonly zone?: TimeZone | undefined
  /** The name of the cluster, or else its id. */
  readonly cluster?: string | undefined
}

interface CategoryLook {
  readonly name: string
  readonly tone: Tone
  /** Marks the category where there is no room for its name. */
  readonly symbol: string
}

/** The name, colour and symbol of each category. Only an outage is red. */
export const categories: Readonly<Record<Category, CategoryLook>> = {
  outage: { name: 'Outage', tone: 'critical', symbol: '✕' },
  failover: { name: 'Routine failover', tone: 'warning', symbol: '↻' },
  reduced_redundancy: { name: 'Reduced redundancy', tone: 'warning', symbol: '▲' },
  unconfirmed: { name: 'Not confirmed', tone: 'unknown', symbol: '?' },
  failover_test: { name: 'Failover test', tone: 'maintenance', symbol: 'T' },
  maintenance: { name: 'Maintenance', tone: 'maintenance', symbol: '◆' },
}

/**
 * Whether an incident of reduced redundancy lost the quorum. Its category understates it, because nothing fails over
 * without a quorum.
 */
export const isWithoutFailover = ({ category, hasLostQuorum }: Incident): boolean =>
  category === 'reduced_redundancy' && hasLostQuorum === true

export const categoryNameOf = (incident: Incident): string =>
  isWithoutFailover(incident) ? 'Quorum lost' : categories[incident.category].name

/** The story with all its amounts, for plain text that has no figures beside it. */
export function openingOf({ outcome, summary }: Incident): readonly string[] {
  return [...(outcome === undefined ? [] : [outcome]), summary.impact, summary.cause, summary.end]
}

/** The summary below a report's figures. It stays short in a long outage. */
export function briefOf(incident: Incident): readonly string[] {
  const { impact, cause, end } = incident.summary
  return [[incident.impactMs > 0 ? effectText(incident) : impact, ...allUnwritableText(incident)].join(' '), cause, end]
}

/** The sentence for a time in which no user topic took any writes, if there was one. */
function allUnwritableText(incident: Incident): readonly string[] {
  const ms = incident.allUnwritableMs
  return ms === undefined ? [] : [`For ${measuredText(ms, incident)}, no user topic took any writes with acks=all.`]
}

/** A span without an end lasts until the end of its incident, or else until `now`. */
export const lengthOf = (span: Span, incident: Incident, now: number): number =>
  Math.max(0, (span.until ?? incident.until ?? now) - span.from)

/** The label of an incident that can still change. Undefined once the incident is final. */
export function openText({ until, origin, isProvisional }: Incident): string | undefined {
  if (until !== undefined) return isProvisional ? 'Provisional' : undefined
  return origin === 'logs' ? 'End not in the logs' : 'Ongoing'
}

/** Formats a lower bound. A bound of 0 says nothing, so it becomes "not known". */
export const atLeast = (ms: number): string => (Math.round(ms) > 0 ? `at least ${elapsedText(ms)}` : 'not known')

/**
 * Formats a duration that was measured during the incident. It adds no "at least", so the same report must show
 * `lowerBoundsOf`.
 */
export const measured = (ms: number): string => (Math.round(ms) === 0 ? 'none seen' : elapsedText(ms))

/** Like `measured`, for a line that is read by itself: `at least 91 s` if part of the incident was not observed. */
export const measuredText = (ms: number, { isLowerBound }: Incident): string =>
  isLowerBound && Math.round(ms) > 0 ? atLeast(ms) : measured(ms)

/** `03:12:04 to 03:15:21`, or `since 03:12:04`. */
export function spanText({ from, until }: Span, incident: Incident, zone: TimeZone): string {
  const time = (at: number): string => timeSince(incident.from, at, zone)
  if (until !== undefined) return `${time(from)} to ${time(until)}`
  return isOngoing(incident) ? `since ${time(from)}` : `from ${time(from)}, end not seen`
}

export const isOngoing = ({ until, origin }: Incident): boolean => until === undefined && origin === 'exporter'

/** The exporter's first polls after a gap report what happened during it. They come within this time. */
const firstPollsMs = 5_000
/** The shortest gap in which a server could have started and failed again. Shorter gaps count as downtime. */
const minRestartMs = 5_000

/**
 * The part of a span that is certain, in ms. An end that was noticed right after a gap in the observation may lie
 * anywhere in that gap, so only the time before the gap counts. That does not apply to the end of an impact that was
 * still seen after the gap.
 */
function seenMs(from: number, until: number, { kind, gaps, impactPeriods }: Incident): number {
  const isImpactEnd = impactPeriods.some((period) => period.until === until)
  const hidesEnd = ({ from: gapFrom, until: gapUntil = until }: Span): boolean =>
    gapFrom > from && until >= gapFrom && until <= gapUntil + (isImpactEnd ? 0 : firstPollsMs)
  const gap = kind === 'unconfirmed' ? undefined : gaps.find(hidesEnd)
  return Math.max(0, (gap?.from ?? until) - from)
}

/** Formats an observed duration. If the incident has gaps, 0 is only a lower bound, so it becomes "not known". */
const seenText = (ms: number, { gaps }: Incident): string =>
  Math.round(ms) <= 0 && gaps.length > 0 ? 'not known' : elapsedText(ms)

/** How long a span was seen to last, or has lasted so far. The same report must show `lowerBoundsOf`. */
export function lengthText(span: Span, incident: Incident, now: number): string {
  if (span.until !== undefined) return seenText(seenMs(span.from, span.until, incident), incident)
  const ms = lengthOf(span, incident, now)
  if (isOngoing(incident)) return `${elapsedText(ms)} so far`
  // In a closed incident the span may have ended at any time, so not even a lower bound is known.
  return incident.until === undefined ? atLeast(ms) : 'not known'
}

/** The length of the incident, for a line that is read by itself. */
function wholeLengthText(incident: Incident, now: number): string {
  const { from, until, origin, isLowerBound } = incident
  const mayBeLonger = isLowerBound && origin === 'exporter' && until !== undefined
  return mayBeLonger
    ? atLeast(Math.max(seenMs(from, until, incident), incident.impactMs))
    : lengthText(incident, incident, now)
}

/**
 * How long a server was down. A gap in observation is stated apart, because the server may have been running, unless
 * the impact was counted through it.
 */
export function downtimeOf(server: ServerEpisode, incident: Incident, now: number): string {
  const { from, until = isOngoing(incident) ? now : undefined } = server
  if (until === undefined || incident.origin !== 'exporter' || server.cause === 'unconfirmed')
    return lengthText(server, incident, now)
  const ms = seenMs(from, until, incident)
  const isBridged = ({ from: start, until: end = now }: Span): boolean =>
    incident.impactPeriods.some((period) => period.from < start && (period.until ?? now) > end)
  const unseenMs = incident.gaps
    .filter((gap) => !isBridged(gap))
    .map((gap) => Math.min(gap.until ?? now, from + ms) - Math.max(gap.from, from))
    .reduce((sum, gapMs) => sum + (gapMs >= minRestartMs ? gapMs : 0), 0)
  if (unseenMs === 0) return lengthText(server, incident, now)
  return `${seenText(ms - unseenMs, incident)}${server.until === undefined ? ' so far' : ''}, plus ${elapsedText(unseenMs)} not observed`
}

/** `2026-12-26 03:12:04 to 03:17:40 UTC`. */
export function periodOf({ from, until }: Incident, zone: TimeZone): string {
  const start = momentText(from, zone)
  if (until === undefined) return `since ${start}`
  if (zone(from) !== zone(until)) return `${start} to ${momentText(until, zone)}`
  return `${dateText(from, zone)} ${clockText(from, zone)} to ${timeSince(from, until, zone)} ${zoneText(from, zone)}`
}

export interface Statement {
  readonly name: string
  readonly text: string
}

function statements(texts: Readonly<Record<string, string | undefined>>): Statement[] {
  return Object.entries(texts).flatMap(([name, text]) => (text === undefined ? [] : [{ name, text }]))
}

/** The statements that follow the opening paragraph of a report. */
export function statementsOf(incident: Incident, now: number, zone: TimeZone, cluster?: string): Statement[] {
  return statements({
    Provisional: provisionalText(incident, now, zone),
    'Data loss': dataLossText(incident),
    Cluster: cluster,
  })
}

/**
 * The further times of an incident. They are kept out of the report's head, so that the head has only one duration to
 * quote.
 */
export function timesOf(incident: Incident, now: number, zone: TimeZone): Statement[] {
  const { worst } = incident
  return statements({
    'Worst moment': worst && `${worst.text} (${spanText(worst, incident, zone)}).`,
    'Clients affected': periodsText(incident, now, zone),
    'Whole incident': `${capitalize(wholeLengthText(incident, now))}.`,
  })
}

function provisionalText(
  { until, origin, isProvisional, category }: Incident,
  now: number,
  zone: TimeZone,
): string | undefined {
  const asOf = `This report is as of ${momentText(now, zone)}`
  if (until !== undefined && !isProvisional) return undefined
  if (origin === 'logs') return `${asOf}, where the logs end.`
  if (until === undefined) return `${asOf}. The incident is still open.`
  return `${asOf}. It can still change if ${category === 'maintenance' ? 'another restart follows' : 'the fault returns'} or lost records are found.`
}

/** A record from an earlier release, or from logs, can be an outage without any times of impact. */
export const isImpactUnknown = ({ impact, kind }: Incident): boolean =>
  impact === undefined && (kind === 'outage' || kind === 'unconfirmed')

const maxPeriodsListed = 5

function periodsText(incident: Incident, now: number, zone: TimeZone): string | undefined {
  const { impactPeriods: periods } = incident
  if (periods.length === 0) return undefined
  const texts = periods.slice(0, maxPeriodsListed).map((period) => {
    const cut = endsInGap(period, incident.gaps) ? ', when observation stopped' : ''
    const when = `${spanText(period, incident, zone)}${cut}`
    return periods.length === 1 ? when : `${when} (${lengthText(period, incident, now)})`
  })
  const more = periods.length - texts.length
  return `${capitalize(texts.join(', '))}${more > 0 ? `, and ${count(more, 'later period')}` : ''}.`
}

/** The sum of the periods in which clients were affected. */
export function impactText(incident: Incident): string {
  return isImpactUnknown(incident) ? 'not known' : measured(incident.impactMs)
}

function dataLossText({ dataLoss }: Incident): string {
  const amount = dataLoss.records === undefined ? 'Records were lost' : `${records(dataLoss.records)} lost`
  const verdict = { none_seen: 'None seen', unknown: 'Not known', lost: amount }[dataLoss.state]
  return `${verdict}. ${dataLoss.basis}`.trim()
}

/**
 * The note that the figures are lower bounds, if they are. It is shown beside the figures, in place of an "at least" on
 * each count and in each table.
 */
export function lowerBoundsOf(incident: Incident, now: number): Statement[] {
  const { isLowerBound, origin } = incident
  if (!isLowerBound) return []
  // For logs, call only the impact a lower bound, because a server's downtime from logs can also be an upper bound.
  const which = origin === 'logs' ? 'The figures of the impact' : 'Durations and counts'
  return [{ name: 'Not observed', text: `${unobservedText(incident, now)}. ${which} in this report are lower bounds.` }]
}

function unobservedText(incident: Incident, now: number): string {
  const { gaps, origin } = incident
  if (gaps.length === 0) return origin === 'logs' ? 'Part of the incident' : 'The start of the incident'
  const total = elapsedText(gaps.reduce((sum, gap) => sum + lengthOf(gap, incident, now), 0))
  return gaps.length === 1 ? total : `${total} in ${gaps.length} periods`
}

export interface Figure {
  readonly name: string
  readonly value: string
  /** Stands before the value. */
  readonly prefix?: 'at least '
  /** undefined for a figure that is neither good nor bad news. */
  readonly tone: Tone | undefined
}

export function figuresOf(incident: Incident): Figure[] {
  const { topics, moreTopics, groups, moreGroups, dataLoss } = incident
  const impact = (name: string, amount: number | undefined, format: (amount: number) => string): Figure => {
    if (amount === undefined) return { name, value: 'not known', tone: 'unknown' }
    if (amount === 0) return { name, value: 'none seen', tone: undefined }
    return { name, value: format(amount), tone: categories[incident.category].tone }
  }
  const number = thousands
  const isGrowing = isOngoing(incident) && incident.impact !== undefined && incident.impact.until === undefined
  // An outage without a known topic must not read as "no topic was affected".
  const areTopicsKnown = topics.length > 0 || (incident.kind !== 'outage' && incident.kind !== 'unconfirmed')
  const topicCount = countedTopics(incident).length + moreTopics
  const byTopic = (amount: number): number | undefined => (areTopicsKnown ? amount : undefined)
  const lost = { none_seen: 0, unknown: undefined, lost: dataLoss.records ?? Infinity }[dataLoss.state]
  const impactMs = isImpactUnknown(incident) ? undefined : incident.impactMs
  const duration = impact(`clients affected${isGrowing ? ' so far' : ''}`, impactMs, elapsedText)
  return [
    incident.isLowerBound && (impactMs ?? 0) > 0 ? { ...duration, prefix: 'at least ' } : duration,
    impact(topicCount === 1 ? 'topic affected' : 'topics affected', byTopic(topicCount), number),
    impact(groups?.length === 1 ? 'group blocked' : 'groups blocked', groups && groups.length + moreGroups, number),
    impact('records lost', lost, (amount) => (amount === Infinity ? 'some' : number(amount))),
  ]
}

export interface Entry {
  readonly at: number
  /** `03:12:04`, with milliseconds if the incident is from logs. */
  readonly time: string
  /** The time since the start of the incident: `+91 s`. */
  readonly offset: string
  /** A server's name, or `cluster`, `clients`, `advice`, `alert` or `observation`. */
  readonly source: string
  readonly text: string
  readonly tone: Tone | undefined
  readonly evidence: readonly CitedLine[]
  /** Advice or a symptom of a few seconds. */
  readonly isBrief: boolean
  /** The name of the alert that the entry is about. */
  readonly alert?: string | undefined
}

type Happening = Event & Pick<Entry, 'alert'> & { readonly source: string; readonly tone?: Tone | undefined }

/**
 * The time by which an entry is sorted. The start of an impact is sorted 2 ms later, because its time is converted from
 * another clock. The impact could otherwise seem to begin just before its cause.
 */
const placeOf = ({ at, source, tone }: Happening): number => (source === 'clients' && tone !== undefined ? at + 2 : at)

/** Everything that has a time, in order. At equal times a cause precedes its effects. */
export function chronologyOf(incident: Incident, zone: TimeZone): Entry[] {
  const { from, until, isProvisional } = incident
  const forNow =
    incident.dataLoss.state === 'lost'
      ? 'The cluster serves again, without the lost records.'
      : 'The cluster has recovered for now.'
  const end = isProvisional ? forNow : 'The incident ended.'
  const happenings: Happening[] = [
    ...incident.servers.flatMap(serverHappenings),
    ...incident.events.map((event) => ({ ...event, source: 'cluster' })),
    ...impactHappenings(incident),
    ...incident.gaps.flatMap((gap) =>
      bothEnds(gap, 'observation', 'unknown', 'Observation was interrupted.', 'Observation resumed.'),
    ),
    ...incident.advice.map((event) => ({ ...event, source: 'advice' })),
    ...incident.alerts.map((alert) => ({
      at: alert.at,
      source: 'alert',
      alert: alert.name,
      text: alertText(alert),
      tone: alertTone(alert),
    })),
    ...(until === undefined ? [] : [{ at: until, source: 'cluster', text: end }]),
  ]
  const format = incident.origin === 'logs' ? preciseClockText : clockText
  return happenings
    .sort((a, b) => placeOf(a) - placeOf(b))
    .map(({ at, source, text, tone, evidence = [], isBrief = false, alert }) => ({
      at,
      time: timeSince(from, at, zone, format),
      offset: `${at < from ? '-' : '+'}${elapsedText(Math.abs(at - from))}`,
      source,
      text: capitalize(text).replace(/(?<![.?!])$/, '.'),
      tone,
      evidence,
      isBrief,
      alert,
    }))
}

/**
 * The entries for the start and end of each impact. A gap in the observation is not reported as the end of an impact,
 * or as the start of one.
 */
function impactHappenings({ impactPeriods, gaps, category }: Incident): Happening[] {
  return impactPeriods.flatMap((period) => {
    const followsGap = gaps.some(({ until = Infinity }) => until <= period.from && period.from <= until + firstPollsMs)
    const began = followsGap ? 'Clients were found to be affected.' : 'Impact on clients began.'
    const seen = endsInGap(period, gaps) ? { ...period, until: undefined } : period
    return bothEnds(seen, 'clients', categories[category].tone, began, 'Impact on clients ended.')
  })
}

/**
 * Whether an entry is advice or an alert, as opposed to something that happened in the cluster. Such entries have their
 * own list.
 */
export const isBookkeeping = ({ source }: Entry): boolean => source === 'advice' || source === 'alert'

/** Failures that are seen within this time of an incident's start count as its beginning. */
const sameStartMs = 10_000

/** When the latest fault of an incident was first seen. undefined for maintenance, and if none came after the start. */
export function latestFailureAt({ kind, from, causes, servers }: Incident): number | undefined {
  const failures = servers.filter(({ isBrief }) => isBrief !== true)
  const at = Math.max(...causes.map((cause) => cause.at), ...failures.map((server) => server.from))
  return kind !== 'maintenance' && at - from >= sameStartMs ? at : undefined
}

export const bookkeepingTitle = 'Advice and alerts'

/** The entries of one server. If no phase marks the start, the cause is used as the first entry. */
function serverHappenings({ name, from, causeText, phases, isBrief }: ServerEpisode): Happening[] {
  const start: Event[] = phases.some(({ at }) => at <= from) ? [] : [{ at: from, text: causeText }]
  return [...start, ...phases].map((event) => ({ ...event, source: name, isBrief: isBrief === true || event.isBrief }))
}

function bothEnds(span: Span | undefined, source: string, tone: Tone, began: string, ended: string): Happening[] {
  if (span === undefined) return []
  const end = span.until === undefined ? [] : [{ at: span.until, source, text: ended }]
  return [{ at: span.from, source, tone, text: began }, ...end]
}

const alertTone = ({ state }: AlertEvent): Tone | undefined => (state === 'firing' ? 'warning' : undefined)

const undeliveredTexts: Readonly<Record<UndeliveredReason | 'unknown', string>> = {
  not_accepted: "Not delivered: a receiver did not accept messages. The exporter's log has the error",
  rate_limit: 'Held back: another message had just been sent',
  already_reported: 'Held back: an earlier message had reported the problem',
  no_longer_seen: 'Held back: the problem was no longer seen',
  never_announced: 'Held back: no message had announced the alert',
  other_alerts: 'Held back: other problems were not over yet',
  left_to_alertmanager: "Held back: Alertmanager did not list the alert as this exporter's",
  unknown: 'No delivery is recorded',
}

function alertText({ name, subject, state, isDelivered, undeliveredReason }: AlertEvent): string {
  const alert = subject === '' ? name : `${name} (${subject})`
  if (isDelivered === undefined) return `${alert}: alert condition ${state === 'firing' ? 'met' : 'has stayed clear'}.`
  const delivery = isDelivered ? 'Delivered' : undeliveredTexts[undeliveredReason ?? 'unknown']
  return `${alert} ${state === 'firing' ? 'fired' : 'resolved'}. ${delivery}.`
}

/** What is not known, and how to read the report. */
export function notesOf(incident: Incident): string[] {
  const notes = [...incident.notes]
  if (incident.alerts.some(({ isDelivered }) => isDelivered === undefined)) {
    notes.push(
      'The exporter sent no alerts itself. Prometheus and Alertmanager show which alerts fired and were delivered.',
    )
  }
  return notes
}

export const warningsTitle = 'Warnings before the incident'

/** A warning that was last seen this shortly before the incident still held. The alerts are decided every 5 s. */
const stillHeldMs = 15_000

/** Each warning with its times. `text` is what the alert said when it was first seen. */
export function warningsOf({ warnings = [], from }: Incident, zone: TimeZone): Statement[] {
  const when = (at: number): string => `${timeSince(from, at, zone)}, ${elapsedText(from - at)} before`
  return warnings.map(({ name, subject, at, text, seenAt, firedAt }) => {
    const alert = firedAt === undefined ? 'The alert was not yet due.' : `The alert was due at ${when(firedAt)}.`
    const end = from - seenAt > stillHeldMs ? ` Last seen at ${when(seenAt)}.` : ''
    return { name: subject === '' ? name : `${name} (${subject})`, text: `At ${when(at)}: "${text}" ${alert}${end}` }
  })
}

/** Names the entries that a report folds away. */
export const briefText = (entries: number): string =>
  `${count(entries, 'event')} about symptoms or advice that lasted only seconds`
