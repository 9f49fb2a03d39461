/** `npm run bench -- rates`: how steady and how old the offsets are that a real Prometheus gets. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { startCluster } from '../testbed/cluster.ts'
import { commandOf, mainOf, type Exporter, type LaunchOptions } from '../testbed/exporter/exporter.ts'
import { fetchText } from '../testbed/exporter/fetch-text.ts'
import { exitWithNpm } from '../testbed/helpers/parent.ts'
import { startMonitoring } from '../testbed/monitoring/monitoring.ts'
import type { Cluster } from '../testbed/types.ts'
import { commit, coordinators } from './groups/commit.ts'
import { launchMeasured } from './launch.ts'
import { createTopics } from './peers/cluster.ts'
import { untilLed } from './peers/outage.ts'
import { startTraffic, steady, type Traffic } from './rates/traffic.ts'
import { formatTable, median } from './figures.ts'
import { count, positive, readOptions } from './options.ts'

const help = `A producer and a consumer move ${steady.perSecond} records a second on a real cluster, and a real Prometheus scrapes. Prints the range of
irate() for the end offset and the committed offset, and how old each was at its scrape. Each interval has its own exporters.

  npm run bench -- rates [--peer PATH] [--beside DIR] [--every N[,N...]] [--pair] [--partitions N] [--groups N] [--seconds N]

  --peer PATH     a kafka_exporter binary
  --beside DIR    another built checkout
  --every LIST    scrape intervals in seconds, default 5,10,15,30
  --pair          two jobs scrape each exporter, as a pair of Prometheus servers does
  --partitions N  further idle partitions, in topics of 20; default 0
  --groups N      further idle groups, each with 50 committed offsets; default 0
  --seconds N     length of the measurement, default 150
  --kafka VERSION default 3.9.1`

const options = z.object({
  peer: z.string().optional(),
  beside: z.string().optional(),
  every: z.array(positive.int()).default([5, 10, 15, 30]),
  pair: z.boolean().default(false),
  partitions: count.default(0),
  groups: count.default(0),
  seconds: positive.int().default(150),
  kafka: z.string().default('3.9.1'),
})
type Options = z.infer<typeof options>

/**
 * How long to wait before measuring. The exporter stays at alert pace for a minute, and needs four scrapes and one more
 * poll to align with a scrape schedule.
 */
const warmUpMs = (everySeconds: number): number => Math.max(75_000, 5_000 * everySeconds + 15_000)
const topicPartitions = 20
const groupCommits = 50
const families = ['kafka_topic_partition_current_offset', 'kafka_consumergroup_current_offset'] as const

interface Job {
  readonly name: string
  readonly everySeconds: number
  readonly exporter: Exporter
}

async function fill(cluster: Cluster, { partitions, groups }: Options): Promise<void> {
  const topics = Math.ceil(partitions / topicPartitions)
  await createTopics(cluster, topics, topicPartitions)
  if (topics > 0) await untilLed(cluster, topics * topicPartitions, 180_000)
  const coordinatorOf = await coordinators(cluster)
  if (groups === 0) return
  const topic = 'bench-groups'
  await cluster.createTopic({ name: topic, partitions: groupCommits, replicationFactor: 1 })
  for (let partition = 0; partition < groupCommits; partition++) await cluster.produce(topic, partition, 10)
  const ids = Array.from({ length: groups }, (_, i) => `group-${i}`)
  await commit(cluster, coordinatorOf, ids, topic, groupCommits, 1)
}

function programsOf({ peer, beside }: Options): readonly LaunchOptions[] {
  return [
    { name: 'this build' },
    ...(beside === undefined ? [] : [{ name: beside, command: commandOf(mainOf(beside)) }]),
    ...(peer === undefined ? [] : [{ name: 'kafka_exporter', command: [peer] }]),
  ]
}

/** Prometheus stores only the steady partition, so that it takes little of the machine. */
function scrapeConfig({ name, everySeconds, exporter }: Job): object {
  return {
    job_name: name,
    scrape_interval: `${everySeconds}s`,
    scrape_timeout: `${everySeconds}s`,
    static_configs: [{ targets: [new URL(exporter.url).host] }],
    metric_relabel_configs: [{ source_labels: ['topic'], regex: steady.topic, action: 'keep' }],
  }
}

