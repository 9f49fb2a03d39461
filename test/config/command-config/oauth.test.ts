/** Tests the path from a client.properties file to the request that the token endpoint receives. */
import { verify } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import { checkOutput } from '../../../src/config/redacted.ts'
import { tokensFrom } from '../../../src/server/create-sources.ts'
import { clientSecret, partsOfJwt, startTokenEndpoint } from '../../support/token-endpoint.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { jks } from './jks-writer.ts'
import { load, valid, type Beside } from './support.ts'

const tls = makeTlsMaterial()
const pair = tls.issue('idp')
const endpoint = await startTokenEndpoint()
const secured = await startTokenEndpoint({ cert: readFileSync(pair.cert), key: readFileSync(pair.key) })
const { requests } = endpoint
afterEach(() => {
  requests.length = 0
  vi.restoreAllMocks()
})
afterAll(() => {
  for (const server of [endpoint, secured]) server.close()
  tls.remove()
})

const files = { jwt: 'geheim\n', trust: jks([tls.ca]), template: '{"header":{"kid":"k"},"payload":{"sub":"template"}}' }
const jaas = (options: string): string => `sasl.jaas.config=OAuthBearerLoginModule required ${options};\n`
const keys = (...lines: readonly string[]): string => lines.map((line) => `sasl.oauthbearer.${line}\n`).join('')
const client = `clientId="me" clientSecret="${clientSecret}"`
const jwtBearer = 'urn:ietf:params:oauth:grant-type:jwt-bearer'
const bearer = (...lines: readonly string[]): string =>
  keys(`grant.type=${jwtBearer}`, ...lines.map((line) => `assertion.${line}`))
const loadWith = (text: string, url = `${endpoint.url}/any`, beside?: Beside) =>
  load(`security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n${keys(`token.endpoint.url=${url}`)}${text}`, {
    files,
    ...beside,
  })

function login(...args: Parameters<typeof loadWith>) {
  const loaded = valid(loadWith(...args))
  expect(checkOutput(loaded)).not.toMatch(/geheim|BEGIN|a\+b/)
  const { sasl } = loaded.config.kafka
  if (sasl?.mechanism !== 'oauthbearer') throw new Error('not OAUTHBEARER')
  return { token: tokensFrom(sasl), extensions: sasl.extensions }
}

describe('a client secret', () => {
  it.each([
    ['encoded', 1],
    ['literal', 2],
    ['body', 3],
  ])('is accepted in the style %s, which is remembered', async (style, attempts) => {
    const now = vi.spyOn(performance, 'now').mockReturnValue(0)
    const { token } = login(jaas(client), `${endpoint.url}/${style}`)
    await token()
    now.mockReturnValue(400_000)
    await token()
    expect(requests).toHaveLength(attempts)
    now.mockReturnValue(500_000)
    await token()
    await expect.poll(() => requests).toHaveLength(attempts + 1)
  })

  it('that is wrong is retried in all authentication styles only after a pause', async () => {
    const now = vi.spyOn(performance, 'now')
    const { token } = login(jaas(client), `${endpoint.url}/none`)
    for (const [ms, total] of [
      [0, 3],
      [29_000, 4],
      [31_000, 7],
    ] as const) {
      now.mockReturnValue(ms)
      await expect(token()).rejects.toThrow(/status 401 \(invalid_client\)$/)
      expect(requests).toHaveLength(total)
    }
  })

  it('may be missing beside flags, with a warning', () => {
    const flags = ['enabled', 'mechanism=oauthbearer', 'username=me', `oauthbearer-token-url=${secured.url}`]
    const { warnings } = valid(loadConfig(['--kafka.server=b:9092', ...flags.map((flag) => `--sasl.${flag}`)], {}))
    expect(warnings).toEqual([expect.stringContaining('without a client secret')])
  })

  it("goes to the URL in kafka_exporter's variable", async () => {
    await login(jaas(client), '', { env: { SASL_OAUTHBEARER_TOKEN_URL: `${endpoint.url}/any` } }).token()
    expect(requests).toHaveLength(1)
  })
})

const asserted = {
  client_id: 'me',
  client_assertion: 'geheim',
  client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
}

it.each<[what: string, text: string, fields: object, basic?: string]>([
  [
    'an encoded scope',
    jaas('clientId="me" clientSecret="s" scope="api%3A%2F%2Fk&audience=a"'),
    { scope: 'api://k', audience: 'a' },
    'me:s',
  ],
  ['an option that Kafka ignores', jaas('clientId=" me" clientSecret="s " grantType="x"'), {}, 'me:s'],
  ['an assertion as the grant', jaas(client) + bearer('file=jwt'), { grant_type: jwtBearer, assertion: 'geheim' }],
  ['an assertion in place of the secret', jaas(client) + keys('assertion.file=jwt'), asserted],
  ["Strimzi's assertion", jaas('oauth.client.id="me" oauth.client.assertion.location="jwt"'), asserted],
  [
    "Strimzi's refresh token",
    jaas('oauth.client.id="me" oauth.refresh.token="geheim"'),
    { grant_type: 'refresh_token', refresh_token: 'geheim', client_id: 'me' },
  ],
  [
    "Strimzi's password grant",
    jaas(
      'oauth.client.id="me" oauth.client.secret="s" oauth.audience="a" oauth.password.grant.username="u" oauth.password.grant.password="geheim"',
    ),
    { grant_type: 'password', username: 'u', password: 'geheim', audience: 'a' },
    'me:s',
  ],
])('the request with %s', async (_, text, fields, basic) => {
  await login(text).token()
  expect(requests).toEqual([{ basic, fields: { grant_type: 'client_credentials', ...fields } }])
})

