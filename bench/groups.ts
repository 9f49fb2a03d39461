/** `npm run bench -- groups`: the cost of many consumer groups, compared with kafka_exporter and klag-exporter. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { z } from 'zod'
import { startCluster } from '../testbed/cluster.ts'
import type { Exporter } from '../testbed/exporter/exporter.ts'
import { exitWithNpm } from '../testbed/helpers/parent.ts'
import { freePorts } from '../testbed/helpers/ports.ts'
import { PermanentFailure, waitUntil } from '../testbed/helpers/wait.ts'
import { commit, coordinators } from './groups/commit.ts'
import { compareGrowth } from './groups/growth.ts'
import { launchMeasured } from './launch.ts'
import { runPhase, scrape, untilCalm, type PhaseResult } from './peers/measure.ts'
import { spreadOf } from './figures.ts'
import { mebibyte } from './usage.ts'
import { positive, readOptions } from './options.ts'

const HELP = `Many consumer groups on one real cluster (three ZooKeeper servers, three brokers): how long it takes until a commit shows, CPU and
memory, compared with kafka_exporter and klag-exporter. Takes about five minutes.

  npm run bench -- groups [--peer PATH] [--klag PATH] [--kafka VERSION] [--groups N] [--partitions N] [--rounds N]

  --peer PATH     a kafka_exporter binary; without --peer and --klag only this exporter is measured
  --klag PATH     a klag-exporter binary (cargo install klag-exporter); it polls as often as ours, by partition
  --kafka         default 3.9.1
  --groups        default 2000
  --partitions    each group has a commit for every one, default 50
  --rounds        scrapes of each, one every 30 s, default 4

  npm run bench -- groups --fake [--groups N]

The cost of one poll of N groups, and of ten times as many, on a fake cluster.`

const options = z.object({
  peer: z.string().optional(),
  klag: z.string().optional(),
  kafka: z.string().default('3.9.1'),
  groups: positive.int().default(2_000),
  partitions: positive.int().default(50),
  rounds: positive.int().default(4),
  fake: z.boolean().default(false),
})

const topic = 'bench-groups'
const everyMs = 30_000
const shownDeadlineMs = 120_000
const wholeDeadlineMs = 900_000

const offsetFamilies = ['kafka_consumergroup_current_offset', 'kafka_consumergroup_group_offset']

/** Counts the series that show this committed offset. */
async function shown(exporter: Exporter, offset: number): Promise<number> {
  const { answer } = await scrape(exporter.url)
  const offsets = offsetFamilies.flatMap((family) => answer?.metrics.all(family) ?? [])
  return offsets.filter(({ value }) => value === offset).length
}

/** klag-exporter takes its configuration from a file. */
function klagConfig(servers: readonly string[], port: number): string {
  return `[exporter]
poll_interval = "15s"
http_host = "127.0.0.1"
http_port = ${port}
granularity = "partition"

[[clusters]]
name = "bench"
bootstrap_servers = "${servers.join(',')}"
`
}

async function untilShown(exporter: Exporter, offset: number, rows: number): Promise<number> {
  const startedAt = performance.now()
  const isShown = async (): Promise<boolean> => {
    if (!exporter.isRunning) throw new PermanentFailure(`${exporter.name} has exited`)
    return (await shown(exporter, offset)) >= rows
  }
  await waitUntil(`${exporter.name}: ${rows} commits`, isShown, shownDeadlineMs, 250)
  return (performance.now() - startedAt) / 1_000
}

/** The median time to query Kafka. kafka_exporter queries within each scrape, the other exporters in the background. */
function pollSeconds({ name, scrapes }: PhaseResult): number {
  const reported = scrapes.flatMap(
    ({ answer }) =>
      answer?.metrics.value('kafka_ha_source_duration_seconds', { source: 'groups' }) ??
      answer?.metrics.value('kafka_lag_exporter_scrape_duration_seconds') ??
      [],
  )
  const all = name === 'kafka_exporter' ? scrapes.map(({ tookMs }) => tookMs / 1_000) : reported
  return spreadOf(all)?.median ?? Number.NaN
}

function report(course: PhaseResult, shownAfter: number): string {
  const { name, scrapes, seconds, cpuSeconds, end } = course
  const took = spreadOf(scrapes.map(({ tookMs }) => tookMs))
  const failures = scrapes.filter(({ answer }) => answer === undefined).length
  return [
    name.padEnd(18),
    `commit shown after ${shownAfter.toFixed(1)} s`,
    `Kafka polled in ${pollSeconds(course).toFixed(2)} s`,
    `scrape ${((took?.median ?? Number.NaN) / 1_000).toFixed(2)} s (median of ${scrapes.length}, ${failures} failed)`,
    `CPU ${((cpuSeconds * 60) / seconds).toFixed(2)} s a minute`,
    `memory ${(end.peakBytes / mebibyte).toFixed(0)} MiB at most`,
  ].join(' | ')
}

async function main(): Promise<void> {
  const values = readOptions(HELP, options)
  const { groups, partitions, rounds } = values
  if (values.fake) {
    await compareGrowth(groups)
    return
  }
  const ids = Array.from({ length: groups }, (_, i) => `group-${i}`)
  const rows = groups * partitions
  const exporters: Exporter[] = []
  const scratch = await mkdtemp(join(tmpdir(), 'bench-groups-'))
  const cluster = await startCluster({ kafka: values.kafka, sessionTimeoutMs: 6_000 })
  try {
    await cluster.createTopic({ name: topic, partitions, replicationFactor: 1 })
    for (let partition = 0; partition < partitions; partition++) await cluster.produce(topic, partition, 10)
    const coordinatorOf = await coordinators(cluster)
    const commitAll = (offset: number): Promise<void> => commit(cluster, coordinatorOf, ids, topic, partitions, offset)
    await commitAll(1)
    const servers = cluster.bootstrap.map((address) => `--kafka.server=${address}`)
    const ours = await launchMeasured(servers)
    exporters.push(ours)
    if (values.peer !== undefined)
      exporters.push(await launchMeasured(servers, { name: 'kafka_exporter', command: [values.peer] }))
    if (values.klag !== undefined) {
      const [klagPort = 0] = await freePorts(1)
      const config = join(scratch, 'klag.toml')
      await writeFile(config, klagConfig(cluster.bootstrap, klagPort))
      const klag = { name: 'klag-exporter', command: [values.klag], port: klagPort, hasListenFlag: false }
      exporters.push(await launchMeasured(['--config', config], klag))
    }
    for (const exporter of exporters) await untilShown(exporter, 1, rows)
    await untilCalm(ours, shownDeadlineMs)
    const after: number[] = []
    for (const [i, exporter] of exporters.entries()) {
      await commitAll(i + 2)
      after.push(await untilShown(exporter, i + 2, rows))
    }
    const courses = await runPhase(exporters, rounds, everyMs)
    console.log(`${groups} groups with ${partitions} commits each, Kafka ${values.kafka}`)
    for (const [i, course] of courses.entries()) console.log(report(course, after[i] ?? Number.NaN))
  } finally {
    await Promise.all(exporters.map((exporter) => exporter.stop()))
    await cluster.destroy()
    await rm(scratch, { recursive: true })
  }
}

exitWithNpm()
setTimeout(() => {
  console.error(`bench: not done within ${wholeDeadlineMs / 1_000} s`)
  process.exit(1)
}, wholeDeadlineMs).unref()
try {
  await main()
  process.exit(0)
} catch (error) {
  console.error(`bench: ${error instanceof Error ? error.message : String(error)}`)
  process.exit(1)
}
