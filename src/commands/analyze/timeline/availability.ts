/**
 * Finds the periods in which a partition took no writes with acks=all. Kafka logs few of them as such, so most follow
 * from the partition's leader and ISR and from the brokers' downtime. Each rule below covers one cause.
 */
import type { TimedEvent } from '../parsed-logs.ts'
import type { BrokerDown, BrokerDowntime } from './broker-downtime.ts'
import { between, countUntil } from './by-time.ts'
import { isOf, type ExporterView } from './exporter.ts'
import { topicOf, type LoggedLeadership, type PartitionState } from './leadership.ts'
import { followMs, openEnd } from './timing.ts'
import type {
  DirectoryFailure,
  FetchStall,
  LeaderlessTime,
  ProofLine,
  SingleReplicaTime,
  Unavailability,
} from './types.ts'

/**
 * The shortest unavailability that is reported. A leader handover takes less than this, and clients retry through it
 * without an error.
 */
const minUnavailableMs = 1000
/** The most periods that are collected. This bounds the memory if many brokers fail many times. */
const maxPeriods = 500_000

interface Period {
  readonly from: number
  readonly until: number
  readonly isOffline: boolean
  readonly isLowerBound: boolean
  /** The log line that starts the period, and the line that ends it if there is one. */
  readonly proof: readonly ProofLine[]
}

interface PartitionFacts {
  readonly states: readonly PartitionState[]
  readonly leaderless: readonly LeaderlessTime[]
  /** The lines in which the leader rejected a write. */
  readonly rejections: readonly TimedEvent[]
  readonly downtime: BrokerDowntime
  readonly partition: string
  readonly directoryFailures: readonly DirectoryFailure[]
  readonly stallsByLeader: ReadonlyMap<number | undefined, readonly FetchStall[]>
}

type Rule = (facts: PartitionFacts) => readonly Period[]

export interface LoggedAvailability {
  readonly unavailable: readonly Unavailability[]
  /** The logged periods without a leader, and those in which no controller was left to log them. In time order. */
  readonly leaderless: readonly LeaderlessTime[]
  readonly singleReplicas: readonly SingleReplicaTime[]
  /** Some partitions are missing from `unavailable`, for lack of memory. */
  readonly isTruncated: boolean
}

interface Faults extends Pick<PartitionFacts, 'downtime' | 'directoryFailures'> {
  readonly fetchStalls: readonly FetchStall[]
}

export const isRejectedWrite = ({ event }: TimedEvent): boolean => event === 'kafka_not_enough_replicas'

export function availabilityOf(
  events: readonly TimedEvent[],
  leadership: LoggedLeadership,
  { downtime, fetchStalls, directoryFailures }: Faults,
): LoggedAvailability {
  const stallsByLeader = Map.groupBy(
    fetchStalls.filter(({ hasLeaderLog }) => hasLeaderLog),
    ({ leader }): number | undefined => leader,
  )
  const logged = Map.groupBy(leadership.leaderless, ({ partition }) => partition)
  const rejected = Map.groupBy(events.filter(isRejectedWrite), ({ fields }) => fields.partition ?? '')
  const unavailable: Unavailability[] = []
  const leaderless: LeaderlessTime[] = []
  const singleReplicas: SingleReplicaTime[] = []
  let isTruncated = false
  for (const partition of new Set([...leadership.states.keys(), ...rejected.keys()])) {
    const facts: PartitionFacts = {
      states: leadership.states.get(partition) ?? [],
      leaderless: logged.get(partition) ?? [],
      rejections: rejected.get(partition) ?? [],
      downtime,
      partition,
      directoryFailures,
      stallsByLeader,
    }
    isTruncated ||= unavailable.length + leaderless.length > maxPeriods
    const leaderLost = isTruncated ? [] : leaderDown(facts)
    const leaderAway = leaderLost.filter(({ isOffline }) => isOffline)
    const unlogged = isTruncated ? [] : [...allBrokersDown(facts), ...leaderAway.filter(isLongerThanFailover)]
    const withoutLeader = prolonged(merged([...loggedOffline(facts), ...unlogged]), leaderAway)
    for (const { from, until, proof } of withoutLeader) leaderless.push({ partition, from, until: known(until), proof })
    if (isTruncated) continue
    const offline = merged([...withoutLeader, ...leaderAway, ...leaderStarting(facts)])
    const unwritable = merged([...offline, ...leaderLost, ...writeRules.flatMap((rule) => rule(facts))])
    for (const period of singleReplicaTimes(facts, unwritable)) singleReplicas.push(period)
    const topic = topicOf(partition)
    for (const period of [...offline, ...unwritable.filter((period) => !offline.includes(period))]) {
      if (period.until - period.from < minUnavailableMs) continue
      unavailable.push({ ...period, topic, partition, partitions: 1, until: known(period.until) })
    }
  }
  singleReplicas.sort((a, b) => a.from - b.from)
  return { unavailable, leaderless: leaderless.sort((a, b) => a.from - b.from), singleReplicas, isTruncated }
}

