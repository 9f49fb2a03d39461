/** The built exporter against two Kafka servers that others wrote: librdkafka's mock cluster and franz-go's kfake. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { runSubcommand } from '../../../testbed/exporter/exporter.ts'
import { eventually, startExporter } from '../../support/exporter-process.ts'
import { DEADLINE_MS, patiently } from './deadline.ts'

/** The first run downloads and compiles kfake. */
const buildMs = 300_000

/** Starts a server that prints its addresses, and that runs until its standard input ends. */
async function startServer(command: string, args: readonly string[]) {
  const server = spawn(command, args)
  await once(server, 'spawn')
  onTestFinished(() => void server.stdin.end())
  let output = ''
  for (const stream of [server.stdout, server.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()))
  const address = await eventually(() => {
    if (server.exitCode !== null) throw new Error(`${command} exited: ${output}`)
    return /(127\.0\.0\.1:\d+),/.exec(output)?.[1]
  }, buildMs)
  return { address, input: server.stdin }
}

async function kcat(address: string, args: readonly string[], input = ''): Promise<void> {
  const running = promisify(execFile)('kcat', ['-b', address, ...args], { timeout: DEADLINE_MS })
  running.child.stdin?.end(input)
  await running
}

/** Writes 10, 20, 30 and 40 records to the four partitions of `orders`. */
async function produce(address: string): Promise<void> {
  for (const partition of [0, 1, 2, 3])
    await kcat(address, ['-P', '-t', 'orders', '-p', String(partition)], 'x\n'.repeat(10 * (partition + 1)))
}

async function watch(address: string, ...flags: string[]) {
  const exporter = await startExporter([`--kafka.server=${address}`, '--canary.topic=canary', ...flags])
  onTestFinished(() => exporter.stop())
  return {
    /** A family's values for `orders`. */
    values: async (family: string) =>
      [...parseExposition(await exporter.metrics()).series.values()]
        .filter(({ name, labels }) => name === family && labels['topic'] === 'orders')
        .map(({ value }) => value),
    lines: async (pattern: RegExp) => (await exporter.metrics()).split('\n').filter((line) => pattern.test(line)),
  }
}

const verifiedWrites = /^kafka_ha_canary_up\S* 1/
const faults = /^kafka_ha_(source_up\S* 0|source_errors_total\S*"protocol"\S* [1-9]|alert_state\S* 2)/

async function expectCheckToPass(address: string): Promise<void> {
  const { stdout: output } = await runSubcommand(['check', `--kafka.server=${address}`, '--format=json'], 120_000)
  expect(JSON.parse(output), output).toMatchObject({ level: 'ok', late: [], refused: [] })
  expect(output).not.toMatch(/--zookeeper\.|server\.properties/)
}

it("reads the offsets of librdkafka's mock cluster, which lists neither groups nor configs", async () => {
  // librdkafka replaces the bootstrap server with its mock.
  const { address } = await startServer('kcat', '-b 127.0.0.1:0 -X test.mock.num.brokers=3 -P -t orders'.split(' '))
  await produce(address)
  // The mock has no CreateTopics, but creates a topic at the first write.
  await kcat(address, ['-P', '-t', 'canary'], 'x\n')
  const { values, lines } = await watch(address)
  await expect.poll(() => values('kafka_topic_partition_current_offset'), patiently).toEqual([10, 20, 30, 40])
  await expect.poll(() => lines(verifiedWrites), patiently).not.toEqual([])
  await expectCheckToPass(address)
  await expect.poll(() => lines(faults), patiently).toEqual([])
})

it("reads the lag from franz-go's kfake, and follows its elections", { timeout: 2 * buildMs }, async () => {
  const { address, input } = await startServer('go', ['run', '-C', 'test/suites/services/kfake', '.'])
  await produce(address)
  await kcat(address, ['-G', 'billing', '-X', 'auto.offset.reset=earliest', '-e', 'orders'])
  await produce(address)
  const { values, lines } = await watch(address, '--canary.create-topic')
  await expect.poll(() => values('kafka_consumergroup_lag'), patiently).toEqual([10, 20, 30, 40])
  await expect.poll(() => values('kafka_ha_consumergroup_lag_seconds'), patiently).toHaveLength(4)
  await expect.poll(() => lines(verifiedWrites), patiently).not.toEqual([])
  await expectCheckToPass(address)
  input.write('\n')
  await produce(address)
  await expect.poll(() => values('kafka_consumergroup_lag'), patiently).toEqual([20, 40, 60, 80])
  await expect.poll(() => lines(faults), patiently).toEqual([])
})
