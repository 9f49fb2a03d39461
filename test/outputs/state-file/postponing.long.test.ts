/** A store that postpones judgements and one that does not get the same polls, through random outages and calm periods. */
import { isDeepStrictEqual } from 'node:util'
import { describe, expect, it } from 'vitest'
import { Journal } from '../../../src/answers/journal/journal.ts'
import { entry } from '../../../src/answers/journal/kinds.ts'
import type { Instant } from '../../../src/model/time/instant.ts'
import { sources, type FactName, type Facts } from '../../../src/model/sources.ts'
import { IncidentLog } from '../../../src/answers/incidents/incident-log.ts'
import { Store, tickMs } from '../../../src/engine/store.ts'
import { triggered } from '../../../src/engine/pace.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  notLeader,
} from '../../../testbed/scenes/coordinators.ts'
import { notServing, replica, silent } from '../../../testbed/scenes/coordinators.ts'
import { configs, down, liveness, offsets, topology, up } from '../../../testbed/scenes/facts.ts'
import { Prng } from '../../../testbed/helpers/prng.ts'
import { startedAt } from '../../../testbed/scenes/state.ts'
import { turnFor } from '../../../testbed/scenes/turns.ts'

const ids = [1, 2, 3]
const stepMs = 50
const sessionMs = 9_000

const faults = [
  'broker exits',
  'broker hangs',
  'all brokers exit',
  'broker is unregistered',
  'broker has no metadata',
  'follower falls behind',
  'brokers disagree',
  'voter exits',
  'quorum is lost',
  'source hangs',
  'source fails',
  'exporter pauses',
  'clock is set',
  'turn is taken',
  'topic is created',
] as const
type Fault = (typeof faults)[number]

const stepMessages = [entry('next_steps', { steps: '' }).message, entry('nothing_to_do', {}).message]

/** A store, and everything that it tells the outside without being asked. */
class Exporter {
  readonly store: Store
  readonly incidents: IncidentLog
  readonly log: string[] = []
  judgements = 0

  constructor(clock: () => Instant, names: readonly FactName[], judgesAlways: boolean) {
    this.store = new Store({ clock, bootstrapServers: ['kafka1:9092'], brokerRetentionMs: 86_400_000, judgesAlways })
    for (const name of names) this.store.addSource(name, sources[name].pace.maxAgeMs)
    this.incidents = new IncidentLog(this.store)
    const journal = new Journal()
    this.store.subscribe((after, before) => {
      this.judgements++
      // The journal looks at the next steps only once a second, so their time depends on the times of the judgements.
      const entries = journal.entries(before, after).filter(({ message }) => !stepMessages.includes(message))
      for (const { message } of entries) this.log.push(`${clock().mono} ${message}`)
      for (const name of triggered(before.history, after.history)) this.log.push(`${clock().mono} triggers ${name}`)
    })
  }

  /** An id has a random part. */
  get recorded(): unknown {
    return this.incidents.recorder.incidents().map((incident) => ({ ...incident, id: '', aliases: [] }))
  }
}

/** Three brokers with at most one fault at a time, polled at the real paces. */
class Night {
  readonly reference: Exporter
  readonly postponing: Exporter
  #now = startedAt
  readonly #prng: Prng
  readonly #isKraft: boolean
  readonly #names: readonly FactName[]
  readonly #dueAt = new Map<FactName, number>()
  readonly #lastFacts = new Map<FactName, unknown>()
  #fault: { readonly kind: Fault; readonly id: number; readonly source: FactName; readonly at: number } | undefined
  #tickAt = 0
  #topics = 2

