import { describe, expect, it } from 'vitest'
import type { Liveness, KnownBrokers } from '../../../../src/model/facts/liveness.ts'
import { failureReasons } from '../../../../src/model/helpers/result.ts'
import {
  judgeBrokers,
  type BrokerVerdict,
  type BrokerVerdicts,
} from '../../../../src/engine/subjects/brokers/brokers.ts'
import { addressOf, down, liveness, knownBrokersOf, up } from '../../../../testbed/scenes/facts.ts'

const isUp: BrokerVerdict = { state: 'up' }
const unknown: BrokerVerdict = { state: 'unknown' }
const isDown = (reason?: (typeof failureReasons)[number]): BrokerVerdict => ({ state: 'down', reason })
const withoutAddress: KnownBrokers = new Map([[1, { address: undefined, lastListedAt: 0 }]])

describe('judgeBrokers, broker 1', () => {
  it.each<[why: string, KnownBrokers, Liveness | undefined, BrokerVerdict]>([
    ['answers', knownBrokersOf(1), liveness({ 1: up() }), isUp],
    ['unknown before any probe', knownBrokersOf(1), undefined, unknown],
    ['unknown before its address is probed', knownBrokersOf(1), liveness({ 2: up() }), unknown],
    ['down without a reason if it has no address to probe', withoutAddress, liveness({}), isDown()],
    ['down without an address, even before any probe', withoutAddress, undefined, isDown()],
    [
      'down although another broker and another port of its host respond',
      knownBrokersOf(1, 2),
      liveness({ 1: down('refused'), 2: up(), 'kafka1:9093': up() }),
      isDown('refused'),
    ],
    [
      'down if a broker of another cluster responds at its address',
      knownBrokersOf(1, 2, 3),
      liveness({ 1: up({ clusterId: 'x' }), 2: up(), 3: up() }),
      isDown('protocol'),
    ],
    [
      'brokers without a cluster id belong to the same cluster',
      knownBrokersOf(1),
      liveness({ 1: up({ clusterId: undefined }) }),
      isUp,
    ],
    ['an empty cluster id is a valid id', knownBrokersOf(1), liveness({ 1: up({ clusterId: '' }) }), isUp],
    ['up although its peers are down', knownBrokersOf(1, 2), liveness({ 1: up(), 2: down() }), isUp],
  ])('%s', (_, knownBrokers, probes, expected) => {
    expect(judgeBrokers(knownBrokers, probes).get(1)).toEqual(expected)
  })

  it.each(failureReasons)('does not answer: %s', (reason) => {
    expect(judgeBrokers(knownBrokersOf(1), liveness({ 1: down(reason) })).get(1)).toEqual(isDown(reason))
  })
})

describe('judgeBrokers', () => {
  it('judges exactly the expected brokers, sorted by id', () => {
    const verdicts = judgeBrokers(
      knownBrokersOf(10, 9, 100),
      liveness({ 9: up(), 10: up(), 100: down(), 1: up(), seed: up() }),
    )
    expect([...verdicts.keys()]).toEqual([9, 10, 100])
  })

  describe('with previous verdicts', () => {
    const moved: KnownBrokers = new Map([[1, { address: { ...addressOf(1), port: 19_092 }, lastListedAt: 0 }]])
    it.each<[why: string, BrokerVerdict, BrokerVerdict]>([
      ['down stays down until the new address was probed', isDown('refused'), isDown('refused')],
      ['up stays up, so that broker_up has no gap', isUp, isUp],
      ['unknown stays unknown', unknown, unknown],
    ])('a broker registers at another address: %s', (_, before, expected) => {
      const verdicts: BrokerVerdicts = judgeBrokers(moved, liveness({ 1: down() }), new Map([[1, before]]))
      expect(verdicts.get(1)).toEqual(expected)
    })

    it('the new address decides as soon as it is probed', () => {
      const probes = liveness({ 'kafka1:19092': up(), 1: down() })
      expect(judgeBrokers(moved, probes, new Map([[1, isDown('refused')]])).get(1)).toEqual(isUp)
    })
  })
})
