/** The requests and responses that the mocks of services need beyond those of the fake broker. */
import { Reader } from '../../../src/net/reader.ts'
import { Writer } from '../../../src/net/writer.ts'
import type { FakeBroker } from '../broker.ts'
import type { Request } from '../protocol/requests.ts'
import type { Values } from './service.ts'

/** The position of maxTimestamp in a record batch. */
const timestampAt = 35

/** ApiVersions v3 and newer, without features. */
export function versionsBody(versions: FakeBroker['versions']): Buffer {
  const entries = Object.entries(versions)
  const writer = new Writer().int16(0).count(entries.length, true)
  for (const [key, [min, max]] of entries) writer.int16(Number(key)).int16(min).int16(max).tags(true)
  return writer.int32(0).tags(true).finish()
}

/** The groups of an OffsetFetch request. */
export function requestedGroups({ body, version, flexible }: Request): readonly string[] {
  const reader = new Reader(body)
  if (version < 8) return [reader.string(flexible)]
  return reader.list(true, 1, undefined, () => {
    const group = reader.string(true)
    if (version >= 9) reader.skip(5) // no member_id, member_epoch
    reader.each(true, 1, undefined, () => {
      reader.skipString(true)
      reader.skip(4 * reader.count(true, 4))
    })
    return group
  })
}

/** OffsetForLeaderEpoch v4: every requested epoch ends at `end`. */
export function epochEndsBody({ body }: Request, end: number): Buffer {
  const reader = new Reader(body)
  reader.skip(4) // replica_id
  const writer = new Writer().int32(0)
  forEachPartition(reader, writer, true, (_, partition) => {
    reader.skip(4) // current_leader_epoch
    writer.int16(0).int32(partition).int32(reader.int32()).int64(BigInt(end))
  })
  return writer.tags(true).finish()
}

/** Produce v5 to v9. `append` returns the record's offset. */
export function produceBody(
  { body, version, flexible }: Request,
  append: (topic: string, partition: number, timestamp: number) => number,
): Buffer {
  const reader = new Reader(body)
  reader.nullableString(flexible) // transactional_id
  reader.skip(6) // acks, timeout_ms
  const writer = new Writer()
  forEachPartition(reader, writer, flexible, (topic, partition) => {
    const bytes = reader.count(flexible, 1)
    const offset = append(topic, partition, Number(body.readBigInt64BE(reader.at + timestampAt)))
    reader.skip(bytes)
    writer.int32(partition).int16(0).int64(BigInt(offset)).int64(-1n).int64(0n)
    if (version >= 8) writer.count(0, flexible).string(null, flexible)
  })
  return writer.int32(0).tags(flexible).finish()
}

/** CreateTopics v2 to v4 for one topic. `create` returns the error code. */
export function createTopicBody(
  { body }: Request,
  create: (name: string, partitionCount: number, configs: Values) => number,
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
