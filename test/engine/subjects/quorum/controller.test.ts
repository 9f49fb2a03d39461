import { describe, expect, it } from 'vitest'
import type { Liveness, KnownBrokers } from '../../../../src/model/facts/liveness.ts'
import { judgeBrokers } from '../../../../src/engine/subjects/brokers/brokers.ts'
import { countViewDisagreements } from '../../../../src/engine/subjects/disagreements.ts'
import { judgeController, type Controller } from '../../../../src/engine/subjects/quorum/controller.ts'
import { down, liveness, knownBrokersOf, up } from '../../../../testbed/scenes/facts.ts'

const three = knownBrokersOf(1, 2, 3)
const reports = (controllerId: number) => up({ controllerId })

function judged(knownBrokers: KnownBrokers, probes: Liveness | undefined, inTopology?: number): Controller | undefined {
  return judgeController(knownBrokers, probes, judgeBrokers(knownBrokers, probes), inTopology)
}

/** As [id, up, views]. */
type Expected = [number, boolean | undefined, Record<string, number>] | undefined

describe('judgeController', () => {
  it.each<[why: string, KnownBrokers, Liveness | undefined, named: number | undefined, Expected]>([
    ['all agree', three, liveness({ 1: reports(2), 2: reports(2), 3: reports(2) }), 2, [2, true, { 2: 3 }]],
    ['split view 2:1', three, liveness({ 1: reports(1), 2: reports(2), 3: reports(2) }), 1, [2, true, { 1: 1, 2: 2 }]],
    [
      'a tie: the merged metadata settles it',
      three,
      liveness({ 1: reports(1), 2: reports(2), 3: down() }),
      2,
      [2, true, { 1: 1, 2: 1 }],
    ],
    [
      'a tie that nothing settles: the smaller id, always',
      three,
      liveness({ 2: reports(2), 1: reports(1), 3: down() }),
      7,
      [1, true, { 1: 1, 2: 1 }],
    ],
    [
      'metadata alone is no majority',
      three,
      liveness({ 1: reports(1), 2: reports(1), 3: reports(3) }),
      3,
      [1, true, { 1: 2, 3: 1 }],
    ],
    [
      'no broker reports a controller',
      three,
      liveness({ 1: reports(-1), 2: reports(-1), 3: reports(-1) }),
      undefined,
      [-1, false, {}],
    ],
    [
      'the topology still has a controller, but the probes do not',
      three,
      liveness({ 1: reports(-1), 2: reports(-1) }),
      1,
      [-1, false, {}],
    ],
    [
      'brokers that report no controller have no vote',
      three,
      liveness({ 1: reports(-1), 2: reports(-1), 3: reports(3) }),
      undefined,
      [3, true, { 3: 1 }],
    ],
    [
      'the reported controller is down, and Kafka has not noticed',
      three,
      liveness({ 1: down(), 2: reports(1), 3: reports(1) }),
      1,
      [1, false, { 1: 2 }],
    ],
    ['the reported controller is not an expected broker', three, liveness({ 1: reports(9) }), 9, [9, false, { 9: 1 }]],
    ['no broker responds', three, liveness({ 1: down(), 2: down(), 3: down('hung') }), 1, [-1, false, {}]],
    ['nothing was probed', three, undefined, undefined, undefined],
    [
      'KRaft: the id is that of any live broker',
      three,
      liveness({ 1: up({ kraft: true }), 2: up({ kraft: true }) }),
      2,
      undefined,
    ],
    ['a migration from ZooKeeper to KRaft', three, liveness({ 1: reports(1), 2: up({ kraft: true }) }), 1, undefined],
    [
      'bootstrap servers that are aliases of a broker count once',
      three,
      liveness({ 'seed:9092': reports(1), 'alias:9092': reports(1), 1: reports(1), 2: reports(2), 3: reports(2) }),
      1,
      [2, true, { 1: 1, 2: 2 }],
    ],
    [
      'a broker that responds only at a forwarded address has a vote',
      three,
      liveness({ 'forward:1': up({ controllerId: 2, brokerId: 2 }), 1: reports(1), 2: down(), 3: down() }),
      2,
      [2, true, { 1: 1, 2: 1 }],
    ],
    [
      'the bootstrap servers decide before any broker is known, but cannot show that the controller is down',
      knownBrokersOf(),
      liveness({ 'seed:1': reports(3) }),
      undefined,
      [3, undefined, { 3: 1 }],
    ],
    [
      'a bootstrap server decides if no advertised address responds',
      three,
      liveness({ 'seed:1': reports(3), 1: down(), 2: down(), 3: down() }),
      undefined,
      [3, undefined, { 3: 1 }],
    ],
    [
      'KRaft mode is detected from a bootstrap server alone',
      three,
      liveness({ 'seed:1': up({ kraft: true }), 1: down(), 2: down(), 3: down() }),
      undefined,
      undefined,
    ],
    [
      "another cluster's broker at a reused address has no vote",
      three,
      liveness({ 1: up({ clusterId: 'x', kraft: true, controllerId: 7 }), 2: reports(2), 3: reports(2) }),
      undefined,
      [2, true, { 2: 2 }],
    ],
  ])('%s', (_, knownBrokers, probes, inTopology, expected) => {
    const found = judged(knownBrokers, probes, inTopology)
    expect(found && [found.id, found.up, Object.fromEntries(found.views)]).toEqual(expected)
  })
})

describe('countViewDisagreements', () => {
  const registers = (...brokerIds: number[]) => up({ brokerIds })
  it.each<[why: string, Liveness, { controller: number; registration: number }]>([
    ['none', liveness({ 1: up(), 2: up(), 3: up() }), { controller: 0, registration: 0 }],
    [
      'one broker reports a different controller',
      liveness({ 1: reports(1), 2: reports(1), 3: reports(3) }),
      { controller: 1, registration: 0 },
    ],
    [
      'one broker reports no controller',
      liveness({ 1: reports(1), 2: reports(1), 3: reports(-1) }),
      { controller: 1, registration: 0 },
    ],
    [
      'all brokers report no controller',
      liveness({ 1: reports(-1), 2: reports(-1) }),
      { controller: 0, registration: 0 },
    ],
    [
      'one misses a broker',
      liveness({ 1: registers(1, 2, 3), 2: registers(1, 2) }),
      { controller: 0, registration: 1 },
    ],
    [
      'each sees only itself',
      liveness({ 1: registers(1), 2: registers(2), 3: registers(3) }),
      { controller: 0, registration: 3 },
    ],
    ['only one broker responds', liveness({ 1: registers(1), 2: down() }), { controller: 0, registration: 0 }],
    ['no broker responds', liveness({ 1: down() }), { controller: 0, registration: 0 }],
    [
      'KRaft: controller ids differ all the time and mean nothing',
      liveness({ 1: up({ kraft: true, controllerId: 1 }), 2: up({ kraft: true, controllerId: 3 }) }),
      { controller: 0, registration: 0 },
    ],
  ])('%s', (_, probes, expected) => {
    expect(countViewDisagreements(three, probes, judged(three, probes))).toEqual(expected)
  })
})
