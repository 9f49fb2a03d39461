/**
 * Assigns each request to a lane (one of the connections in a broker's gate, gate.ts), by what the request can wait for
 * inside a broker. None of these waits has a timeout, and closing the connection does not end them. The comments name
 * each lock or resource as in the sources of Kafka 2.6, 3.9 and 4.1.
 *
 * The same table states what bounds each response, because a broker builds its responses on its heap.
 */
import type { OversizedResponse } from '../../../model/facts/oversized.ts'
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
  | 'controller'
  | 'topics'
  | 'shares'
  | 'share_probe'

export interface LaneTraits {
  /** False if the broker forwards its requests to other servers and expires them, without holding a request handler. */
  readonly holdsHandler: boolean
  /**
   * While one of the listed lanes is taken by an overdue request, this lane's requests would probably block too, so
   * they are not sent.
   */
  readonly blocksWith?: readonly LaneName[]
  /**
   * The lane's requests wait without a handler, but a handler first asks the authorizer. If one gets no response while
   * another lane is taken, the authorizer may hang. No more are then sent until that other lane is free.
   */
  readonly asksAuthorizer?: true
  /** The lane's values rarely change, so its requests wait while a repeat needs the last free request handler. */
  readonly canWait?: true
  /**
   * The lane sends no ping before a request. Its source asks another broker if one does not respond, so a ping would
   * only add delay.
   */
  readonly skipsPing?: true
  /**
   * A timeout frees the lane, and the source treats the timeout as its result. Only for requests that hold no thread
   * and soon expire.
   */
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
  configs: { holdsHandler: true, blocksWith: ['identity'], canWait: true },
  // The DescribeConfigs of broker-identity.ts.
  identity: { holdsHandler: true, blocksWith: ['configs'] },
  zookeeper: { holdsHandler: true, canWait: true },
  canary: { holdsHandler: true },
  quorum: { holdsHandler: false, skipsPing: true },
  reassignments: { holdsHandler: false },
  controller: { holdsHandler: false, asksAuthorizer: true },
  topics: { holdsHandler: false },
  shares: { holdsHandler: false, asksAuthorizer: true },
  // This lane does not wait for a late response. The broker's own retries back off, so that response can come 15 s
  // after the coordinator has loaded.
  share_probe: { holdsHandler: false, asksAuthorizer: true, endsAtDeadline: true },
}

export interface Route {
  readonly lane: LaneName
  /** See `Gate.lane`. */
  readonly broker?: number
  /** What the status reports as unanswered. Omitted if the source reports a missing response itself. */
  readonly subject?: RequestSubject
  readonly takesNoLock?: boolean
}

/**
 * `own`: the request bypasses the gate, on the source's own connection. Use it sparingly: even requests that seemed to
 * be served from memory have waited for locks.
 */
type Choice = Route | 'own'
type Chooser = (call: Call<unknown>, versions: ApiVersions) => Choice

/**
 * For requests that wait for Partition.leaderIsrUpdateLock. A leader change holds that lock while a disk hangs. Before
 * Kafka 2.7, so does an ISR change while ZooKeeper is unavailable.
 */
const partitionLock: Route = { lane: 'offsets', subject: 'offsets' }

/**
 * For requests to the group coordinator. They are separate from the offsets lane, so that a blocked partition does not
 * hide which groups exist.
 */
const coordinator: Route = { lane: 'groups', subject: 'coordinator' }

/**
 * For requests that wait for DynamicBrokerConfig.lock. A change of num.replica.fetchers holds that lock while a fetcher
 * waits for a hung disk.
 */
const configLock: Route = { lane: 'configs', subject: 'configs' }

/**
 * For requests about one group. The old coordinator holds the group's lock while it appends a commit, so these requests
 * use the offsets lane. The new coordinator (KIP-848) queues the request instead. Only a broker that has share groups
 * (4.1) is known to have the new one.
 */
const groupLock: Chooser = (_, versions) =>
  commonVersion(versions, 'ShareGroupDescribe', 1, Infinity) === undefined
    ? { lane: 'offsets', subject: 'groups' }
    : coordinator

/**
 * For requests that create topics or partitions. In ZooKeeper mode, AdminZkClient waits for ZooKeeper's quorum. A KRaft
 * broker forwards the request.
 */
const creation: Chooser = (_, versions) => ({ lane: isKraftBroker(versions) ? 'topics' : 'zookeeper' })

/** The size above which a response pauses its request at that broker: see response-sizes.ts. */
export interface SizeLimit {
  readonly lists: OversizedResponse['lists']
  readonly maxBytes: number
}

/**
 * What bounds the size of a response. `npm run bench -- heap` measures what each costs a broker.
 * - `request`: the request names each entry of the response, or states a maximum.
 * - `cluster`: the number of servers or partitions. An operator chooses those, and sizes the heap for them.
 * - `groups`: the offsets or members of the groups that the request names, which are a limited batch.
 * - A `SizeLimit`: nothing that the exporter knows, because any client can add entries.
 */
