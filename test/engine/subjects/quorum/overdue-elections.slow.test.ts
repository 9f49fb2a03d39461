import { describe, expect, it } from 'vitest'
import { problemsOf } from '../../../../src/answers/advice/next-steps.ts'
import type { QuorumReplica } from '../../../../src/model/facts/kraft.ts'
import type { Registration } from '../../../../src/model/facts/znodes.ts'
import { kraftQuorum, znodes } from '../../../../testbed/scenes/coordinators.ts'
import { configs, down, liveness, topology, up, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const registered = (...ids: readonly number[]): ReadonlyMap<number, Registration> =>
  new Map(ids.map((id) => [id, { session: `0x${id}`, czxid: BigInt(id) }]))

interface Round {
  /** Brokers that answer the exporter, of 1, 2, 3. */
  readonly up: readonly number[]
  /** Connections to these brokers time out. The other silent ones refuse them. */
  readonly timingOut?: readonly number[]
  /** The brokers that have a session. undefined: this is not reported. */
  readonly alive: readonly number[] | undefined
  /** The controller according to ZooKeeper. */
  readonly controller?: number
  /** undefined: the topology request fails. */
  readonly partitions: readonly PartitionSpec[] | undefined
}

/** Repeats the same responses once a second. */
class Cluster {
  readonly store = new TestStore()
  readonly #kraft: boolean

  constructor(kraft = false) {
    this.#kraft = kraft
    this.store.receives('configs', configs({ t: 1 }, {}, { 1: { 'broker.session.timeout.ms': '9000' } }))
  }

  for(seconds: number, { up: answering, timingOut = [], alive, controller, partitions }: Round): this {
    const view = this.#kraft ? { kraft: true } : {}
    const failureOf = (id: number) => (timingOut.includes(id) ? down('timeout') : down())
    const states = Object.fromEntries([1, 2, 3].map((id) => [id, answering.includes(id) ? up(view) : failureOf(id)]))
    for (let second = 0; second < seconds; second++) {
      this.store.receives('liveness', liveness(states))
      if (partitions === undefined) this.store.fails('topology')
      else this.store.receives('topology', topology({ topics: { t: partitions } }))
      if (this.#kraft) this.store.receives('quorum', alive && this.#quorum(alive))
      else
        this.store.receives(
          'znodes',
          alive && znodes({ brokers: registered(...alive), controller: { id: controller } }),
        )
      this.store.tick(1_000)
    }
    return this
  }

  get controllerUp(): boolean | undefined {
    return this.store.state.judgement.controller?.up
  }

  get margin(): number | undefined {
    return this.store.state.judgement.margins?.leader.all
  }

  #quorum(alive: readonly number[]) {
    const now = this.store.now.wall
    const replica = (id: number, agoMs = 0): QuorumReplica => {
      return { id, logEndOffset: 9, lastFetchMs: now - agoMs }
    }
    const observers = [1, 2, 3].map((id) => replica(id, alive.includes(id) ? 300 : 60_000))
    const quorum = { leaderId: 101, leaderEpoch: 4, highWatermark: 9, voters: [replica(101)], observers }
    return kraftQuorum([{ kind: 'described', quorum }])
  }
}

const all = [1, 2, 3]
const led = (leader: number, isr: readonly number[] = all): PartitionSpec => ({ leader, replicas: all, isr })
const healthy: Round = { up: all, alive: all, partitions: [led(1), led(2), led(3)] }
const without3 = { up: [1, 2], alive: [1, 2] }

describe.each([
  ['ZooKeeper', false],
  ['KRaft', true],
])('%s: stuck leader elections', (_, kraft) => {
  const started = (): Cluster => new Cluster(kraft).for(5, healthy)

  it('are reported when a dead leader outlasts its session, until the first election', () => {
    const cluster = started().for(14, { ...healthy, ...without3 })
    expect([cluster.controllerUp, cluster.margin]).toEqual([true, 1])
    cluster.for(5, { ...healthy, ...without3 })
    expect([cluster.controllerUp, cluster.margin]).toEqual([false, 0])
    cluster.for(1, { ...without3, partitions: [led(1, [1, 2]), led(2, [1, 2]), led(1, [1, 2])] })
    expect([cluster.controllerUp, cluster.margin]).toEqual([true, 1])
  })

  it('are reported when every broker is cut off from the quorum, although all respond', () => {
    const cluster = started().for(14, { ...healthy, alive: [] })
    expect(cluster.controllerUp).toBe(true)
    expect(cluster.for(5, { ...healthy, alive: [] })).toMatchObject({ controllerUp: false, margin: 0 })
    expect(cluster.for(1, healthy)).toMatchObject({ controllerUp: true, margin: 2 })
  })

  it.each<[why: string, Round]>([
    ['only the exporter cannot reach the leader, whose session is alive', { ...healthy, up: [1, 2] }],
    ['the current leaders are unknown', { ...without3, partitions: undefined }],
    ['the sessions are unknown', { ...healthy, ...without3, alive: undefined }],
    ['no in-sync replica is alive', { ...without3, partitions: [led(1), led(3, [3])] }],
    [
      'the only in-sync follower responds, but its log directory is offline',
      { ...without3, partitions: [{ ...led(3, [2, 3]), offline: [2] }] },
    ],
    ['the only in-sync follower has no session', { up: [1, 2], alive: [1], partitions: [led(3, [2, 3])] }],
    ['the controller has already marked the partition leaderless', { ...without3, partitions: [led(1), led(-1, [3])] }],
    [
      'the exporter is on the minority side, and the other brokers have sessions',
      { ...healthy, up: [1], alive: [2, 3] },
    ],
  ])('are not reported if %s', (__, round) => {
    expect(started().for(60, round).controllerUp).not.toBe(false)
  })

  it('are not reported for a failover that makes progress, however long it takes', () => {
    const cluster = started()
    const many = Array.from({ length: 20 }, () => led(3))
    for (let done = 0; done <= 10; done++) {
      cluster.for(8, { ...without3, partitions: many.map((partition, i) => (i < done ? led(1, [1, 2]) : partition)) })
      expect(cluster.controllerUp).toBe(true)
    }
  })
})

describe('KRaft: a leader that only times out may still send heartbeats', () => {
  const timesOut: Round = { ...healthy, ...without3, timingOut: [3] }

  it.each<[when: string, Round]>([
    ['it is the only failure', timesOut],
    ['another leader has crashed, and still has its session', { ...timesOut, up: [1] }],
  ])('the state of the controller is unknown, and no step blames it, if %s', (_, round) => {
    const cluster = new Cluster(true).for(5, healthy).for(30, timesOut).for(5, round)
    expect(cluster.controllerUp).toBeUndefined()
    const steps = problemsOf(cluster.store.state).flatMap((problem) => problem.steps)
    expect(steps.map(({ reason }) => reason)).not.toContain('not_electing')
  })

  it.each([20, 70])('after %i s the broker counts neither as running nor as down, and has no countdown', (seconds) => {
    const broker = new Cluster(true).for(5, healthy).for(seconds, timesOut).store.state.judgement.brokers.get(3)
    expect([broker?.presence, broker?.session]).toEqual(['unknown', { isFencingOverdue: true }])
  })
})

it('KRaft: a stuck controller is not taken as proof that the dead leader still sends heartbeats', () => {
  const { state } = new Cluster(true).for(5, healthy).for(70, { ...healthy, ...without3 }).store
  const reasons = problemsOf(state).flatMap(({ steps }) => steps.map(({ reason }) => reason))
  expect(state.judgement.brokers.get(3)?.presence).toBe('down')
  expect(reasons).toContain('not_electing')
  expect(reasons).not.toContain('lives')
})

describe('ZooKeeper: the controller dies, and its successor dies before it elects any leader', () => {
  const partitions = [led(1), led(1), led(2), led(3)]
  const twice = (): Cluster =>
    new Cluster()
      .for(5, { ...healthy, partitions, controller: 1 })
      .for(18, { up: [2, 3], alive: all, partitions, controller: 1 })
      .for(8, { up: [2, 3], alive: [2, 3], partitions, controller: 2 })
      .for(18, { up: [3], alive: [2, 3], partitions, controller: 2 })

  it('the third controller gets as much time as the first', () => {
    const cluster = twice().for(14, { up: [3], alive: [3], partitions, controller: 3 })
    expect(cluster.store.state.history.elections.stalled).toBeUndefined()
    cluster.for(5, { up: [3], alive: [3], partitions, controller: 3 })
    expect(cluster.store.state.history.elections.stalled).toBe('no_controller')
  })
})

describe('the ZooKeeper of another cluster', () => {
  it("says nothing about this cluster's elections", () => {
    const cluster = new Cluster().for(60, { ...healthy, alive: [7, 8] })
    expect(cluster.controllerUp).toBe(true)
  })
})

it.each([
  ['has lost its data ends the failover', { hasLostData: true } as const, false, ['znodes_lost']],
  ['is asked at a wrong chroot proves nothing', {}, true, []],
])('a ZooKeeper that %s', (_, loss, controllerUp, reasons) => {
  const cluster = new Cluster().for(3, healthy)
  const wrongChroot = { configured: '/', holds: 'no_kafka', actual: undefined, ...loss } as const
  for (let second = 0; second < 20; second++) {
    cluster.store.pass(1_000).receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    cluster.store.receives('topology', topology({ topics: { t: [led(1)] } }))
    cluster.store.receives('znodes', znodes({ brokers: undefined, controller: undefined, wrongChroot }))
  }
  expect(cluster.controllerUp).toBe(controllerUp)
  expect(problemsOf(cluster.store.state).flatMap(({ steps }) => steps.map(({ reason }) => reason))).toEqual(reasons)
})
