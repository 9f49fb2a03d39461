/**
 * Both sides of the schedule of repeats: every lane recovers soon after a network fault that the probes do not notice,
 * and a broker that only looks like that loses at most three request handlers.
 */
import { describe, expect, it } from 'vitest'
import type { ApiName, ApiVersions } from '../../../../src/collect/kafka/api.ts'
import { metadataCall } from '../../../../src/collect/kafka/metadata.ts'
import { success } from '../../../../src/model/helpers/result.ts'
import type { ReceivedRequest } from '../../../../testbed/fake-kafka/broker.ts'
import { requestedTopicCount } from '../../../../testbed/fake-kafka/protocol/requests.ts'
import { callOf, deadlineMs, GatedBrokers, type GatedBroker } from '../../../support/gated-brokers.ts'

const polled = ['ListOffsets', 'ListGroups', 'Produce', 'DescribeLogDirs', 'Fetch'] as const
const stepSeconds = 2

/** Two brokers. As in the exporter, the topology is read from the first, and from the second only as a test. */
async function scene() {
  const cluster = new GatedBrokers()
  const [first, second] = [await cluster.add(), await cluster.add()]
  const pool = cluster.pool()
  /** When each request was last answered, in s. */
  const readAt = new Map<string, number>()
  const waiting = new Set<string>()
  const send = async ({ id, address }: GatedBroker, api: ApiName) => {
    const key = `${id} ${api}`
    if (waiting.has(key)) return
    waiting.add(key)
    if ((await pool.request(address, () => callOf(api), deadlineMs)).ok) readAt.set(key, seconds())
    waiting.delete(key)
  }
  const seconds = () => performance.now() / 1_000
  cluster.gates.requestAllTopics = (text) => {
    void send(text === first.text ? first : second, 'Metadata')
    return true
  }
  await cluster.pass(60)

  async function poll(forSeconds: number, apis: readonly ApiName[]) {
    for (let passed = 0; passed < forSeconds; passed += stepSeconds) {
      void send(first, 'Metadata')
      for (const broker of [first, second]) for (const api of apis) void send(broker, api)
      await cluster.pass(stepSeconds)
    }
  }
  const unreadSince = (since: number, apis: readonly ApiName[]) =>
    ['1 Metadata', ...[1, 2].flatMap((id) => apis.map((api) => `${id} ${api}`))].filter(
      (key) => (readAt.get(key) ?? 0) <= since,
    )
  return { cluster, first, second, poll, seconds, unreadSince }
}

const closeSoon = ({ socket }: ReceivedRequest) => void setTimeout(() => socket.destroy(), 2_000)

// The lanes follow each other, one in each round of probes, and this test's rounds are slow.
describe.each([
  ['closes connections', 68 + 6 * stepSeconds, closeSoon],
  ['drops packets', 360, () => undefined],
])('after a fault that %s, every lane is read within %i s', (_, limit, afterLoss) => {
  it.each([
    [30, 'both brokers', polled],
    [600, 'both brokers', polled],
    [30, 'the second broker', polled],
    [600, 'the second broker', polled],
    [600, 'the second broker', ['ListOffsets']],
  ] as const)('%i s on the way to %s, with %j', async (faultSeconds, where, apis) => {
    const { first, second, poll, seconds, unreadSince } = await scene()
    const affected = where === 'both brokers' ? [first, second] : [second]
    await poll(4, apis)
    for (const { handlers } of affected) {
      handlers.onRequest = (request) => {
        if (request.api === 'ApiVersions') return
        handlers.link.drop([request.socket])
        afterLoss(request)
      }
    }
    await poll(faultSeconds, apis)
    expect(second.gate.unanswered).not.toEqual([])
    for (const { handlers } of affected) handlers.onRequest = () => undefined
    const endedAt = seconds()
    await poll(limit, apis)
    expect(unreadSince(endedAt, apis)).toEqual([])
    expect([first.gate.unanswered, second.gate.unanswered]).toEqual([[], []])
  })
})

it.each([
  [20, 'keeps connections open', () => undefined],
  [280, 'keeps connections open', () => undefined],
  [60, 'closes connections after 2 s', closeSoon],
])('an authorizer that needs %i s for a request holds three handlers, if the proxy %s', async (takes, _, onBusy) => {
  const { first, second, poll } = await scene()
  let maxBusy = 0
  for (const { fake } of [first, second]) {
    let busy = 0
    /** When the broker has answered each connection's requests, which it handles one at a time. */
    const freeAt = new WeakMap<object, number>()
    fake.behaviours.every = (request) => {
      const { api, socket, correctResponse } = request
      const respond = () => socket.writable && socket.write(correctResponse)
      const waitMs = Math.max(0, (freeAt.get(socket) ?? 0) - performance.now())
      if (api === 'ApiVersions') return void respond()
      freeAt.set(socket, performance.now() + waitMs + takes * 1_000)
      setTimeout(() => {
        if (socket.destroyed) return
        maxBusy = Math.max(maxBusy, ++busy)
        onBusy(request)
        setTimeout(() => void (busy--, respond()), takes * 1_000 - 1)
      }, waitMs)
    }
  }
  // After ten minutes, the fake would close these connections as idle.
  await poll(590, ['ListOffsets', 'ListGroups'])
  expect(maxBusy).toBe(3)
})

