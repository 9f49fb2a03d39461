import { expect, it } from 'vitest'
import { judgeStop, stoppableBrokers } from '../../../src/answers/may-stop/may-stop.ts'
import { noServers } from '../../../src/engine/questions/what-if/processes.ts'
import { coordinatorRoles } from '../../../src/model/facts/coordinators.ts'
import { down, liveness, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { Prng, seeds } from '../../../testbed/helpers/prng.ts'
import { cluster, everywhere, outcome, take } from '../../../testbed/scenes/stops.ts'
import { turnFor } from '../../../testbed/scenes/turns.ts'

const ids = [1, 2, 3, 4, 5]

/** A random cluster of five brokers. Broker 1 is the controller and is always up. */
function randomCluster(random: Prng) {
  const gone = random.some(ids.slice(1), 0.2)
  const listed = ids.filter((id) => !gone.includes(id))
  const orders = Array.from({ length: 3 }, (): PartitionSpec => {
    const replicas = random.shuffled(ids).slice(0, 2 + random.below(3))
    const isr = random.some(replicas, 0.85).filter((id) => listed.includes(id))
    if (isr.length > 0) return { leader: isr[0] ?? -1, replicas, isr }
    return { leader: -1, replicas, isr: replicas.slice(0, 1), offline: replicas.slice(0, 1) }
  })
  const states = liveness(
    Object.fromEntries(ids.map((id) => [id, gone.includes(id) ? down() : up({ brokerIds: listed })])),
  )
  const minIsr = 1 + random.below(2)
  return {
    store: cluster({ orders }, { brokers: listed, states, minIsr }),
    orders,
    minIsr,
    held: random.some(listed, 0.15),
  }
}

it.each(seeds)('a yes costs no leader, no writes and no last copy, and the metric agrees (seed %i)', (seed) => {
  const { store, orders, minIsr, held } = randomCluster(new Prng(seed))
  store.store.setTurns(held.map((id) => turnFor({ brokers: [id] }, store.now)))
  const allowed = stoppableBrokers(store.state)
  for (const [id, { state }] of store.state.judgement.brokers) {
    const isHarmless = orders.every(({ isr = [], leader }) => {
      const left = isr.filter((other) => other !== id && !held.includes(other)).length
      return !isr.includes(id) || (leader >= 0 && left >= minIsr)
    })
    const { answer } = judgeStop(store.state, { ...noServers, brokers: new Set([id]) })
    expect(answer, `broker ${id}`).toBe(isHarmless ? 'yes' : 'no')
    expect(allowed.get(id)).toBe(state === 'up' ? isHarmless : undefined)
  }
})

it('waits for a new coordinator to confirm that it has loaded its partitions', () => {
  const topics = { __consumer_offsets: [everywhere(2)] }
  const store = cluster(topics)
  const reports = (state: 'loading' | 'ready') => {
    const roles = coordinatorRoles(topology({ topics }).partitions)
    return store.receives('coordinators', {
      loads: roles.map((role) => ({ ...role, state, requestedAt: store.now.mono, since: 0 })),
    })
  }
  expect(outcome(store.receives('coordinators', { loads: [] }), 'broker=2')).toBe('unknown loading')
  expect(take(reports('loading'), 'broker=2')).toMatchObject({ answer: 'no', canWait: true, accept: ['loading'] })
  expect(outcome(store, 'broker=3')).toBe('no loading')
  expect(take(reports('ready'), 'broker=2')?.answer).toBe('yes')
})
