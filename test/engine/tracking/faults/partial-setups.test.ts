/**
 * An incomplete set-up hides a part of the verdict. It must not alert while the cluster is healthy, and must not report
 * OK once a server is known to be down.
 */
import { describe, expect, it } from 'vitest'
import { faultsOf } from '../../../../src/engine/tracking/faults/faults.ts'
import type { QuorumAnswer } from '../../../../src/model/facts/kraft.ts'
import type { EnsembleServer } from '../../../../src/model/facts/zookeeper.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  membership,
  notLeader,
  notServing,
  replica,
  silent,
  znodes,
} from '../../../../testbed/scenes/coordinators.ts'
import { configs, down, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'
import { all, rf3, settingsOf, statusIn, stepsIn } from '../../../support/outages.ts'

const newStore = () => new TestStore({ sources: ['liveness', 'topology'] })

/** Plays 20 s of polls, during which only `brokers` run. */
function polled(store: TestStore, poll: () => unknown, { kraft = false, brokers = all } = {}): TestStore {
  const probes = all.map((id) => [id, brokers.includes(id) ? up({ kraft, brokerIds: brokers }) : down()] as const)
  for (let i = 0; i < 10; i++) {
    store.pass(2_000).receives('liveness', liveness(Object.fromEntries(probes)))
    store.receives('topology', topology({ topics: { t: [rf3(1, brokers)] }, brokers }))
    poll()
  }
  return store
}

describe('a ZooKeeper ensemble whose voters cannot be counted', () => {
  const [F, L, X] = [follows(), leads(), dead()]
  type Servers = readonly EnsembleServer[]
  const play = (store: TestStore, voters: number | undefined, servers: Servers) =>
    polled(store, () => {
      if (voters !== undefined) store.receives('znodes', znodes({ membership: membership(voters) }))
      store.receives('zookeeper', ensemble(...servers)).receives('configs', settingsOf({}))
    })
  const levelAndAlert = (store: TestStore) => [
    statusIn(store).level,
    faultsOf(store.state, ['no_quorum_margin'])[0]?.holds,
  ]

  it.each<[string, number | undefined, Servers, Servers, boolean | undefined]>([
    ['the leader is not listed', 5, [F, F, F], [X, F, F], true],
    ['nor is the size known', undefined, [F, F, F], [X, F, F], true],
    ['the host has fallen silent', 5, [F, F, F], [dead('timeout'), F, F], true],
    ['mntr is not allowed', 5, [F, F, L], [X, F, L], true],
    ['the server runs outside the quorum', 5, [F, F, L], [notServing, F, L], true],
    ['two of three are listed', 3, [F, F], [X, F], true],
    ['the others prove a margin', 5, [F, F, F, F], [X, F, F, F], false],
    ['a minority cannot end an alert, so it starts none', 5, [F, F], [X, F], undefined],
    ['another server cannot be queried', 3, [F, L, dead('tls')], [X, L, dead('tls')], undefined],
  ])('warns of a listed server that fails: %s', (_, voters, healthy, broken, alerts) => {
    const store = newStore()
    const quiet = ['ok', alerts === undefined ? undefined : false]
    expect(levelAndAlert(play(store, voters, healthy))).toEqual(quiet)
    expect(levelAndAlert(play(store, voters, broken))).toEqual(['warning', alerts])
    expect(statusIn(store).summary.split('zk1:2181')).toHaveLength(2)
    expect(levelAndAlert(play(store, voters, healthy))).toEqual(quiet)
  })

  it('notes how to complete the set-up', () => {
    const note = statusIn(play(newStore(), 5, [F, F, F])).findings.find(({ text }) => text.includes('ZooKeeper'))
    expect(note?.severity).toBe('note')
    expect(note?.advice).toContain('--zookeeper.server')
  })

  it('warns of a server that was down before the exporter started', () => {
    const store = play(newStore(), 3, [X, F, L])
    expect([...levelAndAlert(store), ...stepsIn(store)]).toEqual(['warning', undefined, 'start zk1:2181 (quorum)'])
  })

  it.each<[string, Servers, Servers]>([
    ['a firewall has always hidden a server', [dead('timeout'), F, L], [dead('timeout'), F, L]],
    ['only the exporter has lost the leader', [L, F, F], [dead('timeout'), F, F]],
    ['an address is left over', [F, F, L, X], [F, F, L, X]],
  ])('stays quiet if %s', (_, before, after) => {
    expect(statusIn(play(play(newStore(), 3, before), 3, after)).level).toBe('ok')
  })
})

describe('a listed controller that is down is not OK', () => {
  const refused: QuorumAnswer = { kind: 'refused', detail: 'CLUSTER_AUTHORIZATION_FAILED' }
  const withoutFetchTimes = described([101, 102, 103].map((id) => replica(id, 5_000)))
  it.each<[string, readonly QuorumAnswer[], QuorumAnswer]>([
    ['without the ACL for DescribeQuorum', [refused, refused, refused], refused],
    ['before Kafka 3.3, with the others not listed', [notLeader], withoutFetchTimes],
  ])('%s', (_, healthy, broker) => {
    const store = newStore()
    const levelWith = (controllers: readonly QuorumAnswer[]) =>
      statusIn(polled(store, () => store.receives('quorum', kraftQuorum(controllers, broker)), { kraft: true })).level
    expect(levelWith(healthy)).toBe('ok')
    expect(levelWith(healthy.with(0, silent(store.now.mono, 'refused')))).not.toBe('ok')
  })
})

describe.each([false, true])('a broker that is down is in the headline (KRaft: %s)', (kraft) => {
  it.each([
    ['with every optional source disabled', undefined],
    ['without the ACL for configs', configs({}, { deniedTopics: new Set(['t']) })],
  ])('%s', (_, fact) => {
    const store = newStore()
    const statusWith = (brokers: number[]) =>
      statusIn(polled(store, () => fact && store.receives('configs', fact), { kraft, brokers }))
    expect(statusWith(all).level).toBe('ok')
    const { level, summary } = statusWith([1, 2])
    expect([level, summary]).toEqual(['warning', 'Broker 3 does not answer.'])
  })
})
