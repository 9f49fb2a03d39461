import { describe, expect, it } from 'vitest'
import { coordinatorEntries, electionEntries, quorumEntries } from '../../../src/answers/journal/coordinators.ts'
import { pageText } from '../../../src/answers/journal/kinds.ts'
import { LoggedState } from '../../../src/answers/journal/logged-state.ts'
import type { EnsembleServer, Ensemble } from '../../../src/model/facts/zookeeper.ts'
import { failed, type FailureReason } from '../../../src/model/helpers/result.ts'
import {
  kraftQuorum,
  dead,
  described,
  ensemble,
  follows,
  notServing,
  leads,
  membership,
  notLeader,
  replica,
  znodes,
} from '../../../testbed/scenes/coordinators.ts'
import { server } from '../../support/synced-server.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import type { Znodes } from '../../../src/model/facts/znodes.ts'

const unreachable = (reason: FailureReason, detail: string): EnsembleServer => ({
  ...server('unreachable'),
  failure: failed(reason, detail).failure,
})

/** The log lines that each poll produces. */
function serverLines(...polls: readonly EnsembleServer[]): readonly (readonly string[])[] {
  const store = new TestStore()
  const logged = new LoggedState()
  return polls.map((poll) => {
    const servers = new Map([['zk1:2181', poll]])
    const { state } = store
      .tick(1_000)
      .receives('zookeeper', { addresses: ['zk1:2181'], servers, memberships: new Map() })
    return coordinatorEntries(state, logged).map(({ level, message, fields }) => {
      return `${level}: ${message} ${Object.values(fields).join(' ')}`
    })
  })
}

describe('unreachable ZooKeeper servers and controllers', () => {
  it.each<[why: string, polls: EnsembleServer[], lines: string[][]]>([
    ['reachable servers are not logged', [server('leader'), server('follower'), server('not_serving')], [[], [], []]],
    [
      'an unreachable server is logged once per failure reason, and again on recovery',
      [
        unreachable('tls', 'unknown authority'),
        unreachable('tls', 'again'),
        unreachable('refused', 'nobody there'),
        server('follower'),
      ],
      [
        ['warn: ZooKeeper server does not answer zk1:2181 tls unknown authority'],
        [],
        ['warn: ZooKeeper server does not answer zk1:2181 refused nobody there'],
        ['info: ZooKeeper server answers zk1:2181'],
      ],
    ],
    [
      'a dead host is logged once, even if the network error alternates',
      [
        unreachable('hung', 'a'),
        unreachable('timeout', 'b'),
        unreachable('no_route', 'c'),
        unreachable('timeout', 'd'),
        unreachable('refused', 'e'),
      ],
      [
        ['warn: ZooKeeper server does not answer zk1:2181 hung a'],
        [],
        [],
        [],
        ['warn: ZooKeeper server does not answer zk1:2181 refused e'],
      ],
    ],
  ])('%s', (_, polls, lines) => {
    expect(serverLines(...polls)).toEqual(lines)
  })

  it('logs a server that refuses all four-letter words, and a controller that refuses DescribeQuorum', () => {
    const logged = new LoggedState()
    const store = new TestStore()
    const refusals = new Map([['zk1:2181', failed('auth', 'it executes nothing').failure]])
    store.receives('zookeeper', {
      addresses: ['zk1:2181'],
      servers: new Map(),
      memberships: new Map(),
      whyUnknown: refusals,
    })
    store.receives('quorum', kraftQuorum([{ kind: 'refused', detail: 'it is of another cluster' }]))
    expect(coordinatorEntries(store.state, logged).map(({ message, fields }) => [message, fields['detail']])).toEqual([
      ['ZooKeeper server does not report its state', 'it executes nothing'],
      ['controller does not describe the quorum', 'it is of another cluster'],
    ])
    expect(coordinatorEntries(store.state, logged)).toEqual([])
  })
})

const someAnswer = liveness({ 1: up() })

