/**
 * Decides what each leaderless partition needs, apart from the return of brokers that are down: an automatic leader
 * election, a working log directory, or an election that only an operator can force.
 */
import { listHas, listLength, listOf } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { noLeader, type Elr } from '../../../model/facts/topology.ts'
import { awaitedAt } from '../../subjects/partitions/partitions.ts'
import { replicaEndOf } from '../partitions/followers.ts'
import { needsReplicas, type PartitionTable } from '../../subjects/partitions/table.ts'
import type { Situation } from '../../situation.ts'
import { hasSettled, maxControllerDelayMs } from '../brokers/log-dirs.ts'
import { awaitedReplicas } from './election-loss.ts'

/** An unclean election, which takes the first running replica of the assignment, whatever its log holds. */
export interface ForcedElection {
  readonly topic: string
  readonly partition: number
  readonly replicas: readonly number[]
  readonly elected: number
  /** The running replica that loses the fewest records. */
  readonly best: number
  /**
   * What is known of `best`. `in_sync`: it was in the last ISR, and its log has not shrunk. `longest`: no replica has a
   * longer log, which proves less, because logs can diverge. `unknown`: a log end offset is missing.
   */
  readonly evidence: 'in_sync' | 'longest' | 'unknown'
}

export interface OfflinePartitions {
  /** The running brokers that Kafka should elect. */
  readonly electable: ReadonlySet<number>
  /** The electable brokers that Kafka has had a minute to elect, and has not. */
  readonly notElected: ReadonlySet<number>
  /** The awaited brokers (whose return would give a partition a leader) that respond, but that Kafka does not list. */
  readonly unlisted: ReadonlySet<number>
  /** The awaited brokers that Kafka lists, but whose replica is offline, as a replica in a failed log directory is. */
  readonly withOfflineReplica: ReadonlySet<number>
  /** Some partition depends on its eligible leader replicas, which any change of min.insync.replicas clears. */
  readonly dependsOnElr: boolean
  /** The number of partitions with no ISR and no eligible leader replica. Kafka never elects a leader for them. */
  readonly withoutCandidate: number
  /**
   * The brokers that are down, and may have more records than the running brokers for a partition in
   * `withoutCandidate`.
   */
  readonly neededFirst: ReadonlySet<number>
  /** The unclean elections for the partitions without a candidate that need not wait for any broker. */
  readonly forced: readonly ForcedElection[]
}

export const offlinePartitions = memoize((situation: Situation): OfflinePartitions => {
  const { partitions: table, brokers, health } = situation.judgement
  const found = {
    electable: new Set<number>(),
    notElected: new Set<number>(),
    unlisted: new Set<number>(),
    withOfflineReplica: new Set<number>(),
    dependsOnElr: false,
    withoutCandidate: 0,
    neededFirst: new Set<number>(),
    forced: new Array<ForcedElection>(),
  }
  if (table === undefined || health?.leaderless === 0 || !situation.judgement.hasIsr) return found
  const responding = new Set([...brokers].flatMap(([id, { state }]) => (state === 'up' ? [id] : [])))
  const { rows, hasEmptyIsr } = survey(table, situation.history.deregistrations.returning.value, responding)
  found.dependsOnElr = hasEmptyIsr && situation.judgement.mode === 'kraft'
  for (const row of rows) {
    const isLive = (id: number): boolean => responding.has(id) && !listHas(table.offline, row, id)
    const hasNoCandidate = lacksCandidate(table, row)
    let missing: readonly number[] = []
    if (hasNoCandidate) {
      found.withoutCandidate++
      const inSync = intactIsr(situation, table, row)
      const holders = inSync.length > 0 ? inSync : [...listOf(table.replicas, row)]
      if (inSync.some(isLive) || holders.every(isLive)) found.forced.push(forcedElection(situation, table, row, isLive))
      else missing = holders.filter((id) => !isLive(id))
    } else {
      const awaited = awaitedReplicas(situation, row)
      if (!awaited.some(isLive)) missing = awaited
      for (const id of awaited.filter(isLive)) {
        found.electable.add(id)
        if (isElectionOverdue(situation, row, id)) found.notElected.add(id)
      }
    }
    for (const id of missing) {
      const broker = brokers.get(id)
      if (broker?.state === 'up') (broker.isListed === true ? found.withOfflineReplica : found.unlisted).add(id)
      else if (hasNoCandidate) found.neededFirst.add(id)
    }
  }
  return found
})

/**
 * Finds the leaderless partitions that need more than the return of a broker. Also says whether any partition that
 * Kafka can still recover has an empty ISR. Memoized, because every scrape during an outage needs the result.
 */
const survey = memoize((table: PartitionTable, returning: Elr | undefined, responding: ReadonlySet<number>) => {
  const rows: number[] = []
  let hasEmptyIsr = false
  const responds = (id: number): boolean => responding.has(id)
  table.leader.forEach((leader, row) => {
    if (leader !== noLeader || !needsReplicas(table, row)) return
    const isStuck = lacksCandidate(table, row)
    hasEmptyIsr ||= !isStuck && listLength(table.isr, row) === 0
    if (isStuck || awaitedAt(table.memory, returning, row)?.some(responds) === true) rows.push(row)
  })
  return { rows, hasEmptyIsr }
})

/**
 * Whether the partition has no ISR, no ELR and no last known leader. An election also empties the last two lists, so
 * they count only if they are from the current leader epoch.
 */
function lacksCandidate({ layout, elr, isr, leaderEpoch }: PartitionTable, row: number): boolean {
  if (listLength(isr, row) > 0) return false
  const topic = layout.topics[layout.topicOf[row] ?? -1]?.name ?? ''
  const reported = elr?.partitions.get(topic)?.get(layout.partition[row] ?? -1)
  return reported?.eligible.length === 0 && reported.lastKnown.length === 0 && reported.leaderEpoch === leaderEpoch[row]
}

function isElectionOverdue(situation: Situation, row: number, id: number): boolean {
  const { at, judgement } = situation
  const offlineMs = at.wall - (judgement.health?.since[row] ?? at.wall)
  return judgement.lostQuorums.size === 0 && hasSettled(situation, id) && offlineMs >= maxControllerDelayMs
}

/** The last ISR, without the members that have returned with less than the committed records, as on a new disk. */
function intactIsr(situation: Situation, { memory }: PartitionTable, row: number): readonly number[] {
  const committed = situation.history.leaderEnds?.committed[row] ?? Number.NaN
  return [...listOf(memory.lastNonEmptyIsr, row)].filter((id) => !(replicaEndOf(situation, id, row) < committed))
}

function forcedElection(
  situation: Situation,
  table: PartitionTable,
  row: number,
  isLive: (id: number) => boolean,
): ForcedElection {
  const { layout } = table
  const replicas = [...listOf(table.replicas, row)]
  const live = replicas.filter(isLive)
  const inSync = intactIsr(situation, table, row)
  const candidates = inSync.length > 0 ? live.filter((id) => inSync.includes(id)) : live
  const ends = candidates.map((id) => replicaEndOf(situation, id, row))
  const longest = candidates[ends.indexOf(Math.max(...ends))]
  return {
    topic: layout.topics[layout.topicOf[row] ?? -1]?.name ?? '',
    partition: layout.partition[row] ?? -1,
    replicas,
    elected: live[0] ?? noLeader,
    best: longest ?? candidates[0] ?? noLeader,
    evidence: longest === undefined ? 'unknown' : inSync.length > 0 ? 'in_sync' : 'longest',
  }
}
