/**
 * One exporter process in a story of consumers: the stepped exporter with the real source `groups`.
 * SIMULATOR_SRC replaces this file with that of another checkout.
 */
import type { Config } from '../../../src/config/config.ts'
import type { ConnectionOptions } from '../../../src/collect/kafka/connection.ts'
import { notOffered } from '../../../src/collect/kafka/api.ts'
import { Pool } from '../../../src/collect/kafka/pool.ts'
import { defaultGroupLimits, type GroupLimits } from '../../../src/model/settings/group-limits.ts'
import type { Clock } from '../../../src/model/time/instant.ts'
import { failed } from '../../../src/model/helpers/result.ts'
import { sources, type FactName, type Facts } from '../../../src/model/sources.ts'
import { GroupsSource } from '../../../src/collect/sources/groups/groups.ts'
import type { Store } from '../../../src/engine/store.ts'
import { commandsFor } from '../../../src/answers/status/group-diagnosis.ts'
import { verdictOnGroup } from '../../../src/engine/questions/groups/states.ts'
import { configOf, SteppedExporter } from '../../exporter/stepped-exporter.ts'
import { textOf } from '../../scenes/facts.ts'
import { versions, wallAt, type Brokers } from './brokers.ts'
import type { Story } from './story.ts'
import type { World } from './world.ts'

/** What the exporter says about the application. */
export interface Answer {
  /** Of the application's current group. `absent` if the exporter shows no such group. */
  readonly diagnosis: string
  readonly skipped: number
  readonly commands: readonly string[]
  /** The firing alerts of all its groups. `holds` is false while an alert is about to resolve. */
  readonly alerts: readonly { readonly name: string; readonly group: string; readonly holds: boolean | undefined }[]
}

const otherSources = ['liveness', 'topology', 'configs', 'offsets'] as const
const { signal } = new AbortController()

export class Exporter {
  readonly #brokers: Brokers
  readonly #config: Config
  readonly #stepped: SteppedExporter
  readonly #clock: Clock
  readonly #store: Store
  #source: GroupsSource

  constructor(brokers: Brokers, stories: readonly Story[], stateFile: string) {
    this.#brokers = brokers
    this.#config = configFor(stories, stateFile)
    // Each process has a monotonic clock of its own.
    const startedAt = brokers.now - 1
    this.#clock = () => ({ mono: 1_000 * (brokers.now - startedAt), wall: wallAt(brokers.now) })
    this.#stepped = new SteppedExporter(this.#config, { clock: this.#clock })
    this.#store = this.#stepped.store
    for (const name of otherSources) this.#store.addSource(name, sources[name].pace.maxAgeMs)
    this.#source = this.#newSource()
  }

  restore(): Promise<void> {
    return this.#stepped.restore()
  }

  /** A reload that replaces the source, as a change of credentials does. */
  reload(): void {
    this.#source.close()
    this.#stepped.reload(this.#config)
    this.#source = this.#newSource()
  }

  shutDown(): Promise<void> {
    this.#source.close()
    return this.#stepped.stop()
  }

  pollOtherSources(): void {
    const facts = this.#brokers.facts(this.#clock())
    for (const name of otherSources) this.#accept(name, facts[name])
  }

  async pollGroups(): Promise<void> {
    const { view } = this.#store.state
    this.#accept('groups', await withoutSockets(this.#brokers, () => this.#source.observe({ view, signal })))
    await this.#stepped.tick()
  }

  answerOn(world: World): Answer {
    const { state } = this.#store
    const firing = this.#stepped.cluster.directAlerts()?.openAlerts ?? []
    const verdicts = world.groups.map(({ id }) => verdictOnGroup(state, id))
    const commands = verdicts.flatMap((verdict) => (verdict ? commandsFor(verdict.diagnosis, verdict, state) : []))
    return {
      diagnosis: verdicts.at(-1)?.diagnosis.kind ?? 'absent',
      skipped: verdicts.reduce((sum, verdict) => sum + (verdict?.usage.skippedTotal ?? 0), 0),
      commands: commands.map(({ command }) => command),
      alerts: firing.flatMap(({ name, labels: { consumergroup: group = '' }, holds }) => {
        return world.groups.some(({ id }) => id === group) ? [{ name, group, holds }] : []
      }),
    }
  }

  #accept<Name extends FactName>(name: Name, fact: Facts[Name] | undefined): void {
    this.#store.accept(name, { startedAt: this.#clock(), tookMs: 0, fact, failure: undefined })
  }

  #newSource(): GroupsSource {
    const { pace } = sources.groups
    const counters = this.#store.addSource('groups', pace.maxAgeMs)
    // No connection is ever opened.
    const connection = {} as ConnectionOptions
    return new GroupsSource({ connection, counters, pace, clock: this.#clock, wantsGroup: () => true })
  }
}

function configFor(stories: readonly Story[], stateFile: string): Config {
  const entries = stories.map(({ name, limit }, i) => ({
    ...defaultGroupLimits.byDefault,
    ...(limit.selects === 'name' ? { groups: [name] } : { topics: [`${name}.*`] }),
    entry: i + 1,
    maxLagMs: 1_000 * limit.maxLag,
    maxRecords: limit.maxRecords,
    waitMs: 1_000 * limit.wait,
  }))
  const limits: GroupLimits = { ...defaultGroupLimits, entries }
  const config = configOf([`--kafka.server=${textOf(1)}`, `--state.file=${stateFile}`])
  return { ...config, groups: { ...config.groups, limits } }
}

/**
 * During `poll`, every pool hands its encoded requests straight to `brokers`, so polls must not overlap. Sockets would
 * bring real deadlines into stepped time, and a seed would no longer replay on a busy machine.
 */
async function withoutSockets<Fact>(brokers: Brokers, poll: () => Promise<Fact>): Promise<Fact> {
  const request = Reflect.get(Pool.prototype, 'request')
  Pool.prototype.request = ({ host }, build) => {
    const call = build(versions)
    if (call === undefined) return Promise.resolve(notOffered)
    const { api, version, flexible, body } = call
    const response = brokers.respond(host, { api, version, flexible, body, correlationId: 0, clientId: '' })
    return Promise.resolve(response === undefined ? failed('hung', 'no response') : call.decode(response))
  }
  try {
    return await poll()
  } finally {
    Pool.prototype.request = request
  }
}
