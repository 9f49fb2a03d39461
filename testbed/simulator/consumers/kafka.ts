/** What Kafka stores in a story of consumers: the partitions' logs, and each group's members and offsets. */
import type { ApplicationSetup } from './story.ts'

export class Log {
  readonly topic: string
  readonly partition: number
  start = 0
  end = 0
  readonly #batches: { readonly end: number; readonly at: number }[] = []

  constructor(topic: string, partition: number) {
    this.topic = topic
    this.partition = partition
  }

  append(records: number, at: number): void {
    this.end += records
    this.#batches.push({ end: this.end, at })
  }

  deleteOlderThan(time: number): void {
    this.start = Math.max(this.start, this.#batches.findLast(({ at }) => at < time)?.end ?? 0)
  }

  /** When the record at this offset was written, or Infinity if it has not been written yet. */
  writtenAt(offset: number): number {
    const before = this.#batches.findLastIndex(({ end }) => end <= offset)
    return this.#batches[before + 1]?.at ?? Infinity
  }
}

export interface Commit {
  readonly offset: number
  /**
   * The offset that Kafka reports. A share group's stored start offset is behind by the last acknowledged batch, and
   * the coordinator corrects only the lag for this: end offset - start offset - deliveryCompleteCount.
   */
  readonly stored: number
  readonly at: number
}

export class Group {
  readonly id: string
  readonly type: ApplicationSetup['type']
  readonly commits = new Map<Log, Commit>()
  state: 'Empty' | 'Stable' | 'PreparingRebalance' = 'Empty'
  assigned: readonly Log[] = []
  #emptySince = -Infinity

  constructor(id: string, type: ApplicationSetup['type']) {
    this.id = id
    this.type = type
  }

  /** Kafka deletes an empty group with its last offset. */
  get exists(): boolean {
    return this.state !== 'Empty' || this.commits.size > 0
  }

  join(assigned: readonly Log[], isRebalancing: boolean): void {
    this.state = isRebalancing ? 'PreparingRebalance' : 'Stable'
    this.assigned = assigned
  }

  leave(now: number): void {
    this.state = 'Empty'
    this.assigned = []
    this.#emptySince = now
  }

  commit(log: Log, offset: number, at: number): void {
    const stored = this.type === 'share' ? Math.max(log.start, this.commits.get(log)?.offset ?? offset) : offset
    this.commits.set(log, { offset, stored: Math.min(stored, offset), at })
  }

  /**
   * Follows `offsetExpirationCondition` of Kafka's group classes. An empty classic group counts from when it became
   * empty, and all others from each partition's last commit. Subscribed topics and share groups never expire.
   */
  expireOffsets(now: number, retentionSeconds: number): void {
    if (this.type === 'share') return
    for (const [log, { at }] of this.commits) {
      if (this.assigned.some(({ topic }) => topic === log.topic)) continue
      const since = this.type === 'classic' && this.state === 'Empty' ? this.#emptySince : at
      if (now - since >= retentionSeconds) this.commits.delete(log)
    }
  }
}
