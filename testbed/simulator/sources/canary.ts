/** The fact of the source `canary`: one write a second through each leader, with the deadlines of the real canary. */
import type { Canary, CanaryAttempt, CanaryBroker, CanaryError } from '../../../src/model/facts/canary.ts'
import { brokerOf, stepMs, type Cluster, type Partition } from '../kafka/cluster.ts'
import { canaryTopic } from '../story.ts'
import type { BrokerFacts } from './brokers.ts'
import { answersExporter, instantAt, silenceOf } from './world.ts'

const replicationDeadlineMs = 2_000
const writeDeadlineMs = 3_000
/** The canary retries a write that an old leader rejects, and counts a failure only after this long. */
const leaderChangeMs = 2_000
/** How long it takes to confirm an unanswered write: the gate retries after 10 s, and waits 3 s for the response. */
const confirmedAfterMs = 13_000
const keptAttempts = 90

interface Writer {
  attempts: readonly CanaryAttempt[]
  partitions: readonly number[]
  /** When the write that is still open was sent. */
  sentAt: number | undefined
  /** The open write has failed at its deadline. Each further interval counts as a failure. */
  isOverdue: boolean
}

/** How a write ends if nothing changes, and how long that takes. */
interface Outcome {
  readonly partition: number
  readonly error: CanaryError | undefined
  readonly afterMs: number
}

export class CanaryFacts {
  /** The last write met a broker that no longer leads its partition. */
  hasLeaderMoved = false
  readonly #cluster: Cluster
  readonly #brokers: BrokerFacts
  readonly #writers = new Map<number, Writer>()
  #now = 0

  constructor(cluster: Cluster, brokers: BrokerFacts) {
    this.#cluster = cluster
    this.#brokers = brokers
  }

  get isFailing(): boolean {
    return [...this.#writers.values()].some(({ attempts }) => attempts.at(-1)?.error !== undefined)
  }

  /** Call once a second. */
  write(at: number): void {
    const leaders = this.#brokers.lastTopology?.partitions.leader
    if (leaders === undefined) return
    this.#now = at
    this.hasLeaderMoved = false
    const partitions = this.#brokers.listed
    for (const { id } of this.#cluster.brokers) {
      const writer = this.#writers.get(id) ?? { attempts: [], partitions: [], sentAt: undefined, isOverdue: false }
      this.#writers.set(id, writer)
      const led = partitions.filter(({ topic }, row) => topic === canaryTopic && leaders[row] === id)
      const offline = partitions.find(
        (p, row) => p.topic === canaryTopic && leaders[row] === -1 && p.replicas[0] === id,
      )
      const [first = offline] = led
      writer.partitions = (led.length === 0 && offline ? [offline] : led).map(({ index }) => index)
      if (first === undefined) [writer.sentAt, writer.isOverdue] = [undefined, false]
      else if (led.length === 0) this.#finish(writer, { partition: first.index, error: 'no_leader', afterMs: 0 }, at)
      else this.#attempt(writer, id, led, at)
    }
  }

  #attempt(writer: Writer, id: number, led: readonly Partition[], at: number): void {
    const outcomes = led.map((partition) => this.#outcome(id, partition))
    const worst = outcomes.reduce((a, b) => (b.afterMs > a.afterMs || a.error === undefined ? b : a))
    writer.sentAt ??= at
    if (at - writer.sentAt < worst.afterMs) return
    const acknowledged = outcomes.filter(({ error }) => error === undefined).map(({ partition }) => partition)
    const { sentAt } = writer
    this.#finish(writer, worst, at, acknowledged)
    if (worst.error === 'no_response') [writer.sentAt, writer.isOverdue] = [sentAt, true]
  }

  #outcome(id: number, { index: partition, leader, write }: Partition): Outcome {
    const broker = brokerOf(this.#cluster, id)
    const fails = (error: CanaryError, afterMs = 0): Outcome => ({ partition, error, afterMs })
    if (!this.#brokers.isProbedUp(id)) return fails('unreachable')
    if (!answersExporter(this.#cluster, broker))
      return fails('unreachable', silenceOf(this.#cluster, broker) ? writeDeadlineMs : 0)
    if (leader !== id) {
      this.hasLeaderMoved = true
      return fails('no_leader', leaderChangeMs)
    }
    if (write === 'rejected') return fails('not_enough_replicas')
    if (write === 'stalled') return fails('not_replicated', replicationDeadlineMs)
    if (write === 'leader_hung') return fails('no_response', writeDeadlineMs)
    return write === 'ok' ? { partition, error: undefined, afterMs: 0 } : fails('storage_error')
  }

  #finish(
    writer: Writer,
    { partition, error, afterMs }: Outcome,
    at: number,
    acknowledged: readonly number[] = [],
  ): void {
    const sentAt = writer.isOverdue ? at : (writer.sentAt ?? at)
    const isOk = error === undefined
    const attempt: CanaryAttempt = {
      partition,
      sentAt: instantAt(sentAt),
      error,
      ...(afterMs === writeDeadlineMs && { mayBeLost: true }),
      ...(writer.isOverdue && error === 'no_response' && { isSkipped: true }),
      produceMs: isOk ? at - sentAt + 5 : undefined,
      consumeMs: isOk ? 2 : undefined,
      pingMs: error === 'unreachable' ? undefined : 1,
      acknowledgement:
        acknowledged.length === 0
          ? undefined
          : { at: instantAt(at).mono, partitions: acknowledged, checked: acknowledged },
    }
    const missed: CanaryAttempt[] = []
    for (let ms = sentAt + stepMs; !isOk && ms < at; ms += stepMs)
      missed.push({ ...attempt, sentAt: instantAt(ms), acknowledgement: undefined, isSkipped: true })
    writer.attempts = [...writer.attempts, attempt, ...missed].slice(-keptAttempts)
    writer.sentAt = undefined
    writer.isOverdue = false
  }

  fact(): Canary | undefined {
    if (this.#brokers.lastTopology === undefined) return undefined
    const byBroker = new Map<number, CanaryBroker>()
    for (const [id, { attempts, partitions, sentAt }] of this.#writers) {
      if (attempts.length === 0 && partitions.length === 0) continue
      const unansweredSince = sentAt === undefined ? undefined : instantAt(sentAt)
      const isConfirmed = sentAt !== undefined && this.#now - sentAt >= confirmedAfterMs
      byBroker.set(id, { attempts, partitions, unansweredSince, ...(isConfirmed && { isConfirmed }) })
    }
    const topicState = this.#brokers.listed.some(({ topic }) => topic === canaryTopic) ? 'present' : 'missing'
    return { topic: canaryTopic, topicState, intervalMs: stepMs, byBroker, lostRecords: 0 }
  }
}
