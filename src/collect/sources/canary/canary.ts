/**
 * The source `canary`: writes a small record with acks=all through each broker, and reads it back. The writes run in a
 * loop for each broker (writer.ts). A poll tells the loops which partitions their brokers lead, and collects
 * their attempts.
 */
import { canaryResponseMs } from '../../../model/facts/canary-response-time.ts'
import { addressText } from '../../../model/helpers/address.ts'
import {
  maxPartitionsPerWrite,
  minCanaryIntervalMs,
  type Canary,
  type CanaryBroker,
} from '../../../model/facts/canary.ts'
import { listOf } from '../../../model/helpers/int-lists.ts'
import { advertisersOf, probeResponsesOf } from '../../../model/facts/liveness.ts'
import { misroutedBrokers } from '../../../model/facts/misrouting.ts'
import { findRow, noLeader, topicsByName, type Topic, type Topology } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import { answeringBrokers, type AnsweringBroker } from '../answering-brokers.ts'
import { BrokerSource, type TimedBrokerSetup } from '../broker-source.ts'
import { isLoginWithheld } from '../../../model/facts/throttling.ts'
import { canaryDeadlines, errorOfFailure, type CanaryDeadlines } from './attempt.ts'
import { CanaryLedger } from './ledger.ts'
import { CanaryTopic, type TopicSetup } from './topic.ts'
import { CanaryWriter, type WriteObstacle, type Task, type Writes } from './writer.ts'
import { requestMarginMs, type Poll, type Source, type Triggers } from '../source.ts'

export interface CanarySetup extends TimedBrokerSetup, TopicSetup, Pick<Triggers, 'trigger'> {
  readonly intervalMs: number
  /** Default: `canaryDeadlines`. */
  readonly deadlines?: CanaryDeadlines
}

/**
 * How long a new partition may be leaderless without counting as a failure. It waits for its first election, which is
 * no outage.
 */
const firstElectionMs = 5_000

/**
 * The longest time for which `shortenInterval` applies, so that the usual interval returns even if the caller has died.
 */
const maxShortenedMs = 900_000

export class CanarySource extends BrokerSource<CanarySetup> implements Source<Canary> {
  readonly apis = [
    ...['ApiVersions', 'Metadata', 'Produce', 'Fetch'],
    ...(this.setup.createsTopic ? ['CreateTopics', 'CreatePartitions'] : []),
  ]
  readonly #topic = new CanaryTopic(this.setup, this.pool)
  readonly #ledger = new CanaryLedger()
  readonly #writers = new Map<number, CanaryWriter>()
  /** The topic as the last poll saw it. Undefined before the first poll. */
  #seen: { readonly clusterId: string | undefined; readonly topic: Topic | undefined } | undefined
  /** The partitions from number `from` on appeared at `at` (`mono` ms). */
  #added = { from: Infinity, at: -Infinity }
  #shortened = { intervalMs: Infinity, until: -Infinity }
  #isClosed = false

