/** A healthy cluster of three brokers that a test watches for hours, with the product's own wiring on a stepped clock. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { riskReportOf } from '../../src/answers/risks/report.ts'
import { storageOf } from '../../src/collect/sources/configs/storage.ts'
import type { LogEvent } from '../../src/model/facts/log-event.ts'
import type { LogOrigin } from '../../src/model/facts/logs.ts'
import { listOf } from '../../src/model/helpers/int-lists.ts'
import type { Instant } from '../../src/model/time/instant.ts'
import type { FactName, Facts } from '../../src/model/view.ts'
import type { ExporterState } from '../../src/outputs/metrics/exporter.ts'
import { configOf, SteppedExporter } from '../../testbed/exporter/stepped-exporter.ts'
import { exposition, series } from '../../testbed/scenes/exposition.ts'
import * as facts from '../../testbed/scenes/facts.ts'
import { logFile, logsOf } from '../../testbed/scenes/logs.ts'
import { logLine, parsedLog } from './parsed-log.ts'
import { checkAlerts } from '../../src/checks/all.ts'

export const minute = 60_000
const stepMs = 15_000

export interface WatchedTopic {
  id?: string
  config?: Record<string, string>
  replicas: number[]
  isr?: number[]
  /** The high watermark of the only partition. NaN: the leader does not report it. */
  end: number
  /** Broker id -> the size of its replica. */
  bytes: Record<number, number>
}

export const watchedTopic = (more: Partial<WatchedTopic> = {}): WatchedTopic => ({
  replicas: [1, 2, 3],
  end: 0,
  bytes: {},
  ...more,
})

export class LongWatch {
  readonly topics: Record<string, WatchedTopic>
  /** The sources whose polls bring no fact. */
  readonly failing = new Set<FactName>()
  readonly down = new Set<number>()
  /** Facts that are reported in each step, beside the others. */
  readonly further: { [Name in FactName]?: Facts[Name] } = {}
  readonly files = new Set<string>()
  readonly stateFile: string
  origins: readonly LogOrigin[] = []
  events: readonly LogEvent[] = []
  now: Instant = { mono: 1_000_000, wall: Date.UTC(2026, 0, 5, 12) }
  exporter: SteppedExporter
  #flags: readonly string[]

