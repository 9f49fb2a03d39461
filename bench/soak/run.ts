/** Runs a soak. Each activity repeats on its own, and a failure is recorded as a finding without ending the run. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { commandOf } from '../../testbed/exporter/exporter.ts'
import { waitUntil } from '../../testbed/helpers/wait.ts'
import type { Command } from '../../testbed/fake-kafka/cluster/commands.ts'
import { startFakeCluster, type RunningFake } from '../../testbed/fake-kafka/cluster/start.ts'
import { clusterName, FleetExporter, smallCluster, type LogLine, type Settings } from '../fleet/exporter.ts'
import { fullHistory } from './full-history.ts'
import { clusterCount, clustersAfter, faultOf, reloads, roles } from './plan.ts'
import { startReceiver, type AlertLabels } from './receiver.ts'
import { appendRecord, hasExited, type Entry, type Sample } from './records.ts'
import { stateSizesOf } from './state-sizes.ts'
import { cpuSeconds, memoryOf } from '../usage.ts'

const scrapeEveryMs = 15_000
/** Long and short faults alternate. A long one lasts until its alerts fire. */
const faultLastsMs = [8_000, 50_000]
/** How soon a fault must show. This is generous, because bench/fleet.ts measures the real time. */
const shownWithinMs = 20_000
const recoveredWithinMs = 120_000
/** How long a cluster may be unknown after a reload has started or restarted it. */
const startsWithinMs = 20_000
/** A shorter stall of the fake clusters stays within every deadline of the exporter. */
const notableStallMs = 500

const rootPages = ['/', '/sd', '/api/v1/status', '/-/ready', '/runbook']
const clusterPages = ['/', '/api/v1/incidents', '/api/v1/failovers', '/api/v1/restart-plan', '/groups', '/incidents']

const stateFileOf = (directory: string, cluster: string): string => join(directory, 'state', `${cluster}.json`)

export async function soak(directory: string, minutes: number, leaks: boolean): Promise<void> {
  mkdirSync(join(directory, 'state'), { recursive: true })
  const history = JSON.stringify(fullHistory(Date.now()))
  for (const index of roles.faulty) writeFileSync(stateFileOf(directory, clusterName(index)), history)
  const fake = await startFakeCluster({ ...smallCluster, clusters: clusterCount })
  await new Soak(directory, fake).run(minutes, leaks)
  await fake.stop()
}

class Soak {
  readonly #directory: string
  readonly #fake: RunningFake
  readonly #startedAt = performance.now()
  readonly #counts: Record<string, number> = {}
  readonly #faulty = new Set(roles.faulty.map(clusterName))
  /** Name -> when a reload last started or changed the cluster. Holds the clusters that are watched now. */
  #startedClusters = new Map<string, number>()
  #clusters: Record<string, Settings> = {}
  #defaults: Settings = {}
  #endsAt = Infinity
  #isSnapshotWanted = false

  constructor(directory: string, fake: RunningFake) {
    this.#directory = directory
    this.#fake = fake
  }

