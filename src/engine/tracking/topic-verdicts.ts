/**
 * Answers "is my topic affected?": whether it can be written and read, how many broker failures it tolerates, and which
 * of the cluster's faults concern it. The topic's page, the list of topics, the search and `status --topic` all ask here.
 */
import type { Topic } from '../../model/facts/topology.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import type { PremiseName } from '../questions/what-if/objections.ts'
import { marginCaveats } from '../questions/what-if/tolerance.ts'
import { topicAccess, type TopicAccess } from '../questions/topics/access.ts'
import { replicaBrokers } from '../questions/topics/details.ts'
import type { Watched } from '../situation.ts'
import { unexplainedStalls } from '../subjects/partitions/unexplained-stalls.ts'
import { marginsOfTopic, type Margins } from '../subjects/redundancy/margins.ts'
import type { Row } from './faults/fault.ts'
import { shownFaults, type ShownFault } from './faults/faults.ts'
import { allKinds, faultKinds, type KindWith } from './faults/kinds.ts'
import { maintainedServers } from './turn-phases.ts'
import { checkFaults } from '../../checks/all.ts'

/** The levels of a topic, the most severe first. */
export const topicLevels = ['critical', 'warning', 'unknown', 'ok'] as const
export type TopicLevel = (typeof topicLevels)[number]

/** Why the number of tolerated failures is not known. */
export type ToleranceGap = 'replicas' | 'min_isr' | 'quorum' | 'troubled_broker' | 'cluster_fault'

export interface Tolerance {
  /** How many more brokers may fail while every partition takes writes with acks=all. Negative: too many have failed. */
  readonly failures: number | undefined
  /** The same for reads alone. */
  readonly failuresForReads: number | undefined
  /** Set if `failures` is undefined. */
  readonly gap: ToleranceGap | undefined
  /** The topic would tolerate a failure in a healthy cluster, and tolerates none now. */
  readonly isUsedUp: boolean
}

type TopicFault = ShownFault<KindWith<{ readonly shows: 'text' }>>

export interface TopicVerdict extends TopicAccess {
  readonly topic: Topic
  readonly level: TopicLevel
  /** A function, because the list judges thousands of topics, and shows this for only one page of them. */
  readonly tolerance: () => Tolerance
  /** The brokers with a replica of the topic that have a fault which the ISRs do not show. */
  readonly troubledBrokers: readonly number[]
  /** The faults of the topic itself, such as lost records. */
  readonly ownFaults: readonly TopicFault[]
  /** The number of its consumer groups that can neither commit nor rebalance. */
  readonly stalledGroups: number
  /** The cluster has a fault that names no broker and rules out no topic, such as recurring stalls. */
  readonly hasClusterFault: boolean
  /** The exporter cannot tell which topics have transactional producers, so this is the same for all topics. */
  readonly areTransactionsStalled: boolean
}

/**
 * The faults that these premises of may-stop cover already show in a topic's partitions and margins, if they concern
 * it. A broker that catches up on other topics, for example, is no warning for this one.
 */
const shownByPartitions: ReadonlySet<PremiseName> = new Set([
  'servers',
  'replicas',
  'copies',
  'coordinators',
  'failover',
  'majority',
] as const)

const otherKinds = allKinds.filter((kind) => {
  const { forStop }: Row = faultKinds[kind]
  return !('coveredBy' in forStop && shownByPartitions.has(forStop.coveredBy))
})

/** A fault of a consumer group can name a topic too, but says nothing about the topic. */
function isOfTopic(fault: ShownFault): fault is TopicFault {
  return faultKinds[fault.kind].shows === 'text' && 'topic' in fault.subject && !('consumergroup' in fault.subject)
}

function noticeOf({ kind }: ShownFault) {
  const row = checkFaults.get(kind)
  return row?.shows === 'text' ? row : undefined
}

/** The fault once for each topic that it is about, with that topic in its subject. */
function perTopic(fault: ShownFault): readonly ShownFault[] {
  const byTopic = noticeOf(fault)?.byTopic?.(fault.detail)
  if (byTopic === undefined) return [{ ...fault, subject: fault.forecast?.subject ?? fault.subject }]
  const parts = [...byTopic].map(([topic, detail]) => ({ ...fault, subject: { topic }, detail }))
  // The type of a fault of any kind has no detail.
  return parts as readonly Omit<ShownFault, 'detail'>[] as readonly ShownFault[]
}

/** Whether the fault prevents stops, and names no broker. What the exporter cannot see is left to `topicAccess`. */
function isOfCluster({ kind, brokers, severity, allowsStops }: ShownFault): boolean {
  const { forStop }: Row = faultKinds[kind]
  const preventsStops = allowsStops !== true && ('refuses' in forStop || 'blocks' in forStop)
  return preventsStops && brokers.length === 0 && severity !== 'unknown'
}

/** The brokers and topics that the cluster's other faults are about. */
const troublesOf = memoize((situation: Watched) => {
  const faults = shownFaults(situation, otherKinds).filter(({ severity }) => severity !== 'note')
  const ofBrokers = faults.filter(({ kind }) => !('harmless' in faultKinds[kind].forStop))
  const stalledGroups = new Map<string, number>()
  for (const { id } of situation.judgement.stalledGroups ?? []) {
    for (const { topic, isDropped } of situation.history.groupUsages.byId.get(id)?.topics ?? []) {
      if (!isDropped) stalledGroups.set(topic, (stalledGroups.get(topic) ?? 0) + 1)
    }
  }
  const { impaired, isQuorumUnknown } = marginCaveats(situation)
  const brokers = new Set([...ofBrokers.flatMap((fault) => fault.brokers), ...impaired])
  return {
    brokers: [...brokers].sort((a, b) => a - b),
    byTopic: Map.groupBy(faults.flatMap(perTopic).filter(isOfTopic), ({ subject }) => subject['topic']),
    stalledGroups,
    hasClusterFault: faults.some(isOfCluster),
    areTransactionsStalled: shownFaults(situation, ['transactions_stalled']).length > 0,
    isQuorumUnknown,
    stalledRows: unexplainedStalls(situation.judgement),
  }
})

