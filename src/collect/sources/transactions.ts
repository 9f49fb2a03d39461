/**
 * The source `transactions`: partitions in which an open transaction blocks `read_committed` consumers. One ListOffsets
 * request to each leader finds the partitions whose last stable offset is stuck. Only for those does the source ask
 * which producer is blocking (DescribeProducers), and what its coordinator reports (ListTransactions).
 */
import { errorCodes, type ApiVersions, type Call } from '../kafka/api.ts'
import { lastStable } from '../kafka/list-offsets.ts'
import { listTransactionsCall } from '../kafka/list-transactions.ts'
import { findRow, mapRows, topicsByName, type Layout, type Offsets, type Topic } from '../../model/facts/topology.ts'
import { transactionTopic, type BlockedPartition, type Transactions } from '../../model/facts/transactions.ts'
import { answeringBrokers, type AnsweringBroker } from './answering-brokers.ts'
import { BrokerSource, type TimedBrokerSetup } from './broker-source.ts'
import { readFromLeaders, offsetsRequests } from './offsets.ts'
import { describeProducers } from './producers.ts'
import { forEachRowInSlices, timed, type Poll, type Source } from './source.ts'
import { lastKnown } from './offset-columns.ts'

/** A transaction that blocks a partition for less than this is normal, and is not investigated. */
const minBlockedMs = 60_000
const maxPartitions = 1_000
/**
 * How long DescribeProducers is not repeated for a partition whose last stable offset stays the same. The same
 * transaction still blocks such a partition, and the response can be large.
 */
const describedForMs = 300_000
/** The limit for a response, which is enough for the offsets of several hundred thousand partitions. */
const maxFrameBytes = 16 * 1024 * 1024
/** The states in which a producer has no transaction, or in which all markers of its transaction have been written. */
const completedStates = new Set(['Empty', 'CompleteCommit', 'CompleteAbort', 'Dead'])

/**
 * A partition whose last stable offset is below its high watermark. It is tracked while the same transaction blocks it.
 */
interface BlockedByTransaction {
  readonly topic: string
  readonly partition: number
  leader: number
  records: number
  offset: number
  since: number
  /** The first offset of the blocking transaction. This field and `producerId` come from DescribeProducers. */
  start?: number | undefined
  producerId?: number | undefined
  /** Set if DescribeProducers has shown no open transaction. */
  isOnlyUnreplicated?: boolean
  /** When the leader last answered or denied DescribeProducers for the partition, in `mono` ms. */
  describedAt?: number
  isCompleted: boolean
  isUnknownToCoordinators: boolean
}

export class TransactionsSource extends BrokerSource<TimedBrokerSetup> implements Source<Transactions> {
  readonly apis = ['ApiVersions', 'ListOffsets', 'DescribeProducers', 'ListTransactions']
  #layout: Layout | undefined
  /** Keyed by the partition's index in `#layout`. */
  #blockages: ReadonlyMap<number, BlockedByTransaction> = new Map()

  constructor(setup: TimedBrokerSetup) {
    super(setup, maxFrameBytes)
  }

