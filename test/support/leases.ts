/** A Lease in memory, and exporter replicas that share it while they watch one three-broker cluster. */
import { setImmediate as settled } from 'node:timers/promises'
import { SharedTurns } from '../../src/answers/may-stop/shared-turns.ts'
import { foreignEntries } from '../../src/answers/may-stop/turn-requests.ts'
import type { LeaseAccess, LeaseFailure, LeaseResult, StoredLease } from '../../src/model/records/lease.ts'
import { freshSince } from '../../src/model/refresh.ts'
import { LeasedTurns } from '../../src/answers/turns/leased-turns.ts'
import { Restarts } from './restarts.ts'
import { startedAt } from '../../testbed/scenes/state.ts'

type Look = NonNullable<Parameters<Restarts['poll']>[1]>
type Fault = 'unreachable' | 'denied' | 'read-only' | 'lost-response'

const failure = (kind: LeaseFailure['kind']): LeaseFailure => ({ ok: false, kind, detail: kind })

export class LeaseWorld {
  stored: StoredLease = { version: undefined, text: undefined }
  /** What a poll of the cluster would show now. */
  look: Look = {}
  replicas: Replica[] = []
  elapsedMs = 0
  requests = 0
  writes = 0
  /** Awaited on the way of each request and each response. */
  travel = (): Promise<void> => Promise.resolve()

  async start(options: ConstructorParameters<typeof Replica>[1] = {}): Promise<Replica> {
    const replica = new Replica(this, options)
    this.replicas.push(replica)
    await replica.lease.start()
    replica.poll()
    return replica
  }

  store(text: string): StoredLease {
    return (this.stored = { version: String(++this.writes), text })
  }

  pass(ms: number): void {
    this.elapsedMs += ms
    for (const { cluster } of this.replicas) cluster.pass(ms)
  }

  /** Lets a second pass, in which `polling` see the cluster like this, and all replicas exchange what they know. */
  async show(look: Look, polling: readonly Replica[] = this.replicas): Promise<void> {
    this.look = look
    for (let round = 0; round < 2; round++) {
      this.pass(500)
      for (const replica of polling) replica.poll()
    }
    for (const replica of [...this.replicas, ...this.replicas]) {
      replica.notify()
      await settled()
    }
  }
}

export class Replica {
  readonly cluster: Restarts
  readonly lease: LeasedTurns
  readonly requests: ReturnType<Restarts['requests']>
  readonly log: string[] = []
  fault: Fault | undefined
  readonly #world: LeaseWorld
  #report: Parameters<LeaseAccess['watch']>[0] | undefined
  #polledAt = -Infinity

  constructor(world: LeaseWorld, options: { fault?: Fault; cluster?: Restarts; fleet?: SharedTurns }) {
    const { fault, cluster = new Restarts(), fleet = new SharedTurns() } = options
    this.#world = world
    this.fault = fault
    this.cluster = cluster.pass(world.elapsedMs)
    this.lease = new LeasedTurns(cluster.store, {
      name: 'turns',
      clock: () => cluster.now,
      connect: () => Promise.resolve({ ok: true, value: this.#access() }),
      log: (_, message) => this.log.push(message),
      onForeignChange: (...turns) => this.log.push(...foreignEntries(...turns).map(({ message }) => message)),
      onError: (error) => {
        throw error
      },
    })
    this.requests = cluster.requests({
      lease: this.lease,
      otherTurns: fleet.join('', () => cluster.state, this.lease),
      refresh: (requestedAt) => {
        if (this.#polledAt < freshSince(requestedAt)) this.poll()
        return world.travel()
      },
    })
  }

  poll(): void {
    this.#polledAt = this.cluster.now.mono
    this.cluster.poll(0, this.#world.look).pass(1)
  }

  /** Delivers the watch's newest event. */
  notify(): void {
    this.#report?.(this.fault === 'unreachable' ? failure(this.fault) : { ok: true, value: this.#world.stored.version })
  }

  async take(query: string, holder?: string): Promise<string | undefined> {
    return (await this.requests.take(query, holder))?.answer
  }

  async release(query: string): Promise<string | undefined> {
    return (await this.requests.releaseTurn(new URLSearchParams(query), { name: 'oncall' }))?.answer
  }

  #access(): LeaseAccess {
    const world = this.#world
    const exchange = async (handle: () => LeaseResult<StoredLease>): Promise<LeaseResult<StoredLease>> => {
      await world.travel()
      world.requests++
      const result = this.fault === 'unreachable' || this.fault === 'denied' ? failure(this.fault) : handle()
      await world.travel()
      return result
    }
    return {
      now: () => startedAt.wall + world.elapsedMs,
      read: () => exchange(() => ({ ok: true, value: world.stored })),
      tryWrite: (value) => exchange(() => (this.fault === 'read-only' ? failure('denied') : { ok: true, value })),
      write: (over, { text }) =>
        exchange(() => {
          if (this.fault === 'read-only') return failure('denied')
          if (over.version !== world.stored.version) return failure('conflict')
          const value = world.store(text)
          return this.fault === 'lost-response' ? failure('unreachable') : { ok: true, value }
        }),
      watch: (report) => (this.#report = report),
    }
  }
}
