/** Probes and logins whose responses come after their deadline. The clock is stepped, and the sockets are real. */
import { readFileSync } from 'node:fs'
import net from 'node:net'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { Connection, type ConnectionOptions } from '../../../src/collect/kafka/connection.ts'
import { Logins } from '../../../src/collect/kafka/logins.ts'
import { saslAuthenticator } from '../../../src/collect/kafka/sasl.ts'
import { SlowSteps } from '../../../src/collect/kafka/slow-steps.ts'
import { pause } from '../../../src/collect/net/deadline.ts'
import { silent, slowLogins } from '../../../testbed/fake-kafka/behaviours.ts'
import { answer, type ReceivedRequest } from '../../../testbed/fake-kafka/broker.ts'
import { plainServer, requireSasl, scramServer } from '../../../testbed/fake-kafka/sasl.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { plain } from '../../support/connections.ts'
import { TestProber } from '../../support/probers.ts'
import { finished, pass } from '../../support/stepped-clock.ts'

const startBroker = useFakeBrokers()
const deadlineMs = 1_500
const stepMs = 250
const delays = [2_500, 7_000, 20_000]

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => void vi.useRealTimers())

const after = (ms: number) => (request: ReceivedRequest) => void setTimeout(() => answer(request), ms)

/** Probes twice a second, and returns the verdict at each step. */
async function watch(watched: TestProber, ms: number, each?: () => void): Promise<(string | undefined)[]> {
  const verdicts = []
  for (let passed = 0; passed < ms; passed += stepMs) {
    if (passed % 500 === 0) void watched.prober.probe()
    watched.now += stepMs
    await pass(stepMs, stepMs)
    each?.()
    verdicts.push(watched.verdict)
  }
  return verdicts
}

/** The time from which all verdicts are `verdict`. */
const settledMs = (verdicts: readonly (string | undefined)[], verdict: string): number =>
  (verdicts.findLastIndex((other) => other !== verdict) + 1) * stepMs

async function probed() {
  const broker = await startBroker()
  return { broker, watched: new TestProber(broker.address, deadlineMs) }
}

async function withSasl(mechanism: 'PLAIN' | 'SCRAM-SHA-256', password = 'secret', sessionMs = 0) {
  const broker = await startBroker()
  const scram = { hash: 'sha256', username: 'user', password: 'secret' } as const
  const server = () => (mechanism === 'PLAIN' ? plainServer('user', 'secret') : scramServer(scram))
  requireSasl(broker, mechanism, server, sessionMs)
  const logins = new Logins()
  onTestFinished(() => logins.close())
  const authenticator = saslAuthenticator({ mechanism, username: 'user', password })
  const options: ConnectionOptions = { ...plain, authenticator, logins }
  return { broker, options, watched: new TestProber(broker.address, deadlineMs, options) }
}

describe.each(delays)('a broker that needs %i ms for each request', (delayMs) => {
  it('is hung only until its first response, and then stays up', async () => {
    const { broker, watched } = await probed()
    broker.behaviours.every = after(delayMs)
    const verdicts = await watch(watched, 5 * delayMs)
    expect(verdicts.lastIndexOf('hung') * stepMs).toBeLessThanOrEqual(delayMs + 500)
    expect(settledMs(verdicts, 'up')).toBeLessThanOrEqual(2 * delayMs + 1_000)
    expect(Math.abs(Math.round(watched.prober.responseMs) - delayMs)).toBeLessThanOrEqual(stepMs)
    expect(broker.open.size).toBe(1)
  })

  it('is up from its first late response on, if it was prompt before', async () => {
    const { broker, watched } = await probed()
    await watch(watched, 2_000)
    broker.behaviours.every = after(delayMs)
    const verdicts = await watch(watched, 4 * delayMs)
    expect(settledMs(verdicts, 'up')).toBeLessThanOrEqual(delayMs < 2 * deadlineMs ? 0 : delayMs + 500)
  })

  it('is refused within a second of a kill', async () => {
    const { broker, watched } = await probed()
    broker.behaviours.every = after(delayMs)
    await watch(watched, 3 * delayMs)
    broker.kill()
    expect(settledMs(await watch(watched, 2_000), 'refused')).toBeLessThan(1_000)
    expect(watched.prober.responseMs).toBe(0)
  })

  it('is hung within 4 s of a pause that follows three prompt probes', async () => {
    const { broker, watched } = await probed()
    broker.behaviours.every = after(delayMs)
    await watch(watched, 3 * delayMs)
    broker.behaviours = {}
    await watch(watched, delayMs + 2_000)
    broker.behaviours.every = silent
    expect(settledMs(await watch(watched, 6_000), 'hung')).toBeLessThan(4_000)
  })

  it('completes a handshake with SASL', async () => {
    const { broker, watched } = await withSasl('PLAIN')
    broker.behaviours.every = after(delayMs)
    expect(settledMs(await watch(watched, 6 * delayMs), 'up')).toBeLessThanOrEqual(4 * delayMs + 2_000)
  })

  it('is read if its network threads handle the login promptly', async () => {
    const { broker, watched } = await withSasl('PLAIN')
    broker.behaviours.Metadata = after(delayMs)
    expect(settledMs(await watch(watched, 4 * delayMs), 'up')).toBeLessThanOrEqual(delayMs + 1_000)
  })
})

