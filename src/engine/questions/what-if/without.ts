/**
 * Decides what a stop does to each partition: whether the partition loses its leader, falls under min ISR, or is left
 * without a complete copy. Only harm that the stop itself causes is reported. A partition that is already broken blocks
 * the stop only if it still needs one of the stopping brokers.
 */
import { offsetsPartitionOf, offsetsTopic } from '../../../model/facts/groups.ts'
import { listCount, listHas, listLength, listOf } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { noLeader, topicsByName, type Partitions, type Topic } from '../../../model/facts/topology.ts'
import { isOnSharedStorage } from '../../../model/facts/service.ts'
import { isImpaired } from '../../subjects/brokers/details.ts'
import { minIsrPending, minIsrUnknown, neededAfterFailover, neededInSync } from '../../subjects/partitions/min-isr.ts'
import { countedReplicas } from '../../subjects/partitions/reassignments.ts'
import { needsReplicas, type PartitionTable } from '../../subjects/partitions/table.ts'
import type { Situation } from '../../situation.ts'
import { groupPartitions, type PartitionGroup } from './partition-groups.ts'
import { exceptServers, noServers, leavingServers } from './processes.ts'
import type { ObjectionCause, Objection, StopQuestion } from './objections.ts'
import {
  countAtLevel,
  isFaultyMember,
  levelOf,
  reliability,
  type Replicas,
} from '../../subjects/redundancy/replicas.ts'
import { faultyPeer, unnamedFaultyPeer } from './shared-isrs.ts'
import { majorityOf } from '../../subjects/quorum/quorum.ts'

/**
 * The brokers to stop. Other brokers that have a turn (a restart lock) are listed in `held`, and are treated as already
 * stopped.
 */
interface Stopping {
  readonly all: ReadonlySet<number>
  readonly running: ReadonlySet<number>
  readonly held: ReadonlySet<number>
  /** One of the stopping brokers has an offline log directory or is degraded, so it may need a restart to recover. */
  readonly needsRestart: boolean
}

/** The results that all stops share. They stay valid until a partition, a broker's details or a turn changes. */
interface Survey {
  /**
   * For each broker, the partitions that stopping this broker alone might disrupt. Its other partitions can safely lose
   * one replica.
   */
  readonly atRisk: ReadonlyMap<number, readonly PartitionGroup[]>
  readonly withOfflineReplicas: ReadonlySet<number>
  /** Cached effects of stopping a single broker, by `keyOf`. */
  readonly effects: Map<string, readonly Effect[]>
}

/** One effect of a stop, summed over all partitions that it applies to. */
interface Effect {
  readonly cause: ObjectionCause
  readonly first: number
  count: number
  /** The number of partition groups (see `groupPartitions`) with this effect. */
  groups: number
  /** The stop would have this effect even if every replica were in sync. */
  isInherent: boolean
  /** The affected partitions of `__consumer_offsets`. */
  readonly offsetsPartitions: Set<number>
  /** The brokers that the objection should name, each with its number of affected partitions. */
  readonly brokers: Map<number, number>
}

/** A stop, and what is assumed about the servers. */
export type WhatIf = Pick<StopQuestion, 'stop' | 'running' | 'held'>

/** What a stop does to partitions. */
export interface StopEffects {
  /** The partitions that lose their leader, their writes or their last copy: one objection for each cause. */
  readonly partitions: readonly Objection[]
  /** A remaining member of an ISR does not work or is suspected not to, and Kafka may elect it. */
  readonly faultyReplica: Objection | undefined
}

export const noEffects: StopEffects = { partitions: [], faultyReplica: undefined }

