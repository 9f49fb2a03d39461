import { describe, expect, it } from 'vitest'
import type { Configs } from '../../../../src/model/facts/configs.ts'
import type { KraftQuorum } from '../../../../src/model/facts/kraft.ts'
import { quorumProofs } from '../../../../src/engine/questions/quorum/proof.ts'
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
import { configs, topology } from '../../../../testbed/scenes/facts.ts'
import { startedAt } from '../../../../testbed/scenes/state.ts'
import { threeBrokers } from '../../../support/three-brokers.ts'

const now = startedAt.mono

function readAgo(ms: number, more: Partial<Configs> = {}): Configs {
  const topic = { minInsyncReplicas: 2, uncleanElection: false, observedAt: now - ms }
  return configs({}, { topics: new Map([['t', topic]]), ...more })
}

describe('ZooKeeper, not watched', () => {
  const unknown = (cause: string, isSuspect: boolean) => ({
    state: 'unknown',
    cause,
    isSuspect,
    flag: '--zookeeper.server',
  })

  it.each<[string, Configs | undefined, number | undefined, object]>([
    ['topic configs were just read', readAgo(0), now, { state: 'proven' }],
    ['a read 20 s ago is enough for the status page', readAgo(20_000), undefined, { state: 'proven' }],
    ['a read 20 s ago is not enough for a turn', readAgo(20_000), now, unknown('not_read', false)],
    ['topic configs were not read for minutes', readAgo(120_000), undefined, unknown('not_read', true)],
    ['topic configs were not read yet', undefined, undefined, unknown('not_read', false)],
    ['a request got no response', readAgo(20_000, { unansweredSince: now }), undefined, unknown('unanswered', true)],
    ['another broker has responded since', readAgo(0, { unansweredSince: now - 9_000 }), now, { state: 'proven' }],
    ['a refusal needs no ZooKeeper', readAgo(0, { deniedTopics: new Set(['t']) }), now, unknown('refused', false)],
  ])('%s', (_, settings, requestedAt, expected) => {
    expect(quorumProofs(threeBrokers('zookeeper').receives('configs', settings).state, requestedAt)).toEqual([
      { kind: 'zookeeper', ...expected },
    ])
  })

  it('a cluster without topics is not suspect', () => {
    const { state } = threeBrokers('zookeeper').receives('topology', topology())
    expect(quorumProofs(state)).toMatchObject([unknown('no_topics', false)])
  })
})

it('a watched ensemble is proven by its servers, and lost whatever was read before', () => {
  const store = threeBrokers('zookeeper').receives('zookeeper', ensemble(leads(2), follows(), follows()))
  expect(quorumProofs(store.state, now)).toEqual([{ kind: 'zookeeper', state: 'proven' }])
  store.receives('configs', readAgo(0)).receives('zookeeper', ensemble(dead(), dead(), notServing))
  expect(quorumProofs(store.state)).toEqual([{ kind: 'zookeeper', state: 'lost' }])
})

describe('KRaft', () => {
  const voters = (fetchedMs?: number) => described([101, 102, 103].map((id) => replica(id, 500, fetchedMs)))
  const flag = '--kafka.controller'

  it.each<[string, KraftQuorum, object]>([
    ['through a broker', kraftQuorum([], voters(0)), { state: 'proven' }],
    ['before 3.3, through a broker', kraftQuorum([], voters()), { cause: 'no_fetch_times', flag, isSuspect: false }],
    ['before 3.3, asked directly', kraftQuorum([voters(), notLeader, notLeader]), { state: 'proven' }],
    ['without the ACL', kraftQuorum([], { kind: 'refused', detail: '' }), { cause: 'refused', flag, isSuspect: false }],
    ['in an election', kraftQuorum([notLeader, notLeader, notLeader]), { cause: 'no_leader', flag: undefined }],
  ])('%s', (_, quorum, expected) => {
    expect(quorumProofs(threeBrokers('kraft').receives('quorum', quorum).state, now)).toMatchObject([
      { kind: 'kraft', ...expected },
    ])
  })

  it('brokers that do not describe the quorum are suspect after 5 s', () => {
    const store = threeBrokers('kraft').receives('quorum', kraftQuorum([], silent(now, 'hung')))
    expect(quorumProofs(store.state)).toMatchObject([{ cause: 'unanswered', isSuspect: false }])
    expect(quorumProofs(store.tick(5_000).state)).toMatchObject([{ cause: 'unanswered', isSuspect: true, flag }])
  })

  it('a description from before the request is no proof', () => {
    const store = threeBrokers('kraft').receives('quorum', kraftQuorum([], voters(0)))
    expect(quorumProofs(store.state, now + 3_000)).toMatchObject([{ cause: 'not_read' }])
  })
})
