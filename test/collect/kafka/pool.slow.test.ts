import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { Result } from '../../../src/model/helpers/result.ts'
import { featuresCall, type Features } from '../../../src/collect/kafka/api-versions.ts'
import { metadataCall } from '../../../src/collect/kafka/metadata.ts'
import { Pool } from '../../../src/collect/kafka/pool.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { openHandles, longTimeoutMs, plain, timed } from '../../support/connections.ts'
import { answer, type FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { close, Held, http, reset, silent } from '../../../testbed/fake-kafka/behaviours.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const startAny = useFakeBrokers()
const startBroker = () => startAny({ kraft: true })
const pools: Pool[] = []
afterEach(() => {
  for (const pool of pools.splice(0)) pool.retainOnly([])
})

function newPool(sent: string[] = []): Pool {
  const pool = new Pool({
    connection: plain,
    counters: { sent: (api) => void sent.push(api), failed: () => undefined },
  })
  pools.push(pool)
  return pool
}

/** Only ApiVersions is sent on the pool's own connection. */
function ask(pool: Pool, { address }: FakeBroker, deadlineMs = longTimeoutMs): Promise<Result<Features>> {
  return pool.request(address, featuresCall, deadlineMs)
}

/** The handshake uses an older version of ApiVersions. */
function onFeatures(behaviour: typeof answer): FakeBroker['behaviours'] {
  return { ApiVersions: (request) => (request.version >= 3 ? behaviour : answer)(request) }
}

function featureRequests({ requests }: FakeBroker): number {
  return requests.filter(({ version }) => version >= 3).length
}

it('reads the metadata of an unprobed broker on one connection, which the lane then reuses', async () => {
  const broker = await startBroker()
  const pool = newPool()
  onTestFinished(() => pool.close())
  for (let i = 0; i < 2; i++) {
    valueOf(await pool.request(broker.address, (versions) => metadataCall(versions, 'all'), longTimeoutMs))
    pool.retainOnly([])
  }
  expect([broker.accepted, broker.count('Metadata')]).toEqual([1, 2])
})

describe('Pool', () => {
  it('opens one connection for concurrent requests, and reuses it', async () => {
    const broker = await startBroker()
    const sent: string[] = []
    const pool = newPool(sent)
    for (const reply of await Promise.all([ask(pool, broker), ask(pool, broker)])) valueOf(reply)
    valueOf(await ask(pool, broker))
    expect(broker.accepted).toBe(1)
    expect(sent).toEqual(Array(4).fill('ApiVersions'))
  })

  it('has one connection for each address', async () => {
    const [a, b] = await Promise.all([startBroker(), startBroker()])
    const pool = newPool()
    await Promise.all([ask(pool, a), ask(pool, b), ask(pool, a)])
    expect([a.accepted, b.accepted]).toEqual([1, 1])
  })

  it.each([
    ['closed', close],
    ['reset', reset],
  ] as const)('resends a request once on a new connection if a reused connection is %s', async (_, behaviour) => {
    const broker = await startBroker()
    const pool = newPool()
    valueOf(await ask(pool, broker))
    broker.behaviours = onFeatures((asked) => (asked.connection === 1 ? behaviour(asked) : answer(asked)))
    valueOf(await ask(pool, broker))
    expect(broker.accepted).toBe(2)
    broker.behaviours = onFeatures(behaviour)
    expect(failureOf(await ask(pool, broker)).reason).toBe('closed')
    expect([broker.accepted, featureRequests(broker)]).toEqual([3, 5])
  })

  it('fails a request on a malformed response, and opens a new connection for the next request', async () => {
    const broker = await startBroker()
    const pool = newPool()
    valueOf(await ask(pool, broker))
    broker.behaviours = onFeatures(http)
    expect(failureOf(await ask(pool, broker)).reason).toBe('protocol')
    broker.behaviours = {}
    valueOf(await ask(pool, broker))
    expect(broker.accepted).toBe(2)
  })

  it('does not reuse a connection that was idle long enough for a firewall to drop it', async () => {
    const broker = await startBroker()
    const pool = newPool()
    const now = performance.now()
    const clock = vi.spyOn(performance, 'now').mockReturnValue(now)
    onTestFinished(() => clock.mockRestore())
    valueOf(await ask(pool, broker))
    clock.mockReturnValue(now + 24_000)
    valueOf(await ask(pool, broker))
    expect(broker.accepted).toBe(1)
    clock.mockReturnValue(now + 50_000)
    valueOf(await ask(pool, broker))
    expect(broker.accepted).toBe(2)
    await waitUntil('the old one is closed', () => broker.open.size === 1, longTimeoutMs, 2)
  })

  it('does not use a connection that was closed while idle', async () => {
    const broker = await startBroker()
    const pool = newPool()
    valueOf(await ask(pool, broker))
    broker.dropAll()
    await broker.allConnectionsClosed()
    // The pool may not have seen the close yet, so one request may still use the old connection.
    await waitUntil('an answer', async () => (await ask(pool, broker)).ok, longTimeoutMs, 2)
    expect(broker.accepted).toBe(2)
  })

  it('does not use a connection that timed out, and closes it', async () => {
    const broker = await startBroker()
    const pool = newPool()
    valueOf(await ask(pool, broker))
    broker.behaviours = onFeatures(silent)
    const { result, ms } = await timed(ask(pool, broker, 150))
    expect(failureOf(result).reason).toBe('hung')
    expect(ms).toBeGreaterThanOrEqual(145)
    expect(ms).toBeLessThan(5_000)
    broker.behaviours = {}
    valueOf(await ask(pool, broker))
    expect(broker.accepted).toBe(2)
    await waitUntil('the silent one is closed', () => broker.open.size === 1, longTimeoutMs, 2)
  })

  it('connects within the deadline of the request', async () => {
    const broker = await startBroker()
    broker.behaviours = { ApiVersions: silent }
    const { result, ms } = await timed(ask(newPool(), broker, 150))
    expect(failureOf(result).reason).toBe('hung')
    expect(ms).toBeGreaterThanOrEqual(145)
    expect(ms).toBeLessThan(5_000)
    await broker.allConnectionsClosed()
  })

  it('keeps the deadline of a request that waits for a connection that another request opens', async () => {
    const broker = await startBroker()
    broker.behaviours = { ApiVersions: silent }
    const pool = newPool()
    const first = ask(pool, broker, 3_000)
    const { result, ms } = await timed(ask(pool, broker, 150))
    expect(failureOf(result).reason).toBe('hung')
    expect(ms).toBeLessThan(2_500)
    pool.retainOnly([])
    broker.dropAll()
    await first
  })

  it('closes a connection that timed out after its last pending request', async () => {
    const broker = await startBroker()
    const pool = newPool()
    valueOf(await ask(pool, broker))
    broker.behaviours = onFeatures(silent)
    const slowerRequest = ask(pool, broker, 600)
    expect(failureOf(await ask(pool, broker, 100)).reason).toBe('hung')
    expect(broker.open.size).toBe(1)
    expect(failureOf(await slowerRequest).reason).toBe('hung')
    await broker.allConnectionsClosed()
  })

  it('closes a replaced connection after its last request', async () => {
    const broker = await startBroker()
    const pool = newPool()
    valueOf(await ask(pool, broker))
    const held = new Held()
    broker.behaviours = onFeatures((asked) => (asked.connection === 1 ? held.behaviour : answer)(asked))
    const pending = ask(pool, broker)
    expect(failureOf(await ask(pool, broker, 100)).reason).toBe('hung')
    valueOf(await ask(pool, broker))
    expect(broker.open.size).toBe(2)
    held.release()
    valueOf(await pending)
    await waitUntil('the replaced connection is closed', () => broker.open.size === 1, longTimeoutMs, 2)
  })

  it('reconnects after a refused connection', async () => {
    const broker = await startBroker()
    broker.kill()
    const pool = newPool()
    expect(failureOf(await ask(pool, broker)).reason).toBe('refused')
    await broker.listen()
    valueOf(await ask(pool, broker))
  })

  it('reports that there is no common version, and keeps the connection', async () => {
    const broker = await startAny({ versions: { 3: [13, 15] } })
    const pool = newPool()
    expect(failureOf(await ask(pool, broker)).detail).toContain('share no version')
    expect(failureOf(await ask(pool, broker)).reason).toBe('protocol')
    expect(broker.accepted).toBe(1)
  })
})

describe('Pool.retainOnly', () => {
  it('closes the connections to all other addresses', async () => {
    const [a, b] = await Promise.all([startBroker(), startBroker()])
    const pool = newPool()
    await Promise.all([ask(pool, a), ask(pool, b)])
    pool.retainOnly([a.address])
    await b.allConnectionsClosed()
    expect(a.open.size).toBe(1)
    valueOf(await ask(pool, a))
    valueOf(await ask(pool, b))
    expect([a.accepted, b.accepted]).toEqual([1, 2])
  })

  it('closes a connection that is being opened, and fails the waiting request', async () => {
    const broker = await startBroker()
    const held = new Held()
    broker.behaviours = { ApiVersions: held.behaviour }
    const pool = newPool()
    const pending = ask(pool, broker)
    await waitUntil('asked', () => held.count === 1, longTimeoutMs, 2)
    pool.retainOnly([])
    held.release()
    expect(failureOf(await pending).reason).toBe('closed')
    await broker.allConnectionsClosed()
  })

  it('fails pending requests', async () => {
    const broker = await startBroker()
    const pool = newPool()
    broker.behaviours = onFeatures(silent)
    const pending = ask(pool, broker)
    await waitUntil('asked', () => featureRequests(broker) === 1, longTimeoutMs, 2)
    pool.retainOnly([])
    expect(failureOf(await pending).reason).toBe('closed')
    await broker.allConnectionsClosed()
  })

  it('fails pending requests on a reused connection without resending them', async () => {
    const broker = await startBroker()
    const pool = newPool()
    valueOf(await ask(pool, broker))
    broker.behaviours = onFeatures(silent)
    const pending = ask(pool, broker)
    await waitUntil('asked', () => featureRequests(broker) === 2, longTimeoutMs, 2)
    pool.retainOnly([])
    expect(failureOf(await pending).reason).toBe('closed')
    await broker.allConnectionsClosed()
    expect(broker.accepted).toBe(1)
  })

  it('allows new connections, but close does not', async () => {
    const broker = await startBroker()
    const pool = newPool()
    valueOf(await ask(pool, broker))
    pool.close()
    await broker.allConnectionsClosed()
    expect(failureOf(await ask(pool, broker)).reason).toBe('closed')
    expect(broker.accepted).toBe(1)
  })

  it('leaves nothing behind', async () => {
    const broker = await startBroker()
    const before = openHandles()
    const pool = newPool()
    await ask(pool, broker)
    pool.retainOnly([])
    await broker.allConnectionsClosed()
    await waitUntil('everything released', () => openHandles() <= before, longTimeoutMs, 2)
  })
})
