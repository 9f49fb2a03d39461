/** The waits and maximum ages that are longer for a slow broker. Each must also run out. */
import { expect, it } from 'vitest'
import { topicHeldSeconds } from '../../src/engine/questions/held-values.ts'
import { blind } from '../../src/engine/tracking/faults/unknowns.ts'
import type { SlowResponses } from '../../src/model/facts/response-times.ts'
import { liveness, offsets, textOf, topology, up } from '../../testbed/scenes/facts.ts'
import { TestStore } from '../../testbed/scenes/state.ts'
import { ReplicatingCluster } from '../support/replicating-cluster.ts'

const slow: SlowResponses = { probeMs: 2_000 }

function probesWithSlow(ids: readonly number[]) {
  return { ...liveness({ 1: up(), 2: up(), 3: up() }), slow: new Map(ids.map((id) => [textOf(id), slow])) }
}

it.each<[slowBroker: number, ageSeconds: number, isHeld: boolean]>([
  [2, 16, true],
  [1, 99, false],
  [1, 100, true],
])('with slow broker %d, an offset that broker 1 reported %d s ago is held: %s', (id, ageSeconds, isHeld) => {
  const known = topology({ topics: { t: [{ leader: 1, replicas: [1, 2] }] } })
  const store = new TestStore().receives('topology', known)
  const read = offsets(known, store.now.mono)
  store.receives('offsets', read).tick(ageSeconds * 1_000)
  store
    .receives('topology', known)
    .receives('liveness', probesWithSlow([id]))
    .receives('offsets', read)
  expect(topicHeldSeconds(store.state, 15_000)?.valueAt(0)).toBe(isHeld ? ageSeconds : Number.NaN)
})

it.each<[slowBrokers: number[], seconds: number, isBlind: boolean]>([
  [[], 1, true],
  [[1], 56, false],
  [[1], 57, true],
])('with slow brokers %j and no metadata %d s after its start, the exporter is blind: %s', (ids, seconds, isBlind) => {
  const store = new TestStore().tick(seconds * 1_000).receives('liveness', probesWithSlow(ids))
  expect(blind(store.state)[0]?.holds).toBe(isBlind)
})

it.each<[why: string, slowBroker: number, seconds: number]>([
  ['another broker', 2, 8],
  ['its leader', 1, 16],
  ['its own broker', 3, 16],
])('if %s (%d) is slow, a replica is stuck after %d s', (_, id, seconds) => {
  const cluster = new ReplicatingCluster()
  cluster.slow.set(id, slow)
  cluster.isBlocked = (follower, __, partition) => follower === 3 && partition === 0
  expect(cluster.run(seconds - 2).degradation?.stuckReplicas).toBe(0)
  expect(cluster.run(2).degradation?.stuckReplicas).toBe(1)
})
