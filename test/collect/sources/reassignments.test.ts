import { describe, expect, it, onTestFinished } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { ReassignmentsSource } from '../../../src/collect/sources/reassignments.ts'
import type { TargetState } from '../../../src/model/facts/liveness.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { livenessOf, knownBrokersOf } from '../../support/clusters.ts'
import { longTimeoutMs, plain, timed } from '../../support/connections.ts'
import { silent } from '../../../testbed/fake-kafka/behaviours.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { pollOf, TestCounters, paceOf } from '../../support/counters.ts'
import { refused, seen, topologyOf, upWith, viewOf } from '../../support/views.ts'

const startBroker = useFakeBrokers()
const listed = [{ topic: 't', partition: 0, replicas: [3, 1, 2], adding: [3], removing: [1] }]

class Setup {
  readonly counters = new TestCounters()
  readonly source: ReassignmentsSource
  readonly #brokers: readonly FakeBroker[]
  hasKraftTakenOver = false

  constructor(brokers: readonly FakeBroker[], deadlineMs = longTimeoutMs) {
    this.#brokers = brokers
    this.source = new ReassignmentsSource({ connection: plain, counters: this.counters, pace: paceOf({ deadlineMs }) })
    onTestFinished(() => this.source.close())
  }

  /** The brokers have the ids 1, 2, and so on. */
  poll(controllerId: number, state: TargetState = upWith(), others = state) {
    const liveness = livenessOf(
      this.#brokers.map((broker, i) => [broker, i + 1 === controllerId ? state : others] as const),
    )
    const topology = seen(topologyOf({}, { controllerId }))
    return this.source.observe(
      pollOf(
        viewOf({
          knownBrokers: knownBrokersOf(this.#brokers),
          liveness: seen(liveness),
          topology,
          hasKraftTakenOver: this.hasKraftTakenOver,
        }),
      ),
    )
  }
}

const asked = (brokers: readonly FakeBroker[]) => brokers.map((broker) => broker.count('ListPartitionReassignments'))

describe('reassignments', () => {
  it('are read from the controller in ZooKeeper mode', async () => {
    const brokers = await Promise.all([startBroker(), startBroker()])
    brokers[1].reassignments = { listed }
    expect(await new Setup(brokers).poll(2)).toEqual({
      access: 'granted',
      partitions: [{ topic: 't', partition: 0, adding: [3] }],
    })
    expect(asked(brokers)).toEqual([0, 1])
  })

  it('are read from any broker in KRaft mode, where the controller id is random', async () => {
    const brokers = await Promise.all([startBroker({ kraft: true }), startBroker({ kraft: true })])
    expect(await new Setup(brokers).poll(2, upWith({ kraft: true }))).toEqual({ access: 'granted', partitions: [] })
    expect(asked(brokers)).toEqual([1, 0])
  })

  it('are read from any broker during a migration, where the controller id is also random', async () => {
    const brokers = await Promise.all([startBroker(), startBroker()])
    const setup = new Setup(brokers)
    setup.hasKraftTakenOver = true
    expect(await setup.poll(2, refused, upWith())).toEqual({ access: 'granted', partitions: [] })
    expect(asked(brokers)).toEqual([1, 0])
  })

  it('are unknown while the controller does not respond', async () => {
    const brokers = await Promise.all([startBroker(), startBroker()])
    expect(await new Setup(brokers).poll(2, refused, upWith())).toBeUndefined()
    expect(asked(brokers)).toEqual([0, 0])
  })

  it('are reported as denied or unsupported, which is not a failure', async () => {
    const [broker, old] = await Promise.all([startBroker(), startBroker({ versions: { [apiKeys.Metadata]: [0, 8] } })])
    broker.reassignments = { error: 31, listed: [] }
    const refusing = new Setup([broker])
    expect(await refusing.poll(1)).toEqual({ access: 'refused', partitions: [] })
    expect(await new Setup([old]).poll(1)).toEqual({ access: 'unsupported', partitions: [] })
    expect(refusing.counters.failures).toEqual([])
  })

  it('are unknown if the broker is no longer the controller, which counts as a failure', async () => {
    const broker = await startBroker()
    broker.reassignments = { error: 41, listed: [] }
    const setup = new Setup([broker])
    expect(await setup.poll(1)).toBeUndefined()
    expect(setup.counters.failures).toEqual([[broker.text, 'protocol']])
  })

  it('are unknown at the deadline if the broker does not respond', async () => {
    const broker = await startBroker()
    broker.behaviours = { ListPartitionReassignments: silent }
    const setup = new Setup([broker], 400)
    const { result, ms } = await timed(setup.poll(1))
    expect(result).toBeUndefined()
    expect(ms).toBeLessThan(400)
    expect(setup.counters.failures).toEqual([[broker.text, 'hung']])
  })
})
