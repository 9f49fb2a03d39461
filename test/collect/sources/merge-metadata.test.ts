import { describe, expect, it } from 'vitest'
import { listOf } from '../../../src/model/helpers/int-lists.ts'
import { hiddenLeader, type ClusterMetadata, type Topology } from '../../../src/model/facts/topology.ts'
import { mergeMetadata, topologyFrom, type MetadataResponse } from '../../../src/collect/sources/merge-metadata.ts'
import { metadataOf } from '../../support/views.ts'

type Topics = Parameters<typeof metadataOf>[0]

function answer(from: string, topics: Topics, controllerId = 1): MetadataResponse {
  return {
    from,
    metadata: metadataOf(topics, {
      controllerId,
      brokers: [{ id: controllerId, host: from, port: 1, rack: undefined }],
    }),
  }
}

/** A KRaft broker's response: a random controller, and the brokers that it considers registered. */
function kraftAnswer(from: string, topics: Topics, ids: readonly number[], controllerId = 1): MetadataResponse {
  const brokers = ids.map((id) => ({ id, host: `kafka${id}`, port: 1, rack: undefined }))
  return { from, metadata: metadataOf(topics, { controllerId, brokers }) }
}

function leaders({ partitions }: ClusterMetadata): readonly number[] {
  return [...partitions.leader]
}

const p = (leader: number, epoch = 0): Topics[string][number] => ({ leader, epoch, replicas: [1, 2, 3], isr: [leader] })

describe('a single response', () => {
  it('is used as it is', () => {
    const { metadata } = answer('a', { t: [p(1)] })
    expect(topologyFrom({ from: 'a', metadata })).toEqual({
      ...metadata,
      respondedFrom: ['a'],
      leaderDisagreements: 0,
      topicDisagreements: 0,
    })
  })
})

