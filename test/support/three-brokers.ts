/** A test store that watches a healthy cluster of three brokers with one partition, in either metadata mode. */
import type { Liveness } from '../../src/model/facts/liveness.ts'
import { liveness, topology, up } from '../../testbed/scenes/facts.ts'
import { TestStore } from '../../testbed/scenes/state.ts'

export type MetadataMode = 'zookeeper' | 'kraft'

export const onePartition = topology({ topics: { t: [{ leader: 1, replicas: [1, 2, 3] }] } })

export function allBrokersUp(mode: MetadataMode): Liveness {
  const live = up({ kraft: mode === 'kraft' })
  return liveness({ 1: live, 2: live, 3: live })
}

export function threeBrokers(mode: MetadataMode): TestStore {
  return new TestStore().receives('topology', onePartition).receives('liveness', allBrokersUp(mode))
}
