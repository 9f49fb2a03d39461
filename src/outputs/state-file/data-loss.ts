/**
 * The state file's section for data loss. It holds the latest truncations and unclean elections. It also holds each
 * partition's high watermark and each replica's leader epoch. With these, the exporter can detect records that were
 * lost while it was not running.
 */
import * as z from 'zod'
import { maxListedPartitions, noDataLoss, type DataLoss } from '../../model/records/data-loss.ts'
import type { Clock, Instant } from '../../model/time/instant.ts'
import { intLists, listOf } from '../../model/helpers/int-lists.ts'
import { noLeader, type Layout, type Topic } from '../../model/facts/topology.ts'
import { maxEvents } from '../../engine/subjects/data-loss/data-loss.ts'
import type { EpochHistory } from '../../engine/subjects/data-loss/epoch-history.ts'
import { forEachSlot, noReplicaEpochs, replicaStates } from '../../engine/subjects/data-loss/replica-epochs.ts'
import type { StoredEnds } from '../../engine/subjects/data-loss/truncation.ts'
import { noEpoch, noWatermarks, type WatermarksDraft } from '../../engine/subjects/data-loss/watermarks.ts'
import type { RowReader } from './file-reader.ts'
import type { Section, StateFile } from './file.ts'
import type { State, Store } from '../../engine/store.ts'
import { decodeTopicId, encodeTopicId, savedTime } from '../../model/helpers/schemas.ts'

/**
 * While a partition is under-replicated or has an unreachable ISR member, the high watermarks are saved at this
 * interval. They are also saved on every leader or ISR change.
 */
const atRiskWriteIntervalMs = 30_000
/**
 * If the exporter was down for longer than this, topics without a topic id are not restored. Such a topic may have been
 * recreated meanwhile. If the new topic has already reached the old topic's leader epoch, the exporter could not
 * distinguish the two.
 */
const maxDowntimeWithoutIdMs = 600_000
/**
 * If the exporter was down for longer than this, the saved end offsets of earlier leader epochs are discarded and
 * requested again. Otherwise this sequence could cause a false report of data loss:
 * 1. Compaction removes all records of an epoch.
 * 2. A new replica copies the compacted log, and so never learns of that epoch.
 * 3. The end offset that this replica reports differs from the saved end offset.
 */
const maxDowntimeForEpochEndsMs = 3_600_000
/**
 * The maximum heap for loading the saved high watermarks: enough for 250,000 partitions or 50,000 topics. Further
 * topics are not saved. Otherwise the file could become too large to load, and the saved outage, turns (restart locks)
 * and alerts would be lost too.
 */
const maxWatermarksCost = 64 * 1024 * 1024

const saveDeadlineMs = 3_000

export function dataLossSection(store: Store, clock: Clock, maxCost = maxWatermarksCost): Section {
  return {
    write() {
      const { state } = store
      const { epochHistory, dataLoss } = state.history
      const { truncations, uncleanElections } = dataLoss
      return {
        parts: {
          truncations,
          uncleanElections,
          watermarksOf: epochHistory?.clusterId,
          watermarks: epochHistory && withinCost(topicRows(epochHistory.ends), maxCost),
        },
        changes: [
          dataLoss,
          epochHistory?.queries,
          isAtRisk(state) && Math.floor(state.at.mono / atRiskWriteIntervalMs),
        ],
      }
    },
    rowReaders: () => ({ watermarks: new WatermarkRows() }),
    read(saved, writtenAt) {
      const now = clock()
      const { watermarks } = saved
      const clusterId = z.string().optional().parse(saved['watermarksOf'])
      const epochHistory: EpochHistory | undefined =
        watermarks instanceof WatermarkRows
          ? { clusterId, ends: watermarks.ends(now.wall - writtenAt, now) }
          : undefined
      store.restoreHistory({ epochHistory, dataLoss: eventsOf(saved, writtenAt, now) })
    },
  }
}

/**
 * Saves each newly found loss without waiting for the next regular write. If the exporter were killed before that write,
 * the next process would find the same loss again, and count it a second time.
 */
export function saveLossesAtOnce(store: Store, file: StateFile): void {
  store.subscribe((after, before) => {
    if (after.history.dataLoss.truncations !== before.history.dataLoss.truncations) void file.flush(saveDeadlineMs)
  })
}

function isAtRisk({ judgement: { health, replication } }: State): boolean {
  return (replication?.underReplicated ?? 0) > 0 || (health?.unreachableIsr ?? 0) > 0
}

