/**
 * Decides what a ZooKeeper server in standalone mode is: an ensemble of one, possibly listed under several names, or a
 * stray that has lost its server list and runs beside the other servers.
 */
import type { Ensemble, EnsembleServer } from '../../../model/facts/zookeeper.ts'

export interface Standalone {
  /** The listed servers are one server in standalone mode. */
  readonly isEnsemble: boolean
  /** The `host:port` of each stray. */
  readonly strays: readonly string[]
  /** The listed addresses lead to different servers. undefined until two polls have been compared. */
  readonly areDistinct: boolean | undefined
  readonly last: Ensemble
}

export function nextStandalone(before: Standalone | undefined, ensemble: Ensemble): Standalone {
  if (before?.last === ensemble) return before
  const known = before?.last.addresses.join() === ensemble.addresses.join() ? before : undefined
  const responding = [...ensemble.servers].filter(([, { failure }]) => failure === undefined)
  const standalone = responding.filter(([, { state }]) => state === 'standalone')
  const areDistinct =
    known?.areDistinct === true ||
    differInRole(responding.map(([, server]) => server)) ||
    (haveOwnCounters(standalone, known?.last) ?? known?.areDistinct)
  const hasStrays = areDistinct === true && responding.length > 1
  const isUndecided = areDistinct === undefined && new Set(standalone.map(([, { zxid }]) => zxid)).size > 1
  return {
    isEnsemble: standalone.length > 0 && !hasStrays && !isUndecided,
    strays: hasStrays ? standalone.map(([address]) => address) : [],
    areDistinct,
    last: ensemble,
  }
}

/** A standalone server does not serve while it starts, so that state proves nothing. */
function differInRole(servers: readonly EnsembleServer[]): boolean {
  return new Set(servers.map(({ state }) => state).filter((state) => state !== 'not_serving')).size > 1
}

/**
 * One server has received more packets in each poll than in the last, under whichever name. So a count below another
 * name's last one comes from another server. undefined if there is nothing to compare, or the counts were reset.
 */
function haveOwnCounters(servers: readonly (readonly [string, EnsembleServer])[], last: Ensemble | undefined) {
  const counts = servers.flatMap(([address, server]) => {
    const [previous, current] = [countOf(last?.servers.get(address)), countOf(server)]
    return previous === undefined || current === undefined ? [] : [{ previous, current }]
  })
  if (counts.length < 2 || counts.some(({ previous, current }) => current < previous)) return undefined
  return counts.some(({ current }) => counts.some(({ previous }) => current < previous))
}

/** A server that has missed a poll keeps its last report. Its zxid never falls either, but is not read in each poll. */
function countOf(server: EnsembleServer | undefined): number | bigint | undefined {
  if (server?.state !== 'standalone' || server.silentSince !== undefined) return undefined
  return server.metrics.get('packets_received') ?? server.zxid
}
