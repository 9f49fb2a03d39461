/** The real sources, engine and `check`, against a cluster whose broker 1 blocks requests or loses connections. */
import { describe, expect, it, onTestFinished } from 'vitest'
import type { ApiName } from '../../../src/collect/kafka/api.ts'
import type { ReceivedRequest } from '../../../testbed/fake-kafka/broker.ts'
import { requestedConfigs } from '../../../testbed/fake-kafka/protocol/requests.ts'
import { RequestHandlers, type RequestFilter } from '../../../testbed/fake-kafka/request-handlers.ts'
import { lag, recordsPerSecond } from '../../../testbed/fake-kafka/services/mock.ts'
import {
  adminVersions,
  commonConfigs,
  inSync,
  kafka,
  topicConfigs,
  type Service,
} from '../../../testbed/fake-kafka/services/service.ts'
import { series } from '../../../testbed/scenes/exposition.ts'
import { prepareWatch } from './watch.ts'

const kraft: Service = { ...kafka, versions: { ...kafka.versions, DescribeProducers: [0, 0] } }
const withZookeeper: Service = {
  ...kafka,
  versions: { ...adminVersions, DescribeProducers: [0, 0], LeaderAndIsr: [0, 7] },
  namesController: true,
  brokerConfigs: { ...commonConfigs, 'process.roles': '' },
}
const audit = { configs: topicConfigs, place: () => ({ ...inSync([2, 3, 1]), isr: [2, 3] }) }
const catchingUp: Service = { ...kraft, topics: { ...kraft.topics, audit } }
const outOfSync: Service = { ...kraft, topics: { ...kraft.topics, audit: { ...audit, stuckOn: 1 } } }

const anyOf =
  (...apis: readonly ApiName[]): RequestFilter =>
  ({ api }) =>
    apis.includes(api)
const needsLog = anyOf('Produce', 'Fetch', 'DescribeProducers')
const needsLock = anyOf('ListOffsets', 'OffsetForLeaderEpoch', 'OffsetFetch', 'DescribeGroups', 'ListTransactions')
const hungDisk: RequestFilter = (request) =>
  needsLog(request) || needsLock(request) || request.api === 'DescribeLogDirs'
const topicResource = 2
const needsZookeeper: RequestFilter = (request) =>
  request.api === 'DescribeConfigs' && requestedConfigs(request).some(({ type }) => type === topicResource)
const unanswered = /Broker 1 responds, but has not answered a request for its \w+/

/** An hour takes over a minute of CPU time, so only `npm run suite -- services` runs it. See also gate/bound.test.ts. */
const blockedSeconds = process.env['SERVICES'] === 'full' ? 3_600 : 60

async function prepare(service = kraft, flags: readonly string[] = []) {
  const watched = await prepareWatch(service, flags)
  const { mock, view, pass } = watched
  const broker = mock.broker(1)
  const handlers = new RequestHandlers(broker)
  onTestFinished(() => handlers.stop())
  const last = new Map<ApiName, ReceivedRequest>()
  handlers.onRequest = (request) => void last.set(request.api, request)
  return {
    ...watched,
    broker,
    handlers,
    /** The last request of each API to broker 1. */
    last,
    /** Causes the fault while the next ListOffsets is on its way to broker 1. */
    inFlight: (fault: (request: ReceivedRequest) => void) =>
      watched.finish(
        new Promise<void>((resolve) => {
          handlers.onRequest = (request) => {
            if (request.api !== 'ListOffsets') return
            handlers.onRequest = () => undefined
            fault(request)
            resolve()
          }
        }),
      ),
    /** Lets time pass until the offsets of all partitions have been read again, or for 16 s. */
    secondsUntilOffsets: async (): Promise<number> => {
      const from = view.state().at.mono
      const areNew = () => view.state().view.offsets?.value.observedAt.every((at) => at >= from) === true
      let seconds = 0
      do await pass(1)
      while (++seconds < 16 && !areNew())
      return seconds
    },
  }
}

