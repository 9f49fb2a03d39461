import { describe, expect, it, onTestFinished } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { topicsByName, type Offsets } from '../../../src/model/facts/topology.ts'
import type { BlockedPartition } from '../../../src/model/facts/transactions.ts'
import { TransactionsSource } from '../../../src/collect/sources/transactions.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { allUp, knownBrokersOf } from '../../support/clusters.ts'
import { plain } from '../../support/connections.ts'
import { announces, close, sends } from '../../../testbed/fake-kafka/behaviours.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { pollOf, paceOf, TestCounters } from '../../support/counters.ts'
import {
  describeProducersBody,
  idleProducers,
  listTransactionsBody,
  type FakeProducers,
  type FakeTransaction,
} from '../../../testbed/fake-kafka/protocol/transaction-replies.ts'
import { layoutOf, seen, viewOf } from '../../support/views.ts'
import { probedGates } from '../../support/probed-gates.ts'

const startBroker = useFakeBrokers()
const modern = {
  [apiKeys.ListOffsets]: [0, 6],
  [apiKeys.DescribeProducers]: [0, 0],
  [apiKeys.ListTransactions]: [0, 2],
} as const

/** One broker that leads everything. The high watermark of every partition is 100. */
class Setup {
  now = 1_000
  /** The last stable offset of each partition of `orders`. It is 100 for all other topics. */
  stable: readonly number[] = [100, 40]
  starts: readonly number[] = [0, 0]
  producers: readonly FakeProducers[] = [{ topic: 'orders', partition: 1, producers: [{ id: 7, start: 40 }] }]
  transactions: readonly FakeTransaction[] = [{ id: 'billing', producer: 7, state: 'Ongoing' }]
  topics: Readonly<Record<string, readonly number[]>> = { __transaction_state: [0], orders: [0, 1] }
  readonly counters = new TestCounters()
  readonly broker: FakeBroker
  readonly #source: TransactionsSource

  constructor(broker: FakeBroker) {
    this.broker = broker
    const offsetOf = (topic: string, partition: number) => (topic === 'orders' ? (this.stable[partition] ?? 100) : 100)
    broker.offsetOf = ({ topic, partition, isStable }) => ({
      offset: BigInt(isStable === true ? offsetOf(topic, partition) : -1),
    })
    broker.bodyOf = ({ api }) =>
      api === 'DescribeProducers' ? describeProducersBody(this.producers) : listTransactionsBody(this.transactions)
    this.#source = new TransactionsSource({
      connection: plain,
      gates: probedGates([this.broker], () => ({ mono: this.now, wall: this.now })),
      clock: () => ({ mono: this.now, wall: this.now }),
      counters: this.counters,
      pace: paceOf({ deadlineMs: 4_000 }),
    })
    onTestFinished(() => this.#source.close())
  }

  static async with(versions: Readonly<Record<number, readonly [number, number]>> = modern): Promise<Setup> {
    return new Setup(await startBroker({ versions }))
  }

  /** `earlier` is what the store still has from a source that a reload has replaced. */
  async poll(earlier?: readonly BlockedPartition[]): Promise<readonly BlockedPartition[] | undefined> {
    const layout = layoutOf(this.topics)
    const length = layout.partition.length
    const first = topicsByName(layout).get('orders')?.first ?? 0
    const offsets: Offsets = {
      layout,
      latest: new Float64Array(length).fill(100),
      earliest: Float64Array.from({ length }, (_, row) => this.starts[row - first] ?? 0),
      answeredBy: new Int32Array(length).fill(1),
      observedAt: new Float64Array(length).fill(this.now),
    }
    const brokers = [this.broker]
    const facts = { knownBrokers: knownBrokersOf(brokers), liveness: seen(allUp(brokers)), offsets: seen(offsets) }
    const transactions = earlier && seen({ blocked: earlier, omitted: 0 })
    return (await this.#source.observe(pollOf(viewOf({ ...facts, transactions }))))?.blocked
  }

  /** Polls `count` times, a minute apart. */
  async polls(count: number): Promise<readonly BlockedPartition[] | undefined> {
    for (let i = 1; i < count; i++) {
      await this.poll()
      this.now += 60_000
    }
    return this.poll()
  }
}

