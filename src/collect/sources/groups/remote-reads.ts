/**
 * Limits the Fetch requests that make a broker read remote storage. A group that replays a tiered topic is at a new
 * position in every poll, and the batch header at each position would cost a download. So the group's last header is
 * reused for a while.
 */
import { earliestLocal } from '../../kafka/list-offsets.ts'
import type { Pool } from '../../kafka/pool.ts'
import type { Layout, Partitions } from '../../../model/facts/topology.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import { tierOffsets } from '../tier-offsets.ts'

const reuseMs = 300_000
/** The pause after a read that returned no header, for example because remote storage is slow. */
const retryMs = 60_000
/**
 * A header is no longer reused once the group has consumed this share of its lag since the header's offset, because it
 * is then too imprecise.
 */
const maxProgress = 0.1

interface GroupPosition {
  readonly row: number
  readonly from: number
}

export class RemoteReads {
  readonly #pool: Pick<Pool, 'request'>
  /** The last read for each group and partition, by name, because rows change with the topics. */
  readonly #reads = new Map<string, { readonly from: number; readonly at: number }>()
  #localStarts: ReadonlyMap<number, number> = new Map()
  #layout: Layout | undefined

  constructor(pool: Pick<Pool, 'request'>) {
    this.#pool = pool
  }

  /** Finds out which offsets of these partitions are only in remote storage. It needs no ACL for topic configs. */
  async locate(
    rows: readonly number[],
    partitions: Partitions,
    brokers: readonly AnsweringBroker[],
    now: number,
    deadlineMs: number,
  ): Promise<void> {
    for (const [key, { at }] of this.#reads) if (now - at >= reuseMs) this.#reads.delete(key)
    this.#localStarts = await tierOffsets(this.#pool, brokers, partitions, rows, earliestLocal, deadlineMs)
    this.#layout = partitions.layout
  }

  isRemote({ row, from }: GroupPosition): boolean {
    return from < (this.#localStarts.get(row) ?? -1)
  }

  /**
   * Returns the write time that stands in for the position's own, or NaN if there is none yet. Undefined means that the
   * caller should fetch the header. `fetched` has the results of the partition's earlier fetches.
   */
  reuse(
    group: string,
    { row, from }: GroupPosition,
    end: number,
    fetched: ReadonlyMap<number, { readonly writtenAt?: number }>,
    now: number,
  ): number | undefined {
    const layout = this.#layout
    if (layout === undefined || !this.isRemote({ row, from })) return undefined
    const key = `${layout.topics[layout.topicOf[row] ?? -1]?.name ?? ''} ${layout.partition[row] ?? -1} ${group}`
    const last = this.#reads.get(key)
    const result = last && fetched.get(last.from)
    if (last !== undefined && result !== undefined) {
      const { writtenAt = Number.NaN } = result
      const isNear = from >= last.from && from - last.from <= maxProgress * (end - last.from)
      if (Number.isNaN(writtenAt) ? now - last.at < retryMs : isNear) return writtenAt
    }
    this.#reads.set(key, { from, at: now })
    return undefined
  }
}
