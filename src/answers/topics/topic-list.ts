/** Lists the topics, the affected ones first. */
import { areLeadersCurrent, partitionStates } from '../../engine/questions/topics/access.ts'
import { knownTopics, replicaBrokers, topicBytes } from '../../engine/questions/topics/details.ts'
import { risksOf } from '../../engine/tracking/risks/risks.ts'
import type { State } from '../../engine/store.ts'
import { isCanary } from '../../engine/subjects/partitions/table.ts'
import { produceRate } from '../../engine/tracking/ledger/produce-rate.ts'
import { absentBrokersOf, judgeTopic, topicLevels, type TopicVerdict } from '../../engine/tracking/topic-verdicts.ts'
import type { Topic } from '../../model/facts/topology.ts'
import { ranges } from '../../model/text/text.ts'
import { publicFinding } from '../status/finding.ts'
import { findingsOfFaults } from '../status/notice-text.ts'
import { matching } from './names.ts'
import type { TopicSummary } from './topic-json.ts'
import { summaryOf } from './wording.ts'

export { topicLevels }

/** Whether a topic passes `--topic.filter` and `--topic.exclude`. */
export type WantsTopic = (name: string) => boolean

/** Each filter that is not null must match. */
export interface TopicFilters {
  /** A part of the name. */
  readonly text: string | null
  /** The id of a broker that has a replica. */
  readonly broker: string | null
  /** The public name of a risk. */
  readonly risk: string | null
}

export function topicFiltersOf(query: URLSearchParams): TopicFilters {
  return { text: query.get('q'), broker: query.get('broker'), risk: query.get('risk') }
}

/** What the list needs of a verdict. Keeping the whole verdicts of 60,000 topics would take longer than judging them. */
export interface RankedTopic extends Pick<TopicVerdict, 'topic' | 'level'> {
  readonly failingReads: number
  readonly failingWrites: number
}

export interface TopicList {
  /** Worst first, and then by name. undefined before the first metadata. */
  readonly topics: readonly RankedTopic[] | undefined
  /** Why topics may be missing from the list, as sentences. */
  readonly gaps: readonly string[]
}

export function topicListOf(state: State, wantsTopic: WantsTopic, filters: TopicFilters): TopicList {
  const { partitions } = state.judgement
  if (partitions === undefined) return { topics: undefined, gaps: topicGaps(state) }
  const all = filtered(state, filters)
    .filter(({ first }) => !isCanary(partitions, first))
    .map((topic) => ranked(judgeTopic(state, topic)))
  // The page of risks names excluded topics too, and links here for the rest of its list.
  const listed = all.filter((each) => filters.risk !== null || isListed(each, wantsTopic))
  const excluded = all.length - listed.length
  const note = `Left out by --topic.filter or --topic.exclude, and not known to be affected: ${excluded} of ${all.length}.`
  return { topics: listed.sort(worstFirst), gaps: [...topicGaps(state), ...(excluded > 0 ? [note] : [])] }
}

function ranked({ topic, level, reads, writes }: TopicVerdict): RankedTopic {
  return { topic, level, failingReads: reads.failing, failingWrites: writes.failing }
}

/** As in the metrics, the topic filter hides no unhealthy topic. */
export function isListed({ topic, level }: Pick<TopicVerdict, 'topic' | 'level'>, wantsTopic: WantsTopic): boolean {
  return level === 'critical' || level === 'warning' || wantsTopic(topic.name)
}

function filtered(state: State, { text, broker, risk }: TopicFilters): readonly Topic[] {
  const { partitions } = state.judgement
  let topics = knownTopics(state) ?? []
  if (text !== null) topics = matching(topics, ({ name }) => name, text.trim())
  if (broker !== null) {
    const id = /^\d+$/.test(broker) ? Number(broker) : Number.NaN
    topics = topics.filter((topic) => partitions && replicaBrokers(partitions, topic).includes(id))
  }
  if (risk === null) return topics
  const names = new Set(risksOf(state)?.find((each) => each.scope === 'topic' && each.risk === risk)?.detail.names)
  return topics.filter(({ name }) => names.has(name))
}

/** The applications' topics come before internal ones. The sort is stable, so equal topics stay in their order. */
function worstFirst(a: RankedTopic, b: RankedTopic): number {
  return (
    (a.level === b.level ? 0 : topicLevels.indexOf(a.level) - topicLevels.indexOf(b.level)) ||
    Number(a.topic.internal) - Number(b.topic.internal) ||
    b.failingReads - a.failingReads ||
    b.failingWrites - a.failingWrites
  )
}

/** Why the exporter may not know a topic that exists, as sentences. */
export function topicGaps(state: State): readonly string[] {
  const { partitions, hidesTopics, access } = state.judgement
  if (partitions === undefined) return ['The exporter has not read the topics yet.']
  return [
    !areLeadersCurrent(state) && 'The exporter has no current metadata, and knows only the topics that it saw last.',
    (hidesTopics || (access.hiddenTopics ?? 0) > 0) && 'ACLs may hide topics from the exporter.',
  ].filter((gap) => gap !== false)
}

export function summarizeTopic(state: State, topic: Topic): TopicSummary {
  return topicSummaryOf(state, judgeTopic(state, topic))
}

export function topicSummaryOf(state: State, verdict: TopicVerdict): TopicSummary {
  const { topic, level, writes, reads, affected } = verdict
  const tolerance = verdict.tolerance()
  const findings = findingsOfFaults(state, verdict.ownFaults).map(publicFinding)
  // A leader that cannot be read keeps its last offset, which would look like a lower rate.
  const rate = reads.answer === 'yes' && writes.answer !== 'unknown' ? produceRate(state, topic.name) : undefined
  return {
    topic: topic.name,
    isInternal: topic.internal,
    level,
    summary: summaryOf(verdict, tolerance, findings, absentBrokersOf(state, verdict)),
    findings,
    writes: writes.answer,
    reads: reads.answer,
    toleratedFailures: tolerance.failures,
    toleratedFailuresForReads: tolerance.failuresForReads,
    partitionCount: topic.count,
    affected: partitionStates.flatMap((each) => {
      const numbers = affected.get(each)
      return numbers === undefined ? [] : [{ state: each, count: numbers.length, partitions: ranges(numbers) }]
    }),
    recordsPerSecond: rate && Number(rate.toPrecision(4)),
    sizeBytes: topicBytes(state, topic.name),
  }
}
