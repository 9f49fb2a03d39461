/** Compares the cost of many consumer groups in this build, which has a list of limits, with that in another build. */
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { fetchText } from '../../testbed/exporter/fetch-text.ts'
import { cpuSeconds } from '../cpu-time.ts'
import { startFakeCluster, type RunningFake } from '../../testbed/fake-kafka/cluster/start.ts'
import { FleetExporter, mebibyte, memoryOf, type Settings } from '../fleet/exporter.ts'
import { usageOf } from '../peers/measure.ts'
import { limitEntries } from './entries.ts'

/** The exporter stays at alert pace for a minute after its first metadata. */
const calmAfterMs = 65_000
const tickMs = 1_000
const ticksPerScrape = 15
const scrapeDeadlineMs = 30_000
const topics = 50

interface Load {
  readonly groups: number
  readonly partitions: number
  readonly entries: number
}

interface Subject {
  readonly cluster: RunningFake
  readonly exporter: FleetExporter
}

/** By the title of their row. */
type Figures = Readonly<Record<string, number>>

/** Both builds run at the same time. Each has a cluster of its own, which counts its requests. */
export async function compareBuilds(other: string, load: Load, durationMs: number): Promise<void> {
  const { groups, partitions, entries } = load
  if (!existsSync(join(other, 'dist/main.js'))) throw new Error(`no build in ${other}: run npm run build there`)
  const scratch = await mkdtemp(join(tmpdir(), 'bench-groups-'))
  const limits = entries === 0 ? {} : { group: { limits: limitEntries(entries, groups) } }
  const subjects = await Promise.all([
    start('.', limits, load, join(scratch, 'this')),
    start(other, {}, load, join(scratch, 'other')),
  ])
  try {
    await Promise.all(subjects.map((subject) => drive(subject, calmAfterMs)))
    const costs = await Promise.all(subjects.map((subject) => measure(subject, durationMs)))
    const sizes = await Promise.all(subjects.map(({ exporter }) => sizesOf(exporter, groups * partitions)))
    console.log(`${groups} groups of ${partitions} partitions, ${durationMs / 1_000} s at calm pace`)
    console.log(`this build has ${entries} entries, and the other is ${other}`)
    printRatios({ ...costs[0], ...sizes[0] }, { ...costs[1], ...sizes[1] })
    printRow('status', await Promise.all(subjects.map(async ({ exporter }) => (await exporter.status()).level)))
  } finally {
    for (const { cluster, exporter } of subjects) {
      await exporter.stop()
      await cluster.stop()
    }
  }
  // After a failure, the exporters' logs stay.
  await rm(scratch, { recursive: true })
}

async function start(
  build: string,
  settings: Settings,
  { groups, partitions }: Load,
  directory: string,
): Promise<Subject> {
  const cluster = await startFakeCluster({
    partitions: topics * partitions,
    'topic-partitions': partitions,
    groups,
    'group-commits': partitions,
  })
  const exporter = await FleetExporter.start({
    directory,
    settings: { kafka: { server: cluster.servers[0] }, ...settings },
    command: [process.execPath, join(build, 'dist/main.js')],
    isProbed: true,
  })
  return { cluster, exporter }
}

/** Moves all log ends and commits, and scrapes. Returns the mean resident memory. */
async function drive({ cluster, exporter }: Subject, durationMs: number): Promise<number> {
  const [startedAt, ticks] = [performance.now(), durationMs / tickMs]
  let rssBytes = 0
  for (let tick = 1; tick <= ticks; tick++) {
    await cluster.send({ do: 'advance', by: 100 })
    if (tick % ticksPerScrape === 1) await scrape(exporter)
    rssBytes += memoryOf(exporter.pid).rssBytes
    await sleep(Math.max(0, startedAt + tick * tickMs - performance.now()))
  }
  return rssBytes / ticks
}

async function measure(subject: Subject, durationMs: number): Promise<Figures> {
  const { cluster, exporter } = subject
  await cluster.send({ do: 'counts' })
  const cpuBefore = cpuSeconds(exporter.pid)
  const rssBytes = await drive(subject, durationMs)
  const counts = z.record(z.string(), z.number()).parse((await cluster.send({ do: 'counts' }))['counts'])
  return {
    'CPU at calm pace, ms': (cpuSeconds(exporter.pid) - cpuBefore) * 1_000,
    'CPU before, at alert pace, ms': cpuBefore * 1_000,
    requests: Object.values(counts).reduce((sum, count) => sum + count, 0),
    ...Object.fromEntries(Object.entries(counts).map(([api, count]) => [`  ${api}`, count])),
    'resident memory, mean, MiB': rssBytes / mebibyte,
    'resident memory, peak, MiB': usageOf(exporter.pid).peakBytes / mebibyte,
  }
}

/** Throws if a commit is missing, because a build that does less work would look cheaper. */
async function sizesOf(exporter: FleetExporter, commits: number): Promise<Figures> {
  const { heapBytes, externalBytes } = await exporter.probe()
  const series = (await scrape(exporter)).split('\n').filter((line) => /^\w/.test(line))
  const shown = series.filter((line) => line.startsWith('kafka_consumergroup_lag{')).length
  if (shown !== commits) throw new Error(`a build shows the lag of ${shown} of ${commits} commits`)
  return {
    'heap and buffers after GC, MiB': (heapBytes + externalBytes) / mebibyte,
    series: series.length,
    '  with a partition label': series.filter((line) => /[{,]partition="/.test(line)).length,
  }
}

function scrape({ url }: FleetExporter): Promise<string> {
  return fetchText(`${url}/metrics`, false, AbortSignal.timeout(scrapeDeadlineMs))
}

function printRatios(ours: Figures, theirs: Figures): void {
  printRow('', ['this', 'other', 'ratio'])
  for (const [title, value] of Object.entries(ours)) {
    const base = theirs[title] ?? 0
    if (value > 0 || base > 0) printRow(title, [value.toFixed(0), base.toFixed(0), (value / base).toFixed(2)])
  }
}

function printRow(title: string, cells: readonly string[]): void {
  console.log(title.padEnd(32) + cells.map((cell) => cell.padStart(10)).join(''))
}
