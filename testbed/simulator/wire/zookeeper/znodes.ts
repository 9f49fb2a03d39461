/** Keeps the znodes of Kafka and of the ensemble equal to the model. */
import type { FakeEnsemble } from '../../../fake-zookeeper/ensemble.ts'
import { brokerOf, type Cluster } from '../../kafka/cluster.ts'
import { brokerHost, clusterId, voterHost } from '../addresses.ts'

interface Znode {
  readonly data: string
  /** The session of an ephemeral znode, or 0. */
  readonly owner: bigint
}

const directories = ['/cluster', '/brokers', '/brokers/ids', '/brokers/topics', '/admin', '/admin/delete_topics']

/** The ZooKeeper session id for the number of a broker's session in the model. */
export function sessionIdOf(number: number): bigint {
  return 0x100000100000000n + BigInt(number)
}

/** The members as `conf` and /zookeeper/config list them. A standalone server lists none. */
export function membershipText(cluster: Cluster): string {
  if (cluster.voters.length === 1) return ''
  const members = cluster.voters.map(({ id }) => `server.${id}=${voterHost(cluster, id)}:2888:3888:participant\n`)
  return `${members.join('')}version=100000000`
}

export class Znodes {
  readonly #cluster: Cluster
  readonly #ensemble: FakeEnsemble
  /** The model's version at the last update. */
  #version = -1
  #controllerEpoch = 0

  constructor(cluster: Cluster, ensemble: FakeEnsemble) {
    this.#cluster = cluster
    this.#ensemble = ensemble
  }

  /** Writes what has changed in the model, which fires the clients' watches. */
  update(): void {
    if (this.#version === this.#cluster.version) return
    this.#version = this.#cluster.version
    const ensemble = this.#ensemble
    const wanted = this.#wanted()
    for (const [path, { owner }] of ensemble.nodes) if (wanted.get(path)?.owner !== owner) ensemble.delete(path)
    for (const [path, { data, owner }] of wanted)
      if (ensemble.nodes.get(path)?.data.toString() !== data) ensemble.set(path, data, owner)
  }

  #wanted(): ReadonlyMap<string, Znode> {
    const { brokers, controller, partitions } = this.#cluster
    const nodes = new Map<string, Znode>()
    const add = (path: string, data: string | object, owner = 0n): void =>
      void nodes.set(path, { data: typeof data === 'string' ? data : JSON.stringify(data), owner })
    for (const path of directories) add(path, '')
    add('/zookeeper/config', membershipText(this.#cluster))
    add('/cluster/id', { version: '1', id: clusterId })
    for (const { id, session } of brokers)
      if (session) add(`/brokers/ids/${id}`, { host: brokerHost(id), port: 9092 }, sessionIdOf(session.number))
    const session = controller === undefined ? undefined : brokerOf(this.#cluster, controller).session
    const owner = session && sessionIdOf(session.number)
    if (owner !== undefined && owner !== this.#ensemble.nodes.get('/controller')?.owner) this.#controllerEpoch++
    // The epoch comes first, because an epoch that is newer than /controller comes from no election.
    add('/controller_epoch', String(this.#controllerEpoch))
    if (owner !== undefined) add('/controller', { version: 2, brokerid: controller, kraftControllerEpoch: -1 }, owner)
    for (const [topic, ofTopic] of Map.groupBy(partitions, (partition) => partition.topic)) {
      const assignment = Object.fromEntries(ofTopic.map(({ index, replicas }) => [index, replicas]))
      add(`/brokers/topics/${topic}`, { version: 3, partitions: assignment })
      add(`/config/topics/${topic}`, { version: 1, config: { 'min.insync.replicas': String(ofTopic[0]?.minIsr) } })
      for (const { index, leader, epoch, isr } of ofTopic)
        add(`/brokers/topics/${topic}/partitions/${index}/state`, { version: 1, leader, leader_epoch: epoch, isr })
    }
    return nodes
  }
}
