/** Three brokers with a canary and the exporter's side of a failover test, on a clock that only the test advances. */
import { FailoverTests } from '../../../src/answers/failover-test/requests.ts'
import { IncidentRecorder } from '../../../src/answers/incidents/recorder.ts'
import type { CanaryAttempt, CanaryError } from '../../../src/model/facts/canary.ts'
import { turnRequests } from '../../../src/answers/may-stop/turn-requests.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  replica,
} from '../../../testbed/scenes/coordinators.ts'
import { addressOf, configs, down, liveness, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

/** By default everything works. */
export interface Moment {
  /** These brokers do not respond to the exporter. */
  readonly down?: readonly number[]
  /** Kafka has removed these brokers. */
  readonly removed?: readonly number[]
  /** These brokers are registered, but in no ISR. */
  readonly behind?: readonly number[]
  /** Every write of the canary fails with this error. Without it, writes fail while an ISR has a broker that is down. */
  readonly error?: CanaryError
  readonly lost?: number
  /** The canary cannot look for its earlier records. */
  readonly isUnchecked?: boolean
  /** These servers of the quorum are down, numbered from 1. The third is the leader. */
  readonly votersDown?: readonly number[]
}

/** Each entry lasts for its seconds, and the last one for ever. */
export type Script = readonly (readonly [seconds: number, Moment])[]

interface Setup {
  readonly canary?: readonly (readonly number[])[]
  readonly orders?: readonly number[]
  /** The quorum that the exporter watches: zk1 to zk3, or the controllers 3001 to 3003. */
  readonly quorum?: 'zookeeper' | 'kraft'
  /** The racks of the brokers 1 to 3. */
  readonly racks?: readonly string[]
}

const ids = [1, 2, 3]
const stepMs = 100

export class Scene {
  readonly store = new TestStore({ sources: ['liveness', 'topology', 'reassignments', 'configs'] })
  readonly turns = turnRequests(this.store.store, {
    refresh: () => {
      this.#poll()
      return Promise.resolve()
    },
    save: () => Promise.resolve(),
    record: () => undefined,
  })
  /** The last request to the canary. */
  shortened: readonly [intervalMs: number, durationMs: number] | undefined
  incidents: { id: string; until: number | undefined }[] = [{ id: 'earlier', until: 0 }]
  readonly tests = new FailoverTests(this.store.store, {
    takeTurn: (query, caller) => this.turns.takeTurn(query, caller),
    incidents: () => this.incidents,
    recorder: new IncidentRecorder(),
    shortenCanaryInterval: (intervalMs, durationMs) => (this.shortened = [intervalMs, durationMs]),
  })
  /** The replicas of the canary's partitions. Empty: the canary is off. */
  readonly #canary: readonly (readonly number[])[]
  readonly #orders: readonly number[]
  readonly #quorum: Setup['quorum']
  readonly #racks: readonly string[]
  readonly #attempts = new Map<number, CanaryAttempt[]>()
  #script: Script = []
  #scriptAt = 0

  constructor({
    canary = [
      [1, 2, 3],
      [2, 3, 1],
      [3, 1, 2],
    ],
    orders = [2, 3, 1],
    quorum,
    racks = [],
  }: Setup = {}) {
    this.#quorum = quorum
    this.#racks = racks
    this.#canary = canary
    this.#orders = orders
    const { bootstrapServers } = this.store.state
    this.store.store.reconfigure({ bootstrapServers, brokerRetentionMs: 3_600_000, canaryTopic: 'canary' })
    this.#poll()
    this.pass(2_000)
  }

  play(script: Script): void {
    this.#script = script
    this.#scriptAt = this.store.now.mono
  }

  pass(ms: number): void {
    for (let passed = stepMs; passed <= ms; passed += stepMs) {
      this.store.pass(stepMs)
      this.#write()
      if (passed % 500 === 0) this.#poll()
    }
  }

  get #moment(): Moment {
    let seconds = (this.store.now.mono - this.#scriptAt) / 1_000
    return (this.#script.find(([lasts]) => (seconds -= lasts) <= 0) ?? this.#script.at(-1))?.[1] ?? {}
  }

  #partition(replicas: readonly number[]): PartitionSpec {
    const { removed = [], behind = [] } = this.#moment
    const isr = replicas.filter((id) => !removed.includes(id) && !behind.includes(id))
    return { leader: isr[0] ?? -1, replicas, isr: isr.length > 0 ? isr : replicas }
  }

  #ledBy(id: number): readonly number[] {
    return this.#canary.flatMap((replicas, i) => (this.#partition(replicas).leader === id ? [i] : [])).slice(0, 8)
  }

  #write(): void {
    const { down: dead = [], removed = [], isUnchecked = false } = this.#moment
    const error = this.#moment.error ?? (dead.some((id) => !removed.includes(id)) ? 'not_replicated' : undefined)
    const sentAt = this.store.now
    for (const id of ids) {
      const partitions = this.#ledBy(id)
      const [partition] = partitions
      if (partition === undefined) continue
      const acknowledgement = error
        ? undefined
        : { at: sentAt.mono, partitions, checked: isUnchecked ? [] : partitions }
      const attempt = { partition, sentAt, error, produceMs: 1, consumeMs: 1, acknowledgement }
      this.#attempts.set(id, [...(this.#attempts.get(id) ?? []).slice(-50), attempt])
    }
  }

  #pollQuorum(): void {
    const { votersDown = [] } = this.#moment
    if (this.#quorum === 'zookeeper') {
      const followers = [1, 2].map((id) => (votersDown.includes(id) ? dead() : follows()))
      this.store.receives('zookeeper', ensemble(...followers, leads(2 - votersDown.length)))
    } else if (this.#quorum === 'kraft') {
      const voters = [3, 1, 2].map((id) => replica(3_000 + id, 9, votersDown.includes(id) ? 60_000 : 0))
      const observers = ids.map((id) => replica(id, 9, 0))
      this.store.receives('quorum', kraftQuorum([], described(voters, 7, observers)))
    }
  }

  #poll(): void {
    const { down: dead = [], removed = [], lost = 0 } = this.#moment
    const brokerIds = ids.filter((id) => !removed.includes(id))
    const canary = this.#canary.map((replicas) => this.#partition(replicas))
    const topics = { orders: [this.#partition(this.#orders)], ...(canary.length > 0 && { canary }) }
    const kraft = this.#quorum === 'kraft'
    const probes = Object.fromEntries(ids.map((id) => [id, dead.includes(id) ? down() : up({ brokerIds, kraft })]))
    const brokers = brokerIds.map((id) => ({ id, ...addressOf(id), rack: this.#racks[id - 1] }))
    this.store
      .receives('topology', topology({ brokers, topics }))
      .receives('liveness', liveness(probes))
      .receives('reassignments', { access: 'granted', partitions: [] })
      .receives('configs', configs({ orders: Math.min(2, this.#orders.length), canary: 1 }))
    this.#pollQuorum()
    if (canary.length === 0) return
    const reportOf = (id: number) => ({
      attempts: this.#attempts.get(id) ?? [],
      unansweredSince: undefined,
      partitions: this.#ledBy(id),
    })
    const byBroker = new Map(ids.map((id) => [id, reportOf(id)]))
    this.store.receives('canary', {
      topic: 'canary',
      topicState: 'present',
      intervalMs: stepMs,
      lostRecords: lost,
      byBroker,
    })
  }
}

/** Broker 2 crashes, is removed after 9 s, and is in sync again after 20 s. `after` applies from the failover on. */
export function crash(after: Moment = {}): Script {
  return [
    [9, { down: [2] }],
    [6, { down: [2], removed: [2], ...after }],
    [5, { behind: [2], ...after }],
    [1, after],
  ]
}
