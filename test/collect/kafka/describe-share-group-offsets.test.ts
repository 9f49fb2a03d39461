import { describe, expect, it } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import {
  decodeDescribeShareGroupOffsets,
  describeShareGroupOffsetsCall,
} from '../../../src/collect/kafka/describe-share-group-offsets.ts'
import { shareGroupOffsetsBody } from '../../../testbed/fake-kafka/protocol/group-replies.ts'
import { expectRejectsBadLengths } from '../../support/hostile.ts'
import { unknownTags } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const groups = [
  { group: 'hidden', error: 30, topics: [] },
  {
    group: 'mails',
    topics: [
      {
        topic: 'outbox',
        partitions: [
          { partition: 0, offset: 7n, lag: 3n },
          { partition: 1, offset: -1n },
        ],
      },
      { topic: 'secret', partitions: [{ partition: 0, offset: 4n, lag: 4n, error: 29 }] },
    ],
  },
]

describe.each([0, 1])('DescribeShareGroupOffsets v%i', (version) => {
  it('requests all topics of each group', () => {
    const offered = new Map([[apiKeys.DescribeShareGroupOffsets, { min: 0, max: version }]])
    const call = describeShareGroupOffsetsCall(offered, ['a', 'b'])
    expect(call).toMatchObject({ api: 'DescribeShareGroupOffsets', version, flexible: true })
    expect(call?.variant).toBeUndefined()
    expect(describeShareGroupOffsetsCall(offered, ['a'], 'topic')?.variant).toBe('probe')
    expect(call?.body.toString('hex')).toBe('03' + '02610000' + '02620000' + '00')
  })

  it('decodes start offsets, and the lag from v1 on', () => {
    const decoded = valueOf(
      decodeDescribeShareGroupOffsets(shareGroupOffsetsBody(version, groups, unknownTags), version),
    )
    expect(decoded).toEqual({
      groups: [
        { group: 'hidden', errorCode: 30, first: 0, end: 0 },
        { group: 'mails', errorCode: 0, first: 0, end: 2 },
      ],
      topics: [
        { topic: 'outbox', first: 0, end: 2 },
        { topic: 'secret', first: 2, end: 3 },
      ],
      partitions: Int32Array.of(0, 1, 0),
      offsets: Float64Array.of(7, Number.NaN, Number.NaN),
      lags: Float64Array.of(version === 0 ? Number.NaN : 3, Number.NaN, Number.NaN),
      errors: Int16Array.of(0, 0, 29),
    })
  })

  it('rejects truncation and invalid lengths', () => {
    const reply = shareGroupOffsetsBody(version, groups)
    expectRejectsBadLengths((bytes) => decodeDescribeShareGroupOffsets(bytes, version), reply)
    expect(failureOf(decodeDescribeShareGroupOffsets(reply, version, 1)).detail).toContain('at most 1 expected')
  })
})

it('a broker without share groups gets no request', () => {
  expect(describeShareGroupOffsetsCall(new Map(), ['a'])).toBeUndefined()
})
