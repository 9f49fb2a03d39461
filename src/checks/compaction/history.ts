/**
 * Remembers where compaction has stopped, from the cleaner's log lines and from the replicas' sizes. Only a fact ends
 * an entry:
 *
 * | the fact                                      | ends a logged failure | ends an oversized replica |
 * | --------------------------------------------- | --------------------- | ------------------------- |
 * | the broker has restarted                      | unless oversized      | no                        |
 * | the replica has shrunk                        | yes                   | yes                       |
 * | the broker no longer has the replica          | yes                   | yes                       |
 * | the topic's cleanup.policy has lost `compact` | yes                   | yes                       |
 */
import { compactionOf } from '../../model/facts/compacted-topics.ts'
import type { ReplicaSizes } from '../../model/facts/disks.ts'
import type { Logs } from '../../model/facts/logs.ts'
import { offsetsTopic } from '../../model/facts/groups.ts'
import { topicsByName, type Topology } from '../../model/facts/topology.ts'
import { transactionTopic } from '../../model/facts/transactions.ts'
import type { FactName, Observed, View } from '../../model/view.ts'
import { lifecycleKey, type ServerLifecycles } from '../../engine/subjects/server-lifecycle/lifecycle.ts'
import { cleanerLogOf, hasBrokerStarted, hasCleanerStarted, type CleanerLine } from './cleaner-lines.ts'
import { writersOf } from './line-writers.ts'
import { nextOversized, replicaKey, type Oversized } from './oversized.ts'
import { brokersOf, hasCompacted, type TopicPartition } from './replica-sizes.ts'

/** The most logged failures that are kept, and the most lines that are remembered as read. */
export const maxFailures = 1_000

/** The field names are keys of the state file. */
export interface CleanerFailure extends CleanerLine {
  /** The brokers that can have written the line. Each drops out once a fact shows that it compacts. */
  readonly brokers: readonly number[]
  /** The configs have shown the topic as compacted, so a policy without `compact` is a change. */
  readonly wasCompacted?: boolean | undefined
  /** When this process read the line (`mono` ms). Only a later change of size shows that the cleaner works again. */
  readonly readAt?: number | undefined
}

export interface CompactionHistory {
  readonly failures: readonly CleanerFailure[]
  /**
   * The lines that were read. A sidecar delivers them again after the exporter's restart. They are then ignored, because
   * their failures may have ended.
   */
  readonly readLines: readonly string[]
  readonly oversized: readonly Oversized[]
  readonly lastSizes?: Observed<ReplicaSizes> | undefined
}

export const noCompactionHistory: CompactionHistory = { failures: [], readLines: [], oversized: [] }

type Facts = Pick<View, 'topology' | 'configs' | 'disks' | 'logs' | 'knownBrokers' | 'service'>

export function nextCompaction(
  before: CompactionHistory,
  facts: Facts,
  lives: ServerLifecycles,
  arrived: FactName,
  now: number,
): CompactionHistory {
  const topology = facts.topology?.value
  // A broker that has just started can list no topics, which does not show that they were deleted.
  if (topology === undefined || topology.partitions.layout.topics.length === 0) return before
  if (arrived === 'disks') return afterSizes(before, facts)
  if (arrived !== 'logs' && arrived !== 'topology') return before
  const read = facts.logs === undefined ? before : withNewLines(before, facts.logs.value, facts, now)
  if (read.failures.length + read.oversized.length === 0) return read
  return withoutRemoved(withoutRestarted(read, facts.logs?.value, lives), topology, facts)
}

const lineKey = ({ file, at, partition }: CleanerLine): string =>
  `${file} ${at} ${partition?.topic ?? ''}-${partition?.partition ?? ''}`

/** A line that is read after a later start of the cleaner is from the past, and has probably ended. It is ignored. */
function withNewLines(before: CompactionHistory, logs: Logs, facts: Facts, now: number): CompactionHistory {
  const log = cleanerLogOf(logs.newest)
  if (log.failures.length === 0) return before
  const read = new Set(before.readLines)
  const lines = log.failures.slice(-maxFailures).filter((line) => !read.has(lineKey(line)))
  if (lines.length === 0) return before
  const added = lines
    .filter((line) => !hasCleanerStarted(line, log) && !hasBrokerStarted(line, log))
    .map(({ event, ...line }): CleanerFailure => ({ ...line, brokers: writersOf(event, logs, facts), readAt: now }))
  return {
    ...before,
    failures: [...before.failures, ...added].slice(-maxFailures),
    readLines: [...before.readLines, ...lines.map(lineKey)].slice(-maxFailures),
  }
}

