/**
 * Computes how many records each broker's out-of-sync replicas lag behind their leaders, whether that lag shrinks,
 * and how long the broker needs to catch up.
 */
import { listHas } from '../../../model/helpers/int-lists.ts'
import { noLeader, type Partitions, type ReplicaEnds } from '../../../model/facts/topology.ts'
import type { FactName, View } from '../../../model/view.ts'

/** The total lag of a broker's out-of-sync replicas. */
export interface ReplicaLag {
  readonly records: number
  /** Seconds until all replicas are in sync, at the recent rate. Absent unless the lag shrinks steadily. */
  readonly seconds?: number | undefined
}

/** Each broker's lag in records at one poll. */
export interface LagSample {
  /** `mono` ms. */
  readonly at: number
  readonly behind: ReadonlyMap<number, number>
}

const sampleWindowMs = 120_000
/**
 * The share by which the lag must shrink in the first few polls to count as progress. Leaders and followers are polled at different moments,
 * so a constant lag can look slightly smaller.
 */
const minProgressShare = 0.01
/** The time over which the trend is judged. Each half of it holds at least two bursts of a throttled follower. */
const trendWindowMs = 60_000
/** A lag has to be watched for this long before it counts as not shrinking: longer than a quota window of 11 s. */
const minTrendMs = 16_000
/**
 * How far the lag must fall for a clear decline. The polls are split into an earlier and a later half. The average lag
 * must fall between the halves by this share of the earlier half's range. A steady decline falls by the whole range.
 */
const minFallShare = 0.7
/** Two polls always lie on a line, so a trend or a rate needs three. */
const minPoints = 3
/** The rate is steady if no poll is further from a straight line than this share of the whole decrease. */
const maxDeviationShare = 0.15

export function nextLags(before: readonly LagSample[], view: View, arrived: FactName): readonly LagSample[] {
  const { replicas, topology } = view
  if (arrived !== 'replicas' || replicas === undefined || topology === undefined) return before
  // Skip a poll that began before a topic was created or deleted. Its partition indexes do not match the topology, and
  // it must not interrupt the samples.
  if (replicas.value.layout !== topology.value.partitions.layout) return before
  const at = replicas.at.mono
  const recent = before.filter((sample) => at - sample.at <= sampleWindowMs)
  return [...recent, { at, behind: recordsBehind(replicas.value, topology.value.partitions) }]
}

export type ReplicaLagTrend = 'shrinking' | 'not_shrinking' | 'unknown'

/** Whether the lag of a broker's out-of-sync replicas shrinks. */
export function lagTrend(id: number, samples: readonly LagSample[]): ReplicaLagTrend {
  const points = pointsOf(id, samples)
  const last = points.at(-1)
  if (last === undefined) return 'unknown'
  const isYoung = spanMs(points) < minTrendMs
  if (last.records === 0) return hasJustCaughtUp(points) ? 'shrinking' : 'unknown'
  const recent = afterFirstRise(within(points, trendWindowMs))
  const minShare = isYoung ? minProgressShare : 0
  if (hasNewLow(recent, minShare) && (fallsClearly(recent) || fallsClearly(afterFirstRise(points)))) return 'shrinking'
  return isYoung ? 'unknown' : 'not_shrinking'
}

interface Point {
  readonly at: number
  readonly records: number
}

/** A broker's lag at the newest polls, back to the last poll at which it had none or did not respond. */
function pointsOf(id: number, samples: readonly LagSample[]): readonly Point[] {
  const first = samples.findLastIndex(({ behind }) => !behind.has(id)) + 1
  return samples.slice(first).map(({ at, behind }) => ({ at, records: behind.get(id) ?? 0 }))
}

function spanMs(points: readonly Point[]): number {
  return (points.at(-1)?.at ?? 0) - (points[0]?.at ?? 0)
}

function within(points: readonly Point[], ms: number): readonly Point[] {
  const newest = points.at(-1)?.at ?? 0
  return points.filter(({ at }) => newest - at <= ms)
}

