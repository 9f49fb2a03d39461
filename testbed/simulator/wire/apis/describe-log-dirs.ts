/** DescribeLogDirs, which reads the volumes, and so blocks on a hung disk. */
import { errorCodes } from '../../../../src/collect/kafka/api.ts'
import { describeLogDirsBody, type FakeLogDir } from '../../../fake-kafka/protocol/group-replies.ts'
import { logDirectoriesOf, type LogDirectory } from '../../kafka/volumes.ts'
import { when, type Api } from './api.ts'

export const describeLogDirs: Api = (cluster, broker, { version, body }) => {
  // In the compact encoding, 1 is an empty list of topics. A request for some topics gets all.
  const wantsSizes = body[0] !== 1
  const encoded = ({ path, isOnline, totalBytes, usableBytes, replicas }: LogDirectory): FakeLogDir => {
    if (!isOnline) return { path, error: errorCodes.storageError }
    const topics: Record<string, Map<number, bigint>> = {}
    for (const { partition, bytes } of wantsSizes ? replicas : [])
      (topics[partition.topic] ??= new Map()).set(partition.index, BigInt(bytes))
    return { path, topics, total: BigInt(Math.round(totalBytes)), usable: BigInt(Math.round(usableBytes)) }
  }
  return when(
    () => broker.disk !== 'hung',
    true,
    () => describeLogDirsBody(version, logDirectoriesOf(cluster, broker).map(encoded)),
  )
}
