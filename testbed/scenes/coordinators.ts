/**
 * Builders for the facts about ZooKeeper ensembles and KRaft quorums.
 */
import type {
  Ensemble,
  EnsembleMember,
  EnsembleServer,
  Membership,
  ServerState,
} from '../../src/model/facts/zookeeper.ts'
import type { KraftQuorum, QuorumAnswer, QuorumDescription, QuorumReplica } from '../../src/model/facts/kraft.ts'
import { failed, type FailureReason } from '../../src/model/helpers/result.ts'
import type { Znodes } from '../../src/model/facts/znodes.ts'

/** A ZooKeeper server in the given state. `more` sets the other fields of its report. */
export function server(state: ServerState, more: Partial<EnsembleServer> = {}): EnsembleServer {
  return {
    state,
    failure: undefined,
    version: undefined,
    id: undefined,
    zxid: undefined,
    syncedFollowers: undefined,
    peerState: undefined,
    metrics: new Map(),
    omitted: 0,
    ruok: undefined,
    ...more,
  }
}

/** A zxid as ZooKeeper composes it. */
export function zxid(epoch: number, counter: number): bigint {
  return (BigInt(epoch) << 32n) | BigInt(counter)
}

export const leads = (syncedFollowers?: number, epoch = 5, counter = 100): EnsembleServer =>
  server('leader', { syncedFollowers, zxid: zxid(epoch, counter) })
export const follows = (epoch = 5, counter = 100): EnsembleServer => server('follower', { zxid: zxid(epoch, counter) })
export const notServing = server('not_serving')
export const dead = (reason: FailureReason = 'refused'): EnsembleServer =>
  server(reason === 'hung' ? 'hung' : 'unreachable', { failure: failed(reason, 'says the test').failure })

/** An ensemble of these servers, at `zk1:2181`, `zk2:2181` and so on. */
export function ensemble(...servers: readonly EnsembleServer[]): Ensemble {
  return {
    addresses: servers.map((_, i) => `zk${i + 1}:2181`),
    servers: new Map(servers.map((member, i) => [`zk${i + 1}:2181`, member])),
    memberships: new Map(),
  }
}

/** Participants with ids 1 to `voters` on hosts zk1, zk2 and so on, followed by the observers. */
export function membership(voters: number, observers = 0, version = 0n): Membership {
  const members = Array.from({ length: voters + observers }, (_, i): EnsembleMember => {
    const role = i < voters ? 'participant' : 'observer'
    return { id: i + 1, role, host: `zk${i + 1}`, client: undefined }
  })
  return { members, version }
}

/** Weighted groups: zk1 to zk3 at one site, zk4 (weight 2) and zk5 at a second one, zk6 at a third. */
export const threeSites: Membership = {
  ...membership(6),
  weights: new Map([1, 1, 1, 2, 2, 3].map((group, i) => [i + 1, { group, weight: i === 3 ? 2 : 1 }])),
}

export function znodes(more: Partial<Znodes> = {}): Znodes {
  return {
    server: 'zk1:2181',
    brokers: undefined,
    controller: undefined,
    membership: undefined,
    session: { id: '0x100001905f70000', timeoutMs: 18_000 },
    ...more,
  }
}

/** A KRaft voter or observer that last fetched `fetchedMs` ago. Without `fetchedMs` no fetch time is reported. */
export function replica(id: number, logEndOffset: number, fetchedMs?: number): QuorumReplica {
  const at = fetchedMs === undefined ? undefined : leaderNow - fetchedMs
  return { id, logEndOffset, lastFetchMs: at }
}

const leaderNow = 1_800_000_000_000

/** A DescribeQuorum response whose leader is the first voter. */
export function described(voters: readonly QuorumReplica[], leaderEpoch = 7, observers: readonly QuorumReplica[] = []) {
  const [leader = replica(1, 0)] = voters
  const quorum: QuorumDescription = {
    leaderId: leader.id,
    leaderEpoch,
    highWatermark: leader.logEndOffset,
    voters,
    observers,
  }
  return { kind: 'described', quorum } as const
}

export const notLeader: QuorumAnswer = { kind: 'not_leader' }
export const silent = (since: number, reason: FailureReason = 'timeout'): QuorumAnswer => ({
  kind: 'silent',
  reason,
  since,
})

/** A KRaft quorum with these controller responses, at `c1:9093`, `c2:9093` and so on. */
export function kraftQuorum(controllers: readonly QuorumAnswer[], broker?: QuorumAnswer): KraftQuorum {
  return {
    controllers: new Map(controllers.map((member, i) => [`c${i + 1}:9093`, member])),
    broker,
    fenced: undefined,
    metadataVersion: undefined,
  }
}
