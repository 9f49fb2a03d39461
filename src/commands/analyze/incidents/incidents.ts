/** Builds the incidents of a timeline in the form that the running exporter records, so that one renderer shows both. */
import { tellStory, type Consequence } from '../../../answers/incidents/story.ts'
import { elapsedText } from '../../../model/text/elapsed.ts'
import type { Event, Incident, Span } from '../../../model/records/incident.ts'
import { allOf, capitalize, count, list } from '../../../model/text/text.ts'
import type { TimedEvent } from '../parsed-logs.ts'
import { isRejectedWrite } from '../timeline/availability.ts'
import { between } from '../timeline/by-time.ts'
import { isOf } from '../timeline/exporter.ts'
import { topicOf } from '../timeline/leadership.ts'
import type { LoggedFailover, FetchStall, QuorumLoss, TotalOutage, ZookeeperLoss } from '../timeline/types.ts'
import { named } from '../wording.ts'
import { hasAllBrokerLogs, type Context } from './context.ts'
import { dataLossEventsOf, dataLossOf, isAboutDataLoss } from './data-loss.ts'
import { endingOf } from './ending.ts'
import { causesOf, systemOf } from './first-cause.ts'
import { isMaintenance, partsOfIncidents, type IncidentParts } from './grouping.ts'
import { longestOf, topicImpactsOf } from './impact.ts'
import { timelineRowsOf } from './timeline-rows.ts'
import { clusterEventsOf, episodesOf, directoryEpisodeOf, failoverNotesOf, serverFailuresOf } from './servers.ts'
import { allIntervalsOf, peakMsOf, worstRunOf } from './worst-run.ts'
import { repeatedErrorText } from './repeated-errors.ts'

/** An incident, with what the terminal shows besides the shared form. */
export interface LogIncident {
  readonly incident: Incident
  /** A sentence about rejected writes, such as `4,603 writes were rejected with NotEnoughReplicas (orders)`. */
  readonly rejections: string | undefined
  /** The reasons why the incident's figures are only lower bounds ("at least"). */
  readonly limits: readonly string[]
}

export interface TimeRange {
  readonly from: number
  readonly to: number
}

/** The most topics that an incident lists, which is the same limit as in the running exporter. */
const maxTopics = 100
/** Only the worst incidents get a chart, because more would slow the browser down. */
export const maxCharts = 200

/** The incidents that overlap the range, the worst first. */
export function incidentsOf(context: Context, range: TimeRange): LogIncident[] {
  const all = partsOfIncidents(context.timeline)
  const ids = new Map<string, number>()
  const built = all.flatMap((parts, index) => {
    if (parts.from > range.to || (parts.until !== undefined && parts.until < range.from)) return []
    // Include the lines just after the incident's end, because a replica truncates its log only after its return.
    const linesUntil = Math.min(parts.reach, (all[index + 1]?.from ?? Infinity) - 1)
    return {
      parts,
      ...incidentOf(parts, uniqueId(parts.from, ids), between(context.events, parts.from, linesUntil), context),
    }
  })
  return built
    .sort((a, b) => worstFirst(a, b, context.logsEndAt))
    .map(({ parts, incident, rejections, limits }, rank) => ({
      incident: rank < maxCharts ? { ...incident, lanes: timelineRowsOf(parts, context) } : incident,
      rejections,
      limits,
    }))
}

function uniqueId(from: number, used: Map<string, number>): string {
  const id = new Date(from).toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '-')
  const earlier = used.get(id) ?? 0
  used.set(id, earlier + 1)
  return earlier === 0 ? id : `${id}-${earlier + 1}`
}

interface Ranked {
  readonly parts: IncidentParts
  readonly incident: Incident
}

/**
 * The measures by which incidents are ranked. The first measure in which two incidents differ decides, and the higher
 * value is worse.
 */
const measures: readonly ((ranked: Ranked, logsEndAt: number) => number)[] = [
  ({ incident }) => Number(incident.dataLoss.state === 'lost'),
  ({ incident }) => Number(incident.kind === 'outage'),
  ({ incident }) => Number(incident.category === 'outage'),
  // Logs name only some of the affected partitions, so incidents are compared by time. A total outage counts twice.
  ({ incident, parts }, logsEndAt) => incident.impactMs + lengthOf(longestOf(parts.totalOutages, logsEndAt), logsEndAt),
  ({ parts }) => Number(parts.quorumGaps.length + parts.zookeeperGaps.length > 0),
  ({ incident }) => Number(incident.kind !== 'maintenance'),
  ({ incident }, logsEndAt) => lengthOf(incident, logsEndAt),
]