const billing = {
  topic: 'orders',
  partition: 1,
  records: 60,
  since: 1_000,
  start: 40,
  producerId: 7,
  transactionalId: 'billing',
  isCompleted: false,
  isUnknownToCoordinators: false,
}

describe('partitions that a transaction blocks', () => {
  it('are reported after a minute with producer and transaction, and cost one request per leader until then', async () => {
    const setup = await Setup.with()
    expect(await setup.poll()).toEqual([])
    setup.now += 59_999
    expect(await setup.poll()).toEqual([])
    const apis = setup.broker.requests.map(({ api }) => api)
    expect(apis.filter((api) => api !== 'ApiVersions')).toEqual(['ListOffsets', 'ListOffsets'])
    setup.now++
    expect(await setup.poll()).toEqual([billing])
    expect(setup.counters.failures).toEqual([])
  })

  it.each([
    {
      stable: 40,
      expected: [{ ...billing, isCompleted: true }],
      why: 'stay reported, or their alert would page twice',
    },
    { stable: 50, expected: [], why: 'start again if it is another transaction' },
  ])('after a reload $why', async ({ stable, expected }) => {
    const setup = await Setup.with()
    setup.now += 3_600_000
    setup.stable = [100, stable]
    expect(await setup.poll([{ ...billing, isCompleted: true }])).toEqual(expected)
  })

  it('are not reported if short transactions follow each other', async () => {
    const setup = await Setup.with()
    for (const stable of [40, 50, 60]) {
      setup.stable = [100, stable]
      expect(await setup.polls(1)).toEqual([])
      setup.now += 60_000
    }
  })

  it('are not searched for in a cluster that has never used transactions', async () => {
    const setup = await Setup.with()
    setup.topics = { orders: [0, 1] }
    expect(await setup.polls(2)).toEqual([])
    expect(setup.broker.accepted).toBe(0)
  })

  it('are not reported if a transaction marker is only waiting for replication', async () => {
    const setup = await Setup.with()
    setup.producers = [{ topic: 'orders', partition: 1, producers: [{ id: 7 }] }]
    expect(await setup.polls(2)).toEqual([])
  })

  it('keep their state when a new topic shifts the rows', async () => {
    const setup = await Setup.with()
    await setup.poll()
    setup.topics = { __transaction_state: [0], new: [0, 1, 2], orders: [0, 1] }
    setup.now += 60_000
    expect(await setup.poll()).toEqual([billing])
  })

  it('stay blocked when retention deletes the start of the transaction', async () => {
    const setup = await Setup.with()
    await setup.polls(2)
    setup.stable = [100, 70]
    setup.starts = [0, 70]
    expect(await setup.poll()).toEqual([{ ...billing, records: 30 }])
    setup.producers = [{ topic: 'orders', partition: 1, producers: [{ id: 7, start: 70 }] }]
    expect(await setup.poll()).toEqual([])
  })
})

describe('the requests for producers', () => {
  it.each<[why: string, producers: FakeProducers]>([
    ['an open transaction', { topic: 'orders', partition: 1, producers: [{ id: 7, start: 40 }] }],
    ['a marker that waits for replication', { topic: 'orders', partition: 1, producers: [{ id: 7 }] }],
    ['a missing Read ACL', { topic: 'orders', partition: 1, error: 29 }],
  ])('are repeated only after 5 minutes for %s, with the same result meanwhile', async (_, producers) => {
    const setup = await Setup.with()
    setup.producers = [producers]
    const first = await setup.polls(2)
    expect(await setup.polls(5)).toEqual(first)
    expect(setup.broker.count('DescribeProducers')).toBe(1)
    await setup.polls(2)
    expect(setup.broker.count('DescribeProducers')).toBe(2)
  })

  it('stop for a day after a large response, and every blocked partition is still reported', async () => {
    const setup = await Setup.with()
    setup.stable = [40, 40]
    setup.producers = [{ topic: 'orders', partition: 0, producers: [...idleProducers(30_000), { id: 7, start: 40 }] }]
    setup.transactions = [{ id: 'billing', producer: 7, state: 'CompleteAbort' }]
    expect(await setup.polls(20)).toEqual([
      { ...billing, partition: 0, isCompleted: true },
      { ...billing, producerId: undefined, transactionalId: undefined },
    ])
    expect(setup.broker.count('DescribeProducers')).toBe(1)
    expect(setup.counters.failures).toEqual([])

    setup.now += 24 * 3_600_000
    setup.producers = [{ topic: 'orders', partition: 0, producers: [{ id: 7, start: 40 }] }]
    expect((await setup.poll())?.map(({ producerId }) => producerId)).toEqual([7, 7])
  })
})

