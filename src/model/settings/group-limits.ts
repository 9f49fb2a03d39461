/** The limits for consumer lag that the user has configured, and which of them applies to a group and a topic. */

/** An entry of `group.limits`, or the default for what no entry matches. */
export interface GroupLimit {
  /** The entry's place in the list, from 1. The default has 0. */
  readonly entry: number
  /** Whole names, in which `*` stands for any text. An empty list matches every name. */
  readonly groups: readonly string[]
  readonly topics: readonly string[]
  /** The limit for the age of the oldest unread record. */
  readonly maxLagMs: number
  /** The limit for a group's unread records in all topics to which the entry applies. */
  readonly maxRecords?: number | undefined
  /** Replaces the wait of the alert. */
  readonly waitMs?: number | undefined
  /** Replaces the severity of the alert. */
  readonly severity?: 'critical' | 'warning' | undefined
  readonly labels: Readonly<Record<string, string>>
  readonly isIgnored: boolean
}

export interface GroupLimits {
  readonly entries: readonly GroupLimit[]
  readonly byDefault: GroupLimit
}

/** Two hours, so that an hourly batch consumer never alerts. */
export const defaultMaxLagMs = 7_200_000

export const defaultGroupLimits: GroupLimits = {
  entries: [],
  byDefault: { entry: 0, groups: [], topics: [], maxLagMs: defaultMaxLagMs, labels: {}, isIgnored: false },
}

export const isExactName = (pattern: string): boolean => !pattern.includes('*')

/**
 * Returns a test for whether a name matches one of the patterns. An empty list matches every name. It avoids regexes,
 * because any client can choose a group's name, and each name is tested against hundreds of patterns.
 */
export function matcherOf(patterns: readonly string[]): (name: string) => boolean {
  if (patterns.length === 0) return () => true
  const names = new Set(patterns.filter(isExactName))
  const wildcards = patterns.filter((pattern) => !isExactName(pattern)).map(wildcardMatcher)
  return (name) => names.has(name) || wildcards.some((matches) => matches(name))
}

function wildcardMatcher(pattern: string): (name: string) => boolean {
  const [prefix = '', ...inner] = pattern.split('*')
  const suffix = inner.pop() ?? ''
  return (name) => {
    if (!name.startsWith(prefix) || !name.endsWith(suffix)) return false
    let from = prefix.length
    for (const part of inner) {
      const at = name.indexOf(part, from)
      if (at < 0) return false
      from = at + part.length
    }
    return from <= name.length - suffix.length
  }
}
