import { describe, expect, it } from 'vitest'
import { takeTurn } from '../../../src/answers/turns/turns.ts'
import { stopOf } from '../../../src/model/records/turns.ts'
import { watchedCluster } from './watched-cluster.ts'

describe('on a cluster', () => {
  it('reports how long a producer could not write, even while the outage lasts', () => {
    const cluster = watchedCluster().kill(1).pass(30).kill(2).pass(40)
    const msOf = (topic: string) => cluster.log.recorder.availability.report(topic)?.topics[0]?.unwritableMs
    expect(msOf('orders')).toBe(57_000)
    cluster.start(1, 2).pass(20)
    for (const topic of ['orders', 'logs']) expect(msOf(topic)).toBe((cluster.truth.get(topic) ?? 0) * 1_000)
  })

  it("keeps an open outage through the exporter's restart, also before the first poll", async () => {
    const cluster = watchedCluster().kill(1).pass(30).kill(2).pass(40)
    await cluster.restartExporter(() => undefined)
    expect(cluster.log.recorder.availability.report('orders')?.topics[0]?.unwritableMs).toBe(57_000)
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

  it('gives the cluster the time in which any topic took no writes, and counts overlapping time once', () => {
    const cluster = watchedCluster().kill(1).pass(30).kill(2).pass(40).start(1, 2).pass(20)
    const { cluster: figures, topics = [] } = cluster.log.recorder.availability.report() ?? {}
    expect(topics.filter(({ unwritableMs }) => unwritableMs > 0)).toHaveLength(3)
    expect(figures).toMatchObject({ unwritableMs: (cluster.truth.get('orders') ?? 0) * 1_000, maintenanceMs: 0 })
  })

  it('counts an under-replicated topic as not observed while its min ISR is unknown, and only then', () => {
    const topics = { known: { replicas: [1, 2, 3], minIsr: 2 }, unknown: { replicas: [1, 2, 3], minIsr: 0 } }
    const cluster = watchedCluster(topics).stop(3).pass(10)
    const observed = () => {
      const { cluster: whole, topics: rows = [] } = cluster.log.recorder.availability.report() ?? {}
      const msOf = (name: string) => rows.find(({ topic }) => topic === name)?.observedMs ?? 0
      return [whole?.observedMs ?? 0, msOf('known'), msOf('unknown')]
    }
    const addedIn = (seconds: number) => {
      const before = observed()
      cluster.pass(seconds)
      return observed().map((ms, i) => ms - (before[i] ?? 0))
    }
    expect(addedIn(10)).toEqual([0, 10_000, 0])
    cluster.start(3).pass(10)
    expect(addedIn(10)).toEqual([10_000, 10_000, 10_000])
  })

  it('takes unconfirmed downtime back from the cluster too', () => {
    const cluster = watchedCluster()
    cluster.hidden = [1, 2, 3]
    cluster.pass(60).hidden = []
    expect(cluster.pass(11).log.recorder.availability.report()?.cluster).toMatchObject({ ratio: 1, observedMs: 25_000 })
  })
})

describe('a restart that takes a single replica offline', () => {
  function stopped(hasTurn: boolean) {
    const cluster = watchedCluster({
      orders: { replicas: [1, 2, 3], minIsr: 2 },
      scratch: { replicas: [1], minIsr: 1 },
    })
    const stop = stopOf([{ kind: 'broker', id: '1' }])
    const request = { stop, holder: 'ops', reason: undefined, isForced: false, durationMs: 300_000 }
    if (hasTurn) cluster.store.store.setTurns(takeTurn(cluster.store.state, request).turns)
    const scratch = () => cluster.log.recorder.availability.report('scratch', { excludesMaintenance: true })?.topics[0]
    return { cluster: cluster.stop(1).pass(20), scratch }
  }

  it('is maintenance in a turn, both while it lasts and afterwards', () => {
    const { cluster, scratch } = stopped(true)
    expect(scratch()).toMatchObject({ ratio: 1, maintenanceMs: 19_000 })
    cluster.start(1).pass(140)
    expect(cluster.log.recorder.current).toBeUndefined()
    expect(scratch()).toMatchObject({ ratio: 1, maintenanceMs: cluster.secondsOf('scratch') * 1_000 })
  })

  it('is downtime without a turn', () => {
    const { cluster, scratch } = stopped(false)
    cluster.start(1).pass(140)
    expect(scratch()).toMatchObject({ maintenanceMs: 0, unwritableMs: cluster.secondsOf('scratch') * 1_000 })
  })

  it('becomes downtime, as its incident does, if another broker crashes meanwhile', () => {
    const { cluster, scratch } = stopped(true)
    cluster.kill(2).pass(25).start(1, 2).pass(140)
    expect(cluster.incidents).toMatchObject([{ kind: 'outage' }])
    expect(scratch()).toMatchObject({ maintenanceMs: 0, unwritableMs: cluster.secondsOf('scratch') * 1_000 })
  })
})
