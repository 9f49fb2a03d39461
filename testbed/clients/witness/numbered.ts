/** An acks=all producer of numbered records that survives hung brokers, and the check that no acknowledged record is lost. */
import { randomUUID } from 'node:crypto'
import { PARTITIONS, TOPIC } from '../../drills/degraded/outage.ts'
import type { Cluster } from '../../types.ts'
import { waitUntil, withDeadline } from '../../helpers/wait.ts'
import { clientOf, Witness } from './witness.ts'

export interface Rhythm {
  readonly everyMs: number
  /** After this time the producer gives a write up and looks for a new leader. Kafka's Java client waits 30 s. */
  readonly writeDeadlineMs: number
}

interface Topic {
  readonly name: string
  readonly partitions: readonly number[]
}

const USUAL: Rhythm = { everyMs: 250, writeDeadlineMs: 10_000 }
const READ_DEADLINE_MS = 60_000

function optionsOf({ everyMs, writeDeadlineMs }: Rhythm) {
  return {
    topic: TOPIC,
    everyMs,
    connectionTimeout: Math.min(2_000, writeDeadlineMs),
    requestTimeout: writeDeadlineMs,
    ackTimeoutMs: USUAL.writeDeadlineMs,
    now: () => performance.now(),
  }
}

/** Writes one record on a connection of its own. */
export async function writeOnce(bootstrap: readonly string[], partition: number): Promise<void> {
  const options = optionsOf({ ...USUAL, everyMs: 0 })
  const witness = new Witness({ ...options, bootstrap: () => bootstrap, partition, recordOf: () => 'unnumbered' })
  await witness.write()
  await witness.stop()
}

export class NumberedProducer {
  /** The longest time between two acknowledgements in one partition. */
  longestStallMs = 0
  /** The writes that Kafka answered with NOT_ENOUGH_REPLICAS or NOT_ENOUGH_REPLICAS_AFTER_APPEND. */
  underMinIsr = 0
  readonly #bootstrap: () => readonly string[]
  readonly #rhythm: Rhythm
  readonly #topic: Topic
  /** Distinguishes this producer's records from those of earlier producers. */
  readonly #name = randomUUID()
  readonly #acknowledged = new Set<string>()
  /** Partition -> `performance.now()` of its last acknowledgement. */
  readonly #acknowledgedAt = new Map<number, number>()
  #witnesses: readonly Witness[] = []

  /** `bootstrap` must leave out the broken broker: kafkajs would keep asking it for metadata. */
  constructor(
    bootstrap: readonly string[] | (() => readonly string[]),
    rhythm = USUAL,
    topic: Topic = { name: TOPIC, partitions: PARTITIONS },
  ) {
    this.#topic = topic
    this.#rhythm = rhythm
    this.#bootstrap = typeof bootstrap === 'function' ? bootstrap : () => bootstrap
  }

  get acknowledged(): number {
    return this.#acknowledged.size
  }

  async start(): Promise<void> {
    this.#witnesses = this.#topic.partitions.map((partition) => this.#witnessOf(partition))
    for (const witness of this.#witnesses) witness.start()
    await waitUntil(
      'the first writes',
      () => this.#acknowledgedAt.size === this.#topic.partitions.length,
      READ_DEADLINE_MS,
    )
  }

  silentSeconds(partition: number): number {
    return (performance.now() - (this.#acknowledgedAt.get(partition) ?? 0)) / 1000
  }

  async stop(): Promise<void> {
    await Promise.all(this.#witnesses.map((witness) => witness.stop()))
  }

  /** Reads the topic to its end, and returns how many acknowledged records are not in it. */
  async countLost(cluster: Pick<Cluster, 'bootstrap'>): Promise<number> {
    const client = clientOf(cluster.bootstrap, { ...optionsOf(USUAL), retry: { retries: 8 } })
    const consumer = client.consumer({ groupId: `drill-${Date.now()}`, maxWaitTimeInMs: 100 })
    const missing = new Set(this.#acknowledged)
    const unread = new Set(this.#topic.partitions)
    try {
      await withDeadline(
        'the consumer subscribes',
        consumer.subscribe({ topic: this.#topic.name, fromBeginning: true }),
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
      await waitUntil(`${this.#topic.name} is read to its end`, () => unread.size === 0, READ_DEADLINE_MS)
      return missing.size
    } finally {
      await consumer.disconnect()
    }
  }

  #witnessOf(partition: number): Witness {
    return new Witness({
      ...optionsOf(this.#rhythm),
      topic: this.#topic.name,
      bootstrap: this.#bootstrap,
      partition,
      recordOf: (number) => `${this.#name}:${partition}:${number}`,
      onDone: ({ error }, value) => {
        if (error === undefined) this.#acknowledge(partition, value)
        else if (error.includes('fewer in-sync replicas')) this.underMinIsr++
      },
    })
  }

  #acknowledge(partition: number, value: string): void {
    const now = performance.now()
    this.#acknowledged.add(value)
    this.longestStallMs = Math.max(this.longestStallMs, now - (this.#acknowledgedAt.get(partition) ?? now))
    this.#acknowledgedAt.set(partition, now)
  }
}
