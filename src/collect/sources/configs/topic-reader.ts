/**
 * Reads topic configs in batches from one broker. In ZooKeeper mode such a request can block one of the broker's
 * threads, so brokers that have not responded are avoided: see askable-brokers.ts.
 */
import { errorCodes, notOffered } from '../../kafka/api.ts'
import { describeConfigsCall, type DescribedResource } from '../../kafka/describe-configs.ts'
import { isKraftBroker } from '../../kafka/describe-quorum.ts'
import { Pool } from '../../kafka/pool.ts'
import type { Address } from '../../../model/helpers/address.ts'
import { failed } from '../../../model/helpers/result.ts'
import type { KnownBrokers } from '../../../model/facts/liveness.ts'
import type { Counters } from '../source.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import type { TimedBrokerSetup } from '../broker-source.ts'
import { withoutConfigs, type ConfigDraft } from './draft.ts'
import type { TimeBudget } from '../time-budget.ts'
import { askableBrokers } from './askable-brokers.ts'

/**
 * The number of topics in one request. In ZooKeeper mode the broker reads each topic from ZooKeeper, so a large batch
 * may miss the deadline on a slow ensemble. The size doubles after a quick response, and drops to a quarter after a
 * missing response.
 */
const batchSizes = { min: 10, initial: 100, max: 500 } as const

/** A response is quick if it takes less than this share of the poll's deadline. */
const quickShare = 0.1

/**
 * The read speed is measured only over at least this many topics. With fewer, a slow response indicates an overloaded
 * broker rather than a large amount of data.
 */
const minMeasuredTopics = 100

export interface TopicConfigReaderSetup extends TimedBrokerSetup {
  /** Replaces `Math.random` in tests. */
  readonly random?: () => number
}

/** The limits for one poll's requests for topic configs. */
export interface RequestLimits {
  readonly budget: TimeBudget
  /**
   * True if a may-stop request is waiting for this poll and ZooKeeper has a leader. See `askableBrokers`.
   */
  readonly hasQuorum: boolean
  /** False for a service that shows no quorum. It need not offer DescribeConfigs, and does not wait for ZooKeeper. */
  readonly isKafka: boolean
}

/** How far a poll got with its due topics. */
interface ReadProgress {
  readonly isAnswered: boolean
  /** False if a request failed or the time ran out, so that another poll may get further. */
  readonly isComplete: boolean
}

interface TopicsResponse {
  readonly resources: readonly DescribedResource[]
  readonly isFromKraftBroker: boolean
}

export class TopicConfigReader {
  readonly #setup: TopicConfigReaderSetup
  readonly #pool: Pool
  #batchSize: number = batchSizes.initial
  /** The broker that responded last, which is preferred for the next request. */
  #lastAnswered: string | undefined
  /** The brokers that were eligible when the last broker was chosen. */
  #chosenAmong: ReadonlySet<string> = new Set()
  #msPerTopic: number | undefined
  #addresses: readonly Address[] = []

  constructor(setup: TopicConfigReaderSetup) {
    this.#setup = setup
    this.#pool = new Pool(setup)
  }

