import { describe, expect, it } from 'vitest'
import { Connection } from '../../../src/collect/kafka/connection.ts'
import { apiVersionsCall } from '../../../src/collect/kafka/api-versions.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { askMetadata, opened, longTimeoutMs, plain, EventLog } from '../../support/connections.ts'
import { answer, type Behaviour } from '../../../testbed/fake-kafka/broker.ts'
import {
  announces,
  close,
  Held,
  http,
  reset,
  sends,
  silent,
  tlsAlert,
  trickle,
  twice,
  wrongId,
} from '../../../testbed/fake-kafka/behaviours.ts'
import { frameOf } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const startBroker = useFakeBrokers()

describe('valid responses', () => {
  it('negotiates versions, sends a request and decodes the response', async () => {
    const broker = await startBroker({ metadata: { controllerId: 7 }, versions: { 3: [0, 8], 99: [1, 2] } })
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog)
    expect(connection.versions.get(99)).toEqual({ min: 1, max: 2 })
    expect(valueOf(await askMetadata(connection)).controllerId).toBe(7)
    expect(broker.requests.map(({ api, version, clientId }) => [api, version, clientId])).toEqual([
      ['ApiVersions', 0, 'test'],
      ['Metadata', 8, 'test'],
    ])
    expect(eventLog.sent).toEqual(['ApiVersions', 'Metadata'])
    expect(connection.usable).toBe(true)
    connection.destroy()
  })

  it('matches responses to requests in any order', async () => {
    const broker = await startBroker()
    const connection = await opened(broker.address)
    const held = new Held()
    broker.behaviours = { Metadata: held.behaviour }
    const replies = [7, 8, 9].map((controllerId) => {
      broker.metadata = { ...broker.metadata, controllerId }
      return askMetadata(connection)
    })
    await waitUntil('three requests', () => held.count === 3, longTimeoutMs, 2)
    held.releaseBackwards()
    const ids = broker.requests.slice(1).map(({ correlationId }) => correlationId)
    expect(new Set(ids).size).toBe(3)
    for (const reply of await Promise.all(replies)) expect(reply.ok).toBe(true)
    connection.destroy()
  })

  it('reassembles a response that arrives byte by byte', async () => {
    const broker = await startBroker()
    broker.behaviours = { every: trickle }
    const connection = await opened(broker.address)
    expect((await askMetadata(connection)).ok).toBe(true)
    connection.destroy()
  })
})

describe('invalid responses', () => {
  const table: readonly (readonly [string, Behaviour, string, string])[] = [
    ['another correlation id', wrongId, 'protocol', 'which was never sent'],
    ['an HTTP server', http, 'protocol', 'an HTTP server answered'],
    ['a TLS listener', tlsAlert, 'tls', 'this listener wants TLS'],
    ['a frame of 0 bytes', announces(0), 'protocol', 'frame of 0 bytes'],
    ['a frame of -1 bytes', announces(-1), 'protocol', 'frame of -1 bytes'],
    ['a frame of 2 GiB', announces(2 ** 31 - 1), 'protocol', 'frame of 2147483647 bytes'],
    [
      'an empty reply',
      ({ socket, correlationId }) => void socket.write(frameOf(correlationId, Buffer.alloc(0))),
      'protocol',
      'response',
    ],
    ['a close', close, 'closed', 'closed at the first request: wants SASL?'],
    ['a reset', reset, 'closed', 'ECONNRESET'],
  ]
  it.each(table)('%s closes the connection', async (_, behaviour, reason, detail) => {
    const broker = await startBroker()
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog)
    broker.behaviours = { Metadata: behaviour }
    const failure = failureOf(await askMetadata(connection))
    expect(failure.reason).toBe(reason)
    expect(failure.detail).toContain(detail)
    expect(eventLog.closed).toEqual([failure])
    expect([connection.usable, connection.closed]).toEqual([false, true])
    await broker.allConnectionsClosed()
    expect(failureOf(await askMetadata(connection))).toEqual(failure)
  })

  it.each([
    ['an HTTP server', http],
    ['a close', close],
    ['a reset', reset],
    ['a 2 MiB frame', announces(2 << 20)],
  ] as const)('%s in the handshake fails the handshake', async (_, behaviour) => {
    const broker = await startBroker()
    broker.behaviours = { ApiVersions: behaviour }
    const eventLog = new EventLog()
    const failure = failureOf(await Connection.open(broker.address, plain, eventLog.events, longTimeoutMs))
    expect(failure.reason).toBe(behaviour === close || behaviour === reset ? 'closed' : 'protocol')
    expect(eventLog.closed).toEqual([failure])
    await broker.allConnectionsClosed()
  })

  it.each([
    ['the id of the request', 0, 2 ** 30],
    ['another id', 1_000, undefined],
  ])('an excessive size that arrives alone, and then %s', async (_, idOffset, frameBytes) => {
    const broker = await startBroker()
    const connection = await opened(broker.address)
    const id = Buffer.alloc(4)
    let sendId = (): unknown => undefined
    broker.behaviours = {
      Metadata: ({ socket, correlationId }) => {
        id.writeInt32BE(correlationId + idOffset)
        sendId = () => socket.write(id)
        socket.write(Buffer.from([0x40, 0, 0, 0]))
      },
    }
    const response = askMetadata(connection)
    await waitUntil('the size', () => connection.isReceiving || connection.closed, longTimeoutMs, 2)
    sendId()
    const failure = failureOf(await response)
    expect([failure.reason, failure.frameBytes]).toEqual(['protocol', frameBytes])
  })

  it.each([
    ['a close', close, 'closed'],
    ['nothing', silent, 'hung'],
  ])('an excessive size followed by %s fails the request, and counts as no response', async (_, then, reason) => {
    const broker = await startBroker()
    const connection = await opened(broker.address)
    broker.behaviours = {
      ApiVersions: (request) => void request.socket.write(Buffer.from([0x40, 0, 0, 0]), () => then(request)),
    }
    const failure = failureOf(await connection.request(apiVersionsCall, then === silent ? 100 : longTimeoutMs))
    expect([failure.reason, failure.frameBytes, connection.usable]).toEqual([reason, undefined, false])
    connection.destroy()
  })

  it('a frame of 2 MiB is accepted after the handshake', async () => {
    const broker = await startBroker()
    const connection = await opened(broker.address)
    const rack = 'r'.repeat(30_000)
    broker.metadata = {
      ...broker.metadata,
      brokers: Array.from({ length: 80 }, (_, id) => ({ id, host: 'h', port: 1, rack })),
    }
    expect(valueOf(await askMetadata(connection)).brokers).toHaveLength(80)
    connection.destroy()
  })

  it('a duplicate response closes the connection after the first copy is delivered', async () => {
    const broker = await startBroker()
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog)
    broker.behaviours = { Metadata: twice }
    expect((await askMetadata(connection)).ok).toBe(true)
    await waitUntil('closed', () => connection.closed, longTimeoutMs, 2)
    expect(eventLog.closed.map(({ reason }) => reason)).toEqual(['protocol'])
  })

  it('an unsolicited response closes an idle connection', async () => {
    const broker = await startBroker()
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog)
    for (const socket of broker.open) socket.write(frameOf(0, Buffer.from('hello')))
    await waitUntil('closed', () => connection.closed, longTimeoutMs, 2)
    expect(eventLog.closed[0]?.detail).toContain('which was never sent')
  })

  it('tagged fields in a response header are rejected, not misread', async () => {
    const broker = await startBroker()
    const connection = await opened(broker.address)
    broker.behaviours = {
      Metadata: ({ socket, correlationId }) =>
        void socket.write(frameOf(correlationId, Buffer.from('01000000', 'hex'), false)),
    }
    expect(failureOf(await askMetadata(connection)).detail).toBe('tagged fields in a response header')
    expect(connection.closed).toBe(true)
  })

  it('garbage of any kind is a failure, never an exception', async () => {
    for (const bytes of ['\0\0\0\x08garbage!', '\xff'.repeat(64), '\0\0\0\x04\0\0\0\x02', 'x']) {
      const broker = await startBroker()
      const connection = await opened(broker.address)
      broker.behaviours = {
        Metadata: (asked) => {
          sends(Buffer.from(bytes, 'latin1'))(asked)
          close(asked)
        },
      }
      expect(['protocol', 'closed']).toContain(failureOf(await askMetadata(connection)).reason)
    }
  })
})

