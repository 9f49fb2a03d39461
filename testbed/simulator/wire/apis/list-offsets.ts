/** ListOffsets and OffsetForLeaderEpoch. */
import { errorCodes } from '../../../../src/collect/kafka/api.ts'
import { epochEndsBody } from '../../../fake-kafka/protocol/exchanges.ts'
import { listOffsetsBody, type FakeOffset } from '../../../fake-kafka/protocol/replies.ts'
import { requestedOffsets, type RequestedOffset } from '../../../fake-kafka/protocol/requests.ts'
import { isOnFailedDisk, type Broker, type Cluster, type Partition } from '../../kafka/cluster.ts'
import { offsetAt, writtenAt } from '../../kafka/records.ts'
import { instantAt, storyTimeOf } from '../addresses.ts'
import { topicsOf, type Api } from './api.ts'

const [latest, earliest] = [-1, -2]

/** The partition if the broker serves requests for it, and otherwise the error code. */
export function served(
  cluster: Cluster,
  broker: Broker,
  { topic, partition: index, isReplica }: Omit<RequestedOffset, 'timestamp'>,
): Partition | number {
  const partition = topicsOf(cluster).get(topic)?.[index]
  if (partition === undefined) return errorCodes.unknownTopicOrPartition
  if (!partition.replicas.includes(broker.id)) return errorCodes.notLeaderOrFollower
  if (isOnFailedDisk(broker, partition)) return errorCodes.storageError
  return isReplica === true || partition.leader === broker.id ? partition : errorCodes.notLeaderOrFollower
}

export const listOffsets: Api = (cluster, broker, request) =>
  listOffsetsBody(
    request.version,
    Array.from(
      Map.groupBy(requestedOffsets(request), ({ topic }) => topic),
      ([topic, requested]) => ({ topic, partitions: requested.map((each) => offsetOf(cluster, broker, each)) }),
    ),
  )

function offsetOf(cluster: Cluster, broker: Broker, requested: RequestedOffset): FakeOffset {
  const { partition, timestamp, isReplica = false } = requested
  const found = served(cluster, broker, requested)
  if (typeof found === 'number') return { partition, offset: -1n, error: found }
  const { highWatermark, epochStart, logEnds, epoch: leaderEpoch, log } = found
  if (timestamp === earliest) return { partition, offset: BigInt(log.start), leaderEpoch }
  if (timestamp !== latest) {
    const offset = timestamp < 0 ? Infinity : offsetAt(log, storyTimeOf(timestamp))
    if (offset >= highWatermark) return { partition, offset: -1n }
    return { partition, offset: BigInt(offset), timestamp: BigInt(instantAt(writtenAt(log, offset)).wall) }
  }
  if (isReplica) return { partition, offset: BigInt(logEnds[broker.id] ?? 0), leaderEpoch }
  // KIP-207: a new leader withholds its high watermark until that has reached the start of its epoch.
  if (highWatermark < epochStart) return { partition, offset: -1n, error: errorCodes.offsetNotAvailable }
  return { partition, offset: BigInt(highWatermark), leaderEpoch }
}

/** The model keeps only the start of the current epoch, so every earlier epoch ends there. */
export const offsetForLeaderEpoch: Api = (cluster, broker, request) =>
  epochEndsBody(request, (topic, partition, epoch) => {
    const found = served(cluster, broker, { topic, partition })
    if (typeof found === 'number') return { error: found, end: -1 }
    return { end: epoch < found.epoch ? found.epochStart : (found.logEnds[broker.id] ?? 0) }
  })
