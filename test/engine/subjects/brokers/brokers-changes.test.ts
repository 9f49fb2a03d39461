import { describe, expect, it } from 'vitest'
import type { Liveness, KnownBrokers } from '../../../../src/model/facts/liveness.ts'
import {
  livenessChanged,
  knownBrokersChanged,
  statesChanged,
  type BrokerVerdict,
  type BrokerVerdicts,
} from '../../../../src/engine/subjects/brokers/brokers.ts'
import { addressOf, down, liveness, knownBrokersOf, up } from '../../../../testbed/scenes/facts.ts'

describe('livenessChanged', () => {
  const both = (state: Parameters<typeof liveness>[0][string]): Liveness => liveness({ 1: up(), 2: state })
  it.each<[why: string, Liveness | undefined, Liveness, boolean]>([
    ['the first poll', undefined, liveness({}), true],
    ['nothing', both(up()), both(up()), false],
    ['a broker went down', both(up()), both(down()), true],
    ['a broker came back', both(down()), both(up()), true],
    ['a restart between two polls', both(up({}, 1)), both(up({}, 2)), true],
    ['another address is watched', liveness({ 1: up() }), both(up()), true],
    ['one address replaces another', liveness({ 1: up(), 3: up() }), both(up()), true],
    ['an address is not watched any more', both(up()), liveness({ 1: up() }), true],
    ['another controller', both(up()), both(up({ controllerId: 3 })), true],
    [
      'a different controller id in KRaft mode, where it is random',
      both(up({ kraft: true })),
      both(up({ kraft: true, controllerId: 3 })),
      false,
    ],
    ['a broker registered', both(up()), both(up({ brokerIds: [1, 2, 3, 4] })), true],
    ['another cluster', both(up()), both(up({ clusterId: 'x' })), true],
    ['still down, with a different error message', both(down('refused', 'a')), both(down('refused', 'b')), false],
    // A dead host can alternate between timeouts and EHOSTUNREACH for days, and no leader moves because of that.
    ['still down, for another reason', both(down('timeout')), both(down('no_route')), false],
  ])('%s', (_, before, after, expected) => {
    expect(livenessChanged(before, after)).toBe(expected)
  })
})

describe('knownBrokersChanged', () => {
  const withoutAddress: KnownBrokers = new Map([[1, { address: undefined, lastListedAt: 0 }]])
  const moved: KnownBrokers = new Map([[1, { address: { ...addressOf(1), port: 1 }, lastListedAt: 0 }]])
  it.each<[why: string, KnownBrokers, boolean]>([
    ['nothing', knownBrokersOf(1), false],
    ['the same broker is listed again later', new Map([[1, { address: addressOf(1), lastListedAt: 99 }]]), false],
    ['one more broker', knownBrokersOf(1, 2), true],
    ['another', knownBrokersOf(2), true],
    ['none', knownBrokersOf(), true],
    ['another address', moved, true],
    ['the address is no longer known', withoutAddress, true],
  ])('%s', (_, after, expected) => {
    expect(knownBrokersChanged(knownBrokersOf(1), after)).toBe(expected)
    expect(knownBrokersChanged(after, knownBrokersOf(1))).toBe(expected)
  })
})

describe('statesChanged', () => {
  const verdicts = (...states: readonly BrokerVerdict[]): BrokerVerdicts =>
    new Map(states.map((state, i) => [i + 1, state]))
  it.each<[why: string, BrokerVerdicts, BrokerVerdicts, boolean]>([
    ['nothing', verdicts({ state: 'up' }), verdicts({ state: 'up' }), false],
    ['went', verdicts({ state: 'up' }), verdicts({ state: 'down', reason: 'hung' }), true],
    [
      'another reason',
      verdicts({ state: 'down', reason: 'hung' }),
      verdicts({ state: 'down', reason: 'timeout' }),
      false,
    ],
    ['the first probe has a result', verdicts({ state: 'unknown' }), verdicts({ state: 'up' }), true],
    ['another broker', verdicts({ state: 'up' }), new Map([[2, { state: 'up' }]]), true],
    ['one more broker', verdicts({ state: 'up' }), verdicts({ state: 'up' }, { state: 'up' }), true],
  ])('%s', (_, before, after, expected) => {
    expect(statesChanged(before, after)).toBe(expected)
  })
})
