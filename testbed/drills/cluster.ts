/** Starts the cluster for drills, and performs the administrative operations that scenarios need. */
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import kafkajs, { Kafka, logLevel, Partitioners, type Admin } from 'kafkajs'
import { exporterSessionTimeoutMs } from '../../src/model/facts/sessions.ts'
import { startCluster } from '../cluster.ts'
import { ALL_WORDS } from '../servers/config-files.ts'
import { unitDirectoryOf } from '../servers/layout.ts'
import type { Cluster, Mode, Plan } from '../types.ts'
import { waitUntil, withDeadline } from '../helpers/wait.ts'
import { fetchMetadata, type Metadata } from './kafka.ts'
import { TOPICS, type Scenario } from './scenario.ts'

const DEADLINE_MS = 120_000

/**
 * Makes __consumer_offsets small and able to survive the loss of two brokers. Drills create it so that every partition
 * count includes an internal topic.
 */
const BROKER_CONFIG = {
  'offsets.topic.replication.factor': '3',
  'offsets.topic.num.partitions': '4',
  'auto.create.topics.enable': 'false',
}

/**
 * Files are small so that log4j rotates in every drill. Many are kept so that none is deleted while drills share a
 * cluster.
 */
const LOGS_BY_SIZE = { size: '64KB', keep: 500 } as const

export interface Kind {
  readonly kafka: string
  readonly mode: Mode
  readonly controllers: Scenario['controllers']
  readonly plan: Plan
  readonly sessionTimeoutMs: number
  /** The four-letter words that ZooKeeper allows: all of them, or only `srvr` as by default. */
  readonly whitelist: 'all' | 'default'
  /** The brokers have disks that can hang and an inter-broker listener, for `Cluster.faults`. */
  readonly isDegradable?: boolean
  /** The canary's topic stays in the cluster, so only drills with a canary can share it. */
  readonly hasCanary?: boolean
  /**
   * Whether several drills share the cluster. This turns off automatic preferred leader elections, whose timing would
   * depend on the earlier drills.
   */
  readonly isShared?: boolean
}

/** Starts a cluster with the topics of `TOPICS` and with __consumer_offsets. */
export async function drillCluster({
  whitelist,
  controllers,
  isDegradable,
  isShared = false,
  ...kind
}: Kind): Promise<Cluster> {
  const cluster = await startCluster({
    ...kind,
    ...(controllers === undefined ? {} : { controllers }),
    ...(isDegradable === true ? { freezableDisks: [1, 2, 3], interBrokerListener: true } : { copiesStorage: true }),
    brokerConfig: { ...BROKER_CONFIG, 'auto.leader.rebalance.enable': String(!isShared) },
    zookeeperConfig: whitelist === 'all' ? ALL_WORDS : {},
    logsBySize: LOGS_BY_SIZE,
    quickStart: true,
  })
  try {
    for (const { name, replicaAssignment, records } of TOPICS) {
      await cluster.createTopic({ name, replicaAssignment })
      for (const [partition, count] of records.entries()) if (count > 0) await cluster.produce(name, partition, count)
    }
    // Looking up a group coordinator makes Kafka create __consumer_offsets. The request itself may fail.
    await withAdmin(cluster, '__consumer_offsets', (admin) =>
      admin.fetchOffsets({ groupId: 'drill' }).catch(() => undefined),
    )
    await waitFor(cluster, 'the internal topic', ({ partitions }) => partitions.has('__consumer_offsets/3'))
    return cluster
  } catch (error) {
    await cluster.destroy()
    throw error
  }
}

async function waitFor(cluster: Cluster, what: string, met: (metadata: Metadata) => boolean): Promise<void> {
  const [broker] = cluster.brokers
  if (broker === undefined) throw new Error('a cluster without brokers')
  await waitUntil(what, async () => met(await fetchMetadata(broker, 2000)), DEADLINE_MS, 200)
}

function isPreferred({ partitions }: Metadata): boolean {
  return [...partitions.values()].every(({ leader, replicas }) => leader === replicas[0])
}

/** Moves every partition back to its preferred leader, so that all drills on a shared cluster start from the same state. */
export async function beginPreferred(cluster: Cluster): Promise<void> {
  const [broker] = cluster.brokers
  const metadata = broker && (await fetchMetadata(broker, 2000).catch(() => undefined))
  if (metadata !== undefined && isPreferred(metadata)) return
  await electPreferredLeaders(cluster)
  await waitFor(cluster, 'preferred leaders', isPreferred)
}

