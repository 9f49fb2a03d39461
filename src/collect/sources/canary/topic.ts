/**
 * Looks after the canary's topic: finds out why the metadata does not list it, and with --canary.create-topic creates
 * it and adds partitions for brokers that come into use. It never moves a partition, elects a leader or changes a
 * config, and it leaves alone a broker that is being drained.
 */
import { errorCodes, notOffered, type ApiVersions, type Call } from '../../kafka/api.ts'
import { createPartitionsCall, createTopicCall, type Creation } from '../../kafka/create-topic.ts'
import { metadataCall } from '../../kafka/metadata.ts'
import type { Pool } from '../../kafka/pool.ts'
import { addressText } from '../../../model/helpers/address.ts'
import type { Canary, CanaryOmissions } from '../../../model/facts/canary.ts'
import {
  assignReplicas,
  canaryHosts,
  isUnused,
  canaryReplicationFactor,
  canaryTopicConfigs,
  fullReplicationFactor,
} from '../../../model/facts/canary-topic.ts'
import type { Clock } from '../../../model/time/instant.ts'
import { listOf } from '../../../model/helpers/int-lists.ts'
import type { Result } from '../../../model/helpers/result.ts'
import { topicsByName, type BrokerNode, type Topic, type Topology } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import { answeringBrokers } from '../answering-brokers.ts'
import { createWithFallbacks, refusalText, type CreationOutcome } from './creation.ts'
import { Drains } from './drains.ts'

export interface TopicSetup {
  readonly topic: string
  readonly createsTopic: boolean
  readonly clock: Clock
  readonly topologyIsStale: () => void
}

/** How often an unlisted topic is requested by name, and how soon a creation is repeated after a transient error. */
const retryMs = 5_000
/**
 * How soon a refused creation is repeated. The pause is long, because a refusal lasts until an operator acts, and the
 * brokers log each one.
 */
const refusedRetryMs = 30_000

/** How long the controller may take to create the partitions. The response may take a second more. */
const creationTimeoutMs = 5_000

/**
 * A topic keeps its replication factor for ever. With fewer than three brokers, creation therefore waits this long for
 * more brokers, because a new cluster may still be starting.
 */
const smallClusterWaitMs = 10_000

/**
 * How long the creation waits for more brokers while a configured address does not respond. The wait is limited,
 * because the address may be out of date.
 */
const unresponsiveAddressWaitMs = 300_000

/**
 * A topic that is still missing after this time is reported as a problem, even if Kafka has not refused to create it.
 */
const maxCreationMs = smallClusterWaitMs + creationTimeoutMs

const waitingForBrokers = 'it waits until three brokers are up, or all brokers of a smaller cluster for 10 s'

/**
 * No partition is added once the topic has this many for each broker. A tool that rebalances the cluster may keep
 * taking a broker's partition away, and the topic would then grow without end.
 */
const maxPartitionsPerBroker = 2

/**
 * Transient errors of a creation: another exporter was faster, or the controller is changing or busy. The next topology
 * shows what is left to do.
 */
const passingErrors: ReadonlySet<number> = new Set([
  errorCodes.topicAlreadyExists,
  errorCodes.invalidPartitions,
  errorCodes.notController,
  errorCodes.requestTimedOut,
  errorCodes.reassignmentInProgress,
])

type Send = (call: (versions: ApiVersions) => Call<Creation> | undefined) => Promise<Result<Creation>>
type CreationCall = (send: Send) => Promise<CreationOutcome>

export class CanaryTopic {
  /** Why the topic, or a partition for a new broker, could not be created. */
  creationProblem: string | undefined
  omissions: CanaryOmissions | undefined
  /** The configured addresses that do not respond. The creation waits for their brokers. */
  awaitedAddresses: readonly string[] = []
  readonly #drains = new Drains()
  readonly #setup: TopicSetup
  readonly #pool: Pool
  /** The result of the last request by name. Undefined while the topic is listed. */
  #unlistedState: 'missing' | 'denied' | undefined
  /** `mono` ms at which the topic was first found missing. */
  #missingSince: number | undefined
  #nextLookUpAt = -Infinity
  #nextCreationAt = -Infinity
  #brokerCount = { value: 0, since: 0 }

