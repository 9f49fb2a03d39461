import dns from 'node:dns'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { awsTokenProvider, signedToken, type AwsCredentials } from '../../../src/collect/kafka/aws-iam.ts'
import { useSteppedClock } from '../../support/stepped-clock.ts'

const now = new Date('2026-03-01T08:05:09Z')
const key = { accessKeyId: 'AKIAFAKEFAKEFAKEFAKE', secretAccessKey: 'fake/secret+key' }

function partsOf(token: string): URLSearchParams {
  return new URL(Buffer.from(token, 'base64url').toString()).searchParams
}

describe('a token', () => {
  const inMinutes = (minutes: number): Date => new Date(now.getTime() + minutes * 60_000)

  // The expected signatures come from aws-msk-iam-sasl-signer-js 1.0.3, with the same keys and time.
  it.each([
    ['eu-central-1', key, '900', 'e9733da76268f831e43550a7f30602e643f2177b8762c08ce42c81779fad4326'],
    [
      'us-gov-west-1',
      { ...key, accessKeyId: 'ASIAFAKEFAKEFAKEFAKE', sessionToken: 'fake/session+token==' },
      '900',
      'dfef7479a69bffaa236bc9a22fe307f482f0ba103889e12cfaf1843aedb4f51c',
    ],
    [
      'ap-southeast-2',
      { ...key, expiration: inMinutes(5) },
      '300',
      'b78d09a0160c6040181f7bbc2750a0f038b5b065a5862fe45cfab9775f2bf49c',
    ],
  ])('for %s has the signature of the official signer', (region, credentials, seconds, signature) => {
    const token = signedToken(credentials, region, now)
    expect(token).toMatch(/^[\w-]+$/)
    const parts = partsOf(token)
    expect(parts.get('X-Amz-Expires')).toBe(seconds)
    expect(parts.get('X-Amz-Signature')).toBe(signature)
  })
})

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

/** Returns the access key with which the next token is signed. */
async function signer(token: () => Promise<string>): Promise<string | undefined> {
  return partsOf(await token())
    .get('X-Amz-Credential')
    ?.split('/')[0]
}

async function errorOf(token: () => Promise<string>): Promise<string> {
  return token().then(
    () => expect.fail('gave a token'),
    (error: unknown) => String(error),
  )
}

describe('credentials', () => {
  const minute = 60_000
  let found: (count: number) => Promise<AwsCredentials> | AwsCredentials
  let lookups: number
  const provider = (): (() => Promise<string>) => awsTokenProvider('eu-central-1', async () => found((lookups += 1)))
  const expiringIn = (count: number, minutes: number): AwsCredentials => ({
    ...key,
    accessKeyId: `key-${count}`,
    expiration: new Date(Date.now() + minutes * minute),
  })

  beforeEach(() => {
    vi.useFakeTimers({ now })
    lookups = 0
  })

  it('are looked up once for concurrent authentications, and again when they would expire before a token', async () => {
    found = (count) => expiringIn(count, 60)
    const token = provider()
    expect(await Promise.all([signer(token), signer(token), signer(token)])).toEqual(['key-1', 'key-1', 'key-1'])
    await vi.advanceTimersByTimeAsync(44 * minute)
    expect(await signer(token)).toBe('key-1')
    await vi.advanceTimersByTimeAsync(2 * minute)
    expect(await signer(token)).toBe('key-2')
    expect(lookups).toBe(2)
  })

  it('without an expiry are looked up for each authentication, but at most every ten seconds', async () => {
    found = (count) => ({ ...key, accessKeyId: `key-${count}` })
    const token = provider()
    expect([await signer(token), await signer(token)]).toEqual(['key-1', 'key-1'])
    await vi.advanceTimersByTimeAsync(10_000)
    expect(await signer(token)).toBe('key-2')
  })

  it.each([
    ['fails', () => Promise.reject(new Error('STS is down'))],
    ['hangs', () => new Promise<never>(() => undefined)],
    ['returns expired credentials', () => ({ ...key, expiration: new Date(now) })],
  ])('are used until they expire if the next lookup %s, and tokens expire with them', async (_, next) => {
    found = (count) => (count === 1 ? expiringIn(count, 20) : next())
    const token = provider()
    await token()
    await vi.advanceTimersByTimeAsync(15 * minute)
    const parts = token().then(partsOf)
    await vi.advanceTimersByTimeAsync(510)
    expect((await parts).get('X-Amz-Credential')).toContain('key-1')
    expect((await parts).get('X-Amz-Expires')).toMatch(/^(300|299)$/)
    await vi.advanceTimersByTimeAsync(5 * minute)
    const error = errorOf(token)
    await vi.advanceTimersByTimeAsync(5_010)
    expect(await error).toMatch(/STS is down|no AWS credentials within 5000 ms|expired at 2026-03-01T08:05:09/)
  })

  it('that are missing are looked up again after ten seconds', async () => {
    found = (count) => (count === 1 ? Promise.reject(new Error('none yet')) : key)
    const token = provider()
    expect(await errorOf(token)).toContain('none yet')
    expect(await errorOf(token)).toContain('none yet')
    expect(lookups).toBe(1)
    await vi.advanceTimersByTimeAsync(10_000)
    expect(await signer(token)).toBe(key.accessKeyId)
  })
})