/** Tries the main classes in order until one succeeds, because Kafka's tools moved between packages. */
async function runFirst(cluster: Cluster, classes: readonly string[], args: readonly string[]): Promise<void> {
  const servers = cluster.brokers.filter(({ id }) => cluster.isRunning(`kafka${id}`))
  const bootstrap = ['--bootstrap-server', servers.map(({ host, port }) => `${host}:${port}`).join(',')]
  const outputs: string[] = []
  for (const name of classes) {
    const { code, stdout, stderr } = await cluster.tool(name, [...bootstrap, ...args], DEADLINE_MS)
    if (code === 0) return
    outputs.push(`${name}: exit code ${code}\n${stdout}${stderr}`)
  }
  throw new Error(outputs.join('\n'))
}

export const CONFIG_TOOLS = ['kafka.admin.ConfigCommand', 'org.apache.kafka.tools.ConfigCommand']

/** An undefined `value` restores the default. */
export function setTopicConfig(cluster: Cluster, topic: string, key: string, value: string | undefined): Promise<void> {
  const change = value === undefined ? ['--delete-config', key] : ['--add-config', `${key}=${value}`]
  const entity = ['--entity-type', 'topics', '--entity-name', topic, '--alter']
  return runFirst(cluster, CONFIG_TOOLS, [...entity, ...change])
}

/** Replaces all dynamic configs of the broker. */
export function setBrokerConfig(
  cluster: Cluster,
  broker: number,
  config: Readonly<Record<string, string>>,
): Promise<void> {
  const configEntries = Object.entries(config).map(([name, value]) => ({ name, value }))
  const resources = [{ type: kafkajs.ConfigResourceTypes.BROKER, name: String(broker), configEntries }]
  return withAdmin(cluster, `configs of broker ${broker}`, (admin) =>
    admin.alterConfigs({ validateOnly: false, resources }),
  )
}

const ELECTION_TOOLS = ['org.apache.kafka.tools.LeaderElectionCommand', 'kafka.admin.LeaderElectionCommand']

export function electPreferredLeaders(cluster: Cluster): Promise<void> {
  return runFirst(cluster, ELECTION_TOOLS, ['--election-type', 'preferred', '--all-topic-partitions'])
}

export function electUnclean(cluster: Cluster, topic: string, partition: number): Promise<void> {
  const which = ['--topic', topic, '--partition', String(partition)]
  return runFirst(cluster, ELECTION_TOOLS, ['--election-type', 'unclean', ...which])
}

type Replicas = readonly (readonly number[])[]

function reassignment(cluster: Cluster, topic: string, replicas: Replicas, act: readonly string[]): Promise<void> {
  const file = join(cluster.directory, 'reassignment.json')
  const partitions = replicas.map((ids, partition) => ({ topic, partition, replicas: ids }))
  writeFileSync(file, JSON.stringify({ version: 1, partitions }))
  const [moved, old] = ['org.apache.kafka.tools.reassign', 'kafka.admin'].map((at) => `${at}.ReassignPartitionsCommand`)
  return runFirst(cluster, [moved ?? '', old ?? ''], ['--reassignment-json-file', file, ...act])
}

/** Starts a reassignment. `throttle` limits replication on each broker, in bytes a second. */
export function reassign(cluster: Cluster, topic: string, replicas: Replicas, throttle: number): Promise<void> {
  return reassignment(cluster, topic, replicas, ['--execute', '--throttle', `${throttle}`])
}

/** Removes the replication throttle after a reassignment has finished. */
export function verifyReassignment(cluster: Cluster, topic: string, replicas: Replicas): Promise<void> {
  return reassignment(cluster, topic, replicas, ['--verify'])
}

function clientOf(cluster: Cluster): Kafka {
  const running = cluster.brokers.filter(({ id }) => cluster.isRunning(`kafka${id}`))
  const brokers = running.map(({ host, port }) => `${host}:${port}`)
  return new Kafka({ clientId: 'drill', brokers, logLevel: logLevel.NOTHING })
}

