/**
 * Finds brokers that the controller cannot reach. A ZooKeeper-mode controller pushes metadata to each broker's
 * inter-broker address. If that address is wrong or blocked when the broker starts, the broker registers and responds,
 * but never learns of its replicas. It then has no offsets that could be stuck, so replica-progress.ts misses it.
 */
import {
  probeResponsesOf,
  respondingAddresses,
  type KnownBrokers,
  type Liveness,
} from '../../../model/facts/liveness.ts'

/** A busy controller may take this long to send its first metadata to a broker that has just registered. */
export const firstMetadataMs = 30_000

/** Broker id -> the time (`mono` ms) at which the broker began to respond with an empty list of brokers. */
export type WithoutMetadata = ReadonlyMap<number, number>

export interface MetadataInputs {
  readonly knownBrokers: KnownBrokers
  readonly liveness: Liveness | undefined
  /** Whether the other brokers list this one. */
  readonly isMember: (broker: number) => boolean
  /** Whether a controller works. Without one no broker gets metadata, so missing metadata is not the broker's fault. */
  readonly hasController: boolean
}

export function nextWithoutMetadata(before: WithoutMetadata, inputs: MetadataInputs, now: number): WithoutMetadata {
  const { knownBrokers, liveness, isMember, hasController } = inputs
  const next = new Map<number, number>()
  if (!hasController) return next
  const responses = probeResponsesOf(liveness)
  for (const [id, address] of respondingAddresses(knownBrokers, liveness)) {
    const response = responses.get(address)
    if (isMember(id) && response?.kraft === false && response.brokerIds.length === 0)
      next.set(id, before.get(id) ?? now)
  }
  return next
}
