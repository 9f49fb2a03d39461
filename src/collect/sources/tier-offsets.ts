/**
 * Asks leaders where their local and remote logs begin and end. They answer from memory, without reading remote
 * storage. A row is a partition's index in the topology's arrays.
 */
import { rowsOf, listOffsetsCall, type ListedOffsets, type Position } from '../kafka/list-offsets.ts'
import type { Pool } from '../kafka/pool.ts'
import type { Layout, Partitions } from '../../model/facts/topology.ts'
import type { AnsweringBroker } from './answering-brokers.ts'

/**
 * The most partitions in the request to one leader, which keeps the request small. The offsets of further partitions
 * stay unknown.
 */
const maxRowsPerLeader = 10_000

/** Row -> offset, or -1 if there is no such offset. A row is missing if its leader fails or is too old for `position`. */
export async function tierOffsets(
  pool: Pick<Pool, 'request'>,
  brokers: readonly AnsweringBroker[],
  { layout, leader }: Partitions,
  rows: Iterable<number>,
  position: Position,
  deadlineMs: number,
): Promise<ReadonlyMap<number, number>> {
  const byLeader = Map.groupBy(new Set(rows), (row) => leader[row])
  const found = new Map<number, number>()
  await Promise.all(
    brokers.map(async ({ id, address }) => {
      const led = Int32Array.from(byLeader.get(id)?.slice(0, maxRowsPerLeader) ?? []).sort()
      if (led.length === 0) return
      const answer = await pool.request(
        address,
        (versions) => listOffsetsCall(versions, layout, led, position),
        deadlineMs,
        'optional',
      )
      if (!answer.ok) return
      for (const [row, offset] of offsetsByRow(answer.value, layout)) if (leader[row] === id) found.set(row, offset)
    }),
  )
  return found
}

/** Row -> offset, or -1 if there is no such offset. A row with an error is missing. */
export function offsetsByRow(listed: ListedOffsets, layout: Layout): ReadonlyMap<number, number> {
  const found = new Map<number, number>()
  rowsOf(listed, layout).forEach((row, i) => {
    const offset = listed.offsets[i] ?? Number.NaN
    if (row >= 0 && listed.errors[i] === 0) found.set(row, Number.isNaN(offset) ? -1 : offset)
  })
  return found
}