  /** See `Configs.unansweredSince`. A request whose connection has closed may have ended, so it does not count. */
  get unansweredSince(): number | undefined {
    const times = this.#addresses.flatMap((address) => {
      const request = this.#pool.gates.of(address).lane('zookeeper').overdue
      return request?.closedAt === undefined ? (request?.overdueAt ?? []) : []
    })
    return times.length === 0 ? undefined : Math.min(...times)
  }

  /** Closes the connections to brokers that are neither known nor responding. */
  keep(knownBrokers: KnownBrokers, brokers: readonly AnsweringBroker[]): void {
    this.#addresses = [...knownBrokers.values(), ...brokers].flatMap(({ address }) => address ?? [])
    this.#pool.retainOnly(this.#addresses)
  }

  /** The estimated time to read the configs of this many topics. */
  fullReadMs(topics: number): number | undefined {
    return this.#msPerTopic === undefined ? undefined : Math.round(this.#msPerTopic * topics)
  }

  /** Sends one batch after another until the deadline. Topics that were not read stay due for the next poll. */
  async read(
    draft: ConfigDraft,
    topics: readonly string[],
    brokers: readonly AnsweringBroker[],
    limits: RequestLimits,
  ): Promise<ReadProgress> {
    const { clock, counters, pace } = this.#setup
    const broker = topics.length === 0 ? undefined : this.#chooseBroker(brokers, limits)
    if (broker === undefined) return { isAnswered: false, isComplete: true }
    const startedAt = clock().mono
    let read = 0
    let lastMs = 0
    let tookMs = 0
    // Send a request only if enough time is left. Otherwise it would time out, and the exporter would wrongly conclude
    // that the broker is waiting for ZooKeeper.
    while (read < topics.length && Math.max(2 * lastMs, pace.deadlineMs * quickShare) < limits.budget.leftMs) {
      const names = topics.slice(read, read + this.#batchSize)
      const sentAt = clock().mono
      const response = await this.#request(broker, names, limits)
      this.#lastAnswered = response && broker.text
      if (response === undefined) break
      read += names.length
      lastMs = clock().mono - sentAt
      const isQuick = lastMs < pace.deadlineMs * quickShare
      if (isQuick && names.length === this.#batchSize) this.#batchSize = Math.min(batchSizes.max, this.#batchSize * 2)
      countErrors(counters, broker, draft.takeTopics(response.resources, sentAt, response.isFromKraftBroker))
      tookMs = clock().mono - startedAt
    }
    // Update the estimated read time only after reading many topics. The longer the estimate, the older the configs
    // that may-stop accepts. So one slow response about a few topics must not raise the estimate.
    const isRepresentative =
      read >= minMeasuredTopics && (2 * topics.length >= draft.topicCount || read < topics.length)
    if (isRepresentative) this.#msPerTopic = tookMs / read
    return { isAnswered: read > 0, isComplete: read === topics.length }
  }

  /**
   * Reads each broker's default min.insync.replicas, by asking the broker for a topic that does not override it. This
   * is the only way if the exporter lacks the DescribeConfigs ACL on the cluster. Brokers are asked one at a time.
   * Resolves with whether any broker responded.
   */
  async readDefaults(
    draft: ConfigDraft,
    withUnknownDefault: readonly AnsweringBroker[],
    brokers: readonly AnsweringBroker[],
    limits: RequestLimits,
  ): Promise<boolean> {
    const { clock, pace } = this.#setup
    const topic = withUnknownDefault.length === 0 ? undefined : draft.inheritingTopic
    if (topic === undefined) return false
    let isAnswered = false
    for (const broker of withUnknownDefault) {
      const sentAt = clock().mono
      if (limits.budget.leftMs < pace.deadlineMs * quickShare) break
      if (!askableBrokers(this.#pool.gates, brokers, sentAt, limits.hasQuorum).includes(broker)) continue
      const response = await this.#request(broker, [topic], limits)
      if (response === undefined) break
      draft.takeDefault(broker.id, response.resources, sentAt)
      isAnswered = true
    }
    return isAnswered
  }

  /** Resolves with undefined if there is no usable response. */
  async #request(
    broker: AnsweringBroker,
    names: readonly string[],
    { budget, isKafka }: RequestLimits,
  ): Promise<TopicsResponse | undefined> {
    const request: { blocksThread?: boolean } = {}
    const answer = await this.#pool.request(
      broker.address,
      (versions) => {
        const call = describeConfigsCall(versions, 'topic', names, 'all')
        // A KRaft broker responds from its metadata cache, so the request does not wait for ZooKeeper.
        request.blocksThread = call !== undefined && isKafka && !isKraftBroker(versions)
        return call
      },
      budget.requestMs,
      isKafka ? 'needed' : 'optional',
    )
    if (answer === notOffered && !isKafka) return { resources: names.map(withoutConfigs), isFromKraftBroker: true }
    if (answer.ok) return { resources: answer.value, isFromKraftBroker: request.blocksThread !== true }
    // A `protocol` failure means that a response did arrive.
    const isUnanswered = answer.failure.isUnsent !== true && answer.failure.reason !== 'protocol'
    if (request.blocksThread === true && isUnanswered)
      this.#batchSize = Math.max(batchSizes.min, Math.floor(this.#batchSize / 4))
    return undefined
  }

  close(): void {
    this.#pool.close()
  }

  /**
   * Chooses the broker to ask: the broker that responded last, else a random broker. Choosing randomly keeps several
   * exporters from all blocking threads of the same broker. A broker whose gate would hold the request back, as behind a
   * hung disk, is the last choice.
   *
   * When a broker becomes available, a random broker is chosen again. Otherwise all exporters would stay with the first
   * broker that returned after an outage.
   */
  #chooseBroker(brokers: readonly AnsweringBroker[], { hasQuorum }: RequestLimits): AnsweringBroker | undefined {
    const { clock, random = Math.random } = this.#setup
    const eligible = askableBrokers(this.#pool.gates, brokers, clock().mono, hasQuorum)
    const free = eligible.filter(({ address }) => this.#pool.gates.of(address).isFree('zookeeper'))
    const preferred = free.length > 0 ? free : eligible
    const randomBroker = preferred[Math.floor(random() * preferred.length)]
    const hasJoined = eligible.some(({ text }) => !this.#chosenAmong.has(text))
    this.#chosenAmong = new Set(eligible.map(({ text }) => text))
    return hasJoined ? randomBroker : (preferred.find(({ text }) => text === this.#lastAnswered) ?? randomBroker)
  }
}

export function countErrors(counters: Counters, { text }: AnsweringBroker, errors: ReadonlySet<number>): void {
  for (const error of errors) {
    const refused = error === errorCodes.topicAuthorizationFailed || error === errorCodes.clusterAuthorizationFailed
    counters.failed(text, failed(refused ? 'auth' : 'protocol', `DescribeConfigs: error ${error}`).failure)
  }
}
