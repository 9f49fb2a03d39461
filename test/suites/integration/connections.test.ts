import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { eventually, startExporter } from '../../support/exporter-process.ts'
import { DEADLINE_MS, patiently } from './deadline.ts'

/** The broker closes connections early: when the SASL session expires, and when they are idle. */
const sessionMs = 3_000
let cluster: Cluster
let sasl = ''

beforeAll(async () => {
  const [port = 0] = await freePorts(1)
  sasl = `127.0.0.1:${port}`
  cluster = await startCluster({
    kafka: '3.9.1',
    nodes: 1,
    brokerConfig: {
      listeners: `SASL_PLAINTEXT://${sasl}`,
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.sasl_plaintext.plain.sasl.jaas.config':
        'org.apache.kafka.common.security.plain.PlainLoginModule required user_exporter="secret";',
      'connections.max.reauth.ms': String(sessionMs),
      'connections.max.idle.ms': '8000',
    },
  })
  await cluster.createTopic({ name: 'old', partitions: 1, replicationFactor: 1 })
})

afterAll(() => cluster.destroy())

it('expired connections cause no errors, and topics created afterwards are judged', async () => {
  const flags = [`--kafka.server=${sasl}`, '--sasl.enabled', '--sasl.username=exporter', '--canary.topic=old']
  const exporter = await startExporter(flags, { SASL_USER_PASSWORD: 'secret' })
  const judged = () =>
    eventually(async () => {
      const text = await exporter.metrics()
      return text.includes('kafka_ha_under_min_isr_partitions 0') ? text : undefined
    }, DEADLINE_MS)
  const handshakes = /kafka_ha_requests_total\{source="liveness",api="SaslHandshake"\} (\d+)/
  const logins = async () => Number(handshakes.exec(await exporter.metrics())?.[1])
  try {
    await judged()
    await sleep(5 * sessionMs)
    await expect.poll(logins, patiently).toBeGreaterThanOrEqual(5)
    await cluster.createTopic({ name: 'new', partitions: 1, replicationFactor: 1 })
    await eventually(async () => ((await exporter.metrics()).includes('topic="new"') ? true : undefined))
    const metrics = await judged()
    expect(metrics).toContain('kafka_ha_broker_up{broker="1"} 1')
    expect(metrics).toContain('kafka_ha_canary_up{broker="1"} 1')
    expect(metrics).not.toMatch(/^kafka_ha_canary_failures_total\{.*\} [1-9]/m)
    expect(metrics).not.toMatch(/^kafka_ha_source_errors_total\{.*\} [1-9]/m)
    expect(metrics).not.toMatch(/^kafka_ha_source_up\{.*\} 0/m)
    expect(exporter.log()).not.toContain('level=warn')
  } finally {
    await exporter.stop()
  }
})