/**
 * Drops the failures of brokers that have restarted. A replica that is too large stays, because a restart repairs no
 * segment, and a busy cleaner may need long to fail again.
 */
function withoutRestarted(
  before: CompactionHistory,
  logs: Logs | undefined,
  lives: ServerLifecycles,
): CompactionHistory {
  const log = logs && cleanerLogOf(logs.newest)
  const oversized = new Set(before.oversized.map(replicaKey))
  const failures = before.failures.flatMap((failure) => {
    const { partition, readAt = -Infinity } = failure
    const isLogged = log && (hasBrokerStarted(failure, log) || (!partition && hasCleanerStarted(failure, log)))
    const hasRestarted = (id: number): boolean =>
      isLogged === true ||
      (lives.get(lifecycleKey({ kind: 'broker', id: String(id) }))?.returnedAt ?? -Infinity) > readAt
    const isTooLarge = (broker: number): boolean =>
      partition !== undefined && oversized.has(replicaKey({ ...partition, broker }))
    return narrowed(failure, (id) => !hasRestarted(id) || isTooLarge(id))
  })
  return { ...before, failures: sameOr(before.failures, failures) }
}

function afterSizes(before: CompactionHistory, { disks, configs, service }: Facts): CompactionHistory {
  const sizes = disks?.value.sizes?.replicas
  if (disks === undefined || sizes === undefined || configs === undefined || service.replication !== 'isr')
    return before
  const last = before.lastSizes
  const failures = before.failures.flatMap((failure) => {
    if (last === undefined || last.at.mono < (failure.readAt ?? -Infinity)) return failure
    const compacts = (id: number): boolean => hasCompacted([last.value, sizes], configs.value, id, failure.partition)
    return narrowed(failure, (id) => !compacts(id))
  })
  const oversized = nextOversized(before.oversized, sizes, configs.value, disks.at.mono - (last?.at.mono ?? -Infinity))
  return {
    ...before,
    failures: sameOr(before.failures, failures),
    oversized: sameOr(before.oversized, oversized),
    lastSizes: { value: sizes, at: disks.at },
  }
}

/** Drops what is about a replica that no longer exists, or about a topic that is no longer compacted. */
function withoutRemoved(before: CompactionHistory, topology: Topology, facts: Facts): CompactionHistory {
  const hasReplica = (partition: TopicPartition, broker: number, wasSeen: boolean): boolean =>
    brokersOf(topology.partitions, partition).includes(broker) || mayBeHidden(topology, partition.topic, wasSeen)
  const isCompacted = (topic: string): boolean | undefined => compactionOf(facts.configs?.value.topics.get(topic))
  const failures = before.failures.flatMap((failure) => {
    const { partition, wasCompacted = false } = failure
    if (partition === undefined) return narrowed(failure, (id) => facts.knownBrokers.has(id))
    if (wasCompacted && isCompacted(partition.topic) === false) return []
    const seen = !wasCompacted && isCompacted(partition.topic) === true ? { ...failure, wasCompacted: true } : failure
    return narrowed(seen, (id) => hasReplica(partition, id, wasCompacted))
  })
  const oversized = before.oversized.filter(
    (replica) => isCompacted(replica.topic) !== false && hasReplica(replica, replica.broker, true),
  )
  return { ...before, failures: sameOr(before.failures, failures), oversized: sameOr(before.oversized, oversized) }
}

/** Whether ACLs, and not a deletion, may be why the metadata omits the topic. Kafka never deletes its internal topics. */
function mayBeHidden({ partitions, deniedTopics }: Topology, topic: string, wasSeen: boolean): boolean {
  if (topicsByName(partitions.layout).has(topic)) return false
  if (topic === offsetsTopic || topic === transactionTopic) return true
  return wasSeen ? deniedTopics.includes(topic) : deniedTopics.length > 0
}

/** The failure with those of its brokers that pass the test, or nothing if none does. */
function narrowed(failure: CleanerFailure, remains: (broker: number) => boolean): readonly CleanerFailure[] {
  const brokers = failure.brokers.filter(remains)
  if (brokers.length === 0) return []
  return [brokers.length === failure.brokers.length ? failure : { ...failure, brokers }]
}

/** Keeps the identity of an unchanged list, because a new one makes the state file due. */
function sameOr<Item>(before: readonly Item[], now: readonly Item[]): readonly Item[] {
  return before.length === now.length && now.every((item, i) => item === before[i]) ? before : now
}
