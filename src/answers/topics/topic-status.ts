/** Describes one topic for its owner: the verdict, and then its partitions, its consumer groups and its risks. */
import { isFromFirstReading, replicasOf } from '../../engine/questions/partitions/affected.ts'
import { minIsrAge } from '../../engine/questions/partitions/min-isr-age.ts'
import { partitionSizes } from '../../engine/questions/partitions/sizes.ts'
import {
  areLeadersCurrent,
  areStallsChecked,
  partitionStateAt,
  partitionStates,
} from '../../engine/questions/topics/access.ts'
import {
  groupsOfTopic,
  knownTopics,
  lagInTopic,
  replicaBrokers,
  topicNamed,
  topicSettings,
} from '../../engine/questions/topics/details.ts'
import type { State } from '../../engine/store.ts'
import type { PartitionTable } from '../../engine/subjects/partitions/table.ts'
import { judgeTopic } from '../../engine/tracking/topic-verdicts.ts'
import type { Topic } from '../../model/facts/topology.ts'
import { listOf } from '../../model/helpers/int-lists.ts'
import { pageOf } from '../../model/helpers/paging.ts'
import { truncate } from '../../model/text/text.ts'
import { forecastStatusesOf } from '../risks/forecasts.ts'
import { risksOf, type Risk } from '../../engine/tracking/risks/risks.ts'
import { riskText } from '../risks/risk-text.ts'
import { diagnosisLabels } from '../../wording/group-diagnosis.ts'
import { groupListOf } from '../status/groups.ts'
import { nearestNames } from './names.ts'
import type { PartitionStatus, TopicStatus, UnknownTopic } from './topic-json.ts'
import { topicGaps, topicSummaryOf, type WantsTopic } from './topic-list.ts'
import type { FaultSubject } from '../../engine/records/faults.ts'
import { topicFieldsOf } from '../../checks/all.ts'

export interface TopicRequest {
  readonly name: string
  readonly wantsTopic: WantsTopic
  readonly partitionsPerPage: number
  /** The query parameters that select a page of each list. */
  readonly partitionPage: string | null
  readonly groupPage: string | null
}

export const groupsPerPage = 20

/** A topic that the filter leaves out is still described, because alerts and incidents can name it. */
export function topicStatusOf(state: State, request: TopicRequest): TopicStatus | UnknownTopic {
  const { name, wantsTopic, partitionsPerPage, partitionPage } = request
  const table = state.judgement.partitions
  const topic = topicNamed(state, name)
  if (table === undefined || topic === undefined) return unknownTopic(state, name, wantsTopic)
  const verdict = judgeTopic(state, topic)
  const settings = topicSettings(table, topic)
  const rows = pageOf(affectedFirst(state, topic), partitionsPerPage, partitionPage)
  return {
    ...topicSummaryOf(state, verdict),
    ...settings,
    ...topicFieldsOf(state, name),
    notChecked: verdict.writes.answer === 'yes' ? notChecked(state, settings.minIsr) : [],
    isMetadataCurrent: areLeadersCurrent(state),
    partitions: rows.items.map((row) => partitionStatusOf(state, table, row)),
    morePartitions: rows.total - rows.end,
    ...groupsOf(state, request),
    ...risksOfTopic(state, table, topic),
  }
}

function unknownTopic(state: State, name: string, wantsTopic: WantsTopic): UnknownTopic {
  const gaps = topicGaps(state)
  const names = (knownTopics(state) ?? []).map((topic) => topic.name)
  const lead = gaps.length === 0 ? 'Kafka lists no such topic to the exporter.' : 'This topic is not known.'
  return {
    topic: truncate(name, 249),
    level: 'unknown',
    summary: [lead, ...gaps].join(' '),
    nearest: nearestNames(names, name, wantsTopic),
  }
}

/** undefined if the cluster has the topic now. */
export function missingTopic(state: State, name: string, wantsTopic: WantsTopic): UnknownTopic | undefined {
  return topicNamed(state, name) === undefined ? unknownTopic(state, name, wantsTopic) : undefined
}

