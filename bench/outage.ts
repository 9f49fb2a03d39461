/** `npm run bench -- outage`: whether an outage of a large cluster with its groups costs a scrape. */
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { commandOf, mainOf, type Exporter } from '../testbed/exporter/exporter.ts'
import { startFakeCluster, type RunningFake } from '../testbed/fake-kafka/cluster/start.ts'
import { limitCpu } from './cpu-limit.ts'
import { cpuSeconds } from './cpu-time.ts'
import { launchMeasured } from './launch.ts'
import { usageOf } from './peers/measure.ts'
import { median, timeRequest, timeRequests } from './requests.ts'

const help = `Scrapes, CPU time and peak memory of the built exporter on 12 fake brokers with steady traffic: first in calm, and then
after brokers 4, 5 and 6 are killed and leaders elected. Scraped with gzip every 15 s. Each build
has its own cluster. The builds share the calm phase, and have their outages one after the other. Exits with 1 if a scrape
of this build took longer than Prometheus' default timeout, or it never showed the outage.

  npm run bench -- outage [--partitions N] [--groups N] [--cpu CORES] [--scrapers N] [--delay N] [--seconds N] [--beside DIR]...

  --partitions N  default 50000, in topics of 25
  --groups N      default 5000, each with 25 committed offsets
  --cpu CORES     holds each exporter to this much CPU, such as 0.5; needs root
  --scrapers N    how many scrapes run at the same time, default 1
  --delay N       seconds from the kill to the first scrape, default 0
  --seconds N     length of each phase, default 60, which is how long the alert pace lasts
  --beside DIR    another built checkout to compare with`

/** The exporter stays at alert pace for a minute after its first metadata. */
const calmAfterMs = 70_000
const scrapeEveryMs = 15_000
const scrapeTimeoutMs = 10_000
const writeEveryMs = 500
const probeEveryMs = 1_000
const killed = [4, 5, 6]

/** The exporter's log shows when it knew, without a request that would add to its work. */
const messages = {
  down: 'broker does not answer',
  offline: 'leaderless partitions wait',
  missed: 'source brings nothing',
}

const options = z.object({
  partitions: z.coerce.number().int().positive(),
  groups: z.coerce.number().int().nonnegative(),
  cpu: z.coerce.number().positive().optional(),
  scrapers: z.coerce.number().int().positive(),
  delay: z.coerce.number().nonnegative(),
  seconds: z.coerce.number().positive(),
  beside: z.array(z.string()),
})
type Options = z.infer<typeof options>

interface Subject {
  readonly cluster: RunningFake
  readonly exporter: Exporter
  readonly log: readonly { readonly at: number; readonly line: string }[]
  readonly stop: () => Promise<void>
}

interface Usage {
  readonly cpuShare: number
  readonly peakBytes: number
  readonly scrapesMs: readonly number[]
  /** Uncompressed bytes. A scrape that has lost stale series would otherwise just look fast. */
  readonly sizes: readonly number[]
  readonly slowestProbeMs: number
  readonly missedPolls: number
}

const { values } = parseArgs({
  options: {
    partitions: { type: 'string', default: '50000' },
    groups: { type: 'string', default: '5000' },
    cpu: { type: 'string' },
    scrapers: { type: 'string', default: '1' },
    delay: { type: 'string', default: '0' },
    seconds: { type: 'string', default: '60' },
    beside: { type: 'string', multiple: true, default: [] },
    help: { type: 'boolean' },
  },
})
const parsed = options.safeParse(values)
if (values.help === true) console.log(help)
else if (parsed.success) process.exitCode = (await bench(parsed.data)) ? 0 : 1
else {
  console.error(z.prettifyError(parsed.error))
  process.exitCode = 2
}
process.exit()

async function bench(settings: Options): Promise<boolean> {
  const subjects: Subject[] = []
  try {
    for (const build of ['.', ...settings.beside]) subjects.push(await start(build, settings))
    await sleep(calmAfterMs - scrapeEveryMs)
    // The first scrape compiles the renderer.
    for (const { exporter } of subjects) await timeRequest(exporter, '/metrics', true).catch(() => undefined)
    await sleep(scrapeEveryMs)
    // The builds take turns, so that their scrapes do not compete for the cores.
    const calm = await Promise.all(
      subjects.map(async (subject, i) => {
        await sleep((i * scrapeEveryMs) / subjects.length)
        return [subject, await measure(subject, settings)] as const
      }),
    )
    const passed: boolean[] = []
    for (const [subject, usage] of calm) passed.push(await playOutage(subject, usage, settings))
    return passed[0] === true
  } finally {
    for (const subject of subjects) await subject.stop()
  }
}

