import { describe, expect, it } from 'vitest'
import type { TopicConfig } from '../../../../src/model/facts/configs.ts'
import {
  minIsrPending,
  minIsrUnknown,
  neededAfterFailover,
  neededInSync,
  nextMinIsr,
  effectiveMinIsr,
  type MinIsr,
} from '../../../../src/engine/subjects/partitions/min-isr.ts'
import { configs, topology } from '../../../../testbed/scenes/facts.ts'
import { layoutOf } from '../../../support/views.ts'

const layout = (...names: readonly string[]) => layoutOf(Object.fromEntries(names.map((name) => [name, [0]])))

describe('min.insync.replicas by topic', () => {
  it('is what was read, or unknown', () => {
    const minIsr = nextMinIsr(undefined, layout('a', 'b'), configs({ a: 2 }), 0)
    expect([...minIsr.byTopic]).toEqual([2, minIsrUnknown])
    expect(minIsr.complete).toBe(false)
    expect(nextMinIsr(undefined, layout('a'), undefined, 0)).toMatchObject({ complete: false })
  })

  it('is unknown rather than pending for topics that exist at startup', () => {
    const first = nextMinIsr(undefined, layout('a', 'b'), undefined, 0)
    expect(nextMinIsr(first, first.layout, configs({ a: 2 }), 100)).toMatchObject({
      complete: false,
      pending: new Map(),
    })
  })

  it('of a topic that appears later is pending for twenty seconds, however many come after it', () => {
    const known = configs({ a: 2 })
    const first = nextMinIsr(undefined, layout('a'), known, 0)
    const second = nextMinIsr(first, layout('a', 'b'), known, 1_000)
    expect([[...second.byTopic], second.complete]).toEqual([[2, minIsrPending], true])
    const third = nextMinIsr(second, layout('a', 'b', 'c'), known, 15_000)
    expect(third.pending).toEqual(
      new Map([
        ['b', 1_000],
        ['c', 15_000],
      ]),
    )
    expect(third.settlesAt).toBe(21_000)
    const late = nextMinIsr(third, third.layout, known, 21_000)
    expect([[...late.byTopic], late.complete]).toEqual([[2, minIsrUnknown, minIsrPending], false])
    expect(nextMinIsr(late, late.layout, known, 22_000)).toMatchObject({ complete: false })
  })

  it('is not pending if the config was refused', () => {
    const first = nextMinIsr(undefined, layout('a'), configs({ a: 2 }), 0)
    const refused = configs({ a: 2 })
    const topics = new Map([
      ...refused.topics,
      ['b', { minInsyncReplicas: undefined, uncleanElection: undefined, observedAt: 0 }] as const,
    ])
    expect(nextMinIsr(first, layout('a', 'b'), { ...refused, topics }, 1)).toMatchObject({ complete: false })
  })

  it.each<[why: string, leader: number, replicas: readonly number[], expected: number]>([
    ['the configured number', 1, [1, 2, 3], 2],
    ['a leader from Kafka 3.7 on requires no more replicas than exist', 1, [1], 1],
    ['an older leader requires the configured number', 2, [2], 2],
    ['older and newer ones side by side: the leader decides', 1, [1], 1],
    ['without a leader the replica count is the limit', -1, [2], 1],
  ])('in a cluster that is being upgraded: %s', (_, leader, replicas, expected) => {
    const { partitions } = topology({ topics: { t: [{ leader, replicas }] } })
    const known = configs({ t: 2 })
    const brokers = new Map([1, 2].map((id) => [id, { values: new Map(), isStrict: id === 2, observedAt: 0 }]))
    const minIsr = nextMinIsr(undefined, partitions.layout, { ...known, brokers }, 0)
    expect(neededInSync(minIsr, partitions, 0)).toBe(expected)
    expect(nextMinIsr(minIsr, partitions.layout, { ...known, brokers }, 1).strict).toBe(minIsr.strict)
  })

  describe('a topic that refuses writes since it was changed', () => {
    type Read = readonly [setting: number | undefined, replicas: number, topicId?: string]
    it.each<[why: string, reads: readonly (Read | undefined)[], expected: unknown, isStrict?: boolean]>([
      [
        'raised above its replicas',
        [
          [1, 1],
          [2, 1],
        ],
        { from: 1, to: 2, replicas: 1, since: 1 },
      ],
      [
        'raised twice: since the first time',
        [
          [1, 1],
          [2, 1],
          [3, 1],
        ],
        { from: 1, to: 3, replicas: 1, since: 1 },
      ],
      [
        'replicas were removed',
        [
          [2, 3],
          [2, 1],
        ],
        { from: 2, to: 2, replicas: 1, since: 1 },
      ],
      [
        'raised, but not above its replicas',
        [
          [1, 3],
          [3, 3],
        ],
        undefined,
      ],
      [
        'already too high when first read',
        [
          [2, 1],
          [2, 1],
        ],
        undefined,
      ],
      [
        'already too high when first read, and raised further',
        [
          [2, 1],
          [3, 1],
        ],
        undefined,
      ],
      [
        'lowered again',
        [
          [1, 1],
          [2, 1],
          [1, 1],
        ],
        undefined,
      ],
      [
        'it got more replicas',
        [
          [1, 1],
          [2, 1],
          [2, 2],
        ],
        undefined,
      ],
      [
        'raised, and cannot be read for a while',
        [[1, 1], [2, 1], undefined, [2, 1]],
        { from: 1, to: 2, replicas: 1, since: 1 },
      ],
      [
        'its setting could not be read before',
        [
          [undefined, 1],
          [2, 1],
        ],
        undefined,
      ],
      [
        'a new topic of the same name',
        [
          [1, 1, 'old'],
          [2, 1, 'new'],
        ],
        undefined,
      ],
      [
        'from Kafka 3.7 on such writes are accepted',
        [
          [1, 1],
          [2, 1],
        ],
        undefined,
        false,
      ],
    ])('%s', (_, reads, expected, isStrict = true) => {
      const only = layout('t')
      let minIsr: MinIsr | undefined
      reads.forEach((read, at) => {
        const [minInsyncReplicas, minReplicationFactor = 0, topicId] = read ?? []
        const config = { minInsyncReplicas, minReplicationFactor, topicId, uncleanElection: undefined, observedAt: at }
        const topics = new Map(read === undefined ? [] : [['t', config]])
        const brokers = new Map([[1, { values: new Map(), isStrict, observedAt: at }]])
        minIsr = nextMinIsr(minIsr, only, { ...configs({}), topics, brokers }, at)
      })
      expect(minIsr?.raised.get('t')).toEqual(expected)
    })
  })

  it('keeps its object identity while nothing changes', () => {
    const known = configs({ a: 2 })
    const first = nextMinIsr(undefined, layout('a'), known, 0)
    expect(nextMinIsr(first, first.layout, known, 1e9)).toBe(first)
    const again = nextMinIsr(first, first.layout, configs({ a: 2 }), 1)
    expect(again).not.toBe(first)
    expect(again.byTopic).toBe(first.byTopic)
    expect(nextMinIsr(first, first.layout, configs({ a: 3 }), 1).byTopic).not.toBe(first.byTopic)
  })
})

