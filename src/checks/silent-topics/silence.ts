/** Answers when a topic last received a record, and whether it has been silent for longer than its limit. */
import { memoize } from '../../model/helpers/memoize.ts'
import { matcherOf } from '../../model/settings/group-limits.ts'
import { limitOfTopic, type TopicLimit } from '../../model/settings/topic-limits.ts'
import type { Situation } from '../../engine/situation.ts'
import type { TopicActivity } from './activity.ts'
import { remembered } from '../../engine/memories.ts'
import { memory } from './memory.ts'

export interface TopicSilence {
  readonly topic: string
  /** Unix ms. undefined if the exporter has seen no record arrive, or cannot read all partitions now. */
  readonly lastRecordAt: number | undefined
  /** For how long the exporter has watched the topic without a new record. undefined while it cannot read the topic. */
  readonly silentMs: number | undefined
  readonly limit: (TopicLimit & { readonly maxSilenceMs: number }) | undefined
  /** undefined without a limit, or while the topic cannot be read. */
  readonly isOverLimit: boolean | undefined
}

const noLimits: readonly TopicLimit[] = []

/** The activity of the topics in the current offsets, with the same rows. undefined without current offsets. */
export function currentActivity(situation: Situation): TopicActivity | undefined {
  const activity = remembered(situation, memory)
  return situation.view.offsets?.value.layout.topics === activity?.topics ? activity : undefined
}

/** The time of the last record in this row of the activity (Unix ms), or NaN. */
export function lastRecordIn({ isRead, lastRecordAt }: TopicActivity, row: number): number {
  return isRead[row] === 1 ? (lastRecordAt[row] ?? Number.NaN) : Number.NaN
}

/** Row -> limit, for the topics that have one. */
const limitedRows = memoize((topics: TopicActivity['topics'], limits: readonly TopicLimit[]) => {
  const rows = new Map<number, NonNullable<TopicSilence['limit']>>()
  topics.forEach(({ name }, row) => {
    const limit = limitOfTopic(limits, name)
    if (limit?.maxSilenceMs !== undefined) rows.set(row, { ...limit, maxSilenceMs: limit.maxSilenceMs })
  })
  return rows
})

function silenceIn(
  activity: TopicActivity,
  row: number,
  limit: TopicSilence['limit'],
  isCurrent: boolean,
): TopicSilence {
  const silentMs = isCurrent && activity.isRead[row] === 1 ? activity.silentMs[row] : undefined
  const lastRecordAt = isCurrent ? lastRecordIn(activity, row) : Number.NaN
  return {
    topic: activity.topics[row]?.name ?? '',
    lastRecordAt: Number.isNaN(lastRecordAt) ? undefined : lastRecordAt,
    silentMs,
    limit,
    isOverLimit: limit === undefined || silentMs === undefined ? undefined : silentMs > limit.maxSilenceMs,
  }
}

const silencesIn = memoize((activity: TopicActivity, limits: readonly TopicLimit[], isCurrent: boolean) =>
  [...limitedRows(activity.topics, limits)].map(([row, limit]) => silenceIn(activity, row, limit, isCurrent)),
)

/** The topics that have a limit. */
export function limitedTopics(situation: Situation): readonly TopicSilence[] {
  const { topicLimits: limits = noLimits } = situation.view
  const activity = remembered(situation, memory)
  if (activity === undefined || limits.length === 0) return []
  return silencesIn(activity, limits, currentActivity(situation) !== undefined)
}

/** undefined if no poll of the offsets has listed the topic. */
export function silenceOf(situation: Situation, topic: string): TopicSilence | undefined {
  const activity = remembered(situation, memory)
  const row = activity?.topics.findIndex(({ name }) => name === topic) ?? -1
  if (activity === undefined || row < 0) return undefined
  const limit = limitedRows(activity.topics, situation.view.topicLimits ?? noLimits).get(row)
  return silenceIn(activity, row, limit, currentActivity(situation) !== undefined)
}

const unmatchedIn = memoize((topics: TopicActivity['topics'], limits: readonly TopicLimit[]): readonly string[] => {
  const names = topics.map(({ name }) => name)
  const patterns = limits.flatMap((limit) => (limit.maxSilenceMs === undefined ? [] : limit.topics))
  return [...new Set(patterns)].filter((pattern) => !names.some(matcherOf([pattern])))
})

/** The names and patterns in `topic.limits` that match no topic. Empty without current metadata. */
export function unmatchedTopicLimits({ view: { topology, topicLimits = noLimits } }: Situation): readonly string[] {
  if (topology === undefined || topicLimits.length === 0) return []
  return unmatchedIn(topology.value.partitions.layout.topics, topicLimits)
}
