/**
 * Decides which service the cluster is, from its host names, cluster id, APIs, configs and replica lists. What was
 * recognized stays until a response contradicts it, because an outage takes the evidence away.
 */
import { isDeepStrictEqual } from 'node:util'
import { parseAddressText } from '../../../model/helpers/address.ts'
import type { Configs, Product } from '../../../model/facts/configs.ts'
import { listLength } from '../../../model/helpers/int-lists.ts'
import { probeResponsesOf } from '../../../model/facts/liveness.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { ObserverPlacement } from '../../../model/facts/observers.ts'
import {
  plainKafka,
  serviceTraits,
  type Service,
  type ServiceName,
  type ServiceTraits,
  type SpecialTopics,
} from '../../../model/facts/service.ts'
import {
  sameLayout,
  type BrokerNode,
  type Layout,
  type Partitions,
  type Topology,
} from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import { derive, type Memo } from '../memo.ts'

export interface ServiceSettings {
  /** The value of --kafka.service, unless it is `auto`. */
  readonly declaredService?: ServiceName | undefined
  /** As `host:port`. */
  readonly bootstrapServers?: readonly string[]
}

/** The evidence that only responding brokers give. */
export interface ServiceIndicators {
  readonly product?: Product | undefined
  readonly usesKraft?: boolean | undefined
  readonly usesZookeeper?: boolean | undefined
  /** The brokers offer the APIs of neither ZooKeeper mode nor KRaft mode. */
  readonly hidesMode?: boolean | undefined
  readonly lacksReassignments?: boolean | undefined
  /** A partition with a leader had no replicas. */
  readonly listsNoReplicas?: boolean | undefined
  /** The only replica of a partition moved without an election. */
  readonly movesLeaders?: boolean | undefined
}

export interface Recognition {
  readonly signs: ServiceIndicators
  readonly topics: Memo<SpecialTopics>
  readonly service: Memo<Service>
}

const { disklessTopics, tieredTopics, placements } = plainKafka

export const nothingRecognized: Recognition = {
  signs: {},
  topics: { from: [], value: { disklessTopics, tieredTopics, placements } },
  service: { from: [], value: plainKafka },
}

export function restoredRecognition({
  disklessTopics: names,
  ...signs
}: ServiceIndicators & { readonly disklessTopics: readonly string[] }): Recognition {
  const topics = { from: [], value: { disklessTopics: new Set(names), tieredTopics, placements } }
  return { ...nothingRecognized, signs, topics }
}

interface Facts {
  readonly view: View
  /** The newest topology as it was reported, however old. */
  readonly topology: Topology | undefined
  readonly partitionsBefore: Partitions | undefined
}

export function nextRecognition(before: Recognition, facts: Facts, settings: ServiceSettings): Recognition {
  const { view, topology } = facts
  const signs = nextServiceIndicators(before.signs, facts)
  const known = { configs: view.configs?.value, layout: topology?.partitions.layout }
  const topics = derive(before.topics, specialTopics, known, before.topics.value)
  const evidence = {
    signs,
    topics: topics.value,
    declared: settings.declaredService,
    bootstrapServers: settings.bootstrapServers,
    clusterId: topology?.clusterId ?? view.liveness?.value.cluster,
    brokers: topology?.brokers,
    isReplicated:
      settings.declaredService !== undefined && topology !== undefined && shapeOf(topology.partitions).isReplicated,
    isUnreplicated: signs.hidesMode === true && topology !== undefined && shapeOf(topology.partitions).isUnreplicated,
  }
  return { signs, topics, service: derive(before.service, serviceOf, evidence, before.service.value) }
}

