/** `npm run bench -- calm`: the requests and the CPU time that the exporter needs while nothing fails, by number of partitions. */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { commandOf, mainOf, type Exporter } from '../testbed/exporter.ts'
import { startFakeCluster, type RunningFake } from '../testbed/fake-kafka/cluster/start.ts'
import { fetchText } from '../testbed/fetch-text.ts'
import { cpuSeconds } from './cpu-time.ts'
import { launchMeasured } from './launch.ts'

const help = `Requests and CPU time of the built exporter at calm pace, on a healthy fake cluster with three replicas. Scraped every
15 s. Each build has its own cluster, and all builds run at the same time.

  npm run bench -- calm [--partitions N[,N...]] [--traffic idle,busy] [--brokers N] [--seconds N] [--beside DIR]...

  --partitions LIST  default 100,100000
  --traffic LIST     idle: no offset moves. busy: every partition is written to, and its log end is always ahead of its
                     high watermark, which is the most expensive healthy state. Default: both
  --brokers N        default 3
  --seconds N        length of each measurement, default 120
  --beside DIR       another built checkout to compare with`

/** The exporter stays at alert pace for a minute after its first metadata. */
const calmAfterMs = 75_000
const scrapeEveryMs = 15_000
const requestDeadlineMs = 30_000
const writeEveryMs = 500
const ownColumns = ['ListOffsets', 'Metadata']

const options = z.object({
  partitions: z.array(z.coerce.number().int().positive()),
  traffic: z.array(z.enum(['idle', 'busy'])),
  brokers: z.coerce.number().int().positive(),
  seconds: z.coerce.number().positive(),
  beside: z.array(z.string()),
})
type Options = z.infer<typeof options>

interface Subject {
  readonly cluster: RunningFake
  readonly exporter: Exporter
}

interface Usage {
  readonly cpuShare: number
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
  console.log('Requests are per minute, to all brokers. CPU is the share of one core.')
  printRow(['partitions', 'traffic', 'requests', ...ownColumns, 'CPU', 'status', 'build'])
  for (const partitions of parsed.data.partitions) await bench(partitions, parsed.data)
}
process.exit()

async function bench(partitions: number, { traffic, brokers, seconds, beside }: Options): Promise<void> {
  const subjects: Subject[] = []
  try {
    for (const build of ['.', ...beside]) subjects.push(await start(build, brokers, partitions))
    await sleep(calmAfterMs)
    for (const kind of traffic) {
      const runs = subjects.map(async (subject) => ({ subject, usage: await measure(subject, kind, seconds) }))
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

async function start(build: string, brokers: number, partitions: number): Promise<Subject> {
  const cluster = await startFakeCluster({ brokers, partitions })
  const servers = cluster.ports.map((broker) => `--kafka.server=127.0.0.1:${broker}`)
  return { cluster, exporter: await launchMeasured(servers, { name: build, command: commandOf(mainOf(build)) }) }
}

async function measure(subject: Subject, traffic: 'idle' | 'busy', seconds: number): Promise<Usage> {
  const { cluster, exporter } = subject
  const levels = new Set<string>()
  await cluster.send({ do: 'counts' })
  const [startedAt, cpuBefore] = [performance.now(), cpuSeconds(exporter.pid)]
  const endAt = startedAt + seconds * 1_000
  const recordLevel = async (): Promise<unknown> => levels.add(await scrape(exporter).catch(() => 'no response'))
  const loops = [repeat(scrapeEveryMs, endAt, recordLevel)]
  if (traffic === 'busy')
    loops.push(repeat(writeEveryMs, endAt, () => cluster.send({ do: 'advance', by: 100, uncommitted: 5 })))
  await Promise.all(loops)
  const tookSeconds = (performance.now() - startedAt) / 1_000
  const cpuShare = (cpuSeconds(exporter.pid) - cpuBefore) / tookSeconds
  const counts = z.record(z.string(), z.number()).parse((await cluster.send({ do: 'counts' }))['counts'])
  // Commit the last records, or the next measurement would begin with a stall.
  if (traffic === 'busy') await cluster.send({ do: 'advance', by: 5 })
  const perMinute = Object.entries(counts).map(([api, count]) => [api, (count * 60) / tookSeconds] as const)
  return { cpuShare, requestsPerMinute: Object.fromEntries(perMinute), levels }
}

async function repeat(everyMs: number, endAt: number, work: () => Promise<unknown>): Promise<void> {
  for (let due = performance.now(); due < endAt && performance.now() < endAt; due += everyMs) {
    await work()
    await sleep(Math.max(0, Math.min(due + everyMs, endAt) - performance.now()))
  }
}

/** Fetches /metrics as Prometheus does, and returns the level of the status. */
async function scrape({ url }: Exporter): Promise<string> {
  await fetchText(url, false, AbortSignal.timeout(requestDeadlineMs))
  const status = await fetchText(new URL('/api/v1/status', url).href, false, AbortSignal.timeout(requestDeadlineMs))
  return z.object({ level: z.string() }).parse(JSON.parse(status)).level
}

function cellsOf({ requestsPerMinute, cpuShare, levels }: Usage): string[] {
  const total = Object.values(requestsPerMinute).reduce((sum, count) => sum + count, 0)
  const requests = [total, ...ownColumns.map((api) => requestsPerMinute[api] ?? 0)]
  return [...requests.map((count) => count.toFixed(0)), `${(cpuShare * 100).toFixed(2)} %`, [...levels].join('+')]
}

function printRow(cells: readonly string[]): void {
  console.log(cells.map((cell) => cell.padStart(11)).join('  '))
}
