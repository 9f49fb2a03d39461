/**
 * The exporter as the simulator sees it: facts go in, and what users read comes out. Apart from month/ and consumers/,
 * only this file of the simulator imports from src/ outside src/model/, and has to follow a change of the layout.
 */
import { AlertSender } from '../../src/outputs/alerts/sender.ts'
import { resultOf } from '../../src/commands/check/result.ts'
import { familiesOf, viewOf } from '../../src/server/cluster.ts'
import { loadConfig } from '../../src/config/load.ts'
import { isFiring, nextAlerts, type Alert } from '../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { Journal } from '../../src/answers/journal/journal.ts'
import type { Entry } from '../../src/answers/journal/kinds.ts'
import { createLogger } from '../../src/answers/journal/logger.ts'
import { render } from '../../src/outputs/metrics/render.ts'
import type { Clock, Instant } from '../../src/model/time/instant.ts'
import { sources, type FactName, type Facts } from '../../src/model/sources.ts'
import type { Layout } from '../../src/model/facts/topology.ts'
import { availabilitySection } from '../../src/outputs/state-file/availability-section.ts'
import { dataLossSection } from '../../src/outputs/state-file/data-loss.ts'
import { failoverSection } from '../../src/outputs/state-file/failovers-section.ts'
import { StateFile } from '../../src/outputs/state-file/file.ts'
import { incidentSection } from '../../src/outputs/state-file/incidents-section.ts'
import { outageSection } from '../../src/outputs/state-file/snapshot.ts'
import { turnSection } from '../../src/outputs/state-file/turns-section.ts'
import { IncidentLog } from '../../src/answers/incidents/incident-log.ts'
import { Store } from '../../src/engine/store.ts'
import { riskReportOf } from '../../src/answers/risks/report.ts'
import { progressSources } from '../../src/engine/questions/what-if/freshness.ts'
import { readMessage } from '../nights/oracle/receiver.ts'
import type { EventOf } from '../nights/oracle/record.ts'
import { clusterId } from './sources/world.ts'

export { createParser } from '../../src/collect/logs/parse/line-parser.ts'
export { refresh } from '../../src/collect/sources/refresh.ts'

type View = ReturnType<typeof viewOf>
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

const writeDeadlineMs = 60_000
const build = { version: 'simulated', revision: '', node: '' }
const logger = createLogger({ level: 'error', format: 'logfmt' })
// No source runs and the webhook's `send` is replaced, so nothing connects to these addresses.
const loaded = loadConfig(
  [
    '--kafka.server=simulated.invalid:9092',
    '--alert.webhook=http://webhook.invalid/',
    '--web.external-url=http://exporter.invalid',
  ],
  {},
)
if (!loaded.ok) throw new Error(loaded.message)
const { config } = loaded
const families = familiesOf(config, build).filter(({ name }) => familyNames.has(name))
if (families.length !== familyNames.size) throw new Error('a metric family that the simulator reads is gone')

/** Every request makes the store judge. The invariants ask many questions at one instant, for which once is enough. */
class OnceJudgingStore extends Store {
  isJudged = false

  override tick(): void {
    if (!this.isJudged) super.tick()
  }
}

export interface ExporterSetup {
  readonly clock: Clock
  readonly bootstrapServers: readonly string[]
  readonly canaryTopic: string | undefined
  /** Polls the sources on which a turn depends. */
  readonly refresh: (readTwice: readonly FactName[]) => Promise<void>
  readonly keepsJournal?: boolean
}

export class Exporter {
  /** What the webhook has received. */
  readonly messages: EventOf<'message'>[] = []
  readonly #sender: AlertSender
  readonly #store: OnceJudgingStore
  readonly #view: View
  readonly #incidents: IncidentLog
  readonly #setup: ExporterSetup
  readonly #journal: JournalEntry[] = []
  #alerts: readonly Alert[] = []

