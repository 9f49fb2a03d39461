/** The ZooKeeper sources at their real pace, and the engine's verdict, with servers that answer every request late. */
import { once } from 'node:events'
import http from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Runner } from '../../../../src/collect/sources/runner.ts'
import { SourceCounters } from '../../../../src/collect/sources/source-status.ts'
import type { EnsembleSetup, Source } from '../../../../src/collect/sources/source.ts'
import { SessionsSource } from '../../../../src/collect/sources/zookeeper/sessions.ts'
import { ZnodesSource } from '../../../../src/collect/sources/zookeeper/znodes.ts'
import { ZooKeeperSource } from '../../../../src/collect/sources/zookeeper/zookeeper.ts'
import {
  judgeZookeeper,
  nextZookeeper,
  type ZookeeperMemory,
} from '../../../../src/engine/subjects/quorum/zookeeper.ts'
import type { Ensemble } from '../../../../src/model/facts/zookeeper.ts'
import { addressText, type Address } from '../../../../src/model/helpers/address.ts'
import { sources } from '../../../../src/model/sources.ts'
import { emptyView, type View } from '../../../../src/model/view.ts'
import { healthyResponses, startServer, type Behaviours } from '../../../support/ensembles.ts'
import { FakeZookeeper } from '../../../support/fake-zookeeper-session.ts'
import { notServing, refuses, sends, silence, type FakeZooKeeper } from '../../../support/fake-zookeeper.ts'
import { useFastClock } from '../../../support/stepped-clock.ts'
import { server as serverIn } from '../../../support/synced-server.ts'
import { seen } from '../../../support/views.ts'

useFastClock(40)
const clock = () => ({ mono: performance.now(), wall: Date.now() })
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

const lateBy = (ms: number, behaviours: Behaviours): Behaviours => ({
  every: (socket, word) => void setTimeout(() => (behaviours[word] ?? behaviours['every'])?.(socket, word), ms),
})

function member(id: number): Behaviours {
  const members = [1, 2, 3].map((each) => `server.${each}=zk${each}:1:2:participant`).join('\n')
  return healthyResponses(id === 1 ? 'leader' : 'follower', { conf: sends(`serverId=${id}\n${members}\nversion=1f`) })
}

/** Polls a source. The result returns its fact, or undefined while there is none or it is stale. */
function run<Fact>(
  name: 'zookeeper' | 'sessions' | 'znodes',
  create: (setup: EnsembleSetup) => Source<Fact>,
  addresses: readonly Address[],
  {
    view = emptyView,
    adminServers = [],
    onFact,
  }: { view?: View; adminServers?: string[]; onFact?: (fact: Fact) => void },
): () => Fact | undefined {
  const { pace } = sources[name]
  const counters = new SourceCounters(name, pace.maxAgeMs)
  let last: { readonly fact: Fact; readonly at: number } | undefined
  let alertedAt = -Infinity
  const trigger = (): void => runner.trigger()
  const alert = (): void => {
    alertedAt = performance.now()
    trigger()
  }
  const source = create({ servers: addresses, adminServers, tls: undefined, clock, counters, pace, trigger, alert })
  const runner = new Runner<Fact>(source, {
    clock,
    view: () => view,
    mode: () => (performance.now() - alertedAt < 5_000 ? 'alert' : 'calm'),
    takeBusyMs: () => 0,
    responseMs: () => counters.responseMs,
    report: (report) => {
      counters.polled(report, clock())
      if (report.fact === undefined) return
      last = { fact: report.fact, at: report.startedAt.mono }
      onFact?.(report.fact)
    },
    onUnexpectedError: (error) => expect.unreachable(String(error)),
  })
  runner.start()
  onTestFinished(() => runner.stop())
  return () => (last !== undefined && performance.now() - last.at <= counters.maxAgeMs ? last.fact : undefined)
}

function watch(servers: readonly FakeZooKeeper[], adminServers: string[] = []) {
  let memory: ZookeeperMemory | undefined
  const fact = run<Ensemble>(
    'zookeeper',
    (setup) => new ZooKeeperSource({ ...setup, perNamespace: false }),
    servers.map(({ address }) => address),
    {
      adminServers,
      onFact: (ensemble) => void (memory = nextZookeeper(memory, ensemble, undefined, performance.now())),
    },
  )
  return {
    states: () => servers.map(({ address }) => fact()?.servers.get(addressText(address))?.state).join(),
    available: () => memory && judgeZookeeper(memory, fact(), performance.now()).available,
  }
}

it('one slow response of an AdminServer that only supplies details does not keep the server slow', async () => {
  const body = JSON.stringify({ server_id: 1, error: null })
  const admin = http.createServer((_, response) => void setTimeout(() => response.end(body), 2_500))
  await once(admin.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => admin.close().closeAllConnections())
  const adminServers = [`http://127.0.0.1:${(admin.address() as AddressInfo).port}`]
  const { address } = await startServer(healthyResponses('leader', { conf: refuses }))
  let polls = 0
  const fact = run<Ensemble>(
    'zookeeper',
    (setup) => new ZooKeeperSource({ ...setup, perNamespace: false }),
    [address],
    {
      adminServers,
      onFact: () => (polls += 1),
    },
  )
  await sleep(60_000)
  polls = 0
  await sleep(30_000)
  const { state, slowMs } = fact()?.servers.get(addressText(address)) ?? {}
  expect({ state, slowMs, isCalm: polls < 15 }).toEqual({ state: 'leader', slowMs: undefined, isCalm: true })
})

/** The distinct values during the next `ms`. */
async function valuesFor<T>(ms: number, value: () => T): Promise<readonly T[]> {
  const values = new Set([value()])
  for (let passedMs = 0; passedMs < ms; passedMs += 200) values.add(await sleep(200).then(value))
  return [...values]
}

