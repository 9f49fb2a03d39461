import { describe, expect, it } from 'vitest'
import type { QuorumDescription } from '../../../../src/model/facts/kraft.ts'
import type { Ensemble } from '../../../../src/model/facts/zookeeper.ts'
import { cutOffBrokers } from '../../../../src/engine/questions/what-if/cut-off-brokers.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  replica,
} from '../../../../testbed/scenes/coordinators.ts'
import { configs, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const none = { brokers: new Set<number>(), controllers: new Set<string>(), zookeepers: new Set<string>() }

const resolved = new Map([
  ['zk1', ['10.0.0.1']],
  ['zk2', ['10.0.0.2']],
  ['alias', ['10.0.0.1']],
  ['round-robin', ['10.0.0.1', '10.0.0.2']],
  ['partly-known', ['10.0.0.1', '10.0.0.9']],
])

/** A cluster whose broker 1 has these configs and runs on `host`. */
function cluster(settings: Readonly<Record<string, string>>, kraft = false, host = 'kafka1'): TestStore {
  const live = up({ kraft })
  return new TestStore()
    .receives('topology', topology({ brokers: [{ id: 1, host, port: 9092 }, 2, 3] }))
    .receives('liveness', liveness({ [`${host}:9092`]: live, 2: live, 3: live }))
    .receives('configs', configs({}, { resolvedHosts: resolved }, { 1: settings }))
}

describe('zookeeper.connect', () => {
  const three = ensemble(leads(2), follows(), follows())
  const stateOf = (connect: string, servers: Ensemble = three, host?: string) =>
    cluster({ 'zookeeper.connect': connect }, false, host).receives('zookeeper', servers).state

  it.each([
    'zk1:2181',
    'zk1',
    ' ZK1:2181/kafka/prod',
    'zk1.example.com.:2181',
    '10.0.0.1:2181',
    'alias:2181',
    'zk1:2181,alias:2181',
  ])('"%s" names only the first server', (connect) => {
    const { history, judgement } = stateOf(connect)
    expect(history.quorums.brokerServers).toMatchObject([{ broker: 1, servers: ['zk1:2181'], isRisk: true }])
    expect(judgement.risks).toContainEqual(
      expect.objectContaining({ kind: 'broker zookeeper_connect_incomplete', name: '1' }),
    )
  })

  it.each([
    'zk1:2181,zk2:2181,zk3:2181/kafka',
    'zookeeper:2181',
    'round-robin:2181',
    'partly-known:2181',
    'zk1:2181,balancer:2181',
    'zk1:12181',
    'localhost:2181',
    '',
    'zk1:2181,???',
    'zk1:2181,'.repeat(10_000),
  ])('raises no alarm (case %#)', (connect) => {
    expect(stateOf(connect).history.quorums.brokerServers).toEqual([])
  })

  it("localhost is the server on the broker's machine", () => {
    expect(stateOf('localhost:2181', three, 'zk2').history.quorums.brokerServers).toMatchObject([
      { servers: ['zk2:2181'] },
    ])
  })

  it('a single configured address may be a load balancer', () => {
    expect(stateOf('zk1:2181', ensemble(follows())).history.quorums.brokerServers).toEqual([])
  })

  it.each<[string, string, Ensemble, readonly number[]]>([
    ['its only server stops', 'zk1', three, [1]],
    ['another server stops', 'zk2', three, []],
    ['one of its two servers stops', 'zk1,zk2', three, []],
    ['one stops and the other is down', 'zk1,zk2', ensemble(leads(3), dead(), follows(), follows(), follows()), [1]],
    ['its only server is down already', 'zk1', ensemble(dead(), leads(1), follows()), []],
  ])('cut off when %s', (_, connect, servers, expected) => {
    const stop = { ...none, zookeepers: new Set(['zk1:2181']) }
    expect(cutOffBrokers(stateOf(connect, servers), stop).map(({ broker }) => broker)).toEqual(expected)
  })

  it('a broker that stops as well is not cut off', () => {
    const stop = { ...none, brokers: new Set([1]), zookeepers: new Set(['zk1:2181']) }
    expect(cutOffBrokers(stateOf('zk1'), stop)).toEqual([])
  })
})

describe('KRaft, led by controller 101', () => {
  const ids = [101, 102, 103]
  const addresses = new Map(ids.map((id) => [id, { host: `c${id}`, port: 9093 }]))
  const voters = 'controller.quorum.voters'
  const bootstrap = 'controller.quorum.bootstrap.servers'
  const dynamic = { isDynamic: true }

  it.each<[string, string, Partial<QuorumDescription>, isRisk: boolean, cutOffBy: readonly number[]]>([
    [voters, '101@c101:9093,102@c102:9093,103@c103:9093', {}, false, []],
    [voters, '101@c101:9093, 102@c102:9093', {}, true, [101]],
    [voters, '101@c101:9093,102@c102:9093', dynamic, false, []],
    [bootstrap, 'c101:9093', dynamic, true, [101]],
    [bootstrap, 'c101:9093,c102:9093', dynamic, false, []],
    [bootstrap, 'controllers:9093', dynamic, false, []],
  ])('%s=%s %o', (key, value, more, isRisk, cutOffBy) => {
    const { quorum } = described(ids.map((id) => replica(id, 500, 0)))
    const answer = { kind: 'described', quorum: { ...quorum, addresses, ...more } } as const
    const { state } = cluster({ 'process.roles': 'broker', [key]: value }, true).receives(
      'quorum',
      kraftQuorum([], answer),
    )
    expect(state.judgement.risks?.some(({ risk }) => risk === 'controllers_incomplete')).toBe(isRisk)
    expect(ids.filter((id) => cutOffBrokers(state, { ...none, controllers: new Set([`${id}`]) }).length > 0)).toEqual(
      cutOffBy,
    )
  })
})
