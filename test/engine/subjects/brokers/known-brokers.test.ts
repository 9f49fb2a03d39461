import { describe, expect, it } from 'vitest'
import type { KnownBrokers } from '../../../../src/model/facts/liveness.ts'
import { plainKafka, serviceTraits } from '../../../../src/model/facts/service.ts'
import type { Topology } from '../../../../src/model/facts/topology.ts'
import { nextKnownBrokers } from '../../../../src/engine/subjects/brokers/brokers.ts'
import { addressOf, knownBrokersOf, topology } from '../../../../testbed/scenes/facts.ts'

const hour = 3_600_000
const noBrokers: KnownBrokers = new Map()

describe('nextKnownBrokers', () => {
  it('expects every registered broker at its advertised address', () => {
    expect(nextKnownBrokers(noBrokers, topology({ brokers: [2, 1] }), 5, hour)).toEqual(
      new Map([
        [1, { address: addressOf(1), lastListedAt: 5 }],
        [2, { address: addressOf(2), lastListedAt: 5 }],
      ]),
    )
  })

  it.each([
    ["lacks the exporter's listener if Kafka reports it as a leader", plainKafka, true],
    [
      'may be gone if the service keeps reporting dead leaders',
      { ...plainKafka, ...serviceTraits.redpanda },
      undefined,
    ],
  ])('a broker that is not listed %s', (_, service, isHidden) => {
    const metadata = topology({ brokers: [1], topics: { t: [{ leader: 7, replicas: [1, 7] }] } })
    expect(nextKnownBrokers(noBrokers, metadata, 5, hour, undefined, service).get(7)?.isHidden).toBe(isHidden)
  })

  it('expects a broker from a replica list, without an address if it never registered', () => {
    const knownBrokers = nextKnownBrokers(
      noBrokers,
      topology({ brokers: [1], topics: { t: [{ leader: 1, replicas: [1, 7] }] } }),
      5,
      hour,
    )
    expect(knownBrokers.get(7)).toEqual({ address: undefined, lastListedAt: 5 })
  })

  it('keeps the last address of a broker that has replicas but is no longer registered', () => {
    const dead = topology({ brokers: [1], topics: { t: [{ leader: 1, replicas: [1, 2], isr: [1] }] } })
    expect(nextKnownBrokers(knownBrokersOf(1, 2), dead, 5, hour).get(2)).toEqual({
      address: addressOf(2),
      lastListedAt: 5,
    })
  })

  it('does not expect a broker that appears only in an ISR or an offline list', () => {
    const odd = topology({ brokers: [1], topics: { t: [{ leader: 1, replicas: [1], isr: [1, 8], offline: [9] }] } })
    expect([...nextKnownBrokers(noBrokers, odd, 5, hour).keys()]).toEqual([1])
  })

  it.each([
    ['just before the end of its retention', hour - 1, [1, 2]],
    ['at its end', hour, [1]],
    ['long after', 50 * hour, [1]],
  ])('keeps a broker that has left the metadata for the retention time: %s', (_, now, expected) => {
    const knownBrokers = nextKnownBrokers(knownBrokersOf(1, 2), topology({ brokers: [1] }), now, hour)
    expect([...knownBrokers.keys()]).toEqual(expected)
    expect(knownBrokers.get(2)?.lastListedAt ?? 0).toBe(0)
  })

  describe('soon forgets a broker that left without replicas', () => {
    const topics = { t: [{ leader: 1, replicas: [1, 2] }] }
    const empty = topology({ brokers: [1, 2], topics })
    const left = (metadata: Topology, ...seconds: readonly number[]): readonly number[] => {
      const last = seconds.reduce(
        (knownBrokers, at) => nextKnownBrokers(knownBrokers, metadata, at * 1_000, hour),
        knownBrokersOf(1, 2, 4),
      )
      return [...last.keys()]
    }

    it.each<[string, Topology, readonly number[], readonly number[]]>([
      ['forgotten: it was decommissioned', empty, [600, 605, 610], [1, 2]],
      ['kept: it may only be restarting', empty, [600, 605, 609], [1, 2, 4]],
      ['kept: this is the first response after a long gap', empty, [3_000], [1, 2, 4]],
      ['kept: it may have replicas of hidden topics', { ...empty, deniedTopics: ['x'] }, [600, 700], [1, 2, 4]],
      [
        'kept: there are no topics yet, so no broker has replicas',
        topology({ brokers: [1, 2] }),
        [600, 700],
        [1, 2, 4],
      ],
      [
        'kept: it crashed, and has replicas',
        topology({ brokers: [1, 2], topics: { t: [{ leader: 1, replicas: [1, 4], isr: [1] }] } }),
        [600, 700],
        [1, 2, 4],
      ],
    ])('%s', (_, metadata, seconds, expected) => {
      expect(left(metadata, ...seconds)).toEqual(expected)
    })

    it('the wait starts over if the broker is listed in between', () => {
      const back = nextKnownBrokers(
        nextKnownBrokers(knownBrokersOf(1, 2, 4), empty, 1_000, hour),
        topology({ brokers: [1, 2, 4], topics }),
        6_000,
        hour,
      )
      const gone = nextKnownBrokers(back, empty, 11_000, hour)
      expect([...nextKnownBrokers(gone, empty, 16_000, hour).keys()]).toEqual([1, 2, 4])
    })
  })

  it('counts the retention from the last time the broker was in the metadata', () => {
    const named = nextKnownBrokers(
      knownBrokersOf(2),
      topology({ brokers: [], topics: { t: [{ leader: -1, replicas: [2] }] } }),
      hour,
      hour,
    )
    expect([...nextKnownBrokers(named, topology({ brokers: [] }), 2 * hour - 1, hour).keys()]).toEqual([2])
    expect([...nextKnownBrokers(named, topology({ brokers: [] }), 2 * hour, hour).keys()]).toEqual([])
  })

  it('gives an address to the broker now registered with it, and removes it from the former one', () => {
    const moved = topology({ brokers: [{ id: 4, ...addressOf(1) }], topics: { t: [{ leader: 4, replicas: [4, 1] }] } })
    const knownBrokers = nextKnownBrokers(knownBrokersOf(1), moved, 5, hour)
    expect(knownBrokers.get(4)?.address).toEqual(addressOf(1))
    expect(knownBrokers.get(1)).toEqual({ address: undefined, lastListedAt: 5 })
  })

  it('also removes the address from a broker that is only retained', () => {
    const knownBrokers = nextKnownBrokers(
      knownBrokersOf(1),
      topology({ brokers: [{ id: 4, ...addressOf(1) }] }),
      5,
      hour,
    )
    expect(knownBrokers.get(1)).toEqual({ address: undefined, lastListedAt: 0, unlistedSince: 5 })
  })

  it('follows a broker to its new address', () => {
    const moved = topology({ brokers: [{ id: 1, host: 'elsewhere', port: 1 }] })
    expect(nextKnownBrokers(knownBrokersOf(1), moved, 5, hour).get(1)?.address).toEqual({ host: 'elsewhere', port: 1 })
  })

  it.each([
    ['registered', Array.from({ length: 20_000 }, (_, id) => id), []],
    ['listed as replicas', [1], Array.from({ length: 20_000 }, (_, id) => id)],
  ])('a malicious response cannot grow the list without bound: %s', (_, brokers, replicas) => {
    const hostile = topology({ brokers, topics: { t: [{ leader: 1, replicas }] } })
    const knownBrokers = nextKnownBrokers(knownBrokersOf(30_000), hostile, 5, hour)
    expect(knownBrokers.size).toBe(10_000)
    expect(knownBrokers.has(1)).toBe(true)
  })

  it('does not modify its input', () => {
    const before = knownBrokersOf(1, 2)
    nextKnownBrokers(before, topology({ brokers: [{ id: 4, ...addressOf(1) }] }), 2 * hour, hour)
    expect(before).toEqual(knownBrokersOf(1, 2))
  })
})
