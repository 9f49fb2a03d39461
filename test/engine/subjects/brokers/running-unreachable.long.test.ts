import { describe, expect, it } from 'vitest'
import { nextSteps } from '../../../../src/answers/advice/next-steps.ts'
import { isFiring, nextAlerts, type Alert } from '../../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import type { TargetState } from '../../../../src/model/facts/liveness.ts'
import type { FailureReason } from '../../../../src/model/helpers/result.ts'
import { findingsOf, headlineOf } from '../../../../src/answers/status/findings.ts'
import { unwritableSecondsOf } from '../../../../src/engine/tracking/ledger/ledger.ts'
import { described, kraftQuorum, replica, silent } from '../../../../testbed/scenes/coordinators.ts'
import {
  configs,
  down,
  liveness,
  offsets,
  replicaEnds,
  textOf,
  topology,
  up,
  type PartitionSpec,
} from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'
import { outcome } from '../../../../testbed/scenes/stops.ts'

/** A KRaft cluster in which each broker leads one partition. The tests vary the last broker. */
class Scene {
  readonly store = new TestStore()
  readonly ids: readonly number[]
  readonly fired = new Set<string>()
  fetches = true
  hasQuorum = true
  isInSync = true
  /** Without `isInSync`: the last broker has lost its followers, but stays in the other brokers' ISRs. */
  stillFetches = false
  watchesQuorum = true
  readsReplicas = false
  recordsPerSecond = 0
  otherTopics: Readonly<Record<string, readonly PartitionSpec[]>> = {}
  #end = 100
  #fetchedAt = 0
  #alerts: readonly Alert[] = []
  readonly #lastAddresses = new Map<number, string>()

  constructor(ids = [1, 2, 3]) {
    this.ids = ids
  }

