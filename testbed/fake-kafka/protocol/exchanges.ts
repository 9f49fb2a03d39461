/** Responses that are written while their request is read. */
import { Reader } from '../../../src/collect/net/reader.ts'
import { Writer } from '../../../src/collect/net/writer.ts'
import type { Request } from './requests.ts'

/** The position of maxTimestamp in a record batch. */
const timestampAt = 35

/** OffsetForLeaderEpoch v4. `endOf` returns the offset at which an epoch ends. */
export function epochEndsBody(
  { body }: Request,
  endOf: (topic: string, partition: number, epoch: number) => { end: number; error?: number },
): Buffer {
  const reader = new Reader(body)
  reader.skip(4) // replica_id
  const writer = new Writer().int32(0)
  forEachPartition(reader, writer, true, (topic, partition) => {
    reader.skip(4) // current_leader_epoch
    const epoch = reader.int32()
    const { end, error = 0 } = endOf(topic, partition, epoch)
    writer.int16(error).int32(partition).int32(epoch).int64(BigInt(end))
  })
  return writer.tags(true).finish()
}

/** Produce v5 to v9. `append` returns the record's offset, or -1 with an error code. */
export function produceBody(
  { body, version, flexible }: Request,
  append: (topic: string, partition: number, timestamp: number) => { offset: number; error?: number },
  throttleTimeMs = 0,
): Buffer {
  const reader = new Reader(body)
  reader.nullableString(flexible) // transactional_id
  reader.skip(6) // acks, timeout_ms
  const writer = new Writer()
  forEachPartition(reader, writer, flexible, (topic, partition) => {
    const bytes = reader.count(flexible, 1)
    const { offset, error = 0 } = append(topic, partition, Number(body.readBigInt64BE(reader.at + timestampAt)))
    reader.skip(bytes)
    writer.int32(partition).int16(error).int64(BigInt(offset)).int64(-1n).int64(0n)
    if (version >= 8) writer.count(0, flexible).string(null, flexible)
  })
  return writer.int32(throttleTimeMs).tags(flexible).finish()
}

/** CreateTopics v2 to v4 for one topic. `create` returns the error code. */
export function createTopicBody(
  { body }: Request,
  create: (name: string, partitionCount: number, configs: Readonly<Record<string, string>>) => number,
): Buffer {
  const reader = new Reader(body)
  reader.skip(4) // one topic
  const [name, partitionCount] = [reader.string(false), reader.int32()]
  reader.skip(2) // replication_factor
  const assigned = reader.list(false, 8, undefined, () => {
    const partition = reader.int32()
    reader.skip(4 * reader.count(false, 4))
    return partition
  })
  const configs = reader.list(false, 4, undefined, () => [reader.string(false), reader.string(false)] as const)
  const error = create(name, Math.max(1, partitionCount, assigned.length), Object.fromEntries(configs))
  return new Writer().int32(0).count(1, false).string(name, false).int16(error).string(null, false).finish()
}

/** Copies the request's topics to the response. `answer` reads the rest of a partition, and writes its response. */
function forEachPartition(
  reader: Reader,
  writer: Writer,
  flexible: boolean,
  answer: (topic: string, partition: number) => void,
): void {
  const each = (item: () => void): void => {
    const count = reader.count(flexible, 1)
    writer.count(count, flexible)
    for (let i = 0; i < count; i++) {
      item()
      reader.tags(flexible)
      writer.tags(flexible)
    }
  }
  each(() => {
    const topic = reader.string(flexible)
    writer.string(topic, flexible)
    each(() => answer(topic, reader.int32()))
  })
}
