/**
 * Keeps partitions from going back to a lower leader epoch between two polls. Brokers learn of an election at
 * different times. If the broker that reported the new leader is gone or slow in the next poll, the other brokers may
 * still report the old leader, and the leader would appear to change back.
 */
import { pickLists, type IntLists } from '../../model/helpers/int-lists.ts'
import { mapRows, type Partitions, type Topology } from '../../model/facts/topology.ts'
import { withLeaders } from './merge-metadata.ts'

/**
 * A lower leader epoch is accepted once brokers have reported it for this long. A propagation delay would have ended by
 * then. So either the metadata was restored from a backup, or the only reachable broker has outdated metadata.
 */
export const maxLowerEpochMs = 10_000

export class LeaderEpochGuard {
  #accepted: Topology | undefined
  /** Partition index in `#accepted` -> the time at which brokers began to report a lower epoch, in `mono` ms. */
  #lowerSince: ReadonlyMap<number, number> = new Map()

  /**
   * Returns the reported topology with one correction: a partition whose leader epoch has decreased keeps its previous
   * state. If no partition needs that correction, returns the object `reported` itself.
   */
  accept(reported: Topology, now: number): Topology {
    const previous = this.#accepted
    const lowerSince = this.#lowerSince
    this.#accepted = reported
    this.#lowerSince = new Map()
    if (previous === undefined || previous.partitions === reported.partitions) return reported
    if (previous.clusterId !== reported.clusterId) return reported

    // A topic that was recreated with a different topic id is not matched with its old partitions.
    const previousRows = mapRows(previous.partitions.layout, reported.partitions.layout)
    const keptSince = new Map<number, number>()
    for (let row = 0; row < previousRows.length; row++) {
      const previousRow = previousRows[row] ?? -1
      if (previousRow < 0 || !isOutdated(reported.partitions, row, previous.partitions, previousRow)) continue
      const since = lowerSince.get(previousRow) ?? now
      if (now - since < maxLowerEpochMs) keptSince.set(row, since)
    }
    if (keptSince.size === 0) return reported
    this.#lowerSince = keptSince
    this.#accepted = withPreviousRows(reported, previous, [...keptSince.keys()], previousRows)
    return this.#accepted
  }
}

/** Whether the partition's reported state is from an earlier leader epoch than its previous state. */
function isOutdated(reported: Partitions, row: number, previous: Partitions, previousRow: number): boolean {
  const epoch = reported.leaderEpoch[row] ?? -1
  const isUnknown = epoch < 0
  if (isUnknown || epoch >= (previous.leaderEpoch[previousRow] ?? -1)) return false
  // Without topic ids, a drop to epoch 0 is the only sign that a topic was recreated, so accept that drop immediately.
  // Otherwise the exporter would report the old topic's records as lost to truncation.
  const mayBeRecreated = epoch === 0 && !(hasTopicId(reported, row) && hasTopicId(previous, previousRow))
  return !mayBeRecreated
}

function hasTopicId({ layout }: Partitions, row: number): boolean {
  return layout.topics[layout.topicOf[row] ?? -1]?.id !== undefined
}

/** Copies `reported`, and gives the partitions in `kept` their state from `previous`. */
function withPreviousRows(
  reported: Topology,
  previous: Topology,
  kept: readonly number[],
  previousRows: Int32Array,
): Topology {
  const { layout } = reported.partitions
  const leader = reported.partitions.leader.slice()
  const leaderEpoch = reported.partitions.leaderEpoch.slice()
  // For each partition, `from` selects the topology (0: reported, 1: previous), and `rows` is its index in that
  // topology.
  const from = new Int32Array(leader.length)
  const rows = Int32Array.from(leader.keys())
  for (const row of kept) {
    const previousRow = previousRows[row] ?? -1
    leader[row] = previous.partitions.leader[previousRow] ?? -1
    leaderEpoch[row] = previous.partitions.leaderEpoch[previousRow] ?? -1
    from[row] = 1
    rows[row] = previousRow
  }
  const lists = (column: 'replicas' | 'isr' | 'offline'): IntLists =>
    pickLists([reported.partitions[column], previous.partitions[column]], from, rows)
  const keptLeaders = kept.map((row) => leader[row] ?? -1)
  return {
    ...reported,
    brokers: withLeaders(reported.brokers, previous.brokers, keptLeaders),
    partitions: {
      layout,
      leader,
      leaderEpoch,
      replicas: lists('replicas'),
      isr: lists('isr'),
      offline: lists('offline'),
    },
  }
}
