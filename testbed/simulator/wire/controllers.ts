/** What the KRaft controllers respond on their listener. */
import { apiKeys, errorCodes } from '../../../src/collect/kafka/api.ts'
import {
  describeClusterBody,
  describeQuorumBody,
  featuresBody,
  type FakeReplica,
} from '../../fake-kafka/protocol/kraft-replies.ts'
import { apiVersionsBody } from '../../fake-kafka/protocol/replies.ts'
import type { Request } from '../../fake-kafka/protocol/requests.ts'
import type { Cluster, Voter } from '../kafka/cluster.ts'
import { clusterId, instantAt, voterHost } from './addresses.ts'

/** The exporter sends DescribeConfigs to a controller only during a migration, which the model does not have. */
export const controllerVersions = {
  [apiKeys.ApiVersions]: [0, 4],
  [apiKeys.DescribeQuorum]: [0, 2],
  [apiKeys.DescribeCluster]: [0, 1],
} as const

/** The finalized features: metadata.version 4.1-IV1 with ELR, and 3.9-IV0 without. */
export function featuresOf({ setup }: Cluster): Readonly<Record<string, number>> {
  return setup.mode === 'elr'
    ? { 'metadata.version': 27, 'eligible.leader.replicas.version': 1 }
    : { 'metadata.version': 21 }
}

/** The body of the response. Undefined if there is none, as from a combined node with a hung disk. */
export function controllerResponse(cluster: Cluster, voterId: number, request: Request): Buffer | undefined {
  const { voters, quorumLeader } = cluster
  const { api, version } = request
  if (!voters.some(({ id, isUp }) => id === voterId && isUp)) return undefined
  if (api === 'ApiVersions')
    return version >= 3 ? featuresBody(featuresOf(cluster)) : apiVersionsBody(controllerVersions)
  if (api === 'DescribeCluster') return describeClusterBody(version, { clusterId, nodes: voters.map(({ id }) => id) })
  if (api !== 'DescribeQuorum') throw new Error(`the exporter sends ${api}, which a controller does not offer`)
  return voterId === quorumLeader
    ? describeQuorum(cluster, voterId, request)
    : describeQuorumBody(version, { partitionError: errorCodes.notLeaderOrFollower })
}

/** The body of the active controller's response to DescribeQuorum. */
export function describeQuorum(cluster: Cluster, leaderId: number, { version }: Pick<Request, 'version'>): Buffer {
  const { voters, brokers, quorumEpoch, quorumElectedAt, now } = cluster
  const replicaOf = ({ id, contactAt }: Pick<Voter, 'id' | 'contactAt'>): FakeReplica => {
    // A leader knows nothing about a voter that has not fetched since the election.
    if (contactAt < quorumElectedAt) return { id, end: -1n, fetched: -1n, caughtUp: -1n }
    const fetched = BigInt(instantAt(contactAt).wall)
    return { id, end: offsetAt(contactAt), fetched, caughtUp: fetched }
  }
  const observers = brokers.filter((b) => b.contactAt >= quorumElectedAt && !voters.some(({ id }) => id === b.id))
  return describeQuorumBody(version, {
    leaderId,
    leaderEpoch: quorumEpoch,
    highWatermark: offsetAt(now),
    isStatic: true,
    voters: voters.map(replicaOf),
    observers: observers.map(replicaOf),
    nodes: Object.fromEntries(voters.map(({ id }) => [id, { host: voterHost(cluster, id), port: 9093 }])),
  })
}

/** The end of the metadata log. The active controller appends a no-op record twice a second. */
function offsetAt(ms: number): bigint {
  return BigInt(1_000 + Math.floor(ms / 500))
}
