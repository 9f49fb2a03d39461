/** Parses the entries of `group.limits`, and checks them against the other options of their cluster. */
import { clusterLabels, replicaLabels } from '../../model/settings/alerts.ts'
import {
  defaultGroupLimits,
  isExactName,
  type GroupLimit,
  type GroupLimits,
} from '../../model/settings/group-limits.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { selectorOf } from '../../model/settings/name-filter.ts'
import { invisibleIn, isInvalid, show, showName, type Invalid } from './invalid.ts'
import { mistakesIn } from './limit-mistakes.ts'
import { nearest } from '../input/nearest.ts'
import type { Validator } from '../validator.ts'
import { checkLabel, duration, isMapping, oneOf, toggle, type ValueType } from './values.ts'
import { parseYaml, writtenAs } from '../input/yaml.ts'

export interface LimitEntry extends Omit<GroupLimit, 'maxLagMs'> {
  /**
   * The entry's own lag limit, if it sets one. The default from `--group.max-lag` is filled in later, because it can
   * differ between the clusters that share a list.
   */
  readonly maxLagMs: number | undefined
  /** The mapping as the user wrote it. */
  readonly given: object
  /** Whether messages can give line numbers. False for a list in a string, whose lines are not those of the file. */
  readonly hasLines: boolean
}

const maxEntries = 1_000
/**
 * The maximum number of names in all entries together. Each exact name can become an alert, and each group is tested
 * against every wildcard.
 */
const maxNames = 5_000
const maxNameLength = 255
const maxLabels = 10
const maxLabelNames = 50
const maxLabelNameLength = 63
const maxLabelValueBytes = 200
/** The lowest allowed lag limit: the time of two polls of the groups. */
const minLagMs = 30_000

const noValue = 'has no value: set one (in quotes if it starts with #, which begins a comment) or remove the key'
const example = '[{group: payments, max-lag: 5m}]'
const limitKeys = ['max-lag', 'max-records', 'wait', 'severity', 'labels'] as const
const keys = ['group', 'topic', ...limitKeys, 'ignore'] as const
export type LimitKey = (typeof keys)[number]

const hints: ReadonlyMap<string, string> = new Map([
  ...['name', 'consumergroup', 'match'].map((key) => [key, 'did you mean group?'] as const),
  ...['lag', 'limit', 'threshold'].map((key) => [key, 'did you mean max-lag?'] as const),
  ...['team', 'owner'].map((key) => [key, `write labels: {${key}: ...}`] as const),
  ['for', 'did you mean wait?'],
])

/** The label names that an entry may not use because alerts have them, besides those that `checkLabel` refuses. */
const labelsOfAlerts = ['alertname', 'alertstate', 'agreement', 'problem', 'routing_id']

export function lagLimit(): ValueType<number> {
  const { parse, placeholder, shape } = duration()
  return {
    placeholder,
    shape,
    parse: (given) => {
      const ms = parse(given)
      if (typeof ms !== 'number' || ms >= minLagMs) return ms
      return { problem: `${show(given)} is too short: at least ${minLagMs / 1_000}s` }
    },
  }
}

/** The value type of `group.limits`. In a flag or a variable, the list is given as YAML text. */
export function limitEntries(): ValueType<readonly LimitEntry[]> {
  const parse = (given: unknown): readonly LimitEntry[] | Invalid | readonly Invalid[] => {
    if (given === '') return []
    const yaml = typeof given === 'string' ? parseYaml(given) : { value: given }
    if (isInvalid(yaml)) return yaml
    const list = yaml.value
    if (!Array.isArray(list)) return { problem: `must be a list of entries: write ${example}` }
    if (list.length > maxEntries) return { problem: `has ${list.length} entries: at most ${maxEntries}` }
    const problems: Invalid[] = []
    const entries = list.flatMap(
      (item: unknown, i) => parseEntry(item, { entry: i + 1, hasLines: list === given }, problems) ?? [],
    )
    return problems.length > 0 ? problems : (checkTotals(entries) ?? entries)
  }
  return { placeholder: 'YAML', shape: 'limits', parse }
}

function checkTotals(entries: readonly LimitEntry[]): Invalid | undefined {
  const names = entries.reduce((sum, { groups, topics }) => sum + groups.length + topics.length, 0)
  if (names > maxNames) return { problem: `names ${names} groups and topics: at most ${maxNames}; use * in names` }
  const { size } = new Set(entries.flatMap(({ labels }) => Object.keys(labels)))
  return size > maxLabelNames ? { problem: `has ${size} different label names: at most ${maxLabelNames}` } : undefined
}