async function msUntil(holds: () => boolean): Promise<number> {
  const startedAt = performance.now()
  while (!holds() && performance.now() - startedAt < 100_000) await sleep(40)
  return performance.now() - startedAt
}

/** Each server answers late by its delay. */
const ensembleOf = (delays: readonly number[]): Promise<FakeZooKeeper[]> =>
  Promise.all(delays.map((ms, i) => startServer(ms === 0 ? member(i + 1) : lateBy(ms, member(i + 1)))))

function ledBy(address: Address): View {
  const name = addressText(address)
  const ensemble = { addresses: [name], servers: new Map([[name, serverIn('leader')]]), memberships: new Map() }
  return { ...emptyView, zookeeper: seen(ensemble) }
}

describe.each([2_500, 20_000])('if each request takes %i ms', (ms) => {
  it('the servers are up from their first response on, and the quorum is available', async () => {
    const { states, available } = watch(await ensembleOf([ms, ms, ms]))
    expect(await valuesFor(ms + 2_000, available)).not.toContain(false)
    expect(await valuesFor(5 * ms, () => `${states()} ${available()}`)).toEqual(['leader,follower,follower true'])
  })

  it('the state is read from the AdminServer', async () => {
    const body = JSON.stringify({ version: '3.8.4', server_state: 'standalone', error: null })
    const admin = http.createServer((_, response) => void setTimeout(() => response.end(body), ms))
    await once(admin.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => admin.close().closeAllConnections())
    const url = `http://127.0.0.1:${(admin.address() as AddressInfo).port}`
    const { states } = watch([await startServer({ every: refuses })], [url])
    await sleep(2 * ms + 6_000)
    expect(await valuesFor(4 * ms, states)).toEqual(['standalone'])
  })

  it('the sessions of dump and cons stay known', async () => {
    const dump = (): string => {
      const [, day, month, year, time] = new Date(Date.now() + 14_000).toUTCString().split(' ')
      return `SessionTracker dump:\nSession Sets (1)/(1):\n1 expire at Sun ${month} ${day} ${time} UTC ${year}:\n\t0xa\nephemeral nodes dump:\nSessions with Ephemerals (1):\n0xa:\n\t/brokers/ids/1\nConnections dump:\n`
    }
    const cons = sends(' /127.0.0.1:41316[1](queued=0,recved=3,sent=3,sid=0xa,lop=PING,to=18000)\n')
    const server = await startServer(lateBy(ms, { cons, dump: (socket) => void socket.end(dump()) }))
    const fact = run('sessions', (setup) => new SessionsSource({ ...setup, chroot: '/' }), [server.address], {
      view: ledBy(server.address),
    })
    await sleep(ms + 3_000)
    const known = () => `${fact()?.dump?.sessions.get('0xa')?.broker} ${fact()?.servers.size}`
    expect(await valuesFor(4 * ms, known)).toEqual(['1 1'])
  })

  it('the znodes are read over one connection, which gets a ping in every third of the session timeout', async () => {
    const server = await FakeZookeeper.start()
    onTestFinished(() => server.kill())
    server.delayMs = ms
    for (const path of ['/brokers', '/brokers/ids', '/brokers/ids/1']) server.ensemble.set(path, '{"host":"h"}', 1n)
    const fact = run('znodes', (setup) => new ZnodesSource({ ...setup, chroot: '/' }), [server.address], {
      view: ledBy(server.address),
    })
    await sleep(20 * ms + 10_000)
    const pings = () => server.requests.filter((request) => request === 'ping').length
    const before = pings()
    expect(await valuesFor(40_000, () => `${fact()?.connection} ${fact()?.brokers?.size}`)).toEqual(['1 1'])
    expect(pings() - before).toBeGreaterThanOrEqual(15)
  })
})

describe('a lost quorum', () => {
  it.each([
    ['a slow follower', [0, 0, 20_000], [0, 1]],
    ['a slow leader', [20_000, 0, 0], [1, 2]],
  ])('shows within 2 s of a kill beside %s', async (_, delays, killed) => {
    const servers = await ensembleOf(delays)
    const { available } = watch(servers)
    await sleep(65_000)
    expect(available()).toBe(true)
    const victims = servers.filter((_server, i) => killed.includes(i))
    await Promise.all(victims.map((server) => server.kill()))
    expect(await msUntil(() => available() === false)).toBeLessThan(2_000)
    await Promise.all(victims.map((server) => server.listen()))
  })

  it('shows if slow servers stop serving', async () => {
    const servers = await ensembleOf([2_500, 2_500, 2_500])
    const { available } = watch(servers)
    await sleep(15_000)
    for (const server of servers) server.behaviours = lateBy(2_500, { every: notServing })
    expect(await msUntil(() => available() === false)).toBeLessThan(45_000)
  })
})

describe('a paused server', () => {
  it.each([
    ['beside a slow one', [0, 0, 7_000], false],
    ['right after an overload', [7_000, 7_000, 7_000], true],
  ])('is hung within 8 s %s, and holds few connections', async (_, delays, ends) => {
    const servers = await ensembleOf(delays)
    const { states } = watch(servers)
    await sleep(30_000)
    if (ends) servers.forEach((server, i) => (server.behaviours = member(i + 1)))
    await sleep(10_000)
    for (const server of servers.slice(1, 2)) server.behaviours = { every: silence }
    expect(await msUntil(() => states() === 'leader,hung,follower')).toBeLessThan(8_000)
    // Four attempts of one command, and the idle connection.
    expect(Math.max(...(await valuesFor(80_000, () => servers[1]?.open.size ?? 0)))).toBeLessThanOrEqual(5)
  })
})
