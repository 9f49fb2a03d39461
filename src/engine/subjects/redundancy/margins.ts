/**
 * Computes the failure margins: how many more brokers may fail, in the worst case, before a partition goes offline or
 * rejects writes with acks=all. Also computes what the failure of each single broker would cost.
 */
import { listLength } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { noLeader, type Topic } from '../../../model/facts/topology.ts'
import { isUnwritable, type PartitionHealth } from '../partitions/health.ts'
import { minIsrPending, minIsrUnknown, neededAfterFailover, neededInSync } from '../partitions/min-isr.ts'
import { countedReplicas } from '../partitions/reassignments.ts'
import { needsReplicas, type PartitionTable } from '../partitions/table.ts'
import { isSmallQuorum, type QuorumVerdict, type QuorumVerdicts } from '../quorum/quorum.ts'
import {
  countAtLevel,
  eachAtLevel,
  failsAfterElection,
  hasFaults,
  isFaultyMember,
  levelOfMember,
  reliability,
  someMember,
  type Replicas,
} from './replicas.ts'

/** How many more brokers may fail. Negative: too many have failed. undefined: unknown, or there are no partitions. */
interface Margin {
  readonly all: number | undefined
  /** The same margin, but only over partitions that tolerate at least one failure when their ISR is full. */
  readonly redundant: number | undefined
}

export interface Margins {
  /** How many more brokers may fail while every partition keeps a leader. */
  readonly leader: Margin
  /** How many more brokers may fail while every partition accepts writes with acks=all. */
  readonly acksAll: Margin
  /** Whether min.insync.replicas is known for every topic. */
  readonly complete: boolean
  /** By broker id. Brokers whose failure would cost nothing are omitted. */
  readonly losses: ReadonlyMap<number, FailureImpact>
  /** The failure margin of the KRaft quorum, if any broker is also a voter. */
  readonly voters?: number
}

/** How many more partitions would become leaderless or unwritable if a broker failed now. */
export interface FailureImpact {
  readonly leaderless: number
  /** undefined: min.insync.replicas is unknown for some topic. */
  readonly unwritable: number | undefined
}

/** The redundancy of one partition. */
interface Redundancy {
  readonly row: number
  readonly leader: number
  /** The in-sync replicas that serve the partition now. They decide whether a margin is negative. */
  readonly responding: number
  /** The in-sync replicas that can be relied on to become leader. They decide how many failures are tolerated. */
  readonly ready: number
  /** The in-sync replicas needed under the current leader. undefined: min.insync.replicas is unknown. */
  readonly needed: number | undefined
  /** The highest min ISR that any possible next leader would enforce. Brokers may differ in min.insync.replicas. */
  readonly maxNeeded: number
}

/** Broker id -> number of partitions. */
type ImpactCounts = Readonly<Record<keyof FailureImpact, Map<number, number>>>

/**
 * Computes the margins. Returns undefined if the state of any ISR member is unknown. `failsOver` is false if there is
 * no working controller. The margins are then at most 0, because Kafka can neither elect leaders nor shrink an ISR.
 * The `stalled` rows have a member of the ISR that does not work, although it may not be known which.
 * `health` shows the partitions that take no writes although their ISR is large enough.
 */
export const judgeMargins = memoize(computeMargins)

function computeMargins(
  replicas: Replicas,
  failsOver: boolean,
  stalled: ReadonlySet<number>,
  health?: PartitionHealth,
): Margins | undefined {
  const { leader, minIsr } = replicas.table
  return marginsOfRows(replicas, { first: 0, count: leader.length }, minIsr.complete, failsOver, stalled, health)
}

/** The verdicts on the whole cluster that a topic's margins depend on. */
interface ClusterVerdicts {
  readonly margins: Margins | undefined
  readonly failsOver: boolean
  readonly quorums: QuorumVerdicts
  readonly health: PartitionHealth | undefined
}

/**
 * The margins of one topic, by the same rules. They are known only while those of the cluster are.
 */
