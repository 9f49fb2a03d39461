/**
 * Assembles all verdicts about the partitions of the last topology, and recomputes each only when its inputs change.
 * Also decides which brokers the leaderless partitions are waiting for (the awaited brokers).
 */
import { isRowOf } from '../../../model/facts/canary-topic.ts'
import type { Configs } from '../../../model/facts/configs.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { listOf } from '../../../model/helpers/int-lists.ts'
import { noLeader, type Elr, type Partitions, type Reassignments, type Topic } from '../../../model/facts/topology.ts'
import type { Observed } from '../../../model/view.ts'
import { hasCopiesAt, hasRealIsr, plainKafka, type Service } from '../../../model/facts/service.ts'
import { reachOf, type BrokerVerdicts } from '../brokers/brokers.ts'
import { derive, type Memo } from '../memo.ts'
import {
  judgePartitions,
  noWriteEvidence,
  type PartitionHealth,
  type WriteEvidence,
  type PreviousHealth,
} from './health.ts'
import { nextMinIsr, type MinIsr, type MinIsrValues } from './min-isr.ts'
import { countOutOfSync, type OutOfSync } from './out-of-sync.ts'
import { nextPartitionMemory, type PartitionMemory } from './partition-memory.ts'
import { nextReassignments, type Adding, type ReassignmentHistory } from './reassignments.ts'
import { judgeReplication, type Replication } from './replication.ts'

/** What is known about each partition of the last topology. */
export interface PartitionVerdicts {
  readonly partitions: Partitions
  readonly memory: PartitionMemory
  readonly reassignments: ReassignmentHistory
  readonly minIsr: MinIsr
  readonly health: Memo<PartitionHealth>
  readonly replication: Memo<Replication>
  readonly outOfSync: Memo<ReadonlyMap<number, OutOfSync>>
  readonly awaited: Memo<ReadonlyMap<number, number> | undefined>
}

interface PartitionInputs {
  readonly partitions: Partitions
  /** Each partition's previous index, or -1 if it is new. undefined: this is the first topology, or nothing changed. */
  readonly rowsBefore: Int32Array | undefined
  /** `mono` ms at which the partitions were requested. */
  readonly topologyAt: number
  /** The states of the brokers. The object keeps its identity until one of the states changes. */
  readonly brokers: BrokerVerdicts
  readonly configs: Observed<Configs> | undefined
  readonly reassignments: Observed<Reassignments> | undefined
  /** The eligible leader replicas, which only KRaft has. */
  readonly elr: Elr | undefined
  readonly service: Service
  /** The topic whose partitions are never an outage (`exemptCanary`). */
  readonly canary?: Topic | undefined
  readonly writeEvidence?: Omit<WriteEvidence, 'raisedTopics'>
  /** min.insync.replicas by topic name, from the state file. Each value is used until the topic's config is read. */
  readonly restoredMinIsr?: ReadonlyMap<string, number> | undefined
}

export function nextPartitionVerdicts(
  before: PartitionVerdicts | undefined,
  inputs: PartitionInputs,
  now: Instant,
): PartitionVerdicts {
  const { partitions, rowsBefore, topologyAt, brokers, configs, elr, service, canary } = inputs
  const hasIsr = hasRealIsr(service)
  const memory =
    before?.partitions === partitions
      ? before.memory
      : nextPartitionMemory(before?.memory, rowsBefore, partitions, now.mono)
  const reassignments = nextReassignments(
    before?.reassignments,
    { last: before?.partitions, partitions, rowsBefore, topologyAt, reported: inputs.reassignments },
    now.mono,
  )
  const adding = reassignments.adding.value
  const minIsr = nextMinIsr(before?.minIsr, partitions.layout, configs?.value, now.mono, inputs.restoredMinIsr)
  const { stalls, notWriting, refused, misrouted, fetching, unconfirmed, runningUnreachable, undecidedBrokers } =
    inputs.writeEvidence ?? noWriteEvidence
  const raisedTopics = new Set(minIsr.raised.keys())
  const current = {
    partitions,
    brokers,
    hasIsr,
    minIsr: minIsr.values,
    notWriting,
    refused,
    misrouted,
    fetching,
    unconfirmed,
    runningUnreachable,
    undecidedBrokers,
    raisedTopics,
    canary,
  }
  const previous = { before: before?.health.value, rowsBefore, wallMs: now.wall }
  return {
    partitions,
    memory,
    reassignments,
    minIsr,
    health: derive(
      before?.health,
      healthOf,
      { stalls: stalls?.rows.length === 0 ? undefined : stalls, ...current },
      previous,
    ),
    replication: derive(before?.replication, replicationOf, {
      partitions,
      minIsr: minIsr.values,
      adding,
      canary,
      hasIsr,
      expected: canary && new Set(brokers.keys()),
    }),
    outOfSync: derive(before?.outOfSync, outOfSyncOf, { partitions, brokers, adding }),
    awaited: derive(before?.awaited, awaitedOf, { partitions, memory, elr, canary, service }),
  }
}

