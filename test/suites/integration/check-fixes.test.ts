/**
 * Runs the commands that `check` prints, verbatim and with Kafka's own tools, and then kills each broker in turn.
 * CHECK_FIXES selects the clusters: `all`, or names from `setups` with commas between them.
 */
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import kafkajs, { type Admin, type Kafka } from 'kafkajs'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { CheckResult } from '../../../src/commands/check/check-json.ts'
import { startCluster } from '../../../testbed/cluster.ts'
import { runSubcommand } from '../../../testbed/exporter/exporter.ts'
import { unitDirectoryOf } from '../../../testbed/servers/layout.ts'
import { createTestTopic, TEST_TOPIC } from '../../../testbed/clients/test-topic.ts'
import type { Cluster, ClusterOptions } from '../../../testbed/types.ts'
import { kafkaShell } from '../../../testbed/clients/kafka-scripts.ts'
import { patiently } from './deadline.ts'

const setups: Readonly<Record<string, ClusterOptions>> = {
  '2.6.0': { kafka: '2.6.0' },
  '3.9.1': { kafka: '3.9.1' },
  '4.4.0': { kafka: '4.4.0', mode: 'kraft' },
  racks: {
    kafka: '3.9.1',
    mode: 'kraft',
    nodes: 4,
    coordinators: 3,
    configOfBroker: ({ id }) => ({ 'broker.rack': ['a', 'b', 'c', 'a'][id - 1] ?? '' }),
  },
  // Looks like Kafka 2.5, so the commands use --zookeeper.
  'old-tools': {
    kafka: '2.6.0',
    brokerConfig: { 'inter.broker.protocol.version': '2.5', 'log.message.format.version': '2.5' },
  },
}
const selected = process.env['CHECK_FIXES'] ?? '4.4.0'
const names = selected === 'all' ? Object.keys(setups) : selected.split(',')

/** One replica, but min ISR 2. The name looks like a flag to Kafka's tools. */
const cappedTopic = '-capped'
const groupId = 'readers'

