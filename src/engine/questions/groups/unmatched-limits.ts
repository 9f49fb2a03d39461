/** Finds the entries of `group.limits`, and the names in them, that apply to nothing in the cluster. */
import { matcherOf, type GroupLimit, type GroupLimits } from '../../../model/settings/group-limits.ts'
import { offsetsTopic } from '../../../model/facts/groups.ts'
import type { Situation } from '../../situation.ts'
import { groupGaps, judgeGroups } from './states.ts'
import type { GroupVerdict } from '../../subjects/groups/verdict.ts'

export interface UnmatchedLimit {
  readonly entry: number
  readonly cause: 'no_group' | 'no_topic' | 'shadowed'
  readonly names: readonly string[]
}

/** The configured group limits. A reload replaces the object, so its identity shows a change. */
export const configuredLimits = ({ view }: Situation): GroupLimits | undefined => view.groupLimits

/** The entries and names that match nothing. undefined until every coordinator has reported its groups. */
export function unmatchedLimits(situation: Situation): readonly UnmatchedLimit[] | undefined {
  const entries = configuredLimits(situation)?.entries ?? []
  if (entries.length === 0) return []
  if (mayLackCoordinator(situation)) return undefined
  const gaps = groupGaps(situation)
  const verdicts = judgeGroups(situation) ?? []
  if (gaps?.unlistedPartitions !== 0 || verdicts.some(({ group, isReported }) => !group && !isReported))
    return undefined
  const existing = verdicts.filter(({ group }) => group !== undefined)
  return entries.flatMap((limit) => unmatchedIn(limit, existing, gaps.omittedOffsets === 0))
}

/**
 * Whether a broker that is not up, or has not listed its groups, may coordinate groups unnoticed. If ACLs hide
 * `__consumer_offsets`, any broker may be a coordinator.
 */
function mayLackCoordinator({ view, judgement }: Situation): boolean {
  if (view.groups?.value.isListPartial === true) return true
  if ([...judgement.brokers.values()].every(({ state }) => state === 'up')) return false
  return view.topology?.value.partitions.layout.topics.some(({ name }) => name === offsetsTopic) !== true
}

function unmatchedIn(
  limit: GroupLimit,
  all: readonly GroupVerdict[],
  hasAllOffsets: boolean,
): readonly UnmatchedLimit[] {
  const { entry } = limit
  const unmatched = (cause: UnmatchedLimit['cause'], patterns: readonly string[], known: readonly string[]) => {
    const names = patterns.filter((pattern) => pattern !== '*' && !known.some(matcherOf([pattern])))
    return names.length === 0 ? [] : [{ entry, cause, names }]
  }
  const [matchesGroup, matchesTopic] = [matcherOf(limit.groups), matcherOf(limit.topics)]
  const groups = all.filter(({ id }) => matchesGroup(id))
  const ids = groups.map(({ id }) => id)
  const found = unmatched('no_group', limit.groups, ids)
  if (groups.length === 0 || !hasAllOffsets || groups.some(({ isReported }) => !isReported)) return found
  const topics = groups.flatMap((group) => group.topics.filter(({ topic }) => matchesTopic(topic)))
  found.push(...unmatched('no_topic', limit.topics, [...new Set(topics.map(({ topic }) => topic))]))
  // An entry with only wildcards is never reported as shadowed, because it is a default for groups that come later.
  const names = [...limit.groups, ...limit.topics].filter((name) => name !== '*')
  if (names.length > 0 && topics.length > 0 && topics.every((topic) => topic.limit.entry !== entry))
    found.push({ entry, cause: 'shadowed', names })
  return found
}
