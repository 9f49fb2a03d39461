/** The built exporter and its subcommands through one outage of the fake Kafka, as a user runs them. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { Status } from '../../../src/answers/status/status-json.ts'
import { Metrics, parseExposition } from '../../../testbed/drills/exposition.ts'
import { Exporter } from '../../../testbed/exporter/exporter.ts'
import { startFakeCluster, type RunningFake } from '../../../testbed/fake-kafka/cluster/start.ts'

const directory = mkdtempSync(join(tmpdir(), 'built-'))
let kafka: RunningFake
let exporter: Exporter

async function launch(): Promise<void> {
  const servers = (kafka.servers[0] ?? []).map((address) => `--kafka.server=${address}`)
  exporter = await Exporter.launch([...servers, `--state.file=${join(directory, 'state.json')}`])
  await exporter.waitUntilReady(() => exporter.text('/ready'), 60_000)
}

async function value(name: string, labels?: Record<string, string>): Promise<number | undefined> {
  return new Metrics(parseExposition(await exporter.text('/metrics'))).value(name, labels)
}

const status = async (): Promise<Status> => (await exporter.json('/api/v1/status')) as Status
const level = async (): Promise<string> => (await status()).level

/** The exit code of `status`, and its output. */
async function printedStatus(): Promise<string> {
  const { code, stdout } = await exporter.command(['status'])
  return `${code} ${stdout}`
}

beforeAll(async () => {
  // Two partitions each on the brokers 1 and 2, 2 and 3, and 3 and 1.
  kafka = await startFakeCluster({ brokers: 3, partitions: 6, replicas: 2, groups: 1 })
  await kafka.send({ do: 'topics', set: { minIsr: 1 } })
  await launch()
})

afterAll(async () => {
  await exporter.stop()
  await kafka.stop()
  rmSync(directory, { recursive: true })
})

it('serves a healthy cluster', async () => {
  await expect.poll(level).toBe('ok')
  expect(await value('kafka_brokers')).toBe(3)
  expect(await value('kafka_ha_unavailable_partitions')).toBe(0)
  await expect.poll(() => exporter.text('/metrics')).toMatch(/^kafka_consumergroup_lag\{/m)
  expect(await printedStatus()).toMatch(/^0 OK: Serving/)
})

it('shows a killed broker while Kafka still names it as a leader', async () => {
  await kafka.send({ do: 'kill', broker: 1 })
  await expect.poll(() => value('kafka_ha_unreachable_leader_partitions')).toBe(2)
  expect(await value('kafka_ha_broker_up', { broker: '1' })).toBe(0)
  expect(await value('kafka_ha_leaderless_partitions')).toBe(0)
})

it('refuses the stop of a last in-sync replica after the failover', async () => {
  await kafka.send({ do: 'kill', broker: 1, elect: true })
  await expect.poll(() => value('kafka_ha_under_replicated_partitions')).toBe(4)
  expect(await value('kafka_ha_unavailable_partitions')).toBe(0)
  expect(await exporter.command(['may-stop', '2'])).toMatchObject({ code: 1 })
})

it('names the broker to start first when partitions are offline', async () => {
  await kafka.send({ do: 'kill', broker: 2, elect: true })
  await expect.poll(() => value('kafka_ha_leaderless_partitions')).toBe(2)
  await expect.poll(async () => (await status()).nextSteps[0]).toMatchObject({ action: 'start', targets: ['2'] })
  expect(await printedStatus()).toMatch(/^2 CRITICAL: 2 (of \d+ )?partitions/)
  expect(await exporter.text('/')).toContain('Start broker 2')
})

it('stops on SIGTERM, and still knows the outage after a restart', async () => {
  expect(await exporter.stop()).toBe(0)
  await launch()
  await expect.poll(level).toBe('critical')
  await expect.poll(() => value('kafka_ha_broker_awaited_partitions', { broker: '2' })).toBe(2)
})

it('reports the outage as one incident after the recovery', async () => {
  for (const broker of [2, 1]) await kafka.send({ do: 'revive', broker })
  await kafka.send({ do: 'heal' })
  await expect.poll(level).toBe('ok')
  expect(await value('kafka_ha_under_replicated_partitions')).toBe(0)
  expect(await exporter.json('/api/v1/incidents')).toMatchObject({ incidents: [expect.anything()] })
})
