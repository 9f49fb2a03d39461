/**
 * Selects the partitions whose replicas the source `replicas` reads:
 * - Degraded partitions: leaderless, or with a replica that is out of sync or unresponsive.
 * - Partitions whose writes may be failing: the high watermark is behind, or the canary's last write failed.
 * - While there are any of those, a sample of healthy partitions. Their progress shows which brokers work.
 */
import { isCanarySetupError } from '../../model/facts/canary.ts'
import { listLength, listOf } from '../../model/helpers/int-lists.ts'
import {
  findRow,
  mapRows,
  isBehind,
  noLeader,
  topicsByName,
  type Layout,
  type Offsets,
  type Partitions,
} from '../../model/facts/topology.ts'
import type { View } from '../../model/view.ts'

/** The sample size for each pair of leader and follower. More than one, because traffic may pause on a partition. */
const samplesPerLink = 3
/**
 * A partition stays selected this long after its high watermark has caught up. An ISR shrink ends a stall at once, but
 * in ZooKeeper mode Metadata shows the shrink several seconds later.
 */
const keepSelectedMs = 15_000

export class ReplicaSelection {
  /** The offsets of the last two polls. A partition whose high watermark rose between them has traffic. */
  #offsets: Offsets | undefined
  #earlierOffsets: Offsets | undefined
  /** The last sample. It is kept, because progress shows only if the same partition is read several times. */
  #sample: { readonly layout: Layout; readonly rows: readonly number[] } | undefined
  /** When each partition was last seen behind, in `mono` ms. */
  #behind: { readonly layout: Layout; readonly at: Float64Array } | undefined;

  /**
   * Broker id -> the selected partitions with a replica on that broker, as ascending rows. Yields between its passes
   * over all partitions: run it with `inSlices`.
   */
  *rowsByBroker(
    view: View,
    partitions: Partitions,
    answering: ReadonlySet<number>,
  ): Generator<undefined, ReadonlyMap<number, number[]>> {
    const offsets = view.offsets?.value
    if (offsets !== this.#offsets) [this.#earlierOffsets, this.#offsets] = [this.#offsets, offsets]
    const { layout } = partitions
    const selected = this.#recentlyBehind(view, layout)
    for (let row = 0; row < selected.length; row++) {
      if (isDegraded(partitions, row, answering)) selected[row] = 1
    }
    for (const row of failingCanaryRows(view, partitions)) selected[row] = 1
    if (!selected.includes(1)) {
      this.#sample = undefined
      return new Map()
    }
    yield
    this.#sample = { layout, rows: this.#nextSample(partitions, selected) }
    for (const row of this.#sample.rows) selected[row] = 1
    yield
    return groupByReplica(partitions, selected, answering)
  }

  /** Returns 1 for each partition whose high watermark is behind or recently was, and 0 for the others. */
  #recentlyBehind({ offsets }: View, layout: Layout): Uint8Array {
    const recent = new Uint8Array(layout.partition.length)
    const commits = offsets?.value.commits
    if (offsets === undefined || commits === undefined) return recent
    if (this.#behind?.layout !== layout) {
      const last = this.#behind
      const lastRow = rowsIn(last?.layout ?? layout, layout)
      this.#behind = {
        layout,
        at: new Float64Array(recent.length).map((_, row) => last?.at[lastRow(row)] ?? -Infinity),
      }
    }
    const { at } = this.#behind
    const polledRow = rowsIn(offsets.value.layout, layout)
    for (let row = 0; row < recent.length; row++) {
      if (polledRow(row) >= 0 && isBehind(commits, polledRow(row))) at[row] = offsets.at.mono
      if (offsets.at.mono - (at[row] ?? -Infinity) < keepSelectedMs) recent[row] = 1
    }
    return recent
  }