async function calm() {
  const watched = await prepare()
  watched.start()
  await watched.pass(6)
  expect(watched.view.status().level, watched.view.status().summary).toBe('ok')
  return watched
}

describe('a broker that blocks requests', () => {
  it(`keeps five of its handlers for ${blockedSeconds} s, with the canary and through a reload`, async () => {
    const flags = ['--canary.topic=canary', '--canary.create-topic', '--topic.record-times']
    const { handlers, pass, reload, view, last, mock, start } = await prepare(withZookeeper, flags)
    start()
    await pass(15)
    handlers.block((request) => hungDisk(request) || needsZookeeper(request))
    await pass(20)
    await reload(['--kafka.client-id=reloaded'])
    await pass(blockedSeconds - 20)
    expect(last.get('Metadata')?.clientId).toBe('reloaded')
    const held = handlers.held.map(({ api }) => api)
    expect(held).toContain('Produce')
    expect(held.length, held.join()).toBeLessThanOrEqual(3)
    expect(view.status().summary).toContain('Broker 1')
    expect([...mock.unexpected]).toEqual([])
  })

  it('is named in the status, and no other broker may stop until its handlers are unblocked', async () => {
    const { handlers, pass, view, secondsUntilOffsets } = await calm()
    const mayStop = () => view.mayStop(new URLSearchParams('broker=2'))
    expect(mayStop()).toMatchObject({ answer: 'yes' })
    handlers.block(hungDisk)
    await pass(15)
    expect(view.status().level).not.toBe('ok')
    expect(JSON.stringify(view.status())).toMatch(unanswered)
    expect(mayStop()?.answer).toMatch(/^(no|unknown)$/)
    handlers.thaw()
    expect(await secondsUntilOffsets()).toBeLessThanOrEqual(5)
    await pass(15)
    expect(view.status().level, view.status().summary).toBe('ok')
    expect(mayStop()).toMatchObject({ answer: 'yes' })
  })

  it('stays within the bound if a proxy closes all connections for a second, again and again', async () => {
    const { broker, handlers, pass } = await calm()
    handlers.block(hungDisk)
    await pass(10)
    const { connected } = broker
    for (let i = 0; i < 2; i++) {
      broker.resetAll()
      broker.connected = (socket) => void socket.destroy()
      await pass(1)
      broker.connected = connected
      await pass(8)
    }
    expect(handlers.maxHeld).toBeLessThanOrEqual(3)
  })

  it('has at most three handlers held by a lock on its configs, even when the probes reconnect', async () => {
    const { broker, handlers, start, pass, secondsUntilOffsets } = await prepare()
    handlers.block(anyOf('DescribeConfigs'))
    start()
    for (let i = 0; i < 3; i++) {
      await pass(17)
      broker.resetAll()
    }
    expect(handlers.maxHeld).toBeLessThanOrEqual(3)
    expect(await secondsUntilOffsets()).toBeLessThanOrEqual(6)
  })

  it('has at most two handlers held by the check command, which advises no second run', async () => {
    const watched = await prepare()
    watched.handlers.block(hungDisk)
    const result = await watched.check()
    expect(watched.handlers.maxHeld).toBeLessThanOrEqual(2)
    expect(result.exitCode).not.toBe(0)
    const text = JSON.stringify(result)
    expect(text).toMatch(unanswered)
    expect(text).toContain('Do not repeat this check')
    expect(text).not.toMatch(/(run it|check) again|--timeout/i)
  })

  it('makes the check command warn against a second run if the broker waits for ZooKeeper', async () => {
    const watched = await prepare({ ...withZookeeper, brokers: [1] })
    watched.handlers.block(needsZookeeper)
    const text = JSON.stringify(await watched.check('--assume-quorum'))
    expect(watched.handlers.maxHeld).toBe(1)
    expect(text).toContain('Do not repeat this check')
    expect(text).not.toMatch(/(run it|check) again|--timeout/i)
  })
})