describe('a broker that has answered one probe promptly after a pause of 20 s', () => {
  /** Holds back all responses for `ms`, and then lets the broker answer one more probe. */
  async function pauseOnce({ broker, watched }: Awaited<ReturnType<typeof probed>>, ms: number) {
    const held: ReceivedRequest[] = []
    broker.behaviours.every = (request) => void held.push(request)
    const verdicts = await watch(watched, ms)
    broker.behaviours = {}
    for (const request of held) if (!request.socket.destroyed) answer(request)
    await pass(stepMs)
    await finished(watched.probed())
    return verdicts
  }

  async function resumed() {
    const scene = await probed()
    await watch(scene.watched, 2_000)
    await pauseOnce(scene, 20_000)
    return scene
  }

  it('is hung within 4 s of the next pause', async () => {
    const scene = await resumed()
    expect(scene.watched.verdict).toBe('up')
    expect(settledMs(await pauseOnce(scene, 6_000), 'hung')).toBeLessThan(4_000)
  })

  it('keeps the long deadline once a second late response shows an overload', async () => {
    const scene = await resumed()
    await pauseOnce(scene, 7_000)
    for (let i = 0; i < 3; i++) expect(new Set(await pauseOnce(scene, 7_000))).toEqual(new Set(['up']))
  })

  it('is not taken for overloaded because of a pause two minutes earlier', async () => {
    const scene = await resumed()
    await watch(scene.watched, 120_000)
    await pauseOnce(scene, 20_000)
    expect(settledMs(await pauseOnce(scene, 6_000), 'hung')).toBeLessThan(4_000)
  })
})

it('a broker that never responds has at most five connections', async () => {
  const { broker, watched } = await probed()
  broker.behaviours.every = silent
  let most = 0
  await watch(watched, 200_000, () => (most = Math.max(most, broker.open.size)))
  expect([watched.verdict, most]).toEqual(['hung', 5])
})

it.each([
  { version: 12, throttleAt: 9, measuredMs: 1_200 },
  { version: 5, throttleAt: 8, measuredMs: 0 },
])(
  'a Metadata v$version response that takes 1200 ms and reports that throttle time counts as $measuredMs ms',
  async ({ version, throttleAt, measuredMs }) => {
    const broker = await startBroker({ versions: { [apiKeys.Metadata]: [0, version], [apiKeys.ApiVersions]: [0, 3] } })
    const watched = new TestProber(broker.address, deadlineMs)
    broker.behaviours.Metadata = ({ socket, correctResponse }) => {
      correctResponse.writeInt32BE(1_200, throttleAt)
      setTimeout(() => socket.write(correctResponse), 1_200)
    }
    expect(await finished(watched.probed())).toBe('up')
    expect(Math.abs(watched.prober.responseMs - measuredMs)).toBeLessThan(100)
  },
)

describe('the response time leaves out', () => {
  it('a throttle time that the previous response announced', async () => {
    const { broker, watched } = await probed()
    broker.behaviours.Metadata = ({ socket, correctResponse }) => {
      // throttle_time_ms follows the size, the correlation id and the header's tagged fields.
      correctResponse.writeInt32BE(1_200, 9)
      socket.write(correctResponse)
    }
    await finished(watched.probed())
    broker.behaviours.Metadata = after(1_200)
    expect(await finished(watched.probed())).toBe('up')
    expect(watched.prober.responseMs).toBeLessThan(100)
  })

  it('a stall of the exporter', async () => {
    const { broker, watched } = await probed()
    await finished(watched.probed())
    const stall = (ms: number): void => {
      const now = performance.now.bind(performance)
      performance.now = () => now() + ms
    }
    // All test files share the record of the last stall, but each has its own clock. So cause a short stall first,
    // which timestamps the record by this file's clock.
    const waiting = pause(1, new AbortController().signal)
    stall(100)
    await finished(waiting)
    broker.behaviours.Metadata = (request) => {
      stall(5_000)
      after(300)(request)
    }
    expect(await finished(watched.probed())).toBe('up')
    expect(watched.prober.responseMs).toBeLessThan(500)
  })
})

