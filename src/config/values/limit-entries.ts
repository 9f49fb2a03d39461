/** What `group.limits` and `topic.limits` share: a list of entries, each with names, limits and routing labels. */
import type { GroupLimit } from '../../model/settings/group-limits.ts'
import { nearest } from '../input/nearest.ts'
import { parseYaml, writtenAs } from '../input/yaml.ts'
import { invisibleIn, isInvalid, showName, type Invalid } from './invalid.ts'
import { noValue, parseLabels } from './limit-names.ts'
import { isMapping, oneOf, toggle, type Shape, type ValueType } from './values.ts'

const maxEntries = 1_000
/**
 * The maximum number of names in all entries together. Each exact name can become an alert, and each group or topic is
 * tested against every wildcard.
 */
const maxNames = 5_000
const maxLabelNames = 50

/** Where and how the user wrote an entry. */
export interface Written {
  readonly entry: number
  /** The mapping as the user wrote it. */
  readonly given: object
  /** Whether messages can give line numbers. False for a list in a string, whose lines are not those of the file. */
  readonly hasLines: boolean
}

export interface Entry extends Written, Pick<GroupLimit, 'topics' | 'labels' | 'isIgnored'> {
  readonly groups?: readonly string[]
}

/** Reads the keys of one entry, and reports each invalid value with its place. */
export interface EntryReader<Key extends string> {
  readonly written: Written
  readonly refuse: (text: string, key?: string) => void
  readonly read: <T>(key: Key, parse: ValueType<T>['parse']) => T | undefined
  /** Reads `ignore`. With it, the given keys would have no effect, so they are refused. */
  readonly readIgnore: (limitKeys: readonly Key[]) => boolean
  readonly readRouting: () => Pick<GroupLimit, 'severity' | 'labels'>
}

interface ListSyntax<Key extends string, Parsed> {
  readonly shape: Shape
  readonly example: string
  readonly keys: readonly Key[]
  /** The advice for keys that users may try. */
  readonly hints: ReadonlyMap<string, string>
  readonly about: 'group' | 'topic'
  readonly parseEntry: (reader: EntryReader<Key>) => Parsed
}

/** The value type of a list of limits. In a flag or a variable, the list is given as YAML text. */
export function entryList<Key extends string, Parsed extends Entry>(
  syntax: ListSyntax<Key, Parsed>,
): ValueType<readonly Parsed[]> {
  const parse = (given: unknown): readonly Parsed[] | Invalid | readonly Invalid[] => {
    if (given === '') return []
    const yaml = typeof given === 'string' ? parseYaml(given) : { value: given }
    if (isInvalid(yaml)) return yaml
    const list = yaml.value
    if (!Array.isArray(list)) return { problem: `must be a list of entries: write ${syntax.example}` }
    if (list.length > maxEntries) return { problem: `has ${list.length} entries: at most ${maxEntries}` }
    const problems: Invalid[] = []
    const entries = list.flatMap(
      (item: unknown, i) => parseItem(item, { entry: i + 1, hasLines: list === given }, syntax, problems) ?? [],
    )
    return problems.length > 0 ? problems : (checkTotals(entries) ?? entries)
  }
  return { placeholder: 'YAML', shape: syntax.shape, parse }
}

function checkTotals(entries: readonly Entry[]): Invalid | undefined {
  const names = entries.reduce((sum, { groups = [], topics }) => sum + groups.length + topics.length, 0)
  if (names > maxNames) return { problem: `names ${names} groups and topics: at most ${maxNames}; use * in names` }
  const { size } = new Set(entries.flatMap(({ labels }) => Object.keys(labels)))
  return size > maxLabelNames ? { problem: `has ${size} different label names: at most ${maxLabelNames}` } : undefined
}

type Place = Omit<Written, 'given'> & { readonly given?: unknown }

/** `entry 2, line 14: max-lag` */
export function placeText({ entry, hasLines, given }: Place, key?: string): string {
  const written = hasLines && isMapping(given) ? writtenAs(given) : undefined
  const line = written?.keys.get(key ?? '')?.line ?? written?.line
  return `entry ${entry}${line === undefined ? '' : `, line ${line}`}${key === undefined ? '' : `: ${showName(key)}`}`
}

function parseItem<Key extends string, Parsed>(
  item: unknown,
  place: Place,
  syntax: ListSyntax<Key, Parsed>,
  problems: Invalid[],
): Parsed | undefined {
  const { keys, about } = syntax
  const refuse = (text: string, key?: string): void => {
    problems.push({ problem: `${placeText({ ...place, given: item }, key)}: ${text}` })
  }
  if (!isMapping(item) || Object.keys(item).length === 0) {
    const hint = typeof item === 'string' ? `: write ${about}: NAME, with a space after the colon` : ''
    refuse(`must be a mapping with some of the keys ${keys.join(', ')}${hint}`)
    return undefined
  }
  const given = new Map<string, unknown>(Object.entries(item))
  for (const key of given.keys())
    if (!keys.some((known) => known === key)) refuse(`unknown key; ${hintFor(key, given.get(key), syntax)}`, key)
  const read = <T>(key: string, parse: ValueType<T>['parse']): T | undefined => {
    if (!given.has(key)) return undefined
    const value =
      given.get(key) === null
        ? { problem: key === 'labels' ? 'has no value: indent the labels below it' : noValue }
        : parse(given.get(key))
    const errors = [value as unknown].flat().filter(isInvalid)
    for (const { problem } of errors) refuse(problem, key)
    return errors.length > 0 ? undefined : (value as T)
  }
  return syntax.parseEntry({
    written: { ...place, given: item },
    refuse,
    read,
    readIgnore(limitKeys) {
      const isIgnored = read('ignore', toggle().parse) ?? false
      const useless = isIgnored ? limitKeys.filter((key) => given.has(key)) : []
      if (useless.length > 0) refuse(`an ignored ${about} raises no alert: remove ${useless.join(', ')}`, 'ignore')
      return isIgnored
    },
    readRouting: () => ({
      severity: read('severity', oneOf(['critical', 'warning']).parse),
      labels: read<GroupLimit['labels']>('labels', (labels) => parseLabels(labels, keys)) ?? {},
    }),
  })
}

function hintFor(
  key: string,
  value: unknown,
  { keys, hints }: Pick<ListSyntax<string, unknown>, 'keys' | 'hints'>,
): string {
  const invisible = invisibleIn(key)
  if (invisible !== undefined) return `it contains ${invisible}`
  if (/[:=]/.test(key)) return 'write a colon and a space after the key'
  if (['team', 'owner'].includes(key)) return `write labels: {${key}: ...}`
  if (value === null && /^\d{3}$/.test(key)) return 'a comma ends the value before it: write numbers without separators'
  const near = nearest(key, keys)
  if (value === null && near === undefined && !hints.has(key))
    return 'a comma ends the value before it: write several names as a list, as in [orders, billing]'
  return hints.get(key) ?? (near === undefined ? `use ${keys.join(', ')}` : `did you mean ${near}?`)
}