const worstFirst = (a: Ranked, b: Ranked, logsEndAt: number): number =>
  measures.reduce((order, measure) => order || measure(b, logsEndAt) - measure(a, logsEndAt), 0)

const lengthOf = (span: Span | undefined, logsEndAt: number): number =>
  span === undefined ? 0 : (span.until ?? logsEndAt) - span.from

function incidentOf(parts: IncidentParts, id: string, lines: readonly TimedEvent[], context: Context): LogIncident {
  const { from, until, failovers, unavailable } = parts
  const { logsEndAt, cite } = context
  const topics = topicImpactsOf(unavailable, context)
  const ofUsers = unavailable.filter(({ topic }) => topic === undefined || !context.isInternal(topic))
  // Measure the impact on clients by the user topics. Fall back on the internal topics only if the logs show no
  // affected user topic.
  const ofClients = ofUsers.length > 0 ? { ...parts, unavailable: ofUsers } : parts
  const impact = impactOf(ofClients)
  const isCovered = hasAllBrokerLogs(context, parts)
  const dataLossLines = lines.filter(isAboutDataLoss)
  const dataLoss = dataLossOf(dataLossLines, { hasAllBrokerLogs: isCovered, isOver: until !== undefined })
  const isHarmful = impact !== undefined || dataLoss.state === 'lost'
  const kind = isHarmful ? 'outage' : kindWithoutImpact(parts, context)
  const rejections = rejectionsIn(lines, context)
  const minIsrLimit = minIsrLimitOf(parts, context)
  const otherLimits = limitsOf(parts, isCovered, context)
  const limits = [...minIsrLimit, ...otherLimits].map(({ note }) => note)
  const isLowerBound = limits.length > 0
  const { brokers, hasPartitions } = context.timeline
  const isMinIsrUnknown = minIsrLimit.length > 0 || !isCovered || !hasPartitions
  const facts = { origin: 'logs', kind, until, groups: undefined, moreGroups: 0, dataLoss, isLowerBound } as const
  const userTopics = topics.filter(({ isInternal }) => !isInternal)
  const ending = endingOf(impact, { parts: ofClients, lines, brokers, isMinIsrUnknown })
  const isUnrecovered = impact === undefined && failovers.some((failover) => hasFailedToRejoin(failover, context))
  const story = tellStory({
    ...facts,
    ...causesOf(parts, lines, brokers),
    // Name only user topics. Logs may show only the topics with steady writes, and those are often the canary's topic
    // and `__consumer_offsets`.
    topics: userTopics,
    stretches: allIntervalsOf(ofUsers, logsEndAt),
    blindSpot: (otherLimits[0] ?? minIsrLimit[0])?.blindSpot,
    moreTopics: 0,
    ending: isUnrecovered
      ? { ...ending, kind: 'unknown', text: 'no line shows that every replica rejoined the ISR' }
      : ending,
    periods: [...ofClients.unavailable, ...parts.totalOutages],
    consequences: [...lostQuorumOf(parts), ...(isCovered && brokers.length > 1 ? totalOutageOf(parts) : [])],
    now: logsEndAt,
  })
  const events = [
    ...failovers.flatMap((failover) => clusterEventsOf(failover, context)),
    ...parts.quorumGaps.map((gap) => startOf(gap, quorumText(gap, logsEndAt), context)),
    ...parts.zookeeperGaps.map((gap) => startOf(gap, zookeeperText(gap, logsEndAt), context)),
    ...parts.totalOutages.map((outage) => startOf(outage, totalOutageText(outage, parts, context), context)),
    ...stallEventOf(parts.fetchStalls, context),
    ...(rejections === undefined ? [] : [rejections]),
    ...dataLossEventsOf(dataLossLines, cite),
  ]
  const incident: Incident = {
    id,
    from,
    ...facts,
    ...story,
    ...(kind === 'unconfirmed' && {
      summary: { ...story.summary, cause: `${story.summary.cause} These logs show no server that could take over.` },
    }),
    isProvisional: until === undefined,
    impact,
    worst: worstOf(ofClients, isLowerBound, context),
    topics: topics.slice(0, maxTopics),
    moreTopics: Math.max(0, topics.length - maxTopics),
    servers: [
      ...parts.directoryFailures.map((failure) => directoryEpisodeOf(failure, context)),
      ...failovers.flatMap((failover) => episodesOf(failover, context)),
    ].sort((a, b) => a.from - b.from),
    events: events.sort((a, b) => a.at - b.at),
    advice: lines
      .filter((line) => isOf(line, 'next_steps') && line.at <= (until ?? line.at))
      .map((line) => ({ at: line.at, text: line.facts?.['steps'] ?? line.text, evidence: [cite(line)] })),
    alerts: [],
    gaps: [],
    lanes: [],
    notes: [
      ...limits,
      ...new Set(failovers.flatMap((failover) => failoverNotesOf(failover, context))),
      'Logs name only the partitions whose leader or ISR changed, or that rejected a write. They show neither stalled consumer groups nor alerts.',
    ],
  }
  const cause = [incident.summary.cause, repeatedErrorText(parts, context) ?? []].flat().join(' ')
  return { incident: { ...incident, summary: { ...incident.summary, cause } }, rejections: rejections?.text, limits }
}

