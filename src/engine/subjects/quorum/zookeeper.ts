/**
 * Decides whether a ZooKeeper ensemble has a quorum, which server leads it, and how many more servers may fail.
 * zookeeper-voters.ts determines the voters, and zookeeper-tally.ts their states.
 */
import { stretchedNoticeMs } from '../../../model/facts/response-times.ts'
import type { Znodes } from '../../../model/facts/znodes.ts'
import { isUnheard, type Ensemble } from '../../../model/facts/zookeeper.ts'
import {
  consistentMargin,
  countElections,
  hasLasted,
  maxElectionMs,
  majorityOf,
  recentElections,
  since,
  unknownQuorum,
  type ElectionCount,
  type QuorumLeadership,
  type QuorumVerdict,
} from './quorum.ts'
import { smallestQuorum } from './weighted-quorum.ts'
import {
  epochOfServer,
  idsIn,
  isEachIdentified,
  ledIds,
  marginOfThose,
  tallyOf,
  type Claim,
  type VoterTally,
  type VoterState,
} from './zookeeper-tally.ts'
import { judgeUncounted } from './zookeeper-uncounted.ts'
import { isServingBrokers, runningUnreachableVoters, type IndependentEvidence } from './zookeeper-unreachable.ts'
import { nextVoters, type Voters } from './zookeeper-voters.ts'

/** The state kept about a ZooKeeper ensemble between polls. Times are `mono` ms. */
export interface ZookeeperMemory {
  readonly voters: Voters
  readonly newest: QuorumLeadership | undefined
  readonly elections: ElectionCount
  /** The time at which the responding servers were first seen with no leader or follower among them. */
  readonly leaderlessSince: number | undefined
  /** The time at which a server was first seen serving clients while the exporter saw no leader with a majority. */
  readonly servedSince: number | undefined
  /** The time at which the last server stopped responding. */
  readonly unheardSince?: number | undefined
  /** The number of servers that wrongly claim to be the leader. */
  readonly falseClaims: number
}

export function nextZookeeper(
  before: ZookeeperMemory | undefined,
  ensemble: Ensemble,
  znodes: Znodes | undefined,
  now: number,
): ZookeeperMemory {
  const voters = nextVoters(before?.voters, ensemble, znodes)
  const tally = tallyOf(voters, ensemble, before?.newest, now)
  const { leader, claims, isServing } = tally
  const servedSince = since(isServing && !isLed(tally), before?.servedSince, now)
  const nonServing = hasLasted(servedSince, stretchedFor(ensemble, servedMs), now) ? nonServingLeader(tally) : undefined
  const following = nonServing === undefined ? undefined : { leader: nonServing, epoch: undefined, at: now }
  const leadership =
    leader === undefined || tally.tooFewFollow
      ? following
      : { leader: leader.address, epoch: epochOfServer(leader.server), at: now }
  return {
    voters,
    newest: leadership ?? before?.newest,
    elections: countElections(before?.elections, before?.newest, leadership, now),
    leaderlessSince: since(isLeaderless(tally), before?.leaderlessSince, now),
    servedSince,
    unheardSince: since(isUnheard(ensemble), before?.unheardSince, now),
    falseClaims: claims - Number(leader !== undefined),
  }
}

/** Judges a ZooKeeper ensemble. `ensemble` is undefined if the last responses are stale. */
export function judgeZookeeper(
  memory: ZookeeperMemory,
  ensemble: Ensemble | undefined,
  now: number,
  independentEvidence: IndependentEvidence = {},
): QuorumVerdict {
  const { voters, elections } = memory
  const configured = {
    configuredVoters: voters.count,
    majority: votersNeeded(voters),
    recentElections: recentElections(elections, now),
    ...(voters.weighted && { weighted: { voters: voters.weighted, serving: undefined } }),
  }
  if (ensemble === undefined) return { ...unknownQuorum, ...configured }
  const { strays } = voters.standalone
  const isBrokerWaiting = hasLasted(independentEvidence.configs?.unansweredSince, brokerWaitMs, now)
  const tally = tallyOf(voters, ensemble, memory.newest, now, isBrokerWaiting)
  const isProvenByBroker = isServingBrokers(independentEvidence, memory.unheardSince, now)
  const mustBeLed = voters.count !== undefined && hasLasted(memory.servedSince, stretchedFor(ensemble, servedMs), now)
  const runningUnreachable = isProvenByBroker
    ? ensemble.addresses
    : runningUnreachableVoters(tally, ensemble, independentEvidence.cutHosts, mustBeLed)
  const available = isProvenByBroker || isAvailable(tally, memory, ensemble, now)
  const leader = available === false || tally.tooFewFollow ? undefined : tally.leader
  const nonServing = available === true && leader === undefined ? nonServingLeader(tally) : undefined
  const name = (address: string): string => String(voters.ids.get(address) ?? address)
  const leaderAddress = leader?.address ?? nonServing
  const margin =
    voters.count === undefined ? undefined : consistentMargin(available, failureMargin(tally, available, nonServing))
  return {
    ...configured,
    servingVoters: voters.count === undefined ? undefined : servingVoters(tally, available, nonServing),
    isCountedByProbes: leader?.server.syncedFollowers === undefined,
    available,
    failureMargin: margin,
    ...(available === true &&
      margin === undefined &&
      !isProvenByBroker && { uncounted: judgeUncounted(tally, voters.count, ensemble) }),
    leaderId: leaderIdOf(leaderAddress, voters, tally, available),
    leader: leaderAddress === undefined ? undefined : name(leaderAddress),
    epoch: leader && epochOfServer(leader.server),
    lag: leader === undefined ? new Map() : lags(leader, ensemble, name),
    absent: available === true ? absent(tally, name) : [],
    ...(runningUnreachable.length > 0 && { runningUnreachable }),
    ...(strays.length > 0 && { strays }),
    ...(isProvenByBroker && { isProvenByBroker }),
    ...(tally.weighted && {
      weighted: { voters: tally.weighted.voters, serving: servingIds(tally, nonServing) },
    }),
  }
}

