/**
 * Distinguishes a pause from the start of an overload. In both, a broker accepts connections and answers nothing for
 * some seconds. After a pause it responds promptly again, while an overloaded broker stays slow.
 */
import type { FailedServer } from '../../records/failovers.ts'
import type { Situation } from '../../situation.ts'

/**
 * How long after the end of a hang a broker has to become prompt, for the hang to count as a pause. Even a paused broker
 * counts as slow until it has answered three probes promptly, and this is ample time for three probes.
 */
const promptWithinMs = 10_000

/** Whether a broker is just back from an unconfirmed hang, so that its next probes show whether it was paused. */
export function isJustBackFromHang(broker: FailedServer, { at }: Situation): boolean {
  const { confirmation, lastReason, wasAlive = false, backAt = -Infinity } = broker
  return confirmation === 'probable' && lastReason === 'hung' && !wasAlive && at.wall - backAt < promptWithinMs
}

export function respondsPromptly({ id }: FailedServer, { judgement }: Situation): boolean {
  const broker = judgement.brokers.get(Number(id))
  return broker?.state === 'up' && broker.slowness === undefined
}
