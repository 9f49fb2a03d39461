/** The topics, producers and consumer groups of a healthy cluster. Kafka's own timeouts and retention intervals apply. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { startClient } from '../../clients/client-process.ts'
import { withAdmin } from '../../clients/client.ts'
import { writeRandom } from '../../clients/kcat.ts'
import { unitDirectoryOf } from '../../servers/layout.ts'
import type { Cluster } from '../../types.ts'
import { Clients, READING_GROUP, TOPIC } from '../overload/clients.ts'

export const MB = 1_000_000
export const MOVED = { topic: 'moved', bytes: 24 * MB }
const EVENTS = { topic: 'events', group: 'analytics' }
const WRITE_EVERY_MS = 3_000
/** At this rate, `events` would fill a disk in about 20 minutes. Retention frees space every 5. */
const bytesPerSecond = { [EVENTS.topic]: 100_000, [MOVED.topic]: 2_000 }

export interface Traffic {
  /** Stops the producers, and returns the number of writes and of failed writes. */
  stop(): Promise<{ readonly sent: number; readonly failed: number }>
}

async function createTopics(cluster: Cluster): Promise<void> {
  const config = { 'min.insync.replicas': '2' }
  const retention = { 'retention.bytes': String(10 * MB), 'segment.bytes': String(2 * MB) }
  const replicaAssignment = '1:2:3,2:3:1,3:1:2'
  await cluster.createTopic({ name: TOPIC, replicaAssignment, config })
  await cluster.createTopic({ name: EVENTS.topic, replicaAssignment, config: { ...config, ...retention } })
  await cluster.createTopic({ name: MOVED.topic, replicaAssignment: '1:2,2:1' })
  // `events` starts beyond its retention, as on a cluster that has been running for a while.
  const written = [
    await writeRandom(cluster, EVENTS.topic, 50 * MB),
    await writeRandom(cluster, MOVED.topic, MOVED.bytes),
  ]
  if (written.includes(false)) throw new Error('the topics could not be filled')
}

export async function startTraffic(cluster: Cluster, out: string): Promise<Traffic> {
  await createTopics(cluster)
  const java = await Clients.start(cluster, join(out, 'java-clients.log'))
  const consumer = ['-b', cluster.bootstrap.join(), '-E', '-f', '%o\n', '-X', 'auto.offset.reset=latest']
  startClient('kcat', [...consumer, '-G', EVENTS.group, EVENTS.topic], {
    cluster,
    logFile: join(out, 'kcat-consumer.log'),
    onReport: () => undefined,
    // The group's lag shows an early exit.
    onExit: () => undefined,
  })
  const batches: Promise<boolean>[] = []
  const timer = setInterval(() => {
    for (const [topic, rate] of Object.entries(bytesPerSecond))
      batches.push(writeRandom(cluster, topic, (rate * WRITE_EVERY_MS) / 1_000))
  }, WRITE_EVERY_MS)
  return {
    async stop() {
      clearInterval(timer)
      const failedBatches = (await Promise.all(batches)).filter((isAcknowledged) => !isAcknowledged).length
      const { sent, latenciesMs } = await java.stop()
      return { sent: sent + batches.length, failed: sent - latenciesMs.length + failedBatches }
    },
  }
}

/** The sum of each group's committed offsets. */
export function committedOffsets(cluster: Cluster): Promise<readonly number[]> {
  const groups = [
    { groupId: READING_GROUP, topics: [TOPIC] },
    { groupId: EVENTS.group, topics: [EVENTS.topic] },
  ]
  return withAdmin(cluster.bootstrap, 'committed offsets', async (admin) => {
    const sums: number[] = []
    for (const group of groups) {
      const partitions = (await admin.fetchOffsets(group)).flatMap((topic) => topic.partitions)
      sums.push(partitions.reduce((sum, { offset }) => sum + Number(offset), 0))
    }
    return sums
  })
}

/** The sum of the log start offsets of `events` on a broker, from the names of the segment files. */
export function logStartOffsets({ directory }: Cluster, broker: number): number {
  const starts = [0, 1, 2].map((partition) => {
    const files = readdirSync(
      join(unitDirectoryOf(directory, `kafka${broker}`), 'data', `${EVENTS.topic}-${partition}`),
    )
    return Math.min(...files.filter((name) => name.endsWith('.log')).map((name) => Number.parseInt(name)))
  })
  return starts.reduce((sum, start) => sum + start)
}
