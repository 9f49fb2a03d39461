import { describe, expect, it } from 'vitest'
import { AvailabilityRecorder } from '../../../src/answers/incidents/availability.ts'
import type { ObservedSituation } from '../../../src/answers/incidents/sample.ts'
import { availabilityHtml, availabilityJson, percentText } from '../../../src/outputs/report/availability.ts'
import { availabilitySection } from '../../../src/outputs/state-file/availability-section.ts'
import { emptyLedger } from '../../../src/engine/tracking/ledger/ledger.ts'
import { writeStates, type PartitionHealth } from '../../../src/engine/subjects/partitions/health.ts'
import { watchedCluster } from './watched-cluster.ts'

const hour = 3_600_000
const day = 24 * hour

describe('on a cluster', () => {
  it('reports how long a producer could not write, even while the outage lasts', () => {
    const cluster = watchedCluster().kill(1).pass(30).kill(2).pass(40)
    const msOf = (topic: string) => cluster.log.recorder.availability.report(topic)?.topics[0]?.unwritableMs
    expect(msOf('orders')).toBe(57_000)
    cluster.start(1, 2).pass(20)
    for (const topic of ['orders', 'logs']) expect(msOf(topic)).toBe((cluster.truth.get(topic) ?? 0) * 1_000)
  })

  it('counts a time in which only the exporter was cut off as not observed', () => {
    const cluster = watchedCluster()
    const orders = () => cluster.log.recorder.availability.report('orders')?.topics[0]
    cluster.hidden = [1, 2, 3]
    cluster.pass(60)
    expect(orders()).toMatchObject({ unwritableMs: 0, observedMs: 15_000 })
    cluster.hidden = []
    cluster.pass(11)
    expect(orders()).toMatchObject({ unwritableMs: 0, observedMs: 25_000 })
  })

  it('does not count a pause of the exporter as observed', () => {
    const { availability } = watchedCluster().pause(600).pass(11).log.recorder
    expect(availability.report()?.observedMs).toBe(24_000)
  })
})

/** Feeds the recorder a ledger directly, so that days can pass in one step. */
class Watch {
  recorder = new AvailabilityRecorder()
  #at = { mono: 0, wall: Date.UTC(2026, 0, 1, 12) }
  #ledger = emptyLedger

  lists(names: readonly string[], writes: number = writeStates.ok): this {
    const topics = names.map((name, first) => ({ name, first, count: 1, internal: false }))
    const layout = { topics, topicOf: Int32Array.from(names.keys()) }
    const health = { layout, writes: new Uint8Array(names.length).fill(writes) } as unknown as PartitionHealth
    this.#ledger = { ...this.#ledger, recorded: { health, down: new Set() } }
    return this.pass(0)
  }

