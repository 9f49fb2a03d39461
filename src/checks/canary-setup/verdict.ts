/** Finds why the canary cannot verify writes, and whether its topic still fits the cluster. */
import {
  canaryHosts,
  isUnused,
  canaryReplicationFactor,
  clientReplicas,
  replicasOfTopic,
} from '../../model/facts/canary-topic.ts'
import { canaryPartitions } from '../../engine/subjects/canary/causes.ts'
import type { CanaryVerdict } from '../../engine/subjects/canary/canary.ts'
import { localLimitOf } from '../../engine/questions/local-limit.ts'
import type { Situation } from '../../engine/situation.ts'
import { presentWith, type Detection } from '../../engine/tracking/faults/fault.ts'
import { highestMinIsr, minReplicationFactor } from '../../model/facts/configs.ts'
import { topicsByName } from '../../model/facts/topology.ts'
import { areReplicasCopies } from '../../model/facts/service.ts'
import type { Affected } from '../../engine/questions/risks/affected.ts'

export interface CanarySetupProblem {
  readonly problem: NonNullable<CanaryVerdict['setupProblem']>
  readonly topic: string
  /** Kafka's reason for rejecting a write. */
  readonly reason: string | undefined
  /** Why the exporter failed to create or extend the topic. */
  readonly creationProblem: string | undefined
  /** The brokers that the topic has to cover. */
  readonly brokers: readonly { readonly id: number; readonly rack: string | undefined }[]
}

export function canaryNotWorking(situation: Situation): readonly Detection<CanarySetupProblem>[] {
  const { judgement, view, history } = situation
  const { setupProblem: problem, topic = '' } = judgement.canary ?? {}
  // The canary counts every failure on the exporter's side as `denied`, but no ACL lifts a local limit.
  if (problem === undefined || (problem === 'denied' && localLimitOf(situation) !== undefined)) return []
  const all = [...history.racks].map(([id, rack]) => ({ id, rack }))
  const detail = {
    problem,
    topic,
    reason: [...history.canary.writes.values()].find(({ last }) => last?.error === problem)?.last?.detail,
    creationProblem: view.canary?.value.creationProblem,
    brokers: history.topology === undefined ? all : canaryHosts(all, history.topology, topic),
  }
  return [{ subject: { problem }, holds: judgement.reachable === true || undefined, isShown: true, detail }]
}

/**
 * Whether the canary's results would show a setup problem. False if all writes fail, because a write that times out no
 * longer shows that problem.
 */
export function hasCanaryResult({ judgement: { reachable, canary } }: Situation): boolean {
  return reachable === true && canary !== undefined && (canary.verified.length > 0 || canary.failing.size === 0)
}

export interface Uncovered extends Pick<CanarySetupProblem, 'topic' | 'creationProblem'> {
  readonly broker: number
  readonly createsTopic: boolean
  /** The partition that prefers the broker as its leader, and so needs only an election. undefined: there is none. */
  readonly partition: number | undefined
}

/** A broker that clients may use leads no partition of the canary's topic. */
export function canaryUncovered({ judgement: { canary }, view, history }: Situation): readonly Detection<Uncovered>[] {
  if (canary === undefined || canary.setupProblem !== undefined || canary.uncovered.length === 0) return []
  if (!view.service.hasPreferredLeaders) return []
  const { topic } = canary
  const partitions = canaryPartitions(history.topology, topic)
  // A topic that was just created is not in the topology yet.
  if (partitions.length === 0) return []
  return canary.uncovered.flatMap((broker) => {
    if (history.topology !== undefined && isUnused(history.topology, topic, broker)) return []
    const { creationProblem, createsTopic = false } = view.canary?.value ?? {}
    const partition = partitions.find(({ preferred }) => preferred === broker)?.partition
    return presentWith({ topic, broker, partition, creationProblem, createsTopic })
  })
}

/** The detail lists the configured addresses for whose brokers the creation of the canary's topic waits. */
export function canaryWaiting({ view }: Situation): readonly Detection<readonly string[]>[] {
  const addresses = view.canary?.value.awaitedAddresses ?? []
  return addresses.length === 0 ? [] : presentWith(addresses)
}

export interface CanaryTopic extends Affected {
  readonly topic: string
}

export interface WeakCanary extends CanaryTopic {
  readonly replicas: number
  readonly needsAll: boolean
  /** Some brokers have only the canary's replicas. That risk has the same fix. */
  readonly holdsBrokers: boolean
}

/** The canary's topic has fewer replicas than a new one would get, or needs all of them for a write. */
export function weakCanary(situation: Situation): WeakCanary | undefined {
  const { view, judgement } = situation
  const partitions = view.topology?.value.partitions
  const topic =
    view.canaryTopic === undefined ? undefined : partitions && topicsByName(partitions.layout).get(view.canaryTopic)
  if (partitions === undefined || topic === undefined || !areReplicasCopies(judgement.service, topic.name))
    return undefined
  // No risk if the topic was created with the default replication factor, because a new topic would get the same.
  if (view.canary?.value.omissions?.omitted.includes('replication factor') === true) return undefined
  const replicas = minReplicationFactor(partitions, topic)
  // Before Kafka 3.7, a single replica with a higher min ISR rejects every write.
  const isRejected = [...(judgement.canary?.failing.values() ?? [])].some(({ cause }) => cause === 'under_min_isr')
  const needsAll =
    (replicas > 1 || isRejected) &&
    (highestMinIsr(view.configs?.value, topic.name, judgement.brokers.keys()) ?? 0) >= replicas
  const isWeak = needsAll || replicas < canaryReplicationFactor(judgement.brokers.size)
  if (!isWeak) return undefined
  const holdsBrokers = canaryOnlyBrokers(situation) !== undefined
  return { names: [topic.name], topic: topic.name, replicas, needsAll, holdsBrokers }
}

/** The brokers that have replicas of the canary's topic and of no other, and that a new canary topic would leave out. */
export function canaryOnlyBrokers({
  view: { topology, canaryTopic: topic },
  judgement: { brokers },
}: Situation): CanaryTopic | undefined {
  if (topology === undefined || topic === undefined) return undefined
  const { partitions } = topology.value
  const areEnoughUsed = clientReplicas(partitions, topic).size >= canaryReplicationFactor(brokers.size)
  const ids = [...replicasOfTopic(partitions, topic).keys()].filter(
    (id) => isUnused(topology.value, topic, id) && (areEnoughUsed || brokers.get(id)?.isListed !== true),
  )
  return ids.length === 0 ? undefined : { names: ids.sort((a, b) => a - b).map(String), topic }
}
