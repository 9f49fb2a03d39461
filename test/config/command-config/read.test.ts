import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { KafkaConfig } from '../../../src/config/config.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { checkOutput } from '../../../src/config/redacted.ts'
import { Secret } from '../../../src/config/values/secret.ts'
import { errorReport } from '../error-report.ts'
import { kafkaOf, load, valid, type Beside } from './support.ts'

const security = 'org.apache.kafka.common.security'
const sasl = (mechanism: string, jaas: string): string =>
  `security.protocol=SASL_SSL\nsasl.mechanism=${mechanism}\nsasl.jaas.config=${jaas}\n`
const scram = (options = 'username="u" password="geheim";'): string =>
  sasl('SCRAM-SHA-512', `${security}.scram.ScramLoginModule required ${options}`)
const oauth = (options: string): string =>
  sasl('OAUTHBEARER', `${security}.oauthbearer.OAuthBearerLoginModule required ${options};`)
const iam = (options = ''): string =>
  sasl('AWS_MSK_IAM', `software.amazon.msk.auth.iam.IAMLoginModule required ${options};`)
const kerberos = (options: string): string =>
  `security.protocol=SASL_PLAINTEXT\nsasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required ${options};\n`
const tokenUrl = 'sasl.oauthbearer.token.endpoint.url=https://idp.example/token\n'
const provider = (type: string): string =>
  `config.providers=p\nconfig.providers.p.class=org.apache.kafka.common.config.provider.${type}ConfigProvider\n`
const region = { AWS_REGION: 'eu-west-1' }

function loginOf({ sasl }: KafkaConfig): unknown {
  const revealed = Object.entries(sasl ?? {}).map(([key, value]: [string, unknown]) => [
    key,
    value instanceof Secret ? value.reveal() : value,
  ])
  return Object.fromEntries(revealed)
}

it("reads librdkafka's password as UTF-8, and rejects one in ISO 8859-1", () => {
  const text = 'security.protocol=SASL_SSL\nsasl.mechanisms=PLAIN\nsasl.username=u\nsasl.password=pä\n'
  const loadIn = (encoding: BufferEncoding) =>
    loadConfig(['--kafka.server=k:1', '--command-config=c.properties'], {}, () => Buffer.from(text, encoding))
  expect(loginOf(valid(loadIn('utf8')).config.kafka)).toMatchObject({ password: 'pä' })
  expect(JSON.stringify(loadIn('latin1'))).toContain('sasl.password (in c.properties): is not valid UTF-8')
})

