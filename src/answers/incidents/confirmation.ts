/**
 * A doubt: brokers are unreachable, and their impact is counted with reservation. The engine judges each loss
 * (engine/tracking/failovers/confirmation.ts). This file finds the losses that belong to a doubt, and sums up their verdicts.
 */
import type { Confirmation as OfLoss } from '../../engine/records/failovers.ts'
import { isOnlySilent } from '../../engine/tracking/failovers/confirmation.ts'
import { wasStillNeeded } from '../../engine/tracking/failovers/departure.ts'
import type { Loss } from './record.ts'
import { simultaneousWithinMs } from './story.ts'

/** Brokers have been unreachable since `from`, and nothing has confirmed a failure yet. */
export interface Doubt {
  readonly from: number
  /** These two are saved only so that releases before 1.7.0 can read the state file. */
  readonly underReplicated: number
  readonly wasAlive: boolean
}

/**
 * - `confirmed`, `refuted`: the doubt is over.
 * - `probable`, `improbable`: the doubt lasts, and the impact is shown only if it is probable.
 */
export type Confirmation = Exclude<OfLoss, 'unwitnessed' | 'one_sided'>

/** Without a responding broker there is no metadata either, so the impact is not known. */
const ofDoubt = (verdict: OfLoss): Confirmation =>
  verdict === 'unwitnessed' ? 'improbable' : verdict === 'one_sided' ? 'probable' : verdict

/**
 * Whether a loss is separate from the doubt that began at `from`. Broker 1 times out from 0 s on, and broker 2 crashes
 * at 10 s. The crash does not confirm that broker 1 failed, and it still counts if broker 1 proves to have worked.
 */
export function isOwnFailure(loss: Loss, from: number, losses: readonly Loss[]): boolean {
  return !isOnlySilent(loss) && beganWithSilence(from, losses)
}

function beganWithSilence(from: number, losses: readonly Loss[]): boolean {
  const first = losses.filter(({ kind, lostAt }) => kind === 'broker' && Math.abs(lostAt - from) < simultaneousWithinMs)
  return first.length > 0 && first.every(isOnlySilent)
}

/** The broker losses since the doubt began, without those for which `isOwnFailure` holds. */
function brokersOf({ from }: Doubt, losses: readonly Loss[]): readonly Loss[] {
  const since = losses.filter(({ kind, lostAt }) => kind === 'broker' && lostAt >= from)
  return beganWithSilence(from, losses) ? since.filter(isOnlySilent) : since
}

export function doubtedBrokers(doubt: Doubt, losses: readonly Loss[]): ReadonlySet<number> {
  return new Set(brokersOf(doubt, losses).map(({ id }) => Number(id)))
}

export function confirmationOf(doubt: Doubt, losses: readonly Loss[]): Confirmation {
  const brokers = brokersOf(doubt, losses)
  // A broker that shuts down cleanly was running until then, although the exporter could not reach it.
  if (brokers.every((loss) => loss.cause === 'clean_stop' && wasStillNeeded(loss))) return 'refuted'
  const verdicts = brokers.map(({ confirmation = 'probable' }) => ofDoubt(confirmation))
  return (['confirmed', 'probable', 'improbable'] as const).find((verdict) => verdicts.includes(verdict)) ?? 'refuted'
}