  /**
   * Samples partitions with traffic, preferring those of the last sample. An idle partition does not show whether
   * replication works.
   */
  #nextSample(partitions: Partitions, selected: Uint8Array): readonly number[] {
    const { layout } = partitions
    const [earlier, current] = [this.#earlierOffsets, this.#offsets]
    const earlierRow = rowsIn(earlier?.layout ?? layout, layout)
    const currentRow = rowsIn(current?.layout ?? layout, layout)
    const hasTraffic = (row: number): boolean =>
      (current?.latest[currentRow(row)] ?? Number.NaN) > (earlier?.latest[earlierRow(row)] ?? Number.NaN)
    const links = new LinkCounts()
    const sample = new Set<number>()
    const offer = (row: number): void => {
      if (selected[row] === 1 || sample.has(row)) return
      if (links.addIfNeeded(partitions, row)) sample.add(row)
    }
    const rowNow = rowsIn(layout, this.#sample?.layout ?? layout)
    const last = (this.#sample?.rows ?? []).map(rowNow).filter((row) => row >= 0)
    for (const row of last) if (hasTraffic(row)) offer(row)
    for (let row = 0; row < selected.length; row++) if (hasTraffic(row)) offer(row)
    // Where there is room, keep partitions whose traffic has paused.
    for (const row of last) offer(row)
    return [...sample]
  }
}

/** Translates a row of `from` to its row in `to`, or -1. The layouts differ after topics were created or deleted. */
function rowsIn(to: Layout, from: Layout): (row: number) => number {
  if (to === from) return (row) => row
  const rows = mapRows(to, from)
  return (row) => rows[row] ?? -1
}

/** Counts the sampled partitions of each pair of leader and follower. */
class LinkCounts {
  readonly #byLeader = new Map<number, Map<number, number>>()

  /** Counts a partition if one of its leader-follower pairs needs another sample, and returns whether it did. */
  addIfNeeded({ leader: leaders, replicas }: Partitions, row: number): boolean {
    const leader = leaders[row] ?? noLeader
    const counts = this.#byLeader.get(leader) ?? new Map<number, number>()
    let isNeeded = false
    // A plain loop, because this runs for every partition with traffic.
    const end = replicas.starts[row + 1] ?? 0
    for (let i = replicas.starts[row] ?? 0; i < end && !isNeeded; i++) {
      const id = replicas.values[i] ?? -1
      isNeeded = id !== leader && (counts.get(id) ?? 0) < samplesPerLink
    }
    if (!isNeeded) return false
    for (const id of listOf(replicas, row)) counts.set(id, (counts.get(id) ?? 0) + 1)
    this.#byLeader.set(leader, counts)
    return true
  }
}

function isDegraded({ leader, replicas, isr }: Partitions, row: number, answering: ReadonlySet<number>): boolean {
  if (leader[row] === noLeader || listLength(isr, row) !== listLength(replicas, row)) return true
  const end = replicas.starts[row + 1] ?? 0
  for (let i = replicas.starts[row] ?? 0; i < end; i++) if (!answering.has(replicas.values[i] ?? -1)) return true
  return false
}

/**
 * The partition of each broker's last canary attempt, while any of those attempts has failed. The partitions whose
 * writes succeed are included for comparison.
 */
function failingCanaryRows({ canary }: View, { layout }: Partitions): readonly number[] {
  const topic = canary && topicsByName(layout).get(canary.value.topic)
  if (canary === undefined || topic === undefined) return []
  const lastAttempts = [...canary.value.byBroker.values()].flatMap(({ attempts }) => attempts.at(-1) ?? [])
  if (lastAttempts.every(({ error }) => error === undefined || isCanarySetupError(error))) return []
  return lastAttempts.map(({ partition }) => findRow(layout, topic, partition)).filter((row) => row >= 0)
}

function groupByReplica(
  { replicas }: Partitions,
  selected: Uint8Array,
  answering: ReadonlySet<number>,
): ReadonlyMap<number, number[]> {
  const byBroker = new Map<number, number[]>()
  for (let row = 0; row < selected.length; row++) {
    if (selected[row] === 0) continue
    const end = replicas.starts[row + 1] ?? 0
    for (let i = replicas.starts[row] ?? 0; i < end; i++) {
      const id = replicas.values[i] ?? -1
      if (!answering.has(id)) continue
      const rows = byBroker.get(id)
      if (rows === undefined) byBroker.set(id, [row])
      else if (rows.at(-1) !== row) rows.push(row)
    }
  }
  return byBroker
}