/** Events that show that the quorum has other members, without naming any member. */
const ensembleEvents: ReadonlySet<string> = new Set([
  'zk_following',
  'zk_learner_goodbye',
  'zk_follower_lost_leader',
  'zk_quorum_formed',
  'kraft_raft_follower',
])

/** A broker receives the states of its partitions, and logs errors about them, within this time after its start. */
const afterStartMs = 30_000

/**
 * Whether a broker returned but failed to rejoin the ISR: no line shows the rejoin, and the broker logged an error.
 * Both are required, because the rejoin may be in a missing log, and an error alone may be harmless.
 */
const hasFailedToRejoin = ({ lacksRejoin, nodes, from, until }: LoggedFailover, { errors }: Context): boolean =>
  lacksRejoin &&
  until !== undefined &&
  errors.some(
    ({ level, isRoutine, component, self = -1, firstAt }) =>
      level === 'error' &&
      !isRoutine &&
      component !== 'zookeeper' &&
      nodes.includes(self) &&
      firstAt > from &&
      firstAt <= until + afterStartMs,
  )

/**
 * The kind of an incident that had no impact on clients. It is `reduced_redundancy` only if the logs show a second
 * server. Otherwise the failed server may be the only one, and the kind is `unconfirmed`.
 */
function kindWithoutImpact(parts: IncidentParts, context: Context): Incident['kind'] {
  const { events } = context
  const { files, brokers } = context.timeline
  if (isMaintenance(parts) && !parts.failovers.some((failover) => hasFailedToRejoin(failover, context)))
    return 'maintenance'
  // Count only servers of the kind that failed, because a ZooKeeper server cannot take over from a broker, or the other
  // way around.
  const failed = parts.failovers.flatMap(serverFailuresOf).map(({ process }) => process)
  const isZookeeper = failed.length > 0 && failed.every(({ role }) => role === 'zookeeper')
  const ids = [
    ...(isZookeeper ? [] : brokers),
    ...files
      .filter(({ roles }) => roles.some((role) => (role === 'zookeeper') === isZookeeper))
      .flatMap(({ node, myid, peers }) => [(isZookeeper ? myid : node) ?? -1, ...peers]),
  ]
  const isInEnsemble = events.some(
    ({ event, component }) => ensembleEvents.has(event) && (component === 'zookeeper') === isZookeeper,
  )
  return isInEnsemble || new Set(ids.filter((id) => id >= 0)).size > 1 ? 'reduced_redundancy' : 'unconfirmed'
}

function lostQuorumOf({ quorumGaps }: IncidentParts): Consequence[] {
  const gap = quorumGaps.find(({ seenBy }) => seenBy === undefined)
  if (gap === undefined) return []
  // A KRaft quorum loss involves brokers as well as controllers, because a combined node has the kind `broker`.
  return [
    { kind: 'quorum_lost', at: gap.from, involves: ({ kind }) => (kind === 'zookeeper') !== (gap.system === 'kraft') },
  ]
}

