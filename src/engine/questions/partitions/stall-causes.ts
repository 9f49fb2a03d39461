/**
 * Finds the causes of stalled writes that are not a faulty broker or link: a replica in an offline log directory, and a
 * replication throttle.
 */
import { listHas } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { DiskProblem } from '../../subjects/brokers/disk-problem.ts'
import { unexplainedStalls } from '../../subjects/partitions/unexplained-stalls.ts'
import { timeToReactMs } from '../brokers/failover-timing.ts'
import { logDirProblems } from '../brokers/log-dirs.ts'
import type { Situation } from '../../situation.ts'
import { replicaEndOf } from './followers.ts'
import { canaryFailures } from './stalled-writes.ts'

export interface StallCauses {
  readonly logDirs: readonly DiskProblem[]
  readonly isThrottled: boolean
  /** Writes stall, and these causes explain all of them. */
  readonly isComplete: boolean
  /** How long the oldest stall or canary failure has lasted while Kafka could react to it. */
  readonly lastedMs: number
}

export const stallCauses = memoize((situation: Situation): StallCauses => {
  const { partitions: table, degradation, stalls } = situation.judgement
  if (table === undefined) return { logDirs: [], isThrottled: false, isComplete: false, lastedMs: 0 }
  const failures = new Map(canaryFailures(situation, true))
  const ofCanary = Array.from({ length: table.canary.count }, (_, i) => table.canary.first + i)
  const rows = [
    ...unexplainedStalls(situation.judgement),
    ...ofCanary.filter((row) => failures.has(table.leader[row] ?? -1)),
  ]
  // With KRaft, a replica in a failed directory stalls writes even after the metadata shows it outside the ISR.
  // A replica that reports its log end offset is in another directory.
  const mayHold = ({ broker, state }: DiskProblem, row: number): boolean =>
    state !== 'filling' && listHas(table.replicas, row, broker) && Number.isNaN(replicaEndOf(situation, broker, row))
  const logDirs = logDirProblems(situation).filter((disk) => rows.some((row) => mayHold(disk, row)))
  const throttledRows = [...(degradation?.throttle?.inSyncRows?.values() ?? [])]
  const isThrottled = (row: number): boolean => throttledRows.some((ofFollower) => ofFollower.has(row))
  const { wall } = situation.at
  const stalledSince = stalls?.since.reduce((a, b) => Math.min(a, b), wall) ?? wall
  const failingSince = Math.min(stalledSince, ...[...failures.values()].map(({ since }) => since))
  return {
    logDirs,
    isThrottled: rows.some(isThrottled),
    isComplete: rows.length > 0 && rows.every((row) => isThrottled(row) || logDirs.some((disk) => mayHold(disk, row))),
    lastedMs: Math.min(wall - failingSince, timeToReactMs(situation)),
  }
})