describe.each(names)('the fixes of check on %s', { timeout: 900_000 }, (name) => {
  const setup = setups[name]
  if (setup === undefined) throw new Error(`CHECK_FIXES: ${name} is not one of ${Object.keys(setups).join(', ')}`)
  const hasRacks = setup.configOfBroker !== undefined
  const topics = [TEST_TOPIC, cappedTopic, ...(hasRacks ? ['one-rack', 'two-racks'] : [])]
  let cluster: Cluster
  let shell: Awaited<ReturnType<typeof kafkaShell>>
  let first: CheckResult

  const client = (retries = 0): Kafka =>
    new kafkajs.Kafka({
      brokers: cluster.brokers
        .filter(({ id }) => cluster.isRunning(`kafka${id}`))
        .map(({ host, port }) => `${host}:${port}`),
      logLevel: kafkajs.logLevel.NOTHING,
      connectionTimeout: 10_000,
      retry: { retries, maxRetryTime: 1_000 },
    })
  const producerOptions = { createPartitioner: kafkajs.Partitioners.DefaultPartitioner }

  async function withAdmin<T>(work: (admin: Admin) => Promise<T>): Promise<T> {
    const admin = client(5).admin()
    await admin.connect()
    return work(admin).finally(() => admin.disconnect())
  }

  async function check(...flags: readonly string[]): Promise<CheckResult> {
    const properties = join(cluster.directory, 'my client.properties')
    writeFileSync(properties, 'security.protocol=PLAINTEXT\n')
    const servers = cluster.bootstrap.map((server) => `--kafka.server=${server}`)
    const { stdout } = await runSubcommand([
      'check',
      ...servers,
      `--command-config=${properties}`,
      '--format=json',
      ...flags,
    ])
    return JSON.parse(stdout) as CheckResult
  }
  const writePlan = (): string => `--write-plan=${join(cluster.directory, "the user's plan.json")}`
  const risksOf = ({ risks }: CheckResult) => risks?.map(({ risk }) => risk)

  const partitions = () =>
    withAdmin(async (admin) => {
      const metadata = await admin.fetchTopicMetadata()
      return metadata.topics.flatMap((topic) => topic.partitions.map((each) => ({ topic: topic.name, ...each })))
    })
  const outOfSync = async () => (await partitions()).filter(({ replicas, isr }) => isr.length < replicas.length)
  const preferredLeaders = async () =>
    (await partitions()).map(({ topic, partitionId, replicas }) => `${topic}-${partitionId}: ${replicas[0]}`).sort()

  /** Writes to every partition with acks=all in a transaction, and reads the records back in a group that commits. */
  async function writeAndRead(value: string): Promise<void> {
    const rows = (await partitions()).filter(({ topic }) => topics.includes(topic))
    const producer = client(60).producer({ ...producerOptions, transactionalId: 'writer', maxInFlightRequests: 1 })
    const consumer = client(60).consumer({ groupId, maxWaitTimeInMs: 200 })
    const read = new Set<string>()
    try {
      await producer.connect()
      const transaction = await producer.transaction()
      for (const { topic, partitionId } of rows) {
        await transaction.send({ topic, acks: -1, messages: [{ partition: partitionId, value }] })
      }
      await transaction.commit()
      await consumer.subscribe({ topics, fromBeginning: true })
      await consumer.run({
        autoCommit: false,
        eachMessage: async ({ topic, partition, message }) => {
          if (message.value?.toString() !== value) return
          await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
          read.add(`${topic}-${partition}`)
        },
      })
      await vi.waitFor(() => expect(read.size).toBe(rows.length), patiently)
    } finally {
      await Promise.all([producer.disconnect(), consumer.disconnect()])
    }
  }

  /** Writes without retries until `work` is done. Returns how many writes Kafka acknowledged, and its errors. */
  async function writeDuring(work: Promise<unknown>): Promise<{ written: number; errors: readonly string[] }> {
    const producer = client().producer(producerOptions)
    const result = { written: 0, errors: [] as string[] }
    const done = work.then(() => true)
    await producer.connect()
    try {
      do {
        await producer.send({ topic: cappedTopic, acks: -1, messages: [{ value: 'meanwhile' }] }).then(
          () => result.written++,
          (error: unknown) => result.errors.push(String(error)),
        )
      } while (!(await Promise.race([done, sleep(50, false)])))
    } finally {
      await producer.disconnect()
    }
    return result
  }

  async function survives(ids: readonly number[]): Promise<void> {
    for (const id of ids) await cluster.act('kill', `kafka${id}`)
    const stillLed = async () => (await partitions()).filter(({ leader }) => leader < 0 || ids.includes(leader))
    await expect.poll(stillLed, patiently).toEqual([])
    await writeAndRead(`without ${ids.join()}`)
  }

  async function restart(ids: readonly number[]): Promise<void> {
    for (const id of ids) await cluster.act('start', `kafka${id}`)
    await expect.poll(outOfSync, patiently).toEqual([])
  }

  beforeAll(async () => {
    const brokerConfig = { 'transaction.state.log.num.partitions': '6', ...setup.brokerConfig }
    cluster = await startCluster({ sessionTimeoutMs: 6_000, quickStart: true, ...setup, brokerConfig })
    shell = await kafkaShell(cluster)
    await createTestTopic(cluster)
    await cluster.createTopic({ name: cappedTopic, replicaAssignment: '1' })
    if (hasRacks) {
      await cluster.createTopic({ name: 'one-rack', replicaAssignment: '1:4,4:1' })
      await cluster.createTopic({ name: 'two-racks', replicaAssignment: '1:4:2,3:4:1' })
    }
    // Creates both internal topics.
    await writeAndRead('before')
    const configEntries = [
      { name: 'min.insync.replicas', value: '2' },
      { name: 'unclean.leader.election.enable', value: 'true' },
    ]
    const resources = [{ type: kafkajs.ConfigResourceTypes.TOPIC, name: cappedTopic, configEntries }]
    await withAdmin((admin) => admin.alterConfigs({ validateOnly: false, resources }))
  }, 600_000)

  afterAll(() => cluster.destroy())

  it("fails with the reference test's settings, and writes a plan", async () => {
    first = await check(writePlan())
    expect(first, JSON.stringify(first)).toMatchObject({ exitCode: 1, plan: { state: 'written' } })
    expect(first.risks?.[0]).toMatchObject({ names: ['__consumer_offsets', '__transaction_state'] })
    expect(risksOf(first)).toEqual(expect.arrayContaining(['rf_one', 'unclean_election_enabled']))
    expect(risksOf(first)?.includes('single_rack')).toBe(hasRacks)
  })

  it('passes after the commands, which reject no write, keep the preferred leaders and leave no throttle', async () => {
    const commands = first.steps.flatMap((step) => step.commands)
    expect(commands.join().includes('--zookeeper')).toBe(name === 'old-tools')
    const leaders = await preferredLeaders()
    const { written, errors } = await writeDuring(shell(commands))
    process.stdout.write(
      `${name}: ${written} writes acknowledged and ${errors.length} failed during\n${commands.join('\n')}\n`,
    )
    // Before Kafka 3.7, the capped topic rejects all writes until it is fixed.
    if (!setup.kafka.startsWith('2.')) expect(errors.filter((error) => error.includes('in-sync'))).toEqual([])
    expect(written).toBeGreaterThan(0)
    expect(await preferredLeaders()).toEqual(leaders)

    const after = await check('--fail-on=medium', writePlan())
    expect(after, JSON.stringify(after)).toMatchObject({ exitCode: 0, plan: { state: 'not_needed' } })
    const describeAll = `kafka-configs.sh --bootstrap-server ${cluster.bootstrap.join()} --describe --entity-type`
    const configs = await shell([`${describeAll} topics`, `${describeAll} brokers`])
    expect(configs).toContain('min.insync.replicas=2')
    expect(configs).not.toContain('throttled')
  })

  it('survives the loss of each broker, and has no risk left once they have restarted with the printed configs', async () => {
    const properties = first.steps.flatMap((step) => step.properties.map((line) => `${line}\n`)).join('')
    for (const { id } of cluster.brokers) {
      await survives([id])
      if (id === 1) {
        const during = await check(writePlan())
        expect(during.plan?.text).toContain('No reassignment plan: broker 1 is down.')
        expect(during.steps.flatMap((step) => step.commands)).toEqual([])
      }
      appendFileSync(join(unitDirectoryOf(cluster.directory, `kafka${id}`), 'server.properties'), properties)
      await restart([id])
    }
    // The restarts have moved the leaders.
    await shell((await check()).steps.flatMap((step) => step.commands))
    const last = await check('--fail-on=low')
    expect(last, JSON.stringify(last)).toMatchObject({ exitCode: 0, risks: [] })
  })

  // Not `it.runIf`, because a skipped test fails .ci/run.
  if (hasRacks) it('survives the loss of a rack with two brokers', () => survives([1, 4]))
})
