/**
 * Decides what changed between two topologies, and whether a topology is recent enough to grant a turn (a restart
 * lock).
 */
import { isDeepStrictEqual } from 'node:util'
import { sameInts, sameLists } from '../../../model/helpers/int-lists.ts'
import { freshSince } from '../../../model/refresh.ts'
import { asReported, mapRows, sameLayout, type BrokerNode, type Topology } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'

export interface TopologyComparison {
  /**
   * The new topology. It reuses the previous objects for unchanged parts, so other code can compare them by identity.
   */
  readonly topology: Topology
  /** The cluster id has changed. */
  readonly isOtherCluster: boolean
  /**
   * A broker, address, partition, leader, ISR or replica has changed. The controller id is ignored: in KRaft mode it
   * changes with every poll.
   */
  readonly hasMoved: boolean
  /** Each partition's previous index, or -1 if it is new. undefined: this is the first topology, or nothing changed. */
  readonly rowsBefore: Int32Array | undefined
}

export function compareTopology(last: Topology | undefined, now: Topology): TopologyComparison {
  if (last === undefined) return { topology: now, isOtherCluster: false, hasMoved: true, rowsBefore: undefined }
  const [previous, current] = [last.partitions, now.partitions]
  const hasSameLayout = sameLayout(previous.layout, current.layout)
  const hasSamePlacement =
    hasSameLayout &&
    sameInts(previous.leader, current.leader) &&
    sameLists(previous.replicas, current.replicas) &&
    sameLists(previous.isr, current.isr)
  const isSame =
    hasSamePlacement &&
    sameInts(previous.leaderEpoch, current.leaderEpoch) &&
    sameLists(previous.offline, current.offline) &&
    (previous.observers && current.observers
      ? sameLists(previous.observers, current.observers)
      : previous.observers === current.observers)
  const hasSameAddresses = sameBrokers(last.brokers, now.brokers, ['id', 'host', 'port'])
  const hasSameBrokers = hasSameAddresses && sameBrokers(last.brokers, now.brokers, ['rack'])
  const partitions = hasSameLayout ? { ...current, layout: previous.layout } : current
  return {
    topology: {
      ...now,
      partitions: isSame ? previous : partitions,
      brokers: hasSameBrokers ? last.brokers : now.brokers,
    },
    isOtherCluster: now.clusterId !== last.clusterId,
    hasMoved: !hasSamePlacement || !hasSameAddresses,
    rowsBefore: isSame ? undefined : mapRows(previous.layout, current.layout),
  }
}

/**
 * Whether a topology is the same as the known one. In KRaft mode the controller id is ignored, because a broker reports
 * a random broker as the controller.
 */
export function repeatsTopology(known: Topology, now: Topology, isKraft: boolean): boolean {
  const last = asReported(known)
  const { topology } = compareTopology(last, now)
  if (topology.partitions !== last.partitions) return false
  return isDeepStrictEqual(isKraft ? { ...topology, controllerId: last.controllerId } : topology, last)
}

function sameBrokers(a: readonly BrokerNode[], b: readonly BrokerNode[], keys: readonly (keyof BrokerNode)[]): boolean {
  return a.length === b.length && a.every((broker, i) => keys.every((key) => broker[key] === b[i]?.[key]))
}

/** Whether leaders and ISRs are recent enough for a turn that was requested at `requestedAt` (`mono` ms). */
export function isTopologyFresh({ topology }: Pick<View, 'topology'>, requestedAt: number): boolean {
  return topology !== undefined && topology.at.mono >= freshSince(requestedAt)
}
