/**
 * The source `offsets`: the log start offset, high watermark and log end offset of every partition. It sends three
 * ListOffsets requests to each responding leader, all in parallel, and a second later one more for the partitions whose
 * high watermark was below the log end offset. If a leader does not respond, its last known offsets are kept with their
 * age.
 *
 * While other leaders are prompt, a poll does not wait for a slow one. Its responses go into the next poll.
 *
 * The sources `groups` and `transactions` reuse the helpers in this file.
 */
import { errorCodes, type ApiVersions, type Call } from '../kafka/api.ts'
import {
  earliest,
  latest,
  listOffsetsCall,
  listOffsetsVersion,
  replicaLogEnd,
  type ListedOffsets,
  type Position,
} from '../kafka/list-offsets.ts'
import type { Pool } from '../kafka/pool.ts'
import { addressText, type Address } from '../../model/helpers/address.ts'
import { sameInts } from '../../model/helpers/int-lists.ts'
import { noLeader, withNamedLeaders, type Layout, type Offsets, type Partitions } from '../../model/facts/topology.ts'
import { failed, type Result } from '../../model/helpers/result.ts'
import { paceForSize } from '../../model/sources.ts'
import { hasRealIsr, namesFalseLeaders } from '../../model/facts/service.ts'
import { nextSlice } from '../net/event-loop.ts'
import { requestMarginMs, timed, type Poll, type Counters, type Source } from './source.ts'
import { answeringBrokers, type AnsweringBroker } from './answering-brokers.ts'
import { BackgroundReads } from './background-reads.ts'
import { BrokerSource, type TimedBrokerSetup } from './broker-source.ts'
import { LogEndSupport } from './log-end-support.ts'
import {
  lastKnown,
  lastRefusals,
  ledOffsets,
  noCommits,
  rowsBehind,
  storeHighWatermarks,
  storeLogEnds,
  storeOffsets,
  storeRefusals,
} from './offset-columns.ts'

/** A request for more partitions is split, so that decoding a response does not block the event loop for long. */
const rowsPerRequest = 50_000
/**
 * A request for fewer partitions than this is encoded at once, because that is faster than waiting for a slice of the
 * event loop.
 */
const minRowsForSlice = 200
/** A sanity limit, because a malformed Metadata response may list a different leader for every partition. */
const maxLeaders = 10_000
/**
 * The delay before the second look, which reads again the high watermarks that were below the log end offset. Healthy
 * followers copy a record within milliseconds, so few partitions are still behind after this time.
 */
const secondLookDelayMs = 1_000
/** The second look is left to the next poll if the poll's deadline leaves less than this for its response. */
const minSecondLookMs = 500

/** Uses the global timer, as the poll's deadline does, so that both follow the same clock. */
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

interface OffsetsSetup extends TimedBrokerSetup {
  /** Called when a broker returns NOT_LEADER_OR_FOLLOWER, which means that the topology is outdated. */
  readonly topologyIsStale: () => void
  /** Waits before the second look. Default: a timer. */
  readonly wait?: (ms: number) => Promise<void>
}

interface Target {
  readonly request: OffsetsRequest
  readonly address: Address
}

/** One leader's responses to the three requests of a poll. Times are in `mono` ms. */
interface LeaderRead extends Target {
  readonly requestedAt: number
  readonly answeredAt: number
  readonly logEnds: Result<ListedOffsets> | undefined
  readonly ends: Result<ListedOffsets>
  readonly starts: Result<ListedOffsets>
}

type Columns = Omit<Offsets, 'refusedSince'> & { readonly refusedSince?: Map<number, number> }

export class OffsetsSource extends BrokerSource<OffsetsSetup> implements Source<Offsets> {
  readonly apis = ['ApiVersions', 'ListOffsets']
  #requests: OffsetsRequests | undefined
  readonly #logEndSupport = new LogEndSupport()
  readonly #slowReads = new BackgroundReads<readonly LeaderRead[]>()

