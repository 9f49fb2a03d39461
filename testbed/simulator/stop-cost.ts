/** What a stop would really cost. It is played on forks of the cluster, and nothing here reads the exporter. */
import { bounds } from './bounds.ts'
import { brokerOf, fork, hasMajority, isAlive, isOnFailedDisk, nameOf, stepMs } from './kafka/cluster.ts'
import type { Broker, Cluster, Partition } from './kafka/cluster.ts'
import { actOnBroker, heal, setVoter } from './kafka/faults.ts'
import { step } from './kafka/step.ts'
import { canaryTopic, type Servers } from './story.ts'

export interface Stop extends Servers {
  /** The caller accepts the outage of partitions that tolerate no stop even with a full ISR. */
  readonly acceptsFragile: boolean
}

export interface Cost {
  readonly kind: 'loses the quorum' | 'takes the only complete copy' | 'costs writes'
  /** A partition, or the quorum. */
  readonly subject: string
}

/** `held` are the servers of other turns. Their holders may stop them at the same time, or not at all. */
export function costsOf(cluster: Cluster, stop: Stop, held: Servers): readonly Cost[] {
  const alone = costsIn(cluster, stop)
  const others = {
    brokers: held.brokers.filter((id) => !stop.brokers.includes(id)),
    voters: held.voters.filter((number) => !stop.voters.includes(number)),
  }
  if (others.brokers.length + others.voters.length === 0) return alone
  return [...alone, ...costsIn(stopped(cluster, others), stop)]
}

function stopped(cluster: Cluster, { brokers, voters }: Servers): Cluster {
  const copy = fork(cluster)
  for (const id of brokers) actOnBroker(copy, 'stop', id)
  for (const number of voters) setVoter(copy, number, false)
  return copy
}

/**
 * A stop is harmful if it loses the quorum, takes the only complete copy of a partition, or costs a partition its writes
 * for longer than a handover.
 */
function costsIn(cluster: Cluster, stop: Stop): readonly Cost[] {
  const { extraMs, losesQuorum, handoverMs } = compare(cluster, stop)
  const costs: Cost[] = losesQuorum ? [{ kind: 'loses the quorum', subject: 'the quorum' }] : []
  const [only, ...more] = stop.brokers.map((id) => brokerOf(cluster, id))
  const isRepair = only !== undefined && more.length === 0 && needsRepair(cluster, only)
  for (const [row, partition] of cluster.partitions.entries()) {
    const { topic, replicas, minIsr } = partition
    if (topic === canaryTopic) continue
    const subject = nameOf(partition)
    const isAccepted = stop.acceptsFragile && minIsr >= replicas.length
    const isRunningSingle = replicas.length === 1 && replicas.every((id) => brokerOf(cluster, id).process !== 'down')
    if (!isRunningSingle && isOnlyCopy(cluster, partition, stop.brokers))
      costs.push({ kind: 'takes the only complete copy', subject })
    if (isAccepted || (extraMs[row] ?? 0) <= handoverMs) continue
    // docs/may-stop.md, "What a yes means": a broken broker must stop some time, so a cost counts only if waiting avoids it.
    if (isRepair && (compare(afterOtherRepairs(cluster), stop).extraMs[row] ?? 0) > handoverMs) continue
    costs.push({ kind: 'costs writes', subject })
  }
  return costs
}

function needsRepair({ brokers }: Cluster, { id, disk, blockedFrom }: Broker): boolean {
  const isCutOff = brokers.every((other) => other.id === id || other.blockedFrom.includes(id))
  return disk !== 'ok' || blockedFrom.length > 0 || isCutOff
}

function afterOtherRepairs(cluster: Cluster): Cluster {
  const healed = fork(cluster)
  heal(healed)
  failingMs(healed)
  return healed
}

/**
 * Whether the brokers `ids` have the partition's only complete copy. The caller may replace their disks, so a broker
 * that is already down counts too.
 */
function isOnlyCopy(cluster: Cluster, partition: Partition, ids: readonly number[]): boolean {
  const { replicas, isr, elr, lastLeader, logEnds, highWatermark } = partition
  const complete = replicas
    .map((id) => brokerOf(cluster, id))
    .filter((broker) => !isOnFailedDisk(broker, partition) && (logEnds[broker.id] ?? 0) >= highWatermark)
  const isElectable = ({ id }: Broker): boolean => isr.includes(id) || elr.includes(id) || id === lastLeader
  const takesOne = complete.some((broker) => ids.includes(broker.id) && (isAlive(broker) || isElectable(broker)))
  return takesOne && complete.every(({ id, process }) => ids.includes(id) || process === 'down')
}

interface Effects {
  /** By row: for how much longer writes fail with the stop than without. */
  readonly extraMs: readonly number[]
  readonly losesQuorum: boolean
  /** The time without writes that even a safe stop may take. It is longer after an unclean exit or a quorum election. */
  readonly handoverMs: number
}

function compare(cluster: Cluster, servers: Servers): Effects {
  const [untouched, after] = [fork(cluster), stopped(cluster, servers)]
  const [without, withStop] = [failingMs(untouched), failingMs(after)]
  const waitsForSession =
    after.quorumEpoch !== cluster.quorumEpoch || servers.brokers.some((id) => brokerOf(after, id).wasKilled)
  return {
    extraMs: withStop.map((ms, row) => ms - (without[row] ?? 0)),
    losesQuorum: hasMajority(untouched) && !hasMajority(after),
    handoverMs: waitsForSession ? cluster.timeouts.sessionMs + bounds.afterSessionMs : bounds.durationMs,
  }
}

/** Long enough for a session to expire, an ISR to shrink, and the client's bound to pass after both. */
const horizonMs = 120_000

/** Plays the cluster on, and returns by row for how long writes fail. */
function failingMs(cluster: Cluster): readonly number[] {
  const failing = cluster.partitions.map(() => 0)
  for (let leftMs = horizonMs; leftMs > 0;) {
    step(cluster)
    const ms = cluster.isSettled ? leftMs : stepMs
    cluster.partitions.forEach(({ write }, row) => (failing[row] = (failing[row] ?? 0) + (write === 'ok' ? 0 : ms)))
    leftMs -= ms
  }
  return failing
}
