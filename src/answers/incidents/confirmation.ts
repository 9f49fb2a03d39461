/**
 * An incident counts the impact of unresponsive brokers provisionally, until their failure is confirmed or refuted. The
 * engine judges each broker (engine/tracking/failovers/confirmation.ts). This file finds the brokers that belong to one
 * unconfirmed failure, and combines their verdicts.
 */
import type { Confirmation } from '../../engine/records/failovers.ts'
import { isOnlyUnresponsive } from '../../engine/tracking/failovers/confirmation.ts'
import { wasStillNeeded } from '../../engine/tracking/failovers/departure.ts'
import type { ServerFailure } from './record.ts'
import { simultaneousWithinMs } from './story.ts'

/** Brokers have been unreachable since `from`, and nothing has confirmed a failure yet. */
export interface UnconfirmedFailure {
  readonly from: number
}

/** The confirmations, ordered from the strongest evidence of a real failure to the weakest. */
const byStrength: readonly Confirmation[] = ['confirmed', 'probable', 'one_sided', 'unwitnessed', 'improbable']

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

/** The broker failures since the unconfirmed failure began, without those for which `isOwnFailure` holds. */
function brokersOf({ from }: UnconfirmedFailure, failures: readonly ServerFailure[]): readonly ServerFailure[] {
  const since = failures.filter(({ kind, lostAt }) => kind === 'broker' && lostAt >= from)
  return beganWithUnresponsiveBroker(from, failures) ? since.filter(isOnlyUnresponsive) : since
}

export function unconfirmedBrokers(
  unconfirmed: UnconfirmedFailure,
  failures: readonly ServerFailure[],
): ReadonlySet<number> {
  return new Set(brokersOf(unconfirmed, failures).map(({ id }) => Number(id)))
}

export function confirmationOf(unconfirmed: UnconfirmedFailure, failures: readonly ServerFailure[]): Confirmation {
  const brokers = brokersOf(unconfirmed, failures)
  // A broker that Kafka kept using until it shut down cleanly was working, although the exporter could not reach it.
  if (brokers.every((failure) => failure.cause === 'clean_stop' && wasStillNeeded(failure))) return 'refuted'
  const verdicts = brokers.map(({ confirmation = 'probable' }) => confirmation)
  return byStrength.find((verdict) => verdicts.includes(verdict)) ?? 'refuted'
}