  async run(minutes: number, leaks: boolean): Promise<void> {
    const receiver = await startReceiver((labels) => this.#checkAlert(labels))
    this.#defaults = {
      state: { directory: join(this.#directory, 'state') },
      alertmanager: { url: [receiver] },
      alert: { webhook: [`${receiver}/webhook`] },
    }
    const exporter = await FleetExporter.start({
      directory: this.#directory,
      settings: this.#use(clustersAfter(0, this.#fake.servers)),
      isProbed: true,
      command: commandOf().toSpliced(1, 0, ...(leaks ? ['--import', new URL('leak.mjs', import.meta.url).href] : [])),
      onLog: (line) => this.#checkLogLine(line),
    })
    console.log(`${this.#directory}: soak ${process.pid}, exporter ${exporter.pid}, fake clusters ${this.#fake.pid}`)
    process.on('SIGUSR2', () => (this.#isSnapshotWanted = true))
    await exporter.waitUntilOk()
    this.#endsAt = performance.now() + minutes * 60_000
    const repeat = this.#repeat.bind(this, exporter)
    await Promise.all([
      repeat('samples', 20_000, () => this.#sample(exporter, 'sample')),
      repeat('checks', 3_000, () => this.#checkHealthy(exporter)),
      repeat('scrapes', scrapeEveryMs / clusterCount, (round) => this.#scrape(exporter, round)),
      repeat('pages', 2_000, (round) => this.#browse(exporter, round)),
      repeat('writes', 5_000, () => this.#sendToAll(this.#fake.servers.keys(), { do: 'advance', by: 100 })),
      repeat('churns', 10_000, () => this.#sendToAll(roles.churning, { do: 'churn', topics: 2, groups: 2 })),
      repeat('reloads', 15_000, (round) => this.#reload(exporter, round)),
      ...roles.faulty.map((index) => repeat('faults', 15_000, (round) => this.#fault(exporter, index, round))),
    ])
    if (exporter.isRunning) await this.#attempt('renewal', () => this.#renew(exporter))
    else this.#find(hasExited)
    await exporter.stop()
  }

  async #repeat(
    exporter: FleetExporter,
    what: string,
    pauseMs: number,
    step: (round: number) => Promise<void>,
  ): Promise<void> {
    for (let round = 0; performance.now() < this.#endsAt && exporter.isRunning; round++) {
      await this.#attempt(what, () => step(round))
      this.#count(what)
      await sleep(pauseMs)
    }
  }

  async #attempt(what: string, step: () => Promise<void>): Promise<void> {
    await step().catch((error: unknown) => this.#find(`${what}: ${String(error)}`))
  }

  async #fault(exporter: FleetExporter, index: number, round: number): Promise<void> {
    const name = clusterName(index)
    const fault = faultOf(round + index)
    const brokersDown = async (): Promise<number> =>
      (await exporter.text(`/clusters/${name}/metrics`)).match(/^kafka_ha_broker_up\{.*\} 0$/gm)?.length ?? 0
    for (const command of fault.begin) await this.#send(command, index)
    await this.#attempt(name, () =>
      waitUntil(`showing ${fault.name}`, async () => (await brokersDown()) > 0, shownWithinMs, 2_000),
    )
    await sleep(faultLastsMs[(round + index) % faultLastsMs.length])
    for (const command of fault.end) await this.#send(command, index)
    const hasRecovered = async (): Promise<boolean> => {
      const { level, summary } = await exporter.status(name)
      if (level === 'critical' || level === 'unknown') throw new Error(summary)
      return (await brokersDown()) === 0
    }
    await waitUntil(`${name}: the recovery from ${fault.name}`, hasRecovered, recoveredWithinMs, 3_000)
  }

  async #reload(exporter: FleetExporter, round: number): Promise<void> {
    const kind = reloads[round % reloads.length]
    const clusters = clustersAfter(round + 1, this.#fake.servers)
    if (kind === 'invalid') exporter.reload({ ...this.#defaults, clusters: { broken: { kafak: {} } } })
    else exporter.reload(this.#use(clusters))
    const isApplied = async (): Promise<boolean> => {
      const result = /^kafka_ha_config_last_reload_successful\S* (\d)$/m.exec(await exporter.text('/metrics'))?.[1]
      const watched = (await exporter.clusters()).map(({ name }) => name)
      return (
        result === (kind === 'invalid' ? '0' : '1') && watched.sort().join() === Object.keys(clusters).sort().join()
      )
    }
    await waitUntil(`the reload "${kind}"`, isApplied, shownWithinMs, 1_000)
  }

  /** Notes which clusters the next reload starts or changes, and returns the configuration for it. */
  #use(clusters: Record<string, Settings>): Settings {
    const startOf = (name: string): number | undefined =>
      JSON.stringify(clusters[name]) === JSON.stringify(this.#clusters[name])
        ? this.#startedClusters.get(name)
        : undefined
    this.#startedClusters = new Map(Object.keys(clusters).map((name) => [name, startOf(name) ?? performance.now()]))
    this.#clusters = clusters
    return { ...this.#defaults, clusters }
  }

  /** Whatever stays in the heap after every cluster has been replaced is not a cluster's history. */
  async #renew(exporter: FleetExporter): Promise<void> {
    await this.#sample(exporter, 'sample')
    exporter.reload(this.#use(clustersAfter(0, this.#fake.servers, 'new-')))
    await sleep(startsWithinMs)
    await exporter.waitUntilOk()
    await this.#sample(exporter, 'renewed')
  }

  async #checkHealthy(exporter: FleetExporter): Promise<void> {
    for (const { name, level, summary } of await exporter.clusters()) {
      if (level === 'ok' || this.#faulty.has(name) || (level === 'unknown' && !this.#hasStarted(name))) continue
      this.#find(`the healthy ${name} is ${level}: ${summary}`)
    }
  }

  /** The log also has what lasted too briefly for `#checkHealthy`. */
  #checkLogLine(line: LogLine): void {
    const { level, kafka_cluster: name, msg } = line
    if (level !== 'warn' && level !== 'error') return
    const isExpected = name === undefined ? /reload|configuration/.test(msg) : this.#faulty.has(name)
    // A poll that misses its deadline on a busy machine is no verdict. `#checkHealthy` notices if facts go stale.
    const isMissedPoll = line.journal === 'source_fails'
    if (isMissedPoll && !isExpected) this.#count('missed polls')
    else if (!isExpected) this.#find(`logged: ${JSON.stringify(line)}`)
  }

  #checkAlert({ alertname, kafka_cluster: name = '', severity }: AlertLabels): void {
    this.#count('alerts')
    const isTrouble = severity === 'warning' || severity === 'critical'
    if (isTrouble && !this.#faulty.has(name)) this.#find(`the alert ${alertname} for the healthy cluster "${name}"`)
  }

  #hasStarted(name: string): boolean {
    return performance.now() - (this.#startedClusters.get(name) ?? Infinity) > startsWithinMs
  }

  async #scrape(exporter: FleetExporter, round: number): Promise<void> {
    await this.#request(exporter, round, '/metrics')
    if (round % clusterCount === 0) await exporter.text('/metrics')
  }

  async #browse(exporter: FleetExporter, round: number): Promise<void> {
    await this.#request(exporter, Math.floor(round / clusterPages.length), clusterPages[round % clusterPages.length])
    if (round % 3 === 0) await exporter.text(rootPages[round % rootPages.length] ?? '/')
  }

  async #request(exporter: FleetExporter, turn: number, path = '/'): Promise<void> {
    const names = Object.keys(this.#clusters)
    const name = names[turn % names.length] ?? ''
    await exporter.text(`/clusters/${name}${path}`).catch((error: unknown) => {
      // A reload may be adding or removing this cluster right now.
      if (this.#hasStarted(name)) throw error
    })
  }

  async #sample(exporter: FleetExporter, kind: Sample['kind']): Promise<void> {
    const snapshot = this.#isSnapshotWanted ? join(this.#directory, `${this.#seconds()}.heapsnapshot`) : undefined
    this.#isSnapshotWanted = false
    const askedAt = performance.now()
    const probed = await exporter.probe(snapshot)
    if (snapshot !== undefined) this.#record({ kind: 'stall', ms: Math.round(performance.now() - askedAt) })
    this.#record({
      kind,
      ...probed,
      rssBytes: memoryOf(exporter.pid).rssBytes,
      openFiles: exporter.openFiles,
      state: stateSizesOf(this.#stateFiles()),
      cpuSeconds: cpuSeconds(exporter.pid),
      load: loadavg()[0] ?? 0,
      counts: this.#counts,
    })
  }

  /** The paths of the state files. A cluster that has just started may have none yet. */
  #stateFiles(): readonly string[] {
    return Object.keys(this.#clusters).flatMap((name) => {
      const path = stateFileOf(this.#directory, name)
      return this.#hasStarted(name) || existsSync(path) ? [path] : []
    })
  }

  async #sendToAll(indexes: Iterable<number>, command: Command): Promise<void> {
    for (const index of indexes) await this.#send(command, index)
  }

  async #send(command: Command, index: number): Promise<void> {
    const ms = Number((await this.#fake.send(command, index))['stalledMs'])
    if (ms >= notableStallMs) this.#record({ kind: 'stall', ms })
  }

  #count(what: string): void {
    this.#counts[what] = (this.#counts[what] ?? 0) + 1
  }

  #find(text: string): void {
    this.#record({ kind: 'finding', text })
  }

  #record(entry: Entry): void {
    appendRecord(this.#directory, { seconds: this.#seconds(), ...entry })
  }

  #seconds(): number {
    return Math.round((performance.now() - this.#startedAt) / 1_000)
  }
}
