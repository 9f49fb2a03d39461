import { describe, expect, it } from 'vitest'
import { Reader } from '../../../src/collect/net/reader.ts'
import { Writer } from '../../../src/collect/net/writer.ts'

const hex = (text: string): Reader => new Reader(Buffer.from(text.replaceAll(' ', ''), 'hex'))

describe('integers', () => {
  const int64s = [
    ['0000000000000000', 0],
    ['ffffffffffffffff', -1],
    ['fffffffffffffffe', -2],
    ['000000007fffffff', 2 ** 31 - 1],
    ['0000000080000000', 2 ** 31],
    ['00000000ffffffff', 2 ** 32 - 1],
    ['0000000100000000', 2 ** 32],
    ['0000000100000001', 2 ** 32 + 1],
    ['001fffffffffffff', 2 ** 53 - 1],
    ['0020000000000000', 2 ** 53],
    ['7fffffffffffffff', 2 ** 63],
    ['8000000000000000', -(2 ** 63)],
    ['ffffffff7fffffff', -(2 ** 31) - 1],
  ] as const
  it.each(int64s)('int64 %s is %d', (bytes, value) => expect(hex(bytes).int64()).toBe(value))

  it('reads signed numbers of every width', () => {
    const reader = hex('ff 8000 80000000 7f 00 02')
    expect([reader.int8(), reader.int16(), reader.int32(), reader.int8()]).toEqual([-1, -32768, -(2 ** 31), 127])
    expect([reader.boolean(), reader.boolean()]).toEqual([false, true])
    expect(reader.remaining).toBe(0)
    expect(reader.ok()).toBe(true)
  })

  const varints = [
    ['00', 0],
    ['7f', 127],
    ['8001', 128],
    ['ac02', 300],
    ['ffffffff0f', 2 ** 32 - 1],
    ['8000', 0],
  ] as const
  it.each(varints)('varint %s is %d', (bytes, value) => expect(hex(bytes).uvarint()).toBe(value))

  it('refuses a varint that does not end', () => {
    const reader = hex('ffffffffffff01')
    expect(reader.uvarint()).toBe(0)
    expect(reader.failure).toBe('varint of more than 5 bytes at byte 5 of 7')
  })
})

describe('skipping', () => {
  const strings = [
    [false, '0001 61 ffff 0000 07'],
    [true, '02 61 00 01 07'],
  ] as const
  it.each(strings)('strings, null and empty ones (compact: %s)', (flexible, bytes) => {
    const reader = hex(bytes)
    for (let i = 0; i < 3; i++) reader.skipString(flexible)
    expect([reader.int8(), reader.ok()]).toEqual([7, true])
  })

  it.each([
    [false, '00000002 0001 61 0001 62 00000002 ffff ffffffff 07'],
    [true, '03 02 61 02 62 03 ffff 00 07'],
  ])('arrays of strings, and bytes (compact: %s)', (flexible, bytes) => {
    const reader = hex(bytes)
    reader.skipStrings(flexible)
    reader.skipBytes(flexible)
    reader.skipBytes(flexible)
    expect([reader.int8(), reader.ok()]).toEqual([7, true])
  })

  it('a length beyond the end is a failure', () => {
    for (const pass of ['skipString', 'skipStrings', 'skipBytes'] as const) {
      const reader = hex('7fffffff 00')
      reader[pass](false)
      expect(reader.ok()).toBe(false)
    }
  })
})

