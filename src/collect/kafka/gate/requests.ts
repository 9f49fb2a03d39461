/**
 * What each request can wait for in a broker, and so its lane. None of these waits has a timeout, and closing the
 * connection does not end them. The names are from the sources of Kafka 2.6, 3.9 and 4.1.
 */
import type { offsetsLaneSubjects, RequestSubject } from '../../../model/facts/unanswered.ts'
import { commonVersion, type ApiName, type ApiVersions, type Call } from '../api.ts'
import { isKraftBroker } from '../describe-quorum.ts'

export interface LaneTraits {
  /** False if its requests wait in a queue for the controller, and hold no request handler. */
  readonly holdsHandler: boolean
  /** Its source turns to another broker if one is silent, so a ping would only delay it. */
  readonly skipsPing?: true
}

export const lanes = {
  offsets: { holdsHandler: true },
  disk: { holdsHandler: true },
  zookeeper: { holdsHandler: true },
  canary: { holdsHandler: true },
  quorum: { holdsHandler: false, skipsPing: true },
  reassignments: { holdsHandler: false },
} as const satisfies Record<string, LaneTraits>

export type LaneName = keyof typeof lanes

type OffsetsSubject = (typeof offsetsLaneSubjects)[number]

/** `subject` is for the status. In the other lanes, the source's own fact shows a missing response. */
export type Route =
  | { readonly lane: 'offsets'; readonly subject: OffsetsSubject }
  | { readonly lane: 'disk'; readonly subject: Exclude<RequestSubject, OffsetsSubject>; readonly takesNoLock?: boolean }
  | { readonly lane: Exclude<LaneName, 'offsets' | 'disk'>; readonly subject?: undefined }

/**
 * Two kinds of request need no lane, and use their source's own connection:
 * - `own`: it holds no thread while it waits, or it never waits.
 * - `asks_leaders`: the broker sends ListOffsets to other brokers for it, and repeats those that time out.
 */
type Choice = Route | 'own' | 'asks_leaders'
type Chooser = (call: Call<unknown>, versions: ApiVersions) => Choice

/** Partition.leaderIsrUpdateLock. A leader change holds it on a hung disk, and before 2.7 an ISR change without ZooKeeper. */
const partitionLock: Route = { lane: 'offsets', subject: 'offsets' }

/**
 * The old coordinator holds a group's lock while it appends a commit. The new one (KIP-848) queues the request. Only a
 * broker that has share groups (4.1) is known to have the new one.
 */
const groupLock: Chooser = (_, versions) =>
  commonVersion(versions, 'ShareGroupDescribe', 1, Infinity) === undefined
    ? { lane: 'offsets', subject: 'groups' }
    : 'own'

/** AdminZkClient waits for a quorum. A KRaft broker reads its cache, or forwards the request and expires it after 60 s. */
const zookeeper: Chooser = (_, versions) => (isKraftBroker(versions) ? 'own' : { lane: 'zookeeper' })

const table: Readonly<Record<ApiName, Choice | Chooser>> = {
  // A search also reads the disk or remote storage, and in Kafka 4 takes UnifiedLog.lock.
  ListOffsets: ({ variant }) => (variant === 'search' ? { lane: 'disk', subject: 'record_times' } : partitionLock),
  OffsetForLeaderEpoch: partitionLock,
  OffsetFetch: groupLock,
  DescribeGroups: groupLock,
  // TransactionStateManager.stateLock, when a coordinator moves during a hung append.
  ListTransactions: { lane: 'offsets', subject: 'transactions' },

  // The file system's statistics, and for the sizes in Kafka 4 UnifiedLog.lock, which every append holds.
  DescribeLogDirs: ({ variant }) => ({ lane: 'disk', subject: 'log_dirs', takesNoLock: variant === 'no_sizes' }),
  // UnifiedLog.lock.
  DescribeProducers: { lane: 'disk', subject: 'producers' },
  // The partition's lock and the disk. Then a network thread waits in FileRecords.writeTo for an append to that segment.
  Fetch: { lane: 'disk', subject: 'records' },
  // Both locks and the disk. The canary reads its record back in this lane, too.
  Produce: { lane: 'canary' },

  DescribeConfigs: (call, versions) => (call.variant === 'topics' ? zookeeper(call, versions) : 'own'),
  CreateTopics: zookeeper,
  CreatePartitions: zookeeper,

  // These wait for the controller in a queue without a size limit.
  DescribeQuorum: { lane: 'quorum' },
  ListPartitionReassignments: { lane: 'reassignments' },

  // From v1 on, the response has the lag (NetworkPartitionMetadataClient).
  DescribeShareGroupOffsets: ({ version }) => (version >= 1 ? 'asks_leaders' : 'own'),
  // The new coordinator queues these. The old one lists its groups without their locks.
  ListGroups: 'own',
  ConsumerGroupDescribe: 'own',
  ShareGroupDescribe: 'own',
  StreamsGroupDescribe: 'own',

  // From memory.
  Metadata: 'own',
  DescribeTopicPartitions: 'own',
  DescribeCluster: 'own',
  ApiVersions: 'own',
  SaslHandshake: 'own',
  SaslAuthenticate: 'own',
}

export function routeOf(call: Call<unknown>, versions: ApiVersions): Choice {
  const row = table[call.api]
  return typeof row === 'function' ? row(call, versions) : row
}
