/**
 * Measures the canary's writes during a failover test. A stall is the time between two acknowledgements in one
 * partition, whichever brokers lead it. That is what a producer with unlimited retries experiences.
 */
import {
  isCanarySetupError,
  maxPartitionsPerWrite,
  type Canary,
  type CanaryAcknowledgement,
} from '../../../model/facts/canary.ts'
import { canaryPartitions } from '../../subjects/canary/causes.ts'
import type { Situation } from '../../situation.ts'

/** All times in this file are in `mono` ms. */
export interface Stall {
  readonly from: number
  readonly ms: number
}

interface PartitionWrites {
  acknowledgedAt: number | undefined
  /** The send time of the newest write that included a check for lost records. */
  checkedAt: number
  readonly isTimed: boolean
}

export class WriteMeter {
  acknowledged = 0
  lost = 0
  /** Whether a quota or an ACL held up the canary's writes. If so, a stall may not be the cluster's fault. */
  hadSetupProblem = false
  readonly #startedAt: number
  readonly #lostBefore: number
  readonly #partitions = new Map<number, PartitionWrites>()
  /** Broker id -> the send time of the newest write attempt that has been counted. */
  readonly #countedUntil = new Map<number, number>()
  #longest: Stall
  #fact: Canary
  #observedAt: number

  /**
   * Starts a measurement, or returns undefined if the canary is off. The `untimed` partitions are checked for lost
   * records, but their stalls do not count.
   */
  static startAt(
    { view, at }: Pick<Situation, 'view' | 'at'>,
    untimed: readonly number[] = [],
  ): WriteMeter | undefined {
    return view.canary && new WriteMeter(view.canary.value, at.mono, untimed)
  }

  private constructor(canary: Canary, startedAt: number, untimed: readonly number[]) {
    this.#fact = canary
    this.#startedAt = this.#observedAt = startedAt
    this.#lostBefore = canary.lostRecords
    this.#longest = { from: startedAt, ms: 0 }
    for (const { partitions = [] } of canary.byBroker.values()) {
      for (const partition of partitions)
        this.#partitions.set(partition, {
          acknowledgedAt: undefined,
          checkedAt: -Infinity,
          isTimed: !untimed.includes(partition),
        })
    }
  }

  /** The stall that has not ended yet. While writes succeed, it is shorter than the canary's interval. */
  get current(): Stall {
    const times = [...this.#partitions.values()]
      .filter(({ isTimed }) => isTimed)
      .map(({ acknowledgedAt }) => acknowledgedAt ?? this.#startedAt)
    const from = Math.min(this.#observedAt, ...times)
    return { from, ms: this.#observedAt - from }
  }

  get longest(): Stall {
    const { current } = this
    return current.ms > this.#longest.ms ? current : this.#longest
  }

  /** Whether every partition has taken a write since `time`, and has been checked for lost records. */
  isCheckedSince(time: number): boolean {
    return this.#partitions.size > 0 && [...this.#partitions.values()].every(({ checkedAt }) => checkedAt >= time)
  }

  observe({ view }: Pick<Situation, 'view'>): void {
    if (view.canary === undefined || view.canary.value === this.#fact) return
    const canary = view.canary.value
    this.#fact = canary
    this.#observedAt = view.canary.at.mono
    this.lost = canary.lostRecords - this.#lostBefore
    if (canary.topicState !== 'present') this.hadSetupProblem = true
    const writes: { sentAt: number; acknowledgement: CanaryAcknowledgement }[] = []
    for (const [id, { attempts }] of canary.byBroker) {
      const countedUntil = this.#countedUntil.get(id) ?? this.#startedAt
      const added = attempts.slice(attempts.findLastIndex(({ sentAt }) => sentAt.mono <= countedUntil) + 1)
      for (const { sentAt, error, acknowledgement } of added) {
        this.#countedUntil.set(id, sentAt.mono)
        if (isCanarySetupError(error)) this.hadSetupProblem = true
        if (acknowledgement !== undefined) writes.push({ sentAt: sentAt.mono, acknowledgement })
      }
    }
    // Sort by time, because the old and the new leader of a partition can both have acknowledged writes since the
    // canary's last report.
    writes.sort((a, b) => a.acknowledgement.at - b.acknowledgement.at)
    for (const { sentAt, acknowledgement } of writes) this.#count(sentAt, acknowledgement)
    this.#dropUnwritten(view, canary)
  }

  #count(sentAt: number, { at, partitions, checked }: CanaryAcknowledgement): void {
    for (const partition of partitions) {
      const writes = this.#partitions.get(partition)
      if (writes === undefined) continue
      this.acknowledged++
      this.#endStall(writes, at)
      if (checked.includes(partition)) writes.checkedAt = Math.max(writes.checkedAt, sentAt)
    }
  }

  #endStall(writes: PartitionWrites, at: number): void {
    const from = writes.acknowledgedAt ?? at
    if (writes.isTimed && at - from > this.#longest.ms) this.#longest = { from, ms: at - from }
    writes.acknowledgedAt = Math.max(from, at)
  }

  /**
   * Drops the partitions that the canary no longer writes to. The canary writes to a limited number of partitions for
   * each leader, and a new leader may already have that many. The stall of a dropped partition ends with the election,
   * because no write will end it.
   */
  #dropUnwritten({ topology }: Situation['view'], { topic, byBroker }: Canary): void {
    for (const { partition, leader } of canaryPartitions(topology?.value, topic)) {
      const writes = this.#partitions.get(partition)
      const written = byBroker.get(leader)?.partitions ?? []
      if (writes === undefined || written.length < maxPartitionsPerWrite) continue
      // The canary chooses the lowest partition numbers.
      if (written.some((other) => other >= partition)) continue
      this.#endStall(writes, this.#observedAt)
      this.#partitions.delete(partition)
    }
  }
}
