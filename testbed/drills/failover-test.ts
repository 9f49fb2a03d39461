/**
 * Runs the built `failover-test` for a stop, a kill and a network cut on one real cluster, and compares each result with
 * an independent producer. Needs root on Linux. Exits with 1 if a figure disagrees.
 *
 *     node testbed/drills/failover-test.ts zookeeper|kraft [VERSION]
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { FailoverTestStatus } from '../../src/model/records/failover-test.ts'
import { startCluster } from '../cluster.ts'
import { startExporter } from '../demo/exporter.ts'
import { defaultVersion } from '../servers/distribution.ts'
import { BUILT } from '../exporter/exporter.ts'
import { reexecInObserver } from '../observer.ts'
import type { Cluster } from '../types.ts'
import { waitUntil } from '../helpers/wait.ts'
import { NumberedProducer } from '../clients/witness/numbered.ts'
import { ASSIGNMENT, TOPIC } from './degraded/outage.ts'

const SESSION_TIMEOUT_MS = 6_000
const STEP_DEADLINE_MS = 300_000
const RHYTHM = { everyMs: 100, writeDeadlineMs: 1_000 }
/** Each of the two clients notices a new leader up to one of its own timeouts late. */
const TOLERANCE_S = 3

interface Fault {
  readonly name: string
  /** Each fault has its own broker, because a restarted broker leads nothing until the next preferred election. */
  readonly broker: number
  /** undefined: the fault is caused by hand, as when a cable is pulled. */
  readonly signal: 'TERM' | 'KILL' | undefined
  readonly maxUnavailable: string
  readonly exitCode: number
}

const FAULTS: readonly Fault[] = [
  { name: 'stop', broker: 1, signal: 'TERM', maxUnavailable: '10m', exitCode: 0 },
  // No failover after a crash is this fast, because the session has to expire first.
  { name: 'kill', broker: 2, signal: 'KILL', maxUnavailable: '2s', exitCode: 1 },
  { name: 'cut', broker: 3, signal: undefined, maxUnavailable: '10m', exitCode: 0 },
]

/** Starts the subcommand. Its progress is passed on to stderr. */
function failoverTest(url: string, words: readonly string[]) {
  const flags = [`--url=${url}`, '--json', '--wait=4m', '--deadline=10m']
  const child = spawn(process.execPath, [BUILT, 'failover-test', ...flags, ...words], {
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let [output, progress] = ['', '']
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
  child.stderr.on('data', (chunk: Buffer) => (progress += chunk.toString())).pipe(process.stderr)
  const closed = once(child, 'close')
  return {
    says: (text: string) => waitUntil(`the progress "${text}"`, () => progress.includes(text), STEP_DEADLINE_MS),
    async ends() {
      await closed
      return { code: child.exitCode, ...(JSON.parse(output) as FailoverTestStatus & { report?: string }) }
    },
  }
}

/** Returns what disagrees. */
async function play(fault: Fault, cluster: Cluster, url: string): Promise<readonly string[]> {
  const { broker, signal } = fault
  const others = cluster.bootstrap.filter((_, index) => index + 1 !== broker)
  const producer = new NumberedProducer(others, RHYTHM)
  await producer.start()
  const pid = String(cluster.pidOf(`kafka${broker}`))
  const command = signal === undefined ? [] : ['--', 'sh', '-c', `kill -${signal} ${pid}`]
  const test = failoverTest(url, [String(broker), `--max-unavailable=${fault.maxUnavailable}`, ...command])
  await test.says(signal === undefined ? 'Cause the fault now' : 'Running')
  producer.longestStallMs = 0
  if (signal === undefined) await cluster.act('cut', `node${broker}`)
  await test.says('Writes succeed. Undo the fault now')
  if (signal === undefined) {
    await cluster.act('heal', `node${broker}`)
  } else {
    await waitUntil('the broker exits', () => !cluster.isRunning(`kafka${broker}`), STEP_DEADLINE_MS)
    await cluster.act('start', `kafka${broker}`)
  }
  const { code, text, stalledSeconds = Number.NaN, lostRecords, report } = await test.ends()
  await producer.stop()
  const [stalled, lost] = [producer.longestStallMs / 1_000, await producer.countLost(cluster)]
  console.log(`${fault.name}: exit code ${code}. ${text} Report: ${report ?? 'none'}`)
  console.log(`  producer: stalled for ${stalled.toFixed(1)} s, lost ${lost} of ${producer.acknowledged}`)
  const checks = {
    'exit code': code === fault.exitCode,
    stall: Math.abs(stalledSeconds - stalled) <= TOLERANCE_S,
    'lost records': lostRecords === 0 && lost === 0,
    report: report !== undefined && (await fetch(report, { signal: AbortSignal.timeout(STEP_DEADLINE_MS) })).ok,
  }
  return Object.entries(checks).flatMap(([name, holds]) => (holds ? [] : [`${fault.name}: ${name}`]))
}

async function playNoFault(url: string): Promise<readonly string[]> {
  const { code, text } = await failoverTest(url, ['1', '--fault-timeout=2s', '--', 'false']).ends()
  console.log(`no fault: exit code ${code}. ${text}`)
  return code === 3 && text.includes('No fault was seen') ? [] : ['no fault: result']
}

async function main(): Promise<number> {
  const mode = process.argv[2] === 'kraft' ? 'kraft' : 'zookeeper'
  const kafka = process.argv[3] ?? defaultVersion(mode)
  const code = await reexecInObserver([kafka])
  if (code !== undefined) return code
  const cluster = await startCluster({
    kafka,
    mode,
    plan: 'namespaces',
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    quickStart: true,
    brokerConfig: {
      'offsets.topic.replication.factor': '3',
      'offsets.topic.num.partitions': '3',
      'group.initial.rebalance.delay.ms': '0',
    },
  })
  try {
    const config = { 'min.insync.replicas': '2' }
    await cluster.createTopic({ name: TOPIC, replicaAssignment: ASSIGNMENT, config })
    const exporter = await startExporter(cluster, BUILT, ['--canary.topic=canary', '--canary.create-topic'])
    const problems = [...(await playNoFault(exporter.url))]
    for (const fault of FAULTS) problems.push(...(await play(fault, cluster, exporter.url)))
    await exporter.stop()
    for (const problem of problems) console.log(`WRONG ${problem}`)
    return problems.length === 0 ? 0 : 1
  } finally {
    await cluster.destroy()
  }
}

process.exit(await main())
