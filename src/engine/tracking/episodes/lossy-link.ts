/** Decides whether the link to one broker seems to lose packets, from the share of its probes that were delayed. */
import type { Situation } from '../../situation.ts'
import type { EpisodeRecord } from '../../subjects/episodes/server-episodes.ts'
import type { ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'

/** The share of delayed probes, in percent, from which a link is lossy. A loss of 15 % of the packets reaches it. */
const lossyPercent = 20
/** The share changes only with responses, so it is outdated once the broker has not responded for this long. */
const maxOutageMs = 30_000

/**
 * Whether many probes of this broker are delayed, and far fewer of most other brokers that respond. Delays of all brokers
 * come from the exporter's own network. Once the broker is unstable for this reason, a smaller share is enough.
 */
export function hasLossyLink(
  { kind, id, outage }: ServerLifecycle,
  { instability }: EpisodeRecord,
  { at, view, judgement: { brokers, outOfSync } }: Situation,
): boolean {
  const { delayed, lastAddresses } = view.liveness?.value ?? {}
  if (kind !== 'broker' || delayed === undefined || at.mono - (outage?.since ?? at.mono) > maxOutageMs) return false
  const percentOf = (broker: number): number => delayed.get(lastAddresses?.get(broker) ?? '') ?? 0
  const broker = Number(id)
  const percent = percentOf(broker)
  if (instability?.isLossy === true) return percent > 0
  // Catching up and an overload can saturate the link, and each has a finding of its own.
  const isExplained = outOfSync?.has(broker) === true || brokers.get(broker)?.slowness?.hasLasted === true
  if (percent < lossyPercent || isExplained) return false
  const others = [...brokers].filter(([other, { state }]) => other !== broker && state === 'up')
  return others.filter(([other]) => percentOf(other) <= percent / 3).length > others.length / 2
}
