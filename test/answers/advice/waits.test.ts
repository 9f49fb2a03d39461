/**
 * The advice delays a start for as long as the start would fail, and every wait ends. In these tests ZooKeeper allows
 * only `srvr`.
 */
import { describe, expect, it } from 'vitest'
import { verdictLine } from '../../../src/answers/status/text.ts'
import type { Ensemble } from '../../../src/model/facts/zookeeper.ts'
import * as quorum from '../../../testbed/scenes/coordinators.ts'
import { configs, down, liveness, topology } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { logLine, parsedLog } from '../../support/parsed-log.ts'
import { all, answering, rf3, statusIn, stepsIn } from '../../support/outages.ts'
import { running } from '../../support/restarts.ts'
import { OppositeFaults } from '../../suites/advice/opposite-faults.ts'

const { dead, ensemble, follows, leads, notServing, znodes } = quorum

const led = (epoch: number): Ensemble => ensemble(follows(epoch), follows(epoch), leads(undefined, epoch))
const registered = (ids: readonly number[]) =>
  znodes({ brokers: new Map(ids.map((id) => [id, { session: `0x${id}`, czxid: BigInt(id) }])) })

function settings(timeoutMs: number) {
  const values = new Map([['zookeeper.session.timeout.ms', String(timeoutMs)]])
  return { ...configs({ t: 1 }), brokers: new Map(all.map((id) => [id, { values, observedAt: Infinity }])) }
}

interface Second {
  readonly up?: readonly number[]
  readonly zookeeper: Ensemble
  /** The ids of the brokers that have a znode. undefined if the exporter has no ZooKeeper session. */
  readonly ids?: readonly number[]
}

class Cluster extends TestStore {
  readonly faults = new OppositeFaults()
  readonly #timeoutMs: number

  constructor(timeoutMs = 18_000) {
    super()
    this.#timeoutMs = timeoutMs
    this.run(3, { up: all, zookeeper: led(5), ids: all })
  }

