/**
 * Follows the log end offset of each follower from poll to poll, and decides which replicas are stuck. The result is
 * summed up by link (one follower that fetches from one leader), because Kafka runs its replica fetchers per link.
 */
import { longestProbeMs, type SlowBrokerTimes } from '../../../model/facts/broker-response-times.ts'
import { stretchedWaitMs } from '../../../model/facts/response-times.ts'
import { listHas, listLength } from '../../../model/helpers/int-lists.ts'
import {
  mapRows,
  type BrokerEnds,
  type Layout,
  type Partitions,
  type ReplicaEnds,
} from '../../../model/facts/topology.ts'
import { leaderOffsets } from './replica-lag.ts'

/**
 * How long an in-sync replica may make no progress before it counts as stuck. An in-sync follower fetches twice a
 * second, so this is ten missed fetches, and longer than a usual GC pause.
 */
const stuckInSyncMs = 5_000
/**
 * How long an out-of-sync replica may make no progress before it counts as stuck. This is longer than a quota window
 * (11 s), and than the 15 s that the exporter needs to notice a new throttle.
 */
const stuckOutOfSyncMs = 20_000
/**
 * How long a follower that has all records may stay out of the ISR before that counts as a fault. It should rejoin with
 * its next fetch, but Metadata may take a minute to show that.
 */
const notRejoiningMs = 70_000

/** Bounds the stuck replicas that a link names. The others are only counted. */
const maxNamedPerLink = 100

/** The progress of all followers. All times in this file are the `mono` ms at which a poll began. */
export interface ReplicaProgress {
  readonly layout: Layout
  readonly followers: ReadonlyMap<number, FollowerTrack>
  readonly links: readonly LinkProgress[]
}

/** The last reading of one broker's replicas. The columns are parallel to `rows`, which ascend. */
interface FollowerTrack {
  readonly at: number
  readonly rows: Int32Array
  readonly logEndOffset: Float64Array
  readonly leader: Int32Array
  readonly leaderEnd: Float64Array
  readonly isInSync: Uint8Array
  readonly isStuck: Uint8Array
  /**
   * The time at which the replica stopped making progress although it should make some (see `mustMove`). NaN if no
   * progress is expected.
   */
  readonly waitingSince: Float64Array
  /**
   * The time at which an out-of-sync replica began to keep up, which means that it has every record that its leader had
   * one poll earlier. NaN if it does not keep up.
   */
  readonly keepsUpSince: Float64Array
  /**
   * The time at which the replica began to have records that the leader does not commit (see `nextUncommittedSince`),
   * or NaN.
   */
  readonly uncommittedSince: Float64Array
}

export interface LinkProgress {
  readonly follower: number
  readonly leader: number
  /** The follower has copied records from the leader at some moment after this time. -Infinity: never seen. */
  readonly copiedAfter: number
  /** Like `copiedAfter`, but only for replicas that are out of sync. */
  readonly caughtUpAfter: number
  readonly stuckCount: number
  /** The first `maxNamedPerLink` stuck replicas. */
  readonly stuck: readonly { readonly row: number; readonly isInSync: boolean; readonly since: number }[]
  /** Set if a replica is stuck and nothing has crossed the link since that replica began to wait. */
  readonly failingSince: number | undefined
  /** The replicas that copy every record, and that the leader still does not add to the ISR. */
  readonly notAdmitted: { readonly partitions: number; readonly since: number } | undefined
}

export interface ProgressInputs {
  readonly ends: ReplicaEnds
  readonly at: number
  /** Has the same layout as `ends`. */
  readonly partitions: Partitions
  /** Whether the broker is registered, and its process has not exited. */
  readonly isMember: (broker: number) => boolean
  /** Whether a replica has a known reason to make no progress, such as a throttle. */
  readonly isExempt: (row: number, follower: number, isInSync: boolean) => boolean
  /** Whether a controller can accept ISR changes. */
  readonly canChangeIsr: boolean
  readonly slow: SlowBrokerTimes
}

