/**
 * Schedules the simulated sources by the paces and triggers of src/model/sources.ts. Each source polls at its own
 * moment of the second, so the facts lag each other, and the outputs may be read between two of them.
 */
import type { KraftQuorum } from '../../../src/model/facts/kraft.ts'
import { sources, type PollTrigger, type FactName, type Facts } from '../../../src/model/sources.ts'
import { sameLayout, type Offsets } from '../../../src/model/facts/topology.ts'
import { hasNewOfflineReplicas } from '../../../src/engine/pace.ts'
import type { Prng } from '../../helpers/prng.ts'
import { refresh, type Exporter } from '../exporter.ts'
import { stepMs, type Cluster, type Voter } from '../kafka/cluster.ts'
import { BrokerFacts } from './brokers.ts'
import { CanaryFacts } from './canary.ts'
import { LogFacts } from './logs.ts'
import { OffsetFacts } from './offsets.ts'
import { ensemble, forwardedQuorum, kraftQuorum, sessions, znodes } from './quorum.ts'
import { instantAt } from './world.ts'

interface Poller {
  readonly name: FactName
  /** When in a second the source polls, and how long it takes to follow a trigger. */
  readonly phaseMs: number
  readonly latencyMs: number
  polledAt: number
  triggeredAt: number
  refreshedAt?: number
  /** The exporter's pace after the source's last poll. */
  lastPace?: 'calm' | 'alert' | undefined
}

/** A stall is read again at once until it is confirmed, which takes this many polls. */
const pollsToConfirmStall = 3
/** For this long after a change, a coarse run skips no poll. */
const exactAfterChangeMs = 1_500

export class Pollers {
  /** The exporters' clock, in ms since the story began. */
  now: number
  readonly brokers: BrokerFacts
  /** All get the same facts. The first one sets the pace. */
  readonly exporters: Exporter[] = []
  /**
   * If true, a source notices a new pace only after its next poll, as the real ones do, so a missing trigger delays it.
   * In stories this is false: the alert pace applies at once, which stands in for the triggers that the model lacks.
   */
  keepsSchedule = false
  readonly #cluster: Cluster
  readonly #random: Prng
  readonly #isCoarse: boolean
  readonly #offsets: OffsetFacts
  readonly #logs: LogFacts | undefined
  #canary: CanaryFacts | undefined
  #pollers: Poller[] = []
  /** What each source last reported, as far as a change triggers other sources. */
  readonly #seen = new Map<PollTrigger, unknown>()
  readonly #reported = new Map<FactName, { readonly fact: unknown; readonly at: number }>()
  #isRefreshing = false
  #seenChangeAt = 0
  #topology: Facts['topology'] | undefined
  #topologyChangedAt = 0
  #quorum: KraftQuorum | undefined
  #sessions: Facts['sessions'] | undefined
  #secondLook: { readonly fact: Offsets; readonly startedAt: number } | undefined
  #stall = { rows: '', polls: 0 }

  /** `isCoarse`: while nothing changes, sources poll at their calm pace, and most repeated facts are dropped. */
  constructor(cluster: Cluster, random: Prng, isCoarse: boolean) {
    this.now = cluster.now
    this.#cluster = cluster
    this.#logs = cluster.setup.followsLogs === true ? new LogFacts(cluster) : undefined
    this.#random = random
    this.#isCoarse = isCoarse
    this.brokers = new BrokerFacts(cluster)
    this.#offsets = new OffsetFacts(this.brokers)
  }

  start(): void {
    this.register()
    this.pollFirst()
  }

