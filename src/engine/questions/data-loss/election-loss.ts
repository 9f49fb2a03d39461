/**
 * Predicts how many records an unclean leader election would lose. It compares the last leader's log end offset with
 * the offset at which each live replica diverges from that leader's log.
 */
import { groupBy } from '../../../model/helpers/group-by.ts'
import { listHas, listOf } from '../../../model/helpers/int-lists.ts'
import { noLeader } from '../../../model/facts/topology.ts'
import type { FactName, View } from '../../../model/view.ts'
import { hasCopiesAt } from '../../../model/facts/service.ts'
import type { History } from '../../history.ts'
import type { Situation } from '../../situation.ts'
import type { PartitionMemory } from '../../subjects/partitions/partition-memory.ts'
import { awaitedAt } from '../../subjects/partitions/partitions.ts'
import { commonEnd, slotOf } from '../../subjects/data-loss/replica-epochs.ts'
import { noEpoch, watermarkAt } from '../../subjects/data-loss/watermarks.ts'

/** The last offsets that each partition's leader reported, as arrays by partition. Kept after the leader fails. */
export interface LeaderEnds {
  /** The leader's log end offset, or its high watermark if only that is known. NaN: neither is known. */
  readonly end: Float64Array
  /** The high watermark. Every in-sync replica has the records below it. */
  readonly committed: Float64Array
  /** The leader epoch in which `end` was reported. */
  readonly epoch: Int32Array
}

/** `rowsBefore` gives each partition's previous index, or -1 for a new partition. undefined: nothing changed. */
export function nextLeaderEnds(
  { leaderEnds: before, partitions: last }: Pick<History, 'leaderEnds' | 'partitions'>,
  now: PartitionMemory | undefined,
  rowsBefore: Int32Array | undefined,
  view: View,
  arrived: FactName,
): LeaderEnds | undefined {
  if (now === undefined) return undefined
  const kept = before && last && rowsBefore ? keptEnds(before, last.memory, now, rowsBefore) : before
  const known = kept ?? noEnds(now)
  const hasNewOffsets = (arrived === 'offsets' || arrived === 'replicas') && view[arrived]?.value.layout === now.layout
  return hasNewOffsets ? withReportedEnds(known, now, view, arrived) : known
}

function noEnds({ layout }: PartitionMemory): LeaderEnds {
  const { length } = layout.partition
  const unknown = (): Float64Array => new Float64Array(length).fill(Number.NaN)
  return { end: unknown(), committed: unknown(), epoch: new Int32Array(length).fill(-1) }
}

/**
 * Carries the offsets over to a new topology. A leader from outside the ISR may have a shorter log than its
 * predecessor, so its offsets start out unknown.
 */
function keptEnds(
  before: LeaderEnds,
  previous: PartitionMemory,
  now: PartitionMemory,
  rowsBefore: Int32Array,
): LeaderEnds {
  const kept = noEnds(now)
  rowsBefore.forEach((rowBefore, row) => {
    if (rowBefore < 0) return
    const leader = now.lastLeader[row] ?? noLeader
    const isSame = previous.lastLeader[rowBefore] === leader
    if (!isSame && !listHas(previous.lastNonEmptyIsr, rowBefore, leader)) return
    const committed = before.committed[rowBefore] ?? Number.NaN
    kept.committed[row] = committed
    kept.end[row] = isSame ? (before.end[rowBefore] ?? Number.NaN) : committed
    kept.epoch[row] = before.epoch[rowBefore] ?? -1
  })
  return kept
}

function withReportedEnds(before: LeaderEnds, memory: PartitionMemory, view: View, arrived: FactName): LeaderEnds {
  const { leader, epoch } = memory
  const { offsets, replicas } = view
  const next = { end: before.end.slice(), committed: before.committed.slice(), epoch: before.epoch.slice() }
  const take = (row: number, offset: number): void => {
    const now = epoch[row] ?? -1
    // Keep the larger offset within one leader epoch, because the log only grows then. In a later epoch take the new
    // offset, because the log may be shorter.
    const isSameLog = now >= 0 && next.epoch[row] === now
    next.end[row] = isSameLog ? Math.max(offset, next.end[row] ?? offset) : offset
    next.epoch[row] = now
  }
  if (arrived === 'replicas') {
    for (const [id, { rows, logEndOffset: end }] of replicas?.value.byBroker ?? []) {
      rows.forEach((row, i) => leader[row] === id && !Number.isNaN(end[i]) && take(row, end[i] ?? 0))
    }
  } else if (offsets !== undefined) {
    const { latest, answeredBy, observedAt } = offsets.value
    latest.forEach((offset, row) => {
      const isNew = observedAt[row] !== undefined && observedAt[row] >= offsets.at.mono
      if (!isNew || Number.isNaN(offset) || leader[row] === noLeader || answeredBy[row] !== leader[row]) return
      next.committed[row] = offset
      take(row, offset)
    })
  }
  return next
}

