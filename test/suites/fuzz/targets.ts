import { failed, success, type FailureReason, type Result } from '../../../src/model/helpers/result.ts'
import { apiVersionsCall, decodeFeatures } from '../../../src/collect/kafka/api-versions.ts'
import { decodeDescribeConfigs } from '../../../src/collect/kafka/describe-configs.ts'
import { decodeDescribeCluster } from '../../../src/collect/kafka/describe-cluster.ts'
import { decodeDescribeProducers } from '../../../src/collect/kafka/describe-producers.ts'
import { decodeDescribeQuorum } from '../../../src/collect/kafka/describe-quorum.ts'
import { decodeDescribeTopicPartitions } from '../../../src/collect/kafka/describe-topic-partitions.ts'
import { decodeListOffsets } from '../../../src/collect/kafka/list-offsets.ts'
import { decodeListReassignments } from '../../../src/collect/kafka/list-reassignments.ts'
import { decodeListTransactions } from '../../../src/collect/kafka/list-transactions.ts'
import { decodeMetadata } from '../../../src/collect/kafka/metadata.ts'
import { readToken } from '../../../src/collect/kafka/oauth-token.ts'
import { authenticateCall, handshakeCall } from '../../../src/collect/kafka/sasl.ts'
import { Reader } from '../../../src/collect/net/reader.ts'
import { Writer } from '../../../src/collect/net/writer.ts'
import {
  getChildren,
  getData,
  readConnectResponse,
  readHeader,
  readWatcherEvent,
  type Query,
} from '../../../src/collect/zookeeper/protocol.ts'
import { readRecording } from '../../fixtures/kafka/recording.ts'
import { JuteWriter } from '../../../testbed/fake-zookeeper/jute.ts'
import {
  describeClusterBody,
  describeQuorumBody,
  describeTopicPartitionsBody,
  featuresBody,
} from '../../../testbed/fake-kafka/protocol/kraft-replies.ts'
import {
  apiVersionsBody,
  describeConfigsBody,
  listOffsetsBody,
  listReassignmentsBody,
  metadataBody,
  noTags,
  unknownTags,
} from '../../../testbed/fake-kafka/protocol/replies.ts'
import { stat } from '../../../testbed/fake-zookeeper/connection.ts'
import { parseRequest } from '../../../testbed/fake-kafka/protocol/requests.ts'
import {
  describeProducersBody,
  listTransactionsBody,
} from '../../../testbed/fake-kafka/protocol/transaction-replies.ts'
import {
  clusterWrong,
  elrWrong,
  featuresWrong,
  quorumWrong,
  metadataWrong,
  offsetsWrong,
  prefixedWrong,
  reassignmentsWrong,
  resourcesWrong,
  tokenWrong,
  versionsWrong,
} from './invariants.ts'

/** A fuzz target: one decoder in one version. */
export interface Target {
  readonly name: string
  /** The valid responses from which mutations start. */
  readonly valid: readonly Buffer[]
  /** Decodes the bytes. `wrong` describes a violated invariant, if any. An exception from the decoder is not caught. */
  judge(reply: Buffer): { readonly ok: boolean; readonly wrong: string | undefined }
}

function target<T>(
  name: string,
  decode: (reply: Buffer) => Result<T>,
  made: readonly Buffer[],
  wrong: (value: T) => string | undefined,
  reasons: readonly FailureReason[] = ['protocol'],
): Target {
  return {
    name,
    valid: [...made, ...(recorded.get(name) ?? [])],
    judge(reply) {
      const result = decode(reply)
      if (result.ok) return { ok: true, wrong: wrong(result.value) }
      const { reason } = result.failure
      return { ok: false, wrong: reasons.includes(reason) ? undefined : `fails with ${reason}` }
    },
  }
}

/** The bodies of the recorded responses, by API and version. */
const recorded = new Map<string, Buffer[]>()
for (const { stages } of ['2.6.0', '3.9.1'].map(readRecording)) {
  for (const { api, version, request, reply } of stages.flatMap(({ exchanges }) => exchanges)) {
    const { flexible } = parseRequest(Buffer.from(request, 'base64').subarray(4))
    const bodies = recorded.get(`${api} v${version}`) ?? []
    recorded.set(`${api} v${version}`, [...bodies, Buffer.from(reply, 'base64').subarray(flexible ? 9 : 8)])
  }
}

