/** Produce with acks=all, which only the canary sends. */
import { errorCodes } from '../../../../src/collect/kafka/api.ts'
import { produceBody } from '../../../fake-kafka/protocol/exchanges.ts'
import { canFetch, type Broker, type Cluster, type Partition } from '../../kafka/cluster.ts'
import { neededInSync } from '../../kafka/partition.ts'
import { now } from '../clock.ts'
import type { Api } from './api.ts'
import { served } from './list-offsets.ts'

/** Offset -> the timestamp of the canary's record there. */
export const producedTimestamps = new WeakMap<Partition, Map<number, number>>()

/** A write's outcome. Undefined while the leader waits for its followers. */
type Outcome = (isOverdue: boolean) => { offset: number; error?: number } | undefined

/** The handler appends, and so blocks on a hung disk. The wait for the followers holds no handler. */
export const produce: Api = (cluster, broker, request) => {
  // timeout_ms follows a null transactional_id and acks.
  const timeoutMs = request.body.readInt32BE(request.flexible ? 3 : 4)
  const outcomes = new Map<number, Outcome>()
  let dueAt: number | undefined
  const poll = (): Buffer | undefined => {
    if (dueAt === undefined && broker.disk === 'hung') return undefined
    const isOverdue = now() >= (dueAt ??= now() + timeoutMs)
    const waiting: number[] = []
    const body = produceBody(request, (topic, partition, timestamp) => {
      const outcome = outcomes.getOrInsertComputed(partition, () =>
        append(cluster, broker, topic, partition, timestamp),
      )
      const result = outcome(isOverdue)
      if (result === undefined) waiting.push(partition)
      return result ?? { offset: -1 }
    })
    return waiting.length === 0 ? body : undefined
  }
  return poll() ?? { holdsHandler: dueAt === undefined, poll, timeoutMs }
}

function append(cluster: Cluster, broker: Broker, topic: string, index: number, timestamp: number): Outcome {
  const partition = served(cluster, broker, { topic, partition: index })
  if (typeof partition === 'number') return () => ({ offset: -1, error: partition })
  const { isr, logEnds } = partition
  if (isr.length < neededInSync(partition)) return () => ({ offset: -1, error: errorCodes.notEnoughReplicas })
  const offset = logEnds[broker.id] ?? 0
  producedTimestamps.getOrInsert(partition, new Map()).set(offset, timestamp)
  for (const id of isr) if (id === broker.id || canFetch(cluster, partition, id)) logEnds[id] = offset + 1
  if (isr.every((id) => (logEnds[id] ?? 0) > offset)) partition.highWatermark = offset + 1
  return (isOverdue) => {
    if (partition.leader !== broker.id) return { offset, error: errorCodes.notLeaderOrFollower }
    if (partition.highWatermark > offset) return { offset }
    return isOverdue ? { offset, error: errorCodes.requestTimedOut } : undefined
  }
}
