/** Finds topics, consumer groups and brokers by a part of their name. */
import { knownTopics, topicNamed } from '../../engine/questions/topics/details.ts'
import { verdictOnGroup } from '../../engine/questions/groups/states.ts'
import type { State } from '../../engine/store.ts'
import { judgeTopic } from '../../engine/tracking/topic-verdicts.ts'
import { addressText } from '../../model/helpers/address.ts'
import { pageOf, type Paged } from '../../model/helpers/paging.ts'
import { groupListOf, type GroupVerdict } from '../status/groups.ts'
import { brokerOverview, type NodeOverview } from '../status/overview-nodes.ts'
import { matching, nearestNames } from './names.ts'
import type { TopicSummary } from './topic-json.ts'
import { isListed, topicGaps, summarizeTopic, type WantsTopic } from './topic-list.ts'

export type SearchKind = 'topics' | 'groups' | 'brokers'

export interface SearchRequest {
  readonly text: string
  readonly wantsTopic: WantsTopic
  readonly perPage: number
  /** The query parameter that selects a page of this kind. */
  readonly pageOfKind: (kind: SearchKind) => string | null
}

/** In each list an exact match comes first, then the names that begin with the text. */
export interface SearchResult {
  readonly topics: Paged<TopicSummary>
  readonly groups: Paged<GroupVerdict>
  readonly brokers: Paged<NodeOverview>
  readonly total: number
  /** If nothing was found: the topics with the most similar names. */
  readonly nearest: readonly string[]
  /** Why something that exists may not have been found, as sentences. */
  readonly gaps: readonly string[]
}

export function search(state: State, { text, wantsTopic, perPage, pageOfKind }: SearchRequest): SearchResult {
  const known = knownTopics(state) ?? []
  const named = matching(known, ({ name }) => name, text)
  const listed = named.filter((topic) => wantsTopic(topic.name) || isListed(judgeTopic(state, topic), wantsTopic))
  const { groups: allGroups = [], gaps: groupGaps } = groupListOf(state)
  const topics = pageOf(listed, perPage, pageOfKind('topics'))
  const groups = pageOf(
    matching(allGroups, ({ id }) => id, text),
    perPage,
    pageOfKind('groups'),
  )
  const brokers = pageOf(matchingBrokers(state, text), perPage, pageOfKind('brokers'))
  const total = topics.total + groups.total + brokers.total
  const excluded =
    named.length > listed.length ? ['--topic.filter or --topic.exclude leaves out topics that match.'] : []
  return {
    topics: { ...topics, items: topics.items.map((topic) => summarizeTopic(state, topic)) },
    groups,
    brokers: { ...brokers, items: brokers.items.flatMap((id) => brokerOverview(state, id) ?? []) },
    total,
    nearest:
      total > 0
        ? []
        : nearestNames(
            known.map(({ name }) => name),
            text,
            wantsTopic,
          ),
    gaps: [...topicGaps(state), ...excluded, ...groupGaps],
  }
}

/** A broker has several names: `2`, `broker 2`, `broker2`, its host and its rack. The port counts only after a colon, because all share it. */
function matchingBrokers(state: State, text: string): readonly number[] {
  const { brokers } = state.judgement
  const asWord = /^broker/i.test(text)
    ? matching([...brokers.keys()], (id) => `broker${id}`, text.replace(/[\s_-]+/, ''))
    : []
  const names = [...brokers].flatMap(([id, { address, rack }]) => {
    const host = address && (text.includes(':') ? addressText(address) : address.host)
    return [String(id), host, rack].flatMap((name) => (name === undefined ? [] : { id, name }))
  })
  return [...new Set([...asWord, ...matching(names, ({ name }) => name, text).map(({ id }) => id)])]
}

/** Whether the exporter knows a name, and so has a page for it. */
export interface KnownNames {
  readonly isTopic: (name: string) => boolean
  readonly isGroup: (id: string) => boolean
}

export function knownNames(state: State): KnownNames {
  return {
    isTopic: (name) => topicNamed(state, name) !== undefined,
    isGroup: (id) => verdictOnGroup(state, id) !== undefined,
  }
}
