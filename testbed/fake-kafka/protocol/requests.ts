import { apiKeys, type ApiName } from '../../../src/collect/kafka/api.ts'
import { Reader } from '../../../src/collect/net/reader.ts'

/** A request as a broker decodes it. */
export interface Request {
  readonly api: ApiName
  readonly version: number
  readonly correlationId: number
  readonly clientId: string
  readonly flexible: boolean
  readonly body: Buffer
}

export type RequestBody = Pick<Request, 'version' | 'flexible' | 'body'>

export interface RequestedOffset {
  /** Set if replica_id is that of a debugging replica instead of a consumer. */
  readonly isReplica?: true
  readonly topic: string
  readonly partition: number
  readonly timestamp: number
  /** Set if the isolation level is read_committed. */
  readonly isStable?: true
}

const flexibleFrom = {
  Produce: 9,
  CreateTopics: 5,
  CreatePartitions: 2,
  Metadata: 9,
  OffsetForLeaderEpoch: 4,
  ListOffsets: 6,
  ApiVersions: 3,
  SaslHandshake: 2,
  SaslAuthenticate: 2,
  DescribeConfigs: 4,
  ListPartitionReassignments: 0,
  DescribeQuorum: 0,
  DescribeCluster: 0,
  DescribeTopicPartitions: 0,
  Fetch: 12,
  OffsetFetch: 6,
  DescribeGroups: 5,
  ListGroups: 3,
  DescribeLogDirs: 2,
  ConsumerGroupDescribe: 0,
  ShareGroupDescribe: 0,
  StreamsGroupDescribe: 0,
  DescribeShareGroupOffsets: 0,
  DescribeProducers: 0,
  ListTransactions: 0,
}

/** Decodes a frame without its size prefix. Throws on a request that a broker would reject, which fails the test. */
export function parseRequest(frame: Buffer): Request {
  const reader = new Reader(frame)
  const key = reader.int16()
  const version = reader.int16()
  const correlationId = reader.int32()
  const clientId = reader.string(false)
  const api = (Object.keys(apiKeys) as ApiName[]).find((name) => apiKeys[name] === key)
  if (api === undefined) throw new Error(`request with api key ${key}`)
  const flexible = version >= flexibleFrom[api]
  reader.tags(flexible)
  if (!reader.ok()) throw new Error(`request header of ${api}: ${reader.failure}`)
  const body = frame.subarray(frame.length - reader.remaining)
  return { api, version, correlationId, clientId, flexible, body }
}

/** Whether the response header has tagged fields. That of ApiVersions never does, so that every client can read it. */
export function hasFlexibleResponse({ api, flexible }: Request): boolean {
  return flexible && api !== 'ApiVersions'
}

/** Returns the number of topics in a Metadata request, or undefined if the request is for all topics. */
export function requestedTopicCount({ body, flexible }: Pick<Request, 'body' | 'flexible'>): number | undefined {
  const reader = new Reader(body)
  const count = flexible ? reader.uvarint() - 1 : reader.int32()
  return count < 0 ? undefined : count
}

/** Returns the topic names in a Metadata request. The list is empty if the request is for all topics or for none. */
export function requestedTopicNames({ body, version, flexible }: Request): readonly string[] {
  const reader = new Reader(body)
  const count = flexible ? reader.uvarint() - 1 : reader.int32()
  const names: string[] = []
  for (let i = 0; i < count; i++) {
    if (version >= 10) reader.skip(16)
    names.push(reader.string(flexible))
    reader.tags(flexible)
  }
  if (!reader.ok()) throw new Error(`Metadata v${version} request: ${reader.failure}`)
  return names
}

export interface RequestedConfigs {
  readonly type: number
  readonly name: string
  readonly keys: readonly string[]
}

export function requestedConfigs({ body, version, flexible }: RequestBody): readonly RequestedConfigs[] {
  const reader = new Reader(body)
  const requested: RequestedConfigs[] = []
  const count = reader.count(flexible, 1)
  for (let r = 0; r < count; r++) {
    const type = reader.int8()
    const name = reader.string(flexible)
    const keys = Array.from({ length: reader.count(flexible, 1) }, () => reader.string(flexible))
    reader.tags(flexible)
    requested.push({ type, name, keys })
  }
  reader.skip(version >= 3 ? 2 : 1)
  reader.tags(flexible)
  if (!reader.ok() || reader.remaining > 0) {
    throw new Error(`DescribeConfigs v${version} request: ${reader.failure ?? `${reader.remaining} bytes left`}`)
  }
  return requested
}

export function requestedOffsets({ body, version, flexible }: RequestBody): readonly RequestedOffset[] {
  const reader = new Reader(body)
  const requested: RequestedOffset[] = []
  const replica = reader.int32()
  const isolation = version >= 2 ? reader.int8() : 0
  const topics = reader.count(flexible, 1)
  for (let t = 0; t < topics; t++) {
    const topic = reader.string(flexible)
    const partitions = reader.count(flexible, 1)
    for (let p = 0; p < partitions; p++) {
      const partition = reader.int32()
      if (version >= 4) reader.skip(4)
      requested.push({
        topic,
        partition,
        timestamp: reader.int64(),
        ...(replica === -2 && { isReplica: true }),
        ...(isolation === 1 && { isStable: true }),
      })
      reader.tags(flexible)
    }
    reader.tags(flexible)
  }
  reader.tags(flexible)
  if (!reader.ok() || reader.remaining > 0 || ![-1, -2].includes(replica) || isolation > 1) {
    throw new Error(`ListOffsets v${version} request: ${reader.failure ?? `${reader.remaining} bytes left`}`)
  }
  return requested
}

/** The groups of an OffsetFetch request. */
export function requestedGroups({ body, version, flexible }: Request): readonly string[] {
  const reader = new Reader(body)
  if (version < 8) return [reader.string(flexible)]
  return reader.list(true, 1, undefined, () => {
    const group = reader.string(true)
    if (version >= 9) reader.skip(5) // no member_id, member_epoch
    reader.each(true, 1, undefined, () => {
      reader.skipString(true)
      reader.skip(4 * reader.count(true, 4))
    })
    return group
  })
}
