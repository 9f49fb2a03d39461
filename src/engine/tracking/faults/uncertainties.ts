/**
 * What a `check` of a few seconds could not find out. The exporter tolerates missing facts right after its start,
 * because they will come. `check` ends before they come, so a healthy verdict that lacks them is uncertain.
 */
import { decidesFailover } from '../../subjects/quorum/metadata-mode.ts'
import { quorumProofs } from '../../questions/quorum/proof.ts'
import { isClusterSeen } from '../../questions/freshness.ts'
import type { UnprovenQuorum } from './unknowns.ts'
import type { Watched } from '../../situation.ts'

/**
 * Why a quorum is not proven at the end of a check.
 * - `hidden`: ACLs, the Kafka version or a disabled source keep `check` from asking. A healthy cluster looks the same.
 * - `unasked`: the time ran out before the brokers named their ZooKeeper, which is no symptom of a fault.
 * - `electing`: ZooKeeper servers respond, but do not serve.
 * - `unanswered`: no leader has responded.
 */
export type QuorumUncertainty = 'hidden' | 'unasked' | 'electing' | 'unanswered'

/** `zookeeperServers` are the servers that were asked. A suspect quorum is left out, because it is a fault already. */
export function quorumUncertainties(
  situation: Watched,
  zookeeperServers: readonly string[],
): readonly (UnprovenQuorum & { readonly uncertainty: QuorumUncertainty })[] {
  const { view } = situation
  const uncertaintyOf = (proof: UnprovenQuorum): QuorumUncertainty => {
    if (isQuorumHidden(proof, situation, zookeeperServers)) return 'hidden'
    if (proof.kind === 'kraft') return 'unanswered'
    if (view.configs === undefined && zookeeperServers.length === 0) return 'unasked'
    const servers = [...(view.zookeeper?.value.servers.values() ?? [])]
    return servers.some(({ state }) => state === 'not_serving') ? 'electing' : 'unanswered'
  }
  return (isClusterSeen(situation) ? quorumProofs(situation) : []).flatMap((proof) =>
    proof.state === 'unknown' && !proof.isSuspect ? [{ ...proof, uncertainty: uncertaintyOf(proof) }] : [],
  )
}

function isQuorumHidden(
  { kind, cause }: UnprovenQuorum,
  { view, sources }: Watched,
  zookeeperServers: readonly string[],
): boolean {
  if (kind === 'kraft') return ['refused', 'no_fetch_times', 'migrating'].includes(cause) || !sources.has('quorum')
  if (zookeeperServers.length > 0) return false
  const brokers = view.configs && [...view.configs.value.brokers.values()]
  return brokers === undefined
    ? !sources.has('configs')
    : !brokers.some(({ values }) => values.has('zookeeper.connect'))
}

/**
 * The ZooKeeper servers that do not respond, but that the quorum's verdict does not count as missing. Unless `mntr` is
 * allowed, the leader does not report how many servers follow it. The exporter then counts a server as down only if it
 * refuses connections or has responded before, which `check` cannot have seen.
 */
export function unresponsiveZookeeperServers(state: Watched): readonly string[] {
  const quorum = state.judgement.quorums.get('zookeeper')
  if (quorum?.available !== true || quorum.servingVoters !== undefined || !decidesFailover(state, 'zookeeper'))
    return []
  const servers = [...(state.view.zookeeper?.value.servers ?? [])]
  const reported = quorum.uncounted?.missing ?? []
  return servers.flatMap(([address, { failure }]) =>
    failure === undefined || reported.includes(address) ? [] : [address],
  )
}

export function isFailoverPending({ view, judgement }: Watched): boolean {
  return view.topology?.value.brokers.some(({ id }) => judgement.brokers.get(id)?.state === 'down') === true
}
