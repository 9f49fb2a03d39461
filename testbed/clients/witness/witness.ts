/**
 * The producer against which the exporter's statements are checked: it writes one record at a time to one partition,
 * with acks=all. Witness.java does the same for the trials that need Kafka's Java client.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel, Partitioners, type Producer, type RetryOptions } from 'kafkajs'
import { withDeadline } from '../../helpers/wait.ts'

const CONNECT_DEADLINE_MS = 10_000
const STOP_DEADLINE_MS = 60_000

export interface Write {
  readonly from: number
  /** Undefined while it is under way. */
  readonly to: number | undefined
  /** The offset that the broker acknowledged. */
  readonly offset?: number
  readonly error?: string
}

export interface ClientSettings {
  readonly connectionTimeout: number
  readonly requestTimeout: number
  /** Without retries, the witness replaces its client after each failed write. */
  readonly retry?: RetryOptions
}

export interface WitnessOptions extends ClientSettings {
  readonly bootstrap: () => readonly string[]
  readonly topic: string
  readonly partition: number
  /** The pause between two writes. */
  readonly everyMs: number
  /** How long the leader waits for its followers. */
  readonly ackTimeoutMs: number
  readonly now: () => number
  /** The value of a record. `number` is its index in `writes`. */
  readonly recordOf: (number: number) => string
  readonly onDone?: (write: Write, value: string) => void
}

export function clientOf(bootstrap: readonly string[], settings: ClientSettings): Kafka {
  const { connectionTimeout, requestTimeout, retry = { retries: 0 } } = settings
  return new Kafka({
    clientId: 'witness',
    brokers: [...bootstrap],
    logLevel: logLevel.NOTHING,
    connectionTimeout,
    requestTimeout,
    enforceRequestTimeout: true,
    retry,
  })
}

/** Each witness has its own client, so that a stalled write cannot delay other partitions. */
export class Witness {
  /** Oldest first. */
  readonly writes: Write[] = []
  readonly #options: WitnessOptions
  #producer: Producer
  #isRunning = true
  #loop: Promise<void> = Promise.resolve()

  constructor(options: WitnessOptions) {
    this.#options = options
    this.#producer = this.#newProducer()
  }

  /** Connects the producer. A client with retries must do this before its first write. */
  connect(): Promise<void> {
    return withDeadline('witness: connect', this.#producer.connect(), CONNECT_DEADLINE_MS)
  }

  /** Writes one record, notes the outcome, and pauses. */
  async write(): Promise<void> {
    const { now, recordOf, onDone, retry, everyMs } = this.#options
    const from = now()
    const number = this.writes.push({ from, to: undefined }) - 1
    const value = recordOf(number)
    const outcome = await this.#send(value)
    const write = { from, to: now(), ...outcome }
    this.writes[number] = write
    onDone?.(write, value)
    if (write.error !== undefined && retry === undefined) {
      // kafkajs does not refresh its metadata after a timeout, so only a new client finds the new leader.
      await this.#producer.disconnect()
      this.#producer = this.#newProducer()
    }
    await sleep(everyMs)
  }

  /** Writes until `stop`. */
  start(): void {
    this.#loop = this.#writeOn()
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    const ended = this.#loop.then(() => this.#producer.disconnect())
    await withDeadline('witness: stop', ended, STOP_DEADLINE_MS)
  }

  async #writeOn(): Promise<void> {
    while (this.#isRunning) await this.write()
  }

  async #send(value: string): Promise<Pick<Write, 'offset' | 'error'>> {
    const { topic, partition, ackTimeoutMs: timeout, retry } = this.#options
    try {
      if (retry === undefined) await this.#producer.connect()
      const [record] = await this.#producer.send({ topic, acks: -1, timeout, messages: [{ partition, value }] })
      return { offset: Number(record?.baseOffset) }
    } catch (error) {
      return { error: String(error) }
    }
  }

  #newProducer(): Producer {
    const client = clientOf(this.#options.bootstrap(), this.#options)
    return client.producer({ createPartitioner: Partitioners.DefaultPartitioner, allowAutoTopicCreation: false })
  }
}
