/** A small model of replication that feeds a store with facts every two seconds. A test blocks links and watches. */
import type { Configs } from '../../src/model/facts/configs.ts'
import type { TargetState } from '../../src/model/facts/liveness.ts'
import type { SlowResponses } from '../../src/model/facts/response-times.ts'
import type { Reassignments } from '../../src/model/facts/topology.ts'
import type { UnansweredRequest } from '../../src/model/facts/unanswered.ts'
import type { State } from '../../src/engine/store.ts'
import type { Degradation } from '../../src/engine/subjects/brokers/degraded.ts'
import {
  configs,
  liveness,
  offsets,
  replicaEnds,
  textOf,
  topology,
  up,
  type PartitionSpec,
} from '../../testbed/scenes/facts.ts'
import { TestStore } from '../../testbed/scenes/state.ts'

const pollMs = 2_000
const recordsPerPoll = 100
/** Kafka's replica.lag.time.max.ms. */
const maxLagMs = 30_000

export interface ModelPartition {
  leader: number
  readonly replicas: readonly number[]
  readonly isr: Set<number>
  readonly ends: Map<number, number>
  /** The offset of each follower's last fetch, which is what the leader knows about that follower. */
  readonly acknowledged: Map<number, number>
  readonly caughtUpAt: Map<number, number>
}

/** A question about the replica of one partition on one follower. */
export type ReplicaRule<Answer = boolean> = (follower: number, leader: number, partition: number) => Answer

export class ReplicatingCluster {
  readonly store = new TestStore()
  readonly partitions: readonly ModelPartition[]
  /** Every state that the store has had after a poll. */
  readonly states: State[] = []
  /** Brokers that do not respond. They stay registered unless they are in `unregistered`. */
  readonly probes = new Map<number, TargetState>()
  readonly unregistered = new Set<number>()
  /** Broker id -> its response times, if they are slow. */
  readonly slow = new Map<number, SlowResponses>()
  /** Broker id -> a request that it has not answered. */
  readonly unanswered = new Map<number, UnansweredRequest>()
  isBlocked: ReplicaRule = () => false
  /** How many records an out-of-sync replica copies in one poll. */
  catchUpRate: ReplicaRule<number> = () => Infinity
  admitsToIsr: ReplicaRule = () => true
  hasTraffic: (leader: number, partition: number) => boolean = () => true
  configs: Configs = configs({ t: 1 })
  reassignments: Reassignments = { access: 'granted', partitions: [] }
  /** Further topics without replicas to read. Their names must sort before `t`. */
  otherTopics: Readonly<Record<string, readonly PartitionSpec[]>> = {}
  /** Topics that replace `otherTopics` while the replicas are being read. */
  topicsDuringPoll: (() => ReplicatingCluster['otherTopics']) | undefined
  readonly #ids: readonly number[]

  /** The replicas of each partition of the topic `t`, the leader first. By default each of three brokers leads two. */
  constructor(assignment = '123 132 231 213 312 321') {
    this.partitions = assignment.split(' ').map((digits) => {
      const replicas = Array.from(digits, Number)
      const ends = new Map(replicas.map((id) => [id, 0]))
      return {
        leader: replicas[0] ?? -1,
        replicas,
        isr: new Set(replicas),
        ends,
        acknowledged: new Map(ends),
        caughtUpAt: new Map(),
      }
    })
    this.#ids = [...new Set(this.partitions.flatMap(({ replicas }) => replicas))].sort()
    this.run(4)
  }

  get degradation(): Degradation | undefined {
    return this.store.state.judgement.degradation
  }

  /** Broker id -> reason. */
  get named(): Readonly<Record<number, string>> {
    return Object.fromEntries([...(this.degradation?.brokers ?? [])].map(([id, { reason }]) => [id, reason]))
  }

  get everNamed(): readonly number[] {
    return [
      ...new Set(this.states.flatMap(({ judgement }) => [...(judgement.degradation?.brokers.keys() ?? [])])),
    ].sort()
  }

  /** Blocks links, written as `3<1` if broker 3 cannot fetch from broker 1, and heals all others. */
  block(links: string): this {
    this.isBlocked = (follower, leader) => links.includes(`${follower}<${leader}`)
    return this
  }

  /** Takes a broker's replicas out of the ISRs that it does not lead, and lets them lack this many records. */
  fallBehind(id: number, records: number): this {
    for (const { leader, replicas, isr, ends } of this.partitions) {
      if (leader === id || !isr.delete(id)) continue
      for (const other of replicas) if (other !== id) ends.set(other, (ends.get(other) ?? 0) + records)
    }
    return this
  }