describe('the state of the transaction', () => {
  it.each<[why: string, transactions: readonly FakeTransaction[], expected: Partial<BlockedPartition>]>([
    [
      'complete according to its coordinator',
      [{ id: 'billing', producer: 7, state: 'CompleteAbort' }],
      { isCompleted: true },
    ],
    ['about to commit', [{ id: 'billing', producer: 7, state: 'PrepareCommit' }], {}],
    ['unknown to every coordinator', [], { isUnknownToCoordinators: true, transactionalId: undefined }],
  ])('%s: reported from the second poll on', async (_, transactions, expected) => {
    const setup = await Setup.with()
    setup.transactions = transactions
    expect((await setup.polls(2))?.[0]).toMatchObject({ isCompleted: false, isUnknownToCoordinators: false })
    expect(await setup.poll()).toEqual([{ ...billing, ...expected }])
  })

  it('stays complete when the same producer starts a new transaction elsewhere', async () => {
    const setup = await Setup.with()
    setup.transactions = [{ id: 'billing', producer: 7, state: 'CompleteCommit' }]
    await setup.polls(2)
    setup.transactions = [{ id: 'billing', producer: 7, state: 'Ongoing' }]
    expect(await setup.polls(2)).toEqual([{ ...billing, isCompleted: true }])
  })
})

describe('brokers that do not identify the producer', () => {
  const unknown = { ...billing, producerId: undefined, transactionalId: undefined }

  it('because they are older than Kafka 2.8 are not a failure', async () => {
    const setup = await Setup.with({ [apiKeys.ListOffsets]: [0, 5] })
    expect(await setup.polls(2)).toEqual([unknown])
    expect(setup.counters.failures).toEqual([])
  })

  it('because the Read ACL is missing are not a failure', async () => {
    const setup = await Setup.with()
    setup.producers = [{ topic: 'orders', partition: 1, error: 29 }]
    expect(await setup.polls(2)).toEqual([unknown])
    expect(setup.counters.failures).toEqual([])
  })

  it('because their response is malformed still report the partition', async () => {
    const setup = await Setup.with()
    setup.broker.behaviours = { DescribeProducers: sends('garbage!') }
    expect(await setup.polls(2)).toEqual([unknown])
    expect(setup.counters.failures).toEqual([[setup.broker.text, 'protocol']])
  })

  it('because they close the connection make the fact unknown', async () => {
    const setup = await Setup.with()
    setup.broker.behaviours = { ListOffsets: close }
    expect(await setup.poll()).toBeUndefined()
  })
})

it('the source polls again within a second while the offsets are unknown, as after a start', async () => {
  const setup = { connection: plain, clock: () => ({ mono: 0, wall: 0 }), counters: new TestCounters() }
  const source = new TransactionsSource({ ...setup, pace: paceOf({ calmMs: 30_000 }) })
  onTestFinished(() => source.close())
  expect(await source.observe(pollOf(viewOf({})))).toBeUndefined()
  expect(source.pace.calmMs).toBe(1_000)
})

it('rejects a response of more than 16 MiB as soon as its size is announced', async () => {
  const setup = await Setup.with()
  await setup.poll()
  setup.broker.behaviours = { ListOffsets: announces(16 * 1024 * 1024 + 1) }
  expect(await setup.poll()).toBeUndefined()
  expect(setup.counters.failures).toEqual([[setup.broker.text, 'protocol']])
})
