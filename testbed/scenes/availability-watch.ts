/** Feeds the recorder of availability a record of downtime directly, so that months can pass in a few steps. */
import { AvailabilityRecorder } from '../../src/answers/incidents/availability.ts'
import { availabilityRequestOf } from '../../src/model/records/availability-query.ts'
import type { Confirmation } from '../../src/engine/records/failovers.ts'
import { writeStates, type PartitionHealth } from '../../src/engine/subjects/partitions/health.ts'
import type { Judgement } from '../../src/engine/judgement.ts'
import { keysPerSubject, type DowntimePeriod } from '../../src/engine/records/downtime.ts'
import { noDowntime, shiftDowntime } from '../../src/engine/tracking/downtime/downtime.ts'
import { indexesOf } from '../../src/engine/tracking/downtime/queries.ts'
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
  /** If set, the downtime rests on the failure of a broker with this confirmation. */
  confirmation: Confirmation | undefined
  recorder = new AvailabilityRecorder(() => this.isMaintenance)
  #wall: number
  #ledger = emptyLedger
  #downtime = noDowntime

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

  /** Time passes, in which the `unwritable` topics take no writes. */
  pass(ms: number, unwritable: readonly string[] = []): this {
    return this.#pass(ms, new Map(unwritable.map((name) => [name, ms])))
  }

  /** A whole incident, in which each topic takes no writes for its own time from the start. */
  incident(msOfTopics: ReadonlyMap<string, number>, isMaintenance = false): this {
    this.isMaintenance = isMaintenance
    const longestMs = [...msOfTopics.values()].reduce((a, b) => Math.max(a, b), 0)
    this.#pass(longestMs, msOfTopics).recorder.endIncident(this.#wall)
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
    this.#downtime = shiftDowntime(this.#downtime, { byMs })
    this.recorder.shift({ byMs })
    return this
  }

  restart(awayMs: number, saved = this.saved): this {
    this.recorder = new AvailabilityRecorder(() => this.isMaintenance)
    availabilitySection(this.recorder).read({ availability: JSON.parse(saved) as unknown }, 0)
    this.#downtime = { ...this.#downtime, observedMs: 0 }
    this.recorder.read(this.#downtime)
    if (awayMs < 0) this.setClock(awayMs)
    else this.#wall += awayMs
    return this.pass(0)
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
    const { subjects: known, closed, observedMs } = this.#downtime
    const [from, { confirmation }] = [this.#wall, this]
    const added = [...msOfTopics.keys()].filter((name) => !indexesOf(known).has(name))
    const subjects = added.length === 0 ? known : [...known, ...added.map((name) => ({ name, isInternal: false }))]
    const periods = [...Map.groupBy(msOfTopics, ([, own]) => own)].map(([own, topics]): DowntimePeriod => {
      const keys = Float64Array.from(topics, ([name]) => (indexesOf(subjects).get(name) ?? 0) * keysPerSubject).sort()
      const restsOn = confirmation === undefined ? [] : [1]
      return { kind: 'unwritable', from, until: from + own, keys, brokers: [1], restsOn, ofUsers: 0, allOfUsers: 0 }
    })
    const [failure = { id: 1, broker: 1, from, lostAt: from }] = this.#downtime.failures
    this.#wall += ms
    const downtime = (this.#downtime = {
      ...this.#downtime,
      knownAt: this.#wall,
      settledAt: this.#wall,
      observedMs: observedMs + ms,
      subjects,
      closed: [...closed, ...periods],
      failures: confirmation === undefined ? [] : [{ ...failure, confirmation }],
    })
    const judgement = { hidesTopics: this.hidesTopics, access: {} } as Judgement
    this.recorder.read(downtime)
    this.recorder.observe({
      at: { wall: this.#wall, mono: 0 },
      ledger: this.#ledger,
      downtime,
      judgement,
    })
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
