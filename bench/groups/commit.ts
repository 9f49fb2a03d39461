/** Commits offsets for thousands of consumer groups with pipelined OffsetCommit requests. */
import { once } from 'node:events'
import net from 'node:net'
import { Kafka, logLevel } from 'kafkajs'
import { Writer } from '../../src/collect/net/writer.ts'
import { offsetsPartitionOf, offsetsTopic } from '../../src/model/facts/groups.ts'
import { Framer } from '../../src/collect/net/framer.ts'
import type { Cluster } from '../../testbed/types.ts'
import { waitUntil } from '../../testbed/helpers/wait.ts'

const offsetCommit = 8
/** Every broker from 0.9 to 4.x supports this version of OffsetCommit. */
const version = 2

/**
 * Returns a lookup of each group's coordinator: the leader of its `__consumer_offsets` partition. Creates that topic if
 * needed.
 */
export async function coordinators(cluster: Cluster): Promise<(group: string) => number> {
  const admin = new Kafka({ brokers: [...cluster.bootstrap], logLevel: logLevel.NOTHING }).admin()
  await admin.connect()
  // The request fails while the partitions of the new topic are still loading.
  const hasCoordinator = (): Promise<boolean> =>
    admin.fetchOffsets({ groupId: 'bench' }).then(
      () => true,
      () => false,
    )
  await waitUntil('a coordinator', hasCoordinator, 30_000, 500)
  await admin.disconnect()
  let leaders: readonly number[] = []
  await waitUntil(
    'a leader for each partition of the offsets',
    async () => {
      const offsetsPartitions = (await cluster.describeTopics()).filter(({ topic }) => topic === offsetsTopic)
      leaders = offsetsPartitions.sort((a, b) => a.partition - b.partition).map(({ leader }) => leader)
      return leaders.length > 0 && !leaders.includes(-1)
    },
    30_000,
    500,
  )
  return (group) => leaders[offsetsPartitionOf(group, leaders.length)] ?? -1
}

/** Commits one offset for each partition of a topic, for each group, as a consumer without a group protocol does. */
export async function commit(
  cluster: Cluster,
  coordinatorOf: (group: string) => number,
  groups: readonly string[],
  topic: string,
  partitions: number,
  offset: number,
): Promise<void> {
  await Promise.all(
    cluster.brokers.map(async ({ id, host, port }) => {
      const coordinated = groups.filter((group) => coordinatorOf(group) === id)
      if (coordinated.length === 0) return
      const socket = net.connect(port, host)
      await once(socket, 'connect')
      const framer = new Framer()
      let answers = 0
      const done = new Promise<void>((resolve, reject) => {
        socket.on('error', reject)
        socket.on('close', () => reject(new Error(`broker ${id} closed the connection after ${answers} commits`)))
        socket.on('data', (chunk: Buffer) => {
          const frames = framer.push(chunk)
          if (!frames.ok) {
            reject(new Error(frames.failure.detail))
            return
          }
          answers += frames.value.length
          if (answers === coordinated.length) resolve()
        })
      })
      for (const [i, group] of coordinated.entries()) socket.write(request(i, group, topic, partitions, offset))
      await done
      socket.removeAllListeners('close').destroy()
    }),
  )
}

function request(id: number, group: string, topic: string, partitions: number, offset: number): Buffer {
  const header = new Writer().int8(0).int8(offsetCommit).int8(0).int8(version).int32(id).string('bench', false)
  const body = new Writer().string(group, false).int32(-1).string('', false).int64(-1n).count(1, false)
  body.string(topic, false).count(partitions, false)
  for (let partition = 0; partition < partitions; partition++) {
    body.int32(partition).int64(BigInt(offset)).string('', false)
  }
  const frame = Buffer.concat([header.finish(), body.finish()])
  return Buffer.concat([new Writer().int32(frame.length).finish(), frame])
}