  async observe({ view }: Poll): Promise<Offsets | undefined> {
    const topology = view.topology?.value
    if (topology === undefined) return undefined
    const { service } = view
    // If the engine treats a partition as offline although the metadata names a leader, keep asking that leader.
    // Otherwise the partition's recovery would go unnoticed.
    const partitions = withNamedLeaders(topology)
    const { clock, counters, pace } = this.setup
    this.pace = paceForSize(pace, partitions.leader.length)
    const { requests } = (this.#requests = timed(counters, () => offsetsRequests(this.#requests, partitions)))
    // Skip leaders that fail their probes: a request would only time out, and a reused address may belong to another
    // cluster.
    const answering = new Map(answeringBrokers(view).map(({ id, address }) => [id, address]))
    const toSend = requests.flatMap((request) => {
      const address = answering.get(request.leader)
      return address === undefined ? [] : [{ request, address }]
    })
    this.pool.retainOnly(toSend.map(({ address }) => address))
    const last = view.offsets?.value
    const refusedSince = namesFalseLeaders(service) ? lastRefusals(last, partitions.layout) : undefined
    const known = {
      ...timed(counters, () => lastKnown(last, partitions.layout)),
      ...(refusedSince && { refusedSince }),
    }
    const readsLogEnds = hasRealIsr(service) && this.#logEndSupport.shouldAsk(clock().mono)
    const columns = readsLogEnds ? { ...known, commits: noCommits(partitions.layout) } : known
    const isSlow = ({ address }: Target): boolean => view.liveness?.value.slow?.has(addressText(address)) === true
    const slow = toSend.every(isSlow) ? [] : toSend.filter(isSlow)
    for (const read of await this.#readInBackground(slow, readsLogEnds)) this.#storeEarlier(columns, partitions, read)
    const answered = await Promise.all(
      toSend
        .filter((target) => !slow.includes(target))
        .map(async (target) => {
          const read = await this.#read(target, readsLogEnds)
          if (!this.#store(columns, partitions, read)) return false
          await this.#lookAgain(columns, partitions, read)
          return true
        }),
    )
    const areLogEndsRefused = readsLogEnds && this.#logEndSupport.endPoll(clock().mono)
    if (requests.length > 0 && !answered.includes(true) && slow.length === 0) return undefined
    return areLogEndsRefused ? known : columns
  }

  /** Resolves at once, with the reads that have finished since the last poll. */
  async #readInBackground(targets: readonly Target[], readsLogEnds: boolean): Promise<readonly LeaderRead[]> {
    const reads = [...Map.groupBy(targets, ({ request }) => request.leader)].map(
      ([leader, own]) => [leader, () => Promise.all(own.map((target) => this.#read(target, readsLogEnds)))] as const,
    )
    return (await this.#slowReads.next(new Map(reads))).flat()
  }

  async #read({ request, address }: Target, readsLogEnds: boolean): Promise<LeaderRead> {
    const { clock, counters } = this.setup
    const ask = (position: Position) => listOffsets(this.pool, counters, address, request, position, this.#deadlineMs)
    const requestedAt = clock().mono
    // A broker handles the requests of one connection in order. The log end offset comes first, so that records written
    // in between do not look uncommitted.
    const [logEnds, ends, starts] = await Promise.all([
      readsLogEnds ? ask(replicaLogEnd) : undefined,
      ask(latest),
      ask(earliest),
    ])
    return { request, address, requestedAt, answeredAt: clock().mono, logEnds, ends, starts }
  }

  get #deadlineMs(): number {
    return this.pace.deadlineMs - requestMarginMs
  }

  /**
   * Stores a read from before this poll. Its leader epochs are left out, because the check for lost records assumes
   * that a value with an epoch was requested in this poll.
   */
  #storeEarlier(columns: Columns, partitions: Partitions, read: LeaderRead): void {
    const { leaderEpoch: _, ...withoutEpochs } = columns
    this.#store(withoutEpochs, partitions, read)
  }

  /** Stores one leader's responses in `columns`. Returns whether the leader responded. */
  #store(columns: Columns, partitions: Partitions, read: LeaderRead): boolean {
    const { counters } = this.setup
    const { commits } = columns
    const { request, address, requestedAt, answeredAt: now, logEnds, ends, starts } = read
    if (logEnds !== undefined) this.#logEndSupport.record(logEnds, ends)
    if (!ends.ok || !starts.ok) return false

    const { leader } = request
    const ledEnds = timed(counters, () => ledOffsets(ends.value, partitions, leader))
    const errors = timed(counters, () => {
      const startErrors = storeOffsets(columns, 'earliest', ledOffsets(starts.value, partitions, leader), now)
      return new Set([...startErrors, ...storeOffsets(columns, 'latest', ledEnds, now)])
    })
    if (columns.refusedSince) storeRefusals(columns.refusedSince, ledEnds, now)
    if (errors.delete(errorCodes.notLeaderOrFollower)) this.setup.topologyIsStale()
    for (const error of errors) {
      counters.failed(addressText(address), failed('protocol', `ListOffsets: partitions with error ${error}`).failure)
    }
    if (commits === undefined || logEnds?.ok !== true) return true

    timed(counters, () => {
      storeHighWatermarks(commits, ledEnds, requestedAt)
      storeLogEnds(commits, ledOffsets(logEnds.value, partitions, leader))
    })
    return true
  }

  /** Reads the high watermarks that were below the log end offset again, after a delay. */
  async #lookAgain({ commits }: Columns, partitions: Partitions, read: LeaderRead): Promise<void> {
    const { clock, counters, wait = sleep } = this.setup
    if (commits === undefined) return
    const behind = timed(counters, () => rowsBehind(commits, read.request.rows))
    const until = read.requestedAt + this.#deadlineMs
    if (behind.length === 0 || until - clock().mono < secondLookDelayMs + minSecondLookMs) return
    const request = offsetsRequest(read.request.leader, partitions.layout, behind)
    await wait(secondLookDelayMs)
    const requestedAt = clock().mono
    if (requestedAt >= until) return
    const ends = await listOffsets(this.pool, counters, read.address, request, latest, until - requestedAt)
    if (ends.ok)
      timed(counters, () =>
        storeHighWatermarks(commits, ledOffsets(ends.value, partitions, request.leader), requestedAt),
      )
  }
}

/** Sends one ListOffsets request to a leader. */
export async function listOffsets(
  pool: Pool,
  counters: Counters,
  address: Address,
  request: OffsetsRequest,
  position: Position,
  deadlineMs: number,
): Promise<Result<ListedOffsets>> {
  // Yield to the event loop first: encoding takes a millisecond or two, and there may be a hundred requests.
  if (request.rows.length >= minRowsForSlice) await nextSlice(counters)
  return pool.request(
    address,
    (versions) => {
      const call = timed(counters, () => request.call(versions, position))
      return call && { ...call, decode: (reply) => timed(counters, () => call.decode(reply)) }
    },
    deadlineMs,
  )
}

/**
 * Reads the offsets at `position` from all responding leaders into `columns.latest`. Resolves with whether any leader
 * responded.
 */
export async function readFromLeaders(
  pool: Pool,
  { counters, clock, pace }: TimedBrokerSetup,
  { requests, leader: leaders }: OffsetsRequests,
  position: Position,
  brokers: readonly AnsweringBroker[],
  columns: Offsets,
): Promise<boolean> {
  const partitions = { layout: columns.layout, leader: leaders }
  const answered = await Promise.all(
    requests.map(async (request) => {
      const { leader } = request
      const broker = brokers.find(({ id }) => id === leader)
      if (broker === undefined) return false
      const ends = await listOffsets(pool, counters, broker.address, request, position, pace.deadlineMs / 4)
      if (ends.ok)
        timed(counters, () => storeOffsets(columns, 'latest', ledOffsets(ends.value, partitions, leader), clock().mono))
      return ends.ok
    }),
  )
  return answered.includes(true)
}

interface OffsetsRequest {
  readonly leader: number
  readonly rows: Int32Array
  /** Returns undefined if the broker supports no ListOffsets version from v1 to v6. */
  readonly call: (versions: ApiVersions, position: Position) => Call<ListedOffsets> | undefined
}

/** One request to one leader. It is encoded when it is first sent, and reused in later polls. */
function offsetsRequest(leader: number, layout: Layout, rows: Int32Array): OffsetsRequest {
  const calls = new Map<number, Call<ListedOffsets>>()
  const callOf = (versions: ApiVersions, position: Position): Call<ListedOffsets> | undefined => {
    const known = calls.get(position)
    if (known !== undefined && known.version === listOffsetsVersion(versions)) return known
    const call = listOffsetsCall(versions, layout, rows, position)
    if (call !== undefined) calls.set(position, call)
    return call
  }
  return { leader, rows, call: callOf }
}

/** The requests to all leaders, and the partitions and leaders that the requests were built for. */
export interface OffsetsRequests {
  readonly layout: Layout
  readonly leader: Int32Array
  readonly requests: readonly OffsetsRequest[]
}

/** Returns `last` itself as long as no leader has changed. */
export function offsetsRequests(
  last: OffsetsRequests | undefined,
  { layout, leader }: Pick<Partitions, 'layout' | 'leader'>,
): OffsetsRequests {
  if (last?.layout === layout && sameInts(last.leader, leader)) return last
  const led = [...Map.groupBy(leader.keys(), (row) => leader[row] ?? noLeader)].filter(([id]) => id >= 0)
  const requests = led.slice(0, maxLeaders).flatMap(([id, rows]) =>
    Array.from({ length: Math.ceil(rows.length / rowsPerRequest) }, (_, i) => {
      return offsetsRequest(id, layout, Int32Array.from(rows.slice(i * rowsPerRequest, (i + 1) * rowsPerRequest)))
    }),
  )
  return { layout, leader, requests }
}