/** A failover takes a session timeout. A leader that is down for longer than this was not replaced. */
const maxFailoverMs = 30_000

const isLongerThanFailover = ({ from, until }: Period): boolean => until !== openEnd && until - from > maxFailoverMs

/**
 * Extends each leaderless period by the leader's downtime that directly follows it. A restarted broker replays old
 * metadata, and so may announce a leader that is still down. Such an announcement must not end the period.
 */
function prolonged(periods: readonly Period[], leaderAway: readonly Period[]): Period[] {
  const ends = new Set(periods.map(({ until }) => until))
  const all = [...periods]
  for (const period of leaderAway) {
    if (!ends.has(period.from)) continue
    ends.add(period.until)
    all.push(period)
  }
  return merged(all)
}

const known = (until: number): number | undefined => (until === openEnd ? undefined : until)

/** Joins periods that overlap. A period that overlaps no other is returned as it is. */
function merged(periods: readonly Period[]): Period[] {
  const result: Period[] = []
  for (const period of periods.toSorted((a, b) => a.from - b.from || b.until - a.until)) {
    const last = result.at(-1)
    if (last === undefined || period.from > last.until) result.push(period)
    else if (period.until > last.until) {
      result[result.length - 1] = {
        from: last.from,
        until: period.until,
        isOffline: last.isOffline && period.isOffline,
        isLowerBound: last.isLowerBound || period.isLowerBound,
        proof: [...last.proof.slice(0, 1), ...period.proof.slice(1)],
      }
    }
  }
  return result
}

const loggedOffline: Rule = ({ leaderless }) =>
  leaderless.map(({ from, until = openEnd, proof }) => ({ from, until, isOffline: true, isLowerBound: false, proof }))

/** A broker that has returned takes over its partitions within this time. A later line is about something else. */
const takeOverMs = 60_000

const isCreation = ({ event: { event, fields } }: PartitionState): boolean =>
  event === 'kafka_partition_new' || fields.epoch === 0

const isDeletion = ({ event }: PartitionState): boolean => event.event === 'kafka_partition_deleted'

/**
 * Returns the end of a period, with its log lines. The period ends at the partition's next state if that follows within
 * `withinMs`, and otherwise at `until`.
 */
function endingAt(
  until: number,
  next: PartitionState | undefined,
  withinMs: number,
  begin: readonly ProofLine[],
): Pick<Period, 'until' | 'proof'> {
  return next !== undefined && next.at <= until + withinMs
    ? { until: next.at, proof: [...begin, next.event] }
    : { until, proof: begin }
}

const allBrokersDown: Rule = ({ states, downtime }) =>
  downtime.totalOutages.flatMap(({ from, until = openEnd, earliestFrom, proof }) => {
    const index = countUntil(states, from)
    const [before, after] = [states[index - 1], states[index]]
    const existed = before === undefined ? after === undefined || !isCreation(after) : !isDeletion(before)
    if (!existed) return []
    const led = states.slice(index).find(({ leader }) => leader !== undefined)
    return { from, ...endingAt(until, led, takeOverMs, proof), isOffline: true, isLowerBound: earliestFrom < from }
  })

/** An interval in which a partition's leader and ISR did not change. */
interface LeadershipInterval {
  readonly from: number
  readonly leader: number | undefined
  readonly isr: readonly number[]
  /** The state that ends the interval. */
  readonly next: PartitionState | undefined
}