/** The leader's id. Returns -1 if there is certainly no leader, and undefined if the leader or its id is unknown. */
function leaderIdOf(
  address: string | undefined,
  voters: Voters,
  tally: VoterTally,
  available: boolean | undefined,
): number | undefined {
  if (address !== undefined) return voters.ids.get(address)
  return voters.count === undefined || mayBeLed(tally, available) ? undefined : -1
}

function votersNeeded({ count, weighted }: Voters): number | undefined {
  if (weighted !== undefined) return smallestQuorum(weighted)
  return count === undefined ? undefined : majorityOf(count)
}

/** With weighted groups: the ids of the serving voters, if they are known. */
function servingIds(tally: VoterTally, nonServing: string | undefined): ReadonlySet<number> | undefined {
  const { weighted, led } = tally
  if (weighted === undefined) return undefined
  if (nonServing === undefined) return led !== undefined && isLed(tally) ? ledIds(weighted, led) : undefined
  return isEachIdentified(tally) ? idsIn(weighted, (state) => state === 'follows' || state === 'idle') : undefined
}

/**
 * If a server keeps serving for this long, the ensemble has a quorum. A server without a quorum stops serving within
 * `syncLimit` ticks, which is 4 to 15 s.
 */
const servedMs = 15_000

/**
 * A ZooKeeper outage is confirmed once a broker has been waiting for ZooKeeper this long. A slow ensemble or an
 * election causes shorter waits. The wait is counted only after a request has gone unanswered for 10 s.
 */
const brokerWaitMs = 20_000

/**
 * Whether the ensemble has a quorum. The exporter's failed polls alone do not prove a loss, and a server that still
 * serves is better evidence. That is because a leader notices a killed follower immediately, and a cut-off follower
 * after `syncLimit` ticks.
 *
 * The quorum is reported as lost only if one of these holds:
 * - The missing servers have responded before.
 * - A broker is waiting for the missing servers too.
 * - The servers themselves report that they are not serving.
 */
function isAvailable(tally: VoterTally, memory: ZookeeperMemory, ensemble: Ensemble, now: number): boolean | undefined {
  const { isServing, tooFewFollow } = tally
  const { voters, leaderlessSince, servedSince } = memory
  if (isLed(tally) || hasLasted(servedSince, stretchedFor(ensemble, servedMs), now)) return true
  if (voters.count === undefined) return isServing || undefined
  // If two servers are configured and the ensemble has not reported its size, assume that there is a third server,
  // because ensembles of two are not used in practice.
  const isPair = !voters.isReported && voters.count === 2
  // While some server is serving, do not treat unreachable servers as gone, because they may be part of its quorum.
  const isGone = (state: VoterState): boolean => state === 'dead' || (state === 'silent' && !isServing)
  if (!isPair && marginOfThose(tally, (state) => !isGone(state)) < 0) return false
  // With weighted groups, the quorum is lost if all servers are gone, even if it is unknown which has which weight.
  if (tally.weighted !== undefined && tally.voters.every(({ state }) => isGone(state))) return false
  if (hasLasted(leaderlessSince, stretchedFor(ensemble, maxElectionMs), now)) return false
  // A server can serve only as part of a majority. So if a server is serving, assume that the voters missing from
  // `--zookeeper.server` make up the rest of that majority.
  const hasUnlistedVoter = tally.voters.some(({ address }) => address === undefined)
  return isServing && !tooFewFollow && hasUnlistedVoter ? true : undefined
}

/**
 * Lengthens a wait according to the slowest server's response time. A slow server reports late that it has begun or
 * stopped serving, so a state must last longer before it counts.
 */
