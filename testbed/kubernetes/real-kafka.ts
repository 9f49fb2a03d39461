/** Real Kafka behind StatefulSets: three brokers and a quorum of three. A server's data follows its pod to a new address. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { waitForBrokers } from '../clients/client.ts'
import { brokerSettings, propertiesOf, type Settings } from '../servers/config-files.ts'
import { defaultVersion, getDistribution, loggingOf, type Distribution } from '../servers/distribution.ts'
import { javaCommand } from '../helpers/java.ts'
import { brokerResponds, zookeeperServes } from '../servers/probes.ts'
import type { Fields } from './objects.ts'
import type { PodProcess } from './pod-worker.ts'
import { startChild } from './processes.ts'
import type { ServerPod, World } from './world.ts'

/** The StatefulSet whose pods vote. With `kafka`, each broker is also a controller. */
export type Voters = 'controller' | 'kafka' | 'zookeeper'

const ORDINALS = [0, 1, 2]
const PORTS: Readonly<Record<Voters, number>> = { kafka: 9092, controller: 9093, zookeeper: 2181 }
const JVM = [
  '-Xmx400m',
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
  // By default the JVM would use a pod's old address for 30 s.
  '-Dsun.net.inetaddr.ttl=1',
  '-Dsun.net.inetaddr.negative.ttl=0',
]
const CLUSTER_ID = 'dGVzdGJlZC1pbi1wb2RzLg'
/**
 * The start script of a KRaft server. Like Strimzi's, it prints the configuration and runs the storage tool before each
 * start. "$@" is the JVM.
 */
const KRAFT_SCRIPT = `
cat "$CONFIG"
setpriv --pdeathsig=KILL "$@" kafka.tools.StorageTool format -t="$CLUSTER_ID" -c="$CONFIG" --ignore-formatted
exec "$@" kafka.Kafka "$CONFIG"`

export class RealKafka {
  /** A Service in front of the ready brokers, as operators create it. */
  readonly bootstrap: readonly string[]
  /** The fewest voters that have been running at once. A voter counts from its first response until it is signalled. */
  fewestVoters = ORDINALS.length
  /** By pod, further settings for its next starts. */
  readonly settings = new Map<string, Settings>()
  /** By pod, another cluster id for its next starts. */
  readonly clusterIds = new Map<string, string>()
  readonly #world: World
  readonly #voters: Voters
  readonly #distribution: Distribution
  readonly #runningVoters = new Set<PodProcess>()

  private constructor(world: World, voters: Voters, distribution: Distribution) {
    this.#world = world
    this.#voters = voters
    this.#distribution = distribution
    this.bootstrap = [`kafka-bootstrap.${world.namespace}.svc:${PORTS.kafka}`]
  }

  static async start(world: World, voters: Voters): Promise<RealKafka> {
    const distribution = await getDistribution(defaultVersion(voters === 'zookeeper' ? 'zookeeper' : 'kraft'))
    const kafka = new RealKafka(world, voters, distribution)
    const sets = [...new Set<Voters>([voters, 'kafka'])]
    await world.plane.api.create(`/api/v1/namespaces/${world.namespace}/services`, {
      metadata: { name: 'kafka-bootstrap' },
      spec: { selector: { app: 'kafka' }, ports: [{ port: PORTS.kafka }] },
    })
    for (const name of sets)
      await world.startServers({
        name,
        replicas: ORDINALS.length,
        podSpec: podSpecOf(world, name),
        start: (pod) => kafka.#run(name, pod),
      })
    await waitForBrokers(kafka.addressesOf('kafka'))
    return kafka
  }

  addressesOf(set: Voters): readonly string[] {
    return ORDINALS.map((ordinal) => `${this.#world.hostOf(set, ordinal)}:${PORTS[set]}`)
  }