export function marginsOfTopic(
  replicas: Replicas,
  topic: Topic,
  { margins: ofCluster, failsOver, health, quorums }: ClusterVerdicts,
  stalled: ReadonlySet<number>,
): Margins | undefined {
  const { minIsr, layout } = replicas.table
  const isComplete = (minIsr.byTopic[layout.topicOf[topic.first] ?? -1] ?? minIsrUnknown) > minIsrUnknown
  const margins = ofCluster && marginsOfRows(replicas, topic, isComplete, failsOver, stalled, health)
  if (margins === undefined || ofCluster?.voters === undefined) return margins
  const kraft = quorums.get('kraft')
  return limited(margins, ofCluster.voters, kraft !== undefined && isSmallQuorum(kraft))
}

/** `complete`: min.insync.replicas is known for all of these rows. */
function marginsOfRows(
  replicas: Replicas,
  { first, count }: Pick<Topic, 'first' | 'count'>,
  complete: boolean,
  failsOver: boolean,
  stalled: ReadonlySet<number>,
  health: PartitionHealth | undefined,
): Margins | undefined {
  const { table } = replicas
  const { adding } = table
  // A minimum stays Infinity if no partition counts towards it.
  const leader = { all: Infinity, redundant: Infinity }
  const acksAll = { all: Infinity, redundant: Infinity }
  const counts: ImpactCounts = { leaderless: new Map(), unwritable: new Map() }
  const countImpact = failsOver ? countImpactWithFailover : countImpactWithoutFailover
  for (let row = first; row < first + count; row++) {
    if (!needsReplicas(table, row)) continue
    if (replicas.unknown.size > 0 && hasUnknownMember(replicas, row)) return undefined
    const partition = redundancyAt(replicas, row)
    const factor = adding.size === 0 ? listLength(table.replicas, row) : countedReplicas(table, row, adding)
    lowerMargin(leader, leaderMargin(partition), factor > 1)
    const isFailing = (stalled.size > 0 && stalled.has(row)) || (health !== undefined && isUnwritable(health, row))
    if (isFailing) lowerMargin(acksAll, -1, factor > partition.maxNeeded)
    const mayElectFaulty = hasFaults(replicas) && hasFaultyMember(replicas, row)
    lowerMargin(acksAll, writeMargin(partition, mayElectFaulty), factor > partition.maxNeeded)
    if (partition.leader !== noLeader) countImpact(counts, partition, replicas)
  }
  const marginOf = (min: number): number | undefined =>
    min === Infinity ? undefined : failsOver ? min : Math.min(min, 0)
  const impactOf = (id: number): FailureImpact => ({
    leaderless: counts.leaderless.get(id) ?? 0,
    unwritable: complete ? (counts.unwritable.get(id) ?? 0) : undefined,
  })
  const brokers = new Set([...counts.leaderless.keys(), ...counts.unwritable.keys()])
  return {
    leader: { all: marginOf(leader.all), redundant: marginOf(leader.redundant) },
    acksAll: complete
      ? { all: marginOf(acksAll.all), redundant: marginOf(acksAll.redundant) }
      : { all: undefined, redundant: undefined },
    complete,
    losses: new Map([...brokers].map((id) => [id, impactOf(id)])),
  }
}

/**
 * Limits the margins to that of the KRaft quorum, if a broker is also a voter. The failure of such a broker counts
 * against the quorum, and without a quorum nothing fails over. A quorum of one or two voters never tolerates a failure,
 * so the scope `redundant` ignores such a quorum.
 */
export function limitedByVoters(
  margins: Margins,
  quorum: QuorumVerdict | undefined,
  hasCombinedNode: boolean,
): Margins {
  if (quorum?.failureMargin === undefined || !hasCombinedNode) return margins
  return withLimit(margins, quorum.failureMargin, isSmallQuorum(quorum))
}

const withLimit = memoize(limited)

function limited(margins: Margins, voters: number, isSmall: boolean): Margins {
  const lower = (margin: number | undefined) => margin && Math.min(margin, Math.max(0, voters))
  const limit = ({ all, redundant }: Margin) => ({ all: lower(all), redundant: isSmall ? redundant : lower(redundant) })
  return { ...margins, leader: limit(margins.leader), acksAll: limit(margins.acksAll), voters }
}

function hasUnknownMember(replicas: Replicas, row: number): boolean {
  return someMember(replicas, row, (id) => replicas.unknown.has(id))
}