function stretchedFor({ servers }: Ensemble, usualMs: number): number {
  return stretchedNoticeMs(usualMs, Math.max(0, ...[...servers.values()].map(({ slowMs = 0 }) => slowMs)))
}

function isLed({ ledMargin }: VoterTally): boolean {
  return ledMargin !== undefined && ledMargin >= 0
}

const responds = (state: VoterState): boolean => state === 'idle' || state === 'leads'

/**
 * Whether servers respond but have no working leader, which is normal during an election. A leader without a majority
 * is not a working leader. Such a leader was paused or has lost its followers, and notices that within a tick.
 */
function isLeaderless(tally: VoterTally): boolean {
  if (tally.isServing || !tally.voters.some(({ state }) => responds(state))) return false
  return !hasVoterIn(tally, 'unknown') || marginOfThose(tally, (state) => !responds(state)) < 0
}

function hasVoterIn({ voters }: VoterTally, ...states: readonly VoterState[]): boolean {
  return voters.some(({ state }) => states.includes(state))
}

/**
 * Finds a leader that runs with `leaderServes=no` and so does not report that it leads. If there are followers and
 * exactly one other voter responds, that voter must be the leader.
 */
function nonServingLeader(tally: VoterTally): string | undefined {
  const { voters, leader } = tally
  const [nonServing, ...others] = voters.filter(({ state }) => state === 'idle')
  const isSure = leader === undefined && others.length === 0 && !hasVoterIn(tally, 'unknown', 'mute', 'silent')
  return isSure && hasVoterIn(tally, 'follows') ? nonServing?.address : undefined
}

function servingVoters(
  tally: VoterTally,
  available: boolean | undefined,
  nonServing: string | undefined,
): number | undefined {
  const { voters, leader, led, tooFewFollow } = tally
  const followers = voters.filter(({ state }) => state === 'follows').length
  if (nonServing !== undefined) return 1 + followers
  if (leader?.server.syncedFollowers !== undefined || tooFewFollow) return led
  const isUnknown = hasVoterIn(tally, 'unknown') || (available !== false && hasVoterIn(tally, 'mute'))
  return isUnknown || (leader === undefined && available === true)
    ? undefined
    : Number(leader !== undefined) + followers
}

/** If no leader has a majority, the margin counts the voters that respond, because those can elect a leader. */
function failureMargin(
  tally: VoterTally,
  available: boolean | undefined,
  nonServing: string | undefined,
): number | undefined {
  // If some server cannot be queried, it is unknown whether that server follows. So report a margin only if the leader
  // reports its number of followers.
  const isCounted = tally.leader?.server.syncedFollowers !== undefined || !hasVoterIn(tally, 'unknown', 'mute')
  if (isLed(tally)) return isCounted ? tally.ledMargin : undefined
  if (available === true && nonServing === undefined) return undefined
  if (hasVoterIn(tally, 'unknown') || (available !== false && hasVoterIn(tally, 'mute'))) return undefined
  // With weighted groups, the margin is unknown unless each server's weight and the leader's followers are known.
  if (!isEachIdentified(tally) || (tally.led !== undefined && tally.ledMargin === undefined)) return undefined
  return marginOfThose(tally, (state) => responds(state) || state === 'follows')
}

/** The voters that are known not to be serving. */
function absent({ voters, leader }: VoterTally, name: (address: string) => string): readonly string[] {
  const away = voters.filter(({ state }) => state === 'dead' || state === 'silent' || state === 'idle')
  return leader === undefined
    ? []
    : away.flatMap(({ address }) => (address === undefined ? [] : [name(address)])).sort()
}

/** Whether a voter whose state is unknown could be the leader. */
function mayBeLed(tally: VoterTally, available: boolean | undefined): boolean {
  if (available === false) return false
  return tally.isServing || marginOfThose(tally, (state) => !responds(state)) >= 0
}

/** The low 32 bits of a zxid count the transactions within its epoch. */
const counterMask = 0xffff_ffffn

/**
 * How many transactions each member is behind the leader. Members that are not serving are omitted, because their zxid
 * belongs to an older epoch. Slow members are omitted too, because their zxid was not read at the same time as the
 * leader's.
 */
function lags(leader: Claim, { servers }: Ensemble, name: (address: string) => string): ReadonlyMap<string, number> {
  const newest = leader.server.zxid
  const lag = new Map<string, number>()
  if (newest === undefined || leader.server.slowMs !== undefined) return lag
  for (const [address, server] of servers) {
    const { zxid, state } = server
    const takesPart = address === leader.address || state === 'follower' || state === 'observer'
    if (server.slowMs !== undefined) continue
    if (!takesPart || zxid === undefined || epochOfServer(server) !== epochOfServer(leader.server)) continue
    // Report a negative lag as 0. A follower can appear to be ahead if it was polled after the leader.
    lag.set(name(address), Math.max(0, Number((newest & counterMask) - (zxid & counterMask))))
  }
  return lag
}
