/** `npm run bench -- peers`: this exporter and kafka_exporter on one real cluster, healthy and during an outage. */
import { writeFileSync } from 'node:fs'
import { startCluster } from '../testbed/cluster.ts'
import { BUILT, mainOf, type Exporter } from '../testbed/exporter/exporter.ts'
import { exitWithNpm } from '../testbed/helpers/parent.ts'
import type { Cluster } from '../testbed/types.ts'
import { PermanentFailure, waitUntil } from '../testbed/helpers/wait.ts'
import { launchMeasured } from './launch.ts'
import { createTopics, lostWith } from './peers/cluster.ts'
import { paceCost, untilCalm, runPhase, watchRefreshes, scrape, requestsDuring } from './peers/measure.ts'
import { HELP, parseOptions, UsageError, type Options } from './peers/options.ts'
import { killAndWatch, killed, untilLeaderless, untilLed } from './peers/outage.ts'
import {
  budgetsOf,
  isMet,
  memoryBudget,
  scrapeBudget,
  formatBudgets,
  formatSeconds,
  formatState,
  figuresOf,
  type StateFigures,
} from './peers/report.ts'
import { compareScrapeTimes } from './peers/scrape-times.ts'
import { usageOf } from './usage.ts'

/** The deadline of the whole benchmark. All child processes exit with this process. */
const wholeDeadlineMs = 1_200_000
const scrapeEveryMs = 15_000
const paceSeconds = 15
const refreshes = 5
const refreshesDeadlineMs = 40_000
const calmDeadlineMs = 90_000
const electionDeadlineMs = 90_000
const firstAnswerDeadlineMs = 60_000

interface Stage {
  readonly cluster: Cluster
  readonly options: Options
  readonly ours: Exporter
  readonly peer: Exporter
}

async function bench(options: Options): Promise<boolean> {
  const { kafka, topics, partitions } = options
  const exporters: Exporter[] = []
  const cluster = await startCluster({ kafka, sessionTimeoutMs: kafka.startsWith('2.') ? 18_000 : 6_000 })
  try {
    say(`${topics} topics with ${partitions} partitions each`)
    await createTopics(cluster, topics, partitions)
    await untilLed(cluster, topics * partitions, electionDeadlineMs)
    for (const [i, records] of [1, 6, 3].entries()) if (i < topics) await cluster.produce(`bench-${i}`, 0, records)
    const servers = cluster.bootstrap.map((address) => `--kafka.server=${address}`)
    const { node = process.execPath, beside = [] } = options
    const ours = await launchMeasured(servers, { command: [node, BUILT] })
    exporters.push(ours)
    for (const name of beside) exporters.push(await launchMeasured(servers, { name, command: [node, mainOf(name)] }))
    const peer = await launchMeasured(servers, { name: 'kafka_exporter', command: [options.peer] })
    exporters.push(peer)
    if (options.scrapes !== true) return await compare({ cluster, options, ours, peer })
    await untilComplete(exporters, topics * partitions)
    await Promise.all(exporters.filter((each) => each !== peer).map((each) => untilCalm(each, calmDeadlineMs)))
    return await compareScrapeTimes(cluster, { builds: exporters.filter((each) => each !== peer), peer }, options)
  } finally {
    await Promise.all(exporters.map((exporter) => exporter.stop()))
    await cluster.destroy()
  }
}

async function compare(stage: Stage): Promise<boolean> {
  const { cluster, options, ours, peer } = stage
  const partitions = options.topics * options.partitions
  const lost = lostWith(killed, partitions)
  await untilComplete([ours, peer], partitions)

  const healthy = await measure(stage, 'healthy', 0, options.rounds)
  print(formatState(healthy))

  say(`kill -9 of brokers ${killed.join(' and ')}`)
  const seconds = await killAndWatch(stage, lost)
  print(formatSeconds(seconds))
  await untilLeaderless(cluster, lost, electionDeadlineMs)

  const outage = await measure(stage, 'outage', lost, Math.max(1, options.rounds - 2))
  print(formatState(outage))

  const budgets = [
    ...budgetsOf([healthy, outage]),
    scrapeBudget(healthy),
    scrapeBudget(outage),
    memoryBudget(usageOf(ours.pid).peakBytes),
  ]
  print(formatBudgets(budgets))
  if (options.json !== undefined) {
    const { kafka, topics } = options
    const at = new Date().toISOString()
    writeFileSync(options.json, JSON.stringify({ at, kafka, topics, partitions, healthy, seconds, outage, budgets }))
  }
  return budgets.every(isMet)
}

/** Measures our exporter at alert pace and at calm pace, then both exporters side by side. */
async function measure(
  { ours, peer, cluster, options }: Stage,
  state: StateFigures['state'],
  leaderless: number,
  rounds: number,
): Promise<StateFigures> {
  say(`${state}: ours at alert pace, then calm`)
  const alert = await paceCost(ours, paceSeconds)
  await untilCalm(ours, calmDeadlineMs)
  const calm = await paceCost(ours, paceSeconds)
  say(`${state}: ${rounds} scrapes of each`)
  const [ourResult, peerResult] = await runPhase([ours, peer], rounds, scrapeEveryMs)
  if (ourResult === undefined || peerResult === undefined) throw new Error('nothing was measured')
  const ports = new Set(cluster.brokers.map(({ port }) => port))
  const peerRequests = await requestsDuring(peer.pid, ports, scrape(peer.url))
  say(`${state}: ${refreshes} refreshes of ours`)
  const seen = await watchRefreshes(ours.url, refreshes, refreshesDeadlineMs)
  return {
    state,
    partitions: options.topics * options.partitions,
    leaderless,
    refreshes: seen,
    alert,
    calm,
    ours: figuresOf(ourResult),
    peer: figuresOf(peerResult),
    peerRequests,
  }
}

async function untilComplete(exporters: readonly Exporter[], partitions: number): Promise<void> {
  for (const exporter of exporters) {
    const complete = async (): Promise<boolean> => {
      if (!exporter.isRunning) throw new PermanentFailure(`${exporter.name} has exited`)
      return ((await scrape(exporter.url)).answer?.namedLeaders ?? 0) >= partitions
    }
    await waitUntil(`${exporter.name}: ${partitions} leaders`, complete, firstAnswerDeadlineMs, 500)
  }
}

function say(what: string): void {
  console.log(`[${(performance.now() / 1_000).toFixed(0)} s] ${what}`)
}

function print(lines: readonly string[]): void {
  console.log(['', ...lines, ''].join('\n'))
}

async function main(argv: readonly string[]): Promise<number> {
  const options = parseOptions(argv)
  if (options === 'help') {
    console.log(HELP)
    return 0
  }
  setTimeout(() => {
    console.error(`bench: not done within ${wholeDeadlineMs / 1_000} s`)
    process.exit(1)
  }, wholeDeadlineMs).unref()
  const met = await bench(options)
  return met || !options.check ? 0 : 1
}

exitWithNpm()
try {
  process.exit(await main(process.argv.slice(2)))
} catch (error) {
  console.error(`bench: ${error instanceof Error ? error.message : String(error)}`)
  process.exit(error instanceof UsageError ? 2 : 1)
}