/** `topic` is one of the judgement's partition table. */
export function judgeTopic(situation: Watched, topic: Topic): TopicVerdict {
  const { partitions, margins } = situation.judgement
  const troubles = troublesOf(situation)
  const access = topicAccess(situation, topic)
  const ownBrokers = partitions && troubles.brokers.length > 0 ? replicaBrokers(partitions, topic) : undefined
  const troubledBrokers = troubles.brokers.filter((id) => ownBrokers?.includes(id))
  const tolerance = (): Tolerance => toleranceOf(situation, topic, access, troubledBrokers)
  const { hasClusterFault, areTransactionsStalled } = troubles
  const ownFaults = (troubles.byTopic.get(topic.name) ?? []).filter(
    (fault) => noticeOf(fault)?.yieldsToTopicOutage !== true || !hasOutage(access),
  )
  const stalledGroups = troubles.stalledGroups.get(topic.name) ?? 0
  // If the cluster has redundancy left, so has each of its topics.
  const hasWarning =
    access.affected.size + troubledBrokers.length + ownFaults.length + stalledGroups > 0 ||
    hasClusterFault ||
    areTransactionsStalled ||
    (isUsedUp(margins) && tolerance().isUsedUp)
  const { writes, reads, affected, unknownCause } = access
  const level = levelOf(access, hasWarning)
  return {
    topic,
    level,
    writes,
    reads,
    affected,
    unknownCause,
    tolerance,
    troubledBrokers,
    ownFaults,
    stalledGroups,
    hasClusterFault,
    areTransactionsStalled,
  }
}

/** The brokers with a replica of a topic that are in maintenance, or otherwise do not respond. */
export interface AbsentBrokers {
  /** Stopped during a turn or in a terminating pod, or catching up after that. */
  readonly inMaintenance: readonly number[]
  readonly down: readonly number[]
}

/** Empty for a topic without affected partitions. */
export function absentBrokersOf(situation: Watched, { topic, affected }: TopicVerdict): AbsentBrokers {
  const { partitions, brokers } = situation.judgement
  const own = partitions && affected.size > 0 ? [...new Set(replicaBrokers(partitions, topic))] : []
  const ids = own.sort((a, b) => a - b)
  const planned = new Set(maintainedServers(situation).flatMap(({ kind, id }) => (kind === 'broker' ? Number(id) : [])))
  return {
    inMaintenance: ids.filter((id) => planned.has(id)),
    down: ids.filter((id) => !planned.has(id) && brokers.get(id)?.state === 'down'),
  }
}

/** A topic that has never taken writes with acks=all has no outage, because its producers may not ask for that. */
function hasOutage({ writes, affected }: TopicAccess): boolean {
  return writes.failing > (affected.get('never_writable')?.length ?? 0)
}

function levelOf(access: TopicAccess, hasWarning: boolean): TopicLevel {
  const { writes, reads, affected } = access
  if (hasOutage(access)) return 'critical'
  if (affected.has('unknown') || writes.answer === 'unknown' || reads.answer === 'unknown') return 'unknown'
  return hasWarning ? 'warning' : 'ok'
}

/** As for the whole cluster, a positive number needs every part of it to be known. */
function toleranceOf(situation: Watched, topic: Topic, access: TopicAccess, troubled: readonly number[]): Tolerance {
  const { judgement } = situation
  const { replicas, brokers } = judgement
  const { isQuorumUnknown, stalledRows, hasClusterFault } = troublesOf(situation)
  const isFailing = access.writes.failing > 0
  const margins =
    replicas && (isFailing || access.writes.answer === 'yes')
      ? marginsOfTopic(replicas, topic, judgement, stalledRows)
      : undefined
  // The margins assume that every broker that is up can take over. So a positive one is not trusted while a troubled
  // broker is up.
  const reliesOnTroubled = troubled.some((id) => brokers.get(id)?.state === 'up')
  const faultDoubt = reliesOnTroubled ? 'troubled_broker' : hasClusterFault ? 'cluster_fault' : undefined
  const doubt = isQuorumUnknown ? 'quorum' : faultDoubt
  const ifSure = (margin: number | undefined) => (doubt !== undefined && (margin ?? 0) > 0 ? undefined : margin)
  const forReads = margins?.leader.all
  const forWrites = margins?.acksAll.all
  const both = forReads !== undefined && forReads <= 0 ? Math.min(forReads, forWrites ?? 0) : forWrites
  const failures = isFailing ? -1 : ifSure(both)
  const gap = forReads === undefined ? 'replicas' : both === undefined ? 'min_isr' : doubt
  return {
    failures,
    failuresForReads: access.reads.failing > 0 ? -1 : ifSure(forReads),
    gap: failures === undefined ? gap : undefined,
    isUsedUp: isUsedUp(margins),
  }
}

function isUsedUp(margins: Margins | undefined): boolean {
  return Math.min(margins?.leader.redundant ?? Infinity, margins?.acksAll.redundant ?? Infinity) <= 0
}
