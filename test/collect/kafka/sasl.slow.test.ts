import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Connection, type ConnectionOptions } from '../../../src/collect/kafka/connection.ts'
import { saslAuthenticator, type SaslOptions } from '../../../src/collect/kafka/sasl.ts'
import type { Failure } from '../../../src/model/helpers/result.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { askMetadata, opened, longTimeoutMs, plain, timed, EventLog } from '../../support/connections.ts'
import { announces, close, http, reset, sends, silent, trickle } from '../../../testbed/fake-kafka/behaviours.ts'
import {
  bearerServer,
  plainServer,
  scramServer,
  requireSasl,
  type SaslServer,
} from '../../../testbed/fake-kafka/sasl.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { failureOf } from '../../support/results.ts'

const startBroker = useFakeBrokers()
const password = 'dragon-fly-42'
const wrong = 'butter-fly-17'
const user = { username: 'monitor', password, token: undefined }

async function brokerWith(mechanism: string, servers: () => SaslServer): Promise<FakeBroker> {
  const broker = await startBroker()
  requireSasl(broker, mechanism, servers)
  return broker
}

function withSasl(options: SaslOptions): ConnectionOptions {
  return { ...plain, authenticator: saslAuthenticator(options) }
}

/** Returns the authentication failure, and asserts that its detail contains no secret. */
async function refusal(broker: FakeBroker, options: SaslOptions, deadlineMs = longTimeoutMs): Promise<Failure> {
  const failure = failureOf(await Connection.open(broker.address, withSasl(options), {}, deadlineMs))
  for (const secret of [password, wrong, Buffer.from(wrong).toString('base64')]) {
    expect(failure.detail).not.toContain(secret)
  }
  await broker.allConnectionsClosed()
  return failure
}

describe.each([
  { mechanism: 'PLAIN', server: () => plainServer('monitor', password) },
  { mechanism: 'SCRAM-SHA-256', server: () => scramServer({ hash: 'sha256', ...user }) },
  { mechanism: 'SCRAM-SHA-512', server: () => scramServer({ hash: 'sha512', ...user }) },
  { mechanism: 'OAUTHBEARER', server: () => bearerServer('good-token') },
] as const)('$mechanism', ({ mechanism, server }) => {
  const bearer = mechanism === 'OAUTHBEARER'
  const good = { mechanism, ...user, token: bearer ? () => Promise.resolve('good-token') : undefined }
  const bad = { ...good, password: wrong, token: bearer ? () => Promise.resolve(wrong) : undefined }

  it('authenticates and sends a request', async () => {
    const broker = await brokerWith(mechanism, server)
    const eventLog = new EventLog()
    const connection = await opened(broker.address, eventLog, withSasl(good))
    expect((await askMetadata(connection)).ok).toBe(true)
    expect(new Set(eventLog.sent)).toEqual(new Set(['ApiVersions', 'SaslHandshake', 'SaslAuthenticate', 'Metadata']))
    connection.destroy()
  })

  it('wrong password or token: auth', async () => {
    const broker = await brokerWith(mechanism, server)
    expect((await refusal(broker, bad)).reason).toBe('auth')
    expect(broker.count('Metadata')).toBe(0)
  })

  it('mechanism not enabled: auth, with a list of the enabled mechanisms', async () => {
    const broker = await brokerWith('GSSAPI', server)
    const failure = await refusal(broker, good)
    expect(failure).toEqual({
      reason: 'auth',
      detail: `the broker offers GSSAPI, not ${mechanism}`,
      sign: 'other_mechanism',
    })
  })

  it('no response to SaslHandshake fails as hung at the deadline', async () => {
    const broker = await brokerWith(mechanism, server)
    broker.behaviours = { SaslHandshake: silent }
    const { result, ms } = await timed(refusal(broker, good, 400))
    expect(result).toMatchObject({ reason: 'hung' })
    expect(result.detail).toContain('no answer to')
    expect(ms).toBeGreaterThan(300)
  })

  it.each([
    ['closed', close, 'closed'],
    ['reset', reset, 'closed'],
    ['an HTTP server', http, 'protocol'],
    ['2 MiB before authentication', announces(2 << 20), 'protocol'],
    ['garbage', sends('\0\0\0\x06\0\0\0\x03\0\0'), 'protocol'],
  ] as const)('%s in the middle', async (_, behaviour, reason) => {
    const broker = await brokerWith(mechanism, server)
    broker.behaviours = { SaslAuthenticate: behaviour }
    expect((await refusal(broker, good)).reason).toBe(reason)
  })

  it('is replaced before its SASL session expires, and is kept if the session has no expiry', async () => {
    const now = performance.now()
    const clock = vi.spyOn(performance, 'now').mockReturnValue(now)
    onTestFinished(() => clock.mockRestore())
    const usableAfter = async (sessionMs: number, ms: number): Promise<boolean> => {
      const broker = await startBroker()
      requireSasl(broker, mechanism, server, sessionMs)
      clock.mockReturnValue(now)
      const connection = await opened(broker.address, new EventLog(), withSasl(good))
      clock.mockReturnValue(now + ms)
      const { usable } = connection
      connection.destroy()
      return usable
    }
    expect(await usableAfter(20_000, 16_000)).toBe(true)
    expect(await usableAfter(20_000, 18_000)).toBe(false)
    expect(await usableAfter(0, 18_000)).toBe(true)
  })

  it('accepts responses that arrive byte by byte', async () => {
    const broker = await brokerWith(mechanism, server)
    broker.behaviours = { every: trickle }
    const connection = await opened(broker.address, new EventLog(), withSasl(good))
    connection.destroy()
  })
})

