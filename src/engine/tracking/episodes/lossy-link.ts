/** Decides whether the link to one broker seems to lose packets, from the share of its probes that were delayed. */
import type { Situation } from '../../situation.ts'
import type { ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'

/** The share of delayed probes, in percent, from which a link is lossy. A loss of 15 % of the packets reaches it. */
const lossyPercent = 25

/**
 * Whether many probes of this broker are delayed, and those of most other brokers are not. Delays of all brokers come
 * from the exporter's own network or CPU. `wasLossy` is the previous verdict, which holds for as long as the broker is
 * listed in `Liveness.delayed`.
 */
export function hasLossyLink({ kind, id }: ServerLifecycle, wasLossy: boolean, situation: Situation): boolean {
  const { delayed, lastAddresses } = situation.view.liveness?.value ?? {}
  if (kind !== 'broker' || delayed === undefined) return false
  const { brokers, outOfSync } = situation.judgement
  const percentOf = (broker: number): number => delayed.get(lastAddresses?.get(broker) ?? '') ?? 0
  const broker = Number(id)
  const others = [...brokers.keys()].filter((other) => other !== broker)
  if (others.filter((other) => percentOf(other) === 0).length <= others.length / 2) return false
  if (wasLossy) return percentOf(broker) > 0
  // Catching up and an overload delay probes too, and each has a finding of its own.
  const isExplained = outOfSync?.has(broker) === true || brokers.get(broker)?.slowness?.hasLasted === true
  return percentOf(broker) >= lossyPercent && !isExplained
}
