import { describe, expect, it } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { apiVersionsCall } from '../../../src/collect/kafka/api-versions.ts'
import {
  decodeListOffsets,
  earliest,
  latest,
  listOffsetsCall,
  listOffsetsVersion,
  newestTimestamp,
} from '../../../src/collect/kafka/list-offsets.ts'
import { apiVersionsBody, listOffsetsBody, noTags, unknownTags } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { requestedOffsets } from '../../../testbed/fake-kafka/protocol/requests.ts'
import { topicsOf } from '../../support/listed-offsets.ts'
import { failureOf, valueOf } from '../../support/results.ts'
import { layoutOf } from '../../support/views.ts'

const versions = [1, 2, 3, 4, 5, 6]

describe.each(versions)('ListOffsets v%d', (version) => {
  const offsets: readonly (readonly [bigint, number])[] = [
    [0n, 0],
    [2n ** 31n - 1n, 2 ** 31 - 1],
    [2n ** 31n, 2 ** 31],
    [2n ** 32n - 1n, 2 ** 32 - 1],
    [2n ** 32n, 2 ** 32],
    [2n ** 53n - 1n, 2 ** 53 - 1],
    [2n ** 53n, 2 ** 53],
    [2n ** 63n - 1n, 2 ** 63],
    [-1n, Number.NaN],
    [-(2n ** 63n), Number.NaN],
  ]
  it.each([
    ['without tagged fields', noTags],
    ['with unknown tagged fields', unknownTags],
  ])('%s: offsets of every size', (_, tags) => {
    const partitions = offsets.map(([offset], partition) => ({ partition, offset }))
    const reply = listOffsetsBody(
      version,
      [
        { topic: 'a', partitions },
        { topic: 'b', partitions: [] },
      ],
      tags,
    )
    const [a, b] = topicsOf(valueOf(decodeListOffsets(reply, version)))
    expect(a?.topic).toBe('a')
    expect(a?.partitions).toEqual(offsets.map((_, partition) => partition))
    expect(a?.offsets).toEqual(offsets.map(([, value]) => value))
    expect(a?.errors).toEqual(offsets.map(() => 0))
    expect(b).toEqual({ topic: 'b', partitions: [], offsets: [], errors: [] })
  })

  it('ignores the offset of a partition with an error', () => {
    const partitions = [6, 3, 78, -1].map((error, partition) => ({ partition, offset: 5n, error }))
    const [topic] = topicsOf(
      valueOf(decodeListOffsets(listOffsetsBody(version, [{ topic: 'a', partitions }]), version)),
    )
    expect(topic?.offsets).toEqual([Number.NaN, Number.NaN, Number.NaN, Number.NaN])
    expect(topic?.errors).toEqual([6, 3, 78, -1])
  })

  it('requests exactly the given rows, as a consumer that reads up to the high watermark', () => {
    const layout = layoutOf({ a: [0, 1, 2], b: [0], c: [0, 5] })
    const offered = new Map([[apiKeys.ListOffsets, { min: version, max: version }]])
    for (const timestamp of [latest, earliest] as const) {
      const call = listOffsetsCall(offered, layout, Int32Array.of(0, 2, 5), timestamp)
      if (call === undefined) throw new Error('no common version')
      expect(call.version).toBe(version)
      expect(requestedOffsets(call)).toEqual([
        { topic: 'a', partition: 0, timestamp },
        { topic: 'a', partition: 2, timestamp },
        { topic: 'c', partition: 5, timestamp },
      ])
    }
  })

  it('requests no partitions if there are no rows', () => {
    const offered = new Map([[apiKeys.ListOffsets, { min: version, max: version }]])
    const call = listOffsetsCall(offered, layoutOf({ a: [0] }), new Int32Array(), latest)
    expect(call && requestedOffsets(call)).toEqual([])
  })
})

it('requests the largest timestamp from any replica, which needs v7', () => {
  const [layout, rows] = [layoutOf({ a: [0] }), Int32Array.of(0)]
  const offers = (max: number) => new Map([[apiKeys.ListOffsets, { min: 1, max }]])
  expect(listOffsetsCall(offers(6), layout, rows, newestTimestamp)).toBeUndefined()
  const call = listOffsetsCall(offers(9), layout, rows, newestTimestamp)
  if (call === undefined) throw new Error('no common version')
  expect(call.version).toBe(7)
  expect(requestedOffsets(call)).toEqual([{ topic: 'a', partition: 0, timestamp: -3, isReplica: true }])
  const partitions = [{ partition: 0, offset: 41n, timestamp: 1_700_000_000_123n }]
  const reply = listOffsetsBody(7, [{ topic: 'a', partitions }])
  expect(topicsOf(valueOf(call.decode(reply)))).toMatchObject([{ topic: 'a', offsets: [1_700_000_000_123] }])
})

describe('the version of ListOffsets', () => {
  const table = [
    [0, 9, 6],
    [0, 5, 5],
    [0, 0, undefined],
    [7, 9, undefined],
  ] as const
  it.each(table)('broker %d to %d: %s', (min, max, version) => {
    const offered = new Map([[apiKeys.ListOffsets, { min, max }]])
    expect(listOffsetsCall(offered, layoutOf({ a: [0] }), Int32Array.of(0), latest)?.version).toBe(version)
  })
})

describe('ApiVersions', () => {
  it('decodes the supported versions', () => {
    const versions = valueOf(apiVersionsCall.decode(apiVersionsBody({ 2: [0, 7], 3: [0, 12], 18: [0, 3] })))
    expect(versions).toEqual(
      new Map([
        [2, { min: 0, max: 7 }],
        [3, { min: 0, max: 12 }],
        [18, { min: 0, max: 3 }],
      ]),
    )
  })

  it('fails on an error code', () => {
    expect(failureOf(apiVersionsCall.decode(apiVersionsBody({}, 35)))).toEqual({
      reason: 'protocol',
      detail: 'ApiVersions refused with error 35',
    })
  })
})

it.each([
  [3, undefined],
  [4, Int32Array.of(7, 2)],
  [6, Int32Array.of(7, 2)],
])('v%i has the leader epoch of each partition from v4 on', (version, expected) => {
  const partitions = [7, 2].map((leaderEpoch, partition) => ({ partition, offset: 5n, leaderEpoch }))
  const reply = listOffsetsBody(version, [{ topic: 'a', partitions }])
  expect(valueOf(decodeListOffsets(reply, version)).leaderEpochs).toEqual(expected)
})

it.each([
  [6, 3],
  [7, 5],
])('asks a server with Metadata v%i for ListOffsets v%i', (metadata, expected) => {
  const versions = new Map([
    [apiKeys.Metadata, { min: 0, max: metadata }],
    [apiKeys.ListOffsets, { min: 0, max: 5 }],
  ])
  expect(listOffsetsVersion(versions)).toBe(expected)
})

it.for([1, 6])('v%i: takes the names of topics from the response, whatever was requested', (version) => {
  const names = ['same', 'ab', 'longer', 'é']
  const reply = listOffsetsBody(
    version,
    names.map((topic) => ({ topic, partitions: [] })),
  )
  const { topics } = valueOf(decodeListOffsets(reply, version, ['same', 'ac', 'long', 'Ã©']))
  expect(topics.map(({ topic }) => topic)).toEqual(names)
})