describe('SCRAM', () => {
  const options: SaslOptions = { mechanism: 'SCRAM-SHA-256', ...user }
  const twist = (change: Partial<Parameters<typeof scramServer>[0]>) => () =>
    scramServer({ hash: 'sha256', ...user, ...change })

  const many = '2147483647'
  it.each([
    ['2^31', (first: string) => first.replace('i=4096', 'i=2147483648')],
    ['a billion', (first: string) => first.replace('i=4096', 'i=1000000000')],
    ['a million and one', (first: string) => first.replace('i=4096', 'i=1000001')],
    ['the second of two', (first: string) => `${first},i=${many}`],
    ['a number after a blank', (first: string) => first.replace('i=4096', `i= ${many}`)],
    ['a number with a sign', (first: string) => first.replace('i=4096', `i=+${many}`)],
  ])('%s iterations are rejected before any hashing', async (_, first) => {
    const broker = await brokerWith('SCRAM-SHA-256', twist({ first }))
    const { result, ms } = await timed(refusal(broker, options, 60_000))
    expect(result.reason).toBe('auth')
    expect(result.detail).toContain('iterations')
    expect(ms).toBeLessThan(10_000)
  })

  it.each([
    ['too few iterations', { first: (right: string) => right.replace('i=4096', 'i=1') }],
    ['no iteration count', { first: (right: string) => right.replace(',i=4096', '') }],
    ["another client's nonce", { first: (right: string) => right.replace('r=', 'r=x') }],
    ['nonsense', { first: () => 'what?' }],
    ['nothing', { first: () => '' }],
    ['a wrong signature', { last: () => 'v=AAAA' }],
    ['no signature', { last: () => 'r=x' }],
    ['an error', { last: () => 'e=other-error' }],
  ])('a server that sends %s fails authentication', async (_, change) => {
    const broker = await brokerWith('SCRAM-SHA-256', twist(change))
    expect((await refusal(broker, options)).reason).toBe('auth')
  })

  it('user names with = and , are escaped', async () => {
    const broker = await brokerWith('SCRAM-SHA-256', twist({ username: 'a=3Db=2Cc' }))
    const connection = await opened(broker.address, new EventLog(), withSasl({ ...options, username: 'a=b,c' }))
    connection.destroy()
  })
})

describe('OAUTHBEARER', () => {
  const bearer = (token: () => Promise<string>): SaslOptions => ({
    mechanism: 'OAUTHBEARER',
    username: undefined,
    password: undefined,
    token,
  })

  it("a rejected token is an auth failure with the broker's message", async () => {
    const broker = await brokerWith('OAUTHBEARER', () => bearerServer('good'))
    const failure = await refusal(
      broker,
      bearer(() => Promise.resolve('bad')),
    )
    expect(failure.reason).toBe('auth')
    expect(failure.detail).toContain('invalid_token')
  })

  it('no token: auth, with the reason', async () => {
    const broker = await brokerWith('OAUTHBEARER', () => bearerServer('good'))
    const none = bearer(() => Promise.reject(new Error('the token endpoint answered with status 401')))
    const failure = await refusal(broker, none)
    expect(failure.reason).toBe('auth')
    expect(failure.detail).toContain('the token endpoint answered with status 401')
  })

  it('a slow token endpoint fails within the deadline, and does not make the broker look hung', async () => {
    const broker = await brokerWith('OAUTHBEARER', () => bearerServer('good'))
    let give: (token: string) => void = () => undefined
    const slow = bearer(() => new Promise((resolve) => (give = resolve)))
    const settled = timed(refusal(broker, slow, 200))
    const { result, ms } = await settled
    give('good')
    expect(result.reason).toBe('auth')
    expect(result.detail).toContain('token')
    expect(ms).toBeGreaterThan(150)
    expect(ms).toBeLessThan(4_000)
  })
})

it.each([
  ['The referenced context has expired: Success', true],
  ['A token had an invalid Message Integrity Check (MIC): Success', undefined],
])(
  'Kerberos fails after the first token with "%s": on the side of the exporter: %s',
  async (detail, isExporterSide) => {
    // Any server will do that responds to the first token with a challenge.
    const broker = await brokerWith('GSSAPI', () => scramServer({ hash: 'sha256', ...user }))
    const token = Buffer.from('n,,n=monitor,r=nonce').toString('base64')
    const client = { contextComplete: false, step: () => Promise.reject(new Error(detail)) } as never
    const failure = await refusal(broker, { mechanism: 'GSSAPI', kerberos: () => Promise.resolve({ client, token }) })
    expect(failure).toEqual({ reason: 'auth', detail, isExporterSide })
  },
)
