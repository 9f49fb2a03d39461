/** Files with the settings that vendors' manuals prescribe. They are only loaded. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { afterAll, describe, expect, it } from 'vitest'
import { tool } from '../../../src/wording/commands.ts'
import { clientFilesOf } from '../../../src/config/command-config/java-tools.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { checkOutput } from '../../../src/config/redacted.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { jks } from './jks-writer.ts'
import { kafkaOf, load, valid } from './support.ts'

const tls = makeTlsMaterial()
afterAll(() => tls.remove())
const { cert, key } = tls.issue('client')
const pkcs12 = (...args: readonly string[]): Buffer =>
  execFileSync('openssl', ['pkcs12', '-export', '-passout', 'pass:geheim', ...args])
const keyStore = pkcs12('-in', cert, '-inkey', key)
const files = {
  'ca.pem': readFileSync(tls.ca, 'utf8'),
  'client.pem': readFileSync(cert, 'utf8'),
  'client.key': readFileSync(key, 'utf8'),
  'trust.jks': jks([tls.ca]),
  'trust.p12': pkcs12('-nokeys', '-in', tls.ca),
  'key.jks': jks([{ key, chain: [cert] }]),
  'key.p12': keyStore,
  'pkcs12-named.jks': keyStore,
  'jaas.conf':
    'Client { X required; };\n// Kafka\nKafkaClient {\n ScramLoginModule required\n username="u"\n password="geheim}";\n};',
}
const env = { AWS_REGION: 'eu-west-1', KAFKA_OPTS: '-Xmx1g -Djava.security.auth.login.config=jaas.conf' }
const fileOf = (name: string): string =>
  readFileSync(new URL(`../../fixtures/config/vendors/${name}.properties`, import.meta.url), 'utf8')

const trusting = { ca: { pem: files['ca.pem'] } }
const mutual = { tls: { ...trusting, client: { cert: { pem: files['client.pem'] } } } }

it.each<[name: string, kafka: object]>([
  ['aiven-java', mutual],
  ['aiven-kcat', mutual],
  ['cloudera-mutual-tls', mutual],
  ['confluent-cloud-api-key', { sasl: { mechanism: 'plain', username: 'KEY' } }],
  ['confluent-cloud-oauth', { sasl: { extensions: { logicalCluster: 'lkc-1', identityPoolId: 'pool-1' } } }],
  ['confluent-platform-oauth', { tls: trusting, sasl: { clientId: 'exporter', scopes: ['kafka'] } }],
  ['event-hubs', { sasl: { username: '$ConnectionString' } }],
  ['google-librdkafka', { sasl: { tokenUrl: 'http://localhost:14293' } }],
  ['ibm-event-streams', mutual],
  ['msk-iam', { sasl: { mechanism: 'awsiam' } }],
  ['msk-mutual-tls', mutual],
  ['msk-scram', { tls: trusting, sasl: { mechanism: 'scram-sha-512', username: 'u' } }],
  ['strimzi-client-secret', { sasl: { endpointTls: trusting, scopes: ['kafka'] } }],
  ['strimzi-refresh-token', { sasl: { grant: { grant_type: 'refresh_token' } } }],
])('%s loads', (name, kafka) => {
  const loaded = valid(load(fileOf(name), { files, env }))
  expect(loaded.config.kafka).toMatchObject(kafka)
  expect(loaded.warnings.filter((warning) => !warning.endsWith('sent without encryption'))).toEqual([])
  expect(checkOutput(loaded)).not.toContain('geheim')
})

it('google-java needs a Java class', () => {
  expect(JSON.stringify(load(fileOf('google-java')))).toContain('names a Java class')
})

it('the clusters of a fleet do not share the login of KAFKA_OPTS', () => {
  const yaml = 'clusters: { a: { kafka: { server: b:9092 }, command-config: c } }'
  const all: Readonly<Record<string, string | Buffer>> = { ...files, yaml, c: fileOf('msk-scram') }
  const loaded = loadConfig(['--config.file=yaml'], env, (path) => Buffer.from(all[path] ?? ''))
  expect(JSON.stringify(loaded)).toContain('needs username=')
})

describe("the command for one of Kafka's tools", () => {
  it.each<[what: string, text: string, argv: readonly string[], hasJavaKeys: boolean]>([
    ['a Java file', fileOf('aiven-java'), [], true],
    ['a file for both', `${fileOf('event-hubs')}sasl.username=u`, [], true],
    ["librdkafka's TLS", fileOf('aiven-kcat'), [], false],
    ["librdkafka's login", fileOf('google-librdkafka'), [], false],
    ['TLS that the file lacks', '', ['--tls.enabled'], false],
  ])("with %s names an administrator's file", (_, text, argv, hasJavaKeys) => {
    const file = 'admin.properties'
    const { store } = new TestStore()
    store.reconfigure({
      bootstrapServers: [],
      brokerRetentionMs: 1,
      clientFiles: clientFilesOf(kafkaOf(text, { files, argv })),
    })
    expect(tool('kafka-configs.sh', store.state)).toBe(
      `kafka-configs.sh --bootstrap-server BROKER:9092 --command-config ${file}`,
    )
    expect(store.state.clientFiles?.hasJavaKeys).toBe(hasJavaKeys)
    expect(tool('kafka-leader-election.sh', store.state)).toContain(`--admin.config ${file}`)
  })
})