describe.each([2_000, 30_000])('a login that takes %i ms', (delayMs) => {
  it('is used by the probe, and never makes the broker hung', async () => {
    const { broker, watched } = await withSasl('PLAIN')
    broker.behaviours.every = slowLogins(delayMs)
    const verdicts = await watch(watched, delayMs + 5_000)
    expect(settledMs(verdicts, 'up')).toBeLessThanOrEqual(delayMs + 1_000)
    expect([verdicts.includes('hung'), broker.count('SaslAuthenticate')]).toEqual([false, 1])
  })

  it('reports a wrong password, and keeps doing so', async () => {
    const { broker, watched } = await withSasl('PLAIN', 'wrong')
    broker.behaviours.every = slowLogins(delayMs)
    await watch(watched, delayMs + 1_000)
    const details = new Set<unknown>()
    await watch(watched, 2 * delayMs, () =>
      details.add(watched.prober.state?.up === false && watched.prober.state.failure.detail),
    )
    expect([...details]).toEqual(['Authentication failed: Invalid username or password'])
  })

  it.each(['PLAIN', 'SCRAM-SHA-256'] as const)('opens connections with %s, one at a time', async (mechanism) => {
    const { broker, options } = await withSasl(mechanism)
    let most = 0
    /** How many ApiVersions requests the broker had got when each message of the login arrived. */
    const versionRequests: number[] = []
    broker.behaviours.every = slowLogins(delayMs, (count) => {
      most = Math.max(most, count)
      versionRequests.push(broker.count('ApiVersions'))
    })
    const open = async () => (await Connection.open(broker.address, options, {}, deadlineMs)).ok
    expect(await finished(open(), 100)).toBe(true)
    // A ping between two SCRAM messages would make a real broker close the connection.
    if (mechanism === 'PLAIN') expect(broker.count('ApiVersions')).toBeGreaterThan(1)
    else expect(versionRequests).toEqual([1, 1])
    expect([await finished(Promise.all([open(), open()]), 100), most]).toEqual([[true, true], 1])
  })

  it('renews a session before it expires', async () => {
    const { broker, watched } = await withSasl('PLAIN', 'secret', 5 * delayMs)
    broker.behaviours.every = slowLogins(delayMs)
    expect(settledMs(await watch(watched, 10 * delayMs), 'up')).toBeLessThanOrEqual(delayMs + 1_000)
    expect(broker.count('SaslAuthenticate')).toBeGreaterThan(2)
  })
})

/** A prober of a TLS listener. `delay.ms` is how long each new connection waits for its handshake. */
async function withSlowTls(ms: number) {
  const delay = { ms }
  const material = makeTlsMaterial()
  onTestFinished(() => material.remove())
  const { cert, key } = material.issue('server')
  const broker = await startBroker({ tls: { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') } })
  const proxy = net.createServer({ noDelay: true }, (client) => {
    const server = net.connect({ ...broker.address, noDelay: true }).on('error', () => undefined)
    client.on('error', () => undefined).on('close', () => server.destroy())
    setTimeout(() => client.pipe(server).pipe(client), delay.ms)
  })
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void proxy.close())
  const address = { host: '127.0.0.1', port: (proxy.address() as net.AddressInfo).port }
  const options = { ...plain, tls: { ca: readFileSync(material.ca, 'utf8') }, slowTls: new SlowSteps() }
  return { broker, delay, address, options, watched: new TestProber(address, deadlineMs, options) }
}

describe('a slow TLS handshake', () => {
  it('of 7 s gives later connections the time for it', async () => {
    const { broker, address, options, watched } = await withSlowTls(7_000)
    expect(settledMs(await watch(watched, 20_000), 'up')).toBeLessThan(17_000)
    expect((await finished(Connection.open(address, options, {}, deadlineMs), 100)).ok).toBe(true)
    broker.behaviours.every = silent
    expect(settledMs(await watch(watched, 6_000), 'hung')).toBeLessThan(4_000)
  })

  it('of 2 s on the first connection is no hang, and does not delay the report of a later one', async () => {
    const { broker, delay, watched } = await withSlowTls(2_000)
    expect(new Set(await watch(watched, 5_000))).toEqual(new Set([undefined, 'up']))
    expect(watched.failures).toEqual([])
    broker.behaviours.every = silent
    delay.ms = 60_000
    expect(settledMs(await watch(watched, 6_000), 'hung')).toBeLessThan(4_000)
    expect(watched.failures.at(-1)?.detail).toBe('no TLS handshake within 1500 ms')
  })

  it('that never ends on the first connection is a hang after two deadlines', async () => {
    const { watched } = await withSlowTls(60_000)
    expect(settledMs(await watch(watched, 6_000), 'hung')).toBeLessThan(4_000)
    expect(watched.failures[0]?.detail).toBe('no TLS handshake within 3000 ms')
  })
})
