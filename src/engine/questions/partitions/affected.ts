/**
 * Gives each partition its worst fault, counts the partitions that take no writes, and decides the state of each
 * replica. One pass ranks all partitions, and is repeated only when one of them has changed.
 */
import { listHas, listLength, listOf } from '../../../model/helpers/int-lists.ts'
import { wallOf } from '../../../model/time/instant.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Topic } from '../../../model/facts/topology.ts'
import { isImpaired } from '../../subjects/brokers/details.ts'
import type { Situation } from '../../situation.ts'
import { awaitedReplicas } from '../data-loss/election-loss.ts'
import { health as states, isUnwritable, writeStates, type PartitionHealth } from '../../subjects/partitions/health.ts'
import { countedReplicas } from '../../subjects/partitions/reassignments.ts'
import { isUnderReplicated } from '../../subjects/partitions/replication.ts'
import { isCanary, type PartitionTable } from '../../subjects/partitions/table.ts'

/** The faults of a partition, the most severe first. A partition counts under its worst fault only. */
const faults = ['leaderless', 'unreachable_leader', 'under_min_isr', 'stalled', 'under_replicated'] as const

export type PartitionFault = (typeof faults)[number]

/** The partitions of one topic that have the same worst fault. */
export interface TopicFault {
  readonly topic: Topic
  readonly fault: PartitionFault
  readonly count: number
}

export interface FaultTotal {
  readonly fault: PartitionFault
  readonly partitions: number
  readonly topics: number
}

export interface PartitionFaults {
  /** The most urgent first. */
  readonly entries: readonly TopicFault[]
  readonly totals: readonly FaultTotal[]
  readonly faultAt: (row: number) => PartitionFault | undefined
}

/** undefined if the state of the partitions is not known. */
export function partitionFaults({ judgement }: Situation): PartitionFaults | undefined {
  const { health, partitions, underReplicated } = judgement
  return health && partitions && rank(health, partitions, (underReplicated ?? 0) > 0)
}

const rank = memoize(
  (health: PartitionHealth, partitions: PartitionTable, areReplicasMissing: boolean): PartitionFaults => {
    const ranks = rankRows(health, partitions, areReplicasMissing)
    const entries = entriesOf(health, ranks).sort(byUrgency(partitions))
    return { entries, totals: totalsByFault(entries), faultAt: (row) => faults[ranks[row] ?? healthy] }
  },
)

const underReplicated = faults.indexOf('under_replicated')
const stalled = faults.indexOf('stalled')
const healthy = faults.length

/** Each partition's worst fault, as an index into `faults`, or `healthy`. */
function rankRows(health: PartitionHealth, partitions: PartitionTable, areReplicasMissing: boolean): Uint8Array {
  const byState = new Uint8Array(Object.keys(states).length).fill(healthy)
  byState[states.leaderless] = faults.indexOf('leaderless')
  byState[states.unreachableLeader] = faults.indexOf('unreachable_leader')
  byState[states.underMinIsr] = faults.indexOf('under_min_isr')
  const lacksReplica = (row: number): boolean =>
    isUnderReplicated(partitions, row) &&
    listLength(partitions.isr, row) < countedReplicas(partitions, row, partitions.adding)
  const ranks = new Uint8Array(health.state.length).fill(healthy)
  for (let row = 0; row < ranks.length; row++) {
    const state = health.state[row] ?? states.unjudged
    if (state === states.unjudged) continue
    if (state !== states.fine) ranks[row] = byState[state] ?? healthy
    else if (health.writes[row] === writeStates.stalled || health.writes[row] === writeStates.waiting)
      ranks[row] = stalled
    else if (areReplicasMissing && lacksReplica(row)) ranks[row] = underReplicated
  }
  return ranks
}

function entriesOf({ layout }: PartitionHealth, ranks: Uint8Array): TopicFault[] {
  const entries: TopicFault[] = []
  const counts = new Int32Array(healthy + 1)
  for (const topic of layout.topics) {
    counts.fill(0)
    for (let row = topic.first; row < topic.first + topic.count; row++) {
      const index = ranks[row] ?? healthy
      counts[index] = (counts[index] ?? 0) + 1
    }
    faults.forEach((fault, index) => {
      const count = counts[index] ?? 0
      if (count > 0) entries.push({ topic, fault, count })
    })
  }
  return entries
}

/**
 * Sorts outages before under-replication. Within each, the applications' topics come before internal ones, because
 * users look for their own topics first, and the stalled groups already show the impact of an internal topic's outage.
 */
function byUrgency(partitions: PartitionTable): (a: TopicFault, b: TopicFault) => number {
  const severity = ({ fault }: TopicFault): number => faults.indexOf(fault)
  const audience = ({ topic }: TopicFault): number => (isCanary(partitions, topic.first) ? 2 : Number(topic.internal))
  const serves = ({ fault }: TopicFault): number => Number(fault === 'under_replicated')
  return (a, b) => serves(a) - serves(b) || audience(a) - audience(b) || severity(a) - severity(b) || b.count - a.count
}

