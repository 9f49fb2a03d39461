/** The manual's PromQL, evaluated by promtool on the series that the exporter renders, must give the page's figures. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { AvailabilityRecorder } from '../../../src/answers/incidents/availability.ts'
import type { State } from '../../../src/engine/store.ts'
import type { Availability } from '../../../src/model/records/availability.ts'
import { availabilityFamilies } from '../../../src/outputs/metrics/availability.ts'
import { TopicLabels } from '../../../src/outputs/metrics/labels.ts'
import { render } from '../../../src/outputs/metrics/render.ts'
import { WatchedCluster } from '../../answers/incidents/watched-cluster.ts'
import { promtoolTest } from '../../support/promtool.ts'
import { AvailabilityWatch } from '../../../testbed/scenes/availability-watch.ts'
import { healthy } from '../../../testbed/scenes/scenes.ts'
import { topology } from '../../../testbed/scenes/facts.ts'

const manual = readFileSync(new URL('../../../docs/topics/availability.md', import.meta.url), 'utf8')
const recipe = /```promql\n(.*?)```/s.exec(manual)?.[1] ?? ''

/** Stands in for Prometheus: the samples of each series, one for each scrape. */
class Scrapes {
  readonly #series = new Map<string, (string | undefined)[]>()
  #count = 0

  skip(): void {
    this.#count++
  }

  scrape(availability: AvailabilityRecorder, state: State, instance = 'a'): void {
    const families = availabilityFamilies(new TopicLabels(() => true), () => ({ availability }))
    const text = Buffer.concat([...render(families, state, `instance="${instance}"`)]).toString()
    for (const [, name = '', value] of text.matchAll(/^(kafka_\S+) (\S+)$/gm)) {
      const values = this.#series.get(name) ?? []
      values[this.#count] = value
      this.#series.set(name, values)
    }
    this.skip()
  }

  /** Checks that the recipe's share of downtime is within `tolerance` of the page's, as a share of the latter. */
  check(page: Availability | undefined, intervalSeconds: number, tolerance: number): void {
    const seconds = (this.#count - 1) * intervalSeconds
    const query = recipe.replaceAll('[7d]', `[${seconds + 1}s]`)
    const agrees = (expr: string, ratio = Number.NaN) => ({
      expr: `sum(abs((${expr}) - ${ratio}) <= bool ${(1 - ratio) * tolerance})`,
      eval_time: `${seconds}s`,
      exp_samples: [{ labels: '{}', value: 1 }],
    })
    const test = {
      interval: `${intervalSeconds}s`,
      input_series: [...this.#series].map(([series, values]) => {
        return { series, values: Array.from(values, (value = '_') => value).join(' ') }
      }),
      promql_expr_test: [
        agrees(query.replaceAll('kafka_ha_topic_', 'kafka_ha_cluster_'), page?.cluster.ratio),
        ...(page?.topics ?? []).map(({ topic, ratio }) =>
          agrees(query.replaceAll('_total[', `_total{topic="${topic}"}[`), ratio),
        ),
      ],
    }
    expect(promtoolTest({ evaluation_interval: `${seconds}s`, tests: [test] }).text).toContain('SUCCESS')
  }
}

it('agrees after an outage, a time in which only the exporter was cut off, and a pause of the exporter', () => {
  const cluster = new WatchedCluster().pass(2)
  const { availability } = cluster.log.recorder
  const scrapes = new Scrapes()
  const pass = (seconds: number): void => {
    for (let i = 0; i < seconds / 15; i++) {
      scrapes.scrape(availability, cluster.store.state)
      cluster.pass(15)
    }
  }
  pass(45)
  cluster.kill(1)
  pass(30)
  cluster.kill(2)
  pass(45)
  cluster.start(1, 2)
  pass(30)
  cluster.hidden = [1, 2, 3]
  pass(90)
  cluster.hidden = []
  pass(120)
  for (let i = 0; i < 4; i++) scrapes.skip()
  cluster.pause(60)
  pass(45)
  scrapes.scrape(availability, cluster.store.state)
  const page = availability.report()
  expect(page?.topics.map(({ ratio = 1 }) => ratio < 0.95)).toEqual([true, true, true])
  // Prometheus lacks the second that the exporter observed before the first scrape, of about 300 s.
  scrapes.check(page, 15, 0.01)
})

it('agrees over a week with a topic that is created, a restart, and a pod that is replaced', () => {
  const stateWith = (names: readonly string[]): State => {
    const partition = { leader: 1, replicas: [1], isr: [1] }
    const topics = Object.fromEntries(names.map((name) => [name, [partition]]))
    return healthy().receives('topology', topology({ topics })).state
  }
  const watch = new AvailabilityWatch('2026-12-01T00:00Z').lists(['orders', 'logs'])
  const scrapes = new Scrapes()
  let [state, instance] = [stateWith(['orders', 'logs']), 'a']
  const pass = (hours: number, unwritable: readonly string[] = []): void => {
    for (let i = 0; i < hours * 12; i++) {
      scrapes.scrape(watch.recorder, state, instance)
      watch.pass(300_000, unwritable)
    }
  }
  pass(30)
  pass(2, ['orders'])
  pass(30)
  watch.restart(0)
  pass(40)
  watch.lists(['orders', 'logs', 'new']).restart(0)
  ;[state, instance] = [stateWith(['orders', 'logs', 'new']), 'b']
  pass(30)
  pass(1, ['new', 'orders'])
  pass(35)
  scrapes.scrape(watch.recorder, state, instance)
  const page = watch.report()
  expect(page?.topics).toMatchObject([
    { topic: 'orders', ratio: 1 - 3 / 168 },
    { topic: 'new', ratio: 1 - 1 / 66 },
    { topic: 'logs', ratio: 1 },
  ])
  scrapes.check(page, 300, 0.002)
})
