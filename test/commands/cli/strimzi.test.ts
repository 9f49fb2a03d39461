import { copyFileSync, mkdirSync, mkdtempSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { strimziEnvironment } from '../../../src/commands/cli/strimzi.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { makeTlsMaterial, type TlsMaterial } from '../../outputs/web/http/tls-material.ts'

let tls: TlsMaterial
let paths: { mounted: string; caBundle: string }

/** The files that the operator mounts during a CA rotation. */
beforeAll(() => {
  tls = makeTlsMaterial()
  const mounted = join(tls.directory, 'mounted')
  paths = { mounted, caBundle: join(tls.directory, 'all.crt') }
  for (const name of ['cluster-ca-certs', 'kafka-exporter-certs']) mkdirSync(join(mounted, name), { recursive: true })
  copyFileSync(tls.ca, join(mounted, 'cluster-ca-certs/ca.crt'))
  copyFileSync(tls.otherCa, join(mounted, 'cluster-ca-certs/ca-2026-01-01T00-00-00Z.crt'))
  const { cert, key } = tls.issue('exporter')
  copyFileSync(cert, join(mounted, 'kafka-exporter-certs/kafka-exporter.crt'))
  copyFileSync(key, join(mounted, 'kafka-exporter-certs/kafka-exporter.key'))
})
afterAll(() => tls.remove())

function configured(env: Readonly<Record<string, string>>) {
  const server = 'my-cluster-kafka-bootstrap:9091'
  const loaded = loadConfig([], strimziEnvironment({ KAFKA_EXPORTER_KAFKA_SERVER: server, ...env }, paths))
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded
}

it("listens on Strimzi's port, and uses the mounted client certificate", () => {
  const { config, warnings } = configured({ KAFKA_EXPORTER_LOGGING: '0', KAFKA_EXPORTER_ENABLE_SARAMA: 'false' })
  expect(config.web.listen.port).toBe(9404)
  expect(config.kafka.servers).toEqual([{ host: 'my-cluster-kafka-bootstrap', port: 9091 }])
  const certificate = join(paths.mounted, 'kafka-exporter-certs/kafka-exporter.crt')
  expect(config.kafka.tls?.client?.cert.pem.trim()).toBe(readFileSync(certificate, 'utf8').trim())
  expect(config.kafka.tls?.ca?.pem.match(/BEGIN CERTIFICATE/g)).toHaveLength(2)
  expect(warnings).toEqual([])
})

it.each([
  ['0', 'info'],
  ['1', 'debug'],
  ['trace', 'debug'],
  ['info', 'info'],
])('maps KAFKA_EXPORTER_LOGGING=%s to the level %s', (env, level) => {
  expect(configured({ KAFKA_EXPORTER_LOGGING: env }).config.log.level).toBe(level)
})

it.each([
  ['nothing', undefined],
  ['cluster-ca-certs/ca.crt', { ca: expect.anything() as unknown, client: undefined }],
  ['kafka-exporter-certs/cluster-ca.crt', { ca: expect.anything() as unknown, client: undefined }],
])('enables TLS and the client certificate only if their files are mounted: %s', (file, expected) => {
  const mounted = mkdtempSync(join(tls.directory, 'mounted-'))
  mkdirSync(dirname(join(mounted, file)), { recursive: true })
  copyFileSync(tls.ca, join(mounted, file))
  const loaded = loadConfig([], strimziEnvironment({}, { ...paths, mounted }))
  if (!loaded.ok) throw new Error(loaded.message)
  const { tls: used } = loaded.config.kafka
  expect(used && { ca: used.ca, client: used.client }).toEqual(expected)
  expect(loaded.warnings).toEqual([])
})

it('uses the filters of the Kafka resource', () => {
  const { file } = configured({
    KAFKA_EXPORTER_TOPIC_REGEX: 'orders-.*',
    KAFKA_EXPORTER_TOPIC_EXCLUDE_REGEX: '^orders-test',
    KAFKA_EXPORTER_GROUP_REGEX: 'billing',
    KAFKA_EXPORTER_GROUP_EXCLUDE_REGEX: '^console',
  })
  for (const pattern of ['orders-.*', '^orders-test', 'billing', '^console']) expect(file).toContain(pattern)
})

it("lets the container's KAFKA_HA_ variables override the translated values", () => {
  const { config } = configured({
    KAFKA_HA_LOG_FORMAT: 'json',
    KAFKA_HA_GROUP_MEMBERS: 'true',
    KAFKA_EXPORTER_LOGGING: '0',
  })
  expect(config.log.format).toBe('json')
})
