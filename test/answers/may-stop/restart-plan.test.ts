import { expect, it } from 'vitest'
import { restartPlanOf } from '../../../src/answers/may-stop/answers.ts'
import { described, kraftQuorum, replica } from '../../../testbed/scenes/coordinators.ts'
import { addressOf, down, liveness, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { beforeAnything } from '../../../testbed/scenes/scenes.ts'
import { cluster, everywhere, on, outcome } from '../../../testbed/scenes/stops.ts'
import { turnFor } from '../../../testbed/scenes/turns.ts'

const ids = [1, 2, 3, 4, 5, 6]

/** Brokers 1 and 4 are in rack a, 2 and 5 in b, 3 and 6 in c. */
function sixBrokers(orders: readonly PartitionSpec[]) {
  const brokers = ids.map((id) => ({ id, ...addressOf(id), rack: ['c', 'a', 'b'][id % 3] }))
  const states = liveness(Object.fromEntries(ids.map((id) => [id, up({ brokerIds: ids })])))
  return cluster({ orders }, { brokers, states })
}

it('plans restarts by rack, the controller last', () => {
  expect(restartPlanOf(sixBrokers([on(1, 2, 3), on(4, 5, 6), on(5, 3, 4)]).state).rounds).toEqual([
    [2, 4],
    [5],
    [3, 6],
    [1],
  ])
  expect(restartPlanOf(sixBrokers([on(2, 5, 3)]).state).rounds).toEqual([[2, 4, 6], [5], [3], [1]])
})

it('names the reasons to accept for each round, with which may-stop allows the round', () => {
  const store = sixBrokers([on(1, 2, 3), on(4), on(5, 6)])
  const { steps = [], text } = restartPlanOf(store.state)
  expect(steps.map((step) => step.text)).toEqual([
    'brokers 2, 4 and 5, with --accept=single-replica --accept=strict-min-isr',
    'brokers 3 and 6, with --accept=strict-min-isr',
    'broker 1',
  ])
  expect(text).toBeUndefined()
  for (const { brokers, accept } of steps) {
    const query = [...brokers.map((id) => `broker=${id}`), ...accept.map((reason) => `accept=${reason}`)].join('&')
    expect(outcome(store, query)).toBe('yes')
  }
})

it('a quorum of two voters has to be accepted', () => {
  const live = up({ kraft: true })
  const store = cluster(undefined, { states: liveness({ 1: live, 2: live, 3: live }) })
  store.receives('quorum', kraftQuorum([], described([1, 2].map((id) => replica(id, 5_000, 100)))))
  expect(restartPlanOf(store.state).steps?.map(({ text }) => text)).toEqual([
    'broker 2, with --accept=small-quorum',
    'broker 3',
    'broker 1, with --accept=small-quorum',
  ])
})

it('begins with a broker that is down or has a turn', () => {
  const states = liveness({ 1: up(), 2: up(), 3: down() })
  const degraded = cluster({ orders: [everywhere(1, [1, 2])] }, { brokers: [1, 2], states })
  expect(restartPlanOf(degraded.state)).toMatchObject({ rounds: [[3], [2], [1]], text: undefined })
  const { store, now } = cluster()
  store.setTurns([turnFor({ brokers: [3] }, now)])
  expect(restartPlanOf(store.state).rounds).toEqual([[3], [2], [1]])
})

it('says why the first round has to wait', () => {
  expect(restartPlanOf(cluster({ orders: [everywhere(1, [1, 2])] }).state).text).toMatchInlineSnapshot(
    `"Round 1 has to wait. Not yet: orders-0 would reject writes. Broker 3 is not in sync yet."`,
  )
})

it('has no rounds if may-stop would refuse one permanently', () => {
  const topics = new Map([
    ['orders', { minInsyncReplicas: undefined, uncleanElection: undefined, observedAt: Infinity }],
  ])
  const plan = restartPlanOf(cluster(undefined, { settings: { topics, deniedTopics: new Set(['orders']) } }).state)
  expect(plan.rounds).toBeUndefined()
  expect(plan.text).toContain('DescribeConfigs')
  expect(restartPlanOf(beforeAnything().state).rounds).toBeUndefined()
})
