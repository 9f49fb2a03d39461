import { createServer, type Server } from 'node:http'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import { run } from '../../../testbed/helpers/run.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { eventually, startExporter } from '../../support/exporter-process.ts'
import { compile, keytool } from '../../support/jdk-tools.ts'
import { unsignedToken } from '../../support/token-endpoint.ts'
import { makeTlsMaterial, type TlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { DEADLINE_MS } from './deadline.ts'

/** One real broker with a listener for each kind of authentication. */
const kafka = '3.9.1'
const password = 'marker-secret-7391'
/** A slow handshake may time out before the broker has decided. */
const rejection = /.*broker does not answer(?!.*reason=(hung|timeout)).*/
let cluster: Cluster
let tls: TlsMaterial
let tokens: Server
let mutual = ''
let sasl = ''
let iam = ''

beforeAll(async () => {
  tls = makeTlsMaterial()
  const [mutualPort = 0, saslPort = 0, iamPort = 0] = await freePorts(3)
  mutual = `127.0.0.1:${mutualPort}`
  sasl = `127.0.0.1:${saslPort}`
  iam = `127.0.0.1:${iamPort}`
  await compile('IamValidator', kafka, tls.directory)
  const { cert, key } = tls.issue('broker')
  const keystore = join(tls.directory, 'broker-keystore.pem')
  writeFileSync(keystore, readFileSync(key, 'utf8') + readFileSync(cert, 'utf8') + readFileSync(tls.ca, 'utf8'))
  const login = (mechanism: string, listener = 'sasl_ssl'): string =>
    `listener.name.${listener}.${mechanism}.sasl.jaas.config`
  const module = 'org.apache.kafka.common.security'
  const withoutSignature = `${module}.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";`
  cluster = await startCluster({
    kafka,
    nodes: 1,
    classPath: [tls.directory],
    brokerConfig: {
      listeners: `SSL://${mutual},SASL_SSL://${sasl},IAM://${iam}`,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL,IAM:SASL_SSL',
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': keystore,
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': tls.ca,
      'listener.name.ssl.ssl.client.auth': 'required',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
      [login('plain')]: `${module}.plain.PlainLoginModule required user_exporter="${password}";`,
      [login('scram-sha-256')]: `${module}.scram.ScramLoginModule required;`,
      [login('scram-sha-512')]: `${module}.scram.ScramLoginModule required;`,
      [login('oauthbearer')]: withoutSignature,
      'listener.name.iam.sasl.enabled.mechanisms': 'OAUTHBEARER',
      [login('oauthbearer', 'iam')]: withoutSignature,
      'listener.name.iam.oauthbearer.sasl.server.callback.handler.class': 'IamValidator',
    },
  })
  await cluster.createTopic({ name: 'secured', partitions: 1, replicationFactor: 1 })
  await cluster.produce('secured', 0, 5)
  await cluster.createTopic({ name: 'canary', partitions: 1, replicationFactor: 1 })
  const scram = ['SCRAM-SHA-256', 'SCRAM-SHA-512'].map((mechanism) => `${mechanism}=[password=${password}]`).join(',')
  const entity = ['--entity-type', 'users', '--entity-name', 'exporter']
  const admin = ['--bootstrap-server', cluster.bootstrap[0] ?? '', '--alter', '--add-config', scram, ...entity]
  const configured = await cluster.tool('kafka.admin.ConfigCommand', admin)
  expect(configured.code, configured.stderr).toBe(0)
  tokens = createServer((_, response) =>
    response.end(JSON.stringify({ access_token: unsignedToken(), expires_in: 60 })),
  )
  tokens.listen(0, '127.0.0.1')
  await once(tokens, 'listening')
})

afterAll(async () => {
  tokens.close()
  await cluster.destroy()
  tls.remove()
})

describe('a secured broker', () => {
  it.each(['plain', 'scram-sha256', 'scram-sha512'])(
    'authenticates the exporter with SASL %s over TLS',
    async (mechanism) => {
      await expectOffsetAndCanary([`--kafka.server=${sasl}`, ...overTls(), ...asExporter(mechanism)])
    },
  )

  it('authenticates the exporter with OAUTHBEARER and a token from the endpoint', async () => {
    const url = `http://127.0.0.1:${(tokens.address() as AddressInfo).port}/token`
    const flags = [...asExporter('oauthbearer'), `--sasl.oauthbearer-token-url=${url}`]
    await expectOffsetAndCanary([`--kafka.server=${sasl}`, ...overTls(), ...flags])
  })

  it('authenticates the exporter with a client certificate', async () => {
    const { cert, key } = tls.issue('client')
    await expectOffsetAndCanary([
      `--kafka.server=${mutual}`,
      ...overTls(),
      `--tls.cert-file=${cert}`,
      `--tls.key-file=${key}`,
    ])
  })

  it('authenticates the exporter with AWS IAM, and only with the right key', async () => {
    const flags = [`--kafka.server=${iam}`, ...overTls(), '--sasl.enabled', '--sasl.mechanism=awsiam']
    const region = '--sasl.aws-region=eu-central-1'
    await expectOffsetAndCanary([...flags, region], awsKey)
    const expired = /expired.*2026-01-01T00:00:00\.000Z/
    await Promise.all([
      expectRefusal([...flags, region], { ...awsKey, AWS_SECRET_ACCESS_KEY: 'marker/secret+wrong' }, /Access denied/),
      expectRefusal([...flags, '--sasl.aws-region=eu-west-1'], awsKey, /Access denied/),
      expectRefusal([...flags, region], { ...awsKey, AWS_CREDENTIAL_EXPIRATION: '2026-01-01T00:00:00Z' }, expired),
    ])
  })

  it.each([
    ['a wrong password', () => [...overTls(), ...asExporter('scram-sha512')], 'wrong', 'auth'],
    [
      'a wrong CA certificate',
      () => ['--tls.enabled', `--tls.ca-file=${tls.otherCa}`, ...asExporter('plain')],
      password,
      'tls',
    ],
    ['no SASL', () => overTls(), password, 'closed'],
    ['no TLS', () => asExporter('plain'), password, 'tls'],
  ])('rejects the exporter with %s, which logs the reason', async (_, flags, secret, reason) => {
    const exporter = await startExporter([`--kafka.server=${sasl}`, ...flags()], { SASL_USER_PASSWORD: secret })
    try {
      const line = await eventually(() => rejection.exec(exporter.log())?.[0])
      expect(line).toContain(`reason=${reason} `)
      expect(await exporter.metrics()).toContain(`kafka_ha_bootstrap_up{address="${sasl}"} 0`)
      expect(exporter.log()).not.toContain(password)
      expect(exporter.log()).not.toContain('wrong"')
    } finally {
      await exporter.stop()
    }
  })
})

describe("one client.properties for Kafka's own tool and the exporter", () => {
  const at = (name: string): string => join(tls.directory, name)
  const text = (path: string): string => readFileSync(path, 'utf8')
  const store = (kind: 'truststore' | 'keystore', name: string): string =>
    `ssl.${kind}.location=${at(name)}\nssl.${kind}.password=${password}\n`
  const scram = [
    'security.protocol=SASL_SSL',
    'sasl.mechanism=SCRAM-SHA-512',
    'sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \\',
    `  username="exporter" password="${password}";\n`,
  ].join('\r\n')
  let client: { readonly cert: string; readonly key: string }

  beforeAll(async () => {
    client = tls.issue('application')
    const trust = (file: string, name: string, jvm: readonly string[] = []) =>
      keytool(['-importcert', '-noprompt', '-file', file, '-keystore', at(name), '-storepass', password], jvm)
    const openssl = async (...args: readonly string[]): Promise<void> => {
      const { code, stderr } = await run('openssl', [...args, '-passout', `pass:${password}`], { deadlineMs: 60_000 })
      expect(code, stderr).toBe(0)
    }
    await Promise.all([
      trust(tls.ca, 'truststore.jks'),
      trust(tls.ca, 'old-truststore.p12', [legacyCiphers]),
      trust(at('broker.pem'), 'broker-only.p12'),
      openssl('pkcs12', '-export', '-in', client.cert, '-inkey', client.key, '-out', at('application.p12')),
      openssl('pkcs8', '-topk8', '-v1', 'PBE-SHA1-3DES', '-in', client.key, '-out', at('encrypted.key')),
    ])
    const from = ['-srckeystore', at('application.p12'), '-srcstorepass', password]
    await keytool(['-importkeystore', ...from, '-destkeystore', at('keystore.p12'), '-deststorepass', password])
  })

  it.each<[what: string, server: () => string, properties: () => string]>([
    [
      'SCRAM, with a PKCS#12 trust store that is named .jks',
      () => sasl,
      () => scram + store('truststore', 'truststore.jks'),
    ],
    [
      "mutual TLS, with a trust store in keytool's old ciphers",
      () => mutual,
      () => `security.protocol=SSL\n${store('truststore', 'old-truststore.p12')}${store('keystore', 'keystore.p12')}`,
    ],
    [
      'mutual TLS, with PEM and an encrypted inline key',
      () => mutual,
      () =>
        [
          'security.protocol=SSL',
          'ssl.truststore.type=PEM',
          `ssl.truststore.location=${tls.ca}`,
          'ssl.keystore.type=PEM',
          `ssl.keystore.certificate.chain=${text(client.cert).trim().replaceAll('\n', ' \\\n')}`,
          `ssl.keystore.key=${text(at('encrypted.key')).replaceAll('\n', '\\n')}`,
          `ssl.key.password=${password}`,
        ].join('\n'),
    ],
    [
      "TLS 1.3 only, trusting nothing but the broker's own certificate",
      () => sasl,
      () => `${scram}${store('truststore', 'broker-only.p12')}ssl.enabled.protocols=TLSv1.3`,
    ],
  ])('%s', async (_, server, properties) => {
    const file = at('client.properties')
    writeFileSync(file, `bootstrap.servers=${server()}\n${properties()}`)
    const list = ['--bootstrap-server', server(), '--command-config', file, '--list']
    const [listed] = await Promise.all([
      cluster.tool('org.apache.kafka.tools.TopicCommand', list),
      expectOffsetAndCanary([`--command-config=${file}`], {}),
    ])
    expect(listed.stdout, listed.stderr).toContain('secured')
  })

  it('verifies the host name unless the file says otherwise, and the CA in any case', async () => {
    const flagsFor = (name: string, lines: string): readonly string[] => {
      writeFileSync(at(name), `bootstrap.servers=${sasl}\n${scram}ssl.truststore.type=PEM\n${lines}`)
      return [`--command-config=${at(name)}`, '--tls.server-name=other.invalid']
    }
    const anyName = 'ssl.endpoint.identification.algorithm=\nssl.truststore.location='
    await Promise.all([
      expectOffsetAndCanary(flagsFor('any-name', `${anyName}${tls.ca}`), {}),
      expectRefusal(flagsFor('other-ca', `${anyName}${tls.otherCa}`), {}, /certificate/, 'tls'),
      expectRefusal(flagsFor('other-name', `ssl.truststore.location=${tls.ca}`), {}, /other\.invalid/, 'tls'),
    ])
  })
})

/** Makes keytool write what it wrote before Java 11.0.12: RC2 for certificates, Triple DES for keys. */
const legacyCiphers = '-Dkeystore.pkcs12.legacy'

function overTls(): readonly string[] {
  return ['--tls.enabled', `--tls.ca-file=${tls.ca}`]
}

function asExporter(mechanism: string): readonly string[] {
  return ['--sasl.enabled', `--sasl.mechanism=${mechanism}`, '--sasl.username=exporter']
}

/** The key that the test's validator accepts. The EC2 metadata service is disabled, so no request leaves this machine. */
const awsKey = {
  AWS_ACCESS_KEY_ID: 'AKIAEXPORTER',
  AWS_SECRET_ACCESS_KEY: 'marker/secret+7391',
  AWS_EC2_METADATA_DISABLED: 'true',
}

async function expectRefusal(
  flags: readonly string[],
  env: Readonly<Record<string, string>>,
  detail: RegExp,
  reason = 'auth',
): Promise<void> {
  const exporter = await startExporter(flags, env)
  try {
    const line = await eventually(() => rejection.exec(exporter.log())?.[0])
    expect(line).toContain(`reason=${reason} `)
    expect(line).toMatch(detail)
    expect(exporter.log()).not.toContain('marker')
  } finally {
    await exporter.stop()
  }
}

async function expectOffsetAndCanary(
  flags: readonly string[],
  env: Readonly<Record<string, string>> = { SASL_USER_PASSWORD: password },
): Promise<void> {
  const exporter = await startExporter([...flags, '--canary.topic=canary'], env)
  try {
    const wanted = [
      'kafka_topic_partition_current_offset{topic="secured",partition="0"} 5',
      'kafka_ha_canary_up{broker="1"} 1',
    ]
    const metrics = await eventually(async () => {
      const text = await exporter.metrics()
      return wanted.every((line) => text.includes(line)) ? text : undefined
    }, DEADLINE_MS).catch((error: unknown) => {
      throw new Error(`${String(error)}: ${exporter.log()}`)
    })
    expect(metrics).toContain('kafka_ha_broker_up{broker="1"} 1')
    expect(metrics).not.toContain(password)
    expect(exporter.log()).not.toContain(password)
  } finally {
    await exporter.stop()
  }
}
