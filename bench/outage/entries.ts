/** A list for `group.limits` that fits the groups of a fake cluster. */
import { groupName } from '../../testbed/fake-kafka/cluster/groups.ts'
import type { Settings } from '../fleet/exporter.ts'

/**
 * Names, lists, wildcards and entries for topics, in equal parts. Only the last entry matches every group, so most groups
 * are compared with the whole list, and all get a label. No limit is exceeded.
 */
export function limitEntries(count: number, groups: number): Settings[] {
  return Array.from({ length: count }, (_, index) => {
    const first = Math.floor((index * groups) / count)
    const name = groupName(first)
    const matchers = [
      { group: name, severity: 'critical', wait: '0s' },
      { group: [name, groupName((first + 1) % groups)], 'max-records': 100_000_000 },
      { group: `team-*.group-${name.slice(-6, -1)}*` },
      { group: `*-${name.slice(-6)}`, topic: 'team-*.events-*' },
    ]
    const matcher = index === count - 1 ? { group: 'team-*' } : matchers[index % matchers.length]
    return { ...matcher, 'max-lag': `${10 + (index % 50)}m`, labels: { team: `team-${index}` } }
  })
}
