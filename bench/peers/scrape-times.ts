/** `--scrapes`: each exporter's scrapes, CPU and memory, in calm and in an outage. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Exporter } from '../../testbed/exporter/exporter.ts'
import type { Cluster } from '../../testbed/types.ts'
import { timeRequests } from '../requests.ts'
import { cpuSeconds, mebibyte, usageOf } from '../usage.ts'
import { killed } from './outage.ts'
import { median } from '../figures.ts'

const everyMs = 10_000
/**
 * The time between the scrapes of two exporters. kafka_exporter comes last, because its scrape keeps the machine busy
 * for seconds.
 */
const apartMs = 1_000
const seconds = 60
const maxRatio = 2

/**
 * Resolves with whether the first exporter's slowest scrape after the kill took at most `maxRatio` times its calm
 * median.
 */
export async function compareScrapeTimes(cluster: Cluster, exporters: readonly Exporter[]): Promise<boolean> {
  const calm = await measure('calm', exporters)
  await Promise.all(killed.map((id) => cluster.act('kill', `kafka${id}`)))
  const outage = await measure('the first minute of the outage', exporters)
  await measure('the next minute', exporters)
  return Math.max(...outage) / median(calm) <= maxRatio
}

/** Prints a line for each exporter, and resolves with the first one's scrape times. */
async function measure(title: string, exporters: readonly Exporter[]): Promise<readonly number[]> {
  const results = await Promise.all(
    exporters.map(async (exporter, i) => {
      await sleep(i * apartMs)
      const [from, cpu] = [performance.now(), cpuSeconds(exporter.pid)]
      const times = await timeRequests(exporter, { path: '/metrics', everyMs, seconds, gzip: true })
      const percent = (100_000 * (cpuSeconds(exporter.pid) - cpu)) / (performance.now() - from)
      const peak = usageOf(exporter.pid).peakBytes / mebibyte
      const scrapes = `median ${median(times).toFixed(0)} ms, slowest ${Math.max(...times).toFixed(0)} ms`
      return { times, line: `  ${exporter.name}: ${scrapes}, ${percent.toFixed(1)} % CPU, peak ${peak.toFixed(0)} MiB` }
    }),
  )
  console.log([title, ...results.map(({ line }) => line)].join('\n'))
  return results[0]?.times ?? []
}
