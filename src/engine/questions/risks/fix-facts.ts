/** What the fixes of risks depend on: which default for min ISR is safe, and how Kafka's tools reach the cluster. */
import { clientReplicas } from '../../../model/facts/canary-topic.ts'
import type { Situation } from '../../situation.ts'

/** Whether the topic is known to follow the brokers' default for min.insync.replicas. */
export function inheritsMinIsr({ view }: Situation, topic: string): boolean {
  return view.configs?.value.topics.get(topic)?.inheritsMinIsr === true
}

/**
 * Whether a default min ISR is below the replication factor of every topic that inherits it, now or in future.
 * `replicationFactors` are those after the planned reassignment.
 */
export function isSafeDefaultMinIsr(
  situation: Situation,
  minIsr: number,
  replicationFactors: ReadonlyMap<string, number>,
): boolean {
  const { view, judgement } = situation
  const configs = view.configs?.value
  const createsEnoughReplicas = (id: number): boolean =>
    ['default.replication.factor', 'offsets.topic.replication.factor'].every(
      (key) => Number(configs?.brokers.get(id)?.values.get(key)) > minIsr,
    )
  const isUnharmed = ({ name }: { readonly name: string }): boolean =>
    (configs?.topics.get(name)?.minInsyncReplicas !== undefined && !inheritsMinIsr(situation, name)) ||
    (replicationFactors.get(name) ?? 0) > minIsr
  return (
    judgement.access.hiddenTopics === 0 &&
    [...judgement.brokers.keys()].every(createsEnoughReplicas) &&
    view.topology?.value.partitions.layout.topics.every(isUnharmed) === true
  )
}

/**
 * The brokers' values of zookeeper.connect, if Kafka's tools need --zookeeper for topics and reassignments, as they do
 * before Kafka 2.6. Otherwise undefined.
 *
 * Brokers do not report their version. inter.broker.protocol.version counts only for brokers before 2.7, because it may
 * be left over from an upgrade, and the tools of Kafka 3 have no --zookeeper.
 */
export function zookeeperForTools({ view: { configs, reassignments } }: Situation): readonly string[] | undefined {
  const brokers = [...(configs?.value.brokers.values() ?? [])]
  const isOld = brokers.some(
    ({ reportsIsrLate, values }) =>
      reportsIsrLate === true && /^([01]\.|2\.[0-5](\D|$))/.test(values.get('inter.broker.protocol.version') ?? ''),
  )
  const connects = brokers.map(({ values }) => values.get('zookeeper.connect') ?? '').filter((value) => value !== '')
  // Services that only speak Kafka's protocol cannot list reassignments either, but they name no ZooKeeper.
  return isOld || (reassignments?.value.access === 'unsupported' && connects.length > 0) ? connects : undefined
}

/**
 * Whether the cluster may have eligible leader replicas, which any write of min.insync.replicas clears. They came with
 * Kafka 4.0, as did the list of fenced brokers.
 */
export function mayHaveElr({ view, judgement }: Situation): boolean {
  return judgement.coordinator === 'kraft' && (view.quorum === undefined || view.quorum.value.fenced !== undefined)
}

/** `sparse`: the broker has less than half of the median number of replicas. It is new, or is being drained. */
export type LeavingBrokers = ReadonlyMap<number, 'cordoned' | 'sparse'>

/** The brokers that may be on their way out, and should get no new replicas. */
export function leavingBrokers({ view, judgement }: Situation): LeavingBrokers {
  const replicas = view.topology && clientReplicas(view.topology.value.partitions, view.canaryTopic)
  const counts = [...(replicas?.values() ?? [])].sort((a, b) => a - b)
  const median = counts[counts.length >> 1] ?? 0
  const leaving = new Map<number, 'cordoned' | 'sparse'>()
  for (const id of judgement.brokers.keys()) {
    if (view.disks?.value.cordoned?.has(id) === true) leaving.set(id, 'cordoned')
    else if ((replicas?.get(id) ?? 0) < median / 2) leaving.set(id, 'sparse')
  }
  return leaving
}