/** The log lines that each poll produces, with polls one second apart. */
function quorumLines(...polls: readonly Ensemble[]): readonly (readonly string[])[] {
  const store = new TestStore().receives(
    'topology',
    topology({ brokers: [1], topics: { t: [{ leader: 1, replicas: [1] }] } }),
  )
  const logged = new LoggedState()
  return polls.map((poll) => {
    const { state } = store.tick(1_000).receives('liveness', someAnswer).receives('zookeeper', poll)
    return quorumEntries(state, logged).map(({ level, message, fields }) => {
      const pairs = Object.entries(fields).map(([name, value]) => ` ${name}=${value}`)
      return `${level}: ${message}${pairs.join('')}`
    })
  })
}

const healthy = ensemble(leads(2), follows(), follows())
const marginal = ensemble(leads(1), follows(), dead())
const lost = ensemble(notServing, dead(), dead())
const led = 'info: quorum leader kind=zookeeper leader=zk1:2181 epoch=5'
const noMargin =
  'warn: no redundancy left: one more voter failure can lose the quorum kind=zookeeper serving=2 voters=3 majority=2'
const isLost = 'warn: quorum lost: no failover is possible kind=zookeeper serving=0 voters=3 majority=2'

describe('the journal of a quorum', () => {
  it.each([
    ['the leader counts its followers', leads(1), '2 of 3 voters serve'],
    [
      'only probes count them',
      { ...leads(1), syncedFollowers: undefined },
      '2 of 3 voters answer as leader or follower',
    ],
  ])('says how the voters were counted: %s', (_, leader, counted) => {
    const { state } = new TestStore()
      .receives('zookeeper', ensemble(leader, follows(), follows()))
      .tick(1_000)
      .receives('zookeeper', ensemble(leader, follows(), dead()))
    expect(quorumEntries(state, new LoggedState()).map(pageText)[0]).toContain(`(${counted}, 2 needed)`)
  })

  it.each<[why: string, polls: Ensemble[], lines: string[][]]>([
    ['the leader is logged once', [healthy, healthy, healthy], [[led], [], []]],
    [
      'the servers crash one after another, then all recover',
      [healthy, marginal, marginal, lost, lost, marginal, healthy],
      [
        [led],
        [noMargin],
        [],
        [isLost],
        [],
        ['info: quorum is back kind=zookeeper serving=2 voters=3 majority=2', noMargin],
        ['info: the quorum tolerates a voter failure again kind=zookeeper serving=3 voters=3 majority=2'],
      ],
    ],
    ['a start in the middle of an outage', [lost, lost, lost, lost, lost, lost], [[], [], [], [], [], [isLost]]],
    [
      'a short election logs only the new leader',
      [healthy, ensemble(notServing, notServing, dead()), ensemble(follows(), leads(2, 6), follows())],
      [[led], [], ['info: quorum leader kind=zookeeper leader=zk2:2181 epoch=6']],
    ],
    ['a single server has no margin to lose', [ensemble(leads(0))], [[led]]],
  ])('%s', (_, polls, lines) => {
    expect(quorumLines(...polls)).toEqual(lines)
  })

  it('does not claim that Kafka is serving if brokers failed together with the quorum', () => {
    const store = new TestStore()
      .receives('topology', topology({ topics: { t: [{ leader: 1, replicas: [1, 2] }] } }))
      .receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
      .receives('zookeeper', healthy)
    const logged = new LoggedState()
    quorumEntries(store.state, logged)
    store.receives('liveness', liveness({ 1: down(), 2: down(), 3: up() })).receives('zookeeper', lost)
    expect(quorumEntries(store.tick(1_000).state, logged).map(({ message }) => message)).toEqual([
      'quorum lost: no failover is possible',
    ])
  })

  it('logs frequent elections and absent voters', () => {
    const store = new TestStore().receives('liveness', someAnswer)
    const logged = new LoggedState()
    const epochs = (...polls: readonly number[]) =>
      polls.flatMap((epoch) => {
        const found = described([replica(101, 9, 0), replica(102, 9, 0), replica(103, -1)], epoch, [replica(103, 9, 0)])
        const { state } = store.tick(1_000).receives('quorum', kraftQuorum([found, notLeader, notLeader]))
        return quorumEntries(state, logged).map(
          ({ message, fields }) => `${message} ${Object.values(fields).join(' ')}`,
        )
      })
    expect(epochs(3)).toContain('voters are not participating in the quorum kraft 103')
    expect(epochs(4, 5, 6, 8)).toContain('the quorum leader keeps changing kraft 4 5')
    expect(epochs(9)).toEqual(['quorum leader kraft 101 9'])
    store.tick(300_000)
    expect(epochs(9)).toEqual(['the quorum leader is stable again kraft'])
  })

  it('does not claim that Kafka is serving if no broker is reachable', () => {
    const store = new TestStore()
      .receives('liveness', liveness({ 1: down() }))
      .receives('zookeeper', healthy)
      .receives('zookeeper', lost)
    expect(quorumEntries(store.state, new LoggedState())[0]?.message).toBe('quorum lost: no failover is possible')
  })

  it('logs that Kafka does not depend on a ZooKeeper ensemble left over from a migration', () => {
    const live = up({ kraft: true })
    const store = new TestStore().receives('topology', topology()).receives('liveness', liveness({ 1: live }))
    const [entry] = quorumEntries(
      store.receives('zookeeper', healthy).receives('zookeeper', lost).state,
      new LoggedState(),
    )
    expect(entry?.message).toBe('quorum lost: Kafka does not depend on it')
  })

  it('logs a persistent disagreement about the voters, and its end', () => {
    const differs: Ensemble = { ...healthy, memberships: new Map([['zk1:2181', membership(5)]]) }
    const agrees: Ensemble = { ...healthy, memberships: new Map([['zk1:2181', membership(3, 0, 1n)]]) }
    const lines = quorumLines(differs, differs, differs, agrees).map((each) =>
      each.filter((line) => line.includes('agree')),
    )
    expect(lines).toEqual([
      [],
      ['warn: servers disagree on the leader or voters of the quorum facts=2'],
      [],
      ['info: servers agree on the leader and voters of the quorum again facts=0'],
    ])
  })
})