function totalOutageOf({ totalOutages: [first] }: IncidentParts): Consequence[] {
  return first === undefined
    ? []
    : [{ kind: 'all_brokers_down', at: first.from, involves: ({ kind }) => kind === 'broker' }]
}

function impactOf({ unavailable, totalOutages }: IncidentParts): Span | undefined {
  return [...unavailable, ...totalOutages].reduce<Span | undefined>(
    (all, { from, until }) => ({
      from: Math.min(all?.from ?? from, from),
      until: all === undefined ? until : all.until && until && Math.max(all.until, until),
    }),
    undefined,
  )
}

/**
 * Something that the logs do not show. `blindSpot` is a clause for the summary's opening sentence, and `note` is the
 * full text.
 */
interface BlindSpot {
  readonly blindSpot: string
  readonly note: string
}

function minIsrLimitOf(
  { from, reach, until = reach }: IncidentParts,
  { timeline, logsEndAt, isInternal }: Context,
): BlindSpot[] {
  const periods = between(timeline.singleReplicas, from, until)
  const ms = lengthOf(longestOf(periods, logsEndAt), logsEndAt)
  if (ms === 0) return []
  const partitions = [...new Set(periods.map(({ partition }) => partition))]
  const topics = [...new Set(partitions.map(topicOf))].filter((topic) => !isInternal(topic))
  const names = topics.length === 0 ? '' : `, in topics such as ${list(topics.slice(0, 2))},`
  return [
    {
      blindSpot: 'logs do not show whether partitions were under min ISR',
      note: `${count(partitions.length, 'partition')}${names} had one in-sync replica for up to ${elapsedText(ms)}. Logs do not show whether that was under min ISR, so this time is not counted.`,
    },
  ]
}

/** The reasons why the incident may have been worse than its figures. */
function limitsOf(
  { until, failovers, unavailable, totalOutages, directoryFailures }: IncidentParts,
  isCovered: boolean,
  context: Context,
): BlindSpot[] {
  const isUnbounded =
    unavailable.some(({ isLowerBound }) => isLowerBound) ||
    totalOutages.some(({ from, earliestFrom }) => earliestFrom < from) ||
    failovers.some(({ isFromFirstLine, isDurationUnknown }) => isFromFirstLine || isDurationUnknown)
  const limits: readonly [applies: boolean, blindSpot: string, note: string][] = [
    [
      directoryFailures.length > 0,
      'brokers do not log the stalls that a failed directory causes',
      'After a log directory fails, writes to its partitions can stall until they time out (30 s by default), and brokers do not log that.',
    ],
    [!isCovered, 'the logs are incomplete', 'Input was skipped, or the log of a broker is missing or incomplete.'],
    [
      isCovered && !context.timeline.hasPartitions,
      'these logs do not show the leaders of partitions',
      'No line shows the leader of a partition. Add state-change.log.',
    ],
    [until === undefined, 'one may have followed after these logs', 'No line shows the end of the incident.'],
    [
      isUnbounded,
      'no line shows exactly when the failure began or ended',
      'No line shows exactly when a failure began or ended. Kafka logs a network failure only after a timeout, and not when an in-sync follower has caught up.',
    ],
  ]
  return limits.flatMap(([applies, blindSpot, note]) => (applies ? { blindSpot, note } : []))
}

/**
 * The period with the worst impact on clients. If there was no impact, the longest period without a quorum or without
 * ZooKeeper.
 */
function worstOf(parts: IncidentParts, isLowerBound: boolean, context: Context): Incident['worst'] {
  const { logsEndAt } = context
  const moment = ({ from, until }: Span, text: string): Incident['worst'] => ({ from, until, text })
  const periods = parts.unavailable
  const total = longestOf(parts.totalOutages, logsEndAt)
  const run = worstRunOf(periods, total, logsEndAt)
  if (run !== undefined && run.severity !== 'all_brokers_down') {
    const isOpen = run.until >= logsEndAt && periods.some(({ until }) => until === undefined)
    const span = { from: run.from, until: isOpen ? undefined : run.until }
    const subject = `${run.min < run.max ? `${run.min} to ` : ''}${count(run.max, 'partition')}`
    const inState = periods.filter(({ isOffline }) => isOffline || run.severity !== 'unreadable')
    const peakMs = run.min < run.max ? peakMsOf(run, inState, logsEndAt) : 0
    const peak = peakMs > 0 ? `, all ${run.max} for ${elapsedText(peakMs)} of that` : ''
    const state = run.severity === 'unreadable' ? 'offline' : 'without writes'
    return moment(span, `${subject} ${state} ${forText(span, logsEndAt, isLowerBound)}${peak}`)
  }
  if (total !== undefined) return moment(total, totalOutageText(total, parts, context))
  const quorum = longestOf(parts.quorumGaps, logsEndAt)
  if (quorum !== undefined) return moment(quorum, quorumText(quorum, logsEndAt))
  const zookeeper = longestOf(parts.zookeeperGaps, logsEndAt)
  return zookeeper && moment(zookeeper, zookeeperText(zookeeper, logsEndAt))
}