  async observe({ view }: Poll): Promise<Canary | undefined> {
    // While no broker provides metadata, use the last topology, as a producer would.
    const topology = view.topology?.value ?? view.lastTopology
    if (this.#isClosed || topology === undefined || view.liveness === undefined) return undefined
    const topic = topicsByName(topology.partitions.layout).get(this.setup.topic)
    this.#noteChanges(topology, topic)
    this.#assign(view, topic === undefined ? new Map() : this.#tasks(view, topology, topic))
    this.pool.retainOnly(answeringBrokers(view).map(({ address }) => address))
    const topicState = await this.#topic.state(view, topology, this.pace.deadlineMs - requestMarginMs)
    // Not awaited, because a creation can take longer than a poll.
    this.#topic.createMissing(view).catch((error: unknown) => (this.#topic.creationProblem = String(error)))
    if (topicState === undefined) return undefined
    const byBroker = new Map<number, CanaryBroker>()
    for (const [id, writer] of this.#writers) {
      const report = writer.report()
      if (report !== undefined) byBroker.set(id, report)
    }
    return {
      topic: this.setup.topic,
      topicState,
      isBeingCreated: this.#topic.isBeingCreated,
      creationProblem: this.#topic.creationProblem,
      omissions: this.#topic.omissions,
      createsTopic: this.setup.createsTopic,
      awaitedAddresses: this.#topic.awaitedAddresses,
      intervalMs: this.#intervalMs(),
      byBroker,
      lostRecords: this.#ledger.lostRecords,
    }
  }

  /** Writes more often for a while, to measure a failover precisely. A duration of 0 restores the configured interval. */
  shortenInterval(intervalMs: number, durationMs: number): void {
    const until = this.setup.clock().mono + Math.min(durationMs, maxShortenedMs)
    this.#shortened = { intervalMs: Math.max(intervalMs, minCanaryIntervalMs), until }
    for (const writer of this.#writers.values()) writer.reschedule()
  }

  override close(): void {
    this.#isClosed = true
    for (const writer of this.#writers.values()) writer.close()
    super.close()
  }

  #intervalMs(): number {
    const { intervalMs, clock } = this.setup
    return clock().mono < this.#shortened.until ? Math.min(intervalMs, this.#shortened.intervalMs) : intervalMs
  }

  #noteChanges({ clusterId }: Topology, topic: Topic | undefined): void {
    const before = this.#seen
    this.#seen = { clusterId, topic }
    if (before === undefined) return
    const isSameTopic = topic !== undefined && clusterId === before.clusterId && topic.id === before.topic?.id
    if (!isSameTopic) this.#ledger.forget()
    const countBefore = isSameTopic ? (before.topic?.count ?? 0) : 0
    if ((topic?.count ?? 0) > countBefore) this.#added = { from: countBefore, at: this.setup.clock().mono }
  }

  /**
   * Broker id -> its task. A leaderless partition counts as a failure of its preferred leader, unless that broker leads
   * another partition of the topic.
   */
  #tasks(view: View, topology: Topology, topic: Topic): ReadonlyMap<number, Task> {
    const { partitions } = topology
    const all = Array.from({ length: topic.count }, (_, i) => topic.first + i).map((row) => ({
      row,
      partition: partitions.layout.partition[row] ?? 0,
      leader: partitions.leader[row] ?? noLeader,
      epoch: partitions.leaderEpoch[row] ?? -1,
    }))
    const answering = new Map(answeringBrokers(view).map((broker) => [broker.id, broker]))
    const misrouted = misroutedBrokers(view.knownBrokers, view.liveness?.value, view.service)
    const byLeader = Map.groupBy(all, ({ leader }) => leader)
    const tasks = new Map<number, Task>()
    const isElecting = this.setup.clock().mono - this.#added.at < firstElectionMs
    for (const { row, partition } of byLeader.get(noLeader) ?? []) {
      const [preferred] = listOf(partitions.replicas, row)
      if (preferred === undefined || (isElecting && partition >= this.#added.from)) continue
      // A removed broker has no writes to verify.
      if (!view.knownBrokers.has(preferred)) continue
      tasks.set(preferred, { partition, error: 'no_leader', detail: 'the partition has no leader' })
    }
    for (const [id, led] of byLeader) {
      if (id < 0) continue
      // Do not write to a misrouted broker. A write through a bootstrap address would succeed, although every client
      // fails.
      const broker = misrouted.has(id) ? undefined : (answering.get(id) ?? atSharedAddress(id, view))
      const chosen = led.slice(0, maxPartitionsPerWrite)
      const task = broker
        ? writesTo(broker, chosen, view, topology, topic)
        : unreachable(id, chosen[0]?.partition ?? 0, view)
      tasks.set(id, task)
    }
    return tasks
  }

  #assign({ knownBrokers }: View, tasks: ReadonlyMap<number, Task>): void {
    for (const id of tasks.keys()) if (!this.#writers.has(id)) this.#writers.set(id, this.#newWriter())
    for (const [id, writer] of this.#writers) {
      writer.assign(tasks.get(id))
      if (tasks.has(id) || knownBrokers.has(id)) continue
      writer.close()
      this.#writers.delete(id)
    }
  }

  #newWriter(): CanaryWriter {
    return new CanaryWriter({
      ...this.setup,
      deadlines: this.setup.deadlines ?? canaryDeadlines,
      gates: this.pool.gates,
      ledger: this.#ledger,
      intervalMs: () => this.#intervalMs(),
      outcomeChanged: this.setup.trigger,
    })
  }
}

/**
 * Returns the broker if it shares its advertised address with other brokers, and that address responds. The probes
 * cannot distinguish the brokers behind a proxy that routes each request, so the canary writes anyway, to show what a
 * client gets.
 */
function atSharedAddress(id: number, { knownBrokers, liveness }: View): AnsweringBroker | undefined {
  const address = knownBrokers.get(id)?.address
  if (address === undefined) return undefined
  const text = addressText(address)
  const target = liveness?.value.targets.get(text)
  const isShared = (advertisersOf(knownBrokers).get(text)?.length ?? 0) > 1
  if (!isShared || target?.up !== true || !probeResponsesOf(liveness?.value).has(text)) return undefined
  return { id, address, text, returnedAt: target.returnedAt }
}

function writesTo(
  broker: AnsweringBroker,
  led: readonly { readonly partition: number; readonly epoch: number }[],
  view: View,
  topology: Topology,
  { name }: Topic,
): Writes {
  const { id, returnedAt } = broker
  const partitions = new Map(led.map(({ partition, epoch }) => [partition, { broker: id, epoch, returnedAt }]))
  const highWatermarks = new Map<number, { offset: number; at: number }>()
  const writes = { broker, partitions, highWatermarks, responseMs: canaryResponseMs(view, topology, name, id) }
  const offsets = view.offsets?.value
  const topic = offsets && topicsByName(offsets.layout).get(name)
  if (offsets === undefined || topic === undefined) return writes
  for (const partition of partitions.keys()) {
    const row = findRow(offsets.layout, topic, partition)
    const [offset = Number.NaN, at = Number.NaN] = [offsets.latest[row], offsets.observedAt[row]]
    if (offsets.answeredBy[row] === id && !Number.isNaN(offset)) highWatermarks.set(partition, { offset, at })
  }
  return writes
}

/**
 * The reason why no write is sent to a leader that does not respond at its address. Undefined if no probe has shown a
 * failure yet.
 */
function unreachable(id: number, partition: number, { knownBrokers, liveness }: View): WriteObstacle | undefined {
  const address = knownBrokers.get(id)?.address
  if (address === undefined) return { partition, error: 'unreachable', detail: 'the leader has no known address' }
  const state = liveness?.value.targets.get(addressText(address))
  if (state === undefined || (!state.up && isLoginWithheld(state.failure))) return undefined
  if (state.up) return { partition, error: 'unreachable', detail: "another broker responds at the leader's address" }
  return { partition, error: errorOfFailure(state.failure, 'unreachable'), detail: state.failure.detail }
}
