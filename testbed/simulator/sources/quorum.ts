/** The facts about the quorum, from the ZooKeeper servers or controllers, or through a broker. */
import type { KraftQuorum, QuorumAnswer, QuorumReplica } from '../../../src/model/facts/kraft.ts'
import { failed } from '../../../src/model/helpers/result.ts'
import { sessionMaxAgeMs, type Sessions } from '../../../src/model/facts/sessions.ts'
import type { Znodes } from '../../../src/model/facts/znodes.ts'
import type { Ensemble, EnsembleServer, Membership } from '../../../src/model/facts/zookeeper.ts'
import type { Broker, Cluster, LinkFailure, Voter } from '../kafka/cluster.ts'
import {
  answersExporter,
  brokerHost,
  instantAt,
  reasonOf,
  silenceMs,
  silenceOf,
  voterAddress,
  voterHost,
} from './world.ts'

const isUnanswered = (failure: LinkFailure): boolean => failure === 'network' || failure === 'hung'

export function kraftQuorum(cluster: Cluster, at: number, last: KraftQuorum | undefined): KraftQuorum | undefined {
  const { voters, brokers, quorumLeader, setup } = cluster
  const answerOf = ({ id, isUp, since: changedAt, hidden }: Voter): QuorumAnswer | undefined => {
    if (hidden !== undefined) {
      if (isUnanswered(hidden.by) && at - hidden.since < silenceMs)
        return last?.controllers.get(voterAddress(cluster, id))
      return { kind: 'silent', reason: reasonOf(hidden.by), since: instantAt(hidden.since).mono }
    }
    const since = Math.max(changedAt, cluster.watchedSince)
    const node = setup.combined === true ? brokers[id - 1] : undefined
    const silence =
      node &&
      (silenceOf(cluster, node) ??
        (node.disk === 'hung' && node.process !== 'down' && { reason: 'hung' as const, since }))
    if (silence) {
      if (at - silence.since < silenceMs) return last?.controllers.get(voterAddress(cluster, id))
      return { kind: 'silent', reason: silence.reason, since: instantAt(silence.since).mono }
    }
    if (!isUp) return { kind: 'silent', reason: 'refused', since: instantAt(since).mono }
    return id === quorumLeader ? description(cluster, id, at) : { kind: 'not_leader' }
  }
  const controllers = new Map<string, QuorumAnswer>()
  for (const voter of voters) {
    const answer = answerOf(voter)
    if (answer !== undefined) controllers.set(voterAddress(cluster, voter.id), answer)
  }
  const hasBroker = brokers.some((broker) => answersExporter(cluster, broker))
  if (controllers.size === 0 && !hasBroker) return undefined
  const isLeaderSeen = [...controllers.values()].some(({ kind }) => kind === 'described')
  return {
    controllers,
    // The exporter asks through a broker if no controller answers as the leader.
    broker:
      isLeaderSeen || !hasBroker || quorumLeader === undefined ? undefined : description(cluster, quorumLeader, at),
    fenced: setup.mode === 'elr' && hasBroker ? new Set(brokers.filter(isFenced).map(({ id }) => id)) : undefined,
    metadataVersion: setup.mode === 'elr' ? '4.1-IV1' : '3.9-IV0',
  }
}

/**
 * The quorum as read through a broker, for an exporter without the controllers' addresses. A broker holds the request
 * while there is no active controller.
 */
export function forwardedQuorum(cluster: Cluster, at: number, last: KraftQuorum | undefined): KraftQuorum | undefined {
  const { quorumLeader, brokers } = cluster
  if (!brokers.some((broker) => answersExporter(cluster, broker))) return undefined
  const held: QuorumAnswer =
    last?.broker?.kind === 'silent' ? last.broker : { kind: 'silent', reason: 'hung', since: instantAt(at).mono }
  const broker = quorumLeader === undefined ? held : description(cluster, quorumLeader, at)
  return { ...kraftQuorum(cluster, at, last), controllers: new Map(), broker }
}

/** A broker that never had contact with the quorum has no registration. */
function isFenced({ session, contactAt, membership }: Broker): boolean {
  return session === undefined && contactAt >= 0 && membership !== 'unregistered'
}

function description(cluster: Cluster, leaderId: number, at: number): QuorumAnswer {
  const { voters, brokers, quorumEpoch, quorumElectedAt, now } = cluster
  // The active controller appends a no-op record twice a second.
  const offsetAt = (ms: number): number => 1_000 + ms / 500
  const replicaOf = ({ id, contactAt }: Pick<Voter, 'id' | 'contactAt'>): QuorumReplica => {
    if (contactAt < quorumElectedAt) return { id, logEndOffset: -1, lastFetchMs: undefined }
    const lastFetchMs = instantAt(contactAt === now ? at : contactAt).wall
    return { id, logEndOffset: offsetAt(contactAt), lastFetchMs, lastCaughtUpMs: lastFetchMs }
  }
  const observers = brokers.filter((b) => b.contactAt >= quorumElectedAt && !voters.some(({ id }) => id === b.id))
  const quorum = {
    leaderId,
    leaderEpoch: quorumEpoch,
    highWatermark: offsetAt(now),
    voters: voters.map(replicaOf),
    observers: observers.map(replicaOf),
    addresses: new Map(voters.map(({ id }) => [id, { host: voterHost(cluster, id), port: 9093 }])),
  }
  return { kind: 'described', quorum }
}