describe('past the end', () => {
  const reads: readonly (readonly [string, (reader: Reader) => unknown, unknown])[] = [
    ['int8', (r) => r.int8(), 0],
    ['int16', (r) => r.int16(), 0],
    ['int32', (r) => r.int32(), 0],
    ['int64', (r) => r.int64(), 0],
    ['varint', (r) => r.uvarint(), 0],
    ['boolean', (r) => r.boolean(), false],
    ['string', (r) => r.string(false), ''],
    ['compact string', (r) => r.string(true), ''],
    ['bytes', (r) => r.bytes().length, 0],
    ['count', (r) => r.count(false, 1), 0],
    ['compact count', (r) => r.count(true, 1), 0],
  ]
  it.each(reads)('%s returns an empty value and fails', (_, read, nothing) => {
    const reader = hex('')
    expect(read(reader)).toBe(nothing)
    expect(reader.ok()).toBe(false)
  })

  it('remembers the first failure, and reads nothing after it', () => {
    const reader = hex('0001 02')
    expect(reader.int16()).toBe(1)
    expect(reader.int32()).toBe(0)
    expect(reader.int8()).toBe(0)
    expect(reader.remaining).toBe(0)
    expect(reader.failure).toBe('truncated int32 at byte 2 of 3')
  })
})

describe('counts', () => {
  it('accepts only as many elements as fit in the remaining bytes', () => {
    expect(hex('00000002 00000000').count(false, 2)).toBe(2)
    const reader = hex('00000003 00000000')
    expect(reader.count(false, 2)).toBe(0)
    expect(reader.failure).toBe('count 3 beyond the end at byte 4 of 8')
  })

  it('rejects a count above the limit, even if the elements would fit', () => {
    expect(hex('00000002 00000000').count(false, 1, 2)).toBe(2)
    const reader = hex('00000003 00000000')
    expect(reader.count(false, 1, 2)).toBe(0)
    expect(reader.failure).toBe('count 3, at most 2 expected, at byte 4 of 8')
  })

  it.each(['ffffffff', '80000000', '00000000'])('null or none: %s', (bytes) => {
    const reader = hex(bytes)
    expect(reader.count(false, 4)).toBe(0)
    expect(reader.ok()).toBe(true)
  })

  it.each(['7fffffff', '00010000'])('rejects %s without reading further', (bytes) => {
    const reader = hex(bytes)
    expect(reader.count(false, 1)).toBe(0)
    expect(reader.ok()).toBe(false)
  })

  it('compact counts are one more than the elements, 0 is null', () => {
    expect(hex('00').count(true, 1)).toBe(0)
    expect(hex('01').count(true, 1)).toBe(0)
    expect(hex('03 0000').count(true, 1)).toBe(2)
    const reader = hex('ffffffff7f')
    expect(reader.count(true, 1)).toBe(0)
    expect(reader.ok()).toBe(false)
  })
})

describe('text and bytes', () => {
  it('reads strings, null strings and bytes', () => {
    const reader = hex('0002 6869 ffff 03 c3a9 00 00000001 aa ffffffff')
    expect(reader.string(false)).toBe('hi')
    expect(reader.nullableString(false)).toBeUndefined()
    expect(reader.string(true)).toBe('é')
    expect(reader.nullableString(true)).toBeUndefined()
    expect([...reader.bytes()]).toEqual([0xaa])
    expect(reader.bytes()).toHaveLength(0)
    expect(reader.ok()).toBe(true)
  })

  it("accepts Kafka's maximum string length, and rejects a longer string, which no request could carry", () => {
    const compact = (length: number): Reader =>
      new Reader(
        new Writer()
          .uvarint(length + 1)
          .raw(Buffer.alloc(length, 'x'))
          .finish(),
      )
    expect(compact(32_767).string(true)).toHaveLength(32_767)
    const reader = compact(32_768)
    expect(reader.string(true)).toHaveLength(0)
    expect(reader.ok()).toBe(false)
  })
})

describe('tagged fields', () => {
  it('skips unknown tags', () => {
    const reader = hex('02 00 00 ac02 03 010203 7f')
    reader.tags(true)
    expect(reader.int8()).toBe(127)
    expect(reader.ok()).toBe(true)
  })

  it('reads none in a version without them', () => {
    const reader = hex('05')
    reader.tags(false)
    expect(reader.remaining).toBe(1)
  })

  it.each(['ffffffff7f', '01 00 ffffffff0f', '7f 00 00', '01'])('fails if they extend past the end: %s', (bytes) => {
    const reader = hex(bytes)
    reader.tags(true)
    expect(reader.ok()).toBe(false)
  })
})
