import { describe, expect, it } from 'vitest'
import type { KraftQuorum, QuorumAnswer } from '../../../../src/model/facts/kraft.ts'
import { isZookeeperQuorumLost } from '../../../../src/engine/store.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  notServing,
  kraftQuorum,
  leads,
  notLeader,
  replica,
  silent,
} from '../../../../testbed/scenes/coordinators.ts'
import { down, liveness, textOf, topology, up } from '../../../../testbed/scenes/facts.ts'
import { startedAt, TestStore } from '../../../../testbed/scenes/state.ts'
import { allBrokersUp, onePartition, threeBrokers, type MetadataMode } from '../../../support/three-brokers.ts'

const onZookeeper = (): TestStore => threeBrokers('zookeeper')
const onKraft = (): TestStore => threeBrokers('kraft')
const probedAgain = (store: TestStore, mode: MetadataMode, afterMs: number): TestStore =>
  store.tick(afterMs).receives('liveness', allBrokersUp(mode))

const healthyEnsemble = ensemble(leads(2), follows(), follows())
const lostEnsemble = ensemble(notServing, dead(), dead())
const voters = [replica(2, 9, 0), replica(1, 9, 10), replica(3, 9, 20)]
const direct = kraftQuorum([notLeader, described(voters), notLeader])
const through = kraftQuorum([], described(voters))

const refusal: QuorumAnswer = { kind: 'refused', detail: 'TLS is spoken here' }
const closed = [refusal, refusal, refusal]
const allDown = (store: TestStore): TestStore =>
  store.receives('liveness', liveness({ 1: down(), 2: down(), 3: down() }))

const controller = ({ state }: TestStore) => {
  const { judgement } = state
  return [judgement.controller?.id, judgement.controller?.up]
}

it('two of three combined nodes are killed and come back: the quorum is lost and regained at once', () => {
  const lastAddresses = new Map([1, 2, 3].map((id) => [id, textOf(id)]))
  const live = up({ kraft: true })
  const all = { ...liveness({ 1: live, 2: live, 3: live }), lastAddresses }
  const alone = { ...liveness({ 1: live, 2: down(), 3: down() }), lastAddresses }
  const store = new TestStore().receives('topology', onePartition).receives('liveness', all).receives('quorum', through)
  const available = () => store.state.judgement.quorums.get('kraft')?.available
  expect(available()).toBe(true)
  store.tick(3_000).receives('liveness', alone)
  expect(available()).toBe(false)
  store.tick(1_000).receives('quorum', kraftQuorum([], silent(startedAt.mono + 3_000)))
  expect(available()).toBe(false)
  // Their controllers serve before their brokers listen.
  store.tick(9_000).receives('quorum', kraftQuorum([], described(voters, 30)))
  expect(available()).toBe(true)
  // Another election meanwhile is no loss.
  store.tick(1_000).receives('quorum', kraftQuorum([], silent(startedAt.mono + 14_000)))
  expect(available()).toBeUndefined()
  store.receives('quorum', kraftQuorum([], described(voters, 31))).receives('liveness', all)
  expect(available()).toBe(true)
})

