/**
 * Updates the stored high watermarks and replica epochs with each new fact (the result of a poll). The data loss check
 * needs both. Also decides which OffsetForLeaderEpoch queries the source `epochs` sends next.
 */
import { addressText } from '../../../model/helpers/address.ts'
import type { DataLoss } from '../../../model/records/data-loss.ts'
import type { EpochQueries } from '../../../model/facts/epochs.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { mapRows, topicsByName, type Partitions, type Topology } from '../../../model/facts/topology.ts'
import type { FactName, View } from '../../../model/view.ts'
import type { BrokerVerdicts } from '../brokers/brokers.ts'
import { withChecked } from './data-loss.ts'
import {
  alignReplicaEpochs,
  followFetches,
  followLeaders,
  noReplicaEpochs,
  type EpochPlacement,
  type ReplicaPoll,
} from './replica-epochs.ts'
import { checkEpochEnds, dueQueries, type StoredEnds } from './truncation.ts'
import {
  alignWatermarks,
  hasTopicId,
  isChecked,
  noEpoch,
  noWatermarks,
  rolledBackRows,
  takeOffsets,
  type OffsetsPoll,
} from './watermarks.ts'

export interface EpochHistory {
  readonly clusterId: string | undefined
  readonly ends: StoredEnds
  readonly lastReplicaPoll?: ReplicaPoll | undefined
  /**
   * The queries to send. The `epochs` source polls whenever this is a new object, so the object is replaced only when
   * the queries are recomputed.
   */
  readonly queries?: EpochQueries | undefined
}

export interface EpochInputs {
  readonly arrived: FactName
  readonly view: View
  /** A topology that this process has read, never one from the state file. */
  readonly topology: Topology
  /** `mono` ms at which the topology was last requested. */
  readonly topologyAt: number
  readonly brokers: BrokerVerdicts
  /** The state of a broker, or the list of registered brokers, has changed. */
  readonly haveBrokersChanged: boolean
  readonly now: Instant
}

interface EpochUpdate {
  readonly epochHistory: EpochHistory | undefined
  readonly dataLoss: DataLoss
}

export function nextEpochHistory(before: EpochUpdate, inputs: EpochInputs): EpochUpdate {
  const { arrived, topology, now } = inputs
  const { partitions, clusterId } = topology
  const last = before.epochHistory?.clusterId === clusterId ? before.epochHistory : undefined
  const alignedEnds = last === undefined ? noEnds(partitions) : aligned(last.ends, partitions, now.mono)
  const { ends, dataLoss, lastReplicaPoll, affectsQueries } = applyFact(
    { ends: alignedEnds, dataLoss: before.dataLoss, lastReplicaPoll: last?.lastReplicaPoll, affectsQueries: false },
    inputs,
  )
  // Recompute the queries even for an unchanged topology, because a truncation check may be waiting for that topology.
  const isWaitOver = arrived === 'topology' && ends.watermarks.unchecked.size > 0
  const needsQueries = alignedEnds !== last?.ends || inputs.haveBrokersChanged || affectsQueries || isWaitOver
  if (!needsQueries) return { epochHistory: { clusterId, ends, lastReplicaPoll, queries: last.queries }, dataLoss }
  return { epochHistory: { clusterId, lastReplicaPoll, ...withNewQueries(ends, inputs) }, dataLoss }
}

interface EpochProgress {
  readonly ends: StoredEnds
  readonly dataLoss: DataLoss
  readonly lastReplicaPoll: ReplicaPoll | undefined
  /** Whether the new fact may have changed which queries are due. */
  readonly affectsQueries: boolean
}

/**
 * Applies a new fact to the stored high watermarks and epochs. A fact whose list of partitions differs from the
 * topology's is ignored, because its indexes would not match.
 */
function applyFact(
  progress: EpochProgress,
  { arrived, view, topology: { partitions }, now }: EpochInputs,
): EpochProgress {
  const { offsets, replicas, epochs } = view
  if (arrived === 'offsets' && offsets?.value.layout === partitions.layout) {
    const hasReturnedSince = (broker: number, since: number): boolean => (returnedAt(view, broker) ?? since) > since
    return applyOffsets(progress, { offsets: offsets.value, startedAt: offsets.at.mono, partitions, hasReturnedSince })
  }
  if (arrived === 'replicas' && replicas?.value.layout === partitions.layout) {
    return applyReplicaPoll(progress, { ends: replicas.value, partitions })
  }
  if (arrived === 'epochs' && epochs?.value.layout === partitions.layout && epochs.value.ends.length > 0) {
    const checked = checkEpochEnds(progress.ends, epochs.value.ends)
    const ends = { placement: partitions, watermarks: checked.watermarks, replicas: checked.replicas }
    return { ...progress, ends, dataLoss: withChecked(progress.dataLoss, checked, now.wall), affectsQueries: true }
  }
  return progress
}