const membershipOn = (hostOf: (id: number) => string): Membership => ({
  members: [1, 2, 3].map((id) => ({ id, role: 'participant', host: hostOf(id), client: undefined })),
  version: undefined,
})
const memberships = { own: membershipOn((id) => `voter${id}.invalid`), shared: membershipOn(brokerHost) }
const membershipOf = ({ setup }: Cluster): Membership => memberships[setup.sharesHosts === true ? 'shared' : 'own']

/** A ZooKeeper server keeps its state until it has missed a second poll. */
const missedPollMs = 1_000

export function ensemble(cluster: Cluster, at: number): Ensemble {
  const { voters, quorumLeader, quorumEpoch, version } = cluster
  const hasMntr = cluster.setup.allowsOnlySrvr !== true
  const serverOf = ({ id, isUp }: Voter): EnsembleServer => {
    const common = { id: hasMntr ? id : undefined, metrics: new Map<string, number>(), omitted: 0 }
    if (!isUp) return { ...common, state: 'unreachable', failure: failed('refused', 'simulated').failure }
    if (quorumLeader === undefined) return { ...common, state: 'not_serving' }
    if (voters.length === 1) return { ...common, state: 'standalone', zxid: BigInt(version) }
    const zxid = (BigInt(quorumEpoch) << 32n) | BigInt(version)
    if (id !== quorumLeader) return { ...common, state: 'follower', zxid }
    if (!hasMntr) return { ...common, state: 'leader', zxid }
    return { ...common, state: 'leader', zxid, syncedFollowers: voters.filter((voter) => voter.isUp).length - 1 }
  }
  const observed = (voter: Voter): EnsembleServer => {
    const [server, { hidden }] = [serverOf(voter), voter]
    if (hidden === undefined) return server
    const { failure } = failed(reasonOf(hidden.by), 'simulated')
    const state = hidden.by === 'hung' ? 'hung' : 'unreachable'
    const down = { id: server.id, metrics: server.metrics, omitted: 0, state, failure } as const
    if (!isUnanswered(hidden.by)) return down
    if (at - hidden.since < missedPollMs) return server
    const silentSince = instantAt(hidden.since + missedPollMs).mono
    return { ...(at - hidden.since < 2 * missedPollMs ? server : down), silentSince }
  }
  const servers = new Map(voters.map((voter) => [voterAddress(cluster, voter.id), observed(voter)]))
  const addresses = [...servers.keys()]
  // A standalone server lists no members.
  const listing = voters.length === 1 || !hasMntr ? [] : addresses
  return { addresses, servers, memberships: new Map(listing.map((address) => [address, membershipOf(cluster)])) }
}

const sessionId = (number: number): string => `0x1000${number.toString(16)}`

export function sessions(cluster: Cluster, at: number, last: Sessions | undefined): Sessions | undefined {
  const { quorumLeader, quorumEpoch, brokers, voters, timeouts } = cluster
  const epoch = voters.length === 1 ? 0 : quorumEpoch
  if (quorumLeader === undefined) return undefined
  if (cluster.setup.allowsOnlySrvr === true) return { dump: undefined, servers: new Map() }
  if (voters[quorumLeader - 1]?.hidden !== undefined) {
    const isFresh = last?.dump !== undefined && instantAt(at).mono - last.dump.at.mono <= sessionMaxAgeMs()
    return { dump: isFresh ? last.dump : undefined, servers: new Map() }
  }
  const server = voterAddress(cluster, quorumLeader)
  const held = brokers.flatMap(({ id, session, process }) => (session ? [{ id, process, ...session }] : []))
  const listed = held.map(
    ({ id, number, expiresAt }) => [sessionId(number), { broker: id, expiresAt: instantAt(expiresAt).wall }] as const,
  )
  const connected = held
    .filter(({ process }) => process !== 'down' && process !== 'starting')
    .map(({ number }) => [sessionId(number), timeouts.sessionMs] as const)
  return {
    dump: { at: instantAt(at), server, epoch, sessions: new Map(listed), errorMs: 1_000 },
    servers: new Map([[server, { at: instantAt(at), timeouts: new Map(connected) }]]),
  }
}

export function znodes(cluster: Cluster, at: number): Znodes | undefined {
  const { quorumLeader, quorumEpoch, brokers, controller, partitions } = cluster
  const reachable = cluster.voters.filter(({ isUp, hidden }) => isUp && hidden === undefined)
  const isLeaderHidden = cluster.voters.some(({ id, hidden }) => id === quorumLeader && hidden !== undefined)
  const connected = isLeaderHidden ? reachable[0]?.id : quorumLeader
  if (connected === undefined) return undefined
  const registrations = brokers.flatMap(({ id, session }) =>
    session ? [[id, { session: sessionId(session.number), czxid: BigInt(session.number) }] as const] : [],
  )
  return {
    server: voterAddress(cluster, connected),
    connection: isLeaderHidden ? -quorumEpoch : quorumEpoch,
    brokers: new Map(registrations),
    controller: { id: controller },
    topics: new Set(partitions.map(({ topic }) => topic)),
    deletions: new Set(),
    membership: cluster.voters.length === 1 ? undefined : membershipOf(cluster),
    session: { id: '0x2000', timeoutMs: 9_001, touchedAt: instantAt(at).wall },
  }
}
