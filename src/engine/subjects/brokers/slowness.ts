/** Decides from the measured response times whether a broker is slow, and whether that has lasted. */
import { respondingAddresses, type KnownBrokers, type Liveness } from '../../../model/facts/liveness.ts'
import type { SlowResponses } from '../../../model/facts/response-times.ts'
import { hasClosedPort, type BrokerVerdicts } from './brokers.ts'

/** A broker that needs longer than this for its offsets is slow. ListOffsets for many partitions may take seconds. */
const slowOffsetsMs = 10_000
/**
 * How long a broker must have been slow in total to count as degraded. One long GC pause is not enough, because a slow
 * response affects the measured response time only for the next three probes.
 */
const lastingMs = 30_000
/**
 * A slow period ends once the broker has responded promptly for this long. One fast response is not enough, because the
 * length of a queue varies.
 */
const promptMs = 10_000
/** A slow period also ends once the broker has not responded for this long. The broker is then simply down. */
const maxUnresponsiveMs = 60_000
/** The most that one update adds to a period. A longer gap between two updates is a pause of the exporter. */
const maxStepMs = 10_000

/** A period in which a broker responds slowly, with short interruptions. Points in time are in `mono` ms. */
interface SlowPeriod {
  readonly since: number
  /** The latest response times that were over their limit. */
  readonly times: SlowResponses
  /** The time for which the broker was slow. Time in which it was prompt or unresponsive does not count. */
  readonly slowForMs: number
  readonly state: 'slow' | 'prompt' | 'silent'
  readonly stateSince: number
  readonly updatedAt: number
}

/** Broker id -> its current slow period. */
export type SlowPeriods = ReadonlyMap<number, SlowPeriod>

export const noSlowPeriods: SlowPeriods = new Map()

interface SlownessInputs {
  readonly liveness: Liveness | undefined
  readonly knownBrokers: KnownBrokers
  readonly brokers: BrokerVerdicts
  /**
   * Whether the broker leads a partition. Otherwise it is not asked for offsets, so its last response time for offsets
   * is outdated.
   */
  readonly isLeader: (id: number) => boolean
  /** Whether the broker is reported for its repeated pauses. Each leaves a slow response, and those must not add up. */
  readonly keepsPausing?: (id: number) => boolean
}

export function nextSlowPeriods(before: SlowPeriods, inputs: SlownessInputs, now: number): SlowPeriods {
  const { liveness, knownBrokers, brokers, isLeader, keepsPausing } = inputs
  if (before.size === 0 && liveness?.slow === undefined) return before
  const addresses = respondingAddresses(knownBrokers, liveness)
  const periods = new Map<number, SlowPeriod>()
  for (const [id, verdict] of brokers) {
    if (hasClosedPort(verdict)) continue
    const isUp = verdict.state === 'up'
    const times = isUp ? overLimit(liveness?.slow?.get(addresses.get(id) ?? ''), isLeader(id)) : undefined
    const period = nextPeriod(before.get(id), times, isUp, now)
    const wasPause = period?.state === 'prompt' && period.slowForMs < lastingMs && keepsPausing?.(id) === true
    if (period !== undefined && !wasPause) periods.set(id, period)
  }
  return periods
}

/**
 * The response time that is over its limit, if any. If both are, only the probe's is returned, because slow probes
 * explain slow offsets.
 */
function overLimit({ probeMs, offsetsMs = 0 }: SlowResponses = {}, isLeader: boolean): SlowResponses | undefined {
  if (probeMs !== undefined) return { probeMs }
  return isLeader && offsetsMs > slowOffsetsMs ? { offsetsMs } : undefined
}

function nextPeriod(
  before: SlowPeriod | undefined,
  times: SlowResponses | undefined,
  isUp: boolean,
  now: number,
): SlowPeriod | undefined {
  if (before === undefined)
    return times && { since: now, times, slowForMs: 0, state: 'slow', stateSince: now, updatedAt: now }
  const state = times !== undefined ? 'slow' : isUp ? 'prompt' : 'silent'
  const stateSince = state === before.state ? before.stateSince : now
  if (state !== 'slow' && now - stateSince >= (isUp ? promptMs : maxUnresponsiveMs)) return undefined
  const addedMs = before.state === 'slow' ? Math.min(now - before.updatedAt, maxStepMs) : 0
  const slowForMs = before.slowForMs + addedMs
  return { since: before.since, times: times ?? before.times, slowForMs, state, stateSince, updatedAt: now }
}

/** The verdict on a broker that is slow right now, or whose current slow period has lasted long enough to count. */
export interface Slowness {
  /** `mono` ms of the first slow response. */
  readonly since: number
  readonly times: SlowResponses
  /** The broker has been slow for long enough to be degraded. This stays true through a short hang. */
  readonly hasLasted: boolean
}

export function judgeSlowness(period: SlowPeriod | undefined): Slowness | undefined {
  if (period === undefined) return undefined
  const { since, times, slowForMs, state } = period
  const hasLasted = slowForMs >= lastingMs
  return hasLasted || state === 'slow' ? { since, times, hasLasted } : undefined
}
