import { describe, expect, it, onTestFinished } from 'vitest'
import type { Elr } from '../../../src/model/facts/topology.ts'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { partitionsDue } from '../../../src/collect/sources/elr.ts'
import { ElrSource } from '../../../src/collect/sources/elr.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { livenessOf, knownBrokersOf } from '../../support/clusters.ts'
import { plain } from '../../support/connections.ts'
import { configs } from '../../../testbed/scenes/facts.ts'
import { silent } from '../../../testbed/fake-kafka/behaviours.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { pollOf, TestCounters, paceOf } from '../../support/counters.ts'
import { metadataOf, seen, topologyOf, upWith, viewOf } from '../../support/views.ts'

const startBroker = useFakeBrokers()
const leaderless = { leader: -1, replicas: [1, 2, 3], isr: [] }
const underMin = { leader: 1, replicas: [1, 2, 3], isr: [1] }
const healthy = { leader: 1, replicas: [1, 2, 3], isr: [1, 2, 3] }
const topics = { a: [leaderless, healthy], b: [healthy], c: [underMin] }
const settings = configs({ a: 2, b: 2, c: 2 })

function poll(
  broker: FakeBroker,
  { kraft = true, partitionsByTopic = topics, counters = new TestCounters(), deadlineMs = 3_000 } = {},
) {
  const source = new ElrSource({ connection: plain, counters, pace: paceOf({ deadlineMs }) })
  onTestFinished(() => source.close())
  const liveness = seen(livenessOf([[broker, upWith({ kraft })]]))
  const facts = {
    knownBrokers: knownBrokersOf([broker]),
    liveness,
    topology: seen(topologyOf(partitionsByTopic)),
    configs: seen(settings),
  }
  return source.observe(pollOf(viewOf(facts)))
}

function byTopic(elr: Elr | undefined) {
  return elr && Object.fromEntries([...elr.partitions].map(([topic, by]) => [topic, Object.fromEntries(by)]))
}

describe('which partitions may have eligible leader replicas', () => {
  it('leaderless partitions, and those that are known to be under min ISR', () => {
    const { partitions } = metadataOf(topics)
    expect(partitionsDue(partitions, settings)).toEqual(
      new Map([
        ['a', new Set([0])],
        ['c', new Set([0])],
      ]),
    )
    expect(partitionsDue(partitions, undefined)).toEqual(new Map([['a', new Set([0])]]))
  })

  it('those of at most 500 topics, leaderless ones first', () => {
    const names = Array.from({ length: 600 }, (_, i) => `t${String(i).padStart(3, '0')}`)
    const partitionsByTopic = Object.fromEntries(names.map((name, i) => [name, [i < 300 ? underMin : leaderless]]))
    const due = partitionsDue(
      metadataOf(partitionsByTopic).partitions,
      configs(Object.fromEntries(names.map((name) => [name, 2]))),
    )
    expect(due.size).toBe(500)
    expect([...due.keys()].slice(0, 300)).toEqual(names.slice(300))
  })
})

describe('eligible leader replicas', () => {
  it('are read page by page, and kept only for the due partitions', async () => {
    const broker = await startBroker({ kraft: true })
    const others = { eligible: [9], lastKnown: [] }
    broker.elr = [
      [
        {
          name: 'a',
          partitions: [
            { partition: 0, eligible: [3], lastKnown: [] },
            { partition: 1, ...others },
          ],
        },
      ],
      [{ name: 'c', partitions: [{ partition: 0, eligible: null, lastKnown: [2] }] }],
    ]
    expect(byTopic(await poll(broker))).toEqual({
      a: { 0: { eligible: [3], lastKnown: [], leaderEpoch: 4 } },
      c: { 0: { eligible: [], lastKnown: [2], leaderEpoch: 4 } },
    })
    expect(broker.count('DescribeTopicPartitions')).toBe(2)
  })

  it.each<[why: string, kraft: boolean, partitionsByTopic: typeof topics]>([
    ['in ZooKeeper mode', false, topics],
    ['while every partition has enough in-sync replicas', true, { a: [healthy], b: [healthy], c: [healthy] }],
  ])('are empty %s, and no request is sent', async (_, kraft, partitionsByTopic) => {
    const broker = await startBroker({ kraft })
    expect(byTopic(await poll(broker, { kraft, partitionsByTopic }))).toEqual({})
    expect(broker.requests).toEqual([])
  })

  it('are empty if brokers do not support the API, which is not a failure', async () => {
    const broker = await startBroker({ versions: { [apiKeys.Metadata]: [0, 12], [apiKeys.DescribeQuorum]: [0, 1] } })
    const counters = new TestCounters()
    expect(byTopic(await poll(broker, { counters }))).toEqual({})
    expect(counters.failures).toEqual([])
  })

  it('are read for at most ten pages, and a cursor that does not advance is followed only once', async () => {
    const broker = await startBroker({ kraft: true })
    const page = (partition: number) => [{ name: 'a', partitions: [{ partition, eligible: [], lastKnown: [] }] }]
    broker.elr = Array.from({ length: 40 }, (_, i) => page(i))
    await poll(broker)
    expect(broker.count('DescribeTopicPartitions')).toBe(10)
    const stuck = await startBroker({ kraft: true })
    stuck.elr = [page(0), page(0), page(0)]
    await poll(stuck)
    expect(stuck.count('DescribeTopicPartitions')).toBe(2)
  })

  it('are unknown at the deadline if the broker does not respond', async () => {
    const broker = await startBroker({ kraft: true })
    broker.behaviours = { DescribeTopicPartitions: silent }
    const counters = new TestCounters()
    expect(await poll(broker, { counters, deadlineMs: 300 })).toBeUndefined()
    expect(counters.failures).toEqual([[broker.text, 'hung']])
  })
})
