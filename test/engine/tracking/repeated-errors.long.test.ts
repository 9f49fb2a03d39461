import { describe, expect, it } from 'vitest'
import { steadyAdviceOf } from '../../../src/answers/advice/full-advice.ts'
import { statusOf } from '../../../src/answers/status/status.ts'
import { parsePage } from '../../../src/collect/logs/remote/page-schema.ts'
import { Feed } from '../../../src/commands/sidecar/feed.ts'
import { repeatedErrorOf } from '../../../src/engine/questions/servers/repeated-errors.ts'
import { linesOf } from '../../../src/engine/questions/servers/log-writers.ts'
import { repeatedErrorIn, repeatedErrorQuote } from '../../../src/engine/subjects/repeated-errors.ts'
import type { Logs } from '../../../src/model/facts/logs.ts'
import { healthy, leaderless, quorumLost } from '../../../testbed/scenes/scenes.ts'
import { startedAt, type TestStore } from '../../../testbed/scenes/state.ts'
import { ensemble, notServing } from '../../../testbed/scenes/coordinators.ts'
import { logLine, parsedLog } from '../../support/parsed-log.ts'
import { ReplicatingCluster } from '../../support/replicating-cluster.ts'
import { running } from '../../support/restarts.ts'
import { run } from '../../../testbed/exporter/analyze.ts'

/**
 * Returns a log with one line for each second from `from` to `to`, counted from the start of the scenes. A `#` in the
 * text is replaced with the line's second.
 */
function repeated(text: string, from: number, to = from): string {
  return Array.from({ length: to - from + 1 }, (_, i) =>
    logLine(startedAt.wall + (from + i) * 1_000, text.replace('#', String(Math.abs(from + i)))),
  ).join('')
}

const parsed = (log: string): Logs => parsedLog([log])

const fetcher = (leader: number): string => `[ReplicaFetcher replicaId=3, leaderId=${leader}, fetcherId=0]`
const fetchWarning = (exception: string, leader = 1): string =>
  `WARN ${fetcher(leader)} Error in response for fetch request (type=FetchRequest) (kafka.server.ReplicaFetcherThread)\n${exception}`
const warning = (exception: string): string => `WARN [Thing id=3] Attempt # failed (kafka.Any)\n${exception}`
const wrongPassword = `ERROR ${fetcher(1)} Connection to node 1 (kafka1:#) failed authentication due to: Invalid username or password (kafka.Any)`
const slowSync =
  'WARN fsync-ing the write ahead log in SyncThread:3 took 40#ms (org.apache.zookeeper.server.persistence.FileTxnLog)'
const unknown = warning('a.b.OddException: no such key')
const statusWith = (store: TestStore, log: string) =>
  statusOf(store.receives('logs', parsed(log)).tick(100).state, { version: '', changes: [] })

describe('the repeated error of a server whose fault began at 0 s, while broker 2 and zk2 are down', () => {
  function quoteIn(log: string): string | undefined {
    const period = { from: startedAt.wall, until: startedAt.wall + 30_000, downPeers: [2, 'zk2'] }
    const line = repeatedErrorIn(linesOf(parsed(log)), period)
    return line && repeatedErrorQuote(line)
  }

  it.each([
    ['an error', repeated(wrongPassword, 1, 30), 'Invalid username or password'],
    ['a warning with an exception', repeated(unknown, 1, 30), '"Attempt 30 failed: no such key"'],
    ['why a fetch fails', repeated(fetchWarning('a.b.SslException: bad chain'), 1, 30), 'bad chain'],
    ['slow syncs that led up to it', repeated(slowSync, -60, 30) + repeated(unknown, 1, 30), 'fsync-ing'],
    ['slow syncs, despite one of yesterday', repeated(slowSync, -86_400) + repeated(slowSync, 1, 30), 'fsync-ing'],
    ['the new line beside an old one', repeated(wrongPassword, -10, 30) + repeated(unknown, 1, 30), 'no such key'],
    ['free of secrets', repeated(warning('a.b.OddException: got password=hunter2'), 1, 30), '[hidden]'],
  ])('is %s', (_, log, words) => {
    expect(quoteIn(log)).toContain(words)
  })

  it.each([
    ['a burst', repeated(wrongPassword, 1, 3)],
    ['what it logged while healthy', repeated(wrongPassword, -10, 30)],
    ['a burst that also came while healthy', repeated(unknown, -930, -900) + repeated(unknown, 1, 30)],
    ['about the qualified name of a down peer', repeated(warning('a.b.OddException: zk2.ns.svc'), 1, 30)],
    ['syncs that have long been slow', repeated(slowSync, -600, 30)],
    ['slow syncs that ended before it', repeated(slowSync, -60, -10)],
    ['a warning without an exception', repeated(warning(''), 1, 30)],
    ['a lost connection', repeated(fetchWarning('java.io.IOException: Connection to 1 was disconnected'), 1, 30)],
    ['about the id of a down peer', repeated(fetchWarning('a.b.SslException: bad chain', 2), 1, 30)],
    ['about the host of a down peer', repeated(warning('java.net.UnknownHostException: zk2: unknown'), 1, 30)],
  ])('is not %s', (_, log) => {
    expect(quoteIn(log)).toBeUndefined()
  })
})

