/** `npm run bench -- calm`: the requests, CPU time and memory that the exporter needs while nothing fails. */
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { commandOf, mainOf, type Exporter } from '../testbed/exporter/exporter.ts'
import { startFakeCluster, type RunningFake } from '../testbed/fake-kafka/cluster/start.ts'
import { cpuSeconds } from './cpu-time.ts'
import { launchMeasured } from './launch.ts'
import { usageOf } from './peers/measure.ts'
import { levelOf, repeat, timeRequest } from './requests.ts'

const help = `Requests, CPU time and peak memory of the built exporter at calm pace, on a healthy fake cluster with three replicas. Scraped every
15 s. Each build has its own cluster, and all builds run at the same time.

  npm run bench -- calm [--partitions N[,N...]] [--traffic idle,busy] [--brokers N] [--seconds N] [--beside DIR]...
      [--topic-partitions N] [--groups N] [--group-commits N] [--gzip]

  --partitions LIST  default 100,100000
  --traffic LIST     idle: no offset moves. busy: every partition is written to, and its log end is always ahead of its
                     high watermark, which is the most expensive healthy state. steady: as busy, but every record is
                     replicated at once. Default: idle,busy
  --brokers N        default 3
  --seconds N        length of each measurement, default 120
  --topic-partitions N  default 50
  --groups N         consumer groups, default 0
  --group-commits N  committed offsets of each group, default 25
  --gzip             scrapes with compression
  --beside DIR       another built checkout to compare with`

/** The exporter stays at alert pace for a minute after its first metadata. */
const calmAfterMs = 75_000
const scrapeEveryMs = 15_000
const writeEveryMs = 500
const ownColumns = ['ListOffsets', 'Metadata']

const options = z.object({
  partitions: z.array(z.coerce.number().int().positive()),
  traffic: z.array(z.enum(['idle', 'busy', 'steady'])),
  'topic-partitions': z.coerce.number().int().positive(),
  groups: z.coerce.number().int().nonnegative(),
  'group-commits': z.coerce.number().int().positive(),
  gzip: z.boolean(),
  brokers: z.coerce.number().int().positive(),
  seconds: z.coerce.number().positive(),
  beside: z.array(z.string()),
})
type Options = z.infer<typeof options>
type Phase = Options['traffic'][number]

interface Subject {
  readonly cluster: RunningFake
  readonly exporter: Exporter
}

interface Usage {
  readonly cpuShare: number
  readonly peakBytes: number
  /** Of the scrapes that succeeded. */
  readonly scrapesMs: readonly number[]
  /** By API name. */
  readonly requestsPerMinute: Readonly<Record<string, number>>
  /** The levels of the status at the scrapes. Anything but `ok` means that the run was not calm. */
  readonly levels: ReadonlySet<string>
}

const { values } = parseArgs({
  options: {
    partitions: { type: 'string', default: '100,100000' },
    traffic: { type: 'string', default: 'idle,busy' },
    brokers: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '120' },
    beside: { type: 'string', multiple: true, default: [] },
    'topic-partitions': { type: 'string', default: '50' },
    groups: { type: 'string', default: '0' },
    'group-commits': { type: 'string', default: '25' },
    gzip: { type: 'boolean', default: false },
    help: { type: 'boolean' },
  },
})
if (values.help === true) console.log(help)
else {
  const parsed = options.safeParse({
    ...values,
    partitions: values.partitions.split(','),
    traffic: values.traffic.split(','),
  })
  if (!parsed.success) {
    console.error(z.prettifyError(parsed.error))
    process.exit(2)
  }
  console.log('Requests are per minute, to all brokers. CPU is the share of one core. The times are those of scrapes.')
  printRow([
    'partitions',
    'traffic',
    'requests',
    ...ownColumns,
    'CPU',
    'peak MiB',
    'median ms',
    'slowest ms',
    'status',
    'build',
  ])
  for (const partitions of parsed.data.partitions) await bench(partitions, parsed.data)
}
process.exit()