export interface ElectionLoss {
  readonly row: number
  readonly broker: number
  /** A lower bound, because the leader may have appended more records after it was last polled. */
  readonly records: number
  /**
   * The timestamp (Unix ms) of the replica's newest record. All lost records are newer than this. NaN if the timestamp
   * is unknown, or if the replica's log has diverged from the leader's.
   */
  readonly newestAt: number
}

/**
 * For each replica of a leaderless partition, how many records are lost if that replica becomes leader. The lost
 * records run from the offset at which the replica diverges from the last leader to that leader's log end. A replica is
 * omitted if either offset is unknown.
 */
export function electionLosses({ view, history }: Pick<Situation, 'view' | 'history'>): readonly ElectionLoss[] {
  const partitions = view.topology?.value.partitions
  const polled = view.replicas?.value
  const { leaderEnds, epochHistory } = history
  if (partitions === undefined || leaderEnds === undefined || polled?.layout !== partitions.layout) return []
  if (epochHistory?.ends.placement !== partitions) return []
  const { watermarks, replicas } = epochHistory.ends
  const losses: ElectionLoss[] = []
  for (const [broker, { rows, logEndOffset: end, newestTimestamp }] of polled.byBroker) {
    rows.forEach((row, i) => {
      const leaderEnd = leaderEnds.end[row] ?? Number.NaN
      const logEnd = end[i] ?? Number.NaN
      if (partitions.leader[row] !== noLeader || Number.isNaN(leaderEnd) || Number.isNaN(logEnd)) return
      // Make no prediction until the last leader's log has been checked for truncation. If it was truncated, the
      // replicas' stored epochs refer to a different log.
      if (watermarks.unchecked.has(row)) return
      const { epoch, logStart } = watermarkAt(watermarks, row)
      const leaderEpoch = Math.max(epoch, leaderEnds.epoch[row] ?? noEpoch)
      const slot = slotOf(partitions, row, broker)
      // If the replica's log ends before the leader's log starts, the two logs share no records, whatever the epochs.
      const common = logEnd <= logStart ? logStart : commonEnd(replicas, slot, logEnd, leaderEpoch)
      if (common === undefined) return
      const records = Math.max(0, leaderEnd - Math.max(common, logStart))
      losses.push({ row, broker, records, newestAt: common < logEnd ? Number.NaN : (newestTimestamp[i] ?? Number.NaN) })
    })
  }
  return losses
}

/** The replicas of an offline partition that have all its committed records. */
export function awaitedReplicas({ judgement: { partitions }, history }: Situation, row: number): readonly number[] {
  if (partitions?.service.replication !== 'isr' || !hasCopiesAt(partitions.service, partitions.layout, row)) return []
  return [...(awaitedAt(partitions.memory, history.departures.returning.value, row) ?? [])]
}

export interface UncleanElection {
  /** The brokers that have all records, by id. None of them is running. */
  readonly complete: readonly number[]
  /** For each partition, the loss of the replica that Kafka would elect. */
  readonly losses: readonly ElectionLoss[]
}

/**
 * Returns a function that predicts an unclean election in the given leaderless partitions (ascending rows). It leaves a
 * partition out if the loss is not known, or if Kafka is about to elect a running replica that has all records.
 */
export function uncleanElections(situation: Situation): (rows: readonly number[]) => UncleanElection | undefined {
  const { partitions, brokers } = situation.judgement
  if (partitions === undefined) return () => undefined
  const all = electionLosses(situation)
  const isAlive = (id: number, row: number): boolean =>
    brokers.get(id)?.state === 'up' && !listHas(partitions.offline, row, id)
  return (rows) => {
    const [first = 0, last = 0] = [rows[0], rows.at(-1)]
    const byRow = groupBy(
      all.filter(({ row }) => row >= first && row <= last),
      ({ row }) => row,
    )
    const complete = new Set<number>()
    const losses = rows.flatMap((row): readonly ElectionLoss[] => {
      const awaited = awaitedReplicas(situation, row)
      // An unclean election picks the first running replica in the assignment, not the replica with the most records.
      const elected = listOf(partitions.replicas, row).find((id) => isAlive(id, row))
      const loss = byRow.get(row)?.find(({ broker }) => broker === elected)
      if (loss === undefined || awaited.length === 0 || awaited.some((id) => isAlive(id, row))) return []
      for (const id of awaited) complete.add(id)
      return [loss]
    })
    return losses.length === 0 ? undefined : { complete: [...complete].sort((a, b) => a - b), losses }
  }
}
