/**
 * Decides what a ZooKeeper server in standalone mode is: an ensemble of one, possibly listed under several names, or a
 * stray that has lost its server list and runs beside the other servers.
 */
import type { Ensemble, EnsembleServer } from '../../../model/facts/zookeeper.ts'

export interface Standalone {
  /** The listed servers are one server in standalone mode. */
  readonly isEnsemble: boolean
  /**
   * The `host:port` of each stray. A stray that stops remains listed until it has rejoined the ensemble, because it
   * keeps its data.
   */
  readonly strays: readonly string[]
  /** The listed addresses have reported different roles at once, so they lead to different servers. */
  readonly haveDifferedInRole: boolean
  /** The last results of `compareCounters`, the newest last. true: the addresses seem to lead to different servers. */
  readonly comparisons: readonly boolean[]
  /** Whether the addresses lead to different servers, as of the last time that all `comparisons` agreed. */
  readonly haveOwnCounters: boolean | undefined
  readonly last: Ensemble
}

/**
 * How many comparisons in a row must agree. A late response can make one server's counters look like those of two
 * servers, but not in several polls in a row.
 */
const agreeingComparisons = 3

export function nextStandalone(before: Standalone | undefined, ensemble: Ensemble): Standalone {
  if (before?.last === ensemble) return before
  const known = before?.last.addresses.join() === ensemble.addresses.join() ? before : undefined
  const responding = [...ensemble.servers].filter(([, { failure }]) => failure === undefined)
  const standalone = responding.filter(([, { state }]) => state === 'standalone')
  const haveDifferedInRole = known?.haveDifferedInRole === true || differInRole(responding.map(([, server]) => server))
  const comparisons = [known?.comparisons ?? [], compareCounters(standalone, known?.last) ?? []]
    .flat()
    .slice(-agreeingComparisons)
  const isAgreed = comparisons.length === agreeingComparisons && new Set(comparisons).size === 1
  const haveOwnCounters = isAgreed ? comparisons[0] : known?.haveOwnCounters
  const areDistinct = haveDifferedInRole || haveOwnCounters
  const hasStrays = areDistinct === true && responding.length > 1
  const stopped = (known?.strays ?? []).filter((address) => ensemble.servers.get(address)?.failure !== undefined)
  const isUndecided = areDistinct === undefined && new Set(standalone.map(([, { zxid }]) => zxid)).size > 1
  return {
    isEnsemble: standalone.length > 0 && !hasStrays && !isUndecided,
    strays: [...(hasStrays ? standalone.map(([address]) => address) : []), ...stopped],
    haveDifferedInRole,
    comparisons,
    haveOwnCounters,
    last: ensemble,
  }
}

/**
 * Whether the servers report different roles. `not_serving` is ignored, because a standalone server also reports that
 * while it starts.
 */
function differInRole(servers: readonly EnsembleServer[]): boolean {
  return new Set(servers.map(({ state }) => state).filter((state) => state !== 'not_serving')).size > 1
}

/**
 * Whether the packet counters show that the addresses lead to different servers. A single server's count grows from
 * poll to poll, whichever address is asked. So a count below another address's previous count comes from a different
 * server.
 *
 * Returns undefined if there is nothing to compare, or if a count has not grown: it was reset, or the poll repeats an
 * old response.
 */
function compareCounters(servers: readonly (readonly [string, EnsembleServer])[], last: Ensemble | undefined) {
  const counts = servers.flatMap(([address, server]) => {
    const [previous, current] = [countOf(last?.servers.get(address)), countOf(server)]
    return previous === undefined || current === undefined ? [] : [{ previous, current }]
  })
  if (counts.length < 2 || counts.some(({ previous, current }) => current <= previous)) return undefined
  return counts.some(({ current }) => counts.some(({ previous }) => current < previous))
}

/**
 * The counter to compare for a standalone server. Returns undefined if the server has missed a poll, because it then
 * keeps its last report. The zxid is only the fallback: it never falls either, but is not read in every poll.
 */
function countOf(server: EnsembleServer | undefined): number | bigint | undefined {
  if (server?.state !== 'standalone' || server.silentSince !== undefined) return undefined
  return server.metrics.get('packets_received') ?? server.zxid
}
