/** Failovers, incidents, availability and a topic's history read one record, so their figures agree. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { failoversOf } from '../../../src/answers/status/failovers.ts'
import { maxPeriods } from '../../../src/engine/tracking/downtime/downtime.ts'
import { incidentsOfTopic } from '../../../src/outputs/report/topic-incidents.ts'
import { dead, ensemble, follows, leads } from '../../../testbed/scenes/coordinators.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'
import { watchedCluster, type WatchedCluster } from './watched-cluster.ts'

withoutDiskDeadlines()

const orders = { orders: { replicas: [1, 2, 3], minIsr: 2 } }

/** The seconds without writes, by each output. */
function figuresOf({ store, log, incidents }: WatchedCluster) {
  const { availability } = log.recorder
  const secondsOf = (all: readonly number[]): number => all.reduce((a, b) => a + b, 0) / 1_000
  return {
    failovers: secondsOf(failoversOf(store.state.failovers.records).map(({ cost }) => cost.unwritableMs)),
    incidents: secondsOf(incidents.map(({ impactMs }) => impactMs)),
    cluster: secondsOf([availability.report()?.cluster.unwritableMs ?? 0]),
    topic: secondsOf([availability.report('orders')?.topics[0]?.unwritableMs ?? 0]),
  }
}

const all = (seconds: number) => ({ failovers: seconds, incidents: seconds, cluster: seconds, topic: seconds })

function hide(cluster: WatchedCluster, broker: number, seconds: number): WatchedCluster {
  return Object.assign(Object.assign(cluster, { hidden: [broker] }).pass(seconds), { hidden: [] })
}

/** Brokers 1 and 2 are stopped, so that `orders` stays under min ISR. */
const stopped = (): WatchedCluster => watchedCluster(orders).stop(1).stop(2).pass(21)

function edit(path: string, change: (saved: Record<string, unknown>) => object): void {
  writeFileSync(path, JSON.stringify(change(JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>)))
}

/** A file that release 2.0.0 wrote for the same cluster as the test's. */
const writtenBy200 = (name: string): URL => new URL(`../../fixtures/state-of-2.0.0/${name}.json`, import.meta.url)

describe('all figures agree', () => {
  it('that a broker which only the exporter lost cost nothing, although a voter died meanwhile', () => {
    const cluster = watchedCluster(orders)
    for (let second = 0; second < 40; second++) {
      cluster.hidden = second >= 5 && second < 12 ? [3] : []
      cluster.pass(1).store.receives('zookeeper', ensemble(leads(2), follows(), second < 7 ? follows() : dead()))
    }
    expect(cluster.store.state.failovers.records.map(({ members }) => members.length)).toEqual([2])
    expect(figuresOf(cluster)).toEqual(all(0))
  })

  it('on a crash that ends while the exporter cannot reach another broker', () => {
    const cluster = hide(watchedCluster(orders).kill(1).pass(10), 3, 25).pass(5).start(1).pass(10)
    expect(figuresOf(cluster)).toEqual(all(18))
  })

  it.each([
    ['includes a restart of the exporter that lasts 50 s', 50, 94],
    ['leaves out a restart of the exporter that lasts 100 s', 100, 44],
  ])('on an outage, which %s', async (_, awaySeconds, seconds) => {
    const cluster = stopped()
    await cluster.restartExporter(() => cluster.pause(awaySeconds - 1))
    expect(figuresOf(cluster.pass(20).start(1, 2).pass(10))).toEqual(all(seconds))
    expect(figuresOf(cluster.pass(125))).toEqual(all(seconds))
    // The counter of a new process has nothing of what the previous one counted.
    expect(cluster.log.recorder.availability.counters().cluster.downtimeMs).toBe((seconds - 20) * 1_000)
  })

  it('on a crash loop beside a broker that stays down, and each moment goes to the server that failed last', () => {
    const cluster = watchedCluster({ orders: { replicas: [1, 2, 3], minIsr: 1 } })
    const crash = (): WatchedCluster => cluster.kill(2).pass(20).start(2).pass(25)
    crash().kill(1).pass(25)
    for (let i = 0; i < 2; i++) crash()
    expect(figuresOf(cluster)).toEqual(all(4 * 18))
    expect(cluster.store.state.failovers.records.map(({ cost }) => cost.unwritableMs / 1_000)).toEqual([18, 3 * 18])
  })

  it('after the record has dropped the first part of an outage', () => {
    const cluster = watchedCluster(orders).kill(1).pass(25).kill(2).pass(5)
    const { store } = cluster.store
    const { downtime, failovers } = store.state
    const [first] = downtime.closed
    if (first === undefined) throw new Error('a closed period expected')
    // Periods without length fill the record, and change no figure.
    const closed = [
      ...downtime.closed,
      ...Array.from({ length: maxPeriods }, () => ({ ...first, from: first.until ?? 0 })),
    ]
    store.restoreFailovers(failovers, { ...downtime, closed })
    cluster.pass(20).start(1, 2).pass(10)
    expect(store.state.downtime.keptFrom).toBe(first.until)
    expect(store.state.downtime.closed.length).toBeLessThan(10)
    expect(figuresOf(cluster)).toEqual(all(cluster.truth.get('orders') ?? 0))
  })

  it('on an outage before a restarted exporter has heard from Kafka, and call it a lower bound', async () => {
    const cluster = stopped()
    await cluster.restartExporter(() => cluster.pause(5))
    cluster.store.tick(0)
    expect(cluster.incidents).toMatchObject([{ isLowerBound: true }])
    expect(figuresOf(cluster)).toEqual(all(20))
  })

  it('after a restart with a system clock that is behind', async () => {
    const cluster = stopped().pass(60)
    await cluster.restartExporter(() => cluster.store.setClock(-3_600_000))
    expect(figuresOf(cluster.pass(20).start(1, 2).pass(130))).toEqual(all(cluster.truth.get('orders') ?? 0))
  })

  it.each([-20, 600])('on a finished failover beside an open one, after the clock was set by %i s', async (seconds) => {
    const topics = { orders: { replicas: [1, 2, 3], minIsr: 1 }, solo: { replicas: [3], minIsr: 1 } }
    const cluster = watchedCluster(topics).kill(3).pass(25).kill(1).pass(20).start(1).pass(30)
    cluster.store.setClock(seconds * 1_000)
    await cluster.pass(3).restartExporter(() => undefined)
    const costs = cluster.pass(3).store.state.failovers.records.map(({ cost }) => cost.unwritableMs / 1_000)
    expect(costs).toEqual([80 - 18, 18])
    expect(figuresOf(cluster)).toMatchObject({ failovers: 80, incidents: 80 })
  })

  it.each([1, 3])('when the clock is set back, and broker %i fails at the time of a finished failover', (broker) => {
    const cluster = watchedCluster(orders).kill(1).pass(20).start(1).pass(30)
    cluster.store.setClock(-60_000)
    expect(figuresOf(cluster.pass(5).kill(broker).pass(50).start(broker).pass(10))).toEqual(all(2 * 18))
  })

  it('after the system clock was set during the outage', () => {
    const cluster = stopped()
    cluster.store.setClock(-3_600_000)
    expect(figuresOf(cluster.pass(10).start(1, 2).pass(130))).toEqual(all(cluster.truth.get('orders') ?? 0))
  })
})

