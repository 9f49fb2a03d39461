import { describe, expect, it } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { canFetchMany, decodeOffsetFetch, offsetFetchCall } from '../../../src/collect/kafka/offset-fetch.ts'
import { offsetFetchBody } from '../../../testbed/fake-kafka/protocol/group-replies.ts'
import { expectRejectsBadLengths } from '../../support/hostile.ts'
import { noTags, unknownTags } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const versions = [2, 3, 4, 5, 6, 7, 8, 9]
const supports = (min: number, max: number) => new Map([[apiKeys.OffsetFetch, { min, max }]])
const billing = {
  group: 'billing',
  topics: [
    {
      topic: 'orders',
      partitions: [
        { partition: 0, offset: 2n ** 40n },
        { partition: 3, offset: -1n },
      ],
    },
    {
      topic: 'bills',
      partitions: [
        { partition: 1, offset: 5n, error: 88 },
        { partition: 2, offset: 0n },
      ],
    },
  ],
}
const loading = { group: 'loading', error: 14, topics: [] }
const audit = { group: 'audit', topics: [{ topic: 'orders', partitions: [{ partition: 0, offset: 9n }] }] }

describe.each(versions)('OffsetFetch v%i', (version) => {
  it.each([
    ['without tagged fields', noTags],
    ['with unknown tagged fields', unknownTags],
  ])('%s: the offsets of one group in columns', (_, tags) => {
    const decoded = valueOf(decodeOffsetFetch(offsetFetchBody(version, [billing], tags), version, ['billing']))
    expect(decoded).toEqual({
      groups: [{ group: 'billing', errorCode: 0, first: 0, end: 2 }],
      topics: [
        { topic: 'orders', first: 0, end: 2 },
        { topic: 'bills', first: 2, end: 4 },
      ],
      partitions: Int32Array.of(0, 3, 1, 2),
      offsets: Float64Array.of(2 ** 40, Number.NaN, Number.NaN, 0),
      errors: Int16Array.of(0, 0, 88, 0),
    })
  })

  it('returns an error code as data', () => {
    const decoded = valueOf(decodeOffsetFetch(offsetFetchBody(version, [loading]), version, ['loading']))
    expect(decoded.groups).toEqual([{ group: 'loading', errorCode: 14, first: 0, end: 0 }])
  })

  it('rejects truncation and invalid lengths', () => {
    const reply = offsetFetchBody(version, [billing])
    expectRejectsBadLengths((bytes) => decodeOffsetFetch(bytes, version, ['billing']), reply)
  })
})

describe('the OffsetFetch request', () => {
  const group = Buffer.from('g').toString('hex')
  const table = [
    [2, `0001${group} ffffffff`],
    [5, `0001${group} ffffffff`],
    [6, `02${group} 00 00`],
    [7, `02${group} 00 00 00`],
    [8, `02 02${group} 00 00 00 00`],
    [9, `02 02${group} 00 ffffffff 00 00 00 00`],
  ] as const
  it.each(table)('v%i: all topics of a group, without waiting for open transactions', (version, hex) => {
    const call = offsetFetchCall(supports(0, version), ['g'])
    expect(call).toMatchObject({ api: 'OffsetFetch', version, flexible: version >= 6 })
    expect(call?.body.toString('hex')).toBe(hex.replaceAll(' ', ''))
  })

  it('never uses v10, which identifies topics by id', () => {
    expect(offsetFetchCall(supports(1, 10), ['g'])?.version).toBe(9)
    expect(offsetFetchCall(supports(10, 11), ['g'])).toBeUndefined()
  })

  it('has several groups from v8 on, and exactly one before', () => {
    expect([7, 8, 9, 10].map((max) => canFetchMany(supports(1, max)))).toEqual([false, true, true, true])
    expect(canFetchMany(new Map())).toBe(false)
    expect(offsetFetchCall(supports(1, 7), ['a', 'b'])).toBeUndefined()
    expect(offsetFetchCall(supports(1, 7), [])).toBeUndefined()
    expect(offsetFetchCall(supports(1, 8), ['a', 'b'])?.version).toBe(8)
  })
})

describe('many groups', () => {
  const names = ['billing', 'loading', 'audit']

  it.each([8, 9])('v%i: each with its own topics and error', (version) => {
    const reply = offsetFetchBody(version, [billing, loading, audit], unknownTags)
    const { groups, topics, offsets } = valueOf(decodeOffsetFetch(reply, version, names))
    expect(groups).toEqual([
      { group: 'billing', errorCode: 0, first: 0, end: 2 },
      { group: 'loading', errorCode: 14, first: 2, end: 2 },
      { group: 'audit', errorCode: 0, first: 2, end: 3 },
    ])
    expect(topics[2]).toEqual({ topic: 'orders', first: 4, end: 5 })
    expect(offsets[4]).toBe(9)
  })

  it('more groups than were requested are rejected', () => {
    const reply = offsetFetchBody(8, [billing, loading, audit])
    expect(failureOf(decodeOffsetFetch(reply, 8, ['billing'])).detail).toContain('at most 1 expected')
  })

  it('topics without partitions take no memory', () => {
    const topics = Array.from({ length: 1_000 }, () => ({ topic: '', partitions: [] }))
    expect(valueOf(decodeOffsetFetch(offsetFetchBody(8, [{ group: 'a', topics }]), 8, ['a'])).topics).toEqual([])
  })
})
