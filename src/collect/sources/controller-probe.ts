/**
 * Probes one KRaft controller directly.
 */
import type { Connection } from '../kafka/connection.ts'
import { describeClusterCall } from '../kafka/describe-cluster.ts'
import { describeQuorumCall, readControllerAnswer } from '../kafka/describe-quorum.ts'
import type { ControllerSettings } from '../../model/facts/controller-settings.ts'
import { metadataVersionFeature, metadataVersionName, type QuorumAnswer } from '../../model/facts/kraft.ts'
import { success, type Result } from '../../model/helpers/result.ts'
import { featuresCall, type Features } from '../kafka/api-versions.ts'

/** MISMATCHED_ENDPOINT_TYPE: the listener belongs to a broker, not to a controller. */
const mismatchedEndpoint = 114

/** The result of probing an address that is expected to be a controller. */
export interface ControllerView {
  readonly answer: QuorumAnswer
  /** When `answer` arrived, in `mono` ms. */
  readonly receivedAt?: number
  /** Controllers report the cluster id from Kafka 3.7 on. */
  readonly clusterId: string | undefined
  readonly features?: Features | undefined
  /** The controller's configs. Absent unless the controller was asked for them. */
  readonly settings?: ControllerSettings | 'unreadable'
}

function refused(detail: string): Result<ControllerView> {
  return success({ answer: { kind: 'refused', detail }, clusterId: undefined })
}

/** The DescribeCluster response of each connection. */
export type Identities = WeakMap<Connection, { readonly errorCode: number; readonly clusterId: string }>

/**
 * Sends DescribeQuorum. Once per connection it first sends DescribeCluster, to learn the cluster id and whether the
 * listener is a controller's. `deadlineMs` applies to each round trip.
 */
export async function probeController(
  connection: Connection,
  deadlineMs: number,
  identities: Identities,
): Promise<Result<ControllerView>> {
  const call = describeQuorumCall(connection.versions)
  if (call === undefined) return refused('it does not support DescribeQuorum, so it is not a KRaft controller')
  const identify = identities.has(connection) ? undefined : describeClusterCall(connection.versions, 'controllers', 1)
  const identified = identify && (await connection.request(identify, deadlineMs))
  if (identified?.ok === true) identities.set(connection, identified.value)
  const identity = identities.get(connection)
  // Do not send DescribeQuorum to a broker. It would forward the request, and hang while the quorum has no leader.
  if (identity?.errorCode === mismatchedEndpoint) return refused("a broker's listener, not a controller's")
  const features = await featuresOn(connection, deadlineMs)
  const described = await connection.request(call, deadlineMs)
  if (!described.ok) return described
  const answer = readControllerAnswer(described.value, call.version)
  const clusterId = identity?.errorCode === 0 ? identity.clusterId : undefined
  return answer.ok ? success({ answer: answer.value, clusterId, features }) : answer
}

/** A controller reports this level (3.0-IV1) until it has replayed the record with its real metadata.version. */
const placeholderLevel = 1

export function loadedMetadataVersion(features: Features | undefined): string | undefined {
  const level = features?.finalized.get(metadataVersionFeature) ?? placeholderLevel
  return level > placeholderLevel ? metadataVersionName(level) : undefined
}

const knownFeatures = new WeakMap<Connection, Features>()

/**
 * The controller's features, read once for each connection. A controller in migration mode is asked again until it
 * knows its metadata.version.
 */
async function featuresOn(connection: Connection, deadlineMs: number): Promise<Features | undefined> {
  const known = knownFeatures.get(connection)
  if (known !== undefined && (!known.zkMigrationReady || loadedMetadataVersion(known) !== undefined)) return known
  const call = featuresCall(connection.versions)
  const read = call && (await connection.request(call, deadlineMs))
  if (read?.ok === true) knownFeatures.set(connection, read.value)
  return knownFeatures.get(connection)
}

/** Compares only the kind, cluster, leader and epoch, because offsets and times change constantly. */
export function sameControllerView(a: ControllerView, b: ControllerView): boolean {
  const leader = ({ answer }: ControllerView): string =>
    answer.kind === 'described' ? `${answer.quorum.leaderId} ${answer.quorum.leaderEpoch}` : ''
  return a.answer.kind === b.answer.kind && a.clusterId === b.clusterId && leader(a) === leader(b)
}
