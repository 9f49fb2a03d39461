import { describe, expect, it } from 'vitest'
import { withCauseOfProcess } from '../../../../src/engine/tracking/failovers/server-loss.ts'
import type { ServerFailureCause, FailedServer, Failover } from '../../../../src/engine/records/failovers.ts'
import { labelText } from '../../../../src/outputs/metrics/label-text.ts'
import { dead, ensemble, follows, leads, znodes } from '../../../../testbed/scenes/coordinators.ts'
import { down, liveness, textOf, topology, up, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'
import { scenes } from '../../../../testbed/scenes/scenes.ts'
import { startedAt, TestStore } from '../../../../testbed/scenes/state.ts'

const replicas = [1, 2, 3]

/** The metadata of a three-broker cluster in which Kafka lists only these brokers. */
function listing(...brokers: number[]) {
  const ledBy = (leader: number): PartitionSpec => ({
    leader: brokers.includes(leader) ? leader : (brokers[0] ?? -1),
    replicas,
    isr: brokers,
  })
  return topology({ brokers, topics: { orders: [ledBy(1), ledBy(2), ledBy(3)] } })
}

type Reason = Parameters<typeof down>[0]

/** Probe results in which the given brokers fail and all others answer. */
const except = (reasons: Readonly<Record<number, Reason>>) =>
  liveness(Object.fromEntries(replicas.map((id) => [id, id in reasons ? down(reasons[id]) : up()])))

class Cluster {
  readonly store = new TestStore()
    .receives('topology', listing(1, 2, 3))
    .receives('liveness', except({}))
    .tick(1_000)

  /** For this many seconds, the brokers in `silent` do not answer, and Kafka lists the brokers in `listed`. */
  for(seconds: number, silent: Readonly<Record<number, Reason>>, listed: readonly number[] = replicas): this {
    for (let passed = 0; passed < seconds; passed += 0.5) {
      this.store
        .receives('liveness', except(silent))
        .receives('topology', listing(...listed))
        .tick(500)
    }
    return this
  }

  get records(): readonly Failover[] {
    return this.store.state.failovers.records
  }

  get counted() {
    const losses = this.store.state.failovers.tallies.losses.filter(({ count }) => count > 0)
    return losses.map(({ kind, cause, count }) => [labelText({ kind, cause }), count] as const)
  }

  get summaries(): readonly string[] {
    return this.records.map(({ members, until }) => {
      const texts = members.map(({ id, cause, losses }) => `${id} ${cause}${losses > 1 ? ` x${losses}` : ''}`)
      return `${texts.join(', ')}${until === undefined ? ' ...' : ''}`
    })
  }
}

describe('failovers', () => {
  it.each<[string, Reason, number, string]>([
    // A killed broker does not close its session, so Kafka keeps listing it for 18 s.
    ['a broker that was killed', 'refused', 18, '2 crash'],
    ['a broker that was stopped has left the cluster before its port closes', 'refused', 0, '2 clean_stop'],
    ['a pod that was stopped, and whose address is gone with it', 'timeout', 0, '2 clean_stop'],
    ['a host that is gone', 'timeout', 18, '2 unreachable'],
    ['a paused process', 'hung', 18, '2 hung'],
    ['a TLS failure does not show how the broker was lost', 'tls', 18, '2 unknown'],
  ])('%s', (_, reason, expiresAfterS, summaries) => {
    const cluster = new Cluster().for(expiresAfterS, { 2: reason }).for(10, { 2: reason }, [1, 3])
    expect(cluster.summaries).toEqual([`${summaries} ...`])
    cluster.for(3, {}, [1, 3]).for(2, {})
    expect(cluster.summaries).toEqual([summaries])
  })

  it.each([
    [2_000, '2 clean_stop ...'],
    [4_500, '2 hung ...'],
  ])('dates a deregistration by the arrival of metadata that took %i ms', (tookMs, summary) => {
    const cluster = new Cluster().for(0.5, { 2: 'hung' })
    cluster.store.receives('topology', listing(1, 3), tookMs)
    expect(cluster.for(5, { 2: 'hung' }, [1, 3]).summaries).toEqual([summary])
  })

  it('has the time of each step', () => {
    const lostAt = startedAt.wall + 1_000
    const [record] = new Cluster()
      .for(18, { 2: 'refused' })
      .for(10, { 2: 'refused' }, [1, 3])
      .for(2, {}, [1, 2, 3]).records
    const member = record?.members[0]
    expect(record).toMatchObject({ from: lostAt })
    for (const [at, afterS] of [
      [member?.givenUpAt, 18],
      [member?.electedAt, 18],
      [member?.backAt, 28],
      [record?.until, 28],
    ] as const) {
      expect(at).toBeGreaterThanOrEqual(lostAt + afterS * 1_000)
      expect(at).toBeLessThanOrEqual(lostAt + afterS * 1_000 + 1_000)
    }
  })

  it('records the impact on clients', () => {
    const [record] = new Cluster().for(18, { 2: 'refused' }).for(5, { 2: 'refused' }, [1, 3]).for(3, {}).records
    // All three partitions have the dead broker in their ISR until its session expires.
    expect(record?.cost.unwritable).toBe(3)
    expect(record?.cost.unwritableMs).toBeGreaterThanOrEqual(17_000)
    expect(record?.cost.unwritableMs).toBeLessThanOrEqual(19_000)
  })

  it('adds no impact for the time in which the exporter was paused', () => {
    const cluster = new Cluster().for(5, { 2: 'refused' })
    cluster.store.pass(600_000)
    expect(cluster.for(5, { 2: 'refused' }, [1, 3]).records[0]?.cost.unwritableMs).toBeLessThanOrEqual(6_000)
  })

  it('does not report a crash for a clean stop during which the exporter was paused', () => {
    const cluster = new Cluster().for(0.5, { 2: 'refused' })
    cluster.store.pass(60_000)
    expect(cluster.for(5, { 2: 'refused' }, [1, 3]).summaries).toEqual(['2 unknown ...'])
  })

  it('starts a new record when the broker exits for another cause', () => {
    const cluster = new Cluster().for(18, { 2: 'refused' }).for(4, { 2: 'refused' }, [1, 3]).for(60, {})
    const full = { path: '/data', isOnline: true, sizeBytes: 99e9, totalBytes: 100e9, usableBytes: 0 }
    cluster.store.receives('disks', { brokers: new Map([[2, [full]]]) })
    cluster.for(18, { 2: 'refused' }).for(4, { 2: 'refused' }, [1, 3])
    expect(cluster.records.map(({ members }) => members[0]?.reason)).toEqual([undefined, 'disk_full'])
  })

  it('does not guess the cause of a loss that happened while the exporter was paused', () => {
    const cluster = new Cluster()
    cluster.store.pass(60_000)
    expect(cluster.for(10, { 2: 'refused' }, [1, 3]).summaries).toEqual(['2 unknown ...'])
  })

  it('does not date the last response of a broker by the probes of others after a pause of the exporter', () => {
    const cluster = new Cluster()
    cluster.store.pass(60_000).receives('liveness', liveness({ 1: up(), 3: up() }))
    expect(cluster.for(10, { 2: 'hung' }, [1, 3]).summaries).toEqual(['2 unknown ...'])
  })

  it('does not end a failure while the probe of the returned broker is late', () => {
    const cluster = new Cluster().for(18, { 2: 'refused' }).for(4, { 2: 'refused' }, [1, 3]).for(1, {}, [1, 3])
    const late = { ...except({}), late: [textOf(2)] }
    cluster.store
      .receives('liveness', late)
      .receives('topology', listing(1, 2, 3))
      .tick(500)
    expect(cluster.summaries).toEqual(['2 crash ...'])
    expect(cluster.for(2, {}).summaries).toEqual(['2 crash'])
  })

  it('does not report a crash for a broker that keeps its session while it closes its logs for 40 s', () => {
    const { store } = new Cluster()
    const left: PartitionSpec = { leader: 1, replicas, isr: [1, 3] }
    for (let i = 0; i < 80; i++) {
      store
        .receives('liveness', except({ 2: 'refused' }))
        .receives('topology', topology({ topics: { orders: [left] } }))
      store.tick(500)
    }
    expect(store.state.failovers.records[0]?.members).toMatchObject([{ id: '2', cause: 'unknown' }])
  })

  it('ends even if the clock was set back meanwhile', () => {
    const cluster = new Cluster().for(18, { 2: 'refused' }).for(2, { 2: 'refused' }, [1, 3])
    cluster.store.setClock(-3_600_000)
    const [record] = cluster.for(2, { 2: 'refused' }, [1, 3]).for(3, {}).records
    expect((record?.until ?? Infinity) - (record?.from ?? 0)).toBeLessThanOrEqual(24_000)
    expect(cluster.summaries).toEqual(['2 crash'])
  })

  it('counts no second loss when a restarted broker registers late', () => {
    const cluster = new Cluster().for(0.5, { 2: 'refused' }, [1, 3])
    const unlisted = up({ brokerIds: [1, 3] })
    for (let i = 0; i < 16; i++) {
      cluster.store.receives('liveness', liveness({ 1: unlisted, 2: unlisted, 3: unlisted })).tick(500)
    }
    expect(cluster.for(3, {}).summaries).toEqual(['2 clean_stop'])
  })

  it('of a ZooKeeper server stays open while the facts about the ensemble are stale', () => {
    const { store } = new Cluster()
    for (const last of [follows(), dead()]) store.receives('zookeeper', ensemble(leads(), follows(), last)).tick(1_000)
    store
      .tick(60_000)
      .receives('liveness', except({}))
      .receives('zookeeper', ensemble(leads(), follows(), dead()))
    expect(store.state.failovers.records).toMatchObject([
      { until: undefined, members: [{ id: 'zk3:2181', losses: 1 }] },
    ])
  })

  it('attributes the impact to the newest of two open failovers', () => {
    const cluster = new Cluster().for(18, { 2: 'refused' }).for(60, { 2: 'refused' }, [1, 3])
    const [{ cost }] = cluster.records as [Failover]
    cluster.for(10, { 1: 'refused', 2: 'refused' }, [1, 3])
    expect(cluster.records).toMatchObject([{ cost, members: [{ led: 1 }] }, { cost: { unwritable: 3 } }])
  })

  it('drops the record when a broker was unresponsive only for a moment', () => {
    expect(new Cluster().for(3, { 2: 'hung' }).for(5, {}).summaries).toEqual([])
  })

  it('drops the record when only the exporter could not reach a broker', () => {
    const cluster = new Cluster().for(90, { 2: 'timeout' })
    expect(cluster.summaries).toEqual(['2 unknown ...'])
    expect(cluster.for(5, {}).summaries).toEqual([])
    expect(cluster.counted).toEqual([])
  })

  it('does not report crashes after a restart of all brokers, which no broker witnessed', () => {
    const cluster = new Cluster()
    const all = { 1: 'refused', 2: 'refused', 3: 'refused' } as const
    for (let i = 0; i < 60; i++) cluster.store.receives('liveness', except(all)).tick(500)
    // The first broker to return lists the other brokers a moment before they answer.
    cluster.for(4, { 2: 'refused', 3: 'refused' })
    expect(cluster.for(5, {}).summaries).toEqual(['1 unknown, 2 unknown, 3 unknown'])
  })

  it('does not report a crash without a quorum, when even a clean stop cannot deregister', () => {
    const store = scenes['quorum-lost']()
    for (let i = 0; i < 60; i++) {
      const listed = store.state.history.topology
      store
        .receives('liveness', liveness({ 1: up(), 2: up(), 3: down('refused') }))
        .receives('topology', listed)
        .tick(500)
    }
    const summaries = store.state.failovers.records.flatMap(({ until, members }) =>
      members.map(({ id, cause }) => `${id} ${cause}${until === undefined ? ' ...' : ''}`),
    )
    expect(summaries).toEqual(['zk1:2181 unknown ...', 'zk2:2181 unknown ...', '3 unknown ...'])
  })

  it('keeps one record for brokers that are lost together, until all are back', () => {
    const cluster = new Cluster().for(5, { 1: 'refused' }).for(20, { 1: 'refused', 2: 'refused' })
    cluster.for(5, { 1: 'refused', 2: 'refused' }, [3]).for(5, { 1: 'refused' }, [2, 3])
    expect(cluster.summaries).toEqual(['1 crash, 2 crash ...'])
    expect(cluster.for(3, {}).summaries).toEqual(['1 crash, 2 crash'])
  })

  it('records a rolling restart as a series of clean stops', () => {
    const cluster = new Cluster()
    for (const id of replicas) {
      const others = replicas.filter((other) => other !== id)
      cluster.for(4, { [id]: 'refused' }, others).for(5, {})
    }
    expect(cluster.summaries).toEqual(['1 clean_stop', '2 clean_stop', '3 clean_stop'])
  })

  it('keeps one record with a count for a broker in a crash loop', () => {
    const cluster = new Cluster()
    for (let i = 0; i < 4; i++) cluster.for(18, { 2: 'refused' }).for(4, { 2: 'refused' }, [1, 3]).for(60, {})
    expect(cluster.summaries).toEqual(['2 crash x4'])
    expect(Math.round((cluster.records[0]?.cost.unwritableMs ?? 0) / 1_000)).toBe(4 * 18)
    expect(cluster.counted).toEqual([['kind="broker",cause="crash"', 4]])
  })

  it('counts a hang between two crashes once', () => {
    const cluster = new Cluster()
    for (const reason of ['refused', 'timeout', 'refused'] as const)
      cluster.for(18, { 2: reason }).for(4, { 2: reason }, [1, 3]).for(60, {})
    const [between, crashes] = cluster.records.map(({ cost }) => Math.round(cost.unwritableMs / 1_000))
    expect([between, crashes]).toEqual([18, 36])
  })

  it.each([
    ['killed', 18, ['2 crash x2 ...']],
    ['stopped', 0, ['2 crash', '2 clean_stop ...']],
  ])('judges a broker that is %s just after its return by its new session', (_, leavesAfterS, summaries) => {
    const cluster = new Cluster()
    const hasSession = (czxid?: bigint) => {
      const brokers = new Map(czxid === undefined ? [] : [[2, { session: `0x${czxid}`, czxid }]])
      cluster.store.receives('znodes', znodes({ brokers, connection: 1 }))
      return cluster
    }
    hasSession(1n).for(1, {}).for(18, { 2: 'refused' })
    hasSession().for(1, { 2: 'refused' }, [1, 3])
    hasSession(2n).for(1, {}).for(leavesAfterS, { 2: 'refused' })
    hasSession().for(5, { 2: 'refused' }, [1, 3])
    expect(cluster.summaries).toEqual(summaries)
  })

  it('does not guess the cause for a broker that was already down when the exporter started', () => {
    const store = new TestStore()
      .receives('topology', listing(1, 3))
      .receives('liveness', except({ 2: 'refused' }))
      .tick(500)
    expect(store.state.failovers.records).toMatchObject([
      { members: [{ id: '2', cause: 'unknown', isFoundLost: true }] },
    ])
  })
})

describe('a controller that has exited', () => {
  const lost = (kind: FailedServer['kind'], host: string, cause: ServerFailureCause): FailedServer => {
    return {
      kind,
      id: '1',
      host,
      cause,
      losses: 1,
      isFoundLost: false,
      lostAt: 0,
      hasEnded: true,
      lastReason: 'refused',
    }
  }

  it.each<[string, readonly FailedServer[], ServerFailureCause]>([
    ['takes the cause of the broker in its process', [lost('broker', 'a', 'crash')], 'crash'],
    ['takes none from another host', [lost('broker', 'b', 'crash')], 'unknown'],
    [
      'takes the cause that all brokers there have',
      [lost('broker', 'a', 'crash'), lost('broker', 'a', 'crash')],
      'crash',
    ],
    [
      'takes no cause if the brokers on its host differ',
      [lost('broker', 'a', 'clean_stop'), lost('broker', 'a', 'unknown')],
      'unknown',
    ],
  ])('%s', (_, brokers, cause) => {
    expect(withCauseOfProcess(lost('controller', 'a', 'unknown'), brokers, [1]).cause).toBe(cause)
  })

  it.each(['clean_stop', 'crash'] as const)(
    'takes no %s from another process on its host, nor does ZooKeeper',
    (cause) => {
      const brokers = [lost('broker', 'a', cause)]
      expect(withCauseOfProcess(lost('controller', 'a', 'unknown'), brokers, [101]).cause).toBe('unknown')
      expect(withCauseOfProcess(lost('zookeeper', 'a', 'unknown'), brokers, []).cause).toBe('unknown')
    },
  )
})
