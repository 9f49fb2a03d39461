import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ConnectionTrial } from '../../../src/collect/kafka/connection-trial.ts'
import { Connection } from '../../../src/collect/kafka/connection.ts'
import { Logins } from '../../../src/collect/kafka/logins.ts'
import { saslAuthenticator } from '../../../src/collect/kafka/sasl.ts'
import { loginWithheld } from '../../../src/model/facts/throttling.ts'
import { silent } from '../../../testbed/fake-kafka/behaviours.ts'
import { answer, type ReceivedRequest } from '../../../testbed/fake-kafka/broker.ts'
import { plainServer, requireSasl } from '../../../testbed/fake-kafka/sasl.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { plain } from '../../support/connections.ts'
import { TestProber } from '../../support/probers.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const startBroker = useFakeBrokers()
const ignore = (): void => undefined
const deadlineMs = 1_500

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => void vi.useRealTimers())

/** Advances the clock, and lets the sockets work between its steps. */
async function pass(ms: number, stepMs = 50): Promise<void> {
  for (let passed = 0; passed < ms; passed += stepMs) {
    vi.advanceTimersByTime(stepMs)
    for (let i = 0; i < 10; i++) await new Promise(setImmediate)
  }
}

async function finished<T>(work: Promise<T>): Promise<T> {
  const progress = { isDone: false }
  void work.finally(() => (progress.isDone = true))
  while (!progress.isDone) await pass(10, 10)
  return work
}

/** A broker with three network threads. After `hang`, each login blocks the thread of its connection. */
async function started() {
  const broker = await startBroker()
  requireSasl(broker, 'PLAIN', () => plainServer('user', 'secret'))
  const logins = new Logins()
  onTestFinished(() => logins.close())
  const authenticator = saslAuthenticator({ mechanism: 'PLAIN', username: 'user', password: 'secret' })
  const options = { ...plain, authenticator, logins }
  const blocked = new Set<number>()
  const held: ReceivedRequest[] = []
  const hang = (): void => {
    broker.behaviours.every = (request) => {
      if (request.api === 'SaslAuthenticate') blocked.add(request.connection % 3)
      if (blocked.has(request.connection % 3)) held.push(request)
      else answer(request)
    }
  }
  const open = () => Connection.open(broker.address, options, {}, deadlineMs)
  const openMany = (count: number) => finished(Promise.all(Array.from({ length: count }, open)))
  return { broker, logins, options, blocked, held, hang, openMany, open: () => finished(open()) }
}

describe('a hanging identity provider', () => {
  it('gets one thread, a second after 90 s, and no third within the hour', async () => {
    const { blocked, hang, openMany } = await started()
    hang()
    const counts = []
    for (const seconds of [0, 80, 10, 3_400]) {
      await pass(seconds * 1_000, 10_000)
      await openMany(6)
      counts.push(blocked.size)
    }
    expect(counts).toEqual([1, 1, 2, 2])
  })

  it('is reported by the trial from the second login on, until a login works', async () => {
    const { broker, options, held, hang } = await started()
    const clock = () => ({ mono: performance.now(), wall: 0 })
    const setup = { clock, connection: options, deadlineMs: () => deadlineMs, sent: ignore, failed: ignore }
    const trial = new ConnectionTrial(broker.address, setup)
    const reasonAfter = async (seconds: number) => {
      for (let i = 0; i < seconds; i += 5) await pass(5_000, 5_000).then(() => finished(trial.runIfDue()))
      return trial.failure?.reason
    }
    hang()
    expect([await reasonAfter(120), await reasonAfter(30)]).toEqual([undefined, 'hung'])
    broker.behaviours = {}
    held.forEach(answer)
    expect(await reasonAfter(25)).toBeUndefined()
  })

  it.each(['hung', 'refused'])('leaves the broker unknown, until one probe finds it %s', async (reason) => {
    const { broker, options, hang } = await started()
    const probe = new TestProber(broker.address, deadlineMs, options)
    hang()
    for (let i = 0; i < 6; i++) await finished(probe.probed())
    expect(new Set(probe.failures)).toEqual(new Set([loginWithheld.failure]))
    if (reason === 'hung') broker.behaviours.every = silent
    else broker.kill()
    const startedAt = performance.now()
    expect(await finished(probe.probed())).toBe(reason)
    expect(performance.now() - startedAt).toBeLessThan(2 * deadlineMs)
  })
})

