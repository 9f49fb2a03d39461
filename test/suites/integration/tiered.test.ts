/** Tiered storage on a real cluster. The tests build on each other. Broker 3 has a small disk, which needs root. */
import { readdirSync, rmSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka, logLevel, Partitioners, type Admin, type Producer } from 'kafkajs'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { SmallDisk } from '../../../testbed/drills/small-disk.ts'
import { runSubcommand } from '../../../testbed/exporter/exporter.ts'
import { unitDirectoryOf } from '../../../testbed/servers/layout.ts'
import { series } from '../../../testbed/scenes/exposition.ts'
import { startTieredCluster, type TieredCluster } from '../../../testbed/tiered/cluster.ts'
import { startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { kafkaShell } from '../../../testbed/clients/kafka-scripts.ts'
import { DEADLINE_MS, patiently } from './deadline.ts'

const kafka = process.env['TIERED_KAFKA'] ?? '4.4.0'
const mib = 1024 ** 2
const recordsPerMib = 64
/** The exporter needs minutes of samples to judge the uploads. */
const forUploads = { timeout: 3 * DEADLINE_MS, interval: 1_000 }

describe.skipIf(process.getuid?.() !== 0)(`tiered storage on Kafka ${kafka}`, { timeout: 900_000 }, () => {
  const disk = new SmallDisk(3)
  let cluster: TieredCluster
  let exporter: ExporterProcess
  let producer: Producer
  let admin: Admin
  let endOutage: () => void
  const historyAt = Date.now() - 3_600_000

  const dataOf = (broker: number): string => join(unitDirectoryOf(cluster.directory, `kafka${broker}`), 'data')
  const freeMib = (): number => (statfsSync(dataOf(3)).bavail * statfsSync(dataOf(3)).bsize) / mib
  const shown = async (family: string) => series(await exporter.metrics(), family) ?? {}
  const raised = async (family: string) => Object.entries(await shown(family)).filter(([, value]) => value > 0)
  const advice = async () => ((await exporter.json('/api/v1/status')) as { advice: string }).advice
  const check = async () =>
    (await runSubcommand(['check', `--kafka.server=${cluster.bootstrap.join()}`])).stdout.replaceAll(/\s+/g, ' ')

  async function write(topic: string, partition: number, mibs: number, at = Date.now()): Promise<void> {
    const record = { partition, value: Buffer.alloc(mib / recordsPerMib), timestamp: String(at) }
    const messages = Array.from({ length: recordsPerMib / 2 }, () => record)
    for (let i = 0; i < 2 * mibs; i++) await producer.send({ topic, messages })
  }

  beforeAll(async () => {
    const brokerConfig = { 'offsets.topic.replication.factor': '3', 'offsets.topic.num.partitions': '1' }
    cluster = await startTieredCluster({
      kafka,
      mode: 'kraft',
      coordinators: 1,
      firstBrokers: [1, 2],
      quickStart: true,
      copiesStorage: true,
      brokerConfig,
    })
    await disk.mount(cluster)
    await cluster.act('start', 'kafka3')
    const tiered = (segmentMib: number, localMs: number) => ({
      'remote.storage.enable': 'true',
      'segment.bytes': String(segmentMib * mib),
      'local.retention.ms': String(localMs),
    })
    await cluster.createTopic({ name: 'history', replicaAssignment: '1:2:3,1:3:2', config: tiered(2, 1_000) })
    await cluster.createTopic({ name: 'events', replicaAssignment: '1:2:3', config: tiered(16, 3_600_000) })
    await cluster.createTopic({ name: 'elsewhere', replicaAssignment: '1:2,2:1' })
    const client = new Kafka({ brokers: [...cluster.bootstrap], logLevel: logLevel.NOTHING, retry: { retries: 10 } })
    producer = client.producer({ createPartitioner: Partitioners.DefaultPartitioner })
    admin = client.admin()
    await Promise.all([producer.connect(), admin.connect()])
    for (const partition of [0, 1]) await write('history', partition, 5, historyAt)
    await write('elsewhere', 0, 25)
    await write('events', 0, 1, historyAt + 1_234)
    await write('events', 0, 1)
    await vi.waitFor(() => {
      for (const partition of ['history-0', 'history-1'])
        expect(readdirSync(join(dataOf(1), partition))).not.toContain(`${'0'.repeat(20)}.log`)
    }, patiently)
    exporter = await startExporter([`--kafka.server=${cluster.bootstrap.join()}`, '--topic.record-times'])
  })
  afterAll(async () => {
    await Promise.all([exporter.stop(), producer.disconnect(), admin.disconnect()])
    disk.unmount(cluster)
    await cluster.destroy()
  })

  const timeOf = async (end: string, topic: string) =>
    (await shown(`kafka_ha_topic_${end}_record_timestamp_seconds`))[`topic=${topic}`]

  async function consumedTimes(topic: string): Promise<number[]> {
    const { stdout } = await cluster.tool('org.apache.kafka.tools.consumer.ConsoleConsumer', [
      ...['--bootstrap-server', cluster.bootstrap.join(), '--topic', topic, '--partition=0', '--offset=earliest'],
      ...[
        `--max-messages=${2 * recordsPerMib}`,
        '--property',
        'print.timestamp=true',
        '--property',
        'print.value=false',
      ],
    ])
    return (stdout.match(/(?<=CreateTime:)\d+/g) ?? []).map((ms) => Number(ms) / 1_000)
  }

  it('has the times that a consumer reads from local segments', async () => {
    const times = await consumedTimes('events')
    await expect.poll(() => timeOf('oldest', 'events'), patiently).toBe(Math.min(...times))
    await expect.poll(() => timeOf('newest', 'events'), patiently).toBe(Math.max(...times))
  })

  it('has the oldest time that a consumer reads from remote storage, and no wrong newest time', async () => {
    const times = await consumedTimes('history')
    await expect.poll(() => timeOf('oldest', 'history'), patiently).toBe(Math.min(...times))
    // Kafka searches only local segments for the newest record, and may have deleted the last one by now.
    expect([undefined, Math.max(...times)]).toContain(await timeOf('newest', 'history'))
  })

  it('has the topic sizes that kafka-log-dirs prints', async () => {
    const { stdout } = await cluster.tool('org.apache.kafka.tools.LogDirsCommand', [
      '--bootstrap-server',
      cluster.bootstrap.join(),
      '--describe',
    ])
    const { brokers } = JSON.parse(stdout.slice(stdout.indexOf('{'))) as {
      brokers: { logDirs: { partitions: { partition: string; size: number }[] }[] }[]
    }
    const replicas = brokers.flatMap(({ logDirs }) => logDirs.flatMap(({ partitions }) => partitions))
    const sizeOf = (topic: string): number =>
      replicas.reduce((sum, { partition, size }) => sum + (partition.startsWith(`${topic}-`) ? size : 0), 0)
    const expected = { 'topic=events': sizeOf('events'), 'topic=elsewhere': sizeOf('elsewhere') }
    await vi.waitFor(async () => expect(await shown('kafka_ha_topic_size_bytes')).toMatchObject(expected), patiently)
  })

  it('does not read remote storage at every poll for a group that replays a topic', async () => {
    const labels = (partition: number): string => `consumergroup=replay,topic=history,partition=${partition}`
    const startedAt = Date.now()
    const fetchesBefore = await cluster.remoteFetches(1)
    for (let offset = 1; offset <= 4; offset++) {
      const partitions = [0, 1].map((partition) => ({ partition, offset: String(offset) }))
      await admin.setOffsets({ groupId: 'replay', topic: 'history', partitions })
      await vi.waitFor(
        async () => expect((await shown('kafka_consumergroup_current_offset'))[labels(0)]).toBe(offset),
        patiently,
      )
    }
    expect(await cluster.remoteFetches(1)).toBe(fetchesBefore + 2)
    const lags = Object.values(await shown('kafka_ha_consumergroup_lag_seconds'))
    // The lag is as of a poll that saw one of these commits.
    expect(Math.min(...lags)).toBeGreaterThan((startedAt - historyAt) / 1_000 - 1)
    expect(Math.min(...lags)).toBeLessThan((Date.now() - historyAt) / 1_000 + 1)
  })

  it('raises no alarm in calm times', async () => {
    expect(await raised('kafka_ha_alert_firing')).toEqual([])
    expect(await raised('kafka_ha_consumergroup_lost_records')).toEqual([])
    expect(await advice()).toBe('')
  })

  it('names stuck uploads that fill a disk, and their leader', async () => {
    endOutage = cluster.breakRemoteStorage()
    while (freeMib() > 9) await write('events', 0, 1)
    expect(await check()).toMatch(/largest topic there is events .* Uploads of events to remote storage are behind/)
    await vi.waitFor(
      async () => expect(await advice()).toMatch(/room on broker 3.* events to remote storage are stuck.* broker 1 /),
      forUploads,
    )
    expect(await advice()).not.toMatch(/retention\.ms|elsewhere/)
  })

  it('advises a lower local retention once uploads work, which frees the disk and keeps the records', async () => {
    endOutage()
    await vi.waitFor(
      async () => expect(await advice()).toContain('events (tiered), lower local.retention.ms'),
      forUploads,
    )
    expect(freeMib()).toBeLessThan(20)
    const shell = await kafkaShell(cluster)
    await shell([
      `kafka-configs.sh --bootstrap-server ${cluster.bootstrap.join()} --alter --topic events --add-config local.retention.ms=1000`,
    ])
    await vi.waitFor(() => expect(freeMib()).toBeGreaterThan(150), patiently)
    expect(await admin.fetchTopicOffsets('events')).toMatchObject([{ low: '0' }])
  })

  it('reports no data loss when a broker returns with an empty disk, and only advises waiting for it', async () => {
    await cluster.act('stop', 'kafka2')
    for (const name of readdirSync(dataOf(2)))
      if (name !== 'meta.properties') rmSync(join(dataOf(2), name), { recursive: true })
    await write('events', 0, 2)
    expect(await shown('kafka_ha_topic_size_bytes')).toEqual({})
    await cluster.act('start', 'kafka2')
    await vi.waitFor(async () => expect((await shown('kafka_ha_broker_up'))['broker=2']).toBe(1), patiently)
    const steps = new Set<string>()
    await vi.waitFor(async () => {
      const now = Object.keys(await shown('kafka_ha_next_step'))
      for (const step of now) steps.add(step)
      expect(now).toEqual([])
      expect(await raised('kafka_topic_partition_under_replicated_partition')).toEqual([])
    }, patiently)
    expect([...steps].filter((step) => !/action=(wait|make_room)/.test(step))).toEqual([])
    expect((await cluster.describeTopics()).filter(({ isr }) => !isr.includes(2))).toEqual([])
    expect(readdirSync(join(dataOf(2), 'events-0'))).not.toContain(`${'0'.repeat(20)}.log`)
    expect(await raised('kafka_ha_truncated_records_total')).toEqual([])
    expect(await raised('kafka_ha_consumergroup_lost_records')).toEqual([])
  })
})
