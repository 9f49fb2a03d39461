/** Kafka's own tool and the exporter log in to one real broker with the same file: keytool's stores, and OAuth. */
import { generateKeyPairSync, verify } from 'node:crypto'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import { getDistribution } from '../../../testbed/servers/distribution.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import { runOrThrow } from '../../../testbed/helpers/run.ts'
import { Tools } from '../../../testbed/clients/tools.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { eventually, startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { compile, keytool } from '../../support/jdk-tools.ts'
import {
  clientSecret,
  partsOfJwt,
  startTokenEndpoint,
  unsignedToken,
  type TokenRequest,
} from '../../support/token-endpoint.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { DEADLINE_MS } from './deadline.ts'

const kafka = '3.9.1'
/** Has all of the OAuth settings. */
const newestTool = '4.4.0'
const password = 'marker-store'
const oauthPackage = 'org.apache.kafka.common.security.oauthbearer'
const tls = makeTlsMaterial()
const at = (name: string): string => join(tls.directory, name)
const [mutual = '', sasl = ''] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`)
const idp = tls.issue('idp', 'otherCa')
const endpoint = await startTokenEndpoint({ cert: readFileSync(idp.cert), key: readFileSync(idp.key) })
const signer = generateKeyPairSync('rsa', { modulusLength: 2048 })
let cluster: Cluster

function written(name: string, content: string | Buffer): string {
  writeFileSync(at(name), content)
  return at(name)
}

const openssl = (...args: readonly string[]) => runOrThrow('openssl', args, 60_000)
/** The store's type is its extension. */
const into = (store: string): readonly string[] => [
  '-noprompt',
  '-keystore',
  at(store),
  '-storetype',
  store.replace(/.*\./, ''),
  '-storepass',
  password,
]
const quickly = ['-XX:TieredStopAtLevel=1', '-Dfile.encoding=UTF-8']

async function importKey(name: string, issuer: string, store: string, keyPassword = password): Promise<void> {
  const pair = ['-in', at(`${name}.pem`), '-inkey', at(`${name}.key`), '-certfile', issuer, '-name', name]
  await openssl('pkcs12', '-export', ...pair, '-passout', `pass:${password}`, '-out', at('source.p12'))
  const source = ['-srckeystore', at('source.p12'), '-srcstorepass', password, '-srcalias', name]
  // From a file, because Java decodes arguments by the locale.
  await keytool(
    ['-importkeystore', ...source, ...into(store), '-destkeypass:file', written('password', keyPassword)],
    quickly,
  )
}

async function issueRsa(name: string, by: string, isCa: boolean): Promise<void> {
  const subject = ['-subj', `/CN=${name}`, '-addext', `basicConstraints=critical,CA:${isCa}`]
  const files = [
    '-keyout',
    at(`${name}.key`),
    '-out',
    at(`${name}.pem`),
    '-CA',
    at(`${by}.pem`),
    '-CAkey',
    at(`${by}.key`),
  ]
  // The system's configuration requires a key identifier, which the generated CA lacks.
  await openssl('req', '-config', '/dev/null', '-x509', '-newkey', 'rsa:2048', '-nodes', ...subject, ...files)
}

beforeAll(async () => {
  for (const name of ['broker', 'client']) tls.issue(name)
  await issueRsa('intermediate', 'ca', true)
  await issueRsa('rsa', 'intermediate', false)
  await keytool(['-importcert', '-file', tls.ca, ...into('trust.jks')], quickly)
  await keytool(['-importcert', '-file', tls.otherCa, ...into('idp.jks')], quickly)
  await importKey('broker', tls.ca, 'broker.jks')
  await importKey('rsa', at('intermediate.pem'), 'rsa.jks', 'marker-ä€')
  await importKey('client', tls.ca, 'client.jceks')
  await importKey('idp', tls.otherCa, 'stranger.jks')
  copyFileSync(at('stranger.jks'), at('two.jks'))
  await importKey('client', tls.ca, 'two.jks')
  await compile('ExtensionValidator', kafka, tls.directory)
  cluster = await startCluster({
    kafka,
    nodes: 1,
    quickStart: true,
    classPath: [tls.directory],
    brokerConfig: {
      listeners: `SSL://${mutual},SASL_SSL://${sasl}`,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL',
      'ssl.keystore.location': at('broker.jks'),
      'ssl.keystore.password': password,
      'ssl.truststore.location': at('trust.jks'),
      'listener.name.ssl.ssl.client.auth': 'required',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'listener.name.sasl_ssl.oauthbearer.sasl.jaas.config': `${oauthPackage}.OAuthBearerLoginModule required;`,
      'listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class': 'ExtensionValidator',
    },
  })
  await cluster.createTopic({ name: 'secured', partitions: 1, replicationFactor: 1 })
})