  /** The blocked followers receive one last batch with a fetch that was already waiting. The producers then wait. */
  stallAfterLastFetch(): this {
    const isHeldUp = ({ leader, isr }: ModelPartition, index: number): boolean =>
      [...isr].some((id) => this.isBlocked(id, leader, index))
    for (const { ends } of this.partitions.filter(isHeldUp)) for (const [id, end] of ends) ends.set(id, end + 1)
    this.hasTraffic = (_, index) => this.partitions.some((partition, i) => i === index && !isHeldUp(partition, i))
    return this
  }

  run(seconds: number): this {
    for (let ms = 0; ms < seconds * 1_000; ms += pollMs) {
      this.store.pass(pollMs)
      this.partitions.forEach((partition, index) => this.#replicate(partition, index))
      this.#report()
      this.states.push(this.store.state)
    }
    return this
  }

  #replicate({ leader, replicas, isr, ends, acknowledged, caughtUpAt }: ModelPartition, index: number): void {
    if (this.probes.has(leader)) return
    const now = this.store.now.mono
    const leaderEnd = (ends.get(leader) ?? 0) + (this.hasTraffic(leader, index) ? recordsPerPoll : 0)
    ends.set(leader, leaderEnd)
    acknowledged.set(leader, leaderEnd)
    for (const id of replicas.filter((other) => other !== leader)) {
      const fetches = !this.probes.has(id) && !this.isBlocked(id, leader, index)
      const rate = isr.has(id) ? Infinity : this.catchUpRate(id, leader, index)
      if (fetches) ends.set(id, Math.min(leaderEnd, (ends.get(id) ?? 0) + rate))
      if (fetches) acknowledged.set(id, ends.get(id) ?? 0)
      if (acknowledged.get(id) === leaderEnd) {
        caughtUpAt.set(id, now)
        if (fetches && this.admitsToIsr(id, leader, index)) isr.add(id)
      } else if (now - (caughtUpAt.get(id) ?? now) > maxLagMs) isr.delete(id)
    }
  }

  #report(): void {
    const brokerIds = this.#ids.filter((id) => !this.unregistered.has(id))
    const t = this.partitions.map(({ leader, replicas, isr }) => ({ leader, replicas, isr: [...isr] }))
    const probes = Object.fromEntries(this.#ids.map((id) => [id, this.probes.get(id) ?? up({ brokerIds })]))
    this.store.receives('topology', topology({ brokers: brokerIds, topics: { ...this.otherTopics, t } }))
    const slow = new Map([...this.slow].map(([id, times]) => [textOf(id), times]))
    const unanswered = new Map([...this.unanswered].map(([id, request]) => [textOf(id), [request]]))
    const delays = { ...(slow.size > 0 && { slow }), ...(unanswered.size > 0 && { unanswered }) }
    this.store.receives('liveness', { ...liveness(probes), ...delays })
    const { view } = this.store.state
    if (view.configs?.value !== this.configs) this.store.receives('configs', this.configs)
    if (view.reassignments?.value !== this.reassignments) this.store.receives('reassignments', this.reassignments)
    const known = this.store.state.history.topology
    if (known === undefined) throw new Error('the store has no topology')
    const others = Object.values(this.otherTopics).flatMap((specs) => specs.map(() => Number.NaN))
    const endsOf = (id: number) => [...others, ...this.partitions.map(({ ends }) => ends.get(id) ?? Number.NaN)]
    const committed = this.partitions.map(({ isr, acknowledged }) =>
      Math.min(...[...isr].map((id) => acknowledged.get(id) ?? 0)),
    )
    const latest = Float64Array.from([...others, ...committed])
    this.store.receives('offsets', { ...offsets(known, this.store.now.mono), latest })
    const responding = this.#ids.filter((id) => !this.probes.has(id))
    const { layout, byBroker } = replicaEnds(known, Object.fromEntries(responding.map((id) => [id, endsOf(id)])))
    const withHighWatermarks = [...byBroker].map(([id, ends]) => [id, { ...ends, highWatermark: latest }] as const)
    if (this.topicsDuringPoll !== undefined) {
      this.otherTopics = this.topicsDuringPoll()
      this.store.receives('topology', topology({ brokers: brokerIds, topics: { ...this.otherTopics, t } }))
    }
    this.store.receives('replicas', { layout, byBroker: new Map(withHighWatermarks) })
  }
}
