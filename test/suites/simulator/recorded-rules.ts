/**
 * Compares the rules in kafka/ with a recording of a real cluster. A recording has only what the exporter polled, so a
 * transition is compared only where two polls are close enough to show a single one.
 */
import { addressText } from '../../../src/model/helpers/address.ts'
import type { Canary } from '../../../src/model/facts/canary.ts'
import { highestMinIsr, type Configs } from '../../../src/model/facts/configs.ts'
import { listOf } from '../../../src/model/helpers/int-lists.ts'
import type { Liveness } from '../../../src/model/facts/liveness.ts'
import { isBehind, type Elr, type Offsets, type Topology } from '../../../src/model/facts/topology.ts'
import type { Input } from '../../../testbed/recordings/recording.ts'
import { bounds } from '../../../testbed/simulator/bounds.ts'
import { heartbeatMsOf } from '../../../testbed/simulator/kafka/cluster.ts'
import { changeIsr, reconcile, writeTo, type Leadership } from '../../../testbed/simulator/kafka/partition.ts'

export type Rule = 'election' | 'offline' | 'elr' | 'session' | 'shrink' | 'write'

export interface Case {
  readonly rule: Rule
  readonly holds: boolean
  readonly text: string
}

interface Seen extends Leadership {
  readonly epoch: number
  readonly offline: readonly number[]
  /** When the leader and the ISR last changed, in `mono` ms. */
  readonly since: number
  /** The ELR follows from ISRs that were all seen, one member leaving at a time. */
  readonly isElrKnown: boolean
}

export function checkRules(inputs: readonly Input[]): readonly Case[] {
  const cases: Case[] = []
  const hasElr = inputs.some((input) => input.kind === 'poll' && input.source === 'elr' && namesEligible(input.fact))
  let observer = new Observer(cases, hasElr)
  for (const input of inputs) {
    if (input.kind === 'start') observer = new Observer(cases, hasElr)
    if (input.kind !== 'poll' || input.fact === undefined) continue
    const at = input.startedAt.mono
    if (input.source === 'topology') observer.topology(input.fact, at)
    else if (input.source === 'liveness') observer.liveness(input.fact, at)
    else if (input.source === 'configs') observer.configs = input.fact
    else if (input.source === 'offsets') observer.offsets(input.fact, at)
    else if (input.source === 'elr') observer.elr(input.fact, at)
    else if (input.source === 'canary') observer.canary(input.fact, at)
    else if (input.source === 'zookeeper')
      observer.quorum([...input.fact.servers].find(([, { state }]) => state === 'leader')?.[0], at)
    else if (input.source === 'quorum') {
      const answers = [...input.fact.controllers.values(), ...(input.fact.broker ? [input.fact.broker] : [])]
      const epochs = answers.flatMap((answer) => (answer.kind === 'described' ? [answer.quorum.leaderEpoch] : []))
      if (answers.length > 0) observer.quorum(epochs[0], at)
    }
  }
  return cases
}

function namesEligible(elr: Elr | undefined): boolean {
  return [...(elr?.partitions.values() ?? [])].some((topic) => [...topic.values()].some((p) => p.eligible.length > 0))
}

const sorted = (ids: readonly number[]): string => ids.toSorted((a, b) => a - b).join()

class Observer {
  configs: Configs | undefined
  readonly #cases: Case[]
  readonly #hasElr: boolean
  #partitions = new Map<string, Seen>()
  #topology: { readonly fact: Topology; readonly at: number } | undefined
  #isKraft = false
  readonly #addresses = new Map<number, string>()
  /** Broker id -> how its probes fail, and since when. */
  readonly #down = new Map<number, { readonly reason: string; readonly since: number }>()
  /** The brokers that were ever listed although they had been down for a while, and so did not shut down cleanly. */
  readonly #killed = new Set<number>()
  #livenessChangedAt = 0
  #quorum: { readonly leader: unknown; readonly since: number } | undefined
  /** Partition -> since when its high watermark has stood behind the log end. */
  readonly #stalled = new Map<string, { readonly highWatermark: number; readonly since: number }>()
  readonly #attempts = new Set<string>()
  #shrinks: { name: string; at: number; ms: number; maxLagMs: number; left: readonly number[] }[] = []
  #writes: { name: string; at: number; since: number; write: string; error: string | undefined }[] = []

