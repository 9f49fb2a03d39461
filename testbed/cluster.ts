/** Starts a real Kafka cluster on this machine. `types.ts` describes the options and the result. */
import { Acts } from './servers/acts.ts'
import { classArchives } from './servers/class-archives.ts'
import { createTopic, produce, waitForBrokers } from './clients/client.ts'
import { getDistribution, jettyJars, supportsZookeeper, type Distribution } from './servers/distribution.ts'
import { atExit } from './helpers/at-exit.ts'
import { releaseDisks } from './faults/disks.ts'
import { ClusterFaults } from './faults/faults.ts'
import { InterBrokerListeners } from './faults/inter-broker.ts'
import {
  brokerServer,
  controllerServer,
  loopbackNodes,
  networkNodes,
  zookeeperServer,
  type Node,
} from './servers/layout.ts'
import { clearLeftovers, createDirectory, recordedProcesses, releaseDirectory } from './servers/ledger.ts'
import { formatAndCopyStorage, formatStorage } from './servers/kraft.ts'
import { Network } from './servers/network.ts'
import { clearLeftoverNamespaces, requireObserver } from './observer.ts'
import { zookeeperServes } from './servers/probes.ts'
import { killAndWait, killNow } from './helpers/process-identity.ts'
import { prepareKraftServers, prepareServers } from './servers/servers.ts'
import type { ServerProcess } from './servers/server-process.ts'
import { Tools } from './clients/tools.ts'
import type { Cluster, ClusterOptions, Mode, Role } from './types.ts'
import { rolesOf } from './servers/units.ts'
import { waitUntil } from './helpers/wait.ts'

const ENSEMBLE_DEADLINE_MS = 60_000
/** Kafka's default `broker.session.timeout.ms`. */
const KRAFT_SESSION_MS = 9_000
/** Kafka's default `zookeeper.session.timeout.ms`. */
const ZOOKEEPER_SESSION_MS = 18_000

/**
 * Starts the coordinators and the brokers, and resolves when all brokers are registered. First removes what a killed
 * testbed left behind. The servers are killed when this process exits.
 */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  if (options.quickStart !== true) return launch(options)
  const archives = await archiveOptions(options.kafka, modeOf(options))
  const of = (role: Role): string[] => [...(archives[role] ?? []), ...(options.jvmOptions?.[role] ?? [])]
  return launch({ ...options, jvmOptions: { kafka: of('kafka'), controller: of('controller'), zk: of('zk') } })
}

/** The JVM options with which servers load their classes from an archive. */
export async function archiveOptions(kafka: string, mode: Mode): ReturnType<typeof classArchives> {
  // Get the distribution first, so that a missing tool or a failed download is reported as such, and not as a failed
  // archive.
  await getDistribution(kafka)
  return classArchives(kafka, mode, (jvmOptions) => launch({ kafka, mode, nodes: 1, quickStart: true, jvmOptions }))
}

async function launch(options: ClusterOptions): Promise<Cluster> {
  const { kafka, nodes: count = 3, plan = 'loopback' } = options
  const mode = modeOf(options)
  const isSeparate = options.controllers === 'separate'
  const roles = rolesOf(mode, isSeparate)
  const sessionTimeoutMs = options.sessionTimeoutMs ?? (mode === 'kraft' ? KRAFT_SESSION_MS : ZOOKEEPER_SESSION_MS)
  if (plan === 'namespaces') requireObserver()
  const distribution = await getDistribution(kafka)
  const hasAdmin = options.zookeeperConfig?.['admin.enableServer'] === 'true'
  const furtherJars = [...(hasAdmin ? await jettyJars(distribution) : []), ...(options.classPath ?? [])]
  clearLeftovers()
  clearLeftoverNamespaces()

  const network = plan === 'namespaces' ? await createNetwork(count) : undefined
  const nodes =
    network === undefined ? await loopbackNodes(count, options.ownHosts) : networkNodes(addressesOf(network, count))
  const coordinators = nodes.slice(0, options.coordinators)
  const directory = createDirectory()
  const tools = new Tools(distribution, directory)
  const listeners = options.interBrokerListener === true ? await InterBrokerListeners.create(count) : undefined
  const { processes, format } = prepare(mode, withListeners(options, listeners), {
    distribution,
    furtherJars,
    directory,
    nodes,
    coordinators,
    tools,
  })
  const brokers = nodes.map((node) => brokerServer(directory, node))
  const zookeepers = mode === 'zookeeper' ? coordinators.map((node) => zookeeperServer(directory, node)) : []
  const controllers = mode === 'kraft' ? coordinators.map((node) => controllerServer(directory, node, isSeparate)) : []
  const faults = new ClusterFaults({
    directory,
    brokers,
    coordinators: [...zookeepers, ...controllers],
    processes,
    network,
    freezableDisks: options.freezableDisks ?? [],
    listeners,
  })
  const isFrozen = (broker: number): boolean => faults.isFrozen(broker)
  const acts = new Acts({ nodes: count, roles, processes, network, sessionTimeoutMs, isFrozen })
  const bootstrap = nodes.map((node) => `${node.host}:${node.kafkaPort}`)

  const cancelCleanUp = atExit(() => {
    releaseDisks(directory)
    killNow(recordedProcesses(directory))
    releaseDirectory(directory)
  })
  const destroy = async (): Promise<void> => {
    acts.end()
    await faults.end()
    await Promise.all([...processes.values()].filter((server) => server.isRunning).map((server) => server.kill()))
    await killAndWait(recordedProcesses(directory))
    network?.remove()
    releaseDisks(directory)
    releaseDirectory(directory)
    cancelCleanUp()
  }
  const answering = (): string[] => {
    const servers = nodes.filter((node) => acts.canAnswer(`kafka${node.id}`))
    if (servers.length === 0) throw new Error('no broker is running and reachable')
    return servers.map((node) => `${node.host}:${node.kafkaPort}`)
  }
  const needNetwork = (): Network => {
    if (network === undefined) throw new Error('split and rejoin need the namespaces plan, not loopback')
    return network
  }

  try {
    await faults.mountDisks()
    await format()
    const first = nodes.filter(({ id }) => options.firstBrokers?.includes(id) ?? true)
    await startServers(acts, first, coordinators, roles)
    if (first.length > 0) await waitForBrokers(first.map((node) => `${node.host}:${node.kafkaPort}`))
  } catch (error) {
    await destroy()
    throw error
  }
  return {
    kafka,
    mode,
    plan,
    roles,
    directory,
    bootstrap,
    brokers,
    zookeepers,
    controllers,
    faults,
    act: (verb, unit) => acts.act(verb, unit),
    split: async (oneSide, otherSide) => needNetwork().split(oneSide, otherSide),
    rejoin: async () => needNetwork().rejoin(),
    isRunning: (unit) => acts.isRunning(unit),
    pidOf: (unit) => acts.pidOf(unit),
    createTopic: async (topic) => createTopic(answering(), topic),
    produce: async (topic, partition, records) => produce(answering(), topic, partition, records),
    describeTopics: async () => tools.describeTopics(answering().join(',')),
    getOffsets: async (topic, time) => tools.getOffsets(answering().join(','), topic, time),
    tool: (mainClass, args, deadlineMs) => tools.run(mainClass, args, deadlineMs),
    destroy,
  }
}

