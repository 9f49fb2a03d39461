/**
 * Selects the stalled partitions that need a problem of their own. An offline partition, a broker that is down or too few
 * in-sync replicas stall writes too, but other problems already report those.
 */
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Stalls } from './stalls.ts'
import { writeStates, type PartitionHealth } from './health.ts'
import { isCanary, type PartitionTable } from './table.ts'
import type { CanaryVerdict } from '../canary/canary.ts'

export interface StallVerdicts {
  readonly stalls: Stalls | undefined
  readonly health: PartitionHealth | undefined
  readonly canary: CanaryVerdict | undefined
  readonly partitions: PartitionTable | undefined
}

/**
 * The rows of the stalled partitions whose leader and in-sync followers all respond, and that meet their min ISR. A
 * stall of the canary's topic is reported as a failure of the canary instead.
 */
export function unexplainedStalls({ stalls, health, canary, partitions }: StallVerdicts): ReadonlySet<number> {
  if (stalls === undefined || health === undefined || partitions?.layout !== stalls.layout) return noRows
  return findUnexplainedStalls(stalls, health, partitions, (canary?.failing.size ?? 0) > 0)
}

const noRows: ReadonlySet<number> = new Set()

/**
 * Memoized, because there may be tens of thousands of stalled partitions. `Stalls` keeps its identity while they stay
 * the same.
 */
const findUnexplainedStalls = memoize(
  (stalls: Stalls, { writes }: PartitionHealth, table: PartitionTable, isCanaryFailing: boolean): ReadonlySet<number> =>
    new Set(
      stalls.rows.filter((row) => writes[row] === writeStates.stalled && !(isCanaryFailing && isCanary(table, row))),
    ),
)
