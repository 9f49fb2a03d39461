import { readFileSync } from 'node:fs'
import type tls from 'node:tls'
import { afterAll, describe, expect, it } from 'vitest'
import { Connection, type ConnectionOptions } from '../../../src/collect/kafka/connection.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { askMetadata, opened, longTimeoutMs, plain, EventLog } from '../../support/connections.ts'
import { close } from '../../../testbed/fake-kafka/behaviours.ts'
import { failureOf, valueOf } from '../../support/results.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'

const startBroker = useFakeBrokers()
const material = makeTlsMaterial()
afterAll(() => material.remove())

const pem = (path: string): string => readFileSync(path, 'utf8')
const serverCertificate = material.issue('server')
const clientCertificate = material.issue('client')
const untrustedCertificate = material.issue('stranger', 'otherCa')
const pair = ({ cert, key }: typeof serverCertificate) => ({ cert: pem(cert), key: pem(key) })
const ca = pem(material.ca)

function secured(options: tls.ConnectionOptions): ConnectionOptions {
  return { ...plain, tls: options }
}

describe('a TLS broker', () => {
  it('is trusted if the configured CA signed its certificate', async () => {
    const broker = await startBroker({ tls: pair(serverCertificate), metadata: { controllerId: 4 } })
    const connection = await opened(broker.address, new EventLog(), secured({ ca }))
    expect(valueOf(await askMetadata(connection)).controllerId).toBe(4)
    connection.destroy()
    await broker.allConnectionsClosed()
  })

  it('receives its host name as SNI', async () => {
    const names: string[] = []
    const { cert, key } = pair(serverCertificate)
    const noticing = {
      cert,
      key,
      SNICallback(name: string, done: (error: null) => void) {
        names.push(name)
        done(null)
      },
    }
    const broker = await startBroker({ tls: noticing })
    const connection = await opened({ ...broker.address, host: 'localhost' }, new EventLog(), secured({ ca }))
    expect(names).toEqual(['localhost'])
    connection.destroy()
  })

  it('is verified against the configured server name', async () => {
    const broker = await startBroker({ tls: pair(serverCertificate) })
    const good = await Connection.open(broker.address, secured({ ca, servername: 'localhost' }), {}, longTimeoutMs)
    valueOf(good).destroy()
    const bad = await Connection.open(broker.address, secured({ ca, servername: 'kafka.example' }), {}, longTimeoutMs)
    expect(failureOf(bad).reason).toBe('tls')
    expect(failureOf(bad).detail).toContain('kafka.example')
  })

  const refusals: readonly (readonly [string, tls.ConnectionOptions, string])[] = [
    ['an unknown CA', {}, 'unable to'],
    ['another CA', { ca: pem(material.otherCa) }, 'unable to'],
  ]
  it.each(refusals)('signed by %s is rejected', async (_, options, detail) => {
    const broker = await startBroker({ tls: pair(serverCertificate) })
    const failure = failureOf(await Connection.open(broker.address, secured(options), {}, longTimeoutMs))
    expect(failure.reason).toBe('tls')
    expect(failure.detail).toContain(detail)
    expect(broker.requests).toEqual([])
    await broker.allConnectionsClosed()
  })

  it('signed by any CA is accepted if verification is off', async () => {
    const broker = await startBroker({ tls: pair(untrustedCertificate) })
    const connection = await opened(broker.address, new EventLog(), secured({ rejectUnauthorized: false }))
    expect((await askMetadata(connection)).ok).toBe(true)
    connection.destroy()
  })

  const mutual = { ...pair(serverCertificate), ca, requestCert: true, rejectUnauthorized: true }
  it('that requires a client certificate accepts ours', async () => {
    const broker = await startBroker({ tls: mutual })
    const connection = await opened(broker.address, new EventLog(), secured({ ca, ...pair(clientCertificate) }))
    expect((await askMetadata(connection)).ok).toBe(true)
    connection.destroy()
  })

  it('that requires a client certificate and gets none fails with tls', async () => {
    const broker = await startBroker({ tls: mutual })
    const failure = failureOf(await Connection.open(broker.address, secured({ ca }), {}, longTimeoutMs))
    expect(failure.reason).toBe('tls')
  })

  it('that rejects our client certificate closes the connection, and the failure mentions the certificate', async () => {
    // A Java broker sends a TLS alert, but Node's server only closes the connection.
    const broker = await startBroker({ tls: mutual })
    const client = secured({ ca, ...pair(untrustedCertificate) })
    const failure = failureOf(await Connection.open(broker.address, client, {}, longTimeoutMs))
    expect(failure.reason).toMatch(/^(tls|closed)$/)
    expect(failure.detail).toContain('certificate')
  })

  it('that closes during a request fails with closed, not with tls', async () => {
    const broker = await startBroker({ tls: pair(serverCertificate) })
    const connection = await opened(broker.address, new EventLog(), secured({ ca }))
    broker.behaviours = { Metadata: close }
    expect(failureOf(await askMetadata(connection)).reason).toBe('closed')
  })

  it('that is killed is noticed on an idle connection', async () => {
    const broker = await startBroker({ tls: pair(serverCertificate) })
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog, secured({ ca }))
    broker.kill()
    await waitUntil('closed', () => connection.closed, longTimeoutMs, 2)
    expect(eventLog.closed.map(({ reason }) => reason)).toEqual(['closed'])
    expect(failureOf(await Connection.open(broker.address, secured({ ca }), {}, longTimeoutMs)).reason).toBe('refused')
  })
})

describe('the wrong kind of listener', () => {
  it('TLS client, plain broker', async () => {
    const broker = await startBroker()
    // Kafka reads the ClientHello as a request with an invalid size, and closes the connection.
    const failure = failureOf(await Connection.open(broker.address, secured({ ca }), {}, longTimeoutMs))
    expect(failure.reason).toBe('closed')
    expect(failure.detail).toContain('a listener without TLS')
    await broker.allConnectionsClosed()
  })

  it('TLS client, a proxy whose brokers are dead', async () => {
    const broker = await startBroker()
    for (const end of ['end', 'resetAndDestroy'] as const) {
      broker.connected = (socket) => void socket.once('data', () => socket[end]())
      const failure = failureOf(await Connection.open(broker.address, secured({ ca }), {}, longTimeoutMs))
      expect(failure.reason).toBe('closed')
      expect(failure.detail).toContain('a proxy without servers')
    }
  })

  it('TLS client, a server that answers in plain text', async () => {
    const broker = await startBroker()
    broker.connected = (socket) => void socket.write('HTTP/1.1 400 Bad Request\r\n\r\n')
    expect(failureOf(await Connection.open(broker.address, secured({ ca }), {}, longTimeoutMs)).reason).toBe('tls')
  })

  it('plain client, TLS broker', async () => {
    const broker = await startBroker({ tls: pair(serverCertificate) })
    const failure = failureOf(await Connection.open(broker.address, plain, {}, longTimeoutMs))
    expect(failure.reason).toMatch(/^(protocol|closed)$/)
    expect(failure.detail).toContain('wants TLS')
  })
})