describe('the test before a renewal of metadata', () => {
  /** Brokers whose authorizer is asked about every topic that a request names. `poll` says whether all were read. */
  async function authorizing(others = 0) {
    const cluster = new GatedBrokers()
    const broker = await cluster.add()
    const brokers = [broker]
    while (brokers.length <= others) brokers.push(await cluster.add())
    const pool = cluster.pool()
    const states = brokers.map(({ address }) => ({ address, isWaiting: false, isRead: false }))
    const allTopics = (versions: ApiVersions) => {
      const call = metadataCall(versions, 'all')
      return call && { ...call, decode: success }
    }
    async function poll(seconds: number): Promise<boolean> {
      for (const state of states) state.isRead = false
      for (let passed = 0; passed < seconds; passed += stepSeconds) {
        for (const state of states.filter(({ isWaiting }) => !isWaiting)) {
          state.isWaiting = true
          void pool.request(state.address, allTopics, deadlineMs).then(({ ok }) => {
            state.isWaiting = false
            state.isRead ||= ok
          })
        }
        await cluster.pass(stepSeconds)
      }
      return states.every(({ isRead }) => isRead)
    }
    await poll(4)
    return { ...broker, brokers, poll }
  }
  const namesTopics = (request: ReceivedRequest): boolean =>
    request.api === 'Metadata' && requestedTopicCount(request) !== 0

  it('leaves three handlers in a hung authorizer, and reads again once that responds', async () => {
    const { handlers, poll } = await authorizing()
    handlers.block(namesTopics)
    expect([await poll(580), handlers.maxHeld]).toEqual([false, 3])
    handlers.thaw()
    expect(await poll(10)).toBe(true)
  })

  it('is not sent again for a day if a proxy has closed its connection', async () => {
    const { handlers, poll } = await authorizing()
    handlers.block(namesTopics)
    handlers.onRequest = (request) => {
      if (namesTopics(request)) closeSoon(request)
    }
    expect([await poll(700), handlers.maxHeld]).toEqual([false, 3])
  })

  it('goes to one broker at a time, so that all are read again after a hang that outlasts the first test', async () => {
    const { brokers, poll } = await authorizing(2)
    for (const { handlers } of brokers) {
      handlers.block(namesTopics)
      handlers.onRequest = (request) => {
        if (namesTopics(request)) closeSoon(request)
      }
    }
    await poll(200)
    expect(brokers.map(({ handlers }) => handlers.maxHeld).sort()).toEqual([2, 2, 3])
    for (const { handlers } of brokers) {
      handlers.thaw()
      handlers.onRequest = () => undefined
    }
    expect(await poll(220)).toBe(true)
  })

  it.each(['answered', 'refused'])('allows a renewal if only large responses were lost, and it is %s', async (test) => {
    const { handlers, poll } = await authorizing()
    const refuseTest = (request: ReceivedRequest): void => {
      if (test === 'refused' && request.api === 'Metadata' && requestedTopicCount(request) === 1)
        request.socket.destroy()
    }
    handlers.onRequest = (request) => {
      refuseTest(request)
      if (request.api !== 'Metadata' || requestedTopicCount(request) !== undefined) return
      handlers.link.drop([request.socket])
      closeSoon(request)
    }
    expect(await poll(200)).toBe(false)
    handlers.onRequest = refuseTest
    expect(await poll(76)).toBe(true)
  })
})

it('a hung disk holds three handlers, also if a request for metadata is lost later', async () => {
  const { first, second, poll } = await scene()
  second.handlers.block(({ api }) => api === 'ListOffsets' || api === 'DescribeLogDirs')
  await poll(450, ['ListOffsets', 'DescribeLogDirs'])
  first.handlers.onRequest = ({ api, socket }) => {
    if (api !== 'Metadata') return
    first.handlers.link.drop([socket])
    first.handlers.onRequest = () => undefined
  }
  await poll(400, ['ListOffsets', 'DescribeLogDirs'])
  expect(first.gate.lane('metadata').lastRecovery).toBeDefined()
  expect(second.handlers.maxHeld).toBe(3)
  expect(second.fake.count('Metadata')).toBeLessThanOrEqual(2)
})

it('sends a request for metadata that is never answered as often as any client, and keeps reporting it', async () => {
  const { cluster, first, poll } = await scene()
  first.handlers.block(({ api }) => api === 'Metadata')
  await poll(20, [])
  const held = []
  for (const seconds of [280, 20, 280, 20]) {
    await cluster.pass(seconds)
    held.push(first.handlers.held.length)
    expect(first.gate.unanswered).toMatchObject([{ subject: 'topics', isConfirmed: true }])
  }
  expect(held).toEqual([2, 3, 3, 4])
})
