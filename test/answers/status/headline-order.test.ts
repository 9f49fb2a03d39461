import { describe, expect, it } from 'vitest'
import { configs, topology, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { answering, rf3, statusIn } from '../../support/outages.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

/** Broker 3 has died. `orders` needs all three replicas, and only broker 3 can lead `test`. */
function afterTheCrash(orders: number, testReplicas: readonly number[], tests = 1) {
  const metadata = (brokers: readonly number[], test: PartitionSpec) => {
    const times = (length: number, spec: PartitionSpec) => Array.from({ length }, () => spec)
    return topology({ brokers, topics: { orders: times(orders, rf3(1, brokers)), test: times(tests, test) } })
  }
  const store = new TestStore()
    .receives('liveness', answering([1, 2, 3]))
    .receives('topology', metadata([1, 2, 3], { leader: 3, replicas: testReplicas, isr: [3] }))
    .receives('configs', configs({ orders: 3, test: 1 }))
    .receives('reassignments', { access: 'granted', partitions: [] })
    .pass(5_000)
    .receives('liveness', answering([1, 2]))
    .receives('topology', metadata([1, 2], { leader: -1, replicas: testReplicas, isr: [3] }))
  return statusIn(store)
}

describe('the headline of several outages', () => {
  it('goes to 18 partitions that reject writes, not to a topic with one replica', () => {
    const { summary, findings, broken } = afterTheCrash(18, [3])
    expect(summary).toMatch(/^No topic takes writes with acks=all, and 1 of 19 partitions cannot be read/)
    expect(findings[0]?.runbook).toBe('KafkaPartitionsUnderMinIsr')
    expect(findings[1]?.text).toBe('Partition test-0 has no leader.')
    expect(broken.map(({ topic }) => topic)).toEqual(['orders', 'test'])
  })

  it('links to the runbook for an offline replicated partition, and states the size of the larger outage', () => {
    const { summary, findings } = afterTheCrash(18, [3, 1])
    expect(summary).toMatch(/^No topic takes writes with acks=all, and 1 of 19 partitions cannot be read/)
    expect(findings[0]?.runbook).toBe('KafkaPartitionsLeaderless')
  })

  it('stays with the offline partitions if they are more', () => {
    expect(afterTheCrash(2, [3], 5).findings[0]).toMatchObject({
      text: 'No topic takes writes with acks=all, and 5 of 7 partitions cannot be read. Broker 3 does not answer.',
      runbook: 'KafkaPartitionsLeaderless',
    })
  })
})
