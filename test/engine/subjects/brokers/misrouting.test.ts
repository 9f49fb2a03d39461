/** Each of three brokers leads one partition, and some advertise an address that is not their own. */
import { expect, it } from 'vitest'
import { nextSteps } from '../../../../src/answers/advice/next-steps.ts'
import { addressOf, configs, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'
import { idsOf } from '../../../../src/wording/step.ts'

const firstTwo = { 1: up({ brokerId: 1 }), 2: up({ brokerId: 2 }) }
const all = { ...firstTwo, 3: up({ brokerId: 3 }) }

it.each<[string, number[], Parameters<typeof liveness>[0], number[]]>([
  ['a copied address', [1, 2, 2], all, [3]],
  ['a copied address, and the broker is no bootstrap server', [1, 2, 2], firstTwo, [3]],
  ['one address for all, and each is a bootstrap server', [1, 1, 1], all, []],
  ['swapped addresses', [1, 3, 2], all, [2, 3]],
  ["another cluster's broker", [1, 2, 4], { ...all, 4: up({ clusterId: 'other' }) }, [3]],
  ['a proxy that responds for every broker', [1, 1, 1], { 1: up() }, []],
  ['a local listener on each host', [1, 1, 1], { 1: up({ brokerId: 1 }) }, []],
])('%s', (_, advertised, probes, misrouted) => {
  const store = new TestStore()
  const metadata = topology({
    brokers: advertised.map((owner, index) => ({ id: index + 1, ...addressOf(owner) })),
    topics: { orders: [1, 2, 3].map((leader) => ({ leader, replicas: [1, 2, 3] })) },
  })
  const unavailableAfter = (ms: number) => {
    store.pass(ms).receives('liveness', liveness(probes)).receives('topology', metadata)
    return store.receives('configs', configs({ orders: 2 })).state.judgement.health?.unreachableLeader
  }
  expect([0, 2_000, 2_000].map(unavailableAfter)).toEqual([0, 0, misrouted.length])
  expect(store.state.judgement.health?.blockingFollowers).toEqual([])
  expect(
    nextSteps(store.state)
      .filter(({ reason }) => reason === 'wrong_address')
      .flatMap(idsOf),
  ).toEqual(misrouted)
})
