import { expect, it } from 'vitest'
import { statusOf } from '../../../src/answers/status/status.ts'
import { down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

it('partitions count as broken from when their leader stopped answering, not from when its session expired', () => {
  const led = (leader: number, brokers: number[]) =>
    topology({ brokers, topics: { t: [{ leader, replicas: [2], isr: [2] }] } })
  const store = new TestStore()
    .receives('liveness', liveness({ 1: up(), 2: up() }))
    .receives('topology', led(2, [1, 2]))
  const broken = () => statusOf(store.state, { version: '1', changes: [] }).broken
  store.pass(10_000)
  store.receives('liveness', liveness({ 1: up(), 2: down() })).repeatsMetadata()
  const since = new Date(store.now.wall).toISOString()
  expect(broken()).toMatchObject([{ state: 'unreachable_leader', since }])
  store.pass(32_000).receives('topology', led(-1, [1]))
  expect(broken()).toMatchObject([{ state: 'leaderless', since }])
})
