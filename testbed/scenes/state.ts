import { handoverDelayMs } from '../../src/engine/subjects/brokers/undecided.ts'
import type { Instant } from '../../src/model/time/instant.ts'
import type { FactName, Facts } from '../../src/model/view.ts'
import { sources } from '../../src/model/sources.ts'
import type { PollFailure } from '../../src/model/source-status.ts'
import type { SourceCounters } from '../../src/collect/sources/source-status.ts'
import { Store, type State } from '../../src/engine/store.ts'

export const startedAt: Instant = { mono: 1_000_000, wall: Date.UTC(2026, 10, 22, 12) }

/** The basic sources that run when neither ZooKeeper nor controllers are configured. */
export const kafkaSources: readonly FactName[] = ['liveness', 'topology', 'offsets', 'reassignments', 'configs']

/** A store on a clock that only the test advances. A source that is not in `sources` is added with its first fact. */
export class TestStore {
  readonly store: Store
  readonly counters = {} as Record<FactName, SourceCounters>
  #mono = startedAt.mono
  #wall = startedAt.wall

  constructor({ seeds = ['kafka1:9092'], brokerRetentionMs = 24 * 3_600_000, sources = kafkaSources } = {}) {
    const clock = (): Instant => ({ mono: this.#mono, wall: this.#wall })
    this.store = new Store({ clock, bootstrapServers: seeds, brokerRetentionMs })
    for (const name of sources) this.#add(name)
  }

  get now(): Instant {
    return { mono: this.#mono, wall: this.#wall }
  }

  get state(): State {
    return this.store.state
  }

  /** Advances both clocks without a tick of the store. */
  pass(ms: number): this {
    this.#mono += ms
    this.#wall += ms
    return this
  }

  /** Changes the system clock, but not the monotonic clock. */
  setClock(byMs: number): this {
    this.#wall += byMs
    return this
  }

  tick(ms = 0): this {
    this.pass(ms)
    this.store.tick()
    return this
  }

  /** Simulates a poll that produced this fact. Pass undefined for a poll without a usable response. */
  receives<Name extends FactName>(name: Name, fact: Facts[Name] | undefined, tookMs = 0): this {
    if (!Object.hasOwn(this.counters, name)) this.#add(name)
    const startedAt = this.now
    this.pass(tookMs)
    this.store.accept(name, { startedAt, tookMs, fact, failure: undefined })
    return this
  }

  /** Kafka sends the same metadata again. After a port has closed, that shows a crash. */
  repeatsMetadata(): this {
    return this.pass(handoverDelayMs).receives('topology', this.state.history.topology)
  }

  fails(name: FactName, failure: PollFailure = { reason: 'deadline', detail: 'no result within 3000 ms' }): this {
    this.store.accept(name, { startedAt: this.now, tookMs: 3_000, fact: undefined, failure })
    return this
  }

  /** Simulates a poll that finished without an error and without a fact. */
  pollsNothing(name: FactName): this {
    this.store.accept(name, { startedAt: this.now, tookMs: 1, fact: undefined, failure: undefined })
    return this
  }

  #add(name: FactName): void {
    this.counters[name] = this.store.addSource(name, sources[name].pace.maxAgeMs)
  }
}