/**
 * Whether the lag has reached 0 only recently. A replica that has had all records for a while and is still out of sync
 * is waiting for something else, so it does not count as catching up.
 */
function hasJustCaughtUp(points: readonly Point[]): boolean {
  return spanMs(points.slice(points.findIndex(({ records }) => records === 0))) < minTrendMs
}

/** Drops the polls at which the lag still grew, as it does while a broker starts. */
function afterFirstRise(points: readonly Point[]): readonly Point[] {
  const top = points.findIndex(({ records }, i) => records >= (points[i + 1]?.records ?? 0))
  return points.slice(top)
}

/**
 * Splits the lags into an earlier and a later half. Halves are compared rather than single polls, because a throttled
 * follower fetches in bursts.
 */
function halvesOf(points: readonly Point[]): readonly [readonly number[], readonly number[]] {
  const lags = points.map(({ records }) => records)
  const middle = Math.floor(lags.length / 2)
  return [lags.slice(0, middle), lags.slice(middle)]
}

function hasNewLow(points: readonly Point[], minShare: number): boolean {
  const [earlier, later] = halvesOf(points)
  return points.length >= minPoints && Math.min(...later) < Math.min(...earlier) * (1 - minShare)
}

/** Whether the average lag has fallen by more than a constant lag scatters from poll to poll. */
function fallsClearly(points: readonly Point[]): boolean {
  const [earlier, later] = halvesOf(points)
  const mean = (lags: readonly number[]): number => lags.reduce((sum, lag) => sum + lag, 0) / lags.length
  return mean(earlier) - mean(later) > (Math.max(...earlier) - Math.min(...earlier)) * minFallShare
}

/** Estimates the seconds until a broker has caught up, if its lag has fallen at a steady rate since it peaked. */
export function secondsLeft(id: number, records: number, samples: readonly LagSample[]): number | undefined {
  if (records === 0) return 0
  if (lagTrend(id, samples) !== 'shrinking') return undefined
  const all = pointsOf(id, samples)
  const highest = Math.max(...all.map((point) => point.records))
  const points = all.slice(all.findIndex((point) => point.records === highest))
  const [peak, last] = [points[0], points.at(-1)]
  if (peak === undefined || last === undefined || points.length < minPoints) return undefined
  const caughtUp = peak.records - last.records
  const expectedAt = (at: number): number => peak.records - (caughtUp * (at - peak.at)) / spanMs(points)
  const isSteady = points.every(
    (point) => Math.abs(point.records - expectedAt(point.at)) < caughtUp * maxDeviationShare,
  )
  return isSteady ? Math.ceil((records / caughtUp) * (spanMs(points) / 1_000)) : undefined
}

/** Row -> an offset of the partition's leader, or NaN if it was not read. */
export function leaderOffsets(
  { byBroker }: ReplicaEnds,
  { leader }: Partitions,
  column: 'logEndOffset' | 'highWatermark',
): Float64Array {
  const offsets = new Float64Array(byBroker.size === 0 ? 0 : leader.length).fill(Number.NaN)
  for (const [id, { rows, [column]: read }] of byBroker) {
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i] ?? -1
      if (leader[row] === id) offsets[row] = read[i] ?? Number.NaN
    }
  }
  return offsets
}

export function recordsBehind(ends: ReplicaEnds, partitions: Partitions): ReadonlyMap<number, number> {
  const { layout, leader, isr } = partitions
  const lags = new Map<number, number>()
  if (ends.layout !== layout) return lags
  const leaderEnds = leaderOffsets(ends, partitions, 'logEndOffset')
  for (const [id, { rows, logEndOffset: end }] of ends.byBroker) {
    let [outOfSync, lag] = [0, 0]
    rows.forEach((row, i) => {
      if (leader[row] === noLeader || listHas(isr, row, id)) return
      outOfSync++
      lag += Math.max(0, (leaderEnds[row] ?? Number.NaN) - (end[i] ?? Number.NaN))
    })
    if (outOfSync > 0 && !Number.isNaN(lag)) lags.set(id, lag)
  }
  return lags
}
