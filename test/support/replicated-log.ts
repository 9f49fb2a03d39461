/** Simulates Kafka's replication of one partition, with leader epochs and truncation, and feeds it to a test store. */
import type { EpochEnd, EpochQuery } from '../../src/model/facts/epochs.ts'
import { electionLosses } from '../../src/engine/questions/data-loss/election-loss.ts'
import { down, liveness, replicaEnds, topology, up } from '../../testbed/scenes/facts.ts'
import { TestStore } from '../../testbed/scenes/state.ts'

/** A log lists the leader epoch of each record. Two records with the same offset and epoch are identical. */
type Log = readonly number[]

const brokers = [1, 2, 3]

export function commonLength(a: Log, b: Log): number {
  const differs = a.findIndex((epoch, offset) => b[offset] !== epoch)
  return differs < 0 ? a.length : differs
}

export class ReplicatedLog {
  store = new TestStore()
  topicId: string | undefined = 'id-1'
  leader = 1
  epoch = 0
  isr = [...brokers]
  highWatermark = 0
  logStart = 0
  /** How the leader responds to OffsetForLeaderEpoch. */
  epochAnswer: 'answers' | 'fails' | 'refused' = 'answers'
  readonly asked: EpochQuery[] = []
  readonly #logs = new Map<number, Log>(brokers.map((id) => [id, []]))
  readonly #down = new Set<number>()
  readonly #returnedAt = new Map<number, number>()

  logOf(broker: number): Log {
    return this.#logs.get(broker) ?? []
  }

  isUp(broker: number): boolean {
    return !this.#down.has(broker)
  }

  /** Writes records with acks=all. */
  write(records: number): this {
    this.writeTail(records)
    for (const id of this.isr) this.#logs.set(id, this.logOf(this.leader))
    this.highWatermark = this.logOf(this.leader).length
    return this
  }

  /** Appends records that no follower fetches. */
  writeTail(records: number): this {
    this.#logs.set(this.leader, [...this.logOf(this.leader), ...Array<number>(records).fill(this.epoch)])
    return this
  }

  /** The controller reacts immediately, and starts a new epoch as it does in ZooKeeper mode. */
  kill(broker: number): this {
    this.#down.add(broker)
    if (!this.isr.includes(broker)) return this
    const others = this.isr.filter((id) => id !== broker)
    if (others.length > 0) this.isr = others
    if (this.leader === broker) this.leader = others[0] ?? -1
    this.epoch++
    return this
  }

  /** Starts a broker, which does not fetch yet and is not elected. */
  start(broker: number): this {
    this.#down.delete(broker)
    this.#returnedAt.set(broker, this.store.pass(1).now.mono)
    return this
  }

  /** Truncates the broker's log to this many records, as after a disk loss. */
  cut(broker: number, records: number): this {
    this.#logs.set(broker, this.logOf(broker).slice(0, records))
    if (broker === this.leader) this.highWatermark = Math.min(this.highWatermark, records)
    return this
  }

  /** The follower truncates its log and copies the leader's up to an offset. With the whole log it joins the ISR. */
  fetch(broker: number, upTo = this.logOf(this.leader).length): this {
    this.#logs.set(broker, this.logOf(this.leader).slice(0, upTo))
    if (upTo >= this.logOf(this.leader).length && !this.isr.includes(broker)) this.isr = [...this.isr, broker]
    return this
  }

  elect(broker: number): this {
    if (!this.isr.includes(broker)) this.isr = [broker]
    this.leader = broker
    this.epoch++
    return this.write(0)
  }

  recreate(topicId: string | undefined): this {
    for (const id of brokers) this.#logs.set(id, [])
    this.topicId = topicId
    this.epoch = 0
    this.highWatermark = 0
    this.logStart = 0
    return this
  }

  /** Polls each source once. The high watermark arrives before the epoch's end offset, which is the harder order. */
  poll(): this {
    return this.pollTopology().pollOffsets().pollEpochs().pollReplicas()
  }

  pollLiveness(): this {
    const states = brokers.map((id) => [id, this.isUp(id) ? up({}, this.#returnedAt.get(id)) : down()] as const)
    this.store.receives('liveness', liveness(Object.fromEntries(states)))
    return this
  }

  pollTopology(): this {
    const { leader, isr, epoch, topicId } = this
    const seen = topology({
      brokers: brokers.filter((id) => this.isUp(id)),
      topics: { orders: [{ leader, replicas: brokers, isr, epoch }] },
      ...(topicId !== undefined && { topicIds: { orders: topicId } }),
    })
    this.store.pass(3_000)
    this.pollLiveness().store.receives('topology', seen)
    return this
  }

  pollOffsets(highWatermark = this.highWatermark, epoch = this.epoch): this {
    if (this.leader < 0) return this
    this.store.pass(1).receives('offsets', {
      layout: this.#topology.partitions.layout,
      latest: Float64Array.of(highWatermark),
      earliest: Float64Array.of(this.logStart),
      answeredBy: Int32Array.of(this.leader),
      observedAt: Float64Array.of(this.store.now.mono),
      leaderEpoch: Int32Array.of(epoch),
    })
    return this
  }

  /** Polls for as long as responses lead to new queries, as the source's trigger does. */
  pollEpochs(): this {
    for (let round = 0; round < 10; round++) {
      const due = this.store.state.view.epochQueries
      const [query] = due?.queries ?? []
      if (due === undefined || query === undefined) return this
      this.asked.push(query)
      if (this.epochAnswer === 'fails' || query.currentEpoch !== this.epoch) return this
      this.store.receives('epochs', { layout: due.layout, ends: [this.#endOf(query)] })
    }
    throw new Error('the queries do not end')
  }

  pollReplicas(): this {
    const ends = brokers.filter((id) => this.isUp(id)).map((id) => [id, [this.logOf(id).length]] as const)
    this.store.receives('replicas', replicaEnds(this.#topology, Object.fromEntries(ends)))
    return this
  }

  /** The number of lost records that the exporter has counted. */
  get truncated(): number {
    return this.store.state.history.dataLoss.truncatedRecords.get('orders') ?? 0
  }

  /** The loss that the exporter predicts for an election of each broker. */
  get electionLosses(): Record<string, number> {
    return Object.fromEntries(electionLosses(this.store.state).map(({ broker, records }) => [broker, records]))
  }

  #endOf(query: EpochQuery): EpochEnd {
    const log = this.logOf(this.leader)
    if (this.epochAnswer === 'refused') return { kind: 'log_end', query, reason: 'refused', endOffset: log.length }
    const later = log.findIndex((epoch) => epoch > query.epoch)
    const endOffset = later < 0 ? log.length : later
    const epoch = query.epoch === this.epoch ? query.epoch : (log[endOffset - 1] ?? query.epoch)
    return { kind: 'epoch_end', query, epoch, endOffset: Math.max(endOffset, this.logStart) }
  }

  get #topology() {
    return this.store.state.history.topology ?? topology()
  }
}

/** Broker 1 leads and broker 2 follows, with 100 records. Broker 3 has been down since the log was empty. */
export function twoReplicas(): ReplicatedLog {
  return new ReplicatedLog().poll().kill(3).poll().write(100).poll()
}

/** Broker 1 died with 1,000 uncommitted records. Broker 2 committed 500 other records in their place, and died too. */
export function divergedLogs(log = twoReplicas()): ReplicatedLog {
  return log.writeTail(1_000).kill(1).poll().write(500).poll().kill(2).poll()
}
