/**
 * One real broker whose certificates are about to expire, have expired, and are renewed, all without a restart: on one
 * listener its own, on another an intermediate CA's, and on a third the client's. Kafka's own client says what is true.
 * Each stage installs its own certificates, because one that expired by itself would race with the checks.
 */
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import type { CheckResult } from '../../../src/commands/check/check-json.ts'
import type { Status } from '../../../src/answers/status/status-json.ts'
import { startCluster } from '../../../testbed/cluster.ts'
import { runSubcommand } from '../../../testbed/exporter/exporter.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import { bundle, issue, type Issued } from '../../support/certificates.ts'
import { startExporter } from '../../support/exporter-process.ts'
import { patiently } from './deadline.ts'

const hourMs = 3_600_000

it('warns of an expiry, names it as the cause, and sees the renewal', { timeout: 900_000 }, async () => {
  const directory = mkdtempSync(join(tmpdir(), 'certificates-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const write = (name: string, content: string): string => {
    writeFileSync(join(directory, name), content)
    return join(directory, name)
  }
  const root = issue('Root CA', { isCa: true })
  const trustStore = write('root.pem', root.cert)
  const keyStore = (name: string, leaf: Issued, ...cas: readonly Issued[]): string =>
    write(`${name}.pem`, leaf.key + bundle(leaf, ...cas))
  const lasting = issue('broker', { by: root })
  const [ofServer = '', ofCa = '', ofClient = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
  const cluster = await startCluster({
    kafka: '4.1.1',
    nodes: 1,
    quickStart: true,
    brokerConfig: {
      listeners: `SERVER://${ofServer},CA://${ofCa},CLIENT://${ofClient}`,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SERVER:SSL,CA:SSL,CLIENT:SSL',
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': keyStore('broker', lasting),
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': trustStore,
      'listener.name.client.ssl.client.auth': 'required',
    },
  })
  onTestFinished(() => cluster.destroy())
  await cluster.createTopic({ name: 'orders', partitions: 1, replicationFactor: 1 })

  /** Installs the certificates, and replaces the broker's key stores with the runbook's command. */
  const install = async (server: Issued, intermediate: Issued, client: Issued): Promise<void> => {
    keyStore('client', client)
    const configs = [
      `listener.name.server.ssl.keystore.location=${keyStore('server', server)}`,
      `listener.name.ca.ssl.keystore.location=${keyStore('ca', issue('broker', { by: intermediate }), intermediate)}`,
    ]
    const entity = ['--entity-type', 'brokers', '--entity-name', '1']
    const args = ['--bootstrap-server', cluster.bootstrap.join(), '--alter', ...entity, '--add-config', configs.join()]
    expect(await cluster.tool('kafka.admin.ConfigCommand', args)).toMatchObject({ code: 0 })
  }
  /** Returns the expiry times. */
  const installEnding = async (untilMs: number): Promise<readonly number[]> => {
    const ending = { by: root, untilMs }
    const issued = [
      issue('broker', ending),
      issue('Issuing CA', { ...ending, isCa: true }),
      issue('app', ending),
    ] as const
    await install(...issued)
    return issued.map(({ notAfter }) => notAfter)
  }
  const expiring = await installEnding(hourMs)

  const messages: string[] = []
  const webhook = createServer((request, response) => {
    void text(request).then((body) => response.end(String(messages.push(body))))
  })
  await once(webhook.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void webhook.close())

  const trust = `security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=${trustStore}\n`
  const watch = async (name: string, address: string, labels: string, more = '') => {
    const properties = write(`${name}.properties`, trust + more)
    const flags = [`--kafka.server=${address}`, `--command-config=${properties}`]
    const hook = `--alert.webhook=http://127.0.0.1:${(webhook.address() as AddressInfo).port}`
    const exporter = await startExporter([...flags, hook])
    onTestFinished(() => exporter.stop())
    const port = /msg=listening .*port=(\d+)/.exec(exporter.log())?.[1] ?? ''
    const get = async (path: string): Promise<unknown> =>
      (await fetch(`http://127.0.0.1:${port}/api/v1/${path}`)).json()
    const series = new RegExp(`^kafka_ha_certificate_expiry_timestamp_seconds\\{${labels}\\} (.+)$`, 'm')
    const toolArgs = ['--bootstrap-server', address, '--command-config', properties, '--list']
    return {
      get,
      status: () => get('status') as Promise<Status>,
      expiry: async () => Number(series.exec(await exporter.metrics())?.[1]) * 1_000,
      check: async () => {
        const { stdout } = await runSubcommand(['check', '--json', ...flags])
        return JSON.parse(stdout) as CheckResult
      },
      connects: async () => (await cluster.tool('org.apache.kafka.tools.TopicCommand', toolArgs)).code === 0,
    }
  }
  const ownKey = `ssl.keystore.type=PEM\nssl.keystore.location=${join(directory, 'client.pem')}\n`
  const all = [
    await watch('server', ofServer, 'kind="broker",member="1"'),
    await watch('ca', ofCa, 'kind="broker",member="1"'),
    await watch('client', ofClient, 'kind="client",member="kafka"', ownKey),
  ] as const
  const [server, ca] = all
  const ofAll = <T>(read: (each: typeof server) => Promise<T>): Promise<T[]> => Promise.all(all.map(read))
  const expiries = () => ofAll((each) => each.expiry())
  const statuses = () => ofAll((each) => each.status())
  const saying = (verb: string, levels: readonly string[]) =>
    ['TLS certificate of', 'CA certificate "Issuing CA" of', "exporter's client certificate"].map((what, i) => ({
      level: levels[i],
      summary: expect.stringMatching(`${what}.* ${verb} on`) as unknown,
    }))

  await expect.poll(expiries, patiently).toEqual(expiring)
  await expect.poll(statuses, patiently).toMatchObject(saying('expires', ['warning', 'warning', 'warning']))
  expect(await ofAll((each) => each.connects())).toEqual([true, true, true])
  expect((await server.check()).risks?.map(({ risk }) => risk)).toContain('certificate_expiring')
  const brokerLog = cluster.brokers.flatMap(({ logFiles }) => readFileSync(logFiles[0] ?? '', 'utf8')).join('')
  expect(brokerLog).not.toContain('Failed authentication')

  const expired = await installEnding(-1_000)
  const afterExpiry = saying('expired', ['critical', 'critical', 'warning'])
  await expect.poll(statuses, patiently).toMatchObject(afterExpiry)
  expect(await ofAll((each) => each.connects())).toEqual([false, false, false])
  expect(await ofAll((each) => each.check())).toMatchObject(saying('expired', ['critical', 'critical', 'unknown']))
  // The exporter's open connections still work.
  expect(await server.status()).toMatchObject({
    cluster: { reachable: true },
    nextSteps: [{ action: 'renew_certificate' }],
  })
  expect(await expiries()).toEqual(expired)
  await expect.poll(() => messages.join(), patiently).toContain('The TLS certificate of broker 1 expired on')
  await expect
    .poll(() => ca.get('incidents'), patiently)
    .toMatchObject({ incidents: [{ title: 'A CA certificate of broker 1 expired' }] })

  await install(lasting, issue('Issuing CA', { by: root, isCa: true }), issue('app', { by: root }))
  await expect.poll(expiries, patiently).toEqual(all.map(() => root.notAfter))
  expect(await ofAll((each) => each.connects())).toEqual([true, true, true])
  await expect.poll(statuses, patiently).toMatchObject(all.map(() => ({ level: 'ok' })))
  await expect
    .poll(() => server.get('incidents'), patiently)
    .toMatchObject({
      incidents: [{ kind: 'outage', causes: [{ kind: 'certificate_expired' }], ending: { kind: 'fault_cleared' } }],
    })
})