describe('closing', () => {
  it('fails all pending requests immediately, and is reported once', async () => {
    const broker = await startBroker()
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog)
    broker.behaviours = { Metadata: silent }
    const pending = Array.from({ length: 5 }, () => askMetadata(connection))
    await broker.waitForRequests('Metadata', 5)
    broker.resetAll()
    const failures = (await Promise.all(pending)).map((reply) => failureOf(reply).reason)
    expect(failures).toEqual(Array(5).fill('closed'))
    expect(eventLog.closed).toHaveLength(1)
  })

  it('by destroy fails all pending requests and closes the socket without an event', async () => {
    const broker = await startBroker()
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog)
    broker.behaviours = { Metadata: silent }
    const pending = [askMetadata(connection), askMetadata(connection)]
    connection.destroy()
    connection.destroy()
    for (const reply of await Promise.all(pending)) {
      expect(failureOf(reply)).toEqual({ reason: 'closed', detail: 'closed by this exporter' })
    }
    expect(failureOf(await connection.request(apiVersionsCall, longTimeoutMs)).reason).toBe('closed')
    await broker.allConnectionsClosed()
    expect(eventLog.closed).toEqual([])
  })

  it('is noticed on an idle connection', async () => {
    const broker = await startBroker()
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog)
    broker.dropAll()
    await waitUntil('closed', () => connection.closed, longTimeoutMs, 2)
    expect(eventLog.closed.map(({ reason }) => reason)).toEqual(['closed'])
    expect(connection.usable).toBe(false)
  })

  it('of an established connection gives no configuration hint', async () => {
    const broker = await startBroker()
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog)
    valueOf(await askMetadata(connection))
    broker.dropAll()
    await waitUntil('closed', () => connection.closed, longTimeoutMs, 2)
    expect(eventLog.closed).toEqual([{ reason: 'closed', detail: 'the broker closed the connection' }])
  })

  it('before any response hints at the wrong listener', async () => {
    const broker = await startBroker()
    broker.behaviours = { every: close }
    const failure = failureOf(await Connection.open(broker.address, plain, {}, longTimeoutMs))
    expect(failure.detail).toBe('closed before any answer: not a Kafka listener, or one that wants TLS')
  })

  it('does not lose a response that arrives just before it', async () => {
    const broker = await startBroker()
    const connection = await opened(broker.address)
    broker.behaviours = {
      Metadata: (asked) => {
        answer(asked)
        close(asked)
      },
    }
    expect((await askMetadata(connection)).ok).toBe(true)
    await waitUntil('closed', () => connection.closed, longTimeoutMs, 2)
  })
})
