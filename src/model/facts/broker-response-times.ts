/**
 * Looks up how long brokers need to respond, so that deadlines and waits can be lengthened for slow brokers. Times are
 * in ms.
 */
import type { View } from '../view.ts'
import { respondingAddresses } from './liveness.ts'
import type { SlowResponses } from './response-times.ts'

type Probed = Partial<Pick<View, 'liveness' | 'knownBrokers'>>

/** Broker id -> its response times. Prompt brokers are left out. */
export type SlowBrokerTimes = ReadonlyMap<number, SlowResponses>

const none: SlowBrokerTimes = new Map()

export function slowBrokerTimes({ liveness, knownBrokers }: Probed): SlowBrokerTimes {
  const slow = liveness?.value.slow
  if (slow === undefined || knownBrokers === undefined) return none
  const byBroker = new Map<number, SlowResponses>()
  for (const [id, address] of respondingAddresses(knownBrokers, liveness?.value)) {
    const times = slow.get(address)
    if (times !== undefined) byBroker.set(id, times)
  }
  return byBroker
}

/** The longest time that one of these brokers needs for a probe. 0 if all of them are prompt. */
export function longestProbeMs(times: SlowBrokerTimes, ids: Iterable<number>): number {
  return Math.max(0, ...Array.from(ids, (id) => times.get(id)?.probeMs ?? 0))
}

/** The longest time that any address, including a bootstrap server, needs for a probe. 0 if all are prompt. */
export function slowestProbeMs({ liveness }: Probed): number {
  return Math.max(0, ...Array.from(liveness?.value.slow?.values() ?? [], ({ probeMs = 0 }) => probeMs))
}
