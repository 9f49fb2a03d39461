import { expect, it, onTestFinished } from 'vitest'
import type { Topology } from '../../../src/model/facts/topology.ts'
import { TopologySource } from '../../../src/collect/sources/topology.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { allUp, livenessOf, knownBrokersOf } from '../../support/clusters.ts'
import { longTimeoutMs, plain } from '../../support/connections.ts'
import { answer, type FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { pollOf, TestCounters, paceOf } from '../../support/counters.ts'
import { frameOf, metadataBody } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { requestedTopicCount } from '../../../testbed/fake-kafka/protocol/requests.ts'
import { seen, upWith, viewOf } from '../../support/views.ts'

const startBroker = useFakeBrokers()
const now = 100_000
const topic = (name: string) => ({ name, partitions: [{ partition: 0, leader: 1, replicas: [1], isr: [1] }] })

/**
 * Starts a broker that belongs to our cluster in probes, but returns another cluster's topics, as if its address had
 * been reused.
 */
async function reusedAddress(): Promise<FakeBroker> {
  const broker = await startBroker({ metadata: { topics: [topic('ours')] } })
  broker.behaviours = {
    Metadata(asked) {
      if (requestedTopicCount(asked) !== undefined) {
        answer(asked)
        return
      }
      const metadata = { clusterId: 'other', controllerId: 9, brokers: [], topics: [topic('theirs')] }
      asked.socket.write(frameOf(asked.correlationId, metadataBody(asked.version, metadata), asked.flexible))
    },
  }
  return broker
}

function poll(
  brokers: readonly FakeBroker[],
  counters: TestCounters,
  controllers: readonly number[],
): Promise<Topology | undefined> {
  const source = new TopologySource({
    bootstrapServers: brokers.map(({ address }) => address),
    connection: plain,
    clock: () => ({ mono: now, wall: now }),
    counters,
    pace: paceOf({ deadlineMs: longTimeoutMs }),
  })
  onTestFinished(() => source.close())
  const states = brokers.map((broker, i) => [broker, upWith({ controllerId: controllers[i] ?? 1 })] as const)
  const liveness = controllers.length > 0 ? livenessOf(states) : allUp(brokers)
  return source.observe(pollOf(viewOf({ knownBrokers: knownBrokersOf(brokers), liveness: seen(liveness) })))
}

const names = (topology: Topology | undefined) => topology?.partitions.layout.topics.map(({ name }) => name)

it('a response from another cluster counts as a failure, and the next broker is queried', async () => {
  const ours = { metadata: { topics: [topic('ours')] } }
  const brokers = [await reusedAddress(), await startBroker(ours)]
  const counters = new TestCounters()
  const topology = await poll(brokers, counters, [])
  expect([names(topology), topology?.clusterId]).toEqual([['ours'], 'abc'])
  expect(counters.failures.map(([target]) => target)).toEqual([brokers[0]?.text])
})

it('a response from another cluster is not merged when the brokers disagree', async () => {
  const ours = { metadata: { topics: [topic('ours')] } }
  const brokers = [await reusedAddress(), await startBroker(ours), await startBroker(ours)]
  const topology = await poll(brokers, new TestCounters(), [1, 2, 2])
  expect([names(topology), topology?.topicDisagreements, topology?.respondedFrom.length]).toEqual([['ours'], 0, 2])
})

it('there is no topology if only another cluster responds', async () => {
  expect(await poll([await reusedAddress()], new TestCounters(), [])).toBeUndefined()
})
