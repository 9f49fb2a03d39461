/**
 * Decides which brokers to start first, and which must not be started yet. A partition keeps its records only if a
 * member of its last ISR becomes leader again, with its disk intact. Where unclean elections are allowed, the first
 * replica to start becomes leader, whether it was in sync or not.
 */
import { listOf } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { noLeader, type Elr } from '../../../model/facts/topology.ts'
import type { StoredIsrs } from '../../../model/facts/znodes.ts'
import type { BrokerVerdicts } from '../../subjects/brokers/brokers.ts'
import { awaitedAt } from '../../subjects/partitions/partitions.ts'
import { needsReplicas, type PartitionTable } from '../../subjects/partitions/table.ts'
import type { Situation } from '../../situation.ts'

type JudgedFacts = Pick<Situation, 'at' | 'view' | 'history' | 'judgement'>

/** The ISRs stored in ZooKeeper, used only while no broker answers. They are outdated after a migration to KRaft. */
export function storedIsrs({ view, history, judgement }: JudgedFacts): StoredIsrs | undefined {
  const isUsable = judgement.reachable === false && history.mode !== 'kraft' && !view.hasKraftTakenOver
  return isUsable ? view.znodes?.value.isrs : undefined
}

/** Describes the ISRs from which the start order is derived, if they are not current. */
export interface OutdatedIsrs {
  /** When the exporter read them, in Unix ms. */
  readonly asOf: number
  /** The topics that lose records if the ISRs have changed since. undefined: their configs are not known. */
  readonly uncleanTopics: readonly string[] | undefined
  /** Why the current ISRs cannot be read from ZooKeeper. undefined in KRaft mode, or if the cause is not known. */
  readonly zookeeper: 'lost' | 'not_watched' | undefined
}

/** undefined if the ISRs are current, or if no ISRs are known. */
export function outdatedIsrs(situation: Situation): OutdatedIsrs | undefined {
  const asOf = isrsAsOf(situation)
  if (asOf === undefined) return undefined
  const { view, history, judgement } = situation
  const unclean = [...surveyOf(situation).uncleanTopics]
  // The topic configs may be unknown, because state files of older releases do not contain them.
  const areConfigsKnown =
    unclean.length + history.uncleanTopics.value.size > 0 ||
    judgement.partitions?.minIsr.complete === true ||
    storedIsrs(situation) !== undefined
  const isWatched = view.zookeeper !== undefined || view.znodes !== undefined
  const zookeeper = history.quorums.lost.has('zookeeper') ? 'lost' : isWatched ? undefined : 'not_watched'
  return {
    asOf,
    uncleanTopics: areConfigsKnown ? unclean : undefined,
    zookeeper: history.mode === 'kraft' ? undefined : zookeeper,
  }
}

function isrsAsOf(situation: JudgedFacts): number | undefined {
  const { at, view, history, judgement } = situation
  const stored = storedIsrs(situation)
  if (stored?.isComplete === true) return stored.isFinal ? undefined : stored.readAt
  if (history.partitions === undefined) return stored?.readAt
  if (judgement.reachable === true && view.topology !== undefined) return undefined
  // After an exporter restart, use the last time that any broker answered, which the state file preserves. A broker
  // that has responded since then says nothing about the age of the saved ISRs.
  const answers = [...history.sessions.responses].flatMap(([id, { answeredAt }]) =>
    judgement.brokers.get(id)?.state === 'up' ? [] : answeredAt,
  )
  const readAt = history.topologyAt?.last ?? Math.max(...answers)
  return Number.isFinite(readAt) ? at.wall - at.mono + readAt : undefined
}

/**
 * Topics that risk an unclean election: they have partitions with no running replica, so the first replica to start
 * becomes leader. One entry covers the partitions that have the same in-sync brokers and the same out-of-sync brokers.
 */
export interface UncleanRisk {
  readonly inSync: readonly number[]
  readonly outOfSync: readonly number[]
  readonly topics: ReadonlySet<string>
}

interface Survey {
  /**
   * Brokers whose disks must be kept. Each belongs to an ISR whose members are all down, so it may have the last copy.
   */
  readonly lastCopies: ReadonlySet<number>
  /** For each broker, the number of replicated partitions for which it is in sync. */
  readonly inSyncCounts: ReadonlyMap<number, number>
  /** Brokers that are out of sync for at least one partition. */
  readonly behind: ReadonlySet<number>
  readonly risks: readonly UncleanRisk[]
  /** Replicated topics that allow unclean elections. */
  readonly uncleanTopics: ReadonlySet<string>
}

export function surveyOf(situation: Situation): Survey {
  const { history, judgement } = situation
  const running = new Set([...judgement.brokers].flatMap(([id, { presence }]) => (presence === 'running' ? [id] : [])))
  const stored = storedIsrs(situation)
  const [unclean, returning] = [history.uncleanTopics.value, history.deregistrations.returning.value]
  return takeSurvey(
    history.brokerStates,
    judgement.partitions,
    returning,
    unclean,
    stored?.topics,
    stored?.isComplete,
    running,
  )
}

/** Scans all partitions, and during an outage every scrape needs the result. `_states` only gives the memo its lifetime. */
const takeSurvey = memoize(
  (
    _states: BrokerVerdicts,
    table: PartitionTable | undefined,
    returning: Elr | undefined,
    unclean: ReadonlySet<string>,
    stored: StoredIsrs['topics'] | undefined,
    isStoredComplete: boolean | undefined,
    running: ReadonlySet<number>,
  ): Survey =>
    summarize(partitionsOf(isStoredComplete === true ? undefined : table, returning, unclean, stored), running),
)

type Ids = readonly number[] | Int32Array

