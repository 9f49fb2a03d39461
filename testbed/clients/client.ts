/** Creates topics, produces records and commits offsets with kafkajs. */
import { Kafka, logLevel, Partitioners, type Admin } from 'kafkajs'
import { fetchMetadata } from '../drills/kafka.ts'
import type { NewTopic } from '../types.ts'
import { waitUntil, withDeadline } from '../helpers/wait.ts'

const DEADLINE_MS = 60_000
const REQUEST_MS = 15_000
const BATCH = 1_000

/** A client for changing the cluster. Drills never use it as ground truth: Kafka's command-line tools provide that. */
function client(bootstrap: readonly string[]): Kafka {
  return new Kafka({
    clientId: 'testbed',
    brokers: [...bootstrap],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 2_000,
    requestTimeout: REQUEST_MS,
    enforceRequestTimeout: true,
    retry: { initialRetryTime: 100, maxRetryTime: 1_000, retries: 20 },
  })
}

export async function withAdmin<T>(
  bootstrap: readonly string[],
  what: string,
  work: (admin: Admin) => Promise<T>,
): Promise<T> {
  const admin = client(bootstrap).admin()
  try {
    await withDeadline(`${what}: connect`, admin.connect(), DEADLINE_MS)
    return await withDeadline(what, work(admin), DEADLINE_MS)
  } finally {
    await admin.disconnect()
  }
}

/** Waits until every broker is registered and a controller is elected. */
export async function waitForBrokers(bootstrap: readonly string[]): Promise<void> {
  await withAdmin(bootstrap, 'all brokers registered', (admin) =>
    waitUntil(
      `${bootstrap.length} registered brokers`,
      async () => {
        const cluster = await admin.describeCluster()
        return cluster.brokers.length === bootstrap.length && cluster.controller !== null
      },
      DEADLINE_MS,
    ),
  )
}

export async function createTopic(bootstrap: readonly string[], topic: NewTopic): Promise<void> {
  const configEntries = Object.entries(topic.config ?? {}).map(([name, value]) => ({ name, value }))
  const shape =
    topic.replicaAssignment === undefined
      ? { numPartitions: topic.partitions ?? 1, replicationFactor: topic.replicationFactor ?? 1 }
      : { replicaAssignment: parseReplicaAssignment(topic.replicaAssignment) }
  await withAdmin(bootstrap, `create topic ${topic.name}`, async (admin) => {
    const made = await admin.createTopics({
      topics: [{ topic: topic.name, configEntries, ...shape }],
      waitForLeaders: false,
      // The default of 5 s is too short for a machine that runs several clusters.
      timeout: REQUEST_MS - 1_000,
    })
    if (!made) throw new Error(`topic ${topic.name} exists already`)
  })
  // Metadata reaches the other brokers with a delay, and kafkajs fails if it queries a broker that lacks the topic.
  await waitUntil(
    `every broker knows topic ${topic.name} and its leaders`,
    async () => (await Promise.all(bootstrap.map((broker) => leadersOf(broker, topic.name)))).every(areKnown),
    DEADLINE_MS / 2,
  )
}

async function leadersOf(broker: string, topic: string): Promise<readonly number[]> {
  const colon = broker.lastIndexOf(':')
  const { partitions } = await fetchMetadata({ host: broker.slice(0, colon), port: Number(broker.slice(colon + 1)) })
  return [...partitions.values()].filter((partition) => partition.topic === topic).map(({ leader }) => leader)
}

const areKnown = (leaders: readonly number[]): boolean => leaders.length > 0 && leaders.every((leader) => leader >= 0)

/** Parses the format of kafka-topics: `2:3,3:1,1:2` is three partitions with two replicas each. */
export function parseReplicaAssignment(text: string): { partition: number; replicas: number[] }[] {
  return text.split(',').map((replicas, partition) => ({
    partition,
    replicas: replicas.split(':').map((id) => {
      if (!/^\d+$/.test(id))
        throw new Error(`replica assignment ${JSON.stringify(text)}: expected ids such as 2:3,3:1,1:2`)
      return Number(id)
    }),
  }))
}

export async function produce(
  bootstrap: readonly string[],
  topic: string,
  partition: number,
  count: number,
): Promise<void> {
  const producer = client(bootstrap).producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    allowAutoTopicCreation: false,
  })
  const what = `${count} records to ${topic}-${partition}`
  try {
    await withDeadline(`${what}: connect`, producer.connect(), DEADLINE_MS)
    for (let sent = 0; sent < count; sent += BATCH) {
      const messages = Array.from({ length: Math.min(BATCH, count - sent) }, (_, i) => ({
        partition,
        value: `record ${sent + i}`,
      }))
      await withDeadline(what, producer.send({ topic, acks: -1, messages }), DEADLINE_MS)
    }
  } finally {
    await producer.disconnect()
  }
}

/**
 * Commits an offset for each partition from 0 on. Waits for the group's coordinator: on a new cluster it can load for
 * longer than kafkajs retries this call, whatever the client's settings are.
 */
export async function commitOffsets(
  bootstrap: readonly string[],
  groupId: string,
  topic: string,
  offsets: readonly number[],
): Promise<void> {
  const partitions = offsets.map((offset, partition) => ({ partition, offset: String(offset) }))
  const commit = () => withAdmin(bootstrap, 'commit', (admin) => admin.setOffsets({ groupId, topic, partitions }))
  await waitUntil(`a commit of group ${groupId}`, () => commit().then(() => true), 3 * DEADLINE_MS)
}