describe('merging responses', () => {
  interface Case {
    readonly name: string
    readonly answers: readonly [MetadataResponse, ...MetadataResponse[]]
    readonly kraft?: boolean
    readonly expected: {
      readonly leader: readonly number[]
      readonly respondedFrom: readonly string[]
      readonly disagreements: number
    }
  }
  const cases: readonly Case[] = [
    {
      name: 'identical responses have no disagreement',
      answers: [answer('b', { t: [p(1), p(2)] }), answer('a', { t: [p(1), p(2)] })],
      expected: { leader: [1, 2], respondedFrom: ['a', 'b'], disagreements: 0 },
    },
    {
      name: 'a zombie with older epochs loses, although it comes first',
      answers: [
        answer('a', { t: [p(3, 4), p(3, 7)] }, 3),
        answer('b', { t: [p(1, 5), p(2, 8)] }),
        answer('c', { t: [p(1, 5), p(2, 8)] }),
      ],
      expected: { leader: [1, 2], respondedFrom: ['b', 'c', 'a'], disagreements: 2 },
    },
    {
      name: 'each partition is decided by its own epoch',
      answers: [answer('a', { t: [p(1, 9), p(1, 1)] }), answer('b', { t: [p(2, 1), p(2, 2)] })],
      expected: { leader: [1, 2], respondedFrom: ['a', 'b'], disagreements: 2 },
    },
    {
      name: 'at equal epochs the most authoritative response wins',
      answers: [answer('a', { t: [p(1, 2)] }), answer('b', { t: [p(-1, 2)] })],
      expected: { leader: [1], respondedFrom: ['a', 'b'], disagreements: 1 },
    },
    {
      name: 'a newer epoch without a leader counts too',
      answers: [answer('a', { t: [p(1, 2), p(1, 9)] }), answer('b', { t: [p(-1, 3), p(1, 9)] })],
      expected: { leader: [-1, 1], respondedFrom: ['b', 'a'], disagreements: 1 },
    },
    {
      name: "without epochs, a response with the majority's controller wins",
      answers: [answer('a', { t: [p(3, -1)] }, 3), answer('b', { t: [p(1, -1)] }), answer('c', { t: [p(1, -1)] })],
      expected: { leader: [1], respondedFrom: ['b', 'c', 'a'], disagreements: 1 },
    },
    {
      name: 'responses without a controller get no votes, however many there are',
      answers: [answer('a', { t: [p(3, -1)] }, -1), answer('b', { t: [p(3, -1)] }, -1), answer('c', { t: [p(1, -1)] })],
      expected: { leader: [1], respondedFrom: ['c', 'a', 'b'], disagreements: 1 },
    },
    {
      name: 'in KRaft mode the reported controller is random and is ignored',
      kraft: true,
      answers: [
        kraftAnswer('c', { t: [p(1, -1)] }, [1, 2, 3], 1),
        kraftAnswer('b', { t: [p(1, -1)] }, [1, 2, 3], 1),
        kraftAnswer('a', { t: [p(3, -1)] }, [1, 2, 3], 3),
      ],
      expected: { leader: [3], respondedFrom: ['a', 'b', 'c'], disagreements: 1 },
    },
    {
      name: "in KRaft mode the majority's broker list wins, regardless of epochs",
      kraft: true,
      answers: [
        kraftAnswer('a', { t: [p(3, 4)], u: [p(3, 9)] }, [1, 2, 3]),
        kraftAnswer('b', { t: [p(1, 5)], u: [p(3, 1)] }, [1, 2]),
        kraftAnswer('c', { t: [p(1, 5)], u: [p(3, 1)] }, [1, 2]),
      ],
      expected: { leader: [1, 3], respondedFrom: ['b', 'c', 'a'], disagreements: 1 },
    },
    {
      name: 'only the topics of the most authoritative response are used',
      answers: [answer('a', { new: [p(2, 9)], t: [p(1, 9)] }), answer('b', { old: [p(3)], t: [p(1, 9)] })],
      expected: { leader: [2, 1], respondedFrom: ['a', 'b'], disagreements: 0 },
    },
    {
      name: 'a partition that only one response lists is not a leader disagreement',
      answers: [answer('a', { t: [p(1, 9), p(2, 1)] }), answer('b', { t: [p(1, 9)] })],
      expected: { leader: [1, 2], respondedFrom: ['a', 'b'], disagreements: 0 },
    },
  ]
  it.each(cases)('$name', ({ answers, kraft = false, expected }) => {
    const merged = mergeMetadata(answers, kraft)
    expect(leaders(merged)).toEqual(expected.leader)
    expect(merged.respondedFrom).toEqual(expected.respondedFrom)
    expect(merged.leaderDisagreements).toBe(expected.disagreements)
    for (const permuted of permutations(answers)) expect(mergeMetadata(permuted, kraft)).toEqual(merged)
  })

  it('takes leaders and their addresses from any response while a listener is being renamed', () => {
    const answers = [
      kraftAnswer('a', { t: [p(hiddenLeader, 3), p(1, 3)] }, [1]),
      kraftAnswer('b', { t: [p(2, 3), p(hiddenLeader, 3)] }, [2]),
      kraftAnswer('c', { t: [p(2, 3), p(hiddenLeader, 3)] }, [2]),
    ] as const
    const merged = mergeMetadata(answers, true)
    expect([leaders(merged), merged.leaderDisagreements]).toEqual([[2, 1], 0])
    expect(merged.brokers.map(({ id }) => id)).toEqual([1, 2])
  })

  it('takes brokers and controller from the most authoritative response, and whole rows from the highest epoch', () => {
    const stale = answer('a', { t: [{ leader: 3, epoch: 1, replicas: [3, 2], isr: [3, 2] }] }, 3)
    const fresh = answer('b', { t: [{ leader: 2, epoch: 2, replicas: [3, 2], isr: [2] }] })
    const merged: Topology = mergeMetadata([stale, fresh, answer('c', { t: [p(9, 0)] })], false)
    expect(merged.controllerId).toBe(1)
    expect(merged.brokers.map(({ host }) => host)).toEqual(['b'])
    expect([...listOf(merged.partitions.isr, 0)]).toEqual([2])
    expect([...listOf(merged.partitions.replicas, 0)]).toEqual([3, 2])
    expect([...merged.partitions.leaderEpoch]).toEqual([2])
  })

  it("prefers the last poll's winner, so that an ISR does not flap while it propagates", () => {
    const grown = answer('b', { t: [{ leader: 3, epoch: 4, replicas: [1, 3], isr: [3, 1] }] })
    const lagging = answer('a', { t: [{ leader: 3, epoch: 4, replicas: [1, 3], isr: [3] }] })
    const isr = (lastFrom?: string): number[] => [
      ...listOf(mergeMetadata([lagging, grown], false, lastFrom).partitions.isr, 0),
    ]
    expect(isr('b')).toEqual([3, 1])
    expect(isr('a')).toEqual([3])
    expect(isr('gone')).toEqual([3])
    const newer = answer('a', { t: [{ leader: 1, epoch: 5, replicas: [1, 3], isr: [1] }] })
    expect(mergeMetadata([newer, grown], false, 'b').respondedFrom).toEqual(['a', 'b'])
  })

  it('drops an isolated KRaft broker as the winner, although its epochs are current', () => {
    const cutOff = kraftAnswer('a', { t: [{ leader: 1, epoch: 4, replicas: [1, 3], isr: [1, 3] }] }, [1, 2, 3])
    const others = ['b', 'c'].map((from) =>
      kraftAnswer(from, { t: [{ leader: 1, epoch: 4, replicas: [1, 3], isr: [1] }] }, [1, 2]),
    )
    const merged = mergeMetadata([cutOff, ...others], true, 'a')
    expect(merged.respondedFrom).toEqual(['b', 'c', 'a'])
    expect(merged.brokers.map(({ id }) => id)).toEqual([1, 2])
    expect([...listOf(merged.partitions.isr, 0)]).toEqual([1])
    const [other] = others
    if (other !== undefined) expect(mergeMetadata([cutOff, other], true, 'a').respondedFrom).toEqual(['a', 'b'])
  })

  it('counts topics that some responses lack', () => {
    const merged = mergeMetadata(
      [answer('a', { a: [p(1)], t: [p(1)] }), answer('b', { b: [p(1)], t: [p(1), p(1)] }), answer('c', { t: [p(1)] })],
      false,
    )
    expect(merged.topicDisagreements).toBe(2)
  })
})

function permutations(answers: readonly MetadataResponse[]): [MetadataResponse, ...MetadataResponse[]][] {
  const [first, ...rest] = answers
  if (first === undefined) return []
  if (rest.length === 0) return [[first]]
  return permutations(rest).flatMap((tail) =>
    tail.concat(first).map((_, at): [MetadataResponse, ...MetadataResponse[]] => {
      const all = [...tail.slice(0, at), first, ...tail.slice(at)]
      return [all[0] ?? first, ...all.slice(1)]
    }),
  )
}
