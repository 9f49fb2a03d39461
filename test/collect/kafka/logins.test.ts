import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ConnectionTrial } from '../../../src/collect/kafka/connection-trial.ts'
import { Connection } from '../../../src/collect/kafka/connection.ts'
import { Logins } from '../../../src/collect/kafka/logins.ts'
import { saslAuthenticator } from '../../../src/collect/kafka/sasl.ts'
import { loginWithheld } from '../../../src/model/facts/throttling.ts'
import { silent, slowLogins } from '../../../testbed/fake-kafka/behaviours.ts'
import { answer, type ReceivedRequest } from '../../../testbed/fake-kafka/broker.ts'
import { plainServer, requireSasl } from '../../../testbed/fake-kafka/sasl.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { plain } from '../../support/connections.ts'
import { TestProber } from '../../support/probers.ts'
import { failureOf, valueOf } from '../../support/results.ts'
import { finished, pass } from '../../support/stepped-clock.ts'

const startBroker = useFakeBrokers()
const ignore = (): void => undefined
const deadlineMs = 1_500

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => void vi.useRealTimers())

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
  const openMany = (count: number) => finished(Promise.all(Array.from({ length: count }, open)), 50)
  return { broker, logins, options, blocked, held, hang, openMany, open: () => finished(open(), 50) }
}

describe('a hanging identity provider', () => {
  it('blocks one broker thread, a second after 90 s, and no third within the hour', async () => {
    const { blocked, hang, openMany } = await started()
    hang()
    const counts = []
    // Each round that sends a login also waits 35 s for it.
    for (const seconds of [0, 45, 10, 3_400]) {
      await pass(seconds * 1_000, 10_000)
      await openMany(6)
      counts.push(blocked.size)
    }
    expect(counts).toEqual([1, 1, 2, 2])
  })

  /** The first trial begins after 45 s. `reasonsUntil` returns the reported reason for each second. */
  async function tried() {
    const scene = await started()
    const clock = () => ({ mono: performance.now(), wall: 0 })
    const setup = { clock, connection: scene.options, deadlineMs: () => deadlineMs, sent: ignore, failed: ignore }
    const trial = new ConnectionTrial(scene.broker.address, setup)
    const reasons: (string | undefined)[] = []
    const reasonsUntil = async (second: number) => {
      while (reasons.length < second) {
        void trial.runIfDue()
        await pass(1_000, 250)
        reasons.push(trial.failure?.reason)
      }
      return reasons
    }
    return { ...scene, trial, reasonsUntil }
  }

  it('is reported 35 s after the connection trial has sent one login, until a login works', async () => {
    const { broker, held, hang, reasonsUntil } = await tried()
    hang()
    const reasons = await reasonsUntil(130)
    expect([reasons[78], ...new Set(reasons.slice(82)), broker.count('SaslAuthenticate')]).toEqual([
      undefined,
      'hung',
      1,
    ])
    broker.behaviours = {}
    held.forEach(answer)
    expect((await reasonsUntil(137)).at(-1)).toBeUndefined()
  })

  it('that blocks no thread stays reported, after a second login', async () => {
    const { broker, reasonsUntil } = await tried()
    const muted = new Set<number>()
    broker.behaviours.every = (request) => {
      if (request.api === 'SaslAuthenticate') muted.add(request.connection)
      if (!muted.has(request.connection)) answer(request)
    }
    expect([...new Set((await reasonsUntil(300)).slice(82)), muted.size]).toEqual(['hung', 2])
  })

  it('is distinguished from one lost connection long before an alert would fire', async () => {
    const { broker, reasonsUntil } = await tried()
    broker.behaviours.every = (request) => {
      if (request.connection > 1 || broker.count('SaslAuthenticate') === 0) answer(request)
    }
    expect((await reasonsUntil(150)).filter((reason) => reason !== undefined).length).toBeLessThan(4)
  })

  it.each([
    ['blocks a thread', 45_000],
    ['blocks no thread', 45_000],
    ['is lost', undefined],
  ])(
    'is overdue within seconds, and confirmed from its start unless it is lost: a login that %s',
    async (what, since) => {
      const { broker, hang, trial, reasonsUntil } = await tried()
      const startedAt = performance.now()
      const muted = new Set<number>()
      broker.behaviours.every = (request) => {
        if (request.api === 'SaslAuthenticate' && (what !== 'is lost' || muted.size === 0))
          muted.add(request.connection)
        if (!muted.has(request.connection)) answer(request)
      }
      if (what === 'blocks a thread') hang()
      await reasonsUntil(52)
      expect(trial.findings).toEqual({ isLoginOverdue: true })
      const starts = new Set<number | undefined>()
      for (let second = 53; second <= 89; second++) {
        await reasonsUntil(second)
        starts.add(trial.findings.loginsHangSince)
      }
      expect([...starts].findLast(Boolean)).toBe(since && startedAt + since)
      expect(trial.findings.isLoginOverdue).toBe(since === undefined ? undefined : true)
    },
  )

  it('is not reported if it takes 30 s', async () => {
    const { broker, reasonsUntil } = await tried()
    broker.behaviours.every = slowLogins(30_000)
    expect([...new Set(await reasonsUntil(170)), broker.count('SaslAuthenticate')]).toEqual([undefined, 3])
  })

  it.each(['hung', 'refused'])("leaves the broker's state unknown, until a probe fails as %s", async (reason) => {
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
    ['a silently dropped connection', 1, ignore, 55],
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

it('an unanswered login stays open when its source closes, but not when its cluster closes', async () => {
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

it('on a slow link, queued logins succeed even if the queue takes longer than any deadline', async () => {
  const { broker, openMany } = await started()
  broker.behaviours.every = (request) => void setTimeout(() => answer(request), 1_000)
  expect((await openMany(12)).filter(({ ok }) => ok)).toHaveLength(12)
})

it('unanswered logins through aliases count against every broker, but are not enough to withhold a login', async () => {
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
