/**
 * Computes the consumer lag in seconds: for each group and partition, when the oldest unconsumed record was written.
 *
 * Usually the history of high watermarks (record-times.ts) gives that time without a request. If the history is too
 * short, or the group's committed offset has stopped advancing, the header of the record's batch is fetched once. The
 * header also shows whether any consumable record is left. Reads from remote storage are limited (remote-reads.ts).
 * Without the Read ACL, or if a Fetch could harm the leader, the time of a record that predates the history is looked
 * up in its partition's time index (time-index.ts).
 */
import { errorCodes } from '../../kafka/api.ts'
import {
  fetchBatchHeadersCall,
  isThrottledFetch,
  type BatchHeader,
  type FetchedBatch,
} from '../../kafka/fetch-batch-header.ts'
import { Pool } from '../../kafka/pool.ts'
import type { Commits } from '../../../model/facts/groups.ts'
import { stretchedDeadlineMs } from '../../../model/facts/response-times.ts'
import { defaultGroupLimits } from '../../../model/settings/group-limits.ts'
import { limitsOfAll } from '../../../model/settings/limit-matching.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { mapRows, type Layout, type Offsets, type Partitions } from '../../../model/facts/topology.ts'
import type { Observed, View } from '../../../model/view.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import type { TimedBrokerSetup } from '../broker-source.ts'
import { mayBeTiered } from '../search-budgets.ts'
import { maxAwaitedMs } from './coordinator.ts'
import { earlierCommits, type PolledCommits } from './earlier-commits.ts'
import { RecordTimes, type Span } from './record-times.ts'
import { TimeBudget } from '../time-budget.ts'
import { RemoteReads } from './remote-reads.ts'
import { TimeIndex } from './time-index.ts'
import { TimeLookups, type PositionWithoutAge } from './time-lookups.ts'
import { forEachRowInSlices } from '../source.ts'
import type { HighWatermarks } from './high-watermarks.ts'
import { withoutStuckWrites } from './stuck-writes.ts'

const offsetOutOfRange = 1
/**
 * The Fetch errors which mean that the leader has moved or its disk has failed. The next poll retries with the new
 * leader.
 */
const transientErrors: ReadonlySet<number> = new Set([errorCodes.notLeaderOrFollower, errorCodes.storageError])
/** If a batch has not arrived after this many polls, the estimate from high watermarks is used. */
const maxAttempts = 3
/**
 * A topic that cannot be fetched is retried only after this delay: a missing ACL or an unsupported format is not fixed
 * quickly.
 */
const deniedRetryMs = 300_000
/**
 * How long the details of an offset stay cached after a group was last seen at that offset. This time outlasts an outage of the coordinator.
 */
const positionTtlMs = 600_000
/** The limit of fetched bytes from one leader in one poll. */
const maxBytesPerLeader = 8 * 1024 * 1024
/** The size limit of one Fetch response. Kafka returns the first batch even if it is larger. */
const maxBytesPerRequest = 1024 * 1024
const maxPartitionsPerRequest = 100
/** Most batches fit within this size. A larger batch is fetched again in a separate request. */
const bytesPerPartition = 32 * 1024
/** The maximum number of offsets that one poll can look up on one leader. */
const maxPositionsPerLeader = (maxBytesPerLeader / maxBytesPerRequest) * maxPartitionsPerRequest
/**
 * No lookup by time is made until the exporter has known a record for this long. A group that keeps up passes the
 * records from before the first poll within this time, and needs no lookup.
 */
const minUnknownAgeMs = 10_000

/** What is cached about a position. A position is the offset from which a group will consume next. */
interface PositionInfo {
  /** The next consumable offset. Offsets before it are transaction markers, or were aborted or compacted away. */
  readonly next: number
  /**
   * When the record at `next` was written, in `mono` ms. Undefined if its header has not been fetched yet, NaN if it
   * cannot be fetched.
   */
  readonly writtenAt?: number
  /** The record's transaction is still open, and may yet be aborted. */
  readonly isOpen?: boolean
  /** A consumer with read_committed stops exactly here. */
  readonly isLastStable?: boolean
  /**
   * The number of polls in which Fetch did not return the batch. The batch may be too large to share a response with
   * other partitions, or be in remote storage.
   */
  readonly attempts: number
  /** When a group was last seen at this position, in `mono` ms. */
  usedAt: number
}