function hasFaultyMember(replicas: Replicas, row: number): boolean {
  return someMember(replicas, row, (id) => isFaultyMember(replicas, row, id) || failsAfterElection(replicas, row, id))
}

function redundancyAt(replicas: Replicas, row: number): Redundancy {
  const { table } = replicas
  const ready = countAtLevel(replicas, row, reliability.ready)
  const needed = neededInSync(table.minIsr, table, row)
  return {
    row,
    leader: table.leader[row] ?? noLeader,
    responding: ready === listLength(table.isr, row) ? ready : countAtLevel(replicas, row, reliability.responding),
    ready,
    needed: needed === minIsrUnknown || needed === minIsrPending ? undefined : needed,
    maxNeeded: neededAfterFailover(table.minIsr, table, row),
  }
}

function lowerMargin(min: { all: number; redundant: number }, margin: number | undefined, isRedundant: boolean): void {
  if (margin === undefined) return
  min.all = Math.min(min.all, margin)
  if (isRedundant) min.redundant = Math.min(min.redundant, margin)
}

/** A partition keeps a leader as long as one replica remains that can become leader. */
function leaderMargin({ leader, responding, ready }: Redundancy): number {
  return leader === noLeader || responding === 0 ? -1 : Math.max(0, ready - 1)
}

/**
 * How many replicas may fail while the partition accepts acks=all. Assumes the worst next leader: the one with the
 * highest min ISR, or a member of the ISR that does not work.
 */
function writeMargin({ leader, responding, ready, needed, maxNeeded }: Redundancy, mayElectFaulty: boolean) {
  if (needed === undefined) return undefined
  const spare = responding < needed ? responding - needed : mayElectFaulty ? 0 : Math.max(0, ready - maxNeeded)
  return leader === noLeader ? Math.min(spare, -1) : spare
}

/**
 * For each broker, counts the partitions that its failure would leave leaderless or unwritable. This assumes a working
 * controller, so a partition is affected only if too few replicas remain that can be relied on.
 */
function countImpactWithFailover(counts: ImpactCounts, partition: Redundancy, replicas: Replicas): void {
  if (partition.ready <= Math.max(1, partition.maxNeeded)) countImpactOfMembers(counts, partition, replicas)
}

function countImpactOfMembers(
  { leaderless, unwritable }: ImpactCounts,
  { row, leader, responding, ready, needed, maxNeeded }: Redundancy,
  replicas: Replicas,
): void {
  eachAtLevel(replicas, row, reliability.responding, (id) => {
    const left = ready - Number(levelOfMember(replicas, row, id) === reliability.ready)
    if (left === 0) increment(leaderless, id)
    const isWritable = needed !== undefined && responding >= needed
    if (isWritable && left < (id === leader ? maxNeeded : needed)) increment(unwritable, id)
  })
}

/**
 * Counts the partitions that each broker's failure would affect if there is no working controller. A failed leader is
 * then not replaced, and a failed follower blocks writes because it stays in the ISR.
 */
function countImpactWithoutFailover(
  { leaderless, unwritable }: ImpactCounts,
  { row, leader, responding, needed }: Redundancy,
  replicas: Replicas,
): void {
  if ((replicas.levels[leader] ?? reliability.none) < reliability.responding) return
  increment(leaderless, leader)
  const isWritable = needed !== undefined && responding >= needed && responding >= listLength(replicas.table.isr, row)
  if (isWritable) eachAtLevel(replicas, row, reliability.responding, (id) => increment(unwritable, id))
}

function increment(counts: Map<number, number>, id: number): void {
  counts.set(id, (counts.get(id) ?? 0) + 1)
}

/** Why a partition tolerates no failure even with a full ISR. undefined if it does, or needs no replicas. */
export function fragilityAt(table: PartitionTable, row: number): 'single_replica' | 'strict_min_isr' | undefined {
  if (!needsReplicas(table, row)) return undefined
  const factor = countedReplicas(table, row, table.adding)
  if (factor === 1) return 'single_replica'
  return factor > 1 && factor <= neededAfterFailover(table.minIsr, table, row) ? 'strict_min_isr' : undefined
}