type Place = Pick<LimitEntry, 'entry' | 'hasLines'> & { readonly given?: unknown }

/** `entry 2, line 14: max-lag` */
function placeText({ entry, hasLines, given }: Place, key?: string): string {
  const written = hasLines && isMapping(given) ? writtenAs(given) : undefined
  const line = written?.keys.get(key ?? '')?.line ?? written?.line
  return `entry ${entry}${line === undefined ? '' : `, line ${line}`}${key === undefined ? '' : `: ${showName(key)}`}`
}

function parseEntry(item: unknown, place: Place, problems: Invalid[]): LimitEntry | undefined {
  const refuse = (text: string, key?: string): void => {
    problems.push({ problem: `${placeText({ ...place, given: item }, key)}: ${text}` })
  }
  if (!isMapping(item) || Object.keys(item).length === 0) {
    refuse(
      `must be a mapping with some of the keys ${keys.join(', ')}${typeof item === 'string' ? ': write group: NAME, with a space after the colon' : ''}`,
    )
    return undefined
  }
  const given = new Map<string, unknown>(Object.entries(item))
  for (const key of given.keys())
    if (!keys.some((known) => known === key)) refuse(`unknown key; ${hintFor(key, given.get(key))}`, key)
  const read = <T>(key: LimitKey, parse: ValueType<T>['parse']): T | undefined => {
    if (!given.has(key)) return undefined
    const value =
      given.get(key) === null
        ? { problem: key === 'labels' ? 'has no value: indent the labels below it' : noValue }
        : parse(given.get(key))
    const errors = [value as unknown].flat().filter(isInvalid)
    for (const { problem } of errors) refuse(problem, key)
    return errors.length > 0 ? undefined : (value as T)
  }
  const isIgnored = read('ignore', toggle().parse) ?? false
  const useless = isIgnored ? limitKeys.filter((key) => given.has(key)) : []
  if (useless.length > 0) refuse(`an ignored group raises no alert: remove ${useless.join(', ')}`, 'ignore')
  return {
    ...place,
    given: item,
    groups: read<readonly string[]>('group', (names) => parseNames(names, 'group')) ?? [],
    topics: read<readonly string[]>('topic', (names) => parseNames(names, 'topic')) ?? [],
    maxLagMs: read<number>('max-lag', parseMaxLag),
    maxRecords: read<number>('max-records', parseCount),
    waitMs: read<number>('wait', parseWait),
    severity: read('severity', oneOf(['critical', 'warning']).parse),
    labels: read<GroupLimit['labels']>('labels', parseLabels) ?? {},
    isIgnored,
  }
}

function hintFor(key: string, value: unknown): string {
  const invisible = invisibleIn(key)
  if (invisible !== undefined) return `it contains ${invisible}`
  if (/[:=]/.test(key)) return 'write a colon and a space after the key'
  if (value === null && /^\d{3}$/.test(key)) return 'a comma ends the value before it: write numbers without separators'
  const near = nearest(key, keys)
  if (value === null && near === undefined && !hints.has(key))
    return 'a comma ends the value before it: write several names as a list, as in [orders, billing]'
  return hints.get(key) ?? (near === undefined ? `use ${keys.join(', ')}` : `did you mean ${near}?`)
}

function parseMaxLag(given: unknown): number | Invalid | readonly Invalid[] {
  if (typeof given !== 'number') return lagLimit().parse(given)
  return { problem: `${show(given)} has no unit: write a time such as 5m, or use max-records` }
}

function parseWait(given: unknown): number | Invalid | readonly Invalid[] {
  return given === 'never' ? { problem: 'for no alert, write ignore: true' } : duration().parse(given)
}

function parseCount(given: unknown): number | Invalid {
  const count = typeof given === 'string' && /^\d[\d_]*$/.test(given) ? Number(given.replaceAll('_', '')) : given
  const isCount = typeof count === 'number' && Number.isSafeInteger(count) && count > 0
  return isCount ? count : { problem: `${show(given)} is not a whole number above 0: write only digits, as in 50000` }
}

function parseNames(given: unknown, key: 'group' | 'topic'): readonly string[] | Invalid | readonly Invalid[] {
  const names: readonly unknown[] = Array.isArray(given) ? given : [given]
  if (names.length === 0) return { problem: `names no ${key}: to match every ${key}, remove the key` }
  const problems = names.flatMap((name) => {
    const why = whyNoName(name, key)
    return why === undefined ? [] : { problem: `${show(name)} ${why}` }
  })
  return problems.length > 0 ? problems : [...new Set(names as readonly string[])]
}

