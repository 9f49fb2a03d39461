/** Parses the entries of `topic.limits`, and checks them against the other options of their cluster. */
import { matcherOf } from '../../model/settings/group-limits.ts'
import type { TopicLimit } from '../../model/settings/topic-limits.ts'
import type { Validator } from '../validator.ts'
import { lagLimit } from './group-limits.ts'
import { show } from './invalid.ts'
import { checkAgainstOptions, entryList, placeText, type EntryReader, type Written } from './limit-entries.ts'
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

export function topicLimitsConfig(validator: Validator): readonly TopicLimit[] {
  const { settings, warn } = validator
  const entries = settings['topic.limits']
  checkAgainstOptions('topic.limits', entries, validator)
  const matchers = entries.map(({ topics }) => matcherOf(topics))
  entries.forEach((entry, i) => {
    // A pattern that matches the text of another, stars included, matches every name that the other matches.
    for (const name of entry.topics) {
      const first = matchers.findIndex((matches) => matches(name)) + 1
      const text = `${show(name)} never applies, because entry ${first} matches first: move it above entry ${first}`
      if (first <= i) warn('topic.limits', `${placeText(entry, 'topic')}: ${text}`)
    }
  })
  if (entries.length > 0 && !settings['source.offsets']) warn('topic.limits', 'is not applied: --source.offsets is off')
  // Leave out how the entry was written, so that a reload compares only its meaning.
  return entries.map(({ entry, topics, maxSilenceMs, severity, labels }) => ({
    entry,
    topics,
    maxSilenceMs,
    severity,
    labels,
  }))
}