describe('a state file without a valid record of downtime', () => {
  it.each<[why: string, change: object]>([
    ['is damaged', { downtime: [{ keptFrom: 0, knownAt: 0, judgedAt: 0, fingerprint: 0 }, { keys: '?' }] }],
    ['lies in the future', { downtime: [{ keptFrom: 0, knownAt: 0, judgedAt: Date.UTC(2100, 0), fingerprint: 0 }] }],
    ['was only copied by an earlier release', { keptSince: { downtime: 0 } }],
  ])('marks the impact as a lower bound if the record %s', async (_, change) => {
    const cluster = stopped()
    await cluster.restartExporter((path) => edit(path, (saved) => ({ ...saved, ...change })))
    expect(cluster.incidents).toMatchObject([{ isLowerBound: true, gaps: [{ from: cluster.incidents[0]?.from }] }])
    expect(figuresOf(cluster.pass(11))).toMatchObject({ failovers: 30, incidents: 10 })
  })

  it('leaves out an unconfirmed failure that release 2.0.0 did not believe', async () => {
    const cluster = Object.assign(watchedCluster(orders), { hidden: [3] }).pass(41)
    await cluster.restartExporter((path) => copyFileSync(writtenBy200('unconfirmed'), path))
    expect(figuresOf(hide(cluster, 3, 5).pass(10))).toEqual(all(0))
    expect(cluster.summaries).toEqual(['unconfirmed: Broker 3 did not respond to the exporter'])
  })

  it('continues an outage in which release 2.0.0 wrote it', async () => {
    const cluster = stopped()
    await cluster.restartExporter((path) => copyFileSync(writtenBy200('outage'), path))
    expect(cluster.incidents).toMatchObject([{ until: undefined, topics: [{ topic: 'orders', unwritableMs: 20_000 }] }])
    expect(figuresOf(cluster.pass(20).start(1, 2).pass(130))).toEqual(all(44))
    expect(cluster.incidents).toMatchObject([{ kind: 'outage', isLowerBound: true, servers: [{}, {}] }])
  })
})

describe("a topic's history", () => {
  const topics = Object.fromEntries(
    Array.from({ length: 250 }, (_, i) => [`t${i}`, { replicas: i < 200 ? [1, 2, 3] : [2, 3], minIsr: 2 }]),
  )
  const historyOf = ({ incidents }: WatchedCluster, topic: string) =>
    incidentsOfTopic(incidents, topic).map(({ impact, isCertain }) => [isCertain, impact?.unwritableMs])

  it('has an incident that does not list the topic, and no incident that did not affect it', async () => {
    const cluster = watchedCluster(topics).kill(1).pass(20)
    const expectKnown = (ms: number): void => {
      expect(cluster.incidents[0]?.topics.map(({ topic }) => topic)).not.toContain('t99')
      expect(['t99', 't200', 'created-later'].map((topic) => historyOf(cluster, topic))).toEqual([[[true, ms]], [], []])
    }
    expectKnown(18_000)
    cluster.start(1).pass(25).kill(1).pass(20).start(1).pass(130)
    expectKnown(36_000)
    cluster.store.setClock(-3_600_000)
    await cluster.pass(2).restartExporter(() => undefined)
    expectKnown(36_000)
  })

  it('claims nothing about an unlisted topic once the periods are gone', async () => {
    const cluster = watchedCluster(topics).kill(1).pass(20).start(1).pass(130)
    await cluster.restartExporter((path) => edit(path, (saved) => ({ ...saved, downtime: undefined })))
    expect(historyOf(cluster, 't200')).toEqual([[false, undefined]])
  })
})