function nextServiceIndicators(
  before: ServiceIndicators,
  { view, topology, partitionsBefore }: Facts,
): ServiceIndicators {
  const answers = [...probeResponsesOf(view.liveness?.value).values()]
  if (answers.length === 0) return before
  const inConfigs = view.configs && indicatorsInConfigs(view.configs.value)
  // A proxy in front of Kafka may drop the APIs that only ZooKeeper mode has.
  const usesZookeeper = before.usesZookeeper === true || inConfigs?.usesZookeeper === true
  const hidesMode =
    !usesZookeeper && view.zookeeper === undefined && answers.every((answer) => answer.hidesMode === true)
  const partitions = hidesMode ? topology?.partitions : undefined
  const isFaked = topology?.brokers.some(({ rack }) => rack === 'warpstream-fake-rack') === true
  const signs: Required<ServiceIndicators> = {
    product: isFaked ? 'warpstream' : (inConfigs?.product ?? before.product),
    usesKraft: before.usesKraft === true || inConfigs?.usesKraft === true,
    usesZookeeper,
    hidesMode,
    lacksReassignments: answers.every((answer) => answer.lacksReassignments === true),
    listsNoReplicas: partitions && (before.listsNoReplicas === true || shapeOf(partitions).listsNoReplicas),
    movesLeaders: partitions && (before.movesLeaders === true || hasMovedWithoutElection(partitionsBefore, partitions)),
  }
  return (Object.keys(signs) as (keyof ServiceIndicators)[]).every((key) => signs[key] === before[key]) ? before : signs
}

const indicatorsInConfigs = memoize(({ brokers, topics }: Configs) => ({
  product: [...brokers.values(), ...topics.values()].find(({ product }) => product !== undefined)?.product,
  usesKraft: [...brokers.values()].some(({ values }) => values.get('process.roles')?.includes('broker') === true),
  usesZookeeper: [...brokers.values()].some(({ values }) => (values.get('zookeeper.connect') ?? '') !== ''),
}))

const shapeOf = memoize(({ leader, replicas }: Partitions) => ({
  listsNoReplicas: replicas.values.length === 0 && leader.some((id) => id >= 0),
  isReplicated: leader.some((_, row) => listLength(replicas, row) > 1),
  isUnreplicated: leader.length > 0 && leader.every((_, row) => listLength(replicas, row) <= 1),
}))

function hasMovedWithoutElection(before: Partitions | undefined, now: Partitions): boolean {
  if (before === undefined || before === now || !shapeOf(now).isUnreplicated) return false
  if (!sameLayout(before.layout, now.layout)) return false
  return now.leader.some((id, row) => {
    const last = before.leader[row] ?? -1
    return id >= 0 && last >= 0 && id !== last && now.leaderEpoch[row] === before.leaderEpoch[row]
  })
}

/**
 * Finds the diskless topics, the tiered topics and the topics with an observer placement. A topic whose configs have
 * gone stale keeps its last classification.
 */
function specialTopics(
  { configs, layout }: { readonly configs: Configs | undefined; readonly layout: Layout | undefined },
  before: SpecialTopics,
): SpecialTopics {
  const next = {
    disklessTopics: new Set<string>(),
    tieredTopics: new Set<string>(),
    placements: new Map<string, ObserverPlacement>(),
  }
  // Until a new topic's configs are read, assume that it has the observer placement of the other topics. The placement
  // takes effect only if the topic's replicas and their racks match it.
  const usual = configs && [...before.placements.values()].find(({ observers }) => observers > 0)
  for (const { name } of layout?.topics ?? []) {
    const config = configs?.topics.get(name)
    if (config ? config.isDiskless === true : before.disklessTopics.has(name)) next.disklessTopics.add(name)
    if (config ? config.tiering !== undefined : before.tieredTopics.has(name)) next.tieredTopics.add(name)
    const placement = config ? config.placement : (before.placements.get(name) ?? usual)
    if (placement !== undefined) next.placements.set(name, placement)
  }
  return isDeepStrictEqual(next, before) ? before : next
}

interface RecognitionInputs {
  readonly signs: ServiceIndicators
  readonly topics: SpecialTopics
  readonly declared: ServiceName | undefined
  readonly bootstrapServers: readonly string[] | undefined
  readonly clusterId: string | undefined
  readonly brokers: readonly BrokerNode[] | undefined
  /**
   * Whether the metadata shows real replicas. Set only for a service that --kafka.service declares, because the
   * metadata may contradict the declaration.
   */
  readonly isReplicated: boolean
  readonly isUnreplicated: boolean
}