describe('brokers that differ in their default', () => {
  const { partitions } = topology({
    topics: {
      own: [{ leader: 3, replicas: [2, 3] }],
      plain: [
        { leader: 2, replicas: [2, 3] },
        { leader: 1, replicas: [1, 2] },
      ],
    },
  })
  const withDefaults = (...defaults: readonly number[]): MinIsr => {
    const topic = { minInsyncReplicas: 1, uncleanElection: false, observedAt: 0 }
    const topics = new Map<string, TopicConfig>([
      ['own', topic],
      ['plain', { ...topic, inheritsMinIsr: true }],
    ])
    const brokers = Object.fromEntries(defaults.map((value, i) => [i + 1, { 'min.insync.replicas': `${value}` }]))
    return nextMinIsr(undefined, partitions.layout, configs({}, { topics }, brokers), 0)
  }
  const rows = [0, 1, 2]

  it("the leader's value counts now, unless the topic has its own", () => {
    expect(rows.map((row) => neededInSync(withDefaults(1, 2, 2), partitions, row))).toEqual([1, 2, 1])
  })

  it('the highest value of the remaining replicas counts after a failover', () => {
    const minIsr = withDefaults(1, 1, 2)
    expect(rows.map((row) => neededAfterFailover(minIsr, partitions, row))).toEqual([1, 2, 1])
    expect(neededAfterFailover(minIsr, partitions, 1, (id) => id !== 3)).toBe(1)
  })

  it("a topic's series has the highest value among its leaders", () => {
    expect(effectiveMinIsr(withDefaults(1, 1, 2), partitions, 1)).toBe(1)
    expect(effectiveMinIsr(withDefaults(1, 2, 1), partitions, 1)).toBe(2)
  })

  it('a new default of the cluster counts before the topic is read again', () => {
    expect(withDefaults(2, 2, 2)).toMatchObject({ differing: undefined, byTopic: Int32Array.of(1, 2) })
  })
})

describe('values from the state file', () => {
  const first = nextMinIsr(
    undefined,
    layout('a', 'b'),
    undefined,
    0,
    new Map([
      ['a', 2],
      ['b', 2],
    ]),
  )

  it('count until their topic is read, and are marked', () => {
    const next = nextMinIsr(first, first.layout, configs({ a: 1 }), 1_000)
    expect([...next.byTopic]).toEqual([1, 2])
    expect([...(next.restored?.byName.keys() ?? [])]).toEqual(['b'])
  })

  it('expire like configs that were read', () => {
    expect(nextMinIsr(first, first.layout, undefined, 900_000)).toMatchObject({ complete: false, restored: undefined })
  })
})