describe('while broker 3 is down', () => {
  const down = (...ids: readonly number[]) => ({
    silent: Object.fromEntries(ids.map((id) => [id, 'refused' as const])),
    unlisted: ids,
  })
  const secondOf = (store: TestStore): number => Math.ceil((store.now.wall - startedAt.wall) / 1_000)
  const quoteOf = (store: TestStore, log: string) =>
    repeatedErrorOf(store.receives('logs', parsed(log)).tick(100).state, { kind: 'broker', id: '3' })

  it.each([120_000, 3_600_000])('an error last seen %i ms ago is quoted again if it returns', (pauseMs) => {
    const cluster = running()
    let log = ''
    for (let round = 0; round < 2; round++) {
      const from = secondOf(cluster.poll(500, down(3)))
      log += repeated(wrongPassword, from + 1, from + 19)
      expect(quoteOf(cluster.poll(20_000, down(3)), log)).toContain('Invalid username')
      expect(quoteOf(cluster.poll().poll(pauseMs), log)).toBeUndefined()
    }
  })

  it('its errors about a peer that was down are not quoted even after that peer returns', () => {
    const cluster = running().poll(500, down(1, 3))
    const log = repeated(wrongPassword, secondOf(cluster) + 1, secondOf(cluster) + 19)
    expect(quoteOf(cluster.poll(20_000, down(1, 3)), log)).toBeUndefined()
    expect(quoteOf(cluster.poll(500, down(3)).poll(2_000, down(3)), log)).toBeUndefined()
  })
})

it('shows no warning of a healthy server', () => {
  expect(statusWith(healthy(), repeated(unknown, -100, 0)).findings).toEqual(statusWith(healthy(), '').findings)
})

it('quotes the repeated error of a start that timed out, and not its cancellation', () => {
  const fatal =
    'ERROR [BrokerServer id=3] Fatal error during broker startup. Prepare to shutdown (kafka.server.BrokerServer)\njava.util.concurrent.CancellationException'
  const store = leaderless()
  expect(statusWith(store, repeated(wrongPassword, 5, 18)).advice).toMatch(/^Start broker 3.*Invalid username/)
  const { findings } = statusWith(store, repeated(wrongPassword, 5, 18) + repeated(fatal, 19))
  expect(steadyAdviceOf(store.state)).toMatch(
    /^Make sure that broker 3 can reach ZooKeeper.*repeats: .*Invalid username or password/,
  )
  expect(findings.map(({ text, advice }) => text + advice).join()).not.toContain('Cancellation')
})

it.each([
  [5, true],
  [-30, false],
])('analyze quotes a line that began %i s after a stop: %s', async (from, isQuoted) => {
  const own = (text: string, at: number): string => repeated(`INFO ${text} (kafka.server.BrokerServer)`, at)
  const { out } = await run(
    ['-'],
    [
      own('[KafkaRaftServer nodeId=3] Kafka Server started', -60),
      repeated(unknown, from, -1),
      own('Terminating process due to signal SIGTERM', 0),
      own('[BrokerServer id=3] shut down completed', 1),
      own('[BrokerServer id=3] Starting broker', 4),
      repeated(unknown, 5, 60),
    ].join(''),
  )
  expect(out.includes('3 kept logging: "Attempt')).toBe(isQuoted)
})