const offset = z.int().nonnegative()
const topicEvent = { at: savedTime, topic: z.string(), partitionCount: offset }
const elected = { partition: z.int32(), leader: z.int32() }
const truncation = z.object({
  ...topicEvent,
  records: offset,
  isRebuilt: z.boolean().optional(),
  partitions: z.array(z.object({ ...elected, from: offset, to: offset })).max(maxListedPartitions),
})
const uncleanElection = z.object({ ...topicEvent, partitions: z.array(z.object(elected)).max(maxListedPartitions) })

/** Restores the events only. The counters of lost records start at zero in each process. */
function eventsOf(saved: Readonly<Record<string, unknown>>, writtenAt: number, now: Instant): DataLoss {
  const parse = <Event extends { readonly at: number }>(part: unknown, event: z.ZodType<Event>): readonly Event[] => {
    const rows = z.array(z.unknown()).parse(part ?? [])
    const events = rows.slice(-maxEvents).map((row) => event.parse(row))
    // If the system clock was set back, move the events back with it. If the clock is ahead, drop no event as too old,
    // because the clock may yet be corrected.
    const setBackMs = Math.max(0, writtenAt - now.wall)
    return events.map((restored) => ({ ...restored, at: Math.min(restored.at - setBackMs, now.wall) }))
  }
  return {
    ...noDataLoss,
    truncations: parse(saved['truncations'], truncation),
    uncleanElections: parse(saved['uncleanElections'], uncleanElection),
  }
}

/** A plain check instead of a zod array, for speed: a large cluster has a million of these values. */
const areIntegers = (value: unknown): boolean =>
  Array.isArray(value) && value.every((item) => Number.isSafeInteger(item))
const integers = z.custom<number[]>(areIntegers)
const integerLists = z.custom<number[][]>((value) => Array.isArray(value) && value.every(areIntegers))

/**
 * The saved data of one topic. Most arrays have one value per partition. `unchecked` and `behind` cover only some
 * partitions: each of their entries starts with the partition's index in the other arrays.
 */
const topicRow = z
  .object({
    name: z.string(),
    id: z.string().optional(),
    partition: integers,
    leader: integers,
    leaderEpoch: integers,
    replicas: integerLists,
    epoch: integers,
    highWatermark: integers,
    logStart: integers,
    /**
     * High watermarks from earlier leader epochs that still have to be checked for truncation. Each entry is [index,
     * epoch, highWatermark, logStart].
     */
    unchecked: integerLists,
    /**
     * The replicas that are not following the leader of `leaderEpoch`. Each entry is [index, broker, state, epoch,
     * endOffset?, lastEpoch?].
     */
    behind: integerLists,
  })
  .refine(({ partition, leader, leaderEpoch, replicas, epoch, highWatermark, logStart }) => {
    const columns = [leader, leaderEpoch, replicas, epoch, highWatermark, logStart]
    return columns.every(({ length }) => length === partition.length)
  }, 'the watermarks of a topic differ in length')

type TopicRow = z.infer<typeof topicRow>

function* topicRows({ placement, watermarks, replicas }: StoredEnds): Generator<TopicRow> {
  for (const { name, id, first, count } of placement.layout.topics) {
    const column = (values: Int32Array | Float64Array): number[] => Array.from(values.subarray(first, first + count))
    const unchecked: number[][] = []
    const behind: number[][] = []
    for (let index = 0; index < count; index++) {
      const row = first + index
      const old = watermarks.unchecked.get(row)
      if (old !== undefined) unchecked.push([index, old.epoch, old.highWatermark, old.logStart])
      forEachSlot(placement, row, (slot, broker) => {
        const [state = replicaStates.unknown, epoch = noEpoch] = [replicas.state[slot], replicas.epoch[slot]]
        if (state === replicaStates.unchanged && epoch === placement.leaderEpoch[row]) return
        const endOffset = replicas.endOffset[slot] ?? Number.NaN
        behind.push([
          index,
          broker,
          state,
          epoch,
          ...(Number.isNaN(endOffset) ? [] : [endOffset, replicas.lastEpoch[slot] ?? noEpoch]),
        ])
      })
    }
    yield {
      name,
      id: encodeTopicId(id),
      partition: column(placement.layout.partition),
      leader: column(placement.leader),
      leaderEpoch: column(placement.leaderEpoch),
      replicas: Array.from({ length: count }, (_, index) => Array.from(listOf(placement.replicas, first + index))),
      epoch: column(watermarks.epoch),
      highWatermark: column(watermarks.highWatermark),
      logStart: column(watermarks.logStart),
      unchecked,
      behind,
    }
  }
}

