import { describe, expect, it } from 'vitest'
import type { BrokerAddresses, Liveness, KnownBrokers } from '../../../../src/model/facts/liveness.ts'
import { failed } from '../../../../src/model/helpers/result.ts'
import { throttled } from '../../../../src/model/facts/throttling.ts'
import {
  findAddressProblems,
  nextAddressProblems,
  settledProblems,
} from '../../../../src/engine/subjects/brokers/addresses.ts'
import { judgeBrokers } from '../../../../src/engine/subjects/brokers/brokers.ts'
import { addressOf, down, liveness, knownBrokersOf, up } from '../../../../testbed/scenes/facts.ts'
import { failureOf } from '../../../support/results.ts'

const shared: KnownBrokers = new Map([1, 2, 3].map((id) => [id, { address: addressOf(1), lastListedAt: 0 }]))
const found = (what: 'kraft_controller' | 'no_kafka') => ({
  up: false as const,
  failure: failed('protocol', 'says the test', what).failure,
})

function after(lastAddresses: Record<number, string>, states: Parameters<typeof liveness>[0]): Liveness {
  const known: BrokerAddresses = new Map(Object.entries(lastAddresses).map(([id, address]) => [Number(id), address]))
  return { ...liveness(states), cluster: 'the-cluster', lastAddresses: known }
}

/** Formats the verdicts as `1 up, 2 down refused, 3 unknown`. */
function verdictsOf(knownBrokers: KnownBrokers, given: Liveness): string {
  return [...judgeBrokers(knownBrokers, given)]
    .map(([id, verdict]) => [id, verdict.state, verdict.state === 'down' ? verdict.reason : undefined])
    .map((words) => words.filter((word) => word !== undefined).join(' '))
    .join(', ')
}

function problems(knownBrokers: KnownBrokers, given: Liveness): string {
  return findAddressProblems(knownBrokers, given)
    .map(({ address, problem }) => `${address} ${problem}`)
    .join(', ')
}

const all = knownBrokersOf(1, 2, 3)
const advertised = { 1: 'kafka1:9092', 2: 'kafka2:9092', 3: 'kafka3:9092' }
const unreachable =
  'kafka1:9092 advertised_unreachable, kafka2:9092 advertised_unreachable, kafka3:9092 advertised_unreachable'