function applyOffsets(progress: EpochProgress, poll: OffsetsPoll): EpochProgress {
  const valid = withoutRows(progress.ends, rolledBackRows(progress.ends.watermarks, poll))
  const ends = { ...valid, watermarks: takeOffsets(valid.watermarks, poll) }
  const affectsQueries = valid !== progress.ends || ends.watermarks.unchecked.size > 0 || hasOutdatedWatermark(ends)
  return { ...progress, ends, affectsQueries }
}

function applyReplicaPoll(progress: EpochProgress, poll: ReplicaPoll): EpochProgress {
  const { ends, lastReplicaPoll } = progress
  const isRowChecked = (row: number, epoch: number): boolean => isChecked(ends.watermarks, row, epoch)
  const replicas = lastReplicaPoll ? followFetches(ends.replicas, lastReplicaPoll, poll, isRowChecked) : ends.replicas
  return { ...progress, ends: { ...ends, replicas }, lastReplicaPoll: poll }
}

/** Records that the in-sync replicas follow the current leader epochs, and lists the queries that are needed next. */
function withNewQueries(
  before: StoredEnds,
  { topology, topologyAt, brokers }: EpochInputs,
): Pick<EpochHistory, 'ends' | 'queries'> {
  const { partitions } = topology
  const down = new Set([...brokers].filter(([, { state }]) => state === 'down').map(([id]) => id))
  const listed = new Set(topology.brokers.map(({ id }) => id))
  const isDown = (broker: number): boolean => down.has(broker)
  const isGone = (broker: number): boolean => down.has(broker) && !listed.has(broker)
  const isRowChecked = (row: number, epoch: number): boolean => isChecked(before.watermarks, row, epoch)
  const replicas = followLeaders(before.replicas, { partitions, isChecked: isRowChecked, isDown, isGone })
  const ends = { ...before, replicas }
  return { ends, queries: { layout: partitions.layout, queries: dueQueries(ends, partitions, topologyAt, isDown) } }
}

function noEnds(placement: EpochPlacement): StoredEnds {
  const watermarks = noWatermarks(placement.leader.length)
  return { placement, watermarks, replicas: noReplicaEpochs(placement.replicas.values.length) }
}

/** Carries the state over to a new topology. Deleted topics are dropped, even if a new topic has the same name. */
function aligned(ends: StoredEnds, partitions: Partitions, nowMs: number): StoredEnds {
  const last = ends.placement
  if (last === partitions) return ends
  const { layout } = partitions
  const rowsBefore = mapRows(last.layout, layout)
  const lastTopics = topicsByName(last.layout)
  const recreated: number[] = []
  rowsBefore.forEach((rowBefore, row) => {
    const hasEpochFallen = (partitions.leaderEpoch[row] ?? noEpoch) < (last.leaderEpoch[rowBefore] ?? noEpoch)
    if (hasEpochFallen && !hasTopicId(partitions, row)) rowsBefore[row] = -1
    const isNew = rowsBefore[row] === -1
    if (isNew && lastTopics.has(layout.topics[layout.topicOf[row] ?? -1]?.name ?? '')) recreated.push(row)
  })
  return {
    placement: partitions,
    watermarks: alignWatermarks(ends.watermarks, rowsBefore, recreated, nowMs),
    replicas: alignReplicaEpochs(ends.replicas, last, partitions, rowsBefore),
  }
}

function withoutRows(ends: StoredEnds, rows: readonly number[]): StoredEnds {
  if (rows.length === 0) return ends
  const { placement } = ends
  const rowsBefore = Int32Array.from(placement.leader.keys())
  for (const row of rows) rowsBefore[row] = -1
  return {
    placement,
    watermarks: alignWatermarks(ends.watermarks, rowsBefore, [], 0),
    replicas: alignReplicaEpochs(ends.replicas, placement, placement, rowsBefore),
  }
}

/**
 * Whether any stored high watermark is from an earlier epoch than its partition's current leader epoch. This can become
 * true while the topology stays the same, because a response from the former leader may arrive late.
 */
function hasOutdatedWatermark({ watermarks, placement }: StoredEnds): boolean {
  const { leader, leaderEpoch } = placement
  for (let row = 0; row < watermarks.epoch.length; row++) {
    const epoch = watermarks.epoch[row] ?? noEpoch
    if (epoch !== noEpoch && epoch < (leaderEpoch[row] ?? noEpoch) && (leader[row] ?? -1) >= 0) return true
  }
  return false
}

/** `mono` ms at which a broker last came back from being down. */
function returnedAt({ knownBrokers, liveness }: View, broker: number): number | undefined {
  const address = knownBrokers.get(broker)?.address
  const target = address && liveness?.value.targets.get(addressText(address))
  return target?.up === true ? target.returnedAt : undefined
}
