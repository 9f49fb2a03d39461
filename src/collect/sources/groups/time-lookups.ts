/** Batches and rations the ListOffsets requests by time (time-index.ts), because each makes a broker read its disk. */
import { groupBy } from '../../../model/helpers/group-by.ts'
import type { Partitions } from '../../../model/facts/topology.ts'
import { wallOf, type Clock } from '../../../model/time/instant.ts'
import { listOffsetsCall } from '../../kafka/list-offsets.ts'
import type { Pool } from '../../kafka/pool.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import { offsetsByRow } from '../tier-offsets.ts'
import type { TimeIndex } from './time-index.ts'

/** A group's position in a partition. */
export interface Undated {
  readonly row: number
  readonly index: TimeIndex
  readonly offset: number
  readonly maxLagMs: number
}

interface Failures {
  readonly inRow: number
  readonly retryAt: number
  /** Half the size of the request that failed, because one slow partition fails all others in it. */
  readonly maxPartitions: number
}

const maxPartitionsPerRequest = 200
/** For each leader. That many requests date one position in each of their partitions. */
const maxRequests = 8
const windowMs = 15_000
/** A single failure may be a leader change, or the end of the poll's time. */
const maxFailures = 3
/** After that many. Remote storage that is too slow now will not be faster at the next poll. */
const retryMs = 60_000

export class TimeLookups {
  readonly #pool: Pick<Pool, 'request'>
  readonly #clock: Clock
  readonly #failures = new WeakMap<TimeIndex, Failures>()
  /** Broker id -> its requests in the current window. */
  readonly #sent = new Map<number, number>()
  #windowFrom = -Infinity

  constructor(pool: Pick<Pool, 'request'>, clock: Clock) {
    this.#pool = pool
    this.#clock = clock
  }

  /** Whether no better answer can be expected soon. */
  hasFailed(index: TimeIndex): boolean {
    return index.isFull || (this.#failures.get(index)?.inRow ?? 0) >= maxFailures
  }

  /** Adds answers to the indexes until the positions are dated as of `now`, or a limit is reached. Times are `mono` ms. */
  async search(
    positions: readonly Undated[],
    { layout, leader }: Partitions,
    brokers: readonly AnsweringBroker[],
    { now, until }: { readonly now: number; readonly until: number },
  ): Promise<void> {
    if (now - this.#windowFrom >= windowMs) {
      this.#windowFrom = now
      this.#sent.clear()
    }
    // The partitions take turns, because a failure ends a leader's requests for this poll.
    const retryAt = ({ index }: Undated): number => this.#failures.get(index)?.retryAt ?? 0
    const byLeader = groupBy(
      positions.toSorted((a, b) => retryAt(a) - retryAt(b)),
      ({ row }) => leader[row],
    )
    await Promise.all(
      brokers.map(async ({ id, address }) => {
        for (let sent = this.#sent.get(id) ?? 0; sent < maxRequests; sent++) {
          const questions = this.#questionsFor(byLeader.get(id) ?? [], now)
          const askedAt = this.#clock()
          if (questions.length === 0 || askedAt.mono >= until) return
          this.#sent.set(id, sent + 1)
          const rows = Int32Array.from(questions, ({ row }) => row)
          const times = questions.map(({ at }) => wallOf(at, askedAt))
          const answer = await this.#pool.request(
            address,
            (versions) => listOffsetsCall(versions, layout, rows, times),
            until - askedAt.mono,
            'optional',
          )
          const offsets = answer.ok ? offsetsByRow(answer.value, layout) : undefined
          for (const { row, index, at } of questions) this.#take(index, at, offsets?.get(row), rows.length, now)
          if (!answer.ok) return
        }
      }),
    )
  }

  /** One for each partition, in ascending order, because a request can list a partition only once. */
  #questionsFor(positions: readonly Undated[], now: number): readonly (Undated & { readonly at: number })[] {
    const byRow = new Map<number, Undated & { readonly at: number }>()
    let room = maxPartitionsPerRequest
    for (const position of positions) {
      if (byRow.size >= room) break
      const { row, index, offset, maxLagMs } = position
      const { retryAt = now, maxPartitions = room } = this.#failures.get(index) ?? {}
      if (byRow.has(row) || index.isFull || now < retryAt || byRow.size >= maxPartitions) continue
      const at = index.date(offset, maxLagMs, now).askFor
      if (at === undefined) continue
      byRow.set(row, { ...position, at })
      room = Math.min(room, maxPartitions)
    }
    return [...byRow.values()].sort((a, b) => a.row - b.row)
  }

  #take(index: TimeIndex, at: number, offset: number | undefined, partitions: number, now: number): void {
    if (offset === undefined) {
      const inRow = (this.#failures.get(index)?.inRow ?? 0) + 1
      const retryAt = now + (inRow < maxFailures ? windowMs : retryMs)
      this.#failures.set(index, { inRow, retryAt, maxPartitions: Math.ceil(partitions / 2) })
      return
    }
    this.#failures.delete(index)
    index.add(at, offset < 0 ? Infinity : offset)
  }
}
