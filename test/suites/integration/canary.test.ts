import kafkajs, { type AclEntry, type Admin } from 'kafkajs'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import { defaultVersion, supportsZookeeper } from '../../../testbed/servers/distribution.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { series, value } from '../../../testbed/scenes/exposition.ts'
import { patiently } from './deadline.ts'

const { AclOperationTypes: operations, AclPermissionTypes: permissions, AclResourceTypes: resources } = kafkajs

/** The canary on real brokers with an authorizer. The cases share one cluster and use separate topics. */
const kafka = defaultVersion()
const isKraft = !supportsZookeeper(kafka)
const intervalMs = 200
let cluster: Cluster
let admin: Admin
const exporters: ExporterProcess[] = []

beforeAll(async () => {
  cluster = await startCluster({
    kafka,
    mode: isKraft ? 'kraft' : 'zookeeper',
    // The quorum must survive the loss of brokers 2 and 3.
    coordinators: 1,
    sessionTimeoutMs: 6_000,
    quickStart: true,
    brokerConfig: {
      'authorizer.class.name': isKraft
        ? 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
        : 'kafka.security.authorizer.AclAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
      'auto.create.topics.enable': 'true',
      'unclean.leader.election.interval.ms': '1000',
    },
  })
  admin = new kafkajs.Kafka({ brokers: [...cluster.bootstrap], logLevel: kafkajs.logLevel.NOTHING }).admin()
  await admin.connect()
})

afterEach(() => Promise.all(exporters.splice(0).map((exporter) => exporter.stop())))

afterAll(async () => {
  await admin.disconnect()
  await cluster.destroy()
})

const allUp = { 'broker=1': 1, 'broker=2': 1, 'broker=3': 1 }

describe(`the canary on Kafka ${kafka}`, () => {
  it('reports a missing topic without creating it, and works once an operator creates a compacted one', async () => {
    const exporter = await canary('manual')
    await hasSetupProblem(exporter, 'topic_missing')
    expect(await admin.listTopics()).not.toContain('manual')
    const config = { 'cleanup.policy': 'compact', 'compression.type': 'gzip' }
    await cluster.createTopic({ name: 'manual', replicaAssignment: '1:2,2:3', config })
    await shows(exporter, (text) => {
      expect(series(text, 'kafka_ha_canary_up')).toEqual({ 'broker=1': 1, 'broker=2': 1 })
      expect(value(text, 'kafka_ha_canary_uncovered_brokers')).toBe(1)
    })
  })

  it('adds one partition for a broker without one, even if two exporters try at once', async () => {
    await cluster.createTopic({ name: 'grown', replicaAssignment: '1:2,2:1' })
    const both = await Promise.all([1, 2].map(() => canary('grown', '--canary.create-topic')))
    for (const exporter of both) await isUp(exporter)
    expect(await replicasOf('grown')).toEqual(['1,2', '2,1', '3,1'])
  })

  it('recreates a deleted topic, and counts no lost records', async () => {
    const exporter = await canary('deleted', '--canary.create-topic')
    await isUp(exporter)
    await writesMore(exporter, 1, 10)
    await admin.deleteTopics({ topics: ['deleted'] })
    await writesMore(exporter, 1, 10)
    await isUp(exporter)
    expect(value(await exporter.metrics(), 'kafka_ha_canary_lost_records_total')).toBe(0)
  })

  it('reports each missing ACL as a setup problem, and works once all are granted', async () => {
    const allowed = { unseen: [], unwritable: [operations.READ], unreadable: [operations.WRITE] }
    const checks = Object.entries(allowed).map(async ([name, granted]) => {
      await cluster.createTopic({ name, replicaAssignment: '1,2,3' })
      // A topic with any ACL is no longer open to everyone.
      const ofOther = { ...topicAcl(name, operations.READ), principal: 'User:other' }
      await admin.createAcls({ acl: [ofOther, ...granted.map((operation) => topicAcl(name, operation))] })
      const exporter = await canary(name)
      await hasSetupProblem(exporter, 'denied')
      await admin.createAcls({ acl: [topicAcl(name, operations.READ), topicAcl(name, operations.WRITE)] })
      await isUp(exporter)
      expect(failuresIn(await exporter.metrics()), name).toEqual({})
    })
    await Promise.all(checks)
  })

  it('reports a quota as a setup problem', async () => {
    await cluster.createTopic({ name: 'limited', replicaAssignment: '1,2,3' })
    const checks = ['producer_byte_rate', 'consumer_byte_rate'].map(async (quota) => {
      const entity = ['--entity-type', 'clients', '--entity-name', quota]
      const change = ['--bootstrap-server', cluster.bootstrap.join(), '--alter', '--add-config', `${quota}=20`]
      const tool = isKraft ? 'org.apache.kafka.tools.ConfigCommand' : 'kafka.admin.ConfigCommand'
      const { code, stderr } = await cluster.tool(tool, [...change, ...entity])
      expect(code, stderr).toBe(0)
      await hasSetupProblem(await canary('limited', `--kafka.client-id=${quota}`), 'throttled')
    })
    await Promise.all(checks)
  })

  it('counts the records that an unclean election loses, and no others, with two exporters on each topic', async () => {
    const config = { 'min.insync.replicas': '1', 'unclean.leader.election.enable': 'true' }
    await cluster.createTopic({ name: 'lossy', replicaAssignment: '2:3', config })
    const safe = await Promise.all([1, 2].map(() => canary('safe', '--canary.create-topic')))
    const lossy = await Promise.all([1, 2].map(() => canary('lossy')))
    const written = () => Promise.all(lossy.map((exporter) => successes(exporter, 2)))
    for (const exporter of safe) await isUp(exporter)
    expect(await replicasOf('safe')).toEqual(['1,2,3', '2,3,1', '3,1,2'])
    for (const exporter of lossy) await writesMore(exporter, 2, 5)

    const replicated = await written()
    await cluster.act('stop', 'kafka3')
    for (const exporter of lossy) await writesMore(exporter, 2, 1)
    const leaderAlone = await written()
    for (const exporter of lossy) await writesMore(exporter, 2, 15)
    await cluster.act('kill', 'kafka2')
    for (const exporter of safe) {
      await shows(exporter, (text) => expect(failuresIn(text)).toHaveProperty(['broker=1,reason=under_min_isr']))
    }
    const acknowledged = await written()
    await cluster.act('start', 'kafka3')

    for (const [i, exporter] of lossy.entries()) {
      await writesMore(exporter, 3, 5)
      const lost = value(await exporter.metrics(), 'kafka_ha_canary_lost_records_total')
      const [all = 0, early = 0, late = 0] = [acknowledged[i], replicated[i], leaderAlone[i]]
      expect(lost).toBeGreaterThanOrEqual(all - late)
      // The last record may have been acknowledged without being read back.
      expect(lost).toBeLessThanOrEqual(all - early + 1)
    }
    for (const exporter of safe) {
      await writesMore(exporter, 1, 5)
      expect(value(await exporter.metrics(), 'kafka_ha_canary_lost_records_total')).toBe(0)
    }
  }, 600_000)
})