/** Throws if the Kafka version does not support the mode. */
export function modeOf({ kafka, mode, controllers }: ClusterOptions): Mode {
  const chosen = mode ?? (supportsZookeeper(kafka) ? 'zookeeper' : 'kraft')
  if (chosen === 'zookeeper' && !supportsZookeeper(kafka))
    throw new Error(`Kafka ${kafka} does not support ZooKeeper: use KRaft`)
  if (chosen === 'kraft' && kafka.startsWith('2.'))
    throw new Error(`Kafka ${kafka} does not support KRaft: use ZooKeeper`)
  if (chosen === 'zookeeper' && controllers !== undefined)
    throw new Error(`controllers ${controllers}: only in mode kraft`)
  return chosen
}

function withListeners(options: ClusterOptions, listeners: InterBrokerListeners | undefined): ClusterOptions {
  if (listeners === undefined) return options
  return {
    ...options,
    configOfBroker: (broker) =>
      listeners.addTo({ ...options.brokerConfig, ...options.configOfBroker?.(broker) }, broker),
  }
}

interface ClusterParts {
  readonly distribution: Distribution
  readonly furtherJars: readonly string[]
  readonly directory: string
  readonly nodes: readonly Node[]
  readonly coordinators: readonly Node[]
  readonly tools: Tools
}

interface Prepared {
  readonly processes: ReadonlyMap<string, ServerProcess>
  /** Formats the storage before the first start. Only KRaft needs this. */
  readonly format: () => Promise<void>
}

function prepare(mode: Mode, options: ClusterOptions, { tools, ...parts }: ClusterParts): Prepared {
  const { sessionTimeoutMs, brokerConfig = {}, zookeeperConfig = {}, features = {}, logsBySize, quickStart } = options
  const { configOfBroker, jvmOptions } = options
  if (mode === 'zookeeper') {
    const settings = {
      configOfBroker,
      jvmOptions,
      sessionTimeoutMs: sessionTimeoutMs ?? ZOOKEEPER_SESSION_MS,
      brokerConfig,
      zookeeperConfig,
      logsBySize,
      quickStart,
    }
    return { processes: prepareServers({ ...parts, ...settings }), format: () => Promise.resolve() }
  }
  const isSeparate = options.controllers === 'separate'
  const { processes, configs } = prepareKraftServers({
    ...parts,
    configOfBroker,
    jvmOptions,
    isSeparate,
    sessionTimeoutMs,
    brokerConfig,
    logsBySize,
    quickStart,
  })
  const format = options.copiesStorage === true ? formatAndCopyStorage : formatStorage
  return { processes, format: () => format(tools, configs, features) }
}

/** Starts the coordinators, then the brokers. Servers of one role start in parallel, which is faster even on two cores. */
async function startServers(
  acts: Acts,
  nodes: readonly Node[],
  coordinators: readonly Node[],
  roles: readonly Role[],
): Promise<void> {
  for (const role of roles) {
    const members = role === 'kafka' ? nodes : coordinators
    await Promise.all(members.map((node) => acts.act('start', `${role}${node.id}`)))
    if (role === 'zk') await ensembleServes(members)
  }
}

async function ensembleServes(nodes: readonly Node[]): Promise<void> {
  const serving = nodes.map((node) =>
    waitUntil(`zk${node.id} to serve`, () => zookeeperServes(node.host, node.clientPort), ENSEMBLE_DEADLINE_MS),
  )
  await Promise.all(serving)
}

async function createNetwork(nodes: number): Promise<Network> {
  const network = new Network(nodes)
  await network.create()
  return network
}

function addressesOf(network: Network, nodes: number): { host: string; namespace: string }[] {
  return Array.from({ length: nodes }, (_, index) => {
    return { host: network.addressOf(index + 1), namespace: network.namespaceOf(index + 1) }
  })
}