/** What the cluster would lose without these servers. Nothing if the partitions are not known. */
export function without(situation: Situation, whatIf: WhatIf): StopEffects {
  const { replicas } = situation.judgement
  if (replicas === undefined) return noEffects
  const { stop, running, held } = whatIf
  const survey = takeSurvey(replicas, leavingServers(situation).brokers)
  const needsRestart = [...running].some(
    (id) => survey.withOfflineReplicas.has(id) || isImpaired(situation.judgement.brokers.get(id)?.degraded),
  )
  const stopping: Stopping = { all: stop.brokers, running, held: held.brokers, needsRestart }
  const objections = effectsOf(replicas, survey, stopping).map((effect) => ({
    ...objectionOf(situation, replicas.table, effect),
    isLasting: isLasting(situation, running, effect),
  }))
  return {
    partitions: objections.some(({ cause }) => cause === 'leaderless')
      ? objections
      : [...objections, ...lastBrokers(situation, replicas.table, stopping)],
    faultyReplica: faultyPeer(replicas, running) ?? unnamedFaultyPeer(situation, running),
  }
}

/**
 * Objects to stopping the last brokers of a service with shared storage, whose partitions go offline only if no broker
 * is left to take them over.
 */
function lastBrokers(
  { judgement: { brokers } }: Situation,
  { service, layout }: PartitionTable,
  { all, running, held }: Stopping,
): readonly Objection[] {
  if (running.size === 0 || (service.replication !== 'shared' && service.disklessTopics.size === 0)) return []
  const others = [...brokers.keys()].filter((id) => !all.has(id))
  if (others.some((id) => brokers.get(id)?.canTakeOver === true && !held.has(id))) return []
  const topics = layout.topics.filter(({ name }) => isOnSharedStorage(service, name))
  const partitions = { first: topics[0]?.first ?? 0, count: topics.reduce((sum, { count }) => sum + count, 0) }
  const cause = brokers.size === 1 ? 'single_replica' : 'leaderless'
  const missing = others.filter((id) => !held.has(id))
  return partitions.count === 0 ? [] : [{ cause, partitions, missing, isLasting: others.length === 0 }]
}

/**
 * Everything that the stop of one running broker would cost now. The next steps decide by this whether to recommend a
 * restart. A broker that has a turn or an almost full disk may stop at any moment, so it is not counted on to take over partitions.
 */
export function costsOfStopping(situation: Situation, broker: number): readonly Objection[] {
  const brokers = new Set([broker])
  const stop = { ...noServers, brokers }
  const held = exceptServers(leavingServers(situation), stop)
  const { partitions, faultyReplica } = without(situation, { stop, running: brokers, held })
  return faultyReplica === undefined ? partitions : [...partitions, faultyReplica]
}

/** Whether an effect is permanent, so that waiting cannot help. undefined means: use the default for its cause. */
function isLasting({ judgement }: Situation, running: ReadonlySet<number>, effect: Effect): boolean | undefined {
  // While any reassignment runs, treat no effect as permanent, because the reassignment may add replicas or move them
  // off these brokers. This includes partitions that are not being moved yet, because tools move partitions in batches.
  const moving = judgement.moves?.partitions ?? judgement.partitions?.adding.size ?? 0
  if (moving > 0) return false
  // For a broker that is down, waiting can still help: when the broker returns, the objection `only_replica` turns into
  // `single_replica`, which the caller may accept.
  if (effect.cause === 'only_replica') return [...effect.brokers.keys()].some((id) => running.has(id))
  return effect.isInherent ? true : undefined
}

/** Whether a running broker has replicas in an offline log directory. */
export function hasOfflineReplicas(situation: Situation): boolean {
  const { replicas } = situation.judgement
  return replicas !== undefined && takeSurvey(replicas, leavingServers(situation).brokers).withOfflineReplicas.size > 0
}

/**
 * The effects of a stop on partitions. The stop of a single broker must be cheap to judge, because every scrape judges
 * it for every broker. So in that case only the partitions at risk are checked, and the result is cached.
 */
function effectsOf(cluster: Replicas, { atRisk, effects }: Survey, stopping: Stopping): readonly Effect[] {
  const [id, ...others] = stopping.all
  if (id === undefined) return []
  if (others.length > 0) {
    const isAffected = (row: number): boolean =>
      needsReplicas(cluster.table, row) && hasReplicaOn(cluster.table, row, stopping.all)
    return findEffects(cluster, stopping, groupPartitions(cluster.table, isAffected))
  }
  const key = keyOf(id, stopping)
  return effects.getOrInsertComputed(key, () => findEffects(cluster, stopping, atRisk.get(id) ?? []))
}

