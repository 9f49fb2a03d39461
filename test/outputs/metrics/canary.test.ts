import { expect, it } from 'vitest'
import { CanaryScene, only } from '../../support/canary-scene.ts'
import { exposition, series } from '../../../testbed/scenes/exposition.ts'
import { healthy } from '../../../testbed/scenes/scenes.ts'

const family = ({ state }: CanaryScene, name: string) => series(exposition(state), `kafka_ha_canary_${name}`)
const failures = (scene: CanaryScene) =>
  Object.fromEntries(Object.entries(family(scene, 'failures_total') ?? {}).filter(([, value]) => value > 0))

it('has no series without the canary', () => {
  expect(exposition(healthy().state)).not.toMatch(/^kafka_ha_\w*canary/m)
})

it('counts each record once, and starts every reason at 0', () => {
  const scene = new CanaryScene().play(5).play(2, () => 'none')
  expect(family(scene, 'up')).toEqual({ 'broker=1': 1, 'broker=2': 1, 'broker=3': 1 })
  expect(family(scene, 'records_total')).toEqual({ 'broker=1': 5, 'broker=2': 5, 'broker=3': 5 })
  expect(Object.values(family(scene, 'failures_total') ?? {})).toEqual(Array.from({ length: 18 }, () => 0))
  expect(family(scene, 'lost_records_total')).toEqual({ '': 0 })
  expect(family(scene, 'uncovered_brokers')).toEqual({ '': 0 })
  expect(family(scene, 'setup_problem')).toBeUndefined()
})

it('has the durations of successful records, in seconds', () => {
  const scene = new CanaryScene().play(5).play(1, () => ({ error: 'not_replicated', produceMs: 2_000 }))
  expect(family(scene, 'duration_seconds_bucket')).toMatchObject({
    'broker=1,step=produce,le=0.005': 0,
    'broker=1,step=produce,le=0.01': 5,
    'broker=1,step=produce,le=+Inf': 5,
    'broker=1,step=consume,le=0.005': 5,
  })
  expect(family(scene, 'duration_seconds_sum')?.['broker=1,step=produce']).toBeCloseTo(0.04)
})

it('shows the first failure at once', () => {
  const scene = new CanaryScene().play(5).play(1, only(2, { error: 'not_enough_replicas' }))
  expect(family(scene, 'up')).toEqual({ 'broker=1': 1, 'broker=2': 0, 'broker=3': 1 })
  expect(failures(scene)).toEqual({ 'broker=2,reason=under_min_isr': 1 })
})

it('counts a write that hangs for a minute as a minute of failures, while it still hangs', () => {
  const scene = new CanaryScene().play(40).play(60, only(3, 'hangs'))
  expect(failures(scene)).toEqual({ 'broker=3,reason=leader_not_writing': 60 })
  expect(family(scene.play(10), 'records_total')).toEqual({ 'broker=1': 110, 'broker=2': 110, 'broker=3': 110 })
})

it('keeps the counters of a broker whose partition has failed over', () => {
  const scene = new CanaryScene().play(5).play(10, only(3, 'hangs'))
  scene.partitions[2] = { leader: 1, replicas: [3, 1, 2] }
  scene.play(60, only(3, 'none'))
  expect(failures(scene)).toEqual({ 'broker=3,reason=leader_not_writing': 10 })
  expect(family(scene, 'up')).toEqual({ 'broker=1': 1, 'broker=2': 1 })
  expect(family(scene, 'uncovered_brokers')).toEqual({ '': 1 })
})

it('counts a setup problem neither as a record nor as a failure', () => {
  const scene = new CanaryScene().play(5).play(5, () => ({ error: 'denied' }))
  expect(family(scene, 'setup_problem')).toEqual({ 'problem=denied': 1 })
  expect(family(scene, 'up')).toBeUndefined()
  expect(family(scene, 'records_total')?.['broker=1']).toBe(5)
  expect(failures(scene)).toEqual({})
})

it('keeps counters and the time of a loss when the fact is stale, but no gauge on the present', () => {
  const scene = new CanaryScene().play(5)
  scene.fact = { lostRecords: 2 }
  const lostAt = scene.play(1).store.now.wall
  scene.play(3).store.tick(6_000)
  expect(family(scene, 'lost_records_total')).toEqual({ '': 2 })
  expect(series(exposition(scene.state), 'kafka_ha_last_canary_loss_timestamp_seconds')).toEqual({ '': lostAt / 1_000 })
  expect(family(scene, 'records_total')?.['broker=1']).toBe(9)
  expect(family(scene, 'up')).toBeUndefined()
  expect(family(scene, 'uncovered_brokers')).toBeUndefined()
})