  #run(set: Voters, { ordinal, ip, output }: ServerPod): PodProcess {
    const directory = this.directoryOf(set, ordinal)
    const isZookeeper = set === 'zookeeper'
    const main = isZookeeper ? 'org.apache.zookeeper.server.quorum.QuorumPeerMain' : 'kafka.Kafka'
    const config = this.#configure(set, ordinal, ip)
    const java = [
      javaCommand(),
      ...JVM,
      ...loggingOf(this.#distribution, 'pod'),
      '-cp',
      join(this.#distribution.libs, '*'),
    ]
    const child = startChild(
      this.#voters === 'zookeeper' ? [...java, main, config] : ['sh', '-ec', KRAFT_SCRIPT, 'sh', ...java],
      join(directory, 'output.txt'),
      directory,
      {
        PATH: process.env['PATH'] ?? '',
        CONFIG: config,
        CLUSTER_ID: this.clusterIds.get(`${set}-${ordinal}`) ?? CLUSTER_ID,
      },
      (text) => output.write(text),
    )
    let hasResponded = false
    let isStopping = false
    const noteStop = (): void => {
      isStopping = true
      if (this.#runningVoters.delete(server)) this.fewestVoters = Math.min(this.fewestVoters, this.#runningVoters.size)
    }
    const server: PodProcess = {
      pid: child.pid,
      exited: child.exited.finally(noteStop),
      // Like the probes of most charts, this knows nothing about the ISR.
      isReady: async () => {
        hasResponded ||= await (isZookeeper ? zookeeperServes : brokerResponds)(ip, PORTS[set])
        if (hasResponded && !isStopping && set === this.#voters) this.#runningVoters.add(server)
        return hasResponded
      },
      signal(signal) {
        noteStop()
        child.signal(signal)
      },
    }
    return server
  }

  directoryOf(set: Voters, ordinal: number): string {
    return join(this.#world.plane.directory, this.#world.namespace, `${set}-${ordinal}`)
  }

  /** Returns the path of the configuration file. */
  #configure(set: Voters, ordinal: number, ip: string): string {
    const directory = this.directoryOf(set, ordinal)
    const [data, file] = [join(directory, 'data'), join(directory, 'server.properties')]
    mkdirSync(data, { recursive: true })
    if (set === 'zookeeper') writeFileSync(join(data, 'myid'), `${idOf(set, ordinal)}\n`)
    const settings =
      set === 'zookeeper'
        ? { dataDir: data, ...this.#zookeeperSettings(ip) }
        : { 'log.dirs': data, ...this.#kafkaSettings(set, ordinal, ip) }
    writeFileSync(file, propertiesOf({ ...settings, ...this.settings.get(`${set}-${ordinal}`) }))
    return file
  }

  #zookeeperSettings(ip: string): Settings {
    const servers = ORDINALS.map(
      (ordinal) =>
        [`server.${idOf('zookeeper', ordinal)}`, `${this.#world.hostOf('zookeeper', ordinal)}:2888:3888`] as const,
    )
    return {
      clientPort: `${PORTS.zookeeper}`,
      clientPortAddress: ip,
      initLimit: '5',
      syncLimit: '2',
      'admin.enableServer': 'false',
      ...Object.fromEntries(servers),
    }
  }

  #kafkaSettings(set: Voters, ordinal: number, ip: string): Settings {
    const roles = [...(set === 'kafka' ? ['broker'] : []), ...(set === this.#voters ? ['controller'] : [])]
    const listenersAt = (host: string): string =>
      roles
        .map((role) =>
          role === 'broker' ? `PLAINTEXT://${host}:${PORTS.kafka}` : `CONTROLLER://${host}:${PORTS.controller}`,
        )
        .join(',')
    const id = `${idOf(set, ordinal)}`
    const common = {
      ...brokerSettings,
      'offsets.topic.replication.factor': '3',
      'offsets.topic.num.partitions': '3',
      listeners: listenersAt(ip),
      'advertised.listeners': listenersAt(this.#world.hostOf(set, ordinal)),
    }
    if (this.#voters === 'zookeeper')
      return { ...common, 'broker.id': id, 'zookeeper.connect': this.addressesOf('zookeeper').join(',') }
    const voters = ORDINALS.map(
      (voter) => `${idOf(this.#voters, voter)}@${this.#world.hostOf(this.#voters, voter)}:${PORTS.controller}`,
    )
    return {
      ...common,
      'node.id': id,
      'process.roles': roles.join(','),
      'controller.quorum.voters': voters.join(','),
      'controller.listener.names': 'CONTROLLER',
    }
  }
}

/** As under Strimzi and Bitnami, a controller's container is named `kafka` too, and it may have neighbours. */
function podSpecOf({ namespace }: World, set: Voters): Fields {
  const resources = { limits: { memory: '2Gi' } }
  const server = { name: set === 'zookeeper' ? set : 'kafka', image: `${namespace}/${set}`, resources }
  return { containers: [server, { name: 'jmx-exporter', image: 'jmx-exporter' }] }
}

function idOf(set: Voters, ordinal: number): number {
  return ordinal + (set === 'controller' ? 101 : 1)
}
