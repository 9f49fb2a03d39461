/** Journal entries for hosts that become unreachable. The recovery of each server on them has its own entry. */
import { unreachableHosts } from '../../engine/questions/servers/hosts.ts'
import { quorumServers } from '../../engine/questions/servers/quorum-servers.ts'
import type { State } from '../../engine/store.ts'
import { entry, type Entry } from './kinds.ts'
import type { LoggedState } from './logged-state.ts'

/**
 * Logs an unreachable host once, and again only after one of its servers was up. Stale data or a different error of one
 * probe can interrupt the verdict while the host stays down.
 */
export function hostEntries(state: State, logged: LoggedState): readonly Entry[] {
  const unreachable = unreachableHosts(state).map(({ host }) => host)
  for (const host of hostsWithServerUp(state)) if (!unreachable.includes(host)) logged.hasChanged(host, 'reachable')
  return unreachable.flatMap((host) => {
    const before = logged.last(host) === 'reachable' ? 'reachable' : 'unknown'
    if (!logged.hasChanged(host, 'unreachable')) return []
    // The field is named `address`, because log platforms and `analyze` would take `host` for the machine that wrote
    // the line.
    return [{ ...entry('host_unreachable', { address: host }), pageFields: { before } }]
  })
}

function hostsWithServerUp(state: State): readonly string[] {
  const brokers = [...state.judgement.brokers.values()].map((broker) => ({
    state: broker.state,
    host: broker.address?.host,
  }))
  return [...brokers, ...quorumServers(state, 'zookeeper'), ...quorumServers(state, 'kraft')]
    .filter((server) => server.state === 'up')
    .flatMap(({ host }) => host?.toLowerCase() ?? [])
}