it('does not quote the previous process for a broker that is starting', () => {
  const start = repeated('INFO [BrokerServer id=3] Starting broker (kafka.server.BrokerServer)', 19)
  const { advice } = statusWith(leaderless(), repeated(wrongPassword, 5, 15) + start)
  expect(advice).toContain('it is starting')
  expect(advice).not.toContain('password')
})

it('quotes the error beside the step for a lost quorum, in unchanging words, while the line repeats', () => {
  const store = quorumLost()
  const adviceAfter = (seconds: number, lastLineAt: number): string => {
    const logs = parsed(repeated(slowSync, -20, lastLineAt))
    const newest = logs.newest.map((event) => ({ ...event, host: 'zk3' }))
    for (let i = 0; i < seconds; i++) {
      store.pass(1_000).receives('zookeeper', ensemble(notServing, notServing, notServing))
      store.receives('liveness', store.state.view.liveness?.value).receives('logs', { ...logs, newest })
    }
    return steadyAdviceOf(store.state)
  }
  const advice = adviceAfter(20, 2)
  expect(advice).toMatch(/^Check the network.* The log of ZooKeeper server zk3:2181 repeats: "fsync-ing/)
  expect(adviceAfter(2, 20)).toBe(advice)
  expect(adviceAfter(70, 20)).not.toContain('fsync-ing')
})

it('a sidecar serves warnings in a separate field', () => {
  const feed = new Feed(() => startedAt, false)
  feed.take(parsed(repeated(unknown, 0) + repeated(wrongPassword, 0)))
  expect(parsePage(JSON.stringify(feed.page('', 0)))).toMatchObject({
    value: { errors: [{ level: 'error' }], warnings: [{ level: 'warn' }] },
  })
})

describe('a broker that stays out of sync from 120 s on', () => {
  const error = (broker: number): string =>
    `ERROR [SocketServer brokerId=${broker}] Closing socket (kafka.network.Processor)\na.b.OddException: Invalid version`

  function adviceWith(log: string, isBlocked = true): string {
    const cluster = new ReplicatingCluster().run(120)
    if (isBlocked) cluster.block('3<1 3<2')
    for (let second = 0; second < 200; second += 2) {
      const { store } = cluster.run(2)
      store.receives('configs', cluster.configs).receives('logs', parsed(second > 20 ? log : ''))
    }
    return statusOf(cluster.store.state, { version: '', changes: [] }).advice
  }

  it.each([
    ['its own', 3, 'The log of broker 3 has: "Closing socket: Invalid version".'],
    ["its leader's", 1, 'The log of its leader, broker 1, has: "Closing socket: Invalid version".'],
  ])('has %s single error quoted after the advice', (_, broker, quote) => {
    expect(adviceWith(repeated(error(broker), 135))).toBe(`${adviceWith('')} ${quote}`)
  })

  it.each([
    ['an error from before the fault', repeated(error(1), 10)],
    ["a client's warning at its leader", repeated(error(1).replace('ERROR', 'WARN'), 125, 140)],
  ])('does not get %s', (_, log) => {
    expect(adviceWith(log)).toBe(adviceWith(''))
  })

  it('quotes no single error while all replicas are in sync', () => {
    expect(adviceWith(repeated(error(3), 135), false)).toBe('')
  })
})

it('hides the exception of a line that has a secret', () => {
  const line =
    'WARN [Thing id=3] Cannot apply ssl.key.password=hunter2 (kafka.Any)\njava.lang.IllegalArgumentException: cannot decode hunter2'
  const { errors } = parsed(repeated(line, 1))
  expect(errors).toMatchObject([{ exception: 'java.lang.IllegalArgumentException' }])
  expect(JSON.stringify(errors)).not.toContain('hunter2')
})

it('keeps the exception of a line whose request body is hidden as a precaution', () => {
  const line =
    'WARN [Thing id=3] Failed: FetchRequestData(replicaId=3) (kafka.Any)\njava.lang.IllegalStateException: odd'
  expect(parsed(repeated(line, 1)).errors).toMatchObject([{ exception: 'java.lang.IllegalStateException: odd' }])
})
