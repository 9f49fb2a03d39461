/**
 * Measures how fast the cluster hands out producer ids. A partition's replicas keep each id on the heap for a day or
 * more, so a client that creates a producer for each record can run the brokers out of memory.
 *
 * Brokers take ids in blocks of 1,000 from one counter of the cluster. The znode /latest_producer_id_block and the log
 * line of each block all show that counter, so the highest value wins, and a repeated or missed line costs nothing.
 */
import type { LogEvent } from '../../model/facts/log-event.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import type { View } from '../../model/view.ts'
import type { BrokerVerdicts } from '../../engine/subjects/brokers/brokers.ts'
import type { Memory } from '../../engine/memories.ts'

const blockSize = 1_000
/** The shortest time over which a flood is judged. See `windowsFor`. */
const minWindowMs = 540_000
/** A window counts once it has this many blocks for each broker. The brokers' unused ids are then at most a third. */
const minBlocksPerBroker = 3
/** The lowest rate that is a flood: 1.7 million ids a day. It is a choice. A flood ends below half of this rate. */
const floodPerSecond = 20
const sampleIntervalMs = 10_000
/** After a longer gap between two samples, the measurement starts again. */
const maxGapMs = 60_000
/** The measurement waits this long for the past lines of all logs, whose blocks would count as new. */
const backlogMs = 20_000
const maxCrowded = 3
/** By default, Kafka forgets an idle producer id after this time (producer.id.expiration.ms). */
const idExpiryMs = 86_400_000

interface Sample {
  /** `mono` ms, rounded down to `sampleIntervalMs`, so that it does not depend on which fact arrived first. */
  readonly at: number
  /** The ids in all blocks that were taken since the exporter's first reading. */
  readonly taken: number
  /** How often a broker has come up. It then takes a new block, however little it has used of its last. */
  readonly starts: number
}

/** A partition whose last producer snapshot had many ids. */
export interface CrowdedPartition {
  readonly partition: string
  readonly ids: number
  /** Unix ms, on the log's clock. */
  readonly at: number
}

export interface ProducerIdHistory extends Omit<Sample, 'at'> {
  /** The highest value of the counter. undefined until a znode or a log line has shown it. */
  readonly counter: number | undefined
  /** The log files that have shown the counter. */
  readonly files: readonly string[]
  /** Since when (`mono` ms) a new block would have been seen. undefined while it would not. */
  readonly watchedSince: number | undefined
  /** The samples of the longest window, and the one before them. */
  readonly samples: readonly Sample[]
  /** The verdict of the last complete window. It stays while there is none, because that does not end a flood. */
  readonly isFlood: boolean | undefined
  /** The window in which the current flood was found. Its rate and its end are measured over the same time. */
  readonly floodWindowMs: number | undefined
  /** The most crowded first. */
  readonly crowded: readonly CrowdedPartition[]
}

export const noProducerIds: ProducerIdHistory = {
  counter: undefined,
  files: [],
  taken: 0,
  starts: 0,
  watchedSince: undefined,
  samples: [],
  isFlood: undefined,
  floodWindowMs: undefined,
  crowded: [],
}

type Facts = Pick<View, 'logs' | 'znodes' | 'hasKraftTakenOver'>

const blockEvents: ReadonlySet<string> = new Set(['kafka_producer_id_block', 'kraft_producer_id_block'])

const producerLinesOf = memoize((events: readonly LogEvent[]) => ({
  blocks: events.filter(({ event }) => blockEvents.has(event)),
  snapshots: events.flatMap(({ event, at, fields: { partition, count: ids } }): CrowdedPartition | [] =>
    event === 'kafka_many_producer_ids' && at !== undefined && partition !== undefined && ids !== undefined
      ? { partition, ids, at }
      : [],
  ),
}))

/** The counter in ZooKeeper. It is left behind by a migration to KRaft. */
function counterInZookeeper({ znodes, hasKraftTakenOver }: Facts): number | undefined {
  return hasKraftTakenOver ? undefined : znodes?.value.producerIdCounter
}

export function nextProducerIds(
  before: ProducerIdHistory,
  facts: Facts,
  brokers: readonly [before: BrokerVerdicts, now: BrokerVerdicts],
  now: { readonly mono: number; readonly wall: number },
): ProducerIdHistory {
  const started = brokers[0] === brokers[1] ? 0 : countStarts(...brokers)
  const starts = before.starts + started
  const last = before.samples.at(-1)
  const at = Math.floor(now.mono / sampleIntervalMs) * sampleIntervalMs
  if (at === last?.at) return started === 0 ? before : { ...before, starts }
  if (facts.logs === undefined && facts.znodes === undefined && before.watchedSince === undefined) return before

  const { blocks, snapshots } = producerLinesOf(facts.logs?.value.newest ?? [])
  const stored = counterInZookeeper(facts)
  const highest = blocks.reduce((max, { fields }) => Math.max(max, fields.count ?? -1), stored ?? -1)
  const counter = highest < 0 ? before.counter : Math.max(highest, before.counter ?? 0)
  const files = blocks.length === 0 ? before.files : [...new Set(blocks.map(({ file }) => file))]
  const isWatched =
    stored !== undefined ||
    facts.logs?.value.files.some(({ path, up }) => up && (files.length === 0 || files.includes(path))) === true
  const isContinued = isWatched && at - (last?.at ?? at) <= maxGapMs
  const watchedSince = isWatched ? ((isContinued ? before.watchedSince : undefined) ?? at) : undefined
  const taken = before.taken + (counter ?? 0) - (before.counter ?? counter ?? 0)
  const isSettled = at - (watchedSince ?? Infinity) > backlogMs
  const samples = [...(isSettled ? before.samples : []), { at, taken, starts }]
  return {
    counter,
    files,
    taken,
    starts,
    watchedSince,
    ...judgeFlood(before, samples, brokers[1].size),
    crowded: mostCrowded([...before.crowded, ...snapshots], now.wall),
  }
}

