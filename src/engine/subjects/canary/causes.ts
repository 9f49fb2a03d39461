/** Finds the cause of a failed canary write, by combining the client's error with the state of the cluster. */
import { addressText } from '../../../model/helpers/address.ts'
import type { CanaryAttempt, CanaryError } from '../../../model/facts/canary.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { listOf } from '../../../model/helpers/int-lists.ts'
import { noLeader, topicsByName, type ReplicaEnds, type Topology } from '../../../model/facts/topology.ts'
import type { Liveness } from '../../../model/facts/liveness.ts'
import type { View } from '../../../model/view.ts'
import { isPortClosed, downReasonOf, type BrokerVerdicts } from '../brokers/brokers.ts'

export const canaryCauses = [
  'no_leader',
  'leader_unreachable',
  'under_min_isr',
  'waiting_for_follower',
  'leader_not_writing',
  'not_read_back',
] as const

export type CanaryCause = (typeof canaryCauses)[number]

/** The errors that are the cluster's, not the exporter's. */
export type OutageError = Exclude<CanaryError, 'denied' | 'throttled' | 'rejected'>

/** One partition of the canary's topic. */
export interface CanaryPartition {
  readonly row: number
  readonly partition: number
  readonly leader: number
  /** The first replica, which Kafka prefers as the leader. */
  readonly preferred: number
  /** The broker that the partition tests: its leader, or its preferred leader while it has none. */
  readonly broker: number
  /** The in-sync replicas other than the leader. */
  readonly followers: readonly number[]
}

/** Caches the results of `canaryPartitions`, because every judgement calls it. */
const listed = new WeakMap<Topology['partitions'], { topic: string; partitions: readonly CanaryPartition[] }>()

/** The partitions of the canary's topic. Empty if the topology lacks the topic. */
export function canaryPartitions(topology: Topology | undefined, topic: string): readonly CanaryPartition[] {
  if (topology === undefined) return []
  const known = listed.get(topology.partitions)
  if (known?.topic === topic) return known.partitions
  const { layout, leader: leaders, replicas, isr } = topology.partitions
  const { first = 0, count = 0 } = topicsByName(layout).get(topic) ?? {}
  const partitions = Array.from({ length: count }, (_, i): CanaryPartition => {
    const row = first + i
    const leader = leaders[row] ?? noLeader
    const preferred = listOf(replicas, row)[0] ?? noLeader
    return {
      row,
      partition: layout.partition[row] ?? i,
      leader,
      preferred,
      broker: leader === noLeader ? preferred : leader,
      followers: [...listOf(isr, row)].filter((id) => id !== leader),
    }
  })
  listed.set(topology.partitions, { topic, partitions })
  return partitions
}

/** The last known state of the brokers and of the topology, however old. */
export interface ProbedCluster {
  readonly topology: Topology | undefined
  readonly liveness: Liveness | undefined
  readonly brokers: BrokerVerdicts
}

export interface CauseInputs {
  readonly view: View
  readonly cluster: ProbedCluster
  readonly now: Instant
  /** The broker was already found not to write, and no write has succeeded since. */
  readonly wasHanging: boolean
  /** Other requests are so slow that they explain a missing response. */
  readonly isDelayed: boolean
}

export function causeOf(id: number, error: OutageError, inputs: CauseInputs): CanaryCause {
  // A hung disk blocks one request thread after another, so that in the end the probes time out as well.
  const isUnresponsive = error === 'no_response' || error === 'unreachable'
  if (isUnresponsive && inputs.wasHanging && !isPortClosed(downReasonOf(inputs.cluster, id)))
    return 'leader_not_writing'
  switch (error) {
    case 'no_leader':
      return 'no_leader'
    case 'not_enough_replicas':
      return 'under_min_isr'
    case 'not_replicated':
      return 'waiting_for_follower'
    case 'storage_error':
      return 'leader_not_writing'
    case 'unreachable':
      return 'leader_unreachable'
    case 'not_read_back':
      return respondsToProbes(id, inputs) ? 'not_read_back' : 'leader_unreachable'
    case 'no_response':
      return respondsToProbes(id, inputs) && !inputs.isDelayed ? 'leader_not_writing' : 'leader_unreachable'
  }
}

/**
 * How long a broker must have been back before its probes count in `respondsToProbes`. After a pause or a network
 * fault, a probe may get its response shortly before a delayed write does.
 */
const minResponsiveMs = 3_000

/**
 * Whether the broker has been responding to probes. Only then is a missing response blamed on the broker, and not on
 * the network.
 */
function respondsToProbes(id: number, { view, cluster, now }: CauseInputs): boolean {
  const address = view.knownBrokers.get(id)?.address
  if (cluster.brokers.get(id)?.state !== 'up' || view.liveness === undefined) return false
  const target = address && cluster.liveness?.targets.get(addressText(address))
  const returnedAt = target?.up === true ? target.returnedAt : undefined
  return returnedAt === undefined || now.mono - returnedAt >= minResponsiveMs
}

/** The time within which a healthy follower fetches a record after it was sent. */
const replicationDelayMs = 500

/**
 * The in-sync followers that hold back the high watermark of a failed write's partition. If the replicas' offsets show
 * no such follower, returns the in-sync followers that are down.
 */
export function laggingFollowers(
  { partition }: CanaryAttempt,
  failingSince: Instant,
  { canary, replicas }: View,
  { topology, brokers }: ProbedCluster,
): readonly number[] {
  const found = canaryPartitions(topology, canary?.value.topic ?? '').find((each) => each.partition === partition)
  if (found === undefined) return []
  const isCurrent =
    replicas !== undefined &&
    replicas.value.layout === topology?.partitions.layout &&
    replicas.at.mono >= failingSince.mono + replicationDelayMs
  const stuck = isCurrent ? followersAtHighWatermark(found, replicas.value) : []
  const lagging = stuck.length > 0 ? stuck : found.followers.filter((id) => brokers.get(id)?.state === 'down')
  return lagging.toSorted((a, b) => a - b)
}

/**
 * The in-sync followers that have none of the leader's uncommitted records. Their offsets are compared with the high
 * watermark rather than the leader's log end offset, because the replicas are read at slightly different times, and a
 * healthy follower may lack the very newest record.
 */
function followersAtHighWatermark({ row, leader, followers }: CanaryPartition, ends: ReplicaEnds): readonly number[] {
  const offsetOf = (id: number, column: 'logEndOffset' | 'highWatermark'): number => {
    const ofBroker = ends.byBroker.get(id)
    return ofBroker?.[column][ofBroker.rows.indexOf(row)] ?? Number.NaN
  }
  const highWatermark = offsetOf(leader, 'highWatermark')
  const hasUncommitted = offsetOf(leader, 'logEndOffset') > highWatermark
  return hasUncommitted ? followers.filter((id) => offsetOf(id, 'logEndOffset') <= highWatermark) : []
}
