import { afterEach, describe, expect, it } from 'vitest'
import type { Instant } from '../../../../src/model/time/instant.ts'
import { emptyView } from '../../../../src/model/view.ts'
import type { Znodes } from '../../../../src/model/facts/znodes.ts'
import { ZnodesSource, type ZnodesSetup } from '../../../../src/collect/sources/zookeeper/znodes.ts'
import { waitUntil } from '../../../../testbed/helpers/wait.ts'
import { longTimeoutMs } from '../../../support/connections.ts'
import { FakeEnsemble } from '../../../../testbed/fake-zookeeper/ensemble.ts'
import { useFakeZookeepers, type FakeZookeeper } from '../../../support/fake-zookeeper-session.ts'
import { down, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestCounters, paceOf } from '../../../support/counters.ts'
import { seen } from '../../../support/views.ts'

const startServers = useFakeZookeepers()
const sources: ZnodesSource[] = []
afterEach(() => {
  for (const source of sources.splice(0)) source.close()
})

const config = 'server.1=zk1:2888:3888:participant;0.0.0.0:2181\nversion=100000000'

/** An ensemble with Kafka's znodes: three brokers, of which broker 2 is the controller. */
function withKafka(root = ''): FakeEnsemble {
  const ensemble = new FakeEnsemble()
  ensemble.set('/zookeeper/config', config)
  if (root !== '') ensemble.set(root)
  for (const path of ['/brokers', '/brokers/ids', '/brokers/topics', '/admin', '/admin/delete_topics']) {
    ensemble.set(`${root}${path}`)
  }
  for (const id of [1, 2, 3]) ensemble.set(`${root}/brokers/ids/${id}`, '{"host":"h"}', BigInt(0x100 + id))
  for (const topic of ['a', 'b']) ensemble.set(`${root}/brokers/topics/${topic}`, '{}')
  ensemble.set(`${root}/controller`, '{"version":1,"brokerid":2,"timestamp":"1"}', 0x102n)
  ensemble.set(`${root}/cluster`)
  ensemble.set(`${root}/cluster/id`, '{"version":"1","id":"ours"}')
  return ensemble
}

class Rig {
  readonly counters = new TestCounters()
  triggers = 0
  mono = 1_000
  readonly source: ZnodesSource
  readonly servers: readonly FakeZookeeper[]

  private constructor(servers: readonly FakeZookeeper[], options: Partial<ZnodesSetup>) {
    this.servers = servers
    const clock = (): Instant => ({ mono: this.mono, wall: Date.now() })
    const trigger = (): void => {
      this.triggers++
    }
    const addresses = servers.map(({ address }) => address)
    const pace = paceOf({ deadlineMs: 2_000 })
    this.source = new ZnodesSource({
      servers: addresses,
      adminServers: [],
      chroot: '/',
      tls: undefined,
      clock,
      counters: this.counters,
      pace,
      alert: trigger,
      trigger,
      ...options,
    })
    sources.push(this.source)
  }

  static async on(ensemble: FakeEnsemble, count = 1, options: Partial<ZnodesSetup> = {}): Promise<Rig> {
    return new Rig(await startServers(count, { ensemble }), options)
  }

  /** The cluster id that the brokers report. */
  clusterId: string | undefined

  poll(): Promise<Znodes | undefined> {
    const { clusterId } = this
    const view = clusterId === undefined ? emptyView : { ...emptyView, topology: seen({ ...topology(), clusterId }) }
    return this.source.observe({ view })
  }

  /** Polls once, and returns the requests that the servers received. */
  async asks(): Promise<readonly string[]> {
    for (const server of this.servers) server.requests.length = 0
    expect(await this.poll()).toBeDefined()
    return this.servers.flatMap(({ requests: asked }) => asked)
  }

  /** The server that holds the session's connection. */
  get connected(): FakeZookeeper {
    const server = this.servers.find(({ clients }) => clients.size > 0)
    if (server === undefined) throw new Error('not connected')
    return server
  }

  async triggered(times: number): Promise<void> {
    await waitUntil(`triggered ${times} times`, () => this.triggers >= times, longTimeoutMs, 2)
  }
}

