/** Builds the record of a night for the judges' tests. */
import { partitionsOf, type Impairment, type Process, type Setup } from '../../../../testbed/nights/oracle/plan.ts'
import {
  COMMITS,
  type Act,
  type Attempt,
  type Cause,
  type Event,
  type Happening,
  type NightRecord,
  type PartitionView,
  type Question,
  type Scrape,
} from '../../../../testbed/nights/oracle/record.ts'

export const SETUP: Setup = {
  kafka: '3.9.1',
  coordination: 'zookeeper',
  sessionMs: 4_000,
  brokers: [1, 2, 3].map((id) => ({ id, minIsr: 1 })),
  topics: [
    { name: 'orders', assignment: [[1, 2]], allowsUncleanElection: true },
    { name: 'audit', assignment: [[1]], allowsUncleanElection: false },
  ],
  watchesQuorum: true,
  alertWaitSeconds: 1,
}

export class NightBuilder {
  readonly #setup: Setup
  readonly #events: Event[] = []
  readonly #attempts: Attempt[] = []
  readonly #logs = new Map<string, number[]>()
  #now = 1_000_000

  /** Begins with a healthy cluster. */
  constructor(changes: Partial<Setup> = {}) {
    this.#setup = { ...SETUP, ...changes }
    this.add({ kind: 'episode', name: 'test' }).view()
  }

  get now(): number {
    return this.#now
  }

  record(failure?: string): NightRecord {
    const plan = { seed: 7, setup: this.#setup, episodes: [] }
    return { plan, events: this.#events, attempts: this.#attempts, consumed: [], failure }
  }

  wait(seconds: number): this {
    this.#now += seconds * 1_000
    return this
  }

  add(happening: Happening): this {
    this.#now += 10
    this.#events.push({ ...happening, at: this.#now })
    return this
  }

  act(verb: Act['verb'], process: Process, cause: Cause = 'fault'): this {
    return this.add({ kind: 'act', verb, process, cause })
  }

  impair(impairment: Impairment): this {
    return this.add({ kind: 'impairment', impairment, isActive: true, cause: 'fault' })
  }

  repair(impairment: Impairment, cause: Cause = 'step'): this {
    return this.add({ kind: 'impairment', impairment, isActive: false, cause })
  }

  /** Partitions that are not named are in sync, and led by their first replica. */
  view(changes: Readonly<Record<string, Partial<PartitionView>>> = {}, canaryLeaders: readonly number[] = []): this {
    const all = [...partitionsOf(this.#setup), { name: '__consumer_offsets-0', replicas: [1, 2, 3] }]
    const partitions = all.map(({ name, replicas }): [string, PartitionView] => [
      name,
      { leader: replicas[0] ?? -1, replicas, isr: replicas, ...changes[name] },
    ])
    const canary = canaryLeaders.map((leader): [string, PartitionView] => [
      `canary-${leader}`,
      { leader, replicas: [leader], isr: [leader] },
    ])
    return this.add({
      kind: 'view',
      brokers: [1, 2, 3],
      partitions: Object.fromEntries(partitions),
      canary: Object.fromEntries(canary),
    })
  }

  scrape(fields: Partial<Scrape>): this {
    return this.add({ kind: 'scrape', highWatermarks: {}, electionLoss: {}, truncated: {}, ...fields })
  }

  question(processes: readonly Process[], fields: Partial<Question> = {}): this {
    const common = { purpose: 'stop', query: 'broker=1', firstAskedAt: this.#now, reserved: [] } as const
    return this.add({ kind: 'question', ...common, processes, answer: 'no', text: 'No.', reasons: [], ...fields })
  }

  /** Acknowledged writes, or commits. */
  succeed(stream: string, count = 1, fields: Partial<Attempt> = {}): this {
    const log = this.#logs.get(stream) ?? []
    this.#logs.set(stream, log)
    for (let i = 0; i < count; i++) {
      const number = this.#attempts.length
      this.#attempt({ stream, ...(stream === COMMITS ? {} : { number, offset: log.push(number) - 1 }), ...fields })
    }
    return this
  }

  fail(stream: string, error = 'TimeoutException'): this {
    this.#attempt({ stream, error, number: this.#attempts.length })
    return this
  }

  /** Only the first records of the partition remain. */
  truncate(partition: string, length: number): this {
    this.#logs.get(partition)?.splice(length)
    return this
  }

  read(): this {
    return this.add({ kind: 'read', startedAt: this.#now + 1, numbers: [...this.#logs.values()].flat() })
  }

  /** `watch` is what happens between the exit and the moment at which the night goes on. */
  allowedStop(process: Process, accepted: readonly string[], watch: () => unknown = () => undefined): this {
    const signalledAt = this.#now + 1
    this.act('stop', process, 'allowed').act('exited', process, 'allowed')
    const exitedAt = this.#now
    watch()
    return this.add({ kind: 'allowed-stop', processes: [process], accepted, signalledAt, exitedAt })
  }

  #attempt(fields: Omit<Attempt, 'sentAt' | 'doneAt'>): void {
    this.#attempts.push({ sentAt: this.#now + 1, doneAt: this.#now + 2, ...fields })
    this.#now += 3
  }
}

/** Broker 1 has 10 records of orders-0. Broker 2 takes over, acknowledges 5 more, and is killed. */
export function lastReplicaDies(changes: Partial<Setup> = {}, highWatermark = 15): NightBuilder {
  return new NightBuilder(changes)
    .succeed('orders-0', 10)
    .act('kill', 'kafka1')
    .view({ 'orders-0': { leader: 2, isr: [2] } })
    .succeed('orders-0', 5)
    .scrape({ highWatermarks: { 'orders-0': highWatermark } })
    .act('kill', 'kafka2')
    .view({ 'orders-0': { leader: -1, isr: [2] } })
    .wait(5)
}

export function outcomes(findings: readonly { readonly outcome: string }[]): string[] {
  return findings.map(({ outcome }) => outcome)
}