async function bench(partitions: number, settings: Options): Promise<void> {
  const { traffic, beside } = settings
  const subjects: Subject[] = []
  try {
    for (const build of ['.', ...beside]) subjects.push(await start(build, partitions, settings))
    const calmAt = performance.now() + calmAfterMs
    // Groups that do not commit meanwhile would begin the measurement as stuck.
    const advance = () => Promise.all(subjects.map(({ cluster }) => cluster.send({ do: 'advance', by: 100 })))
    // The builds take turns, so that their scrapes do not compete for the cores.
    const scrapeDelayMs = (i: number): number => (i * scrapeEveryMs) / subjects.length
    // An exporter times its polls for a regular scraper, and should be in step before the measurement.
    const scrapes = subjects.map(({ exporter }, i) =>
      repeat(scrapeEveryMs, calmAt, async () => {
        await sleep(scrapeDelayMs(i))
        await timeRequest(exporter, '/metrics', settings.gzip).catch(() => undefined)
      }),
    )
    await Promise.all([...scrapes, traffic[0] === 'idle' ? undefined : repeat(writeEveryMs, calmAt, advance)])
    for (const kind of traffic) {
      const runs = subjects.map(async (subject, i) => {
        return { subject, usage: await measure(subject, kind, scrapeDelayMs(i), settings) }
      })
      for (const { subject, usage } of await Promise.all(runs))
        printRow([`${partitions}`, kind, ...cellsOf(usage), subject.exporter.name])
    }
  } finally {
    for (const { cluster, exporter } of subjects) {
      await exporter.stop()
      await cluster.stop()
    }
  }
}

async function start(build: string, partitions: number, settings: Options): Promise<Subject> {
  const shape = (['brokers', 'topic-partitions', 'groups', 'group-commits'] as const).map(
    (flag) => [flag, settings[flag]] as const,
  )
  const cluster = await startFakeCluster({ partitions, ...Object.fromEntries(shape) })
  const servers = cluster.ports.map((broker) => `--kafka.server=127.0.0.1:${broker}`)
  return { cluster, exporter: await launchMeasured(servers, { name: build, command: commandOf(mainOf(build)) }) }
}

async function measure(
  subject: Subject,
  traffic: Phase,
  scrapeDelayMs: number,
  { seconds, gzip }: Options,
): Promise<Usage> {
  const { cluster, exporter } = subject
  const levels = new Set<string>()
  const scrapesMs: number[] = []
  // Resets the peak of the resident memory, so that each measurement has its own.
  writeFileSync(`/proc/${exporter.pid}/clear_refs`, '5')
  await cluster.send({ do: 'counts' })
  const [startedAt, cpuBefore] = [performance.now(), cpuSeconds(exporter.pid)]
  const endAt = startedAt + seconds * 1_000
  const record = async (): Promise<void> => {
    await sleep(scrapeDelayMs)
    scrapesMs.push(await timeRequest(exporter, '/metrics', gzip))
    levels.add(await levelOf(exporter))
  }
  const loops = [repeat(scrapeEveryMs, endAt, () => record().catch(() => levels.add('no response')))]
  const uncommitted = traffic === 'busy' ? 5 : 0
  if (traffic !== 'idle')
    loops.push(repeat(writeEveryMs, endAt, () => cluster.send({ do: 'advance', by: 100, uncommitted })))
  await Promise.all(loops)
  const tookSeconds = (performance.now() - startedAt) / 1_000
  const cpuShare = (cpuSeconds(exporter.pid) - cpuBefore) / tookSeconds
  const counts = z.record(z.string(), z.number()).parse((await cluster.send({ do: 'counts' }))['counts'])
  // Commit the last records, or the next measurement would begin with a stall.
  if (traffic === 'busy') await cluster.send({ do: 'advance', by: 5 })
  const perMinute = Object.entries(counts).map(([api, count]) => [api, (count * 60) / tookSeconds] as const)
  return {
    cpuShare,
    peakBytes: usageOf(exporter.pid).peakBytes,
    scrapesMs,
    requestsPerMinute: Object.fromEntries(perMinute),
    levels,
  }
}

function cellsOf({ requestsPerMinute, cpuShare, peakBytes, scrapesMs, levels }: Usage): string[] {
  const sorted = scrapesMs.toSorted((a, b) => a - b)
  const figures = [peakBytes / 2 ** 20, sorted[Math.floor(sorted.length / 2)], sorted.at(-1)]
  const total = Object.values(requestsPerMinute).reduce((sum, count) => sum + count, 0)
  const requests = [total, ...ownColumns.map((api) => requestsPerMinute[api] ?? 0)]
  return [
    ...requests.map((count) => count.toFixed(0)),
    `${(cpuShare * 100).toFixed(2)} %`,
    ...figures.map((figure) => figure?.toFixed(0) ?? '-'),
    [...levels].join('+'),
  ]
}

function printRow(cells: readonly string[]): void {
  console.log(cells.map((cell) => cell.padStart(11)).join('  '))
}
