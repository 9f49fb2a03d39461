import { describe, expect, it } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { decodeFetchBatchHeaders, fetchBatchHeadersCall } from '../../../src/collect/kafka/fetch-batch-header.ts'
import { Writer } from '../../../src/collect/net/writer.ts'
import { expectRejectsBadLengths } from '../../support/hostile.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const supports = (min: number, max: number) => new Map([[apiKeys.Fetch, { min, max }]])

interface FakeFetch {
  readonly error?: number
  readonly stable?: bigint
  /** The first offsets of the aborted transactions of producer 7. */
  readonly aborted?: readonly number[]
  readonly records: Buffer | null
}

/** Builds a response for partitions 0, 1, ... of one topic. */
function fetchBody(partitions: readonly FakeFetch[]): Buffer {
  const writer = new Writer().int32(0).int16(0).int32(0).int32(1).string('orders', false).int32(partitions.length)
  for (const [partition, { error = 0, stable = 100n, aborted, records }] of partitions.entries()) {
    writer.int32(partition).int16(error).int64(100n).int64(stable).int64(0n)
    writer.int32(aborted?.length ?? -1)
    for (const first of aborted ?? []) writer.int64(7n).int64(BigInt(first))
    writer.int32(records?.length ?? -1).raw(records ?? Buffer.alloc(0))
  }
  return writer.finish()
}

/** The header of a batch with offsets 40 to 49, without its records. */
function batch(attributes: number, baseTimestamp = 1_000n, maxTimestamp = 2_000n): Buffer {
  return batchAt(40, { attributes, baseTimestamp, maxTimestamp })
}

/** The header of a batch that spans ten offsets. `count` is its number of records. */
function batchAt(
  offset: number,
  { attributes = 0, baseTimestamp = 1_000n, maxTimestamp = 2_000n, producer = -1, count = 10, size = 49 } = {},
): Buffer {
  const head = new Writer().int64(BigInt(offset)).int32(size).int32(3).int8(2).int32(123).int16(attributes).int32(9)
  const times = head.int64(baseTimestamp).int64(maxTimestamp)
  return times.int64(BigInt(producer)).int16(-1).int32(-1).int32(count).finish()
}

/** A message at offset 40 in a format from before Kafka 0.11, with no key and the value "value". */
function message(magic: 0 | 1, attributes: number): Buffer {
  const writer = new Writer()
    .int64(40n)
    .int32(19 + 8 * magic)
    .int32(123)
    .int8(magic)
    .int8(attributes)
  if (magic === 1) writer.int64(1_500n)
  return writer.int32(-1).int32(5).raw(Buffer.from('value')).finish()
}

function fetched(partition: FakeFetch) {
  return valueOf(decodeFetchBatchHeaders(fetchBody([partition]))).partitions[0]
}

const headerOf = (records: Buffer | null) => fetched({ records })?.batch

describe('the Fetch request', () => {
  const wanted = [
    { topic: 'a', partition: 1, offset: 2 ** 33, maxBytes: 256 },
    { topic: 'b', partition: 0, offset: 0, maxBytes: 257 },
    { topic: 'a', partition: 2, offset: 5, maxBytes: 258 },
  ]

  it('uses v10, does not wait, and groups partitions by topic', () => {
    const call = fetchBatchHeadersCall(supports(4, 18), wanted, 65_536, 'committed')
    expect(call).toMatchObject({ api: 'Fetch', version: 10, flexible: false })
    const hex = [
      'ffffffff 00000000 00000000 00010000 01', // replica_id, max_wait_ms, min_bytes, max_bytes, isolation_level
      '00000000 ffffffff', // no session
      '00000002 0001 61 00000002',
      '00000001 ffffffff 0000000200000000 ffffffffffffffff 00000100',
      '00000002 ffffffff 0000000000000005 ffffffffffffffff 00000102',
      '0001 62 00000001',
      '00000000 ffffffff 0000000000000000 ffffffffffffffff 00000101',
      '00000000',
    ]
    expect(call?.body.toString('hex')).toBe(hex.join('').replaceAll(' ', ''))
  })

  it('uses v4 for a broker before Kafka 2.1', () => {
    const call = fetchBatchHeadersCall(supports(0, 8), wanted.slice(0, 1), 65_536, 'committed')
    const hex = 'ffffffff 00000000 00000000 00010000 01 00000001 0001 61 00000001 00000001 0000000200000000 00000100'
    expect([call?.version, call?.body.toString('hex')]).toEqual([4, hex.replaceAll(' ', '')])
    const head = new Writer().int32(0).int32(1).string('a', false).int32(1).int32(1).int16(0).int64(100n).int64(90n)
    const reply = head.int32(-1).int32(61).raw(batch(0)).finish()
    expect(call?.decode(reply)).toMatchObject({
      value: { partitions: [{ topic: 'a', partition: 1, lastStableOffset: 90, batch: { maxTimestamp: 2_000 } }] },
    })
  })

  it('is not sent to a broker that supports neither version', () => {
    expect(fetchBatchHeadersCall(supports(11, 20), wanted, 1, 'committed')).toBeUndefined()
    expect(fetchBatchHeadersCall(supports(0, 3), wanted, 1, 'committed')).toBeUndefined()
  })
})

