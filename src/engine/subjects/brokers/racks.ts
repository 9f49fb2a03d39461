/** Remembers the rack of each broker, which the metadata reports only while the broker is registered. */
import type { KnownBrokers } from '../../../model/facts/liveness.ts'
import type { BrokerNode } from '../../../model/facts/topology.ts'

/** Broker id -> the rack with which the broker last registered, or undefined if it has no rack. */
export type Racks = ReadonlyMap<number, string | undefined>

/** Returns `before` itself if nothing has changed. */
export function nextRacks(before: Racks, brokers: readonly BrokerNode[], knownBrokers: KnownBrokers): Racks {
  const registered = new Map(brokers.map(({ id, rack }) => [id, rack]))
  const kept = [...before].filter(([id]) => knownBrokers.has(id) && !registered.has(id))
  const next = new Map([...kept, ...registered].sort(([a], [b]) => a - b))
  const isSame = next.size === before.size && [...next].every(([id, rack]) => before.has(id) && before.get(id) === rack)
  return isSame ? before : next
}
