/** Sets up what a plan describes: the cluster, the clients, the exporter, its proxy and its alert receiver. */
import { join } from 'node:path'
import { startCluster } from '../../cluster.ts'
import type { Settings } from '../../servers/config-files.ts'
import { hasManyLoopbackHosts } from '../../servers/layout.ts'
import { freePorts } from '../../helpers/ports.ts'
import type { Cluster, ClusterOptions, Mode, Server, SlowLink } from '../../types.ts'
import { Client, prepareClient, prepareLoadClient } from './client.ts'
import { ObservedExporter } from './exporter.ts'
import { JUDGED_ALERTS, waitSecondsOf } from './judges/alerts.ts'
import { ADDED_BROKER, CANARY_TOPIC, hasOperations, hasWorkload, VOTER_NODES, type Setup } from './plan.ts'
import { TcpProxy } from './proxy.ts'
import { startReceiver } from './receiver.ts'
import type { Recorder } from './record.ts'
import { Servers } from './servers.ts'

export interface Site {
  readonly record: Recorder
  readonly cluster: Cluster
  readonly servers: Servers
  readonly client: Client
  readonly exporter: ObservedExporter
  readonly proxy: TcpProxy | undefined
  readonly slowLink: SlowLink | undefined
}

/** Build products that are cached on disk. Do not prepare two nights concurrently. */
export interface Prepared {
  readonly client: readonly string[]
  /** The JVM arguments of the load client. Empty in a night without workloads. */
  readonly loadClient: readonly string[]
}

const modeOf = ({ coordination }: Setup): Mode => (coordination === 'zookeeper' ? 'zookeeper' : 'kraft')

export async function prepare(setup: Setup): Promise<Prepared> {
  return { client: await prepareClient(), loadClient: setup.load === undefined ? [] : await prepareLoadClient() }
}

export interface Place {
  /** The exporter's checkout. */
  readonly build: string
  /** Where the night's files go. */
  readonly directory: string
}

/** `onClose` registers each clean-up action, so that a set-up that fails halfway leaves nothing behind. */
export async function openSite(
  record: Recorder,
  prepared: Prepared,
  { build, directory }: Place,
  onClose: (undo: () => void | Promise<void>) => void,
): Promise<Site> {
  const { setup } = record.plan
  const [webPort = 0, proxyPort = 0, ...listenerPorts] = await freePorts(2 + setup.brokers.length)
  const route: Route = {
    listensOn: (id) => listenerPorts[id - 1] ?? 0,
    advertises: (id) => (id === setup.proxied ? proxyPort : route.listensOn(id)),
  }
  const cluster = await startCluster(clusterOptions(setup, route))
  onClose(() => cluster.destroy())

  const client = new Client(prepared.client, cluster, record, directory)
  onClose(() => client.stop())
  const proxied = cluster.brokers.find(({ id }) => id === setup.proxied)
  const proxy = proxied && new TcpProxy(proxied.host, proxyPort, route.listensOn(proxied.id))
  await proxy?.start()
  onClose(() => proxy?.stop())
  const receiver = await startReceiver(record)
  onClose(() => receiver.stop())
  const slowLink = hasWorkload(setup, 'slow-link') ? await cluster.faults.slowLink(0) : undefined

  const flags = [...addressFlags(cluster, setup, route), ...receiver.flags]
  flags.push(`--state.file=${join(directory, 'state.json')}`)
  if (setup.hasCanary === true) flags.push(`--canary.topic=${CANARY_TOPIC}`, '--canary.create-topic')
  if (setup.load === undefined)
    flags.push(...JUDGED_ALERTS.map((name) => `--alert.wait=${name}=${waitSecondsOf(setup, name)}s`))
  const logFile = join(directory, 'exporter.log')
  const options = { build, port: webPort, flags, logFile, ledger: cluster.directory, gid: slowLink?.gid }
  const exporter = new ObservedExporter(options, record)
  return { record, cluster, servers: new Servers(cluster, record), client, exporter, proxy, slowLink }
}

/**
 * If the exporter connects through a proxy, each broker has a separate listener for the exporter. These are the ports
 * that the listener binds and advertises.
 */
interface Route {
  listensOn(id: number): number
  advertises(id: number): number
}

/** Timeouts stay at Kafka's defaults. */
const SETTINGS_WITH_LOAD: Settings = {
  'auto.create.topics.enable': 'false',
  'offsets.topic.replication.factor': '3',
  'transaction.state.log.replication.factor': '3',
  'transaction.state.log.min.isr': '2',
  'transaction.state.log.num.partitions': '3',
  'log.retention.check.interval.ms': '10000',
  // Leaders return to a restarted broker before the next one stops, as a careful operator arranges it.
  'leader.imbalance.check.interval.seconds': '15',
}

