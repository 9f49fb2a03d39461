/** The demo's cluster on a machine that cannot run Kafka: the fake Kafka, inside the demo's process. */
import { FakeCluster } from '../../fake-kafka/cluster/cluster.ts'
import { atExit } from '../../helpers/at-exit.ts'
import { killNow } from '../../helpers/process-identity.ts'
import { Acts } from '../../servers/acts.ts'
import { clearLeftovers, createDirectory, recordedProcesses, releaseDirectory } from '../../servers/ledger.ts'
import type { Cluster } from '../../types.ts'
import type { Applications } from '../applications.ts'
import { NODES } from '../commands.ts'
import { Broker, control, SESSION_MS } from './brokers.ts'
import { TICK_MS, Traffic } from './traffic.ts'

export interface FakeKafka extends Pick<
  Cluster,
  'roles' | 'directory' | 'bootstrap' | 'act' | 'isRunning' | 'destroy'
> {
  readonly mode: 'fake'
  /** The flags that point an exporter at it. */
  readonly flags: readonly string[]
  readonly applications: Pick<Applications, 'failure' | 'act'>
}

export const isFake = (cluster: Cluster | FakeKafka): cluster is FakeKafka => cluster.mode === 'fake'

/** Brokers and clients for which time passes only in `tick`. */
export async function startSimulation() {
  const traffic = new Traffic()
  const cluster = await FakeCluster.start({
    brokers: NODES,
    partitions: 0,
    topicPartitions: 1,
    replicas: NODES,
    topics: traffic.topics,
    namedGroups: traffic.groups,
    versions: '3.9',
    mode: 'zookeeper',
    order: 'stable',
    port: 0,
  })
  // Make broker 3 the controller, because the tour kills the other two and is not about a controller failure.
  cluster.state.controllerId = 3
  const brokers = cluster.brokers.map(({ id, listener }) => new Broker(id, listener))
  const tick = (): void => {
    control(cluster, brokers, TICK_MS)
    traffic.tick(brokers.filter(({ isWorking }) => isWorking).map(({ id }) => id))
    cluster.state.clock++
  }
  return { traffic, brokers, tick }
}

export async function startFakeKafka(): Promise<FakeKafka> {
  const { traffic, brokers, tick } = await startSimulation()
  const timer = setInterval(tick, TICK_MS)
  const roles = ['kafka'] as const
  const processes = new Map(brokers.map((broker) => [`kafka${broker.id}`, broker]))
  const acts = new Acts({
    nodes: NODES,
    roles,
    processes,
    network: undefined,
    sessionTimeoutMs: SESSION_MS,
    isFrozen: () => false,
  })
  const bootstrap = brokers.map(({ listener }) => `${listener.host}:${listener.port}`)

  clearLeftovers()
  const directory = createDirectory()
  const cleanUp = (): void => {
    killNow(recordedProcesses(directory))
    releaseDirectory(directory)
  }
  const cancelCleanUp = atExit(cleanUp)
  return {
    mode: 'fake',
    roles,
    directory,
    bootstrap,
    // The name makes the page and the alerts say that the cluster is fake.
    flags: [...bootstrap.map((address) => `--kafka.server=${address}`), '--kafka.labels=kafka_cluster=fake-kafka'],
    applications: { failure: () => undefined, act: (act, group) => traffic.act(act, group) },
    act: (verb, unit) => acts.act(verb, unit),
    isRunning: (unit) => acts.isRunning(unit),
    destroy() {
      clearInterval(timer)
      for (const { listener } of brokers) listener.kill()
      cleanUp()
      cancelCleanUp()
      return Promise.resolve()
    },
  }
}
