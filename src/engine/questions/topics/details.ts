/** Looks up what the judgement has about one topic: its brokers, its min ISR, its size and its consumer groups. */
import { topicsByName, type Topic } from '../../../model/facts/topology.ts'
import type { Situation } from '../../situation.ts'
import { asOfReading } from '../../subjects/groups/diagnosis.ts'
import { lagOf, type Lag } from '../../subjects/groups/lag-totals.ts'
import type { GroupVerdict } from '../../subjects/groups/verdict.ts'
import { neededInSync } from '../../subjects/partitions/min-isr.ts'
import { countedReplicas } from '../../subjects/partitions/reassignments.ts'
import type { PartitionTable } from '../../subjects/partitions/table.ts'
import { judgeGroups, pollFactsOf } from '../groups/states.ts'
import { topicSizes } from '../partitions/sizes.ts'

/** The topics of the last known metadata, sorted by name. undefined before the first metadata. */
export function knownTopics({ judgement }: Situation): readonly Topic[] | undefined {
  return judgement.partitions?.layout.topics
}

export function topicNamed({ judgement: { partitions } }: Situation, name: string): Topic | undefined {
  return partitions && topicsByName(partitions.layout).get(name)
}

/** The broker id of each replica of the topic, so with repetitions. */
export function replicaBrokers({ replicas }: PartitionTable, { first, count }: Topic): Int32Array {
  return replicas.values.subarray(replicas.starts[first], replicas.starts[first + count])
}

export interface TopicSettings {
  /** That of the partition with the fewest replicas. Replicas that a reassignment is adding do not count. */
  readonly replicationFactor: number | undefined
  /** The highest that a leader enforces. undefined unless it is known for every partition. */
  readonly minIsr: number | undefined
}

export function topicSettings(table: PartitionTable, { first, count }: Topic): TopicSettings {
  let [factor, lowest, highest] = [Infinity, Infinity, 0]
  for (let row = first; row < first + count; row++) {
    const needed = neededInSync(table.minIsr, table, row)
    factor = Math.min(factor, countedReplicas(table, row, table.adding))
    lowest = Math.min(lowest, needed)
    highest = Math.max(highest, needed)
  }
  return { replicationFactor: count > 0 ? factor : undefined, minIsr: count > 0 && lowest > 0 ? highest : undefined }
}

/** The bytes of all replicas together. undefined unless every replica was reported. */
export function topicBytes(situation: Situation, name: string): number | undefined {
  const sizes = topicSizes(situation)
  const topic = sizes && topicsByName(sizes.layout).get(name)
  if (sizes === undefined || topic === undefined || topic.count === 0) return undefined
  const bytes = sizes.topicBytes[sizes.layout.topicOf[topic.first] ?? -1]
  return Number.isNaN(bytes) ? undefined : bytes
}

/** Whether the group has offsets in the topic, or had them when its coordinator last responded. */
export function usesTopic({ usage }: Pick<GroupVerdict, 'usage'>, name: string): boolean {
  return usage.topics.some(({ topic }) => topic === name)
}

/** The groups that read the topic, the most severe diagnosis first. undefined without current data on groups. */
export function groupsOfTopic(situation: Situation, name: string): readonly GroupVerdict[] | undefined {
  return judgeGroups(situation)?.filter((group) => usesTopic(group, name))
}

/** A group's lag in one topic. undefined while its offsets are not known. */
export function lagInTopic(
  situation: Situation,
  { group, topics }: GroupVerdict,
  name: string,
): { readonly lag: Lag; readonly isAbandoned: boolean } | undefined {
  const poll = pollFactsOf(situation)
  const found = topics.find(({ topic }) => topic === name)
  return poll && found && { lag: lagOf(found.totals, asOfReading(poll, group).nowMs), isAbandoned: found.isAbandoned }
}