interface Inputs extends WriteEvidence, Pick<PartitionInputs, 'partitions' | 'brokers' | 'elr' | 'canary'> {
  readonly hasIsr: boolean
  readonly minIsr: MinIsrValues
  readonly adding: Adding
  readonly memory: PartitionMemory
}

function healthOf(
  { partitions, brokers, minIsr, hasIsr, canary, ...evidence }: Omit<Inputs, 'adding' | 'memory' | 'elr'>,
  previous: PreviousHealth,
): PartitionHealth {
  return judgePartitions({ partitions, reachOf: reachOf(brokers), minIsr, hasIsr, evidence, canary }, previous)
}

function replicationOf({
  partitions,
  minIsr,
  adding,
  canary,
  expected,
  hasIsr,
}: Pick<Inputs, 'partitions' | 'hasIsr' | 'minIsr' | 'adding' | 'canary'> & {
  readonly expected: ReadonlySet<number> | undefined
}) {
  return judgeReplication(partitions, minIsr, adding, canary, expected, hasIsr)
}

function outOfSyncOf({ partitions, brokers, adding }: Pick<Inputs, 'partitions' | 'brokers' | 'adding'>) {
  return countOutOfSync(partitions, reachOf(brokers), adding)
}

function awaitedOf({
  partitions,
  memory,
  elr,
  canary,
  service,
}: Pick<Inputs & PartitionInputs, 'partitions' | 'memory' | 'elr' | 'canary' | 'service'>) {
  return judgeAwaited(partitions, memory, elr, canary, service)
}

/**
 * Broker id -> how many leaderless partitions would get a leader without data loss if that broker came back. Returns
 * undefined if this is unknown for any partition.
 */
export function judgeAwaited(
  { leader, layout }: Partitions,
  memory: PartitionMemory,
  elr: Elr | undefined,
  canary?: Topic,
  service = plainKafka,
): ReadonlyMap<number, number> | undefined {
  const awaited = new Map<number, number>()
  for (let row = 0; row < leader.length; row++) {
    if (leader[row] !== noLeader || isRowOf(canary, row) || !hasCopiesAt(service, layout, row)) continue
    const ids = awaitedAt(memory, elr, row)
    if (ids === undefined) return undefined
    for (const id of ids) awaited.set(id, (awaited.get(id) ?? 0) + 1)
  }
  return awaited
}

/**
 * The brokers that have all committed records of a leaderless partition. In KRaft from Kafka 4.0 these are the eligible
 * leader replicas, or else the last known leader. Otherwise they are the members of the last non-empty ISR.
 */
export function awaitedAt(
  { layout, lastNonEmptyIsr }: PartitionMemory,
  elr: Elr | undefined,
  row: number,
): readonly number[] | Int32Array | undefined {
  const topic = layout.topics[layout.topicOf[row] ?? -1]?.name ?? ''
  const reported = elr?.partitions.get(topic)?.get(layout.partition[row] ?? -1)
  const known = [reported?.eligible, reported?.lastKnown, listOf(lastNonEmptyIsr, row)]
  return known.find((ids) => ids !== undefined && ids.length > 0)
}
