/**
 * The source `timestamps`: the time of each topic's oldest and newest record. Each lookup makes a leader read its disk or
 * remote storage, so lookups are rationed, and repeated mainly after an offset has moved.
 */
import type { RecordEnd, Timestamps } from '../../model/facts/timestamps.ts'
import type { Layout, Offsets, Topic } from '../../model/facts/topology.ts'
import { groupBy } from '../../model/helpers/group-by.ts'
import type { View } from '../../model/view.ts'
import { listOffsetsCall, newestTimestamp, oldestTimestamp } from '../kafka/list-offsets.ts'
import { answeringBrokers, type AnsweringBroker } from './answering-brokers.ts'
import { BrokerSource, type TimedBrokerSetup } from './broker-source.ts'
import { requestMarginMs, type Poll, type Source } from './source.ts'
import { offsetsByRow } from './tier-offsets.ts'

interface Setup extends TimedBrokerSetup {
  readonly wantsTopic: (topic: string) => boolean
}

/** What is known about one end of a partition. `askedAt` and `confirmedAt` are in `mono` ms. */
interface Reading {
  /** -1 if the leader has none, as for the newest record once all segments are in remote storage. */
  time: number
  /** The log start offset or the high watermark to which `time` belongs. */
  offset: number
  askedAt: number
  confirmedAt: number
}

interface Lookup {
  readonly row: number
  readonly reading: Reading
  readonly offset: number
  readonly mayBeRemote: boolean
}

const ends = {
  oldest: { position: oldestTimestamp, column: 'earliest', everyMs: 300_000, pick: Math.min },
  newest: { position: newestTimestamp, column: 'latest', everyMs: 55_000, pick: Math.max },
} as const
/** For how long a time is used after its offset has moved. */
const maxAgeMs = 900_000
/** Compaction removes records without moving an offset. A tiered topic is never compacted. */
const compactionMs = 3_600_000
const remotePauseMs = 600_000
/** For each leader, end and poll. */
const maxLookups = { local: 250, remote: 5 }

export class TimestampsSource extends BrokerSource<Setup> implements Source<Timestamps> {
  readonly apis = ['ApiVersions', 'ListOffsets']
  /** By topic and partition. */
  readonly #readings: Record<RecordEnd, ReadonlyMap<string, readonly Reading[]>> = {
    oldest: new Map(),
    newest: new Map(),
  }

  /** Broker id -> until when (`mono` ms). A hanging remote read can hold one of the broker's request threads. */
  readonly #remotePauses = new Map<number, number>()

  async observe({ view }: Poll): Promise<Timestamps | undefined> {
    const offsets = view.offsets?.value
    if (offsets === undefined) return { oldest: new Map(), newest: new Map() }
    this.pool.retainOnly(answeringBrokers(view).map(({ address }) => address))
    // The oldest comes last, because remote storage may hold up the connection.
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

    const due: Lookup[] = []
    for (const { topic, readings } of topics) {
      const mayBeRemote = end === 'oldest' && mayBeTiered(topic.name, view)
      for (const [index, reading] of readings.entries()) {
        const row = topic.first + index
        const offset = offsets[ends[end].column][row] ?? Number.NaN
        if (Number.isNaN(offset) || isEmpty(row)) continue
        if (offset === reading.offset) reading.confirmedAt = Math.max(reading.confirmedAt, readAt(row))
        const unmovedMs = view.service.tieredTopics.has(topic.name) ? Infinity : compactionMs
        if (now - reading.askedAt >= (offset === reading.offset ? unmovedMs : ends[end].everyMs))
          due.push({ row, reading, offset, mayBeRemote })
      }
    }
    const allowed = due.filter(
      ({ row, mayBeRemote }) => !mayBeRemote || now >= (this.#remotePauses.get(offsets.answeredBy[row] ?? -1) ?? now),
    )
    const byLeader = groupBy(allowed, ({ row }) => offsets.answeredBy[row])
    await Promise.all(
      answeringBrokers(view).map((broker) =>
        this.#lookUp(end, broker, rationed(byLeader.get(broker.id) ?? []), offsets.layout),
      ),
    )

    return new Map(
      topics.flatMap(({ topic, readings }) => {
        const used = readings.filter((_, index) => !isEmpty(topic.first + index))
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
    const times = answer.ok ? offsetsByRow(answer.value, layout) : undefined
    const missing = lookups.filter(({ row }) => times?.has(row) !== true)
    if (missing.some(({ mayBeRemote }) => mayBeRemote)) this.#remotePauses.set(id, now + remotePauseMs)
    if (answer.ok && missing.length > 0) {
      const detail = `ListOffsets: no time of the ${end} record for ${missing.length} of ${lookups.length} partitions`
      this.setup.counters.failed(text, { reason: 'protocol', detail })
    }
    for (const { row, reading, offset } of lookups) {
      const time = times?.get(row)
      reading.askedAt = now
      if (time !== undefined)
        Object.assign(reading, {
          time: time < 0 && offset === reading.offset ? reading.time : time,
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

function mayBeTiered(topic: string, { configs, service }: View): boolean {
  return (
    service.tieredTopics.has(topic) ||
    configs?.value.topics.has(topic) !== true ||
    configs.value.deniedTopics.has(topic)
  )
}

/** Those that have waited longest. */
function rationed(due: readonly Lookup[]): readonly Lookup[] {
  const sorted = due.toSorted((a, b) => a.reading.askedAt - b.reading.askedAt || 0)
  return [
    ...sorted.filter(({ mayBeRemote }) => !mayBeRemote).slice(0, maxLookups.local),
    ...sorted.filter(({ mayBeRemote }) => mayBeRemote).slice(0, maxLookups.remote),
  ]
}
