/**
 * The facts that come from brokers. Each method is one poll, and follows the source of the same name in
 * src/collect/sources/.
 */
import type { BrokerConfig, Configs, TopicConfig } from '../../../src/model/facts/configs.ts'
import type { Disks } from '../../../src/model/facts/disks.ts'
import { intLists } from '../../../src/model/helpers/int-lists.ts'
import type { Liveness, TargetState } from '../../../src/model/facts/liveness.ts'
import { failed } from '../../../src/model/helpers/result.ts'
import type { EligibleReplicas, Elr, Layout, Reassignments, Topology } from '../../../src/model/facts/topology.ts'
import { brokerOf, isOnFailedDisk, isServing, type Broker, type Cluster, type Partition } from '../kafka/cluster.ts'
import { neededInSync } from '../kafka/partition.ts'
import {
  answersExporter,
  brokerAddress,
  brokerHost,
  clusterId,
  instantAt,
  isBootstrapServer,
  reasonOf,
  silenceMs,
  silenceOf,
  voterAddress,
} from './world.ts'

const noElr: Elr = { partitions: new Map() }
const noReassignments: Reassignments = { access: 'granted', partitions: [] }
const allReplicas = { leader: '*', follower: '*' }

function layoutOf(partitions: readonly Partition[]): Layout {
  const names = [...new Set(partitions.map(({ topic }) => topic))]
  return {
    topics: names.map((name) => ({
      name,
      id: `id-of-${name}`,
      internal: name.startsWith('__'),
      first: partitions.findIndex(({ topic }) => topic === name),
      count: partitions.filter(({ topic }) => topic === name).length,
    })),
    topicOf: Int32Array.from(partitions, ({ topic }) => names.indexOf(topic)),
    partition: Int32Array.from(partitions, ({ index }) => index),
  }
}

