/** An acks=all producer of numbered records that survives hung brokers, and the check that no acknowledged record is lost. */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel, Partitioners, type Producer } from 'kafkajs'
import type { Cluster } from '../../types.ts'
import { waitUntil, withDeadline } from '../../wait.ts'
import { PARTITIONS, TOPIC } from './outage.ts'

export interface Rhythm {
  readonly everyMs: number
  /** After this time the producer gives a write up and looks for a new leader. Kafka's Java client waits 30 s. */
  readonly writeDeadlineMs: number
}

const USUAL: Rhythm = { everyMs: 250, writeDeadlineMs: 10_000 }
const READ_DEADLINE_MS = 60_000

function clientOf(bootstrap: readonly string[], retries: number, { writeDeadlineMs } = USUAL): Kafka {
  return new Kafka({
    clientId: 'drill-producer',
    brokers: [...bootstrap],
    logLevel: logLevel.NOTHING,
    connectionTimeout: Math.min(2_000, writeDeadlineMs),
    requestTimeout: writeDeadlineMs,
    enforceRequestTimeout: true,
    retry: { retries },
  })
}

function producerOf(bootstrap: readonly string[], rhythm = USUAL): Producer {
  const createPartitioner = Partitioners.DefaultPartitioner
  return clientOf(bootstrap, 0, rhythm).producer({ createPartitioner, allowAutoTopicCreation: false })
}

/** Returns the error's message, or undefined if the record was acknowledged. */
async function write(producer: Producer, partition: number, value: string): Promise<string | undefined> {
  try {
    await producer.connect()
    await producer.send({ topic: TOPIC, acks: -1, timeout: USUAL.writeDeadlineMs, messages: [{ partition, value }] })
    return undefined
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

/** Writes one record on a connection of its own. */
export async function writeOnce(bootstrap: readonly string[], partition: number): Promise<void> {
  const producer = producerOf(bootstrap)
  await write(producer, partition, 'unnumbered')
  await producer.disconnect()
}

export class NumberedProducer {
  /** The longest time between two acknowledgements in one partition. */
  longestStallMs = 0
  /** The writes that Kafka answered with NOT_ENOUGH_REPLICAS or NOT_ENOUGH_REPLICAS_AFTER_APPEND. */
  underMinIsr = 0
  readonly #bootstrap: () => readonly string[]
  readonly #rhythm: Rhythm
  /** Distinguishes this producer's records from those of earlier producers. */
  readonly #name = randomUUID()
  readonly #acknowledged = new Set<string>()
  /** Partition -> `performance.now()` of its last acknowledgement. */
  readonly #acknowledgedAt = new Map<number, number>()
  #loops: Promise<void>[] = []
  #isRunning = true

  /** `bootstrap` must leave out the broken broker: kafkajs would keep asking it for metadata. */
  constructor(bootstrap: readonly string[] | (() => readonly string[]), rhythm = USUAL) {
    this.#rhythm = rhythm
    this.#bootstrap = typeof bootstrap === 'function' ? bootstrap : () => bootstrap
  }

  get acknowledged(): number {
    return this.#acknowledged.size
  }

  async start(): Promise<void> {
    this.#loops = PARTITIONS.map((partition) => this.#writeTo(partition))
    await waitUntil('the first writes', () => this.#acknowledgedAt.size === PARTITIONS.length, READ_DEADLINE_MS)
  }

  silentSeconds(partition: number): number {
    return (performance.now() - (this.#acknowledgedAt.get(partition) ?? 0)) / 1000
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    await withDeadline('the producer stops', Promise.all(this.#loops), READ_DEADLINE_MS)
  }

  /** Reads the topic to its end, and returns how many acknowledged records are not in it. */
  async countLost(cluster: Pick<Cluster, 'bootstrap'>): Promise<number> {
    const client = clientOf(cluster.bootstrap, 8)
    const consumer = client.consumer({ groupId: `drill-${Date.now()}`, maxWaitTimeInMs: 100 })
    const missing = new Set(this.#acknowledged)
    const unread = new Set<number>(PARTITIONS)
    try {
      await withDeadline(
        'the consumer subscribes',
        consumer.subscribe({ topic: TOPIC, fromBeginning: true }),
        READ_DEADLINE_MS,
      )
      const running = consumer.run({
        autoCommit: false,
        eachBatch: ({ batch }) => {
          for (const { value } of batch.messages) missing.delete(String(value))
          if (batch.offsetLag() === '0') unread.delete(batch.partition)
          return Promise.resolve()
        },
      })
      await withDeadline('the consumer joins', running, READ_DEADLINE_MS)
      await waitUntil(`${TOPIC} is read to its end`, () => unread.size === 0, READ_DEADLINE_MS)
      return missing.size
    } finally {
      await consumer.disconnect()
    }
  }

  async #writeTo(partition: number): Promise<void> {
    let producer = producerOf(this.#bootstrap(), this.#rhythm)
    for (let number = 0; this.#isRunning; number++) {
      const value = `${this.#name}:${partition}:${number}`
      const error = await write(producer, partition, value)
      if (error === undefined) {
        this.#acknowledged.add(value)
        const now = performance.now()
        this.longestStallMs = Math.max(this.longestStallMs, now - (this.#acknowledgedAt.get(partition) ?? now))
        this.#acknowledgedAt.set(partition, now)
      } else {
        if (error.includes('fewer in-sync replicas')) this.underMinIsr++
        // kafkajs does not refresh its metadata after a timeout, so only a new client finds the new leader.
        await producer.disconnect()
        producer = producerOf(this.#bootstrap(), this.#rhythm)
      }
      await sleep(this.#rhythm.everyMs)
    }
    await producer.disconnect()
  }
}
