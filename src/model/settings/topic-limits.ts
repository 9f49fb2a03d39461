/** The limits on a topic's silence that the user has configured. A topic without one never alerts. */
import { memoize } from '../helpers/memoize.ts'
import { matcherOf, type GroupLimit } from './group-limits.ts'

/** An entry of `topic.limits`. */
export interface TopicLimit extends Pick<GroupLimit, 'entry' | 'topics' | 'severity' | 'labels'> {
  /** The longest time without a new record. undefined for an entry with `ignore`. */
  readonly maxSilenceMs: number | undefined
}

const matchersOf = memoize((limits: readonly TopicLimit[]) => limits.map(({ topics }) => matcherOf(topics)))

/** The first entry that matches the topic. */
export function limitOfTopic(limits: readonly TopicLimit[], topic: string): TopicLimit | undefined {
  return limits[matchersOf(limits).findIndex((matches) => matches(topic))]
}
