import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { get } from 'node:https'
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls'
import type { IncomingMessage } from 'node:http'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { createWebServer, type ServerTls, type WebServer } from '../../../../src/outputs/web/http/server.ts'
import { timed } from '../../../support/connections.ts'
import { useSteppedClock } from '../../../support/stepped-clock.ts'
import { makeTlsMaterial, type TlsMaterial } from './tls-material.ts'

useSteppedClock()

type Pair = ReturnType<TlsMaterial['issue']>
let material: TlsMaterial
let server: WebServer | undefined
let pairs: { server: Pair; client: Pair; stranger: Pair; renewed: Pair }

beforeAll(() => {
  material = makeTlsMaterial()
  pairs = {
    server: material.issue('server'),
    client: material.issue('client'),
    stranger: material.issue('stranger', 'otherCa'),
    renewed: material.issue('renewed'),
  }
})
afterAll(() => material.remove())
afterEach(async () => server?.stop(0))

const read = ({ cert, key }: Pair) => ({ cert: readFileSync(cert), key: readFileSync(key) })
const tlsWith = (changes: Partial<ServerTls> = {}): ServerTls => ({
  ...read(pairs.server),
  clientAuth: 'none',
  minVersion: 'TLSv1.2',
  ...changes,
})

async function serve(changes: Partial<ServerTls> = {}): Promise<number> {
  server = createWebServer({
    listen: { host: '127.0.0.1', port: 0 },
    tls: tlsWith(changes),
    handler: (_, response) => response.end('hello'),
    onError: () => undefined,
  })
  return (await server.start()).port
}

const trusting = () => ({ ca: readFileSync(material.ca), host: '127.0.0.1' })

async function isServed(port: number, by: Pair | undefined): Promise<boolean> {
  const client = by && read(by)
  try {
    const request = get({ ...trusting(), ...client, port, agent: false })
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    response.resume()
    return response.statusCode === 200
  } catch {
    return false
  }
}

async function nameServed(port: number, options: ConnectionOptions = {}): Promise<string> {
  const socket: TLSSocket = connect({ ...trusting(), port, ...options })
  await once(socket, 'secureConnect')
  const name = String(socket.getPeerCertificate().subject.CN)
  socket.destroy()
  return name
}

describe('client certificates', () => {
  const TABLE: [ServerTls['clientAuth'], { none: boolean; client: boolean; stranger: boolean }][] = [
    ['none', { none: true, client: true, stranger: true }],
    ['request', { none: true, client: true, stranger: true }],
    ['require_any', { none: false, client: true, stranger: true }],
    ['verify_if_given', { none: true, client: true, stranger: false }],
    ['require_and_verify', { none: false, client: true, stranger: false }],
  ]
  it.each(TABLE)('%s', async (clientAuth, expected) => {
    const verifies = clientAuth === 'verify_if_given' || clientAuth === 'require_and_verify'
    const port = await serve({ clientAuth, ca: verifies ? readFileSync(material.ca) : undefined })
    expect({
      none: await isServed(port, undefined),
      client: await isServed(port, pairs.client),
      stranger: await isServed(port, pairs.stranger),
    }).toEqual(expected)
  })
})

describe('the server’s certificate', () => {
  it('is served, and TLS versions below the minimum are rejected', async () => {
    const port = await serve({ minVersion: 'TLSv1.3' })
    expect(await nameServed(port)).toBe('server')
    await expect(nameServed(port, { maxVersion: 'TLSv1.2' })).rejects.toThrow()
  })

  it('can be replaced while the server runs', async () => {
    const port = await serve({ minVersion: 'TLSv1.3' })
    server?.renew(tlsWith({ ...read(pairs.renewed), minVersion: 'TLSv1.3' }))
    expect(await nameServed(port)).toBe('renewed')
    await expect(nameServed(port, { maxVersion: 'TLSv1.2' })).rejects.toThrow()
  })
})

it('stops without waiting for a handshake that was never finished', async () => {
  const port = await serve()
  const { connect: connectPlain } = await import('node:net')
  const silent = connectPlain(port, '127.0.0.1')
  await once(silent, 'connect')
  await expect(isServed(port, undefined)).resolves.toBe(true)
  const { ms } = await timed(server?.stop(20_000) ?? Promise.reject(new Error('no server')))
  expect(ms).toBeLessThan(2_000)
})
