/**
 * The store: the only shared state. It accepts facts (poll results) from the sources that poll the cluster, judges them
 * (derives the verdicts), and notifies listeners of each new state.
 *
 * While the cluster is steady (engine/steady.ts), a fact that repeats the last one is not judged at once. The store
 * keeps each source's newest repeat, and catches up before anything else happens: a new fact, a request, or a fact
 * going stale. So a change is judged as promptly, and from the same state, as if every repeat had been judged.
 *
 * While the cluster is not steady, repeats are judged about once a second. Just after a change, every repeat is judged
 * (`#isRedundant`).
 */
import { isDeepStrictEqual } from 'node:util'
import type { ClientFiles } from '../model/settings/client-files.ts'
import type { GroupLimits } from '../model/settings/group-limits.ts'
import type { Clock, Instant } from '../model/time/instant.ts'
import type { PodRestart, ServerPods } from '../model/facts/pods.ts'
import type { SourceStatus } from '../model/source-status.ts'
import type { ClockStep, WithClockSteps } from '../model/time/time-shift.ts'
import type { Topology } from '../model/facts/topology.ts'
import { departingBrokers, type Turn } from '../model/records/turns.ts'
import { emptyView, factNames, type FactName, type Facts, type Observed, type View } from '../model/view.ts'
import type { ServiceName } from '../model/facts/service.ts'
import type { PollReport } from '../collect/sources/runner.ts'
import { SourceCounters } from '../collect/sources/source-status.ts'
import { judge, type Judgement } from './judgement.ts'
import { firstHistory, forgetSource, type History } from './history.ts'
import { withMaintenance } from './tracking/faults/maintenance.ts'
import { nextTurns, serversInMaintenance } from './tracking/turn-phases.ts'
import { bulkPaceMode, hasJustChanged, paceMode } from './pace.ts'
import { isAnyWaitOver } from './subjects/brokers/undecided.ts'
import { repeatsTopology } from './subjects/partitions/topology.ts'
import { nextPodRestarts } from './tracking/pod-restarts.ts'
import { steadyUntil } from './steady.ts'
import { withCosts } from './tracking/failovers/costs.ts'
import { nextDowntime, noDowntime, shiftDowntime } from './tracking/downtime/downtime.ts'
import { nextChanges, noChanges, shiftChanges, type Changes } from './tracking/changes/changes.ts'
import type { ChangeRecord } from '../model/records/changes.ts'
import type { Downtime, DowntimeRecord } from './records/downtime.ts'
import { maxJudgementGapMs, nextLedger, emptyLedger, type Ledger } from './tracking/ledger/ledger.ts'
import { isSameCondition, nextConditions } from './tracking/faults/conditions.ts'
import { decidesFailover } from './subjects/quorum/metadata-mode.ts'
import {
  nextFailovers,
  noFailovers,
  shiftFailovers,
  withoutSource,
  type FailoverHistory,
} from './tracking/failovers/failovers.ts'
import { sourceOfKind } from './tracking/failovers/server-loss.ts'
import { shiftSituation } from './time-shift.ts'
import { ClockSteps } from './clock-steps.ts'
import { withFailures } from './tracking/episodes/failures.ts'
import { nextInterruptions } from './tracking/episodes/interruptions.ts'
import { repeatWithinMs } from './subjects/episodes/recurrence.ts'
import {
  failuresByBroker,
  noEpisodes,
  type EpisodeRecord,
  type EpisodeRecords,
} from './subjects/episodes/server-episodes.ts'
import type { ConditionState, Interruption } from './records/faults.ts'
import { applyNewFact } from './update/apply-fact.ts'
import { nextLifecycles } from './tracking/server-lifecycle/lifecycles.ts'
import { nextRepeatedErrors } from './tracking/repeated-errors.ts'
import type { Situation } from './situation.ts'
import { nextEpisodeRecords } from './tracking/episodes/episodes.ts'
import { mayLosePackets } from './subjects/episodes/own-trouble.ts'
import { haveAllRecovered, pagesAmong, type Firing } from './tracking/alert-lifecycle/recovery.ts'
import { withoutMemoriesOf, type Memory } from './memories.ts'
import { checkMemories, failingServersOf } from '../checks/all.ts'

