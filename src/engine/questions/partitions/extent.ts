/** How much of the cluster an outage covers. The headline, the alerts, the verdict and the page all ask here. */
import type { Topic } from '../../../model/facts/topology.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import { isUnwritable, writeStates, type PartitionHealth } from '../../subjects/partitions/health.ts'
import { isCanary, type PartitionTable } from '../../subjects/partitions/table.ts'

/**
 * The total number of partitions, as the denominator for counts of affected partitions. Like those counts, it leaves
 * out the canary's.
 */
export function countClientPartitions({ judgement: { partitions } }: Situation): number | undefined {
  return partitions && clientPartitionsIn(partitions)
}

const clientPartitionsIn = memoize((partitions: PartitionTable): number =>
  partitions.layout.topics.reduce((sum, { first, count }) => sum + (isCanary(partitions, first) ? 0 : count), 0),
)

/**
 * Whether faults are known to stop the acks=all writes of every partition that applications produce to. False if ACLs
 * hide a topic, or if the state of such a partition is unknown.
 */
export function isNoTopicWritable({ judgement }: Situation): boolean {
  const { health, partitions, reachable, hasMetadata, hidesTopics } = judgement
  if (reachable !== true || !hasMetadata || hidesTopics) return false
  return health !== undefined && partitions !== undefined && areAllUnwritable(health, partitions)
}

const areAllUnwritable = memoize((health: PartitionHealth, partitions: PartitionTable): boolean => {
  const fails = (row: number): boolean => health.writes[row] !== writeStates.unknown && isUnwritable(health, row)
  const failsWholly = ({ first, count }: Topic): boolean =>
    health.writes.subarray(first, first + count).every((_, i) => fails(first + i))
  const topics = usersTopicsIn(partitions)
  return topics.length > 0 && topics.every(failsWholly)
})

const usersTopicsIn = memoize((partitions: PartitionTable): readonly Topic[] =>
  partitions.layout.topics.filter(({ first, internal }) => !internal && !isCanary(partitions, first)),
)

/**
 * Whether the applications have more than one topic. If they have only one, naming it says more than "no topic" does.
 */
export function hasSeveralTopics({ judgement: { partitions } }: Situation): boolean {
  return partitions !== undefined && usersTopicsIn(partitions).length > 1
}
