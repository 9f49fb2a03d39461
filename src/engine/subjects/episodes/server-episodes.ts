/**
 * The record of one server's recent episodes, and the rules by which they make the server unstable. Brokers, controllers
 * and ZooKeeper servers share both. tracking/episodes/ gathers the evidence. Times are `mono` ms.
 */
import { recurrenceOf, repeatWithinMs, type Episode, type Recurrence, type RecurrenceRule } from './recurrence.ts'

/** What was wrong in an episode, the mildest first. An episode has the worst symptom that was seen in it. */
export const symptoms = ['slow', 'stalled', 'unresponsive', 'exited'] as const

export interface ServerEpisode extends Episode {
  readonly symptom: (typeof symptoms)[number]
  /** Kafka has shown the episode too, as by a high watermark that did not advance. Otherwise only the exporter saw it. */
  readonly isConfirmed: boolean
  /** For an exit: nothing shows a crash. */
  readonly mayBeCleanStop?: boolean | undefined
  /** For an exit: Kubernetes restarted the pod without a turn, and that did no harm. */
  readonly isPodRestart?: boolean | undefined
}

/** `restarts`: the server's process keeps exiting. `pauses`: it keeps running, and is unresponsive, slow or stalled. */
export interface Instability extends Recurrence {
  readonly pattern: 'pauses' | 'restarts'
  /** Many of the server's responses between the pauses are delayed too, as on a link that loses packets. */
  readonly isLossy: boolean
}

/**
 * A broker's failure that Kafka has confirmed, or a start that failed. It lasts until the broker responds again, so one
 * episode can contain several failures.
 */
export interface Failure extends Episode {
  /** The broker has responded without a break since `until`. */
  readonly isOver: boolean
  /** Identifies a failed start, until the broker responds again. */
  readonly failedStartAt?: number | undefined
  /** A failed start whose cause a successful start disproves. */
  readonly isDisprovable?: boolean
}

export interface EpisodeRecord {
  /** Oldest first. */
  readonly episodes: readonly ServerEpisode[]
  readonly instability?: Instability | undefined
  /** A broker's failures since it was last stable, oldest first. */
  readonly failures: readonly Failure[]
  /** The totals since the exporter started. They never decrease, even if an episode is taken back. */
  readonly totals: { readonly count: number; readonly ms: number; readonly countedUntil: number }
  /** The slow response time at the last judgement. A different one shows that another slow response has arrived. */
  readonly probeMs?: number | undefined
}

/** By `lifecycleKey`. A server that has had no episode has no record. */
export type EpisodeRecords = ReadonlyMap<string, EpisodeRecord>

export const noEpisodes: EpisodeRecord = {
  episodes: [],
  failures: [],
  totals: { count: 0, ms: 0, countedUntil: -Infinity },
}

/** Broker id -> its failures, for the brokers that have any. */
export function failuresByBroker(records: EpisodeRecords): ReadonlyMap<number, readonly Failure[]> {
  const failed = [...records].filter(([, { failures }]) => failures.length > 0)
  return new Map(failed.map(([key, { failures }]) => [Number(key.split(' ')[1]), failures]))
}

/** Symptoms that are closer together than this are one episode. It is the time of two probes at the normal interval. */
const sameEpisodeMs = 2_000

/** Extends the newest episode by what is seen now, or begins the next. */
export function withEpisode(record: EpisodeRecord, seen: ServerEpisode): EpisodeRecord {
  const { episodes, totals } = record
  const last = episodes.at(-1)
  const isNextExit = last?.symptom === 'exited' && seen.symptom === 'exited' && seen.from > last.until
  const isNew = last === undefined || isNextExit || seen.from - last.until >= sameEpisodeMs
  return {
    ...record,
    episodes: isNew ? [...episodes, seen] : episodes.with(-1, merged(last, seen)),
    totals: {
      count: totals.count + Number(isNew),
      ms: totals.ms + Math.max(0, seen.until - Math.max(seen.from, totals.countedUntil)),
      countedUntil: Math.max(seen.until, totals.countedUntil),
    },
  }
}

