/** Feeds the recorder of availability a ledger directly, so that months can pass in a few steps. */
import { AvailabilityRecorder } from '../../src/answers/incidents/availability.ts'
import { availabilityRequestOf } from '../../src/model/records/availability-query.ts'
import type { ObservedSituation } from '../../src/answers/incidents/sample.ts'
import type { Confirmation } from '../../src/engine/records/failovers.ts'
import { writeStates, type PartitionHealth } from '../../src/engine/subjects/partitions/health.ts'
import { emptyLedger } from '../../src/engine/tracking/ledger/ledger.ts'
import type { Availability } from '../../src/model/records/availability.ts'
import { availabilitySection } from '../../src/outputs/state-file/availability-section.ts'
import type { WebDeps } from '../../src/outputs/web/contract.ts'

export const hour = 3_600_000
export const day = 24 * hour

export class AvailabilityWatch {
  /** Whether the current incident is maintenance so far. */
  isMaintenance = false
  hidesTopics = false
  confirmation: Confirmation | undefined
  recorder = new AvailabilityRecorder(() => this.isMaintenance)
  #wall: number
  #ledger = emptyLedger

  constructor(start = '2026-01-01T12:00Z') {
    this.#wall = Date.parse(start)
  }

  /** The dependencies of the web routes that this watch replaces. */
  get deps(): Pick<WebDeps, 'availability' | 'now'> {
    return { availability: (topic, query) => this.recorder.report(topic, query, this.#wall), now: () => this.#wall }
  }

  /** The section of the state file. */
  get saved(): string {
    return JSON.stringify([
      ...((availabilitySection(this.recorder).write()?.parts['availability'] ?? []) as Iterable<object>),
    ])
  }

  lists(names: readonly string[], writes: number = writeStates.ok): this {
    const topics = names.map((name, first) => ({ name, first, count: 1, internal: name.startsWith('__') }))
    const layout = { topics, topicOf: Int32Array.from(names.keys()) }
    const health = { layout, writes: new Uint8Array(names.length).fill(writes) } as unknown as PartitionHealth
    this.#ledger = { ...this.#ledger, recorded: { health, down: new Set() } }
    return this.pass(0)
  }

  /** Time passes, in which the `unwritable` topics take no writes. It is filed under the date of its end. */
  pass(ms: number, unwritable: readonly string[] = []): this {
    return this.#pass(ms, new Map(unwritable.map((name) => [name, ms])))
  }

  /** A whole incident, in which each topic takes no writes for its own time from the start. */
  incident(msOfTopics: ReadonlyMap<string, number>, isMaintenance = false): this {
    this.isMaintenance = isMaintenance
    const longestMs = [...msOfTopics.values()].reduce((a, b) => Math.max(a, b), 0)
    this.#pass(longestMs, msOfTopics).recorder.endIncident()
    this.isMaintenance = false
    return this
  }

  /** Healthy time passes, with a judgement in the last millisecond of each day. */
  passUntil(time: string | number): this {
    const end = new Date(time).getTime()
    while (this.#wall < end) this.pass(Math.min(end - this.#wall, day - 1 - (this.#wall % day) || 1))
    return this
  }

  passDays(days: number): this {
    return this.passUntil(this.#wall + days * day)
  }

  setClock(byMs: number): this {
    this.#wall += byMs
    return this
  }

  restart(awayMs: number, saved = this.saved): this {
    this.recorder = new AvailabilityRecorder(() => this.isMaintenance)
    availabilitySection(this.recorder).read({ availability: JSON.parse(saved) as unknown }, 0)
    this.#ledger = { ...emptyLedger, recorded: this.#ledger.recorded }
    return this.setClock(awayMs).pass(0)
  }

  /** The report for a query string of the API. */
  report(query = ''): Availability | undefined {
    const request = availabilityRequestOf(new URLSearchParams(query), this.#wall)
    if ('error' in request) throw new Error(request.error)
    return this.deps.availability(request.topic, request)
  }

  of(topic: string, query = '') {
    return this.report(`topic=${topic}&${query}`)?.topics[0]
  }

  #pass(ms: number, msOfTopics: ReadonlyMap<string, number>): this {
    const { now, unwritable } = this.#ledger
    const closedMs = msOfTopics.size === 0 ? undefined : new Map(this.#ledger.closedMs)
    for (const [name, own] of msOfTopics) closedMs?.set(name, (closedMs.get(name) ?? 0) + own)
    const cluster = { ...unwritable.cluster, closedMs: unwritable.cluster.closedMs + (closedMs ? ms : 0) }
    this.#wall += ms
    this.#ledger = {
      ...this.#ledger,
      now: now + ms,
      closedMs: closedMs ?? this.#ledger.closedMs,
      unwritable: { ...unwritable, cluster },
    }
    const judgement = { hidesTopics: this.hidesTopics, access: {} }
    const situation = { at: { wall: this.#wall }, ledger: this.#ledger, judgement } as ObservedSituation
    this.recorder.observe(situation, this.confirmation)
    return this
  }
}

/**
 * An exporter on 5 January 2027 that has run since November. In December it was away for a day, `topics[0]` had an
 * outage of an hour, and a restart took `topics[1]` offline for 10 minutes.
 */
export function watchedWinter(topics: readonly string[] = ['orders', 'scratch', 'logs']): AvailabilityWatch {
  const [first = '', second = ''] = topics
  return new AvailabilityWatch('2026-11-20T00:00Z')
    .lists(topics)
    .passUntil('2026-12-03T10:00Z')
    .incident(new Map([[first, hour]]))
    .passUntil('2026-12-10T10:00Z')
    .incident(new Map([[second, 600_000]]), true)
    .passUntil('2026-12-20T10:00Z')
    .restart(day)
    .passUntil('2027-01-05T12:00Z')
}