async function withAdmin(cluster: Cluster, what: string, work: (admin: Admin) => Promise<unknown>): Promise<void> {
  const admin = clientOf(cluster).admin()
  try {
    await withDeadline(`${what}: connect`, admin.connect(), DEADLINE_MS)
    await withDeadline(what, work(admin), DEADLINE_MS)
  } finally {
    await admin.disconnect()
  }
}

export function addPartitions(cluster: Cluster, topic: string, count: number): Promise<void> {
  return withAdmin(cluster, `${count} partitions for ${topic}`, (admin) =>
    admin.createPartitions({ topicPartitions: [{ topic, count }] }),
  )
}

export function deleteTopic(cluster: Cluster, topic: string): Promise<void> {
  return withAdmin(cluster, `delete ${topic}`, (admin) => admin.deleteTopics({ topics: [topic] }))
}

/** Writes that many bytes to one partition, acks=all. */
export async function fill(cluster: Cluster, topic: string, partition: number, bytes: number): Promise<void> {
  const producer = clientOf(cluster).producer({ createPartitioner: Partitioners.DefaultPartitioner })
  const value = Buffer.alloc(100_000, 'x')
  const messages = Array.from({ length: 5 }, () => ({ partition, value }))
  try {
    await withDeadline('fill: connect', producer.connect(), DEADLINE_MS)
    for (let sent = 0; sent < bytes; sent += 5 * value.length)
      await withDeadline(`fill ${topic}-${partition}`, producer.send({ topic, acks: -1, messages }), DEADLINE_MS)
  } finally {
    await producer.disconnect()
  }
}

/** Counts a broker's request handlers in a thread dump, and those of them that are blocked on ZooKeeper. */
export function parseHandlers(dump: string): { readonly all: number; readonly waiting: number } {
  const stacks = dump.split(/\n(?=")/).filter((stack) => /^"(data-plane-)?kafka-request-handler-\d+"/.test(stack))
  return { all: stacks.length, waiting: stacks.filter((stack) => stack.includes('waitUntilConnected')).length }
}

/** Takes a thread dump. On SIGQUIT the JVM prints its threads and keeps running. */
async function threadsOf(cluster: Cluster, id: number): Promise<string> {
  const file = join(unitDirectoryOf(cluster.directory, `kafka${id}`), 'output.txt')
  const before = statSync(file, { throwIfNoEntry: false })?.size ?? 0
  const pid = cluster.pidOf(`kafka${id}`)
  if (pid === undefined) throw new Error(`broker ${id} does not run`)
  process.kill(pid, 'SIGQUIT')
  const written = (): string => readFileSync(file).subarray(before).toString()
  await waitUntil(`threads of broker ${id}`, () => written().includes('JNI global ref'), DEADLINE_MS, 50)
  return written()
}

/** Checks that at most `maxBlocked` request handlers of all running brokers are blocked on ZooKeeper. */
export async function handlersFree(cluster: Cluster, maxBlocked: number): Promise<{ ok: boolean; detail: string }> {
  const running = cluster.brokers.filter(({ id }) => cluster.isRunning(`kafka${id}`))
  const counts = await Promise.all(
    running.map(async ({ id }) => ({ id, ...parseHandlers(await threadsOf(cluster, id)) })),
  )
  return {
    ok: counts.every(({ all }) => all > 0) && counts.reduce((sum, { waiting }) => sum + waiting, 0) <= maxBlocked,
    detail: counts.map(({ id, all, waiting }) => `broker ${id} ${waiting} of ${all}`).join(', '),
  }
}

/** ZooKeeper expires a session up to a tick late. */
const TICK_MS = 3_000

/**
 * Waits until the exporter's abandoned ZooKeeper sessions have expired. An exporter abandons its session while the
 * quorum is lost, or when it is killed. The expiry would otherwise fall into the next drill, which would blame the
 * exporter for counting it. The wait is fixed, because the default whitelist hides the list of sessions.
 */
export async function waitForAbandonedSessions({ mode }: Cluster, { steps }: Scenario): Promise<void> {
  const mayAbandon = steps.some(
    (step) => 'restartExporter' in step || ('act' in step && step.on.some((unit) => !unit.startsWith('kafka'))),
  )
  if (mode === 'zookeeper' && mayAbandon) await sleep(exporterSessionTimeoutMs + TICK_MS)
}
