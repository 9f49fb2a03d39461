/** Finds the causes of an incident, in time order. Leaves out events that were consequences or repairs. */
import type { IncidentCause } from '../../../answers/incidents/cause-kinds.ts'
import { degradedLabels } from '../../../answers/incidents/failure-text.ts'
import { simultaneousWithinMs, type StoryFacts } from '../../../answers/incidents/story.ts'
import { truncateQuoting } from '../../../model/text/quote.ts'
import { capitalize } from '../../../model/text/text.ts'
import type { TimedEvent } from '../parsed-logs.ts'
import { between } from '../timeline/by-time.ts'
import { isCleanStop } from '../timeline/causes.ts'
import { isOf } from '../timeline/exporter.ts'
import { followMs, openEnd } from '../timeline/timing.ts'
import type { DirectoryFailure, LoggedFailover, ProcessFailure, PhaseName, QuorumLoss } from '../timeline/types.ts'
import { named } from '../wording.ts'
import { isMaintenance, recoveryOf, type IncidentParts } from './grouping.ts'
import { serverKindOf, serverFailuresOf, failedServersText, traitsOf } from './servers.ts'

export const systemOf = ({ system }: QuorumLoss): string => (system === 'kraft' ? 'KRaft' : 'ZooKeeper')

/**
 * How long after the first symptom a failure may be logged and still count as its cause. Kafka logs an unresponsive
 * server only after a timeout, so the symptoms can come first.
 */
const detectionMs = 60_000
/** A title quotes at most this much of a logged error. */
const maxDetailLength = 160

export function causesOf(
  parts: IncidentParts,
  lines: readonly TimedEvent[],
  brokers: readonly number[],
): Pick<StoryFacts, 'causes' | 'symptom' | 'plannedTitle'> {
  const symptom = firstSymptomOf(parts)
  const failovers = parts.failovers
    .filter((failover) => !isConsequence(failover, parts) && !isBystander(failover, parts))
    .map((failover): LoggedFailover => ({
      ...failover,
      losses: failover.losses.filter((failure) => !isFencedByHungController(failure, failover, lines)),
    }))
  const faults = [...failovers.filter(isFault), ...parts.directoryFailures]
  const isExplained =
    faults.some(({ from }) => from <= symptom.at + detectionMs) ||
    failovers.some(({ from }) => from <= symptom.at + simultaneousWithinMs)
  const harmful = new Set(failovers.filter((failover) => failover.how === 'stop' && hasAddedImpact(failover, parts)))
  const isCause = (failover: LoggedFailover): boolean =>
    isFault(failover) || (isExplained && (faults.length + harmful.size === 0 || harmful.has(failover)))
  const causes = joined([
    ...parts.directoryFailures.map(directoryCause),
    ...togetherIn(failovers.filter(isCause)).flatMap((together) => failureCauses(together, brokers)),
  ])
  const degraded = degradedCauseIn(
    lines,
    Math.min(...[...failovers, ...parts.directoryFailures].map(({ from }) => from)) - followMs,
  )
  if (degraded !== undefined) {
    const isOfOthers = ({ servers }: IncidentCause): boolean =>
      servers.some(({ kind, id }) => kind !== 'broker' || id !== degraded.servers[0]?.id)
    return { causes: [degraded, ...causes.filter(isOfOthers)], symptom: symptom.text }
  }
  if (isExplained) return { causes, symptom: symptom.text, plannedTitle: plannedTitleOf(parts, brokers) }
  return { causes: [], symptom: causes[0] === undefined ? symptom.text : `${symptom.text} before ${causes[0].text}` }
}

const isFault = ({ how, losses }: LoggedFailover): boolean =>
  how !== 'stop' || losses.some(({ hasFailedStart }) => hasFailedStart)