  constructor(seed: number) {
    this.#prng = new Prng(seed)
    this.#isKraft = seed % 2 === 0
    const always = ['liveness', 'topology', 'offsets', 'reassignments', 'configs', 'quorum'] as const
    const idle = ['coordinators', 'replicas', 'epochs', 'elr', 'logs'] as const
    this.#names = [...always, ...idle, ...(this.#isKraft ? [] : (['zookeeper'] as const))]
    this.reference = new Exporter(() => this.#now, this.#names, true)
    this.postponing = new Exporter(() => this.#now, this.#names, false)
    this.reference.store.subscribe((after, before) => {
      for (const name of triggered(before.history, after.history)) this.#dueAt.set(name, 0)
    })
  }

  suffer(kind: Fault): void {
    const prng = this.#prng
    const source = this.#names[prng.below(this.#names.length)] ?? 'liveness'
    this.#fault = { kind, id: 1 + prng.below(3), source, at: this.#now.mono }
    if (kind === 'exporter pauses') this.#pass(500 + prng.below(20_000))
    if (kind === 'clock is set') this.#now = { ...this.#now, wall: this.#now.wall + prng.below(120_000) - 60_000 }
    if (kind === 'topic is created') this.#topics++
    if (kind === 'turn is taken') this.#both((store) => store.setTurns([turnFor({ brokers: [1] }, this.#now)]))
    this.run(1_000 + prng.below(80_000))
    if (kind === 'turn is taken') this.#both((store) => store.setTurns([]))
    this.#fault = undefined
  }

  run(ms: number): void {
    for (const end = this.#now.mono + ms; this.#now.mono < end;) {
      this.#pass(stepMs)
      for (const name of this.#names) if (this.#now.mono >= (this.#dueAt.get(name) ?? 0)) this.#poll(name)
      if (this.#now.mono >= this.#tickAt) {
        this.#tickAt = this.#now.mono + tickMs
        this.#both((store) => store.tickIfDue())
      }
      const isScraped = this.#prng.chance(stepMs / 30_000)
      if (isScraped) this.#both((store) => store.tick())
    }
  }

  #pass(ms: number): void {
    this.#now = { mono: this.#now.mono + ms, wall: this.#now.wall + ms }
  }

  /** The verdicts must agree at all times, and the whole state whenever the postponing store has just judged. */
  #both(act: (store: Store) => void): void {
    const { reference, postponing } = this
    const judgements = [reference.judgements, postponing.judgements]
    act(reference.store)
    act(postponing.store)
    // At alert pace nothing is postponed, so a sample is enough.
    const isSkipped = reference.store.mode === 'alert' && !this.#prng.chance(0.05)
    if (isSkipped || reference.judgements === judgements[0]) return
    const [expected, actual] = [reference.store.state, postponing.store.state]
    const isUpToDate = postponing.judgements !== judgements[1] && actual.at === this.#now
    const parts = isUpToDate
      ? (['view', 'history', 'judgement', 'conditions', 'turns', 'failovers'] as const)
      : (['judgement', 'turns', 'failovers'] as const)
    for (const part of parts) {
      if (!isDeepStrictEqual(actual[part], expected[part])) expect(actual[part], part).toEqual(expected[part])
    }
  }

  #has(kind: Fault, id = this.#fault?.id): boolean {
    return this.#fault?.kind === kind && this.#fault.id === id
  }