  constructor(cases: Case[], hasElr: boolean) {
    this.#cases = cases
    this.#hasElr = hasElr
  }

  #expect(rule: Rule, holds: boolean, at: number, text: string): void {
    this.#cases.push({ rule, holds, text: `at ${Math.round(at / 1_000)} s ${text}` })
  }

  quorum(leader: unknown, at: number): void {
    if (this.#quorum === undefined || this.#quorum.leader !== leader) this.#quorum = { leader, since: at }
  }

  /** Whether the same quorum leader has been in office since then. */
  #hasQuorumSince(since: number): boolean {
    return this.#quorum?.leader !== undefined && this.#quorum.since < since
  }

  #setting(key: string): number {
    const values = [...(this.configs?.brokers.values() ?? [])].flatMap(({ values }) => values.get(key) ?? [])
    return Number(values[0])
  }

  liveness({ targets }: Liveness, at: number): void {
    for (const [id, address] of this.#addresses) {
      const state = targets.get(address)
      if (state === undefined) continue
      if (state.up) this.#isKraft = state.view.kraft
      if (state.up === !this.#down.has(id)) continue
      this.#livenessChangedAt = at
      if (state.up) this.#down.delete(id)
      else this.#down.set(id, { reason: state.failure.reason, since: state.since ?? at })
    }
  }

  topology(fact: Topology, at: number): void {
    const { layout, leader, leaderEpoch, replicas, isr, offline } = fact.partitions
    for (const broker of fact.brokers) this.#addresses.set(broker.id, addressText(broker))
    for (const { id } of fact.brokers)
      if (at - (this.#down.get(id)?.since ?? at) > 2 * bounds.exitMs) this.#killed.add(id)
    const last = this.#topology
    const isClose = last !== undefined && at - last.at <= 2 * bounds.exitMs && fact.leaderDisagreements === 0
    if (last !== undefined && isClose) this.#checkSessions(last.fact, fact, at)
    const next = new Map<string, Seen>()
    for (const [row, partition] of layout.partition.entries()) {
      const topic = layout.topics[layout.topicOf[row] ?? -1]?.name ?? ''
      const name = `${topic}-${partition}`
      const before = this.#partitions.get(name)
      const now = {
        replicas: [...listOf(replicas, row)],
        isr: [...listOf(isr, row)],
        offline: [...listOf(offline, row)],
        leader: leader[row] ?? -1,
        epoch: leaderEpoch[row] ?? -1,
        minIsr: highestMinIsr(this.configs, topic, listOf(replicas, row)) ?? Number.NaN,
      }
      const isSame = before?.leader === now.leader && sorted(before.isr) === sorted(now.isr)
      const after = { ...this.#followElr(before, now), ...now, since: isSame ? before.since : at }
      next.set(name, after)
      if (before === undefined || isSame || before.replicas.join() !== now.replicas.join()) continue
      if (isClose && now.epoch <= before.epoch + 1) this.#checkElection(name, before, after, at)
      this.#checkShrink(name, before, after, at)
    }
    this.#partitions = next
    this.#topology = { fact, at }
    this.#confirmShrinks()
    this.#confirmWrites(at)
  }

  #followElr(before: Seen | undefined, now: Pick<Seen, 'isr' | 'replicas' | 'minIsr'>) {
    if (before === undefined || now.isr.length === now.replicas.length)
      return { elr: [], lastLeader: undefined, isElrKnown: now.isr.length === now.replicas.length }
    const model = { ...before, minIsr: now.minIsr }
    changeIsr(model, now.isr, this.#hasElr)
    const isOneStep = before.isr.filter((id) => !now.isr.includes(id)).length <= 1 && before.minIsr === now.minIsr
    return { elr: model.elr, lastLeader: undefined, isElrKnown: before.isElrKnown && isOneStep }
  }

  /** Given the replicas that remain active, the simulator must elect the same leader, or leave the same ISR offline. */
  #checkElection(name: string, before: Seen, after: Seen, at: number): void {
    // Otherwise the old leader is still in sync, as in a preferred election, or the election was not from the ISR.
    const isFailover = after.leader < 0 || (!after.isr.includes(before.leader) && before.isr.includes(after.leader))
    if (before.leader === after.leader || !isFailover || (after.leader < 0 && before.isr.length > 1)) return
    const model = { ...before }
    reconcile(model, (id) => after.leader >= 0 && after.isr.includes(id), this.#hasElr)
    const text = `${name} (${before.replicas.join()}) went from ${before.leader}/${before.isr.join()} to ${after.leader}/${after.isr.join()}, simulated ${model.leader}/${model.isr.join()}`
    if (after.leader < 0) this.#expect('offline', sorted(model.isr) === sorted(after.isr), at, text)
    else this.#expect('election', model.leader === after.leader, at, text)
  }

  /** A dead broker stays registered until a session timeout after its last heartbeat. */
  #checkSessions(before: Topology, after: Topology, at: number): void {
    const sessionMs = this.#setting(this.#isKraft ? 'broker.session.timeout.ms' : 'zookeeper.session.timeout.ms')
    for (const { id } of before.brokers.filter((broker) => !after.brokers.some(({ id }) => id === broker.id))) {
      const down = this.#down.get(id)
      // A broker that has left every ISR with other members was shut down cleanly, and has closed its session.
      const wasInSync = [...this.#partitions.values()].some(({ isr }) => isr.length > 1 && isr.includes(id))
      if (down?.reason !== 'refused' || !wasInSync || !this.#hasQuorumSince(down.since) || Number.isNaN(sessionMs))
        continue
      // With a dead controller in ZooKeeper mode, the metadata changes only when its own session has expired, too.
      if (this.#down.size > 1) continue
      const [ms, heartbeatMs] = [at - down.since, heartbeatMsOf(this.#isKraft ? 'kraft' : 'zookeeper', sessionMs)]
      const holds = ms >= sessionMs - heartbeatMs - bounds.exitMs && ms <= sessionMs + bounds.afterSessionMs
      this.#expect('session', holds, at, `broker ${id} left after ${Math.round(ms)} ms of ${sessionMs}`)
    }
  }

  offsets({ layout, commits }: Offsets, at: number): void {
    for (const [row, partition] of layout.partition.entries()) {
      const name = `${layout.topics[layout.topicOf[row] ?? -1]?.name}-${partition}`
      const highWatermark = commits?.highWatermark[row] ?? Number.NaN
      if (commits === undefined || !isBehind(commits, row)) this.#stalled.delete(name)
      else if (this.#stalled.get(name)?.highWatermark !== highWatermark)
        this.#stalled.set(name, { highWatermark, since: at })
    }
  }

  /** A registered follower that does not fetch leaves the ISR after one to one and a half replica.lag.time.max.ms. */
  #checkShrink(name: string, before: Seen, after: Seen, at: number): void {
    const [stalled, maxLagMs] = [this.#stalled.get(name), this.#setting('replica.lag.time.max.ms')]
    const left = before.isr.filter((id) => !after.isr.includes(id))
    if (stalled === undefined || left.length === 0 || before.leader !== after.leader || before.since > stalled.since)
      return
    // The controller takes a broker that stops out of the ISRs of all leaders, and may have it hand over first.
    const stillLeads = (id: number): boolean => [...this.#partitions.values()].some(({ leader }) => leader === id)
    if (left.some((id) => this.#down.has(id) || after.offline.includes(id) || !stillLeads(id))) return
    if (!this.#hasQuorumSince(stalled.since) || Number.isNaN(maxLagMs)) return
    this.#shrinks.push({ name, at, ms: at - stalled.since, maxLagMs, left })
  }

  /** A shrink was the leader's own if the follower's broker kept its partitions. */
  #confirmShrinks(): void {
    const leaders = [...this.#partitions.values()].map(({ leader }) => leader)
    for (const { name, at, ms, maxLagMs, left } of this.#shrinks) {
      if (!left.every((id) => leaders.includes(id))) continue
      const holds = ms >= maxLagMs - bounds.stallMs && ms <= 1.5 * maxLagMs + bounds.stallMs
      this.#expect(
        'shrink',
        holds,
        at,
        `${name} lost ${left.join()} after a stall of ${Math.round(ms)} ms of ${maxLagMs}`,
      )
    }
    this.#shrinks = []
  }

  /** The simulated ELR may be larger: a broker leaves it when it registers after an unclean shutdown. */
  elr({ partitions }: Elr, at: number): void {
    for (const [topic, ofTopic] of this.#hasElr ? partitions : []) {
      for (const [partition, { eligible, leaderEpoch }] of ofTopic) {
        const seen = this.#partitions.get(`${topic}-${partition}`)
        if (seen?.isElrKnown !== true || seen.epoch !== leaderEpoch || (this.#topology?.at ?? 0) < at - bounds.exitMs)
          continue
        if (at - Math.max(seen.since, this.#livenessChangedAt) < bounds.exitMs) continue
        const holds = eligible.every((id) => seen.elr.includes(id) || seen.isr.includes(id))
        const text = `${topic}-${partition} with ISR ${seen.isr.join()} has ELR ${eligible.join()}, simulated ${seen.elr.join()}`
        this.#expect('elr', holds && seen.elr.every((id) => eligible.includes(id) || this.#killed.has(id)), at, text)
      }
    }
  }

  /** In a state that has lasted, a write is acknowledged or rejected as the simulator says. */
  canary({ topic, byBroker }: Canary, at: number): void {
    for (const [broker, { attempts, partitions = [] }] of byBroker) {
      const attempt = attempts.at(-1)
      const seen = attempt && this.#partitions.get(`${topic}-${attempt.partition}`)
      const key = `${broker} ${attempt?.sentAt.mono}`
      if (attempt === undefined || seen?.leader !== broker || partitions.length !== 1 || this.#attempts.has(key))
        continue
      this.#attempts.add(key)
      const isSettled = attempt.sentAt.mono - Math.max(seen.since, this.#livenessChangedAt) > bounds.stallMs
      // Other failures come from disks and links, which a recording does not show.
      if (!isSettled || (attempt.error !== undefined && attempt.error !== 'not_enough_replicas')) continue
      const isGone = (id: number): boolean => this.#down.get(id)?.reason === 'refused'
      const write = writeTo(seen, isGone(broker) ? 'down' : 'working', (id) => !isGone(id))
      this.#writes.push({ name: `${topic}-${attempt.partition}`, at, since: seen.since, write, error: attempt.error })
    }
  }

  /** A write is compared once a later topology shows that the partition did not change around it. */
  #confirmWrites(now: number): void {
    for (const { name, at, since, write, error } of this.#writes.filter((each) => each.at < now - bounds.exitMs)) {
      if (this.#partitions.get(name)?.since !== since || this.#livenessChangedAt > at - bounds.stallMs) continue
      const holds = write === (error === undefined ? 'ok' : 'rejected')
      this.#expect('write', holds, at, `${name} answered ${error ?? 'ok'}, simulated ${write}`)
    }
    this.#writes = this.#writes.filter((each) => each.at >= now - bounds.exitMs)
  }
}