  async observe({ view }: Poll): Promise<Transactions | undefined> {
    const ends = view.offsets?.value
    // Retry in a second while the offsets are unknown, as after a start: the next regular poll is half a minute away.
    this.pace = ends === undefined ? { ...this.setup.pace, calmMs: 1_000, alertMs: 1_000 } : this.setup.pace
    if (ends === undefined) return undefined
    const coordinators = topicsByName(ends.layout).get(transactionTopic)
    if (coordinators === undefined) return { blocked: [], omitted: 0 }
    const brokers = answeringBrokers(view)
    this.pool.retainOnly(brokers.map(({ address }) => address))
    const stable = await this.#stableOffsets(ends, brokers)
    if (stable === undefined) return undefined
    if (this.#layout === undefined) this.#blockages = inherited(view.transactions?.value, ends.layout)
    const longBlocked = await this.#findLongBlocked(ends, stable)
    const worst = longBlocked.sort((a, b) => b.records - a.records).slice(0, maxPartitions)
    const blocked = await this.#withOpenTransaction(worst, brokers)
    return {
      blocked: await this.#withTransactionalIds(blocked, ends, coordinators, brokers),
      omitted: longBlocked.length - worst.length,
      hasUnread: [...this.#blockages.keys()].some((row) => Number.isNaN(stable[row])),
    }
  }

  /**
   * Reads each partition's last stable offset from the broker that reported its high watermark. The value is NaN if
   * that broker is no longer the leader.
   */
  async #stableOffsets(ends: Offsets, brokers: readonly AnsweringBroker[]): Promise<Float64Array | undefined> {
    const columns = lastKnown(undefined, ends.layout)
    const requests = timed(this.setup.counters, () =>
      offsetsRequests(undefined, { layout: ends.layout, leader: ends.answeredBy }),
    )
    const hasAnswer = await readFromLeaders(this.pool, this.setup, requests, lastStable, brokers, columns)
    return hasAnswer ? columns.latest : undefined
  }

  async #findLongBlocked(
    { layout, latest, earliest, answeredBy }: Offsets,
    stable: Float64Array,
  ): Promise<BlockedByTransaction[]> {
    const { mono } = this.setup.clock()
    const rowsBefore = this.#layout === undefined || this.#layout === layout ? undefined : mapRows(this.#layout, layout)
    const blockages = new Map<number, BlockedByTransaction>()
    const longBlocked: BlockedByTransaction[] = []
    await forEachRowInSlices(this.setup.counters, layout.partition.length, (row) => {
      const offset = stable[row] ?? Number.NaN
      const known = this.#blockages.get(rowsBefore?.[row] ?? row)
      if (known !== undefined && Number.isNaN(offset)) blockages.set(row, known)
      // The difference may be negative, because the high watermark was read before the last stable offset.
      const records = (latest[row] ?? Number.NaN) - offset
      if (!(records > 0)) return
      const isSame = known !== undefined && isSameTransaction(known, offset, earliest[row])
      const topic = layout.topics[layout.topicOf[row] ?? -1]?.name ?? ''
      const partition = layout.partition[row] ?? -1
      // Update the existing object instead of copying it. Copies would be costly, because every partition may have such
      // an object.
      const blockage: BlockedByTransaction = isSame
        ? known
        : {
            topic,
            partition,
            leader: -1,
            records,
            offset,
            since: mono,
            isCompleted: false,
            isUnknownToCoordinators: false,
          }
      blockage.offset = offset
      blockage.records = records
      blockage.leader = answeredBy[row] ?? -1
      blockages.set(row, blockage)
      if (mono - blockage.since >= minBlockedMs) longBlocked.push(blockage)
    })
    this.#layout = layout
    this.#blockages = blockages
    return longBlocked
  }

