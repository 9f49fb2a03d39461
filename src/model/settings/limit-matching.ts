/** Decides which entry of the limits applies to a group and a topic, and which groups are expected to exist. */
import { isExactName, matcherOf, type GroupLimit, type GroupLimits } from './group-limits.ts'
import { memoize } from '../helpers/memoize.ts'

const groupMatchers = memoize(({ entries }: GroupLimits) => entries.map(({ groups }) => matcherOf(groups)))
const topicMatcher = memoize(({ topics }: GroupLimit) => matcherOf(topics))

/** The entries that can apply to a group, in order. The last one applies to every topic. */
export function candidatesFor(limits: GroupLimits, id: string): readonly GroupLimit[] {
  const matchers = groupMatchers(limits)
  const candidates: GroupLimit[] = []
  for (let i = 0; i < matchers.length; i++) {
    const entry = limits.entries[i]
    if (entry === undefined || matchers[i]?.(id) !== true) continue
    candidates.push(entry)
    if (entry.topics.length === 0) return candidates
  }
  return [...candidates, limits.byDefault]
}

/** A group's limit for a topic. */
export type LimitOf = (topic: string) => GroupLimit

const forAllTopics = memoize(
  (limit: GroupLimit): LimitOf =>
    () =>
      limit,
)

export function limitsOfGroup(limits: GroupLimits, id: string): LimitOf {
  const candidates = candidatesFor(limits, id)
  if (candidates.length === 1) return forAllTopics(candidates[0] ?? limits.byDefault)
  return (topic) => candidates.find((entry) => topicMatcher(entry)(topic)) ?? limits.byDefault
}

/**
 * The limits of each group, in the order of `ids`. Memoizing works because `ids` stays the same array while the groups
 * stay the same.
 */
export const limitsOfAll = memoize((ids: readonly string[], limits: GroupLimits) =>
  ids.map((id) => limitsOfGroup(limits, id)),
)

export interface Bounds {
  readonly maxLagMs: number
  readonly maxRecords: number
}

/** The lowest limits of all entries. A lag within these bounds is within every entry's limit. */
export function strictestOf({ entries, byDefault }: GroupLimits): Bounds {
  return {
    maxLagMs: Math.min(byDefault.maxLagMs, ...entries.map(({ maxLagMs }) => maxLagMs)),
    maxRecords: Math.min(...entries.map(({ maxRecords = Infinity }) => maxRecords)),
  }
}

/**
 * The groups that must exist because an entry names them exactly: group id -> that entry, or an earlier entry that
 * applies in its place.
 */
export const expectedGroups = memoize((limits: GroupLimits): ReadonlyMap<string, GroupLimit> => {
  const expected = new Map<string, GroupLimit>()
  for (const id of limits.entries.flatMap(({ groups, isIgnored }) => (isIgnored ? [] : groups.filter(isExactName)))) {
    const candidates = candidatesFor(limits, id)
    const entry = candidates.find(({ groups, isIgnored }) => !isIgnored && groups.includes(id)) ?? candidates.at(-1)
    if (entry?.isIgnored === false) expected.set(id, entry)
  }
  return expected
})

/**
 * Whether the entry's groups must read all partitions of the topic. That is so if the entry lists groups, and names the
 * topic exactly.
 */
export function expectsTopic({ groups, topics }: GroupLimit, topic: string): boolean {
  return groups.length > 0 && topics.includes(topic)
}

/** The distinct labels of these entries. One name can have several values. */
export function labelsOf(limits: readonly GroupLimit[]): readonly (readonly [name: string, value: string])[] {
  const labels = limits.flatMap((limit) => Object.entries(limit.labels))
  return limits.length === 1 ? labels : [...new Map(labels.map((label) => [label.join('='), label])).values()]
}
