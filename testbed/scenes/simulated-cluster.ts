/**
 * A KRaft cluster of any size, with racks, disks, consumer groups and a canary, that feeds a store with the facts of
 * every source. It follows Kafka's rules for fencing and elections just far enough to put each state on the page.
 */
import type { CanaryAttempt, CanaryBroker } from '../../src/model/facts/canary.ts'
import type { Configs } from '../../src/model/facts/configs.ts'
import { coordinatorRoles } from '../../src/model/facts/coordinators.ts'
import type { Groups } from '../../src/model/facts/groups.ts'
import type { Instant } from '../../src/model/time/instant.ts'
import type { Topology } from '../../src/model/facts/topology.ts'
import { described, kraftQuorum, notLeader, replica, silent } from './coordinators.ts'
import { addressOf, configs, down, liveness, offsets, topology, up } from './facts.ts'
import { TestStore } from './state.ts'
import { turnFor } from './turns.ts'

export interface ClusterSize {
  readonly brokers: number
  /** Topic -> number of partitions. The default grows with the brokers. */
  readonly topics?: Readonly<Record<string, number>>
  readonly groups?: readonly string[]
}

interface Partition {
  leader: number
  epoch: number
  readonly replicas: readonly number[]
  isr: readonly number[]
}

const pollMs = 2_000
const settingsPollMs = 10_000
const sessionMs = 9_000
const canaryTopic = 'kafka-ha-canary'
const controllerIds = [1001, 1002, 1003]
const racks = ['eu-1a', 'eu-1b', 'eu-1c']
const tebibyte = 1024 ** 4

export class SimulatedCluster {
  readonly store = new TestStore()
  readonly ids: readonly number[]
  readonly #topics: Readonly<Record<string, readonly Partition[]>>
  readonly #groups: readonly string[]
  readonly #configs: Configs
  /** Broker or controller id -> when it exited. */
  readonly #exited = new Map<number, number>()
  readonly #fenced = new Set<number>()
  readonly #hungSince = new Map<number, Instant>()
  readonly #attempts = new Map<number, readonly CanaryAttempt[]>()
  #topology: Topology | undefined
  #reportedGroups: Groups | undefined

