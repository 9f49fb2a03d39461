/**
 * The affected partitions for the overview: one entry for each topic and fault, the worst first, with their replicas.
 * Only the listed entries are examined partition by partition.
 */
import { ranges } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import {
  countUnwritable,
  isFromFirstReading,
  partitionFaults,
  replicasOf,
  totalsByFault,
  unwritableCauses,
  type PartitionFault,
  type PartitionFaults,
  type FaultTotal,
  type Replica,
  type TopicFault,
  type UnwritableCause,
  type UnwritableShare,
} from '../../engine/questions/partitions/affected.ts'
import { isMetadataCurrent } from '../../engine/questions/partitions/counts.ts'
import { countClientPartitions } from '../../engine/questions/partitions/extent.ts'
import type { PartitionHealth } from '../../engine/subjects/partitions/health.ts'
import { electionText } from './election-loss.ts'
import { clientEffectOf } from './partitions.ts'

export type { PartitionFault, Replica, UnwritableCause }

export interface AffectedPartitions {
  readonly listed: readonly AffectedTopic[]
  /** What `listed` leaves out, by fault. */
  readonly omitted: readonly FaultTotal[]
  /** The partitions that take no writes with acks=all, for whatever reason. undefined: unknown. */
  readonly unwritable: number | undefined
  /** Adds up to `unwritable`. The worst cause comes first, and each partition counts once. */
  readonly unwritableBy: readonly UnwritableShare[]
  /** The part of `unwritable` that belongs to internal topics. */
  readonly unwritableInternal: number
  /** All partitions but the canary's. undefined: unknown. */
  readonly whole: number | undefined
  /** False while Kafka's ISRs do not follow the state of the brokers. */
  readonly isMetadataCurrent: boolean | undefined
}

export interface AffectedTopic {
  readonly topic: string
  readonly isInternal: boolean
  readonly fault: PartitionFault
  /** What the outage of an internal topic means for clients. */
  readonly effect: string | undefined
  /** Partition numbers, such as `0-3, 7`. */
  readonly partitions: string
  readonly count: number
  readonly of: number
  /** Unix ms. Not tracked for under-replicated partitions. */
  readonly since: number | undefined
  /** The fault was already there when the exporter started. */
  readonly mayBeOlder: boolean
  readonly placements: readonly ReplicaLayout[]
  /** The placements do not cover all partitions, and are only examples. */
  readonly hasMorePlacements: boolean
  readonly electionLoss: string | undefined
}

/** Partitions whose replicas are on the same brokers and in the same states. */
export interface ReplicaLayout {
  readonly partitions: string
  readonly first: number
  readonly count: number
  readonly replicas: readonly Replica[]
}

const maxListed = 20
const maxPlacements = 2
const maxRanges = 3
/**
 * How many of a topic's affected partitions are searched for placements. Placements are only examples, so a topic with
 * thousands of affected partitions is not searched to its end.
 */
const maxRowsForPlacements = 100

export function affectedPartitions(state: State): AffectedPartitions {
  const { health } = state.judgement
  const found = partitionFaults(state)
  const cluster = { whole: countClientPartitions(state), isMetadataCurrent: isMetadataCurrent(state) }
  if (health === undefined || found === undefined)
    return { listed: [], omitted: [], unwritable: undefined, unwritableBy: [], unwritableInternal: 0, ...cluster }
  const context = { state, health, faultAt: found.faultAt, lossOf: electionText(state) }
  return {
    listed: found.entries.slice(0, maxListed).map((entry) => describe(entry, context)),
    omitted: totalsByFault(found.entries.slice(maxListed)),
    unwritable: countUnwritable(state),
    unwritableBy: unwritableCauses(state),
    unwritableInternal: found.entries
      .filter(({ topic, fault }) => topic.internal && fault !== 'under_replicated')
      .reduce((sum, { count }) => sum + count, 0),
    ...cluster,
  }
}

interface Context extends Pick<PartitionFaults, 'faultAt'> {
  readonly state: State
  readonly health: PartitionHealth
  readonly lossOf: ReturnType<typeof electionText>
}

function describe({ topic, fault, count }: TopicFault, { state, health, faultAt, lossOf }: Context): AffectedTopic {
  const rows: number[] = []
  for (let row = topic.first; row < topic.first + topic.count; row++) if (faultAt(row) === fault) rows.push(row)
  const numbersOf = (some: readonly number[]): string =>
    ranges(
      some.map((row) => health.layout.partition[row] ?? 0),
      maxRanges,
    )
  const placements = placementsOf(state, rows)
  const times = fault === 'stalled' ? health.unwritableSince : health.unusableSince
  const earliest = rows.reduce((first, row) => Math.min(first, times[row] ?? first), Number.MAX_SAFE_INTEGER)
  return {
    topic: topic.name,
    isInternal: topic.internal,
    fault,
    effect: fault === 'stalled' || fault === 'under_replicated' ? undefined : clientEffectOf(state, topic.name),
    partitions: numbersOf(rows),
    count,
    of: topic.count,
    since: fault === 'under_replicated' ? undefined : earliest,
    mayBeOlder: isFromFirstReading(state, earliest),
    placements: placements.map(({ rows: same, replicas }) => ({
      partitions: numbersOf(same),
      first: health.layout.partition[same[0] ?? -1] ?? 0,
      count: same.length,
      replicas,
    })),
    hasMorePlacements: placements.reduce((sum, placement) => sum + placement.rows.length, 0) < rows.length,
    electionLoss: fault === 'leaderless' ? lossOf(rows) : undefined,
  }
}

interface PlacedRows {
  readonly rows: number[]
  readonly replicas: readonly Replica[]
}

/**
 * Groups the partitions by the placement of their replicas. Stops at the first partition that would exceed
 * `maxPlacements`.
 */
function placementsOf(state: State, rows: readonly number[]): readonly PlacedRows[] {
  const placements = new Map<string, PlacedRows>()
  for (const row of rows.slice(0, maxRowsForPlacements)) {
    const replicas = replicasOf(state, row)
    const key = JSON.stringify(replicas)
    if (!placements.has(key) && placements.size === maxPlacements) break
    placements.getOrInsert(key, { rows: [], replicas }).rows.push(row)
  }
  return [...placements.values()]
}
