/** A small fake cluster whose brokers can respond late, and whose offsets show when they were read. */
import { once } from 'node:events'
import net from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Writer } from '../../src/collect/net/writer.ts'
import { FakeCluster } from '../../testbed/fake-kafka/cluster/cluster.ts'
import { run } from '../../testbed/fake-kafka/cluster/commands.ts'
import type { ClusterState } from '../../testbed/fake-kafka/cluster/state.ts'
import { FrameServer } from '../../testbed/fake-kafka/frame-server.ts'
import { frameOf, metadataBody } from '../../testbed/fake-kafka/protocol/replies.ts'
import { parseRequest, requestedTopicNames, type Request } from '../../testbed/fake-kafka/protocol/requests.ts'

const host = '127.0.0.1'
const unknownTopicOrPartition = 3

export const shape = { brokers: 3, partitions: 60, topicPartitions: 10, replicas: 3, groups: 6, groupCommits: 10 }

/** Each partition gets one record in this time, and each group commits one. */
export const recordEveryMs = 100

export interface SlowCluster {
  readonly servers: readonly string[]
  /** When the first record was written, on the clock of `performance.now`. */
  readonly startedAt: number
  /** How long each request waits before its broker handles it. */
  delayMs: number
}

export async function startSlowCluster(): Promise<SlowCluster> {
  const fake = await FakeCluster.start({ ...shape, versions: '3.9', mode: 'zookeeper', order: 'stable', port: 0 })
  const { state } = fake
  state.brokers = await Promise.all(
    state.brokers.map(async (broker) => ({
      ...broker,
      port: await startQueue(broker.port, state, () => cluster.delayMs),
    })),
  )
  const servers = state.brokers.map(({ port }) => `${host}:${port}`)
  const cluster: SlowCluster = { servers, startedAt: performance.now(), delayMs: 0 }
  setInterval(() => {
    const by = Math.floor((performance.now() - cluster.startedAt) / recordEveryMs) - state.advanced
    void run(fake, JSON.stringify({ do: 'advance', by }))
  }, recordEveryMs)
  return cluster
}

/**
 * Starts a broker's request queue, and returns its port. As in Kafka, a connection's next request begins to wait only
 * after the previous one, and a response has the values of the moment at which the wait ends.
 */
function startQueue(brokerPort: number, state: ClusterState, delayMs: () => number): Promise<number> {
  return new FrameServer((client) => {
    const broker = net.connect({ host, port: brokerPort, noDelay: true })
    broker.on('error', () => client.destroy()).pipe(client.setNoDelay())
    client.on('close', () => broker.destroy())
    const handle = async (frame: Buffer): Promise<void> => {
      await sleep(delayMs())
      if (client.destroyed) return
      const request = parseRequest(frame)
      const response = namedTopicsResponse(request, state)
      if (response !== undefined) client.write(response)
      else {
        broker.write(Buffer.concat([new Writer().int32(frame.length).finish(), frame]))
        await once(broker, 'data')
      }
    }
    broker.on('end', () => console.error('the fake does not support a request, so the figures are not valid'))
    let handled = Promise.resolve()
    return (frame) => {
      handled = handled.then(() => handle(frame))
    }
  }).listen(host, 0)
}

/**
 * The response to a Metadata request that names topics, or undefined for any other request. The fake closes the
 * connection at such a request, and after a delay that looks like a request that holds a thread.
 */
function namedTopicsResponse(request: Request, state: ClusterState): Buffer | undefined {
  const names = request.api === 'Metadata' ? requestedTopicNames(request) : []
  if (names.length === 0) return undefined
  const { clusterId, controllerId, brokers, byName } = state
  const topics = names.map((name) => byName.get(name) ?? { name, partitions: [], error: unknownTopicOrPartition })
  const body = metadataBody(request.version, { clusterId, controllerId, brokers, topics })
  return frameOf(request.correlationId, body, request.flexible)
}