describe("Kafka's data in ZooKeeper", () => {
  it.each(['', '/kafka/one'])('is read below the chroot "%s"', async (root) => {
    const rig = await Rig.on(withKafka(root), 1, { chroot: root || '/' })
    const znodes = await rig.poll()
    expect(znodes).toMatchObject({
      server: rig.servers[0]?.text,
      controller: { id: 2 },
      topics: new Set(['a', 'b']),
      deletions: new Set(),
      membership: { version: 0x100000000n },
      session: { id: '0x1000a0000000001', timeoutMs: 6_000 },
    })
    expect([...(znodes?.brokers ?? [])].map(([id, { session }]) => [id, session])).toEqual([
      [1, '0x101'],
      [2, '0x102'],
      [3, '0x103'],
    ])
    expect(rig.counters.failures).toEqual([])
  })

  it('is not read again until a watch fires, and one exists request checks the server', async () => {
    const rig = await Rig.on(withKafka())
    const first = await rig.poll()
    expect(await rig.asks()).toEqual(['exists /'])
    const second = await rig.poll()
    expect(second?.topics).toBe(first?.topics)
    expect(second?.brokers).toBe(first?.brokers)
  })

  it('takes as many requests for 3,000 topics as for two', async () => {
    const ensemble = withKafka()
    for (let i = 0; i < 3_000; i++) ensemble.set(`/brokers/topics/t${i}`)
    const rig = await Rig.on(ensemble)
    expect(await rig.asks()).toHaveLength(15)
  })

  it('has no controller while the znode is missing, and picks up the next one', async () => {
    const ensemble = withKafka()
    ensemble.delete('/controller')
    const rig = await Rig.on(ensemble)
    expect((await rig.poll())?.controller).toEqual({ id: undefined })
    const before = rig.triggers
    ensemble.set('/controller', '{"version":2,"brokerid":3,"kraftControllerEpoch":-1}', 0x103n)
    await rig.triggered(before + 1)
    expect((await rig.poll())?.controller).toEqual({ id: 3, kraft: false })
    ensemble.set('/controller', '{"version":2,"brokerid":103,"kraftControllerEpoch":3}', 0x103n)
    await rig.triggered(before + 2)
    expect((await rig.poll())?.controller).toEqual({ id: 103, kraft: true })
  })

  it('is undefined under an empty chroot, is counted as one failure, and appears when Kafka starts', async () => {
    const ensemble = new FakeEnsemble()
    const rig = await Rig.on(ensemble)
    expect(await rig.poll()).toMatchObject({ brokers: undefined, topics: undefined, membership: undefined })
    await rig.poll()
    expect(rig.counters.failures.map(([, reason]) => reason)).toEqual(['protocol'])
    ensemble.set('/brokers')
    ensemble.set('/brokers/ids')
    await rig.triggered(2)
    expect((await rig.poll())?.brokers).toEqual(new Map())
    ensemble.set('/brokers/ids/5', '', 0x105n)
    await rig.triggered(3)
    expect([...((await rig.poll())?.brokers?.keys() ?? [])]).toEqual([5])
  })
})

