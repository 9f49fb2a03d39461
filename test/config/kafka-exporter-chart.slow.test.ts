/** Starts the exporter with the arguments and files that prometheus-community's chart (3.1.1) gives kafka_exporter. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TlsOptions } from 'node:tls'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createApp } from '../../src/app.ts'
import { loadConfig } from '../../src/config/load.ts'
import { clashingLabels, reservedLabels } from '../../src/config/values/values.ts'
import type { Logger } from '../../src/answers/journal/logger.ts'
import { catalogue } from '../../src/outputs/metrics/catalogue.ts'
import { ConfigFiles } from '../../src/server/reload/config-files.ts'
import { parseExposition } from '../../testbed/drills/exposition.ts'
import { startFakeAws } from '../../testbed/fake-kafka/fake-aws.ts'
import { FakeBroker } from '../../testbed/fake-kafka/broker.ts'
import { bearerServer, plainServer, requireSasl, scramServer } from '../../testbed/fake-kafka/sasl.ts'
import { build, catalogueOptions } from '../../testbed/scenes/exposition.ts'
import { issue } from '../support/certificates.ts'

const ca = issue('ca', { isCa: true })
const { cert, key } = issue('loopback', { by: ca })
const onlyCa = { 'ca.crt': ca.cert }
const withPair = { ...onlyCa, 'tls.crt': cert, 'tls.key': key }
const skipVerify = '--tls.insecure-skip-tls-verify'

/** Returns the directory of a Secret with these keys. */
function mount(files: Readonly<Record<string, string>>): string {
  const directory = mkdtempSync(join(tmpdir(), 'secret-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
  return directory
}

/** The chart names all three files, whatever the Secret holds. */
function fileFlags(prefix: string, at: string): string[] {
  return [
    `--${prefix}.ca-file=${at}/ca.crt`,
    `--${prefix}.cert-file=${at}/tls.crt`,
    `--${prefix}.key-file=${at}/tls.key`,
  ]
}

const tlsFlags = (directory: string): string[] => ['--tls.enabled', ...fileFlags('tls', directory)]

async function startBroker(tls?: TlsOptions): Promise<FakeBroker> {
  const broker = await FakeBroker.start(tls ? { tls } : {})
  broker.metadata = { ...broker.metadata, brokers: [{ id: 1, ...broker.address }] }
  onTestFinished(() => broker.stop())
  return broker
}

function valid(flags: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const loaded = loadConfig(['--verbosity=0', '--web.listen-address=127.0.0.1:0', ...flags], env)
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded
}

/** Asserts that the exporter reads the broker's metadata and answers the chart's probes. */
async function expectToRun(broker: { readonly text: string }, flags: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const { config, warnings } = valid([`--kafka.server=${broker.text}`, ...flags], env)
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() } as unknown as Logger
  const app = createApp(config, logger, build)
  const url = `http://127.0.0.1:${(await app.start()).port}/`
  onTestFinished(() => app.stop())
  const metrics = await vi.waitFor(async () => {
    const text = await (await fetch(`${url}metrics`)).text()
    expect(/^kafka_brokers\b.*/m.exec(text)?.[0]).toMatch(/ 1$/)
    return text
  }, 60_000)
  expect((await fetch(url)).status).toBe(200)
  return { metrics, warnings: warnings.join('\n') }
}

describe('TLS', () => {
  it('connects with a warning if the Secret has only a CA', async () => {
    const { warnings } = await expectToRun(await startBroker({ cert, key }), tlsFlags(mount(onlyCa)))
    expect(warnings).toContain('--tls.cert-file: no such file, so the exporter connects without a client certificate')
  })

  it('presents the client certificate, and verifies the server name', async () => {
    const broker = await startBroker({ cert, key, ca: ca.cert, requestCert: true })
    await expectToRun(broker, [...tlsFlags(mount(withPair)), '--tls.server-name=loopback'])
  })

  it('connects without a Secret and without verification', async () => {
    await expectToRun(await startBroker({ cert, key }), ['--tls.enabled', skipVerify])
  })

  it.each(['', 'none\n'])('accepts the CA file %j only without verification', async (placeholder) => {
    const flags = tlsFlags(mount({ ...withPair, 'ca.crt': placeholder }))
    await expectToRun(await startBroker({ cert, key }), [...flags, skipVerify])
    expect(() => valid(flags)).toThrow('contains no PEM certificate')
  })

  it.each(Object.keys(withPair))('refuses a Secret that lacks only %s, as kafka_exporter does', (name) => {
    const directory = mount(withPair)
    rmSync(join(directory, name))
    expect(() => valid(tlsFlags(directory))).toThrow('no such file')
  })

  it.each([
    { secret: withPair, ok: false },
    { secret: onlyCa, ok: true },
  ])('reloads without a key pair only if none is in use: $ok', ({ secret, ok }) => {
    const directory = mount(secret)
    const files = new ConfigFiles((...disk) => loadConfig(tlsFlags(directory), {}, ...disk))
    for (const name of ['tls.crt', 'tls.key']) rmSync(join(directory, name), { force: true })
    expect(files.attempt(new Map()).loaded.ok).toBe(ok)
  })

  it('refuses a missing pair that a configuration file names', () => {
    const directory = mount({ 'config.yaml': 'tls: { enabled: true, cert-file: typo.crt, key-file: typo.key }' })
    const loaded = loadConfig([`--config.file=${directory}/config.yaml`], {})
    expect(loaded.ok ? '' : loaded.message).toMatch(/cert-file.*no such file/)
  })

  it.each([true, false])('serves HTTP, because the chart omits --server.tls.enabled (mutual: %s)', async (mutual) => {
    const flags = [...fileFlags('server.tls', mount(withPair)), `--server.tls.mutual-auth-enabled=${mutual}`]
    expect((await expectToRun(await startBroker(), flags)).warnings).toContain('TLS of the web server is off')
    const { web } = valid([...flags, '--server.tls.enabled']).config
    expect(web.tls?.clientAuth).toBe(mutual ? 'require_and_verify' : 'none')
  })
})

describe('SASL', () => {
  const user = { username: 'monitor', password: 'secret' }

  it.each([
    ['plain', 'PLAIN', () => plainServer(user.username, user.password)],
    ['scram-sha256', 'SCRAM-SHA-256', () => scramServer({ hash: 'sha256', ...user })],
    ['scram-sha512', 'SCRAM-SHA-512', () => scramServer({ hash: 'sha512', ...user })],
  ])('authenticates with %s over TLS', async (spelled, mechanism, server) => {
    const broker = await startBroker({ cert, key })
    requireSasl(broker, mechanism, server)
    const login = ['--sasl.username=monitor', '--sasl.password=secret', `--sasl.mechanism=${spelled}`]
    await expectToRun(broker, [...tlsFlags(mount(onlyCa)), '--sasl.enabled', '--sasl.handshake=false', ...login])
  })

  it('authenticates with AWS IAM', async () => {
    const aws = await startFakeAws()
    onTestFinished(() => {
      aws.stop()
      vi.unstubAllEnvs()
    })
    const env = { ...aws.env, AWS_PROFILE: undefined, AWS_ACCESS_KEY_ID: 'Chart', AWS_SECRET_ACCESS_KEY: 's' }
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
    const [server = '', ...flags] = aws.flags
    await expectToRun({ text: server.replace('--kafka.server=', '') }, [...flags, '--sasl.aws-region=eu-west-1'])
    expect([...aws.signers]).toEqual(['Chart'])
  })

  it.each(['keytabAuth', 'userAuth', 'password'])('accepts Kerberos with %s', (type) => {
    const at = mount({ 'kerberos.conf': '', 'kerberos.keytab': '' })
    const files = [`--sasl.kerberos-config-path=${at}/kerberos.conf`, `--sasl.keytab-path=${at}/kerberos.keytab`]
    const names = ['--sasl.service-name=kafka', '--sasl.realm=TEST', `--sasl.kerberos-auth-type=${type}`]
    const extraArgs = ['--sasl.mechanism=gssapi', '--sasl.username=monitor']
    const env = type === 'keytabAuth' ? {} : { SASL_USER_PASSWORD: 'secret' }
    const { config, warnings } = valid(['--sasl.enabled', ...files, ...names, ...extraArgs], env)
    const { sasl } = config.kafka
    expect(sasl).toMatchObject({ mechanism: 'gssapi', principal: 'monitor@TEST' })
    expect(sasl?.mechanism === 'gssapi' && sasl.password?.reveal()).toBe(env.SASL_USER_PASSWORD)
    expect(warnings.join().includes('so the exporter uses the password')).toBe(type === 'password')
  })

  it('reads SASL_OAUTHBEARER_TOKEN_FILE, unless there is a token URL', async () => {
    const broker = await startBroker()
    requireSasl(broker, 'OAUTHBEARER', () => bearerServer('good'))
    const flags = ['--sasl.enabled', '--sasl.mechanism=oauthbearer']
    const env = { SASL_OAUTHBEARER_TOKEN_FILE: join(mount({ token: 'good\n' }), 'token') }
    await expectToRun(broker, flags, env)
    const withUrl = valid([...flags, '--sasl.username=id'], { ...env, SASL_OAUTHBEARER_TOKEN_URL: 'https://a.invalid' })
    expect(withUrl.config.kafka.sasl).toHaveProperty('tokenUrl')
  })
})

describe('kafkaLabels with reserved names', () => {
  const names = [...reservedLabels].filter((name) => !clashingLabels.has(name))

  it("are added to kafka_exporter's metric families, and to no others", async () => {
    const labels = `--kafka.labels=env=test,${names.map((name) => `${name}=mine`).join()}`
    const flags = [labels, '--log.enable-sarama', '--kafka.version=3.9.0']
    const { metrics, warnings } = await expectToRun(await startBroker(), flags)
    const labelled = [...parseExposition(metrics).series.values()].filter(({ labels }) =>
      Object.values(labels).includes('mine'),
    )
    expect(labelled.map(({ name }) => name).sort()).toEqual(['kafka_broker_info', 'kafka_brokers'])
    expect(labelled[0]?.labels).toMatchObject({ env: 'test', name: 'mine', type: 'mine', source: 'mine' })
    expect(metrics).toContain('kafka_ha_source_up{env="test",source="topology"} 1')
    expect(warnings).toContain(`"source" is added only to kafka_exporter's metrics`)
  })

  it('are refused if one of those families has the label', () => {
    // kafka_topic_config is left out: earlier releases accepted its label names, so on a clash that family renames its
    // own label.
    const families = catalogue(catalogueOptions).filter(({ name }) => /^kafka_(?!ha_|topic_config)/.test(name))
    expect(new Set([...families.flatMap(({ labels }) => labels), 'le', 'quantile'])).toEqual(clashingLabels)
    for (const name of clashingLabels) expect(() => valid([`--kafka.labels=${name}=x`])).toThrow('choose another name')
  })
})
