/** What the status and may-stop say when controllers are down or reject the exporter. */
import { expect, it } from 'vitest'
import { findingsOf } from '../../../src/answers/status/findings.ts'
import type { QuorumAnswer } from '../../../src/model/facts/kraft.ts'
import { described, kraftQuorum, notLeader, replica, silent } from '../../../testbed/scenes/coordinators.ts'
import { ask } from '../../../testbed/scenes/stops.ts'
import { Restarts } from '../../support/restarts.ts'

const rejects: QuorumAnswer = { kind: 'refused', detail: 'bad certificate' }

it.each([
  [2, 'The controllers have probably lost their quorum: nothing listens at 2 of 3 controller addresses, and brokers'],
  [1, 'Not known whether the controllers have a quorum: brokers'],
])('with %d closed ports, and settings that do not fit the other controllers', (closed, opening) => {
  const cluster = new Restarts('kraft').poll()
  const since = cluster.now.mono
  const controllers = [0, 1, 2].map((i) => (i < closed ? silent(since, 'refused') : rejects))
  for (let i = 0; i < 12; i++) cluster.poll(2_000).receives('quorum', kraftQuorum(controllers, silent(since, 'hung')))
  expect(findingsOf(cluster.state)[0]).toMatchObject({
    text: `${opening} do not respond to requests that need it.`,
    advice: 'Check that the controllers are running. Until then, do not restart brokers.',
  })
})

it('claims no lost quorum if all controller ports are closed and the brokers deny DescribeQuorum', () => {
  const cluster = new Restarts('kraft').poll()
  const closed = silent(cluster.now.mono, 'refused')
  const denied: QuorumAnswer = { kind: 'refused', detail: 'CLUSTER_AUTHORIZATION_FAILED' }
  for (let i = 0; i < 12; i++) cluster.poll(2_000).receives('quorum', kraftQuorum([closed, closed, closed], denied))
  expect(findingsOf(cluster.state)[0]).toMatchObject({
    text: 'Not known whether the controllers have a quorum: nothing listens at 3 of 3 controller addresses.',
    advice:
      'Check the addresses in --kafka.controller, and that the controllers are running. Until then, do not restart brokers.',
  })
})

it('may-stop says once that the quorum has no majority', () => {
  const cluster = new Restarts('kraft').poll()
  const leader = described([1, 2, 3].map((id) => replica(id, 100, 0)))
  cluster.receives('quorum', kraftQuorum([leader, notLeader, notLeader]))
  const dead = silent(cluster.now.mono, 'refused')
  for (let i = 0; i < 10; i++)
    cluster
      .poll(2_000, { silent: { 2: 'refused', 3: 'refused' } })
      .receives('quorum', kraftQuorum([notLeader, dead, dead]))
  const answer = ask(cluster, 'broker=1')
  expect(answer).toMatch(/^no: /)
  expect(answer?.match(/has no majority| first\./g)).toEqual(['has no majority', ' first.'])
})

it('notes that the quorum is not known if all configured controllers reject the exporter', () => {
  const cluster = new Restarts('kraft').poll()
  for (let i = 0; i < 40; i++) cluster.poll(2_000).receives('quorum', kraftQuorum([rejects, rejects, rejects]))
  expect(findingsOf(cluster.state)).toMatchObject([
    {
      severity: 'note',
      text: 'Not known whether the controllers have a quorum.',
      advice: 'Check why the exporter cannot read the controllers.',
    },
  ])
})
