/** The response time by which the canary's deadlines (in the source) and its waits (in the engine) are lengthened. */
import { addressText } from '../helpers/address.ts'
import { listOf } from '../helpers/int-lists.ts'
import type { View } from '../view.ts'
import { respondingAddresses } from './liveness.ts'
import { noLeader, topicsByName, type Topology } from './topology.ts'

/**
 * The longest probe time, in ms, among the brokers that can delay a write through `leader`: the replicas of its
 * partitions of `topic`. 0 if all of them are prompt. A leaderless partition counts for its preferred leader. All
 * replicas count and not only the ISR, because Metadata may not show yet that a follower has rejoined the ISR.
 */
export function canaryResponseMs(
  { liveness, knownBrokers }: Pick<View, 'liveness' | 'knownBrokers'>,
  topology: Topology | undefined,
  topic: string,
  leader: number,
): number {
  const slow = liveness?.value.slow
  if (slow === undefined || topology === undefined) return 0
  const responding = respondingAddresses(knownBrokers, liveness?.value)
  const probeMsOf = (id: number): number => {
    // Brokers that share an address are not in `responding`, so each of them gets the time of the shared address.
    const advertised = knownBrokers.get(id)?.address
    const address = responding.get(id) ?? (advertised && addressText(advertised))
    return address === undefined ? 0 : (slow.get(address)?.probeMs ?? 0)
  }
  const { partitions } = topology
  const { first = 0, count = 0 } = topicsByName(partitions.layout).get(topic) ?? {}
  let longestMs = 0
  for (let row = first; row < first + count; row++) {
    const replicas = listOf(partitions.replicas, row)
    const broker = partitions.leader[row] === noLeader ? replicas[0] : partitions.leader[row]
    if (broker === leader) for (const id of replicas) longestMs = Math.max(longestMs, probeMsOf(id))
  }
  return longestMs
}
