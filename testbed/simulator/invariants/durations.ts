/** Invariant 6: the counters, the failovers, the incidents and availability give one duration, and it is the client's. */
import type { Incident } from '../../../src/model/records/incident.ts'
import { dayOf } from '../../../src/model/time/days.ts'
import { union, without } from '../../judges/periods.ts'
import type { Injection } from '../../judges/reports/truth.ts'
import { bounds } from '../bounds.ts'
import type { Partition } from '../kafka/cluster.ts'
import type { Outputs } from '../outputs.ts'
import { instantAt, storyTimeOf } from '../wire/addresses.ts'
import type { Truth } from '../truth.ts'
import type { Moment, Objection } from './invariant.ts'

/** The figures are final once the client has been served for as long as an incident may take to end. */
export function isOutageOver({ cluster, failedUntil, seemedDownUntil }: Truth): boolean {
  return failedUntil > 0 && cluster.now >= Math.max(failedUntil, seemedDownUntil) + bounds.incidentEndMs
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)
const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

function counterMs({ series }: Outputs, topic: string): number | undefined {
  const value = series.get(`topic_unwritable_seconds_total{topic="${topic}"}`)
  return value === undefined ? undefined : value * 1_000
}

/**
 * The part of an incident's impact that the counter lacks after an exporter restart. A counter begins at 0 with each
 * process, while the state file keeps an incident, which also bridges the gap until the first polls.
 */
function impactBeforeRestartMs({ from, gaps, impactPeriods }: Incident, { cluster }: Truth): number {
  const restartedAt = instantAt(cluster.watchedSince).wall
  if (from >= restartedAt) return 0
  const gapEnds = gaps.flatMap((gap) => (gap.from <= restartedAt ? (gap.until ?? Infinity) : []))
  const countsFrom = Math.max(restartedAt, ...gapEnds) + bounds.stallStartMs
  return sum(impactPeriods.map((period) => Math.max(0, Math.min(period.until ?? Infinity, countsFrom) - period.from)))
}

/**
 * The part of an incident's impact that lies in this process's gaps. The counter lacks that part, because an incident
 * counts the time of a short gap, and the counter does not.
 */
function impactInGapsMs({ gaps, impactPeriods }: Incident, { cluster }: Truth): number {
  const own = gaps.filter(({ from }) => from > instantAt(cluster.watchedSince).wall)
  return sum(
    own.flatMap((gap) =>
      impactPeriods.map(({ from, until = Infinity }) =>
        Math.max(0, Math.min(until, gap.until ?? gap.from) - Math.max(from, gap.from)),
      ),
    ),
  )
}

export function* countersAgreeWithIncidents({ truth, outputs }: Moment): Iterable<Objection> {
  if (!isOutageOver(truth)) return
  const incidents = outputs.exporter.incidents()
  // docs/reference/verdicts.md: an incident takes back the time in which only the exporter could not reach a broker, and a
  // counter cannot. The counter may then be higher, but never lower.
  const mayBeHigher = truth.seemedDownUntil > 0 || truth.sight.isImpaired
  const uncountedMs = sum(incidents.map((each) => impactBeforeRestartMs(each, truth) + impactInGapsMs(each, truth)))
  for (const { name } of truth.cluster.setup.topics) {
    const counted = counterMs(outputs, name)
    const reported = sum(
      incidents.flatMap(({ topics }) => topics.flatMap((t) => (t.topic === name ? t.unwritableMs : []))),
    )
    if (counted === undefined || (mayBeHigher && counted > reported)) continue
    const toleranceMs = bounds.roundingMs * Math.max(1, incidents.length)
    if (counted > reported + toleranceMs || counted < reported - uncountedMs - toleranceMs)
      yield ['the counter and the incidents differ', `${name}: ${seconds(counted)} and ${seconds(reported)}`]
  }
}

const isOfProcess = ({ type }: Injection): boolean => ['kill', 'stop', 'unclean stop', 'pause'].includes(type)

/**
 * How long the topic's writes failed outside server failures, because of other faults. The incident must include this
 * time, but the failover need not.
 */
function otherFaultsMs({ chronicle: { injections }, outages }: Truth, topic: string): number {
  const losses = injections.filter(isOfProcess)
  if (losses.length === injections.length) return 0
  const outside = (outages.get(topic) ?? []).flatMap((outage) => without(outage, union(losses)))
  return sum(outside.map(({ from, until }) => until - from + bounds.durationMs))
}

/** A failover's figure is over all topics. It is compared if one outage, one failover and one incident coincide. */
export function* failoversAgreeWithIncidents({ truth, outputs }: Moment): Iterable<Objection> {
  if (!isOutageOver(truth)) return
  const [[failover, ...otherFailovers], [incident, ...otherIncidents]] = [
    outputs.exporter.failovers(),
    outputs.exporter.incidents(),
  ]
  if (failover === undefined || incident === undefined || otherFailovers.length + otherIncidents.length > 0) return
  // Part of the outage may be due to a server that has no failover, such as a degraded broker.
  const isMember = ({ id }: { readonly id: string }): boolean => failover.members.some((member) => member.id === id)
  if (truth.hiddenUntil > 0 || !incident.servers.every(isMember)) return
  const from = storyTimeOf(Date.parse(failover.from))
  const until = failover.until === undefined ? Infinity : storyTimeOf(Date.parse(failover.until))
  if (![...truth.outages.values()].flat().every((outage) => outage.from <= until && outage.until >= from)) return
  // Decision 0036: time counts only if the record's server has a replica of the partition.
  const isUnrelated = ({ topic, replicas }: Partition): boolean =>
    !failover.members.some(({ kind, id }) => kind === 'broker' && replicas.includes(Number(id))) &&
    truth.outages.has(topic)
  if (truth.cluster.partitions.some(isUnrelated)) return
  const byTopic = incident.topics.map(({ unwritableMs }) => unwritableMs)
  const { unwritableMs } = failover.cost
  const worst = Math.max(
    0,
    ...incident.topics.flatMap((t) => (t.isInternal ? [] : t.unwritableMs - otherFaultsMs(truth, t.topic))),
  )
  if (unwritableMs < worst - bounds.roundingMs || unwritableMs > sum(byTopic) + bounds.roundingMs)
    yield ['the failover and the incident differ', `${seconds(unwritableMs)} and ${byTopic.map(seconds).join(', ')}`]
}