export function nextReplicaProgress(before: ReplicaProgress | undefined, inputs: ProgressInputs): ReplicaProgress {
  const { ends, partitions, isMember } = inputs
  const { layout } = ends
  if (ends.byBroker.size === 0 && before?.layout === layout && before.followers.size === 0) return before
  const tracks = tracksIn(layout, before)
  const links = new LinkTally(before?.links ?? [])
  // Keep the last reading of a broker that did not respond, so that a timeout does not restart every wait.
  const followers = new Map([...tracks].filter(([id]) => isMember(id) && ends.byBroker.size > 0))
  const leaders = {
    logEndOffset: leaderOffsets(ends, partitions, 'logEndOffset'),
    highWatermark: leaderOffsets(ends, partitions, 'highWatermark'),
  }
  for (const [id, read] of ends.byBroker) {
    if (isMember(id) && hasOffsets(read))
      followers.set(id, followReplicas(id, read, tracks.get(id), leaders, links, inputs))
  }
  return { layout, followers, links: followers.size === 0 ? [] : links.finish(isMember) }
}

export function hasOffsets({ logEndOffset }: BrokerEnds): boolean {
  return logEndOffset.some((offset) => !Number.isNaN(offset))
}

/** One replica at one poll. */
interface Reading {
  readonly row: number
  readonly follower: number
  readonly leader: number
  readonly end: number
  /** NaN if the leader did not report it. */
  readonly leaderEnd: number
  readonly isInSync: boolean
  /** The replica has records above the leader's high watermark. */
  readonly isUncommitted: boolean
  readonly isOnlyFollower: boolean
}

/** What the last poll knew about the same replica under the same leader. */
interface Earlier {
  readonly end: number
  readonly leaderEnd: number
  readonly isInSync: boolean
  readonly isStuck: boolean
  readonly waitingSince: number
  readonly keepsUpSince: number
  readonly uncommittedSince: number
}

/** Compares one broker's replicas with their last reading, and adds the outcome to `links`. */
function followReplicas(
  follower: number,
  { rows, logEndOffset }: BrokerEnds,
  last: FollowerTrack | undefined,
  leaders: Pick<BrokerEnds, 'logEndOffset' | 'highWatermark'>,
  links: LinkTally,
  inputs: ProgressInputs,
): FollowerTrack {
  const { at, partitions, isMember, slow } = inputs
  const track = emptyTrack(at, rows, logEndOffset)
  const rowsBefore = last?.rows ?? new Int32Array()
  let cursor = 0
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i] ?? -1
    const leader = partitions.leader[row] ?? -1
    const end = valueAt(logEndOffset, i)
    if (leader === follower || Number.isNaN(end) || !isMember(leader)) continue
    const isInSync = listHas(partitions.isr, row, follower)
    const leaderEnd = valueAt(leaders.logEndOffset, row)
    const isUncommitted = valueAt(leaders.highWatermark, row) < Math.min(end, leaderEnd)
    while (cursor < rowsBefore.length && (rowsBefore[cursor] ?? row) < row) cursor++
    const index = rowsBefore[cursor] === row ? cursor : -1
    const link = links.of(follower, leader)
    if (index >= 0 && last?.leader[index] === leader && end > valueAt(last.logEndOffset, index)) {
      link.copiedAfter = Math.max(link.copiedAfter, last.at)
      if (!isInSync) link.caughtUpAfter = Math.max(link.caughtUpAfter, last.at)
    }
    track.leader[i] = leader
    track.leaderEnd[i] = leaderEnd
    track.isInSync[i] = Number(isInSync)
    // Skip healthy replicas early, because the rules below are too slow for 200,000 replicas.
    if (isInSync && end >= leaderEnd && !isUncommitted) continue

    const isOnlyFollower = listLength(partitions.replicas, row) === 2
    const reading = { row, follower, leader, end, leaderEnd, isInSync, isUncommitted, isOnlyFollower }
    const earlier = earlierAt(last, index, leader)
    // A fetch that waits in the queue of a slow broker is not overdue yet.
    const dueAt = slow.size === 0 ? at : at - stretchedWaitMs(0, longestProbeMs(slow, [follower, leader]))
    const droppedSince = droppedAfterStallSince(reading, earlier, dueAt)
    const waitingSince = droppedSince ?? nextWaitingSince(reading, earlier, inputs)
    const keepsUpSince = nextKeepsUpSince(reading, earlier, inputs)
    const isStuck = droppedSince !== undefined || hasWaitedTooLong(reading, earlier, waitingSince, link, dueAt)
    if (isStuck) {
      link.waits.push(waitingSince)
      if (link.stuck.length < maxNamedPerLink) link.stuck.push({ row, isInSync, since: waitingSince })
    } else if (at - keepsUpSince >= notRejoiningMs) link.keepingUp.push(keepsUpSince)
    track.isStuck[i] = Number(isStuck)
    track.waitingSince[i] = waitingSince
    track.keepsUpSince[i] = keepsUpSince
    track.uncommittedSince[i] = nextUncommittedSince(reading, earlier, at)
  }
  return track
}