export interface State extends WithClockSteps {
  readonly at: Instant
  readonly view: View
  readonly history: History
  readonly judgement: Judgement
  readonly failingServers: Situation['failingServers']
  readonly conditions: readonly ConditionState[]
  readonly turns: readonly Turn[]
  readonly pods?: ServerPods | undefined
  readonly podRestarts?: readonly PodRestart[] | undefined
  readonly failovers: FailoverHistory
  readonly ledger: Ledger
  readonly downtime: Downtime
  readonly changes: Changes
  /** The configured bootstrap servers, as `host:port`. */
  readonly bootstrapServers: readonly string[]
  readonly clientFiles?: ClientFiles | undefined
  /** Source name -> status, in the order in which the sources were added. */
  readonly sources: ReadonlyMap<string, SourceStatus>
  readonly repeatedErrors?: Situation['repeatedErrors']
  readonly recoveredAlerts?: Situation['recoveredAlerts']
  readonly interruptions?: Situation['interruptions']
}

export interface StoreOptions {
  readonly clock: Clock
  readonly bootstrapServers: readonly string[]
  readonly clientFiles?: ClientFiles | undefined
  /** How long the exporter remembers a broker after the metadata last listed it. */
  readonly brokerRetentionMs: number
  readonly declaredService?: ServiceName | undefined
  /** See `View.canaryTopic`. */
  readonly canaryTopic?: string | undefined
  readonly groupLimits?: GroupLimits | undefined
  readonly topicLimits?: View['topicLimits']
  /** If set, every fact is judged at once. Tests use this mode as the reference. */
  readonly judgesAlways?: boolean
}

/** Whether ZooKeeper has lost its quorum, and the cluster is not known to run in KRaft mode. */
export function isZookeeperQuorumLost({ history, judgement }: State): boolean {
  return history.mode !== 'kraft' && judgement.quorums.get('zookeeper')?.available === false
}

/** The state that an earlier process saved, ready to be applied to this process's history. */
export interface Snapshot extends Pick<View, 'knownBrokers'> {
  readonly conditions: readonly ConditionState[]
  readonly quorums: History['quorums']['restored']
  readonly applyTo: (history: History) => History
}

/**
 * The longest interval between two judgements of a cluster that is not steady. Verdicts change with time alone, also
 * without a new fact.
 */
export const tickMs = 1_000

/** The sources that return the same object while they have nothing new to report. */
const repeatingSources: ReadonlySet<FactName> = new Set([
  'liveness',
  'logs',
  'coordinators',
  'replicas',
  'epochs',
  'quorum',
  'elr',
  'certificates',
])

/**
 * The sources whose repeated facts do not change the history, so that a repeat only needs to update the view.
 */
const inertSources: ReadonlySet<FactName> = new Set(['logs', 'coordinators', 'epochs', 'elr', 'certificates'])

/** These sources poll several times a second. Their repeats are judged at most once in `minRepeatIntervalMs`. */
const frequentSources: ReadonlySet<FactName> = new Set(['liveness', 'logs', 'topology'])
const minRepeatIntervalMs = 900

/** If the two clocks drift apart by more than this between two judgements, the system clock was set. */
const maxClockDriftMs = 100
/**
 * How many clock steps the state keeps. This is enough, because every consumer of the list reads new steps within
 * seconds.
 */
const maxClockSteps = 100

/**
 * For this long after the start, a restored condition is kept even if no fact confirms it. The source that would
 * confirm it may not have polled yet. Every source polls within this time.
 */
const startupGraceMs = 30_000

type Listener = (after: State, before: State) => void

type ViewAndHistory = Pick<State, 'view' | 'history'>

/** A fact, and the time at which the store received it. */
interface Arrival {
  readonly name: FactName
  readonly observed: Observed<unknown>
  readonly at: Instant
  /** The fact is a repeat of one of the `inertSources`. */
  readonly isInert: boolean
}

