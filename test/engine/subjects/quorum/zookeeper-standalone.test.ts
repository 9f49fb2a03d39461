import { describe, expect, it } from 'vitest'
import type { EnsembleServer } from '../../../../src/model/facts/zookeeper.ts'
import {
  dead,
  ensemble,
  follows,
  leads,
  notServing,
  server,
  znodes,
  zxid,
} from '../../../../testbed/scenes/coordinators.ts'
import { outcome } from '../../../../testbed/scenes/stops.ts'
import { statusIn, stepsIn } from '../../../support/outages.ts'
import { running, type Restarts } from '../../../support/restarts.ts'

const alone = (packets: number): EnsembleServer =>
  server('standalone', { zxid: BigInt(packets), metrics: new Map([['packets_received', packets]]) })

type Poll = (second: number) => readonly EnsembleServer[]

function play(cluster: Restarts, seconds: number, poll: Poll): Restarts {
  for (let second = 0; second < seconds; second++) cluster.poll(1_000).receives('zookeeper', ensemble(...poll(second)))
  return cluster
}

const healthy = (): Restarts => play(running(), 3, () => [follows(), follows(), leads()])
const quorumOf = ({ state }: Restarts) => state.judgement.quorums.get('zookeeper')

describe('a standalone server beside others', () => {
  it('is a warning while the others have a quorum, and no broker may stop', () => {
    const cluster = play(healthy(), 3, (s) => [alone(s), follows(), leads()])
    expect(statusIn(cluster)).toMatchObject({
      level: 'warning',
      summary: 'ZooKeeper server zk1:2181 has started standalone, outside the ensemble.',
    })
    expect(stepsIn(cluster)).toEqual(['repair zk1:2181 (standalone)'])
    expect(outcome(cluster, 'broker=2')).not.toMatch(/^yes/)
  })

  it.each<[string, () => Restarts, Poll]>([
    ['two of three', healthy, (s) => [alone(s), alone(s), notServing]],
    ['all, with equal counts', healthy, (s) => [alone(s), alone(s), alone(s)]],
    ['all, for a new exporter', running, (s) => [alone(900 + s), alone(40 + s), alone(10 + s)]],
  ])('means that the quorum is lost: %s', (_, before, poll) => {
    const cluster = play(before(), 4, poll)
    expect(quorumOf(cluster)).toMatchObject({ configuredVoters: 3, available: false })
    expect(statusIn(cluster).level).toBe('critical')
    expect(statusIn(cluster).advice).toMatch(/^Check the server list/)
  })

  it('leaves the quorum unknown in the first poll', () => {
    expect(quorumOf(play(running(), 1, () => [alone(900), alone(40)]))?.available).toBeUndefined()
  })

  it("does not count as the source of Kafka's znodes", () => {
    const cluster = play(healthy(), 2, (s) => [alone(s), follows(), leads()])
    const from = (address: string) => cluster.receives('znodes', znodes({ server: address })).state.view.znodes
    expect(from('zk1:2181')).toBeUndefined()
    expect(from('zk2:2181')).toBeDefined()
  })

  it.each([
    ['zk1:2181', []],
    ['zk3:2181', [1]],
  ])('is no source of sessions: the dump of %s shows those of brokers %j', (address, alive) => {
    const isStray = address === 'zk1:2181'
    const stray = server('standalone', { zxid: zxid(5, 100) })
    const cluster = play(healthy(), 2, () => [stray, follows(), leads()])
    play(cluster, 2, () => (isStray ? [stray, notServing, notServing] : [stray, follows(), leads()]))
    const sessions = new Map([['0x1', { broker: 1, expiresAt: cluster.now.wall + 18_000 }]])
    const dump = { at: cluster.now, server: address, epoch: 5, sessions, errorMs: 0 }
    cluster.receives('sessions', { dump, servers: new Map() })
    expect([...cluster.state.judgement.sessions.keys()]).toEqual(alive)
  })

  it('keeps the caution about diverged data while the server is stopped', () => {
    const stray = play(healthy(), 3, (s) => [alone(s), follows(), leads()])
    const cluster = play(stray, 20, () => [dead(), follows(), leads()])
    expect(stepsIn(cluster)[0]).toBe('repair zk1:2181 (standalone)')
    expect(statusIn(cluster).brief.action).toContain('its data may have diverged')
  })

  it('is over when the server has rejoined', () => {
    const cluster = play(healthy(), 3, (s) => [alone(s), follows(), leads()])
    expect(statusIn(play(cluster, 3, () => [follows(), follows(), leads()])).level).toBe('ok')
  })
})

it.each<[string, Poll]>([
  ['under two names', (s) => [alone(10 * s + (s % 2)), alone(10 * s + 1 - (s % 2))]],
  [
    'whose counters are reset between its two names',
    (s) => [alone(s < 3 ? 90 + 2 * s : s), alone(s < 4 ? 91 + 2 * s : s)],
  ],
  ['whose reply comes late', (s) => [alone(s === 1 ? 2 : s === 2 ? 3 : 10 * s), alone(10 * s + 5)]],
  ['that starts', (s) => [s < 1 ? notServing : alone(2 * s), alone(2 * s + 1)]],
  ['beside an address that never responds', (s) => [alone(s), dead()]],
])('one server %s is an ensemble of one', (_, poll) => {
  const quorum = quorumOf(play(running(), 8, poll))
  expect(quorum).toMatchObject({ configuredVoters: 1, available: true })
  expect(quorum?.strays).toBeUndefined()
})
