/** `npm run bench -- scrape`: scrape time, CPU and memory at a real scrape interval, at which code and caches are cold. */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { commandOf, Exporter, mainOf } from '../testbed/exporter/exporter.ts'
import { startFakeCluster } from '../testbed/fake-kafka/cluster/start.ts'
import { cpuSeconds } from './cpu-time.ts'
import { usageOf } from './peers/measure.ts'

const help = `Scrapes several exporters of one fake cluster in turn, without gzip. The cluster is healthy at first. Then two of its
three brokers die, and a third of the partitions are offline. Linux only.

  npm run bench -- scrape [--partitions N] [--rounds N] [--beside DIR]... [--peer PATH]

  --partitions N  default 4000
  --rounds N      scrapes of each exporter in each phase, 10 s apart; default 12
  --beside DIR    another built checkout to compare with
  --peer PATH     a binary of kafka_exporter`

const intervalMs = 10_000
/** Outlasts the alert pace after the start, and the collections with which V8 then shrinks its heap. */
const warmUpRounds = 12

const { values } = parseArgs({
  options: {
    partitions: { type: 'string', default: '4000' },
    rounds: { type: 'string', default: '12' },
    beside: { type: 'string', multiple: true, default: [] },
    peer: { type: 'string' },
    help: { type: 'boolean' },
  },
})
if (values.help === true) {
  console.log(help)
  process.exit()
}
const rounds = z.coerce.number().int().positive().parse(values.rounds)

const cluster = await startFakeCluster({ brokers: 3, partitions: values.partitions, replicas: 2, groups: 5 })
const ours = await launch('this build', commandOf())
const floor = await launch('from memory', [process.execPath, join(import.meta.dirname, 'from-memory.mjs')])
const exporters = [ours, floor]
for (const checkout of values.beside) exporters.push(await launch(basename(checkout), commandOf(mainOf(checkout))))
if (values.peer !== undefined) exporters.push(await launch('kafka_exporter', [values.peer]))

await scrapeInTurn(warmUpRounds)
await measure('healthy')
await cluster.send({ do: 'kill', broker: 2 })
await cluster.send({ do: 'kill', broker: 3, elect: true })
await sleep(2_000)
await measure('outage, of which the first minute is at alert pace')
await Promise.all([...exporters.map((exporter) => exporter.stop()), cluster.stop()])

async function launch(name: string, command: readonly string[]): Promise<Exporter> {
  const flags = cluster.ports.map((port) => `--kafka.server=127.0.0.1:${port}`)
  const exporter = await Exporter.launch(flags, { name, command })
  await exporter.waitUntilReady(() => exporter.text('/metrics', intervalMs), 60_000)
  return exporter
}

async function measure(phase: string): Promise<void> {
  const body = await ours.text('/metrics')
  await fetch(floor.url, { method: 'PUT', body, signal: AbortSignal.timeout(intervalMs) })
  const cpuBefore = exporters.map(({ pid }) => cpuSeconds(pid))
  const startedAt = performance.now()
  const times = await scrapeInTurn(rounds)
  const seconds = (performance.now() - startedAt) / 1_000
  console.log(`${phase}: ${(body.length / 1e6).toFixed(1)} MB`)
  console.table(
    exporters.map(({ name, pid }, i) => ({
      name,
      'median scrape, ms': Number(times[i]?.toSorted((a, b) => a - b)[rounds >> 1]?.toFixed(1)),
      'CPU, %': Number(((100 * (cpuSeconds(pid) - (cpuBefore[i] ?? 0))) / seconds).toFixed(2)),
      'peak RSS, MiB': Math.round(usageOf(pid).peakBytes / 2 ** 20),
    })),
  )
}

/** Returns each exporter's scrape times. Each has its own part of the interval, so that short scrapes do not overlap. */
async function scrapeInTurn(count: number): Promise<readonly (readonly number[])[]> {
  const times = exporters.map((): Promise<number>[] => [])
  for (let round = 0; round < count; round++) {
    await cluster.send({ do: 'advance', by: 100 })
    for (const [i, { url }] of exporters.entries()) {
      await sleep(intervalMs / exporters.length)
      times[i]?.push(scrapeMs(url))
    }
  }
  return Promise.all(times.map((pending) => Promise.all(pending)))
}

/** Infinity if the scrape fails or times out. The body is discarded, because decoding it would take longer than the floor. */
async function scrapeMs(url: string): Promise<number> {
  const startedAt = performance.now()
  try {
    const request = get(url, { signal: AbortSignal.timeout(intervalMs) }).on('error', () => undefined)
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    await once(response.resume(), 'end')
    return response.statusCode === 200 ? performance.now() - startedAt : Infinity
  } catch {
    return Infinity
  }
}