async function start(build: string, { partitions, groups, cpu }: Options): Promise<Subject> {
  const cluster = await startFakeCluster({
    brokers: 12,
    partitions,
    'topic-partitions': 25,
    groups,
    'group-commits': 25,
  })
  const writer = setInterval(() => void cluster.send({ do: 'advance', by: 100 }).catch(() => undefined), writeEveryMs)
  const log: Subject['log'][number][] = []
  const exporter = await launchMeasured(
    cluster.ports.map((port) => `--kafka.server=127.0.0.1:${port}`),
    { name: build, command: commandOf(mainOf(build)), output: (line) => log.push({ at: performance.now(), line }) },
  )
  const removeLimit = cpu === undefined ? undefined : limitCpu(exporter.pid, cpu)
  let stopped: Promise<void> | undefined
  const stop = async (): Promise<void> => {
    clearInterval(writer)
    await exporter.stop()
    await cluster.stop()
    removeLimit?.()
  }
  return { cluster, exporter, log, stop: () => (stopped ??= stop()) }
}

/** Prints the build's figures, and resolves with whether it passes. */
async function playOutage(subject: Subject, calm: Usage, settings: Options): Promise<boolean> {
  const killedAt = performance.now()
  for (const broker of killed) await subject.cluster.send({ do: 'kill', broker, elect: true })
  const outage = await measure(subject, settings)
  await subject.stop()
  const shownMs = (message: string): number => (loggedAt(subject, message, killedAt)[0] ?? Infinity) - killedAt
  const slowestMs = Math.max(...outage.scrapesMs)
  console.log(`${subject.exporter.name}
  calm:   ${textOf(calm)}
  outage: ${textOf(outage)}
  the slowest scrape of the outage took ${(slowestMs / median(calm.scrapesMs)).toFixed(2)} times the median in calm
  the kill was shown after ${inSeconds(shownMs(messages.down))}, offline partitions after ${inSeconds(shownMs(messages.offline))}`)
  return slowestMs < scrapeTimeoutMs && shownMs(messages.offline) < Infinity
}

async function measure(subject: Subject, { seconds, scrapers, delay }: Options): Promise<Usage> {
  const { exporter } = subject
  // Resets the peak of the resident memory, so that each phase has its own.
  writeFileSync(`/proc/${exporter.pid}/clear_refs`, '5')
  const [startedAt, cpuBefore] = [performance.now(), cpuSeconds(exporter.pid)]
  const sizes: number[] = []
  const scrape = async (): Promise<readonly number[]> => {
    await sleep(delay * 1_000)
    return timeRequests(exporter, '/metrics', scrapeEveryMs, seconds - delay, sizes)
  }
  const [scrapesMs, probesMs] = await Promise.all([
    Promise.all(Array.from({ length: scrapers }, scrape)),
    timeRequests(exporter, '/-/healthy', probeEveryMs, seconds),
  ])
  return {
    cpuShare: ((cpuSeconds(exporter.pid) - cpuBefore) * 1_000) / (performance.now() - startedAt),
    peakBytes: usageOf(exporter.pid).peakBytes,
    scrapesMs: scrapesMs.flat(),
    sizes,
    slowestProbeMs: Math.max(...probesMs),
    missedPolls: loggedAt(subject, messages.missed, startedAt).length,
  }
}

function loggedAt({ log }: Subject, message: string, since: number): readonly number[] {
  return log.flatMap(({ at, line }) => (at >= since && line.includes(message) ? [at] : []))
}

function textOf({ cpuShare, peakBytes, scrapesMs, sizes, slowestProbeMs, missedPolls }: Usage): string {
  return [
    `CPU ${(cpuShare * 100).toFixed(1)} %`,
    `peak ${(peakBytes / 2 ** 20).toFixed(0)} MiB`,
    `median scrape ${inSeconds(median(scrapesMs))}`,
    `slowest ${inSeconds(Math.max(...scrapesMs))}`,
    `sizes ${sizes.map((bytes) => (bytes / 1e6).toFixed(0)).join('/')} MB`,
    `slowest /-/healthy ${inSeconds(slowestProbeMs)}`,
    `failing sources ${missedPolls}`,
  ].join(', ')
}

function inSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(2)} s`
}
