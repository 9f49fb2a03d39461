import { describe, expect, it, vi } from 'vitest'
import { decodeMetadata } from '../../../src/collect/kafka/metadata.ts'
import { MetadataCache } from '../../../src/collect/sources/metadata-cache.ts'
import { metadataBody } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { failureOf, valueOf } from '../../support/results.ts'

function bodyOf(leader: number): Buffer {
  const topics = [{ name: 't', partitions: [{ partition: 0, leader, replicas: [1, 2], isr: [1, 2] }] }]
  return metadataBody(9, { clusterId: 'abc', controllerId: 1, brokers: [], topics })
}

function counted(version = 9) {
  return vi.fn((reply: Buffer) => decodeMetadata(reply, version))
}

describe('the cache of Metadata responses', () => {
  it('decodes a response only if it differs in more than the throttle time', () => {
    const cache = new MetadataCache()
    const decode = counted()
    const throttled = bodyOf(1)
    throttled.writeInt32BE(500, 0)
    const first = cache.decode(bodyOf(1), 9, decode)
    expect(cache.decode(throttled, 9, decode)).toBe(first)
    expect([...valueOf(cache.decode(bodyOf(2), 9, decode)).partitions.leader]).toEqual([2])
    expect(decode).toHaveBeenCalledTimes(2)
  })

  it('holds two responses, and evicts the least recently used for a third', () => {
    const cache = new MetadataCache()
    const decode = counted()
    for (const leader of [1, 2, 1, 2, 2, 1]) {
      expect([...valueOf(cache.decode(bodyOf(leader), 9, decode)).partitions.leader]).toEqual([leader])
    }
    expect(decode).toHaveBeenCalledTimes(2)
    cache.decode(bodyOf(3), 9, decode)
    cache.decode(bodyOf(1), 9, decode)
    expect(decode).toHaveBeenCalledTimes(3)
    cache.decode(bodyOf(2), 9, decode)
    expect(decode).toHaveBeenCalledTimes(4)
  })

  it('does not confuse API versions', () => {
    const cache = new MetadataCache()
    cache.decode(bodyOf(1), 9, counted())
    const other = counted(11)
    cache.decode(bodyOf(1), 11, other)
    expect(other).toHaveBeenCalledTimes(1)
  })

  it('does not cache a failure, and keeps its earlier entries', () => {
    const cache = new MetadataCache()
    const decode = counted()
    const first = cache.decode(bodyOf(1), 9, decode)
    const cut = bodyOf(1).subarray(0, 20)
    expect(failureOf(cache.decode(cut, 9, decode)).reason).toBe('protocol')
    expect(failureOf(cache.decode(cut, 9, decode)).reason).toBe('protocol')
    expect(failureOf(cache.decode(Buffer.alloc(2), 9, decode)).reason).toBe('protocol')
    expect(cache.decode(bodyOf(1), 9, decode)).toBe(first)
  })
})
