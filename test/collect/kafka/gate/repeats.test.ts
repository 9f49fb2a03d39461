import { expect, it } from 'vitest'
import type { Call } from '../../../../src/collect/kafka/api.ts'
import { withheld } from '../../../../src/collect/kafka/gate/lane.ts'
import { noSymptoms } from '../../../../src/collect/kafka/gate/symptoms.ts'
import type { ReceivedRequest } from '../../../../testbed/fake-kafka/broker.ts'
import { callOf, deadlineMs, GatedBrokers } from '../../../support/gated-brokers.ts'

const [offsets, logDirs, fetch] = [
  callOf('ListOffsets', undefined, 'first'),
  callOf('DescribeLogDirs'),
  callOf('Fetch'),
]
const day = 86_400

async function scene(isOneShot = false) {
  const cluster = new GatedBrokers('3.9 with ZooKeeper', isOneShot)
  const broker = await cluster.add()
  const { address, handlers } = broker
  await cluster.pass(60)
  const send = async (call: Call<unknown>) => {
    void cluster.pool().request(address, () => call, deadlineMs)
    await cluster.settle()
  }
  /** Sends `call`, and lets the network lose the next `times` requests of its API. */
  const lose = (call: Call<unknown>, times = 1, then?: (request: ReceivedRequest) => unknown) => {
    handlers.onRequest = (request) => {
      if (request.api !== call.api || times-- <= 0) return
      handlers.link.drop([request.socket])
      then?.(request)
    }
    return send(call)
  }
  const isRead = async (call: Call<unknown>) => (await cluster.ask(broker, call)).ok
  return { ...broker, cluster, broker, send, lose, isRead }
}

it('repeats the same request after 10 s, after 5 minutes, and then daily', async () => {
  const { cluster, handlers, send } = await scene()
  handlers.block(({ api }) => api === offsets.api)
  await send(offsets)
  const held = []
  for (const seconds of [9, 1, 299, 1, day - 1, 1]) {
    await cluster.pass(seconds)
    held.push(handlers.held.length)
  }
  expect(held).toEqual([1, 2, 2, 3, 3, 4])
  expect(new Set(handlers.held.map(({ body }) => body.toString()))).toEqual(new Set(['first']))
})

it('confirms a request as stuck only once its repeat is unanswered, and closes the repeat after a late response', async () => {
  const { cluster, handlers, fake, gate, send } = await scene()
  handlers.block(({ api }) => api === offsets.api)
  await send(offsets)
  await cluster.pass(10)
  expect(gate.unanswered.map(({ isConfirmed }) => isConfirmed)).toEqual([undefined])
  await cluster.pass(3)
  expect(gate.unanswered).toMatchObject([{ isConfirmed: true }])
  handlers.link.drop(handlers.held.slice(1).map(({ socket }) => socket))
  handlers.thaw()
  await cluster.pass(1)
  expect([gate.unanswered.length, fake.open.size]).toEqual([0, 1])
})

it('recovers from any number of lost requests, in one lane or two', async () => {
  const { cluster, lose, isRead } = await scene()
  for (let round = 0; round < 4; round++) {
    await lose(logDirs)
    await lose(offsets)
    await cluster.pass(10)
    expect(await isRead(offsets)).toBe(true)
    await cluster.pass(1)
    expect(await isRead(logDirs)).toBe(true)
  }
})

it('repeats a request although three were lost, if the probes failed at the same time', async () => {
  const { cluster, broker, lose, isRead } = await scene()
  for (const call of [logDirs, callOf('ListGroups'), offsets]) await lose(call)
  cluster.interruptProbes(broker, 'hung')
  await cluster.pass(10)
  expect(await isRead(offsets)).toBe(true)
})

it.each([
  [offsets.api, true],
  [fetch.api, false],
])('a partial response to %s proves that no thread is held: %s', async (api, isProof) => {
  const { cluster, gate, lose } = await scene()
  cluster.symptoms = { ...noSymptoms, isOutOfSync: isProof }
  await lose(callOf(api), 1, ({ socket, correctResponse }) => socket.write(correctResponse.subarray(0, 6)))
  await cluster.pass(10)
  expect(gate.mayHoldThread).toBe(!isProof)
})

it('does not count a repeat that a proxy refuses', async () => {
  const { cluster, lose, isRead } = await scene()
  await lose(offsets)
  await cluster.pass(5)
  await lose(offsets, 4, ({ socket }) => socket.destroy())
  for (let i = 0; i < 5; i++) await cluster.pass(5)
  expect(await isRead(offsets)).toBe(true)
})

it('still counts a blocked request after a proxy has closed its connection', async () => {
  const { cluster, handlers, fake, send } = await scene()
  handlers.block(({ api }) => api === offsets.api)
  await send(offsets)
  for (let i = 0; i < 30; i++) {
    const earlier = [...fake.open]
    await cluster.pass(1)
    for (const socket of earlier) socket.destroy()
    await send(offsets)
  }
  expect(handlers.maxHeld).toBe(2)
})

