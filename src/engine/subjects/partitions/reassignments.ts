/**
 * Decides which replicas a partition reassignment is adding. Such replicas start outside the ISR, and must not make
 * their partition count as under-replicated.
 */
import { listCount, listHas, listLength, listOf } from '../../../model/helpers/int-lists.ts'
import {
  findRow,
  topicsByName,
  type Partitions,
  type Reassignment,
  type Reassignments,
} from '../../../model/facts/topology.ts'
import type { Observed } from '../../../model/view.ts'
import { derive, type Memo } from '../memo.ts'

/** Partition index -> the replicas that a reassignment is adding. They are not counted as missing from the ISR. */
export type Adding = ReadonlyMap<number, readonly number[]>

export const nothingAdded: Adding = new Map()

/** The reassignments in progress. */
export interface Moves {
  readonly partitions: number
  /** The brokers that receive new replicas. */
  readonly to: readonly number[]
}

/** Summarizes the reassignments in progress. Returns undefined if Kafka does not report them to the exporter. */
export function judgeMoves(reported: Reassignments | undefined): Moves | undefined {
  if (reported?.access !== 'granted') return undefined
  const to = new Set(reported.partitions.flatMap(({ adding }) => adding))
  return { partitions: reported.partitions.length, to: [...to].sort((a, b) => a - b) }
}

/** How long the brokers may take to learn the new replica assignment after a reassignment has finished. */
const settleMs = 1_000

/** What is known about reassignments, by partition index in the last known topology. */
export interface ReassignmentHistory {
  /**
   * The replicas that the exporter assumes a reassignment is adding (see `presumeAdded`). `since` is the time
   * (`mono` ms) at which the newest of them appeared.
   */
  readonly presumed: { readonly adding: Adding; readonly since: number }
  readonly listed: Listed | undefined
  /**
   * All replicas that are being added: those that Kafka lists, and those that `presumeAdded` infers from the topology.
   */
  readonly adding: Memo<Adding>
}

interface ReassignmentInputs {
  readonly last: Partitions | undefined
  readonly partitions: Partitions
  /**
   * Each partition's index in `last`, or -1 if it is new. undefined: this is the first topology, or nothing changed.
   */
  readonly rowsBefore: Int32Array | undefined
  /** `mono` ms at which the partitions were requested. */
  readonly topologyAt: number
  readonly reported: Observed<Reassignments> | undefined
}

export function nextReassignments(
  before: ReassignmentHistory | undefined,
  inputs: ReassignmentInputs,
  now: number,
): ReassignmentHistory {
  const { partitions, topologyAt, reported } = inputs
  const presumed = before === undefined ? { adding: nothingAdded, since: now } : nextPresumed(before, inputs, now)
  const listed = nextListed(before?.listed, reported, topologyAt)
  const adding = derive(before?.adding, addingOf, { partitions, listed: listed?.partitions, presumed: presumed.adding })
  return { presumed, listed, adding }
}

function addingOf(inputs: {
  readonly partitions: Partitions
  readonly listed: readonly Reassignment[] | undefined
  readonly presumed: Adding
}): Adding {
  return addingReplicas(inputs.partitions, inputs.listed ?? [], inputs.presumed)
}

function nextPresumed(
  { presumed }: ReassignmentHistory,
  { last, partitions, rowsBefore, reported, topologyAt }: ReassignmentInputs,
  now: number,
): ReassignmentHistory['presumed'] {
  // Drop the presumed replicas only once Kafka has listed its reassignments and a later topology has arrived. A short
  // reassignment may be over before it is listed, and only that topology shows its replicas in sync.
  const isAnswered =
    reported?.value.access === 'granted' && reported.at.mono >= presumed.since && topologyAt >= reported.at.mono
  const unconfirmed = isAnswered ? nothingAdded : presumed.adding
  const next =
    last === undefined || rowsBefore === undefined
      ? { adding: unconfirmed, grown: false }
      : presumeAdded(unconfirmed, last, rowsBefore, partitions)
  if (next.adding === presumed.adding) return presumed
  return { adding: next.adding, since: next.grown ? now : presumed.since }
}

/** The reassignments that Kafka has reported. */
interface Listed {
  /** The newest list from Kafka, however old. */
  readonly newest: Reassignments
  /** The newest list, plus the reassignments that have finished since the topology was read. */
  readonly partitions: readonly Reassignment[]
}

/**
 * Keeps a finished reassignment in the list until a newer topology is read, because the old topology still shows the
 * new replicas outside the ISR.
 */