function countStarts(before: BrokerVerdicts, now: BrokerVerdicts): number {
  return [...now].filter(([id, { state }]) => state === 'up' && before.get(id)?.state === 'down').length
}

/** The index of the newest sample that is at least `ms` older than the last one, or -1. */
function indexBefore(samples: readonly Sample[], ms: number): number {
  const now = samples.at(-1)?.at ?? 0
  return samples.findLastIndex(({ at }) => now - at >= ms)
}

const within = (samples: readonly Sample[], ms: number): readonly Sample[] =>
  samples.slice(Math.max(0, indexBefore(samples, ms)))

export const covers = (samples: readonly Sample[], ms = minWindowMs): boolean => indexBefore(samples, ms) >= 0

const perSecond = (ids: number, from: Sample, to: Sample): number => (ids / (to.at - from.at)) * 1_000

/** The ids a second in the blocks that brokers took within a window. undefined before 3 minutes were watched. */
export function rateOf(samples: readonly Sample[], windowMs = minWindowMs): number | undefined {
  const [first, last] = [within(samples, windowMs)[0], samples.at(-1)]
  if (first === undefined || last === undefined || !covers(samples, minWindowMs / 3)) return undefined
  return perSecond(last.taken - first.taken, first, last)
}

/**
 * The windows over which a flood is judged: 9 minutes, then twice as long, and so on until a flood at the threshold fills
 * one. A large cluster needs the long ones, because its brokers may all take their blocks at about the same time. At 20
 * ids a second, 100 brokers then take none for 83 minutes.
 */
function windowsFor(brokerCount: number, windowMs = minWindowMs): readonly number[] {
  const isEnough = (floodPerSecond * windowMs) / 1_000 >= minBlocksPerBroker * brokerCount * blockSize
  return isEnough ? [windowMs] : [windowMs, ...windowsFor(brokerCount, 2 * windowMs)]
}

/** The ids that were taken within a window, without the block of each broker's start. undefined unless it is covered. */
function takenWithin(samples: readonly Sample[], windowMs: number) {
  const [first, ...later] = [3, 2, 1, 0].map((n) => samples[indexBefore(samples, (n * windowMs) / 3)])
  const last = samples.at(-1)
  if (first === undefined || last === undefined) return undefined
  const ids = last.taken - first.taken - (last.starts - first.starts) * blockSize
  // A flood shows in each third of the window, and a deployment in only one.
  const isSustained = later.every((to = last, i) => {
    const from = later[i - 1] ?? first
    return perSecond(to.taken - from.taken, from, to) >= floodPerSecond / 2
  })
  return { ids, perSecond: perSecond(ids, first, last), isSustained }
}

type Flood = Pick<ProducerIdHistory, 'isFlood' | 'floodWindowMs' | 'samples'>

function judgeFlood(before: Flood, samples: readonly Sample[], brokerCount: number): Flood {
  if (before.floodWindowMs !== undefined) {
    const isOver = (takenWithin(samples, before.floodWindowMs)?.perSecond ?? Infinity) < floodPerSecond / 2
    // Older samples are dropped, so that a longer window cannot find the same flood again.
    const kept = within(samples, before.floodWindowMs)
    return { isFlood: !isOver, floodWindowMs: isOver ? undefined : before.floodWindowMs, samples: kept }
  }
  const windows = windowsFor(brokerCount)
  const floodWindowMs = windows.find((windowMs) => {
    const taken = takenWithin(samples, windowMs)
    const minIds = minBlocksPerBroker * brokerCount * blockSize
    return taken !== undefined && taken.isSustained && taken.ids >= minIds && taken.perSecond >= floodPerSecond
  })
  const longestMs = Math.max(...windows)
  const isFlood = floodWindowMs !== undefined || (covers(samples, longestMs) ? false : before.isFlood)
  return { isFlood, floodWindowMs, samples: within(samples, longestMs) }
}

function mostCrowded(snapshots: readonly CrowdedPartition[], now: number): readonly CrowdedPartition[] {
  const recent = snapshots.filter(({ at }) => now - at < idExpiryMs).sort((a, b) => a.at - b.at)
  const newest = new Map(recent.map((snapshot) => [snapshot.partition, snapshot]))
  return [...newest.values()].sort((a, b) => b.ids - a.ids).slice(0, maxCrowded)
}

export const memory: Memory<ProducerIdHistory> = {
  key: 'producerIds',
  empty: noProducerIds,
  next: (value, { view, before, after, now }) =>
    nextProducerIds(value, view, [before.brokerStates, after.brokerStates], now),
  sources: ['znodes', 'logs'],
}
