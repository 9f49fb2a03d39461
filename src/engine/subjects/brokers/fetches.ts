/**
 * Decides whether a KRaft node still fetches the metadata log. A running broker or controller fetches at least twice a
 * second, even if the listener that the exporter uses is unreachable.
 */
import type { View } from '../../../model/view.ts'
import { descriptions, newestDescription } from '../quorum/kraft.ts'

/**
 * A node that has not fetched for this long has stopped. That is six missed fetches, more than a busy process misses.
 */
const stoppedAfterMs = 3_000

/**
 * Whether a node still fetches the metadata log, according to the newest DescribeQuorum response. Times are compared on
 * the quorum leader's clock. Returns `unknown` if there is no response, or if it has no fetch timestamps (before Kafka
 * 3.3).
 */
export function metadataFetchOf(view: Pick<View, 'quorum'>, id: number): 'fetching' | 'stopped' | 'unknown' {
  const times = fetchTimesOf(view, id)
  if (times === undefined) return 'unknown'
  return times.leaderNow - times.last > stoppedAfterMs ? 'stopped' : 'fetching'
}

/** The time of the node's last metadata fetch, in ms on the quorum leader's clock. */
export function lastMetadataFetchOf(view: Pick<View, 'quorum'>, id: number): number | undefined {
  return fetchTimesOf(view, id)?.last
}

function fetchTimesOf({ quorum }: Pick<View, 'quorum'>, id: number) {
  const newest = quorum && newestDescription(descriptions(quorum.value))
  if (newest === undefined) return undefined
  const members = [...newest.voters, ...newest.observers]
  const leaderNow = members.find((member) => member.id === newest.leaderId)?.lastFetchMs
  // Collect all entries with this id, because a node whose disk was reformatted is listed twice for a while.
  const fetches = members.flatMap((member) => (member.id === id ? (member.lastFetchMs ?? []) : []))
  if (leaderNow === undefined || fetches.length === 0) return undefined
  return { leaderNow, last: Math.max(...fetches) }
}
