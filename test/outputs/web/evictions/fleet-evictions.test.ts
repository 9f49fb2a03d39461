/** The eviction webhook of a fleet: which clusters judge a pod, and which of them hold a turn afterwards. */
import { readFileSync } from 'node:fs'
import request from 'supertest'
import { expect, it } from 'vitest'
import type { FactName } from '../../../../src/model/view.ts'
import type { State } from '../../../../src/engine/store.ts'
import { hostsOfPod, runsServer } from '../../../../src/answers/may-stop/server-names.ts'
import { turnsOf } from '../../../../src/answers/status/turns.ts'
import { fleetEvictionWebhook } from '../../../../src/outputs/web/evictions/evictions.ts'
import type { FleetCluster } from '../../../../src/outputs/web/fleet-contract.ts'
import { fleetOf, member, throwing } from '../../../../testbed/scenes/fleet-scenes.ts'
import { running } from '../../../support/restarts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'
import { judge } from '../../../../src/engine/judgement.ts'

const recorded = readFileSync('test/fixtures/kubernetes/eviction.json', 'utf8')

/** A healthy cluster with real turns, whose brokers `kafka1` to `kafka3` have this domain. */
function cluster(name: string, domain: string, refresh: () => Promise<unknown> = () => Promise.resolve()) {
  const store = running()
  const requests = store.requests({ refresh })
  const plain = (query: URLSearchParams) =>
    new URLSearchParams([...query].map(([key, value]): [string, string] => [key, value.replace(domain, '')]))
  const state = (): State => {
    const { view } = store.state
    const knownBrokers = new Map(
      [...view.knownBrokers].map(([id, known]) => [
        id,
        { ...known, address: { host: `kafka${id}${domain}`, port: 9092 } },
      ]),
    )
    const renamed = { ...view, knownBrokers }
    return { ...store.state, view: renamed, judgement: judge(renamed, store.state.history, store.state.at) }
  }
  const deps = member(name, {
    state,
    runsServer: (pod) => runsServer(state(), pod),
    hostsOfPod: (pod, namespace) => hostsOfPod(state(), pod, namespace),
    turns: () => turnsOf(store.state),
    mayStop: (query) => requests.mayStop(plain(query)),
    takeTurn: (query, caller) => requests.takeTurn(plain(query), caller),
    releaseTurn: (query, caller) => requests.releaseTurn(plain(query), caller),
  })
  return { ...deps, store }
}

/** A cluster that has never answered. */
function unknown(name: string, bootstrapServer: string, sources: readonly FactName[] = ['topology']): FleetCluster {
  const state = { ...new TestStore({ sources }).state, bootstrapServers: [bootstrapServer] }
  return member(name, { state: () => state, runsServer: (pod) => runsServer(state, pod) })
}

const inNamespace = (namespace: string): string => `.kafka-headless.${namespace}.svc`

function drain(...clusters: readonly FleetCluster[]) {
  const app = request(fleetEvictionWebhook(fleetOf(clusters)))
  /** `allowed`, or the text of the refusal. */
  async function evict(namespace: string, pod: string, body = recorded): Promise<string> {
    const review = body.replaceAll('kafka-0', pod).replaceAll('"namespace":"kafka"', `"namespace":"${namespace}"`)
    const sent = await app.post('/api/v1/evictions').type('json').send(review).expect(200)
    const { response } = sent.body as { response: { allowed: boolean; status?: { message: string } } }
    return response.allowed ? 'allowed' : (response.status?.message ?? '')
  }
  return evict
}

const turns = (...clusters: readonly FleetCluster[]) => clusters.map((one) => one.turns().length)

it('keeps pods of the same name in different namespaces apart', async () => {
  const [a, b] = [cluster('a', inNamespace('a')), cluster('b', inNamespace('b'))]
  const evict = drain(a, b)
  expect([await evict('c', 'kafka1'), await evict('a', 'grafana'), turns(a, b)]).toEqual(['allowed', 'allowed', [0, 0]])
  expect([await evict('a', 'kafka1'), turns(a, b)]).toEqual(['allowed', [1, 0]])
  expect(await evict('a', 'kafka2')).toMatch(/^Cluster a: Not yet/)
  expect([await evict('b', 'kafka2'), turns(a, b)]).toEqual(['allowed', [1, 1]])
})