interface HeaderQuery {
  readonly row: number
  /** The group's position: its committed offset, or the log start offset if that is higher. */
  readonly from: number
  /** The offset to fetch. There is no consumable record between `from` and this offset. */
  readonly offset: number
  /** The record is in an open transaction, so it must be fetched with read_uncommitted. */
  readonly isOpen?: boolean
}

/** How a committed offset compares with that of the previous poll. `new`: that poll did not have it. */
type CommitMove = 'new' | 'stalled' | 'moved'

interface PartitionInfo {
  readonly times: RecordTimes
  /** Offset -> what is known about it. Absent in most partitions, because their groups keep up. */
  positions: Map<number, PositionInfo> | undefined
  /** Set only if a Fetch could not give the write time of one of the partition's records. */
  index?: TimeIndex | undefined
}

const noPositions: ReadonlyMap<number, PositionInfo> = new Map()

type Columns = Pick<Commits, 'writtenAt' | 'lost'> & {
  readonly atOpenTransaction: Set<number>
  readonly awaitsFetch: Set<number>
}
type CommittedOffsets = Omit<Commits, 'writtenAt' | 'lost'>

export class OldestRecords {
  readonly #pool: Pool
  readonly #setup: TimedBrokerSetup
  #layout: Layout | undefined
  /** Indexed like the topology's partitions. */
  #partitions: (PartitionInfo | undefined)[] = []
  #ends: readonly LogEnds[] = []
  #last: PolledCommits | undefined
  /** Topic -> when to retry it, in `mono` ms. Each denial adds a line to the broker's authorizer log. */
  readonly #unreadable = new Map<string, number>()
  /** Broker id -> the time at which the broker's quota stops throttling the exporter, in `mono` ms. */
  readonly #throttled = new Map<number, number>()
  /** The leaders that got no Fetch in this poll, because it was not known to be safe. */
  readonly #spared = new Set<number>()
  /** The partitions in which a Fetch of this poll has met an open transaction. */
  readonly #seenOpen = new Set<number>()
  readonly #remoteReads: RemoteReads
  readonly #lookups: TimeLookups
  #polls = 0

  constructor(setup: TimedBrokerSetup) {
    this.#setup = setup
    this.#pool = new Pool(setup)
    this.#remoteReads = new RemoteReads(this.#pool)
    this.#lookups = new TimeLookups(this.#pool, setup.clock)
  }

  close(): void {
    this.#pool.close()
  }

