import { describe, expect, it, onTestFinished } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { decodeOffsetForLeaderEpoch } from '../../../src/collect/kafka/offset-for-leader-epoch.ts'
import { Reader } from '../../../src/collect/net/reader.ts'
import { Writer } from '../../../src/collect/net/writer.ts'
import { EpochsSource } from '../../../src/collect/sources/epochs.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { allUp, knownBrokersOf } from '../../support/clusters.ts'
import { plain } from '../../support/connections.ts'
import { paceOf, pollOf, TestCounters } from '../../support/counters.ts'
import type { RequestBody } from '../../../testbed/fake-kafka/protocol/requests.ts'
import { seen, topologyOf, viewOf } from '../../support/views.ts'

const startBroker = useFakeBrokers()

interface Answer {
  readonly errorCode?: number
  readonly leaderEpoch?: number
  readonly endOffset?: bigint
}

function replyOf(version: number, { errorCode = 0, leaderEpoch = 1, endOffset = 70n }: Answer): Buffer {
  const flexible = version >= 4
  const reply = new Writer().int32(0).count(1, flexible).string('a', flexible).count(2, flexible)
  for (const partition of [0, 1])
    reply.int16(errorCode).int32(partition).int32(leaderEpoch).int64(endOffset).tags(flexible)
  return reply.tags(flexible).tags(flexible).finish()
}

function parse({ body, version, flexible }: RequestBody) {
  const reader = new Reader(body)
  const replicaId = version >= 3 ? reader.int32() : -1
  const topics = reader.list(flexible, 1, undefined, () => ({
    topic: reader.string(flexible),
    partitions: reader.list(flexible, 1, undefined, () => [reader.int32(), reader.int32(), reader.int32()]),
  }))
  reader.tags(flexible)
  return { replicaId, topics, remaining: reader.remaining }
}

/** A leader of two partitions whose logs end at 90. Its ListOffsets replies name leader epoch 3. */
async function leader(answer: Answer, maxVersion: number | 'none' = 4) {
  const broker = await startBroker()
  if (maxVersion !== 'none') broker.versions = { ...broker.versions, [apiKeys.OffsetForLeaderEpoch]: [0, maxVersion] }
  broker.bodyOf = ({ version }) => replyOf(version, answer)
  broker.offsetOf = ({ isReplica }) => ({ offset: isReplica ? 90n : 10n, leaderEpoch: 3 })
  const time = { mono: 0, wall: 0 }
  const counters = new TestCounters()
  const source = new EpochsSource({
    connection: plain,
    counters,
    clock: () => time,
    pace: paceOf({ deadlineMs: 20_000 }),
  })
  onTestFinished(() => source.close())
  const led = { leader: 1, replicas: [1], isr: [1] }
  const topology = topologyOf({ a: [led, led] })
  const view = viewOf({
    topology: seen(topology),
    liveness: seen(allUp([broker])),
    knownBrokers: knownBrokersOf([broker]),
  })
  const poll = async (rows = [0, 1], currentEpoch = 3) => {
    const queries = rows.map((row) => ({ row, leader: 1, currentEpoch, epoch: 2 }))
    const epochQueries = { layout: topology.partitions.layout, queries }
    return (await source.observe(pollOf({ ...view, epochQueries })))?.ends
  }
  return { broker, counters, time, poll }
}

const both = <T>(end: T): T[] => [end, end]

describe('the source epochs', () => {
  it.each([2, 3, 4])('queries all partitions of a leader in one request, v%i', async (version) => {
    const { broker, poll } = await leader({}, version)
    expect(await poll()).toMatchObject(both({ kind: 'epoch_end', epoch: 1, endOffset: 70 }))
    const requests = broker.requests.filter(({ api }) => api === 'OffsetForLeaderEpoch').map(parse)
    const partitions = [0, 1].map((partition) => [partition, 3, 2])
    expect(requests).toEqual([{ replicaId: -1, topics: [{ topic: 'a', partitions }], remaining: 0 }])
  })

  it('does not connect without a query', async () => {
    const { broker, poll } = await leader({})
    expect([await poll([]), broker.accepted]).toEqual([[], 0])
  })

  it.each([6, 74, 75])('leaves a query pending after error %i, which is not a failure', async (errorCode) => {
    const { counters, poll } = await leader({ errorCode })
    expect([await poll(), counters.failures]).toEqual([[], []])
  })

  it.each<[reason: string, answer: Answer, maxVersion: number | 'none']>([
    ['refused', { errorCode: 29 }, 4],
    ['unsupported', { leaderEpoch: -1, endOffset: -1n }, 4],
    ['unsupported', {}, 'none'],
  ])('falls back to the log end offset: %s', async (reason, answer, maxVersion) => {
    const { poll } = await leader(answer, maxVersion)
    expect(await poll()).toMatchObject(both({ kind: 'log_end', reason, endOffset: 90 }))
  })

  it('ignores the log end offset of a broker in a different epoch', async () => {
    const { poll } = await leader({ errorCode: 29 })
    expect(await poll([0, 1], 4)).toEqual([])
  })

  it('retries a failed request for a minute before it falls back', async () => {
    const { time, poll } = await leader({ errorCode: -1 })
    expect(await poll()).toBeUndefined()
    time.mono = 59_000
    expect(await poll()).toBeUndefined()
    time.mono = 60_000
    expect(await poll()).toMatchObject(both({ kind: 'log_end', reason: 'failed' }))
  })
})

describe.each([2, 3, 4])('a reply of v%i', (version) => {
  const reply = replyOf(version, {})

  it('is rejected if it is truncated anywhere', () => {
    const lengths = [...reply.keys()].filter((n) => decodeOffsetForLeaderEpoch(reply.subarray(0, n), version, 2).ok)
    expect(lengths).toEqual([])
  })

  it('is rejected if it has more partitions than were requested', () => {
    expect(decodeOffsetForLeaderEpoch(reply, version, 1).ok).toBe(false)
  })
})