describe('the login', () => {
  const asUser = { mechanism: 'scram-sha-512', username: 'u', password: 'geheim' }
  const asClient = {
    mechanism: 'oauthbearer',
    tokenUrl: 'https://idp.example/token',
    clientId: 'u',
    clientSecret: 'geheim',
  }

  it.each<[shape: string, text: string, login: object, beside?: Beside]>([
    ['SCRAM on continued lines', scram('\\\r\n  username="u" \\\r\n  password="geheim";  '), asUser],
    [
      'a hosted service with single quotes and client tuning',
      `${sasl('PLAIN', "x.PlainLoginModule   required username='K'   password='a/b+c';")}client.dns.lookup=use_all_dns_ips\nacks=all\nbasic.auth.user.info=a:b`,
      { mechanism: 'plain', username: 'K', password: 'a/b+c' },
    ],
    [
      'a connection string as the password',
      sasl('PLAIN', 'x.PlainLoginModule required username="$ConnectionString" password="Endpoint=sb://h/;Key=k=";'),
      { mechanism: 'plain', username: '$ConnectionString', password: 'Endpoint=sb://h/;Key=k=' },
    ],
    ['escapes of both levels', scram('username="u" password="a\\\\"b\\\\\\\\c\\u00e4";'), { password: 'a"b\\cä' }],
    [
      'librdkafka, which has no escapes and reads UTF-8',
      'security.protocol=sasl_ssl\nsasl.mechanisms=PLAIN\nsasl.username=u\nsasl.password=a\\bä',
      { mechanism: 'plain', username: 'u', password: 'a\\bä' },
    ],
    ['both spellings, of which Java reads one', `${scram()}sasl.username=other\nsasl.password=other`, asUser],
    [
      'Kerberos, the default mechanism',
      kerberos('useKeyTab=true storeKey=true useTicketCache=false keyTab="/k" principal="u@R" serviceName="broker"'),
      { mechanism: 'gssapi', principal: 'u@R', keytab: '/k', service: 'broker', password: undefined },
    ],
    [
      'OAuth in the JAAS line',
      `${oauth('clientId="u" clientSecret="geheim" scope="a b"')}${tokenUrl}sasl.login.callback.handler.class=${security}.oauthbearer.secured.OAuthBearerLoginCallbackHandler`,
      { ...asClient, scopes: ['a', 'b'] },
    ],
    [
      'OAuth as of Kafka 4.1',
      `${oauth('')}${tokenUrl}sasl.oauthbearer.client.credentials.client.id=u\nsasl.oauthbearer.client.credentials.client.secret=geheim`,
      asClient,
    ],
    [
      "Strimzi's OAuth",
      oauth('oauth.client.id="u" oauth.client.secret="geheim" oauth.token.endpoint.uri="https://idp.example/token"'),
      asClient,
    ],
    [
      'a token in a file',
      `${oauth('')}sasl.oauthbearer.token.endpoint.url=file:/token`,
      { tokenFile: '/token' },
      { files: { '/token': 't' } },
    ],
    ['AWS IAM', iam(), { mechanism: 'awsiam', region: 'eu-west-1' }, { env: region }],
    [
      "the process's AWS profile",
      iam('awsProfileName="p"'),
      { mechanism: 'awsiam' },
      { env: { ...region, AWS_PROFILE: 'p' } },
    ],
    [
      'AWS IAM through OAUTHBEARER',
      `${oauth('')}sasl.login.callback.handler.class=software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler`,
      { mechanism: 'awsiam' },
      { env: region },
    ],
    [
      'a variable overrides the password',
      scram(),
      { ...asUser, password: 'own' },
      { env: { SASL_USER_PASSWORD: 'own' } },
    ],
    [
      'a password file stands in for a config provider',
      `${scram('username="u" password="${p:/s:k}";')}${provider('File')}`,
      asUser,
      { argv: ['--sasl.password-file=/p'], files: { '/p': 'geheim\n' } },
    ],
    [
      'flags stand in for a login module',
      sasl('SCRAM-SHA-512', 'com.example.VaultLoginModule required;'),
      asUser,
      { argv: ['--sasl.username=u', '--sasl.password=geheim'] },
    ],
    [
      'a keytab stands in for the ticket of kinit',
      `${kerberos('useTicketCache=true')}sasl.kerberos.service.name=broker`,
      { principal: 'u', keytab: '/k', service: 'broker', password: undefined },
      { argv: ['--sasl.username=u', '--sasl.keytab-path=/k'] },
    ],
  ])('%s', (_, text, login, beside) => {
    expect(loginOf(kafkaOf(text, beside))).toMatchObject(login)
  })

  it('does not send an OAuth client secret to the brokers if a flag changes the mechanism', () => {
    const loaded = load(`${oauth('clientId="u" clientSecret="geheim"')}${tokenUrl}`, {
      argv: ['--sasl.mechanism=plain'],
    })
    expect(loaded).toMatchObject({
      ok: false,
      message: expect.stringContaining('--sasl.password: is required') as string,
    })
  })
})

describe('the connection', () => {
  it.each([
    ['PLAINTEXT', false, false],
    ['SSL', true, false],
    ['SASL_PLAINTEXT', false, true],
    ['sasl_ssl \t', true, true],
  ])('with %j', (protocol, hasTls, hasSasl) => {
    const { tls, sasl } = kafkaOf(scram().replace('SASL_SSL', protocol))
    expect([tls !== undefined, sasl !== undefined]).toEqual([hasTls, hasSasl])
  })

  it.each<[line: string, policy: object]>([
    ['ssl.endpoint.identification.algorithm=HTTPS', {}],
    ['ssl.endpoint.identification.algorithm= ', { skipsHostName: true }],
    ['ssl.endpoint.identification.algorithm=none', { skipsHostName: true }],
    ['enable.ssl.certificate.verification=false', { insecureSkipVerify: true }],
    ['ssl.enabled.protocols=TLSv1.2,TLSv1.1,TLSv1', {}],
    ['ssl.enabled.protocols=TLSv1.3', { minVersion: 'TLSv1.3' }],
    [
      'ssl.cipher.suites=TLS_AES_256_GCM_SHA384, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,SSL_RSA_WITH_RC4_128_MD5',
      { ciphers: 'TLS_AES_256_GCM_SHA384:ECDHE-RSA-AES128-SHA256' },
    ],
  ])('with %j', (line, policy) => {
    expect(kafkaOf(`security.protocol=SSL\n${line}`).tls).toEqual({ insecureSkipVerify: false, ...policy })
  })

  it('goes to the servers of the file, unless an option names others', () => {
    const text = 'security.protocol=SSL\nbootstrap.servers=SSL://a:1, [::1]:2'
    expect(kafkaOf(text).servers).toEqual([
      { host: 'a', port: 1 },
      { host: '::1', port: 2 },
    ])
    expect(kafkaOf(text, { env: { KAFKA_HA_KAFKA_SERVER: 'c:3' } }).servers).toEqual([{ host: 'c', port: 3 }])
  })
})

