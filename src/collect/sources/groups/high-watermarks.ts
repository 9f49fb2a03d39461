/** The high watermarks that the source `groups` reads, each with the times of its request and its response. */
import { latest } from '../../kafka/list-offsets.ts'
import type { Pool } from '../../kafka/pool.ts'
import type { GroupLayout } from '../../../model/facts/groups.ts'
import { mapRows, type Layout, type Offsets, type Partitions } from '../../../model/facts/topology.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import type { TimedBrokerSetup } from '../broker-source.ts'
import { lastKnown } from '../offset-columns.ts'
import { offsetsRequests, readFromLeaders, type OffsetsRequests } from '../offsets.ts'

/**
 * By the partition's row in `layout`. A leader has read each value between `requestedAt` and `observedAt` (`mono` ms).
 * If a leader responded but the value is NaN, the leader is new and does not know its high watermark yet.
 */
export interface HighWatermarks extends Pick<Offsets, 'layout' | 'latest' | 'answeredBy' | 'observedAt'> {
  readonly requestedAt: Float64Array
}

export class HighWatermarkReader {
  readonly #pool: Pool
  readonly #setup: TimedBrokerSetup
  #requests: OffsetsRequests | undefined

  constructor(pool: Pool, setup: TimedBrokerSetup) {
    this.#pool = pool
    this.#setup = setup
  }

  /** Asks these brokers for the high watermark of every partition that a group consumes. */
  async read(
    { partitionOf }: GroupLayout,
    partitions: Partitions,
    brokers: readonly AnsweringBroker[],
  ): Promise<HighWatermarks> {
    const { layout } = partitions
    const leader = new Int32Array(partitions.leader.length).fill(-1)
    for (const row of partitionOf) leader[row] = partitions.leader[row] ?? -1
    this.#requests = offsetsRequests(this.#requests, { layout, leader })
    const columns = lastKnown(undefined, layout)
    const requestedAt = new Float64Array(leader.length).fill(this.#setup.clock().mono)
    await readFromLeaders(this.#pool, this.#setup, this.#requests, latest, brokers, columns)
    return {
      layout,
      latest: columns.latest,
      answeredBy: columns.answeredBy,
      observedAt: columns.observedAt,
      requestedAt,
    }
  }
}

/** For each partition of `layout`, the value that arrived last. `isUsable` can leave a reading's row out. */
export function newestOf(
  layout: Layout,
  readings: readonly (HighWatermarks | undefined)[],
  isUsable: (reading: HighWatermarks, from: number, row: number) => boolean = () => true,
): HighWatermarks {
  const { latest, answeredBy, observedAt } = lastKnown(undefined, layout)
  const requestedAt = observedAt.slice()
  for (const reading of readings) {
    if (reading === undefined) continue
    const rows = mapRows(reading.layout, layout)
    for (let row = 0; row < rows.length; row++) {
      const from = rows[row] ?? -1
      const isNewer = (reading.observedAt[from] ?? -Infinity) > (observedAt[row] ?? Infinity)
      if (!isNewer || !isUsable(reading, from, row)) continue
      latest[row] = reading.latest[from] ?? Number.NaN
      answeredBy[row] = reading.answeredBy[from] ?? Number.NaN
      observedAt[row] = reading.observedAt[from] ?? Number.NaN
      requestedAt[row] = reading.requestedAt[from] ?? Number.NaN
    }
  }
  return { layout, latest, answeredBy, observedAt, requestedAt }
}
