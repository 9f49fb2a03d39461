/** A real producer and a real consumer that move one partition at a steady rate. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { withDeadline } from '../../testbed/helpers/wait.ts'
import type { Cluster } from '../../testbed/types.ts'

export const steady = { topic: 'steady', group: 'steady', perSecond: 300 } as const
const sendEveryMs = 50
const deadlineMs = 60_000

export interface Traffic {
  /** When the record at this offset was due (Unix ms). A value is at most as old as its first unreported record. */
  dueAt(offset: number): number
  /** Rejects if the producer has failed. */
  stop(): Promise<void>
}

export async function startTraffic(cluster: Cluster): Promise<Traffic> {
  const { topic, group, perSecond } = steady
  await cluster.createTopic({ name: topic, partitions: 1, replicationFactor: 3 })
  const kafka = new Kafka({ clientId: 'bench', brokers: [...cluster.bootstrap], logLevel: logLevel.NOTHING })
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  const consumer = kafka.consumer({ groupId: group, maxWaitTimeInMs: 100 })
  await withDeadline('the clients to connect', Promise.all([producer.connect(), consumer.connect()]), deadlineMs)
  await withDeadline('the subscription', consumer.subscribe({ topic, fromBeginning: true }), deadlineMs)
  // kafkajs commits after each batch.
  await withDeadline('the consumer to join', consumer.run({ eachBatch: () => Promise.resolve() }), deadlineMs)

  const startedAt = Date.now()
  const stopping = new AbortController()
  async function produce(): Promise<void> {
    let sent = 0
    while (!stopping.signal.aborted) {
      const due = Math.floor(((Date.now() - startedAt) * perSecond) / 1_000)
      const messages = Array.from({ length: due - sent }, () => ({ value: 'record' }))
      if (messages.length > 0) await producer.send({ topic, acks: -1, messages })
      sent = due
      await sleep(sendEveryMs)
    }
  }
  const producing = produce()
  producing.catch(() => undefined)
  return {
    dueAt: (offset) => startedAt + (offset * 1_000) / perSecond,
    async stop() {
      stopping.abort()
      await withDeadline('the producer to stop', producing, deadlineMs)
      await withDeadline(
        'the clients to close',
        Promise.all([producer.disconnect(), consumer.disconnect()]),
        deadlineMs,
      )
    },
  }
}