function serviceOf(evidence: RecognitionInputs, before: Service): Service {
  const { declared, topics } = evidence
  const name = declared ?? nameOf(evidence)
  const traits = { ...serviceTraits[name], ...observedTraits(name, evidence) }
  const service = { name, isDeclared: declared !== undefined, ...topics, ...traits }
  return isDeepStrictEqual(service, before) ? before : service
}

const eventHubsHost = /\.servicebus\.(windows\.net|chinacloudapi\.cn|usgovcloudapi\.net)\.?$/i

/** The host names that identify a service. Nothing distinguishes MSK's Express brokers from its standard brokers. */
const hostPatterns: readonly (readonly [ServiceName, RegExp])[] = [
  ['msk-serverless', /\.kafka-serverless\.[a-z]{2}(-[a-z]+){1,2}-\d\.amazonaws\.com(\.cn)?\.?$/i],
  ['msk', /\.kafka\.[a-z]{2}(-[a-z]+){1,2}-\d\.amazonaws\.com(\.cn)?\.?$/i],
  ['confluent-cloud', /\.confluent\.cloud\.?$/i],
  ['aiven', /\.aivencloud\.com\.?$/i],
  ['google-cloud', /\.managedkafka\.([\w-]+\.)+cloud\.goog\.?$/i],
  ['event-hubs', eventHubsHost],
  ['redpanda-cloud', /\.cloud\.redpanda\.com\.?$/i],
  ['warpstream', /\.warpstream\.com\.?$/i],
]

/**
 * The cluster ids that identify a service. None matches an id that Kafka generates, which has 22 characters of base64.
 */
const clusterIdPatterns: readonly (readonly [ServiceName, RegExp])[] = [
  ['redpanda', /^redpanda\./],
  ['confluent-cloud', /^lkc-[a-z\d]{1,12}$/],
  ['event-hubs', eventHubsHost],
]

function nameOf({ signs, bootstrapServers = [], brokers = [], clusterId = '' }: RecognitionInputs): ServiceName {
  // Aiven's brokers advertise IP addresses, so only the bootstrap server has the provider's name.
  const hosts = [...brokers, ...bootstrapServers.map(parseAddressText)].map(({ host }) => host)
  return (
    hostPatterns.find(([, pattern]) => hosts.some((host) => pattern.test(host)))?.[0] ??
    clusterIdPatterns.find(([, pattern]) => pattern.test(clusterId))?.[0] ??
    signs.product ??
    (signs.hidesMode === true ? 'compatible' : 'kafka')
  )
}

/** The traits in which the brokers' responses override the service's row in `serviceTraits`. */
function observedTraits(
  name: ServiceName,
  { signs, isReplicated, isUnreplicated }: RecognitionInputs,
): Partial<ServiceTraits> {
  const row: ServiceTraits = serviceTraits[name]
  // If --kafka.service declares shared storage but the cluster is Kafka with real replicas, use Kafka's traits. A wrong
  // declaration must not hide the faults of those replicas.
  const isKafka = signs.hidesMode !== true && signs.product !== name
  if (isKafka && isReplicated && row.replication === 'shared') return serviceTraits.kafka
  if (signs.hidesMode !== true || name === 'kafka') return {}
  const { lacksReassignments = false, listsNoReplicas = false, movesLeaders = false } = signs
  // Without reassignments, a single replica is the service's way to name a leader, and not a count of copies.
  const isHidden = listsNoReplicas || (isUnreplicated && lacksReassignments && signs.usesKraft !== true)
  const isUnnamed = name === 'compatible' || name === 'managed'
  const isStateless = movesLeaders && (isUnnamed ? isHidden : row.replication === 'shared')
  return {
    ...(row.hasQuorum && { hasQuorum: false, hasController: false, hidesInternals: true }),
    ...(lacksReassignments && { reassignments: 'no' }),
    ...(isUnnamed && isHidden && { replication: 'hidden', hasDisks: false }),
    ...(isUnnamed && listsNoReplicas && { isManaged: true }),
    ...(isStateless && { isStateless }),
  }
}
