/** A cluster with a canary, played one second at a time. Each broker leads one partition of the topic `canary`. */
import type { Canary, CanaryAttempt, CanaryBroker } from '../../src/model/facts/canary.ts'
import type { Instant } from '../../src/model/time/instant.ts'
import type { Liveness, TargetState } from '../../src/model/facts/liveness.ts'
import { liveness, topology, up, type PartitionSpec } from '../../testbed/scenes/facts.ts'
import { TestStore } from '../../testbed/scenes/state.ts'

/** What happens to one write. `hangs`: it fails at its deadline and stays unanswered. `none`: no write is sent. */
export type Outcome = Partial<CanaryAttempt> | 'hangs' | 'none'

const deadlineMs = 3_000

export class CanaryScene {
  readonly store = new TestStore()
  readonly ids: readonly number[]
  partitions: PartitionSpec[]
  readonly probes: Record<number, TargetState> = {}
  /** Broker id -> what its gate reports. */
  readonly gates: Record<number, Pick<CanaryBroker, 'isConfirmed' | 'isWithheld'>> = {}
  /** Address -> its slow response times. */
  slow: Liveness['slow']
  fact: Partial<Canary> = {}
  /** Set to false to keep the last topology, as between two polls at calm pace. */
  pollsTopology = true
  readonly #byBroker = new Map<number, CanaryBroker>()

  /** Partition `id - 1` has broker `id` and the next two brokers as its replicas. */
  constructor(brokers = 3) {
    this.ids = Array.from({ length: brokers }, (_, i) => i + 1)
    this.partitions = this.ids.map((leader) => ({
      leader,
      replicas: [0, 1, 2].slice(0, brokers).map((i) => ((leader - 1 + i) % brokers) + 1),
    }))
    for (const id of this.ids) this.probes[id] = up({ brokerIds: this.ids })
    this.#pollCluster()
  }

  get state() {
    return this.store.state
  }

  get verdict() {
    return this.state.judgement.canary
  }

  /** Each second begins with a write through every broker, and ends with a poll. By default a write succeeds. */
  play(seconds: number, outcomeOf: (broker: number, second: number) => Outcome | undefined = () => ({})): this {
    for (let second = 0; second < seconds; second++) {
      const sentAt = this.store.now
      this.store.pass(1_000)
      for (const id of this.ids) this.#write(id, sentAt, outcomeOf(id, second) ?? {})
      this.#pollCluster()
      const fact = { topic: 'canary', topicState: 'present', intervalMs: 1_000, lostRecords: 0 } as const
      const byBroker = new Map([...this.#byBroker].map(([id, broker]) => [id, { ...broker, ...this.gates[id] }]))
      this.store.receives('canary', { ...fact, byBroker, ...this.fact })
    }
    return this
  }

  #pollCluster(): void {
    const topics = this.partitions.length === 0 ? {} : { canary: this.partitions }
    if (this.pollsTopology) this.store.receives('topology', topology({ brokers: this.ids, topics }))
    this.store.receives('liveness', { ...liveness(this.probes), ...(this.slow && { slow: this.slow }) })
  }

  #write(id: number, sentAt: Instant, outcome: Outcome): void {
    if (outcome === 'none') return
    const { attempts = [], unansweredSince = sentAt } = this.#byBroker.get(id) ?? {}
    const success = { partition: id - 1, sentAt, error: undefined, produceMs: 8, consumeMs: 2 }
    if (outcome !== 'hangs') {
      this.#byBroker.set(id, { attempts: [...attempts, { ...success, ...outcome }], unansweredSince: undefined })
      return
    }
    const waitedMs = this.store.now.mono - unansweredSince.mono
    // At the deadline, the write and the intervals that it has taken fail together.
    const agesMs = waitedMs < deadlineMs ? [] : waitedMs === deadlineMs ? [2_000, 1_000, 0] : [0]
    const failures = agesMs.map((ms): CanaryAttempt => {
      const at = { mono: sentAt.mono - ms, wall: sentAt.wall - ms }
      return { ...success, sentAt: at, error: 'no_response', produceMs: undefined, consumeMs: undefined }
    })
    this.#byBroker.set(id, { attempts: [...attempts, ...failures], unansweredSince })
  }
}

/** The given outcome for one broker's writes. All other writes succeed. */
export function only(broker: number, outcome: Outcome): (id: number) => Outcome | undefined {
  return (id) => (id === broker ? outcome : undefined)
}
