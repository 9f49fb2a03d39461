/** Parses the names and the labels in an entry of `group.limits` or `topic.limits`. */
import { clusterLabels, replicaLabels } from '../../model/settings/alerts.ts'
import type { GroupLimit } from '../../model/settings/group-limits.ts'
import { invisibleIn, isInvalid, show, showName, type Invalid } from './invalid.ts'
import { checkLabel, isMapping } from './values.ts'

const maxNameLength = 255
const maxLabels = 10
const maxLabelNameLength = 63
const maxLabelValueBytes = 200

export const noValue = 'has no value: set one (in quotes if it starts with #, which begins a comment) or remove the key'

/** The label names that an entry may not use because alerts have them, besides those that `checkLabel` refuses. */
const labelsOfAlerts = ['alertname', 'alertstate', 'agreement', 'problem', 'routing_id']

export function parseNames(given: unknown, key: 'group' | 'topic'): readonly string[] | Invalid | readonly Invalid[] {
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

export function parseLabels(
  given: unknown,
  keys: readonly string[],
): GroupLimit['labels'] | Invalid | readonly Invalid[] {
  if (!isMapping(given)) return { problem: 'must be a mapping: write {team: payments}' }
  const labels = Object.entries(given)
  if (labels.length > maxLabels) return { problem: `has ${labels.length} labels: at most ${maxLabels}` }
  const problems = labels
    .flatMap(([name, value]) => whyNoLabel(name, value, keys) ?? [])
    .map((problem) => ({ problem }))
  return problems.length > 0 ? problems : Object.fromEntries<string>(labels)
}

function whyNoLabel(name: string, given: unknown, keys: readonly string[]): string | undefined {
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