/**
 * Matches a name that was probably meant as a regex. `orders.*` does not match, because dots are common in names.
 * Neither does the `$` of Event Hubs' `$Default`.
 */
const regexSyntax = /^\^|\$$|[|\\?]|\[.*\]|[.)]\+|\)\*|(?:^|[-_(])\.\*/

function whyNoName(name: unknown, key: 'group' | 'topic'): string | undefined {
  if (typeof name !== 'string') return 'is not a string; put the name in quotes'
  if (name.trim() === '' || name.length > maxNameLength) return `is not a name of 1 to ${maxNameLength} characters`
  if (regexSyntax.test(name))
    return 'looks like a regex: write whole names, with * for any text, as in [orders-*, billing]'
  if (name.includes(',')) return 'has a comma: write several names as a list, as in [orders, billing]'
  const invisible = key === 'topic' ? invisibleIn(name) : undefined
  if (invisible !== undefined) return `contains ${invisible}: type the name again`
  return key === 'topic' && !/^[\w.*-]+$/.test(name)
    ? 'is not a topic name: use letters, digits and . _ - *'
    : undefined
}

function parseLabels(given: unknown): GroupLimit['labels'] | Invalid | readonly Invalid[] {
  if (!isMapping(given)) return { problem: 'must be a mapping: write {team: payments}' }
  const labels = Object.entries(given)
  if (labels.length > maxLabels) return { problem: `has ${labels.length} labels: at most ${maxLabels}` }
  const problems = labels.flatMap(([name, value]) => whyNoLabel(name, value) ?? []).map((problem) => ({ problem }))
  return problems.length > 0 ? problems : Object.fromEntries<string>(labels)
}

function whyNoLabel(name: string, given: unknown): string | undefined {
  if (name === 'severity') return 'severity is a key of the entry: move it out of labels'
  if (labelsOfAlerts.includes(name) || name.startsWith('exported_'))
    return `${show(name)} is reserved for the alert rules: choose another name`
  if ([...clusterLabels, ...replicaLabels, 'prometheus'].includes(name))
    return `${show(name)} is a label that Prometheus usually adds to a target: choose another name, such as consumer_${name}`
  if (name.length > maxLabelNameLength) return `${show(name)} is longer than ${maxLabelNameLength} characters`
  const invisible = invisibleIn(name)
  if (invisible !== undefined) return `${show(name)} contains ${invisible}`
  if (name.includes('-') && keys.some((key) => key === name))
    return `${name} is a key of the entry: move it out of labels`
  if (given === null)
    return /[:=]/.test(name) ? `${show(name)} needs a colon and a space after the name` : `${showName(name)} ${noValue}`
  const label = checkLabel([name, given])
  if (isInvalid(label)) return label.problem
  const [, value] = label
  if (value === '' || Buffer.byteLength(value) > maxLabelValueBytes || /\p{Cc}/u.test(value))
    return `the value of ${name} must be one line of 1 to ${maxLabelValueBytes} bytes`
  return undefined
}

/** Memoized, because the clusters of a fleet usually share one list. */
const mistakesOf = memoize(mistakesIn)

export function groupLimitsConfig({ settings, problem, warn }: Validator): GroupLimits {
  const { 'group.limits': entries, 'group.max-lag': maxLagMs } = settings
  for (const { entry, key, text } of mistakesOf(entries)) warn('group.limits', `${placeText(entry, key)}: ${text}`)
  for (const entry of entries) {
    const { groups, topics, labels, isIgnored } = entry
    for (const key of isIgnored ? [] : (['group', 'topic'] as const)) {
      const isExported = selectorOf({ filter: settings[`${key}.filter`], exclude: settings[`${key}.exclude`] })
      for (const name of (key === 'group' ? groups : topics).filter((name) => isExactName(name) && !isExported(name)))
        problem(['group.limits'], `${placeText(entry, key)}: --${key}.filter or --${key}.exclude hides ${show(name)}`)
    }
    for (const option of ['kafka.labels', 'alert.labels'] as const) {
      for (const [name] of settings[option].filter(([name]) => Object.hasOwn(labels, name)))
        problem(
          ['group.limits'],
          `${placeText(entry, 'labels')}: --${option} sets ${show(name)} too: rename one of the two`,
        )
    }
  }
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
