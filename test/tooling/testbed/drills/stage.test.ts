import { describe, expect, it } from 'vitest'
import { parseHandlers } from '../../../../testbed/drills/cluster.ts'
import { kafkaDiffers, metricsDiffer } from '../../../../testbed/drills/stage.ts'
import { scrape } from './support.ts'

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
