/** Separates the broker failures that overlap an unconfirmed one. */
import { isOnlyUnresponsive } from '../../engine/tracking/failovers/confirmation.ts'
import type { ServerFailure } from './record.ts'
import { simultaneousWithinMs } from './story.ts'

/**
 * Whether a broker's failure is separate from the unconfirmed failure that began at `from`. It is separate if the
 * unconfirmed failure began with brokers that were only unresponsive, and more than that is known about this broker.
 * Example: broker 1 times out from 0 s on, and broker 2 crashes at 10 s. The crash does not confirm that broker 1
 * failed, and it still counts if broker 1 proves to have worked.
 */
export function isOwnFailure(failure: ServerFailure, from: number, failures: readonly ServerFailure[]): boolean {
  return !isOnlyUnresponsive(failure) && beganWithUnresponsiveBroker(from, failures)
}

function beganWithUnresponsiveBroker(from: number, failures: readonly ServerFailure[]): boolean {
  const first = failures.filter(
    ({ kind, lostAt }) => kind === 'broker' && Math.abs(lostAt - from) < simultaneousWithinMs,
  )
  return first.length > 0 && first.every(isOnlyUnresponsive)
}
