/** Decides whether ZooKeeper or the controllers run without this cluster's metadata, and how certain that is. */
import type { Situation } from '../../situation.ts'
import type { QuorumKind } from '../../subjects/quorum/quorum.ts'
import { quorumServers } from '../servers/quorum-servers.ts'

export interface MissingMetadata {
  readonly quorum: QuorumKind
  readonly servers: readonly string[]
  /**
   * - `vanished`: the exporter has seen the metadata there before.
   * - `broker_rejected`: a broker has also failed to start because of its ids.
   * - `not_found`: the metadata was not found, but the exporter may just have the wrong addresses.
   */
  readonly evidence: 'vanished' | 'broker_rejected' | 'not_found'
}

export function missingMetadata(situation: Situation): MissingMetadata | undefined {
  const { view, judgement } = situation
  // A cluster that has never run has no metadata to lose.
  if (view.knownBrokers.size === 0) return undefined
  const isRejected = [...judgement.exitCauses.values()].some(({ cause }) => cause === 'wrong_disk')
  const evidence = isRejected ? 'broker_rejected' : 'not_found'
  if (judgement.coordinator === 'kraft') return missingInKraft(situation, evidence)
  const chroot = view.znodes?.value.wrongChroot
  if (chroot === undefined || chroot.actual !== undefined) return undefined
  const servers = quorumServers(situation, 'zookeeper').map(({ id }) => id)
  return {
    quorum: 'zookeeper',
    servers: servers.length > 0 ? servers : [view.znodes?.value.server ?? ''],
    evidence: chroot.hasLostData ? 'vanished' : evidence,
  }
}

function missingInKraft(situation: Situation, evidence: MissingMetadata['evidence']): MissingMetadata | undefined {
  const answers = [...(situation.view.quorum?.value.controllers ?? [])]
  const { log, voters = [] } = situation.history.quorums.kraft ?? {}
  if (log?.lost !== undefined) {
    const servers = answers.length > 0 ? answers.map(([address]) => address) : voters.map(String)
    return { quorum: 'kraft', servers, evidence: 'vanished' }
  }
  const servers = answers.flatMap(([id, answer]) => (answer.kind === 'refused' && answer.isOtherCluster ? [id] : []))
  // A majority with the right id still has the metadata.
  const isMissing = servers.length > answers.length / 2 && !isQuorumInUse(situation)
  return isMissing ? { quorum: 'kraft', servers, evidence } : undefined
}

/**
 * Whether the quorum works and a broker of this cluster is alive in it. A response to DescribeQuorum alone does not
 * prove that, because a broker forwards the request even to controllers that reject its fetches.
 */
function isQuorumInUse({ history, judgement }: Situation): boolean {
  const { alive } = history.elections
  const hasBroker = alive === undefined || [...judgement.brokers.keys()].some((id) => alive.has(id))
  return hasBroker && judgement.quorums.get('kraft')?.available === true
}
