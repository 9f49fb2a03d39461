/**
 * The exporter as the simulator sees it: facts go in, and what users read comes out. Apart from consumers/,
 * only this file of the simulator imports from src/ outside src/model/, and has to follow a change of the layout.
 */
import { copyFileSync, existsSync } from 'node:fs'
import type { CheckResult } from '../../src/commands/check/check-json.ts'
import { settleMs } from '../../src/commands/check/observe.ts'
import { resultOf } from '../../src/commands/check/result.ts'
import { familiesOf, type ClusterView as View } from '../../src/server/cluster.ts'
import type { Config } from '../../src/config/config.ts'
import { isFiring, nextAlerts, type Alert } from '../../src/engine/tracking/alert-lifecycle/alerts.ts'
import type { Entry } from '../../src/answers/journal/kinds.ts'
import { render } from '../../src/outputs/metrics/render.ts'
import type { Clock, Instant } from '../../src/model/time/instant.ts'
import { sources, type FactName, type Facts } from '../../src/model/sources.ts'
import type { Layout } from '../../src/model/facts/topology.ts'
import type { Store } from '../../src/engine/store.ts'
import {
  areBrokersProbed,
  hasAllFacts,
  mayTurnOutAlive,
  unexplainedFollowers,
  watchReplicasMs,
  type Baseline,
} from '../../src/engine/questions/readiness.ts'
import { riskReportOf } from '../../src/answers/risks/report.ts'
import { progressSources } from '../../src/engine/questions/what-if/freshness.ts'
import { readMessage } from '../nights/oracle/receiver.ts'
import type { EventOf } from '../nights/oracle/record.ts'
import { build, configOf, SteppedExporter } from '../exporter/stepped-exporter.ts'

export { createParser } from '../../src/collect/logs/parse/line-parser.ts'
export { refresh } from '../../src/collect/sources/refresh.ts'

/** `at` is in Unix ms. */
export type JournalEntry = Entry & { readonly at: number }
export type Status = ReturnType<View['status']>
export type RestartPlan = Awaited<ReturnType<View['restartPlan']>>
export type StopAnswer = NonNullable<ReturnType<View['mayStop']>>

/** The families that the invariants read. Rendering all of them would take most of a story's time. */
const familyNames = new Set(
  [
    ...['unavailable_partitions', 'leaderless_partitions', 'unreachable_isr_partitions', 'stalled_partitions'],
    ...['under_min_isr_partitions', 'under_replicated_partitions', 'broker_up', 'broker_degraded', 'quorum_available'],
    ...['broker_failure_margin', 'broker_loss_leaderless_partitions', 'broker_loss_unwritable_partitions'],
    ...['broker_stop_allowed', 'topic_unwritable_seconds_total'],
  ].map((name) => `kafka_ha_${name}`),
)

const config = configOf(['--kafka.server=simulated.invalid:9092'])
const allFamilies = familiesOf(config, build)
const families = allFamilies.filter(({ name }) => familyNames.has(name))
if (families.length !== familyNames.size) throw new Error('a metric family that the simulator reads is gone')

export interface ExporterSetup {
  readonly clock: Clock
  readonly bootstrapServers: readonly string[]
  readonly canaryTopic: string | undefined
  /** Polls the sources on which a turn depends. */
  readonly refresh: (readTwice: readonly FactName[]) => Promise<void>
  readonly stateFile: string
  readonly keepsJournal?: boolean
}

export class Exporter {
  /** What the webhook has received. */
  readonly messages: EventOf<'message'>[] = []
  protected readonly stepped: SteppedExporter
  readonly #store: Store
  readonly #view: View
  readonly #setup: ExporterSetup
  readonly #journal: JournalEntry[] = []
  #alerts: readonly Alert[] = []
  #baseline: Baseline | undefined