const matrix = z.object({
  data: z.object({ result: z.array(z.object({ values: z.array(z.tuple([z.number(), z.coerce.number()])) })) }),
})
type Samples = readonly (readonly [unixSeconds: number, value: number])[]

async function samplesOf(prometheus: string, family: string, job: Job, seconds: number): Promise<Samples> {
  const query = encodeURIComponent(`${family}{job="${job.name}"}[${seconds}s]`)
  const text = await fetchText(`${prometheus}/api/v1/query?query=${query}`, false, AbortSignal.timeout(10_000))
  return matrix.parse(JSON.parse(text)).data.result[0]?.values ?? []
}

/** The lowest and highest irate, and the median and highest age. irate is the slope between two samples in a row. */
function figuresOf(samples: Samples, traffic: Traffic): readonly string[] {
  if (samples.length < 2) return ['no data', 'no data']
  const rates = samples.slice(1).map(([at, value], i) => {
    const [atBefore = 0, before = 0] = samples[i] ?? []
    return (value - before) / (at - atBefore)
  })
  const ages = samples.map(([at, offset]) => at - traffic.dueAt(offset) / 1_000)
  return [
    `${Math.min(...rates).toFixed(0)} to ${Math.max(...rates).toFixed(0)}`,
    `${median(ages).toFixed(2)} / ${Math.max(...ages).toFixed(2)}`,
  ]
}

async function rowOf(prometheus: string, job: Job, traffic: Traffic, seconds: number): Promise<readonly string[]> {
  const read = (family: string): Promise<Samples> => samplesOf(prometheus, family, job, seconds)
  const offsets = await Promise.all(families.map(read))
  const durations = (await read('scrape_duration_seconds')).map(([, value]) => value)
  const failed = (await read('up')).filter(([, value]) => value === 0).length
  return [
    job.exporter.name,
    `${job.everySeconds} s`,
    ...offsets.flatMap((samples) => figuresOf(samples, traffic)),
    median(durations).toFixed(3),
    `${failed} of ${durations.length}`,
  ]
}

async function measure(cluster: Cluster, given: Options, exporters: Exporter[]): Promise<void> {
  await fill(cluster, given)
  const traffic = await startTraffic(cluster)
  const servers = cluster.bootstrap.map((address) => `--kafka.server=${address}`)
  const jobs: Job[] = []
  for (const everySeconds of given.every) {
    for (const program of programsOf(given)) {
      const exporter = await launchMeasured(servers, program)
      exporters.push(exporter)
      for (let i = 0; i < (given.pair ? 2 : 1); i++) jobs.push({ name: `job-${jobs.length}`, everySeconds, exporter })
    }
  }
  const { directory } = cluster
  const ruleFile = join(directory, 'no-rules.yaml')
  writeFileSync(ruleFile, 'groups: []\n')
  const monitoring = await startMonitoring({ directory, exporters: [], jobs: jobs.map(scrapeConfig), ruleFile })
  if (monitoring === undefined) throw new Error('prometheus is not installed')
  await sleep(warmUpMs(Math.max(...given.every)) + given.seconds * 1_000)
  const rows = await Promise.all(jobs.map((job) => rowOf(monitoring.prometheus, job, traffic, given.seconds)))
  await Promise.all([monitoring.stop(), traffic.stop()])
  const head = ['', 'every', 'end: irate', 'age', 'commit: irate', 'age', 'scrape', 'failed']
  console.log(
    'Ages are the median and the highest, and scrapes the median, in seconds. A negative age is a value read during the scrape.',
  )
  console.log(formatTable([head, ...rows]).join('\n'))
}

async function main(): Promise<void> {
  const given = readOptions(help, options)
  const exporters: Exporter[] = []
  const cluster = await startCluster({ kafka: given.kafka })
  try {
    await measure(cluster, given, exporters)
  } finally {
    await Promise.all(exporters.map((exporter) => exporter.stop()))
    await cluster.destroy()
  }
}

exitWithNpm()
await main()
process.exit(0)