  #isDown(id: number): boolean {
    return this.#has('broker exits', id) || this.#has('broker hangs', id) || this.#has('all brokers exit')
  }

  get #listed(): readonly number[] {
    const hasExpired = this.#now.mono - (this.#fault?.at ?? Infinity) > sessionMs
    return ids.filter((id) => !(hasExpired && this.#isDown(id)) && !this.#has('broker is unregistered', id))
  }

  #poll(name: FactName): void {
    const { calmMs, alertMs } = sources[name].pace
    const jitterMs = this.#prng.chance(0.1) ? this.#prng.below(200) : 0
    this.#dueAt.set(name, this.#now.mono + (this.reference.store.mode === 'calm' ? calmMs : alertMs) + jitterMs)
    const isAffected = this.#fault?.source === name
    if (isAffected && this.#has('source hangs')) return
    const read = isAffected && this.#has('source fails') ? undefined : this.#read(name)
    const last = this.#lastFacts.get(name) as Facts[FactName] | undefined
    const fact = isDeepStrictEqual(read, last) ? last : read
    this.#lastFacts.set(name, fact)
    this.#both((store) => store.accept(name, { startedAt: this.#now, tookMs: 0, fact, failure: undefined }))
  }

  #read(name: FactName): Facts[FactName] | undefined {
    if (name === 'liveness') return liveness(Object.fromEntries(ids.map((id) => [id, this.#probe(id)])))
    if (name === 'zookeeper') return this.#ensemble()
    if (name === 'quorum') return this.#isKraft ? this.#quorum() : { controllers: new Map() }
    if (name === 'logs') return { files: [], lines: [], events: [], newest: [], totalEvents: 0 }
    if (this.#has('all brokers exit')) return undefined
    if (name === 'topology') return this.#topology()
    const known = this.reference.store.state.view.topology?.value
    if (known === undefined) return undefined
    const { layout } = known.partitions
    const facts: Partial<Facts> = {
      offsets: offsets(known, this.#now.mono),
      reassignments: { access: 'granted', partitions: [] },
      configs: configs(Object.fromEntries(layout.topics.map((topic) => [topic.name, 2]))),
      coordinators: { loads: [] },
      replicas: { layout, byBroker: new Map() },
      epochs: { layout, ends: [] },
      elr: { partitions: new Map() },
    }
    return facts[name]
  }

  #probe(id: number) {
    if (this.#isDown(id)) return down(this.#has('broker hangs') ? 'hung' : 'refused')
    const brokerIds = this.#has('broker has no metadata', id) ? [] : this.#listed
    return up({ kraft: this.#isKraft, brokerIds, controllerId: this.#has('brokers disagree', id) ? 2 : 1 })
  }

  #topology() {
    const brokers = this.#listed
    const partitions = ids.map((first) => {
      const replicas = [first, ...ids.filter((id) => id !== first)]
      const isr = replicas.filter((id) => brokers.includes(id) && !this.#has('follower falls behind', id))
      return { leader: isr[0] ?? -1, replicas, isr }
    })
    const names = Array.from({ length: this.#topics }, (_, i) => `topic-${i}`)
    return topology({ brokers, topics: Object.fromEntries(names.map((name) => [name, partitions])) })
  }

  #ensemble() {
    if (this.#has('quorum is lost')) return ensemble(notServing, dead(), dead())
    return this.#has('voter exits') ? ensemble(leads(1), follows(), dead()) : ensemble(leads(2), follows(), follows())
  }

  #quorum() {
    const since = this.#fault?.at ?? this.#now.mono
    const gone = silent(since, 'refused')
    if (this.#has('quorum is lost')) return kraftQuorum([notLeader, gone, gone])
    const silentMs = this.#has('voter exits') ? this.#now.mono - since : 0
    const end = this.#now.mono
    const leader = described(
      [replica(1001, end, 0), replica(1002, end, 0), replica(1003, end - silentMs, silentMs)],
      1001,
    )
    return kraftQuorum([leader, notLeader, this.#has('voter exits') ? gone : notLeader])
  }
}

describe('a store that postpones judgements', () => {
  it.each([1, 2, 3, 4, 5, 6])('logs and records the same as an ordinary store, at the same times: seed %i', (seed) => {
    const night = new Night(seed)
    const prng = new Prng(seed)
    // Three seeds of each metadata mode share the faults.
    for (const fault of prng.shuffled(faults.filter((_, i) => i % 3 === seed % 3))) {
      night.run(80_000 + prng.below(20_000))
      night.suffer(fault)
    }
    night.run(150_000)
    expect(night.postponing.log).toEqual(night.reference.log)
    expect(night.postponing.recorded).toEqual(night.reference.recorded)
    expect(night.postponing.judgements).toBeLessThan(night.reference.judgements)
  })

  it.each([
    ['ZooKeeper', 1],
    ['KRaft', 2],
  ])('judges a steady %s cluster less than half as often', (_, seed) => {
    const night = new Night(seed)
    night.run(70_000)
    night.reference.judgements = night.postponing.judgements = 0
    night.run(60_000)
    expect(night.postponing.judgements).toBeLessThan(night.reference.judgements / 2)
  })
})
