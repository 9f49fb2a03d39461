import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { addressText } from '../../../src/model/helpers/address.ts'
import { systemClock as clock } from '../../../src/model/time/instant.ts'
import { emptyView } from '../../../src/model/view.ts'
import type { Znodes } from '../../../src/model/facts/znodes.ts'
import { sources } from '../../../src/model/sources.ts'
import { ZnodesSource } from '../../../src/collect/sources/zookeeper/znodes.ts'
import { ALL_WORDS } from '../../../testbed/servers/config-files.ts'
import { startCluster } from '../../../testbed/cluster.ts'
import type { Cluster, Unit } from '../../../testbed/types.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { TestCounters } from '../../support/counters.ts'
import { ZookeeperWriter } from '../../support/zookeeper-writer.ts'
import { DEADLINE_MS } from './deadline.ts'

/** Runs the znodes source without the exporter: polls on every trigger, and every 200 ms. */
class Watch {
  readonly counters = new TestCounters()
  newest: { readonly znodes: Znodes; readonly at: number } | undefined
  /** The number of consecutive failed polls. */
  failures = 0
  /** How often the source has asked for a poll at once. */
  alerts = 0
  readonly #source: ZnodesSource
  #trigger: () => void = () => undefined
  #stopped = false

  constructor(cluster: Cluster, chroot = '/', pace = sources.znodes.pace) {
    this.#source = new ZnodesSource({
      servers: cluster.zookeepers.map(({ host, port }) => ({ host, port })),
      adminServers: [],
      chroot,
      tls: undefined,
      clock,
      counters: this.counters,
      pace,
      alert: () => {
        this.alerts++
        this.#trigger()
      },
      trigger: () => this.#trigger(),
    })
    void this.#run()
  }

  async until(what: string, question: (znodes: Znodes) => boolean): Promise<Znodes> {
    const asked = performance.now()
    await waitUntil(
      what,
      () => this.newest !== undefined && this.newest.at >= asked && question(this.newest.znodes),
      DEADLINE_MS,
      5,
    )
    if (this.newest === undefined) throw new Error('nothing')
    return this.newest.znodes
  }

  stop(): void {
    this.#stopped = true
    this.#source.close()
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      let timer: NodeJS.Timeout | undefined
      const next = new Promise<void>((resolve) => {
        timer = setTimeout(resolve, 200)
        this.#trigger = resolve
      })
      const at = performance.now()
      const znodes = await this.#source.observe({ view: emptyView })
      this.failures = znodes === undefined ? this.failures + 1 : 0
      if (znodes !== undefined) this.newest = { znodes, at }
      await next
      clearTimeout(timer)
    }
  }
}

/** A slow response must not count as a failure in the tests that list the failures. */
const withoutHurry = { ...sources.znodes.pace, deadlineMs: DEADLINE_MS }

