import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { offsetsPartitionOf, offsetsTopic } from '../../../src/model/facts/groups.ts'
import { commitOffsets } from '../../../testbed/clients/client.ts'
import { startCluster } from '../../../testbed/cluster.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { series, value } from '../../../testbed/scenes/exposition.ts'
import { DEADLINE_MS, patiently } from './deadline.ts'

const topic = 'orders'

describe.each([
  ['2.6.0', 'kafka.admin.ConsumerGroupCommand'],
  ['4.4.0', 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand'],
])('consumer groups on Kafka %s', (kafka, groupsTool) => {
  let cluster: Cluster
  let exporter: ExporterProcess
  let client: Kafka
  const start = (): Promise<ExporterProcess> => startExporter([`--kafka.server=${cluster.bootstrap.join()}`])

  beforeAll(async () => {
    const brokerConfig = { 'offsets.topic.replication.factor': '3' }
    // With KRaft a dead broker must not take a controller with it.
    const placed = kafka.startsWith('2.') ? {} : ({ controllers: 'separate' } as const)
    cluster = await startCluster({ kafka, sessionTimeoutMs: 6_000, brokerConfig, ...placed })
    await cluster.createTopic({ name: topic, partitions: 3, replicationFactor: 3 })
    await cluster.produce(topic, 0, 20)
    await cluster.produce(topic, 1, 7)
    client = new Kafka({ brokers: [...cluster.bootstrap], logLevel: logLevel.NOTHING })
    exporter = await start()
  })
  afterAll(async () => {
    await exporter.stop()
    await cluster.destroy()
  })

  /** Partition -> value, for one group. */
  async function shown(family: string, group: string): Promise<Record<string, number>> {
    const lead = `consumergroup=${group},topic=${topic},partition=`
    const found = Object.entries(series(await exporter.metrics(), family) ?? {})
    return Object.fromEntries(
      found.flatMap(([labels, sample]) => (labels.startsWith(lead) ? [[labels.slice(lead.length), sample]] : [])),
    )
  }

  it('have the offsets and the lag that kafka-consumer-groups prints', async () => {
    await commitOffsets(cluster.bootstrap, 'batch', topic, [5, 7])
    await vi.waitFor(
      async () => expect(await shown('kafka_consumergroup_lag', 'batch')).toEqual({ 0: 15, 1: 0 }),
      patiently,
    )
    const args = ['--bootstrap-server', cluster.bootstrap.join(), '--describe', '--group', 'batch']
    const { stdout } = await cluster.tool(groupsTool, args)
    const rows = stdout.split('\n').map((line) => line.trim().split(/\s+/))
    const groupRows = rows.filter(([group]) => group === 'batch')
    const column = (at: number): Record<string, number> =>
      Object.fromEntries(groupRows.map((row) => [row[2] ?? '', Number(row[at])]))
    expect(Object.keys(column(3))).toHaveLength(2)
    expect(await shown('kafka_consumergroup_current_offset', 'batch')).toEqual(column(3))
    expect(await shown('kafka_consumergroup_lag', 'batch')).toEqual(column(5))
  })

  it('have members and a state', async () => {
    const consumer = client.consumer({ groupId: 'live' })
    await consumer.connect()
    await consumer.subscribe({ topics: [topic], fromBeginning: true })
    await consumer.run({ eachMessage: () => Promise.resolve() })
    const members = async (): Promise<unknown> => {
      const exposition = await exporter.metrics()
      const state = Object.keys(series(exposition, 'kafka_ha_consumergroup_state') ?? {})
      return [
        series(exposition, 'kafka_consumergroup_members')?.['consumergroup=live'],
        state.find((labels) => labels.includes('=live')),
      ]
    }
    await vi.waitFor(async () => expect(await members()).toEqual([1, 'consumergroup=live,state=Stable']), patiently)
    await vi.waitFor(
      async () => expect(await shown('kafka_consumergroup_lag', 'live')).toEqual({ 0: 0, 1: 0 }),
      patiently,
    )
    await consumer.disconnect()
    await vi.waitFor(async () => expect(await members()).toEqual([0, 'consumergroup=live,state=Empty']), patiently)
  })

  it('report the age of the next record as lag, within a second, also after a restart of the exporter', async () => {
    const before = Date.now() / 1_000
    await cluster.produce(topic, 1, 1)
    const after = Date.now() / 1_000
    const isRight = async (): Promise<void> => {
      const text = await exporter.metrics()
      const seconds = series(text, 'kafka_ha_consumergroup_lag_seconds')?.[
        `consumergroup=batch,topic=${topic},partition=1`
      ]
      const polledAt = series(text, 'kafka_ha_source_last_success_timestamp_seconds')?.['source=groups']
      const writtenAt = Number(polledAt) - Number(seconds)
      expect(writtenAt).toBeGreaterThan(before - 1)
      expect(writtenAt).toBeLessThan(after + 1)
    }
    await vi.waitFor(isRight, patiently)
    await exporter.stop()
    // No exporter runs during this pause, so the next exporter can learn of it only from the record's timestamp.
    await sleep(3_000)
    exporter = await start()
    await vi.waitFor(isRight, patiently)
    // Between polls, the lag stays as of its poll.
    for (let i = 0; i < 20; i++) {
      await isRight()
      await sleep(500)
    }
  })

  it('are held after their coordinator is killed, count as stalled, and are read again after the failover', async () => {
    const partitions = await cluster.describeTopics()
    const offsetsPartitions = partitions.filter((entry) => entry.topic === offsetsTopic)
    const partition = offsetsPartitionOf('batch', offsetsPartitions.length)
    const coordinator = offsetsPartitions.find((entry) => entry.partition === partition)?.leader ?? 0
    const right: Record<string, number> = { 0: 5, 1: 7 }
    await cluster.act('kill', `kafka${coordinator}`)
    let stalled = 0
    let hasMoved = false
    let isBack = false
    const key = `topic=${offsetsTopic},partition=${partition}`
    const until = Date.now() + DEADLINE_MS
    while (!isBack && Date.now() < until) {
      const exposition = await exporter.metrics()
      stalled = Math.max(stalled, value(exposition, 'kafka_ha_stalled_consumergroups') ?? 0)
      const leader = series(exposition, 'kafka_topic_partition_leader')?.[key]
      hasMoved ||= leader !== coordinator
      const offsets = await shown('kafka_consumergroup_current_offset', 'batch')
      expect(offsets).toEqual(right)
      const isHeld =
        series(exposition, 'kafka_ha_consumergroup_held_age_seconds')?.['consumergroup=batch'] !== undefined
      isBack = hasMoved && !isHeld
      await sleep(200)
    }
    expect(stalled).toBeGreaterThan(0)
    expect(isBack, 'the offsets were never read again').toBe(true)
    await vi.waitFor(
      async () => expect(value(await exporter.metrics(), 'kafka_ha_stalled_consumergroups')).toBe(0),
      patiently,
    )
  })
})
