import { expect, it } from 'vitest'
import { groupSection, maxSavedPartitions } from '../../../src/outputs/state-file/groups-section.ts'
import { withGroups } from '../../../testbed/scenes/consumer-groups.ts'
import { down, liveness, topology } from '../../../testbed/scenes/facts.ts'
import { blockedGroups } from '../../../src/engine/questions/groups/blocked.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { expiredGroup } from '../../engine/subjects/groups/story.ts'

const sectionOf = (store: TestStore) => groupSection(store.store, () => store.now)

it('keeps every group, and the partitions of those that are behind first', () => {
  const offsets = Array.from({ length: maxSavedPartitions }, () => ({ lag: 0 }))
  const store = withGroups(new TestStore(), [
    { id: 'large', offsets },
    { id: 'stuck', offsets: [{ lag: 500, ageMs: 300_000 }] },
  ])
  expect([...(sectionOf(store).write()?.parts['groups'] as Iterable<unknown>)]).toMatchObject([
    { id: 'stuck', topics: [{ pasts: [expect.arrayContaining([9_999_500, 300_000])] }] },
    { id: 'large', topics: [{ pasts: undefined, partitions: maxSavedPartitions }] },
  ])
})

it('keeps expired offsets, before and after the consumers skip records', () => {
  const story = expiredGroup().restart(true).run(15).with({ exists: true }).resume().run(30).restart(true).run(15)
  expect(story.loss).toMatchObject({ expired: [0, 1].map((partition) => ({ partition, offset: 10_060 })) })
})

it('knows which groups are blocked after a restart in a total outage', () => {
  const before = withGroups(new TestStore(), [{ id: 'billing', offsets: [{ lag: 0 }] }])
  const groups: unknown = JSON.parse(
    JSON.stringify([...(sectionOf(before).write()?.parts['groups'] as Iterable<unknown>)]),
  )
  const store = new TestStore().receives(
    'topology',
    topology({ topics: { orders: [{ leader: 1, replicas: [1, 2, 3] }] } }),
  )
  sectionOf(store).read({ groups }, store.now.wall)
  expect(blockedGroups(store.state)).toBeUndefined()
  store.pass(1_000).receives('liveness', liveness({ 1: down('refused'), 2: down('refused'), 3: down('refused') }))
  expect(blockedGroups(store.state)).toEqual([{ id: 'billing' }])
})

it('reads every field of a row that 1.1.0 wrote', () => {
  const rowAt = (at: number) => ({
    id: 'billing',
    ...{ createdAt: at - 9, usedAt: at - 1, advancedAt: at - 2, resumedAt: at - 3, lostAt: at - 4 },
    ...{ hadMembers: true, isIdle: true, lastIdleMs: 5, lost: 6 },
    skipped: [{ topic: 'orders', partition: 1, records: 80, isInferred: true, at }],
    topics: [
      {
        ...{ topic: 'orders', isDropped: true, wasAssigned: true, wasOverLimit: true, wasComplete: true },
        ...{ committed: 7, partitions: 2, records: 8, usedAt: at - 5, oldestAt: at - 6, expiredAt: at },
        uncommitted: [{ partition: 2, end: 3, since: at - 7 }],
      },
    ],
  })
  const store = new TestStore()
  sectionOf(store).read({ groups: [rowAt(store.now.wall)] }, store.now.wall)
  expect(store.state.history.groupUsages.byId.get('billing')).toMatchObject(rowAt(store.now.mono))
})