  constructor(setup: TopicSetup, pool: Pool) {
    this.#setup = setup
    this.#pool = pool
  }

  get isBeingCreated(): boolean {
    const { createsTopic, clock } = this.#setup
    const isRefused = this.creationProblem !== undefined && this.creationProblem !== waitingForBrokers
    if (!createsTopic || isRefused || this.#missingSince === undefined) return false
    return clock().mono - this.#missingSince < maxCreationMs
  }

  /**
   * Whether the topic is present, missing or denied. Undefined if the topic is not listed, and no broker has shown why
   * yet.
   */
  async state(view: View, topology: Topology, deadlineMs: number): Promise<Canary['topicState'] | undefined> {
    const { topic, clock, topologyIsStale } = this.#setup
    if (topicsByName(topology.partitions.layout).has(topic)) {
      this.#unlistedState = this.#missingSince = undefined
      return 'present'
    }
    const brokers = answeringBrokers(view)
    const broker = brokers.find(({ text }) => text === topology.respondedFrom[0]) ?? brokers[0]
    const isDue = this.#unlistedState === undefined || clock().mono >= this.#nextLookUpAt
    if (broker === undefined || !isDue) return this.#unlistedState
    this.#nextLookUpAt = clock().mono + retryMs
    // A request for all topics omits a topic that the ACLs hide, but a request by name is denied.
    const reply = await this.#pool.request(
      broker.address,
      (versions) => metadataCall(versions, [topic]),
      deadlineMs,
      'optional',
    )
    if (reply === notOffered) this.#unlistedState = 'missing'
    if (!reply.ok) return this.#unlistedState
    if (topicsByName(reply.value.partitions.layout).has(topic)) topologyIsStale()
    else this.#unlistedState = reply.value.deniedTopics.includes(topic) ? 'denied' : 'missing'
    if (this.#unlistedState === 'missing') this.#missingSince ??= clock().mono
    return this.#unlistedState
  }

  /** Creates the topic or the partitions that are missing, if that is allowed and due. */
  async createMissing(view: View): Promise<void> {
    const { createsTopic, clock, topologyIsStale } = this.#setup
    const topology = view.topology?.value
    if (!createsTopic || topology === undefined) return
    const answering = answeringBrokers(view)
    const brokers = topology.brokers.filter(({ id }) => answering.some((broker) => broker.id === id))
    const now = clock().mono
    if (brokers.length !== this.#brokerCount.value) this.#brokerCount = { value: brokers.length, since: now }
    this.#drains.observe(topology, this.#setup.topic)
    this.awaitedAddresses = []
    const existing = topicsByName(topology.partitions.layout).get(this.#setup.topic)
    const call = existing
      ? this.#partitionsCall(view, topology, existing, brokers)
      : this.#topicCall(view, topology, brokers, now)
    if (call === undefined) {
      this.creationProblem = this.#unlistedState === 'missing' ? waitingForBrokers : undefined
      return
    }
    // On a service that names no controller, any broker takes the request.
    const isNamed = topology.brokers.some(({ id }) => id === topology.controllerId)
    const controller = answering.find(({ id }) => !isNamed || id === topology.controllerId)
    if (controller === undefined || now < this.#nextCreationAt) return
    this.#nextCreationAt = Infinity
    if (this.creationProblem === waitingForBrokers) this.creationProblem = undefined
    const { reply, omitted, refusals } = await call((request) =>
      this.#pool.request(controller.address, request, creationTimeoutMs + 1_000),
    )
    const refusal = lastingRefusal(reply)
    const isRefused = refusal !== undefined
    this.creationProblem = isRefused ? [...new Set([refusal, ...refusals])].join('; ') : undefined
    if (existing === undefined && reply.ok && reply.value.errorCode === 0)
      this.omissions = refusals[0] === undefined ? undefined : { omitted, refusal: refusals[0] }
    this.#nextCreationAt = clock().mono + (isRefused ? refusedRetryMs : retryMs)
    if (!isRefused) topologyIsStale()
  }

  #staying({ disks }: View, brokers: readonly BrokerNode[]): readonly BrokerNode[] {
    return brokers.filter(({ id }) => !this.#drains.has(id) && disks?.value.cordoned?.has(id) !== true)
  }

  #topicCall(view: View, topology: Topology, brokers: readonly BrokerNode[], now: number): CreationCall | undefined {
    const { knownBrokers, liveness } = view
    const isWholeSmallCluster =
      brokers.length > 0 && brokers.length === knownBrokers.size && now - this.#brokerCount.since >= smallClusterWaitMs
    if (this.#unlistedState !== 'missing') return undefined
    const mayGrow = brokers.length < fullReplicationFactor && brokers.length === knownBrokers.size
    if (mayGrow && now - this.#brokerCount.since < unresponsiveAddressWaitMs) {
      const advertised = new Set(brokers.map(addressText))
      const unresponsive = [...(liveness?.value.targets ?? [])].filter(([text, { up }]) => !up && !advertised.has(text))
      this.awaitedAddresses = unresponsive.map(([text]) => text)
    }
    if (this.awaitedAddresses.length > 0) {
      // Restart the time for which the topic counts as missing, so that a deliberate wait is not reported as a problem.
      this.#missingSince = now
      return undefined
    }
    if (brokers.length < fullReplicationFactor && !isWholeSmallCluster) return undefined
    const staying = this.#staying(view, brokers)
    const hosts = canaryHosts(staying.length > 0 ? staying : brokers, topology, this.#setup.topic)
    const replicationFactor = canaryReplicationFactor(hosts.length)
    const configs = canaryTopicConfigs(replicationFactor)
    const wanted = { partitions: hosts.length, replicationFactor, assignments: assignReplicas(hosts), configs }
    return (send) =>
      createWithFallbacks(wanted, (topic) =>
        send((versions) => createTopicCall(versions, this.#setup.topic, topic, creationTimeoutMs)),
      )
  }

  /**
   * Adds a partition for each broker that is the preferred leader of none. The current leaders do not matter, because
   * they change with every restart.
   */
  #partitionsCall(
    view: View,
    topology: Topology,
    topic: Topic,
    answering: readonly BrokerNode[],
  ): CreationCall | undefined {
    const { partitions } = topology
    const brokers = this.#staying(view, answering).filter(({ id }) => !isUnused(topology, topic.name, id))
    const room = maxPartitionsPerBroker * brokers.length - topic.count
    if (room <= 0 || topic.count === 0) return undefined
    const replicas = Array.from({ length: topic.count }, (_, i) => listOf(partitions.replicas, topic.first + i))
    const preferred = new Set(replicas.map(([first]) => first))
    const leaders = brokers.flatMap(({ id }) => (preferred.has(id) ? [] : [id])).slice(0, room)
    // Kafka requires the replication factor of the existing partitions. Take the shortest replica list, because a
    // reassignment lengthens some of the lists.
    const replicationFactor = Math.min(...replicas.map(({ length }) => length))
    if (leaders.length === 0 || replicationFactor > brokers.length) return undefined
    // Add no partitions during a reassignment, because only its end shows which brokers stay.
    const isMoving = replicas.some(({ length }) => length > replicationFactor)
    if (isMoving || (view.reassignments?.value.partitions.length ?? 0) > 0) return undefined
    const assignments = assignReplicas(brokers, leaders, replicationFactor)
    return async (send) => ({
      reply: await send((versions) =>
        createPartitionsCall(versions, topic.name, topic.count, assignments, creationTimeoutMs),
      ),
      omitted: [],
      refusals: [],
    })
  }
}

function lastingRefusal(reply: Result<Creation>): string | undefined {
  if (!reply.ok) return reply.failure.reason === 'protocol' ? reply.failure.detail : undefined
  return reply.value.errorCode === 0 || passingErrors.has(reply.value.errorCode) ? undefined : refusalText(reply.value)
}
