/**
 * The source `timestamps`: the time of each topic's oldest and newest record. Each lookup makes a leader read its disk
 * or remote storage, so lookups are limited, and repeated mainly after an offset has moved.
 */
import type { RecordEnd, Timestamps } from '../../model/facts/timestamps.ts'
import type { Layout, Offsets, Topic } from '../../model/facts/topology.ts'
import type { View } from '../../model/view.ts'
import { listOffsetsCall, newestTimestamp, oldestTimestamp } from '../kafka/list-offsets.ts'
import { answeringBrokers, type AnsweringBroker } from './answering-brokers.ts'
import { BrokerSource, type TimedBrokerSetup } from './broker-source.ts'
import { mayBeTiered, SearchBudgets, storageOf, type Search } from './search-budgets.ts'
import { requestMarginMs, type Poll, type Source } from './source.ts'
import { offsetsByRow } from './tier-offsets.ts'

interface Setup extends TimedBrokerSetup {
  readonly wantsTopic: (topic: string) => boolean
}

/** What is known about one end of a partition. `askedAt` and `confirmedAt` are in `mono` ms. */
interface Reading {
  /**
   * The record's timestamp, or -1 if the leader finds none. That happens for the newest record once all segments are in
   * remote storage, and for the oldest one while the first segment has no readable record.
   */
  time: number
  /** The log start offset or the high watermark to which `time` belongs. */
  offset: number
  askedAt: number
  confirmedAt: number
}

interface Lookup extends Search {
  readonly row: number
  readonly reading: Reading
  readonly offset: number
}

const ends = {
  oldest: { position: oldestTimestamp, column: 'earliest', everyMs: 300_000, pick: Math.min },
  newest: { position: newestTimestamp, column: 'latest', everyMs: 55_000, pick: Math.max },
} as const
/** How long a record's timestamp stays in use after the offset to which it belongs has moved. */
const maxAgeMs = 900_000
/**
 * A time is read again after this long even if its offset has not moved, because compaction removes records without
 * moving an offset. Tiered topics are exempt, because they are never compacted.
 */
const compactionMs = 3_600_000

export class TimestampsSource extends BrokerSource<Setup> implements Source<Timestamps> {
  readonly apis = ['ApiVersions', 'ListOffsets']
  /** By topic and partition. */
  readonly #readings: Record<RecordEnd, ReadonlyMap<string, readonly Reading[]>> = {
    oldest: new Map(),
    newest: new Map(),
  }

  readonly #budgets = new SearchBudgets()

  async observe({ view }: Poll): Promise<Timestamps | undefined> {
    const offsets = view.offsets?.value
    if (offsets === undefined) return { oldest: new Map(), newest: new Map() }
    this.pool.retainOnly(answeringBrokers(view).map(({ address }) => address))
    // Read the oldest records last, because remote storage may hold up the connection.
    return { newest: await this.#read('newest', offsets, view), oldest: await this.#read('oldest', offsets, view) }
  }

  async #read(end: RecordEnd, offsets: Offsets, view: View): Promise<ReadonlyMap<string, number>> {
    const now = this.setup.clock().mono
    const topics = offsets.layout.topics
      .filter(({ name }) => this.setup.wantsTopic(name))
      .map((topic) => ({ topic, readings: readingsOf(topic, this.#readings[end].get(topic.id ?? topic.name)) }))
    this.#readings[end] = new Map(topics.map(({ topic, readings }) => [topic.id ?? topic.name, readings]))
    // The offsets of a leader that does not respond are the last known ones.
    const readAt = (row: number): number => offsets.observedAt[row] ?? -Infinity
    const isEmpty = (row: number): boolean =>
      offsets.earliest[row] === offsets.latest[row] && now - readAt(row) <= maxAgeMs

    // Only a missing oldest time leaves the topic's value unknown, because that partition may have the topic's oldest
    // record. A partition without a newest time has no recent record, and can be ignored.
    const isUnanswered = ({ time }: Reading): boolean => end === 'oldest' && time < 0

    const due: Lookup[] = []
    for (const { topic, readings } of topics) {
      const mayBeRemote = end === 'oldest' && mayBeTiered(topic.name, view)
      for (const [index, reading] of readings.entries()) {
        const row = topic.first + index
        const offset = offsets[ends[end].column][row] ?? Number.NaN
        if (Number.isNaN(offset) || isEmpty(row)) continue
        if (offset === reading.offset) reading.confirmedAt = Math.max(reading.confirmedAt, readAt(row))
        const unmovedMs = view.service.tieredTopics.has(topic.name) ? Infinity : compactionMs
        const isCurrent = offset === reading.offset && !isUnanswered(reading)
        if (now - reading.askedAt >= (isCurrent ? unmovedMs : ends[end].everyMs))
          due.push({ row, reading, offset, mayBeRemote })
      }
    }
    const longestWaitingFirst = due.toSorted((a, b) => a.reading.askedAt - b.reading.askedAt || 0)
    const byLeader = Map.groupBy(longestWaitingFirst, ({ row }) => offsets.answeredBy[row])
    await Promise.all(
      answeringBrokers(view).map((broker) => {
        const places = this.#budgets.placesAt(broker.id, now)
        const withinBudget = byLeader.get(broker.id)?.filter((lookup) => places[storageOf(lookup)]-- > 0) ?? []
        return this.#lookUp(end, broker, withinBudget, offsets.layout)
      }),
    )

    return new Map(
      topics.flatMap(({ topic, readings }) => {
        const used = readings.filter((_, index) => !isEmpty(topic.first + index))
        if (used.some(isUnanswered)) return []
        const times = used.flatMap(({ time }) => (time < 0 ? [] : time))
        if (times.length === 0 || used.some(({ confirmedAt }) => now - confirmedAt > maxAgeMs)) return []
        return [[topic.name, times.reduce((a, b) => ends[end].pick(a, b))]]
      }),
    )
  }

  async #lookUp(
    end: RecordEnd,
    { id, address, text }: AnsweringBroker,
    lookups: readonly Lookup[],
    layout: Layout,
  ): Promise<void> {
    if (lookups.length === 0) return
    const now = this.setup.clock().mono
    const rows = Int32Array.from(lookups, ({ row }) => row).sort()
    const answer = await this.pool.request(
      address,
      (versions) => listOffsetsCall(versions, layout, rows, ends[end].position),
      this.pace.deadlineMs / 2 - requestMarginMs,
      'optional',
    )
    if (!answer.ok && answer.failure.isUnsent === true) return
    const times = answer.ok ? offsetsByRow(answer.value, layout) : undefined
    const missing = lookups.filter(({ row }) => times?.has(row) !== true)
    this.#budgets.noteFailed(id, missing, answer, now)
    if (answer.ok && missing.length > 0) {
      const detail = `ListOffsets: no time of the ${end} record for ${missing.length} of ${lookups.length} partitions`
      this.setup.counters.failed(text, { reason: 'protocol', detail })
    }
    for (const { row, reading, offset } of lookups) {
      const time = times?.get(row)
      reading.askedAt = now
      if (time !== undefined)
        Object.assign(reading, {
          time: end === 'newest' && time < 0 && offset === reading.offset ? reading.time : time,
          offset,
          confirmedAt: now,
        })
    }
  }
}

function readingsOf({ count }: Topic, known: readonly Reading[] = []): readonly Reading[] {
  if (known.length === count) return known
  return Array.from(
    { length: count },
    (_, i) => known[i] ?? { time: -1, offset: -1, askedAt: -Infinity, confirmedAt: -Infinity },
  )
}