describe('the header of a batch', () => {
  const plain = {
    baseOffset: 40,
    lastOffset: 49,
    baseTimestamp: 1_000,
    maxTimestamp: 2_000,
    isLogAppendTime: false,
  }
  const table = [
    ['CreateTime', batch(0), plain],
    ['compressed and transactional', batch(0x14), plain],
    [
      'LogAppendTime: maxTimestamp applies to all records',
      batch(0x08),
      { ...plain, baseTimestamp: 2_000, isLogAppendTime: true },
    ],
    ['the log cleaner has overwritten baseTimestamp', batch(0x40), { ...plain, baseTimestamp: undefined }],
    ['no timestamps', batch(0, -1n, -1n), { ...plain, baseTimestamp: undefined, maxTimestamp: undefined }],
    ['followed by another batch', Buffer.concat([batch(0), Buffer.alloc(100, 0xff)]), plain],
  ] as const
  it.each(table)('%s', (_, records, expected) => expect(headerOf(records)).toMatchObject(expected))

  const single = { ...plain, lastOffset: 40, baseTimestamp: 1_500, maxTimestamp: 1_500 }
  const compressed = { ...single, baseOffset: undefined, baseTimestamp: undefined }
  it.each([
    ['format 0: no timestamps', message(0, 0), { ...single, baseTimestamp: undefined, maxTimestamp: undefined }],
    ['format 1', message(1, 0), single],
    ['format 1, compressed: only the last offset is known', message(1, 2), compressed],
    ['format 1, LogAppendTime', message(1, 8), { ...single, isLogAppendTime: true }],
  ])('%s', (_, records, expected) => expect(headerOf(records)).toMatchObject(expected))

  it('in format 1 is undefined if it is truncated', () => {
    for (let length = 0; length < 26; length++) expect(headerOf(message(1, 0).subarray(0, length))).toBeUndefined()
  })

  it('is undefined if it is truncated, or if there are no records', () => {
    for (let length = 0; length < 61; length++) expect(headerOf(batch(0).subarray(0, length))).toBeUndefined()
    expect(headerOf(null)).toBeUndefined()
  })
})

describe('the first batch for consumers', () => {
  const ofProducer = { producer: 7, attributes: 0x10 }
  const end = (offset: number, producer = 7) => batchAt(offset, { producer, attributes: 0x30 })
  const table = [
    ['a batch of records', [batchAt(40)], [], 40],
    ['missing if only a transaction marker follows', [end(40)], [], [50]],
    ['the batch after a transaction marker', [end(40), batchAt(50)], [], 50],
    ['missing if all batches are aborted', [batchAt(40, ofProducer), batchAt(50, ofProducer), end(60)], [30], [70]],
    [
      "another producer's batch within an aborted transaction",
      [batchAt(40, ofProducer), batchAt(50), end(60)],
      [40],
      50,
    ],
    ['the transaction after an aborted one', [batchAt(40, ofProducer), end(50), batchAt(60, ofProducer)], [40], 60],
    ['missing if the next transaction is aborted', [end(40), batchAt(50, ofProducer), end(60)], [50], [70]],
    ['missing if compaction has emptied the batch', [batchAt(40, { count: 0 })], [], [50]],
    ['the batch after a compaction gap', [batchAt(40, { count: 0 }), batchAt(90)], [], 90],
    ['missing after an invalid batch length', [end(40), batchAt(50, { count: 0, size: -12 }), batchAt(60)], [], [50]],
  ] as const
  it.each(table)('is %s', (_, batches, aborted, expected) => {
    const { next, batch: found } = fetched({ records: Buffer.concat(batches), aborted }) ?? {}
    expect(found === undefined ? [next] : next).toEqual(expected)
    expect(found?.baseOffset).toBe(found && next)
  })
})

describe('the Fetch response', () => {
  it('has a separate result for each partition', () => {
    const reply = fetchBody([
      { error: 1, stable: -1n, records: Buffer.alloc(0) },
      { aborted: [1, 2], records: batch(0) },
      { stable: 0n, aborted: [], records: Buffer.alloc(0) },
    ])
    expect(valueOf(decodeFetchBatchHeaders(reply)).partitions).toMatchObject([
      { topic: 'orders', partition: 0, errorCode: 1, next: undefined, batch: undefined },
      { topic: 'orders', partition: 1, errorCode: 0, lastStableOffset: 100, batch: { baseOffset: 40 } },
      { topic: 'orders', partition: 2, errorCode: 0, lastStableOffset: 0, next: undefined, batch: undefined },
    ])
    expect(failureOf(decodeFetchBatchHeaders(reply, 2)).detail).toContain('at most 2 expected')
  })

  it('rejects truncation and invalid lengths', () => {
    expectRejectsBadLengths(
      decodeFetchBatchHeaders,
      fetchBody([{ aborted: [1, 2], records: batch(0) }, { records: message(1, 0) }]),
    )
  })
})
