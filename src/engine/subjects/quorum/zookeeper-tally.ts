/**
 * Classifies each voter of a ZooKeeper ensemble by its last response, finds the leader, and computes margins over the
 * voters. zookeeper.ts draws its verdict from this tally.
 */
import { epochOf, type Ensemble, type EnsembleServer } from '../../../model/facts/zookeeper.ts'
import { isOlderEpoch, majorityOf, type QuorumLeadership } from './quorum.ts'
import { smallestQuorum, weightedMargin, type WeightedVoter } from './weighted-quorum.ts'
import type { Voters } from './zookeeper-voters.ts'

/**
 * The states of a voter, from best to worst.
 * - `idle`: the server responds, but neither leads nor follows. It is electing, cut off from the others, read-only, or
 *   a leader that serves no clients (`leaderServes=no`).
 * - `unknown`: its address is not configured, it has not been polled yet, or it cannot be queried (TLS, protocol,
 *   whitelist).
 * - `mute`: it has never responded as ZooKeeper, or it closes connections without a response, as a server with too many
 *   clients does.
 * - `silent`: it has responded before, and now no packet comes back. It is cut off, perhaps only from the exporter.
 * - `dead`: it has responded before, and now refuses connections or hangs. A server that has never responded is also
 *   dead if it refuses connections while a broker is waiting for ZooKeeper. A stray (a server that runs standalone
 *   beside the ensemble) is dead too, because it never votes.
 */
const voterStates = ['leads', 'follows', 'idle', 'unknown', 'mute', 'silent', 'dead'] as const

const unqueryableReasons: readonly string[] = ['tls', 'auth', 'protocol']

/** A server that claims to be the leader. */
export interface Claim {
  readonly address: string
  readonly server: EnsembleServer
}

export type VoterState = (typeof voterStates)[number]

interface Voter {
  readonly state: VoterState
  readonly address: string | undefined
}

/** The voters of an ensemble with weighted groups. */
interface WeightedTally {
  readonly voters: readonly WeightedVoter[]
  /** Member id -> its state. Voters that match no configured address are omitted. */
  readonly states: ReadonlyMap<number, VoterState>
}

export interface VoterTally {
  /** All voters of the ensemble or, if their number is unknown, the servers that the exporter is configured with. */
  readonly voters: readonly Voter[]
  readonly weighted: WeightedTally | undefined
  /** The current leader. If several servers claim to lead, this is the server with the newest epoch. */
  readonly leader: Claim | undefined
  /** How many servers claim to lead. */
  readonly claims: number
  /**
   * The number of voters that lead or follow, or undefined if there is no leader. Uses the leader's count of followers
   * if it reports one, and otherwise counts the servers that report being followers.
   */
  readonly led: number | undefined
  /**
   * How many of the leading and following voters may fail. undefined if there is no leader, or if voters have weights
   * and it is unknown which of them follow.
   */
  readonly ledMargin: number | undefined
  /** The leader itself reports that it has no majority. */
  readonly tooFewFollow: boolean
  /** True if some server is a follower, an observer or a leader with a majority. Each of these requires a quorum. */
  readonly isServing: boolean
}

/**
 * `isBrokerWaiting` means that a broker cannot reach ZooKeeper either. A server that refuses connections is then
 * treated as down even if it has never responded, because a wrong address would not affect the broker.
 */
export function tallyOf(
  voters: Voters,
  ensemble: Ensemble,
  newest: QuorumLeadership | undefined,
  now: number,
  isBrokerWaiting = false,
): VoterTally {
  const addresses = ensemble.addresses.filter((address) => !voters.nonVoters.has(address))
  const { leader, claims } = findLeader(addresses, ensemble, voters.standalone.isEnsemble, newest, now)
  const stateOf = (address: string): VoterState => {
    if (voters.standalone.strays.includes(address)) return 'dead'
    const server = ensemble.servers.get(address)
    const isRefusing = server?.failure?.reason === 'refused'
    const isKnown = voters.answered.has(address) || (isBrokerWaiting && isRefusing)
    return address === leader?.address ? 'leads' : stateOfServer(server, isKnown)
  }
  const all = votersOf(voters, addresses, stateOf)
  const followers = all.filter(({ state }) => state === 'follows').length
  const reported = leader && syncedVoters(leader.server)
  // Cap a slow leader's count of followers, because it may be from before a follower exited.
  const exited = all.filter(
    ({ state, address = '' }) => state === 'dead' && ensemble.servers.get(address)?.failure?.reason === 'refused',
  )
  const mayFollow = leader?.server.slowMs === undefined ? Infinity : all.length - exited.length - 1
  const synced = reported === undefined ? undefined : Math.min(reported, mayFollow)
  const counted = 1 + (synced ?? followers)
  const led = leader && (voters.count === undefined ? counted : Math.min(voters.count, counted))
  const weighted = voters.weighted && { voters: voters.weighted, states: statesById(all, voters.ids) }
  const ledMargin = led === undefined ? undefined : marginOfLed(led, all.length, weighted)
  const tooFewFollow = synced !== undefined && ledMargin !== undefined && ledMargin < 0
  const isObserving = [...ensemble.servers].some(
    ([address, { state }]) => state === 'observer' && !voters.foreign.has(address),
  )
  const isServing =
    ensemble.loadBalancedAddress !== undefined ||
    followers > 0 ||
    isObserving ||
    (leader !== undefined && !tooFewFollow)
  return { voters: all, weighted, leader, claims, led, ledMargin, tooFewFollow, isServing }
}

