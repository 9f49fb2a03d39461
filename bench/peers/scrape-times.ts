/** `--scrapes`: how much slower each exporter's scrapes become in the first minute of an outage. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Exporter } from '../../testbed/exporter/exporter.ts'
import type { Cluster } from '../../testbed/types.ts'
import { timeRequests } from '../requests.ts'
import { killed } from './outage.ts'
import { median } from '../figures.ts'

const scrapeEveryMs = 5_000
const calmSeconds = 30
const outageSeconds = 60
const maxRatio = 2

/** Prints a line for each exporter, and resolves with whether the first one kept the ratio. */
export async function compareScrapeTimes(cluster: Cluster, exporters: readonly Exporter[]): Promise<boolean> {
  const scrapeAll = (seconds: number) =>
    Promise.all(
      exporters.map(async (exporter, i) => {
        await sleep((i * scrapeEveryMs) / exporters.length)
        return timeRequests(exporter, { path: '/metrics', everyMs: scrapeEveryMs, seconds, gzip: true })
      }),
    )
  const calm = await scrapeAll(calmSeconds)
  await Promise.all(killed.map((id) => cluster.act('kill', `kafka${id}`)))
  const outage = await scrapeAll(outageSeconds)
  const [ours = Infinity] = exporters.map(({ name }, i) => {
    const [usualMs, times = []] = [median(calm[i] ?? []), outage[i]]
    const slowestMs = Math.max(...times)
    console.log(
      `${name}: calm median ${usualMs.toFixed(0)} ms; outage median ${median(times).toFixed(0)} ms, ` +
        `slowest ${slowestMs.toFixed(0)} ms, which is ${(slowestMs / usualMs).toFixed(1)} times the median in calm`,
    )
    return slowestMs / usualMs
  })
  return ours <= maxRatio
}
