/**
 * Finds the periods in which a follower waited in vain for its leader. A network partition or a hang that ends before
 * any timeout leaves only one trace: when the follower cancels its fetch request, it logs how long ago the request was
 * sent.
 */
import { unansweredFetchOf, type ParsedLogs } from '../parsed-logs.ts'
import type { LoggedFailover, FetchStall } from './types.ts'
import { openEnd } from './timing.ts'

/** The default of `replica.fetch.wait.max.ms`. A healthy leader holds a fetch request for this long. */
const fetchWaitMs = 500

/** Returns the stalls in the order of their start. */
export function fetchStallsIn({ events, files }: ParsedLogs): FetchStall[] {
  const writers = new Set(files.map(({ node }) => node))
  const stalls = events.flatMap((event) => {
    const fetch = unansweredFetchOf(event)
    if (fetch === undefined) return []
    const { follower, leader, waitedMs } = fetch
    const from = event.at - waitedMs + fetchWaitMs
    return { follower, leader, from, until: event.at, hasLeaderLog: writers.has(leader), proof: [event] }
  })
  return stalls.sort((a, b) => a.from - b.from)
}

/** Whether the follower or the leader was already known to have failed when the stall began. */
export const isExplainedBy = ({ follower, leader, from }: FetchStall, failovers: readonly LoggedFailover[]): boolean =>
  failovers.some(
    ({ from: lostAt, until = openEnd, nodes, scope }) =>
      lostAt <= from && from <= until && scope !== 'zookeeper' && nodes.some((id) => id === follower || id === leader),
  )
