/** `npm run bench -- slow`: how slow a cluster this exporter, other builds and kafka_exporter can still read. */
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { commandOf, mainOf, type Exporter } from '../testbed/exporter/exporter.ts'
import { formatTable, spreadOf } from './figures.ts'
import { launchMeasured } from './launch.ts'
import { positive, readOptions } from './options.ts'
import { levelOf, repeat } from './requests.ts'
import { shape, startSlowCluster, type SlowCluster } from './slow/cluster.ts'
import { trueLag, valuesOf, type Values } from './slow/scrape.ts'

const help = `What the built exporter serves while fake brokers answer every request late, one request at a time on each connection.
The delay begins while the exporters run, with their default settings. Each delay and exporter has its own cluster of
${shape.brokers} brokers, ${shape.partitions} partitions and ${shape.groups} groups, and all run at the same time.
Offsets grow at a fixed rate, so a value shows its own age. Ages are those of the oldest value at the end of a scrape.

  npm run bench -- slow [options]

  --delays LIST  seconds that each request waits, default 0.1,0.5,1,2.5,5,10,20,28
  --warm-up N    seconds without a delay, default 75. The alert pace lasts a minute
  --seconds N    length of the slow phase, default 360
  --beside DIR   another built checkout to compare with; may be repeated
  --peer PATH    a kafka_exporter binary to compare with
  --trace        also prints each scrape`

const options = readOptions(
  help,
  z.object({
    delays: z.array(positive).default([0.1, 0.5, 1, 2.5, 5, 10, 20, 28]),
    'warm-up': positive.default(75),
    seconds: positive.default(360),
    beside: z.array(z.string()).default([]),
    peer: z.string().optional(),
    trace: z.boolean().default(false),
  }),
)

const scrapeEveryMs = 15_000
const scrapeTimeoutMs = 10_000
/** Node's `fetch` waits no longer than this for a response. */
const maxScrapeMs = 300_000
const startsWithinMs = 60_000

interface Subject {
  readonly name: string
  readonly isBuild: boolean
  /** In seconds. */
  readonly delay: number
  readonly cluster: SlowCluster
  readonly exporter: Exporter
}

interface Scrape {
  readonly tookMs: number
  /** Undefined if the scrape failed, or was abandoned after `maxScrapeMs` or at the end of the phase. */
  readonly values: Values | undefined
  readonly level: string | undefined
}

const programs = [
  { name: 'this build', command: commandOf(mainOf('.')), isBuild: true },
  ...options.beside.map((checkout) => ({ name: checkout, command: commandOf(mainOf(checkout)), isBuild: true })),
  ...(options.peer === undefined ? [] : [{ name: 'kafka_exporter', command: [options.peer], isBuild: false }]),
]

const subjects: Subject[] = []
try {
  for (const { name, command, isBuild } of programs) {
    for (const delay of options.delays) {
      const cluster = await startSlowCluster()
      const flags = cluster.servers.map((server) => `--kafka.server=${server}`)
      const exporter = await launchMeasured(flags, { name, command })
      subjects.push({ name, isBuild, delay, cluster, exporter })
      await exporter.waitUntilReady(() => exporter.text('/'), startsWithinMs)
    }
  }
  const rows = await Promise.all(subjects.map(async (subject, i) => rowOf(subject, await play(subject, i))))
  const titles = ['exporter', 'delay, s', 'complete within 10 s', 'complete at all', 'slowest scrape, s']
  const ages = ['age of offsets, s: median / worst', 'age of commits', `lag, truly ${trueLag}`]
  console.log(formatTable([[...titles, ...ages, 'fewest brokers up', 'levels'], ...rows]).join('\n'))
} finally {
  await Promise.all(subjects.map(({ exporter }) => exporter.stop()))
}
process.exit()

/** Returns the scrapes of the slow phase. */
async function play(subject: Subject, index: number): Promise<readonly Scrape[]> {
  // Each exporter has its own part of the interval, so that the scrapes do not compete for the cores.
  await sleep((index * scrapeEveryMs) / subjects.length)
  const warmUp = await scrapeFor(subject, options['warm-up'])
  if (warmUp.at(-1)?.values?.isComplete !== true) throw new Error(`${subject.name} lacks values without a delay`)
  subject.cluster.delayMs = subject.delay * 1_000
  return scrapeFor(subject, options.seconds)
}

/** Starts a scrape in each interval, as Prometheus does, but lets it run beyond the timeout to learn its duration. */
async function scrapeFor(subject: Subject, seconds: number): Promise<readonly Scrape[]> {
  const endAt = performance.now() + seconds * 1_000
  const scrapes: Promise<Scrape>[] = []
  await repeat(scrapeEveryMs, endAt - 1, () => void scrapes.push(scrape(subject, endAt)))
  return Promise.all(scrapes)
}

async function scrape({ name, isBuild, delay, cluster, exporter }: Subject, endAt: number): Promise<Scrape> {
  const startedAt = performance.now()
  const deadlineMs = Math.ceil(Math.max(Math.min(endAt - startedAt, maxScrapeMs), scrapeTimeoutMs))
  const text = await exporter.text('/metrics', deadlineMs).catch(() => undefined)
  const endedAt = performance.now()
  const values = text === undefined ? undefined : valuesOf(text, cluster, endedAt)
  const level = isBuild ? await levelOf(exporter).catch(() => 'no response') : undefined
  const tookMs = endedAt - startedAt
  if (options.trace) {
    const second = Math.round((startedAt - cluster.startedAt) / 1_000)
    const delayed = cluster.delayMs > 0
    console.log(
      JSON.stringify({ name, delay, second, delayed, tookMs, level, ...values, lags: spreadOf(values?.lags ?? []) }),
    )
  }
  return { tookMs, values, level }
}

function rowOf({ name, delay }: Subject, scrapes: readonly Scrape[]): readonly string[] {
  const all = (key: Exclude<keyof Values, 'isComplete'>): ReturnType<typeof spreadOf> =>
    spreadOf(scrapes.flatMap(({ values }) => values?.[key] ?? []))
  const seconds = (ms: number): string => (ms / 1_000).toFixed(ms < 1_000 ? 2 : 1)
  const ages = [all('offsetsAgeMs'), all('commitsAgeMs')]
  const lags = all('lags')
  const complete = scrapes.filter(({ values }) => values?.isComplete === true)
  const slowest = scrapes.reduce((a, b) => (b.tookMs > a.tookMs ? b : a))
  const levels = scrapes.flatMap(({ level }) => level ?? [])
  return [
    name,
    String(delay),
    `${complete.filter(({ tookMs }) => tookMs < scrapeTimeoutMs).length} of ${scrapes.length}`,
    String(complete.length),
    `${slowest.values === undefined ? 'over ' : ''}${seconds(slowest.tookMs)}`,
    ...ages.map((age) => (age === undefined ? '-' : `${seconds(age.median)} / ${seconds(age.max)}`)),
    lags === undefined ? '-' : `${lags.min} to ${lags.max}`,
    String(all('brokersUp')?.min ?? '-'),
    Array.from(new Set(levels), (level) => `${level} ${levels.filter((other) => other === level).length}`).join(', '),
  ]
}