  constructor(setup: ExporterSetup) {
    this.#setup = setup
    this.#store = new OnceJudgingStore({ clock: setup.clock, ...this.#settings(setup.canaryTopic) })
    const incidents = new IncidentLog(this.#store)
    this.#incidents = incidents
    this.#sender = this.#senderOf(incidents)
    const effects = {
      refresh: () => Promise.resolve().then(() => setup.refresh(progressSources(this.#store.state))),
      save: () => Promise.resolve(),
      record: () => undefined,
      shortenCanaryInterval: () => undefined,
    }
    this.#view = viewOf(config, this.#store, logger, build, undefined, undefined, effects, incidents.recorder)
    if (setup.keepsJournal !== true) return
    const journal = new Journal()
    this.#store.subscribe((after, before) => {
      for (const entry of journal.entries(before, after)) this.#journal.push({ ...entry, at: after.at.wall })
    })
  }

  /** The entries since the last call. */
  takeJournal(): readonly JournalEntry[] {
    return this.#journal.splice(0)
  }

  async saveState(path: string): Promise<void> {
    this.#store.catchUp()
    await this.stateFileAt(path, fail).flush(writeDeadlineMs)
  }

  async loadState(path: string): Promise<void> {
    await this.stateFileAt(path, fail).load()
  }

  protected stateFileAt(path: string, onWarning: (text: string) => void): StateFile {
    const [store, { clock }, { recorder }] = [this.#store, this.#setup, this.#incidents]
    const sections = [
      outageSection(store, clock),
      failoverSection(store),
      incidentSection(recorder, store),
      availabilitySection(recorder.availability),
      dataLossSection(store, clock),
      turnSection(store, clock),
      this.#sender.section,
    ]
    const warn = (message: string, fields: object): void => onWarning(`${message} ${JSON.stringify(fields)}`)
    return new StateFile(path, sections, { clock, clusterId: () => clusterId, warn })
  }

  protected get parts() {
    const store: Store = this.#store
    return { store, incidents: this.#incidents, sender: this.#sender, view: this.#view }
  }

  #senderOf(incidents: IncidentLog): AlertSender {
    if (config.alerts === undefined) throw new Error('the flags name no receiver')
    const sender = new AlertSender(config, config.alerts, () => undefined, { incidents })
    for (const { endpoint } of sender.receivers) {
      endpoint.send = ({ body }) => {
        this.messages.push({ ...readMessage(body), at: this.#setup.clock().wall })
        return Promise.resolve({ ok: true, json: undefined, aheadMs: 0 })
      }
    }
    return sender
  }

  #settings(canaryTopic: string | undefined) {
    const { bootstrapServers } = this.#setup
    return { bootstrapServers, brokerRetentionMs: config.kafka.brokerRetentionMs, canaryTopic }
  }

  get pace(): 'calm' | 'alert' {
    return this.#store.mode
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

  /** The real sources number their rows by this object. After a restart it is the one from the state file. */
  get layout(): Layout | undefined {
    return this.#store.state.history.topology?.partitions.layout
  }

  async tick(): Promise<void> {
    this.#store.tickIfDue()
    if (this.#sender.isDue(this.#setup.clock())) this.#store.catchUp()
    await this.#sender.tick(this.#store.state)
  }

  reload(canaryTopic: string | undefined): void {
    this.#store.reconfigure(this.#settings(canaryTopic))
  }

  /** Judges once, and lets `read` ask any number of questions. */
  atOneInstant(read: () => void): void {
    this.#store.tick()
    this.#store.isJudged = true
    try {
      read()
    } finally {
      this.#store.isJudged = false
    }
  }

  status(): Status {
    return this.#view.status()
  }

  mayStop(query: string): StopAnswer {
    return understood(query, this.#view.mayStop(new URLSearchParams(query)))
  }

  async takeTurn(query: string): Promise<StopAnswer> {
    const caller = { name: 'operator', signal: new AbortController().signal }
    return understood(query, await this.#view.takeTurn(new URLSearchParams(query), caller))
  }

  async releaseTurn(query: string): Promise<void> {
    await this.#view.releaseTurn(new URLSearchParams(query), { name: 'operator' })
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

  /** What `check` would say with the facts that this exporter has. */
  check(): Pick<Status, 'level' | 'summary'> {
    const { state } = this.#store
    const observation = {
      state,
      zookeeperServers: [],
      hasSparedBrokers: false,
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

function fail(text: string): never {
  throw new Error(text)
}

function understood(query: string, answer: StopAnswer | undefined): StopAnswer {
  if (answer === undefined) throw new Error(`may-stop rejects the query ${query}`)
  return answer
}