/** Kafka 3.9.1 ships ZooKeeper 3.8.4. */
describe.each(['3.9.1'])('a real ensemble, of Kafka %s', (kafka) => {
  let cluster: Cluster
  let watch: Watch
  beforeAll(async () => {
    cluster = await startCluster({ kafka, sessionTimeoutMs: 6_000, zookeeperConfig: ALL_WORDS })
    await cluster.createTopic({ name: 'test-topic', replicaAssignment: '2:3,3:1,1:2' })
    watch = new Watch(cluster)
  })
  const others: Watch[] = []
  afterEach(() => {
    for (const other of others.splice(0)) other.stop()
  })
  afterAll(async () => {
    watch.stop()
    await cluster.destroy()
  })

  function unitAt(server: string): Unit {
    const found = cluster.zookeepers.find(({ host, port }) => addressText({ host, port }) === server)
    if (found === undefined) throw new Error(`no server at ${server}`)
    return `zk${found.id}`
  }
  const writer = (): Promise<ZookeeperWriter> => {
    const running = cluster.zookeepers.find(({ id }) => cluster.isRunning(`zk${id}`))
    if (running === undefined) throw new Error('no ZooKeeper server runs')
    return ZookeeperWriter.open(running)
  }

  it('reads the znodes that Kafka wrote', async () => {
    const other = new Watch(cluster, '/', withoutHurry)
    others.push(other)
    const znodes = await other.until('three brokers', ({ brokers }) => brokers?.size === 3)
    expect([...(znodes.brokers?.keys() ?? [])].sort()).toEqual([1, 2, 3])
    for (const { session } of znodes.brokers?.values() ?? []) expect(session).toMatch(/^0x[1-3][0-9a-f]{14}$/)
    expect([...(znodes.brokers?.keys() ?? [])]).toContain(znodes.controller?.id)
    expect(znodes.topics).toContain('test-topic')
    expect(znodes.deletions?.size).toBe(0)
    expect(znodes.membership?.members.map((member) => [member.id, member.role])).toEqual(
      [1, 2, 3].map((n) => [n, 'participant']),
    )
    expect(znodes.session.timeoutMs).toBe(9_001)
    expect(other.counters.failures).toEqual([])
  })

  it('asks for a poll when a broker registration is added or removed, and reports it', async () => {
    const kafkaNodes = await writer()
    await watch.until('connected', () => true)
    const atFirst = watch.alerts
    await kafkaNodes.create('/brokers/ids/99', '{}', true)
    await watch.until('broker 99', ({ brokers }) => brokers?.has(99) === true)
    const whenAdded = watch.alerts
    expect(whenAdded).toBeGreaterThan(atFirst)
    await kafkaNodes.close()
    await watch.until('broker 99 gone', ({ brokers }) => brokers?.has(99) === false)
    expect(watch.alerts).toBeGreaterThan(whenAdded)
  })

  it('lists 30,000 topics under a chroot in which one znode is unreadable', async () => {
    const root = await writer()
    for (const path of ['/other', '/other/brokers', '/other/brokers/ids', '/other/brokers/topics'])
      await root.create(path)
    await root.create('/other/controller', '3')
    await root.hide('/other/controller')
    const names = Array.from({ length: 30_000 }, (_, i) => `${'t'.repeat(45)}${String(i).padStart(5, '0')}`)
    for (let i = 0; i < names.length; i += 1_000) {
      await Promise.all(names.slice(i, i + 1_000).map((name) => root.create(`/other/brokers/topics/${name}`)))
    }
    await root.close()
    const other = new Watch(cluster, '/other', withoutHurry)
    others.push(other)
    const from = performance.now()
    const znodes = await other.until('topics', ({ topics }) => topics !== undefined)
    process.stdout.write(`${kafka}: 30,000 topics after ${(performance.now() - from).toFixed(0)} ms\n`)
    expect(znodes.topics).toEqual(new Set(names))
    expect(znodes.brokers).toEqual(new Map())
    expect(znodes.controller).toBeUndefined()
    expect(other.counters.failures.map(([, reason]) => reason)).toEqual(['auth'])
  })

  it('keeps its session when its server is killed', async () => {
    const before = await watch.until('connected', () => true)
    const unit = unitAt(before.server)
    const from = performance.now()
    await cluster.act('kill', unit)
    const after = await watch.until('another server', ({ server }) => server !== before.server)
    const ms = performance.now() - from
    process.stdout.write(`${kafka}: another server ${ms.toFixed(0)} ms after a kill\n`)
    expect(after.session.id).toBe(before.session.id)
    await cluster.act('start', unit)
  })

  it('moves to another server when its server is paused', async () => {
    const before = await watch.until('connected', () => true)
    const unit = unitAt(before.server)
    await sleep(3_000)
    const from = performance.now()
    await cluster.act('pause', unit)
    const after = await watch.until('another server', ({ server }) => server !== before.server)
    const ms = performance.now() - from
    process.stdout.write(
      `${kafka}: another server ${ms.toFixed(0)} ms after a pause, session ${after.session.id === before.session.id ? 'kept' : 'lost'}\n`,
    )
    await cluster.act('resume', unit)
    expect(ms).toBeGreaterThan(2_500)
  })

  it('returns nothing while all servers are down, and everything after they return', async () => {
    await watch.until('connected', () => true)
    await Promise.all([1, 2, 3].map((id) => cluster.act('kill', `zk${id}`)))
    await waitUntil('silence', () => watch.failures > 3, DEADLINE_MS)
    const last = watch.newest
    // Wait for longer than the session timeout.
    await sleep(10_000)
    expect(watch.newest).toBe(last)
    await Promise.all([1, 2, 3].map((id) => cluster.act('start', `zk${id}`)))
    const from = performance.now()
    const znodes = await watch.until('back', ({ topics }) => topics !== undefined)
    process.stdout.write(`${kafka}: back ${(performance.now() - from).toFixed(0)} ms after the ensemble's start\n`)
    expect(znodes.topics).toContain('test-topic')
  })

  it('closes its session on shutdown instead of letting it expire', async () => {
    const other = new Watch(cluster)
    const { session } = await other.until('connected', () => true)
    const dump = async (): Promise<string> => {
      const texts = await Promise.all(cluster.zookeepers.map((server) => fourLetterWord(server, 'dump')))
      return texts.join('\n')
    }
    expect(await dump()).toContain(session.id)
    other.stop()
    await waitUntil('ended', async () => !(await dump()).includes(session.id), DEADLINE_MS)
    const logs = cluster.zookeepers.flatMap(({ logFiles }) => logFiles.map((file) => readFileSync(file, 'utf8')))
    expect(logs.filter((log) => log.includes(`Expiring session ${session.id}`))).toHaveLength(0)
  })
})

async function fourLetterWord(
  { host, port }: { readonly host: string; readonly port: number },
  word: string,
): Promise<string> {
  const { connect } = await import('node:net')
  const socket = connect({ host, port })
  socket.write(word)
  const chunks: Buffer[] = []
  for await (const chunk of socket) chunks.push(chunk as Buffer)
  return Buffer.concat(chunks).toString()
}
