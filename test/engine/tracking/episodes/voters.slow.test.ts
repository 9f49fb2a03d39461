import { expect, it } from 'vitest'
import { judgeStop } from '../../../../src/answers/may-stop/may-stop.ts'
import { noServers } from '../../../../src/engine/questions/what-if/processes.ts'
import { isFiring, nextAlerts, type Alert } from '../../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { unstableServers } from '../../../../src/engine/tracking/faults/unstable.ts'
import { dead, ensemble, follows, leads, notServing } from '../../../../testbed/scenes/coordinators.ts'
import { Restarts } from '../../../support/restarts.ts'

interface Look {
  /** The ZooKeeper servers that hang, by their number. */
  readonly hung?: readonly number[]
  readonly notServing?: number
  readonly slowBrokers?: readonly number[]
  readonly delayed?: readonly number[]
}

/** Three brokers and three ZooKeeper servers, whose leader does not report its followers. */
class Ensemble extends Restarts {
  readonly fired = new Set<string>()
  #alerts: readonly Alert[] = []
  readonly #prefix: string

  /** With the prefix `kafka`, each ZooKeeper server shares its host with a broker. */
  constructor(prefix = 'zk') {
    super()
    this.#prefix = prefix
    this.run(10)
  }

  run(seconds: number, { hung = [], notServing: idle, slowBrokers, delayed }: Look = {}): this {
    const reports = [1, 2, 3].map((id) =>
      hung.includes(id) ? dead('hung') : id === idle ? notServing : id === 1 ? leads() : follows(),
    )
    const servers = new Map(reports.map((report, i) => [`${this.#prefix}${i + 1}:2181`, report]))
    for (let passed = 0; passed < seconds; passed += 2) {
      this.poll(1_999, { slow: slowBrokers, delayed })
      this.receives('zookeeper', { ...ensemble(), addresses: [...servers.keys()], servers })
      this.#alerts = nextAlerts(this.#alerts, this.state, this.now)
      for (const name of this.firing) this.fired.add(name)
    }
    return this
  }

  hangs(times: number, look: Look): this {
    for (let i = 0; i < times; i++) this.run(10, look).run(20)
    return this
  }

  get firing(): readonly string[] {
    return this.#alerts.filter(isFiring).map(({ name }) => name)
  }

  isRefused(address: string): boolean {
    const { against } = judgeStop(this.state, { ...noServers, zookeepers: new Set([address]) })
    return against.some(({ cause }) => cause === 'unstable_server')
  }
}

it('warns of a ZooKeeper server that keeps hanging, and lets only that one stop', () => {
  const cluster = new Ensemble().hangs(4, { hung: [2] })
  expect(cluster.firing).toContain('KafkaVoterUnstable')
  expect(['zk2:2181', 'zk3:2181'].map((address) => cluster.isRefused(address))).toEqual([false, true])
  expect(cluster.state.failovers.records.at(-1)?.members).toMatchObject([{ confirmation: 'probable' }])
})

it('ends the instability of a server whose state stays unknown, and later its alert', () => {
  const cluster = new Ensemble().hangs(4, { hung: [2] })
  const unstable = () => unstableServers(cluster.state).map(({ id }) => id)
  cluster.run(80, { notServing: 2 })
  expect(unstable()).toEqual(['zk2:2181'])
  cluster.run(40, { notServing: 2 })
  expect([unstable(), cluster.isRefused('zk3:2181')]).toEqual([[], false])
  expect(cluster.run(310, { notServing: 2 }).firing).not.toContain('KafkaVoterUnstable')
})

it("takes hangs of each server in turn for the exporter's own packet loss", () => {
  const cluster = new Ensemble()
  for (const id of [1, 2, 3, 1, 2, 3, 1, 2, 3, 2]) cluster.run(8, { hung: [id] }).run(12)
  expect([...cluster.fired]).not.toContain('KafkaVoterUnstable')
  expect(cluster.state.failovers.records.at(-1)?.members).toMatchObject([{ confirmation: 'refuted' }])
})

