/** What the clients really wrote, processed and committed. Nothing here comes from the exporter. */
import { z } from 'zod'

export const clientEvent = z.discriminatedUnion('type', [
  z.object({ type: z.literal('wrote'), group: z.string(), id: z.number(), partition: z.string(), offset: z.number() }),
  z.object({ type: z.literal('read'), id: z.number() }),
  z.object({ type: z.literal('commits'), group: z.string(), offsets: z.record(z.string(), z.number()) }),
])

export interface GroupTruth {
  readonly read: number
  /** Unprocessed records between two processed ones. */
  readonly skipped: number
  /** The age of the oldest record that the group has not committed. */
  readonly lagSeconds: number
  /** By `TOPIC-PARTITION`. The end does not count a last transaction marker. */
  readonly offsets: Readonly<Record<string, { readonly committed: number | undefined; readonly end: number }>>
}

interface Log {
  readonly records: { readonly id: number; readonly offset: number; readonly atMs: number }[]
  /**
   * The last committed offset. It is kept after Kafka has expired the offset, because the same records are still
   * unread.
   */
  lastCommit: number
}

export class Truth {
  readonly #logs = new Map<string, Map<string, Log>>()
  readonly #commits = new Map<string, Readonly<Record<string, number>>>()
  readonly #read = new Set<number>()

  take(event: z.infer<typeof clientEvent>, atMs: number): void {
    if (event.type === 'read') return void this.#read.add(event.id)
    const logs = this.#logs.get(event.group) ?? new Map<string, Log>()
    this.#logs.set(event.group, logs)
    if (event.type === 'commits') {
      this.#commits.set(event.group, event.offsets)
      for (const [partition, log] of logs) log.lastCommit = event.offsets[partition] ?? log.lastCommit
      return
    }
    // Offset 0 also begins the log of a topic that was created again.
    if (event.offset === 0 || !logs.has(event.partition)) logs.set(event.partition, { records: [], lastCommit: 0 })
    logs.get(event.partition)?.records.push({ id: event.id, offset: event.offset, atMs })
  }

  of(group: string, nowMs: number): GroupTruth {
    let [read, skipped, oldestMs] = [0, 0, nowMs]
    const offsets: Record<string, GroupTruth['offsets'][string]> = {}
    for (const [partition, { records, lastCommit }] of this.#logs.get(group) ?? []) {
      const areRead = records.map(({ id }) => this.#read.has(id))
      const count = areRead.filter(Boolean).length
      read += count
      if (count > 0) skipped += areRead.lastIndexOf(true) - areRead.indexOf(true) + 1 - count
      oldestMs = Math.min(oldestMs, records.find(({ offset }) => offset >= lastCommit)?.atMs ?? nowMs)
      offsets[partition] = { committed: this.#commits.get(group)?.[partition], end: (records.at(-1)?.offset ?? -1) + 1 }
    }
    return { read, skipped, lagSeconds: (nowMs - oldestMs) / 1_000, offsets }
  }
}