afterAll(async () => {
  endpoint.close()
  await cluster.destroy()
  tls.remove()
})

function propertiesFor(server: string, lines: readonly string[]): string {
  const protocol = server === mutual ? 'SSL' : 'SASL_SSL\nsasl.mechanism=OAUTHBEARER'
  const common = [
    `bootstrap.servers=${server}`,
    `security.protocol=${protocol}`,
    `ssl.truststore.location=${at('trust.jks')}`,
  ]
  return written('client.properties', [...common, ...lines].join('\n'))
}

async function exporterWith(server: string, lines: readonly string[]): Promise<ExporterProcess> {
  const exporter = await startExporter([`--command-config=${propertiesFor(server, lines)}`])
  onTestFinished(() => exporter.stop())
  return exporter
}

async function expectTopic(exporter: ExporterProcess): Promise<void> {
  const seesTopic = async () => (await exporter.metrics()).includes('topic="secured"') || undefined
  await eventually(seesTopic, DEADLINE_MS).catch(() => expect.fail(exporter.log()))
  expect(exporter.log()).not.toContain('marker')
}

async function expectToolToList(server: string, lines: readonly string[], version = newestTool): Promise<void> {
  const allowed = {
    urls: [...['literal', 'encoded', 'any'].map((path) => `${endpoint.url}/${path}`), `file:${at('token')}`],
    files: ['token', 'signer.key', 'template.json'].map(at),
  }
  const jvm = Object.entries(allowed).map(
    ([kind, list]) => `-Dorg.apache.kafka.sasl.oauthbearer.allowed.${kind}=${list.join()}`,
  )
  const args = ['--bootstrap-server', server, '--command-config', propertiesFor(server, lines), '--list']
  const tools = new Tools(await getDistribution(version), tls.directory)
  const { stdout, stderr } = await tools.run('org.apache.kafka.tools.TopicCommand', args, undefined, jvm)
  expect(stdout, stderr).toMatch(/^secured$/m)
}

describe("keytool's stores", () => {
  const keyStore = (name: string): readonly string[] => [
    `ssl.keystore.location=${at(name)}`,
    `ssl.keystore.password=${password}`,
  ]

  it.each([
    [
      'JKS with an RSA key, its own password and an intermediate CA',
      'rsa.jks',
      'ssl.key.password=marker-\\u00e4\\u20ac',
    ],
    ['JKS with two EC keys, declared as PKCS12', 'two.jks', 'ssl.keystore.type=PKCS12'],
    ['JCEKS', 'client.jceks', 'ssl.keystore.type=JCEKS'],
  ])('%s', async (_, store, line) => {
    await expectToolToList(mutual, [...keyStore(store), line])
    await expectTopic(await exporterWith(mutual, [...keyStore(store), line]))
  })

  it('a replaced store is used without a restart, but not while it is half written', async () => {
    copyFileSync(at('stranger.jks'), at('renewed.jks'))
    const exporter = await exporterWith(mutual, keyStore('renewed.jks'))
    await eventually(() => /broker does not answer/.exec(exporter.log())?.[0])
    written('renewed.jks', readFileSync(at('two.jks')).subarray(0, 700))
    await eventually(() => /cannot be reloaded.*truncated Java key store/.exec(exporter.log())?.[0])
    copyFileSync(at('two.jks'), at('renewed.jks'))
    await expectTopic(exporter)
  })
})

