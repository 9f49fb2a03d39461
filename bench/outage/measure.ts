/** Measures one exporter for one phase. */
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import type { Exporter } from '../../testbed/exporter/exporter.ts'
import { setBody, startBareServer } from '../bare-server.ts'
import { median, sum } from '../figures.ts'
import { probe } from '../probe.ts'
import { levelOf, repeat, timeRequests } from '../requests.ts'
import { cpuSeconds, mebibyte, usageOf } from '../usage.ts'
import { agesOf, isGzip, textOf, type Scrape } from './ages.ts'
import { options } from './options.ts'
import { loggedAt, type Subject } from './subject.ts'

const sampleEveryMs = 1_000
/** Only a phase's last scrapes are kept for their ages, because each may have 100 MB. */
const keptScrapes = 4

const countsSchema = z.object({
  counts: z.record(z.string(), z.number()),
  connections: z.array(z.object({ open: z.number(), opened: z.number() })),
})

/** The measured figures, by the title of their row. */
export type Figures = Record<string, number | string>

export interface Measured {
  readonly name: string
  readonly scrapesMs: readonly number[]
  /** The last scrape's body as it was sent. Empty if every scrape failed. */
  readonly lastBody: Buffer
  readonly figures: Figures
  /** Computes the ages of the scraped offsets. This blocks for a long time, so call it after all measurements. */
  readonly ages?: () => Figures
}

export async function measure(subject: Subject, seconds: number): Promise<Measured> {
  const { cluster, exporter, isBuild } = subject
  const startedAt = performance.now()
  const before = countsSchema.parse(await cluster.send({ do: 'counts' }))
  const healthSeconds = isBuild && !options['no-health'] ? seconds : 0
  const [{ scrapes, ...scraped }, healthMs] = await Promise.all([
    measureScrapes(exporter, seconds),
    timeRequests(exporter, { path: '/-/healthy', everyMs: sampleEveryMs, seconds: healthSeconds, gzip: true }),
  ])
  const measured = { ...scraped, ages: () => agesOf(scrapes, subject.outdatedAt) }
  const { figures } = measured
  const { counts, connections } = countsSchema.parse(await cluster.send({ do: 'counts' }))
  const minutes = (performance.now() - startedAt) / 60_000
  const opened = (all: typeof connections): number => sum(all.map((broker) => broker.opened))
  figures['connections open at the end'] = sum(connections.map(({ open }) => open))
  figures['connections opened a minute'] = (opened(connections) - opened(before.connections)) / minutes
  figures['requests a minute'] = sum(Object.values(counts)) / minutes
  for (const [api, count] of Object.entries(counts)) if (count > 0) figures[`${api} a minute`] = count / minutes
  if (!isBuild) return measured

  if (healthMs.length > 0) figures['slowest /-/healthy, ms'] = Math.max(...healthMs)
  figures['failing sources'] = loggedAt(subject, /source_fails/, startedAt).length
  // A warning, or any status but `ok`, means that the phase was not calm.
  figures['warnings and errors logged'] = loggedAt(subject, /level=(warn|error)/i, startedAt).length
  figures['final status'] = await levelOf(exporter).catch(() => 'no response')
  if (options.heap) {
    const { heapBytes, externalBytes } = await probe(exporter)
    figures['heap and buffers after GC, MiB'] = (heapBytes + externalBytes) / mebibyte
  }
  return measured
}

/** Measures the floor: the least that a Node process needs to serve this body. */
export async function measureFloor(body: Buffer): Promise<Measured> {
  const floor = await startBareServer()
  try {
    await setBody(floor, body)
    return await measureScrapes(floor, options.seconds)
  } finally {
    await floor.stop()
  }
}

async function measureScrapes(exporter: Exporter, seconds: number): Promise<Measured & { scrapes: Scrape[] }> {
  const { name, pid } = exporter
  const { every, plain, scrapers, delay } = options
  // Resets the peak of the resident memory, so that each phase has its own.
  writeFileSync(`/proc/${pid}/clear_refs`, '5')
  const [startedAt, cpuBefore] = [performance.now(), cpuSeconds(pid)]
  const sizes: number[] = []
  let scrapes: Scrape[] = []
  const onBody = (body: Buffer, tookMs: number): void => {
    scrapes = [...scrapes, { requestedAt: Date.now() - tookMs, body }].slice(-keptScrapes)
    // gzip's trailer has the uncompressed length.
    sizes.push(isGzip(body) ? body.readUInt32LE(body.length - 4) : body.length)
  }
  const scrape = async (): Promise<readonly number[]> => {
    await sleep(delay * 1_000)
    return timeRequests(exporter, {
      path: '/metrics',
      everyMs: every * 1_000,
      seconds: seconds - delay,
      gzip: !plain,
      onBody,
    })
  }
  const resident: number[] = []
  const [times] = await Promise.all([
    Promise.all(Array.from({ length: scrapers }, scrape)),
    repeat(sampleEveryMs, startedAt + seconds * 1_000, () => resident.push(usageOf(pid).rssBytes)),
  ])
  const scrapesMs = times.flat()
  const tookSeconds = (performance.now() - startedAt) / 1_000
  const figures = {
    'CPU, % of a core': (100 * (cpuSeconds(pid) - cpuBefore)) / tookSeconds,
    'mean RSS, MiB': sum(resident) / resident.length / mebibyte,
    'peak RSS, MiB': usageOf(pid).peakBytes / mebibyte,
    'median scrape, ms': median(scrapesMs),
    'slowest scrape, ms': Math.max(...scrapesMs),
    // A scrape that has lost stale series would otherwise just look fast.
    'smallest scrape, MB': Math.min(...sizes) / 1e6,
    'largest scrape, MB': Math.max(...sizes) / 1e6,
  }
  return { name, scrapesMs, scrapes, lastBody: scrapes.at(-1)?.body ?? Buffer.alloc(0), figures }
}

/** Shows whether an exporter is cheaper because it exports less. Blocks for long, so call it after all measurements. */
export function countSeries(body: Buffer): Figures {
  const lines = textOf(body).split('\n')
  const count = (pattern: RegExp): number => lines.filter((line) => pattern.test(line)).length
  return {
    series: count(/^\w/),
    'series with a partition label': count(/[{,]partition="/),
    'commits with a lag series': count(/^kafka_consumergroup_lag\{/),
  }
}
