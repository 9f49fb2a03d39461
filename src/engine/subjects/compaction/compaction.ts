/**
 * Remembers where compaction has stopped, from the cleaner's log lines and from the replicas' sizes. Only a fact ends
 * an entry:
 *
 * | the fact                                      | ends a logged failure | ends an oversized replica |
 * | --------------------------------------------- | --------------------- | ------------------------- |
 * | the same log shows a later start              | unless oversized      | no                        |
 * | the replica has shrunk                        | yes                   | yes                       |
 * | the broker no longer has the replica          | yes                   | yes                       |
 * | the topic's cleanup.policy has lost `compact` | yes                   | yes                       |
 */
import type { ReplicaSizes } from '../../../model/facts/disks.ts'
import type { Logs } from '../../../model/facts/logs.ts'
import type { Partitions } from '../../../model/facts/topology.ts'
import type { FactName, Observed, View } from '../../../model/view.ts'
import { cleanerLogOf, isEndedByStart, type CleanerLine } from './cleaner-lines.ts'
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
  /** The lines that were read. A sidecar delivers them again after the exporter's restart, when they may be outdated. */
  readonly readLines: readonly string[]
  readonly oversized: readonly Oversized[]
  readonly lastSizes?: Observed<ReplicaSizes> | undefined
}

export const noCompactionHistory: CompactionHistory = { failures: [], readLines: [], oversized: [] }

type Facts = Pick<View, 'topology' | 'configs' | 'disks' | 'logs' | 'knownBrokers' | 'service'>

export function nextCompaction(
  before: CompactionHistory,
  facts: Facts,
  arrived: FactName,
  now: number,
): CompactionHistory {
  const partitions = facts.topology?.value.partitions
  // A broker that has just started can list no topics, which does not show that they were deleted.
  if (partitions === undefined || partitions.layout.topics.length === 0) return before
  if (arrived === 'disks') return afterSizes(before, facts)
  if (arrived !== 'logs' && arrived !== 'topology') return before
  const logs = facts.logs?.value
  return withoutRemoved(
    logs === undefined ? before : afterLines(before, logs, partitions, facts, now),
    partitions,
    facts,
  )
}

const lineKey = ({ file, at, partition }: CleanerLine): string =>
  `${file} ${at} ${partition?.topic ?? ''}-${partition?.partition ?? ''}`

function afterLines(
  before: CompactionHistory,
  logs: Logs,
  partitions: Partitions,
  facts: Facts,
  now: number,
): CompactionHistory {
  const log = cleanerLogOf(logs.newest)
  if (log.failures.length + before.failures.length === 0) return before
  const read = new Set(before.readLines)
  const lines = log.failures.slice(-maxFailures).filter((line) => !read.has(lineKey(line)))
  const added = lines.map(({ event, ...line }): CleanerFailure => {
    const candidates = line.partition ? brokersOf(partitions, line.partition) : [...facts.knownBrokers.keys()]
    return { ...line, brokers: writersOf(event, candidates, logs, facts), readAt: now }
  })
  // A restart repairs no segment, and a busy cleaner may need long to fail again. So a replica that is too large stays.
  const oversized = new Set(before.oversized.map(replicaKey))
  const isTooLarge = ({ partition, brokers }: CleanerFailure): boolean =>
    partition !== undefined && brokers.some((broker) => oversized.has(replicaKey({ ...partition, broker })))
  const failures = [
    ...before.failures.filter((failure) => !isEndedByStart(failure, log) || isTooLarge(failure)),
    ...added.filter((failure) => !isEndedByStart(failure, log)),
  ]
  if (added.length === 0 && failures.length === before.failures.length) return before
  return {
    ...before,
    failures: failures.slice(-maxFailures),
    readLines: [...before.readLines, ...lines.map(lineKey)].slice(-maxFailures),
  }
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

/** Drops what is about a replica that no longer exists, or a topic that is no longer compacted. An ACL only hides a topic. */
function withoutRemoved(before: CompactionHistory, partitions: Partitions, facts: Facts): CompactionHistory {
  if (before.failures.length + before.oversized.length === 0) return before
  const hasReplica = (partition: TopicPartition, broker: number): boolean =>
    brokersOf(partitions, partition).includes(broker) ||
    facts.topology?.value.deniedTopics.includes(partition.topic) === true
  const isCompacted = (topic: string): boolean | undefined => {
    const config = facts.configs?.value.topics.get(topic)
    return config === undefined ? undefined : config.isCompacted === true
  }
  const failures = before.failures.flatMap((failure) => {
    const { partition, wasCompacted = false } = failure
    if (partition === undefined) return narrowed(failure, (id) => facts.knownBrokers.has(id))
    if (wasCompacted && isCompacted(partition.topic) === false) return []
    const seen = !wasCompacted && isCompacted(partition.topic) === true ? { ...failure, wasCompacted: true } : failure
    return narrowed(seen, (id) => hasReplica(partition, id))
  })
  const oversized = before.oversized.filter(
    (replica) => isCompacted(replica.topic) !== false && hasReplica(replica, replica.broker),
  )
  return { ...before, failures: sameOr(before.failures, failures), oversized: sameOr(before.oversized, oversized) }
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
