import { expect, it, onTestFinished } from 'vitest'
import { ElrSource } from '../../../src/collect/sources/elr.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { knownBrokersOf, livenessOf } from '../../support/clusters.ts'
import { plain } from '../../support/connections.ts'
import { paceOf, pollOf, TestCounters } from '../../support/counters.ts'
import { seen, topologyOf, upWith, viewOf } from '../../support/views.ts'

const startBroker = useFakeBrokers()

it.each<[why: string, slowIds: number[], requests: number[]]>([
  ['the broker that supplied the topology', [], [0, 1]],
  ['a prompt broker, if the one that supplied the topology is slow', [2], [1, 0]],
  ['the broker that supplied the topology, if all are slow', [1, 2], [0, 1]],
])('eligible leader replicas are read from %s', async (_, slowIds, requests) => {
  const brokers = [await startBroker({ kraft: true }), await startBroker({ kraft: true })] as const
  const source = new ElrSource({
    connection: plain,
    counters: new TestCounters(),
    pace: paceOf({ deadlineMs: 60_000 }),
  })
  onTestFinished(() => source.close())
  const slow = new Map(brokers.filter((__, i) => slowIds.includes(i + 1)).map(({ text }) => [text, { probeMs: 2_000 }]))
  const topology = topologyOf({ a: [{ leader: -1, replicas: [1, 2], isr: [] }] })
  const view = viewOf({
    knownBrokers: knownBrokersOf(brokers),
    liveness: seen({ ...livenessOf(brokers.map((broker) => [broker, upWith({ kraft: true })])), slow }),
    topology: seen({ ...topology, respondedFrom: [brokers[1].text] }),
  })
  await source.observe(pollOf(view))
  expect(brokers.map((broker) => broker.count('DescribeTopicPartitions'))).toEqual(requests)
})
