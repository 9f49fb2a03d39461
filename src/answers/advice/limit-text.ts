/** Says why an entry of `group.limits` applies to nothing, for the log and for `check`. */
import { list } from '../../model/text/text.ts'
import type { UnmatchedLimit } from '../../engine/questions/groups/unmatched-limits.ts'

export function unmatchedLimitText({ cause, names }: UnmatchedLimit): string {
  const quoted = list(names.map((name) => JSON.stringify(name)))
  if (cause === 'shadowed') return `earlier entries apply to everything that matches ${quoted}: move the entry up`
  const key = cause === 'no_group' ? 'group' : 'topic'
  const among = cause === 'no_group' ? 'the groups that the exporter sees' : "the topics that the entry's groups read"
  const dot = names.some((name) => name.includes('.*')) ? ' (a name is not a regex: a dot matches only a dot)' : ''
  return `${key}: no match for ${quoted} among ${among}: check the spelling${dot}, --${key}.filter, --${key}.exclude and the ACLs`
}