  /**
   * Registers the sources. Call this before the state file is loaded, because the file restores only what a registered
   * source can follow.
   */
  register(): void {
    const { mode, withoutQuorumAddresses = false } = this.#cluster.setup
    const ofEnsemble = withoutQuorumAddresses ? [] : (['zookeeper', 'sessions', 'znodes'] as const)
    const ofMode = mode === 'zookeeper' ? ofEnsemble : (['quorum', 'elr'] as const)
    const names = [
      'liveness',
      'topology',
      ...ofMode,
      'configs',
      'offsets',
      'replicas',
      'reassignments',
      'disks',
    ] as const
    for (const name of names) this.#add(name)
    if (this.#logs !== undefined) this.#add('logs')
  }

  pollFirst(): void {
    // After a restart it matters whether the quorum's servers or the brokers respond first.
    const isQuorumFirst =
      this.now > 0 && this.#cluster.setup.withoutQuorumAddresses !== true && this.#random.chance(0.5)
    const isEarly = ({ name }: Poller): number => Number(isQuorumFirst && (name === 'zookeeper' || name === 'quorum'))
    for (const poller of this.#pollers.toSorted((a, b) => isEarly(b) - isEarly(a))) {
      this.#poll(poller)
      const layout = this.exporters[0]?.layout
      if (layout !== undefined && sameLayout(layout, this.brokers.layout)) this.brokers.layout = layout
    }
    if (this.#cluster.isCanaryWriting) this.setCanary(true)
  }

  setCanary(isOn: boolean): void {
    this.#canary = isOn ? new CanaryFacts(this.#cluster, this.brokers) : undefined
    this.#pollers = this.#pollers.filter(({ name }) => name !== 'canary')
    if (isOn) this.#add('canary')
    else for (const exporter of this.exporters) exporter.removeSource('canary')
  }

  #add(name: FactName): void {
    const phaseMs = this.#random.below(Math.min(stepMs - 1, Math.max(500, sources[name].pace.alertMs)))
    const latencyMs = 5 + this.#random.below(100)
    this.#pollers.push({ name, phaseMs, latencyMs, polledAt: -Infinity, triggeredAt: Infinity })
    for (const exporter of this.exporters) exporter.addSource(name)
  }

  /** Call at the start of each second, also if no source polls in it. */
  beginSecond(): void {
    this.now = this.#cluster.now
    this.#canary?.write(this.now)
    if (this.#canary?.hasLeaderMoved === true) this.#trigger('topology')
  }

  /**
   * A voter's exit closes a socket, and the real source then polls at once. Stories do not call this, so their exporter
   * must also be right if the exit shows only at the next regular poll.
   */
  closeVoterSocket(): void {
    const { mode, withoutQuorumAddresses = false } = this.#cluster.setup
    if (!withoutQuorumAddresses) this.#trigger(mode === 'zookeeper' ? 'zookeeper' : 'quorum')
  }

  /** Makes the polls that are due before `until`, in order. */
  pollUntil(until: number): void {
    for (;;) {
      let [next, nextAt]: [Poller | undefined, number] = [undefined, until]
      for (const poller of this.#pollers) {
        const pace = this.exporters[0]?.paceOf(poller.name) ?? 'alert'
        const dueAt = this.#dueAt(poller, this.keepsSchedule ? (poller.lastPace ?? pace) : pace)
        if (dueAt < nextAt) [next, nextAt] = [poller, dueAt]
      }
      this.now = Math.max(this.now, nextAt)
      if (next === undefined) return
      this.#poll(next)
    }
  }

  /** The polls that precede a turn. The exporter's own code chooses them. */
  async refresh(readTwice: readonly FactName[] = []): Promise<void> {
    // A process that exits closes the probe's socket, which the exporter notices sooner than any poll returns.
    if (this.#cluster.brokers.some(({ id, process }) => process === 'down' && this.brokers.isProbedUp(id)))
      for (const poller of this.#pollers) if (poller.name === 'liveness') this.#poll(poller)
    const runners = new Map(this.#pollers.map((poller) => [poller.name, { refresh: () => this.#pollAgain(poller) }]))
    await refresh(runners, () => instantAt(this.now), instantAt(this.now).mono, undefined, readTwice)
  }

  /** Requests at the same moment share one poll. */
  #pollAgain(poller: Poller): Promise<boolean> {
    this.#isRefreshing = true
    if (poller.refreshedAt !== this.now) this.#poll(poller)
    this.#isRefreshing = false
    poller.refreshedAt = this.now
    return Promise.resolve(this.#reported.get(poller.name)?.fact !== undefined)
  }

  #dueAt({ name, phaseMs, polledAt, triggeredAt }: Poller, pace: 'calm' | 'alert'): number {
    if (name === 'offsets' && this.#secondLook !== undefined) return this.#secondLook.startedAt + stepMs
    // The cluster changes once a second, so a source with a faster pace would only repeat itself.
    const intervalMs = Math.max(stepMs, this.#intervalMs(name, pace))
    const second = Math.max(this.#cluster.now, Math.floor(polledAt / stepMs) * stepMs + intervalMs)
    return Math.min(triggeredAt, second + phaseMs)
  }

  #intervalMs(name: FactName, pace: 'calm' | 'alert'): number {
    const { calmMs, alertMs } = sources[name].pace
    if (name === 'configs' && this.brokers.hasCriticalTopics) return 2_000
    const isRepeating = this.#isCoarse && name !== 'offsets' && name !== 'replicas' && name !== 'canary'
    const isQuiet = this.now - Math.max(this.#cluster.changedAt, this.#seenChangeAt) > exactAfterChangeMs
    if (isRepeating && isQuiet) return name === 'liveness' ? stepMs : calmMs
    // A real poll of the liveness probes half of the brokers, and a simulated one all.
    return (pace === 'calm' ? calmMs : alertMs) * (name === 'liveness' ? 2 : 1)
  }

  #poll(poller: Poller): void {
    const [{ name }, cluster, { now, brokers }] = [poller, this.#cluster, this]
    const readQuorum = cluster.setup.withoutQuorumAddresses === true ? forwardedQuorum : kraftQuorum
    if (name !== 'offsets' || this.#secondLook === undefined) [poller.polledAt, poller.triggeredAt] = [now, Infinity]
    if (name === 'liveness') this.#pollLiveness()
    else if (name === 'topology') this.#pollTopology()
    else if (name === 'offsets') this.#pollOffsets()
    else if (name === 'replicas') this.#report(name, this.#offsets.replicas(now, this.#canary?.isFailing ?? false))
    else if (name === 'configs') this.#report(name, brokers.configs(now, this.#isRefreshing))
    else if (name === 'disks') this.#report(name, brokers.disks())
    else if (name === 'logs') this.#report(name, this.#logs?.poll())
    else if (name === 'elr') this.#report(name, brokers.elr())
    else if (name === 'canary') this.#report(name, this.#canary?.fact())
    else if (name === 'quorum') this.#quorum = this.#report(name, readQuorum(cluster, now, this.#quorum))
    else if (name === 'zookeeper') this.#report(name, ensemble(cluster, now))
    else if (name === 'sessions') this.#sessions = this.#report(name, sessions(cluster, now, this.#sessions))
    else if (name === 'znodes') this.#report(name, znodes(cluster, now))
    else this.#report('reassignments', brokers.reassignments())
    if (name === 'quorum' || name === 'zookeeper')
      this.#notice('quorum', `${cluster.quorumLeader} ${cluster.voters.map((voter) => this.#isHeard(voter)).join()}`)
    if (name === 'sessions') this.#notice('sessions', cluster.brokers.map(({ session }) => session?.number).join())
    if (this.keepsSchedule) poller.lastPace = this.exporters[0]?.paceOf(name)
  }

  /**
   * Whether the voter responds to the exporter. `late`: its packets are lost, but it keeps its state until the probes
   * have timed out.
   */
  #isHeard({ isUp, hidden }: Voter): boolean | 'late' {
    return isUp && (hidden === undefined || (this.now - hidden.since < 2 * stepMs && 'late'))
  }

  #pollLiveness(): void {
    const down = this.#cluster.brokers.filter(({ id }) => !this.brokers.isProbedUp(id))
    this.#notice('liveness', this.#report('liveness', this.brokers.liveness(this.now)))
    if (down.some(({ id }) => this.brokers.isProbedUp(id))) this.#triggerBy(['broker_back'])
  }

  #pollTopology(): void {
    const topology = this.#report('topology', this.brokers.topology())
    if (topology === undefined) return
    this.#notice('topology', topology.partitions)
    if (hasNewOfflineReplicas(this.#topology, topology)) this.#triggerBy(['offline_replicas'])
    this.#topology = topology
  }

  #pollOffsets(): void {
    const pending = this.#secondLook?.fact.layout === this.brokers.layout ? this.#secondLook : undefined
    this.#secondLook = undefined
    if (pending !== undefined) this.#offsets.lookAgain(pending.fact, this.now)
    const fact = pending?.fact ?? this.#offsets.offsets(this.now)
    if (pending === undefined && this.#offsets.hasLeaderMoved) this.#trigger('topology')
    const rows = this.#offsets.behindRows(fact?.commits).join()
    if (pending === undefined && fact !== undefined && rows !== '') {
      this.#secondLook = { fact, startedAt: this.now }
      return
    }
    this.#report('offsets', fact, pending?.startedAt)
    this.#stall = { rows, polls: rows === this.#stall.rows ? this.#stall.polls + 1 : 1 }
    if (rows !== '' && this.#stall.polls <= pollsToConfirmStall)
      for (const name of ['offsets', 'replicas', 'topology'] as const) this.#trigger(name)
  }

  #report<Name extends FactName>(name: Name, fact: Facts[Name] | undefined, startedAt = this.now) {
    const last = this.#reported.get(name)
    const isRepeat =
      last !== undefined && last.fact === fact && this.now - last.at < sources[name].pace.maxAgeMs / 2 - stepMs
    if (this.#isCoarse && isRepeat && !this.#isRefreshing) return fact
    this.#reported.set(name, { fact, at: this.now })
    for (const exporter of this.exporters) exporter.accept(name, fact, instantAt(startedAt))
    return fact
  }

  #notice(change: PollTrigger, value: unknown): void {
    const before = this.#seen.get(change)
    if (value === undefined || value === before) return
    this.#seen.set(change, value)
    if (before === undefined) return
    this.#seenChangeAt = this.now
    const changes = [change]
    if (change === 'topology') {
      if (this.now - this.#topologyChangedAt >= 60_000) changes.push('first_topology')
      this.#topologyChangedAt = this.now
    }
    this.#triggerBy(changes)
  }

  #triggerBy(changes: readonly PollTrigger[]): void {
    for (const { name } of this.#pollers)
      if (sources[name].triggeredBy.some((trigger) => changes.includes(trigger))) this.#trigger(name)
  }

  #trigger(name: FactName): void {
    const poller = this.#pollers.find((each) => each.name === name)
    if (poller !== undefined) poller.triggeredAt = Math.min(poller.triggeredAt, this.now + poller.latencyMs)
  }
}
