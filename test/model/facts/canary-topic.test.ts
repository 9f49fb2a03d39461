import { describe, expect, it } from 'vitest'
import { assignReplicas, canaryTopicConfigs } from '../../../src/model/facts/canary-topic.ts'

/** One letter for each broker's rack, or a dash for none. */
const brokersIn = (racks: string) =>
  racks.split('').map((rack, i) => ({ id: i + 1, rack: rack === '-' ? undefined : rack }))

describe("the canary's topic", () => {
  it.each([
    ['one broker', '-', '1'],
    ['two brokers', '--', '12 21'],
    ['without racks, the next brokers follow', '----', '123 234 341 412'],
    ['each partition spans three racks', 'aabbcc', '135 246 352 461 524 613'],
    ['a small rack is in every partition', 'aaab', '142 243 341 423'],
  ])('%s', (_, racks, expected) => {
    const assignments = assignReplicas(brokersIn(racks))
    expect(assignments.map((replicas) => replicas.join('')).join(' ')).toBe(expected)
  })

  it('keeps the replication factor of an existing topic for a new broker', () => {
    expect(assignReplicas(brokersIn('----'), [4], 2)).toEqual([[4, 1]])
  })

  it('has a min ISR of one less than the replication factor, and at least 1', () => {
    expect([1, 2, 3].map((factor) => canaryTopicConfigs(factor)['min.insync.replicas'])).toEqual(['1', '1', '2'])
  })
})
