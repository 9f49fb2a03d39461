import { expect, it, onTestFinished } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import type { ReplicaEnds } from '../../../src/model/facts/topology.ts'
import { ReplicasSource } from '../../../src/collect/sources/replicas.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { allUp, knownBrokersOf } from '../../support/clusters.ts'
import { plain } from '../../support/connections.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { paceOf, pollOf, TestCounters } from '../../support/counters.ts'
import { seen, topologyOf, viewOf } from '../../support/views.ts'

const startBroker = useFakeBrokers()

/** Each partition has a high watermark of 100, and broker N has a log end offset of 100 + N. */
async function twoBrokers(): Promise<readonly FakeBroker[]> {
  const brokers = await Promise.all([startBroker(), startBroker()])
  brokers.forEach((broker, i) => {
    broker.offsetOf = ({ isReplica }) => ({ offset: isReplica ? BigInt(101 + i) : 100n })
  })
  return brokers
}

function poll(brokers: readonly FakeBroker[], topics: Parameters<typeof topologyOf>[0], counters = new TestCounters()) {
  const source = new ReplicasSource({
    connection: plain,
    counters,
    pace: paceOf({ deadlineMs: 3_000 }),
  })
  onTestFinished(() => source.close())
  const facts = {
    topology: seen(topologyOf(topics)),
    liveness: seen(allUp(brokers)),
    knownBrokers: knownBrokersOf(brokers),
  }
  return source.observe(pollOf(viewOf(facts)))
}

function byBroker(ends: ReplicaEnds | undefined) {
  const columns = [...(ends?.byBroker ?? [])].map(([id, { rows, logEndOffset: end, highWatermark: readable }]) => {
    return [id, Array.from(rows, (row, i) => [row, end[i], readable[i]])] as const
  })
  return Object.fromEntries(columns)
}

it('queries every replica of an under-replicated or leaderless partition', async () => {
  const brokers = await twoBrokers()
  const healthy = { leader: 1, replicas: [1, 2], isr: [1, 2] }
  const behind = { leader: 2, replicas: [2, 1], isr: [2] }
  const leaderless = { leader: -1, replicas: [1], isr: [] }
  const ends = await poll(brokers, { a: [healthy, behind], b: [healthy, leaderless] })
  expect(byBroker(ends)).toEqual({
    1: [
      [1, 101, Number.NaN],
      [3, 101, Number.NaN],
    ],
    2: [[1, 102, 100]],
  })
})

it('queries partitions with an unresponsive replica, although it is still in the ISR', async () => {
  const brokers = await twoBrokers()
  expect(byBroker(await poll(brokers, { a: [{ leader: 1, replicas: [1, 9], isr: [1, 9] }] }))).toEqual({
    1: [[0, 101, 100]],
  })
})

it("reads the newest record's timestamp for leaderless partitions, from Kafka 3.0 on", async () => {
  const brokers = await twoBrokers()
  const [modern] = brokers
  if (modern) modern.versions = { ...modern.versions, [apiKeys.ListOffsets]: [0, 7] }
  for (const broker of brokers) {
    broker.offsetOf = ({ timestamp, isReplica }) => ({
      offset: 41n,
      ...(timestamp === -3 && isReplica && { timestamp: 1_700_000_000_123n }),
    })
  }
  const counters = new TestCounters()
  const leaderless = { leader: -1, replicas: [1, 2], isr: [] }
  const ends = await poll(brokers, { a: [{ leader: 1, replicas: [1, 2], isr: [1] }, leaderless] }, counters)
  const newest = [...(ends?.byBroker ?? [])].map(([id, { newestTimestamp: newestAt }]) => [id, [...newestAt]])
  expect(newest).toEqual([
    [1, [Number.NaN, 1_700_000_000_123]],
    [2, [Number.NaN, Number.NaN]],
  ])
  expect(counters.failures).toEqual([])
})

it('sends no request while all replicas are in sync', async () => {
  const brokers = await twoBrokers()
  expect(byBroker(await poll(brokers, { a: [{ leader: 1, replicas: [1, 2], isr: [1, 2] }] }))).toEqual({})
  expect(brokers.map((broker) => broker.accepted)).toEqual([0, 0])
})
