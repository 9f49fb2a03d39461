import { describe, expect, it } from 'vitest'
import { stoppableBrokers } from '../../../../src/answers/may-stop/may-stop.ts'
import { triggered } from '../../../../src/engine/pace.ts'
import { exposition } from '../../../../testbed/scenes/exposition.ts'
import { textOf, topology, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'
import type { TestStore } from '../../../../testbed/scenes/state.ts'
import { answering, onlyAnswering, rf3, running, statusIn } from '../../../support/outages.ts'

const probed = (store: TestStore, afterMs: number, ids = [1, 2]) =>
  store.pass(afterMs).receives('liveness', answering(ids))
const listed = (store: TestStore, partition: PartitionSpec) =>
  store.pass(100).receives('topology', topology({ topics: { t: [partition] } }))
const levelOf = (store: TestStore) => statusIn(store).level

describe.each([
  ['a leader', rf3(3)],
  ['a follower', rf3(1)],
])('the closed port of %s', (_, partition) => {
  const closed = () => probed(running([partition]), 3_000)

  it('shows the broker as down at once, but leaves open whether there is an outage', () => {
    const store = closed()
    expect(statusIn(store)).toMatchObject({ level: 'unknown', nextSteps: [] })
    expect(exposition(store.state)).toContain('kafka_ha_broker_up{broker="3"} 0')
    expect(exposition(store.state)).not.toMatch(/^kafka_ha_(unwritable|unreachable_isr)_partitions/m)
    expect([...stoppableBrokers(store.state).values()]).not.toContain(true)
  })

  it('counts no downtime if the next metadata shows a handover', () => {
    const store = listed(closed(), rf3(1, [1, 2]))
    expect(levelOf(store)).toBe('warning')
    expect(store.state.ledger.partitionSeconds).toEqual({ unwritable: 0, unavailable: 0 })
  })

  it('is an outage if the metadata still has the broker in the ISR after the time for a handover', () => {
    const store = listed(closed(), partition)
    expect(levelOf(store)).toBe('unknown')
    expect(triggered(store.state.history, probed(store, 150).state.history)).toContain('topology')
    expect(levelOf(listed(store, partition))).toBe('critical')
  })

  it.each<[slow: readonly number[], waitMs: number]>([
    [[1], 1_000],
    [[1, 2], 9_000],
  ])('waits longer for metadata only if every broker is slow: %j', (ids, waitMs) => {
    const slow = new Map(ids.map((id) => [textOf(id), { probeMs: 2_000 }]))
    const store = running([partition])
    const after = (ms: number) => levelOf(store.pass(ms).receives('liveness', { ...answering([1, 2]), slow }))
    expect([after(100), after(waitMs - 1), after(1)]).toEqual(['unknown', 'unknown', 'critical'])
  })

  it('is an outage after a second without metadata', () => {
    expect(levelOf(closed().tick(1_000))).toBe('critical')
  })

  it('is an outage at once if no broker is left to ask', () => {
    expect(statusIn(probed(closed(), 1, [])).partitions.unavailable).toBe(1)
  })
})

it('does not reset the start time of an outage that a partition already has', () => {
  const store = running([rf3(3, [2, 3])], { minIsr: 3 })
  const since = store.state.judgement.health?.unwritableSince[0]
  expect(levelOf(probed(store, 3_000))).toBe('critical')
  expect(store.state.judgement.health?.unwritableSince[0]).toBe(since)
})

it('waits for the next probe of a broker that has just joined an ISR', () => {
  const store = listed(onlyAnswering(running([rf3(1)]), [1, 2], [rf3(1, [1, 2])]), rf3(3))
  expect(levelOf(store)).toBe('unknown')
  expect(levelOf(probed(store, 2_000))).toBe('critical')
})
