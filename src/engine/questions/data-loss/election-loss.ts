/**
 * Predicts how many records an unclean leader election would lose. It compares the last leader's log end offset with
 * the offset at which each live replica diverges from that leader's log.
 */
import { listHas, listOf } from '../../../model/helpers/int-lists.ts'
import { noLeader } from '../../../model/facts/topology.ts'
import { hasCopiesAt } from '../../../model/facts/service.ts'
import type { Situation } from '../../situation.ts'
import { awaitedAt } from '../../subjects/partitions/partitions.ts'
import { commonEnd, slotOf } from '../../subjects/data-loss/replica-epochs.ts'
import { noEpoch, watermarkAt } from '../../subjects/data-loss/watermarks.ts'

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
  return [...(awaitedAt(partitions.memory, history.deregistrations.returning.value, row) ?? [])]
}

export interface UncleanElectionForecast {
  /** The brokers that have all records, by id. None of them is running. */
  readonly complete: readonly number[]
  /** For each partition, the loss of the replica that Kafka would elect. */
  readonly losses: readonly ElectionLoss[]
}

/**
 * Returns a function that predicts an unclean election in the given leaderless partitions (ascending rows). It leaves a
 * partition out if the loss is not known, or if Kafka is about to elect a running replica that has all records.
 */
export function uncleanElections(
  situation: Situation,
): (rows: readonly number[]) => UncleanElectionForecast | undefined {
  const { partitions, brokers } = situation.judgement
  if (partitions === undefined) return () => undefined
  const all = electionLosses(situation)
  const isAlive = (id: number, row: number): boolean =>
    brokers.get(id)?.state === 'up' && !listHas(partitions.offline, row, id)
  return (rows) => {
    const [first = 0, last = 0] = [rows[0], rows.at(-1)]
    const byRow = Map.groupBy(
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
