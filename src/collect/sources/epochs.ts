/**
 * The source `epochs`: asks leaders for the end offsets of earlier leader epochs, to detect truncated records. The
 * engine decides which partitions and epochs to ask about (`View.epochQueries`). Requests are sent only after a leader
 * change.
 */
import { errorCodes, notOffered } from '../kafka/api.ts'
import { listOffsetsCall, replicaLogEnd } from '../kafka/list-offsets.ts'
import { offsetForLeaderEpochCall, type EpochEndOffset, type EpochRequest } from '../kafka/offset-for-leader-epoch.ts'
import { addressText, type Address } from '../../model/helpers/address.ts'
import type { UncheckedReason } from '../../model/records/data-loss.ts'
import type { EpochEnd, EpochEnds, EpochQuery } from '../../model/facts/epochs.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { failed } from '../../model/helpers/result.ts'
import { findRow, topicsByName, type Layout } from '../../model/facts/topology.ts'
import { nextSlice } from '../net/event-loop.ts'
import { answeringBrokers, type AnsweringBroker } from './answering-brokers.ts'
import { BrokerSource, type TimedBrokerSetup } from './broker-source.ts'
import { requestMarginMs, timed, type Poll, type Source } from './source.ts'

/**
 * If OffsetForLeaderEpoch keeps failing on a broker for this long, the broker's log end offsets are used instead. They
 * give only a lower bound on the number of lost records, but that is better than no report.
 */
const maxFailingMs = 60_000

/**
 * These errors mean that the topology and the broker briefly disagree on the leader. The query is retried in the next
 * poll.
 */
const leadershipErrors: ReadonlySet<number> = new Set([
  errorCodes.unknownTopicOrPartition,
  errorCodes.leaderNotAvailable,
  errorCodes.notLeaderOrFollower,
  errorCodes.fencedLeaderEpoch,
  errorCodes.unknownLeaderEpoch,
])

const aclErrors: ReadonlySet<number> = new Set([
  errorCodes.topicAuthorizationFailed,
  errorCodes.clusterAuthorizationFailed,
])

/** A query for which OffsetForLeaderEpoch returned no end offset. */
interface UnansweredQuery {
  readonly query: EpochQuery
  readonly reason: UncheckedReason
}

interface Outcome {
  readonly ends: readonly EpochEnd[]
  readonly unanswered: readonly UnansweredQuery[]
}

/**
 * The result of a poll without end offsets. It is always the same object for a layout, so that the store sees that
 * nothing has changed.
 */
const noEnds = memoize((layout: Layout): EpochEnds => ({ layout, ends: [] }))

/** Sends one request to each leader that has queries, all in parallel. */
export class EpochsSource extends BrokerSource<TimedBrokerSetup> implements Source<EpochEnds> {
  readonly apis = ['ApiVersions', 'OffsetForLeaderEpoch', 'ListOffsets']
  /** Broker id -> when its requests began to fail, in `mono` ms. */
  readonly #failingSince = new Map<number, number>()