describe('the controller', () => {
  it.each<[why: string, TestStore, [number | undefined, boolean | undefined]]>([
    ['ZooKeeper mode, not watched: the controller that the brokers report', onZookeeper(), [1, true]],
    ['ZooKeeper serves', onZookeeper().receives('zookeeper', healthyEnsemble), [1, true]],
    [
      'ZooKeeper is lost: the controller is still reported, but down',
      onZookeeper().receives('zookeeper', healthyEnsemble).receives('zookeeper', lostEnsemble),
      [1, false],
    ],
    [
      'ZooKeeper is electing: the controller stays up for now',
      onZookeeper().receives('zookeeper', ensemble(notServing, notServing, dead())),
      [1, true],
    ],
    [
      "ZooKeeper's servers are back without a leader, so nothing fails over yet",
      onZookeeper()
        .receives('zookeeper', healthyEnsemble)
        .receives('zookeeper', lostEnsemble)
        .receives('zookeeper', ensemble(notServing, notServing, dead())),
      [1, false],
    ],
    [
      'ZooKeeper was lost and is led again',
      onZookeeper()
        .receives('zookeeper', healthyEnsemble)
        .receives('zookeeper', lostEnsemble)
        .receives('zookeeper', healthyEnsemble),
      [1, true],
    ],
    [
      'KRaft: a lost ZooKeeper quorum does not matter',
      onKraft().receives('quorum', direct).receives('zookeeper', healthyEnsemble).receives('zookeeper', lostEnsemble),
      [2, true],
    ],
    ['KRaft, the quorum was not polled', onKraft(), [undefined, undefined]],
    ['KRaft: the leader of the quorum', onKraft().receives('quorum', direct), [2, true]],
    ['KRaft, through a broker', onKraft().receives('quorum', through), [2, true]],
    [
      'KRaft, lost',
      onKraft()
        .receives('quorum', direct)
        .receives('quorum', kraftQuorum([silent(0, 'refused'), silent(0, 'refused'), notLeader])),
      [-1, false],
    ],
    [
      'KRaft, electing: there is no leader',
      onKraft()
        .receives('quorum', direct)
        .receives('quorum', kraftQuorum([silent(0), notLeader, notLeader])),
      [-1, false],
    ],
    [
      'KRaft, the ACL is missing',
      onKraft().receives('quorum', kraftQuorum([], { kind: 'refused', detail: '' })),
      [undefined, undefined],
    ],
    ['KRaft, there is no server to query', onKraft().receives('quorum', kraftQuorum([])), [undefined, undefined]],
    [
      'KRaft, one request through a broker failed',
      probedAgain(
        onKraft()
          .receives('quorum', through)
          .receives('quorum', kraftQuorum([], silent(startedAt.mono))),
        'kraft',
        4_999,
      ),
      [undefined, true],
    ],
    [
      'KRaft, the controllers refuse the exporter, and the broker is slow',
      probedAgain(
        onKraft()
          .receives('quorum', kraftQuorum(closed, described(voters)))
          .receives('quorum', kraftQuorum(closed, silent(startedAt.mono))),
        'kraft',
        4_999,
      ),
      [undefined, true],
    ],
    [
      'KRaft, the controllers refuse the exporter, and the broker is silent for 5 s',
      probedAgain(
        onKraft()
          .receives('quorum', kraftQuorum(closed, described(voters)))
          .receives('quorum', kraftQuorum(closed, silent(startedAt.mono))),
        'kraft',
        5_000,
      ),
      [undefined, false],
    ],
    [
      'KRaft, controllers that responded before now refuse the exporter',
      onKraft()
        .receives('quorum', direct)
        .receives('quorum', kraftQuorum(closed, silent(startedAt.mono))),
      [undefined, false],
    ],
    [
      'KRaft, described through a broker, and all brokers die at once',
      allDown(onKraft().receives('quorum', through)),
      [2, false],
    ],
    [
      'KRaft, all brokers die, and no server is left to query',
      allDown(onKraft().receives('quorum', through).receives('quorum', undefined)).tick(60_000),
      [2, false],
    ],
    [
      'KRaft, all brokers die for a minute',
      allDown(allDown(onKraft().receives('quorum', through)).tick(60_000)),
      [undefined, false],
    ],
    ['KRaft, all brokers die, the controllers live', allDown(onKraft().receives('quorum', direct)), [2, true]],
    [
      'KRaft, brokers respond, but the last poll of the quorum is stale',
      probedAgain(onKraft().receives('quorum', through), 'kraft', 20_000),
      [undefined, undefined],
    ],
    [
      'KRaft, a broker is silent for 5 s',
      probedAgain(
        onKraft()
          .receives('quorum', through)
          .receives('quorum', kraftQuorum([], silent(startedAt.mono))),
        'kraft',
        5_000,
      ),
      [undefined, false],
    ],
  ])('%s', (_, store, expected) => {
    expect(controller(store)).toEqual(expected)
  })

  it('of a KRaft cluster is also reported in a total outage', () => {
    const gone = kraftQuorum([silent(0, 'refused'), silent(0, 'refused'), silent(0, 'refused')])
    const store = onKraft().receives('quorum', direct).receives('quorum', gone)
    store.receives('liveness', liveness({ 1: down(), 2: down(), 3: down() })).tick(20_000)
    expect(controller(store)).toEqual([-1, false])
  })

  it('changes of the KRaft leader are counted', () => {
    const store = onKraft().receives('quorum', direct)
    const [two, one, three] = voters as [(typeof voters)[0], (typeof voters)[0], (typeof voters)[0]]
    store.receives('quorum', kraftQuorum([described([one, two, three], 8), notLeader, notLeader]))
    expect(store.state.history.controllerChanges.count).toBe(1)
    expect(store.state.history.quorums.kraft?.elections.total).toBe(1)
  })
})

