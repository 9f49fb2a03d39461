/** Broker 2 coordinates about half of the groups until the trial kills it. Broker 1 then takes them over. */
import type { Cluster } from '../types.ts'

/**
 * The second at which broker 2 is killed. It is late, because the exporter polls faster in an outage, which would
 * shorten the cases' delays.
 */
export const KILL_AT = 260

/** The replicas of each partition of `__consumer_offsets`, with the leader first. */
export const OFFSETS_REPLICAS = ['1:2', '2:1']

export async function placeCoordinators(cluster: Cluster): Promise<void> {
  const config = { 'cleanup.policy': 'compact' }
  await Promise.all([
    cluster.createTopic({ name: '__consumer_offsets', replicaAssignment: OFFSETS_REPLICAS.join(','), config }),
    cluster.createTopic({ name: '__transaction_state', replicaAssignment: '1', config }),
    cluster.createTopic({ name: '__share_group_state', replicaAssignment: '1' }),
  ])
}

/**
 * Whether broker 2 coordinates the group. Kafka chooses a group's partition of `__consumer_offsets` by Java's
 * `String.hashCode`.
 */
export function losesCoordinator(group: string): boolean {
  let hash = 0
  for (let i = 0; i < group.length; i++) hash = (Math.imul(31, hash) + group.charCodeAt(i)) | 0
  return OFFSETS_REPLICAS[Math.abs(hash) % OFFSETS_REPLICAS.length]?.startsWith('2') === true
}
