/**
 * Finds the broker that is much slower than its peers, from the latency of the canary's requests.
 *
 * Any request costs one round trip to the leader. A write costs the same round trip, plus the time in which the cluster
 * appends and replicates the record. The difference, the commit time, is therefore free of the exporter's own link.
 */
import type { CanaryAttempt } from '../../../model/facts/canary.ts'
import { clockStepMs, type Instant } from '../../../model/time/instant.ts'
import type { CanaryPartition } from './causes.ts'

export interface LatencySample {
  readonly partition: number
  readonly roundTripMs: number
  readonly commitMs: number
}

/**
 * A leader's latency is the upper quartile of this many writes. That ignores up to three pauses of the garbage
 * collector, and still shows a broker that runs in bursts and responds to half of the requests at once.
 */
const sampleCount = 16

/**
 * A latency is "much slower" if it is at least this many times that of the peers. The limit is relative, so that no
 * broker is named in a cluster that is slow as a whole.
 */
const slowFactor = 5
/**
 * A "much slower" latency must also exceed that of the peers by this much, which is more than the round trip between
 * the regions of a stretch cluster.
 */
const minExcessMs = 200

/** A broker counts as slow once the latencies have pointed to it for this long without a break. */
const minSlowMs = 60_000
/**
 * A slow broker stays slow for this long after the latencies last pointed to it, so that a latency near the threshold
 * does not flap.
 */
const slowHoldMs = 10_000

export function withSamples(
  before: readonly LatencySample[],
  succeeded: readonly CanaryAttempt[],
): readonly LatencySample[] {
  const added = succeeded.flatMap(({ partition, produceMs, consumeMs, pingMs: roundTripMs = consumeMs }) =>
    produceMs === undefined || roundTripMs === undefined
      ? []
      : [{ partition, roundTripMs, commitMs: Math.max(0, produceMs - roundTripMs) }],
  )
  return [...before, ...added].slice(-sampleCount)
}

/** Broker id -> when the latencies first pointed to the broker, and (in `mono` ms) when they last did. */
export type SuspectedBrokers = ReadonlyMap<number, { readonly since: Instant; readonly lastAt: number }>

/** Broker id -> the time (Unix ms) at which the broker became slow. */
export function slowBrokers(suspects: SuspectedBrokers, now: Instant): ReadonlyMap<number, number> {
  const slow = [...suspects].filter(
    ([, { since, lastAt }]) => lastAt - since.mono >= minSlowMs && now.mono - lastAt <= slowHoldMs,
  )
  return new Map(slow.map(([id, { since }]) => [id, since.wall + clockStepMs(since, now)]))
}

type Writes = ReadonlyMap<number, { readonly samples: readonly LatencySample[]; readonly failures: object | undefined }>

export function nextSuspectedBrokers(
  before: SuspectedBrokers,
  writes: Writes,
  partitions: readonly CanaryPartition[],
  now: Instant,
): SuspectedBrokers {
  const stillSlow = slowBrokers(before, now)
  const suspects = new Map([...before].filter(([id]) => stillSlow.has(id)))
  for (const id of suspectedBrokersOf(latenciesOf(writes, partitions))) {
    suspects.set(id, { since: before.get(id)?.since ?? now, lastAt: now.mono })
  }
  return suspects
}

/** The recent latency through one leader, and the followers that its writes wait for. */
interface Latency {
  readonly leader: number
  readonly followers: readonly number[]
  readonly roundTripMs: number
  readonly commitMs: number
}

/**
 * The latency through each leader. Leaders whose writes fail are left out, because their samples date from before the
 * failure.
 */
function latenciesOf(writes: Writes, partitions: readonly CanaryPartition[]): readonly Latency[] {
  const byNumber = new Map(partitions.map((each) => [each.partition, each]))
  return [...writes].flatMap(([leader, { samples, failures }]) => {
    if (failures !== undefined || samples.length < sampleCount) return []
    const followers = new Set(samples.flatMap(({ partition }) => byNumber.get(partition)?.followers ?? []))
    followers.delete(leader)
    const roundTripMs = upperQuartile(samples.map((sample) => sample.roundTripMs))
    const commitMs = upperQuartile(samples.map((sample) => sample.commitMs))
    return [{ leader, followers: [...followers], roundTripMs, commitMs }]
  })
}

function suspectedBrokersOf(latencies: readonly Latency[]): readonly number[] {
  const responders = slowResponders(latencies)
  const isExplained = (latency: Latency): boolean => responders.some((id) => involves(latency, id))
  return [...responders, ...slowReplica(latencies.filter((latency) => !isExplained(latency)))]
}

/**
 * Brokers that are slow to respond to any request. Such a broker also delays its own commits, or all commits that wait
 * for it as a follower. If it delays neither, only its link to the exporter is slow.
 */
function slowResponders(latencies: readonly Latency[]): readonly number[] {
  const usualMs = median(latencies.map(({ roundTripMs }) => roundTripMs))
  const delaysCommits = ({ leader, roundTripMs, commitMs }: Latency): boolean => {
    const minMs = (roundTripMs - usualMs) / 2
    const waiting = latencies.filter(({ followers }) => followers.includes(leader))
    return commitMs >= minMs || (waiting.length > 0 && waiting.every((other) => other.commitMs >= minMs))
  }
  return latencies
    .filter((latency) => isMuchSlower(latency.roundTripMs, usualMs) && delaysCommits(latency))
    .map(({ leader }) => leader)
}

/**
 * The one broker that explains all slow commits, if there is one. A slow follower delays every leader that waits for
 * it, so those leaders are not to blame. A follower that takes part in a fast commit is not to blame either.
 */
function slowReplica(latencies: readonly Latency[]): readonly number[] {
  const fastestMs = Math.min(...latencies.map(({ commitMs }) => commitMs))
  const slow = latencies.filter(({ commitMs }) => isMuchSlower(commitMs, fastestMs))
  // A commit just below the threshold is not proof of a fast follower.
  const fast = latencies.filter(({ commitMs }) => commitMs < fastestMs + minExcessMs / 2)
  const cleared = new Set(fast.flatMap(({ followers }) => followers))
  const [first, ...others] = slow
  if (first === undefined) return []
  if (others.length === 0) return first.followers.every((id) => cleared.has(id)) ? [first.leader] : []
  const shared = [first.leader, ...first.followers].filter(
    (id) => !cleared.has(id) && others.every((latency) => involves(latency, id)),
  )
  return shared.length === 1 ? shared : []
}

function involves({ leader, followers }: Latency, id: number): boolean {
  return leader === id || followers.includes(id)
}

function isMuchSlower(ms: number, usualMs: number): boolean {
  return ms >= usualMs * slowFactor && ms >= usualMs + minExcessMs
}

function upperQuartile(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length * 0.75)] ?? Number.NaN
}

/**
 * The median. Of two middle values it takes the lower, so that the slower of two brokers is compared with the faster.
 */
function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? Number.NaN
}