export class BrokerFacts {
  /** The partitions of the last topology, by row. */
  listed: readonly Partition[]
  layout: Layout
  lastTopology: Topology | undefined
  readonly #cluster: Cluster
  readonly #probes = new Map<number, TargetState>()
  readonly #unansweredSince = new Map<number, number>()
  #liveness: { readonly key: string; readonly fact: Liveness } | undefined
  /** The brokers that a topology has listed. */
  readonly #discovered = new Set<number>()
  readonly #lastAddresses = new Map<number, string>()
  #topologyKey = ''
  #replicasKey = ''
  #configs: Configs | undefined
  readonly #topicConfigs = new Map<string, TopicConfig>()
  readonly #brokerConfigs = new Map<number, BrokerConfig>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.listed = cluster.partitions
    this.layout = layoutOf(this.listed)
  }

  /**
   * Carries over what the state file keeps across a restart: the known brokers, and the address at which each last
   * responded.
   */
  rememberAddresses(earlier: BrokerFacts): void {
    for (const id of earlier.#discovered) this.#discovered.add(id)
    for (const [id, address] of earlier.#lastAddresses) this.#lastAddresses.set(id, address)
  }

  #partitionsOf(name: string): readonly Partition[] {
    return this.#cluster.partitions.filter(({ topic }) => topic === name)
  }

  isProbedUp(id: number): boolean {
    return this.#probes.get(id)?.up === true
  }

  /** The sources ask only brokers whose last probe succeeded. */
  responding(): readonly Broker[] {
    const cluster = this.#cluster
    return cluster.brokers.filter((broker) => this.isProbedUp(broker.id) && answersExporter(cluster, broker))
  }

  /** Returns the same object while nothing changes. */
  liveness(at: number): Liveness {
    const { brokers } = this.#cluster
    const brokerIds = brokers.filter(({ session }) => session !== undefined).map(({ id }) => id)
    let key = ''
    for (const broker of brokers) {
      if (!isBootstrapServer(this.#cluster, broker.id) && !this.#discovered.has(broker.id)) continue
      const state = this.#probe(broker, brokerIds, at)
      if (state?.up === true) this.#lastAddresses.set(broker.id, brokerAddress(broker.id))
      if (state !== undefined) this.#probes.set(broker.id, state)
      key +=
        state?.up === true ? `${state.view.controllerId}:${state.view.brokerIds.join()} ` : `${state?.failure.reason} `
    }
    if (key !== this.#liveness?.key) {
      const targets = new Map([...this.#probes].map(([id, state]) => [brokerAddress(id), state]))
      const lastAddresses = new Map(this.#lastAddresses)
      this.#liveness = { key, fact: { targets, cluster: clusterId, lastAddresses } }
    }
    return this.#liveness.fact
  }

  #probe(broker: Broker, brokerIds: readonly number[], at: number): TargetState | undefined {
    const cluster = this.#cluster
    const last = this.#probes.get(broker.id)
    const { mono } = instantAt(at)
    if (answersExporter(cluster, broker)) {
      this.#unansweredSince.delete(broker.id)
      const kraft = cluster.setup.mode !== 'zookeeper'
      const view = { clusterId, controllerId: this.#controllerId(), brokerIds, kraft, brokerId: broker.id }
      return { up: true, view, returnedAt: last?.up === false ? mono : last?.returnedAt }
    }
    const silence = silenceOf(cluster, broker)
    const since = this.#unansweredSince.get(broker.id) ?? instantAt(silence?.since ?? at).mono
    this.#unansweredSince.set(broker.id, since)
    if (silence !== undefined && at - silence.since < silenceMs) return last
    const rejection = broker.hiddenBy === 'login' ? 'auth' : reasonOf(broker.hiddenBy)
    const reason = silence?.reason ?? (isServing(cluster, broker) ? rejection : 'refused')
    return { up: false, failure: failed(reason, 'simulated').failure, since }
  }

  #controllerId(): number {
    const { setup, controller, brokers } = this.#cluster
    return (setup.mode === 'zookeeper' ? controller : brokers.find(({ session }) => session !== undefined)?.id) ?? -1
  }

  /** The result has the same `partitions` and `brokers` while the metadata does not change. */
  topology(): Topology | undefined {
    const [asked] = this.responding()
    const cluster = this.#cluster
    if (asked === undefined || cluster.now < cluster.metadataDelayedUntil) return undefined
    const { partitions } = cluster
    const registered = cluster.brokers.filter(({ session }) => session !== undefined)
    for (const { id } of registered) this.#discovered.add(id)
    if (partitions !== this.listed) [this.listed, this.layout] = [partitions, layoutOf(partitions)]
    const replicasKey = partitions.map(({ topic, replicas }) => `${topic}:${replicas.join()}`).join(' ')
    const lastReplicas = replicasKey === this.#replicasKey ? this.lastTopology?.partitions.replicas : undefined
    this.#replicasKey = replicasKey
    const key = [
      replicasKey,
      ...registered.map(({ id, disk }) => `${id}${disk === 'offline' ? '!' : ''}`),
      ...partitions.map(({ epoch, isr }) => `${epoch}:${isr.join()}`),
    ].join(' ')
    const last = key === this.#topologyKey ? this.lastTopology : undefined
    this.#topologyKey = key
    const isOffline = (broker: Broker, partition: Partition): boolean =>
      broker.session === undefined || (broker.disk === 'offline' && isOnFailedDisk(broker, partition))
    return (this.lastTopology = {
      clusterId,
      controllerId: this.#controllerId(),
      brokers: last?.brokers ?? registered.map(({ id, rack }) => ({ id, host: brokerHost(id), port: 9092, rack })),
      partitions: last?.partitions ?? {
        layout: this.layout,
        leader: new Int32Array(partitions.map(({ leader }) => leader)),
        leaderEpoch: new Int32Array(partitions.map(({ epoch }) => epoch)),
        replicas: lastReplicas ?? intLists(partitions.map(({ replicas }) => replicas)),
        isr: intLists(partitions.map(({ isr }) => isr)),
        offline: intLists(partitions.map((p) => p.replicas.filter((id) => isOffline(brokerOf(cluster, id), p)))),
      },
      deniedTopics: [],
      respondedFrom: [brokerAddress(asked.id)],
      leaderDisagreements: 0,
      topicDisagreements: 0,
    })
  }

  /** The ongoing reassignments. A broker forwards this request to the controller, so it needs the quorum. */
  reassignments(): Reassignments | undefined {
    if (this.#cluster.quorumLeader === undefined || this.responding().length === 0) return undefined
    const partitions = this.#cluster.partitions.flatMap(({ topic, index, reassignment }) =>
      reassignment === undefined ? [] : [{ topic, partition: index, adding: reassignment.adding }],
    )
    return partitions.length === 0 ? noReassignments : { access: 'granted', partitions }
  }

  elr(): Elr | undefined {
    if (this.responding().length === 0) return undefined
    const partitions = new Map<string, Map<number, EligibleReplicas>>()
    for (const partition of this.#cluster.partitions) {
      const { topic, index, leader, isr, elr, lastLeader, epoch } = partition
      if (leader >= 0 && isr.length >= neededInSync(partition)) continue
      const replicas = { eligible: elr, lastKnown: lastLeader === undefined ? [] : [lastLeader], leaderEpoch: epoch }
      partitions.set(topic, (partitions.get(topic) ?? new Map<number, EligibleReplicas>()).set(index, replicas))
    }
    return partitions.size === 0 ? noElr : { partitions }
  }

  disks(): Disks | undefined {
    const sizes = { sizeBytes: 1e9, totalBytes: 1e12, usableBytes: 9e11 }
    const unknown = { sizeBytes: undefined, totalBytes: undefined, usableBytes: undefined }
    const dir = (path: string, isOnline: boolean) => ({ path, isOnline, ...(isOnline ? sizes : unknown) })
    const described = this.responding()
      .filter(({ disk }) => disk !== 'hung')
      .map(({ id, disk }) => [id, [dir('/a', true), dir('/b', disk === 'ok')]] as const)
    return described.length === 0 ? undefined : { brokers: new Map(described) }
  }

  /** Topic -> the min ISR that was last read, if it has changed since. */
  get staleMinIsr(): ReadonlyMap<string, number> {
    const stale = new Map<string, number>()
    for (const { topic, minIsr } of this.#cluster.partitions) {
      const read = this.#topicConfigs.get(topic)?.minInsyncReplicas ?? minIsr
      if (read !== minIsr) stale.set(topic, read)
    }
    return stale
  }

  /** Whether a topic seems to be under min ISR, so that its configs are read every 2 s. */
  get hasCriticalTopics(): boolean {
    return this.#cluster.partitions.some((partition) => this.#isCritical(partition))
  }

  #isCritical({ topic, isr, replicas }: Partition): boolean {
    return isr.length < replicas.length && isr.length < (this.#topicConfigs.get(topic)?.minInsyncReplicas ?? 0)
  }

  /**
   * Reads what is due by the intervals of src/collect/sources/configs/schedule.ts. `isRefresh`: everything, for a turn.
   */
  configs(at: number, isRefresh: boolean): Configs | undefined {
    const responding = this.responding()
    if (responding.length === 0) return undefined
    const observedAt = instantAt(at).mono
    const { setup, quorumLeader } = this.#cluster
    const isFromKraftBroker = setup.mode !== 'zookeeper'
    let hasRead = responding.some(({ id }) => !this.#brokerConfigs.has(id))
    const canRead = isFromKraftBroker || quorumLeader !== undefined
    // A broker reads topic configs from ZooKeeper, so an exporter that does not watch ZooKeeper tests it that way.
    // So does one to which no ZooKeeper server responds, which asks at once.
    const isUnheard = this.#cluster.voters.every(({ isUp, hidden }) => !isUp || hidden !== undefined)
    const testsQuorum = !isFromKraftBroker && (setup.withoutQuorumAddresses === true || isUnheard)
    let unansweredSince = canRead ? undefined : this.#configs?.unansweredSince
    for (const { name, id, first } of canRead || testsQuorum ? this.layout.topics : []) {
      const partitions = this.#partitionsOf(name)
      const last = this.#topicConfigs.get(name)
      const unhealthy = partitions.filter(({ leader, isr, replicas }) => leader < 0 || isr.length < replicas.length)
      const fewestInSync = unhealthy.length === 0 ? undefined : Math.min(...unhealthy.map(({ isr }) => isr.length))
      const hasShrunk = (fewestInSync ?? Infinity) < (last?.fewestInSync ?? Infinity)
      const isCritical = hasShrunk || unhealthy.some((partition) => this.#isCritical(partition))
      const intervalMs = isCritical ? 2_000 : unhealthy.length > 0 || (testsQuorum && first === 0) ? 15_000 : 300_000
      const isWitness = testsQuorum && setup.withoutQuorumAddresses !== true && first === 0
      if (
        !isRefresh &&
        !isWitness &&
        this.#configs?.unansweredSince === undefined &&
        last !== undefined &&
        observedAt - last.observedAt + 1_000 < intervalMs
      )
        continue
      hasRead = true
      if (!canRead) {
        unansweredSince ??= observedAt
        continue
      }
      this.#topicConfigs.set(name, {
        minInsyncReplicas: partitions[0]?.minIsr,
        uncleanElection: false,
        ...(partitions[0]?.isThrottled === true && { throttledReplicas: allReplicas }),
        isFromKraftBroker,
        topicId: id,
        minReplicationFactor: Math.min(...partitions.map(({ replicas }) => replicas.length)),
        fewestInSync,
        shrankAt: hasShrunk ? observedAt : last?.shrankAt,
        observedAt,
      })
    }
    for (const name of this.#topicConfigs.keys())
      if (this.#partitionsOf(name).length === 0) this.#topicConfigs.delete(name)
    if (!hasRead && this.#configs !== undefined) return this.#configs
    for (const { id } of responding) {
      const [known, values] = [this.#brokerConfigs.get(id)?.values, this.#settings(id)]
      // Only a throttle changes a broker's settings, by adding keys. So the same number of keys means the same
      // settings.
      this.#brokerConfigs.set(id, { values: known?.size === values.size ? known : values, observedAt })
    }
    const [topics, brokers] = [new Map(this.#topicConfigs), new Map(this.#brokerConfigs)]
    return (this.#configs = {
      topics,
      brokers,
      deniedTopics: new Set(),
      deniedBrokers: new Set(),
      fullReadMs: 10,
      ...(unansweredSince !== undefined && { unansweredSince }),
    })
  }

  #settings(id: number): ReadonlyMap<string, string> {
    const cluster = this.#cluster
    const { setup, timeouts, voters } = cluster
    const ofMode =
      setup.mode === 'zookeeper'
        ? {
            'zookeeper.connect': voters.map((voter) => voterAddress(cluster, voter.id)).join(),
            'zookeeper.session.timeout.ms': timeouts.sessionMs,
          }
        : {
            'controller.quorum.voters': voters.map((voter) => `${voter.id}@${voterAddress(cluster, voter.id)}`).join(),
            'process.roles': voters.some((voter) => voter.id === id) ? 'broker,controller' : 'broker',
            'broker.session.timeout.ms': timeouts.sessionMs,
            'broker.heartbeat.interval.ms': timeouts.heartbeatMs,
          }
    const factor = Math.min(3, setup.brokers)
    const minIsr = Math.max(1, factor - 1)
    const values = {
      ...ofMode,
      ...(cluster.partitions.some(({ isThrottled }) => isThrottled) && {
        'leader.replication.throttled.rate': 13_000,
        'follower.replication.throttled.rate': 13_000,
      }),
      'replica.lag.time.max.ms': timeouts.maxLagMs,
      'min.insync.replicas': minIsr,
      'default.replication.factor': factor,
      'offsets.topic.replication.factor': factor,
      'transaction.state.log.replication.factor': factor,
      'transaction.state.log.min.isr': minIsr,
      'controlled.shutdown.enable': true,
      'unclean.leader.election.enable': false,
      'authorizer.class.name': '',
    }
    return new Map(Object.entries(values).map(([key, value]) => [key, String(value)]))
  }
}
