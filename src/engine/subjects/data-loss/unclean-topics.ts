/**
 * Keeps the topics that allowed unclean leader election when their configs were last read, however long ago. The safe
 * order for starting brokers depends on this, and in a total outage no broker can report configs.
 */
import type { Configs } from '../../../model/facts/configs.ts'
import { topicsByName, type Layout } from '../../../model/facts/topology.ts'
import { derive, type Memo } from '../memo.ts'

/** The set keeps its object identity as long as it contains the same topics. */
export type UncleanTopics = Memo<ReadonlySet<string>>

export function uncleanTopicsOf(topics: Iterable<string>): UncleanTopics {
  return { from: [], value: new Set(topics) }
}

export const noUncleanTopics = uncleanTopicsOf([])

export function nextUncleanTopics(
  before: UncleanTopics,
  configs: Configs | undefined,
  layout: Layout | undefined,
): UncleanTopics {
  return derive(before, updatedTopics, { configs, layout }, before.value)
}

function updatedTopics(
  { configs, layout }: { readonly configs: Configs | undefined; readonly layout: Layout | undefined },
  before: ReadonlySet<string>,
): ReadonlySet<string> {
  const exists = (topic: string): boolean => layout === undefined || topicsByName(layout).has(topic)
  const topics = new Set([...before].filter(exists))
  for (const [topic, { uncleanElection }] of configs?.topics ?? []) {
    if (uncleanElection === true && exists(topic)) topics.add(topic)
    if (uncleanElection === false) topics.delete(topic)
  }
  const isSame = topics.size === before.size && topics.isSubsetOf(before)
  return isSame ? before : topics
}
