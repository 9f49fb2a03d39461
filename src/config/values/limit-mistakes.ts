/** Finds entries of `group.limits` that are valid, but cannot apply or probably do not mean what they say. */
import { matcherOf } from '../../model/settings/group-limits.ts'
import type { LimitEntry } from './group-limits.ts'
import { invisibleIn, show } from './invalid.ts'
import { writtenAs } from '../input/yaml.ts'

export interface Mistake {
  readonly entry: LimitEntry
  readonly key?: string
  readonly text: string
}

export function mistakesIn(entries: readonly LimitEntry[]): readonly Mistake[] {
  const scopes = entries.map((entry) => ({ entry, group: matcherOf(entry.groups), topic: matcherOf(entry.topics) }))
  return entries.flatMap((entry, i) => [
    ...strayDash(entry, entries[i - 1]),
    ...shadowed(entry, scopes.slice(0, i)),
    ...oddNames(entry),
    ...misreadCount(entry),
    ...oddLabels(entry),
  ])
}

const isCatchAll = ({ groups, topics }: LimitEntry): boolean => groups.length + topics.length === 0

/**
 * Finds an entry that probably results from a stray dash. A dash before a key splits an entry in two, and the second
 * half applies to every group.
 */
function strayDash(entry: LimitEntry, previous: LimitEntry | undefined): readonly Mistake[] {
  if (!isCatchAll(entry)) return []
  const fitsPrevious =
    previous !== undefined && !previous.isIgnored && Object.keys(entry.given).every((key) => !(key in previous.given))
  if (!entry.isIgnored && !fitsPrevious) return []
  const effect = `${entry.isIgnored ? 'turns off the alerts of' : 'applies to'} all ${previous ? 'other ' : ''}groups`
  const fix = previous ? `; if it belongs to entry ${previous.entry}, remove its dash` : ''
  return [{ entry, text: `has no group or topic, so it ${effect}${fix}; if you mean all groups, add group: '*'` }]
}

interface Scope extends Record<'group' | 'topic', (name: string) => boolean> {
  readonly entry: LimitEntry
}

/**
 * Finds an entry, or a name in it, that never applies because an earlier entry matches first. Patterns are tested as if
 * they were names: a pattern that matches the text of another, stars included, matches every name that the other
 * matches.
 */
function shadowed(entry: LimitEntry, earlier: readonly Scope[]): readonly Mistake[] {
  const orAll = (patterns: readonly string[]) => (patterns.length === 0 ? ['*'] : patterns)
  const names = { group: orAll(entry.groups), topic: orAll(entry.topics) }
  // An entry with only exact group names still has an effect: it makes those groups expected, under the earlier entry's
  // limit. So only an earlier entry with `ignore` shadows it.
  const onlyExpects = Object.keys(entry.given).join() === 'group' && !entry.groups.join().includes('*')
  const rivals = earlier.filter((scope) => scope.entry.isIgnored || !onlyExpects)
  const covering = (key: keyof typeof names) => rivals.filter((scope) => names[key].every(scope[key]))
  const because = ({ entry: { entry: first } }: Scope): string =>
    `never applies, because entry ${first} matches first: move it above entry ${first}, or merge the two`
  const [ofAllGroups, ofAllTopics] = [covering('group'), covering('topic')]
  const whole = ofAllGroups.find((scope) => names.topic.every(scope.topic))
  if (whole !== undefined) return [{ entry, text: because(whole) }]
  return (['group', 'topic'] as const).flatMap((key) =>
    names[key].flatMap((name) => {
      const first = (key === 'group' ? ofAllTopics : ofAllGroups).find((scope) => scope[key](name))
      return first === undefined ? [] : { entry, key, text: `${show(name)} ${because(first)}` }
    }),
  )
}

const variable = /\$\{.*\}|\$\(.*\)|\{\{.*\}\}/
const unexpanded = 'contains a variable, which the exporter does not expand'

/**
 * Patterns of group names that are probably mistakes. They are only warnings, because Kafka allows any text as a group
 * id.
 */
const oddSyntax: readonly (readonly [RegExp, string])[] = [
  [variable, unexpanded],
  [/[\u2010-\u2015\u2018-\u201f\u2212]/, 'contains a typographic dash or quote: type the name again'],
  [/^\s|\s$/, 'begins or ends with a space, which counts as part of the name'],
  [/[\s;]/, 'is read as one name: write several names as a list, as in [orders, billing]'],
  [/^!/, 'is not a negation: put an entry for the exception above this one'],
  [/^\/.*\/$|^=?~|^%|%$|\(.*\)|\{.*\}/, 'is matched literally: only * is special, and stands for any text'],
  [/^(?:all|any)$/i, "matches only a group of that name: for all groups, write '*'"],
]

function whyOdd(name: string): string | undefined {
  const invisible = invisibleIn(name)
  if (invisible !== undefined) return `contains ${invisible}: type the name again`
  // Warn about `.*` only if the name has no other dot. Another dot, as in com.shop.*, shows that the groups have dotted
  // names.
  if (/\.\*(?!\*)/.test(name) && !/\.(?!\*)/.test(name)) {
    const [anyText, withDot] = ['*', '.**'].map((stars) => show(name.replaceAll('.*', stars)))
    return `is not a regex, and matches only names with that dot: write ${anyText}, or ${withDot} if you mean the dot`
  }
  return oddSyntax.find(([syntax]) => syntax.test(name))?.[1]
}

function oddNames(entry: LimitEntry): readonly Mistake[] {
  return entry.groups.flatMap((name) => {
    const why = whyOdd(name)
    return why === undefined ? [] : { entry, key: 'group', text: `${show(name)} ${why}` }
  })
}

function misreadCount(entry: LimitEntry): readonly Mistake[] {
  const key = 'max-records'
  const digits = writtenAs(entry.given)?.keys.get(key)?.number ?? ''
  if (!/^\d+\.000$/.test(digits)) return []
  const text = `${digits} is read as ${Number(digits)}, because the dot is a decimal point: write ${digits.replace('.', '')}`
  return [{ entry, key, text }]
}

/**
 * Finds labels that are probably mistakes: a key that is indented too far, or a value that the team's route in
 * Alertmanager would not match.
 */
function oddLabels(entry: LimitEntry): readonly Mistake[] {
  return Object.entries(entry.labels).flatMap(([name, value]) => {
    if (['wait', 'ignore'].includes(name))
      return { entry, key: 'labels', text: `${name} is only a label here: move it out of labels` }
    const invisible = invisibleIn(value)
    const why = [
      invisible !== undefined && `contains ${invisible}`,
      variable.test(value) && unexpanded,
      /^[\s\u2018-\u201f]|[\s,]$/.test(value) && 'includes the space, comma or typographic quotes around it',
    ].find((text) => text !== false)
    return why === undefined ? [] : { entry, key: 'labels', text: `the value of ${name} ${why}` }
  })
}