/** Makes one episode of all that ended at or after `from`. */
export function joinedSince(record: EpisodeRecord, from: number): EpisodeRecord {
  const parts = record.episodes.filter(({ until }) => until >= from)
  if (parts.length < 2) return record
  return { ...record, episodes: [...record.episodes.slice(0, -parts.length), parts.reduce(merged)] }
}

function merged(earlier: ServerEpisode, later: ServerEpisode): ServerEpisode {
  const worst = symptoms.indexOf(later.symptom) >= symptoms.indexOf(earlier.symptom) ? later : earlier
  return {
    ...worst,
    from: earlier.from,
    until: Math.max(earlier.until, later.until),
    isConfirmed: earlier.isConfirmed || later.isConfirmed,
  }
}

/**
 * The second threshold is for short pauses. A probe measures up to a second less than a pause lasted, so pauses of 3 s
 * in every 10 would need over two minutes to reach the first.
 */
export const pauseRule: RecurrenceRule = {
  windowMs: 300_000,
  thresholds: [
    { count: 3, totalMs: 30_000 },
    { count: 6, totalMs: 20_000 },
  ],
}

/**
 * The rule for a broker whose link loses packets. Each connection waits for its own retransmissions, so the exporter sees
 * few of the waits. With a loss of 20 %, real producers were late for a third of the time, and the exporter saw an episode
 * of 2 s about every 30 s.
 */
const lossyRule: RecurrenceRule = { windowMs: pauseRule.windowMs, thresholds: [{ count: 2, totalMs: 0 }] }

/** Two stops are too few, because the second may be an operator's correction of the first. */
const restartRule: RecurrenceRule = { windowMs: repeatWithinMs, thresholds: [{ count: 3, totalMs: 0 }] }

/**
 * When failures are a crash loop. Two are too few, because the second may be an operator's attempt at a repair. A
 * supervisor can wait for minutes between two starts, so the loop ends later than other recurring faults.
 */
export const crashLoopRule: RecurrenceRule = {
  windowMs: Infinity,
  thresholds: [{ count: 3, totalMs: 0 }],
  endsAfterMs: repeatWithinMs,
}

/**
 * Leaves out the pod restarts that belong to a rolling update, because a peer's pod has restarted since the server's
 * previous exit. A pod that alone is deleted again and again still counts.
 */
export function withoutRollingUpdates(
  episodes: readonly ServerEpisode[],
  ofPeers: readonly ServerEpisode[],
): readonly ServerEpisode[] {
  return episodes.filter(({ isPodRestart, from }) => {
    if (isPodRestart !== true) return true
    const previous = episodes.findLast((each) => each.symptom === 'exited' && each.from < from)?.from ?? -Infinity
    return !ofPeers.some((peer) => peer.isPodRestart === true && peer.from > previous && peer.from < from)
  })
}

/** Whether these episodes make a server unstable. Crashes alone do not, because `crashLoopRule` judges those. */
export function instabilityOf(
  episodes: readonly ServerEpisode[],
  before: Instability | undefined,
  now: number,
  isLossy = false,
): Instability | undefined {
  const judge = (pattern: Instability['pattern'], some: readonly Episode[], rule: RecurrenceRule) => {
    const recurrence = recurrenceOf(some, rule, now, before?.pattern === pattern)
    return recurrence && { ...recurrence, pattern, isLossy: isLossy && pattern === 'pauses' }
  }
  const exits = episodes.filter(({ symptom }) => symptom === 'exited')
  const pauses = episodes.filter(({ symptom }) => symptom !== 'exited')
  const hasCleanStop = exits.some(({ mayBeCleanStop }) => mayBeCleanStop === true)
  return (
    judge('restarts', hasCleanStop ? exits : [], restartRule) ??
    judge('pauses', pauses, isLossy ? lossyRule : pauseRule)
  )
}
