/**
 * Finds the stopped brokers that may hold the last copy of records that Kafka has lost. Such a broker truncates its logs
 * when it starts, so the operator has to know before following a step that starts it.
 */
import {
  dataLossNoteMs,
  eventsWithin,
  type ElectedPartition,
  type TopicEvent,
} from '../../../model/records/data-loss.ts'
import { listHas } from '../../../model/helpers/int-lists.ts'
import { findRow, topicsByName, type Partitions } from '../../../model/facts/topology.ts'
import { lastResponseAt } from '../../subjects/brokers/responses.ts'
import type { Situation } from '../../situation.ts'

type LossEvent = TopicEvent<ElectedPartition>

/** A broker that Kafka listed for this long after a loss has rejoined, and has already truncated its logs. */
const rejoinedAfterMs = 5_000

/** The topics of which the broker, which must be down, may still have lost records. */
export function topicsWithLostCopies({ history, at }: Situation, broker: number): readonly string[] {
  const partitions = history.partitions?.partitions
  if (partitions === undefined) return []
  const { truncations, uncleanElections } = history.dataLoss
  const { unlistedAt } = history.deregistrations
  // When the broker left the cluster. Its last response is the fallback, because without a quorum Kafka goes on listing
  // a broker that has died.
  const leftAt = unlistedAt.has(broker)
    ? (unlistedAt.get(broker) ?? lastResponseAt(history.sessions.responses, broker))
    : undefined
  const hasRejoined = (loss: LossEvent): boolean =>
    leftAt !== undefined && at.wall - (at.mono - leftAt) > loss.at + rejoinedAfterMs
  const losses = eventsWithin<LossEvent>([...truncations, ...uncleanElections], dataLossNoteMs, at.wall)
  const affected = losses.filter((loss) => !hasRejoined(loss) && hasOtherCopy(partitions, loss, broker))
  return [...new Set(affected.map(({ topic }) => topic))]
}

/** Whether the broker has a replica of an affected partition, other than the one that lacks the records. */
function hasOtherCopy({ layout, replicas }: Partitions, loss: LossEvent, broker: number): boolean {
  const topic = topicsByName(layout).get(loss.topic)
  if (topic === undefined) return false
  // A large event lists only its first partitions, so any partition of the topic may be affected.
  const rows =
    loss.partitionCount > loss.partitions.length
      ? Array.from({ length: topic.count }, (_, index) => topic.first + index)
      : loss.partitions
          .filter(({ leader }) => leader !== broker)
          .map(({ partition }) => findRow(layout, topic, partition))
  return rows.some((row) => row >= 0 && listHas(replicas, row, broker))
}
