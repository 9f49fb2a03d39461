/**
 * Runs the sources (pollers) of one cluster. After a reload, it restarts only the sources whose settings have changed.
 * It keeps the brokers' gates (request limiters) and unanswered logins.
 */
import { isSameExceptCredentials } from '../config/comparison.ts'
import type { Config } from '../config/config.ts'
import type { Clock } from '../model/time/instant.ts'
import type { Liveness } from '../model/facts/liveness.ts'
import { factNames, sources, type FactName, type Pace, type Scraper } from '../model/sources.ts'
import { isScraped, overload } from '../collect/net/event-loop.ts'
import { BrokerSource } from '../collect/sources/broker-source.ts'
import { CanarySource } from '../collect/sources/canary/canary.ts'
import { isLarge, sliceToJudge } from '../collect/sources/capacity.ts'
import {
  ClusterAccess,
  createCatchUp,
  createGates,
  createLogins,
  creators,
  settingsOf,
  type Creators,
  type SourceDeps,
} from './create-sources.ts'
import { refresh, type Refreshable } from '../collect/sources/refresh.ts'
import { Runner, type PollReport } from '../collect/sources/runner.ts'
import { PollsBeforeScrapes, ScrapeSchedules } from '../collect/sources/scrape-schedule.ts'
import type { SourceCounters } from '../collect/sources/source-status.ts'
import { mayLackHeap } from '../checks/all.ts'
import { isZookeeperQuorumLost, type State, type Store } from '../engine/store.ts'
import { triggered } from '../engine/pace.ts'
import { progressSources } from '../engine/questions/what-if/freshness.ts'
import { ProbeHandover } from './probe-handover.ts'
import { maxWaitMs, ReportBatch } from './report-batch.ts'

export interface RunningSourcesDeps extends Pick<SourceDeps, 'paceOf' | 'isOneShot' | 'incidentBeganAt'> {
  readonly clock: Clock
  readonly warn: SourceDeps['warn']
  readonly onError: (source: FactName, error: unknown) => void
  /** Called if reloaded bootstrap servers belong to another cluster. None of their facts has reached the store. */
  readonly onOtherCluster: (ids: { readonly before: string; readonly now: string }) => void
  /** Whether a request for topic configs could block a broker's thread. By default: if ZooKeeper's quorum is lost. */
  readonly mayBlockBroker?: (state: State) => boolean
}

type AnyRunner = Refreshable & Pick<Runner<unknown>, 'start' | 'trigger' | 'pollsWithin' | 'stop'>

export class RunningSources {
  readonly #store: Store
  readonly #deps: RunningSourcesDeps
  readonly #access: ClusterAccess
  readonly #gates: SourceDeps['gates']
  readonly #catchUp = createCatchUp()
  readonly #logins: SourceDeps['logins']
  readonly #runners = new Map<FactName, AnyRunner>()
  /** The counters of each source. They outlive a restart of their source. */
  readonly #counters = new Map<FactName, SourceCounters>()
  readonly #schedules = new ScrapeSchedules()
  readonly #batch = new ReportBatch(
    (reports) => this.#store.acceptAll(reports),
    () => [...this.#runners.values()].filter((runner) => runner.pollsWithin(maxWaitMs)).length,
  )
  #config: Config
  #canary: CanarySource | undefined
  #handover: ProbeHandover | undefined
  #startedAt = 0
  #phase: 'created' | 'running' | 'stopped' = 'created'

