/**
 * The source `elr`: the eligible leader replicas (KIP-966) of the partitions that may have any. It queries the broker
 * that supplied the topology, unless that one is slow or busy. No request is sent in ZooKeeper mode, before Kafka 3.8, or while every partition has
 * enough in-sync replicas.
 */
import {
  describeTopicPartitionsCall,
  type Cursor,
  type DescribedPartitions,
} from '../kafka/describe-topic-partitions.ts'
import { notOffered } from '../kafka/api.ts'
import type { Address } from '../../model/helpers/address.ts'
import { highestMinIsr, type Configs } from '../../model/facts/configs.ts'
import { noLeader, type EligibleReplicas, type Elr, type Partitions } from '../../model/facts/topology.ts'
import { stretchedDeadlineMs } from '../../model/facts/response-times.ts'
import { listLength } from '../../model/helpers/int-lists.ts'
import { modeOf } from '../../model/facts/liveness.ts'
import { unblockedNow } from '../net/deadline.ts'
import { requestMarginMs, timed, type Poll, type Source } from './source.ts'
import { answeringBrokers, type AnsweringBroker } from './answering-brokers.ts'
import { BrokerSource } from './broker-source.ts'

/** The limit of topics in one poll. Topics with leaderless partitions come first. */
const maxTopics = 500

/** Kafka's default limit of partitions in one response (max.request.partition.size.limit). */
const pageSize = 2_000

/**
 * The maximum number of response pages that one poll reads. Partitions beyond these pages are read only after earlier
 * partitions have recovered.
 */
const maxPages = 10

/** Topic -> partition numbers. */
type Due = ReadonlyMap<string, ReadonlySet<number>>

/**
 * The poll's result if no partition is due. It is always the same object, so that the store sees that nothing has
 * changed.
 */
const noneDue: Elr = { partitions: new Map() }

export class ElrSource extends BrokerSource implements Source<Elr> {
  readonly apis = ['ApiVersions', 'DescribeTopicPartitions']

  async observe(poll: Poll): Promise<Elr | undefined> {
    const { view } = poll
    const topology = view.topology?.value
    const mode = modeOf(view.liveness?.value)
    if (mode === 'zookeeper') return noneDue
    if (mode === undefined || topology === undefined) return undefined
    const due = timed(this.setup.counters, () => partitionsDue(topology.partitions, view.configs?.value))
    if (due.size === 0) return noneDue
    const rankOf = ({ address, text }: AnsweringBroker): number =>
      (this.pool.gates.of(address).isFree('elr') ? 0 : 4) +
      (view.liveness?.value.slow?.get(text)?.probeMs === undefined ? 0 : 2) +
      (text === topology.respondedFrom[0] ? 0 : 1)
    const [broker] = answeringBrokers(view).toSorted((a, b) => rankOf(a) - rankOf(b))
    if (broker === undefined) return undefined
    this.pool.retainOnly([broker.address])
    return this.#readPages(broker.address, due, poll.signal)
  }

  async #readPages(address: Address, due: Due, signal: AbortSignal): Promise<Elr | undefined> {
    const [startedAt, usualMs] = [unblockedNow(), this.pace.deadlineMs - requestMarginMs]
    const gate = this.pool.gates.of(address)
    const topics = [...due.keys()].sort()
    const partitions = new Map<string, Map<number, EligibleReplicas>>()
    let cursor: Cursor | undefined
    for (let page = 0; page < maxPages && !signal.aborted; page++) {
      const from = cursor
      const responseMs = Math.max(gate.probeMs, gate.lane('elr').ownResponseMs('DescribeTopicPartitions'))
      const remainingMs = startedAt + stretchedDeadlineMs(usualMs, responseMs) - unblockedNow()
      const answer = await this.pool.request(
        address,
        (versions) => describeTopicPartitionsCall(versions, topics, pageSize, from),
        Math.max(1, Math.min(usualMs, remainingMs)),
        'optional',
      )
      if (answer === notOffered) break
      if (!answer.ok) return undefined
      addDuePartitions(answer.value, due, partitions)
      const { next } = answer.value
      // Stop if the cursor does not advance, which would repeat the same request.
      if (next === undefined || (next.topic === cursor?.topic && next.partition <= cursor.partition)) break
      cursor = next
    }
    return { partitions }
  }
}

/** Adds only the partitions in `due`. A response has all partitions of a topic, including the healthy ones. */
function addDuePartitions(
  { partitions }: DescribedPartitions,
  due: Due,
  into: Map<string, Map<number, EligibleReplicas>>,
): void {
  for (const { topic, partition, ...reported } of partitions) {
    if (due.get(topic)?.has(partition) !== true) continue
    into.getOrInsertComputed(topic, () => new Map()).set(partition, reported)
  }
}

/** The partitions that may have eligible leader replicas: those that are leaderless or known to be under min ISR. */
export function partitionsDue({ layout, leader, isr, replicas }: Partitions, configs: Configs | undefined): Due {
  const leaderless = new Map<string, Set<number>>()
  const others = new Map<string, Set<number>>()
  for (const { name, first, count } of layout.topics) {
    const minIsr = highestMinIsr(configs, name, configs?.brokers.keys() ?? []) ?? 0
    const due = new Set<number>()
    let isLeaderless = false
    for (let row = first; row < first + count; row++) {
      const hasLeader = leader[row] !== noLeader
      // With eligible leader replicas, Kafka caps min ISR at the replication factor.
      if (hasLeader && listLength(isr, row) >= Math.min(minIsr, listLength(replicas, row))) continue
      due.add(layout.partition[row] ?? -1)
      isLeaderless ||= !hasLeader
    }
    if (due.size > 0) (isLeaderless ? leaderless : others).set(name, due)
  }
  return new Map([...leaderless, ...others].slice(0, maxTopics))
}
