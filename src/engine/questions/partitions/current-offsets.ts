/** Decides which of the polled partition offsets are current. */
import { memoize } from '../../../model/helpers/memoize.ts'
import { mapRows, type Layout } from '../../../model/facts/topology.ts'
import type { Situation } from '../../situation.ts'

/**
 * Returns a test for the rows of the newest topology. An offset is current only while the broker that reported it still
 * leads the partition and is not down. It is not current if it is older than `maxAgeMs`, or if ListOffsets returned an
 * error for the partition.
 */
export function currentOffsets({ view, judgement, at }: Situation, maxAgeMs: number): (row: number) => boolean {
  const partitions = view.topology?.value.partitions
  const offsets = view.offsets?.value
  if (partitions === undefined || offsets === undefined) return () => false
  const { layout, leader } = partitions
  const { answeredBy, observedAt } = offsets
  // Map each partition's current index to its index when the offsets were read, because topics may have been created or
  // deleted since then.
  const rowIn = rowMaps(offsets.layout, layout)
  const answering = new Set([...judgement.brokers].flatMap(([id, { state }]) => (state === 'down' ? [] : [id])))
  return (row) => {
    const from = rowIn[row] ?? -1
    const leaderId = leader[row] ?? -1
    const readAt = observedAt[from]
    const isFresh = readAt !== undefined && at.mono - readAt <= maxAgeMs
    return isFresh && answeredBy[from] === leaderId && answering.has(leaderId)
  }
}

/** Memoized, because each scrape needs the map. The key is the older layout, so that none is kept alive. */
const rowMaps = memoize((from: Layout, to: Layout) => mapRows(from, to))
