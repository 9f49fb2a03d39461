/**
 * What each request can wait for in a broker, and so its lane. None of these waits has a timeout, and closing the
 * connection does not end them. The names are from the sources of Kafka 2.6, 3.9 and 4.1.
 */
import type { RequestSubject } from '../../../model/facts/unanswered.ts'
import { commonVersion, type ApiName, type ApiVersions, type Call } from '../api.ts'
import { isKraftBroker } from '../describe-quorum.ts'

export type LaneName =
  | 'metadata'
  | 'elr'
  | 'cluster'
  | 'offsets'
  | 'disk'
  | 'records'
  | 'groups'
  | 'configs'
  | 'identity'
  | 'zookeeper'
  | 'canary'
  | 'quorum'
  | 'reassignments'
  | 'topics'
  | 'shares'
  | 'share_probe'

export interface LaneTraits {
  /** False if the broker forwards its requests to other servers and expires them, without holding a request handler. */
  readonly holdsHandler: boolean
  /** While one of these lanes is taken, its own requests would probably block too, so they are withheld. */
  readonly blocksWith?: readonly LaneName[]
  /** Its source turns to another broker if one is silent, so a ping would only delay it. */
  readonly skipsPing?: true
  /** A timeout is its source's answer, and frees the lane. Only for requests that hold no thread and soon expire. */
  readonly endsAtDeadline?: true
}

export const lanes: Readonly<Record<LaneName, LaneTraits>> = {
  metadata: { holdsHandler: true },
  elr: { holdsHandler: true, blocksWith: ['metadata'] },
  cluster: { holdsHandler: true },
  offsets: { holdsHandler: true },
  disk: { holdsHandler: true, blocksWith: ['offsets', 'canary'] },
  records: { holdsHandler: true },
  groups: { holdsHandler: true },
  configs: { holdsHandler: true, blocksWith: ['identity'] },
  // The DescribeConfigs of broker-identity.ts.
  identity: { holdsHandler: true, blocksWith: ['configs'] },
  zookeeper: { holdsHandler: true },
  canary: { holdsHandler: true },
  quorum: { holdsHandler: false, skipsPing: true },
  reassignments: { holdsHandler: false },
  topics: { holdsHandler: false },
  shares: { holdsHandler: false },
  // The broker's own retries back off, so its late response can come 15 s after the coordinator has loaded.
  share_probe: { holdsHandler: false, endsAtDeadline: true },
}

export interface Route {
  readonly lane: LaneName
  /** See `Gate.lane`. */
  readonly broker?: number
  /** For the status. Without it, the source's own fact shows a missing response. */
  readonly subject?: RequestSubject
  readonly takesNoLock?: boolean
}

/** `own`: the source's own connection, without a limit. Requests that seemed to come from memory have waited for locks. */
type Choice = Route | 'own'
type Chooser = (call: Call<unknown>, versions: ApiVersions) => Choice

/** Partition.leaderIsrUpdateLock. A leader change holds it on a hung disk, and before 2.7 an ISR change without ZooKeeper. */
const partitionLock: Route = { lane: 'offsets', subject: 'offsets' }

/** Apart from the offsets lane, so that a blocked partition does not hide which groups exist. */
const coordinator: Route = { lane: 'groups', subject: 'coordinator' }

/** DynamicBrokerConfig.lock, which a change of num.replica.fetchers holds while a fetcher waits for a hung disk. */
const configLock: Route = { lane: 'configs', subject: 'configs' }

/**
 * The old coordinator holds a group's lock while it appends a commit. The new one (KIP-848) queues the request. Only a
 * broker that has share groups (4.1) is known to have the new one.
 */
const groupLock: Chooser = (_, versions) =>
  commonVersion(versions, 'ShareGroupDescribe', 1, Infinity) === undefined
    ? { lane: 'offsets', subject: 'groups' }
    : coordinator

/** AdminZkClient waits for a quorum. A KRaft broker forwards the request. */
const creation: Chooser = (_, versions) => ({ lane: isKraftBroker(versions) ? 'topics' : 'zookeeper' })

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
  Fetch: { lane: 'records', subject: 'records' },
  // Both locks and the disk. The canary reads its record back in this lane, too.
  Produce: { lane: 'canary' },

  DescribeConfigs: ({ variant }, versions) =>
    variant === 'topics' && !isKraftBroker(versions) ? { lane: 'zookeeper' } : configLock,
  CreateTopics: creation,
  CreatePartitions: creation,

  // These wait for the controller in a queue without a size limit.
  DescribeQuorum: { lane: 'quorum' },
  ListPartitionReassignments: { lane: 'reassignments' },

  // The broker asks the share coordinators.
  DescribeShareGroupOffsets: ({ variant }) => ({ lane: variant === 'probe' ? 'share_probe' : 'shares' }),
  ListGroups: coordinator,
  ConsumerGroupDescribe: coordinator,
  ShareGroupDescribe: coordinator,
  StreamsGroupDescribe: coordinator,

  // The authorizer, for each topic. A remote one may cache its results for each connection.
  Metadata: { lane: 'metadata', subject: 'topics' },
  // Apart from the metadata lane, so that its pages do not delay the topology.
  DescribeTopicPartitions: { lane: 'elr', subject: 'topics' },
  DescribeCluster: { lane: 'cluster' },

  // Only the handshake belongs here. Probes name no topic, and do not pass this table.
  ApiVersions: 'own',
  SaslHandshake: 'own',
  SaslAuthenticate: 'own',
}

export function routeOf(call: Call<unknown>, versions: ApiVersions): Choice {
  const row = table[call.api]
  return typeof row === 'function' ? row(call, versions) : row
}

/** For the lag, the broker sends ListOffsets to other brokers, and repeats those that time out. */
export function asksLeaders({ api, version }: Call<unknown>): boolean {
  return api === 'DescribeShareGroupOffsets' && version >= 1
}