  constructor(setup: ExporterSetup) {
    const { clock, keepsJournal = false } = setup
    this.#setup = setup
    this.stepped = new SteppedExporter(this.#configWith(setup.canaryTopic), {
      clock,
      refresh: () => Promise.resolve().then(() => setup.refresh(progressSources(this.#store.state))),
      webhook: (body) => this.messages.push({ ...readMessage(body), at: clock().wall }),
      onJournal: (entries) => {
        if (keepsJournal) for (const entry of entries) this.#journal.push({ ...entry, at: this.#store.state.at.wall })
      },
    })
    this.#store = this.stepped.store
    this.#view = this.stepped.cluster.view
  }

  /** The entries since the last call. */
  takeJournal(): readonly JournalEntry[] {
    return this.#journal.splice(0)
  }

  /** Shuts down, and copies the state file to `path`. A process that has never judged leaves none. */
  async saveState(path: string): Promise<void> {
    await this.stepped.stop()
    if (existsSync(this.#setup.stateFile)) copyFileSync(this.#setup.stateFile, path)
  }

  async loadState(path: string): Promise<void> {
    if (existsSync(path)) copyFileSync(path, this.#setup.stateFile)
    await this.stepped.restore()
  }

  #configWith(canaryTopic: string | undefined): Config {
    const { bootstrapServers, stateFile } = this.#setup
    return configOf([
      ...bootstrapServers.map((address) => `--kafka.server=${address}`),
      ...(canaryTopic === undefined ? [] : [`--canary.topic=${canaryTopic}`]),
      `--state.file=${stateFile}`,
    ])
  }

  get state(): Store['state'] {
    return this.#store.state
  }

  get pace(): 'calm' | 'alert' {
    return this.#store.mode
  }

  paceOf(name: FactName): 'calm' | 'alert' {
    return sources[name].pace.isBulk === true ? this.#store.bulkMode(name) : this.#store.mode
  }

  addSource(name: FactName): void {
    this.#store.addSource(name, sources[name].pace.maxAgeMs)
  }

  removeSource(name: FactName): void {
    this.#store.removeSource(name)
  }

  accept<Name extends FactName>(name: Name, fact: Facts[Name] | undefined, startedAt: Instant): void {
    const tookMs = this.#setup.clock().mono - startedAt.mono
    this.#store.accept(name, { startedAt, tookMs, fact, failure: undefined })
  }

  /** The partition layout by which the real sources number their rows. After a restart it comes from the state file. */
  get layout(): Layout | undefined {
    return this.#store.state.history.topology?.partitions.layout
  }

  tick(): Promise<void> {
    return this.stepped.tick()
  }

  reload(canaryTopic: string | undefined): void {
    this.stepped.reload(this.#configWith(canaryTopic))
  }

  atOneInstant(read: () => void): void {
    this.stepped.atOneInstant(read)
  }

  status(): Status {
    return this.#view.status()
  }

  mayStop(query: string): StopAnswer {
    return understood(query, this.#view.mayStop(new URLSearchParams(query)))
  }

  async takeTurn(query: string): Promise<StopAnswer> {
    return understood(query, await this.stepped.takeTurn(query, 'operator'))
  }

  async releaseTurn(query: string): Promise<void> {
    await this.stepped.releaseTurn(query, 'operator')
  }

  async restartPlan(): Promise<RestartPlan> {
    return this.#view.restartPlan()
  }

  incidents(): ReturnType<View['incidents']> {
    return this.#view.incidents()
  }

  failovers(): ReturnType<View['failovers']> {
    return this.#view.failovers()
  }

  /** Series -> value, without the prefix `kafka_ha_`. */
  series(): ReadonlyMap<string, number> {
    const series = new Map<string, number>()
    for (const chunk of render(families, this.#store.state)) {
      for (const [, name = '', value] of chunk.toString().matchAll(/^kafka_ha_(\S+) (\S+)$/gm))
        series.set(name, Number(value))
    }
    return series
  }

  /** The value of one series of any family, by its full name and labels. Undefined while the series is absent. */
  value(series: string): number | undefined {
    const family = allFamilies.filter(({ name }) => name === series.split('{')[0])
    const lines = [...render(family, this.#store.state)].join('').split('\n')
    const line = lines.find((each) => each.startsWith(`${series} `))
    return line === undefined ? undefined : Number(line.slice(series.length))
  }

  /** Whether a `check --timeout=1m` that began with this process would end now. Call this once a second. */
  isCheckOver(): boolean {
    const { state } = this.#store
    this.#baseline ??= areBrokersProbed(state) ? state : undefined
    const progress = { baseline: this.#baseline, mayReadTopicConfigs: true, level: () => this.status().level }
    const elapsedMs = state.at.mono - state.judgement.startedAt
    if (elapsedMs < watchReplicasMs && unexplainedFollowers(state).length > 0) return false
    const hasSettled = elapsedMs >= settleMs && !mayTurnOutAlive(state)
    return hasSettled || hasAllFacts(state, progress)
  }

  /** What `check` would say with the facts that this exporter has. */
  check(): CheckResult {
    const { state } = this.#store
    const observation = {
      state,
      zookeeperServers: state.view.zookeeper?.value.addresses ?? [],
      hasSparedBrokers: false,
      withheld: new Set<never>(),
      late: [],
      refused: [],
      isCutShort: false,
    }
    return resultOf(observation, riskReportOf(state), { version: build.version, config, failOn: undefined })
  }

  /** The direct alerts that are firing and whose condition still holds. */
  alerts(): readonly Pick<Alert, 'name' | 'labels'>[] {
    return this.firingAlerts().filter(({ holds }) => holds === true)
  }

  firingAlerts(): readonly Pick<Alert, 'name' | 'labels' | 'holds'>[] {
    const { state } = this.#store
    this.#alerts = nextAlerts(this.#alerts, state, state.at)
    return this.#alerts.filter(isFiring)
  }
}

function understood(query: string, answer: StopAnswer | undefined): StopAnswer {
  if (answer === undefined) throw new Error(`may-stop rejects the query ${query}`)
  return answer
}
