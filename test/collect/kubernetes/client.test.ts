import { once } from 'node:events'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import type { RequestListener } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { inClusterClient, type KubernetesClient } from '../../../src/collect/kubernetes/client.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'

const files = makeTlsMaterial()
const { cert, key } = files.issue('api')
afterAll(() => files.remove())

const mount = (name: string, text: string): void => writeFileSync(join(files.directory, name), text)
const options = { timeoutMs: 60_000 }

async function clientOf(handler: RequestListener, ca = files.ca): Promise<KubernetesClient> {
  const server = createServer({ cert: readFileSync(cert), key: readFileSync(key) }, handler).listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  mount('token', 'first\n')
  mount('namespace', 'monitoring')
  copyFileSync(ca, join(files.directory, 'ca.crt'))
  const port = String((server.address() as AddressInfo).port)
  const env = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: port }
  const client = inClusterClient(env, files.directory)
  if (!client.ok) throw new Error(client.detail)
  return client.value
}

it('says what is missing outside Kubernetes, and without a token', () => {
  const empty = join(files.directory, 'none')
  expect(inClusterClient({}, empty)).toMatchObject({ detail: 'KUBERNETES_SERVICE_HOST is not set' })
  expect(JSON.stringify(inClusterClient({ KUBERNETES_SERVICE_HOST: '127.0.0.1' }, empty))).toContain('not mounted')
})

it('uses a rotated token at once', async () => {
  const client = await clientOf(({ headers }, response) => response.end(JSON.stringify(headers.authorization)))
  expect(await client.request('GET', '/', options)).toEqual({ ok: true, value: 'Bearer first' })
  mount('token', 'second')
  expect(await client.request('GET', '/', options)).toEqual({ ok: true, value: 'Bearer second' })
})

it('refuses a server that another CA has signed', async () => {
  const client = await clientOf((_, response) => response.end('{}'), files.otherCa)
  expect(JSON.stringify(await client.request('GET', '/', options))).toContain('certificate')
})

it.each([
  [403, '{"message":"leases is forbidden"}', { status: 403, detail: 'HTTP 403: leases is forbidden' }],
  [502, '<html>', { status: 502, detail: 'HTTP 502' }],
  [200, 'password', { detail: 'the response is not JSON' }],
])('returns HTTP %d with %s as a failure', async (status, body, failure) => {
  const client = await clientOf((_, response) => response.writeHead(status).end(body))
  expect(await client.request('GET', '/', options)).toEqual({ ok: false, ...failure })
})

it('gives up on a response that does not end', async () => {
  const client = await clientOf((_, response) => response.write('{'))
  const result = await client.stream('/', { timeoutMs: 50 }, () => undefined)
  expect(result).toEqual({ ok: false, detail: 'the API server did not respond in time' })
})

it('joins the lines of a stream across chunks', async () => {
  const long = 'é'.repeat(100_000)
  const client = await clientOf((_, response) => response.end(`1\n"${long}"\n2\n`))
  const items: unknown[] = []
  await client.stream('/', options, (item) => void items.push(item))
  expect(items).toEqual([1, long, 2])
})

it.each([-3_600_000, 3_600_000])("follows an API server's clock that differs by %d ms", async (ms) => {
  const client = await clientOf((_, response) => {
    response.setHeader('date', new Date(Date.now() + ms).toUTCString()).end('{}')
  })
  const sentAt = Date.now()
  await client.request('GET', '/', options)
  const errorMs = Math.abs(client.now() - Date.now() - ms)
  // The Date header ages while the response is on its way, so the tolerance includes the time of the request.
  expect(errorMs).toBeLessThan(6_000 + Date.now() - sentAt)
})

it.each([
  ['30', 30_000],
  ['86400', 120_000],
  ['Fri, 01 Jan 2100 00:00:00 GMT', 120_000],
  ['soon', undefined],
])('reads Retry-After: %s', async (wait, retryAfterMs) => {
  const client = await clientOf((_, response) => response.writeHead(429, { 'retry-after': wait }).end())
  expect(await client.request('GET', '/', options)).toMatchObject({ status: 429, retryAfterMs })
})

it.each([
  ['characters', `"${'a'.repeat(5e6)}"`],
  ['values', `[${'{},'.repeat(1e5)}1]`],
])('does not parse a response or an event with too many %s', async (_, body) => {
  const client = await clientOf((_, response) => response.end(`${body}\n`))
  expect(await client.request('GET', '/', options)).toMatchObject({ isTooLarge: true })
  expect(await client.stream('/', options, () => undefined)).toMatchObject({ isTooLarge: true })
})