describe('margins', () => {
  const margin = ({ state }: TestStore) => state.judgement.margins?.leader.all
  it.each<[why: string, TestStore, number]>([
    ['with ZooKeeper', onZookeeper().receives('zookeeper', healthyEnsemble), 2],
    [
      'without: nothing fails over',
      onZookeeper().receives('zookeeper', healthyEnsemble).receives('zookeeper', lostEnsemble),
      0,
    ],
    [
      'with it again',
      onZookeeper()
        .receives('zookeeper', healthyEnsemble)
        .receives('zookeeper', lostEnsemble)
        .receives('zookeeper', healthyEnsemble),
      2,
    ],
    ['KRaft, not polled: failover is assumed to work', onKraft(), 2],
    ['KRaft, where a second failure of a combined node loses the quorum', onKraft().receives('quorum', direct), 1],
    [
      'KRaft, the controllers refuse the exporter, and the broker is briefly slow',
      onKraft()
        .receives('quorum', kraftQuorum(closed, described(voters)))
        .receives('quorum', kraftQuorum(closed, silent(startedAt.mono))),
      2,
    ],
    ['KRaft, lost', onKraft().receives('quorum', kraftQuorum([silent(0, 'refused'), silent(0), notLeader])), 0],
  ])('%s', (_, store, expected) => {
    expect(margin(store)).toBe(expected)
  })

  it('of a quorum that is lost by time alone: with the next probe', () => {
    const store = onZookeeper().receives('zookeeper', ensemble(notServing, notServing, dead()))
    expect(margin(probedAgain(store, 'zookeeper', 4_900))).toBe(2)
    expect(margin(probedAgain(store, 'zookeeper', 100))).toBe(0)
  })
})

describe('isZookeeperQuorumLost', () => {
  it.each<[why: string, TestStore, boolean]>([
    ['it serves', onZookeeper().receives('zookeeper', healthyEnsemble), false],
    ['it is lost', onZookeeper().receives('zookeeper', healthyEnsemble).receives('zookeeper', lostEnsemble), true],
    ['it is electing', onZookeeper().receives('zookeeper', ensemble(notServing, notServing, dead())), false],
    ['it is not watched', onZookeeper(), false],
    [
      'the brokers do not depend on it',
      onKraft().receives('zookeeper', healthyEnsemble).receives('zookeeper', lostEnsemble),
      false,
    ],
    [
      'it was lost, but the last poll is stale',
      onZookeeper().receives('zookeeper', healthyEnsemble).receives('zookeeper', lostEnsemble).tick(15_001),
      false,
    ],
  ])('%s', (_, store, expected) => {
    expect(isZookeeperQuorumLost(store.state)).toBe(expected)
  })
})

describe('what is watched', () => {
  const kinds = ({ state }: TestStore) => [...state.judgement.quorums.keys()]
  const useless: KraftQuorum = kraftQuorum([], { kind: 'refused', detail: 'a broker of a ZooKeeper cluster' })
  it.each<[why: string, TestStore, string[]]>([
    ['nothing, at first', onZookeeper(), []],
    ['ZooKeeper', onZookeeper().receives('zookeeper', healthyEnsemble), ['zookeeper']],
    ['brokers in ZooKeeper mode describe no quorum', onZookeeper().receives('quorum', useless), []],
    ['KRaft', onKraft().receives('quorum', through), ['kraft']],
    ['a KRaft quorum exists even if the ACL is missing', onKraft().receives('quorum', useless), ['kraft']],
    [
      'a cluster in migration has both',
      onZookeeper().receives('zookeeper', healthyEnsemble).receives('quorum', direct),
      ['zookeeper', 'kraft'],
    ],
  ])('%s', (_, store, expected) => {
    expect(kinds(store)).toEqual(expected)
  })

  it('another cluster has another quorum', () => {
    const store = onKraft().receives('quorum', direct)
    store.receives('topology', topology({ clusterId: 'another' }))
    expect(store.state.history.quorums.kraft).toMatchObject({ voters: undefined, newest: undefined })
  })
})

describe('pace', () => {
  it.each<[why: string, TestStore, 'calm' | 'alert']>([
    [
      'the same again',
      onZookeeper().receives('zookeeper', healthyEnsemble).tick(60_000).receives('zookeeper', healthyEnsemble),
      'calm',
    ],
    [
      'one more server is down',
      onZookeeper()
        .receives('zookeeper', healthyEnsemble)
        .tick(60_000)
        .receives('zookeeper', ensemble(leads(2), follows(), dead('hung'))),
      'alert',
    ],
    [
      'a dead host, for another reason',
      onZookeeper()
        .receives('zookeeper', ensemble(leads(1), follows(), dead()))
        .tick(60_000)
        .receives('zookeeper', ensemble(leads(1), follows(), dead('hung'))),
      'calm',
    ],
    [
      'only the zxid advances',
      onZookeeper()
        .receives('zookeeper', healthyEnsemble)
        .tick(60_000)
        .receives('zookeeper', ensemble(leads(2, 5, 900), follows(5, 899), follows(5, 900))),
      'calm',
    ],
    [
      'another epoch',
      onZookeeper()
        .receives('zookeeper', healthyEnsemble)
        .tick(60_000)
        .receives('zookeeper', ensemble(leads(2, 6), follows(), follows())),
      'alert',
    ],
    [
      'another leader in KRaft',
      onKraft()
        .receives('quorum', through)
        .tick(60_000)
        .receives('quorum', kraftQuorum([], described(voters, 9))),
      'alert',
    ],
  ])('%s: %s', (_, store, expected) => {
    expect(store.store.mode).toBe(expected)
  })
})
