/** Says whether an incident lost committed records, as far as the logs show it. */
import type { Event, IncidentDataLoss } from '../../../model/records/incident.ts'
import { list } from '../../../model/text/text.ts'
import type { TimedEvent } from '../parsed-logs.ts'
import { topicOf } from '../timeline/leadership.ts'
import type { Cite } from './context.ts'

const truncationEvents: ReadonlySet<string> = new Set(['kafka_truncating_below_hw', 'exporter_records_truncated'])

const truncationText = 'A replica truncated its log below the high watermark'

/** The events after which records may be missing. Their lines do not say whether any records are. */
const riskyEvents: Readonly<Record<string, string>> = {
  kafka_unclean_election: 'There was an unclean leader election',
  kraft_unclean_election: 'There was an unclean leader election',
  exporter_unclean_election: 'There was an unclean leader election',
  kafka_fetch_offset_reset: 'A follower was ahead of its leader',
  kraft_last_leader_elected: 'A replica that had crashed was elected, and it may have lost unflushed records',
}

export const isAboutDataLoss = ({ event }: TimedEvent): boolean =>
  truncationEvents.has(event) || Object.hasOwn(riskyEvents, event)

interface Premises {
  readonly hasAllBrokerLogs: boolean
  /**
   * Whether the incident has ended. Data loss cannot be ruled out before that, because a replica truncates its log only
   * after it has returned.
   */
  readonly isOver: boolean
}

/** `lines` are the incident's lines for which `isAboutDataLoss` is true. */
export function dataLossOf(lines: readonly TimedEvent[], { hasAllBrokerLogs, isOver }: Premises): IncidentDataLoss {
  const truncations = lines.filter(({ event }) => truncationEvents.has(event))
  if (truncations.length > 0) return truncationLossOf(truncations)
  const withoutLoss = (state: 'none_seen' | 'unknown', basis: string): IncidentDataLoss => ({
    state,
    basis,
    records: undefined,
    topics: [],
  })
  const [risk] = lines
  if (risk !== undefined) return { ...withoutLoss('unknown', `${riskyEvents[risk.event] ?? ''}.`), isSuspected: true }
  if (!hasAllBrokerLogs)
    return withoutLoss('unknown', 'Input was skipped, or the log of a broker is missing or incomplete.')
  if (!isOver) return withoutLoss('unknown', 'The logs do not show that all replicas returned.')
  return withoutLoss(
    'none_seen',
    'No broker logged an unclean leader election or the truncation of committed records. Logs do not show the loss of writes with acks=1, or of the only replica.',
  )
}

const maxEvidence = 5

/** One event for each kind of line, because every controller and replica repeats it for every partition. */
export function dataLossEventsOf(lines: readonly TimedEvent[], cite: Cite): Event[] {
  return [...Map.groupBy(lines, ({ event }) => riskyEvents[event] ?? truncationText)].map(([text, ofKind]) => {
    const partitions = [...new Set(ofKind.flatMap(({ fields }) => fields.partition ?? []))]
    return {
      at: ofKind.reduce((first, { at }) => Math.min(first, at), Infinity),
      text: partitions.length === 0 ? text : `${text} (${list(partitions)})`,
      evidence: ofKind.slice(0, maxEvidence).map(cite),
    }
  })
}

function truncationLossOf(truncations: readonly TimedEvent[]): IncidentDataLoss {
  const topicIn = ({ fields, facts }: TimedEvent): string => facts?.['topic'] ?? topicOf(fields.partition ?? '')
  const topics = [...Map.groupBy(truncations, topicIn)].map(([topic, lines]) => ({ topic, records: recordsIn(lines) }))
  const isCounted = topics.every(({ records }) => records !== undefined)
  return {
    state: 'lost',
    basis: `${truncationText}.`,
    records: isCounted ? topics.reduce((sum, { records = 0 }) => sum + records, 0) : undefined,
    topics,
  }
}

/**
 * The number of truncated records of one topic. Several replicas and the exporter may report the same records, so the
 * highest of their counts is used and not the sum.
 */
function recordsIn(lines: readonly TimedEvent[]): number | undefined {
  const perExporter = lines.reduce((sum, { facts }) => sum + (Number(facts?.['records']) || 0), 0)
  const byPartition = new Map<string, number>()
  for (const { text, fields } of lines) {
    const highWatermark = /below high watermark (\d{1,19})/.exec(text)?.[1]
    if (highWatermark === undefined || fields.count === undefined) continue
    const key = `${fields.partition ?? ''} ${fields.count}`
    byPartition.set(key, Math.max(byPartition.get(key) ?? 0, Number(highWatermark) - fields.count))
  }
  const perBrokers = [...byPartition.values()].reduce((sum, records) => sum + records, 0)
  return Math.max(perExporter, perBrokers) || undefined
}
