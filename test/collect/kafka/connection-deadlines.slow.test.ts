import net from 'node:net'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { Connection } from '../../../src/collect/kafka/connection.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { askMetadata, opened, longTimeoutMs, plain, timed, EventLog } from '../../support/connections.ts'
import { answer } from '../../../testbed/fake-kafka/broker.ts'
import { Held, silent, trickle } from '../../../testbed/fake-kafka/behaviours.ts'
import { FullBacklog } from '../../support/full-backlog.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const startBroker = useFakeBrokers()
const deadlineMs = 150
/** A timer may fire slightly early, and a loaded machine may run it seconds late. */
const minMs = deadlineMs - 10
const maxMs = 5_000

function expectWithin(ms: number): void {
  expect(ms).toBeGreaterThanOrEqual(minMs)
  expect(ms).toBeLessThan(maxMs)
}

describe('the deadline', () => {
  it('of a request: fails with hung, and the connection is no longer usable', async () => {
    const broker = await startBroker()
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog)
    broker.behaviours = { Metadata: silent }
    const { result, ms } = await timed(askMetadata(connection, deadlineMs))
    expectWithin(ms)
    expect(failureOf(result)).toEqual({ reason: 'hung', detail: `no answer to Metadata within ${deadlineMs} ms` })
    expect([connection.usable, connection.closed]).toEqual([false, false])
    expect(eventLog.closed).toEqual([])
    connection.destroy()
  })

  it('does not expire if the response arrived while this process was busy', async () => {
    const broker = await startBroker()
    const connection = await opened(broker.address, new EventLog())
    broker.behaviours = {
      Metadata: (asked) => {
        answer(asked)
        setImmediate(() => vi.advanceTimersByTime(2 * deadlineMs))
      },
    }
    valueOf(await askMetadata(connection, deadlineMs))
    expect(connection.usable).toBe(true)
    connection.destroy()
  })

  it('of a handshake: hung, and the connection is closed', async () => {
    const broker = await startBroker()
    broker.behaviours = { every: silent }
    const { result, ms } = await timed(Connection.open(broker.address, plain, {}, deadlineMs))
    expectWithin(ms)
    expect(failureOf(result).reason).toBe('hung')
    expect(failureOf(result).detail).toMatch(/^no answer to ApiVersions within \d+ ms$/)
    await broker.allConnectionsClosed()
  })

  it('of a separate handshake: the connection stays open for the caller', async () => {
    const broker = await startBroker()
    broker.behaviours = { every: silent }
    const connection = valueOf(await Connection.connect(broker.address, plain, {}, longTimeoutMs))
    const { result, ms } = await timed(connection.handshake(deadlineMs))
    expectWithin(ms)
    expect(failureOf(result).reason).toBe('hung')
    expect([connection.usable, connection.closed, broker.open.size]).toEqual([false, false, 1])
    connection.destroy()
  })

  it('also applies to a response that arrives too slowly', async () => {
    const broker = await startBroker()
    const connection = await opened(broker.address)
    const host = 'h'.repeat(30_000)
    broker.metadata = { ...broker.metadata, brokers: Array.from({ length: 30 }, (_, id) => ({ id, host, port: 1 })) }
    broker.behaviours = { Metadata: trickle }
    const { result, ms } = await timed(askMetadata(connection, deadlineMs))
    expectWithin(ms)
    expect(failureOf(result).reason).toBe('hung')
    connection.destroy()
  })

  it('that has already passed fails the request', async () => {
    const broker = await startBroker()
    broker.behaviours = { every: silent }
    const connection = valueOf(await Connection.connect(broker.address, plain, {}, longTimeoutMs))
    expect(failureOf(await connection.handshake(-5)).reason).toBe('hung')
    connection.destroy()
  })

  it('of one request does not affect other requests', async () => {
    const broker = await startBroker()
    const connection = await opened(broker.address)
    const held = new Held()
    broker.behaviours = { Metadata: held.behaviour }
    const other = askMetadata(connection, longTimeoutMs)
    expect(failureOf(await askMetadata(connection, deadlineMs)).reason).toBe('hung')
    held.release()
    expect((await other).ok).toBe(true)
    connection.destroy()
  })
})

describe('a late response', () => {
  it('does not make the connection usable again', async () => {
    const broker = await startBroker()
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog)
    const held = new Held()
    broker.behaviours = { Metadata: held.behaviour }
    expect(failureOf(await askMetadata(connection, deadlineMs)).reason).toBe('hung')
    held.release()
    await waitUntil('the response', () => connection.silentMs < deadlineMs / 2, longTimeoutMs, 2)
    expect([connection.usable, connection.closed]).toEqual([false, false])
    expect(eventLog.closed).toEqual([])
    connection.destroy()
  })

  it('is not reported after destroy', async () => {
    const broker = await startBroker()
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog)
    const held = new Held()
    broker.behaviours = { Metadata: held.behaviour }
    await askMetadata(connection, deadlineMs)
    connection.destroy()
    held.release()
    await broker.allConnectionsClosed()
    expect(eventLog.closed).toEqual([])
  })
})

describe('the deadline of a connect', () => {
  const full = new FullBacklog()
  beforeAll(async () => {
    await full.start()
    await full.fill()
  })
  afterAll(() => full.end())

  it.each([
    ['plain', plain],
    ['TLS', { ...plain, tls: {} }],
  ])('%s: timeout while SYNs are dropped', async (_, options) => {
    const { result, ms } = await timed(Connection.connect(full.address, options, {}, deadlineMs))
    expectWithin(ms)
    expect(failureOf(result)).toEqual({ reason: 'timeout', detail: `no connection within ${deadlineMs} ms` })
  })

  it('TLS: hung if TCP connects and the TLS handshake gets no response', async () => {
    const mute = net.createServer(() => undefined)
    await new Promise<void>((resolve) => mute.listen(0, '127.0.0.1', resolve))
    const { port } = mute.address() as net.AddressInfo
    const closed = new Promise((resolve) => mute.once('connection', (socket) => socket.resume().once('close', resolve)))
    const target = { host: '127.0.0.1', port }
    const { result, ms } = await timed(Connection.connect(target, { ...plain, tls: {} }, {}, deadlineMs))
    expectWithin(ms)
    expect(failureOf(result)).toEqual({ reason: 'hung', detail: `no TLS handshake within ${deadlineMs} ms` })
    await closed
    mute.close()
  })
})