  constructor(topics: Record<string, WatchedTopic>, flags: readonly string[] = []) {
    const directory = mkdtempSync(join(tmpdir(), 'long-watch-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    this.topics = topics
    this.stateFile = join(directory, 'state.json')
    this.#flags = flags
    this.exporter = this.#launch()
  }

  /** Runs `change` before each step, with the step's length in seconds. */
  async pass(ms: number, change: (seconds: number) => void = () => undefined): Promise<void> {
    for (let passed = 0; passed < ms; passed += stepMs) {
      this.skip(stepMs)
      change(stepMs / 1_000)
      this.#poll()
      await this.exporter.tick()
    }
  }

  /** Lets time pass in which the exporter does not run. */
  skip(ms: number): void {
    this.now = { mono: this.now.mono + ms, wall: this.now.wall + ms }
  }

  async restart(meanwhile: () => void = () => undefined): Promise<void> {
    await this.exporter.stop()
    meanwhile()
    this.exporter = this.#launch()
    await this.exporter.restore()
  }

  reload(flags: readonly string[]): void {
    this.#flags = flags
    this.exporter.reload(this.#config())
  }

  /** Appends a line, as Kafka writes it after the timestamp. */
  log(text: string, { file = '/logs/log-cleaner.log', host }: Partial<Pick<LogEvent, 'file' | 'host'>> = {}): void {
    this.files.add(file)
    const { newest } = parsedLog([logLine(this.now.wall, text)])
    this.events = [...this.events, ...newest.map((event) => ({ ...event, file, host }))]
  }

  /** The firing alerts, each as its name and its labels. */
  get alerts(): readonly string[] {
    return (this.exporter.cluster.directAlerts()?.openAlerts ?? []).map(({ name, labels }) =>
      [name, ...Object.entries(labels).map((label) => label.join('='))].join(' '),
    )
  }

  /** The names of the alerts that Prometheus' rules pass on. */
  get ruleAlerts(): readonly string[] {
    const { forRules } = this.exporter.cluster.view.outputs() as ExporterState
    return (forRules?.held.reported ?? []).flatMap(({ name, isFiring }) => (isFiring ? name : []))
  }

  get findings(): readonly string[] {
    return this.exporter.cluster.view
      .status()
      .findings.flatMap(({ runbook = '', text }) => (checkAlerts.has(runbook) ? text : []))
  }

  get risks(): ReturnType<typeof riskReportOf> {
    return riskReportOf(this.exporter.cluster.view.state())
  }

  series(family: string): Record<string, number> {
    return series(exposition(this.exporter.cluster.view.state()), family) ?? {}
  }

  #config() {
    return configOf(['--kafka.server=kafka1:9092', `--state.file=${this.stateFile}`, ...this.#flags])
  }

  #launch(): SteppedExporter {
    const exporter = new SteppedExporter(this.#config(), { clock: () => this.now })
    for (const name of ['offsets', 'logs', 'znodes'] as const) exporter.store.addSource(name, stepMs)
    exporter.store.addSource('disks', 3 * minute)
    return exporter
  }

  #poll(): void {
    const report = <Name extends FactName>(name: Name, value: Facts[Name] | undefined): void => {
      const fact = this.failing.has(name) ? undefined : value
      if (fact) this.exporter.store.accept(name, { startedAt: this.now, tookMs: 1, fact, failure: undefined })
    }
    const mapped = <Value>(value: (topic: WatchedTopic) => Value): Record<string, Value> =>
      Object.fromEntries(Object.entries(this.topics).map(([name, topic]) => [name, value(topic)]))
    const topology = facts.topology({
      topics: mapped(({ replicas, isr = replicas }) => [{ leader: replicas[0] ?? -1, replicas, isr }]),
      topicIds: mapped(({ id = 'first' }) => id),
    })
    const probes = [1, 2, 3].map((id) => [id, this.down.has(id) ? facts.down() : facts.up()] as const)
    report('liveness', facts.liveness(Object.fromEntries(probes)))
    report('topology', topology)
    const { partitions } = this.exporter.store.state.view.topology?.value ?? topology
    const rows = partitions.layout.topics.map(({ name }) => this.topics[name] ?? watchedTopic())
    const configs = mapped(({ config = { 'cleanup.policy': 'delete' } }) => ({
      ...{ minInsyncReplicas: 2, uncleanElection: false, minReplicationFactor: 3, observedAt: this.now.mono },
      ...storageOf(new Map(Object.entries(config))),
    }))
    report('configs', facts.configs({}, { topics: new Map(Object.entries(configs)) }))
    const latest = Float64Array.from(rows, ({ end }) => end)
    report('offsets', { ...facts.offsets({ ...topology, partitions }, this.now.mono), latest, commits: undefined })
    if (this.now.wall % minute === 0) {
      const sizes = rows.flatMap(({ bytes }, row) =>
        [...listOf(partitions.replicas, row)].map((id) => bytes[id] ?? NaN),
      )
      const [topicBytes, partitionBytes] = [new Float64Array(rows.length), new Float64Array(rows.length)]
      const replicas = { partitions, bytes: Float64Array.from(sizes) }
      const directory = { isOnline: true, sizeBytes: 0, totalBytes: undefined, usableBytes: undefined }
      const brokers = new Map([1, 2, 3].map((id) => [id, [{ ...directory, path: `/disk${id}` }]]))
      report('disks', { brokers, sizes: { layout: partitions.layout, topicBytes, partitionBytes, replicas } })
    }
    const files = [...this.files].map((path) => logFile(path))
    if (files.length > 0) report('logs', logsOf({ newest: this.events, files, origins: this.origins }))
    for (const [name, fact] of Object.entries(this.further)) report(name as FactName, fact)
  }
}
