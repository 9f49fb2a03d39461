/** `npm run bench -- idle`: the exporter's start-up time, CPU and memory on a healthy cluster of three brokers. */
import { spawn, type ChildProcess } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { ALL_WORDS } from '../testbed/servers/config-files.ts'
import { startCluster } from '../testbed/cluster.ts'
import { commandOf } from '../testbed/exporter/exporter.ts'
import { createTestTopic } from '../testbed/clients/test-topic.ts'
import { waitUntil } from '../testbed/helpers/wait.ts'
import { launchMeasured } from './launch.ts'
import { cpuSeconds, usageOf, mebibyte } from './usage.ts'

const help = `CPU and memory that the exporter takes on three real brokers, at alert pace (the first minute) and at calm pace, and how
long it takes to start. CPU is also given as a multiple of a bare Node process that sends the same probes.

  npm run bench -- idle [--kafka VERSION] [--seconds N] [--peer PATH] [--beside 'NODE MAIN']... [--logs N]

  --kafka VERSION       default 3.9.1
  --seconds N           length of the calm measurement, default 120
  --peer PATH           a kafka_exporter binary to compare with, scraped every 15 s as ours is
  --beside 'NODE MAIN'  another build or Node version to compare with: 'node ../old/dist/main.js'
  --logs N              also measures an exporter that follows N quiet log files, with a positions file`

const ours = 'kafka-ha-exporter'
const following = 'the same, following logs'
const bare = 'bare probe'
/** The alert pace lasts a minute. V8 has finished shrinking its heap a minute later. */
const settlesMs = 100_000
const scrapeEveryMs = 15_000
const startsWithinMs = 30_000
const probeStartsWithinMs = 2_000

interface Program {
  readonly name: string
  readonly command: readonly [string, ...string[]]
}

interface Running {
  readonly name: string
  readonly child: ChildProcess
  /** Undefined for the bare probe, which serves nothing. */
  readonly url?: string
}

const { values } = parseArgs({
  options: {
    kafka: { type: 'string', default: '3.9.1' },
    seconds: { type: 'string', default: '120' },
    peer: { type: 'string' },
    beside: { type: 'string', multiple: true, default: [] },
    logs: { type: 'string', default: '0' },
    help: { type: 'boolean' },
  },
})
if (values.help === true) console.log(help)
else await bench(values.kafka, Number(values.seconds), Number(values.logs))
process.exit()

async function bench(kafka: string, seconds: number, logs: number): Promise<void> {
  const cluster = await startCluster({ kafka, zookeeperConfig: ALL_WORDS })
  const directory = mkdtempSync(join(tmpdir(), 'idle-'))
  const ourCommand = commandOf()
  const programs: Program[] = [
    { name: ours, command: ourCommand },
    ...values.beside.map((name): Program => ({ name, command: name.split(' ') as [string, ...string[]] })),
  ]
  if (logs > 0) programs.push({ name: following, command: [...ourCommand, ...quietLogs(directory, logs)] })
  if (values.peer !== undefined) programs.push({ name: 'kafka_exporter', command: [values.peer] })
  const running: Running[] = []
  try {
    await createTestTopic(cluster)
    const servers = cluster.bootstrap.map((address) => `--kafka.server=${address}`)
    for (const program of programs) await start(program, servers, running)
    const probe = spawn(process.execPath, ['bench/bare-probe.mjs', ...servers], { stdio: 'ignore' })
    running.push({ name: bare, child: probe })
    await sleep(probeStartsWithinMs)
    await measure('alert pace', running, 30)
    await sleep(settlesMs)
    await measure('calm pace', running, seconds)
  } finally {
    for (const { child } of running) child.kill('SIGTERM')
    await cluster.destroy()
    rmSync(directory, { recursive: true })
  }
}

function print(phase: string, name: string, text: string): void {
  console.log(`${phase.padEnd(10)}  ${name.padEnd(24)} ${text}`)
}

/** Starts one exporter and waits until its /metrics shows a partition leader. */
async function start({ name, command }: Program, servers: readonly string[], running: Running[]): Promise<void> {
  const startedAt = performance.now()
  const { child, url } = await launchMeasured(servers, { name, command })
  running.push({ name, child, url })
  const showsLeader = async (): Promise<boolean> =>
    (await scrape(url).catch(() => '')).includes('\nkafka_topic_partition_leader{')
  await waitUntil(`the first scrape of ${name}`, showsLeader, startsWithinMs, 50)
  const took = (performance.now() - startedAt) / 1_000
  print(
    'start',
    name,
    `${took.toFixed(2)} s until the first leader is shown, ${cpuSeconds(child.pid).toFixed(2)} s of CPU`,
  )
}

/** Creates `count` log files, half for brokers and half for ZooKeeper, and returns the flags that follow them. */
function quietLogs(directory: string, count: number): readonly string[] {
  for (const kind of ['kafka', 'zookeeper']) mkdirSync(join(directory, kind))
  for (let i = 0; i < count; i++) {
    const path = join(directory, i % 2 === 0 ? 'kafka' : 'zookeeper', `${i}.log`)
    writeFileSync(
      path,
      '[2024-02-23 07:47:50,149] INFO [KafkaServer id=1] started (kafka.server.KafkaServer)\n'.repeat(1_000),
    )
  }
  return [
    `--logs.kafka=${directory}/kafka/*.log`,
    `--logs.zookeeper=${directory}/zookeeper/*.log`,
    `--logs.positions=${directory}/positions.json`,
  ]
}

async function measure(phase: string, children: readonly Running[], seconds: number): Promise<void> {
  const before = children.map(({ child }) => cpuSeconds(child.pid))
  const startedAt = performance.now()
  for (let due = 0; due < seconds * 1_000; due += scrapeEveryMs) {
    await Promise.all(children.flatMap(({ url }) => (url === undefined ? [] : [scrape(url)])))
    const next = Math.min(due + scrapeEveryMs, seconds * 1_000)
    await sleep(Math.max(0, startedAt + next - performance.now()))
  }
  const took = (performance.now() - startedAt) / 1_000
  const shares = new Map(
    children.map(({ name, child }, i) => [name, ((cpuSeconds(child.pid) - (before[i] ?? 0)) / took) * 100]),
  )
  for (const { name, child } of children) {
    const share = shares.get(name) ?? NaN
    const times = (share / (shares.get(bare) ?? NaN)).toFixed(1)
    const memory = (usageOf(child.pid ?? 0).rssBytes / mebibyte).toFixed(0)
    print(phase, name, `${share.toFixed(3)} % of a core = ${times} times the bare probe, ${memory} MiB`)
  }
  const [without = NaN, followingShare = NaN] = [shares.get(ours), shares.get(following)]
  if (!Number.isNaN(followingShare)) {
    const [ratio, more] = [(followingShare / without).toFixed(2), (followingShare - without).toFixed(2)]
    console.log(
      `${phase.padEnd(10)}  following takes ${more} % of a core, ${ratio} times as much in all; load ${loadavg()[0]?.toFixed(1) ?? ''}`,
    )
  }
}

async function scrape(url: string): Promise<string> {
  const response = await fetch(url, { signal: AbortSignal.timeout(10_000) })
  return response.text()
}
