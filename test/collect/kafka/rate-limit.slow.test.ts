import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { ConnectionOptions } from '../../../src/collect/kafka/connection.ts'
import { metadataCall } from '../../../src/collect/kafka/metadata.ts'
import { Pool } from '../../../src/collect/kafka/pool.ts'
import type { KnownBrokers } from '../../../src/model/facts/liveness.ts'
import { isThrottled, throttled } from '../../../src/model/facts/throttling.ts'
import { SourceCounters } from '../../../src/collect/sources/source-status.ts'
import { judgeBrokers } from '../../../src/engine/subjects/brokers/brokers.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { longTimeoutMs } from '../../support/connections.ts'
import { TestCounters } from '../../support/counters.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { Held, silent } from '../../../testbed/fake-kafka/behaviours.ts'
import { iamOptions, MskLimit } from '../../support/fake-msk.ts'
import { TestProber } from '../../support/probers.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const startBroker = useFakeBrokers()
/** With this session lifetime, a connection is due for replacement after 85 s, and is no longer used after 97 s. */
const sessionMs = 100_000

async function startMsk() {
  const broker = await startBroker()
  const authentications = { completed: 0 }
  const options = iamOptions(() => authentications.completed++)
  return { broker, limit: new MskLimit(broker, sessionMs), options, authentications }
}

/** Returns a function that sends one request over a separate pool, as a source does. */
function sourceOf({ address }: FakeBroker, options: ConnectionOptions) {
  const pool = new Pool({ connection: options, counters: new TestCounters() })
  onTestFinished(() => pool.close())
  return () => pool.request(address, (versions) => metadataCall(versions, 'none'), longTimeoutMs)
}

/** Advances the clock by 86 s. It sends requests in between, so that the connection is not replaced for being idle. */
async function untilRenewalIsDue(ask: () => Promise<unknown>): Promise<void> {
  for (let i = 0; i < 4; i++) {
    await ask()
    vi.advanceTimersByTime(21_500)
  }
}

function verdictOf({ address, text }: FakeBroker, { prober: { state } }: TestProber): string | undefined {
  const knownBrokers: KnownBrokers = new Map([[1, { address, lastListedAt: 0 }]])
  const targets = new Map(state === undefined ? [] : [[text, state]])
  return judgeBrokers(knownBrokers, { targets, lastAddresses: new Map([[1, text]]) }).get(1)?.state
}

describe('sources', () => {
  it('stay under the limit at the start and when all re-authenticate', async () => {
    const { broker, limit, options, authentications } = await startMsk()
    const sources = Array.from({ length: 5 }, () => sourceOf(broker, options))
    const watched = new TestProber(broker.address, longTimeoutMs, options)
    const askAll = async (): Promise<void> => {
      const [replies, verdict] = await Promise.all([Promise.all(sources.map((ask) => ask())), watched.probed()])
      replies.forEach((reply) => valueOf(reply))
      expect(verdict).toBe('up')
    }
    await untilRenewalIsDue(askAll)
    expect(limit.accepted).toBe(6)
    await askAll()
    // The probe re-authenticates in the background. `limit.accepted` is 12 before the probe has read the broker's
    // response.
    await waitUntil('all have re-authenticated', () => authentications.completed === 12, longTimeoutMs, 2)
    await askAll()
    await waitUntil('the old connections are closed', () => broker.open.size === 6, longTimeoutMs, 2)
    expect([limit.accepted, limit.refused]).toEqual([12, 0])
  })

  it('use the old connection while a new one is refused, and back off', async () => {
    const { broker, limit, options } = await startMsk()
    const ask = sourceOf(broker, options)
    await untilRenewalIsDue(ask)
    limit.perSecond = 0
    valueOf(await ask())
    valueOf(await ask())
    expect([limit.refused, broker.requests.at(-1)?.connection]).toEqual([1, 1])
    limit.perSecond = 4
    vi.advanceTimersByTime(1_000)
    valueOf(await ask())
    expect(broker.requests.at(-1)?.connection).toBe(3)
  })

  it.each([
    ['[id]: Too many connects', true],
    ['[id]: Access denied', false],
  ])('distinguish the limit from wrong credentials: %s', async (message, expected) => {
    const { broker, limit, options } = await startMsk()
    limit.error = message
    expect(isThrottled(failureOf(await sourceOf(broker, options)()))).toBe(expected)
  })

  it('count the limit under its own reason, and not as an authentication failure', () => {
    const counters = new SourceCounters('offsets', 15_000)
    const now = { mono: 0, wall: 0 }
    counters.failed('b-1:9098', failureOf(throttled('refused')))
    counters.polled({ startedAt: now, tookMs: 1, fact: undefined, failure: undefined }, now)
    expect(counters.status.errors).toEqual([{ target: 'b-1:9098', reason: 'throttled', count: 1 }])
    expect(counters.status.refusal).toBeUndefined()
  })
})

