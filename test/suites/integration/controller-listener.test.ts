/** The files of docs/getting-started.md, against a KRaft cluster whose controllers have other security than its clients. */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text as textOf } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import { run } from '../../../testbed/helpers/run.ts'
import { eventually, startExporter } from '../../support/exporter-process.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { textOfPage } from '../docs/saved-files.ts'
import { DEADLINE_MS } from './deadline.ts'

const tls = makeTlsMaterial()
afterAll(() => tls.remove())

const password = 'marker-secret-4417'
/** Six polls of the quorum, and less than the first pause after a rejection. */
const watchMs = 25_000
/** What Kafka logs for a connection that does not fit its listener. */
const rejection = /Unexpected error from|Failed authentication|InvalidReceiveException: /g

function save(name: string, text: string): string {
  writeFileSync(join(tls.directory, name), text)
  return join(tls.directory, name)
}

function keyStore(name: string): string {
  const { cert, key } = tls.issue(`${name}-pair`)
  return save(`${name}.pem`, readFileSync(key, 'utf8') + readFileSync(cert, 'utf8'))
}

const [serverStore, exporterStore] = [keyStore('server'), keyStore('exporter')]
const [forBrokers = '', forPlain = '', forMutual = ''] = [
  ...textOfPage('getting-started.md').matchAll(/^```properties\n([^]*?)^```$/gm),
].map(([, text = '']) =>
  text.replace('PASSWORD', password).replace('ca.pem', tls.ca).replace('exporter.pem', exporterStore),
)

async function startSecured(controllerProtocol: string) {
  const ports = await freePorts(3)
  const cluster = await startCluster({
    kafka: '4.4.0',
    quickStart: true,
    copiesStorage: true,
    configOfBroker: ({ id }) => ({ listeners: `SASL_SSL://127.0.0.1:${ports[id - 1]}` }),
    brokerConfig: {
      'listener.security.protocol.map': `PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:${controllerProtocol}`,
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': serverStore,
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': tls.ca,
      'listener.name.controller.ssl.client.auth': 'required',
      'sasl.enabled.mechanisms': 'SCRAM-SHA-512',
      'listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config':
        'org.apache.kafka.common.security.scram.ScramLoginModule required;',
    },
  })
  onTestFinished(() => cluster.destroy())
  const user = ['--entity-type', 'users', '--entity-name', 'exporter']
  const scram = ['--alter', '--add-config', `SCRAM-SHA-512=[password=${password}]`, ...user]
  const added = await cluster.tool('org.apache.kafka.tools.ConfigCommand', [
    '--bootstrap-server',
    cluster.bootstrap.join(),
    ...scram,
  ])
  expect(added.code, added.stderr).toBe(0)
  const flags = [
    `--kafka.server=${ports.map((port) => `127.0.0.1:${port}`).join()}`,
    `--kafka.controller=${cluster.controllers.map(({ host, port }) => `${host}:${port}`).join()}`,
    `--command-config=${save('client.properties', forBrokers)}`,
  ]
  const rejections = (): readonly number[] =>
    cluster.brokers.map(({ logFiles }) => {
      const log = readFileSync(logFiles.find((file) => file.endsWith('server.log')) ?? '', 'utf8')
      return log.match(rejection)?.length ?? 0
    })
  return { cluster, flags, rejections }
}

/** Stands in for Alertmanager, and collects the names of the critical alerts. */
async function startAlertmanager() {
  const names: string[] = []
  const server = createServer((request, response) => {
    void textOf(request).then((body) => {
      const isAlerts = request.method === 'POST' && request.url === '/api/v2/alerts'
      const alerts = isAlerts ? (JSON.parse(body) as { labels: { alertname: string; severity: string } }[]) : []
      names.push(...alerts.flatMap(({ labels }) => (labels.severity === 'critical' ? labels.alertname : [])))
      response.end('[]')
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return { names, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
}

describe.each([
  ['is plain', 'PLAINTEXT', forPlain],
  ['requires a client certificate', 'SSL', forMutual],
])('SCRAM over TLS for clients, and a controller listener that %s', (_, protocol, forControllers) => {
  it(
    'causes no repeating error in the log of Kafka, and a lost quorum pages',
    { timeout: 5 * DEADLINE_MS },
    async () => {
      const { cluster, flags, rejections } = await startSecured(protocol)
      const ownFile = `--controller-command-config=${save('controller-client.properties', forControllers)}`
      const check = async (...more: string[]) =>
        (await run(process.execPath, ['dist/main.js', 'check', ...flags, ...more], { deadlineMs: DEADLINE_MS })).stdout
      const watch = async (...more: string[]) => {
        const receiver = await startAlertmanager()
        const exporter = await startExporter([...flags, ...more, `--alertmanager.url=${receiver.url}`])
        onTestFinished(() => exporter.stop())
        await eventually(async () => /^kafka_ha_quorum_available\S* 1$/m.exec(await exporter.metrics()) ?? undefined)
        await sleep(watchMs)
        return { exporter, receiver }
      }

      const atStart = rejections()
      const fitting = await watch(ownFile)
      expect(await check(ownFile)).not.toMatch(/do not fit|not up|cannot read/)
      expect(rejections()).toEqual(atStart)
      expect(/^kafka_ha_certificate\S*kind="client",member="controller"/m.test(await fitting.exporter.metrics())).toBe(
        protocol === 'SSL',
      )

      const misfit = await watch()
      // Two probes and one handshake for the certificate, each with up to two matching lines.
      for (const [i, count] of rejections().entries()) expect(count - (atStart[i] ?? 0)).toBeLessThanOrEqual(6)
      expect(misfit.exporter.log()).toContain('--controller-command-config')
      const printed = await check()
      expect(printed).toMatch(/do\s+not\s+fit[^]*--controller-command-config/)
      expect(printed).not.toContain('not up')

      for (const { receiver } of [fitting, misfit]) expect(receiver.names).not.toContain('KafkaQuorumLost')
      await Promise.all([cluster.act('kill', 'kafka1'), cluster.act('kill', 'kafka2')])
      for (const { receiver, exporter } of [fitting, misfit]) {
        await eventually(() => receiver.names.find((name) => name === 'KafkaQuorumLost'), DEADLINE_MS)
        expect(exporter.log()).not.toContain(password)
      }
    },
  )
})
