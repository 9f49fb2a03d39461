import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { decodeDescribeCluster } from '../../../src/collect/kafka/describe-cluster.ts'
import { decodeDescribeQuorum } from '../../../src/collect/kafka/describe-quorum.ts'
import { decodeDescribeTopicPartitions } from '../../../src/collect/kafka/describe-topic-partitions.ts'
import { decodeFeatures } from '../../../src/collect/kafka/api-versions.ts'
import { valueOf } from '../../support/results.ts'

interface Exchange {
  readonly node: number
  readonly api: string
  readonly version: number
  readonly reply: string
}

/**
 * Recorded responses of Kafka 4.1.1, from a broker (node 0) and from the controllers 101, 102 and 103 (nodes 1 to 3).
 */
const file = new URL('../../fixtures/kafka/kraft-4.1.1.json', import.meta.url)
const { exchanges } = JSON.parse(readFileSync(file, 'utf8')) as { exchanges: readonly Exchange[] }

describe('KRaft, Kafka 4.1.1', () => {
  const of = (api: string) => exchanges.filter((exchange) => exchange.api === api)
  const body = ({ reply }: Exchange): Buffer => Buffer.from(reply, 'base64')

  it('every node reports the finalized metadata.version', () => {
    expect(new Set(of('ApiVersions').map(({ node }) => node))).toEqual(new Set([0, 1, 2, 3]))
    for (const exchange of of('ApiVersions'))
      expect(valueOf(decodeFeatures(body(exchange))).finalized.get('metadata.version')).toBe(27)
  })

  it('every node reports the highest metadata.version that it supports', () => {
    for (const exchange of of('ApiVersions'))
      expect(valueOf(decodeFeatures(body(exchange))).supported?.get('metadata.version')).toBe(27)
  })

  it('the broker and the active controller describe the quorum, and the other controllers report that they are not the leader', () => {
    const decoded = of('DescribeQuorum').map((exchange) => ({
      ...exchange,
      ...valueOf(decodeDescribeQuorum(body(exchange), exchange.version)),
    }))
    expect([...new Set(decoded.map(({ version }) => version))].sort()).toEqual([0, 1, 2])
    expect(
      decoded
        .filter(({ node }) => node > 0)
        .map(({ errorCode }) => errorCode)
        .filter((errorCode) => errorCode === 0),
    ).toHaveLength(3)
    for (const { node, errorCode, quorum: described, version } of decoded) {
      if (described === undefined) {
        expect([node > 0, errorCode]).toEqual([true, 6])
        continue
      }
      expect(node === 0 || described.leaderId === 100 + node).toBe(true)
      expect(described.voters.map(({ id }) => id).sort()).toEqual([101, 102, 103])
      expect(described.observers.map(({ id }) => id)).toContain(1)
      for (const { logEndOffset, lastFetchMs } of described.voters) {
        expect(logEndOffset).toBeGreaterThan(0)
        expect(lastFetchMs === undefined).toBe(version === 0)
      }
    }
  })

  it('the broker lists brokers and their fencing, and controllers list controllers', () => {
    const decoded = of('DescribeCluster').map((exchange) => ({
      ...exchange,
      ...valueOf(decodeDescribeCluster(body(exchange), exchange.version)),
    }))
    const good = decoded.filter(({ errorCode }) => errorCode === 0)
    // A request for the other endpoint type fails with MISMATCHED_ENDPOINT_TYPE (114), or with INVALID_REQUEST (42) in
    // v0.
    expect([...new Set(decoded.map(({ errorCode }) => errorCode))].sort()).toEqual([0, 114, 42])
    expect(new Set(good.map(({ node }) => node))).toEqual(new Set([0, 1, 2, 3]))
    for (const { node, version, nodes, fenced, clusterId } of good) {
      expect(clusterId).toBe('MkU3OEVBNTcwNTJENDM2Qg')
      expect([...nodes].sort()).toEqual(node === 0 ? [1, 2, 3] : [101, 102, 103])
      expect(fenced).toEqual(version === 2 ? new Set() : undefined)
    }
  })

  it('a topic that does not exist has no partitions', () => {
    const [exchange, ...others] = of('DescribeTopicPartitions')
    expect(others).toEqual([])
    const decoded = valueOf(decodeDescribeTopicPartitions(exchange === undefined ? Buffer.alloc(0) : body(exchange)))
    expect(decoded).toEqual({ partitions: [], next: undefined })
  })
})