it('lets the unstable broker and the unstable ZooKeeper server of one host stop together', () => {
  const cluster = new Ensemble('kafka')
  for (let i = 0; i < 4; i++)
    cluster
      .run(10, { hung: [2] })
      .run(2, { slowBrokers: [2] })
      .run(28)
  const isRefused = (address: string): boolean =>
    judgeStop(cluster.state, { ...noServers, brokers: new Set([2]), zookeepers: new Set([address]) }).against.some(
      ({ cause }) => cause === 'unstable_server',
    )
  expect(['kafka2:2181', 'kafka3:2181'].map(isRefused)).toEqual([false, true])
})

it("raises only the broker's alert for one host, also if the voter's episodes end later", () => {
  const cluster = new Ensemble('kafka')
  for (let i = 0; i < 4; i++)
    cluster
      .run(10, { hung: [2] })
      .run(2, { slowBrokers: [2] })
      .run(28)
  cluster.hangs(2, { hung: [2] }).run(130)
  expect([...cluster.fired].filter((name) => name.endsWith('Unstable'))).toEqual(['KafkaBrokerUnstable'])
})

/** Server 3 is off, and server 1 did not respond for 4 s. */
const afterShortDrop = (cluster: Ensemble): Ensemble =>
  cluster
    .run(120, { hung: [3] })
    .run(4, { hung: [1, 3] })
    .run(20, { hung: [3] })

it.each<readonly [string, boolean, (cluster: Ensemble) => Ensemble]>([
  ['two servers hang for 8 s, and nothing else was late', true, (cluster) => cluster.run(8, { hung: [1, 2] })],
  [
    'two servers hang for 8 s after a late probe of one broker',
    true,
    (cluster) => cluster.run(2, { slowBrokers: [3] }).run(8, { hung: [1, 2] }),
  ],
  [
    'two servers hang for 8 s, over a minute after late probes of all brokers',
    true,
    (cluster) =>
      cluster
        .run(2, { slowBrokers: [1, 2, 3] })
        .run(64)
        .run(8, { hung: [1, 2] }),
  ],
  [
    'two servers hang for 12 s after late probes of two brokers, and the third keeps serving',
    false,
    (cluster) =>
      cluster
        .run(2, { slowBrokers: [2, 3] })
        .run(30)
        .run(12, { hung: [1, 2] }),
  ],
  [
    'two servers hang for 12 s after two have hung in turn, and the third keeps serving',
    false,
    (cluster) =>
      cluster
        .run(4, { hung: [2] })
        .run(10)
        .run(4, { hung: [3] })
        .run(10)
        .run(12, { hung: [1, 2] }),
  ],
  [
    'one server is off, the link to another drops for 4 s and then for 8 s, and the third keeps serving',
    false,
    (cluster) => afterShortDrop(cluster).run(8, { hung: [1, 3] }),
  ],
  [
    'one server is off, another hangs for 4 s and then for good, and the third stops serving',
    true,
    (cluster) =>
      afterShortDrop(cluster)
        .run(6, { hung: [1, 3] })
        .run(2, { hung: [1, 3], notServing: 2 }),
  ],
  [
    'one server has been off for 2 minutes, and another hangs for 8 s',
    true,
    (cluster) => cluster.run(120, { hung: [3] }).run(8, { hung: [1, 3] }),
  ],
  [
    'two servers hang for 8 s while many probes of one broker are delayed',
    true,
    (cluster) => cluster.run(8, { hung: [1, 2], delayed: [3] }),
  ],
  [
    'two servers hang for 12 s while many probes of all brokers are delayed, and the third keeps serving',
    false,
    (cluster) => cluster.run(12, { hung: [1, 2], delayed: [1, 2, 3] }),
  ],
  [
    'the leader hangs, and each follower joins it now and then',
    false,
    (cluster) => [2, 3, 2, 3].reduce((each, id) => each.run(4, { hung: [1, id] }).run(4, { hung: [1] }), cluster),
  ],
  [
    'two servers hang after late probes of two brokers, and the third stops serving',
    true,
    (cluster) =>
      cluster
        .run(2, { slowBrokers: [2, 3] })
        .run(6, { hung: [1, 2] })
        .run(2, { hung: [1, 2], notServing: 3 }),
  ],
  ['all servers hang for 8 s', true, (cluster) => cluster.run(8, { hung: [1, 2, 3] })],
])('if %s, KafkaQuorumLost fires: %s', (_, fires, play) => {
  expect(play(new Ensemble()).fired.has('KafkaQuorumLost')).toBe(fires)
})
