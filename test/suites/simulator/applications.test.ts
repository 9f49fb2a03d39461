import { describe, expect, it } from 'vitest'
import { Application } from '../../../testbed/simulator/applications/application.ts'
import type { ApplicationSetup } from '../../../testbed/simulator/applications/story.ts'
import { createCluster, fork } from '../../../testbed/simulator/kafka/cluster.ts'
import { actOnBroker } from '../../../testbed/simulator/kafka/faults.ts'
import { exists } from '../../../testbed/simulator/kafka/groups.ts'
import { offsetAt, writtenAt } from '../../../testbed/simulator/kafka/records.ts'
import { step } from '../../../testbed/simulator/kafka/step.ts'
import type { Setup } from '../../../testbed/simulator/story.ts'

/** Broker 3 coordinates the group. Each partition begins with 100 records, and gets 10 a second. */
function started(change: Partial<ApplicationSetup> = {}, setup: Partial<Setup> = {}) {
  const topics = [
    { name: 'orders', replicas: '12 21', minIsr: 1 },
    { name: '__consumer_offsets', replicas: '31', minIsr: 1 },
  ]
  const cluster = createCluster({ setup: { mode: 'kraft', brokers: 3, topics, ...setup }, acts: [] })
  const application = new Application(cluster, {
    name: 'billing',
    topics: ['orders'],
    type: 'classic',
    commitEvery: 1,
    ...change,
  })
  const pass = (seconds: number, ms = 1_000): void => {
    for (let left = 1_000 * seconds; left > 0; left -= ms) {
      step(cluster, ms)
      application.step(ms)
    }
  }
  const lags = () =>
    application.partitions.map((p) => p.highWatermark - (application.group.commits.get(p)?.offset ?? NaN))
  return { cluster, application, pass, lags }
}

describe('a simulated application', () => {
  it.each([1_000, 60_000])('trails by its delay, in steps of %i ms', (ms) => {
    const { pass, lags } = started({ delay: 5 })
    pass(120, ms)
    expect(lags().map((lag) => Math.abs(lag - 50) <= 10)).toEqual([true, true])
  })

  it('reads on beside a poisoned partition, and catches up after the repair', () => {
    const { application, pass, lags } = started()
    application.perform('poison-record')
    pass(30)
    expect(lags()).toEqual([300, 0])
    application.perform('repair-consumers')
    pass(1)
    expect(lags()).toEqual([0, 0])
  })

  it('commits nothing while its new coordinator loads', () => {
    const { cluster, pass, lags } = started({}, { groupLoadSeconds: 20 })
    pass(5)
    actOnBroker(cluster, 'stop', 3)
    pass(20)
    expect(lags()).toEqual([200, 200])
    pass(1)
    expect(lags()).toEqual([0, 0])
  })

  it('skips the log when it starts at the end after its offsets have expired', () => {
    const { application, pass } = started({ resetsToLatest: true }, { offsetsRetentionMinutes: 1 })
    application.perform('crash-consumers')
    pass(59)
    expect(exists(application.group)).toBe(true)
    pass(1)
    expect(exists(application.group)).toBe(false)
    application.perform('start-consumers')
    pass(1)
    expect(application.skippedAtStart).toBe(2 * 610)
  })

  it('finds the same times of records after a what-if', () => {
    const { cluster, application, pass } = started()
    pass(10)
    step(fork(cluster), 30_000)
    const times = application.partitions.map(({ log }) => [
      writtenAt(log, 135),
      offsetAt(log, 4_000),
      writtenAt(log, 200),
    ])
    expect(times).toEqual([0, 1].map(() => [4_000, 130, Infinity]))
  })
})
