/**
 * The source `replicas`: asks each replica of the partitions that replica-selection.ts selects for its log end offset.
 * While every partition is healthy, no request is sent.
 */
import { rowsOf, latest, listOffsetsCall, newestTimestamp, replicaLogEnd } from '../kafka/list-offsets.ts'
import type { ListedOffsets, Position } from '../kafka/list-offsets.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { noLeader, type Layout, type ReplicaEnds } from '../../model/facts/topology.ts'
import { answeringBrokers, type AnsweringBroker } from './answering-brokers.ts'
import { BrokerSource } from './broker-source.ts'
import { ReplicaSelection } from './replica-selection.ts'
import { inSlices, requestMarginMs, rowsPerSlice, timed, type Poll, type Source } from './source.ts'
import { indexOfRow } from '../../model/helpers/int-lists.ts'

/**
 * The newest record timestamp is requested for at most this many partitions per broker, because each lookup may cost a
 * disk read.
 */
const maxTimestampLookups = 500

/**
 * The poll's result if no partition is selected. It is always the same object for a layout, so that the store sees that
 * nothing has changed.
 */
const noEnds = memoize((layout: Layout): ReplicaEnds => ({ layout, byBroker: new Map() }))

export class ReplicasSource extends BrokerSource implements Source<ReplicaEnds> {
  readonly apis = ['ApiVersions', 'ListOffsets']
  readonly #selection = new ReplicaSelection()

  async observe({ view }: Poll): Promise<ReplicaEnds | undefined> {
    const partitions = view.topology?.value.partitions
    if (partitions === undefined) return undefined
    if (view.service.replication !== 'isr') return noEnds(partitions.layout)
    const brokers = answeringBrokers(view)
    const answering = new Set(brokers.map(({ id }) => id))
    const due = await inSlices(this.setup.counters, this.#selection.rowsByBroker(view, partitions, answering))
    const targets = brokers.filter(({ id }) => due.has(id))
    this.pool.retainOnly(targets.map(({ address }) => address))
    const { layout, leader } = partitions
    if (targets.length === 0) return noEnds(layout)
    const byBroker = await Promise.all(
      targets.map(async (broker) => {
        const rows = Int32Array.from(due.get(broker.id) ?? [])
        const leaderless = rows.filter((row) => leader[row] === noLeader).subarray(0, maxTimestampLookups)
        const [logEndOffset, newestTimestamps] = await Promise.all([
          this.#listOffsets(broker, layout, rows, rows, replicaLogEnd),
          this.#listOffsets(broker, layout, leaderless, rows, newestTimestamp),
        ])
        // Request the high watermark after the log end offset, so that records written in between do not look
        // unreplicated.
        const led = rows.filter((row) => leader[row] === broker.id)
        const highWatermark = await this.#listOffsets(broker, layout, led, rows, latest)
        return [broker.id, { rows, logEndOffset, highWatermark, newestTimestamp: newestTimestamps }] as const
      }),
    )
    return { layout, byBroker: new Map(byBroker) }
  }

  /** Requests the offsets of `rows`, which are among `allRows`. The result is parallel to `allRows`. */
  async #listOffsets(
    { address }: AnsweringBroker,
    layout: Layout,
    rows: Int32Array,
    allRows: Int32Array,
    position: Position,
  ): Promise<Float64Array> {
    const { counters } = this.setup
    const ends = new Float64Array(allRows.length).fill(Number.NaN)
    for (let from = 0; from < rows.length; from += rowsPerSlice) {
      const part = rows.subarray(from, from + rowsPerSlice)
      const answer = await this.pool.request(
        address,
        (versions) => timed(counters, () => listOffsetsCall(versions, layout, part, position)),
        this.pace.deadlineMs / 2 - requestMarginMs,
        position === newestTimestamp ? 'optional' : 'needed',
      )
      if (!answer.ok) break
      timed(counters, () => storeOffsets(answer.value, layout, allRows, ends))
    }
    return ends
  }
}

function storeOffsets(listed: ListedOffsets, layout: Layout, rows: Int32Array, ends: Float64Array): void {
  const listedRows = rowsOf(listed, layout)
  for (let i = 0; i < listedRows.length; i++) {
    const index = indexOfRow(rows, listedRows[i] ?? -1)
    if (index >= 0) ends[index] = listed.offsets[i] ?? Number.NaN
  }
}
