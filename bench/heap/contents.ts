/** Fills one broker with partitions, producers, groups, members and transactional ids. */
import { setTimeout as sleep } from 'node:timers/promises'
import { crc32c } from 'node:zlib'
import { recordBatch } from '../../src/collect/kafka/record-batch.ts'
import { Reader } from '../../src/collect/net/reader.ts'
import { Writer } from '../../src/collect/net/writer.ts'
import type { Address } from '../../src/model/helpers/address.ts'
import { consumerAssignment } from '../../testbed/fake-kafka/protocol/group-replies.ts'
import { BareClient } from './client.ts'

export const partitionsPerTopic = 50
/** The number of groups that have members, for each of the two protocols. */
export const activeGroups = 10
/** Members send no heartbeats, so their sessions have to outlast the bench. */
export const sessionMs = 1_800_000

export const range = (count: number, from = 0): readonly number[] =>
  Array.from({ length: count - from }, (_, i) => from + i)
export const topicName = (n: number): string => `orders-events-${n}`
export const groupName = (n: number): string => `billing-service-consumer-${n}`
export const activeGroupName = (type: 'classic' | 'consumer', members: number, n: number): string =>
  `${type}-${members}-${n}`

const partitions = range(partitionsPerTopic)

/** Repeats a request until its error code is 0, as while a coordinator loads. */
async function accepted(send: () => Promise<Buffer>, errorCodeOf: (response: Buffer) => number): Promise<Buffer> {
  for (let attempt = 0; ; attempt++) {
    const response = await send()
    const errorCode = errorCodeOf(response)
    if (errorCode === 0) return response
    if (attempt === 1_200) throw new Error(`the broker keeps returning error ${errorCode}`)
    await sleep(500)
  }
}

const afterThrottleTime = (response: Buffer): number => response.readInt16BE(4)

/** Makes the broker create the internal topics of both coordinators. */
export async function startCoordinators(client: BareClient): Promise<void> {
  for (const type of [0, 1])
    await accepted(
      () => client.request('FindCoordinator', new Writer().string('any', false).int8(type)),
      afterThrottleTime,
    )
}

/** Writes one record with this producer id to each of the first `count` partitions of a topic, once they exist. */
export async function addProducer(client: BareClient, id: number, count = 1, topic = 0): Promise<void> {
  const batch = recordBatch({ key: 'key', value: 'x'.repeat(100), timestamp: Date.now() })
  batch.writeBigInt64BE(BigInt(1_000_000_000 + id), 43)
  batch.fill(0, 51, 57) // producerEpoch, baseSequence
  batch.writeInt32BE(crc32c(batch.subarray(21)) | 0, 17)
  const body = new Writer()
    .string(null, false)
    .int16(1)
    .int32(30_000)
    .int32(1)
    .string(topicName(topic), false)
    .int32(count)
  for (const partition of range(count)) body.int32(partition).int32(batch.length).raw(batch)
  // The last partition's error code precedes its offset, its append time and the throttle time.
  await accepted(
    () => client.request('Produce', body),
    (response) => response.readInt16BE(response.length - 22),
  )
}

/** Commits an offset for every partition of the first topic. */
export async function addGroup(client: BareClient, n: number): Promise<void> {
  const body = new Writer().string(groupName(n), false).int32(-1).string('', false)
  body.int32(1).string(topicName(0), false).int32(partitions.length)
  for (const partition of partitions) body.int32(partition).int64(0n).string('', false)
  await accepted(
    () => client.request('OffsetCommit', body),
    (response) => response.readInt16BE(response.length - 2),
  )
}

export async function addTransactionalId(client: BareClient, n: number): Promise<void> {
  const body = new Writer().string(`billing-transaction-${n}`, false).int32(60_000)
  await accepted(() => client.request('InitProducerId', body), afterThrottleTime)
}

/** Forms a stable classic group. Each member needs a connection, because JoinGroup waits for the other members. */
export async function addClassicGroup(address: Address, members: number, n: number): Promise<void> {
  const group = activeGroupName('classic', members, n)
  const subscription = new Writer().int16(0).int32(1).string(topicName(0), false).int32(-1).finish()
  const join = new Writer().string(group, false).int32(sessionMs).int32(sessionMs).string('', false)
  join.string('consumer', false).int32(1).string('range', false).int32(subscription.length).raw(subscription)
  const clients = range(members).map(() => new BareClient(address))
  // All members connect first, so that none misses the first rebalance.
  await Promise.all(clients.map(startCoordinators))
  const joined = await Promise.all(
    clients.map(async (client) => {
      const reader = new Reader(await accepted(() => client.request('JoinGroup', join), afterThrottleTime))
      reader.skip(6) // throttle_time_ms, error_code
      const generation = reader.int32()
      reader.skipString(false) // protocol_name
      return { client, generation, leader: reader.string(false), id: reader.string(false) }
    }),
  )
  const leader = joined.find((member) => member.id === member.leader)
  if (leader === undefined) throw new Error(`${group} has no leader`)
  const sync = new Writer().string(group, false).int32(leader.generation).string(leader.id, false).int32(members)
  for (const [index, { id }] of joined.entries()) {
    const assignment = consumerAssignment({ [topicName(0)]: partitions.filter((p) => p % members === index) })
    sync.string(id, false).int32(assignment.length).raw(assignment)
  }
  await accepted(() => leader.client.request('SyncGroup', sync), afterThrottleTime)
  for (const client of clients) client.close()
}

/** Forms a group with the protocol of KIP-848. */
export async function addConsumerGroup(client: BareClient, members: number, n: number): Promise<void> {
  const body = new Writer().string(activeGroupName('consumer', members, n), true)
  body.string('', true).int32(0).string(null, true).string(null, true).int32(sessionMs)
  body.count(1, true).string(topicName(0), true).string(null, true).count(0, true).tags(true)
  const join = () =>
    accepted(
      () => client.request('ConsumerGroupHeartbeat', body),
      (response) => afterThrottleTime(response.subarray(1)),
    )
  await Promise.all(range(members).map(join))
}