it.each<[reason: string, text: string, warnings: readonly string[]]>([
  ['client tuning is ignored quietly', `${scram()}group.id=g\nssl.protocol=TLSv1.2\nsasl.login.retry.backoff.ms=1`, []],
  [
    'a misspelt key is named',
    `${scram()}ssl.trustore.location=/t`,
    ['ssl.trustore.location (in c.properties): is unknown and ignored; did you mean ssl.truststore.location?'],
  ],
  [
    'the last of two values is used',
    `security.protocol=SSL\n${scram()}`,
    ['security.protocol (in c.properties): is set more than once: line 3 is used'],
  ],
  [
    'UTF-8 is not decoded',
    scram('username="u" password="ä";'),
    [
      "sasl.jaas.config (in c.properties): looks like UTF-8, but is read as ISO 8859-1, as in Kafka's tools: write \\u00e4 for ä",
    ],
  ],
])('warnings: %s', (_, text, warnings) => {
  expect(valid(load(text)).warnings).toEqual(warnings)
})

it('errors say what cannot be used, and show no secret', async () => {
  const inputs: readonly (readonly [text: string, beside?: Beside])[] = [
    ['', { files: { 'c.properties': 'security.protocol=SSL' } }],
    ['', { files: { 'c.properties': 'a\0b' } }],
    ['bootstrap.servers=u:geheim@b:9092'],
    ['bootstrap.servers=SASL_SSL://b:9092'],
    ['security.protocol=TLS'],
    ['security.protocol='],
    ['security.protocol=SSL # comment'],
    ['ssl.truststore.password=geheim'],
    ['kafka.security.protocol=SSL'],
    ['KafkaClient {\n  x.PlainLoginModule required password="geheim";\n};'],
    [scram(), { argv: ['--no-tls.enabled', '--no-sasl.enabled'] }],
    [scram().replaceAll('\n', ' ')],
    ['security.protocol=SSL\nssl.truststore.location=t.p12 \\\nssl.truststore.password=geheim'],
    ['security.protocol=SSL\nssl.truststore.location=absent.p12'],
    ['security.protocol=SSL\nssl.keystore.type=PKCS11'],
    ['security.protocol=SSL\nssl.keystore.key=-----BEGIN PRIVATE KEY-----\ngeheim\n-----END PRIVATE KEY-----'],
    ['security.protocol=SSL\nssl.endpoint.identification.algorithm=""'],
    ['security.protocol=SSL\nssl.cipher.suites=SSL_RSA_WITH_RC4_128_MD5'],
    ['security.protocol=SSL\nssl.engine.factory.class=x.Y\nssl.crl.location=/crl'],
    ['security.protocol=SASL_SSL\nsasl.mechanism=PLAIN'],
    ['security.protocol=SASL_SSL\nsasl.username=u\nsasl.password=geheim'],
    [scram().replace('SCRAM-SHA-512', 'SCRAM-SHA-1')],
    [scram().replace(/sasl.mechanism.*/, '')],
    [scram('username="u" password="geheim"')],
    [scram('username="u" \\ \n password="geheim";')],
    [scram('username="u" password="a\\"geheim";')],
    [scram('username="u" password="a" geheim="b";')],
    [scram('username="u" password="geheim" tokenauth=true;')],
    [sasl('PLAIN', '"x.PlainLoginModule required password=\'geheim\';"')],
    [sasl('PLAIN', 'KafkaClient { x.PlainLoginModule required password="geheim"; };')],
    [`${scram('username="u" password="${p:/run/s.properties:pw}";')}${provider('File')}`],
    [`${scram('username="u" password="${p:/run/secrets:pw}";')}${provider('Directory')}`],
    [`${sasl('PLAIN', '${p:JAAS}')}${provider('EnvVar')}`],
    [kerberos('useTicketCache=true')],
    [oauth('clientId="u" clientSecret="geheim"')],
    [`${oauth('clientId="u" clientSecret="geheim" extension_logical_cluster="c"')}${tokenUrl}`],
    [`${oauth('')}sasl.login.callback.handler.class=com.example.Handler`],
    [iam('awsRoleArn="arn:aws:iam::1:role/r"'), { env: region }],
    [iam('awsProfileName="p"'), { env: region }],
  ]
  const report = errorReport(inputs, (input) => load(...input))
  expect(report.split('\n').filter((line) => line.startsWith(' ') && line.includes('geheim'))).toEqual([])
  await expect(report).toMatchFileSnapshot('__snapshots__/errors.txt')
})

