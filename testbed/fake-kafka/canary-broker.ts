import { apiKeys } from '../../src/collect/kafka/api.ts'
import { Writer } from '../../src/collect/net/writer.ts'
import { FakeBroker } from './broker.ts'
import { produceBody } from './protocol/exchanges.ts'
import { fetchBody } from './protocol/fetch-replies.ts'
import type { Request } from './protocol/requests.ts'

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

  #body(request: Request): Buffer {
    const { api, body } = request
    if (api === 'Produce')
      return produceBody(request, (_, partition, time) => this.#append(partition, time), this.throttleTimeMs)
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

  #append(partition: number, timestamp: number): { offset: number; error: number } {
    const error = this.produceErrors[partition] ?? 0
    return { error, offset: error === 0 ? this.log.push(timestamp) - 1 : -1 }
  }
}
