/** Counts the requests of this build and of another on a calm cluster that is not migrating, by their own counters. */
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { startCluster } from '../cluster.ts'
import { DEFAULT_VERSIONS } from '../servers/distribution.ts'
import { flagsOf } from '../exporter/exporter-flags.ts'
import { commandOf, Exporter, mainOf } from '../exporter/exporter.ts'
import { fetchText } from '../exporter/fetch-text.ts'

const WARM_UP_MS = 40_000
const MINUTES = 2

/** By source and API. */
async function countsOf({ url }: Exporter): Promise<ReadonlyMap<string, number>> {
  const text = await fetchText(url, false, AbortSignal.timeout(10_000))
  const series = text.matchAll(/^kafka_ha_requests_total\{(.*)\} (\d+)$/gm)
  return new Map(Array.from(series, ([, labels = '', count]) => [labels, Number(count)]))
}

async function requestsPerMinute(build: string, flags: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const exporter = await Exporter.launch(flags, { command: commandOf(mainOf(build)) })
  await sleep(WARM_UP_MS)
  const before = await countsOf(exporter)
  await sleep(MINUTES * 60_000)
  const after = await countsOf(exporter)
  await exporter.stop()
  return new Map(Array.from(after, ([labels, count]) => [labels, (count - (before.get(labels) ?? 0)) / MINUTES]))
}

const { against, kraft } = parseArgs({ options: { against: { type: 'string' }, kraft: { type: 'boolean' } } }).values
if (against === undefined) {
  console.log('node testbed/migration/requests.ts --against BUILT_CHECKOUT [--kraft]')
  process.exit(2)
}
const cluster = await startCluster({
  kafka: DEFAULT_VERSIONS.zookeeper,
  coordinators: 1,
  quickStart: true,
  ...(kraft === true && { mode: 'kraft', controllers: 'separate', copiesStorage: true }),
})
await cluster.createTopic({ name: 'orders', partitions: 3, replicationFactor: 3 })
const comparisons = (['brokers', undefined] as const).map(async (knows) => {
  const flags = flagsOf(cluster, { knows, withoutLogs: true })
  const [ours, theirs] = await Promise.all([
    requestsPerMinute(join(import.meta.dirname, '../..'), flags),
    requestsPerMinute(resolve(against), flags),
  ])
  const sum = (counts: ReadonlyMap<string, number>): number => [...counts.values()].reduce((a, b) => a + b, 0)
  console.log(
    `${cluster.mode}, with the addresses of ${knows ?? 'all servers'}: ${sum(ours)} requests a minute against ${sum(theirs)}`,
  )
  for (const labels of new Set([...ours.keys(), ...theirs.keys()]))
    if (ours.get(labels) !== theirs.get(labels))
      console.log(`  ${labels}: ${ours.get(labels) ?? 0} against ${theirs.get(labels) ?? 0}`)
})
await Promise.all(comparisons)
await cluster.destroy()
