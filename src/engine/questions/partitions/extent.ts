/** How much of the cluster an outage covers. The headline, the alerts, the verdict and the page all ask here. */
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import { isUnwritable, writeStates, type PartitionHealth } from '../../subjects/partitions/health.ts'
import { isCanary, type PartitionTable } from '../../subjects/partitions/table.ts'

/** The whole that a count of partitions is a part of. It leaves out the canary's, as the counts do. */
export function countClientPartitions({ judgement: { partitions } }: Situation): number | undefined {
  return partitions && clientPartitionsIn(partitions)
}

const clientPartitionsIn = memoize((partitions: PartitionTable): number =>
  partitions.layout.topics.reduce((sum, { first, count }) => sum + (isCanary(partitions, first) ? 0 : count), 0),
)

/**
 * Whether faults are known to stop the acks=all writes of every partition, internal ones included. False if ACLs hide
 * a topic, or if the state of any partition is unknown.
 */
export function isNoTopicWritable({ judgement }: Situation): boolean {
  const { health, partitions, reachable, hasMetadata, hidesTopics } = judgement
  if (reachable !== true || !hasMetadata || hidesTopics) return false
  return health !== undefined && partitions !== undefined && areAllUnwritable(health, partitions)
}

const areAllUnwritable = memoize((health: PartitionHealth, partitions: PartitionTable): boolean => {
  const fails = (row: number): boolean => health.writes[row] !== writeStates.unknown && isUnwritable(health, row)
  return clientPartitionsIn(partitions) > 0 && health.writes.every((_, row) => fails(row) || isCanary(partitions, row))
})

/** Whether "no topic" says more than the name of the cluster's only topic would. */
export function hasSeveralTopics({ judgement: { partitions } }: Situation): boolean {
  return (partitions?.layout.topics.filter(({ first }) => !isCanary(partitions, first)).length ?? 0) > 1
}