function forText(span: Span, logsEndAt: number, isLowerBound = false): string {
  const ms = lengthOf(span, logsEndAt)
  if (span.until === undefined && ms < 1000) return 'when the logs end'
  return `for ${isLowerBound || span.until === undefined ? 'at least ' : ''}${elapsedText(ms)}`
}

function totalOutageText(outage: TotalOutage, parts: IncidentParts, context: Context): string {
  const { logsEndAt } = context
  const { brokers } = context.timeline
  const { from, until, earliestFrom } = outage
  // Incomplete logs may never mention some of the cluster's brokers.
  const scope = hasAllBrokerLogs(context, parts) ? '' : ' in these logs'
  const subject =
    brokers.length === 1 ? 'The only broker in these logs was' : `${capitalize(allOf(brokers.length))} brokers${scope}`
  const upperBound =
    earliestFrom < from && until !== undefined ? ` and at most ${elapsedText(until - earliestFrom)}` : ''
  return `${subject} down ${forText(outage, logsEndAt, earliestFrom < from)}${upperBound}`
}

function quorumText(gap: QuorumLoss, logsEndAt: number): string {
  const source = gap.seenBy === undefined ? '' : `, according to member ${gap.seenBy}`
  return `${systemOf(gap)} without a quorum ${forText(gap, logsEndAt)}${source}`
}

const zookeeperText = (gap: ZookeeperLoss, logsEndAt: number): string =>
  `${named('Broker', gap.brokers)} without ZooKeeper ${forText(gap, logsEndAt)}`

const maxEvidence = 4

const startOf = (
  { from, proof }: QuorumLoss | ZookeeperLoss | TotalOutage,
  text: string,
  { cite }: Context,
): Event => ({
  at: from,
  text,
  evidence: proof.slice(0, maxEvidence).map(cite),
})

/** One event for all stalls, because one broker that hangs stalls all its peers. */
function stallEventOf(stalls: readonly FetchStall[], { cite }: Context): Event[] {
  const [first] = stalls
  if (first === undefined) return []
  const pairs = new Set(stalls.map(({ follower, leader }) => `broker ${follower} from ${leader}`))
  const longestMs = stalls.reduce((longest, { from, until }) => Math.max(longest, until - from), 0)
  const text = `Replication stalled for up to ${elapsedText(longestMs)}: fetch requests of ${list([...pairs])} got no response`
  return [{ at: first.from, text, evidence: stalls.slice(0, maxEvidence).flatMap(({ proof }) => proof.map(cite)) }]
}

function rejectionsIn(lines: readonly TimedEvent[], { cite, isInternal }: Context): Event | undefined {
  const rejections = lines.filter(isRejectedWrite)
  const [first] = rejections
  if (first === undefined) return undefined
  const writesIn = (some: readonly TimedEvent[]): number => some.reduce((sum, { repeats }) => sum + 1 + repeats, 0)
  const topics = [...Map.groupBy(rejections, ({ fields }) => topicOf(fields.partition ?? ''))]
    .sort(
      ([topicA, a], [topicB, b]) =>
        Number(isInternal(topicA)) - Number(isInternal(topicB)) || writesIn(b) - writesIn(a),
    )
    .map(([topic]) => topic)
  const writes = writesIn(rejections)
  const subject = writes === 1 ? '1 write was' : `${writes.toLocaleString('en-US')} writes were`
  return { at: first.at, text: `${subject} rejected with NotEnoughReplicas (${list(topics)})`, evidence: [cite(first)] }
}
