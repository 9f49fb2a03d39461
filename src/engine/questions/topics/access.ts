/**
 * Answers whether clients can write and read a topic now, from the health of its partitions. The health describes the
 * last known metadata, however old, and takes a missing fact for no fault. This file answers unknown where the health has
 * no fresh evidence.
 */
import { namesFalseLeaders } from '../../../model/facts/service.ts'
import type { Topic } from '../../../model/facts/topology.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { areProbesCurrent, type Situation } from '../../situation.ts'
import { connectionFailureOf } from '../../subjects/brokers/details.ts'
import { health as states, isUnusable, writeStates, type PartitionHealth } from '../../subjects/partitions/health.ts'
import { neededInSync } from '../../subjects/partitions/min-isr.ts'
import { isUnderReplicated } from '../../subjects/partitions/replication.ts'
import { isCanary } from '../../subjects/partitions/table.ts'
import { someMember, type Replicas } from '../../subjects/redundancy/replicas.ts'
import { partitionFaults, type PartitionFault, type PartitionFaults } from '../partitions/affected.ts'

/**
 * Why it is not known whether a partition works.
 * - `stale`: the metadata or the probes are not current.
 * - `canary`: the canary's topic is exempt from the verdicts.
 * - `leader`: the exporter cannot use the leader as a new client would.
 * - `follower`: an in-sync follower may not work, and writes with acks=all would wait for it.
 * - `min_isr`: a replica is out of sync, and min.insync.replicas is not known.
 * - `offsets`: the offsets that would show a stall are missing.
 */
export type UnknownCause = 'stale' | 'canary' | 'leader' | 'follower' | 'min_isr' | 'offsets'

/** `never_writable`: min.insync.replicas has always been above the replication factor. */
export type PartitionState = PartitionFault | 'never_writable' | 'unknown' | 'ok'

/** The states of a partition, the most severe first. */
export const partitionStates: readonly PartitionState[] = [
  'leaderless',
  'unreachable_leader',
  'under_min_isr',
  'stalled',
  'never_writable',
  'unknown',
  'under_replicated',
  'ok',
]

/** `partly`: some partitions are known to fail, and the others work or are not known. */
export type Answer = 'yes' | 'partly' | 'no' | 'unknown'

export interface Access {
  readonly answer: Answer
  /** The number of partitions that are known to fail. */
  readonly failing: number
}

export interface TopicAccess {
  /** With acks=all. */
  readonly writes: Access
  readonly reads: Access
  /** The partition numbers in each state but `ok`, ascending. */
  readonly affected: ReadonlyMap<PartitionState, readonly number[]>
  /** The cause for the first partition whose state is `unknown`. */
  readonly unknownCause: UnknownCause | undefined
}

/** What all topics of one situation share. */
interface Evidence extends Pick<PartitionFaults, 'faultAt'> {
  readonly health: PartitionHealth
  readonly replicas: Replicas
  /** The brokers that are not known to serve a client that connects now. */
  readonly unprovenLeaders: ReadonlySet<number>
  /** The brokers that are not known to acknowledge records in time. */
  readonly unprovenFollowers: ReadonlySet<number>
  /** The leaders whose partitions may be stalled unnoticed. `all` without current offsets. */
  readonly unwatched: ReadonlySet<number> | 'all'
}

/** undefined if the facts are too old to prove anything. A total outage needs no metadata, because none can be read. */
const evidenceOf = memoize((situation: Situation): Evidence | undefined => {
  const { health, replicas, brokers, hasMetadata, reachable } = situation.judgement
  const faults = partitionFaults(situation)
  const areAllDown = reachable === false && [...brokers.values()].every(({ state }) => state === 'down')
  if (health === undefined || replicas === undefined || faults === undefined) return undefined
  if (!areProbesCurrent(situation) || !(areAllDown || (hasMetadata && reachable === true))) return undefined
  const ids = [...brokers.keys()]
  const isUnconnectable = (id: number): boolean =>
    brokers.get(id)?.state !== 'up' || connectionFailureOf(brokers.get(id)) !== undefined
  const mayBeDown = [...replicas.unknown].filter((id) => brokers.get(id)?.presence !== 'running')
  return {
    health,
    replicas,
    faultAt: faults.faultAt,
    unprovenLeaders: new Set([...ids.filter(isUnconnectable), ...replicas.faultyBrokers]),
    unprovenFollowers: new Set([
      ...mayBeDown,
      ...replicas.faultyBrokers,
      ...situation.history.stalls.awaitedSlowBrokers,
    ]),
    unwatched: unwatchedLeaders(situation),
  }
})