/** The figures come from one record, so they differ only by rounding to whole ms. */
const sameMs = 50
/** docs/topics/availability.md: a pause that is too short for an incident counts too. */
const maxUnlistedMs = 5_000

/**
 * At every moment, also during an outage and after a restart or a refuted failure: each topic's availability has the time
 * of its incidents, and the failovers together cost no more than the cluster's time without writes.
 */
export function* allFiguresAgree({ truth, outputs: { exporter, status } }: Moment): Iterable<Objection> {
  // After the clock has stepped back over midnight, the story's first day is tomorrow, which the default period lacks.
  const firstDay = dayOf(instantAt(0).wall)
  const availability = exporter.availability(undefined, { days: { firstDay: firstDay - 1, lastDay: firstDay + 1 } })
  if (availability === undefined) return
  const incidents = exporter.incidents()
  const failoversMs = sum(exporter.failovers().map(({ cost }) => cost.unwritableMs))
  const { unwritableMs: clusterMs } = availability.cluster
  if (failoversMs > clusterMs + sameMs)
    yield ['the failovers cost more than the cluster lost', `${seconds(failoversMs)} and ${seconds(clusterMs)}`]
  // An outage gets its incident some seconds after it began. So does one that only the exporter sees.
  const mayBeOpening = !isOutageOver(truth) || status.level === 'critical'
  for (const { topic, unwritableMs } of availability.topics) {
    const reported = sum(
      incidents.flatMap(({ topics }) => topics.flatMap((t) => (t.topic === topic ? t.unwritableMs : []))),
    )
    const unlistedMs = briefOutagesMs(truth, topic) + afterGapsMs(incidents, topic) + (mayBeOpening ? maxUnlistedMs : 0)
    if (reported > unwritableMs + sameMs || reported < unwritableMs - unlistedMs - sameMs)
      yield ['availability and the incidents differ', `${topic}: ${seconds(unwritableMs)} and ${seconds(reported)}`]
  }
}

/**
 * The extra downtime that availability may count for a topic's incidents that ended while the exporter was not watching.
 * A stale verdict can last until the first polls after the gap. Availability counts that time, and the incident does not.
 */
function afterGapsMs(incidents: readonly Incident[], topic: string): number {
  const ofTopic = incidents.filter(({ topics }) => topics.some((each) => each.topic === topic))
  return ofTopic.filter(({ until, gaps }) => gaps.some(({ from }) => from === until)).length * bounds.togetherMs
}

/** The most that availability can count for the outages that may be too brief for an incident. */
function briefOutagesMs({ outages }: Truth, topic: string): number {
  const brief = (outages.get(topic) ?? []).filter(({ from, until }) => until - from < maxUnlistedMs + bounds.durationMs)
  return brief.length * maxUnlistedMs
}

/**
 * Compares each topic's reported downtime with the client's. The reported time may be shorter only if a failure could
 * stay hidden: by outdated configs, an unreachable broker or a hung leader.
 */
export function* incidentsAgreeWithClient({ truth, outputs }: Moment): Iterable<Objection> {
  if (!isOutageOver(truth)) return
  const sawAll = !truth.hadHiddenFailure && Math.max(truth.hiddenUntil, truth.staleConfigsUntil) < 0
  const incidents = outputs.exporter.incidents()
  for (const { name } of truth.cluster.setup.topics) {
    const outages = (truth.outages.get(name) ?? []).map(({ from, until }) => until - from)
    const reported = sum(
      incidents.flatMap(({ topics }) => topics.flatMap((t) => (t.topic === name ? t.unwritableMs : []))),
    )
    const toleranceMs = Math.max(bounds.durationMs * Math.max(1, outages.length), bounds.durationShare * sum(outages))
    // An outage that ends before the bound for noticing it may be missed altogether.
    const watched = (truth.outages.get(name) ?? []).flatMap((outage) => truth.watchedPartsOf(outage))
    const leastMs = sum(watched.map(({ from, until }) => until - from).filter((ms) => ms >= bounds.stallMs))
    const said = `${name}: ${seconds(reported)}, the client ${seconds(sum(outages))}`
    if (reported > sum(outages) + truth.misleadingMs + toleranceMs)
      yield ["the incidents exceed the client's time", said]
    // A stall's start is seen late, and its end is uncertain as well.
    const unseenMs = (bounds.stallStartMs + bounds.durationMs / 2) * Math.max(outages.length, watched.length)
    if (sawAll && reported < leastMs - Math.max(toleranceMs, unseenMs))
      yield ["the incidents fall short of the client's time", said]
  }
}
