/** What an entry of `group.limits` or `topic.limits` adds to the labels of an alert, so that it reaches the owners. */
import { createHash } from 'node:crypto'
import type { GroupLimit } from './group-limits.ts'

type Labels = Readonly<Record<string, string>>

/**
 * The routing labels of an entry. The severity `warning` is left out, because an entry that only states the default
 * must not cause a second alert.
 */
export function routingOf({ labels, severity }: Pick<GroupLimit, 'labels' | 'severity'>): Labels {
  return severity === 'critical' ? { ...labels, severity } : labels
}

/** The part of an alert's subject that came from `routingOf`. */
export function routingIn({ consumergroup, topic, ...rest }: Labels): Labels {
  return consumergroup === undefined && topic === undefined ? {} : rest
}

export function isSameRouting(a: Labels, b: Labels): boolean {
  const names = Object.keys(a)
  return names.length === Object.keys(b).length && names.every((name) => a[name] === b[name])
}

/**
 * A hash that represents the routing labels in PromQL, which cannot match on label names that it does not know. Empty
 * if there are no labels.
 */
export function routingIdOf(routing: Labels): string {
  const pairs = Object.entries(routing).map((pair) => pair.join('='))
  return pairs.length === 0 ? '' : createHash('sha256').update(pairs.sort().join('\n')).digest('hex').slice(0, 12)
}
