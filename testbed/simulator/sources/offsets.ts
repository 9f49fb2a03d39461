/** The facts of the sources `offsets` and `replicas`. Both ask the leaders of the last topology, which may be outdated. */
import {
  isBehind,
  pendingHighWatermark,
  type BrokerEnds,
  type CommitChecks,
  type Offsets,
  type ReplicaEnds,
} from '../../../src/model/facts/topology.ts'
import { isOnFailedDisk, type Broker, type Partition } from '../kafka/cluster.ts'
import type { BrokerFacts } from './brokers.ts'
import { instantAt } from './world.ts'

/** The replicas of a partition are read for this long after its high watermark was last behind. */
const keepSelectedMs = 15_000

export class OffsetFacts {
  /** The last poll met a broker that no longer leads a partition. */
  hasLeaderMoved = false
  readonly #brokers: BrokerFacts
  #noEnds: ReplicaEnds
  #last: Offsets | undefined
  #behindAt = -Infinity

  constructor(brokers: BrokerFacts) {
    this.#brokers = brokers
    this.#noEnds = { layout: brokers.layout, byBroker: new Map() }
  }

  offsets(at: number): Offsets | undefined {
    const { layout, lastTopology, listed: partitions } = this.#brokers
    if (lastTopology === undefined) return undefined
    const responding = this.#brokers.responding()
    const column = (value: number): Float64Array => new Float64Array(partitions.length).fill(value)
    const [last, { mono }] = [this.#last?.layout === layout ? this.#last : undefined, instantAt(at)]
    const fact = {
      layout,
      latest: last?.latest.slice() ?? column(Number.NaN),
      earliest: last?.earliest ?? column(0),
      answeredBy: last?.answeredBy.slice() ?? new Int32Array(partitions.length).fill(-1),
      observedAt: last?.observedAt.slice() ?? column(-Infinity),
      leaderEpoch: new Int32Array(partitions.length).fill(-1),
      commits: {
        logEnd: column(Number.NaN),
        highWatermark: column(Number.NaN),
        requestedAt: column(Number.NaN),
        refused: new Set<number>(),
      },
    }
    let hasResponse = false
    this.hasLeaderMoved = false
    for (const [row, partition] of partitions.entries()) {
      const asked = responding.find(({ id }) => id === lastTopology.partitions.leader[row])
      if (asked === undefined) continue
      hasResponse = true
      if (!leads(asked, partition)) {
        this.hasLeaderMoved ||= asked.id !== partition.leader
        fact.answeredBy[row] = -1
        fact.commits.refused.add(row)
        continue
      }
      const highWatermark = reportedHighWatermark(partition)
      if (highWatermark !== pendingHighWatermark) {
        fact.latest[row] = highWatermark
        fact.leaderEpoch[row] = partition.epoch
      }
      fact.answeredBy[row] = asked.id
      fact.observedAt[row] = mono
      fact.commits.logEnd[row] = partition.logEnds[asked.id] ?? 0
      fact.commits.highWatermark[row] = highWatermark
      fact.commits.requestedAt[row] = mono
    }
    if (!hasResponse && partitions.some(({ leader }) => leader >= 0)) return undefined
    if (this.behindRows(fact.commits).length > 0) this.#behindAt = at
    return (this.#last = fact)
  }

  behindRows(commits: CommitChecks | undefined): readonly number[] {
    return commits === undefined ? [] : [...commits.logEnd.keys()].filter((row) => isBehind(commits, row))
  }

  /** Reads the high watermarks that were behind once more, before the poll reports its fact. */
  lookAgain({ commits, answeredBy }: Offsets, at: number): void {
    const responding = this.#brokers.responding()
    for (const row of this.behindRows(commits)) {
      const [partition, asked] = [this.#brokers.listed[row], responding.find(({ id }) => id === answeredBy[row])]
      if (commits === undefined || partition === undefined || asked === undefined) continue
      commits.highWatermark[row] = leads(asked, partition) ? reportedHighWatermark(partition) : Number.NaN
      commits.requestedAt[row] = instantAt(at).mono
      if (!leads(asked, partition)) commits.logEnd[row] = Number.NaN
    }
  }

  /** In so small a cluster, the sample of healthy partitions has all of them. */
  replicas(at: number, isCanaryFailing: boolean): ReplicaEnds | undefined {
    if (this.#brokers.lastTopology === undefined) return undefined
    const { layout, listed: partitions } = this.#brokers
    if (this.#noEnds.layout !== layout) this.#noEnds = { layout, byBroker: new Map() }
    const isDegraded = ({ leader, isr, replicas }: Partition): boolean =>
      leader < 0 || isr.length < replicas.length || !replicas.every((id) => this.#brokers.isProbedUp(id))
    if (!isCanaryFailing && at - this.#behindAt >= keepSelectedMs && !partitions.some(isDegraded)) return this.#noEnds
    const endsOf = (broker: Broker): BrokerEnds => {
      const held = partitions.filter(({ replicas }) => replicas.includes(broker.id))
      const column = (value: (partition: Partition) => number | undefined): Float64Array =>
        new Float64Array(held.map((p) => (isOnFailedDisk(broker, p) ? undefined : value(p)) ?? Number.NaN))
      return {
        rows: new Int32Array(held.map((partition) => partitions.indexOf(partition))),
        logEndOffset: column(({ logEnds }) => logEnds[broker.id]),
        highWatermark: column((p) =>
          leads(broker, p) && p.highWatermark >= p.epochStart ? p.highWatermark : undefined,
        ),
        newestTimestamp: column(() => undefined),
      }
    }
    const byBroker = new Map(this.#brokers.responding().map((broker) => [broker.id, endsOf(broker)]))
    return { layout, byBroker }
  }
}

function leads(broker: Broker, partition: Partition): boolean {
  return partition.leader === broker.id && !isOnFailedDisk(broker, partition)
}

function reportedHighWatermark({ highWatermark, epochStart }: Partition): number {
  return highWatermark < epochStart ? pendingHighWatermark : highWatermark
}
