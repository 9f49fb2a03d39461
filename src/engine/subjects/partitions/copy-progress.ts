/** Works out how many bytes the running reassignments still have to copy to each broker, and when that will end. */
import { missingBytes } from '../../../model/facts/disks.ts'
import { listHas } from '../../../model/helpers/int-lists.ts'
import { findRow, topicsByName, type Layout, type Reassignment } from '../../../model/facts/topology.ts'
import type { FactName, View } from '../../../model/view.ts'

/** Broker id -> the bytes that its new replicas still lack. NaN if a size is not known. */
export type BytesLeft = ReadonlyMap<number, number>

/** The bytes left at one poll of the log directories. */
export interface CopySample {
  /** `mono` ms. */
  readonly at: number
  readonly left: BytesLeft
}

/**
 * The sizes are those of the last poll of the log directories. A replica that was added after that poll counts as
 * empty. Returns undefined if the reassignments or the topology are not known.
 */
export function bytesLeft({ reassignments, topology, disks }: View): BytesLeft | undefined {
  if (reassignments?.value.access !== 'granted' || topology === undefined) return undefined
  const { layout, isr } = topology.value.partitions
  const sizes = disks?.value.sizes
  const left = new Map<number, number>()
  for (const reassignment of reassignments.value.partitions) {
    const row = rowOf(layout, reassignment)
    if (row < 0) continue
    const sizeRow = sizes === undefined ? -1 : rowOf(sizes.layout, reassignment)
    for (const id of reassignment.adding) {
      const reported = sizes?.outOfSyncBytes?.get(id)
      const copied = reported === undefined ? Number.NaN : (reported.get(sizeRow) ?? 0)
      const missing = sizes === undefined ? Number.NaN : missingBytes(sizes, sizeRow, copied)
      left.set(id, (left.get(id) ?? 0) + (listHas(isr, row, id) ? 0 : missing))
    }
  }
  return left
}

function rowOf(layout: Layout, { topic, partition }: Reassignment): number {
  const known = topicsByName(layout).get(topic)
  return known === undefined ? -1 : findRow(layout, known, partition)
}

/** The shortest time between two samples. A throttled follower fetches in bursts, with a quota window of 11 s. */
const minSampleGapMs = 25_000
/** Three samples give two rates, which is the fewest that can show whether the rate is steady. */
const sampleCount = 3
/** The rate is steady if the faster of the two rates is at most this many times the slower one. */
const maxRateRatio = 1.5

/** Keeps the last samples, the newest last. */
export function nextCopySamples(before: readonly CopySample[], view: View, arrived: FactName): readonly CopySample[] {
  if (view.reassignments?.value.partitions.length === 0) return before.length === 0 ? before : []
  if (arrived !== 'disks' || view.disks === undefined) return before
  const at = view.disks.at.mono
  if (at - (before.at(-1)?.at ?? -Infinity) < minSampleGapMs) return before
  return [...before, { at, left: bytesLeft(view) ?? new Map() }].slice(-sampleCount)
}

/**
 * When a broker will have copied everything (`mono` ms). The rate is the net one, so it allows for new writes. Returns
 * undefined unless the bytes left have fallen steadily, and have not risen since, as they do with a further
 * reassignment.
 */
export function copyEnd(id: number, leftNow: number, samples: readonly CopySample[]): number | undefined {
  const [first, middle, last] = samples.map(({ at, left }) => ({ at, bytes: left.get(id) ?? Number.NaN }))
  if (first === undefined || middle === undefined || last === undefined) return undefined
  const rate = (from: typeof first, to: typeof first): number => (from.bytes - to.bytes) / (to.at - from.at)
  const rates = [rate(first, middle), rate(middle, last)]
  const isSteady = Math.min(...rates) > 0 && Math.max(...rates) <= maxRateRatio * Math.min(...rates)
  return isSteady && leftNow <= last.bytes ? last.at + last.bytes / rate(first, last) : undefined
}
