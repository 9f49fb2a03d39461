/** Batches and limits the ListOffsets requests by time (time-index.ts), because each makes a broker read its disk. */
import type { Layout, Partitions } from '../../../model/facts/topology.ts'
import { wallOf, type Clock } from '../../../model/time/instant.ts'
import { listOffsetsCall, newestTimestamp, type Position, type Times } from '../../kafka/list-offsets.ts'
import { notOffered } from '../../kafka/api.ts'
import type { Pool } from '../../kafka/pool.ts'
import type { TimeBudget } from '../time-budget.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import { SearchBudgets, storageOf, type Search } from '../search-budgets.ts'
import { offsetsByRow } from '../tier-offsets.ts'
import type { TimeIndex } from './time-index.ts'

/** A group's position in a partition, whose age is not known yet. */
export interface PositionWithoutAge extends Search {
  readonly row: number
  readonly leader: number
  readonly index: TimeIndex
  readonly offset: number
  readonly maxLagMs: number
}

interface TimeQuery extends PositionWithoutAge {
  readonly at: number
}

interface Failures {
  readonly inRow: number
  readonly retryAt: number
  /**
   * The most partitions in the retry. It is half the size of the request that failed, because one slow partition fails
   * all others in its request.
   */
  readonly maxPartitions: number
}

/**
 * The most requests to one leader in `windowMs`. That is enough to find the age of one position in each partition that
 * the requests list.
 */
const maxRequests = 8
const windowMs = 15_000
/**
 * After this many failures in a row, a partition's lookup counts as failed. A single failure may be only a leader
 * change, or the end of the poll's time.
 */
const maxFailures = 3
/**
 * The pause after `maxFailures` failures in a row. Remote storage that is too slow now will not be faster at the next
 * poll.
 */
const retryMs = 60_000
/**
 * A search that may read remote storage is sent only if the poll has this much time left. With less, a timeout would
 * not show that remote storage is slow.
 */
const minRemoteMs = 1_000

export class TimeLookups {
  readonly #pool: Pick<Pool, 'request'>
  readonly #clock: Clock
  readonly #budgets = new SearchBudgets()
  readonly #failures = new WeakMap<TimeIndex, Failures>()
  /** Broker id -> its requests in the current window. */
  readonly #sent = new Map<number, number>()
  #windowFrom = -Infinity

  constructor(pool: Pick<Pool, 'request'>, clock: Clock) {
    this.#pool = pool
    this.#clock = clock
  }

  /**
   * Whether no better estimate for this position can be expected soon: the leader gets no such search at present, the
   * index is full, or the lookup has failed `maxFailures` times in a row.
   */
  hasFailed(position: PositionWithoutAge, now: number): boolean {
    const { index, leader } = position
    if (this.#budgets.placesAt(leader, now)[storageOf(position)] === 0) return true
    return index.isFull || (this.#failures.get(index)?.inRow ?? 0) >= maxFailures
  }

  /**
   * Adds responses to the indexes until the positions' ages at `now` are known, or a limit is reached. Times are `mono`
   * ms.
   */
  async search(
    positions: readonly PositionWithoutAge[],
    { layout }: Partitions,
    brokers: readonly AnsweringBroker[],
    { now, budget }: { readonly now: number; readonly budget: TimeBudget },
  ): Promise<void> {
    if (now - this.#windowFrom >= windowMs) {
      this.#windowFrom = now
      this.#sent.clear()
    }
    // Put the partitions that failed last at the end. A failure ends a leader's requests for this poll, so they would
    // otherwise keep the others from being searched.
    const retryAt = ({ index }: PositionWithoutAge): number => this.#failures.get(index)?.retryAt ?? 0
    const byLeader = Map.groupBy(
      positions.toSorted((a, b) => retryAt(a) - retryAt(b)),
      ({ leader }) => leader,
    )
    await Promise.all(
      brokers.map(async (broker) => {
        const { id } = broker
        for (let sent = this.#sent.get(id) ?? 0; sent < maxRequests; sent++) {
          const questions = this.#questionsFor(id, byLeader.get(id) ?? [], now)
          const askedAt = this.#clock()
          const neededMs = questions.some(({ mayBeRemote }) => mayBeRemote) ? minRemoteMs : 0
          if (questions.length === 0 || budget.leftMs <= neededMs) return
          this.#sent.set(id, sent + 1)
          await this.#readNewest(broker, layout, questions, budget)
          const ready = questions.filter(({ index }) => index.newestAt !== undefined)
          const times = ready.map(({ at }) => wallOf(at, askedAt))
          const offsets = await this.#request(broker, layout, ready, times, budget)
          for (const { row, index, at } of questions) this.#take(index, at, offsets.get(row), questions.length, now)
          if (offsets.size === 0) return
        }
      }),
    )
  }

  /**
   * Reads each partition's newest timestamp. Once is enough, because the index covers only records that exist already.
   * The request reads no remote storage.
   */
  async #readNewest(
    broker: AnsweringBroker,
    layout: Layout,
    positions: readonly PositionWithoutAge[],
    budget: TimeBudget,
  ): Promise<void> {
    const due = positions.filter(({ index }) => index.newestAt === undefined)
    const times = await this.#request(broker, layout, due, newestTimestamp, budget)
    const { mono, wall } = this.#clock()
    for (const { row, index } of due) {
      const time = times.get(row)
      if (time !== undefined) index.newestAt = time < 0 ? Number.NaN : mono - (wall - time)
      // Go on without the newest timestamp, because a server that never returns it may still answer the searches.
      else if ((this.#failures.get(index)?.inRow ?? 0) >= maxFailures - 1) index.newestAt = Number.NaN
    }
  }

  /**
   * Sends one request, and resolves with the reply for each partition's row. The reply is -1 if the leader finds
   * nothing or is too old for the request. A row that failed is missing.
   */
  async #request(
    { id, address }: AnsweringBroker,
    layout: Layout,
    positions: readonly PositionWithoutAge[],
    at: Position | Times,
    budget: TimeBudget,
  ): Promise<ReadonlyMap<number, number>> {
    if (positions.length === 0) return new Map()
    const rows = Int32Array.from(positions, ({ row }) => row)
    const answer = await this.#pool.request(
      address,
      (versions) => listOffsetsCall(versions, layout, rows, at),
      budget.requestMs,
      'optional',
    )
    if (answer === notOffered) return new Map(positions.map(({ row }) => [row, -1]))
    const replies = answer.ok ? offsetsByRow(answer.value, layout) : new Map<number, number>()
    const unanswered = positions.filter(({ row }) => !replies.has(row))
    if (at !== newestTimestamp) this.#budgets.noteFailed(id, unanswered, answer, this.#clock().mono)
    return replies
  }

  /**
   * The next searches to send to a leader, in ascending order of rows. There is at most one for each partition, because
   * a request can list a partition only once.
   */
  #questionsFor(leader: number, positions: readonly PositionWithoutAge[], now: number): readonly TimeQuery[] {
    const byRow = new Map<number, TimeQuery>()
    const places = this.#budgets.placesAt(leader, now)
    let room = Infinity
    for (const position of positions) {
      if (byRow.size >= room) break
      const { row, index, offset, maxLagMs } = position
      const { retryAt = now, maxPartitions = room } = this.#failures.get(index) ?? {}
      if (byRow.has(row) || index.isFull || now < retryAt || byRow.size >= maxPartitions) continue
      if (places[storageOf(position)] === 0) continue
      const at = index.date(offset, maxLagMs, now).askFor
      if (at === undefined) continue
      places[storageOf(position)]--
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
    index.add(at, offset)
  }
}