/**
 * The cache key for the stop of one broker. The key need not list the brokers in `held`, because `held` has only two
 * possible values: empty, or all other brokers with a turn.
 */
function keyOf(id: number, { running, held, needsRestart }: Stopping): string {
  return `${id} ${running.has(id)} ${held.size > 0} ${needsRestart}`
}

function hasReplicaOn({ replicas }: Partitions, row: number, brokers: ReadonlySet<number>): boolean {
  const end = replicas.starts[row + 1] ?? 0
  for (let i = replicas.starts[row] ?? 0; i < end; i++) if (brokers.has(replicas.values[i] ?? -1)) return true
  return false
}

/**
 * The topics whose min ISR matters when these brokers stop. Partitions with a single replica are ignored, because they
 * go offline whatever their min ISR is.
 */
export function replicatedTopicsOn(partitions: Partitions, brokers: ReadonlySet<number>): readonly Topic[] {
  return partitions.layout.topics.filter(({ first, count }) => {
    for (let row = first; row < first + count; row++) {
      if (listLength(partitions.replicas, row) > 1 && hasReplicaOn(partitions, row, brokers)) return true
    }
    return false
  })
}

/**
 * Limits the work of finding the brokers to name in an objection. When a single broker is stopped, at most this many
 * partition groups are searched for each cause.
 */
const maxSampledGroups = 500

function findEffects(cluster: Replicas, stopping: Stopping, groups: readonly PartitionGroup[]): readonly Effect[] {
  const { layout, replicas } = cluster.table
  const offsets = topicsByName(layout).get(offsetsTopic)
  const effects = new Map<ObjectionCause, Effect>()
  for (const { row, count } of groups) {
    const cause = causeAt(cluster, stopping, row)
    if (cause === undefined) continue
    const effect: Effect = effects.get(cause) ?? {
      cause,
      first: row,
      count: 0,
      groups: 0,
      isInherent: false,
      offsetsPartitions: new Set(),
      brokers: new Map(),
    }
    effects.set(cause, effect)
    effect.count += count
    effect.groups++
    effect.isInherent ||= isInherent(cluster.table, stopping, row, cause)
    if (layout.topics[layout.topicOf[row] ?? -1] === offsets) effect.offsetsPartitions.add(layout.partition[row] ?? -1)
    if (stopping.all.size === 1 && effect.groups > maxSampledGroups) continue
    const end = replicas.starts[row + 1] ?? 0
    for (let i = replicas.starts[row] ?? 0; i < end; i++) {
      const id = replicas.values[i] ?? -1
      if (shouldName(cause, cluster, stopping, row, id)) effect.brokers.set(id, (effect.brokers.get(id) ?? 0) + count)
    }
  }
  return [...effects.values()]
}

const outages: ReadonlySet<ObjectionCause | undefined> = new Set(['leaderless', 'unwritable'])

/**
 * Whether several brokers share so many replicas that they can never be down together. For a single broker, the causes
 * `single_replica` and `strict_min_isr` cover this.
 */
function isInherent(table: PartitionTable, { all }: Stopping, row: number, cause: ObjectionCause): boolean {
  return all.size > 1 && outages.has(cause) && outages.has(causeWhenInSync(table, row, [...all]))
}

/** What stopping these brokers would do to a partition if its ISR were full. */
export function causeWhenInSync(
  table: PartitionTable,
  row: number,
  brokers: readonly number[],
): ObjectionCause | undefined {
  let stopped = 0
  for (const id of brokers) if (listHas(table.replicas, row, id)) stopped++
  const inSyncLeft = Math.max(0, countedReplicas(table, row, table.adding) - stopped)
  return causeByCount(table, row, inSyncLeft, (id) => !brokers.includes(id))
}

