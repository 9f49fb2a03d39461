/** Recognizes a canary failure that the metadata may have overtaken. */
import type { Situation } from '../../situation.ts'
import type { CanaryFailure } from '../../subjects/canary/canary.ts'

/** A canary's last result can be this much older than the metadata. */
const canaryRetryMs = 4_000

/** A leader that rejects writes for lack of followers works, and the metadata can show their return before the canary does. */
export function mayPredateIsrChange({ at, history }: Situation, { cause }: CanaryFailure): boolean {
  return cause === 'under_min_isr' && at.mono - history.changedAt.topology < canaryRetryMs
}