function unwatchedLeaders(situation: Situation): Evidence['unwatched'] {
  const { view, history, judgement } = situation
  // On such a service, only the refusal of its offsets shows that a partition is offline.
  if (view.offsets === undefined && namesFalseLeaders(judgement.service)) return 'all'
  if (!areStallsChecked(situation)) return new Set()
  const { stalls, isUndecided, unreadLeaders, unprovenLeaders } = history.stalls
  if (view.offsets === undefined || stalls === undefined || isUndecided) return 'all'
  return new Set([...unreadLeaders, ...unprovenLeaders.keys()])
}

/** False if the set-up never shows a stalled write: offsets are turned off, or the service has no log end offsets. */
export function areStallsChecked({ view, sources }: Situation): boolean {
  return view.offsets === undefined ? sources?.has('offsets') !== false : view.offsets.value.commits !== undefined
}

/** Whether the leaders and ISRs in the judgement are Kafka's present ones. */
export function areLeadersCurrent({ judgement }: Situation): boolean {
  return judgement.hasMetadata && judgement.reachable === true && judgement.health !== undefined
}

export function partitionStateAt(situation: Situation, row: number): PartitionState {
  const evidence = evidenceOf(situation)
  return evidence === undefined ? 'unknown' : stateAt(evidence, row)
}

function stateAt(evidence: Evidence, row: number): PartitionState {
  if (isCanary(evidence.replicas.table, row)) return 'unknown'
  if (evidence.health.writes[row] === writeStates.never) return 'never_writable'
  const fault = evidence.faultAt(row)
  if (fault !== undefined && fault !== 'under_replicated') return fault
  return unknownCauseAt(evidence, row) === undefined ? (fault ?? 'ok') : 'unknown'
}

/** For a partition without a known outage: why it may have one all the same. undefined if it takes writes. */
function unknownCauseAt(evidence: Evidence, row: number): UnknownCause | undefined {
  const { health, replicas, unprovenFollowers, unwatched } = evidence
  const { table } = replicas
  if (isCanary(table, row)) return 'canary'
  if (!isLeaderProven(evidence, row)) return 'leader'
  if (isUnderReplicated(table, row) && neededInSync(table.minIsr, table, row) <= 0) return 'min_isr'
  if (health.writes[row] !== writeStates.ok) return 'follower'
  if (unprovenFollowers.size > 0 && hasMemberIn(replicas, row, unprovenFollowers)) return 'follower'
  return unwatched === 'all' || unwatched.has(table.leader[row] ?? -1) ? 'offsets' : undefined
}

function hasMemberIn(replicas: Replicas, row: number, brokers: ReadonlySet<number>): boolean {
  return someMember(replicas, row, (id) => brokers.has(id))
}

function isLeaderProven({ health, replicas: { table }, unprovenLeaders }: Evidence, row: number): boolean {
  return health.state[row] !== states.unjudged && !unprovenLeaders.has(table.leader[row] ?? -1)
}

function isReadProven(evidence: Evidence, row: number): boolean {
  const { table } = evidence.replicas
  const mayBeOffline = evidence.unwatched === 'all' && namesFalseLeaders(table.service)
  return !isCanary(table, row) && !mayBeOffline && isLeaderProven(evidence, row)
}

const noneAffected: TopicAccess['affected'] = new Map()

/** `topic` is one of the judgement's partition table. */
export function topicAccess(situation: Situation, { first, count }: Topic): TopicAccess {
  const evidence = evidenceOf(situation)
  const numbers = situation.judgement.partitions?.layout.partition
  let affected: Map<PartitionState, number[]> | undefined
  const writes = new Tally()
  const reads = new Tally()
  let unknownCause: UnknownCause | undefined = evidence === undefined ? 'stale' : undefined
  for (let row = first; row < first + count; row++) {
    const state = evidence === undefined ? 'unknown' : stateAt(evidence, row)
    if (state === 'ok' || state === 'under_replicated') writes.working++
    else if (state !== 'unknown') writes.failing++
    else unknownCause ??= evidence && unknownCauseAt(evidence, row)
    if (state !== 'unknown' && isUnusable(evidence?.health.state[row])) reads.failing++
    else if (evidence !== undefined && isReadProven(evidence, row)) reads.working++
    if (state === 'ok') continue
    affected ??= new Map()
    if (!affected.has(state)) affected.set(state, [])
    affected.get(state)?.push(numbers?.[row] ?? -1)
  }
  return { writes: writes.of(count), reads: reads.of(count), affected: affected ?? noneAffected, unknownCause }
}

class Tally {
  working = 0
  failing = 0

  of(partitions: number): Access {
    const { working, failing } = this
    if (failing > 0) return { answer: failing === partitions ? 'no' : 'partly', failing }
    return { answer: working === partitions && partitions > 0 ? 'yes' : 'unknown', failing }
  }
}
