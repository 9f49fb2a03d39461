/** Decides which of the polled partition offsets still hold. */
import { memoize } from '../../../model/helpers/memoize.ts'
import { mapRows, type Layout } from '../../../model/facts/topology.ts'
import type { Situation } from '../../situation.ts'

export interface CurrentOffsets {
  readonly layout: Layout
  /** NaN: not known. */
  readonly offsetAt: (row: number) => number
}

/**
 * An offset holds only while the broker that reported it still leads the partition and is not down. The offset is
 * also unknown if it is older than `maxAgeMs`, or if ListOffsets returned an error for the partition.
 */
export function currentOffsets(
  { view, judgement, at }: Situation,
  column: 'latest' | 'earliest',
  maxAgeMs: number,
): CurrentOffsets | undefined {
  const partitions = view.topology?.value.partitions
  const offsets = view.offsets?.value
  if (partitions === undefined || offsets === undefined) return undefined
  const { layout, leader } = partitions
  const { answeredBy, observedAt, [column]: values } = offsets
  // Map each partition's current index to its index when the offsets were read, because topics may have been created or
  // deleted since then.
  const rowIn = rowMaps(offsets.layout, layout)
  const answering = new Set([...judgement.brokers].flatMap(([id, { state }]) => (state === 'down' ? [] : [id])))
  const offsetAt = (row: number): number => {
    const from = rowIn[row] ?? -1
    const leaderId = leader[row] ?? -1
    const readAt = observedAt[from]
    const isFresh = readAt !== undefined && at.mono - readAt <= maxAgeMs
    const isValid = isFresh && answeredBy[from] === leaderId && answering.has(leaderId)
    return isValid ? (values[from] ?? Number.NaN) : Number.NaN
  }
  return { layout, offsetAt }
}

/** Memoized, because both offset families need the map at each scrape. The key is the older layout, so that none is kept alive. */
const rowMaps = memoize((from: Layout, to: Layout) => mapRows(from, to))
