/** Words the events of the whole cluster between two states: quorum, controller, elections and lost records. */
import { newEvents } from '../../model/records/data-loss.ts'
import type { Event } from '../../model/records/incident.ts'
import { count, list, ranges, records, truncate } from '../../model/text/text.ts'
import type { QuorumEvent } from '../../engine/tracking/failovers/quorum-events.ts'
import type { QuorumKind } from '../../engine/subjects/quorum/quorum.ts'
import type { Situation } from '../../engine/situation.ts'
import { canaryRecordsLostBetween } from '../../engine/questions/canary/results.ts'
import type { DataLossRecord } from './record.ts'

export const quorumNames: Readonly<Record<QuorumKind, string>> = {
  zookeeper: 'ZooKeeper quorum',
  kraft: 'KRaft quorum',
}

export function quorumEventText(event: QuorumEvent): string {
  switch (event.kind) {
    case 'lost':
      return `The ${quorumNames[event.quorum]} was lost`
    case 'back':
      return `The ${quorumNames[event.quorum]} is back`
    case 'elected': {
      const leader = event.leader === undefined ? 'a new leader' : `server ${event.leader} as leader`
      return `The ${quorumNames[event.quorum]} elected ${leader}`
    }
    case 'new_controller':
      return `Broker ${event.broker} became the controller`
  }
}

export function dataLossEvents(before: Situation, after: Situation): readonly Event[] {
  const [was, is] = [before.judgement.dataLoss, after.judgement.dataLoss]
  const elections = newEvents(was.uncleanElections, is.uncleanElections)
  const truncations = newEvents(was.truncations, is.truncations)
  const topicsOf = (events: readonly { topic: string }[]): string =>
    list(events.map(({ topic }) => truncate(topic, 60)))
  const partitions = elections.reduce((sum, { partitionCount }) => sum + partitionCount, 0)
  const lost = truncations.reduce((sum, truncation) => sum + truncation.records, 0)
  return [
    ...(partitions > 0
      ? [`Unclean leader election in ${count(partitions, 'partition')} of ${topicsOf(elections)}`]
      : []),
    ...(lost > 0 ? [`Data loss: Kafka no longer has ${records(lost)} of ${topicsOf(truncations)}`] : []),
  ].map((text) => ({ at: after.at.wall, text }))
}

/** What has become known about lost records between two states. undefined: nothing. */
export function dataLossBetween(before: Situation, after: Situation): DataLossRecord | undefined {
  const [was, is] = [before.judgement.dataLoss, after.judgement.dataLoss]
  const canaryRecords = canaryRecordsLostBetween(before, after)
  if (was === is && canaryRecords === 0) return undefined
  const topics = newEvents(was.truncations, is.truncations).map((event) => ({
    topic: event.topic,
    records: event.records,
  }))
  const isUnclean = newEvents(was.uncleanElections, is.uncleanElections).length > 0
  const incomplete = is.incompleteCheck === was.incompleteCheck ? 'passed' : 'incomplete'
  return {
    check: isUnclean ? 'unclean_election' : incomplete,
    records: topics.reduce((sum, topic) => sum + topic.records, 0),
    topics,
    canaryRecords,
  }
}

interface PartlyOfflineTopic {
  readonly topic: string
  readonly isInternal: boolean
  readonly ids: readonly number[]
}

const maxPartlyOfflineTopics = 5

/** `In orders, only partition 1 stayed offline.` One sentence for each topic, user topics first. */
export function stillOfflineText(topics: readonly PartlyOfflineTopic[]): string {
  const named = topics
    .toSorted((a, b) => Number(a.isInternal) - Number(b.isInternal))
    .slice(0, maxPartlyOfflineTopics)
    .map(({ topic, ids }) => {
      const partitions = `${ids.length === 1 ? 'partition' : 'partitions'} ${ranges(ids, Infinity)}`
      return `In ${truncate(topic, 249)}, only ${partitions} stayed offline.`
    })
  const others = topics.length - named.length
  return [...named, ...(others > 0 ? [`${count(others, 'more topic')} stayed partly offline.`] : [])].join(' ')
}
