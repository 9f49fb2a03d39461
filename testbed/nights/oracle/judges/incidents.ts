/**
 * Checks incidents, from the exporter or from `analyze`: each outage has exactly one, none is invented or left open,
 * and each topic's time without writes agrees with the producer's.
 */
import { eventsOf, latest, wasStarved } from '../history.ts'
import {
  absencesOf,
  disturbancesOf,
  playedPeriodOf,
  proxyOutagesOf,
  topicOutagesOf,
  type TopicOutages,
} from '../outages.ts'
import { coveredMs, overlaps, union, widened, type Period } from '../../../judges/periods.ts'
import type { NightRecord, StatedIncident } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'

/** A topic's time may differ from the producer's by the larger of these two. A shorter failure needs no incident. */
const TOLERANCE_MS = 3_000
const TOLERANCE_SHARE = 0.05
/** The oracle and the exporter both poll, so they date the same change differently by up to this much. */
const POLLING_MS = 2_000
/** An incident ends within this time after the recovery. A consumer group may need that long to commit again. */
export const END_DEADLINE_MS = 15_000
/** The product continues an incident after a relapse within 15 s, and may see the recovery some seconds late. */
const SEPARATE_AFTER_MS = 25_000
/** The product counts a gap of up to this length as time without writes, if the topic took none before and after. */
const MAX_BRIDGED_MS = 60_000
/** After its start, the exporter needs this long to see a fault, and before a kill to save it. */
export const FIRST_LOOK_MS = 2_000

/** An incident with an end. One that has none lasts until the next incident, or until the end of the night. */
type Incident = StatedIncident & Period & { readonly isOpen: boolean }

interface Night {
  readonly record: NightRecord
  readonly source: 'exporter' | 'logs'
  readonly incidents: readonly Incident[]
  readonly topics: readonly TopicOutages[]
  /** The disturbances that the source can see. */
  readonly disturbances: readonly Period[]
  /** When the source was not observing. */
  readonly absences: readonly Period[]
}

export function judgeIncidents(record: NightRecord): Finding[] {
  const stated = latest(record, 'incidents', Number.MAX_SAFE_INTEGER)
  return stated === undefined ? [] : judge(record, stated.incidents, 'exporter')
}

export function judgeIncidentsInLogs(record: NightRecord, stated: readonly StatedIncident[]): Finding[] {
  return judge(record, stated, 'logs').sort((a, b) => a.at - b.at)
}

function judge(record: NightRecord, stated: readonly StatedIncident[], source: Night['source']): Finding[] {
  const played = playedPeriodOf(record)
  const incidents = stated
    .map((incident, index) => ({
      ...incident,
      until: incident.until ?? (stated[index + 1]?.from ?? played.until + 1) - 1,
      isOpen: incident.until === undefined,
    }))
    .filter((incident) => overlaps(incident, played))
  const night: Night = {
    record,
    source,
    incidents,
    topics: topicOutagesOf(record),
    disturbances: disturbancesOf(record, source === 'logs' ? 'all' : 'watched'),
    absences: source === 'logs' ? [] : absencesOf(record),
  }
  return [
    ...outagesOf(night).map((outage) => judgeOutage(night, outage)),
    ...incidents.flatMap((incident) => judgeExtent(night, incident)),
    ...union([...night.disturbances, ...incidents]).flatMap((period) =>
      night.topics.flatMap((topic) => judgeTime(night, topic, period)),
    ),
  ]
}

/** The disturbances in which a topic certainly took no writes for longer than the tolerance. */
function outagesOf({ disturbances, topics }: Night): Period[] {
  return disturbances.filter((period) => topics.some(({ certain }) => coveredMs(certain, period) > TOLERANCE_MS))
}

/** A starved machine disturbs the cluster and delays the clients in ways that the record does not show. */
function fault({ record }: Night, statement: Finding['statement'], period: Period, text: string): Finding {
  const { violated, undecided } = about(statement, period.from)
  return wasStarved(record, period.from, period.until) ? undecided(`${text}; the machine was starved`) : violated(text)
}

function judgeOutage(night: Night, outage: Period): Finding {
  const { held, undecided } = about('incident', outage.from)
  const subject = `an outage with ${seconds(outage.until - outage.from)} until the recovery`
  const wrong = (text: string): Finding => fault(night, 'incident', outage, `${subject} ${text}`)
  const own = night.incidents.filter((incident) => overlaps(incident, outage))
  const [incident] = own
  if (own.length > 1) return wrong(`is split into ${own.map(({ id }) => id).join(', ')}`)
  if (incident === undefined) {
    const wasMissed = night.absences.some(
      (away) => coveredMs([widened(away, FIRST_LOOK_MS)], outage) >= lengthOf(outage),
    )
    return wasMissed ? undecided(`${subject} passed while the exporter was away`) : wrong('has no incident')
  }
  const isRightKind = incident.kind === 'outage' || (incident.kind === 'maintenance' && isPlanned(night.record, outage))
  if (isRightKind) return held(`${subject} is ${incident.id}, "${incident.title}"`)
  const text = `is listed as ${incident.kind} in ${incident.id}`
  return night.source === 'logs' && incident.isLowerBound
    ? undecided(`${subject} ${text}, as a lower bound`)
    : wrong(text)
}