/**
 * For these causes, the objection names the brokers that are to be stopped. For all other causes, it names the brokers
 * whose replicas are already missing.
 */
const causesNamingStoppingBrokers: ReadonlySet<ObjectionCause> = new Set([
  'only_copy',
  'only_replica',
  'only_copy_serving',
  'last_readable_copy',
  'catching_up',
])

function shouldName(cause: ObjectionCause, cluster: Replicas, stopping: Stopping, row: number, id: number): boolean {
  if (cause === 'silent_replica') return isUnresponsiveMember(cluster, stopping, row, id)
  if (!causesNamingStoppingBrokers.has(cause)) return !stopping.all.has(id) && !isReady(cluster, row, id)
  return (
    stopping.all.has(id) &&
    (cause === 'catching_up' || cause === 'last_readable_copy' || mayBeComplete(cluster, row, id))
  )
}

function objectionOf({ history }: Situation, { layout }: Partitions, effect: Effect): Objection {
  const { cause, first, count, offsetsPartitions } = effect
  const ids = [...effect.brokers].sort(([a, countA], [b, countB]) => countB - countA || a - b).map(([id]) => id)
  const partitions = { first, count }
  if (causesNamingStoppingBrokers.has(cause) || cause === 'silent_replica') return { cause, partitions, brokers: ids }
  let groups = 0
  if (history.groups !== undefined && offsetsPartitions.size > 0) {
    const groupsAt = groupsByPartition(history.groups.knownIds, topicsByName(layout).get(offsetsTopic)?.count ?? 1)
    for (const partition of offsetsPartitions) groups += groupsAt.get(partition) ?? 0
  }
  return { cause, partitions, missing: ids, groups }
}

const groupsByPartition = memoize((ids: readonly string[], count: number): ReadonlyMap<number, number> => {
  const groups = new Map<number, number>()
  for (const id of ids) {
    const partition = offsetsPartitionOf(id, count)
    groups.set(partition, (groups.get(partition) ?? 0) + 1)
  }
  return groups
})

/** What the stop does to one partition. undefined if the partition is not harmed. */
function causeAt(cluster: Replicas, stopping: Stopping, row: number): ObjectionCause | undefined {
  const { isr } = cluster.table
  let inSyncLeft = 0
  let isServed = false
  let hasUnresponsiveMember = false
  const end = isr.starts[row + 1] ?? 0
  for (let i = isr.starts[row] ?? 0; i < end; i++) {
    const id = isr.values[i] ?? -1
    if (stopping.all.has(id)) isServed ||= serves(cluster, stopping, row, id)
    else if (isReady(cluster, row, id) && !stopping.held.has(id)) inSyncLeft++
    else hasUnresponsiveMember ||= isUnresponsiveMember(cluster, stopping, row, id)
  }
  if (!isServed) return causeIfNotServed(cluster, stopping, row, inSyncLeft)
  return causeIfServed(cluster, stopping, row, inSyncLeft, hasUnresponsiveMember)
}

/** The effect on a partition for which a stopping broker is a working member of the ISR. */
function causeIfServed(
  cluster: Replicas,
  stopping: Stopping,
  row: number,
  inSyncLeft: number,
  hasUnresponsiveMember: boolean,
): ObjectionCause | undefined {
  const cause = causeByCount(cluster.table, row, inSyncLeft, (id) => !stopping.all.has(id))
  const isDeadlocked = stopping.needsRestart && lacksOnlyOfflineReplicas(cluster, stopping, row)
  if (cause === 'leaderless' && isDeadlocked) return 'only_copy_serving'
  if (cause === 'unwritable' && isDeadlocked) return 'offline_replicas'
  // Refuse to stop a leader if one of its ISR members does not respond. A controlled shutdown can hand
  // leadership to any ISR member, even to a dead broker that is still registered.
  const mayElectUnresponsive = hasUnresponsiveMember && stopping.all.has(cluster.table.leader[row] ?? noLeader)
  return cause ?? (mayElectUnresponsive ? 'silent_replica' : undefined)
}