  async observe({ view }: Poll): Promise<EpochEnds | undefined> {
    if (view.topology === undefined) return undefined
    const { layout, queries } = view.epochQueries ?? { layout: view.topology.value.partitions.layout, queries: [] }
    const byLeader = Map.groupBy(queries, ({ leader }) => leader)
    const leaders = answeringBrokers(view).filter(({ id }) => byLeader.has(id))
    this.pool.retainOnly(leaders.map(({ address }) => address))
    for (const id of this.#failingSince.keys()) {
      if (!leaders.some((leader) => leader.id === id)) this.#failingSince.delete(id)
    }
    const answers = await Promise.all(
      leaders.map((leader) => this.#queryLeader(leader, layout, byLeader.get(leader.id) ?? [])),
    )
    const ends = answers.flat()
    if (ends.length > 0) return { layout, ends }
    return this.#failingSince.size > 0 ? undefined : noEnds(layout)
  }

  async #queryLeader(
    { id, address }: AnsweringBroker,
    layout: Layout,
    queries: readonly EpochQuery[],
  ): Promise<readonly EpochEnd[]> {
    const { ends, unanswered } = await this.#readEpochEnds(address, layout, queries)
    const now = this.setup.clock().mono
    const failingSince = this.#failingSince.get(id) ?? now
    if (unanswered.some(({ reason }) => reason === 'failed')) this.#failingSince.set(id, failingSince)
    else this.#failingSince.delete(id)
    const final = unanswered.filter(({ reason }) => reason !== 'failed' || now - failingSince >= maxFailingMs)
    return final.length === 0 ? ends : [...ends, ...(await this.#readLogEnds(address, layout, final))]
  }

  async #readEpochEnds(address: Address, layout: Layout, queries: readonly EpochQuery[]): Promise<Outcome> {
    const { counters } = this.setup
    await nextSlice(this.setup.counters)
    const requests = queries.map((query) => requestOf(layout, query))
    const reply = await this.pool.request(
      address,
      (versions) => timed(counters, () => offsetForLeaderEpochCall(versions, requests)),
      this.#requestMs,
      'optional',
    )
    if (!reply.ok) {
      const reason = reply === notOffered ? 'unsupported' : 'failed'
      return { ends: [], unanswered: queries.map((query) => ({ query, reason })) }
    }
    for (const code of new Set(reply.value.map(({ errorCode }) => errorCode))) {
      if (code === 0 || leadershipErrors.has(code)) continue
      const detail = `OffsetForLeaderEpoch: partitions with error ${code}`
      counters.failed(addressText(address), failed(aclErrors.has(code) ? 'auth' : 'protocol', detail).failure)
    }
    return timed(counters, () => outcomeOf(layout, queries, reply.value))
  }

  /** Reads the log end offset rather than the high watermark, because a new leader's high watermark may lag. */
  async #readLogEnds(
    address: Address,
    layout: Layout,
    unanswered: readonly UnansweredQuery[],
  ): Promise<readonly EpochEnd[]> {
    const byRow = new Map(unanswered.map((entry) => [entry.query.row, entry]))
    const rows = Int32Array.from(byRow.keys())
    const reply = await this.pool.request(
      address,
      (versions) => listOffsetsCall(versions, layout, rows, replicaLogEnd),
      this.#requestMs,
    )
    if (!reply.ok) return []
    const { topics, partitions, offsets, leaderEpochs } = reply.value
    const ends: EpochEnd[] = []
    for (const { topic, first, end } of topics) {
      for (let i = first; i < end; i++) {
        const pending = byRow.get(rowOf(layout, topic, partitions[i] ?? -1))
        const endOffset = offsets[i] ?? Number.NaN
        // Followers respond to this request too. So ignore a response with an unexpected leader epoch, because the
        // broker may not be the leader.
        if (pending === undefined || Number.isNaN(endOffset) || leaderEpochs?.[i] !== pending.query.currentEpoch)
          continue
        byRow.delete(pending.query.row)
        ends.push({ kind: 'log_end', ...pending, endOffset })
      }
    }
    return ends
  }

  /** The timeout of one request. A poll must have time for two requests in a row. */
  get #requestMs(): number {
    return this.pace.deadlineMs / 2 - requestMarginMs
  }
}

function requestOf(layout: Layout, { row, currentEpoch, epoch }: EpochQuery): EpochRequest {
  return {
    topic: layout.topics[layout.topicOf[row] ?? -1]?.name ?? '',
    partition: layout.partition[row] ?? -1,
    currentLeaderEpoch: currentEpoch,
    leaderEpoch: epoch,
  }
}

function rowOf(layout: Layout, name: string, partition: number): number {
  const topic = topicsByName(layout).get(name)
  return topic === undefined ? -1 : findRow(layout, topic, partition)
}

function outcomeOf(layout: Layout, queries: readonly EpochQuery[], reply: readonly EpochEndOffset[]): Outcome {
  const byRow = new Map(reply.map((answer) => [rowOf(layout, answer.topic, answer.partition), answer]))
  const ends: EpochEnd[] = []
  const unanswered: UnansweredQuery[] = []
  for (const query of queries) {
    const answer = byRow.get(query.row)
    if (answer === undefined) unanswered.push({ query, reason: 'failed' })
    else if (leadershipErrors.has(answer.errorCode)) continue
    else if (aclErrors.has(answer.errorCode)) unanswered.push({ query, reason: 'refused' })
    else if (answer.errorCode !== 0) unanswered.push({ query, reason: 'failed' })
    // A log in a message format before Kafka 0.11 has no leader epochs.
    else if (answer.leaderEpoch < 0 || answer.endOffset < 0) unanswered.push({ query, reason: 'unsupported' })
    else ends.push({ kind: 'epoch_end', query, epoch: answer.leaderEpoch, endOffset: answer.endOffset })
  }
  return { ends, unanswered }
}