function notChecked(state: State, minIsr: number | undefined): readonly string[] {
  const { hasIsr, partitions } = state.judgement
  const isOld = minIsrAge(state)?.isOld === true || partitions?.isMinIsrRestored === true
  return [
    !areStallsChecked(state) && 'Whether writes stall is not checked: the exporter reads no log end offsets.',
    !hasIsr && 'The service does not report which replicas are in sync.',
    hasIsr && minIsr === undefined && 'min.insync.replicas is not known. Every replica is in sync.',
    minIsr !== undefined && isOld && 'min.insync.replicas may have changed since the exporter read it.',
  ].filter((text) => text !== false)
}

/** The topic's rows, the worst state first. */
function affectedFirst(state: State, { first, count }: Topic): readonly number[] {
  const rows = Array.from({ length: count }, (_, index) => first + index)
  const byState = Map.groupBy(rows, (row) => partitionStateAt(state, row))
  return partitionStates.flatMap((each) => byState.get(each) ?? [])
}

function partitionStatusOf(state: State, table: PartitionTable, row: number): PartitionStatus {
  const { health, hasIsr } = state.judgement
  const partitionState = partitionStateAt(state, row)
  const leader = table.leader[row] ?? -1
  const order = [...listOf(table.replicas, row)]
  const isOutage = !['unknown', 'never_writable'].includes(partitionState)
  const since = isOutage ? known(health?.unwritableSince[row]) : undefined
  return {
    partition: table.layout.partition[row] ?? -1,
    state: partitionState,
    leader: leader < 0 ? undefined : leader,
    replicas: replicasOf(state, row).toSorted((a, b) => order.indexOf(a.broker) - order.indexOf(b.broker)),
    isr: hasIsr ? [...listOf(table.isr, row)] : undefined,
    since: since === undefined ? undefined : new Date(since).toISOString(),
    mayBeOlder: (since !== undefined && isFromFirstReading(state, since)) || undefined,
    sizeBytes: known(partitionSizes(state, table.layout)?.[row]),
  }
}

const known = (value: number | undefined): number | undefined => (Number.isNaN(value) ? undefined : value)

const unknownLag = { records: undefined, seconds: undefined, isPartial: true, isAgePartial: true }

function groupsOf(
  state: State,
  { name, wantsTopic, groupPage }: TopicRequest,
): Pick<TopicStatus, 'groups' | 'groupCount' | 'groupGaps'> {
  if (!wantsTopic(name))
    return {
      groupGaps: [
        'The exporter reads no offsets of groups in a topic that --topic.filter or --topic.exclude leaves out.',
      ],
    }
  const all = groupsOfTopic(state, name)
  const groups = pageOf(all ?? [], groupsPerPage, groupPage).items.map((group) => ({
    id: truncate(group.id, 255),
    level: group.level,
    label: diagnosisLabels[group.diagnosis.kind],
    ...(lagInTopic(state, group, name) ?? { lag: unknownLag, isAbandoned: false }),
  }))
  return { groups: all && groups, groupCount: all?.length, groupGaps: groupListOf(state).gaps }
}

function risksOfTopic(state: State, table: PartitionTable, topic: Topic): Pick<TopicStatus, 'risks' | 'forecasts'> {
  const brokers = new Set([...new Set(replicaBrokers(table, topic))].map(String))
  const isOwnRisk = ({ scope, detail: { names } }: Risk): boolean =>
    scope === 'cluster' || names.some((name) => (scope === 'topic' ? name === topic.name : brokers.has(name)))
  // A label that is not known is absent or empty.
  const isOwnForecast = ({ topic: name = '', broker = '' }: FaultSubject): boolean =>
    name === '' ? broker === '' || brokers.has(broker) : name === topic.name
  return {
    risks: risksOf(state)
      ?.filter(isOwnRisk)
      .map((found) => {
        const { title, effect } = riskText(found, state.judgement.brokers.size)
        return { scope: found.scope, risk: found.risk, severity: found.severity, title, effect }
      }),
    forecasts: forecastStatusesOf(state, isOwnForecast).forecasts,
  }
}