  pass(seconds: number, probe?: TargetState): this {
    const { store, ids } = this
    const live = up({ kraft: true, brokerIds: ids })
    for (let i = 0; i < seconds; i++) {
      const probes = ids.map((id) => [id, id === 3 ? (probe ?? live) : live] as const)
      for (const [id, state] of probes) if (state.up) this.#lastAddresses.set(id, textOf(id))
      store.pass(1_000)
      store.receives('liveness', {
        ...liveness(Object.fromEntries(probes)),
        lastAddresses: new Map(this.#lastAddresses),
      })
      if (probes.some(([, state]) => state.up)) this.#poll()
      this.#alerts = nextAlerts(this.#alerts, store.state, store.now)
      for (const { name } of this.#alerts.filter(isFiring)) this.fired.add(name)
    }
    return this
  }

  #poll(): void {
    const { store, ids } = this
    const { mono } = store.now
    if (this.fetches) this.#fetchedAt = mono
    const fetchOf = (id: number) => replica(id, 5_000, id === 3 ? -this.#fetchedAt : -mono)
    const answer = this.hasQuorum ? described([fetchOf(101)], 7, ids.map(fetchOf)) : silent(0, 'refused')
    const isrOf = (leader: number) =>
      ids.filter((id) => this.isInSync || (leader === 3 ? id === 3 : id !== 3 || this.stillFetches))
    const orders = ids.map((leader) => ({ leader, replicas: ids, isr: isrOf(leader) }))
    if (this.watchesQuorum) store.receives('quorum', kraftQuorum([answer]))
    store.receives('topology', topology({ brokers: ids, topics: { ...this.otherTopics, orders } }))
    store.receives('configs', configs({ orders: 1 })).receives('reassignments', { access: 'granted', partitions: [] })
    this.#end += this.recordsPerSecond
    const read = offsets(store.state.history.topology ?? topology(), mono)
    for (const column of [read.latest, read.commits?.logEnd, read.commits?.highWatermark]) column?.fill(this.#end)
    store.receives('offsets', read)
    const ends = ids.map(() => this.#end)
    if (this.readsReplicas)
      store.receives('replicas', replicaEnds(store.state.history.topology ?? topology(), { 1: ends, 2: ends }))
  }

  get state(): string | undefined {
    return this.store.state.judgement.brokers.get(3)?.state
  }

  get unwritableSeconds(): number {
    return unwritableSecondsOf(this.store.state.ledger, 'orders')
  }

  /** The level, the reasons of the steps, and every alert that has fired. */
  get outputs(): string {
    const { state } = this.store
    return [headlineOf(state).level, ...nextSteps(state).map(({ reason }) => reason), ...this.fired].join(' ')
  }
}

const hungAtConnect: TargetState = { up: false, failure: { reason: 'hung', detail: '', isOnlyAtConnect: true } }

it.each([
  [true, []],
  [false, [3]],
])(
  'a broker whose address leads to another broker fetches: %s, so writes wait for %j',
  (fetches, blockingFollowers) => {
    const scene = Object.assign(new Scene().pass(20), { fetches })
    scene.pass(40, up({ kraft: true, brokerIds: scene.ids, brokerId: 1 }))
    expect(scene.store.state.judgement.health).toMatchObject({ unreachableLeader: 1, blockingFollowers })
    expect(scene.fired).toContain('KafkaPartitionLeadersUnreachable')
  },
)

describe('a broker that only the exporter cannot use', () => {
  it.each([
    ['a rotated password', down('auth'), 'refused', 0],
    ['a rejected client certificate', down('tls', 'sslv3 alert bad certificate'), 'refused', 0],
    ['an unknown CA', down('tls', 'unable to verify the first certificate'), 'refused', 0],
    ['a cut link', down('timeout'), 'cannot_connect', 4],
    ['a failed name lookup', down('no_route', '', 'unresolved'), 'cannot_connect', 4],
    ['a proxy that refuses', down('refused'), 'cannot_connect', 17],
  ])('is no outage: %s', (_, probe, step, maxSeconds) => {
    const scene = new Scene().pass(20).pass(60, probe)
    // A listener that is dead for every client looks like a failed link, and must page.
    const page = step === 'refused' ? '' : 'KafkaPartitionLeadersUnreachable '
    expect(scene.outputs).toBe(`unknown ${step} ${page}KafkaHaCannotConnect`)
    expect(scene.unwritableSeconds).toBeLessThanOrEqual(maxSeconds)
  })

  it.each([
    ['it has stopped fetching', { fetches: false }, down('timeout')],
    ['no quorum could fence it', { hasQuorum: false }, down('timeout')],
    ['the other brokers do not reach it either', { isInSync: false }, down('timeout')],
    ['its request threads hang', {}, down('hung')],
    ['its certificate has expired', {}, down('tls', 'certificate has expired')],
  ])('is down throughout if %s', (_, change, probe) => {
    const scene = Object.assign(new Scene().pass(20), change)
    expect(new Set(Array.from({ length: 40 }, () => scene.pass(1, probe).state))).toEqual(new Set(['down']))
  })

  it.each([
    ['its port closes', down('auth'), down('refused'), 1],
    ['it stops fetching', down('timeout'), down('timeout'), 4],
  ])('is down once %s, and the time before is not counted', (_, first, then, seconds) => {
    const scene = new Scene().pass(20).pass(60, first)
    const before = scene.unwritableSeconds
    scene.fetches = false
    expect(scene.pass(seconds, then).state).toBe('down')
    expect(scene.pass(2, then).outputs).toMatch(/^critical failover/)
    expect(scene.unwritableSeconds - before).toBeLessThan(5)
  })

  it.each([
    ['commits prove that it runs', 10, 'unknown'],
    ['its registration proves nothing', 0, 'down'],
  ])('if the quorum is not watched, %s', (_, recordsPerSecond, state) => {
    const scene = Object.assign(new Scene(), { watchesQuorum: false, recordsPerSecond }).pass(20)
    expect([scene.pass(6, down('timeout')).state, scene.pass(40, down('timeout')).state]).toEqual([state, state])
  })

  it.each([
    ['one follower', [1, 3], 'unknown'],
    ['two followers', [1, 2, 3], 'down'],
  ])('that was never reached, and has lost %s, is judged by their number', (_, ids, state) => {
    expect(Object.assign(new Scene(ids), { isInSync: false, stillFetches: true }).pass(20, down('timeout')).state).toBe(
      state,
    )
  })

  it('that was never reached is down from when it is seen to lose its only follower until that is back', () => {
    const scene = Object.assign(new Scene([1, 3]), { stillFetches: true })
    const stateAfter = (change: Partial<Scene>) => Object.assign(scene, change).pass(20, down('timeout')).state
    expect(stateAfter({ isInSync: false })).toBe('unknown')
    expect(stateAfter({ isInSync: true })).toBe('unknown')
    expect(stateAfter({ isInSync: false })).toBe('down')
    expect(stateAfter({ otherTopics: { audit: [{ leader: 1, replicas: [1] }] } })).toBe('down')
    expect(stateAfter({ isInSync: true })).toBe('unknown')
  })

  it('does not page while its followers copy new records, and pages a minute after the last one', () => {
    const scene = Object.assign(new Scene(), { readsReplicas: true, recordsPerSecond: 10 }).pass(20)
    expect(scene.pass(90, down('timeout')).outputs).toBe('unknown cannot_connect KafkaHaCannotConnect')
    scene.recordsPerSecond = 0
    expect(scene.pass(55, down('timeout')).fired).not.toContain('KafkaPartitionLeadersUnreachable')
    expect(scene.pass(30, down('timeout')).fired).toContain('KafkaPartitionLeadersUnreachable')
  })

  it.each([
    ['proves that it runs while the brokers read from ZooKeeper', true, 'unknown'],
    ['proves nothing once ZooKeeper may have lost its quorum', false, 'down'],
  ])('in an idle cluster with an unwatched ZooKeeper, a lasting registration %s', (_, hasQuorum, state) => {
    const store = new TestStore()
    const ids = [1, 2, 3]
    const timeout = { 'zookeeper.session.timeout.ms': '18000' }
    const stateAfter = (seconds: number, probe: TargetState, isRead = true): string | undefined => {
      for (let i = 0; i < seconds; i++) {
        const { mono } = store.pass(1_000).now
        const topics = new Map([['orders', { minInsyncReplicas: 1, uncleanElection: false, observedAt: mono }]])
        const orders = ids.map((leader) => ({ leader, replicas: ids, isr: ids }))
        store
          .receives('liveness', liveness({ 1: up(), 2: up(), 3: probe }))
          .receives('topology', topology({ brokers: ids, topics: { orders } }))
          .receives('reassignments', { access: 'granted', partitions: [] })
        if (isRead) store.receives('configs', configs({}, { topics }, { 1: timeout, 2: timeout }))
      }
      return store.state.judgement.brokers.get(3)?.state
    }
    expect([stateAfter(20, up()), stateAfter(20, down('timeout'))]).toEqual(['up', 'down'])
    expect(stateAfter(10, down('timeout'), hasQuorum)).toBe(state)
  })

  it('does not count the failed writes of the canary', () => {
    const scene = new Scene().pass(20).pass(10, down('timeout'))
    const { store } = scene
    const times = { produceMs: undefined, consumeMs: undefined, pingMs: undefined }
    const attempts = [{ partition: 2, sentAt: store.now, error: 'unreachable', ...times }] as const
    const byBroker = new Map([[3, { attempts, unansweredSince: store.now }]])
    scene.pass(5, down('timeout'))
    store.receives('canary', { topic: 'orders', topicState: 'present', intervalMs: 1_000, lostRecords: 0, byBroker })
    const { canary, counters } = store.state.judgement
    expect([canary?.failing.size, counters.canary.totals.get(3)?.failed]).toEqual([0, {}])
  })

  it("counts a single broker's restart as downtime only until the broker is back and rejects the exporter", () => {
    const scene = new Scene([3]).pass(20).pass(7, down('refused')).pass(200, down('auth'))
    expect([...scene.fired]).toEqual(['KafkaHaBlind'])
    expect(scene.store.state.failovers.records.map(({ from, until = 0 }) => until - from)).toEqual([7_000])
    expect(scene.pass(10).unwritableSeconds).toBe(7)
  })
})

describe('new connections', () => {
  it.each<[string, FailureReason, string]>([
    ['max.connections', 'hung', 'critical no_new_connections KafkaBrokerNotAcceptingConnections'],
    ['a full backlog or a firewall', 'timeout', 'critical no_new_connections KafkaBrokerNotAcceptingConnections'],
    ['a broken key store', 'tls', 'critical no_new_connections KafkaBrokerNotAcceptingConnections'],
    ["the limit for the exporter's address", 'closed', 'warning cannot_connect KafkaHaCannotConnect'],
    ['a rotated password', 'auth', 'warning refused KafkaHaCannotConnect'],
  ])('fail while an open connection still works: %s', (_, reason, outputs) => {
    const scene = new Scene()
      .pass(20)
      .pass(35, { ...up({ kraft: true }), newConnectionFailure: { reason, detail: '' } })
    expect([scene.outputs, scene.unwritableSeconds]).toEqual([outputs, 0])
    expect(scene.pass(1).outputs).toMatch(/^ok/)
  })

  it('an overdue login blocks the stops that rely on its broker, and raises no alarm', () => {
    const scene = new Scene().pass(20).pass(40, { ...up({ kraft: true }), isLoginOverdue: true })
    const answers = () => ['broker=1', 'broker=3'].map((query) => outcome(scene.store, query))
    expect([scene.outputs.split(' ')[0], ...answers()]).toEqual(['ok', 'unknown open-fault', 'yes'])
    scene.pass(1)
    expect(answers()).toEqual(['yes', 'yes'])
  })

  it('hanging logins page as soon as they are confirmed, and the step names the identity provider', () => {
    const scene = new Scene().pass(60)
    const newConnectionFailure = { reason: 'hung', detail: '', sign: 'login_unanswered' } as const
    const failing = { ...up({ kraft: true }), newConnectionFailure }
    const loginsHangSince = scene.store.now.mono - 35_000
    expect([...scene.pass(4, failing).fired]).toEqual([])
    expect([...scene.pass(1, { ...failing, loginsHangSince }).fired]).toEqual(['KafkaBrokerNotAcceptingConnections'])
    const { text, advice } = findingsOf(scene.store.state)[0] ?? {}
    expect(text).toBe(
      'Broker 3 takes no new connections: no response to the authentication. Open connections still work.',
    )
    expect(advice).toMatch(/^Check the identity provider of broker 3/)
  })

  it('claims nothing about writes if the exporter has no older connection that still works', () => {
    const scene = new Scene().pass(3, hungAtConnect)
    expect([scene.outputs, scene.store.state.judgement.health?.waiting]).toEqual(['critical no_new_connections', 0])
    scene.fetches = false
    expect(scene.pass(4, hungAtConnect).state).toBe('down')
  })
})

it('judges stops without counting on a broker that only the exporter cannot reach', () => {
  // Until the other servers contradict it, the silence counts as an interruption, and its quiet minute has to pass.
  const { store } = new Scene().pass(15).pass(85, down('timeout'))
  expect(store.state.judgement.brokers.get(3)?.state).toBe('unknown')
  expect(['broker=3', 'broker=1', 'broker=1&broker=2'].map((query) => outcome(store, query))).toEqual([
    'yes',
    'yes',
    'no leaderless',
  ])
})