  /**
   * For each entry of `commits`, returns when its oldest unconsumed record was written, and how many records were
   * deleted before the group consumed them.
   * - `ends`: the high watermark for each partition of the topology, or NaN if it was not read.
   * - `offsets`: the last result of the source `offsets`.
   */
  async find(
    commits: CommittedOffsets,
    { latest: ends, observedAt }: Pick<HighWatermarks, 'latest' | 'observedAt'>,
    partitions: Partitions,
    offsets: Observed<Offsets> | undefined,
    brokers: readonly AnsweringBroker[],
  ): Promise<Columns> {
    this.#remapRows(partitions.layout)
    this.#pool.retainOnly(brokers.map(({ address }) => address))
    const { counters, clock, pace } = this.#setup
    const { mono } = clock()
    this.#ends = withEnds(this.#ends, offsets)
    for (const [topic, until] of this.#unreadable) if (until <= mono) this.#unreadable.delete(topic)
    await forEachRowInSlices(counters, ends.length, (row) => {
      const end = ends[row] ?? Number.NaN
      if (Number.isNaN(end)) return
      const partition = this.#partitionAt(row)
      if (!partition.times.observe(end, observedAt[row] ?? mono)) partition.positions = partition.index = undefined
    })
    const earlier = earlierCommits(this.#last, commits)
    this.#last = { layout: commits.layout, committed: commits.committed }
    const rows = commits.committed.length
    const columns = {
      writtenAt: new Float64Array(rows).fill(Number.NaN),
      lost: new Float64Array(rows),
      atOpenTransaction: new Set<number>(),
      awaitsFetch: new Set<number>(),
    }
    // Each poll can fetch only a limited amount. Start at a different committed offset each time, so that the same
    // groups are not always left out.
    const first = rows === 0 ? 0 : (this.#polls++ * 7_919) % rows
    /** Leader -> its queries, deduplicated because many groups may be at the same position. */
    const queriesByLeader = new Map<number, Map<string, HeaderQuery>>()
    const pendingRows: number[] = []
    // The committed offsets that need a header. Only their rows are listed, because after the exporter's start this may
    // be all of them.
    const wanted: number[] = []
    const probeMs = new Map(brokers.map(({ id, address }) => [id, this.#pool.gates.of(address).probeMs]))
    await forEachRowInSlices(counters, rows, (n) => {
      const i = (first + n) % rows
      const query = this.#fillRow(columns, commits, i, mono)
      if (query === undefined) return
      const move = Number.isNaN(earlier[i]) ? 'new' : earlier[i] === commits.committed[i] ? 'stalled' : 'moved'
      if (this.#isWorthFetching(query, move, probeMs.get(partitions.leader[query.row] ?? -1) ?? 0, mono)) wanted.push(i)
      // The offset is seen for the first time, so only the next poll shows whether it is stalled.
      else if (move === 'new' && this.#awaitsFetch(query)) columns.awaitsFetch.add(i)
    })
    const budget = new TimeBudget(this.#setup, 1 / 4)
    for (const [id, end] of this.#throttled) if (end <= mono) this.#throttled.delete(id)
    const unthrottled = brokers.filter(({ id }) => !this.#throttled.has(id))
    const wantedRows = new Set(wanted.map((i) => commits.layout.partitionOf[i] ?? -1))
    await this.#remoteReads.locate([...wantedRows], partitions, unthrottled, mono, pace.deadlineMs / 8)
    await forEachRowInSlices(counters, wanted.length, (n) => {
      const i = wanted[n] ?? 0
      const query = this.#fillRow(columns, commits, i, mono)
      if (query === undefined) return
      const { row } = query
      const group = commits.layout.ids[commits.layout.groupOf[i] ?? -1] ?? ''
      const reused = this.#remoteReads.reuse(
        group,
        query,
        commits.end[i] ?? 0,
        this.#partitionAt(row).positions ?? noPositions,
        mono,
      )
      if (reused !== undefined) {
        if (!Number.isNaN(reused)) columns.writtenAt[i] = reused
        return
      }
      pendingRows.push(i)
      const leader = partitions.leader[query.row] ?? -1
      const queries = queriesByLeader.get(leader) ?? new Map<string, HeaderQuery>()
      if (queries.size < maxPositionsPerLeader)
        queriesByLeader.set(leader, queries.set(`${query.row} ${query.from}`, query))
    })
    await this.#fetchHeaders(queriesByLeader, partitions, brokers, budget)
    await forEachRowInSlices(counters, pendingRows.length, (n) => {
      const i = pendingRows[n] ?? 0
      const query = this.#fillRow(columns, commits, i, mono)
      if (query !== undefined && this.#awaitsFetch(query)) columns.awaitsFetch.add(i)
    })
    this.#forgetPositions(mono - positionTtlMs)
    return columns
  }

  #awaitsFetch({ row }: HeaderQuery): boolean {
    return !this.#seenOpen.has(row) && !this.#unreadable.has(this.#topicOf(row))
  }

  #forgetPositions(usedBefore: number): void {
    for (const partition of this.#partitions) {
      if (partition?.positions === undefined) continue
      const { positions } = partition
      for (const [position, { usedAt }] of positions) if (usedAt < usedBefore) positions.delete(position)
      if (positions.size === 0) partition.positions = undefined
    }
  }

  /**
   * Fills in `writtenAt` for the records whose time neither the history nor a Fetch can give. Call this after `find`.
   */
  async dateByTime(
    commits: Commits,
    partitions: Partitions,
    brokers: readonly AnsweringBroker[],
    view: View,
  ): Promise<void> {
    const { counters, clock } = this.#setup
    const { layout, lag, writtenAt } = commits
    const now = clock().mono
    const limitsOf = limitsOfAll(layout.ids, view.groupLimits ?? defaultGroupLimits)
    const open = new Map<number, PositionWithoutAge>()
    const date = (i: number, position: PositionWithoutAge): void => {
      const { index, offset, maxLagMs } = position
      const estimate = index.date(offset, maxLagMs, now)
      if (estimate.askFor !== undefined) open.set(i, position)
      // Report a rough age only if no better estimate can be expected. Refining a rough age would make it jump, and the
      // engine rejects an age that grows faster than time passes.
      writtenAt[i] =
        estimate.askFor === undefined || this.#lookups.hasFailed(position, now) ? estimate.writtenAt : Number.NaN
    }
    await forEachRowInSlices(counters, lag.length, (i) => {
      if (!((lag[i] ?? 0) > 0) || !Number.isNaN(writtenAt[i])) return
      const row = layout.partitionOf[i] ?? 0
      const offset = Math.max(positionAt(commits, i), (commits.start[i] ?? 0) || 0)
      const topic = this.#topicOf(row)
      const leader = partitions.leader[row] ?? -1
      const index = this.#indexFor(row, offset, this.#spared.has(leader), now, view)
      const limit = index && limitsOf[layout.groupOf[i] ?? -1]?.(topic)
      if (index === undefined || limit?.isIgnored !== false) return
      date(i, { row, leader, index, offset, maxLagMs: limit.maxLagMs, mayBeRemote: mayBeTiered(topic, view) })
    })
    if (open.size === 0) return
    const unthrottled = brokers.filter(({ id }) => !this.#throttled.has(id))
    await this.#lookups.search([...open.values()], partitions, unthrottled, {
      now,
      budget: new TimeBudget(this.#setup, 1 / 6),
    })
    const asked = [...open]
    await forEachRowInSlices(counters, asked.length, (n) => asked[n] && date(...asked[n]))
  }

  /**
   * The partition's time index, which is created on first use. Undefined while a Fetch or the group's next commit may
   * still make a lookup unnecessary.
   */
  #indexFor(
    row: number,
    offset: number,
    isLeaderSpared: boolean,
    now: number,
    { configs }: View,
  ): TimeIndex | undefined {
    const partition = this.#partitionAt(row)
    const { times, positions, index } = partition
    if (index !== undefined) return index
    const cannotFetch = isLeaderSpared || this.#unreadable.has(this.#topicOf(row)) || isFinal(positions?.get(offset))
    if (!cannotFetch || now - (times.spanOf(offset)?.before ?? now) < minUnknownAgeMs) return undefined
    const topic = this.#topicOf(row)
    const config = configs?.value.deniedTopics.has(topic) ? undefined : configs?.value.topics.get(topic)
    partition.index = new TimeIndex(times, config === undefined || config.isCompacted === true)
    return partition.index
  }

  /** Moves each partition's state to the partition's new index after topics were created or deleted. */
  #remapRows(layout: Layout): void {
    if (this.#layout !== undefined && this.#layout !== layout) {
      const rows = mapRows(this.#layout, layout)
      this.#partitions = Array.from(rows, (from) => this.#partitions[from])
      this.#ends = this.#ends.map(({ at, latest }) => ({
        at,
        latest: Float64Array.from(rows, (from) => latest[from] ?? Number.NaN),
      }))
    }
    this.#layout = layout
  }

  #partitionAt(row: number): PartitionInfo {
    return (this.#partitions[row] ??= { times: timesOf(this.#ends, row), positions: undefined })
  }

  /**
   * Sets `writtenAt[i]` and `lost[i]` from cached data. Returns a query if the oldest unconsumed record has to be
   * fetched.
   */
  #fillRow(
    { writtenAt, lost, atOpenTransaction }: Columns,
    commits: CommittedOffsets,
    i: number,
    mono: number,
  ): HeaderQuery | undefined {
    const { layout, start: starts, end, lag } = commits
    const position = positionAt(commits, i)
    const start = starts[i] ?? Number.NaN
    // The common case: the group has no lag, and no record was deleted before the group consumed it.
    if (lag[i] === 0 && start <= position) return undefined
    const row = layout.partitionOf[i] ?? 0
    const partition = this.#partitionAt(row)
    const next = usePosition(partition, position, mono)?.next ?? position
    lost[i] = Math.max(0, start - next)
    const hasLag = (lag[i] ?? Number.NaN) > 0
    if (!hasLag) return undefined
    const from = start > next ? start : position
    const oldest = usePosition(partition, from, mono)
    const offset = oldest?.next ?? from
    if (oldest?.isLastStable === true) atOpenTransaction.add(i)
    else if (atOpenTransaction.size > 0) atOpenTransaction.delete(i)
    if (offset >= (end[i] ?? 0)) {
      // Only transaction markers and aborted records are left. See `Commits.writtenAt`.
      writtenAt[i] = Infinity
      return undefined
    }
    writtenAt[i] = writeTime(oldest, partition.times, offset)
    return isFinal(oldest) ? undefined : { row, from, offset }
  }

  /**
   * Whether to fetch the header of a record batch. The poll reports no commit until the headers have arrived, and
   * fetching them from a slow leader doubles the poll's time. `responseMs` is the leader's response time.
   */
  #isWorthFetching({ row, offset }: HeaderQuery, move: CommitMove, responseMs: number, now: number): boolean {
    if (this.#unreadable.size > 0 && this.#unreadable.has(this.#topicOf(row))) return false
    if (move === 'stalled') return true
    // Do not hold back a new commit for a slow leader's header. The record's age can follow in the next poll.
    if (move === 'new' && responseMs > maxAwaitedMs) return false
    const span = this.#partitionAt(row).times.spanOf(offset)
    // The group is advancing, so fetch only if the estimated write time is too imprecise. The estimate is good enough
    // if its possible error is within two poll intervals, which a slow leader stretches, or a tenth of the record's age.
    const allowedErrorMs = stretchedDeadlineMs(2 * 15_000, responseMs)
    return span?.after === undefined || span.before - span.after > Math.max(allowedErrorMs, (now - span.before) / 10)
  }

  #topicOf(row: number): string {
    return this.#layout?.topics[this.#layout.topicOf[row] ?? -1]?.name ?? ''
  }

  async #fetchHeaders(
    queriesByLeader: ReadonlyMap<number, ReadonlyMap<string, HeaderQuery>>,
    partitions: Partitions,
    brokers: readonly AnsweringBroker[],
    budget: TimeBudget,
  ): Promise<void> {
    const { clock } = this.#setup
    // Slow remote reads must not use up the poll's time before the local ones.
    const localFirst = (a: HeaderQuery, b: HeaderQuery): number =>
      Number(this.#remoteReads.isRemote(a)) - Number(this.#remoteReads.isRemote(b))
    this.#spared.clear()
    this.#seenOpen.clear()
    await Promise.all(
      brokers.map(async (broker) => {
        const queries = [...(queriesByLeader.get(broker.id)?.values() ?? [])].sort(localFirst)
        if (queries.length === 0 || this.#throttled.has(broker.id) || budget.leftMs <= 0) return
        let waiting = await this.#safeQueries(broker, queries, partitions.layout, budget.requestMs)
        for (let bytes = 0; bytes < maxBytesPerLeader;) {
          const [first] = waiting
          const now = clock().mono
          if (first === undefined || budget.leftMs <= 0 || now < (this.#throttled.get(broker.id) ?? 0)) return
          const isAlone = this.#needsOwnRequest(first)
          const request = new Set(isAlone ? [first] : this.#nextBatch(waiting))
          bytes += isAlone ? maxBytesPerRequest : Math.min(maxBytesPerRequest, request.size * bytesPerPartition)
          const more = await this.#fetchFrom(broker, [...request], partitions.layout.partition, budget.requestMs)
          if (more === undefined) return
          waiting = [...waiting.filter((query) => !request.has(query)), ...more]
        }
      }),
    )
  }

  async #safeQueries(
    { id, address }: AnsweringBroker,
    queries: readonly HeaderQuery[],
    { partition }: Layout,
    deadlineMs: number,
  ): Promise<readonly HeaderQuery[]> {
    const candidates = [...new Set(queries.map(({ row }) => row))].map((row) => ({
      row,
      topic: this.#topicOf(row),
      partition: partition[row] ?? -1,
      stoppedForMs: this.#partitionAt(row).times.stoppedForMs,
    }))
    const safe = await withoutStuckWrites(this.#pool, address, candidates, deadlineMs)
    if (safe === undefined) this.#spared.add(id)
    const rows = new Set(safe?.map(({ row }) => row))
    return queries.filter(({ row }) => rows.has(row))
  }

  /**
   * Whether the query needs a Fetch request of its own. It does in these cases:
   * - The batch did not fit into a response shared with other partitions.
   * - An earlier Fetch found nothing consumable at the group's position, so the batch is at a later offset.
   * - The batch is in an open transaction.
   * - The batch is in remote storage, from which older brokers serve only one partition in each request.
   */
  #needsOwnRequest({ row, from, isOpen }: HeaderQuery): boolean {
    if (this.#remoteReads.isRemote({ row, from })) return true
    const positions = this.#partitionAt(row).positions?.get(from)
    return isOpen === true || (positions !== undefined && positions.writtenAt === undefined)
  }

  /** The queries that fit into one Fetch request, which can list each partition only once. */
  #nextBatch(waiting: readonly HeaderQuery[]): Iterable<HeaderQuery> {
    const request = new Map<number, HeaderQuery>()
    for (const query of waiting) {
      if (request.size === maxPartitionsPerRequest) break
      if (!request.has(query.row) && !this.#needsOwnRequest(query)) request.set(query.row, query)
    }
    return request.values()
  }

  /** Sends one Fetch request, and returns follow-up queries. Resolves with undefined if the broker failed. */
  async #fetchFrom(
    broker: AnsweringBroker,
    queries: readonly HeaderQuery[],
    partition: Int32Array,
    deadlineMs: number,
  ): Promise<readonly HeaderQuery[] | undefined> {
    const nameOf = ({ row }: HeaderQuery): string => this.#topicOf(row)
    const wanted = queries.map((query) => ({
      topic: nameOf(query),
      partition: partition[query.row] ?? -1,
      offset: query.offset,
      maxBytes: queries.length === 1 && query.offset > query.from ? maxBytesPerRequest : bytesPerPartition,
    }))
    const isolation = queries[0]?.isOpen === true ? 'uncommitted' : 'committed'
    const answer = await this.#pool.request(
      broker.address,
      (versions) => {
        const call = fetchBatchHeadersCall(versions, wanted, maxBytesPerRequest, isolation)
        return call && { ...call, mutesConnection: isThrottledFetch }
      },
      deadlineMs,
    )
    if (!answer.ok) return undefined
    const now = this.#setup.clock()
    const { throttleTimeMs, partitions } = answer.value
    if (throttleTimeMs > 0) this.#throttled.set(broker.id, now.mono + throttleTimeMs)
    const byName = new Map(queries.map((query) => [`${nameOf(query)}/${partition[query.row]}`, query]))
    const more: HeaderQuery[] = []
    for (const fetched of partitions) {
      const query = byName.get(`${fetched.topic}/${fetched.partition}`)
      if (query === undefined || transientErrors.has(fetched.errorCode)) continue
      // After any other error, such as a missing Read ACL, the topic falls back to the estimate from high watermarks.
      if (fetched.errorCode === 0 || fetched.errorCode === offsetOutOfRange)
        more.push(...this.#recordResponse(query, fetched, now))
      else this.#unreadable.set(fetched.topic, now.mono + deniedRetryMs)
    }
    return more
  }

  /** Records a leader's response for one position, and returns the follow-up queries. */
  #recordResponse(
    query: HeaderQuery,
    { errorCode, next, batch, lastStableOffset }: FetchedBatch,
    now: Instant,
  ): readonly HeaderQuery[] {
    const { row, from, isOpen = false } = query
    const partition = this.#partitionAt(row)
    const { times } = partition
    const positions = (partition.positions ??= new Map<number, PositionInfo>())
    const before = positions.get(from)
    const attempts = (before?.attempts ?? 0) + 1
    const save = (what: Partial<PositionInfo>): void => {
      positions.set(from, { next: query.offset, attempts: 0, usedAt: now.mono, ...what })
    }
    const offset = Math.max(query.offset, next ?? 0)
    if (batch !== undefined) {
      const isLastStable = isOpen && lastStableOffset === offset
      save({ next: offset, writtenAt: writtenAt(batch, offset, times.spanOf(offset), now), isOpen, isLastStable })
    } else if (next !== undefined) {
      save({ next: offset })
      return [{ row, from, offset }]
    } else if (errorCode === 0 && !isOpen && lastStableOffset <= query.offset) {
      this.#seenOpen.add(row)
      // The record is in an open transaction. Fetch it with read_uncommitted, unless that was done before.
      return before?.isOpen === true ? [] : [{ ...query, isOpen: true }]
    } else save(attempts < maxAttempts ? { attempts } : { writtenAt: Number.NaN })
    return []
  }
}

/**
 * The offset from which the group will consume next. A share group's start offset is behind the records that it has
 * acknowledged, and only its lag accounts for them. So the position is at least the high watermark minus the lag.
 */
function positionAt({ committed, end, lag }: CommittedOffsets, i: number): number {
  return Math.max(committed[i] ?? Number.NaN, (end[i] ?? Number.NaN) - (lag[i] ?? Number.NaN))
}

/** Looks up a position, and marks it as used so that it is not evicted. */
function usePosition({ positions }: PartitionInfo, offset: number, mono: number): PositionInfo | undefined {
  const info = positions?.get(offset)
  if (info !== undefined) info.usedAt = mono
  return info
}

/** The time from the batch header if it was fetched, else the estimate from high watermarks. NaN if neither is known. */
function writeTime(info: PositionInfo | undefined, times: RecordTimes, offset: number): number {
  const fetched = info?.writtenAt ?? Number.NaN
  return Number.isNaN(fetched) ? (times.estimate(offset) ?? Number.NaN) : fetched
}

/**
 * Whether the result is final, so that another fetch is pointless. A record in an open transaction may still be
 * aborted.
 */
function isFinal(info: PositionInfo | undefined): boolean {
  return info?.writtenAt !== undefined && info.isOpen !== true
}

/** A snapshot of the high watermarks of all partitions. */
interface LogEnds {
  readonly at: number
  readonly latest: Float64Array
}

/**
 * The number of high watermark snapshots to keep. Older snapshots are thinned out. When a group starts to consume a
 * partition for the first time, the age of the records is estimated from these snapshots.
 */
const maxSnapshots = 10

function withEnds(ends: readonly LogEnds[], offsets: Observed<Offsets> | undefined): readonly LogEnds[] {
  if (offsets === undefined || offsets.at.mono === ends.at(-1)?.at) return ends
  const at = offsets.at.mono
  const { latest, observedAt } = offsets.value
  const all = [...ends, { at, latest: latest.map((end, row) => ((observedAt[row] ?? 0) < at ? Number.NaN : end)) }]
  if (all.length <= maxSnapshots) return all
  const errors = all.slice(2).map((next, i) => (next.at - (all[i]?.at ?? 0)) / (at - (all[i]?.at ?? 0)))
  return all.toSpliced(errors.indexOf(Math.min(...errors)) + 1, 1)
}

function timesOf(ends: readonly LogEnds[], row: number): RecordTimes {
  const times = new RecordTimes()
  for (const { at, latest } of ends) if (!Number.isNaN(latest[row])) times.observe(latest[row] ?? 0, at)
  return times
}

/** When the record at `offset` was written, in `mono` ms, interpolated from the header of its batch. */
export function writtenAt(
  { baseOffset, lastOffset, baseTimestamp, maxTimestamp, isLogAppendTime }: BatchHeader,
  offset: number,
  span: Span | undefined,
  now: Instant,
): number {
  const last = maxTimestamp ?? Number.NaN
  const first = baseTimestamp ?? last
  const hasRange = baseOffset !== undefined && baseOffset < lastOffset
  const share = hasRange ? (offset - baseOffset) / (lastOffset - baseOffset) : 0
  const wall = isLogAppendTime ? last : first + Math.min(1, Math.max(0, share)) * (last - first)
  const mono = now.mono - (now.wall - wall)
  // A producer may set any timestamp, such as an old event time. So clamp the time to the interval between the last
  // poll before the record appeared and the first poll after it.
  const notBeforeSpan = span?.after === undefined ? mono : Math.max(mono, span.after)
  return Math.min(notBeforeSpan, span?.before ?? now.mono)
}