export function totalsByFault(entries: readonly TopicFault[]): readonly FaultTotal[] {
  return faults.flatMap((fault) => {
    const same = entries.filter((entry) => entry.fault === fault)
    const partitions = same.reduce((sum, { count }) => sum + count, 0)
    return same.length === 0 ? [] : [{ fault, partitions, topics: same.length }]
  })
}

/** The number of partitions that take no writes with acks=all, for whatever reason. undefined: unknown. */
export function countUnwritable(situation: Situation): number | undefined {
  const totals = partitionFaults(situation)?.totals.filter(({ fault }) => fault !== 'under_replicated')
  const unwritable = totals?.reduce((sum, { partitions }) => sum + partitions, 0)
  return unwritable === 0 && !areWritesJudged(situation) ? undefined : unwritable
}

/** Like `countUnwritable`, but without the topics whose configuration has never allowed such writes. */
export function countFailingWrites(situation: Situation): number | undefined {
  const { health } = situation.judgement
  const failing = health && countFailing(health)
  return failing === 0 && !areWritesJudged(situation) ? undefined : failing
}

const countFailing = memoize((health: PartitionHealth): number => {
  let failing = 0
  for (let row = 0; row < health.writes.length; row++) if (isUnwritable(health, row)) failing++
  return failing
})

/**
 * Whether every way in which writes can fail has been checked. Only then may a count of zero unwritable partitions be
 * reported.
 */
function areWritesJudged({ judgement: { health, replication, stalls } }: Situation): boolean {
  return (
    health?.unjudged === 0 &&
    health.unreachableIsr !== undefined &&
    replication?.underMinIsr !== undefined &&
    stalls !== undefined
  )
}

/** `stalled`: records are seen waiting. `failed_replica`: none is, but the ISR has a broker that cannot write. */
export type UnwritableCause = Exclude<PartitionFault, 'under_replicated'> | 'failed_replica'

export interface UnwritableShare {
  readonly cause: UnwritableCause
  readonly partitions: number
}

/**
 * The unwritable partitions by cause, worst first. Each partition counts once, so the shares add up to
 * `countUnwritable`.
 */
export function unwritableCauses(situation: Situation): readonly UnwritableShare[] {
  const found = partitionFaults(situation)
  if (found === undefined) return []
  const { stalls, health } = situation.judgement
  const stalledRows = stalls !== undefined && stalls.layout === health?.layout ? [...stalls.rows] : []
  const seen = stalledRows.filter((row) => found.faultAt(row) === 'stalled').length
  return found.totals
    .flatMap(({ fault, partitions }): readonly UnwritableShare[] => {
      if (fault === 'under_replicated') return []
      if (fault !== 'stalled') return [{ cause: fault, partitions }]
      return [
        { cause: 'stalled', partitions: seen },
        { cause: 'failed_replica', partitions: partitions - seen },
      ]
    })
    .filter(({ partitions }) => partitions > 0)
}

export interface Replica {
  readonly broker: number
  /** `down` includes a replica in an offline log directory. */
  readonly state: 'leader' | 'in_sync' | 'out_of_sync' | 'degraded' | 'down' | 'unknown'
  /** The partition is leaderless, and this replica has all its committed records. */
  readonly isAwaited: boolean
}

/** Sorted by broker id, so that partitions that differ only in their preferred leader have equal lists. */
export function replicasOf(situation: Situation, row: number): readonly Replica[] {
  const { partitions, health, brokers, replication } = situation.judgement
  if (partitions === undefined) return []
  const { leader, replicas, isr, offline } = partitions
  const awaited = health?.state[row] === states.leaderless ? awaitedReplicas(situation, row) : []
  const stateOf = (id: number): Replica['state'] => {
    const broker = brokers.get(id)
    if (broker === undefined || broker.state === 'down' || listHas(offline, row, id)) return 'down'
    if (broker.state === 'unknown') return 'unknown'
    if (isImpaired(broker.degraded)) return 'degraded'
    if (leader[row] === id) return 'leader'
    // The metadata is stale, or the service does not report the real ISR.
    if (replication?.underReplicated === undefined) return 'unknown'
    return listHas(isr, row, id) ? 'in_sync' : 'out_of_sync'
  }
  return [...listOf(replicas, row)]
    .sort((a, b) => a - b)
    .map((broker) => ({ broker, state: stateOf(broker), isAwaited: awaited.includes(broker) }))
}

/** The longest time from the first metadata until the first probe of an unresponsive leader fails. */
const firstProbeMs = 2_000

/**
 * Whether a fault that was first seen at this time (Unix ms) may be older, because the exporter found it at its start.
 * A time before that start is from the state file, and therefore exact.
 */
export function isFromFirstReading({ history: { startedAt, topologyAt }, at }: Situation, wallMs: number): boolean {
  return wallMs >= wallOf(startedAt, at) && wallMs <= wallOf(topologyAt?.first ?? startedAt, at) + firstProbeMs
}
