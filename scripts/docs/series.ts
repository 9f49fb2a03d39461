/** Generates the figures of docs/reference/series.md from a formula. test/suites/docs/series.test.ts checks it against expositions. */
import { table, withParts } from './markdown.ts'

/**
 * The number of series for each partition, topic and so on. The numbers for a broker and for the cluster vary with
 * Kafka's version and mode.
 */
export const byDefault = { partition: 7, topic: 8, commit: 4, subscription: 3, group: 8, broker: 53, cluster: 305 }
type Counts = typeof byDefault
export const perLogDir = 4
export const canaryPerBroker = 32
export const unreadPerPartition = 5

export const settings: Readonly<Record<string, Partial<Counts>>> = {
  '--group.granularity=topic': { commit: 0, subscription: 5 },
  '--group.granularity=group': { commit: 0, group: 10 },
  '--no-source.groups': { commit: 0, subscription: 0, group: 0 },
  '--topic.exclude=.': { partition: 0, topic: 0, commit: 0, subscription: 0, group: 7 },
}

const names: Readonly<Record<keyof Counts, string>> = {
  partition: 'partition',
  topic: 'topic',
  commit: 'committed partition',
  subscription: 'topic that a group reads',
  group: 'consumer group',
  broker: 'broker (approximate)',
  cluster: 'cluster, with the process (approximate)',
}
const units = Object.keys(names) as (keyof Counts)[]
const example: Counts = {
  partition: 4_000,
  topic: 200,
  commit: 4_000,
  subscription: 200,
  group: 100,
  broker: 6,
  cluster: 1,
}

export function total(size: Partial<Counts>, changes: Partial<Counts> = {}): number {
  return units.reduce((sum, unit) => sum + (size[unit] ?? 0) * (changes[unit] ?? byDefault[unit]), 0)
}

export function seriesPage(current: string): string {
  const figure = (value: number): string => value.toLocaleString('en-US')
  const counts = units.map((unit) => [
    names[unit],
    ...[byDefault[unit], example[unit], byDefault[unit] * example[unit]].map(figure),
  ])
  const savings = [
    ['the defaults', figure(total(example))],
    ['the drop rule below', figure(total(example) - example.partition * unreadPerPartition)],
    ...Object.entries(settings).map(([flag, changes]) => [`\`${flag}\``, figure(total(example, changes))]),
  ]
  return withParts(current, {
    counts: table(
      ['for each', 'series', 'an example cluster has', 'its series'],
      [...counts, ['**total**', '', '', `**${figure(total(example))}**`]],
    ),
    extras: `- ${perLogDir} for each further log directory of a broker. With the [canary](../topics/canary.md), ${canaryPerBroker} for each broker, and those of its topic.`,
    savings: table(['the example with', 'series'], savings),
  })
}