function firstSymptomOf({
  quorumGaps: [quorum],
  zookeeperGaps: [zookeeper],
  fetchStalls: [stall],
  unavailable: [period],
}: IncidentParts): { at: number; text: string } {
  const symptoms = [
    quorum && { at: quorum.from, text: `${systemOf(quorum)} lost its quorum` },
    zookeeper && { at: zookeeper.from, text: `${named('Broker', zookeeper.brokers)} lost ZooKeeper` },
    stall && { at: stall.from, text: 'Replication stalled' },
    period && { at: period.from, text: period.isOffline ? 'Partitions were offline' : 'Partitions took no writes' },
  ]
  return (
    symptoms.filter((symptom) => symptom !== undefined).sort((a, b) => a.at - b.at)[0] ?? {
      at: openEnd,
      text: 'Servers were down',
    }
  )
}

/**
 * Whether the failover is a consequence of another fault: a broker with a failed log directory exited, or a broker lost
 * its session only because there was no quorum.
 */
function isConsequence(
  { from, how, nodes, scope }: LoggedFailover,
  { directoryFailures, quorumGaps }: IncidentParts,
): boolean {
  const isDuring = ({ from: start, until = openEnd }: DirectoryFailure | QuorumLoss): boolean =>
    start <= from && from <= until
  if (scope === 'zookeeper' || nodes.length === 0) return false
  if (nodes.every((id) => directoryFailures.some((failure) => failure.broker === id && isDuring(failure)))) return true
  return scope === 'broker' && (how === 'silent' || how === 'unknown') && quorumGaps.some(isDuring)
}

/**
 * Whether a ZooKeeper server's failure merely coincided with a broker's exit. While ZooKeeper keeps its quorum, the
 * failure of one of its servers does not explain unavailable partitions.
 */
const isBystander = (
  { scope }: LoggedFailover,
  { failovers, unavailable, quorumGaps, zookeeperGaps }: IncidentParts,
): boolean =>
  scope === 'zookeeper' &&
  unavailable.length > 0 &&
  quorumGaps.length + zookeeperGaps.length === 0 &&
  failovers.some(({ how }) => how === 'stop' || how === 'crash')

/**
 * Whether this broker only appears cut off because a hung controller fenced it. A controller that resumes after a pause
 * fences the healthy brokers whose heartbeats it has missed.
 */
function isFencedByHungController(
  { process, how }: ProcessFailure,
  { losses }: LoggedFailover,
  lines: readonly TimedEvent[],
): boolean {
  if (how !== 'cut') return false
  return losses
    .filter((other) => other.how === 'silent' || other.how === 'frozen')
    .some(({ process: { id }, from, backAt = from }) =>
      between(lines, from, backAt + followMs).some(
        ({ event, fields }) => event === 'kraft_broker_fenced' && fields.peer === process.id && fields.self === id,
      ),
    )
}

/** The first broker that the exporter found degraded, if that was before any server went down. */
function degradedCauseIn(lines: readonly TimedEvent[], before: number): IncidentCause | undefined {
  const line = lines.find((other) => isOf(other, 'broker_degraded') && other.at < before)
  const { broker: id, reason = '' } = line?.facts ?? {}
  if (line === undefined || id === undefined || !Object.hasOwn(degradedLabels, reason)) return undefined
  const kind = reason as keyof typeof degradedLabels
  return { kind, at: line.at, servers: [{ kind: 'broker', id }], text: `broker ${id} was ${degradedLabels[kind]}` }
}

const handovers: ReadonlySet<PhaseName> = new Set([
  'leaders elected',
  'ISR shrunk',
  'leaderless',
  'fetchers moved',
  'partitions unavailable',
])

/**
 * Whether a clean stop added to the impact: a previously healthy server was stopped, and an impact began before it had
 * recovered. Only such a stop is listed beside another cause.
 */
function hasAddedImpact(
  stop: LoggedFailover,
  { failovers, unavailable, quorumGaps, totalOutages }: IncidentParts,
): boolean {
  const isRepair = failovers.some(
    ({ how, from, nodes, scope }) =>
      how !== 'stop' && from < stop.from && scope === stop.scope && stop.nodes.every((id) => nodes.includes(id)),
  )
  // A broker that never returned and handed nothing over is assumed to have been drained for decommissioning. A drained
  // broker holds no replica, so its stop has no impact.
  const isDrained =
    stop.until === undefined &&
    quorumGaps.length + totalOutages.length === 0 &&
    !stop.phases.some(({ name, afterMs }) => handovers.has(name) && afterMs <= followMs)
  const until = recoveryOf(stop) ?? openEnd
  return (
    !isRepair &&
    !isDrained &&
    [unavailable, quorumGaps, totalOutages].some((harms) =>
      harms.some(({ from }) => from >= stop.from && from <= until),
    )
  )
}