const partition = { leader: 1, replicas: [1, 2, 3], isr: [1, 2], offline: [3], epoch: 7 }
const metadata = {
  clusterId: 'abc',
  controllerId: 1,
  brokers: [1, 2, 3].map((id) => ({ id, host: `kafka${id}`, port: 9092, ...(id === 2 && { rack: 'r' }) })),
  topics: [
    { name: 'b', partitions: [2, 0, 1].map((number) => ({ ...partition, partition: number })) },
    { name: 'a', internal: true, partitions: [{ ...partition, partition: 0, leader: -1, error: 5 }] },
    { name: 'hidden', error: 29, partitions: [] },
    { name: null, error: 3, partitions: [] },
  ],
}
const offsets = [
  {
    topic: 'a',
    partitions: [
      { partition: 0, offset: 2n ** 40n },
      { partition: 1, offset: -1n, error: 6 },
    ],
  },
  { topic: 'b', partitions: [{ partition: 0, offset: 0n }] },
]
const resources = [
  { type: 2, name: 'a', values: { 'min.insync.replicas': '2', secret: null } },
  { type: 2, name: 'hidden', error: 29 },
]
const reassignments = [{ topic: 'a', partition: 0, replicas: [3, 1, 2], adding: [3], removing: [1] }]
const quorum = { voters: [1, 2, 3].map((id) => ({ id, end: BigInt(id - 2) })), observers: [{ id: 4, fetched: -1n }] }
const refusedQuorums = [{ error: 31 }, { partitionError: 6 }]
const elr = [
  {
    name: 'a',
    partitions: [
      { partition: 0, eligible: [1, 2], lastKnown: [] },
      { partition: 1, eligible: null, lastKnown: null },
    ],
  },
  { name: null, error: 3, partitions: [] },
]
const withAndWithout = [noTags, unknownTags]

function versions(from: number, to: number): readonly number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i)
}

function tokenResult(reply: Buffer): Result<ReturnType<typeof readToken>> {
  try {
    return success(readToken(reply.toString()))
  } catch (error) {
    // This is the only decoder that throws, as kafkajs requires. Its errors must not quote the text, which may contain
    // a token.
    const isExporterSide =
      error instanceof Error &&
      /^the token endpoint (gave no access_token|answered with invalid JSON)$/.test(error.message)
    return isExporterSide ? failed('auth', error.message) : failed('protocol', String(error))
  }
}

/** Decodes a ZooKeeper reply in the same way as the session's connection. */
function reply<T>(query: Pick<Query<T>, 'decode'>): (bytes: Buffer) => Result<T> {
  return (bytes) => {
    const body = new Reader(bytes)
    readHeader(body)
    const value = query.decode(body)
    return body.failure === undefined ? success(value) : failed('protocol', body.failure)
  }
}

const header = (xid: number): JuteWriter => new JuteWriter().int(xid).long(0x100000001n).int(0)
const body = (writer: JuteWriter): Buffer => writer.frame().subarray(4)
const node = { data: Buffer.from('{"brokerid":1}'), owner: 5n, czxid: 7n }

