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
import type { BrokerVerdicts } from './brokers/brokers.ts'

const blockSize = 1_000
/** A flood must show in each of three consecutive periods of this length. A deployment shows in one. */
const periodMs = 180_000
const windowMs = 3 * periodMs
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
  /** The samples of the last `windowMs`, and the one before them. */
  readonly samples: readonly Sample[]
  /** The verdict of the last complete window. It stays while there is none, because that does not end a flood. */
  readonly isFlood: boolean | undefined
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
  const samples = [...(isSettled ? withinWindow(before.samples, at) : []), { at, taken, starts }]
  return {
    counter,
    files,
    taken,
    starts,
    watchedSince,
    samples,
    isFlood: judgeFlood(samples, brokers[1].size, before.isFlood === true) ?? before.isFlood,
    crowded: mostCrowded([...before.crowded, ...snapshots], now.wall),
  }
}

function countStarts(before: BrokerVerdicts, now: BrokerVerdicts): number {
  return [...now].filter(([id, { state }]) => state === 'up' && before.get(id)?.state === 'down').length
}

/** Drops the samples before the newest one that is at least `windowMs` old. */
function withinWindow(samples: readonly Sample[], now: number): readonly Sample[] {
  return samples.slice(
    Math.max(
      0,
      samples.findLastIndex(({ at }) => now - at >= windowMs),
    ),
  )
}

const perSecond = (ids: number, from: Sample, to: Sample): number => (ids / (to.at - from.at)) * 1_000

/** The ids a second in the blocks that brokers took in the last `windowMs`. undefined before one period was watched. */
export function rateOf(samples: readonly Sample[]): number | undefined {
  const [first, last] = [samples[0], samples.at(-1)]
  if (first === undefined || last === undefined || last.at - first.at < periodMs) return undefined
  return perSecond(last.taken - first.taken, first, last)
}

export const coversWindow = (samples: readonly Sample[]): boolean =>
  (samples.at(-1)?.at ?? 0) - (samples[0]?.at ?? 0) >= windowMs

/** undefined unless the samples cover the whole window. */
function judgeFlood(samples: readonly Sample[], brokerCount: number, wasFlood: boolean): boolean | undefined {
  const last = samples.at(-1)
  const [first, ...later] = [3, 2, 1, 0].map((n) => samples.findLast(({ at }) => (last?.at ?? 0) - at >= n * periodMs))
  if (first === undefined || last === undefined) return undefined
  // Each broker may have used almost nothing of its newest block, or of the one that it had before a restart.
  const used = last.taken - first.taken - (brokerCount + last.starts - first.starts) * blockSize
  if (wasFlood) return perSecond(used, first, last) >= floodPerSecond / 2
  const isSustained = later.every((to = last, i) => {
    const from = later[i - 1] ?? first
    return perSecond(to.taken - from.taken, from, to) >= floodPerSecond / 2
  })
  return isSustained && perSecond(used, first, last) >= floodPerSecond
}

function mostCrowded(snapshots: readonly CrowdedPartition[], now: number): readonly CrowdedPartition[] {
  const recent = snapshots.filter(({ at }) => now - at < idExpiryMs).sort((a, b) => a.at - b.at)
  const newest = new Map(recent.map((snapshot) => [snapshot.partition, snapshot]))
  return [...newest.values()].sort((a, b) => b.ids - a.ids).slice(0, maxCrowded)
}
