/** The verdict type and the rules that ZooKeeper and KRaft quorums share: majorities, epochs and election counts. */
import type { NewDisk } from './new-disks.ts'
import type { WeightedVoter } from './weighted-quorum.ts'

export type QuorumKind = 'zookeeper' | 'kraft'

/** The state of a ZooKeeper or KRaft quorum. In every field, undefined means unknown. */
export interface QuorumVerdict {
  readonly configuredVoters?: number | undefined
  /** floor(configuredVoters / 2) + 1. With weighted groups, this is the size of the smallest quorum. */
  readonly majority?: number | undefined
  /**
   * The number of serving voters. In ZooKeeper these are the leader and its synced followers. In KRaft they are the
   * leader and the voters that fetch and are caught up.
   */
  readonly servingVoters?: number | undefined
  /**
   * The leader does not report which voters are alive, so a voter that the exporter cannot reach may be serving too.
   */
  readonly isCountedByProbes?: boolean
  /** Whether the quorum works. undefined unless there is proof either way. */
  readonly available?: boolean | undefined
  /** How many more voters may fail. For a lost quorum it is negative: the number of voters that have to come back. */
  readonly failureMargin?: number | undefined
  /** Set if ZooKeeper has a quorum, but `failureMargin` is unknown. */
  readonly uncounted?: Uncounted
  /** -1: there is no leader. */
  readonly leaderId?: number | undefined
  /** The leader's id, or its `host:port` if it is a ZooKeeper server whose id is unknown. */
  readonly leader?: string | undefined
  readonly epoch?: number | undefined
  /** The new leaderships that were observed within the last five minutes. */
  readonly recentElections: number
  /**
   * Member -> log entries or transactions behind the leader. The key is the member's id, or `host:port` if a ZooKeeper
   * server's id is unknown.
   */
  readonly lag: ReadonlyMap<string, number>
  /**
   * The voters that are not serving while the quorum works. Each is given by id, or by `host:port` if its id is
   * unknown.
   */
  readonly absent: readonly string[]
  /**
   * ZooKeeper: the servers (`host:port`) that do not respond to the exporter, although other servers show that they
   * run.
   */
  readonly runningUnreachable?: readonly string[]
  /** ZooKeeper: the servers (`host:port`) that run standalone beside others. */
  readonly strays?: readonly string[]
  /** ZooKeeper: no server responds to the exporter, but a broker still reads from the ensemble. */
  readonly isProvenByBroker?: boolean
  /** KRaft: voters that run and fetch, but lag behind the leader. They are also listed in `absent`. */
  readonly lagging?: readonly string[]
  /** KRaft: controllers that run with a new disk, and do not vote until an operator adds them again. */
  readonly newDisks?: readonly NewDisk[]
  /**
   * Only for KRaft before Kafka 3.3. True if the exporter cannot probe every voter, so that `servingVoters` may include
   * dead voters.
   */
  readonly isUnconfirmed?: boolean
  /**
   * Only for KRaft before Kafka 3.3. True if DescribeQuorum shows a majority of voters, but nothing proves that these
   * voters are alive. `available` is then undefined.
   */
  readonly isPresumedAvailable?: boolean
  /** Set if ZooKeeper has weighted groups. Then it matters which voters serve, and not only how many. */
  readonly weighted?: WeightedQuorum
  /**
   * Set if `--kafka.controller` is outdated. `from` lists the configured addresses that no voter has any more, and `to`
   * lists the current addresses.
   */
  readonly moved?: { readonly from: readonly string[]; readonly to: readonly string[] }
}

export interface Uncounted {
  /** The listed voters (`host:port`) that are known not to serve. */
  readonly missing: readonly string[]
  /** A listed voter has failed, and the others are not known to tolerate another failure. */
  readonly mayLackMargin: boolean | undefined
}

export interface WeightedQuorum {
  readonly voters: readonly WeightedVoter[]
  /** The ids of the serving voters, or undefined if they are unknown. */
  readonly serving: ReadonlySet<number> | undefined
}

/** The verdict on each quorum that is watched. */
export type QuorumVerdicts = ReadonlyMap<QuorumKind, QuorumVerdict>

export const unknownQuorum: QuorumVerdict = { recentElections: 0, lag: new Map(), absent: [] }

/**
 * The longest ordinary election, for both ZooKeeper and KRaft. If a majority responds but has no leader for longer than
 * this, the quorum is lost. The alert fires after a further delay: `quorum_lost` in faults/kinds.ts.
 */
