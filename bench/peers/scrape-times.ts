/** `--scrapes`: each exporter's scrapes, CPU and memory, in calm and in an outage, beside a bare server. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Exporter } from '../../testbed/exporter/exporter.ts'
import type { Cluster } from '../../testbed/types.ts'
import { setBody, startBareServer } from '../bare-server.ts'
import { formatTable, median } from '../figures.ts'
import { timeRequests } from '../requests.ts'
import { cpuSeconds, mebibyte, usageOf } from '../usage.ts'
import type { Options } from './options.ts'
import { killed } from './outage.ts'

const everyMs = 10_000
/**
 * The time between the scrapes of two exporters. kafka_exporter comes last, because its scrape keeps the machine busy
 * for seconds.
 */
const apartMs = 1_000
const seconds = 60
const maxRatio = 2

interface Servers {
  /** This build comes first. */
  readonly builds: readonly Exporter[]
  readonly bare: Exporter
  readonly peer: Exporter
}

/** Resolves with whether this build's slowest scrape after the kill took at most `maxRatio` times its calm median. */
export async function compareScrapeTimes(
  cluster: Cluster,
  exporters: Omit<Servers, 'bare'>,
  { node, plain }: Options,
): Promise<boolean> {
  const servers = { ...exporters, bare: await startBareServer(node) }
  try {
    const calm = await measure('calm', servers, !plain)
    await Promise.all(killed.map((id) => cluster.act('kill', `kafka${id}`)))
    const outage = await measure('the first minute of the outage', servers, !plain)
    await measure('the next minute', servers, !plain)
    return Math.max(...outage) / median(calm) <= maxRatio
  } finally {
    await servers.bare.stop()
  }
}

/** Prints a row for each server, and resolves with this build's scrape times. */
async function measure(title: string, { builds, bare, peer }: Servers, gzip: boolean): Promise<readonly number[]> {
  // The bare server sends this build's first response of the phase.
  let bodyIsSet: Promise<void> | undefined
  const onOurBody = (body: Buffer): void => void (bodyIsSet ??= setBody(bare, body))
  const results = await Promise.all(
    [...builds, bare, peer].map(async (server, i) => {
      await sleep(i * apartMs)
      if (server === bare) await bodyIsSet
      const [from, cpu] = [performance.now(), cpuSeconds(server.pid)]
      const requests = { path: '/metrics', everyMs, seconds, gzip, ...(i === 0 && { onBody: onOurBody }) }
      const times = await timeRequests(server, requests)
      const percent = (100_000 * (cpuSeconds(server.pid) - cpu)) / (performance.now() - from)
      return { name: server.name, times, percent, peakBytes: usageOf(server.pid).peakBytes }
    }),
  )
  const ours = results[0]?.times ?? []
  const rows = results.map(({ name, times, percent, peakBytes }) => [
    name,
    median(times).toFixed(1),
    (median(times) / median(ours)).toFixed(2),
    Math.max(...times).toFixed(0),
    percent.toFixed(1),
    (peakBytes / mebibyte).toFixed(0),
  ])
  const head = [title, 'median, ms', 'times ours', 'slowest, ms', 'CPU, %', 'peak, MiB']
  console.log(['', ...formatTable([head, ...rows])].join('\n'))
  return ours
}
