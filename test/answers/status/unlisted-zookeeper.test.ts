import { expect, it } from 'vitest'
import { findingsOf } from '../../../src/answers/status/findings.ts'
import { optionNamesIn } from '../../../src/model/text/option-names.ts'
import { ensemble, follows, leads } from '../../../testbed/scenes/coordinators.ts'
import { configs, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { rf3, statusIn } from '../../support/outages.ts'

interface Setup {
  readonly values?: Readonly<Record<string, string>>
  readonly kraft?: boolean
  readonly isListed?: boolean
  readonly isQuorumLost?: boolean
}

function watched({ values = {}, kraft = false, isListed = false, isQuorumLost = false }: Setup): TestStore {
  const store = new TestStore({ sources: ['liveness', 'topology'] })
  const unanswered = isQuorumLost ? { unansweredSince: store.now.mono } : {}
  const settings = new Map(Object.entries(values))
  const forControllers = new Map([
    ['zookeeper.ssl.client.enable', values['zookeeper.ssl.client.enable'] ?? 'false'] as const,
  ])
  const brokers = new Map([[1, { values: settings, forControllers, observedAt: Infinity }]])
  for (let i = 0; i < 10; i++) {
    store.pass(2_000).receives('liveness', liveness({ 1: up({ kraft }), 2: up({ kraft }), 3: up({ kraft }) }))
    store.receives('topology', topology({ topics: { t: [rf3(1, [1, 2, 3])] } }))
    store.receives('configs', configs(isQuorumLost ? {} : { t: 2 }, { ...unanswered, brokers }))
    if (isListed) store.receives('zookeeper', ensemble(leads(2), follows(), follows()))
  }
  return store
}

const hints = (store: TestStore, entry?: string) =>
  findingsOf(store.state, optionNamesIn(entry)).filter(({ advice }) => advice.includes('zookeeper.server'))
const connecting = (connect: string): Setup => ({ values: { 'zookeeper.connect': connect } })
const withoutAddresses = 'Set --zookeeper.server to watch the ZooKeeper servers.'

it.each<[string, Setup, string]>([
  [
    "has the brokers' addresses and chroot",
    connecting('zk1:2181, zk2/kafka'),
    'To watch ZooKeeper, add `--zookeeper.server=zk1:2181,zk2:2181/kafka`.',
  ],
  [
    'quotes a chroot for the shell',
    connecting('zk1:2181/$(id)'),
    "To watch ZooKeeper, add `--zookeeper.server='zk1:2181/$(id)'`.",
  ],
  [
    'mentions TLS',
    { values: { 'zookeeper.connect': 'zk1:2281', 'zookeeper.ssl.client.enable': 'true' } },
    'The brokers reach ZooKeeper with TLS, so set --zookeeper.tls.enabled too. To watch ZooKeeper, add `--zookeeper.server=zk1:2281`.',
  ],
  ['has no addresses if the setting cannot be read', {}, withoutAddresses],
  ["leaves out a remote broker's localhost", connecting('localhost:2181'), withoutAddresses],
  ['leaves out a value with control characters', connecting('zk1:2181/a\u001B[2Jb'), withoutAddresses],
])('the note on an unlisted ZooKeeper %s', (_, setup, advice) => {
  const store = watched(setup)
  expect(hints(store)).toMatchObject([{ kind: 'unlisted_zookeeper', severity: 'note', advice }])
  expect(statusIn(store).level).toBe('ok')
})

it("names the cluster's key in a fleet", () => {
  expect(hints(watched(connecting('zk1:2181')), 'shop')).toMatchObject([
    { advice: 'To watch ZooKeeper, add `clusters.shop.zookeeper.server: "zk1:2181"`.' },
  ])
})

it('mentions --zookeeper.server only once if the quorum is uncertain', () => {
  expect(hints(watched({ ...connecting('zk1:2181'), isQuorumLost: true }))).toMatchObject([
    { kind: 'quorum_suspect', advice: expect.stringContaining('--zookeeper.server=zk1:2181') as unknown },
  ])
})

it.each<[string, Setup]>([
  ['ZooKeeper is listed', { ...connecting('zk1:2181'), isListed: true }],
  ['the cluster uses KRaft', { kraft: true }],
])('there is no note if %s', (_, setup) => {
  expect(hints(watched(setup))).toEqual([])
})