/** Every decoder in every version. Add an entry for each new decoder. */
export const targets: readonly Target[] = [
  ...versions(4, 12).map((v) =>
    target(
      `Metadata v${v}`,
      (reply) => decodeMetadata(reply, v),
      withAndWithout.map((tags) => metadataBody(v, metadata, tags)),
      metadataWrong,
    ),
  ),
  ...versions(1, 6).map((v) =>
    target(
      `ListOffsets v${v}`,
      (reply) => decodeListOffsets(reply, v),
      withAndWithout.map((tags) => listOffsetsBody(v, offsets, tags)),
      offsetsWrong,
    ),
  ),
  ...versions(1, 4).map((v) =>
    target(
      `DescribeConfigs v${v}`,
      (reply) => decodeDescribeConfigs(reply, v),
      withAndWithout.map((tags) => describeConfigsBody(v, resources, tags)),
      resourcesWrong,
    ),
  ),
  target(
    'ListPartitionReassignments v0',
    decodeListReassignments,
    withAndWithout.map((tags) => listReassignmentsBody(reassignments, 0, tags)),
    reassignmentsWrong,
  ),
  target(
    'DescribeProducers v0',
    decodeDescribeProducers,
    withAndWithout.map((tags) =>
      describeProducersBody([{ topic: 'a', partition: 1, producers: [{ id: 7, start: 9 }, { id: 8 }] }], tags),
    ),
    (decoded) => ((decoded?.oldest?.start ?? 0) >= 0 ? undefined : 'a negative start offset'),
  ),
  target(
    'ListTransactions v0',
    (reply) => decodeListTransactions(reply, 9),
    withAndWithout.map((tags) => listTransactionsBody([{ id: 'a', producer: 7, state: 'Ongoing' }], 0, tags)),
    ({ transactions }) => (transactions.length <= 9 ? undefined : 'too many'),
  ),
  ...versions(0, 2).map((v) =>
    target(
      `DescribeQuorum v${v}`,
      (reply) => decodeDescribeQuorum(reply, v),
      [
        ...withAndWithout.map((tags) => describeQuorumBody(v, quorum, tags)),
        ...refusedQuorums.map((refused) => describeQuorumBody(v, refused)),
      ],
      quorumWrong,
    ),
  ),
  ...versions(0, 2).map((v) =>
    target(
      `DescribeCluster v${v}`,
      (reply) => decodeDescribeCluster(reply, v),
      withAndWithout.map((tags) => describeClusterBody(v, { fenced: [2] }, tags)),
      clusterWrong,
    ),
  ),
  target(
    'DescribeTopicPartitions v0',
    decodeDescribeTopicPartitions,
    withAndWithout.map((tags) => describeTopicPartitionsBody(elr, { topic: 'b', partition: 7 }, tags)),
    elrWrong,
  ),
  target(
    'ApiVersions v3',
    decodeFeatures,
    [featuresBody({ 'metadata.version': 27, 'kraft.version': 1 })],
    featuresWrong,
  ),
  target(
    'ApiVersions v0',
    (reply) => apiVersionsCall.decode(reply),
    [apiVersionsBody({ 2: [0, 6], 3: [0, 12], 55: [0, 1] })],
    versionsWrong,
  ),
  target(
    'SaslHandshake v1',
    (reply) => handshakeCall('PLAIN').decode(reply),
    [new Writer().int16(0).int32(2).string('PLAIN', false).string('SCRAM-SHA-512', false).finish()],
    () => undefined,
    ['protocol', 'auth'],
  ),
  ...versions(0, 1).map((v) =>
    target(
      `SaslAuthenticate v${v}`,
      (reply) => authenticateCall(Buffer.alloc(0), v).decode(reply),
      [
        new Writer()
          .int16(0)
          .string(null, false)
          .int32(5)
          .raw(Buffer.from('r=abc'))
          .raw(Buffer.alloc(8 * v))
          .finish(),
        new Writer()
          .int16(58)
          .string('no', false)
          .int32(-1)
          .raw(Buffer.alloc(8 * v))
          .finish(),
      ],
      ({ bytes }) => prefixedWrong(bytes),
      ['protocol', 'auth'],
    ),
  ),
  target(
    'OAuth token',
    tokenResult,
    [Buffer.from('{"access_token":"abc.def.ghi","token_type":"Bearer","expires_in":3600}')],
    tokenWrong,
    ['auth'],
  ),
  target(
    'ZooKeeper connect',
    readConnectResponse,
    [body(new JuteWriter().int(0).int(9_000).long(5n).buffer(Buffer.alloc(16)).boolean(false))],
    () => undefined,
  ),
  target('ZooKeeper getData', reply(getData('/')), [body(stat(header(1).buffer(node.data), node))], (data) =>
    data.length < 1e6 ? undefined : 'long data',
  ),
  target(
    'ZooKeeper getChildren',
    reply(getChildren('/')),
    [body(header(1).int(3).string('1').string('2').string('ä'))],
    (names) => (names.every((name) => typeof name === 'string') ? undefined : 'no names'),
  ),
  target(
    'ZooKeeper watcher event',
    reply({ decode: readWatcherEvent }),
    [body(header(-1).int(4).int(3).string('/brokers/ids'))],
    () => undefined,
  ),
]