type Story = (watched: Awaited<ReturnType<typeof calm>>) => unknown

describe('offsets return', () => {
  it.each<readonly [number, string, Story]>([
    [
      5,
      'the restart of a blocked broker',
      async ({ broker, handlers, pass }) => {
        handlers.block(hungDisk)
        await pass(12)
        handlers.kill()
        await pass(5)
        await broker.listen()
      },
    ],
    [
      5,
      'a cut',
      async ({ handlers: { link }, pass }) => {
        link.cut()
        await pass(15)
        link.heal()
      },
    ],
    [
      5,
      'a cut that delays a request',
      async ({ handlers: { link }, pass, inFlight }) => {
        await inFlight(() => link.cut())
        await pass(15)
        link.heal()
      },
    ],
    // A probe replaces a silent connection only every 10 s.
    [
      15,
      'a cut that loses a request',
      async ({ broker, handlers: { link }, pass, inFlight }) => {
        await inFlight(() => link.cut())
        await pass(15)
        link.drop(broker.open)
        link.heal()
      },
    ],
    [10, 'a proxy drops all connections', ({ broker, handlers }) => handlers.link.drop(broker.open)],
    [
      15,
      'a proxy drops one request',
      ({ handlers, inFlight }) => inFlight(({ socket }) => handlers.link.drop([socket])),
    ],
    [
      15,
      'a proxy drops all connections and a request',
      ({ broker, handlers, inFlight }) => inFlight(() => handlers.link.drop(broker.open)),
    ],
    [
      10,
      'a proxy drops the idle connection for offsets',
      ({ broker, handlers, last }) =>
        handlers.link.drop([...broker.open].filter((socket) => socket === last.get('ListOffsets')?.socket)),
    ],
  ])('within %i s after %s', async (limit, _, story) => {
    const watched = await calm()
    await story(watched)
    expect(await watched.secondsUntilOffsets()).toBeLessThanOrEqual(limit)
    expect(JSON.stringify(watched.view.status())).not.toMatch(unanswered)
  })
})

it.each([
  ['KRaft', kraft],
  ['ZooKeeper', withZookeeper],
])('with %s, waits for an exhausted request quota, and names it while it lasts', async (_, service) => {
  const { handlers, start, pass, view, secondsUntilOffsets } = await prepare(service)
  start()
  await pass(6)
  handlers.throttleMs = 1_000
  for (let i = 0; i < 6; i++) expect(await secondsUntilOffsets()).toBeLessThan(15)
  expect(JSON.stringify(view.status())).toContain('request quota is exhausted on broker 1')
  expect(JSON.stringify(view.status())).not.toMatch(/Check the disk|has not answered/)
  handlers.throttleMs = 0
  await pass(25)
  expect(JSON.stringify(view.status())).not.toContain('quota')
})

it('reports a blocked request under an exhausted quota', async () => {
  const { handlers, pass, view } = await calm()
  handlers.throttleMs = 1_000
  await pass(10)
  handlers.block(needsLock)
  await pass(25)
  expect(JSON.stringify(view.status())).toMatch(unanswered)
})

describe('the age of consumer lag is estimated', () => {
  it.each([
    ['with a Fetch from a healthy broker', kraft, anyOf(), true],
    ['without a Fetch while a write is stuck', kraft, needsLog, false],
    ['without a Fetch from a broker that is out of sync', outOfSync, anyOf(), false],
    ['with a Fetch from a broker that catches up', catchingUp, anyOf(), true],
  ])('%s', async (_, service, blocks, isFetched) => {
    const { handlers, start, run, last } = await prepare(service)
    handlers.block(blocks)
    start()
    const dated = series(await run(45), 'kafka_ha_consumergroup_lag_seconds')
    expect(last.has('Fetch')).toBe(isFetched)
    const seconds: unknown = expect.closeTo(lag / recordsPerSecond, -1)
    expect(Object.values(dated ?? {})).toEqual([seconds, seconds, seconds])
  })
})