  pass(ms: number, unwritable: readonly string[] = []): this {
    const closedMs = new Map(this.#ledger.closedMs)
    for (const name of unwritable) closedMs.set(name, (closedMs.get(name) ?? 0) + ms)
    this.#at = { mono: this.#at.mono + ms, wall: this.#at.wall + ms }
    this.#ledger = { ...this.#ledger, now: this.#ledger.now + ms, closedMs }
    this.recorder.observe({ at: this.#at, ledger: this.#ledger, judgement: {} } as ObservedSituation, undefined)
    return this
  }

  passDays(days: number): this {
    for (let i = 0; i < 24 * days; i++) this.pass(hour)
    return this
  }

  setClock(byMs: number): this {
    this.#at = { ...this.#at, wall: this.#at.wall + byMs }
    return this
  }

  get saved(): string {
    return JSON.stringify([...(availabilitySection(this.recorder).write()?.parts['availability'] as Iterable<object>)])
  }

  restart(awayMs: number, saved = this.saved): this {
    this.recorder = new AvailabilityRecorder()
    availabilitySection(this.recorder).read({ availability: JSON.parse(saved) as unknown }, 0)
    this.#ledger = { ...emptyLedger, recorded: this.#ledger.recorded }
    return this.setClock(awayMs).pass(0)
  }

  of(topic: string) {
    return this.recorder.report(topic)?.topics[0]
  }
}

const afterOutage = (): Watch =>
  new Watch()
    .lists(['a', 'b'])
    .pass(hour, ['a'])
    .pass(3 * hour)
const figures = { ratio: 0.75, unwritableMs: hour, observedMs: 4 * hour }

describe('over days', () => {
  it('forgets an outage after 30 days', () => {
    const watch = afterOutage().passDays(29)
    expect(watch.of('a')).toMatchObject({ unwritableMs: hour, unobservedMs: 12 * hour })
    expect(watch.passDays(1).of('a')).toMatchObject({ ratio: 1, unobservedMs: 0 })
  })

  it.each<[string, (watch: Watch) => Watch]>([
    ['a restart', (watch) => watch.restart(2 * day)],
    [
      'a jump ahead and a restart',
      (watch) =>
        watch
          .setClock(40 * day)
          .pass(0)
          .restart(1_000),
    ],
    ['a jump back', (watch) => watch.setClock(-40 * day).pass(0)],
    [
      'a start with a clock that is behind',
      (watch) =>
        watch
          .restart(-400 * day)
          .setClock(400 * day)
          .pass(0),
    ],
    [
      'a start with a clock that is ahead, once it is set',
      (watch) =>
        watch
          .restart(40 * day)
          .setClock(-40 * day)
          .pass(0),
    ],
    ['a run with a clock that is ahead', (watch) => watch.restart(40 * day).restart(-40 * day)],
    ['a run with a clock that is behind', (watch) => watch.restart(-40 * day).restart(40 * day)],
  ])('keeps its figures through %s', (_, happen) => {
    expect(happen(afterOutage()).of('a')).toMatchObject(figures)
  })

  it.each(['null', '[{"now":"x"}]'])('counts no time as observed before a state file with %s', (saved) => {
    expect(afterOutage().restart(0, saved).of('a')).toMatchObject({ ratio: undefined, observedMs: 0 })
  })

  it('observes a topic only while it exists, and lists a deleted one only if it lost writes', () => {
    const watch = afterOutage().lists(['c']).pass(hour).restart(0).pass(hour)
    expect(watch.recorder.report()?.topics).toMatchObject([
      { topic: 'a', isDeleted: true, ...figures },
      { topic: 'c', ratio: 1, observedMs: 2 * hour },
    ])
    expect(watch.lists(['a']).pass(hour).of('a')).toMatchObject({ isDeleted: false, ratio: 0.8 })
  })

  it.each(['unknown', 'never'] as const)('gives no figure while the state of writes is %s', (state) => {
    const topic = new Watch().lists(['a'], writeStates[state]).pass(hour).of('a')
    expect(topic).toMatchObject({ ratio: undefined, isNeverWritable: state === 'never' })
  })

  it('is exact for 50,000 topics, and saves little more than their names', () => {
    const names = Array.from({ length: 50_000 }, (_, i) => `topic-${i}`)
    const watch = new Watch().lists(names).pass(9_000, names).restart(day).pass(1_000, names.slice(40_000))
    expect(watch.of('topic-49999')?.unwritableMs).toBe(10_000)
    expect(watch.recorder.report()?.moreTopics).toBe(49_000)
    expect(watch.saved.length).toBeLessThan(1.1 * JSON.stringify(names).length)
  })
})

it.each([
  [1, '100 %'],
  [1 - 1 / (30 * day), '99.999 %'],
  [0.9999, '99.990 %'],
  [0, '0.000 %'],
  [undefined, 'not known'],
])('writes %s as %s', (ratio, text) => {
  expect(percentText(ratio)).toBe(text)
})

it('shows the time that was not observed beside the figure', () => {
  const report = afterOutage().recorder.report()
  expect(report && availabilityHtml(report).toString()).toMatch(/>a<.*75\.000 %.*1 h.*4 h.*29 days 12 h/)
  expect(report && availabilityJson(report).topics[0]).toMatchObject({ ratio: 0.75, unobservedSeconds: 29.5 * 86_400 })
})