it.each([
  ['a shared server', inNamespace('shared'), inNamespace('shared')],
  ['a host name without a namespace', inNamespace('shared'), '.example.com'],
])('needs both clusters for %s', async (_, first, second) => {
  const [a, b] = [cluster('a', first), cluster('b', second)]
  const evict = drain(a, b)
  b.store.poll(500, { outOfSync: [2] })
  expect([await evict('shared', 'kafka1'), turns(a, b)]).toEqual([expect.stringMatching(/^Cluster b: /), [0, 0]])
  b.store.poll(500)
  const dryRun = recorded.replace('"dryRun":false', '"dryRun":true')
  expect([await evict('shared', 'kafka1', dryRun), turns(a, b)]).toEqual(['allowed', [0, 0]])
  expect([await evict('shared', 'kafka1'), turns(a, b)]).toEqual(['allowed', [1, 1]])
  // The API server asks again if a PodDisruptionBudget has refused the eviction.
  expect([await evict('shared', 'kafka1'), turns(a, b)]).toEqual(['allowed', [1, 1]])
})

it.each<[string, (b: ReturnType<typeof cluster>) => void]>([
  ['objects after its refresh', (b) => b.store.poll(500, { outOfSync: [2] })],
  [
    'throws',
    () => {
      throw new Error('a defect')
    },
  ],
])("releases the first cluster's turn if the second %s", async (_, refresh) => {
  const a = cluster('a', inNamespace('shared'))
  const b = cluster('b', inNamespace('shared'), () => Promise.resolve().then(() => refresh(b)))
  expect([await drain(a, b)('shared', 'kafka1'), turns(a, b)]).toEqual([expect.stringMatching(/^Cluster b: /), [0, 0]])
})

it('keeps the turns of an allowed eviction if its repetition is refused', async () => {
  let refresh = (): Promise<void> => Promise.resolve()
  const [a, b] = [cluster('a', inNamespace('shared')), cluster('b', inNamespace('shared'), () => refresh())]
  const evict = drain(a, b)
  expect(await evict('shared', 'kafka1')).toBe('allowed')
  refresh = () => Promise.reject(new Error('a defect'))
  expect([await evict('shared', 'kafka1'), turns(a, b)]).toEqual([expect.stringMatching(/^Cluster b: /), [1, 1]])
})

it('allows one of two shared pods that are evicted at once', async () => {
  const refreshes: (() => void)[] = []
  const a = cluster('a', inNamespace('shared'), () => new Promise<void>((resolve) => refreshes.push(resolve)))
  const b = cluster('b', inNamespace('shared'))
  const evict = drain(a, b)
  const first = evict('shared', 'kafka1')
  await expect.poll(() => refreshes.length).toBe(1)
  expect(await evict('shared', 'kafka2')).toMatch(/^Not yet/)
  refreshes[0]?.()
  expect([await first, turns(a, b)]).toEqual(['allowed', [1, 1]])
})

const refused =
  'Not known: this pod may belong to cluster b, whose servers kafka-ha-exporter does not all know. See its status page. Before Kafka 3.9, list every controller in kafka.controller.'

it.each<[string, string, FleetCluster, string, string, number]>([
  ['a pod that names its namespace', inNamespace('a'), unknown('b', 'b.example.com:9092'), 'a', 'allowed', 1],
  ['the same, beside a cluster that throws', inNamespace('a'), throwing('b'), 'a', 'allowed', 1],
  [
    'a pod outside the namespace of its bootstrap server',
    '.example.com',
    unknown('b', 'kafka.b.svc:9092'),
    'a',
    'allowed',
    1,
  ],
  [
    'a pod of no cluster, outside that namespace',
    inNamespace('a'),
    unknown('b', 'kafka.b.svc:9092'),
    'c',
    'allowed',
    0,
  ],
  ['its own pod', inNamespace('a'), unknown('b', 'kafka.b.svc:9092'), 'b', refused, 0],
  [
    'its ZooKeeper, before the first poll',
    inNamespace('a'),
    unknown('b', 'kafka.b.svc:9092', ['zookeeper']),
    'zk',
    refused,
    0,
  ],
  [
    'its controllers, before the first poll',
    inNamespace('a'),
    unknown('b', 'kafka.b.svc:9092', ['quorum']),
    'kraft',
    refused,
    0,
  ],
  ['its own pod, if it throws', inNamespace('a'), throwing('b'), 'b', refused, 0],
  [
    "its own pod, whose name matches another cluster's host",
    '.example.com',
    unknown('b', 'kafka.b.svc:9092'),
    'b',
    refused,
    0,
  ],
])('with an unknown cluster: %s', async (_, domain, b, namespace, expected, turnsOfA) => {
  const a = cluster('a', domain)
  expect([await drain(a, b)(namespace, 'kafka1'), ...turns(a)]).toEqual([expected, turnsOfA])
})
