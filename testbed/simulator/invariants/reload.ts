/** Invariant 7: a reload takes effect. The other invariants apply to the new settings as they do after a start. */
import type { Moment, Objection } from './invariant.ts'

export function* reloadTakesEffect({ truth, outputs }: Moment): Iterable<Objection> {
  const { canary, summary } = outputs.status
  if (canary !== undefined && !truth.cluster.isCanaryWriting) yield ['the canary is shown while it is off', summary]
}