async function canary(topic: string, ...flags: readonly string[]): Promise<ExporterProcess> {
  const servers = `--kafka.server=${cluster.bootstrap.join()}`
  const exporter = await startExporter([
    servers,
    `--canary.topic=${topic}`,
    `--canary.interval=${intervalMs}ms`,
    ...flags,
  ])
  exporters.push(exporter)
  return exporter
}

function shows(exporter: ExporterProcess, check: (exposition: string) => void): Promise<void> {
  return vi.waitFor(async () => check(await exporter.metrics()), { ...patiently, interval: 250 })
}

function isUp(exporter: ExporterProcess): Promise<void> {
  return shows(exporter, (text) => {
    expect(series(text, 'kafka_ha_canary_up')).toEqual(allUp)
    expect(series(text, 'kafka_ha_canary_setup_problem') ?? {}).toEqual({})
  })
}

async function hasSetupProblem(exporter: ExporterProcess, problem: string): Promise<void> {
  await shows(exporter, (text) =>
    expect(series(text, 'kafka_ha_canary_setup_problem')).toEqual({ [`problem=${problem}`]: 1 }),
  )
  expect(failuresIn(await exporter.metrics()), 'a setup problem is no outage').toEqual({})
}

function failuresIn(text: string): Record<string, number> {
  const all = Object.entries(series(text, 'kafka_ha_canary_failures_total') ?? {})
  return Object.fromEntries(all.filter(([, count]) => count > 0))
}

function successesIn(text: string, broker: number): number {
  return series(text, 'kafka_ha_canary_duration_seconds_count')?.[`broker=${broker},step=consume`] ?? 0
}

async function successes(exporter: ExporterProcess, broker: number): Promise<number> {
  return successesIn(await exporter.metrics(), broker)
}

async function writesMore(exporter: ExporterProcess, broker: number, count: number): Promise<void> {
  const wanted = (await successes(exporter, broker)) + count
  await shows(exporter, (text) => expect(successesIn(text, broker)).toBeGreaterThanOrEqual(wanted))
}

async function replicasOf(topic: string): Promise<readonly string[]> {
  const { topics } = await admin.fetchTopicMetadata({ topics: [topic] })
  const partitions = topics.flatMap(({ partitions }) => partitions).sort((a, b) => a.partitionId - b.partitionId)
  return partitions.map(({ replicas }) => replicas.join())
}

function topicAcl(resourceName: string, operation: AclEntry['operation']): AclEntry {
  return {
    resourceType: resources.TOPIC,
    resourceName,
    resourcePatternType: kafkajs.ResourcePatternTypes.LITERAL,
    principal: 'User:ANONYMOUS',
    host: '*',
    operation,
    permissionType: permissions.ALLOW,
  }
}
