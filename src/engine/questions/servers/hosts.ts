/** Decides which hosts are unreachable as a whole, so that outputs can name a host instead of each of its servers. */
import type { TargetState } from '../../../model/facts/liveness.ts'
import { parseAddressText } from '../../../model/helpers/address.ts'
import type { LogOrigin } from '../../../model/facts/logs.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Failure } from '../../../model/helpers/result.ts'
import { brokerFailure, type Situation } from '../../situation.ts'
import type { Server } from '../../subjects/quorum/metadata-mode.ts'
import { controllerIdAt, isCombinedController } from './controllers.ts'
import { quorumServers } from './quorum-servers.ts'
import { isContradicted, serverPresenceOf } from './reachability.ts'

/** `id` is a broker's id, or the `host:port` of another server. */
type Named = Pick<Server, 'kind' | 'id'>

export interface UnreachableHost {
  /** In lower case. */
  readonly host: string
  /** A combined node is listed in each role that the exporter probes. */
  readonly servers: readonly Named[]
  /** The `host:port` of each sidecar. */
  readonly sidecars: readonly string[]
}

interface HostListener extends Named {
  readonly host: string
  readonly isUnreachable: boolean
}

/** The hosts on which several processes are unreachable, and nothing responds. A single process may only be paused. */
export const unreachableHosts = memoize((situation: Situation): readonly UnreachableHost[] => {
  const all = listenersOf(situation)
  return [...Map.groupBy(all, ({ host }) => host.toLowerCase())].flatMap(([host, listeners]) => {
    if (!listeners.every(({ isUnreachable }) => isUnreachable) || isSharedAddress(listeners, all)) return []
    const sidecars = sidecarsOn(situation, host)
    if (!sidecars.every(({ failure }) => failure?.isSilent === true)) return []
    const processes = listeners.filter(({ kind, id }) => kind !== 'controller' || !isCombinedController(situation, id))
    const probes = kafkaProbesOn(situation, host)
    if (!probes.every((probe) => !probe.up && isNoResponse(probe.failure))) return []
    // Count a single probed address as this host's broker: a run that begins during the outage may know that broker
    // only as a bootstrap server. Several such addresses belong to a proxy.
    const hasUnnamedBroker = probes.length === 1 && listeners.every(({ kind }) => kind === 'zookeeper')
    if (processes.length + sidecars.length + (hasUnnamedBroker ? 1 : 0) < 2) return []
    const servers = listeners.map(({ kind, id }) => ({ kind, id }))
    return [{ host, servers, sidecars: sidecars.map(({ name }) => name) }]
  })
})

/** The host of this server, if it is unreachable. A controller may be given by its address or by its node id. */
export function unreachableHostOf(situation: Situation, { kind, id }: Named): string | undefined {
  const isSame = (server: Named): boolean =>
    server.kind === kind &&
    (server.id === id || (kind === 'controller' && controllerIdAt(situation, server.id) === Number(id)))
  return unreachableHosts(situation).find(({ servers }) => servers.some(isSame))?.host
}

/**
 * Whether the exporter's own host is the only one that responds. From that host, the failure of all other hosts looks
 * the same as being cut off from them. So the servers on that host give no independent confirmation of a failure,
 * unless they have a quorum.
 */
export const isOwnHostAlone = memoize((situation: Situation): boolean => {
  const { history, judgement } = situation
  const own = new Set(history.liveness?.onOwnHost?.map((address) => parseAddressText(address).host.toLowerCase()))
  if (own.size === 0) return false
  const all = listenersOf(situation)
  const others = all.filter(({ host }) => !own.has(host.toLowerCase()))
  if (others.length === 0 || others.length === all.length || !others.every(({ isUnreachable }) => isUnreachable))
    return false
  const hasOtherObservers = [...judgement.quorums.values()].every(({ available }) => available === true)
  return !hasOtherObservers || !others.some((server) => serverPresenceOf(situation, server) === 'down')
})

function listenersOf(situation: Situation): readonly HostListener[] {
  const brokers = [...situation.judgement.brokers].flatMap(([id, { address }]) => {
    const failure = brokerFailure(situation, id)
    return address === undefined ? [] : [{ kind: 'broker', id: String(id), host: address.host, failure } as const]
  })
  const all = [...brokers, ...quorumServers(situation, 'zookeeper'), ...quorumServers(situation, 'kraft')]
  return all.map((server) => ({
    ...server,
    isUnreachable: isNoResponse(server.failure) && !isContradicted(situation, server),
  }))
}

/**
 * Whether a failure means that the host did not respond at all. A host that refuses or accepts a connection is up, and
 * an attempt that never left the exporter's host says nothing.
 */
export function isNoResponse(failure: Failure | undefined): boolean {
  const isUnsent = failure?.sign === 'unresolved' || failure?.sign === 'local_limit'
  return (failure?.reason === 'timeout' || failure?.reason === 'no_route') && !isUnsent
}

/** An address that all servers of a kind share is probably that of a proxy or a load balancer. */
function isSharedAddress(onHost: readonly HostListener[], all: readonly HostListener[]): boolean {
  return [...Map.groupBy(onHost, ({ kind }) => kind)].some(
    ([kind, { length }]) => length > 1 && length === all.filter((listener) => listener.kind === kind).length,
  )
}

function kafkaProbesOn({ history }: Situation, host: string): readonly TargetState[] {
  return [...(history.liveness?.targets ?? [])].flatMap(([address, probe]) =>
    parseAddressText(address).host.toLowerCase() === host ? [probe] : [],
  )
}

/**
 * The sidecars on this host whose first request has ended. Pods are left out, because a pod's log comes from the API
 * server, and not from its host.
 */
function sidecarsOn({ view }: Situation, host: string): readonly LogOrigin[] {
  return (view.logs?.value.origins ?? [])
    .filter(({ pod, up }) => pod === undefined && up !== undefined)
    .filter((origin) => origin.host === host || origin.otherHosts?.includes(host) === true)
}
