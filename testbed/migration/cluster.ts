/** A cluster whose servers change their mode at a restart: one ZooKeeper server, brokers 1 to 3, and controllers from 101. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { atExit } from '../helpers/at-exit.ts'
import { propertiesOf, writeZookeeperConfig, type Settings } from '../servers/config-files.ts'
import { getDistribution } from '../servers/distribution.ts'
import { compileClasses } from '../clients/java-client.ts'
import { fetchMetadata, type Partition } from '../drills/kafka.ts'
import { controllerId, loopbackNodes, unitDirectoryOf, type Node } from '../servers/layout.ts'
import { clearLeftovers, createDirectory, recordedProcesses, releaseDirectory } from '../servers/ledger.ts'
import { archiveOptions } from '../cluster.ts'
import { zookeeperServes } from '../servers/probes.ts'
import { killNow } from '../helpers/process-identity.ts'
import type { ServerProcess } from '../servers/server-process.ts'
import { brokerOf, controllerOf, zookeeperOf, type Place } from '../servers/servers.ts'
import { waitUntil, withDeadline } from '../helpers/wait.ts'
import { brokerConfig, controllerConfig, type Layout, type ServerMode } from './configs.ts'
import type { Timeline } from './timeline.ts'
import { zookeeperShell } from './zookeeper-shell.ts'

export const BROKERS = [1, 2, 3]
const CLUSTER_ID = 'MAAAAAAAQACAAAAAAAAAAA'
const DEADLINE_MS = 90_000
const REQUEST_DEADLINE_MS = 10_000
const SHUTDOWN_MS = 40_000
const GAUGED_CONTROLLER = fileURLToPath(new URL('GaugedController.java', import.meta.url))
/** The migration state, by the values of the gauges ActiveControllerCount and ZkMigrationState. */
const STATES: Readonly<Record<string, string>> = { '1 2': 'PRE_MIGRATION', '1 1': 'MIGRATION', '1 3': 'POST_MIGRATION' }

export const kindOf = (id: number): 'broker' | 'controller' => (BROKERS.includes(id) ? 'broker' : 'controller')

interface Member {
  readonly node: Node
  readonly directory: string
  readonly server: ServerProcess
  /** Set while the server responds. */
  mode?: ServerMode | undefined
}

function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
}

export class MigratingCluster {
  readonly layout: Layout
  readonly controllers: readonly number[]
  /** What the operator has added to the controllers' config. It applies from their next start. */
  controllerSettings: Settings = {}
  readonly #timeline: Timeline
  readonly #zookeeper: ServerProcess
  readonly #members = new Map<number, Member>()

