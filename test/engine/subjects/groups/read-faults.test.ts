/** A partition's fault explains only that partition. */
import { describe, expect, it } from 'vitest'
import { breachText } from '../../../../src/wording/group-diagnosis.ts'
import { groupsJsonOf } from '../../../../src/answers/status/groups-json.ts'
import { blockedGroups } from '../../../../src/engine/questions/groups/blocked.ts'
import { lagBreaches } from '../../../../src/engine/questions/groups/breaches.ts'
import { withGroups, type OffsetSpec } from '../../../../testbed/scenes/consumer-groups.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'
import { find } from '../../../outputs/alerts/watched.ts'

const healthy = { leader: 1, replicas: [1, 2], isr: [1, 2] }
/** The states of orders-1 while broker 3 is down. */
const faults = {
  'under min ISR': { leader: 1, replicas: [1, 3], isr: [1] },
  'waiting for a follower': { leader: 1, replicas: [1, 3], isr: [1, 3] },
  offline: { leader: -1, replicas: [3], isr: [3] },
}
const current = { lag: 0 }
const unknown = { lag: Number.NaN }
const stuck = { lag: 500, ageMs: 9e6, unmovedMs: 600_000 }

function judged(fault: keyof typeof faults, offsets: readonly OffsetSpec[], ofOffsets = healthy) {
  const store = new TestStore()
  const topics = { orders: [healthy, faults[fault], healthy], __consumer_offsets: [ofOffsets] }
  const areDeadListed = fault === 'waiting for a follower'
  for (let i = 0; i < 3; i++)
    find(store.tick(1_000), { dead: [3], areDeadListed, topics, minIsr: { orders: 2, __consumer_offsets: 2 } })
  withGroups(store, [{ id: 'billing', offsets: [...offsets, current] }])
  const { state } = store
  const [alert] = lagBreaches(state).map((breach) => breachText(breach, state))
  return {
    ...groupsJsonOf(state, new URLSearchParams()).groups?.[0],
    alert,
    blocked: blockedGroups(state)?.length ?? 0,
  }
}

it.each<[keyof typeof faults, string, readonly OffsetSpec[], string, string, string | undefined, number]>([
  ['under min ISR', 'keeps up', [current, current], 'keeping_up', 'ok', undefined, 0],
  ['under min ISR', 'is stuck elsewhere', [stuck, current], 'stuck', 'warning', undefined, 0],
  ['under min ISR', 'is stuck there', [current, stuck], 'stuck', 'warning', undefined, 0],
  ['waiting for a follower', 'has read all it can', [current, current], 'waiting_for_kafka', 'critical', 'kafka', 1],
  ['waiting for a follower', 'is stuck there', [current, stuck], 'stuck', 'warning', undefined, 1],
  ['offline', 'keeps up elsewhere', [current, unknown], 'waiting_for_kafka', 'critical', 'kafka', 1],
  ['offline', 'is stuck elsewhere', [stuck, unknown], 'stuck', 'critical', undefined, 1],
])('a partition is %s, and the group %s', (fault, _, offsets, diagnosis, level, cause, blocked) => {
  expect(judged(fault, offsets)).toMatchObject({ diagnosis, level, cause, blocked })
})

describe('a consumer that is stuck on another partition', () => {
  it('gets no step for the cluster while the partitions can be read', () => {
    const { text, advice, alert } = judged('under min ISR', [stuck, current])
    expect(JSON.stringify([text, advice, alert])).not.toMatch(/Kafka|cluster|orders-1/)
  })

  it('gets both facts and both steps beside an offline partition', () => {
    const { alert, ...page } = judged('offline', [stuck, unknown])
    for (const each of [page, alert]) {
      expect(each?.text).toMatch(/orders-0 has been at offset .* orders-1 is offline/)
      expect(each?.advice).toMatch(/follow the steps for the cluster\. Read the consumers' logs\./)
      expect(each?.advice).not.toContain('does not help')
    }
  })

  it("does not have its old lag put down to the group's new stall", () => {
    const { diagnosis, alert } = judged('under min ISR', [stuck, current], faults['under min ISR'])
    expect(diagnosis).toBe('stalled')
    expect(alert?.text).toMatch(/\(limit: 2 h\)\. Cannot commit .* The lag began before that\.$/)
  })
})