function nextListed(
  before: Listed | undefined,
  reported: Observed<Reassignments> | undefined,
  topologyAt: number,
): Listed | undefined {
  if (reported?.value.access !== 'granted') return before
  const { value: newest, at } = reported
  if (before === undefined || topologyAt - at.mono > settleMs) {
    return before?.partitions === newest.partitions ? before : { newest, partitions: newest.partitions }
  }
  if (before.newest === newest) return before
  const known = new Set(newest.partitions.map(keyOf))
  const finished = before.partitions.filter((reassignment) => !known.has(keyOf(reassignment)))
  return { newest, partitions: finished.length === 0 ? newest.partitions : [...newest.partitions, ...finished] }
}

function keyOf({ topic, partition }: Reassignment): string {
  return `${partition} ${topic}`
}

/** Merges the replicas that Kafka lists as being added with those from `presumeAdded`, by partition index. */
export function addingReplicas(
  { layout, replicas, isr }: Partitions,
  listed: readonly Reassignment[],
  presumed: Adding,
): Adding {
  if (listed.length === 0) return presumed
  const adding = new Map(presumed)
  const topics = topicsByName(layout)
  for (const { topic, partition, adding: ids } of listed) {
    const known = topics.get(topic)
    const row = known === undefined ? -1 : findRow(layout, known, partition)
    if (row < 0) continue
    // Once all replicas are in sync, the new ones no longer count as being added. The replica list may already be the
    // final one, and without its new replicas the partition would seem to have too few.
    const isCopied = listLength(isr, row) === listLength(replicas, row) && ids.every((id) => listHas(isr, row, id))
    adding.set(row, isCopied ? [] : [...new Set([...(adding.get(row) ?? []), ...ids])])
  }
  return adding
}

/** A partition's replica count, without the replicas that are being added. */
export function countedReplicas({ replicas }: Partitions, row: number, adding: Adding): number {
  const added = adding.get(row)
  return added === undefined ? listLength(replicas, row) : listCount(replicas, row, (id) => !added.includes(id))
}

/** Counts a partition's out-of-sync replicas, without those that are being added. */
export function countMissing({ replicas, isr }: Partitions, row: number, adding: Adding): number {
  const added = adding.get(row)
  // Use a plain loop, because in an outage every update calls this for each partition. A callback here caused over a
  // third of all garbage.
  let missing = 0
  for (let i = replicas.starts[row] ?? 0; i < (replicas.starts[row + 1] ?? 0); i++) {
    const id = replicas.values[i] ?? 0
    if (!listHas(isr, row, id) && added?.includes(id) !== true) missing++
  }
  return missing
}

/**
 * Assumes that every new replica in the topology is being added by a reassignment, because only reassignments add
 * replicas. The assumption holds until Kafka's next list of reassignments arrives. If the exporter cannot read that
 * list, it holds until the replica is in sync. `grown` is true if this call found a new replica.
 */
export function presumeAdded(
  before: Adding,
  last: Partitions,
  rowsBefore: Int32Array,
  now: Partitions,
): { readonly adding: Adding; readonly grown: boolean } {
  const presumed = new Map<number, readonly number[]>()
  let grown = false
  for (let row = 0; row < rowsBefore.length; row++) {
    const rowBefore = rowsBefore[row] ?? -1
    if (rowBefore < 0 || (!before.has(rowBefore) && sameReplicas(last, rowBefore, now, row))) continue
    const known = before.get(rowBefore) ?? []
    const isNew = (id: number): boolean =>
      !listHas(last.replicas, rowBefore, id) && !(last.observers && listHas(last.observers, rowBefore, id))
    const ids = [...listOf(now.replicas, row)].filter(
      (id) => !listHas(now.isr, row, id) && (known.includes(id) || isNew(id)),
    )
    if (ids.length === 0) continue
    presumed.set(row, ids)
    grown ||= ids.some((id) => !known.includes(id))
  }
  return { adding: presumed.size === 0 ? nothingAdded : presumed, grown }
}

function sameReplicas(last: Partitions, rowBefore: number, now: Partitions, row: number): boolean {
  const a = last.replicas
  const b = now.replicas
  const from = a.starts[rowBefore] ?? 0
  const to = b.starts[row] ?? 0
  const length = (a.starts[rowBefore + 1] ?? 0) - from
  if ((b.starts[row + 1] ?? 0) - to !== length) return false
  for (let i = 0; i < length; i++) if (a.values[from + i] !== b.values[to + i]) return false
  return true
}
