/**
 * Distinguishes a pause from the start of an overload. In both, a broker accepts connections and answers nothing for
 * some seconds. After a pause it responds promptly again, while an overloaded broker stays slow.
 */
import { ownTroubleOf } from '../../questions/servers/unstable.ts'
import type { Confirmation, FailedServer } from '../../records/failovers.ts'
import type { Situation } from '../../situation.ts'

/**
 * How long after the end of a hang a broker has to become prompt, for the hang to count as a pause. Even a paused broker
 * counts as slow until it has answered three probes promptly, and this is ample time for three probes.
 */
const promptWithinMs = 10_000

/**
 * How long the verdict on a hang waits if the exporter's own packet loss is a possible cause. At the start of such a
 * loss, too few probes have been late to show it.
 */
const ownTroubleShowsWithinMs = 30_000

/** Whether a broker is back from a hang that nothing has confirmed or contradicted. */
export function isUndecidedHang({ kind, confirmation, lastReason, wasAlive, backAt }: FailedServer): boolean {
  const isUndecided = confirmation === 'probable' || confirmation === 'unwitnessed'
  return kind === 'broker' && isUndecided && lastReason === 'hung' && wasAlive !== true && backAt !== undefined
}

/** Whether a broker is just back from an undecided hang, so that its next probes show whether it was paused. */
export function isJustBackFromHang(broker: FailedServer, { at }: Situation): boolean {
  return isUndecidedHang(broker) && at.wall - (broker.backAt ?? -Infinity) < promptWithinMs
}

/** The verdict on a broker that is back from an undecided hang. undefined if the hang was no pause. */
export function verdictOnEndedHang(broker: FailedServer, situation: Situation): Confirmation | undefined {
  if (!isUndecidedHang(broker)) return undefined
  const ownTrouble = ownTroubleOf(situation, broker)
  const waitMs = ownTrouble === 'possible' ? ownTroubleShowsWithinMs : 0
  const backForMs = situation.at.wall - (broker.backAt ?? -Infinity)
  if (ownTrouble === 'likely' || backForMs >= waitMs + promptWithinMs) return undefined
  if (respondsPromptly(broker, situation)) return backForMs < waitMs ? 'probable' : 'confirmed'
  return backForMs < promptWithinMs ? 'probable' : undefined
}

/**
 * The end of the last failure, if that end had to wait for the verdict on a hang. A failover or an incident is then
 * dated to this time, because the wait is no part of the recovery.
 */
export function endBeforeVerdictOf(failures: readonly FailedServer[]): number | undefined {
  const end = Math.max(...failures.map(({ overAt = Infinity }) => overAt))
  return failures.some(({ recoveredAt }) => recoveredAt === end) ? end : undefined
}

function respondsPromptly({ id }: FailedServer, { judgement }: Situation): boolean {
  const broker = judgement.brokers.get(Number(id))
  return broker?.state === 'up' && broker.slowness === undefined
}
