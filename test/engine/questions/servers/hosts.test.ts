import { expect, it } from 'vitest'
import { unreachableHostOf, unreachableHosts } from '../../../../src/engine/questions/servers/hosts.ts'
import type { LogOrigin } from '../../../../src/model/facts/logs.ts'
import {
  dead,
  described,
  follows,
  kraftQuorum,
  leads,
  notLeader,
  replica,
  silent,
} from '../../../../testbed/scenes/coordinators.ts'
import { down, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { logsOf } from '../../../../testbed/scenes/logs.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'
import { all, onBrokerHosts, rf3, running } from '../../../support/outages.ts'

const responds: LogOrigin = { name: 'kafka1:10310', host: 'kafka1', isListed: false, up: true }
const refuses: LogOrigin = { ...responds, up: false, failure: { text: 'refused', since: 0 } }
const isSilent: LogOrigin = { ...refuses, failure: { text: 'no route', since: 0, isSilent: true } }
const hostsIn = ({ state }: TestStore) => unreachableHosts(state).map(({ host }) => host)

it.each([
  ['both servers are silent', down('timeout'), dead('no_route'), [], 'kafka1'],
  ['the sidecar is silent too', down('no_route'), dead('timeout'), [isSilent], 'kafka1'],
  ['the sidecar responds', down('timeout'), dead('timeout'), [responds], undefined],
  ["the sidecar's port refuses", down('timeout'), dead('timeout'), [refuses], undefined],
  ['ZooKeeper refuses', down('timeout'), dead('refused'), [isSilent], undefined],
  ['ZooKeeper responds', down('timeout'), follows(), [isSilent], undefined],
  ['the broker accepts connections', down('hung'), dead('timeout'), [isSilent], undefined],
  ['the exporter has no sockets left', down('no_route', '', 'local_limit'), dead('no_route'), [], undefined],
  ['the name does not resolve', down('no_route', '', 'unresolved'), dead('no_route'), [], undefined],
])('a host with a broker and ZooKeeper: %s', (_, broker, zookeeper, origins, host) => {
  const { state } = running([rf3(2)])
    .receives('liveness', liveness({ 1: broker, 2: up(), 3: up() }))
    .receives('zookeeper', onBrokerHosts(zookeeper, follows(), leads(1)))
    .receives('logs', logsOf({ origins }))
  expect(unreachableHostOf(state, { kind: 'broker', id: '1' })).toBe(host)
})

it.each([
  { origins: [], hosts: [] },
  { origins: [isSilent], hosts: ['kafka1'] },
])('counts a combined node as one process, and its sidecar as another: $hosts', ({ origins, hosts }) => {
  const answers = [silent(0), notLeader, described([replica(3, 9, 0), replica(2, 9, 0), replica(1, 9, 9_000)])]
  const controllers = new Map(answers.map((answer, i) => [`kafka${i + 1}:9093`, answer]))
  const store = running([rf3(2)])
    .receives('liveness', liveness({ 1: down('timeout'), 2: up({ kraft: true }), 3: up({ kraft: true }) }))
    .receives('quorum', { ...kraftQuorum([]), controllers })
    .receives('logs', logsOf({ origins }))
  expect(hostsIn(store)).toEqual(hosts)
})

it('counts a bootstrap server if no broker is known', () => {
  const store = new TestStore()
    .receives('liveness', liveness({ 1: down('timeout'), 2: down('refused') }))
    .receives('zookeeper', onBrokerHosts(dead('timeout'), dead('timeout'), dead('timeout')))
  expect(hostsIn(store)).toEqual(['kafka1'])
})

it('does not report a failed host from an address that all brokers share', () => {
  const brokers = all.map((id) => ({ id, host: 'proxy', port: 9_090 + id }))
  const store = new TestStore()
    .receives('topology', topology({ topics: { t: [rf3(1)] }, brokers }))
    .receives('liveness', liveness(Object.fromEntries(brokers.map(({ port }) => [`proxy:${port}`, down('timeout')]))))
  expect(hostsIn(store)).toEqual([])
})
