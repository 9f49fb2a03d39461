import { apiKeys } from '../../src/kafka/api.ts'
import { Reader } from '../../src/net/reader.ts'
import { Writer } from '../../src/net/writer.ts'
import { FakeBroker } from './broker.ts'
import { fetchBody } from './protocol/fetch-replies.ts'
import type { Request } from './protocol/requests.ts'

/** The position of maxTimestamp in a record batch. */
const timestampAt = 35

/** A broker that keeps one log for the canary's records, whatever their partition. */
export class FakeCanaryBroker {
  readonly broker: FakeBroker
  /** Offset -> the record's timestamp. */
  log: number[] = []
  /** Partition -> the error code of a write. */
  produceErrors: Readonly<Record<number, number>> = {}
  fetchError = 0
  throttleTimeMs = 0
  creationError = 0

  private constructor(broker: FakeBroker) {
    this.broker = broker
    broker.bodyOf = (request) => this.#body(request)
  }

  /** The versions are those of Kafka 2.1. */
  static async start(): Promise<FakeCanaryBroker> {
    const versions = {
      [apiKeys.Produce]: [0, 7],
      [apiKeys.Fetch]: [0, 10],
      [apiKeys.Metadata]: [0, 7],
      [apiKeys.CreateTopics]: [0, 3],
      [apiKeys.CreatePartitions]: [0, 1],
    } as const
    return new FakeCanaryBroker(await FakeBroker.start({ versions }))
  }

  #body({ api, body }: Request): Buffer {
    if (api === 'Produce') return this.#produce(body)
    if (api !== 'Fetch') {
      return new Writer()
        .int32(0)
        .count(1, false)
        .string('canary', false)
        .int16(this.creationError)
        .string('no', false)
        .finish()
    }
    const error = this.fetchError
    return fetchBody(body, (offset) => ({ error, offset, timestamp: this.log[offset] ?? 0, isControl: false }))
  }

  #produce(body: Buffer): Buffer {
    const reader = new Reader(body)
    reader.skip(12) // transactional_id, acks, timeout_ms, one topic
    const response = new Writer().count(1, false).string(reader.string(false), false)
    const count = reader.count(false, 8)
    response.count(count, false)
    for (let i = 0; i < count; i++) {
      const partition = reader.int32()
      const timestamp = Number(reader.bytes().readBigInt64BE(timestampAt))
      const error = this.produceErrors[partition] ?? 0
      const offset = error === 0 ? this.log.push(timestamp) - 1 : -1
      response.int32(partition).int16(error).int64(BigInt(offset)).int64(-1n).int64(0n)
    }
    return response.int32(this.throttleTimeMs).finish()
  }
}