function findLeader(
  addresses: readonly string[],
  ensemble: Ensemble,
  isStandalone: boolean,
  newest: QuorumLeadership | undefined,
  now: number,
): Pick<VoterTally, 'leader' | 'claims'> {
  const leading = isStandalone ? 'standalone' : 'leader'
  const claims = addresses.flatMap((address) => {
    const server = ensemble.servers.get(address)
    return server?.state === leading ? [{ address, server }] : []
  })
  const valid = claims.filter(({ server }) => !isOlderEpoch(epochOfServer(server), newest, now))
  return leading === 'standalone' ? { leader: valid[0], claims: 1 } : { leader: bestOf(valid), claims: claims.length }
}

/**
 * The quorum's margin, assuming that only the voters whose state passes `isIn` are serving. A negative result is the
 * number of additional voters that a quorum needs.
 */
export function marginOfThose({ voters, weighted }: VoterTally, isIn: (state: VoterState) => boolean): number {
  if (weighted === undefined) return marginOf(voters.filter(({ state }) => isIn(state)).length, voters.length)
  const ids = idsIn(weighted, isIn)
  return weightedMargin(weighted.voters, (id) => ids.has(id))
}

/** The margin of a quorum in which `led` voters serve, including the leader. */
function marginOfLed(led: number, voters: number, weighted: WeightedTally | undefined): number | undefined {
  if (weighted === undefined) return marginOf(Math.min(led, voters), voters)
  const ids = ledIds(weighted, led)
  if (ids !== undefined) return weightedMargin(weighted.voters, (id) => ids.has(id))
  const spare = led - smallestQuorum(weighted.voters)
  return spare < 0 ? spare : undefined
}

/**
 * The ids of the leader and its followers, or undefined if they are unknown. The leader reports only how many followers
 * it has. So the ids are known in two cases:
 * - All voters follow.
 * - The number of servers that report being followers equals the leader's count.
 */
export function ledIds(weighted: WeightedTally, led: number): ReadonlySet<number> | undefined {
  if (led >= weighted.voters.length) return idsIn(weighted, () => true)
  const ids = idsIn(weighted, (state) => state === 'leads' || state === 'follows')
  return ids.size === led ? ids : undefined
}

export function idsIn({ voters, states }: WeightedTally, isIn: (state: VoterState) => boolean): ReadonlySet<number> {
  return new Set(voters.map(({ id }) => id).filter((id) => isIn(states.get(id) ?? 'unknown')))
}

function statesById(voters: readonly Voter[], ids: Voters['ids']): WeightedTally['states'] {
  const states = new Map<number, VoterState>()
  for (const { address, state } of voters) {
    const id = address === undefined ? undefined : ids.get(address)
    if (id !== undefined) states.set(id, state)
  }
  return states
}

/**
 * Whether every weighted voter has been matched to a configured server. Always true for an ensemble without weights.
 */
export function isEachIdentified({ weighted }: VoterTally): boolean {
  return weighted?.voters.every(({ id }) => weighted.states.has(id)) ?? true
}

function marginOf(present: number, voters: number): number {
  return voters === 0 ? 0 : present - majorityOf(voters)
}

/**
 * Lists every voter, best state first. A server configured under two names counts once, and a server that has left the
 * ensemble does not count.
 */
function votersOf(
  { count, ids, answered }: Voters,
  addresses: readonly string[],
  stateOf: (address: string) => VoterState,
): readonly Voter[] {
  const byId = new Map<number | string, Voter>()
  for (const address of addresses) {
    const id = ids.get(address)
    const voter = { state: stateOf(address), address }
    const same = byId.get(id ?? address)
    if (same === undefined || rank(voter) < rank(same)) byId.set(id ?? address, voter)
  }
  // If all voters have responded, ignore any address that has never responded. Such an address is not a voter's, and
  // may be a broker's port that was configured by mistake.
  const known = [...byId.values()].filter(({ address }) => address !== undefined && answered.has(address))
  const candidates = count !== undefined && known.length >= count ? known : [...byId.values()]
  const given = candidates.sort((a, b) => rank(a) - rank(b)).slice(0, count)
  const missing = Math.max(0, (count ?? 0) - given.length)
  const all = [...given, ...Array.from({ length: missing }, (): Voter => ({ state: 'unknown', address: undefined }))]
  return missing === 0 ? all : all.sort((a, b) => rank(a) - rank(b))
}

function rank({ state }: Voter): number {
  return voterStates.indexOf(state)
}

function stateOfServer(server: EnsembleServer | undefined, hasAnswered: boolean): VoterState {
  if (server === undefined) return 'unknown'
  const { state, failure } = server
  if (state === 'follower') return 'follows'
  if (state !== 'unreachable' && state !== 'hung') return 'idle'
  const reason = failure?.reason ?? 'hung'
  if (unqueryableReasons.includes(reason)) return 'unknown'
  if (!hasAnswered || reason === 'closed') return 'mute'
  return reason === 'refused' || reason === 'hung' ? 'dead' : 'silent'
}

/** Among the servers that claim to lead, picks the newest epoch. In a tie, picks the server with the most followers. */
function bestOf(claims: readonly Claim[]): Claim | undefined {
  const rank = ({ server }: Claim): readonly [number, number] => [
    epochOfServer(server) ?? -1,
    syncedVoters(server) ?? 0,
  ]
  return [...claims].sort((a, b) => rank(b)[0] - rank(a)[0] || rank(b)[1] - rank(a)[1])[0]
}

/**
 * The number of synced followers that have a vote. Followers that are still joining have none, and are subtracted. The
 * leader reports their number from ZooKeeper 3.6.
 */
function syncedVoters({ syncedFollowers, metrics }: EnsembleServer): number | undefined {
  if (syncedFollowers === undefined) return undefined
  return Math.max(0, syncedFollowers - (metrics.get('synced_non_voting_followers') ?? 0))
}

export function epochOfServer({ zxid }: EnsembleServer): number | undefined {
  return zxid === undefined ? undefined : epochOf(zxid)
}