describe('a wrong chroot', () => {
  const nothing = { brokers: undefined, controller: undefined, topics: undefined }

  it.each<[why: string, given: string, kafkaAt: string, clusterId: string | undefined, Znodes['wrongChroot']]>([
    ['is missing', '/', '/prod', 'ours', { configured: '/', holds: 'no_kafka', actual: '/prod' }],
    ['is unnecessary', '/prod', '', 'ours', { configured: '/prod', holds: 'no_kafka', actual: '/' }],
    ['is misspelled', '/prd', '/prod', 'ours', { configured: '/prd', holds: 'no_kafka', actual: '/prod' }],
    [
      "is another cluster's",
      '/prod',
      '/prod',
      'new',
      { configured: '/prod', holds: 'other_cluster', actual: undefined },
    ],
    [
      'while no broker reports its cluster id',
      '/',
      '/prod',
      undefined,
      { configured: '/', holds: 'no_kafka', actual: undefined },
    ],
  ])('%s', async (_, chroot, kafkaAt, clusterId, wrongChroot) => {
    const rig = await Rig.on(withKafka(kafkaAt), 1, { chroot })
    rig.clusterId = clusterId
    await rig.poll()
    expect(await rig.poll()).toMatchObject({ ...nothing, wrongChroot })
    // The last reported cluster id is kept while no broker responds.
    rig.clusterId = undefined
    expect(await rig.poll()).toMatchObject({ ...nothing, wrongChroot })
  })

  it('is distinguished from the right chroot in the same ensemble', async () => {
    const ensemble = withKafka('/a')
    ensemble.set('/b')
    ensemble.set('/b/cluster')
    ensemble.set('/b/cluster/id', '{"version":"1","id":"theirs"}')
    const rig = await Rig.on(ensemble, 1, { chroot: '/a' })
    rig.clusterId = 'theirs'
    await rig.poll()
    expect((await rig.poll())?.wrongChroot).toEqual({ configured: '/a', holds: 'other_cluster', actual: '/b' })
    rig.clusterId = 'ours'
    const right = await rig.poll()
    expect([right?.wrongChroot, right?.controller?.id]).toEqual([undefined, 2])
  })
})

describe('a change', () => {
  it('of the registrations triggers an immediate poll that reads only them', async () => {
    const ensemble = withKafka()
    const rig = await Rig.on(ensemble)
    await rig.poll()
    const before = rig.triggers
    ensemble.delete('/brokers/ids/1')
    await rig.triggered(before + 1)
    expect(await rig.asks()).toEqual(['getChildren /brokers/ids', 'exists /brokers/ids/2', 'exists /brokers/ids/3'])
    expect([...((await rig.poll())?.brokers?.keys() ?? [])]).toEqual([2, 3])
  })

  it('of a recreated registration shows as a different czxid', async () => {
    const ensemble = withKafka()
    const rig = await Rig.on(ensemble)
    const oldCzxid = (await rig.poll())?.brokers?.get(1)?.czxid
    ensemble.delete('/brokers/ids/1')
    ensemble.set('/brokers/ids/1', '', 0x109n)
    await rig.triggered(2)
    const registration = (await rig.poll())?.brokers?.get(1)
    expect(registration?.session).toBe('0x109')
    expect(registration?.czxid).not.toBe(oldCzxid)
  })

  it('of the topics waits for the next poll', async () => {
    const ensemble = withKafka()
    const rig = await Rig.on(ensemble)
    await rig.poll()
    const before = rig.triggers
    ensemble.set('/brokers/topics/c')
    ensemble.set('/brokers/topics/d')
    ensemble.set('/admin/delete_topics/a')
    await waitUntil('shown', async () => (await rig.poll())?.deletions?.has('a') === true, longTimeoutMs, 5)
    expect((await rig.poll())?.topics).toEqual(new Set(['a', 'b', 'c', 'd']))
    expect(rig.triggers).toBe(before)
  })
})