describe('logins resume', () => {
  type Scene = Awaited<ReturnType<typeof started>>
  const restart = async ({ broker, options }: Scene): Promise<void> => {
    broker.kill()
    await finished(new TestProber(broker.address, deadlineMs, options).probed())
    await broker.listen()
  }

  it.each<[string, number, (scene: Scene) => unknown, number]>([
    ['a late response', 1, ({ held }) => held.forEach(answer), 1],
    ['a closed connection', 1, ({ broker }) => broker.dropAll(), 1],
    ['a silently dropped connection', 1, ignore, 90],
    ['a restart', 2, restart, 1],
    ['two closed connections', 2, ({ broker }) => broker.dropAll(), 91],
    ['two silently dropped connections', 2, ignore, 3_600],
  ])('after %s', async (_, unanswered, event, seconds) => {
    const scene = await started()
    const { broker, hang, open } = scene
    hang()
    for (let i = 0; i < unanswered; i++) await pass(90_000, 10_000).then(open)
    expect(await open()).toBe(loginWithheld)
    await pass(100)
    broker.behaviours.every = (request) => (request.connection > unanswered ? answer(request) : undefined)
    await event(scene)
    await pass(seconds * 1_000, 1_000)
    valueOf(await open()).destroy()
    await pass(100)
    expect(broker.open.size).toBe(0)
  })

  it('at once if only the login was lost', async () => {
    const { broker, open } = await started()
    broker.behaviours.SaslAuthenticate = silent
    expect(failureOf(await open()).reason).toBe('hung')
    broker.behaviours = {}
    await pass(100)
    expect((await open()).ok).toBe(true)
  })
})

it('a login outlives its source, but not its cluster', async () => {
  const { broker, logins, options, hang, open } = await started()
  hang()
  const { prober } = new TestProber(broker.address, deadlineMs, options)
  void prober.probe()
  await pass(500)
  prober.close()
  expect(await open()).toEqual(loginWithheld)
  logins.close()
  await pass(100)
  expect([broker.count('SaslAuthenticate'), broker.open.size]).toEqual([1, 0])
})

it('on a slow link, the queue may take longer than any deadline', async () => {
  const { broker, openMany } = await started()
  broker.behaviours.every = (request) => void setTimeout(() => answer(request), 1_000)
  expect((await openMany(12)).filter(({ ok }) => ok)).toHaveLength(12)
})

it('logins through aliases count for every broker, but withhold none by themselves', async () => {
  const logins = new Logins((address) => address.startsWith('alias'))
  const sent = ['alias', 'alias2'].map((host) =>
    logins.acquire({ host, port: 1 }, { dueAt: 0, deadlineMs, released: ignore }),
  )
  for (const permit of await Promise.all(sent)) valueOf(permit).timedOut()
  valueOf(await logins.acquire({ host: 'a', port: 1 }, { dueAt: 0, deadlineMs, released: ignore })).timedOut()
  await pass(100_000, 10_000)
  expect(['alias', 'a', 'b'].map((host) => logins.isWithholding({ host, port: 1 }))).toEqual([true, true, false])
})

it('an idle connection stays usable, until the network drops it', async () => {
  const { broker, open } = await started()
  const connection = valueOf(await open())
  await pass(125_000, 500)
  expect([connection.usable, broker.count('ApiVersions')]).toEqual([true, 7])
  broker.behaviours.every = silent
  await pass(25_000, 500)
  expect([connection.working, connection.hasPendingRequest]).toEqual([false, false])
})
