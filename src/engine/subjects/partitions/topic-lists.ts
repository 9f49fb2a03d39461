/**
 * Compares the topics in Kafka's metadata with the names under ZooKeeper's `/brokers/topics`. A persistent difference
 * means that the controller does not propagate changes to the brokers.
 */
import { topicsByName, unlistedTopics, type Layout } from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import { derive, type Memo } from '../memo.ts'

/**
 * How long a topic must be in only one list before that is reported. Short differences are normal while a topic is
 * created or deleted, and the two lists are read up to 5 s apart.
 */
const settleMs = 10_000

/** Topic name -> the time (`mono` ms) at which the topic was first seen in only one of the lists. */
type Differences = ReadonlyMap<string, number>

export interface TopicComparison {
  /** The topics that are in only one list. Memoized, because there may be 30,000 names to compare. */
  readonly differences: Memo<Differences>
  /**
   * How many topics have been in only one list for `settleMs`. Each topic is timed separately, because a busy cluster
   * always has some topic that was just created.
   */
  readonly settled: number
}

/** Compares the two lists of topics. Returns undefined if either list is unknown. */
export function nextTopicComparison(
  before: TopicComparison | undefined,
  { znodes, topology }: View,
  now: number,
): TopicComparison | undefined {
  if (znodes?.value.topics === undefined || topology === undefined) return undefined
  const { topics, deletions } = znodes.value
  const hidesTopics = topology.value.deniedTopics.length > 0
  const inputs = { topics, deletions, layout: topology.value.partitions.layout, hidesTopics }
  const differences = derive(before?.differences, differencesOf, inputs, { since: before?.differences.value, now })
  // Measure the duration up to the older of the two reads, because a difference is confirmed only after both lists have
  // been read again.
  const confirmedAt = Math.min(znodes.at.mono, topology.at.mono)
  let settled = 0
  for (const since of differences.value.values()) if (confirmedAt - since >= settleMs) settled++
  return { differences, settled }
}

interface Lists {
  /** The topics in ZooKeeper, and those of them that are being deleted. */
  readonly topics: ReadonlySet<string>
  readonly deletions: ReadonlySet<string> | undefined
  readonly layout: Layout
  readonly hidesTopics: boolean
}

/**
 * The topics that are in only one list, each with the time at which that was first seen. If ACLs hide topics from the
 * exporter, topics that are only in ZooKeeper are ignored, because they may be the hidden topics.
 */
function differencesOf(
  { topics, deletions, layout, hidesTopics }: Lists,
  { since, now }: { readonly since: ReadonlyMap<string, number> | undefined; readonly now: number },
): ReadonlyMap<string, number> {
  const onlyInKafka = [...topicsByName(layout).keys()].filter((name) => !topics.has(name))
  const names = hidesTopics ? onlyInKafka : [...onlyInKafka, ...unlistedTopics(topics, layout)]
  return new Map(names.filter((name) => deletions?.has(name) !== true).map((name) => [name, since?.get(name) ?? now]))
}
