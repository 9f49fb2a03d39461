/** How much a reassignment plan copies, and how long that takes at its throttle. */
import { bytesText, count, durationText } from '../../model/text/text.ts'
import { findRow, topicsByName, type Partitions } from '../../model/facts/topology.ts'
import { throttleRate } from '../../wording/commands.ts'
import type { Move } from './replica-placement.ts'

/** `bytes` and `seconds` leave out the partitions of unknown size, and what producers write meanwhile. */
export interface PlanCost {
  readonly bytes: number
  readonly seconds: number
  readonly unknownPartitions: number
}

/**
 * Each new replica fetches from the partition's leader. Kafka throttles what each broker sends and, separately, what it
 * receives, so the busiest sender or receiver decides. `sizes` has the bytes of each row, or NaN.
 */
export function planCost(
  moves: readonly Move[],
  { layout, leader }: Pick<Partitions, 'layout' | 'leader'>,
  sizes: Float64Array | undefined,
): PlanCost {
  const [sent, received] = [new Map<number, number>(), new Map<number, number>()]
  let unknownPartitions = 0
  for (const { topic: name, partition, added } of moves) {
    const topic = topicsByName(layout).get(name)
    const row = topic === undefined ? -1 : findRow(layout, topic, partition)
    const [size = Number.NaN, sender = -1] = [sizes?.[row], leader[row]]
    if (Number.isNaN(size)) {
      unknownPartitions++
      continue
    }
    sent.set(sender, (sent.get(sender) ?? 0) + size * added.length)
    for (const id of added) received.set(id, (received.get(id) ?? 0) + size)
  }
  return {
    bytes: [...sent.values()].reduce((sum, bytes) => sum + bytes, 0),
    seconds: Math.ceil(Math.max(0, ...sent.values(), ...received.values()) / throttleRate),
    unknownPartitions,
  }
}

export function planCostText({ bytes, seconds, unknownPartitions }: PlanCost): string {
  const throttle = `at ${throttleRate / 1e6} MB/s per broker`
  if (unknownPartitions > 0) {
    const unknown = `The size of ${count(unknownPartitions, 'partition')} is not known`
    if (bytes === 0) return `${unknown}, so neither is the duration.`
    return `${unknown}: expect at least ${bytesText(bytes)}, and ${durationText(seconds)} or more ${throttle}.`
  }
  if (bytes === 0) return 'These partitions have no local data to copy.'
  // Kafka averages the rate over 11 s, so a short copy does not follow the throttle closely.
  const time = seconds < 45 ? 'less than a minute' : `about ${durationText(seconds)}`
  return `Copying ${bytesText(bytes)} takes ${time} ${throttle}, and longer while producers write.`
}
