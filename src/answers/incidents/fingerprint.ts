/** Condenses the leaders, ISRs and exits into one number, so that a change shows even across a restart of the exporter. */
import { memoize } from '../../model/helpers/memoize.ts'
import type { Partitions } from '../../model/facts/topology.ts'
import type { ServerFailure } from './record.ts'

/** The multiplier of Fibonacci hashing. */
const multiplier = 0x9e3779b1

function mix(hash: number, value = 0): number {
  const product = Math.imul(hash + value + 1, multiplier)
  return product ^ (product >>> 15)
}

/**
 * Hashes the leaders, leader epochs and ISRs. The hash is a sum, so that the order of the topics and of an ISR does not
 * change it.
 */
const hashOf = memoize(
  (leaders: Partitions['leader'], epochs: Partitions['leaderEpoch'], { starts, values }: Partitions['isr']) => {
    let sum = 0
    for (let row = 0; row < leaders.length; row++) {
      const leadership = mix(mix(0, leaders[row]), epochs[row])
      for (let i = starts[row] ?? 0; i < (starts[row + 1] ?? 0); i++) sum += mix(leadership, values[i])
      sum = (sum + leadership) | 0
    }
    return sum
  },
)

export function fingerprintOf({ leader, leaderEpoch, isr }: Partitions, failures: readonly ServerFailure[]): number {
  return mix(hashOf(leader, leaderEpoch, isr), failures.filter(({ hasEnded }) => hasEnded).length)
}