function clusterOptions(setup: Setup, route: Route): ClusterOptions {
  const { kafka, coordination, sessionMs, brokers } = setup
  const layout: ClusterOptions = {
    kafka,
    mode: modeOf(setup),
    ...(coordination === 'zookeeper' ? {} : { controllers: coordination }),
    nodes: brokers.length,
    firstBrokers: setup.firstBrokers,
    coordinators: VOTER_NODES.length,
    sessionTimeoutMs: sessionMs,
    ...(setup.impairable === undefined
      ? { ownHosts: hasManyLoopbackHosts }
      : { plan: 'namespaces', freezableDisks: brokers.map(({ id }) => id) }),
    // Only saturation needs the brokers' full throughput.
    quickStart: !hasWorkload(setup, 'saturation'),
    copiesStorage: true,
  }
  if (setup.load !== undefined) return { ...layout, brokerConfig: SETTINGS_WITH_LOAD }
  return {
    ...layout,
    zookeeperConfig: { tickTime: '500', initLimit: '20', syncLimit: '6', maxSessionTimeout: '60000' },
    brokerConfig: commonSettings(setup),
    configOfBroker: (broker) => ownSettings(setup, route, broker),
  }
}

function commonSettings(setup: Setup): Settings {
  const { sessionMs, brokers, impairable } = setup
  return {
    'auto.create.topics.enable': 'false',
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': '3',
    // This default applies to separate controllers. Each broker overrides it.
    'min.insync.replicas': `${brokers[0]?.minIsr ?? 1}`,
    // Short intervals, so that failovers and restarts take only seconds.
    'broker.heartbeat.interval.ms': '500',
    'replica.lag.time.max.ms': `${2 * sessionMs}`,
    'replica.fetch.backoff.ms': '200',
    'controlled.shutdown.retry.backoff.ms': '200',
    'unclean.leader.election.interval.ms': '2000',
    // Small buffers, so that brokers start faster.
    'log.cleaner.dedupe.buffer.size': `${2 ** 21}`,
    'log.index.size.max.bytes': `${2 ** 16}`,
    'num.network.threads': '2',
    ...(hasOperations(setup) && {
      'transaction.state.log.num.partitions': '1',
      'transaction.state.log.replication.factor': '3',
      'transaction.state.log.min.isr': '2',
      // A throttle acts between fetches, so a small partition needs small fetches to be copied gradually.
      'replica.fetch.max.bytes': `${2 ** 15}`,
    }),
    ...(impairable && {
      'num.io.threads': `${impairable.requestThreads}`,
      // Writes must stall for well over the 10 s within which the exporter has to report them.
      'replica.lag.time.max.ms': '20000',
      // After a repair, a follower does not wait long on a connection whose packets were dropped.
      'replica.socket.timeout.ms': '8000',
    }),
  }
}

function ownSettings(setup: Setup, route: Route, { id, host, port }: Pick<Server, 'id' | 'host' | 'port'>): Settings {
  const { rack, minIsr = 1 } = setup.brokers.find((broker) => broker.id === id) ?? {}
  const listener = {
    listeners: `EXPORTER://${host}:${route.listensOn(id)}`,
    'advertised.listeners': `PLAINTEXT://${host}:${port},EXPORTER://${host}:${route.advertises(id)}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,EXPORTER:PLAINTEXT,CONTROLLER:PLAINTEXT',
  }
  return {
    'min.insync.replicas': `${minIsr}`,
    ...(rack === undefined ? {} : { 'broker.rack': rack }),
    ...(setup.proxied === undefined ? {} : listener),
  }
}

export async function createTopics(cluster: Cluster, { topics }: Setup): Promise<void> {
  const creations = topics.map(({ name, assignment, minIsr, allowsUncleanElection, furtherConfig }) =>
    cluster.createTopic({
      name,
      replicaAssignment: assignment.map((replicas) => replicas.join(':')).join(','),
      config: {
        ...furtherConfig,
        'unclean.leader.election.enable': `${allowsUncleanElection}`,
        ...(minIsr === undefined ? {} : { 'min.insync.replicas': `${minIsr}` }),
      },
    }),
  )
  await Promise.all(creations)
}

function addressFlags(cluster: Cluster, setup: Setup, route: Route): string[] {
  const { proxied, watchesQuorum } = setup
  const known = cluster.brokers.filter(({ id }) => !hasOperations(setup) || id !== ADDED_BROKER)
  const brokers = known.map(
    ({ id, host, port }) => `--kafka.server=${host}:${proxied === undefined ? port : route.advertises(id)}`,
  )
  const voters = [
    ...cluster.zookeepers.map(({ host, port }) => `--zookeeper.server=${host}:${port}`),
    ...cluster.controllers.map(({ host, port }) => `--kafka.controller=${host}:${port}`),
  ]
  return watchesQuorum ? [...brokers, ...voters] : brokers
}
