/** Checks `group.limits` and `topic.limits` against the other options of their cluster. */
import { memoize } from '../model/helpers/memoize.ts'
import {
  defaultGroupLimits,
  type GroupLimit,
  type GroupLimits,
  matcherOf,
  isExactName,
} from '../model/settings/group-limits.ts'
import { selectorOf } from '../model/settings/name-filter.ts'
import type { TopicLimit } from '../model/settings/topic-limits.ts'
import type { Validator } from './validator.ts'
import type { LimitEntry } from './values/group-limits.ts'
import { show } from './values/invalid.ts'
import { placeText, type Entry } from './values/limit-entries.ts'
import { mistakesIn } from './values/limit-mistakes.ts'

/** Memoized, because the clusters of a fleet usually share one list. */
const mistakesOf = memoize(mistakesIn)

export function groupLimitsConfig(validator: Validator): GroupLimits {
  const { settings, warn } = validator
  const { 'group.limits': entries, 'group.max-lag': maxLagMs } = settings
  for (const { entry, key, text } of mistakesOf(entries)) warn('group.limits', `${placeText(entry, key)}: ${text}`)
  checkAgainstOptions('group.limits', entries, validator)
  if (entries.length > 0 && !settings['source.groups']) warn('group.limits', 'is not applied: --source.groups is off')
  return {
    entries: entries.map((entry) => limitOf(entry, maxLagMs)),
    byDefault: { ...defaultGroupLimits.byDefault, maxLagMs },
  }
}

/** Leaves out how the entry was written, so that a reload compares only its meaning. */
function limitOf(parsed: LimitEntry, defaultLagMs: number): GroupLimit {
  const { entry, groups, topics, maxLagMs = defaultLagMs, maxRecords, waitMs, severity, labels, isIgnored } = parsed
  return { entry, groups, topics, maxLagMs, maxRecords, waitMs, severity, labels, isIgnored }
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

/** Refuses the names that a filter hides, and the labels that another option sets too. */
export function checkAgainstOptions(
  list: 'group.limits' | 'topic.limits',
  entries: readonly Entry[],
  { settings, problem }: Validator,
): void {
  for (const entry of entries) {
    const { groups = [], topics, labels, isIgnored } = entry
    for (const key of isIgnored ? [] : (['group', 'topic'] as const)) {
      const isExported = selectorOf({ filter: settings[`${key}.filter`], exclude: settings[`${key}.exclude`] })
      for (const name of (key === 'group' ? groups : topics).filter((name) => isExactName(name) && !isExported(name)))
        problem([list], `${placeText(entry, key)}: --${key}.filter or --${key}.exclude hides ${show(name)}`)
    }
    for (const option of ['kafka.labels', 'alert.labels'] as const) {
      for (const [name] of settings[option].filter(([name]) => Object.hasOwn(labels, name)))
        problem([list], `${placeText(entry, 'labels')}: --${option} sets ${show(name)} too: rename one of the two`)
    }
  }
}