function directoryCause({ broker, isFull, exception, from }: DirectoryFailure): IncidentCause {
  const failed = exception === undefined ? 'failed' : `failed (${truncateQuoting(exception, maxDetailLength)})`
  return {
    kind: isFull ? 'disk_full' : 'disk_failed',
    at: from,
    servers: [{ kind: 'broker', id: String(broker) }],
    text: `a log directory of broker ${broker} ${isFull ? 'filled up' : failed}`,
  }
}

function togetherIn(failovers: readonly LoggedFailover[]): LoggedFailover[][] {
  const groups: LoggedFailover[][] = []
  for (const failover of failovers) {
    const last = groups.at(-1)
    if (last?.[0] !== undefined && failover.from - last[0].from < simultaneousWithinMs) last.push(failover)
    else groups.push([failover])
  }
  return groups
}

function failureCauses(failovers: readonly LoggedFailover[], brokers: readonly number[]): IncidentCause[] {
  const failures = failovers.flatMap((failover) =>
    serverFailuresOf(failover).map((failure) => ({
      ...failure,
      verb: verbOf(failure, failover),
      isStartUnseen: failover.isFromFirstLine,
    })),
  )
  return [...Map.groupBy(failures, ({ verb }) => verb)].map(([verb, same]) => ({
    kind: same[0] === undefined ? 'down' : traitsOf(same[0]).kind,
    at: Math.min(...same.map(({ from }) => from)),
    servers: same.map(({ process }) => ({
      kind: serverKindOf(process, brokers),
      id: String(process.id ?? process.name),
    })),
    text: `${failedServersText(same, brokers)} ${same.length > 1 ? verb.replace(/^was /, 'were ') : verb}`,
    isStartUnseen: same.every(({ isStartUnseen }) => isStartUnseen),
  }))
}

function verbOf(failure: ProcessFailure, { alone }: LoggedFailover): string {
  const { how, detail } = failure
  if (alone.length > 1 && (how === 'cut' || how === 'silent')) return 'could not reach each other'
  return detail === undefined ? traitsOf(failure).verb : truncateQuoting(detail, maxDetailLength)
}

/** Sorts the causes by time. A cause that recurs, as in a crash loop, is listed once, with its count. */
function joined(causes: IncidentCause[]): IncidentCause[] {
  return [
    ...Map.groupBy(
      causes.sort((a, b) => a.at - b.at),
      ({ text }) => text,
    ).values(),
  ].flatMap((same) =>
    same
      .slice(0, 1)
      .map((first): IncidentCause =>
        same.length === 1 ? first : { ...first, text: `${first.text} (${same.length} times)`, isRepeated: true },
      ),
  )
}

function plannedTitleOf(parts: IncidentParts, brokers: readonly number[]): string | undefined {
  const { failovers } = parts
  const failures = failovers.flatMap(serverFailuresOf)
  const servers = failedServersText(failures, brokers)
  const isOnlyBroker = parts.totalOutages.length > 0 && brokers.length === 1
  if (isOnlyBroker && parts.directoryFailures.length === 0 && failures.every(isCleanStop))
    return `${capitalize(servers)} stopped cleanly, and these logs show no other broker to serve clients`
  if (!isMaintenance(parts)) return undefined
  const isOneAtATime = failovers.every(({ from }, index) => index === 0 || from > (failovers[index - 1]?.until ?? from))
  if (failovers.length > 1 && isOneAtATime) return `Rolling restart of ${servers}`
  return failovers.every(({ until }) => until !== undefined) ? `Restart of ${servers}` : undefined
}