  run(seconds: number, { up = [], zookeeper, ids }: Second): this {
    for (let second = 0; second < seconds; second++) {
      this.pass(1_000).receives('liveness', answering(up)).receives('zookeeper', zookeeper)
      if (ids !== undefined) this.receives('znodes', registered(ids))
      if (up.length > 0) {
        this.receives('topology', topology({ topics: { t: [rf3(1)] } }))
        this.receives('configs', settings(this.#timeoutMs))
      }
      this.faults.observe(this.state)
    }
    return this
  }

  /** The seconds to wait before the first start of a broker. 0: start now. */
  get startsIn(): number | undefined {
    const start = statusIn(this).nextSteps.find(({ action, kind }) => action === 'start' && kind === 'broker')
    return start && (start.notBeforeSeconds ?? 0)
  }
}

describe('after a power cut', () => {
  const powerCut = (timeoutMs?: number) =>
    new Cluster(timeoutMs).run(40, { zookeeper: ensemble(dead(), dead(), dead()) })

  it('the brokers wait from the election until their znodes are gone', () => {
    const cluster = powerCut()
    expect(cluster.startsIn).toBe(25)
    expect(cluster.run(2, { zookeeper: led(6) }).startsIn).toBe(24)
    expect(cluster.run(4, { zookeeper: led(6), ids: all }).startsIn).toBe(13)
    expect(cluster.run(15, { zookeeper: led(6), ids: all }).startsIn).toBe(1)
    expect(verdictLine(statusIn(cluster))).toMatch(
      /Wait for the ZooKeeper sessions? of brokers? .* to expire, then start/,
    )
    expect(cluster.run(1, { zookeeper: led(6), ids: [] }).startsIn).toBe(0)
  })

  it('the wait ends after a fixed time if the znodes cannot be read', () => {
    expect(powerCut().run(24, { zookeeper: led(6) }).startsIn).toBe(2)
    expect(powerCut().run(26, { zookeeper: led(6) }).startsIn).toBe(0)
  })

  it('the wait follows a longer session timeout', () => {
    const cluster = powerCut(40_000)
    expect(cluster.startsIn).toBe(47)
    expect(cluster.run(30, { zookeeper: led(6), ids: all }).startsIn).toBe(11)
  })

  it('a znode that stays shows a broker that runs', () => {
    expect(stepsIn(powerCut().run(45, { zookeeper: led(6), ids: all }))).toEqual(['check_network 1&2&3 (lives)'])
  })

  it('a znode does not prove that a broker runs right after an unobserved election behind a load balancer', () => {
    const cluster = new Cluster().run(3, { up: all, zookeeper: ensemble(follows(5)), ids: all })
    cluster.run(90, { zookeeper: ensemble(dead()) }).run(1, { zookeeper: ensemble(follows(6)) })
    expect(stepsIn(cluster.receives('znodes', { ...registered(all), connection: 2 }))).toEqual([
      'start 1&2&3 (all_down)',
    ])
    expect(cluster.startsIn).toBeGreaterThan(0)
  })

  it('the wait for an election is not overdue when the voters have just started', () => {
    const cluster = new Cluster().run(200, { up: all, zookeeper: ensemble(notServing, dead(), dead()) })
    cluster.run(1, { up: all, zookeeper: ensemble(notServing, notServing, notServing) })
    expect(stepsIn(cluster).join()).toMatch(/^wait [^,]* \(no_majority\)$/)
  })

  it('a new exporter advises starting ZooKeeper first, although ZooKeeper has never responded to it', () => {
    const store = new TestStore({ seeds: all.map((id) => `kafka${id}:9092`) })
    store
      .receives('liveness', liveness({ 1: down(), 2: down(), 3: down() }))
      .receives('zookeeper', ensemble(dead(), dead(), dead()))
    expect(stepsIn(store)).toEqual(['start zk1:2181|zk2:2181|zk3:2181 (quorum)'])
    expect(statusIn(store).advice).toMatch(/^Start zk1, zk2 or zk3\. If it is running, correct/)
  })

  it.each([
    ['before it has read the znodes', undefined, false, 5],
    ['if it never can', undefined, true, 70],
    ['while the brokers are registered', all, false, 70],
    ['when none is', [], true, 5],
  ])('a new exporter says "Start Kafka" %s: %j, %s', (_, ids, starts, seconds) => {
    const store = new TestStore({ seeds: all.map((id) => `kafka${id}:9092`) })
    for (let second = 0; second < seconds; second++) {
      store
        .pass(1_000)
        .receives('liveness', liveness({ 1: down(), 2: down(), 3: down() }))
        .receives('zookeeper', led(6))
      if (ids !== undefined) store.receives('znodes', registered(ids))
    }
    expect(statusIn(store).advice.includes('Start Kafka')).toBe(starts)
  })
})

describe('a broker that dies with the leader of ZooKeeper', () => {
  it('waits during the election, and gets a new countdown after it', () => {
    const cluster = new Cluster().run(3, { up: [2, 3], zookeeper: ensemble(notServing, notServing, dead()) })
    expect(cluster.state.judgement.brokers.get(1)?.session).toEqual({ startBlockedSeconds: 23 })
    cluster.run(1, { up: [2, 3], zookeeper: ensemble(follows(6), leads(undefined, 6), dead()), ids: all })
    expect(cluster.state.judgement.brokers.get(1)?.session).toEqual({ expiresInSeconds: 18, startBlockedSeconds: 18 })
  })
})

it('advises checking the logs if repeated elections keep renewing the old sessions', () => {
  const cluster = new Cluster()
  const firstSteps = Array.from(
    { length: 15 },
    (_, i) => stepsIn(cluster.run(10, { zookeeper: led(6 + i), ids: all }))[0],
  )
  expect(firstSteps[10]).toMatch(/^start /)
  expect(firstSteps[14]).toMatch(/^check_broker .*wait_overdue/)
  expect(cluster.startsIn).toBeGreaterThan(0)
  expect([...cluster.faults.found]).toEqual([])
})

describe.each([
  {
    mode: 'zookeeper' as const,
    origin: { component: 'zookeeper', host: 'zk1' } as const,
    start: 'Starting quorum peer, myid=1 (org.apache.zookeeper.server.quorum.QuorumPeerMain)',
    poll: (store: TestStore, isLost: boolean) =>
      store.receives(
        'zookeeper',
        isLost
          ? ensemble(dead(), dead(), notServing)
          : ensemble(...[follows(), follows(), leads(2)].map((each, i) => ({ ...each, id: i + 1 }))),
      ),
    voters: ['zk1:2181', 'zk2:2181'],
  },
  {
    mode: 'kraft' as const,
    origin: { host: 'c1' },
    start: '[ControllerServer id=101] Starting controller (kafka.server.ControllerServer)',
    poll: (store: TestStore, isLost: boolean) => {
      const { quorum: described } = quorum.described([103, 101, 102].map((id) => quorum.replica(id, 500, 0)))
      const addresses = new Map(all.map((i) => [100 + i, { host: `c${i}`, port: 9093 }]))
      const leader = { kind: 'described', quorum: { ...described, addresses } } as const
      const [silent, other] = [quorum.silent(0, 'refused'), quorum.notLeader]
      return store.receives('quorum', quorum.kraftQuorum(isLost ? [silent, silent, other] : [other, other, leader]))
    },
    voters: ['c1:9093', 'c2:9093'],
  },
])('while two voters of $mode are down', ({ mode, origin, start, poll, voters: [first, second] }) => {
  function stepsAfter(seconds: number, startsAt: (second: number) => boolean): readonly string[] {
    const cluster = running(mode)
    for (let i = 0; i < 2; i++) poll(cluster.poll(2_000), false)
    const lines: string[] = []
    for (let at = 2; at <= seconds; at += 2) {
      poll(cluster.poll(2_000), true)
      if (startsAt(at)) lines.push(logLine(cluster.now.wall, `INFO ${start}`))
      cluster.receives('logs', parsedLog(lines, origin))
    }
    return stepsIn(cluster)
  }

  it('the step is to wait for a voter that has begun to start', () => {
    expect(stepsAfter(50, (at) => at === 30)).toEqual([`wait ${first} (starting)`])
  })

  it('the step is to start the other voter if the starts of the first keep failing', () => {
    expect(stepsAfter(70, (at) => at % 30 === 0)).toEqual([`start ${second} (quorum)`])
  })
})