describe('credentials are found', () => {
  // The first lookup loads the SDK, which on a busy machine can take longer than the lookup's timeout.
  useSteppedClock()
  let directory: string
  const secret = 'markerSecretThat/Is+FortyCharactersLong+'

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'aws-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) vi.stubEnv(name, undefined)
    // Make sure that the SDK contacts only servers that the test starts.
    vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true')
    vi.stubEnv('AWS_CONFIG_FILE', join(directory, 'config'))
    vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', join(directory, 'credentials'))
  })

  /** Starts a loopback server that stands in for AWS. Returns its URL and the requests that it receives. */
  async function startAws(answer: (response: http.ServerResponse) => void) {
    const requests: http.IncomingMessage[] = []
    const server = http.createServer((request, response) => {
      requests.push(request)
      answer(response)
    })
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    onTestFinished(() => {
      server.closeAllConnections()
      server.close()
    })
    return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, requests }
  }

  it('in the environment, without trailing newlines', async () => {
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'AKIAINENVIRONMENT\n')
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', `${key.secretAccessKey}\n`)
    vi.stubEnv('AWS_SESSION_TOKEN', 'session')
    const token = await awsTokenProvider('eu-central-1')()
    const parts = partsOf(token)
    const date = (parts.get('X-Amz-Date') ?? '').replace(/(....)(..)(..)T(..)(..)(..)Z/, '$1-$2-$3T$4:$5:$6Z')
    const same = { ...key, accessKeyId: 'AKIAINENVIRONMENT', sessionToken: 'session' }
    expect(token).toBe(signedToken(same, 'eu-central-1', new Date(date)))
  })

  it.each([
    [
      'AWS_CREDENTIAL_EXPIRATION',
      '2026-01-01T00:00:00Z',
      'the AWS credentials expired at 2026-01-01T00:00:00.000Z: provide new ones',
    ],
    [
      'AWS_ACCESS_KEY_ID',
      'ASIATEMPORARY',
      'AWS_SESSION_TOKEN is missing: the key in AWS_ACCESS_KEY_ID is a temporary one',
    ],
  ])('in the environment, and refused with %s=%s', async (name, value, message) => {
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'AKIAINENVIRONMENT')
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', secret)
    vi.stubEnv(name, value)
    expect(await errorOf(awsTokenProvider('eu-central-1'))).toBe(`Error: ${message}`)
  })

  it('in a profile, and again after its file has changed', async () => {
    const write = (id: string): void =>
      writeFileSync(
        join(directory, 'credentials'),
        `[prod]\naws_access_key_id=${id}\naws_secret_access_key=${secret}\n`,
      )
    vi.stubEnv('AWS_PROFILE', 'prod')
    write('AKIAONE')
    expect(await signer(awsTokenProvider('eu-central-1'))).toBe('AKIAONE')
    write('AKIATWO')
    expect(await signer(awsTokenProvider('eu-central-1'))).toBe('AKIATWO')
  })

  it('at the container credentials URL', async () => {
    const { url } = await startAws((response) =>
      response.end(
        JSON.stringify({
          AccessKeyId: 'ASIACONTAINER',
          SecretAccessKey: secret,
          Token: 'session',
          Expiration: new Date(Date.now() + 3_600_000),
        }),
      ),
    )
    vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', url)
    expect(await signer(awsTokenProvider('eu-central-1'))).toBe('ASIACONTAINER')
  })

  it('for a role that AWS refuses: the error shows the message from AWS without secrets', async () => {
    const message = `Value '${secret}' at 'webIdentityToken' is invalid\nthe canonical string is ${secret}`
    const { url, requests } = await startAws((response) =>
      response
        .writeHead(400, { 'content-type': 'text/xml' })
        .end(
          `<ErrorResponse><Error><Type>Sender</Type><Code>InvalidIdentityToken</Code><Message>${message}</Message></Error></ErrorResponse>`,
        ),
    )
    writeFileSync(join(directory, 'token'), secret)
    vi.stubEnv('AWS_WEB_IDENTITY_TOKEN_FILE', join(directory, 'token'))
    vi.stubEnv('AWS_ROLE_ARN', 'arn:aws:iam::123456789012:role/exporter')
    vi.stubEnv('AWS_ENDPOINT_URL_STS', url)
    const error = await errorOf(awsTokenProvider('eu-central-1'))
    expect(error).toMatch(
      /^Error: AWS refused to issue credentials: InvalidIdentityToken\w*: Value ... at 'webIdentityToken' is invalid$/,
    )
    expect(requests).toHaveLength(1)
  })

  it.each([
    [
      'a role of the environment',
      () => ({ AWS_WEB_IDENTITY_TOKEN_FILE: join(directory, 'token'), AWS_ROLE_ARN: 'arn:aws:iam::1:role/a' }),
    ],
    ['a role of a profile', () => ({ AWS_PROFILE: 'web' })],
    ['a profile with keys and a role', () => ({ AWS_PROFILE: 'role' })],
  ])('with %s in the given region only', async (_, env) => {
    writeFileSync(join(directory, 'token'), 'jwt')
    const role = 'region=us-east-1\nrole_arn=arn:aws:iam::123456789012:role/a'
    writeFileSync(
      join(directory, 'config'),
      `[profile web]\n${role}\nweb_identity_token_file=${join(directory, 'token')}\n[profile role]\n${role}\nsource_profile=keys\n` +
        `[profile keys]\naws_access_key_id=AKIA\naws_secret_access_key=${secret}\n`,
    )
    for (const [name, value] of Object.entries(env())) vi.stubEnv(name, value)
    const names: string[] = []
    vi.spyOn(dns, 'lookup').mockImplementation(((name: string, _options: unknown, done: (error: Error) => void) => {
      names.push(name)
      done(Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' }))
    }) as never)
    expect(await errorOf(awsTokenProvider('eu-central-1'))).toContain('sts.eu-central-1.amazonaws.com')
    expect(new Set(names)).toEqual(new Set(['sts.eu-central-1.amazonaws.com']))
  })

  it('at a container endpoint that refuses: the error has its status, but not its text', async () => {
    const { url } = await startAws((response) => response.writeHead(403).end(secret))
    vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', url)
    const error = await errorOf(awsTokenProvider('eu-central-1'))
    expect(error).toContain(`${new URL(url).host} refused to issue AWS credentials (HTTP 403)`)
    expect(error).not.toContain(secret)
  })

  it('with a token file that is missing: the error names its variable', async () => {
    vi.stubEnv('AWS_ENDPOINT_URL_STS', (await startAws((response) => response.end())).url)
    vi.stubEnv('AWS_WEB_IDENTITY_TOKEN_FILE', join(directory, 'missing'))
    vi.stubEnv('AWS_ROLE_ARN', 'arn:aws:iam::123456789012:role/exporter')
    expect(await errorOf(awsTokenProvider('eu-central-1'))).toContain(
      'AWS_WEB_IDENTITY_TOKEN_FILE cannot be read: ENOENT',
    )
  })

  it('in an unknown profile: the error names the variable', async () => {
    vi.stubEnv('AWS_PROFILE', 'typo')
    expect(await errorOf(awsTokenProvider('eu-central-1'))).toContain('were found for AWS_PROFILE')
  })

  it('nowhere', async () => {
    expect(await errorOf(awsTokenProvider('eu-central-1'))).toBe(
      'Error: no AWS credentials were found: `aws sts get-caller-identity` shows which ones are in use',
    )
  })
})
