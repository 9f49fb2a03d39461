/**
 * Queries brokers, controllers and ZooKeeper servers directly, with one connection per request. The exporter's codecs
 * are not used, so that a bug in them cannot hide itself.
 */
import { exchange } from '../servers/probes.ts'

const DEADLINE_MS = 1000

export interface Endpoint {
  readonly host: string
  readonly port: number
}

export interface Partition {
  readonly topic: string
  readonly partition: number
  /** -1: none. */
  readonly leader: number
  /** The leader epoch. If two brokers report different leaders, the higher epoch is the newer information. */
  readonly epoch: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
}

/** One broker's Metadata response. */
export interface Metadata {
  /** The ids of the registered brokers. */
  readonly brokers: readonly number[]
  /** The controller's id. With KRaft this field holds an arbitrary broker. */
  readonly controller: number
  /** The partitions, keyed by `topic/partition`. */
  readonly partitions: ReadonlyMap<string, Partition>
}

const METADATA = { api: 3, version: 7 }
const OFFSET_COMMIT = { api: 8, version: 5 }
const DESCRIBE_QUORUM = { api: 55, version: 0 }
const NOT_LEADER = 6

export async function fetchMetadata(broker: Endpoint, deadlineMs = DEADLINE_MS): Promise<Metadata> {
  // topics = null (all topics), allowAutoTopicCreation = false
  const reply = await request(broker, METADATA, Buffer.from([0xff, 0xff, 0xff, 0xff, 0]), deadlineMs)
  return readMetadata(reply)
}

export function readMetadata(reply: Reader): Metadata {
  reply.skip(4) // throttleTimeMs
  const brokers = reply.list(() => {
    const id = reply.int32()
    reply.text() // host
    reply.skip(4) // port
    reply.text() // rack
    return id
  })
  reply.text() // clusterId
  const controller = reply.int32()
  const topics = reply.list(() => {
    reply.skip(2) // errorCode
    const topic = reply.text()
    reply.skip(1) // isInternal
    return reply.list((): Partition => {
      reply.skip(2) // errorCode
      const [partition, leader, epoch] = [reply.int32(), reply.int32(), reply.int32()]
      const [replicas, isr] = [reply.ids(), reply.ids()]
      reply.ids() // offlineReplicas
      return { topic, partition, leader, epoch, replicas, isr: isr.sort((a, b) => a - b) }
    })
  })
  const partitions = topics.flat().sort((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition)
  return {
    brokers: brokers.sort((a, b) => a - b),
    controller,
    partitions: new Map(partitions.map((entry) => [`${entry.topic}/${entry.partition}`, entry])),
  }
}

export interface Commit {
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** Commits for a group without members, and sends nothing to the partition's leader. False if the broker refuses. */
export async function commitOffset(broker: Endpoint, { group, topic, partition, offset }: Commit): Promise<boolean> {
  const int = (bytes: number, value: number): Buffer => {
    const buffer = Buffer.alloc(8)
    buffer.writeBigInt64BE(BigInt(value))
    return buffer.subarray(-bytes)
  }
  const text = (value: string): Buffer => Buffer.concat([int(2, Buffer.byteLength(value)), Buffer.from(value)])
  const noMember = [int(4, -1), text('')]
  const topics = [int(4, 1), text(topic), int(4, 1), int(4, partition), int(8, offset), text('')]
  const reply = await request(broker, OFFSET_COMMIT, Buffer.concat([text(group), ...noMember, ...topics]), DEADLINE_MS)
  reply.skip(4 + 4 + text(topic).length + 4 + 4) // up to the partition's errorCode
  return reply.int16() === 0
}

/** The role that a voter reports for itself. A KRaft controller reports `follows` even if it has lost its leader. */
export type Part = 'leads' | 'follows' | 'not serving'

export async function fetchControllerRole(controller: Endpoint): Promise<Part> {
  const topic = Buffer.from('__cluster_metadata')
  // Requests partition 0 of one topic. A compact length is the length plus 1, and each structure ends with 0 tagged
  // fields.
  const body = [[2, topic.length + 1], topic, [2, 0, 0, 0, 0, 0], [0], [0]].map((part) => Buffer.from(part))
  const reply = await request(controller, DESCRIBE_QUORUM, Buffer.concat(body), DEADLINE_MS)
  reply.skip(1) // the header's tagged fields
  const error = reply.int16()
  if (error !== 0) return followsOrThrow(error)
  reply.skip(1 + 1 + topic.length + 1 + 4) // up to the partition's errorCode
  const partitionError = reply.int16()
  return partitionError === 0 ? 'leads' : followsOrThrow(partitionError)
}

function followsOrThrow(error: number): Part {
  if (error === NOT_LEADER) return 'follows'
  throw new Error(`DescribeQuorum: error ${error}`)
}

export async function fetchZooKeeperRole(server: Endpoint): Promise<Part> {
  const text = (await exchange(server.host, server.port, Buffer.from('srvr'), Infinity, DEADLINE_MS)).toString()
  if (text.includes('not currently serving requests')) return 'not serving'
  const mode = /^Mode: (\w+)/m.exec(text)?.[1]
  if (mode !== 'leader' && mode !== 'follower') throw new Error(`srvr says ${JSON.stringify(text.slice(0, 100))}`)
  return mode === 'leader' ? 'leads' : 'follows'
}

async function request(
  { host, port }: Endpoint,
  { api, version }: { readonly api: number; readonly version: number },
  body: Buffer,
  deadlineMs: number,
): Promise<Reader> {
  const client = 'drill'
  const header = Buffer.alloc(14)
  header.writeInt16BE(api, 4)
  header.writeInt16BE(version, 6)
  header.writeInt32BE(1, 8)
  header.writeInt16BE(client.length, 12)
  // DescribeQuorum has a flexible header, which ends with the number of tagged fields.
  const tags = api === DESCRIBE_QUORUM.api ? [0] : []
  const message = Buffer.concat([header, Buffer.from(client), Buffer.from(tags), body])
  message.writeInt32BE(message.length - 4)
  const isWhole = (bytes: Buffer): boolean => bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE()
  const reply = await exchange(host, port, message, isWhole, deadlineMs)
  if (!isWhole(reply)) throw new Error(`${host}:${port} closed the connection`)
  return new Reader(reply.subarray(8))
}

/** Reads the fields of a response in order. Throws if the response is too short. */
export class Reader {
  readonly #bytes: Buffer
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  skip(length: number): number {
    this.#at += length
    return this.#at - length
  }

  int16(): number {
    return this.#bytes.readInt16BE(this.skip(2))
  }

  int32(): number {
    return this.#bytes.readInt32BE(this.skip(4))
  }

  /** Reads a string; null becomes the empty string. */
  text(): string {
    const length = Math.max(0, this.int16())
    const at = this.skip(length)
    return this.#bytes.toString('utf8', at, at + length)
  }

  list<Item>(item: () => Item): Item[] {
    return Array.from({ length: Math.max(0, this.int32()) }, item)
  }

  ids(): number[] {
    return this.list(() => this.int32())
  }
}
