import { describe, expect, it } from 'vitest'
import type { CoordinatorLoad } from '../../../src/model/facts/coordinators.ts'
import { failoversOf } from '../../../src/answers/status/failovers.ts'
import { noticesOf } from '../../../src/answers/status/notice-text.ts'
import type { StalledGroup } from '../../../src/engine/subjects/groups/stalled-groups.ts'
import { configs, topology } from '../../../testbed/scenes/facts.ts'
import { withJudgement } from '../../support/judgement.ts'
import { all, answering, rf3, statusIn } from '../../support/outages.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

/** Only the brokers in `ids` are running. The first of them leads `__consumer_offsets`. */
function withBrokers(store: TestStore, ids: readonly number[]): TestStore {
  const topics = { __consumer_offsets: [rf3(ids[0] ?? -1, ids)] }
  return store
    .receives('liveness', answering(ids))
    .receives('topology', topology({ topics, brokers: ids }))
    .receives('configs', configs({ __consumer_offsets: 1 }))
    .receives('reassignments', { access: 'granted', partitions: [] })
    .tick(1_000)
}

function withLoad(store: TestStore, broker: number, state: CoordinatorLoad['state']): TestStore {
  const { mono: requestedAt, wall: since } = store.now
  const load = { kind: 'group', broker, epochs: new Map([[0, 0]]), state, requestedAt, since } as const
  return store.receives('coordinators', { loads: [load] })
}

describe('a coordinator that is loading', () => {
  it('is a warning once it takes longer than after an ordinary change of leader', () => {
    const store = withLoad(withBrokers(new TestStore(), all), 1, 'loading')
    expect(statusIn(store.tick(4_000)).level).toBe('ok')
    expect(statusIn(store.tick(1_000))).toMatchObject({
      level: 'warning',
      summary: 'The group coordinator on broker 1 is still loading: its consumer groups wait.',
      advice: expect.stringContaining('do not restart a broker that is loading') as string,
    })
  })

  it('is reported once, as the cause of its stalled groups', () => {
    const { state } = withLoad(withBrokers(new TestStore(), all), 1, 'loading').tick(5_000)
    const group: StalledGroup = { id: 'billing', offsetsPartition: 0, since: 0, cause: 'loading', loadingBroker: 1 }
    expect(
      noticesOf(withJudgement(state, { stalledGroups: [group] }), ['stalled_groups', 'coordinator_loading']),
    ).toMatchObject([
      {
        severity: 'critical',
        text: '1 consumer group is stalled (billing): its coordinator on broker 1 is still loading offsets.',
      },
    ])
  })

  it('keeps a failover open, and is part of its cost', () => {
    const store = withLoad(withBrokers(withBrokers(new TestStore(), all), [2, 3]), 2, 'loading')
    for (let second = 0; second < 8; second++) withBrokers(store, [2, 3, 1])
    expect(store.state.failovers.records).toMatchObject([
      { until: undefined, members: [{ id: '1', overAt: expect.any(Number) as number }] },
    ])
    const { records } = withLoad(store, 2, 'ready').state.failovers
    expect(records).toMatchObject([{ until: store.now.wall }])
    expect(failoversOf(records)[0]?.costText).toMatchInlineSnapshot(`"Coordinators were loading for 8 s"`)
  })
})
