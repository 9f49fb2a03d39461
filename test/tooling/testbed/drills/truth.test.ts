import { describe, expect, it } from 'vitest'
import { healthy, quorumLost, serving } from '../../../../testbed/drills/conditions.ts'
import { agreed, controllerOf, partitionsBy, unreachableIsrs } from '../../../../testbed/drills/truth.ts'
import { done, metadata, moment, truth } from './support.ts'

const HEALTHY = metadata([
  [1, [1, 2]],
  [2, [2, 3]],
])

describe('the leaders that Kafka names', () => {
  it('come from the highest leader epoch, even if a broker reports a stale one', () => {
    const known = truth(HEALTHY)
    known.hear(2, metadata([[2, [1, 2], [2], 1]]), 1000)
    known.hear(1, HEALTHY, 1100)
    expect(known.named.get('t/0')).toEqual({ leader: 2, epoch: 1, since: 1000 })
    known.brokers.delete(3)
    known.hear(3, HEALTHY, 5000)
    expect(known.named.get('t/0')?.leader).toBe(2)
  })

  it('change within an epoch while the controller has not elected yet', () => {
    const known = truth(HEALTHY)
    known.hear(2, metadata([[-1, [1, 2], [2], 0]]), 1000)
    expect(known.named.get('t/0')?.leader).toBe(-1)
    known.hear(3, HEALTHY, 1100)
    expect(known.named.get('t/0')?.leader).toBe(-1)
  })

  it('are dropped when their topic is deleted', () => {
    const known = truth(HEALTHY)
    for (const id of [1, 2, 3]) known.hear(id, metadata([[1, [1, 2]]]), 1000)
    expect([...known.named.keys()]).toEqual(['t/0'])
  })

  it('are usable or not according to the injected faults', () => {
    const known = done(truth(HEALTHY), 'kafka1', 'stopped')
    expect([partitionsBy(known, 'stopped'), partitionsBy(known, 'live')]).toEqual([1, 1])
    expect(unreachableIsrs(done(truth(metadata([[2, [2, 1]]])), 'kafka1', 'paused'))).toBe(1)
    expect(partitionsBy(done(truth(HEALTHY), 'kafka1', 'starting'), 'live', 'stopped', 'silent')).toBe(1)
  })
})

describe('what brokers agree on', () => {
  it('is undefined while they disagree, or while a live broker does not respond', () => {
    expect(agreed(truth(HEALTHY))).toBe(HEALTHY)
    const differs = truth(HEALTHY)
    differs.hear(3, metadata([[2, [1, 2], [2], 1]]), 1)
    expect(agreed(differs)).toBeUndefined()
    expect(agreed(done(truth(HEALTHY), 'kafka1', 'starting'))).toBeUndefined()
    expect(agreed(done(truth(HEALTHY), 'kafka1', 'stopped'))).toBe(HEALTHY)
  })

  it('is healthy only if every broker runs', () => {
    expect(healthy.holds(moment(0, { truth: truth(HEALTHY) }))).toBe(true)
    expect(healthy.holds(moment(0, { truth: done(truth(HEALTHY), 'kafka1', 'stopped') }))).toBe(false)
  })

  it('includes the controller, unless they report different ones', () => {
    const known = truth(HEALTHY)
    expect(controllerOf(known)).toBe(1)
    known.hear(3, metadata([[1, [1, 2]]], { controller: 3 }), 1)
    expect(controllerOf(known)).toBe(-1)
  })
})

describe('the quorum', () => {
  it('serves with one leader, and is lost when a majority has failed and no member serves', () => {
    const known = truth(HEALTHY)
    known.members.set(1, 'leads').set(2, 'follows').set(3, 'follows')
    expect(serving(3).holds(moment(0, { truth: known }))).toBe(true)
    known.members.set(2, 'leads')
    expect(serving(3).holds(moment(0, { truth: known }))).toBe(false)
    for (const unit of ['zk1', 'zk2']) done(known, unit, 'paused')
    known.members.clear()
    known.members.set(3, 'follows')
    expect(quorumLost.holds(moment(0, { truth: known }))).toBe(false)
    known.members.set(3, 'not serving')
    expect(quorumLost.holds(moment(0, { truth: known }))).toBe(true)
  })
})