/**
 * The effect on a partition that keeps `inSyncLeft` in-sync replicas after a stop. If the remaining replicas' brokers
 * differ in min ISR, uses the highest value, because any of those brokers may become leader.
 */
function causeByCount(
  partitions: PartitionTable,
  row: number,
  inSyncLeft: number,
  remains: (broker: number) => boolean,
): ObjectionCause | undefined {
  const { minIsr, adding } = partitions
  const factor = adding.has(row) ? countedReplicas(partitions, row, adding) : listLength(partitions.replicas, row)
  if (inSyncLeft === 0) return factor === 1 ? 'single_replica' : 'leaderless'
  if (partitions.service.replication === 'raft') return inSyncLeft < majorityOf(factor) ? 'leaderless' : undefined
  const needed = neededAfterFailover(minIsr, partitions, row, remains)
  if (needed === minIsrUnknown || needed === minIsrPending) return 'min_isr_unread'
  const isNeverWritable = neededInSync(minIsr, partitions, row) > factor
  if (inSyncLeft >= needed || isNeverWritable) return undefined
  return factor <= needed ? 'strict_min_isr' : 'unwritable'
}

/**
 * The effect of a stop on a partition if none of the stopping brokers is a working member of its ISR. The stop can
 * still do harm in two ways:
 * - A stopping broker holds the only complete copy.
 * - A stopping broker is catching up, and the partition needs that replica to reach min ISR.
 */
function causeIfNotServed(
  cluster: Replicas,
  stopping: Stopping,
  row: number,
  inSyncLeft: number,
): ObjectionCause | undefined {
  const partitions = cluster.table
  const { minIsr } = partitions
  // Kafka is about to drop a member that fetches nothing.
  const isLeaving = (id: number): boolean =>
    !stopping.held.has(id) && isReady(cluster, row, id) && isFaultyMember(cluster, row, id)
  const working = inSyncLeft - listCount(partitions.isr, row, isLeaving)
  if (inSyncLeft > 0 && working >= neededInSync(minIsr, partitions, row)) return undefined
  const stoppingReplicas = listOf(partitions.replicas, row).filter((id) => stopping.all.has(id))
  if (inSyncLeft > 0) {
    const isFetching = (id: number): boolean => stopping.running.has(id) && !listHas(partitions.offline, row, id)
    return stoppingReplicas.some(isFetching) ? 'catching_up' : undefined
  }
  // Object even if another stopped broker also has a complete copy. If this broker returns first with an empty disk, it
  // becomes leader and the other broker truncates its log.
  if (!stoppingReplicas.some((id) => mayBeComplete(cluster, row, id)))
    return areCompleteCopiesOnFailedDisks(cluster, row) ? 'last_readable_copy' : undefined
  return listLength(partitions.replicas, row) === 1 ? 'only_replica' : 'only_copy'
}

/**
 * Whether every complete copy of the partition is in a failed log directory. If those disks cannot be repaired, the
 * replicas outside the ISR have all that is left of the partition.
 */
function areCompleteCopiesOnFailedDisks(cluster: Replicas, row: number): boolean {
  const { replicas, offline } = cluster.table
  const isOnFailedDisk = (id: number): boolean =>
    listHas(offline, row, id) && (cluster.levels[id] ?? reliability.none) >= reliability.responding
  return listOf(replicas, row).every((id) => isOnFailedDisk(id) || !mayBeComplete(cluster, row, id))
}

/**
 * Whether a stopping broker serves a partition. Being in the ISR is not enough: a broker stays in the ISR of a
 * leaderless partition after it has lost its log directory or its registration.
 */
function serves(cluster: Replicas, { running }: Stopping, row: number, id: number): boolean {
  const { leader, offline } = cluster.table
  return running.has(id) && !listHas(offline, row, id) && (leader[row] !== noLeader || canTakeOver(cluster, id))
}