function emptyTrack(at: number, rows: Int32Array, logEndOffset: Float64Array): FollowerTrack {
  const { length } = rows
  return {
    at,
    rows,
    logEndOffset,
    leader: new Int32Array(length).fill(-1),
    leaderEnd: new Float64Array(length),
    isInSync: new Uint8Array(length),
    isStuck: new Uint8Array(length),
    waitingSince: new Float64Array(length).fill(Number.NaN),
    keepsUpSince: new Float64Array(length).fill(Number.NaN),
    uncommittedSince: new Float64Array(length).fill(Number.NaN),
  }
}

function valueAt(column: Float64Array, index: number): number {
  return column[index] ?? Number.NaN
}

function earlierAt(track: FollowerTrack | undefined, index: number, leader: number): Earlier | undefined {
  if (index < 0 || track?.leader[index] !== leader) return undefined
  return {
    end: valueAt(track.logEndOffset, index),
    leaderEnd: valueAt(track.leaderEnd, index),
    isInSync: track.isInSync[index] === 1,
    isStuck: track.isStuck[index] === 1,
    waitingSince: valueAt(track.waitingSince, index),
    keepsUpSince: valueAt(track.keepsUpSince, index),
    uncommittedSince: valueAt(track.uncommittedSince, index),
  }
}

/**
 * The time at which an in-sync replica began to have records that its leader does not commit, or NaN.
 *
 * This catches a follower that receives the last records and then stops fetching, and so never acknowledges them. The
 * producers wait and append nothing, so all followers have equal offsets, and only the leader knows which of them has
 * stopped.
 */
function nextUncommittedSince(reading: Reading, earlier: Earlier | undefined, now: number): number {
  if (!reading.isInSync) return Number.NaN
  const since = earlier?.end === reading.end ? earlier.uncommittedSince : Number.NaN
  if (Number.isNaN(since)) return reading.isUncommitted ? now : Number.NaN
  // Keep the time even if the leader has moved on. It may already have removed this replica from the ISR, which
  // Metadata shows late.
  return reading.isUncommitted || reading.leaderEnd !== reading.end ? since : Number.NaN
}

/**
 * If the replica has just left the ISR after its records stayed uncommitted, returns when that wait began. By removing
 * the follower, the leader reveals that this follower held up the commit.
 */
function droppedAfterStallSince(reading: Reading, earlier: Earlier | undefined, now: number): number | undefined {
  if (reading.isInSync || earlier?.end !== reading.end || earlier.isStuck) return undefined
  return now - earlier.uncommittedSince >= stuckInSyncMs ? earlier.uncommittedSince : undefined
}

function nextWaitingSince(reading: Reading, earlier: Earlier | undefined, inputs: ProgressInputs): number {
  const hasRejoined = reading.isInSync && earlier?.isInSync === false
  const hasStoodStill = earlier?.end === reading.end && !hasRejoined
  const since = hasStoodStill ? earlier.waitingSince : Number.NaN
  // While the leader's offset is unknown, an existing wait continues, but no new wait begins.
  if (Number.isNaN(reading.leaderEnd)) return since
  if (!mustMove(reading, hasStoodStill && earlier.isStuck, inputs)) return Number.NaN
  // Records that arrive while a replica waits to rejoin start a new wait, because it has had no time to fetch them.
  const hasNewRecords = hasStoodStill && !earlier.isStuck && earlier.leaderEnd <= earlier.end && isBehind(reading)
  return Number.isNaN(since) || hasNewRecords ? inputs.at : since
}

function isBehind({ end, leaderEnd }: Reading): boolean {
  return end < leaderEnd
}

/** Whether a healthy replica would now copy records or rejoin the ISR. */
function mustMove(reading: Reading, wasStuck: boolean, { isExempt, canChangeIsr }: ProgressInputs): boolean {
  if (reading.isInSync && isExempt(reading.row, reading.follower, true)) return false
  if (reading.isInSync) return isBehind(reading) || (reading.isUncommitted && reading.isOnlyFollower)
  // A stuck replica stays stuck when it leaves the ISR, although a throttle applies to it from then on.
  return (isBehind(reading) || canChangeIsr) && (wasStuck || !isExempt(reading.row, reading.follower, false))
}