interface Partition {
  readonly topic: string
  readonly allowsUnclean: boolean
  readonly replicas: Ids
  /** The replicas that have every acknowledged record. */
  readonly inSync: Ids
  readonly offline: Ids
}

/** All partitions with their last ISRs: from ZooKeeper where available, otherwise from the brokers' last metadata. */
function* partitionsOf(
  partitions: PartitionTable | undefined,
  returning: Elr | undefined,
  unclean: ReadonlySet<string>,
  stored: StoredIsrs['topics'] | undefined,
): Generator<Partition> {
  for (const [topic, { partitions: states, uncleanElection }] of stored ?? []) {
    const allowsUnclean = uncleanElection ?? unclean.has(topic)
    for (const { replicas, isr } of states) yield { topic, allowsUnclean, replicas, inSync: isr, offline: [] }
  }
  if (partitions === undefined) return
  const { memory } = partitions
  for (const { name: topic, first, count } of partitions.layout.topics) {
    if (stored?.has(topic) === true || !needsReplicas(partitions, first)) continue
    for (let row = first; row < first + count; row++) {
      const isLeaderless = partitions.leader[row] === noLeader
      const awaited = isLeaderless ? awaitedAt(memory, returning, row) : undefined
      yield {
        topic,
        allowsUnclean: unclean.has(topic),
        replicas: listOf(partitions.replicas, row),
        inSync: awaited ?? listOf(memory.lastNonEmptyIsr, row),
        offline: listOf(partitions.offline, row),
      }
    }
  }
}

function summarize(partitions: Iterable<Partition>, running: ReadonlySet<number>): Survey {
  const lastCopies = new Set<number>()
  const inSyncCounts = new Map<number, number>()
  const behind = new Set<number>()
  const risks = new Map<string, UncleanRisk & { readonly topics: Set<string> }>()
  const uncleanTopics = new Set<string>()
  for (const { topic, allowsUnclean, replicas, inSync, offline } of partitions) {
    const serves = (id: number): boolean => running.has(id) && !offline.includes(id)
    if (!inSync.some(serves)) for (const id of inSync) lastCopies.add(id)
    if (replicas.length < 2) continue
    for (const id of replicas) {
      if (inSync.includes(id)) inSyncCounts.set(id, (inSyncCounts.get(id) ?? 0) + 1)
      else behind.add(id)
    }
    if (!allowsUnclean) continue
    uncleanTopics.add(topic)
    // Skip a partition that has a running replica. That replica is the leader or is about to be elected, so the start
    // order makes no difference.
    if (inSync.length === 0 || replicas.some(serves)) continue
    const outOfSync = ascending([...replicas].filter((id) => !inSync.includes(id)))
    if (outOfSync.length === 0) continue
    const key = `${ascending(inSync).join()} ${outOfSync.join()}`
    risks
      .getOrInsertComputed(key, () => ({ inSync: ascending(inSync), outOfSync, topics: new Set<string>() }))
      .topics.add(topic)
  }
  return { lastCopies, inSyncCounts, behind, risks: [...risks.values()], uncleanTopics }
}

function ascending(ids: Iterable<number>): readonly number[] {
  return [...new Set(ids)].sort((a, b) => a - b)
}

/** The start order that avoids unclean elections. */
export interface StartOrder {
  /** Brokers that must not start yet, because they would become leaders without the newest records. */
  readonly held: readonly number[]
  /** Brokers that have the newest records and are safe to start. Empty if every order loses records. */
  readonly first: readonly number[]
  readonly topics: readonly string[]
}

/** The start order that avoids unclean elections. undefined if no partition is known to risk one. */
export function startOrderOf(situation: Situation): StartOrder | undefined {
  const { risks } = surveyOf(situation)
  if (risks.length === 0) return undefined
  const held = ascending(risks.flatMap(({ outOfSync }) => outOfSync))
  const first = ascending(risks.flatMap(({ inSync }) => inSync)).filter((id) => !held.includes(id))
  return { held, first, topics: [...new Set(risks.flatMap(({ topics }) => [...topics]))] }
}

/** If one broker kept responding this much longer than another, it may have records that the other broker lacks. */
const outlivedMs = 5_000

/**
 * The brokers to start first in a total outage. Takes the brokers that were in sync for all their partitions, and picks
 * those that responded last. Empty if any broker may start first.
 * Single-replica partitions are ignored, because the start order makes no difference to them.
 */
export function firstToStart(situation: Situation, all: readonly number[]): readonly number[] {
  const complete = inSyncEverywhere(surveyOf(situation))
  const first = lastToAnswer(situation, complete.length === 0 ? all : complete)
  return all.every((id) => first.includes(id)) ? [] : first
}

function lastToAnswer({ history }: JudgedFacts, ids: readonly number[]): readonly number[] {
  const answers = ids.flatMap((id) => {
    const answeredAt = history.sessions.responses.get(id)?.answeredAt
    return answeredAt !== undefined && Number.isFinite(answeredAt) ? [{ id, answeredAt }] : []
  })
  if (answers.length === 0) return ids
  const last = Math.max(...answers.map(({ answeredAt }) => answeredAt))
  return answers.filter(({ answeredAt }) => answeredAt >= last - outlivedMs).map(({ id }) => id)
}

/**
 * The brokers that were in the ISR of all their partitions. If no broker was, returns the broker that was in the most
 * ISRs. If every broker was, returns an empty list, because no broker is a better choice than another.
 */
function inSyncEverywhere({ inSyncCounts, behind }: Survey): readonly number[] {
  if (behind.size === 0) return []
  const complete = ascending(inSyncCounts.keys()).filter((id) => !behind.has(id))
  if (complete.length > 0) return complete
  const [best] = [...inSyncCounts].sort(([, a], [, b]) => b - a)
  return best === undefined ? [] : [best[0]]
}