/** Estimated heap bytes that a topic's saved data takes while the file is being loaded. */
const memoryCost = { topic: 768, list: 64, number: 8 }

function costOf(row: TopicRow): number {
  const lists = [...row.replicas, ...row.unchecked, ...row.behind]
  const numbers = lists.reduce((sum, { length }) => sum + length, 6 * row.partition.length)
  const texts = row.name.length + (row.id?.length ?? 0)
  return memoryCost.topic + texts + lists.length * memoryCost.list + numbers * memoryCost.number
}

function* withinCost(rows: Iterable<TopicRow>, maxCost: number): Generator<TopicRow> {
  let cost = 0
  for (const row of rows) {
    cost += costOf(row)
    if (cost > maxCost) return
    yield row
  }
}

class WatermarkRows implements RowReader {
  readonly #rows: TopicRow[] = []

  add(saved: unknown): number {
    const row = topicRow.parse(saved)
    this.#rows.push(row)
    return costOf(row)
  }

  ends(downtimeMs: number, now: Instant): StoredEnds {
    const rows = this.#rows.filter(({ id }) => id !== undefined || downtimeMs <= maxDowntimeWithoutIdMs)
    const layout = layoutOf(rows)
    const placement = {
      layout,
      leader: Int32Array.from(rows.flatMap(({ leader }) => leader)),
      leaderEpoch: Int32Array.from(rows.flatMap(({ leaderEpoch }) => leaderEpoch)),
      replicas: intLists(rows.flatMap(({ replicas }) => replicas)),
    }
    const ends = {
      placement,
      watermarks: noWatermarks(layout.partition.length),
      replicas: noReplicaEpochs(placement.replicas.values.length),
    }
    ends.watermarks.seenAt.fill(now.mono)
    rows.forEach((row, index) => {
      const first = layout.topics[index]?.first ?? 0
      restoreWatermarks(ends.watermarks, first, row)
      restoreReplicas(ends, first, row)
    })
    if (downtimeMs > maxDowntimeForEpochEndsMs) ends.replicas.endOffset.fill(Number.NaN)
    return ends
  }
}

function layoutOf(rows: readonly TopicRow[]): Layout {
  const partition = Int32Array.from(rows.flatMap((row) => row.partition))
  const topicOf = new Int32Array(partition.length)
  const topics: Topic[] = []
  let first = 0
  for (const { name, id, partition: numbers } of rows) {
    const count = numbers.length
    topicOf.fill(topics.length, first, first + count)
    topics.push({ name, id: decodeTopicId(id), internal: false, first, count })
    first += count
  }
  return { topics, topicOf, partition }
}

function restoreWatermarks(draft: WatermarksDraft, first: number, row: TopicRow): void {
  draft.epoch.set(row.epoch, first)
  draft.highWatermark.set(row.highWatermark, first)
  draft.logStart.set(row.logStart, first)
  for (const [index = -1, epoch = noEpoch, highWatermark = 0, logStart = 0] of row.unchecked) {
    if (index < 0 || index >= row.partition.length || epoch < 0) continue
    draft.unchecked.set(first + index, { epoch, highWatermark, logStart })
  }
}

/**
 * Restores the leader epoch of each replica. If a partition had a leader, its replicas are marked `mayHaveFetched`,
 * because they may have fetched while the exporter was not running.
 */
function restoreReplicas({ placement, replicas }: StoredEnds, first: number, row: TopicRow): void {
  const behind = new Map(row.behind.map(([index, broker, ...rest]) => [`${index} ${broker}`, rest]))
  row.leaderEpoch.forEach((leaderEpoch, index) => {
    forEachSlot(placement, first + index, (slot, broker) => {
      const [state, epoch = noEpoch, endOffset = Number.NaN, lastEpoch = noEpoch] = behind.get(
        `${index} ${broker}`,
      ) ?? [replicaStates.unchanged, leaderEpoch]
      const isUnchanged = state === replicaStates.unchanged && row.leader[index] === noLeader
      const known = isUnchanged ? replicaStates.unchanged : replicaStates.mayHaveFetched
      replicas.state[slot] = state === replicaStates.unknown ? replicaStates.unknown : known
      replicas.epoch[slot] = epoch
      replicas.endOffset[slot] = endOffset
      replicas.lastEpoch[slot] = lastEpoch
    })
  })
}