describe('an unreadable znode', () => {
  it('does not affect other znodes, and is retried after a minute', async () => {
    const ensemble = withKafka()
    ensemble.secret.add('/zookeeper/config').add('/brokers/topics')
    const rig = await Rig.on(ensemble)
    expect(await rig.poll()).toMatchObject({ membership: undefined, topics: undefined, controller: { id: 2 } })
    expect(rig.counters.failures.map(([, reason]) => reason)).toEqual(['auth', 'auth'])
    rig.mono += 59_000
    expect(await rig.asks()).toEqual(['exists /'])
    ensemble.secret.clear()
    rig.mono += 1_000
    expect((await rig.poll())?.topics).toEqual(new Set(['a', 'b']))
  })

  it.each<[string, string, keyof Znodes]>([
    ['/controller', 'no JSON', 'controller'],
    ['/controller', '{"brokerid":"2"}', 'controller'],
    ['/controller', 'null', 'controller'],
  ])('%s holding %j is undefined', async (path, data, field) => {
    const ensemble = withKafka()
    ensemble.set(path, data)
    const rig = await Rig.on(ensemble)
    const znodes = await rig.poll()
    expect(znodes?.[field]).toBeUndefined()
    expect(znodes?.topics?.size).toBe(2)
    expect(rig.counters.failures.map(([, reason]) => reason)).toEqual(['protocol'])
  })

  it('children that are not broker ids are ignored', async () => {
    const ensemble = withKafka()
    for (const name of ['x', '-1', '99999999999', '1.5']) ensemble.set(`/brokers/ids/${name}`)
    const rig = await Rig.on(ensemble)
    expect([...((await rig.poll())?.brokers?.keys() ?? [])]).toEqual([1, 2, 3])
  })

  it('whose read makes the server drop the connection is left out, and the others are reported', async () => {
    const rig = await Rig.on(withKafka(), 2)
    for (const server of rig.servers) {
      server.behaviour = ({ path }, socket) => {
        if (path !== '/brokers/topics') return 'answer'
        socket.destroy()
        return 'ignore'
      }
    }
    await waitUntil('a fact', async () => (await rig.poll()) !== undefined, longTimeoutMs, 5)
    expect(await rig.poll()).toMatchObject({ topics: undefined, controller: { id: 2 } })
    const requests = rig.servers.flatMap(({ requests: asked }) => asked).filter((asked) => asked.endsWith('topics'))
    expect(requests.filter((asked) => asked.startsWith('getChildren /brokers'))).toHaveLength(2)
    for (const server of rig.servers) server.behaviour = () => 'answer'
    rig.mono += 60_000
    expect((await rig.poll())?.topics?.size).toBe(2)
  })
})

describe('without a connection', () => {
  it('there is no fact, and the same session resumes after reconnecting', async () => {
    const rig = await Rig.on(withKafka())
    await rig.poll()
    const [server] = rig.servers
    await server?.kill()
    expect(await rig.poll()).toBeUndefined()
    const before = rig.triggers
    await server?.restart()
    await rig.triggered(before + 1)
    expect(await rig.poll()).toMatchObject({ controller: { id: 2 }, session: { id: '0x1000a0000000001' } })
  })

  it('everything is read again on the next server, because watches do not move', async () => {
    const ensemble = withKafka()
    const rig = await Rig.on(ensemble, 2)
    await rig.poll()
    const before = rig.triggers
    ensemble.set('/brokers/topics/c')
    await rig.connected.kill()
    await rig.triggered(before + 1)
    expect(await rig.poll()).toMatchObject({ topics: new Set(['a', 'b', 'c']), connection: 2 })
    expect(await rig.poll()).toMatchObject({ connection: 2 })
  })

  it('an unresponsive server fails the poll, and no znode is blamed', async () => {
    const ensemble = withKafka()
    const rig = await Rig.on(ensemble, 1, { pace: paceOf({ deadlineMs: 150 }) })
    await rig.poll()
    const [server] = rig.servers
    if (server === undefined) throw new Error('no server')
    server.silent = true
    expect(await rig.poll()).toBeUndefined()
    ensemble.set('/brokers/topics/c')
    for (const node of ['a', 'b', 'c']) expect([node, await rig.poll()]).toEqual([node, undefined])
    expect(new Set(rig.counters.failures.map(([, reason]) => reason))).toEqual(new Set(['hung']))
    await server.kill()
    server.silent = false
    await server.restart()
    await waitUntil('back', async () => (await rig.poll())?.topics?.has('c') === true, longTimeoutMs, 5)
  })
})

it('the ISRs are read only while every broker is down', async () => {
  const ensemble = withKafka()
  ensemble.set('/brokers/topics/a', '{"partitions":{"0":[1,2]}}')
  ensemble.set('/brokers/topics/a/partitions/0/state', '{"leader":-1,"isr":[2]}')
  const { source } = await Rig.on(ensemble)
  const isrsWith = async (state: ReturnType<typeof down>): Promise<unknown> => {
    const found = await source.observe({ view: { ...emptyView, liveness: seen(liveness({ 1: state })) } })
    return found?.isrs?.topics.get('a')?.partitions
  }
  expect(await isrsWith(down('auth'))).toBeUndefined()
  expect(await isrsWith(down('refused'))).toEqual([{ replicas: [1, 2], isr: [2] }])
  expect(await isrsWith(up())).toBeUndefined()
})