function intervalsOf({ states, downtime }: PartitionFacts): LeadershipInterval[] {
  const [first] = states
  const logged = states.map(({ at, leader, isr = [] }, index) => ({ from: at, leader, isr, next: states[index + 1] }))
  return first === undefined || isCreation(first) ? logged : [intervalBefore(first, downtime), ...logged]
}

/**
 * Infers a partition's leader and ISR before its first log line, because logs usually begin long after its last change.
 * If that line comes just as the controller removes a broker, that broker was in the ISR, and the line may show that it
 * was the leader.
 */
function intervalBefore(first: PartitionState, { all }: BrokerDowntime): LeadershipInterval {
  const { event, fields } = first.event
  const removed = all.filter(({ removedAt, until }) => removedAt < until && Math.abs(first.at - removedAt) <= followMs)
  const ids = removed.map(({ id }) => id)
  const hadLostLeader =
    first.leader === undefined || (event === 'kafka_partition_online' && fields.state === 'OfflinePartition')
  const leader = event.endsWith('_starts') ? fields.peer : hadLostLeader ? ids[0] : undefined
  const isr = fields.isrBefore ?? (event.startsWith('kafka_isr_') ? [] : [...ids, ...(first.isr ?? [])])
  return { from: -Infinity, leader, isr, next: first }
}

/** The downtimes of a broker that overlap the interval. */
function downsIn({ from, next }: LeadershipInterval, id: number, { byBroker }: BrokerDowntime): BrokerDown[] {
  const downs = byBroker.get(id) ?? []
  const overlapping = downs.slice(Math.max(0, countUntil(downs, from) - 1), countUntil(downs, next?.at ?? openEnd))
  return overlapping.filter(({ until }) => until > from)
}

const isDownAt = (id: number, at: number, { byBroker }: BrokerDowntime): boolean =>
  byBroker.get(id)?.some(({ from, until }) => from <= at && at < until) === true

/** The periods in which the leader was down, and no line shows its successor yet. */
const leaderDown: Rule = (facts) =>
  intervalsOf(facts).flatMap((interval) => {
    const { leader, isr, next } = interval
    if (leader === undefined) return []
    return downsIn(interval, leader, facts.downtime).flatMap((down) => {
      // Skip a leadership that began with the broker's return. A broker takes over its partitions just before it logs
      // that it has started, so it still counts as down at that moment.
      if (interval.from > down.removedAt || (interval.from > down.from && interval.from > down.until - followMs))
        return []
      // If an in-sync replica was up, assume that it became the leader, even if the log that would say so is missing.
      const hasSuccessor = isr.length === 0 || isr.some((id) => !isDownAt(id, down.removedAt, facts.downtime))
      const end = hasSuccessor
        ? endingAt(down.removedAt, next, followMs, down.proof)
        : endingAt(down.until, next, followMs, down.proof)
      const from = Math.max(down.from, interval.from)
      // If no controller replaced a leader that was cut off, it went on leading for the clients that reached it.
      const isOffline = !down.isCutOff || end.until - from <= maxFailoverMs
      return { from, ...end, isOffline, isLowerBound: !down.isExact }
    })
  })

/**
 * The periods in which a partition waited for a restarted leader. The controller elects a restarted broker as soon as
 * it registers, but the broker may take seconds to begin leading.
 */
const leaderStarting: Rule = ({ states, downtime }) =>
  states.flatMap(({ at, leader, event }) => {
    if (leader === undefined || event.event !== 'kafka_partition_online') return []
    const hasJustReturned = downtime.byBroker.get(leader)?.some(({ until }) => Math.abs(at - until) <= takeOverMs)
    if (hasJustReturned !== true || event.fields.state !== 'OfflinePartition') return []
    const start = between(states, at, at + takeOverMs).find(
      (state) => state.event.event === 'kafka_leader_starts' && state.event.fields.epoch === event.fields.epoch,
    )
    if (start === undefined) return []
    return { from: at, until: start.at, isOffline: true, isLowerBound: false, proof: [event, start.event] }
  })

/**
 * Whether the broker left the ISR between its failure and this interval, in which it is in the ISR again. If so, it is
 * fetching and blocks no writes: a restarted broker can fetch before it is registered again.
 */
const hasRejoined = ({ id, from }: BrokerDown, interval: LeadershipInterval, { states }: PartitionFacts): boolean =>
  between(states, from, interval.from).some(({ isr }) => isr?.includes(id) === false)