function canTakeOver({ levels }: Replicas, id: number): boolean {
  return levels[id] === reliability.ready
}

function isReady(cluster: Replicas, row: number, id: number): boolean {
  return levelOf(cluster, row, id) === reliability.ready
}

/** Whether a remaining member of the ISR is not known to replicate, which a session alone does not show. Kafka may still elect it. */
function isUnresponsiveMember(
  { table, levels, unknown }: Replicas,
  { all }: Stopping,
  row: number,
  id: number,
): boolean {
  const isUnresponsive = levels[id] === reliability.none || (levels[id] === reliability.alive && !unknown.has(id))
  return isUnresponsive && !all.has(id) && listHas(table.isr, row, id) && !listHas(table.offline, row, id)
}

/**
 * Whether Kafka may treat this replica as having every record: it is in the last ISR, or is an eligible leader replica
 * (KIP-966).
 */
export function mayBeComplete({ table: partitions }: Replicas, row: number, id: number): boolean {
  const { layout, memory, elr } = partitions
  const topic = layout.topics[layout.topicOf[row] ?? -1]?.name ?? ''
  const reported = elr?.partitions.get(topic)?.get(layout.partition[row] ?? -1)
  const complete = [
    ...listOf(memory.lastNonEmptyIsr, row),
    ...(reported?.eligible ?? []),
    ...(reported?.lastKnown ?? []),
  ]
  // If the ISR is empty and the eligible leader replicas are not known, any replica may be complete.
  const isKnown = complete.length > 0 && (reported !== undefined || listLength(partitions.isr, row) > 0)
  return !isKnown || complete.includes(id)
}

/**
 * Whether all missing replicas of a partition are in offline log directories of running brokers, and so cannot catch
 * up.
 */
function lacksOnlyOfflineReplicas(cluster: Replicas, stopping: Stopping, row: number): boolean {
  const { replicas, offline } = cluster.table
  if (listLength(offline, row) === 0 || stopping.all.size > 1) return false
  const isLacking = (id: number): boolean =>
    !stopping.all.has(id) && (stopping.held.has(id) || !isReady(cluster, row, id))
  const isOffline = (id: number): boolean =>
    canTakeOver(cluster, id) && !stopping.held.has(id) && listHas(offline, row, id)
  return listOf(replicas, row).filter(isLacking).every(isOffline)
}

const takeSurvey = memoize((replicas: Replicas, withTurn: ReadonlySet<number>): Survey => {
  const { table } = replicas
  const atRisk = new Map<number, PartitionGroup[]>()
  const withOfflineReplicas = new Set<number>()
  const isAtRisk = (row: number): boolean => needsReplicas(table, row) && !hasSpareReplica(replicas, withTurn, row)
  for (const group of groupPartitions(table, isAtRisk)) {
    for (const id of listOf(table.replicas, group.row)) {
      atRisk.getOrInsert(id, []).push(group)
      if (listHas(table.offline, group.row, id) && canTakeOver(replicas, id)) withOfflineReplicas.add(id)
    }
  }
  return { atRisk, withOfflineReplicas, effects: new Map() }
})

/**
 * True only if any one replica of the partition can be stopped safely. Brokers that have a turn are treated as already
 * stopped.
 */
function hasSpareReplica(replicas: Replicas, withTurn: ReadonlySet<number>, row: number): boolean {
  const { isr, offline, leader, layout, minIsr, service } = replicas.table
  const members = listLength(isr, row)
  // If brokers differ in min ISR, `byTopic` holds the highest of their values.
  const needed =
    service.replication === 'raft' ? majorityOf(members) : (minIsr.byTopic[layout.topicOf[row] ?? 0] ?? minIsrUnknown)
  if (needed <= minIsrUnknown || members <= needed) return false
  if (leader[row] === noLeader || listLength(offline, row) > 0) return false
  if (countAtLevel(replicas, row, reliability.ready) < members) return false
  let held = 0
  for (const id of withTurn) if (listHas(isr, row, id)) held++
  return members - held > needed
}
