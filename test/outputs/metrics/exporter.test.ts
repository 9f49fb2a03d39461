import { describe, expect, it } from 'vitest'
import { topology } from '../../../testbed/scenes/facts.ts'
import { startedAt, TestStore } from '../../../testbed/scenes/state.ts'

const cluster = topology({ topics: { t: [{ leader: 1, replicas: [1] }] } })

describe('the status of a source', () => {
  it('its requests start at 0', () => {
    const store = new TestStore()
    store.counters.topology.expect(['ApiVersions', 'Metadata'])
    store.counters.topology.sent('Metadata')
    store.counters.topology.sent('Surprise')
    store.tick()
    expect(Object.fromEntries(store.state.sources.get('topology')?.sent ?? [])).toEqual({
      ApiVersions: 0,
      Metadata: 1,
      Surprise: 1,
    })
  })

  it('has the result of the last poll, and the time of the last success', () => {
    const store = new TestStore().receives('topology', cluster, 40).tick(5_000).fails('topology').fails('topology')
    expect(store.state.sources.get('topology')).toMatchObject({
      up: false,
      failures: 2,
      lastSuccess: { mono: startedAt.mono + 40 },
      durationMs: 3_000,
      failure: { reason: 'deadline' },
      errors: [{ target: '', reason: 'deadline', count: 2 }],
    })
    expect(store.receives('topology', cluster).state.sources.get('topology')).toMatchObject({
      up: true,
      failures: 0,
      failure: undefined,
    })
  })

  it('counts no error for a poll that neither fails nor returns data', () => {
    const store = new TestStore().receives('offsets', undefined)
    expect(store.state.sources.get('offsets')).toMatchObject({ up: false, failures: 1, errors: [] })
  })

  it('counts failures by target and reason, however many targets there were', () => {
    const store = new TestStore()
    const refused = { reason: 'refused', detail: '' } as const
    for (let i = 0; i < 5_000; i++) store.counters.liveness.failed(`10.0.0.${i}:9092`, refused)
    store.counters.liveness.failed('10.0.0.0:9092', { ...refused, reason: 'hung' })
    store.counters.liveness.failed('10.0.0.0:9092', refused)
    const errors = store.tick().state.sources.get('liveness')?.errors ?? []
    expect(errors.length).toBeLessThanOrEqual(1_002)
    expect(errors.reduce((sum, { count }) => sum + count, 0)).toBe(5_002)
    expect(errors).toContainEqual({ target: '10.0.0.0:9092', reason: 'refused', count: 2 })
    expect(errors).toContainEqual({ target: '10.0.0.0:9092', reason: 'hung', count: 1 })
    expect(errors).toContainEqual({ target: 'other', reason: 'refused', count: 4_000 })
  })

  it('keeps an authentication failure until a poll succeeds', () => {
    const store = new TestStore().receives('topology', undefined)
    store.counters.topology.failed('b1:9092', { reason: 'auth', detail: 'wrong password' })
    store.counters.topology.failed('b2:9092', { reason: 'hung', detail: '' })
    store.fails('topology').fails('topology')
    expect(store.state.sources.get('topology')?.refusal).toBe('b1:9092: wrong password')
    expect(store.receives('topology', cluster).state.sources.get('topology')?.refusal).toBeUndefined()
  })

  it('counters never fall', () => {
    const store = new TestStore().fails('topology')
    for (let i = 0; i < 10; i++) store.receives('topology', cluster).tick(60_000)
    expect(store.state.sources.get('topology')?.errors).toEqual([{ target: '', reason: 'deadline', count: 1 }])
  })
})
