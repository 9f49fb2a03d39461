/**
 * Finds the brokers whose advertised address leads to another Kafka server. The exporter may still reach such a broker
 * as a bootstrap server, but a client sends its requests only to the advertised address.
 */
import { advertisersOf, probeResponsesOf, type KnownBrokers, type Liveness } from './liveness.ts'
import { hasRealIsr, type Service } from './service.ts'

/** Broker id -> its advertised address, for each broker whose address leads to another server. */
export function misroutedBrokers(
  knownBrokers: KnownBrokers,
  liveness: Liveness | undefined,
  service: Service,
): ReadonlyMap<number, string> {
  const misrouted = new Map<number, string>()
  // Report nothing for a managed or Kafka-compatible service, because its gateway may pass each request on to the right
  // broker.
  if (liveness === undefined || service.isManaged || service.isStateless || !hasRealIsr(service)) return misrouted
  const advertisers = advertisersOf(knownBrokers)
  // Report nothing if all brokers advertise one address. It may be a proxy, or a local listener that only the exporter
  // uses.
  if (advertisers.size === 1) return misrouted
  for (const [address, ids] of advertisers) {
    for (const id of ids) {
      if (leadsElsewhere(liveness, address, id)) misrouted.set(id, address)
    }
  }
  return misrouted
}

function leadsElsewhere(liveness: Liveness, address: string, id: number): boolean {
  const target = liveness.targets.get(address)
  if (target?.up !== true) return target?.failure.found === 'kraft_controller'
  const isOtherCluster = !probeResponsesOf(liveness).has(address)
  const { brokerId = id, hidesMode } = target.view
  return isOtherCluster || (brokerId !== id && hidesMode !== true)
}
