import { describe, expect, it } from 'vitest'
import type { LogEvent } from '../../../src/model/facts/log-event.ts'
import { heldServers, type ServerName } from '../../../src/model/records/turns.ts'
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
} from '../../../testbed/scenes/coordinators.ts'
import { down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { logsOf } from '../../../testbed/scenes/logs.ts'
import { killed, Restarts, running, stopped } from '../../support/restarts.ts'

const held = (cluster: Restarts): readonly number[] => [...heldServers(cluster.state.turns).brokers]

function logs(cluster: Restarts, ...events: Partial<LogEvent>[]): Restarts {
  const line: LogEvent = {
    at: cluster.now.wall,
    component: 'kafka',
    level: 'error',
    event: 'kafka_fatal',
    class: 'fatal',
    severity: 'critical',
    fields: { self: 1 },
    file: 'server.log',
    line: 1,
    text: '',
  }
  return cluster.receives('logs', logsOf({ newest: events.map((event) => ({ ...line, ...event })) }))
}

describe.each(['zookeeper', 'kraft'] as const)('a broker with a turn, in %s mode', (mode) => {
  it('is in maintenance from its clean stop, through a start of three minutes, until it has caught up', () => {
    const cluster = running(mode).turn([1])
    expect([cluster.phases, cluster.maintenance]).toEqual([['running'], []])
    cluster.poll(500, stopped)
    expect([cluster.phases, cluster.maintenance]).toEqual([['down'], [1]])
    for (let i = 0; i < 60; i++) cluster.poll(3_000, { ...stopped, silent: { 1: 'hung' } })
    expect([cluster.maintenance, held(cluster)]).toEqual([[1], [1]])
    cluster.poll(1_000, { outOfSync: [1] })
    expect([cluster.phases, cluster.maintenance, held(cluster)]).toEqual([['catching_up'], [1], []])
    expect(cluster.poll().tick().state.turns).toEqual([])
  })

  it('is in maintenance while it closes its logs and is still registered', () => {
    expect(
      running(mode)
        .turn([1])
        .poll(500, { ...killed, outOfSync: [1] }).maintenance,
    ).toEqual([1])
  })

  it('is in maintenance if its address disappeared with its pod', () => {
    expect(
      running(mode)
        .turn([1])
        .poll(2_000, { ...stopped, silent: { 1: 'timeout' } }).maintenance,
    ).toEqual([1])
  })

  it('is not in maintenance after a crash, even once its session has expired', () => {
    const cluster = running(mode).turn([1])
    for (let i = 0; i < (mode === 'kraft' ? 7 : 12); i++) expect(cluster.poll(1_000, killed).maintenance).toEqual([])
    expect(cluster.poll(500, stopped).state.turns[0]?.servers).toMatchObject([{ phase: 'down', exit: 'unclean' }])
    expect(held(cluster.poll(1_000))).toEqual([])
  })

  it.each<[string, (cluster: Restarts) => Restarts]>([
    ['the turn was forced', (cluster) => cluster.turn([1], { isForced: true }).poll(500, stopped)],
    ['the turn was taken after the stop', (cluster) => cluster.poll(500, stopped).turn([1]).poll(500, stopped)],
    ['the turn has expired', (cluster) => cluster.turn([1]).poll(500, stopped).poll(300_000, stopped)],
    ['the exporter was paused and did not see how it stopped', (cluster) => cluster.turn([1]).poll(60_000, stopped)],
    [
      'it exits again while it starts',
      (cluster) =>
        cluster
          .turn([1])
          .poll(500, stopped)
          .poll(5_000, { ...stopped, silent: { 1: 'hung' } })
          .poll(5_000, stopped),
    ],
    [
      'it crashes while it catches up',
      (cluster) =>
        cluster
          .turn([1])
          .poll(500, stopped)
          .poll(5_000, { outOfSync: [1] })
          .poll(500, { ...killed, outOfSync: [1] })
          .poll(20_000, stopped),
    ],
    [
      'its log says that it cannot start',
      (cluster) => logs(cluster.turn([1]).poll(500, stopped), { text: 'Address already in use' }),
    ],
  ])('is not in maintenance if %s', (_, happens) => {
    expect(happens(running(mode)).maintenance).toEqual([])
  })
})

describe('a turn', () => {
  it('holds until each of its servers has been down and back', () => {
    const cluster = running().turn([1, 2]).poll(500, stopped).poll(5_000).poll(5_000)
    expect([cluster.phases, held(cluster)]).toEqual([
      ['back', 'running'],
      [1, 2],
    ])
    cluster.poll(500, { silent: { 2: 'refused' }, unlisted: [2] })
    expect([cluster.maintenance, held(cluster)]).toEqual([[2], [1, 2]])
    expect(held(cluster.poll(5_000))).toEqual([])
  })

  it.each(['timeout', 'refused'] as const)(
    'stays held if only the exporter lost contact with the broker (%s)',
    (reason) => {
      const missed = { silent: { 1: reason } }
      expect(running().turn([1]).poll(1_000, missed).poll(1_000, missed).poll(1_000).phases).toEqual(['running'])
    },
  )

  it('stays held if the broker registers again without failing a probe, as after a session expiry', () => {
    const cluster = running().turn([1])
    cluster.poll(500, { unlisted: [1], epoch: 1 })
    cluster.poll(1_000, { outOfSync: [1], epoch: 1 })
    cluster.poll(2_000, { epoch: 2 })
    expect([cluster.phases, held(cluster)]).toEqual([['running'], [1]])
  })

  it("stays held until metadata is read after the broker's return", () => {
    const cluster = running().turn([1]).poll(500, stopped)
    cluster.pass(1_000).receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    expect(held(cluster)).toEqual([1])
  })

  it('ends when its broker has been decommissioned', () => {
    const gone = { ...stopped, replicas: [[2, 3]] }
    expect(held(running().turn([1]).poll(500, gone).poll(11_000, gone))).toEqual([])
  })

  it("treats a completed shutdown in the broker's log as a clean stop", () => {
    const cluster = logs(
      running().turn([1]),
      { event: 'kafka_signal', class: 'lifecycle' },
      { event: 'kafka_stopped', class: 'lifecycle' },
    )
    expect(cluster.poll(30_000, stopped).maintenance).toEqual([1])
  })

  it('treats the stop of the only broker as maintenance', () => {
    const cluster = new Restarts().receives(
      'topology',
      topology({ brokers: [1], topics: { t: [{ leader: 1, replicas: [1] }] } }),
    )
    cluster.receives('liveness', liveness({ 1: up({ brokerIds: [1] }) })).turn([1])
    expect(cluster.pass(1_000).receives('liveness', liveness({ 1: down() })).maintenance).toEqual([1])
  })

  it('treats a combined node as one process', () => {
    const names = [1, { kind: 'controller', id: '1' }] as const
    expect(running('kraft').turn(names).poll(500, stopped).maintenance).toEqual([1, '1'])
    expect(running('kraft').turn(names).poll(500, killed).poll(9_000, stopped).maintenance).toEqual([])
  })
})

describe('a ZooKeeper server with a turn', () => {
  const zk1: ServerName = { kind: 'zookeeper', id: 'zk1:2181' }
  const shows = (cluster: Restarts, first: ReturnType<typeof follows>, synced: number, ms = 1_000): Restarts =>
    cluster.poll(ms).receives('zookeeper', ensemble(first, leads(synced), follows()))
  const withTurn = (): Restarts => shows(running(), follows(), 2).turn([zk1])
  const crash = { component: 'zookeeper', event: 'zk_fatal', text: 'Severe unrecoverable error, exiting' } as const

  it('is in maintenance from its exit until it serves again', () => {
    const cluster = shows(withTurn(), dead(), 1)
    expect(cluster.maintenance).toEqual([zk1.id])
    expect(shows(cluster, notServing, 1).maintenance).toEqual([zk1.id])
    expect(shows(cluster, follows(), 2).phases).toEqual(['back'])
  })

  it('is not in maintenance if it hangs, or if its log shows a crash', () => {
    expect(shows(shows(withTurn(), dead('hung'), 1), dead('hung'), 1, 6_000).maintenance).toEqual([])
    expect(logs(shows(withTurn(), dead(), 1), crash).maintenance).toEqual([])
  })

  it.each([
    ["another host's crash", { ...crash, host: 'zk2' }],
    ["a follower's error at the leader's stop", { ...crash, text: 'Severe unrecoverable error, from thread : Sync' }],
  ])('stays in maintenance after %s', (_, event) => {
    expect(logs(shows(withTurn(), dead(), 1), event).maintenance).toEqual([zk1.id])
  })

  it.each(['zk1', '10.0.0.1'])(
    'is not in maintenance if the sidecar on %s, which may be its own, has a crash',
    (host) => {
      expect(logs(shows(withTurn(), dead(), 1), { ...crash, host }).maintenance).toEqual([])
    },
  )

  it('keeps its turn through an election, and through one lost probe', () => {
    expect(shows(shows(withTurn(), notServing, 1), follows(), 2).phases).toEqual(['running'])
    expect(shows(shows(withTurn(), dead('timeout'), 2), follows(), 2).phases).toEqual(['running'])
  })
})

describe('a separate controller with a turn', () => {
  const quorum = (fetchedMs: number) =>
    described([replica(3_000, 50, 0), replica(3_001, 50, 100), replica(3_002, 50, fetchedMs)])
  const reports = (cluster: Restarts, fetchedMs: number, ms = 1_000): Restarts =>
    cluster.poll(ms).receives('quorum', kraftQuorum([], quorum(fetchedMs)))

  it('is in maintenance from its exit, if it is probed', () => {
    const cluster = running('kraft').receives('quorum', kraftQuorum([quorum(100), notLeader, notLeader]))
    cluster.turn([{ kind: 'controller', id: 'c3:9093' }]).poll()
    cluster.receives('quorum', kraftQuorum([quorum(900), notLeader, silent(cluster.now.mono, 'refused')]))
    expect(cluster.maintenance).toEqual(['c3:9093'])
    expect(cluster.poll().receives('quorum', kraftQuorum([quorum(100), notLeader, notLeader])).phases).toEqual(['back'])
  })

  it('has to be absent for longer than an election takes, if only the quorum reports it', () => {
    const cluster = reports(running('kraft'), 100).turn([{ kind: 'controller', id: '3002' }])
    expect(reports(reports(cluster, 4_000), 100).phases).toEqual(['running'])
    expect(reports(reports(reports(cluster, 4_000), 7_000, 3_000), 10_000, 3_000).maintenance).toEqual(['3002'])
    // A controller fetches before it can vote, so it stays in maintenance after its first fetches.
    expect(reports(reports(cluster, 100), 100, 2_000).maintenance).toEqual(['3002'])
    expect(cluster.poll(500).receives('quorum', kraftQuorum([], quorum(100))).maintenance).toEqual(['3002'])
    expect(reports(cluster, 100).maintenance).toEqual([])
    expect(cluster.poll().phases).toEqual([])
  })

  it('keeps a second turn that was taken just after the controller began to fetch again', () => {
    const stop = [{ kind: 'controller', id: '3002' }] as const
    const cluster = reports(running('kraft'), 100).turn(stop)
    reports(reports(reports(cluster, 4_000), 7_000, 3_000), 10_000, 3_000)
    reports(cluster, 100).turn(stop)
    expect(reports(reports(cluster, 100, 2_000), 100, 2_000).phases).toEqual(['running'])
  })
})