function nextKeepsUpSince(reading: Reading, earlier: Earlier | undefined, inputs: ProgressInputs): number {
  const { end, leaderEnd, isInSync, row, follower } = reading
  if (isInSync || !inputs.canChangeIsr || inputs.isExempt(row, follower, false)) return Number.NaN
  const hasKeptUp = earlier !== undefined && !Number.isNaN(earlier.keepsUpSince) && end >= earlier.leaderEnd
  if (hasKeptUp) return earlier.keepsUpSince
  return end >= leaderEnd ? inputs.at : Number.NaN
}

function hasWaitedTooLong(
  reading: Reading,
  earlier: Earlier | undefined,
  since: number,
  link: LinkDraft,
  now: number,
): boolean {
  if (Number.isNaN(since)) return false
  if (earlier?.isStuck === true && earlier.waitingSince === since) return true
  if (Number.isNaN(reading.leaderEnd)) return false
  if (reading.isInSync) return now - since >= stuckInSyncMs
  if (!isBehind(reading)) return now - since >= notRejoiningMs
  // An out-of-sync replica is not stuck while another one on its link makes progress. A fetch response has a size
  // limit, so the replicas of a follower that catches up are served one after another.
  return now - Math.max(since, link.caughtUpAfter) >= stuckOutOfSyncMs
}

/** Renumbers the rows of the last readings after topics were created or deleted. A deleted partition becomes -1. */
function tracksIn(layout: Layout, before: ReplicaProgress | undefined): ReadonlyMap<number, FollowerTrack> {
  if (before === undefined) return new Map()
  if (before.layout === layout || before.followers.size === 0) return before.followers
  const rowsNow = mapRows(layout, before.layout)
  return new Map(
    [...before.followers].map(([id, track]) => [id, { ...track, rows: track.rows.map((row) => rowsNow[row] ?? -1) }]),
  )
}

interface LinkDraft {
  readonly follower: number
  readonly leader: number
  copiedAfter: number
  caughtUpAfter: number
  readonly stuck: LinkProgress['stuck'][number][]
  /** When each stuck replica began to wait. */
  readonly waits: number[]
  /** When each replica that is not admitted to the ISR began to keep up. */
  readonly keepingUp: number[]
}

/** Sums up one poll by link. The times at which earlier polls saw records cross a link are kept. */
class LinkTally {
  readonly #byFollower = new Map<number, Map<number, LinkDraft>>()

  constructor(before: readonly LinkProgress[]) {
    for (const { follower, leader, copiedAfter, caughtUpAfter } of before) {
      Object.assign(this.of(follower, leader), { copiedAfter, caughtUpAfter })
    }
  }

  finish(isMember: (broker: number) => boolean): readonly LinkProgress[] {
    const drafts = [...this.#byFollower.values()].flatMap((byLeader) => [...byLeader.values()])
    return drafts
      .filter(({ follower, leader }) => isMember(follower) && isMember(leader))
      .map(({ follower, leader, copiedAfter, caughtUpAfter, stuck, waits, keepingUp }) => {
        const waitsSinceLastCopy = waits.filter((since) => since > copiedAfter)
        const failingSince = waitsSinceLastCopy.length === 0 ? undefined : earliest(waitsSinceLastCopy)
        const notAdmitted =
          keepingUp.length === 0 ? undefined : { partitions: keepingUp.length, since: earliest(keepingUp) }
        return {
          follower,
          leader,
          copiedAfter,
          caughtUpAfter,
          stuckCount: waits.length,
          stuck,
          failingSince,
          notAdmitted,
        }
      })
  }

  of(follower: number, leader: number): LinkDraft {
    const byLeader = this.#byFollower.getOrInsertComputed(follower, () => new Map())
    return byLeader.getOrInsertComputed(leader, () => ({
      follower,
      leader,
      copiedAfter: -Infinity,
      caughtUpAfter: -Infinity,
      stuck: [],
      waits: [],
      keepingUp: [],
    }))
  }
}

/** The minimum of a list that can be too long for `Math.min(...times)`. */
function earliest(times: readonly number[]): number {
  return times.reduce((a, b) => Math.min(a, b))
}
