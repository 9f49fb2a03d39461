/** Parses the entries of `topic.limits`. */
import type { TopicLimit } from '../../model/settings/topic-limits.ts'
import { lagLimit } from './group-limits.ts'
import { entryList, type EntryReader, type Written } from './limit-entries.ts'
import { parseNames } from './limit-names.ts'
import type { ValueType } from './values.ts'

interface TopicLimitEntry extends TopicLimit, Written {
  readonly isIgnored: boolean
}

const limitKeys = ['max-silence', 'severity', 'labels'] as const
const keys = ['topic', ...limitKeys, 'ignore'] as const
export type TopicLimitKey = (typeof keys)[number]

const hints: ReadonlyMap<string, string> = new Map([
  ...['name', 'match'].map((key) => [key, 'did you mean topic?'] as const),
  ...['limit', 'max-age', 'max-idle', 'wait', 'for'].map((key) => [key, 'did you mean max-silence?'] as const),
  ...['group', 'max-lag', 'max-records'].map((key) => [key, 'that key belongs in group.limits'] as const),
])

/** The value type of `topic.limits`. */
export function topicLimitEntries(): ValueType<readonly TopicLimitEntry[]> {
  const example = '[{topic: orders, max-silence: 15m}]'
  return entryList({ shape: 'topic_limits', example, keys, hints, about: 'topic', parseEntry })
}

function parseEntry({ written, refuse, read, readIgnore, readRouting }: EntryReader<TopicLimitKey>): TopicLimitEntry {
  const isIgnored = readIgnore(limitKeys)
  if (!('topic' in written.given)) refuse("has no topic: name one, or write topic: '*' for all")
  if (!isIgnored && !('max-silence' in written.given)) refuse('has no max-silence: write a time such as 15m')
  return {
    ...written,
    topics: read<readonly string[]>('topic', (names) => parseNames(names, 'topic')) ?? [],
    maxSilenceMs: read<number>('max-silence', lagLimit().parse),
    ...readRouting(),
    isIgnored,
  }
}