  constructor(config: Config, store: Store, deps: RunningSourcesDeps) {
    this.#config = config
    this.#store = store
    this.#deps = deps
    this.#access = new ClusterAccess(config, deps.warn)
    this.#gates = createGates(
      deps,
      () => store.state.view,
      () => isZookeeperQuorumLost(store.state),
      (broker) => mayLackHeap(store.state, broker),
      this.#catchUp,
    )
    this.#logins = createLogins(
      () => this.#config,
      () => store.state.view,
    )
    this.#add(factNames, config)
  }

  get gates(): Pick<
    SourceDeps['gates'],
    'withheldSubjects' | 'isAnyUnanswered' | 'isAnyWaitingForDisk' | 'isAnyWaitingForZookeeper'
  > {
    return this.#gates
  }

  get canary(): CanarySource | undefined {
    return this.#canary
  }

  /** Whether the probes have been restarted, and have not yet confirmed what the store knows. */
  get isHandingOver(): boolean {
    return this.#handover?.isOver === false
  }

  start(): void {
    this.#phase = 'running'
    this.#startedAt = performance.now()
    for (const runner of this.#runners.values()) runner.start(this.#startedAt)
  }

  async stop(): Promise<void> {
    this.#batch.flush()
    this.#phase = 'stopped'
    this.#access.capacityShare?.release()
    const stopped = [...this.#runners.values()].reverse().map((runner) => runner.stop())
    this.#gates.close()
    this.#logins.close()
    await Promise.all(stopped)
  }

  trigger(name: FactName): void {
    this.#runners.get(name)?.trigger()
  }

  /**
   * Records a scrape. This causes no poll now, but if the client scrapes regularly, a poll precedes each of its later
   * scrapes.
   */
  noteScrape(scraper: Scraper): void {
    this.#schedules.visit(scraper, performance.now())
  }

  /** Polls the sources whose facts a change has probably outdated, and notes which replicas advance. */
  pollOnChanges(before: State, after: State): void {
    this.#catchUp.observe(after.view)
    for (const name of triggered(before.history, after.history)) this.trigger(name)
    // These sources read nothing while the topology is stale, so they need a poll even if it returns unchanged.
    if (before.view.topology === undefined && after.view.topology !== undefined)
      for (const name of ['offsets', 'groups'] as const) this.trigger(name)
  }

  refresh(requestedAt: number, deadlineMs: number | undefined, further?: readonly FactName[]): Promise<unknown> {
    return refresh(
      this.#runners,
      this.#deps.clock,
      requestedAt,
      deadlineMs,
      progressSources(this.#store.state),
      further,
    )
  }

  /** Calls must not overlap. */
  async reconfigure(config: Config): Promise<void> {
    // No report of an old source may reach the store after its removal or handover.
    this.#batch.flush()
    const before = this.#config
    this.#config = config
    const { kafka } = this.#access
    this.#access.update(config)
    if (this.#access.kafka !== kafka) this.#gates.reconnect()
    const changed = factNames.filter(
      (name) =>
        before.sources[name] !== config.sources[name] ||
        !isSameExceptCredentials(settingsOf(name, before), settingsOf(name, config)),
    )
    if (changed.includes('liveness'))
      this.#handover = new ProbeHandover(this.#store.state, before, config, this.#deps.clock, this.#handover)
    // Ignore `fromStart` if logs were already followed, so that the lines that were read before the reload are not
    // counted again.
    const logs = { ...config.logs, fromStart: config.logs.fromStart && !before.sources.logs }
    await Promise.all(changed.map((name) => this.#restart(name, { ...config, logs })))
  }

  /** Waits for the old source to close, because the new log source reads the positions that the old one writes. */
  async #restart(name: FactName, config: Config): Promise<void> {
    await this.#runners.get(name)?.stop()
    if (this.#phase === 'stopped') return
    if (name === 'canary') this.#canary = undefined
    if (config.sources[name]) {
      this.#add([name], config)
      return
    }
    this.#runners.delete(name)
    if (this.#counters.delete(name)) this.#store.removeSource(name)
  }

  #add(names: readonly FactName[], config: Config): void {
    const create = creators(config, this.#access, {
      clock: this.#deps.clock,
      warn: this.#deps.warn,
      gates: this.#gates,
      logins: this.#logins,
      isOneShot: this.#deps.isOneShot,
      paceOf: this.#deps.paceOf,
      incidentBeganAt: this.#deps.incidentBeganAt,
      trigger: (name) => this.trigger(name),
      alert: (name) => {
        this.#store.alert()
        this.trigger(name)
      },
      isZooKeeperLost: () => (this.#deps.mayBlockBroker ?? isZookeeperQuorumLost)(this.#store.state),
    })
    for (const name of names) if (config.sources[name]) this.#addRunner(name, create[name])
  }

  #addRunner<Name extends FactName>(name: Name, createSource: Creators[Name]): void {
    const store = this.#store
    const { maxAgeMs } = this.#deps.paceOf?.(name) ?? sources[name].pace
    const counters = this.#counters.getOrInsertComputed(name, () => store.addSource(name, maxAgeMs))
    const source = createSource(counters)
    if (source instanceof CanarySource) this.#canary = source
    counters.expect(source.apis)
    const handover = (): ProbeHandover | undefined =>
      name === 'liveness' && this.isHandingOver ? this.#handover : undefined
    const runner = new Runner(source, {
      clock: this.#deps.clock,
      view: () => handover()?.viewFor(store.state.view) ?? store.state.view,
      mode: () => this.#mode(name, source.pace),
      sliceToReport: () => (this.#config.name === undefined ? undefined : sliceToJudge(name, store.state.view)),
      isScraped,
      responseMs: () => counters.responseMs,
      quotaWaitMs: () => (source instanceof BrokerSource ? source.quotaWaitMs : 0),
      beforeScrapes: sources[name].precedesScrapes && new PollsBeforeScrapes(this.#schedules),
      takeBusyMs: () => counters.takeBusyMs(),
      // A large cluster's facts are judged one by one, because together they would block the event loop too long.
      reportTogether: (report) =>
        handover() === undefined && !isLarge(store.state.view) ? this.#batch.add({ name, ...report }) : undefined,
      report: (report) => {
        const current = handover()
        if (current === undefined) store.accept(name, report)
        else this.#handOver(current, report as PollReport<Liveness>)
      },
      onUnexpectedError: (error) => this.#deps.onError(name, error),
    })
    this.#runners.set(name, runner)
    if (this.#phase === 'running') runner.start(this.#startedAt)
  }

  #handOver(handover: ProbeHandover, report: PollReport<Liveness>): void {
    const outcome = report.fact && handover.take(report.fact)
    if (outcome === undefined) this.#store.accept('liveness', report)
    else if (outcome.kind === 'fact') this.#store.accept('liveness', { ...report, fact: outcome.fact })
    else if (outcome.kind === 'other_cluster') this.#deps.onOtherCluster(outcome)
  }

  /**
   * Chooses between a source's normal poll interval (`calm`) and its short one (`alert`). While a fleet overloads the
   * event loop, only the clusters with a current problem keep the short interval.
   */
  #mode(name: FactName, { isBulk }: Pace): 'calm' | 'alert' {
    const { state } = this.#store
    const mode = isBulk === true ? this.#store.bulkMode(name) : this.#store.mode
    if (mode === 'calm' || this.#config.name === undefined || !overload.holds) return mode
    return state.conditions.some(({ holds }) => holds === true) ? mode : 'calm'
  }
}
