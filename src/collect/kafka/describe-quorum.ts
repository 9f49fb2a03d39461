/**
 * DescribeQuorum (KIP-595): the leader, voters and observers of the KRaft metadata quorum, and what an error says about
 * the quorum. A broker forwards the request to the active controller. v1 added the timestamps (KIP-836), and v2 dynamic
 * quorums (KIP-853).
 *
 *     Request v0-v2   [topic_name [partition_index]]
 *     Response v0-v2  error_code (v2+) error_message [topic_name [partitions]]
 *                     (v2+) [node_id [name host port]]
 *       partitions    partition_index error_code (v2+) error_message leader_id leader_epoch high_watermark
 *                     [current_voters] [observers]
 *       each replica  replica_id (v2+) replica_directory_id log_end_offset
 *                     (v1+) last_fetch_timestamp (v1+) last_caught_up_timestamp
 */
import type { Address } from '../../model/helpers/address.ts'
import type { QuorumAnswer, QuorumDescription, QuorumReplica } from '../../model/facts/kraft.ts'
import { failed, success, type Failure, type FailureReason, type Result } from '../../model/helpers/result.ts'
import { apiKeys, errorCodes, newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import type { Reader } from '../net/reader.ts'

/** Error codes that mean only that the node is not the leader, or knows of no leader. */
const notLeaderErrorCodes: ReadonlySet<number> = new Set([
  errorCodes.leaderNotAvailable,
  errorCodes.notLeaderOrFollower,
  errorCodes.notController,
])
/**
 * Failure reasons that mean that the node is up but rejects this client. Such a failure says nothing about the quorum.
 */
const rejectionReasons: ReadonlySet<FailureReason> = new Set(['auth', 'tls', 'protocol'])

const metadataTopic = '__cluster_metadata'

/** A sanity limit for the lists of voters and observers. */
const maxReplicas = 20_000

/** A sanity limit for the lists of topics, partitions and nodes, which normally have a few entries. */
const maxListLength = 20_000

export interface DescribedQuorum {
  /** The top-level error code if there is one, otherwise the partition's. */
  readonly errorCode: number
  /** Undefined after an error, because the response then has zeros in place of the leader and the epoch. */
  readonly quorum: QuorumDescription | undefined
}

/** Keys of APIs that the exporter never sends. Their presence shows which mode a broker runs in. */
const leaderAndIsrKey = 4
const updateFeaturesKey = 57

/** Whether the broker runs in KRaft mode, judged by the APIs that it supports. */
export function isKraftBroker(versions: ApiVersions): boolean {
  return versions.has(apiKeys.DescribeQuorum) || hidesDescribeQuorum(versions)
}

/** Whether the broker is in neither mode. In ZooKeeper mode, every listener lists LeaderAndIsr. */
export function hidesMode(versions: ApiVersions): boolean {
  return !isKraftBroker(versions) && !versions.has(leaderAndIsrKey)
}

/**
 * Recognizes a KRaft broker older than Kafka 3.3 that supports DescribeQuorum but does not list it in ApiVersions. Such
 * a broker stops listing the API once it has forwarded a request to the controller. All of these must be true:
 *
 * - The broker does not list DescribeQuorum.
 * - The broker does not list LeaderAndIsr. This rules out brokers in ZooKeeper mode.
 * - The broker lists UpdateFeatures, and its newest DescribeLogDirs version is below v4. This rules out other products,
 *   and proxies in front of newer Kafka versions.
 */
function hidesDescribeQuorum(versions: ApiVersions): boolean {
  if (versions.has(apiKeys.DescribeQuorum) || versions.has(leaderAndIsrKey)) return false
  const logDirs = versions.get(apiKeys.DescribeLogDirs)
  return versions.has(updateFeaturesKey) && logDirs !== undefined && logDirs.max < 4
}

/**
 * Describes the quorum of the metadata log. v0 (before Kafka 3.3) has no fetch timestamps. Returns undefined in
 * ZooKeeper mode.
 */
export function describeQuorumCall(versions: ApiVersions): Call<DescribedQuorum> | undefined {
  return newestCall(
    hidesDescribeQuorum(versions) ? new Map([[apiKeys.DescribeQuorum, { min: 0, max: 0 }]]) : versions,
    'DescribeQuorum',
    { oldest: 0, newest: 2, flexibleFrom: 0 },
    (body) => body.count(1, true).string(metadataTopic, true).count(1, true).int32(0).tags(true).tags(true),
    decodeDescribeQuorum,
  )
}

export function decodeDescribeQuorum(response: Buffer, version: number): Result<DescribedQuorum> {
  const read = readResponse('DescribeQuorum', response, true, (reader) => {
    const errorCode = reader.int16()
    if (version >= 2) reader.skipString(true) // error_message
    const topics = reader.list(true, 3, maxListLength, () => {
      const topic = reader.string(true)
      const partitions = reader.list(true, 25, maxListLength, () => {
        const partition = reader.int32()
        return { partition, result: readPartition(reader, version) }
      })
      return topic === metadataTopic ? partitions : []
    })
    const described = topics.flat().find(({ partition }) => partition === 0)?.result
    return { errorCode, described, addresses: version >= 2 ? readAddresses(reader) : undefined }
  })
  if (!read.ok) return read
  const { errorCode, described, addresses } = read.value
  if (errorCode !== 0) return success<DescribedQuorum>({ errorCode, quorum: undefined })
  if (described === undefined) return failed('protocol', 'DescribeQuorum response without the metadata partition')
  const { quorum } = described
  return success<DescribedQuorum>({
    errorCode: described.errorCode,
    quorum: quorum && addresses ? { ...quorum, addresses } : quorum,
  })
}

function readPartition(reader: Reader, version: number): DescribedQuorum {
  const errorCode = reader.int16()
  if (version >= 2) reader.skipString(true) // error_message
  const leaderId = reader.int32()
  const leaderEpoch = reader.int32()
  const highWatermark = reader.int64()
  const voters = readReplicas(reader, version, leaderId)
  const observers = readReplicas(reader, version, leaderId)
  if (errorCode !== 0) return { errorCode, quorum: undefined }
  // Directory ids show that the quorum is dynamic, because the voters of a static quorum have none.
  const dynamic = voters.some(({ directoryId }) => directoryId !== undefined) && { isDynamic: true }
  return { errorCode, quorum: { leaderId, leaderEpoch, highWatermark, voters, observers, ...dynamic } }
}

function readReplicas(reader: Reader, version: number, leaderId: number): readonly QuorumReplica[] {
  return reader.list(true, 13, maxReplicas, () => {
    const id = reader.int32()
    const uuid = version >= 2 ? reader.uuid() : undefined
    const directory = uuid !== undefined && { directoryId: Buffer.from(uuid, 'latin1').toString('base64url') }
    const logEndOffset = reader.int64()
    const lastFetchTimestamp = version >= 1 ? reader.int64IfKnown() : undefined
    const lastCaughtUpMs = version >= 1 ? reader.int64IfKnown() : undefined
    // The leader does not fetch, so use its last_caught_up_timestamp as its last fetch time.
    return {
      id,
      logEndOffset,
      lastFetchMs: id === leaderId ? lastCaughtUpMs : lastFetchTimestamp,
      lastCaughtUpMs,
      ...directory,
    }
  })
}

/** Reads each voter's address. If a voter has several listeners, the first one is used. */
function readAddresses(reader: Reader): ReadonlyMap<number, Address> {
  const nodes = reader.list(true, 6, maxListLength, () => {
    const id = reader.int32()
    const [first] = reader.list(true, 5, maxListLength, () => {
      reader.skipString(true) // the listener's name
      return { host: reader.string(true), port: reader.int16() & 0xffff }
    })
    return [id, first] as const
  })
  return new Map(
    nodes.flatMap(([id, address]) => (address && address.host !== '' && address.port !== 0 ? [[id, address]] : [])),
  )
}

/** INVALID_REQUEST. Before Kafka 3.3, a controller that is not the leader responds with this error. */
const invalidRequest = 42

/** Interprets a response that came directly from a controller. */
export function readControllerAnswer(described: DescribedQuorum, version: number): Result<QuorumAnswer> {
  return version === 0 && described.errorCode === invalidRequest
    ? success({ kind: 'not_leader' })
    : readAnswer(described)
}

/**
 * Interprets a DescribeQuorum response. Fails if the broker could not reach the leader, so that the caller tries
 * another broker.
 */
export function readAnswer({ errorCode, quorum }: DescribedQuorum): Result<QuorumAnswer> {
  if (errorCode === errorCodes.requestTimedOut)
    return failed('hung', 'the broker forwarded DescribeQuorum and got no response')
  if (errorCode === invalidRequest)
    return failed('protocol', 'DescribeQuorum: invalid request, or forwarded to a former leader')
  if (notLeaderErrorCodes.has(errorCode) || (quorum !== undefined && quorum.leaderId < 0))
    return success({ kind: 'not_leader' })
  if (quorum !== undefined) return success({ kind: 'described', quorum })
  const detail =
    errorCode === errorCodes.clusterAuthorizationFailed ? 'needs the ACL Describe on the cluster' : `error ${errorCode}`
  return success({ kind: 'refused', detail: `DescribeQuorum: ${detail}` })
}

/**
 * Interprets a failed DescribeQuorum request. `since` is the monotonic time in ms at which the node stopped responding.
 */
export function answerOfFailure({ reason, detail }: Failure, since: number): QuorumAnswer {
  return rejectionReasons.has(reason) ? { kind: 'refused', detail } : { kind: 'silent', reason, since }
}