it.each([
  'ssl.truststore.password    = geheim',
  'ssl.truststore.password geheim',
  'sasl.oauthbearer.client.credentials.client.secret=geheim',
  'sasl.oauthbearer.client.secret: geheim',
  'basic.auth.user.info=key:geheim',
])('a path that runs into %j is not shown', (line) => {
  expect(load(`security.protocol=SSL\nssl.truststore.location=t.p12 \\\n${line}`)).toEqual({
    ok: false,
    message:
      'ssl.truststore.location (in c.properties): runs into another setting: look for a stray \\ or a missing line break',
  })
})

it('a misspelled flag for the address is one error', () => {
  const loaded = load('', { argv: ['--bootstrap-server=b:9092'], files: { 'c.properties': 'security.protocol=SSL' } })
  expect(loaded).toEqual({ ok: false, message: '--bootstrap-server: unknown flag; did you mean --kafka.server?' })
})

it('a damaged file never shows its secrets, and never sends the password without TLS', async () => {
  const text = `${scram('\\\n username="u" \\\n password="geheim";')}ssl.truststore.password=geheim\nssl.key.password=geheim\n`
  const edit = fc.tuple(fc.nat(text.length), fc.nat(2), fc.constantFrom('', '\\', '\n', ' ', '"', "'", '#', '=', ';'))
  const property = fc.property(fc.array(edit, { maxLength: 3 }), (edits) => {
    const damaged = edits.reduce((all, [at, cut, added]) => all.slice(0, at) + added + all.slice(at + cut), text)
    const loaded = load(damaged)
    expect(loaded.ok ? [checkOutput(loaded), ...loaded.warnings].join() : loaded.message).not.toContain('geheim')
    if (loaded.ok && loaded.config.kafka.sasl) expect(loaded.config.kafka.tls).toBeDefined()
  })
  await fc.assert(property, { seed: 35, numRuns: 150 })
})

it('the output of --config.check loads to the same login', () => {
  const files = { 'c.yml': checkOutput(valid(load(scram()))) }
  expect(loginOf(kafkaOf(scram(), { argv: ['--config.file=c.yml'], files }))).toEqual(loginOf(kafkaOf(scram())))
})

describe('in a fleet', () => {
  const files: Readonly<Record<string, string>> = {
    a: `bootstrap.servers=a:1\n${scram()}`,
    b: 'bootstrap.servers=b:1\nsecurity.protocol=SSL',
  }
  const loadFleet = (yaml: string) =>
    loadConfig(['--config.file=c.yml'], {}, (path) => Buffer.from(files[path] ?? yaml))

  it("a cluster with its own file gets no other cluster's credentials, and no default ones", () => {
    const { clusters } = valid(
      loadFleet(`
        sasl: {enabled: true, username: default, password: default}
        tls: {enabled: true, insecure-skip-tls-verify: true}
        clusters: {a: {command-config: a}, b: {command-config: b}, c: {kafka: {server: c}}}`),
    )
    const summary = [...(clusters?.values() ?? [])].map(({ kafka }) => [
      kafka.servers[0]?.host,
      kafka.commandConfig,
      kafka.tls?.insecureSkipVerify,
      loginOf(kafka),
    ])
    expect(summary).toEqual([
      ['a', 'a', false, { mechanism: 'scram-sha-512', username: 'u', password: 'geheim' }],
      ['b', 'b', false, {}],
      ['c', undefined, true, { mechanism: 'plain', username: 'default', password: 'default' }],
    ])
  })

  it('the file cannot be a default', () => {
    expect(loadFleet('command-config: a\nclusters: {c: {kafka: {server: c}}}')).toEqual({
      ok: false,
      message:
        'command-config (in c.yml): belongs to one cluster and cannot be a default: move it into an entry under clusters',
    })
  })
})
