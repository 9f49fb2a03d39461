/** The response time of each broker, as its probes have measured it. */
import { respondingAddresses } from '../../../model/facts/liveness.ts'
import type { Situation } from '../../situation.ts'

/** Broker id -> the longest of its last three probes, in ms. A broker that is not up is left out. */
export function responseTimes({ view, judgement }: Situation): ReadonlyMap<number, number> {
  const byAddress = view.liveness?.value.responseTimes
  const times = new Map<number, number>()
  for (const [id, address] of respondingAddresses(view.knownBrokers, view.liveness?.value)) {
    const ms = byAddress?.get(address)
    if (ms !== undefined && judgement.brokers.get(id)?.state === 'up') times.set(id, ms)
  }
  return times
}

/** The longest response time of any probed address, including the bootstrap servers, in ms. */
export function longestResponseMs({ view }: Situation): number {
  return Math.max(0, ...(view.liveness?.value.responseTimes?.values() ?? []))
}
