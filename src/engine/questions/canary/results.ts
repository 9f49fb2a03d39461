/** Looks up the canary's partitions and results, and whether newer metadata may have overtaken a result. */
import type { Situation } from '../../situation.ts'
import { lastOutcomes, uncoveredBrokers, type CanaryFailure } from '../../subjects/canary/canary.ts'
import { isCanary } from '../../subjects/partitions/table.ts'
import type { Judgement } from '../../judgement.ts'

/** How much older than the metadata the canary's last result can be. */
const canaryRetryMs = 4_000

/**
 * Whether an under-min-ISR failure of the canary may be outdated. The leader itself works, and the metadata can show
 * the followers' return before the canary does.
 */
export function mayPredateIsrChange({ at, history }: Situation, { cause }: CanaryFailure): boolean {
  return cause === 'under_min_isr' && at.mono - history.changedAt.topology < canaryRetryMs
}

export function canaryTopicOf({ partitions }: Judgement): string | undefined {
  if (partitions === undefined || partitions.canary.count === 0) return undefined
  const { layout, canary } = partitions
  return layout.topics[layout.topicOf[canary.first] ?? -1]?.name
}

/** `isCanary` for the current partitions. */
export function canaryRows({ judgement: { partitions } }: Pick<Situation, 'judgement'>): (row: number) => boolean {
  return (row) => partitions !== undefined && isCanary(partitions, row)
}

/** How many of the canary's acknowledged records were found to be lost between two moments. */
export function canaryRecordsLostBetween(before: Situation, after: Situation): number {
  return Math.max(0, (after.history.canary.lostRecords ?? 0) - (before.history.canary.lostRecords ?? 0))
}

/** Broker id -> whether the canary's last write through it was acknowledged and read back. */
export function canaryOutcomes({ view, history, at }: Situation): ReadonlyMap<number, boolean> {
  return lastOutcomes(history.canary, view, history, at)
}

/** The brokers that the canary does not cover, or undefined if that is unknown. */
export function brokersWithoutCanary({ view, history }: Situation): readonly number[] | undefined {
  return uncoveredBrokers(view, history.brokers)
}