export const maxElectionMs = 5_000

/** Whether a quorum has one or two voters, so that it tolerates no failure. False if its size is unknown. */
export function isSmallQuorum({ configuredVoters }: QuorumVerdict): boolean {
  return configuredVoters !== undefined && configuredVoters < 3
}

export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1
}

/**
 * Like `available`, but also true if the quorum is only presumed to be available. Use it to resolve an alert or to
 * choose advice. Do not use it to report that the quorum is healthy.
 */
export function seemsAvailable(verdict: QuorumVerdict | undefined): boolean | undefined {
  return verdict?.isPresumedAvailable === true ? true : verdict?.available
}

/**
 * Makes a margin consistent with `available`. A lost quorum always gets a negative margin. A positive margin is
 * reported only if the quorum is available.
 */
export function consistentMargin(available: boolean | undefined, margin: number | undefined): number | undefined {
  if (margin === undefined) return undefined
  if (available === false) return Math.min(-1, margin)
  if (available === undefined) return margin === 0 ? 0 : undefined
  return margin < 0 ? undefined : margin
}

/** A leader and its epoch. */
export interface QuorumLeadership {
  readonly leader: string
  readonly epoch: number | undefined
  /** `mono` ms at which this leader was last seen. */
  readonly at: number
}

/**
 * How long a leader with an older epoch is ignored. A leader that was paused claims its old epoch only briefly, so an
 * epoch that stays lower for this long means that the quorum was rebuilt.
 */
const outdatedForMs = 60_000

export function isOlderEpoch(epoch: number | undefined, newest: QuorumLeadership | undefined, now: number): boolean {
  if (epoch === undefined || newest?.epoch === undefined) return false
  return epoch < newest.epoch && now - newest.at < outdatedForMs
}

/** The elections since the exporter started. */
export interface ElectionCount {
  /** The number of elections. It is counted from the epochs, so it includes elections that had no winner. */
  readonly total: number
  /**
   * When (`mono` ms) each new leadership of the last five minutes was seen. This does not count epochs, because they
   * say nothing about stability: a voter that is cut off keeps raising its own epoch, and its return causes one
   * election that skips dozens.
   */
  readonly recent: readonly { readonly at: number }[]
}

/** How long an election counts as recent. */
export const electionWindowMs = 300_000

/** Adds the elections since the last poll. `leadership` is undefined while there is no leader. */
export function countElections(
  { total, recent }: ElectionCount = { total: 0, recent: [] },
  before: QuorumLeadership | undefined,
  leadership: QuorumLeadership | undefined,
  now: number,
): ElectionCount {
  const count = leadership === undefined || before === undefined ? 0 : electionsBetween(before, leadership)
  const kept = recent.some(({ at }) => now - at >= electionWindowMs)
    ? recent.filter(({ at }) => now - at < electionWindowMs)
    : recent
  return { total: total + count, recent: count === 0 ? kept : [...kept, { at: now }] }
}

export function recentElections({ recent }: ElectionCount, now: number): number {
  return recent.filter(({ at }) => now - at < electionWindowMs).length
}

/**
 * Counts the elections between two polls as the difference in epochs, because each election starts a new epoch. A lower
 * epoch means that the quorum was rebuilt, and is counted as one election.
 */
function electionsBetween(before: QuorumLeadership, after: QuorumLeadership): number {
  if (before.epoch === undefined || after.epoch === undefined) return Number(before.leader !== after.leader)
  return after.epoch >= before.epoch ? after.epoch - before.epoch : 1
}

/** The time (`mono` ms) at which a condition became true, or undefined if it is false. Use it with `hasLasted`. */
export function since(holds: boolean, before: number | undefined, now: number): number | undefined {
  return holds ? (before ?? now) : undefined
}

export function hasLasted(since: number | undefined, ms: number, now: number): boolean {
  return since !== undefined && now - since >= ms
}

/** The fields that are compared to detect a change of the quorum. Lag is left out, because it changes constantly. */
const comparedFields = [
  'available',
  'servingVoters',
  'failureMargin',
  'configuredVoters',
  'leader',
  'leaderId',
  'epoch',
] as const

export function sameQuorum(a: QuorumVerdict | undefined, b: QuorumVerdict | undefined): boolean {
  return comparedFields.every((field) => a?.[field] === b?.[field])
}
