import { turnRequests, type TurnAnswer, type TurnEffects } from '../../src/answers/may-stop/turn-requests.ts'
import type { FailureReason } from '../../src/model/helpers/result.ts'
import { takeTurn } from '../../src/answers/turns/turns.ts'
import { stopOf, type ServerName } from '../../src/model/records/turns.ts'
import { serversInMaintenance } from '../../src/engine/tracking/turn-phases.ts'
import {
  configs,
  down,
  liveness,
  offsets,
  textOf,
  topology,
  up,
  type PartitionSpec,
} from '../../testbed/scenes/facts.ts'
import { TestStore } from '../../testbed/scenes/state.ts'

interface Observation {
  /** Brokers that do not answer the exporter. */
  readonly silent?: Readonly<Record<number, FailureReason>>
  /** The brokers with a late response among their last probes. */
  readonly slow?: readonly number[] | undefined
  /** The brokers with many slightly delayed probes, as on a link that loses packets. */
  readonly delayed?: readonly number[] | undefined
  /** Brokers that Kafka does not list, and that are therefore in no ISR. */
  readonly unlisted?: readonly number[]
  /** Brokers that are listed, but in no ISR. */
  readonly outOfSync?: readonly number[]
  readonly epoch?: number
  /** Replicas of each partition of `orders`. */
  readonly replicas?: readonly (readonly number[])[]
  /** Brokers that are in sync but have not regained their leadership. */
  readonly following?: readonly number[]
}

const spread = [
  [1, 2, 3],
  [2, 3, 1],
  [3, 1, 2],
]

/** A three-broker cluster with min ISR 2, on which a test plays stops and starts one poll at a time. */
export class Restarts extends TestStore {
  readonly #kraft: boolean

  constructor(mode: 'zookeeper' | 'kraft' = 'zookeeper') {
    super()
    this.#kraft = mode === 'kraft'
  }

  /** Lets `ms` pass, then delivers probes and metadata that show the given state. */
  poll(ms = 500, look: Observation = {}): this {
    const { silent = {}, unlisted = [], outOfSync = [], following = [], epoch = 0, replicas: all = spread } = look
    const brokerIds = [1, 2, 3].filter((id) => !unlisted.includes(id))
    const controllerId = brokerIds.at(-1) ?? -1
    const orders = all.map((replicas): PartitionSpec => {
      const isr = replicas.filter((id) => brokerIds.includes(id) && !outOfSync.includes(id))
      return { leader: isr.find((id) => !following.includes(id)) ?? -1, replicas, isr, epoch }
    })
    const probe = (id: number) => (silent[id] ? down(silent[id]) : up({ brokerIds, controllerId, kraft: this.#kraft }))
    const slow = look.slow && new Map(look.slow.map((id) => [textOf(id), { probeMs: 20_000 }]))
    const delayed = look.delayed && new Map(look.delayed.map((id) => [textOf(id), 10]))
    this.pass(ms).receives('liveness', { ...liveness({ 1: probe(1), 2: probe(2), 3: probe(3) }), slow, delayed })
    const metadata = topology({ brokers: brokerIds, controllerId, topics: { orders } })
    this.pass(1).receives('topology', metadata).receives('offsets', offsets(metadata, this.now.mono))
    return this.receives('reassignments', { access: 'granted', partitions: [] }).receives(
      'configs',
      configs({ orders: 2 }),
    )
  }

  /** Takes a turn of 5 minutes without checking may-stop. */
  turn(
    names: readonly (number | ServerName)[],
    other: { holder?: string; isForced?: boolean; durationMs?: number } = {},
  ): this {
    const stop = stopOf(names.map((name) => (typeof name === 'number' ? { kind: 'broker', id: String(name) } : name)))
    const request = { stop, holder: 'ops@admin-1', reason: undefined, isForced: false, durationMs: 300_000, ...other }
    this.store.setTurns(takeTurn(this.state, request).turns)
    return this
  }

  requests(
    effects: Partial<TurnEffects> = {},
  ): ReturnType<typeof turnRequests> & { take: (query: string, name?: string) => Promise<TurnAnswer | undefined> } {
    const requests = turnRequests(this.store, {
      refresh: () => Promise.resolve(this.poll(1)),
      save: () => Promise.resolve(),
      record: () => undefined,
      ...effects,
    })
    const { signal } = new AbortController()
    return {
      ...requests,
      take: (query, name = 'ops@admin-1') => requests.takeTurn(new URLSearchParams(query), { name, signal }),
    }
  }

  /** The phase of each server in each turn. */
  get phases(): readonly string[] {
    return this.state.turns.flatMap(({ servers }) => servers.map(({ phase }) => phase))
  }

  get maintenance(): readonly (number | string)[] {
    const { brokers, controllers, zookeepers } = serversInMaintenance(this.state)
    return [...brokers, ...controllers, ...zookeepers]
  }
}

export const running = (mode?: 'zookeeper' | 'kraft'): Restarts => new Restarts(mode).poll().poll().poll(1_000)

/** Broker 1 has shut down cleanly. */
export const stopped = { silent: { 1: 'refused' }, unlisted: [1] } as const
/** Broker 1 was killed, and Kafka has not noticed. */
export const killed = { silent: { 1: 'refused' } } as const
