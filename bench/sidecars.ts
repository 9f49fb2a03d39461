/** `npm run bench -- sidecars`: what a sidecar costs its host, and what many cost the exporter. */
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { Feed } from '../src/commands/sidecar/feed.ts'
import { sidecarRoutes } from '../src/commands/sidecar/routes.ts'
import { systemClock } from '../src/model/time/instant.ts'
import type { Exporter } from '../testbed/exporter/exporter.ts'
import { startFakeCluster } from '../testbed/fake-kafka/cluster/start.ts'
import { exitWithNpm } from '../testbed/helpers/parent.ts'
import { logFile, logsOf } from '../testbed/scenes/logs.ts'
import { floodOf, measureTogether } from './remote-logs.ts'
import { launchMeasured } from './launch.ts'
import { positive, readOptions } from './options.ts'
import { repeat } from './requests.ts'

const HELP = `On a fake cluster of 1,000 partitions, all at once: a sidecar, a whole exporter that follows the same file, and exporters with
0, 10 and 100 sidecars. One sidecar is real, and the others are stand-ins that count a line a second. The file is idle at first,
and then gets 100,000 lines a second.

  npm run bench -- sidecars [--seconds N]

Each phase takes 60 s by default.`

const { seconds } = readOptions(HELP, z.object({ seconds: positive.int().default(60) }))

async function startStandIn(): Promise<string> {
  const feed = new Feed(systemClock, false)
  let count = 0
  const log = (): void =>
    feed.take(
      logsOf({
        files: [logFile('/var/log/kafka/server.log', { bytes: 200 * count })],
        lines: [{ component: 'kafka', level: 'info', count: count++ }],
      }),
    )
  setInterval(log, 1_000)
  const server = createServer(sidecarRoutes(feed, () => undefined))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

exitWithNpm()
const directory = mkdtempSync(join(tmpdir(), 'sidecars-'))
const file = join(directory, 'server.log')
writeFileSync(file, '')
try {
  const cluster = await startFakeCluster({ brokers: 3, partitions: 1_000 })
  const launch = (name: string, flags: readonly string[]): Promise<Exporter> =>
    launchMeasured([...cluster.ports.map((port) => `--kafka.server=127.0.0.1:${port}`), ...flags], { name })
  const sidecar = await launchMeasured(['sidecar', `--logs.kafka=${file}`], { name: 'a sidecar' })
  const urls = [new URL(sidecar.url).origin, ...(await Promise.all(Array.from({ length: 99 }, startStandIn)))]
  const exporters = await Promise.all([
    launch('an exporter with the file', [`--logs.kafka=${file}`]),
    ...[0, 10, 100].map((count) =>
      launch(
        `an exporter with ${count} sidecars`,
        urls.slice(0, count).map((url) => `--logs.sidecar=${url}`),
      ),
    ),
  ])
  await sleep(30_000)
  await measureTogether('idle', seconds, exporters, [sidecar])
  await Promise.all([
    measureTogether('100,000 lines a second', seconds, exporters, [sidecar]),
    repeat(100, performance.now() + 1_000 * seconds, () => appendFileSync(file, floodOf(10_000))),
  ])
  console.log((await exporters.at(-1)?.text('/metrics'))?.match(/^kafka_ha_log_lines_total.*"kafka".*"debug".*/m)?.[0])
} finally {
  rmSync(directory, { recursive: true })
}
process.exit()