  /**
   * Keeps only the partitions that have an open transaction. In the others, the last stable offset is merely waiting
   * for replication.
   */
  async #withOpenTransaction(
    longBlocked: readonly BlockedByTransaction[],
    brokers: readonly AnsweringBroker[],
  ): Promise<BlockedByTransaction[]> {
    const { mono } = this.setup.clock()
    const due = longBlocked
      .filter((blockage) => needsDescription(blockage, mono))
      .sort((a, b) => (a.describedAt ?? -1) - (b.describedAt ?? -1))
    const replaced = new Set<BlockedByTransaction>()
    await Promise.all(
      [...Map.groupBy(due, ({ leader }) => leader)].map(async ([leader, led]) => {
        const broker = brokers.find(({ id }) => id === leader)
        if (broker === undefined) return
        const { responses } = await describeProducers(this.pool, broker.address, led, this.pace.deadlineMs / 4)
        for (const [blockage, described] of responses) {
          if (described?.errorCode === errorCodes.topicAuthorizationFailed) blockage.describedAt = mono
          if (described?.errorCode !== 0) continue
          const { start, producerId } = described.oldest ?? {}
          if (blockage.start !== undefined && blockage.start !== start) {
            Object.assign(blockage, { since: mono, isCompleted: false, isUnknownToCoordinators: false })
            replaced.add(blockage)
          }
          Object.assign(blockage, { start, producerId, isOnlyUnreplicated: start === undefined, describedAt: mono })
        }
      }),
    )
    return longBlocked.filter((blockage) => !replaced.has(blockage) && blockage.isOnlyUnreplicated !== true)
  }

  async #withTransactionalIds(
    blocked: readonly BlockedByTransaction[],
    { answeredBy }: Offsets,
    { first, count }: Topic,
    brokers: readonly AnsweringBroker[],
  ): Promise<readonly BlockedPartition[]> {
    const ids = [...new Set(blocked.flatMap(({ producerId }) => producerId ?? []))]
    const lists = await Promise.all(
      ids.length === 0
        ? []
        : brokers.map((broker) => this.#request(broker, (versions) => listTransactionsCall(versions, ids))),
    )
    const transactions = new Map(
      lists.flatMap((response) => response?.transactions ?? []).map((listed) => [listed.producerId, listed]),
    )
    const haveAllResponded =
      lists.every((response) => response?.errorCode === 0) &&
      answeredBy.subarray(first, first + count).every((leader) => brokers.some(({ id }) => id === leader))
    return blocked.map((blockage) => {
      const {
        topic,
        partition,
        records,
        since,
        start = blockage.offset,
        producerId,
        isCompleted,
        isUnknownToCoordinators,
      } = blockage
      const transaction = transactions.get(producerId ?? -1)
      // Set `isCompleted` and `isUnknownToCoordinators` now, but do not report them until the next poll. A single
      // response may mislead: the transaction may have just completed, or its coordinator may be moving.
      blockage.isCompleted ||= transaction !== undefined && completedStates.has(transaction.state)
      blockage.isUnknownToCoordinators = producerId !== undefined && transaction === undefined && haveAllResponded
      const { transactionalId } = transaction ?? {}
      return {
        topic,
        partition,
        records,
        since,
        start,
        producerId,
        transactionalId,
        isCompleted,
        isUnknownToCoordinators: isUnknownToCoordinators && blockage.isUnknownToCoordinators,
      }
    })
  }

  /** Resolves with undefined if there is no usable response, or if the broker is too old for the API. */
  async #request<T>(
    { address }: AnsweringBroker,
    call: (versions: ApiVersions) => Call<T> | undefined,
  ): Promise<T | undefined> {
    const answer = await this.pool.request(address, call, this.pace.deadlineMs / 4, 'optional')
    return answer.ok ? answer.value : undefined
  }
}

/**
 * The blocked partitions that this source reported before a reload restarted it. Without them, the alert about a
 * hanging transaction would resolve, and fire again when the transaction has been watched for long enough.
 */
function inherited(last: Transactions | undefined, layout: Layout): ReadonlyMap<number, BlockedByTransaction> {
  const blockages = new Map<number, BlockedByTransaction>()
  for (const blocked of last?.blocked ?? []) {
    const topic = topicsByName(layout).get(blocked.topic)
    if (topic === undefined) continue
    const start = blocked.producerId === undefined ? undefined : blocked.start
    blockages.set(findRow(layout, topic, blocked.partition), { ...blocked, start, offset: blocked.start, leader: -1 })
  }
  return blockages
}

/**
 * Whether to send DescribeProducers for the partition in this poll. Once retention has deleted the start of the
 * transaction, the last stable offset no longer identifies the transaction, so each poll has to ask.
 */
function needsDescription({ describedAt, offset, start = offset }: BlockedByTransaction, now: number): boolean {
  return describedAt === undefined || now - describedAt >= describedForMs || start !== offset
}

/**
 * Whether the same transaction still blocks the partition. Normally the last stable offset is then unchanged. But if
 * retention deletes the start of the transaction, the last stable offset moves up with the log start offset.
 */
function isSameTransaction(
  known: BlockedByTransaction,
  stableOffset: number,
  logStartOffset: number | undefined,
): boolean {
  return known.offset === stableOffset || (known.start !== undefined && logStartOffset === stableOffset)
}