/**
 * The periods in which writes waited for a follower that was down. The leader waits for every replica in the ISR until
 * that replica is removed from the ISR or fetches again.
 */
const followerDown: Rule = (facts) =>
  intervalsOf(facts).flatMap((interval) =>
    interval.isr
      .filter((id) => id !== interval.leader)
      .flatMap((id) => downsIn(interval, id, facts.downtime))
      .filter(({ removedAt, from }) => removedAt > Math.max(from, interval.from))
      .filter((down) => !hasRejoined(down, interval, facts))
      .map((down) => waitFor(down, interval))
      .filter(({ from, until }) => from < until),
  )

function waitFor(down: BrokerDown, interval: LeadershipInterval): Period {
  const { earlyFetch } = down
  const from = Math.max(down.from, interval.from)
  const end = endingAt(down.removedAt, interval.next, followMs, down.proof)
  if (earlyFetch === undefined || earlyFetch.at > end.until)
    return { from, ...end, isOffline: false, isLowerBound: !down.isExact }
  // The length is a lower bound: after its first fetch the follower still has to catch up, and no line shows when it
  // has.
  const proof = [...down.proof, ...earlyFetch.proof]
  return { from, until: earlyFetch.at, proof, isOffline: false, isLowerBound: true }
}

/**
 * The periods in which writes waited for an in-sync follower whose fetch request was stuck. Such a period ends at the
 * latest when the controller removes the leader or the follower.
 */
const followerStalled: Rule = (facts) =>
  intervalsOf(facts).flatMap((interval) =>
    (facts.stallsByLeader.get(interval.leader) ?? []).flatMap((stall) => {
      const from = Math.max(stall.from, interval.from)
      const end = Math.min(stall.until, interval.next?.at ?? openEnd)
      if (from >= end || !interval.isr.includes(stall.follower)) return []
      const removals = [stall.leader, stall.follower]
        .flatMap((id) => downsIn(interval, id, facts.downtime))
        .flatMap(({ removedAt, until }) => (until > from ? removedAt : []))
      const until = Math.min(end, ...removals)
      return from < until ? { from, until, isOffline: false, isLowerBound: false, proof: stall.proof } : []
    }),
  )

/**
 * How long to search for a follower's removal from the ISR after the follower has stopped fetching. The leader removes
 * it within 1.5 times `replica.lag.time.max.ms`, which is 30 s by default.
 */
const maxShrinkMs = 50_000

/**
 * The periods in which the leader waited for a follower whose log directory had failed. Such a follower stops fetching,
 * but may stay in the ISR until the leader removes it.
 */
const directoryOffline: Rule = ({ directoryFailures, partition, states }) =>
  directoryFailures.flatMap(({ broker, from, until = openEnd, partitions, proof }) => {
    const removal = between(states, from, Math.min(from + maxShrinkMs, until + followMs)).find(
      ({ isr }) => isr?.includes(broker) === false,
    )
    if (removal === undefined) return []
    const { isrBefore } = removal.event.fields
    const before = isrBefore ?? (partitions.has(partition) ? states[countUntil(states, from) - 1]?.isr : undefined)
    if (before?.includes(broker) !== true) return []
    return {
      from,
      until: removal.at,
      isOffline: false,
      isLowerBound: false,
      proof: [...proof.slice(-1), removal.event],
    }
  })

/**
 * The periods in which a replicated partition had one in-sync replica, apart from those in `unwritable`. Whether it
 * took writes in them is unknown, because Kafka rarely logs that a partition is under min ISR unless it rejects a
 * write.
 */
function singleReplicaTimes({ partition, states }: PartitionFacts, unwritable: readonly Period[]): SingleReplicaTime[] {
  const isReplicated = states.some(
    ({ isr = [], event }) => Math.max(isr.length, event.fields.isrBefore?.length ?? 0) > 1,
  )
  if (!isReplicated) return []
  const periods = states.flatMap(({ at, isr }, index) =>
    isr?.length === 1
      ? { from: at, until: states[index + 1]?.at ?? openEnd, isOffline: false, isLowerBound: true, proof: [] }
      : [],
  )
  return merged(periods).flatMap((period) => {
    const counted = unwritable.slice(
      Math.max(0, countUntil(unwritable, period.from) - 1),
      countUntil(unwritable, period.until),
    )
    const starts = [period.from, ...counted.map(({ until }) => Math.max(until, period.from))]
    return starts.flatMap((from, index) => {
      const until = counted[index]?.from ?? period.until
      return until - from >= minUnavailableMs ? { partition, from, until: known(until) } : []
    })
  })
}