  private constructor(place: Place, layout: Layout, timeline: Timeline) {
    this.layout = layout
    this.#timeline = timeline
    this.controllers = layout.voters.map((node) => controllerId(node, true))
    for (const node of layout.nodes) {
      const directory = unitDirectoryOf(place.directory, `kafka${node.id}`)
      this.#members.set(node.id, {
        node,
        directory,
        server: brokerOf(place, node, join(directory, 'server.properties')),
      })
    }
    for (const node of layout.voters) {
      const directory = unitDirectoryOf(place.directory, `controller${node.id}`)
      const server = controllerOf(place, node, join(directory, 'server.properties'), 'GaugedController')
      this.#members.set(controllerId(node, true), { node, directory, server })
    }
    const { node } = this.#member(1)
    this.#zookeeper = zookeeperOf(place, node, writeZookeeperConfig(place.directory, [], node, {}))
  }

  /** Starts only ZooKeeper. All servers are killed when this process exits. */
  static async create(
    options: Pick<Layout, 'kafka' | 'hasAcls'>,
    controllers: number,
    timeline: Timeline,
  ): Promise<MigratingCluster> {
    clearLeftovers()
    const distribution = await getDistribution(options.kafka)
    const jvmOptions = await archiveOptions(options.kafka, 'zookeeper')
    const furtherJars = [(await compileClasses(GAUGED_CONTROLLER)).classes]
    const directory = createDirectory()
    atExit(() => {
      killNow(recordedProcesses(directory))
      releaseDirectory(directory)
    })
    timeline.note(`Kafka ${options.kafka} in ${directory}`)
    const nodes = await loopbackNodes(BROKERS.length)
    const cluster = new MigratingCluster(
      { distribution, directory, jvmOptions, furtherJars, logsBySize: undefined, quickStart: true },
      { ...options, nodes, voters: nodes.slice(0, controllers), zookeeper: `127.0.0.1:${nodes[0]?.clientPort}` },
      timeline,
    )
    await cluster.startZookeeper()
    // With a preset cluster id, brokers and controllers can start together.
    await cluster.shell('create /cluster')
    await cluster.shell(`create /cluster/id ${JSON.stringify({ version: '1', id: CLUSTER_ID })}`)
    return cluster
  }

  /** The brokers that are running. */
  get bootstrap(): readonly string[] {
    return this.layout.nodes.filter(({ id }) => this.modeOf(id)).map(({ host, kafkaPort }) => `${host}:${kafkaPort}`)
  }

  /** The active controller's own gauge. undefined without such a controller, or if its quorum never migrated. */
  get zkMigrationState(): string | undefined {
    return this.controllers
      .filter((id) => this.modeOf(id))
      .map((id) => join(this.#member(id).directory, 'gauges'))
      .map((file) => (existsSync(file) ? STATES[readFileSync(file, 'utf8')] : undefined))
      .find(Boolean)
  }

  /** The mode in which a server runs, or undefined if it is not running. */
  modeOf(id: number): ServerMode | undefined {
    const { server, mode } = this.#member(id)
    return server.isRunning ? mode : undefined
  }

  async start(id: number, mode: ServerMode, extra: Settings = {}): Promise<void> {
    const member = this.#member(id)
    const { node, directory, server } = member
    const config =
      kindOf(id) === 'broker'
        ? brokerConfig(this.layout, node, mode)
        : { ...controllerConfig(this.layout, node, mode), ...this.controllerSettings }
    write(
      join(directory, 'server.properties'),
      propertiesOf({ ...config, 'log.dirs': join(directory, 'data'), ...extra }),
    )
    rmSync(join(directory, 'gauges'), { force: true })
    this.#timeline.note(`ACT start ${kindOf(id)} ${id}: ${mode} ${propertiesOf(extra)}`.trim())
    member.mode = undefined
    await server.start()
    member.mode = mode
    this.#timeline.note(`TRUTH ${kindOf(id)} ${id} responds`)
  }

  /** Stops or kills a server. One whose shutdown hangs is killed, as a service manager would do. */
  async stop(id: number, verb: 'stop' | 'kill' = 'stop'): Promise<void> {
    const member = this.#member(id)
    this.#timeline.note(`ACT ${verb} ${kindOf(id)} ${id}`)
    member.mode = undefined
    await withDeadline(verb, member.server[verb](), SHUTDOWN_MS).catch(() => {
      this.#timeline.note(`TRUTH the shutdown of ${kindOf(id)} ${id} hangs: killed`)
      return member.server.kill()
    })
  }

  /**
   * Starts the controllers on newly formatted directories. Without a bootstrap checkpoint, they use the metadata.version
   * of their release. `epoch`: as if the quorum had needed this many elections.
   */
  async provision(mode: ServerMode, { clusterId = CLUSTER_ID, epoch = 0 } = {}): Promise<void> {
    const currentVoters = this.controllers.map((voterId) => ({ voterId }))
    const state = {
      clusterId: '',
      leaderId: -1,
      leaderEpoch: epoch,
      votedId: -1,
      appliedOffset: 0,
      currentVoters,
      data_version: 0,
    }
    for (const id of this.controllers) {
      const data = join(this.#member(id).directory, 'data')
      rmSync(data, { recursive: true, force: true })
      write(join(data, 'meta.properties'), propertiesOf({ version: '1', 'node.id': `${id}`, 'cluster.id': clusterId }))
      if (epoch > 0) write(join(data, '__cluster_metadata-0/quorum-state'), JSON.stringify(state))
    }
    this.#timeline.note(`ACT format the controllers with ${clusterId}`)
    await Promise.all(this.controllers.map((id) => this.start(id, mode)))
  }

  async stopControllers(): Promise<void> {
    await Promise.all(this.controllers.map((id) => this.stop(id)))
  }

  async startZookeeper(): Promise<void> {
    const { host, clientPort } = this.#member(1).node
    this.#timeline.note('ACT start ZooKeeper')
    await this.#zookeeper.start()
    await waitUntil('ZooKeeper serves', () => zookeeperServes(host, clientPort), DEADLINE_MS)
  }

  async stopZookeeper(): Promise<void> {
    this.#timeline.note('ACT stop ZooKeeper')
    await this.#zookeeper.stop()
  }

  shell(command: string): Promise<string> {
    this.#timeline.note(`ACT zookeeper-shell ${command}`)
    return zookeeperShell(this.layout.zookeeper, command)
  }

  async awaitCopy(): Promise<void> {
    const isCopied = async (): Promise<boolean> =>
      this.zkMigrationState === 'MIGRATION' &&
      /"kraft_metadata_offset":\d/.test(await zookeeperShell(this.layout.zookeeper, 'get /migration'))
    await waitUntil('the controller copies the metadata', isCopied, DEADLINE_MS, 500)
  }

  /**
   * The partitions that any broker reports as under-replicated to the testbed's own client. All brokers must be
   * running.
   */
  async underReplicated(): Promise<readonly Partition[]> {
    const views = await Promise.all(
      this.layout.nodes.map(({ host, kafkaPort }) => fetchMetadata({ host, port: kafkaPort }, REQUEST_DEADLINE_MS)),
    )
    return views
      .flatMap(({ partitions }) => [...partitions.values()])
      .filter(({ isr, replicas }) => isr.length < replicas.length)
  }

  #member(id: number): Member {
    const member = this.#members.get(id)
    if (member === undefined) throw new Error(`there is no server ${id}`)
    return member
  }
}