it('sends no Fetch for 5 minutes after a lost one, and for a day after the next', async () => {
  const { cluster, fake, lose, isRead } = await scene()
  for (const seconds of [300, day]) {
    await lose(fetch)
    await cluster.pass(seconds - 1)
    expect([await isRead(fetch), await isRead(logDirs)]).toEqual([false, true])
    await cluster.pass(1)
    expect(await isRead(fetch)).toBe(true)
  }
  expect(fake.count('Fetch')).toBe(4)
})

it('keeps reading offsets while three other requests are blocked, until the broker shows a symptom', async () => {
  const { cluster, broker, handlers, gate, send, isRead } = await scene()
  handlers.block(({ api }) => api === logDirs.api)
  await send(logDirs)
  for (const seconds of [10, 300, 10]) {
    await cluster.pass(seconds)
    expect(await isRead(offsets)).toBe(true)
  }
  expect(handlers.held).toHaveLength(3)
  cluster.symptoms = { ...noSymptoms, isOutOfSync: true }
  expect(await cluster.ask(broker, offsets)).toBe(withheld)
  expect(gate.unanswered).toMatchObject([{ withholdsOffsets: true }])
})

it("asks for topic configs again when another broker's wait for ZooKeeper ends", async () => {
  const { cluster, handlers, send, isRead } = await scene()
  const [other, call] = [await cluster.add(), callOf('DescribeConfigs', 'topics')]
  for (const each of [handlers, other.handlers]) each.block(({ api }) => api === call.api)
  await send(call)
  for (const seconds of [10, 300, 700]) await cluster.pass(seconds)
  await cluster.ask(other, call)
  for (const each of [handlers, other.handlers]) each.thaw()
  await cluster.pass(1)
  expect(await isRead(call)).toBe(true)
})

it('holds no fourth handler if a probe fails together with a repeat', async () => {
  const { cluster, broker, handlers, send } = await scene()
  handlers.block(({ api }) => api !== 'ApiVersions')
  for (const call of [logDirs, offsets]) await send(call)
  await cluster.pass(10)
  cluster.interruptProbes(broker, 'hung')
  for (const seconds of [5, 300, 3_600]) await cluster.pass(seconds)
  expect(handlers.maxHeld).toBe(3)
})

it('repeats a lost request while another one is blocked', async () => {
  const { cluster, handlers, send, lose, isRead } = await scene()
  handlers.block(({ api }) => api === logDirs.api)
  await send(logDirs)
  await cluster.pass(10)
  await lose(callOf('ListGroups'))
  for (const seconds of [day, 1]) await cluster.pass(seconds)
  expect([await isRead(callOf('ListGroups')), handlers.maxHeld]).toEqual([true, 3])
})

it.each([
  ['a broker', true, 2],
  ['a proxy, however often', false, 3],
])('repeats during a symptom after the restart of %s, which stayed listed', async (_, isFree, maxHeld) => {
  const { cluster, broker, handlers, fake, send, isRead } = await scene()
  handlers.block(({ api }) => api === offsets.api)
  await send(offsets)
  cluster.symptoms = { ...noSymptoms, isOutOfSync: true }
  await cluster.pass(60)
  for (let restarts = 0; restarts < 4; restarts++) {
    fake.dropAll()
    if (isFree) handlers.thaw()
    cluster.interruptProbes(broker, 'refused', undefined, 8_000)
    await cluster.pass(6)
  }
  expect([await isRead(offsets), handlers.maxHeld]).toEqual([isFree, maxHeld])
})

it("counts a request that the gate never let through as withheld, not as the broker's failure", async () => {
  const { cluster, broker, handlers } = await scene(true)
  handlers.block(({ api }) => api !== 'ApiVersions')
  for (const call of [logDirs, callOf('ListGroups')]) void cluster.pool().request(broker.address, () => call, 10_000)
  await cluster.settle()
  expect(await cluster.ask(broker, offsets)).toBe(withheld)
})

it('lets the check command hold two handlers, and repeat no request', async () => {
  const { cluster, handlers, send } = await scene(true)
  handlers.block(({ api }) => api !== 'ApiVersions')
  for (const call of [offsets, logDirs, callOf('ListGroups'), callOf('DescribeConfigs')]) await send(call)
  for (const seconds of [10, 300]) await cluster.pass(seconds)
  expect(handlers.maxHeld).toBe(2)
})

it.each([
  ['at once', 1, true],
  ['a minute later', 60, false],
])('repeats one of three lost requests if the exporter is paused %s: %i s, %s', async (_, seconds, isRepeated) => {
  const { cluster, lose, isRead } = await scene()
  for (const call of [logDirs, callOf('ListGroups'), offsets]) await lose(call)
  await cluster.pass(seconds)
  cluster.stalledMs += 40_000
  for (const step of [40, 2]) await cluster.pass(step)
  expect(await isRead(offsets)).toBe(isRepeated)
})
