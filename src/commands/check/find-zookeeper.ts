/**
 * Decides whether `check` may ask for topic configs, and finds ZooKeeper for that purpose.
 *
 * Without ZooKeeper's quorum, each such request blocks a thread of a broker (contributing/decisions/0009). The exporter sends one
 * and remembers that it got no response. `check` remembers nothing, and may be run again and again in an outage. So it
 * asks only after ZooKeeper itself has shown that it works.
 */
import type { Config } from '../../config/config.ts'
import { probeResponsesOf } from '../../model/facts/liveness.ts'
import { isZookeeperQuorumLost, type State } from '../../engine/store.ts'

export type FoundZookeeper = Pick<Config['zookeeper'], 'servers' | 'chroot'>

/** Whether any broker reads topic configs from ZooKeeper. During a migration, some brokers do and others do not. */
export function usesZookeeper({ view: { liveness, service } }: State): boolean {
  return service.hasQuorum && [...probeResponsesOf(liveness?.value).values()].some(({ kraft }) => !kraft)
}

/**
 * Whether a request for topic configs could block a broker's thread. `assumesQuorum` is --assume-quorum, with which the
 * user vouches for a ZooKeeper that `check` cannot reach. If ZooKeeper itself reports that it has no quorum, that
 * overrides the flag.
 */
export function mayBlockBroker(state: State, assumesQuorum: boolean): boolean {
  const { view, judgement, sources } = state
  if (!usesZookeeper(state)) return view.liveness === undefined
  if (isZookeeperQuorumLost(state) || isBrokerCutOff(state)) return true
  const isWaiting = (name: string): boolean => sources.has(name) && sources.get(name)?.up === undefined
  if (isWaiting('zookeeper') || isWaiting('znodes')) return true
  if (judgement.quorums.get('zookeeper')?.available === true && view.znodes?.value.wrongChroot === undefined)
    return false
  const servers = [...(view.zookeeper?.value.servers.values() ?? [])]
  return !assumesQuorum || view.configs === undefined || servers.some(({ state: is }) => is === 'not_serving')
}

/**
 * Whether a broker responds but is not registered in ZooKeeper. Such a broker may be cut off from the ensemble, so a
 * request could block it even though the ensemble has its quorum.
 */
function isBrokerCutOff({ view, judgement }: State): boolean {
  const registered = view.znodes?.value.brokers
  if (registered === undefined || view.hasKraftTakenOver) return false
  return [...judgement.brokers].some(([id, { state }]) => state === 'up' && !registered.has(id))
}

/**
 * Whether the ZooKeeper addresses in the brokers' configs are useless from this machine: none responds, or they lead to
 * another ensemble or to a load balancer. Such addresses say nothing about the brokers' ensemble, not even its size.
 */
export function isMisleading({ view }: State): boolean {
  const ensemble = view.zookeeper?.value
  const isUnresponsive = [...(ensemble?.servers.values() ?? [])].every(({ failure }) => failure !== undefined)
  return isUnresponsive || view.znodes?.value.wrongChroot !== undefined || ensemble?.loadBalancedAddress !== undefined
}
