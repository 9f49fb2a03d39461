import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import type { AddressInfo } from 'node:net'
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { readToken, tokenProvider } from '../../../src/collect/kafka/oauth-token.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { timed } from '../../support/connections.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'

const secret = 'dragon-fly-42'

/** A request that the token endpoint received. */
interface Arrived {
  readonly method: string | undefined
  readonly authorization: string | undefined
  readonly body: string
}

let server: http.Server
let arrived: Arrived[]
let respond: (response: http.ServerResponse, count: number) => void

beforeEach(async () => {
  arrived = []
  respond = (response, count) => response.end(JSON.stringify({ access_token: `token-${count}`, expires_in: 3_600 }))
  server = http.createServer((request, response) => {
    let body = ''
    request.setEncoding('utf8').on('data', (text: string) => (body += text))
    request.on('end', () => {
      arrived.push({ method: request.method, authorization: request.headers.authorization, body })
      respond(response, arrived.length)
    })
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
})

afterEach(async () => {
  vi.restoreAllMocks()
  server.closeAllConnections()
  if (server.listening) await new Promise((resolve) => server.close(resolve))
})

function provider(scopes: readonly string[] = [], path = '/token'): () => Promise<string> {
  const { port } = server.address() as AddressInfo
  return tokenProvider({ url: `http://127.0.0.1:${port}${path}`, clientId: 'me:&', clientSecret: secret, scopes })
}

/** Returns the provider's error message, and asserts that the message does not contain the secret. */
async function errorOf(token: () => Promise<string>): Promise<string> {
  const error = await token().then(
    () => expect.fail('gave a token'),
    (reason: unknown) => String(reason),
  )
  expect(error).not.toContain(secret)
  return error
}

describe('a token', () => {
  it('is requested with the client credentials in the Authorization header', async () => {
    expect(await provider(['a', 'b c'])()).toBe('token-1')
    expect(arrived).toEqual([
      {
        method: 'POST',
        authorization: `Basic ${Buffer.from(`me%3A%26:${secret}`).toString('base64')}`,
        body: 'grant_type=client_credentials&scope=a+b+c',
      },
    ])
  })

  it('is requested once for concurrent connections', async () => {
    const token = provider()
    expect(new Set(await Promise.all([token(), token(), token()]))).toEqual(new Set(['token-1']))
    expect(await token()).toBe('token-1')
    expect(arrived).toHaveLength(1)
  })

  it.each([
    [3_600, 2_879_000, 2_881_000],
    [10, 7_999, 8_001],
    ['3600', 2_879_000, 2_881_000],
    [undefined, 47_000, 48_001],
    [-1, 47_000, 48_001],
    [0, 47_000, 48_001],
  ])('with a lifetime of %s s is renewed in its last fifth', async (expires_in, stillMs, renewedMs) => {
    respond = (response, count) => response.end(JSON.stringify({ access_token: `token-${count}`, expires_in }))
    const now = vi.spyOn(performance, 'now').mockReturnValue(1_000)
    const token = provider()
    expect(await token()).toBe('token-1')
    now.mockReturnValue(1_000 + stillMs)
    expect(await token()).toBe('token-1')
    now.mockReturnValue(1_000 + renewedMs)
    await expect.poll(token).toBe('token-2')
    expect(arrived).toHaveLength(2)
  })
})

describe('a failed token request', () => {
  const bad: readonly (readonly [string, number, string, string])[] = [
    ['401 in JSON', 401, '{"error":"invalid_client"}', 'status 401'],
    ['401 in HTML', 401, '<html>no</html>', 'status 401'],
    ['500 without a body', 500, '', 'status 500'],
    ['HTML', 200, '<html>', 'invalid JSON'],
    ['a bare token', 200, secret, 'invalid JSON'],
    ['nothing', 200, '', 'invalid JSON'],
    ['null', 200, 'null', 'no access_token'],
    ['a list', 200, '[]', 'no access_token'],
    ['a text', 200, '"x"', 'no access_token'],
    ['no access_token', 200, '{}', 'no access_token'],
    ['an empty one', 200, '{"access_token":""}', 'no access_token'],
    ['a number', 200, '{"access_token":5}', 'no access_token'],
  ]
  it.each(bad)('%s', async (_, status, body, message) => {
    respond = (response) => response.writeHead(status).end(body)
    expect(await errorOf(provider())).toContain(message)
  })

  it('leaves the last token in use until it expires', async () => {
    const now = vi.spyOn(performance, 'now').mockReturnValue(0)
    const token = provider()
    await token()
    respond = (response) => response.writeHead(503).end()
    now.mockReturnValue(3_599_000)
    expect(await token()).toBe('token-1')
    now.mockReturnValue(3_601_000)
    expect(await errorOf(token)).toContain('status 503')
  })

  it('that hangs does not hold up a connection while the last token is valid', async () => {
    const now = vi.spyOn(performance, 'now').mockReturnValue(0)
    const token = provider()
    await token()
    respond = () => undefined
    vi.spyOn(AbortSignal, 'timeout').mockReturnValue(new AbortController().signal)
    now.mockReturnValue(3_000_000)
    expect(await token()).toBe('token-1')
  })

  it("is repeated only after a minute if a user's password is wrong", async () => {
    respond = (response) => response.writeHead(400).end('{"error":"invalid_grant"}')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const parameters = () => ({ grant_type: 'password' })
    const token = tokenProvider({ url, clientId: 'me', clientSecret: secret, scopes: [], parameters })
    const now = vi.spyOn(performance, 'now')
    for (const ms of [0, 59_000, 61_000]) {
      now.mockReturnValue(ms)
      expect(await errorOf(token)).toContain('(invalid_grant)')
    }
    expect(arrived).toHaveLength(2)
  })

  it('is not cached', async () => {
    respond = (response, count) => {
      if (count === 1) response.writeHead(503).end()
      else response.end('{"access_token":"late"}')
    }
    const token = provider()
    await errorOf(token)
    expect(await token()).toBe('late')
  })

  it('stops reading an endless body after 64 KiB', async () => {
    let stopped = false
    respond = (response) => {
      response.on('close', () => (stopped = true))
      const pour = (): void => {
        while (!stopped && response.write('x'.repeat(16_384))) continue
        response.once('drain', pour)
      }
      pour()
    }
    expect(await errorOf(provider())).toContain('more than 65536 bytes')
    await waitUntil('the endpoint is left', () => stopped, 60_000, 5)
  })

  it.each([
    ['to another origin, which would get the secret', 'localhost', 1],
    ['more than three times', '127.0.0.1', 4],
  ])('is not redirected %s', async (_, host, requests) => {
    const location = `http://${host}:${(server.address() as AddressInfo).port}/elsewhere`
    respond = (response) => response.writeHead(307, { location }).end()
    expect(await errorOf(provider())).toContain('status 307')
    expect(arrived).toEqual(Array<unknown>(requests).fill(arrived[0]))
  })

  it('reports a refused connection', async () => {
    const token = provider()
    await new Promise((resolve) => server.close(resolve))
    expect(await errorOf(token)).toContain('ECONNREFUSED')
  })

  it('results from a response that is not HTTP', async () => {
    respond = (response) => response.socket?.end('garbage\r\n\r\n')
    await errorOf(provider())
  })

  it.each([
    ['is silent', () => undefined],
    ['stops in the middle', (response: http.ServerResponse) => void response.write('{"access')],
  ])('times out after five seconds if the server %s', async (_, stall) => {
    respond = stall
    const real = AbortSignal.timeout.bind(AbortSignal)
    const timeout = vi.spyOn(AbortSignal, 'timeout').mockImplementation(() => real(200))
    const { result, ms } = await timed(errorOf(provider()))
    expect(timeout).toHaveBeenCalledExactlyOnceWith(5_000)
    expect(result).toContain('timeout')
    expect(ms).toBeGreaterThanOrEqual(150)
    expect(timeout.mock.results[0]?.value).toHaveProperty('aborted', true)
  })
})

describe('an endpoint with a certificate from a private CA', () => {
  const material = makeTlsMaterial()
  afterAll(() => material.remove())
  const pem = (path: string): string => readFileSync(path, 'utf8')
  const { cert, key } = material.issue('server')

  async function secured(caCertificate: string | undefined): Promise<() => Promise<string>> {
    const tokens = https.createServer({ cert: pem(cert), key: pem(key) }, (_, response) => {
      response.end('{"access_token":"private"}')
    })
    onTestFinished(() => tokens.closeAllConnections())
    onTestFinished(() => void tokens.close())
    tokens.listen(0, '127.0.0.1')
    await once(tokens, 'listening')
    const url = `https://127.0.0.1:${(tokens.address() as AddressInfo).port}/token?key=${secret}`
    return tokenProvider({ url, ca: () => caCertificate, clientId: 'me', clientSecret: secret, scopes: [] })
  }

  it('is trusted with the configured CA certificate', async () => {
    expect(await (await secured(pem(material.ca)))()).toBe('private')
  })

  it.each([
    ['no CA certificate', undefined],
    ['another CA certificate', pem(material.otherCa)],
  ])('is rejected with %s, and the error gives the URL and the remedy', async (_, caCertificate) => {
    const error = await errorOf(await secured(caCertificate))
    expect(error).toMatch(
      /token endpoint https:\/\/127\.0\.0\.1:\d+\/token does not answer: .*--tls\.ca-file or NODE_EXTRA_CA_CERTS/,
    )
  })
})

it.each([
  ['1e999', 86_400_000],
  ['86401', 86_400_000],
  ['3600', 3_600_000],
  ['-1', 60_000],
  ['"3600"', 3_600_000],
])('expires_in of %s seconds gives a lifetime of %d ms', (seconds, lifeMs) => {
  expect(readToken(`{"access_token":"t","expires_in":${seconds}}`)).toEqual({ token: 't', lifeMs })
})

it.each(['{"id_token":"t","expires_in":9}', 'access_token=t&expires_in=9'])('the response %s has a token', (text) => {
  expect(readToken(text)).toEqual({ token: 't', lifeMs: 9_000 })
})