type Bound = 'request' | 'cluster' | 'groups' | SizeLimit

interface Row {
  readonly route: Choice | Chooser
  readonly bound: Bound
}

const table: Readonly<Record<ApiName, Row>> = {
  ListOffsets: {
    // A search also reads the disk or remote storage, and in Kafka 4 takes UnifiedLog.lock.
    route: ({ variant }) => (variant === 'search' ? { lane: 'disk', subject: 'record_times' } : partitionLock),
    bound: 'request',
  },
  OffsetForLeaderEpoch: { route: partitionLock, bound: 'request' },
  OffsetFetch: { route: groupLock, bound: 'groups' },
  DescribeGroups: { route: groupLock, bound: 'groups' },
  // Waits for TransactionStateManager.stateLock if a coordinator moves during a hung append. The request always names
  // producers, because an empty filter would list every transactional id.
  ListTransactions: { route: { lane: 'offsets', subject: 'transactions' }, bound: 'request' },

  // Waits for the file system's statistics. In Kafka 4, the partition sizes also need UnifiedLog.lock, which every
  // append holds.
  DescribeLogDirs: {
    route: ({ variant }) => ({ lane: 'disk', subject: 'log_dirs', takesNoLock: variant === 'no_sizes' }),
    bound: 'cluster',
  },
  // Waits for UnifiedLog.lock. The limit is about 27,000 producers in the one partition that a request names.
  DescribeProducers: {
    route: { lane: 'disk', subject: 'producers' },
    bound: { lists: 'producers', maxBytes: 1_000_000 },
  },
  // Waits for the partition's lock and the disk. Then a network thread waits in FileRecords.writeTo for any append to
  // the same segment.
  Fetch: { route: { lane: 'records', subject: 'records' }, bound: 'request' },
  // Waits for the partition's lock, UnifiedLog.lock and the disk. The canary reads its record back in this lane, too.
  Produce: { route: { lane: 'canary' }, bound: 'request' },

  DescribeConfigs: {
    route: ({ variant }, versions) =>
      variant === 'topics' && !isKraftBroker(versions) ? { lane: 'zookeeper' } : configLock,
    bound: 'request',
  },
  CreateTopics: { route: creation, bound: 'request' },
  CreatePartitions: { route: creation, bound: 'request' },

  // These wait for the controller in a queue without a size limit.
  DescribeQuorum: { route: { lane: 'quorum' }, bound: 'cluster' },
  // A KRaft broker forwards the request before any authorization. In ZooKeeper mode, the controller itself gets it.
  ListPartitionReassignments: {
    route: (_, versions) => ({ lane: isKraftBroker(versions) ? 'reassignments' : 'controller' }),
    bound: 'cluster',
  },

  // The broker asks the share coordinators.
  DescribeShareGroupOffsets: {
    route: ({ variant }) => ({ lane: variant === 'probe' ? 'share_probe' : 'shares' }),
    bound: 'groups',
  },
  // The limit is about 300,000 groups. It is that high because all consumer lag depends on this request.
  ListGroups: { route: coordinator, bound: { lists: 'groups', maxBytes: 16_000_000 } },
  ConsumerGroupDescribe: { route: coordinator, bound: 'groups' },
  ShareGroupDescribe: { route: coordinator, bound: 'groups' },
  StreamsGroupDescribe: { route: coordinator, bound: 'groups' },

  // Waits for the authorizer, once for each topic. A remote authorizer may cache its results for each connection.
  Metadata: { route: { lane: 'metadata', subject: 'topics' }, bound: 'cluster' },
  // Separate from the metadata lane, so that the pages of this response do not delay the topology.
  DescribeTopicPartitions: { route: { lane: 'elr', subject: 'topics' }, bound: 'request' },
  DescribeCluster: { route: { lane: 'cluster' }, bound: 'cluster' },

  // Only the handshake belongs here. Probes name no topic, and do not pass this table.
  ApiVersions: { route: 'own', bound: 'request' },
  SaslHandshake: { route: 'own', bound: 'request' },
  SaslAuthenticate: { route: 'own', bound: 'request' },
}

export function routeOf(call: Call<unknown>, versions: ApiVersions): Choice {
  const { route } = table[call.api]
  return typeof route === 'function' ? route(call, versions) : route
}

/** Undefined for an API whose response has a known bound. */
export function sizeLimitOf(api: ApiName): SizeLimit | undefined {
  const { bound } = table[api]
  return typeof bound === 'object' ? bound : undefined
}

/**
 * Whether the broker has to query partition leaders before it can answer this request. To compute a share group's lag,
 * it sends ListOffsets to other brokers, and repeats those that time out.
 */
export function asksLeaders({ api, version }: Call<unknown>): boolean {
  return api === 'DescribeShareGroupOffsets' && version >= 1
}