  constructor({ brokers, topics, groups = ['billing', 'fraud-check', 'search-indexer', 'shipping'] }: ClusterSize) {
    this.ids = Array.from({ length: brokers }, (_, index) => index + 1)
    this.#groups = groups
    const sizes = topics ?? { orders: 4 * brokers, payments: 2 * brokers, 'audit-log': brokers, clicks: 8 * brokers }
    const all = Object.entries({ ...sizes, __consumer_offsets: 50, [canaryTopic]: brokers })
    let next = 0
    this.#topics = Object.fromEntries(
      all.map(([name, count]) => [name, Array.from({ length: count }, () => this.#place(next++))]),
    )
    const settings = Object.fromEntries(this.ids.map((id) => [id, { 'broker.session.timeout.ms': String(sessionMs) }]))
    this.#configs = configs(Object.fromEntries(all.map(([name]) => [name, Math.min(2, brokers)])), {}, settings)
  }

  /** Each partition is on three consecutive brokers, and so in three racks. */
  #place(index: number): Partition {
    const replicas = this.ids.slice(0, 3).map((_, i) => ((index + i) % this.ids.length) + 1)
    return { leader: replicas[0] ?? -1, epoch: 0, replicas, isr: replicas }
  }

  kill(...ids: readonly number[]): this {
    for (const id of ids) this.#exited.set(id, this.store.now.mono)
    return this
  }

  killControllers(number: number): this {
    return this.kill(...controllerIds.slice(0, number))
  }

  /** Takes a turn, and stops the broker with a controlled shutdown. */
  stopForMaintenance(id: number): this {
    this.store.store.setTurns([turnFor({ brokers: [id] }, this.store.now, {}, { reason: 'kernel update' })])
    this.#fence(id)
    return this.run(2).kill(id)
  }

  /** The broker still answers, but a write through it never ends. */
  hangDisk(id: number): this {
    this.#hungSince.set(id, this.store.now)
    return this
  }

  /** The brokers register, and rejoin every ISR at once. */
  start(...ids: readonly number[]): this {
    for (const id of ids) {
      this.#exited.delete(id)
      this.#fenced.delete(id)
    }
    for (const partition of Object.values(this.#topics).flat()) {
      const running = partition.replicas.filter((id) => !this.#fenced.has(id))
      if (running.some((id) => partition.isr.includes(id))) partition.isr = running
      this.#elect(partition)
    }
    this.#topology = undefined
    return this
  }

  run(seconds: number): this {
    for (let ms = 0; ms < seconds * 1_000; ms += pollMs) {
      const sentAt = this.store.now
      this.store.pass(pollMs)
      const isExpired = (id: number): boolean => this.store.now.mono - (this.#exited.get(id) ?? Infinity) > sessionMs
      if (this.#hasQuorum) for (const id of this.ids) if (isExpired(id) && !this.#fenced.has(id)) this.#fence(id)
      this.#pollServers()
      this.#pollBrokers()
      this.#pollSettings()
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
    this.#pollServers()
  }

  get #running(): readonly number[] {
    return this.ids.filter((id) => !this.#exited.has(id))
  }

  get #hasQuorum(): boolean {
    return controllerIds.filter((id) => !this.#exited.has(id)).length >= 2
  }

  #fence(id: number): void {
    this.#fenced.add(id)
    for (const partitions of Object.values(this.#topics)) {
      for (const partition of partitions) {
        if (!partition.isr.includes(id)) continue
        if (partition.isr.length > 1) partition.isr = partition.isr.filter((other) => other !== id)
        if (partition.leader === id) this.#elect(partition)
      }
    }
    this.#topology = undefined
  }

  #elect(partition: Partition): void {
    const leader = partition.isr.find((id) => !this.#fenced.has(id)) ?? -1
    if (leader !== partition.leader) partition.epoch++
    partition.leader = leader
  }

  #pollServers(): void {
    const brokerIds = this.ids.filter((id) => !this.#fenced.has(id))
    const probeOf = (id: number) => (this.#exited.has(id) ? down() : up({ kraft: true, brokerIds }))
    this.store.receives('liveness', liveness(Object.fromEntries(this.ids.map((id) => [id, probeOf(id)]))))
    const fetchOf = (id: number) =>
      replica(id, 5_000, this.store.now.mono - (this.#exited.get(id) ?? this.store.now.mono))
    const leader = this.#hasQuorum ? controllerIds.find((id) => !this.#exited.has(id)) : undefined
    const answers = controllerIds.map((id) => {
      const exitedAt = this.#exited.get(id)
      if (exitedAt !== undefined) return silent(exitedAt, 'refused')
      const voters = [id, ...controllerIds.filter((other) => other !== id)].map(fetchOf)
      if (id !== leader) return notLeader
      const { kind, quorum } = described(voters, id, this.ids.map(fetchOf))
      const addresses = new Map(controllerIds.map((voter, i) => [voter, { host: `c${i + 1}`, port: 9093 }]))
      return { kind, quorum: { ...quorum, addresses } }
    })
    this.store.receives('quorum', { ...kraftQuorum(answers), fenced: new Set(this.#fenced) })
  }

  #pollBrokers(): void {
    const running = this.#running
    if (running.length === 0) return
    const brokers = this.ids
      .filter((id) => !this.#fenced.has(id))
      .map((id) => ({ id, ...addressOf(id), rack: racks[(id - 1) % racks.length] }))
    this.#topology ??= topology({ brokers, topics: this.#topics })
    const { store } = this
    store.receives('topology', this.#topology)
    const known = store.state.history.topology ?? this.#topology
    store.receives('offsets', offsets(known, store.now.mono)).receives('groups', this.#groupsOf(known))
    const loads = coordinatorRoles(known.partitions)
      .filter(({ broker }) => running.includes(broker))
      .map((role) => ({ ...role, state: 'ready', requestedAt: store.now.mono, since: 0 }) as const)
    store.receives('coordinators', { loads })
  }

  /** These facts do not change, so they are polled only often enough to stay fresh. */
  #pollSettings(): void {
    const { store } = this
    const running = this.#running
    if (running.length === 0 || store.now.mono - (store.state.view.configs?.at.mono ?? -Infinity) < settingsPollMs)
      return
    store.receives('configs', this.#configs).receives('reassignments', { access: 'granted', partitions: [] })
    const logDirOf = (id: number) => {
      const usableBytes = tebibyte * (0.35 + ((id * 7) % 20) / 100)
      return { path: '/data', isOnline: true, sizeBytes: tebibyte - usableBytes, totalBytes: tebibyte, usableBytes }
    }
    store.receives('disks', { brokers: new Map(running.map((id) => [id, [logDirOf(id)]])) })
  }

  #groupsOf({ partitions }: Topology): Groups {
    if (this.#reportedGroups !== undefined) return { ...this.#reportedGroups }
    const [none, noRows] = [new Float64Array(), new Int32Array()]
    const layout = { ids: [], partitions: partitions.layout, groupOf: noRows, partitionOf: noRows }
    const columns = { committed: none, end: none, start: none, lag: none, writtenAt: none, lost: none }
    return {
      groups: [],
      commits: { layout, ...columns, answeredBy: noRows },
      knownIds: this.#groups,
      deniedCount: 0,
      omitted: 0,
    }
  }

  #writeCanary(sentAt: Instant): void {
    const byBroker = new Map<number, CanaryBroker>()
    for (const [partition, { leader, isr }] of (this.#topics[canaryTopic] ?? []).entries()) {
      if (leader < 0 || byBroker.has(leader)) continue
      const error = this.#canaryError(leader, isr)
      const produceMs = error === undefined ? 3 + (leader % 4) : undefined
      const attempt = { partition, sentAt, error, produceMs, consumeMs: produceMs, pingMs: 1 }
      const attempts = [...(this.#attempts.get(leader) ?? []).slice(-5), attempt]
      this.#attempts.set(leader, attempts)
      byBroker.set(leader, { attempts, unansweredSince: this.#hungSince.get(leader) })
    }
    const fact = { topic: canaryTopic, topicState: 'present', intervalMs: pollMs, lostRecords: 0, byBroker } as const
    this.store.receives('canary', fact)
  }

  #canaryError(leader: number, isr: readonly number[]): CanaryAttempt['error'] {
    if (this.#exited.has(leader)) return 'unreachable'
    if (this.#hungSince.has(leader)) return 'no_response'
    if (isr.length < Math.min(2, this.ids.length)) return 'not_enough_replicas'
    return isr.some((id) => this.#exited.has(id) || this.#hungSince.has(id)) ? 'not_replicated' : undefined
  }
}