describe('a probe whose session is about to expire', () => {
  async function dueProbe() {
    const { broker, limit, options, authentications } = await startMsk()
    const watched = new TestProber(broker.address, longTimeoutMs, options)
    await untilRenewalIsDue(() => watched.probed())
    return { broker, limit, watched, authentications }
  }

  it.each(['[id]: Too many connects', '[id]: Access denied'])('keeps its connection after "%s"', async (message) => {
    const { broker, limit, watched, authentications } = await dueProbe()
    limit.error = message
    expect(await watched.probed()).toBe('up')
    await waitUntil('the renewal has failed', () => watched.failures.length === 1, longTimeoutMs, 2)
    for (let i = 0; i < 5; i++) expect(await watched.probed()).toBe('up')
    expect([broker.accepted, broker.requests.at(-1)?.connection]).toEqual([2, 1])
    limit.error = undefined
    watched.now += 1_500
    vi.advanceTimersByTime(1_500)
    await watched.probed()
    await waitUntil('the replacement has authenticated', () => authentications.completed === 2, longTimeoutMs, 2)
    await watched.probed()
    expect(broker.requests.at(-1)).toMatchObject({ api: 'Metadata', connection: 3 })
    await waitUntil('the old connection is closed', () => broker.open.size === 1, longTimeoutMs, 2)
    expect(watched.changes).toBe(1)
  })

  it('switches to the replacement at the first probe after it has read the authentication response', async () => {
    const { broker, watched, authentications } = await dueProbe()
    const held = new Held()
    broker.behaviours = { SaslAuthenticate: held.behaviour }
    await watched.probed()
    await broker.waitForRequests('SaslAuthenticate', 2)
    await watched.probed()
    expect([broker.requests.at(-1)?.connection, broker.open.size]).toEqual([1, 2])
    held.release()
    await waitUntil('the replacement has authenticated', () => authentications.completed === 2, longTimeoutMs, 2)
    await watched.probed()
    expect(broker.requests.at(-1)?.connection).toBe(2)
    await waitUntil('the old connection is closed', () => broker.open.size === 1, longTimeoutMs, 2)
  })

  it('does not wait for a slow renewal, and reports a kill during it', async () => {
    const { broker, watched } = await dueProbe()
    broker.behaviours = { SaslAuthenticate: silent }
    expect(await watched.probed()).toBe('up')
    await broker.waitForRequests('SaslAuthenticate', 2)
    expect(await watched.probed()).toBe('up')
    watched.now += 5_000
    broker.kill()
    await watched.triggered()
    expect(await watched.probed()).toBe('refused')
  })

  it('makes the broker unknown, not down, if the limit outlasts the session', async () => {
    const { broker, limit, watched } = await dueProbe()
    limit.perSecond = 0
    await watched.probed()
    vi.advanceTimersByTime(12_000)
    await watched.probed()
    expect(verdictOf(broker, watched)).toBe('unknown')
  })
})

describe('a probe that is refused for the limit', () => {
  async function refusedProbe() {
    const { broker, limit, options } = await startMsk()
    const watched = new TestProber(broker.address, longTimeoutMs, options)
    limit.perSecond = 0
    // The first probe is refused. The second opens the connection that authenticates after the backoff.
    await watched.probed()
    await watched.probed()
    await waitUntil('the second connection', () => broker.accepted === 2, longTimeoutMs, 2)
    return { broker, limit, watched }
  }

  it('backs off, and the broker is up afterwards without having been down', async () => {
    const { broker, limit, watched } = await refusedProbe()
    watched.now = 999
    for (let i = 0; i < 5; i++) await watched.probed()
    expect([verdictOf(broker, watched), limit.refused, broker.accepted]).toEqual(['unknown', 1, 2])
    limit.perSecond = 4
    watched.now = 1_500
    await watched.probed()
    expect(watched.prober.state).toMatchObject({ up: true, returnedAt: undefined })
    expect(broker.accepted).toBe(2)
  })

  it('reports a kill during the backoff', async () => {
    const { broker, watched } = await refusedProbe()
    watched.now = 1_500
    await watched.probed()
    await watched.probed()
    await waitUntil('the third connection', () => broker.accepted === 3, longTimeoutMs, 2)
    watched.now = 2_600
    broker.kill()
    await watched.triggered()
    expect(await watched.probed()).toBe('refused')
    expect(verdictOf(broker, watched)).toBe('down')
  })
})

it('a probe reports a kill while all permits are taken', async () => {
  const { broker, options } = await startMsk()
  const watched = new TestProber(broker.address, longTimeoutMs, options)
  await watched.probed()
  for (let i = 0; i < 3; i++) options.limiter?.take(broker.address)
  broker.kill()
  expect(await watched.probed()).toBe('refused')
})

it('a throttled broker is also unknown if it is reached at another address than it advertises', () => {
  const knownBrokers: KnownBrokers = new Map([[1, { address: { host: 'inside', port: 1 }, lastListedAt: 0 }]])
  const targets = new Map([['forward:1', { up: false, failure: failureOf(throttled('refused')) } as const]])
  expect(judgeBrokers(knownBrokers, { targets, lastAddresses: new Map([[1, 'forward:1']]) }).get(1)).toEqual({
    state: 'unknown',
  })
})