describe('OAuth', () => {
  const jaas = (options: string): string =>
    `sasl.jaas.config=${oauthPackage}.OAuthBearerLoginModule required ${options};`
  const login = (url: string, options: string, ...keys: readonly string[]): readonly string[] => [
    `sasl.login.callback.handler.class=${oauthPackage}.OAuthBearerLoginCallbackHandler`,
    jaas(`${options} extension_logicalCluster="lkc-1" ssl.truststore.location="${at('idp.jks')}"`),
    ...[`token.endpoint.url=${url}`, ...keys].map((line) => `sasl.oauthbearer.${line}`),
  ]
  const client = ['client.credentials.client.id=me', `client.credentials.client.secret=${clientSecret}`]
  const token = written('token', `${unsignedToken(3_600)}c2ln`)
  const signing = [
    `private.key.file=${written('signer.key', signer.privateKey.export({ type: 'pkcs8', format: 'pem' }))}`,
    `template.file=${written('template.json', '{"header":{"kid":"k"},"payload":{"sub":"template"}}')}`,
    ...['iss=me', 'sub=key', 'aud=idp', 'jti.include=true'].map((claim) => `claim.${claim}`),
  ].map((line) => `assertion.${line}`)

  /** Replaces an assertion with what does not depend on the time or on chance. */
  function comparable(request: TokenRequest | undefined): unknown {
    const assertion = request?.fields['assertion']
    if (request === undefined || assertion === undefined) return request
    const [content = '', signature = ''] = assertion.split(/\.(?=[^.]*$)/)
    expect(verify('sha256', Buffer.from(content), signer.publicKey, Buffer.from(signature, 'base64url'))).toBe(true)
    const [header, { iat, exp, nbf, jti, ...claims } = {}] = partsOfJwt(assertion)
    const times = [exp, nbf].map((time) => Number(time) - Number(iat))
    return { ...request, fields: { ...request.fields, assertion: [header, claims, times, typeof jti] } }
  }

  it.each<[what: string, lines: readonly string[], tool?: string]>([
    [
      'a literal secret in the JAAS line',
      login(`${endpoint.url}/literal`, `clientId="me" clientSecret="${clientSecret}" scope="api://k/.default b"`),
      kafka,
    ],
    ['an encoded secret', login(`${endpoint.url}/encoded`, '', ...client, 'header.urlencode=true', 'scope=a b')],
    ['a scope that the user has encoded', login(`${endpoint.url}/literal`, '', ...client, 'scope=a%20b&audience=k')],
    [
      'a signed assertion as the grant',
      login(
        `${endpoint.url}/any`,
        '',
        `jwt.retriever.class=${oauthPackage}.JwtBearerJwtRetriever`,
        ...signing,
        'scope=a',
      ),
    ],
    [
      'an assertion from a file in place of the secret',
      login(`${endpoint.url}/any`, '', ...client, `assertion.file=${token}`),
    ],
    ['a token in a file', login(`file:${token}`, '')],
    ['an unsecured token', [jaas('unsecuredLoginStringClaim_sub="me" unsecuredLoginExtension_logicalCluster="lkc-1"')]],
  ])('%s: both log in, after the same request', async (_, lines, tool) => {
    endpoint.requests.length = 0
    await expectToolToList(sasl, lines, tool)
    const ofTool = endpoint.requests.splice(0).at(-1)
    await expectTopic(await exporterWith(sasl, lines))
    expect(comparable(endpoint.requests.at(-1))).toEqual(comparable(ofTool))
  })

  it('the log names a SASL extension that the broker misses', async () => {
    const exporter = await exporterWith(sasl, [jaas('unsecuredLoginStringClaim_sub="me"')])
    const line = await eventually(() => /broker does not answer(?!.*reason=(hung|timeout)).*/.exec(exporter.log())?.[0])
    expect(line).toMatch(/reason=auth .*logicalCluster/)
  })
})
