/** An idle KRaft cluster of any size for the pages and their tests: the simulator's model, fed to a store every 2 s. */
import type { CanaryAttempt, CanaryBroker } from '../../src/model/facts/canary.ts'
import { coordinatorRoles } from '../../src/model/facts/coordinators.ts'
import type { Groups } from '../../src/model/facts/groups.ts'
import type { Instant } from '../../src/model/time/instant.ts'
import { responds } from '../simulator/feed/brokers.ts'
import { Feed } from '../simulator/feed/feed.ts'
import { groupsOf } from '../simulator/feed/groups.ts'
import { createCluster, type Cluster } from '../simulator/kafka/cluster.ts'
import { actOnBroker, setVoter } from '../simulator/kafka/faults.ts'
import type { Write } from '../simulator/kafka/partition.ts'
import { step } from '../simulator/kafka/step.ts'
import { dayMs } from '../simulator/kafka/traffic.ts'
import { assignmentText, type BrokerAction } from '../simulator/story.ts'
import { TestStore } from './state.ts'
import { turnFor } from './turns.ts'

export interface ClusterSize {
  readonly brokers: number
  /** Topic -> number of partitions. The default grows with the brokers. */
  readonly topics?: Readonly<Record<string, number>>
  readonly groups?: readonly string[]
}

const pollMs = 2_000
/** The disks hardly change, so they are polled only often enough to stay fresh. */
const diskPollMs = 10_000
const canaryTopic = 'kafka-ha-canary'
const idle = { writes: { bytesPerSecond: 0 }, retentionMs: 7 * dayMs }
const volumeBytes = 1024 ** 4

const canaryErrors: Readonly<Record<Write, CanaryAttempt['error']>> = {
  ok: undefined,
  offline: 'unreachable',
  leader_down: 'unreachable',
  leader_hung: 'no_response',
  rejected: 'not_enough_replicas',
  stalled: 'not_replicated',
}

export class ClusterScene {
  readonly store = new TestStore()
  readonly ids: readonly number[]
  readonly #cluster: Cluster
  readonly #feed: Feed
  readonly #groups: readonly string[]
  readonly #hungSince = new Map<number, Instant>()
  readonly #attempts = new Map<number, readonly CanaryAttempt[]>()
  #reportedGroups: Groups | undefined

  constructor({ brokers, topics, groups = ['billing', 'fraud-check', 'search-indexer', 'shipping'] }: ClusterSize) {
    this.ids = Array.from({ length: brokers }, (_, index) => index + 1)
    this.#groups = groups
    const sizes = topics ?? { orders: 4 * brokers, payments: 2 * brokers, 'audit-log': brokers, clicks: 8 * brokers }
    let next = 0
    // Each partition is on three consecutive brokers, and so in three racks.
    const place = (first = next++): number[] => this.ids.slice(0, 3).map((_, i) => ((first + i) % brokers) + 1)
    const all = Object.entries({ ...sizes, __consumer_offsets: 50, [canaryTopic]: brokers }).map(([name, length]) => ({
      name,
      replicas: assignmentText(Array.from({ length }, () => place())),
      minIsr: Math.min(2, brokers),
      load: idle,
    }))
    this.#cluster = createCluster({ setup: { mode: 'kraft', brokers, racks: 3, volumeBytes, topics: all }, acts: [] })
    for (const broker of this.#cluster.brokers) broker.otherBytes = volumeBytes * (0.65 - ((broker.id * 7) % 20) / 100)
    this.#feed = new Feed(this.#cluster, this.store)
  }

  /** The brokers have just sent a heartbeat, so they are fenced together. */
  kill(...ids: readonly number[]): this {
    const { brokers, now, timeouts } = this.#cluster
    for (const broker of brokers.filter(({ id, process }) => ids.includes(id) && process === 'running'))
      broker.session &&= { ...broker.session, expiresAt: now + timeouts.sessionMs }
    return this.#act('kill', ids)
  }

  start(...ids: readonly number[]): this {
    return this.#act('start', ids)
  }

  killControllers(number: number): this {
    for (let voter = 1; voter <= number; voter++) setVoter(this.#cluster, voter, false)
    return this
  }

  /** Takes a turn, and stops the broker with a controlled shutdown. */
  stopForMaintenance(id: number): this {
    this.store.store.setTurns([turnFor({ brokers: [id] }, this.store.now, {}, { reason: 'kernel update' })])
    return this.#act('stop', [id]).run(2)
  }

  /** The broker still answers, but a write through it never ends. */
  hangDisk(id: number): this {
    this.#hungSince.set(id, this.store.now)
    return this.#act('hang-disk', [id])
  }

  #act(action: BrokerAction, ids: readonly number[]): this {
    for (const id of ids) actOnBroker(this.#cluster, action, id)
    return this
  }

  run(seconds: number): this {
    for (let ms = 0; ms < seconds * 1_000; ms += pollMs) {
      const sentAt = this.store.now
      this.store.pass(pollMs)
      step(this.#cluster, pollMs)
      this.#feed.servers()
      if (this.#feed.isAnyBrokerHeard) this.#pollBrokers()
      this.#writeCanary(sentAt)
    }
    return this
  }

  /** From now on, each poll brings a new copy of these groups. */
  reportGroups(groups: Groups): void {
    this.#reportedGroups = groups
  }

  /** Probes the servers again, without letting time pass. */
  probe(): void {
    this.#feed.servers()
  }

  #pollBrokers(): void {
    const [cluster, feed, { store }] = [this.#cluster, this.#feed, this]
    const { mono } = store.now
    feed.metadata()
    feed.offsets()
    const groups = this.#reportedGroups ?? {
      ...groupsOf(cluster, feed.partitions.layout, mono),
      knownIds: this.#groups,
    }
    const loads = coordinatorRoles(feed.partitions)
      .filter(({ broker }) => responds(cluster, cluster.brokers[broker - 1]))
      .map((role) => ({ ...role, state: 'ready', requestedAt: mono, since: 0 }) as const)
    store.receives('groups', { ...groups }).receives('coordinators', { loads })
    if (mono - (store.state.view.disks?.at.mono ?? -Infinity) >= diskPollMs) feed.disks()
  }

  #writeCanary(sentAt: Instant): void {
    const byBroker = new Map<number, CanaryBroker>()
    for (const { topic, index: partition, leader, write } of this.#cluster.partitions) {
      if (topic !== canaryTopic || leader < 0 || byBroker.has(leader)) continue
      const error = canaryErrors[write]
      const produceMs = error === undefined ? 3 + (leader % 4) : undefined
      const attempt = { partition, sentAt, error, produceMs, consumeMs: produceMs, pingMs: 1 }
      const attempts = [...(this.#attempts.get(leader) ?? []).slice(-5), attempt]
      this.#attempts.set(leader, attempts)
      byBroker.set(leader, { attempts, unansweredSince: this.#hungSince.get(leader) })
    }
    const fact = { topic: canaryTopic, topicState: 'present', intervalMs: pollMs, lostRecords: 0, byBroker } as const
    this.store.receives('canary', fact)
  }
}
