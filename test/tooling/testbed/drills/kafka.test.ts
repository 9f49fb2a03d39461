/** The drills' own requests to Kafka and ZooKeeper, and the comparison with Kafka's tools. */
import { readFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { once } from 'node:events'
import { describe, expect, it, onTestFinished } from 'vitest'
import { FakeCluster } from '../../../../testbed/fake-kafka/cluster/cluster.ts'
import { parseHandlers } from '../../../../testbed/drills/cluster.ts'
import {
  fetchControllerRole,
  fetchMetadata,
  fetchNonBrokerSessions,
  fetchZooKeeperRole,
  type Endpoint,
} from '../../../../testbed/drills/kafka.ts'
import { kafkaDiffers, metricsDiffer } from '../../../../testbed/drills/stage.ts'
import { scrape } from './support.ts'

/** A server that sends the same response to any request. */
async function server(answer: Buffer): Promise<Endpoint> {
  const listening = createServer((socket) => socket.once('data', () => socket.end(answer))).listen(0, '127.0.0.1')
  onTestFinished(() => void listening.close())
  await once(listening, 'listening')
  return { host: '127.0.0.1', port: (listening.address() as AddressInfo).port }
}

describe('a request', () => {
  it('for a dump finds the sessions that belong to no broker', async () => {
    const dump = readFileSync('test/fixtures/zookeeper-3.8/quorum-all/4lw-leader-dump.txt', 'utf8')
    const sessionsIn = async (text: string) => fetchNonBrokerSessions(await server(Buffer.from(text)))
    expect(await sessionsIn(dump)).toEqual([])
    expect(await sessionsIn(dump.replace('ephemeral nodes', '\t0x2000a\nephemeral nodes'))).toEqual(['0x2000a'])
  })

  it('to a broker returns all partitions', async () => {
    const cluster = await FakeCluster.start({
      brokers: 3,
      partitions: 4,
      topicPartitions: 4,
      replicas: 2,
      versions: '3.9',
      mode: 'zookeeper',
      order: 'stable',
      port: 0,
    })
    onTestFinished(() => {
      for (const { listener } of cluster.brokers) listener.kill()
    })
    const metadata = await fetchMetadata({ host: '127.0.0.1', port: cluster.brokers[0]?.listener.port ?? 0 })
    expect([metadata.brokers, metadata.controller, metadata.partitions.size]).toEqual([[1, 2, 3], 1, 4])
    const [first] = metadata.partitions.values()
    expect(first).toEqual({
      topic: 'team-0.events-000000',
      partition: 0,
      leader: 1,
      epoch: 0,
      replicas: [1, 2],
      isr: [1, 2],
    })
  })

  it.each([
    ['leads', '00000022 00000001 00 0000 02 135f5f636c75737465725f6d65746164617461 02 00000000 0000 00000001'],
    ['follows', '00000022 00000001 00 0000 02 135f5f636c75737465725f6d65746164617461 02 00000000 0006 00000000'],
    ['follows', '00000009 00000001 00 0006 01 00'],
  ])('to a controller shows that it %s', async (part, reply) => {
    const bytes = Buffer.from(reply.replaceAll(' ', ''), 'hex')
    bytes.writeInt32BE(bytes.length - 4)
    expect(await fetchControllerRole(await server(bytes))).toBe(part)
  })

  it('to a ZooKeeper server returns its role', async () => {
    const roleFrom = async (text: string) => fetchZooKeeperRole(await server(Buffer.from(text)))
    expect(await roleFrom('Zookeeper version: 3.5.8\nMode: leader\nNode count: 5\n')).toBe('leads')
    expect(await roleFrom('This ZooKeeper instance is not currently serving requests\n')).toBe('not serving')
    await expect(roleFrom('srvr is not executed because it is not in the whitelist.\n')).rejects.toThrow('srvr says')
  })
})

describe('a stage', () => {
  const partitions = [
    { topic: 't', partition: 0, leader: 1, replicas: [1, 2], isr: [2, 1] },
    { topic: 't', partition: 1, leader: -1, replicas: [2, 3], isr: [3] },
  ]
  const toolsOutput = { partitions, offsets: [{ topic: 't', partition: 0, offset: 7 }], topics: ['t'] }
  const series = (family: string, partition: number, value: number) =>
    `kafka_topic_partition_${family}{topic="t",partition="${partition}"} ${value}`
  const exposition = [
    ...[series('leader', 0, 1), series('replicas', 0, 2), series('in_sync_replica', 0, 2)],
    ...[series('leader', 1, -1), series('replicas', 1, 2), series('in_sync_replica', 1, 1)],
    series('current_offset', 0, 7),
  ]

  it("passes only an exposition that agrees with Kafka's tools", () => {
    expect(metricsDiffer(scrape(...exposition), toolsOutput)).toEqual([])
    for (const line of exposition) {
      const others = exposition.filter((other) => other !== line)
      expect(metricsDiffer(scrape(...others), toolsOutput), line).toHaveLength(1)
      expect(metricsDiffer(scrape(...others, line.replace(/\S+$/, '9')), toolsOutput), line).toHaveLength(1)
    }
    expect(metricsDiffer(scrape(...exposition, series('leader', 2, 1)), toolsOutput)).toHaveLength(1)
    expect(metricsDiffer(scrape(...exposition, series('current_offset', 1, 3)), toolsOutput)).toHaveLength(1)
  })

  it('reports where Kafka itself differs from the scenario', () => {
    expect(
      kafkaDiffers({ 't/0': { leader: 1, isr: [1, 2], offset: 7 }, 't/1': { offset: 'none' } }, toolsOutput),
    ).toEqual([])
    expect(kafkaDiffers({ 't/0': { leader: 2, isr: [1], offset: 'none' } }, toolsOutput)).toHaveLength(3)
  })
})

describe('a thread dump', () => {
  it('gives the number of request handlers, and of those blocked on ZooKeeper', () => {
    const dump = [
      'Full thread dump OpenJDK',
      '"data-plane-kafka-request-handler-0" #70 daemon\n\tat kafka.zookeeper.ZooKeeperClient.waitUntilConnected',
      '"data-plane-kafka-request-handler-1" #71 daemon\n\tat kafka.network.RequestChannel.receiveRequest',
      '"kafka-scheduler-1" #72 daemon\n\tat kafka.zookeeper.ZooKeeperClient.waitUntilConnected',
      'JNI global refs: 20',
    ]
    expect(parseHandlers(dump.join('\n'))).toEqual({ all: 2, waiting: 1 })
  })
})