const loggedUnderMinIsr: Rule = ({ states }) =>
  states.flatMap(({ at, event }, index) =>
    event.event === 'kafka_isr_under_min'
      ? { from: at, ...endingAt(openEnd, states[index + 1], 0, [event]), isOffline: false, isLowerBound: false }
      : [],
  )

/**
 * How far a period of rejected writes is extended to reach the ISR changes around it. Rejections show that the ISR is
 * too small only while a producer keeps trying. The extension is limited, because min.insync.replicas may have been
 * changed meanwhile.
 */
const maxWithoutRejectionMs = 60_000

/** An ISR that shrank up to this long before a rejection is taken to have been too small ever since. */
const maxSinceShrinkMs = 3_600_000

/** When the ISR shrank to the size that it has at `at`. Undefined if no line shows that. */
function smallSince(states: readonly PartitionState[], at: number): number | undefined {
  const earlier = states.slice(0, countUntil(states, at))
  const size = earlier.at(-1)?.isr?.length
  if (size === undefined) return undefined
  const larger = earlier.findLastIndex(({ isr = [] }) => isr.length > size)
  const since = larger < 0 ? undefined : earlier[larger + 1]?.at
  return since !== undefined && at - since <= maxSinceShrinkMs ? since : undefined
}

const rejectedWrites: Rule = ({ rejections, states, downtime }) =>
  rejections.map((rejection) => {
    const { at, lastAt } = rejection
    const earliest = at - maxWithoutRejectionMs
    const shrinks = between(states, earliest, at).map((state) => state.at)
    // Use the removals of brokers too, because without state-change.log nothing else shows that ISRs shrank.
    const removals = downtime.all.flatMap(({ removedAt }) =>
      removedAt >= earliest && removedAt <= at ? removedAt : [],
    )
    const causes = [...shrinks, ...removals]
    const end = endingAt(lastAt, states[countUntil(states, lastAt)], maxWithoutRejectionMs, [rejection])
    const since = smallSince(states, at) ?? (causes.length === 0 ? undefined : Math.max(...causes))
    return { from: since ?? at, ...end, isOffline: false, isLowerBound: since === undefined || end.proof.length === 1 }
  })

/** The causes that fail writes, but not reads. */
const writeRules: readonly Rule[] = [followerDown, followerStalled, directoryOffline, loggedUnderMinIsr, rejectedWrites]

/**
 * The periods without writes according to the exporter's log. Each line lists the topics, as in `orders (2), bills (1),
 * 3 more`, and applies until the next line. The exporter logs a change only once it has seen it, so the periods are
 * lower bounds.
 */
export function unavailabilityPerExporter({ unavailable, stalled, unwritable, alone }: ExporterView): Unavailability[] {
  const isOwnFault = (at: number): boolean =>
    alone.some(({ from, until = openEnd }) => at >= from - takeOverMs && at <= until)
  const withoutTopic = unwritable.map((span): Unavailability => {
    const partitions = Number(span.proof[0]?.facts?.['unwritable']) || 1
    return { ...span, topic: undefined, partition: undefined, partitions, isOffline: false, isLowerBound: true }
  })
  const byTopic = [...unavailable, ...stalled]
    .filter(({ from }) => !isOwnFault(from))
    .flatMap(({ proof }) =>
      proof.flatMap((line, index) =>
        [...(line.facts?.['topics'] ?? '').matchAll(/(\S+) \((\d+)\)/g)].map(([, topic = '', partitions]) => ({
          topic,
          partition: undefined,
          partitions: Number(partitions),
          isOffline: isOf(line, 'partitions_unavailable'),
          from: line.at,
          until: proof[index + 1]?.at,
          isLowerBound: true,
          proof: [line],
        })),
      ),
    )
  return [...byTopic, ...withoutTopic].filter(({ from, until = openEnd }) => until - from >= minUnavailableMs)
}
