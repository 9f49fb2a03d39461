/** Reports a flood of producer ids as a fault. The brokers' heap fills, but the exporter cannot see how soon. */
import type { Situation } from '../../engine/situation.ts'
import { covers, rateOf, type CrowdedPartition, memory } from './history.ts'
import type { Detection } from '../../engine/tracking/faults/fault.ts'
import { remembered } from '../../engine/memories.ts'

export interface ProducerIdFlood {
  /** undefined while it is not measured. */
  readonly perSecond: number | undefined
  readonly crowded: readonly CrowdedPartition[]
}

/**
 * The producer ids a second. undefined until the counter has been seen, because a log without such a line may just be
 * the wrong log.
 */
export function producerIdRate(situation: Situation): number | undefined {
  const { counter, samples } = remembered(situation, memory)
  return counter === undefined ? undefined : rateOf(samples)
}

export function producerIdFlood(situation: Situation): readonly Detection<ProducerIdFlood>[] {
  const { isFlood, floodWindowMs, crowded, samples } = remembered(situation, memory)
  if (isFlood !== true) return []
  const perSecond = covers(samples, floodWindowMs) ? rateOf(samples, floodWindowMs) : undefined
  const holds = perSecond === undefined ? undefined : true
  return [{ holds, isShown: true, forecast: { perSecond }, detail: { perSecond, crowded } }]
}

export const isFloodOver = (situation: Situation): boolean => remembered(situation, memory).isFlood === false

/**
 * - `unwatched`: neither ZooKeeper nor a log is read.
 * - `no_line`: the followed logs have shown no block of ids.
 * - `measuring`: the time that was watched is too short for a verdict.
 */
export type ProducerIdCoverage = 'checked' | 'unwatched' | 'no_line' | 'measuring'

export function producerIdCoverage(situation: Situation): ProducerIdCoverage {
  const { watchedSince, counter, samples } = remembered(situation, memory)
  if (watchedSince === undefined) return 'unwatched'
  if (counter === undefined) return 'no_line'
  return covers(samples) ? 'checked' : 'measuring'
}
