import { Writer } from '../../../src/collect/net/writer.ts'
import { noTags } from './replies.ts'

export interface FakeProducer {
  readonly id: number
  /** The start offset of the producer's open transaction, or -1 if it has none. */
  readonly start?: number
}

export interface FakeProducers {
  readonly topic: string
  readonly partition: number
  readonly error?: number
  readonly producers?: readonly FakeProducer[]
}

/** `count` producers without a transaction, as an application leaves them that creates a producer for each write. */
export function idleProducers(count: number): readonly FakeProducer[] {
  return Array.from({ length: count }, (_, i) => ({ id: 1_000_000 + i }))
}

export function describeProducersBody(partitions: readonly FakeProducers[], tags = noTags): Buffer {
  const writer = new Writer().int32(0).count(partitions.length, true)
  for (const { topic, partition, error = 0, producers = [] } of partitions) {
    writer.string(topic, true).count(1, true).int32(partition).int16(error).string(null, true)
    writer.count(producers.length, true)
    for (const { id, start = -1 } of producers) {
      writer.int64(BigInt(id)).int32(1).int32(7).int64(1_700_000_000_000n).int32(0).int64(BigInt(start))
      tags(writer, true)
    }
    for (let level = 0; level < 2; level++) tags(writer, true)
  }
  tags(writer, true)
  return writer.finish()
}

export interface FakeTransaction {
  readonly id: string
  readonly producer: number
  readonly state: string
}

export function listTransactionsBody(transactions: readonly FakeTransaction[], error = 0, tags = noTags): Buffer {
  const writer = new Writer().int32(0).int16(error).count(0, true).count(transactions.length, true)
  for (const { id, producer, state } of transactions) {
    writer.string(id, true).int64(BigInt(producer)).string(state, true)
    tags(writer, true)
  }
  tags(writer, true)
  return writer.finish()
}