const registered = (...ids: readonly number[]): Znodes['brokers'] =>
  new Map(ids.map((id) => [id, { session: `0x${id}`, czxid: BigInt(id) }]))
const replicas = [1, 2, 3]

/** The brokers report broker 1 as the controller. Each poll advances the time by one second. */
function electionLines() {
  const store = new TestStore()
  const logged = new LoggedState()
  return (seconds: number, alive: readonly number[], controller: number | undefined, leader = 3): string[] => {
    const lines: string[] = []
    for (let second = 0; second < seconds; second++) {
      store
        .receives('liveness', liveness({ 1: up(), 2: up(), 3: alive.includes(3) ? up() : down() }))
        .receives('topology', topology({ topics: { t: [{ leader, replicas }] } }))
        .receives('znodes', znodes({ brokers: registered(...alive), controller: { id: controller } }))
        .tick(1_000)
      lines.push(...electionEntries(store.state, logged).map(({ level, message }) => `${level}: ${message}`))
    }
    return lines
  }
}

describe('stalled leader elections', () => {
  it('logs a disputed controller and overdue elections once each, and the end of both', () => {
    const after = electionLines()
    expect(after(5, replicas, 1)).toEqual([])
    expect(after(5, replicas, 2)).toEqual(['warn: ZooKeeper and the brokers disagree on the controller'])
    expect(after(30, [1, 2], 2)).toEqual(['warn: leader elections are overdue: no failover is happening'])
    expect(after(5, [1, 2], 1, 2)).toEqual([
      'info: leader elections have resumed',
      'info: ZooKeeper and the brokers agree on the controller again',
    ])
  })

  it('logs nothing for a normal controller failover', () => {
    const after = electionLines()
    after(5, replicas, 1)
    expect([...after(2, [1, 2], 2), ...after(20, [1, 2], 1, 2)]).toEqual([])
  })
})