it.each([
  ['template.file', 'template'],
  ['jwt.template.file', 'key'],
])('an assertion is signed, and with %s the subject is from the %s', async (key, sub) => {
  vi.spyOn(Date, 'now').mockReturnValue(1_000_000)
  await login(bearer(`private.key.file=${pair.key}`, 'algorithm=ES256', 'claim.sub=key', `${key}=template`)).token()
  const [content = '', signature = ''] = requests[0]?.fields['assertion']?.split(/\.(?=[^.]*$)/) ?? []
  expect(partsOfJwt(content)).toEqual([
    { alg: 'ES256', typ: 'JWT', kid: 'k' },
    { sub, iat: 1_000, nbf: 940, exp: 1_300 },
  ])
  const publicKey = { key: readFileSync(pair.cert), dsaEncoding: 'ieee-p1363' } as const
  expect(verify('sha256', Buffer.from(content), publicKey, Buffer.from(signature, 'base64url'))).toBe(true)
})

it.each([
  jaas('unsecuredLoginStringClaim_sub="u" unsecuredLoginListClaim_scope="|a|b" unsecuredLoginExtension_x="y"'),
  `enable.sasl.oauthbearer.unsecure.jwt=true\n${keys('config=principal=u scope=a,b extension_x=y')}`,
])('an unsecured token needs no endpoint: %#', async (text) => {
  const { token, extensions } = login(text, '')
  expect([...partsOfJwt(await token()), extensions]).toMatchObject([
    { alg: 'none' },
    { sub: 'u', scope: ['a', 'b'] },
    { x: 'y' },
  ])
})

it("Strimzi's access token is sent as it is", async () => {
  expect(await login(jaas('oauth.access.token="geheim"')).token()).toBe('geheim')
})

it.each<[whose: string, text: string, beside?: Beside]>([
  ['Kafka', jaas(`${client} extension_cluster='c' extension_pool='p,q'`)],
  ['Strimzi', jaas(`${client} oauth.sasl.extension.cluster="c" oauth.sasl.extension.pool="p,q"`)],
  ['librdkafka', keys('client.id=me', 'client.secret=s', 'extensions=cluster=c,pool=p\\,q')],
  [
    'a file whose Java class a token file replaces',
    `${jaas('extension_cluster="c" extension_pool="p,q"')}sasl.login.callback.handler.class=com.example.Handler`,
    { argv: ['--sasl.oauthbearer-token-file=jwt'] },
  ],
  ['a flag', jaas(`${client} extension_other="o"`), { argv: ['--sasl.oauthbearer-extensions=pool=p,q,cluster=c'] }],
])('SASL extensions as %s spells them', (_, text, beside) => {
  expect(login(text, undefined, beside).extensions).toEqual({ cluster: 'c', pool: 'p,q' })
})

it.each<[whose: string, text: (store: string) => string]>([
  ['Kafka', (store) => jaas(`${client} ssl.truststore.location="${store}"`)],
  [
    'Strimzi',
    (store) => jaas(`${client} oauth.ssl.truststore.location="${store}" oauth.ssl.truststore.password="geheim"`),
  ],
  ['librdkafka', (store) => `${jaas(client)}https.ca.location=${store}`],
])("the endpoint's own trust store as %s spells it", async (_, text) => {
  await expect(login(text('trust'), `${secured.url}/any`).token()).resolves.toMatch(/^ey/)
  await expect(login(text(tls.otherCa), `${secured.url}/any`).token()).rejects.toThrow('own TLS settings')
})

it.each([
  ['needs sasl.oauthbearer.assertion.file', bearer()],
  ['no such file', bearer('file=/absent')],
  ['has no PEM private key', bearer('private.key.file=jwt')],
  ['ES256 with an EC key', bearer(`private.key.file=${pair.key}`)],
  ['is not JSON', bearer(`private.key.file=${pair.key}`, 'template.file=jwt')],
  ['is not a number of seconds', bearer(`private.key.file=${pair.key}`, 'claim.exp.seconds=5m')],
  ['no-break spaces', jaas(client).replace(' ', '\xa0')],
  ['must not be auth', jaas(`${client} extension_auth="geheim"`)],
  ['needs ASCII text', jaas(`${client} extension_a="geheim\\u0001"`)],
  ['no equivalent of oauth.unknown', jaas(`${client} oauth.unknown="geheim"`)],
  ['asks no metadata service', keys('metadata.authentication.type=azure_imds')],
])('an error says: %s', (cause, text) => {
  const loaded = loadWith(text)
  expect(loaded).toEqual({ ok: false, message: expect.stringContaining(cause) as string })
  expect(JSON.stringify(loaded)).not.toContain('geheim')
})
