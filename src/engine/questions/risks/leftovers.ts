/** Detects what planned work leaves behind: a throttle, a broker's registration, and a canary topic that no longer fits. */
import {
  canaryReplicationFactor,
  clientReplicas,
  isUnused,
  replicasOfTopic,
} from '../../../model/facts/canary-topic.ts'
import { highestMinIsr, minReplicationFactor } from '../../../model/facts/configs.ts'
import { topicsByName } from '../../../model/facts/topology.ts'
import type { ThrottleKeys } from '../../subjects/partitions/throttles.ts'
import type { Situation } from '../../situation.ts'
import { areReplicasCopies } from '../../../model/facts/service.ts'
import type { Affected } from './affected.ts'

/**
 * Finds a replication throttle that remains although no reassignment runs. A throttle needs both the topics' replica
 * lists and a rate. One that already slows replicas down is reported as the fault `throttled` instead.
 */
export function leftOverThrottle({
  history,
  judgement,
}: Situation): (Affected & { readonly keys: ThrottleKeys }) | undefined {
  const throttles = history.degradation.throttles?.value
  if (throttles === undefined || judgement.moves?.partitions !== 0 || judgement.degradation?.throttle !== undefined)
    return undefined
  // Consider only running brokers. The configs of a removed broker are kept until they go stale, and kafka-configs.sh
  // cannot change them.
  const isUp = (id: number): boolean => judgement.brokers.get(id)?.state === 'up'
  if (![...throttles.rates.keys()].some(isUp)) return undefined
  const brokers = new Map([...throttles.keys.brokers].filter(([id]) => isUp(id)))
  return { names: throttles.topics, keys: { ...throttles.keys, brokers } }
}

/** Fenced brokers that are no longer expected. Kafka lists fenced brokers from 4.0 on. */
export function removedButRegistered({ view, judgement }: Situation): Affected | undefined {
  if (!judgement.hasMetadata || judgement.hidesTopics) return undefined
  const ids = [...(view.quorum?.value.fenced ?? [])].filter((id) => !judgement.brokers.has(id))
  return ids.length === 0 ? undefined : { names: ids.sort((a, b) => a - b).map(String) }
}

/** Whether a removed broker may keep a registration that `removedButRegistered` cannot see. */
export function areRegistrationsHidden({ view, judgement }: Situation): boolean {
  return !judgement.service.isManaged && judgement.coordinator === 'kraft' && view.quorum?.value.fenced === undefined
}

/** The canary's topic has fewer replicas than a new one would get, or needs all of them for a write. */
export function weakCanary({
  view,
  judgement,
}: Situation):
  (Affected & { readonly topic: string; readonly replicas: number; readonly needsAll: boolean }) | undefined {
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
  return isWeak ? { names: [topic.name], topic: topic.name, replicas, needsAll } : undefined
}

/** The brokers that have replicas of the canary's topic and of no other, and that a new canary topic would leave out. */
export function canaryOnlyBrokers({
  view: { topology, canaryTopic: topic },
  judgement: { brokers },
}: Situation): (Affected & { readonly topic: string }) | undefined {
  if (topology === undefined || topic === undefined) return undefined
  const { partitions } = topology.value
  const areEnoughUsed = clientReplicas(partitions, topic).size >= canaryReplicationFactor(brokers.size)
  const ids = [...replicasOfTopic(partitions, topic).keys()].filter(
    (id) => isUnused(topology.value, topic, id) && (areEnoughUsed || brokers.get(id)?.isListed !== true),
  )
  return ids.length === 0 ? undefined : { names: ids.sort((a, b) => a - b).map(String), topic }
}
