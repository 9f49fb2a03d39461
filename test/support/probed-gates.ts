import { onTestFinished } from 'vitest'
import { Gates } from '../../src/collect/kafka/gate/gates.ts'
import type { FailureReason } from '../../src/model/helpers/result.ts'
import type { Clock } from '../../src/model/time/instant.ts'
import type { FakeBroker } from '../../testbed/fake-kafka/broker.ts'

/** Gates for a source that runs without the source `liveness`, as they are after a probe of each broker. */
export function probedGates(brokers: readonly FakeBroker[], clock: Clock): Gates {
  const gates = new Gates({ clock, isUnlisted: () => true })
  for (const broker of brokers) probe(gates, broker, '127.0.0.1')
  onTestFinished(() => gates.close())
  return gates
}

/** A probe fails while the broker is not registered, and the next one succeeds on a new connection. */
export function returnAfter(reason: FailureReason, gates: Gates, broker: FakeBroker, peer = '127.0.0.1'): void {
  gates.of(broker.address).probeFailed({ reason, detail: '' })
  probe(gates, broker, peer)
}

function probe(gates: Gates, broker: FakeBroker, peer: string): void {
  const versions = new Map(Object.entries(broker.versions).map(([key, [min, max]]) => [Number(key), { min, max }]))
  gates.of(broker.address).probeAnswered({ peer, versions })
}