describe('broker verdicts and address problems', () => {
  it.each<[why: string, KnownBrokers, Liveness, brokers: string, problems: string]>([
    [
      'all brokers respond',
      all,
      after(advertised, { 1: up({ brokerId: 1 }), 2: up({ brokerId: 2 }), 3: up() }),
      '1 up, 2 up, 3 up',
      '',
    ],
    ['one broker dies', all, after(advertised, { 1: up(), 2: down(), 3: up() }), '1 up, 2 down refused, 3 up', ''],
    [
      'one broker was dead when the exporter started',
      all,
      after({}, { 1: up(), 2: down(), 3: up() }),
      '1 up, 2 down refused, 3 up',
      '',
    ],
    [
      'all brokers die behind a load balancer that still responds: they responded before, so it is an outage',
      all,
      after(advertised, { 1: down(), 2: down('hung'), 3: down(), 'lb:9092': up() }),
      '1 down refused, 2 down hung, 3 down refused',
      '',
    ],
    [
      'the advertised addresses are unreachable, and the bootstrap servers report their broker ids',
      all,
      after(
        { 1: 'a', 2: 'b', 3: 'c' },
        { 1: down(), 2: down(), 3: down(), a: up({ brokerId: 1 }), b: up({ brokerId: 2 }), c: up({ brokerId: 3 }) },
      ),
      '1 up, 2 up, 3 up',
      unreachable,
    ],
    [
      'the advertised addresses are unreachable, and the bootstrap server of one broker dies',
      all,
      after(
        { 1: 'a', 2: 'b', 3: 'c' },
        { 1: down(), 2: down(), 3: down(), a: up({ brokerId: 1 }), b: down('hung'), c: up({ brokerId: 3 }) },
      ),
      '1 up, 2 down hung, 3 up',
      unreachable,
    ],
    [
      'a port forward to one broker: the other brokers are unknown',
      all,
      after(
        { 1: 'localhost:9092' },
        { 1: down('no_route'), 2: down('no_route'), 3: down('no_route'), 'localhost:9092': up({ brokerId: 1 }) },
      ),
      '1 up, 2 unknown, 3 unknown',
      unreachable,
    ],
    [
      'a port forward, and Kafka has dropped one broker from its list',
      all,
      after({}, { 1: down(), 2: down(), 3: down(), 'localhost:9092': up({ brokerIds: [1, 2] }) }),
      '1 unknown, 2 unknown, 3 down',
      'kafka1:9092 advertised_unreachable, kafka2:9092 advertised_unreachable',
    ],
    [
      'no address responds: an outage, whatever the brokers advertise',
      all,
      after({}, { 1: down(), 2: down(), 3: down(), 'localhost:9092': down() }),
      '1 down refused, 2 down refused, 3 down refused',
      '',
    ],
    [
      'all brokers share one address, and the response identifies its broker',
      shared,
      after({ 1: 'kafka1:9092' }, { 1: up({ brokerId: 1 }) }),
      '1 up, 2 unknown, 3 unknown',
      'kafka1:9092 shared',
    ],
    [
      'all brokers share one address, and the response does not identify its broker',
      shared,
      after({}, { 1: up() }),
      '1 unknown, 2 unknown, 3 unknown',
      'kafka1:9092 shared',
    ],
    [
      'all brokers share one address, which is dead',
      shared,
      after({}, { 1: down() }),
      '1 down refused, 2 down refused, 3 down refused',
      'kafka1:9092 shared',
    ],
    [
      'pods have swapped their addresses',
      all,
      after(
        { 1: 'kafka2:9092', 2: 'kafka1:9092', 3: 'kafka3:9092' },
        { 1: up({ brokerId: 2 }), 2: up({ brokerId: 1 }), 3: up() },
      ),
      '1 up, 2 up, 3 up',
      'kafka1:9092 other_broker, kafka2:9092 other_broker',
    ],
    [
      'a proxy routes the address of a dead broker to another broker',
      all,
      after(advertised, { 1: up({ brokerId: 1 }), 2: up({ brokerId: 1 }), 3: up({ brokerId: 3 }) }),
      '1 up, 2 down protocol, 3 up',
      'kafka2:9092 other_broker',
    ],
    [
      'a bootstrap server belongs to another cluster',
      all,
      after(advertised, { 1: up(), 2: up(), 3: up(), 'b:9092': up({ clusterId: 'x' }) }),
      '1 up, 2 up, 3 up',
      'b:9092 other_cluster',
    ],
    [
      'the bootstrap servers include a controller port and a web server',
      all,
      after(advertised, {
        1: up(),
        2: up(),
        3: up(),
        'c:9093': found('kraft_controller'),
        'web:80': found('no_kafka'),
      }),
      '1 up, 2 up, 3 up',
      'c:9093 controller_port, web:80 not_kafka',
    ],
  ])('%s', (_, knownBrokers, given, brokers, expected) => {
    expect([verdictsOf(knownBrokers, given), problems(knownBrokers, given)]).toEqual([brokers, expected])
  })
})

it('a problem that may be transient is reported after 3 s, and any other immediately', () => {
  const given = after({}, { 1: down(), seed: up(), 'b:9092': up({ clusterId: 'x' }) })
  const first = nextAddressProblems(new Map(), knownBrokersOf(1), given, 1_000)
  const second = nextAddressProblems(first, knownBrokersOf(1), given, 3_000)
  const names = (now: number) => settledProblems(second, now).map(({ problem }) => problem)
  expect(names(3_999)).toEqual(['other_cluster'])
  expect(names(4_000)).toEqual(['advertised_unreachable', 'other_cluster'])
})

it('an advertised address that throttles new connections is reachable', () => {
  const refusing = { up: false, failure: failureOf(throttled('refused')) } as const
  expect(problems(all, after({ 1: 'a' }, { 1: refusing, 2: refusing, 3: refusing, a: up({ brokerId: 1 }) }))).toBe('')
})
