/** Decides which faults of a partition hold up its consumers. */
import { isUnwritable, writeStates, type PartitionHealth } from '../partitions/health.ts'

/**
 * - `offline`: no record can be read.
 * - `held_back`: the high watermark does not advance, so only the records before it can be read.
 */
export type ReadFault = 'offline' | 'held_back'

/** A partition under min ISR has no read fault: it rejects writes with acks=all, but still serves its consumers. */
export function readFaultOf(health: PartitionHealth, row: number): ReadFault | undefined {
  if (!isUnwritable(health, row) || health.writes[row] === writeStates.rejected) return undefined
  return health.writes[row] === writeStates.offline ? 'offline' : 'held_back'
}