/** Whether every server that went away was stopped cleanly. */
function isPlanned(record: NightRecord, { from, until }: Period): boolean {
  const acts = eventsOf(record, 'act', from, until)
  const hasImpairment = eventsOf(record, 'impairment', from, until).length > 0
  return !hasImpairment && acts.every(({ verb }) => !['kill', 'died', 'pause'].includes(verb))
}

/** Reports only faults: an incident that nothing caused, that joins separate outages, ends late, or hides a gap. */
function judgeExtent(night: Night, incident: Incident): Finding[] {
  const { record, source } = night
  const wrong = (text: string): Finding[] => [fault(night, 'incident', incident, `${incident.id} ${text}`)]
  const unreachable = source === 'exporter' ? proxyOutagesOf(record) : []
  const isNear = (period: Period): boolean => overlaps(widened(period, POLLING_MS), incident)
  const disturbances = disturbancesOf(record, 'all').filter(isNear)
  const causes = union([...disturbances, ...unreachable.filter(isNear)])
  const recoveredAt = causes.at(-1)?.until
  if (recoveredAt === undefined) return wrong(`("${incident.title}") was listed while the cluster was healthy`)
  if (disturbances.length === 0 && incident.kind !== 'unconfirmed')
    return wrong(`is listed as ${incident.kind}, but only the exporter's own connection failed`)
  // Logs need not show the end of an incident.
  if (source === 'logs' && incident.isOpen) return []
  if (incident.until - recoveredAt > END_DEADLINE_MS)
    return wrong(
      `${incident.isOpen ? 'was still open' : 'ended'} ${seconds(incident.until - recoveredAt)} after the recovery`,
    )
  const calmMs = Math.max(0, ...causes.slice(1).map(({ from }, index) => from - (causes[index]?.until ?? from)))
  if (calmMs > SEPARATE_AFTER_MS && !isPlanned(record, incident))
    return wrong(`joins failures between which the cluster was healthy for ${seconds(calmMs)}`)
  const unmarked = night.absences.find(
    (away) => incident.from < away.from && away.until < incident.until && !marks(incident, away),
  )
  return unmarked === undefined
    ? []
    : wrong(`does not mark that the exporter was away for ${seconds(lengthOf(unmarked))}`)
}

function marks({ gaps, isLowerBound }: Incident, absence: Period): boolean {
  return isLowerBound && gaps.some(({ from, until = Infinity }) => overlaps({ from, until }, absence))
}

/**
 * Compares a topic's stated time without writes with the producer's. The producer's time runs from the first failed
 * write to any partition of the topic until the next acknowledgement. `period` holds whole incidents and whole
 * disturbances, so that both sides count the same failures.
 *
 * A stated time that is too short is undecided in three cases:
 * - The producer's own timeouts explain the difference.
 * - It comes from `analyze`, and is marked "at least".
 * - The exporter's downtime hid the rest, and the time is marked "at least" or has no incident.
 */
function judgeTime(night: Night, { topic, seen, certain }: TopicOutages, period: Period): Finding[] {
  const incidents = night.incidents.filter((incident) => overlaps(incident, period))
  const statedMs = incidents.reduce((sum, { unwritableMs }) => sum + (unwritableMs[topic] ?? 0), 0)
  const seenMs = coveredMs(seen, period)
  if (statedMs === 0 && seenMs === 0) return []
  const isLowerBound = incidents.some((incident) => incident.isLowerBound)
  const absences = night.absences.filter((away) => coveredMs(seen, away) > 0 && overlaps(away, period))
  const text =
    `${topic}: ${isLowerBound ? 'at least ' : ''}${seconds(statedMs)} stated, ${seconds(seenMs)} at the producer` +
    (absences.length > 0 ? ', across a restart of the exporter' : '')
  const { held, undecided } = about('unwritable time', period.from)
  const toleranceMs = Math.max(TOLERANCE_MS, TOLERANCE_SHARE * seenMs)
  if (Math.abs(statedMs - seenMs) <= toleranceMs) return [held(text)]
  if (statedMs > seenMs) return [fault(night, 'unwritable time', period, text)]

  const certainMs = coveredMs(certain, period)
  if (statedMs >= certainMs - toleranceMs)
    return [undecided(`${text}; only ${seconds(certainMs)} are certain, the rest may be the producer's own timeouts`)]
  if (night.source === 'logs' && isLowerBound) return [undecided(`${text}; the logs may not show the rest`)]
  const hiddenMs = absences.reduce((sum, away) => sum + hiddenBy(night.record, away, seen), 0)
  if ((isLowerBound || incidents.length === 0) && statedMs >= certainMs - hiddenMs - toleranceMs)
    return [undecided(`${text}; ${seconds(hiddenMs)} could not be observed`)]
  return [fault(night, 'unwritable time', period, text)]
}

/**
 * The time without writes that the exporter cannot know. A short absence in the middle of an outage hides nothing,
 * unless a server went down or came back meanwhile.
 */
function hiddenBy(record: NightRecord, absence: Period, outages: readonly Period[]): number {
  const blind = widened(absence, FIRST_LOOK_MS)
  const ms = coveredMs(outages, blind)
  const isUnchanged = eventsOf(record, 'act', absence.from, absence.until).length === 0
  return isUnchanged && ms === lengthOf(blind) && ms <= MAX_BRIDGED_MS ? 0 : ms
}

const lengthOf = ({ from, until }: Period): number => until - from

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
