import { describe, expect, it } from 'vitest'
import { conditionFamilies } from '../../../src/outputs/metrics/conditions.ts'
import { configs, down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const topics = {
  t: [
    { leader: 1, replicas: [1, 2] },
    { leader: 2, replicas: [2, 3] },
  ],
}
const healthy = () =>
  new TestStore()
    .receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    .receives('topology', topology({ topics }))

const rows = (store: TestStore, family = 'kafka_ha_trouble_seconds') =>
  conditionFamilies.filter(({ name }) => name === family).flatMap((found) => [...found.rows(store.state)])

function seconds(store: TestStore, trouble: string, broker = ''): number | undefined {
  const labels = `trouble="${trouble}",broker="${broker}",kind=""`
  return rows(store).find((row) => row.labels === labels)?.value
}

describe('kafka_ha_trouble_seconds', () => {
  it('is 0 while the cluster is healthy', () => {
    const store = healthy().tick(10_000)
    const values = rows(store).map(({ value }) => value)
    expect(values.length).toBeGreaterThan(6)
    expect(new Set(values)).toEqual(new Set([0]))
  })

  it('counts from when the condition was first seen, independently of scrapes', () => {
    const store = healthy().receives('liveness', liveness({ 1: up(), 2: down(), 3: up() }))
    store.repeatsMetadata().tick(12_000)
    expect(seconds(store, 'unreachable_leader')).toBe(12)
    expect(seconds(store, 'broker_down', '2')).toBe(12.25)
    expect(seconds(store, 'broker_down', '1')).toBe(0)
    expect(seconds(store, 'cluster_unreachable')).toBe(0)
  })

  it('restarts after a recovery', () => {
    const store = healthy().receives('liveness', liveness({ 1: up(), 2: down(), 3: up() }))
    store.tick(20_000).receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    expect(seconds(store, 'unreachable_leader')).toBe(0)
    store
      .receives('liveness', liveness({ 1: up(), 2: down(), 3: up() }))
      .repeatsMetadata()
      .tick(3_000)
    expect(seconds(store, 'unreachable_leader')).toBe(3)
    expect(seconds(store, 'broker_down', '2')).toBe(3.25)
  })

  it('is the duration of the partition that is affected now and has waited longest', () => {
    const store = healthy()
    const led = (first: number, second: number) =>
      topology({
        topics: {
          t: [
            { leader: first, replicas: [1, 2], epoch: first + 5 },
            { leader: second, replicas: [2, 3], epoch: second + 5 },
          ],
        },
      })
    store.receives('topology', led(-1, 2)).tick(8_000)
    expect(seconds(store, 'leaderless')).toBe(8)
    store.receives('topology', led(1, -1)).tick(2_000)
    expect(seconds(store, 'leaderless')).toBe(2)
  })

  it('is absent while the condition is unknown, and then continues', () => {
    const store = healthy().receives('topology', topology({ topics: { t: [{ leader: -1, replicas: [1, 2] }] } }))
    store.tick(16_000)
    expect(seconds(store, 'leaderless')).toBeUndefined()
    store.receives('topology', topology({ topics: { t: [{ leader: -1, replicas: [1, 2] }] } })).tick(4_000)
    expect(seconds(store, 'leaderless')).toBe(20)
  })

  it('is 0 for a topic whose configuration always rejects writes', () => {
    const old = { values: new Map(), isStrict: true, observedAt: Infinity }
    const brokers = new Map([1, 2].map((id) => [id, old]))
    const store = healthy().receives('configs', configs({ t: 3 }, { brokers }))
    expect(store.state.judgement.replication?.underMinIsr).toBe(2)
    expect(seconds(store.tick(60_000).receives('topology', topology({ topics })), 'under_min_isr')).toBe(0)
    const shrunk = topology({
      topics: {
        t: [
          { leader: 1, replicas: [1, 2], isr: [1] },
          { leader: 2, replicas: [2, 3] },
        ],
      },
    })
    expect(seconds(store.receives('topology', shrunk).tick(7_000), 'under_min_isr')).toBeGreaterThanOrEqual(7)
  })

  it('distinguishes partitions with several replicas from those with one', () => {
    const store = healthy().receives('topology', topology({ topics: { t: [{ leader: -1, replicas: [1] }] } }))
    store.tick(9_000)
    expect(seconds(store, 'leaderless')).toBe(9)
    expect(seconds(store, 'leaderless_redundant')).toBe(0)
  })

  it('distinguishes one missing replica from several', () => {
    const isr = (...inSync: number[]) => topology({ topics: { t: [{ leader: 1, replicas: [1, 2, 3], isr: inSync }] } })
    const store = healthy()
      .receives('configs', configs({ t: 3 }))
      .receives('topology', isr(1, 2, 3))
      .receives('topology', isr(1, 2))
      .tick(9_000)
    expect([seconds(store, 'under_min_isr'), seconds(store, 'under_min_isr_several_missing')]).toEqual([9, 0])
    store.receives('topology', isr(1)).tick(5_000)
    expect(seconds(store, 'under_min_isr_several_missing')).toBe(5)
  })

  it('does not count a replica that a reassignment is adding as missing', () => {
    const isr = (...inSync: number[]) =>
      topology({ topics: { t: [{ leader: 1, replicas: [1, 2, 3, 4], isr: inSync }] }, brokers: [1, 2, 3, 4] })
    const store = healthy()
      .receives('configs', configs({ t: 3 }))
      .receives('reassignments', { access: 'granted', partitions: [{ topic: 't', partition: 0, adding: [4] }] })
      .receives('topology', isr(1, 2))
      .tick(9_000)
    expect([seconds(store, 'under_min_isr'), seconds(store, 'under_min_isr_several_missing')]).toEqual([9, 0])
    store.receives('topology', isr(1)).tick(5_000)
    expect(seconds(store, 'under_min_isr_several_missing')).toBe(5)
  })

  it.each([
    ['forward', 3_600_000],
    ['back', -3_600_000],
  ])('does not jump when the clock is set %s', (_, by) => {
    const store = healthy().receives('topology', topology({ topics: { t: [{ leader: -1, replicas: [1, 2] }] } }))
    expect(seconds(store.tick(5_000).setClock(by).tick(5_000), 'leaderless')).toBe(10)
  })
})
