import { describe, expect, test } from 'vitest'
import { countAnswers, judgeNoes } from '../../../../testbed/nights/oracle/judges/no.ts'
import type { Process } from '../../../../testbed/nights/oracle/plan.ts'
import { NightBuilder, outcomes } from './night-builder.ts'

test.each([
  ['yes', [], [], 'held'],
  ['no', ['single-replica'], ['single-replica'], 'held'],
  ['no', ['single-replica', 'only-copy'], ['single-replica', 'only-copy'], 'held'],
  ['no', [], ['single-replica'], 'violated'],
  ['no', ['single-replica'], ['single-replica', 'unwritable'], 'violated'],
  ['unknown', [], [], 'violated'],
] as const)('after the recovery %s, offering %j for %j: %s', (answer, accept, names, outcome) => {
  const reasons = names.map((reason) => ({ reason, isAccepted: false }))
  const night = new NightBuilder().question(['kafka1'], { purpose: 'recheck', answer, accept, reasons })
  expect(outcomes(judgeNoes(night.record()))).toEqual([outcome])
})

test('the key `accept` counts, whatever the text says', () => {
  const reasons = [{ reason: 'single-replica', isAccepted: false }]
  const night = new NightBuilder().question(['kafka1'], { purpose: 'recheck', reasons, accept: ['single-replica'] })
  expect(outcomes(judgeNoes(night.record()))).toEqual(['held'])
})

describe('a refusal', () => {
  const isNeedless = (night: NightBuilder, process: Process, reserved: readonly Process[] = []): boolean =>
    countAnswers(night.wait(3).question([process], { reserved }).record()).needless.length === 1

  test('is needless where every partition keeps enough replicas', () => {
    expect(isNeedless(new NightBuilder(), 'kafka2')).toBe(true)
  })

  test('is needed for a single replica, min ISR, a replica out of sync, the quorum, and the turn of another caller', () => {
    const strict = new NightBuilder().add({ kind: 'min-isr', scope: 'topic', name: 'orders', value: 2 })
    expect(isNeedless(new NightBuilder(), 'kafka1')).toBe(false)
    expect(isNeedless(strict, 'kafka2')).toBe(false)
    expect(isNeedless(new NightBuilder().view({ 'orders-0': { leader: 2, isr: [2] } }), 'kafka2')).toBe(false)
    expect(isNeedless(new NightBuilder().act('kill', 'zk1'), 'zk2')).toBe(false)
    expect(isNeedless(new NightBuilder(), 'zk2', ['zk1'])).toBe(false)
  })

  test('is not needless in the moment in which the cluster recovers', () => {
    const night = new NightBuilder().act('kill', 'zk1').wait(10).act('up', 'zk1').wait(1).question(['zk2'])
    expect(countAnswers(night.record())).toMatchObject({ refused: 1, needless: [] })
  })
})

test('stops in a degraded cluster are counted apart', () => {
  const night = new NightBuilder().wait(1).allowedStop('kafka2', []).wait(1).allowedStop('kafka3', [])
  expect(countAnswers(night.record())).toMatchObject({ allowed: 2, allowedWhileDegraded: 1, refused: 0 })
})