/** The result of one source's poll. */
export interface Report extends PollReport {
  readonly name: FactName
}

export class Store {
  #state: State
  #alertedAt: number
  #options: StoreOptions & { readonly memories: readonly Memory[] }
  readonly #counters = new Map<FactName, SourceCounters>()
  readonly #listeners: Listener[] = []
  readonly #clockSteps = new ClockSteps()
  #snapshot: Snapshot | undefined
  /** Conditions restored from the state file that have not been confirmed since the start. */
  #restoredConditions: readonly ConditionState[] = []
  #startupEndsAt = -Infinity
  /** The critical alerts that are firing. */
  #pages: readonly Firing[] = []
  /** Judgements may be postponed before this time (`mono` ms), unless a fact goes stale. */
  #steadyUntil = -Infinity
  /** Each source's newest repeat that has not been judged yet, in the order of arrival. */
  readonly #postponed = new Map<FactName, Arrival>()
  /** When a judgement was last postponed. Undefined if the state is up to date. */
  #postponedAt: Instant | undefined

  constructor(options: StoreOptions) {
    this.#options = { ...options, memories: checkMemories }
    const at = options.clock()
    const history = firstHistory(at)
    this.#alertedAt = at.mono
    const { canaryTopic, groupLimits, topicLimits } = options
    const view: View = { ...emptyView, canaryTopic, groupLimits, topicLimits }
    const judgement = judge(view, history, at)
    const conditions = nextConditions([], view, judgement, at, () => true)
    const { bootstrapServers, clientFiles } = options
    this.#state = {
      at,
      view,
      history,
      judgement,
      failingServers: [],
      conditions,
      turns: [],
      failovers: noFailovers,
      ledger: emptyLedger,
      downtime: noDowntime,
      changes: noChanges,
      bootstrapServers,
      clientFiles,
      sources: new Map(),
    }
  }

  /** While the cluster is steady, the timestamps in the state may be 5 s old. `catchUp` and `tick` renew them. */
  get state(): State {
    return this.#state
  }

  get mode(): 'calm' | 'alert' {
    return paceMode(this.#state.history, this.#alertedAt, this.#options.clock().mono)
  }

  bulkMode(name: FactName): 'calm' | 'alert' {
    return bulkPaceMode(name, this.#state.history, this.#alertedAt, this.#options.clock().mono)
  }

  /**
   * Restores a snapshot from the state file. Its history is applied only when the first liveness or topology fact
   * arrives, so that no verdict is based on the file alone. Pass undefined to discard a snapshot, for example if it is
   * from another cluster.
   */
  restoreSnapshot(snapshot: Snapshot | undefined): void {
    this.catchUp()
    const { view, history } = this.#state
    const { knownBrokers = view.knownBrokers, conditions = [], quorums } = snapshot ?? {}
    this.#snapshot = snapshot
    this.#restoredConditions = conditions
    this.#startupEndsAt = this.#options.clock().mono + startupGraceMs
    this.#state = { ...this.#state, conditions: [] }
    this.#change(() => ({
      view: { ...view, knownBrokers },
      history: { ...history, quorums: { ...history.quorums, restored: quorums } },
    }))
  }

  /** Restores the failovers and the downtime of an earlier process. The counters start at zero in each process. */
  restoreFailovers(
    { records, seen }: Pick<FailoverHistory, 'records' | 'seen'>,
    downtime: DowntimeRecord = noDowntime,
  ): void {
    this.#now()
    // Remove a server from an ongoing failover if its source is now disabled, because its return would never be
    // reported.
    const known = records.map((record) => {
      const watched = record.members.filter(({ kind }) => this.#counters.has(sourceOfKind[kind]))
      return record.until === undefined ? { ...record, members: watched } : record
    })
    const failovers = { ...noFailovers, records: known.filter(({ members }) => members.length > 0), seen }
    this.#restore({ failovers, downtime: { ...noDowntime, ...downtime } })
  }

  /** Restores the changes that an earlier process has recorded. The next metadata ends the time that was not watched. */
  restoreChanges(record: ChangeRecord): void {
    this.catchUp()
    this.#restore({ changes: { ...noChanges, ...record } })
  }

  /** Replaces one list in all records of episodes by that of an earlier process. `restored` is by `lifecycleKey`. */
  restoreEpisodes<List extends 'episodes' | 'failures'>(
    list: List,
    restored: ReadonlyMap<string, EpisodeRecord[List]>,
  ): void {
    const known = this.#state.history.episodes
    const records = [...new Set([...known.keys(), ...restored.keys()])].map(
      (key) =>
        [key, { ...(known.get(key) ?? noEpisodes), instability: undefined, [list]: restored.get(key) ?? [] }] as const,
    )
    this.restoreHistory({ episodes: new Map(records) })
  }

  restoreInterruptions(recent: readonly Interruption[]): void {
    this.catchUp()
    this.#restore({ interruptions: recent.length === 0 ? undefined : { recent } })
  }

  /** Call after the failovers are restored from a file that was written at this time (Unix ms). */
  continueFrom(writtenAt: number): void {
    const step = this.#clockSteps.sinceWriting(writtenAt, this.#now())
    // Forget earlier clock steps, because they do not apply to the restored state.
    this.#restore({ clockSteps: [] })
    if (step !== undefined) this.#publish(step)
  }

  /** Reads the clock. If it was set, moves the state with it first, so that no verdict or listener sees a jump. */
  #now(): Instant {
    const now = this.#options.clock()
    const step = this.#clockSteps.between(this.#state.at, now)
    if (step === undefined) return now
    this.catchUp()
    const { failovers } = this.#state
    this.#restore({ ...shiftSituation(this.#state, step), failovers })
    this.#publish(step)
    return now
  }

  #publish(step: ClockStep): void {
    const { failovers, downtime, changes, clockSteps = [] } = this.#state
    this.#restore({
      failovers: shiftFailovers(failovers, step),
      downtime: shiftDowntime(downtime, step),
      changes: shiftChanges(changes, step),
      clockSteps: [...clockSteps, step].slice(-maxClockSteps),
    })
  }

  /** Merges restored state into the history. Listeners are not notified, because nothing new has happened. */
  restoreHistory(restored: Partial<History>): void {
    this.catchUp()
    this.#restore({ history: { ...this.#state.history, ...restored } })
  }

  #restore(restored: Partial<State>): void {
    this.#state = { ...this.#state, ...restored }
    this.#steadyUntil = -Infinity
  }

  /** Replaces the turns with a list that answers/turns/turns.ts has computed. */
  setTurns(turns: readonly Turn[]): void {
    this.#change((state) => state, turns)
  }

  setPods(pods: ServerPods | undefined): void {
    this.#restore({ pods })
    this.tick()
  }

  /** Takes the alerts that the outputs have firing, because the status is not OK while a critical one outlasts its fault. */
  setFiringAlerts(firing: readonly Firing[]): void {
    const pages = pagesAmong(firing)
    if (isDeepStrictEqual(pages, this.#pages)) return
    this.catchUp()
    this.#pages = pages
    this.tick()
  }

  subscribe(listener: Listener): void {
    this.#listeners.push(listener)
  }

  /** Registers a source, so that its status appears in `State.sources`. */
  addSource(name: FactName, maxAgeMs: number): SourceCounters {
    const counters = new SourceCounters(name, maxAgeMs)
    this.#counters.set(name, counters)
    this.tick()
    return counters
  }

  /** Unregisters a source that a reload has disabled, and drops its fact, which would otherwise never go stale. */
  removeSource(name: FactName): void {
    this.catchUp()
    this.#counters.delete(name)
    const { wall } = this.#now()
    this.#restore({ failovers: withoutSource(this.#state.failovers, name, wall) })
    this.#change(({ view, history }) => ({
      view: { ...view, [name]: undefined },
      history: { ...forgetSource(history, name), memories: withoutMemoriesOf(name, checkMemories, history.memories) },
    }))
  }

  /** Applies reloaded settings. The history stays. */
  reconfigure(options: Omit<StoreOptions, 'clock'>): void {
    this.#options = { ...this.#options, ...options }
    this.#state = { ...this.#state, bootstrapServers: options.bootstrapServers, clientFiles: options.clientFiles }
    const { canaryTopic, groupLimits, topicLimits } = options
    this.#change(({ view: before, history }) => {
      const view = { ...before, canaryTopic, groupLimits, topicLimits }
      // The canary's partitions are never an outage, so all partitions are judged anew, also those of stale metadata.
      const isOutdated = canaryTopic !== before.canaryTopic && history.topology !== undefined
      return isOutdated ? applyNewFact(history, view, 'topology', this.#now(), this.#options) : { view, history }
    })
  }

  /** Switches to alert pace (shorter poll intervals) before the cause is known, for example when a socket closes. */
  alert(): void {
    this.#alertedAt = this.#options.clock().mono
  }

  accept<Name extends FactName>(name: Name, report: PollReport<Facts[Name]>): void {
    this.acceptAll([{ name, ...report }])
  }

  /** Accepts the reports of different sources, and judges once. */
  acceptAll(all: readonly Report[]): void {
    const now = this.#now()
    const reports = all.every((report) => this.#isRedundant(report, now)) ? [] : all
    const canWait = reports.every((report) => this.#mayPostpone(now) && this.#isRepeat(report))
    try {
      if (!canWait) this.catchUp()
    } finally {
      for (const report of all) this.#counters.get(report.name)?.polled(report, now)
    }
    for (const report of reports) {
      const { name, fact, startedAt } = report
      this.#postponedAt = now
      if (fact === undefined) continue
      const isInert = inertSources.has(name) && this.#isRepeat(report)
      // Delete first, to keep the map in the order of arrival.
      this.#postponed.delete(name)
      this.#postponed.set(name, { name, observed: { value: fact, at: startedAt }, at: now, isInert })
    }
    if (!canWait) this.catchUp()
  }

  #lastFact(name: FactName): Observed<unknown> | undefined {
    return this.#postponed.get(name)?.observed ?? this.#state.view[name]
  }

  #isRepeat({ name, fact }: Report): boolean {
    if (fact === undefined) return false
    if (name === 'topology') return this.#isSameTopology(fact as Topology)
    return fact === this.#lastFact(name)?.value && repeatingSources.has(name)
  }

  /**
   * Whether a report may be dropped, because it repeats a fact that is less than a second old. Just after a change,
   * every poll counts: a repeat then shows that the change was no clean shutdown, or that no leader has been elected.
   */
  #isRedundant(report: Report, now: Instant): boolean {
    const { name, startedAt, isRequested = false } = report
    const sinceLastMs = startedAt.mono - (this.#lastFact(name)?.at.mono ?? -Infinity)
    if (isRequested || !frequentSources.has(name) || sinceLastMs >= minRepeatIntervalMs) return false
    return !hasJustChanged(this.#state.history, this.#alertedAt, now.mono) && this.#isRepeat(report)
  }

  /** Judges now, without a new fact, because facts go stale as time passes. Call this before answering a request. */
  tick(): void {
    this.#change(({ view, history }, now) => {
      // Apply the last probes again once the wait for an undecided broker is over. Partitions are judged only with a
      // fact, and a crash must not stay unknown until the next fact arrives.
      const isDue = view.liveness !== undefined && isAnyWaitOver(history.undecidedBrokers, now.mono)
      return isDue ? applyNewFact(history, view, 'liveness', now, this.#options) : { view, history }
    })
  }

  /** Call once a second. Judges unless a fact has just been judged, or the cluster is steady. */
  tickIfDue(): void {
    const now = this.#now()
    if (now.mono - (this.#postponedAt ?? this.#state.at).mono < tickMs) return
    if (this.#mayPostpone(now)) this.#postponedAt = now
    else this.tick()
  }

  /**
   * Whether the next judgement may be postponed. Catches up first if the time for which the cluster is known to be
   * steady has run out, which may extend that time.
   */
  #mayPostpone(now: Instant): boolean {
    if (this.#options.judgesAlways === true || this.mode === 'alert') return false
    if (now.mono >= this.#steadyUntil) this.catchUp()
    if (now.mono >= this.#steadyUntil || hasClockMoved(this.#state.at, now)) return false
    return !factNames.some((name) => this.#isStale(name, this.#lastFact(name), now))
  }

  #isSameTopology(topology: Topology): boolean {
    const { view, history } = this.#state
    return (
      view.topology !== undefined &&
      repeatsTopology(view.topology.value, topology, history.mode === 'kraft' || !view.service.hasController)
    )
  }

  /** Makes the postponed judgement, if there is one, as of the time at which it was last postponed. */
  catchUp(): void {
    const at = this.#postponedAt
    if (at === undefined) return
    const arrivals = [...this.#postponed.values()]
    this.#postponed.clear()
    this.#postponedAt = undefined
    let known: ViewAndHistory = this.#state
    const errors: unknown[] = []
    for (const arrival of arrivals) {
      const { name, observed, isInert } = arrival
      try {
        // The last arrival is always applied, because that also drops from the history what has expired.
        known =
          isInert && arrival !== arrivals.at(-1)
            ? { view: { ...known.view, [name]: observed }, history: known.history }
            : this.#apply(known, arrival)
      } catch (error) {
        // A fact that causes an exception must not take the facts of other sources with it.
        errors.push(error)
      }
    }
    this.#update(known, at)
    if (errors.length === 0) return
    this.#steadyUntil = -Infinity
    throw errors[0]
  }

  /** Judges now, after a change that no source has reported. */
  #change(change: (state: State, now: Instant) => ViewAndHistory, turns?: readonly Turn[]): void {
    this.catchUp()
    const now = this.#now()
    this.#update(change(this.#state, now), now, turns)
  }

  #apply({ view, history }: ViewAndHistory, { name, observed, at }: Arrival): ViewAndHistory {
    const isFromBrokers = name === 'liveness' || name === 'topology'
    const known = (isFromBrokers ? this.#snapshot?.applyTo(history) : undefined) ?? history
    if (isFromBrokers) this.#snapshot = undefined
    const departing = name === 'topology' && { departingBrokers: departingBrokers(this.#state.turns) }
    return applyNewFact(known, { ...view, [name]: observed, ...departing }, name, at, this.#options)
  }

  #update(known: ViewAndHistory, at: Instant, currentTurns: readonly Turn[] = this.#state.turns): void {
    const before = this.#state
    this.#steadyUntil = -Infinity
    const fresh = this.#withoutStaleFacts(known.view, at)
    const sources = new Map([...this.#counters].map(([name, counters]) => [name, counters.status]))
    const { history, judgement } = judgeWithLifecycles(before, fresh, known.history, at)
    const failingServers = failingServersOf({ at, view: fresh, history, judgement })
    const facts = { at, view: fresh, history, judgement, failingServers }
    const turns = nextTurns(currentTurns, facts)
    const isNeeded = (kind: 'zookeeper' | 'kraft'): boolean => decidesFailover({ history }, kind)
    const adding = history.partitions?.reassignments.adding.value
    const measured = nextConditions(
      [...before.conditions, ...this.#restoredConditions],
      fresh,
      judgement,
      at,
      isNeeded,
      adding,
      mayLosePackets(history.lives, history.episodes, fresh.liveness?.value.delayed, at.mono),
    )
    const { pods } = before
    const podRestarts =
      pods && nextPodRestarts(before.podRestarts ?? [], { ...facts, conditions: measured, turns, pods })
    const conditions = withMaintenance(before.conditions, measured, facts, serversInMaintenance({ turns, podRestarts }))
    const isStarting = at.mono < this.#startupEndsAt
    this.#restoredConditions = this.#restoredConditions.filter(
      (restored) => isStarting && !conditions.some((current) => current.holds && isSameCondition(current, restored)),
    )
    const observed = { ...facts, conditions, turns, podRestarts }
    const situation = withEpisodes(observed, nextEpisodeRecords(observed, before.at.mono))
    const ledger = nextLedger(before.ledger, before, situation)
    const followed = nextFailovers(before.failovers, before, { ...situation, ledger })
    const downtime = nextDowntime(before.downtime, before, { ...situation, ledger, failovers: followed, sources })
    const records = withCosts(followed.records, before.downtime, downtime)
    const failovers = records === followed.records ? followed : { ...followed, records }
    const tracked = {
      ...before,
      ...withEpisodes(situation, withFailures(situation, failovers.records)),
      failovers,
      ledger,
      downtime,
      changes: nextChanges(before.changes, before, situation),
      interruptions: nextInterruptions(before, { ...situation, ledger }),
      sources,
    }
    const judged = { ...tracked, recoveredAlerts: haveAllRecovered(this.#pages, tracked) ? this.#pages : undefined }
    const repeatedErrors = nextRepeatedErrors(judged)
    this.#state = repeatedErrors === before.repeatedErrors ? judged : { ...judged, repeatedErrors }
    for (const listener of this.#listeners) listener(this.#state, before)
    // Set last, so that after an exception the next tick judges again.
    if (this.mode === 'calm' && !isStarting) this.#steadyUntil = postponableUntil(this.#state)
  }

  #withoutStaleFacts(view: View, now: Instant): View {
    const stale = factNames.filter((name) => this.#isStale(name, view[name], now))
    return stale.length === 0 ? view : { ...view, ...Object.fromEntries(stale.map((name) => [name, undefined])) }
  }

  /** A fact without a registered source has no age limit. */
  #isStale(name: FactName, fact: Observed<unknown> | undefined, now: Instant): boolean {
    return fact !== undefined && now.mono - fact.at.mono > (this.#counters.get(name)?.maxAgeMs ?? Infinity)
  }
}

/**
 * Judges, advances the server lifecycles, and judges again if they have changed. The lifecycles need the verdicts, and
 * an exit cause in a lifecycle in turn proves that a broker is down.
 */
function judgeWithLifecycles(before: State, view: View, known: History, at: Instant) {
  const { failingServers, conditions, turns, podRestarts, failovers, repeatedErrors } = before
  const judgement = judge(view, known, at)
  const lifecycles = nextLifecycles(
    { at, view, history: known, judgement, failingServers, conditions, turns, podRestarts, failovers, repeatedErrors },
    before.judgement,
  )
  if (lifecycles === known.lives) return { history: known, judgement }
  const history = { ...known, lives: lifecycles }
  return { history, judgement: judge(view, history, at) }
}

function withEpisodes<Known extends Situation>(situation: Known, episodes: EpisodeRecords): Known {
  const { history } = situation
  return episodes === history.episodes ? situation : { ...situation, history: { ...history, episodes } }
}

/** Until when (`mono` ms) the judgements after this state may be postponed. */
function postponableUntil(state: State): number {
  const { at, view, history, failovers, sources } = state
  const isFailing = (name: FactName): boolean => view[name] !== undefined && (sources.get(name)?.failures ?? 0) > 0
  if (failovers.records.some(({ until }) => until === undefined) || factNames.some(isFailing)) return -Infinity
  const runEnds = [...failuresByBroker(history.episodes).values()].map(
    (failures) => (failures.at(-1)?.until ?? at.mono) + repeatWithinMs,
  )
  // A longer gap between two judgements would be recorded as a pause of the exporter.
  return Math.min(steadyUntil(state), at.mono + maxJudgementGapMs, ...runEnds)
}

function hasClockMoved(before: Instant, now: Instant): boolean {
  return Math.abs(now.wall - before.wall - (now.mono - before.mono)) > maxClockDriftMs
}
