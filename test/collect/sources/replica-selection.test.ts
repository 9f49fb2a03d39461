import { expect, it } from 'vitest'
import type { Canary, CanaryError } from '../../../src/model/facts/canary.ts'
import type { View } from '../../../src/model/view.ts'
import { ReplicaSelection } from '../../../src/collect/sources/replica-selection.ts'
import { topology } from '../../../testbed/scenes/facts.ts'
import { offsetsWith, type Look } from '../../support/stalls.ts'
import { seen, viewOf } from '../../support/views.ts'

/** Rows 0 to 5 replicate from broker 1 to 2, rows 6 and 7 from 2 to 3. */
const topics = {
  a: Array.from({ length: 6 }, () => ({ leader: 1, replicas: [1, 2] })),
  canary: Array.from({ length: 2 }, () => ({ leader: 2, replicas: [2, 3] })),
}
const known = topology({ topics })
const behind: Look = { logEnd: 150, highWatermark: 100 }
const at = (offset: number): Look => ({ logEnd: offset, highWatermark: offset })

function select(selection: ReplicaSelection, looks: Readonly<Record<number, Look>>, more: Partial<View> = {}) {
  const view = viewOf({ offsets: seen(offsetsWith(known, 0, looks)), ...more })
  const slices = selection.rowsByBroker(view, known.partitions, new Set([1, 2, 3]))
  for (;;) {
    const step = slices.next()
    if (step.done === true) return Object.fromEntries(step.value)
  }
}

it('selects nothing in a busy healthy cluster', () => {
  const selection = new ReplicaSelection()
  select(selection, {})
  expect(select(selection, { 0: { ...behind, then: 150 }, 1: at(500) })).toEqual({})
})

it('selects a partition that is behind, and three with traffic for each link', () => {
  const selection = new ReplicaSelection()
  select(selection, {})
  const looks = { 0: behind, 2: at(500), 3: at(500), 4: at(500), 5: at(500), 7: at(500) }
  expect(select(selection, looks)).toEqual({ 1: [0, 2, 3, 4], 2: [0, 2, 3, 4, 7], 3: [7] })
})

it('keeps its sample, unless a partition with traffic can replace an idle one', () => {
  const selection = new ReplicaSelection()
  select(selection, {})
  select(selection, { 0: behind, 3: at(500), 4: at(500), 5: at(500) })
  expect(select(selection, { 0: behind, 1: at(600), 3: at(600), 4: at(600), 5: at(600) })[1]).toEqual([0, 3, 4, 5])
  expect(select(selection, { 0: behind, 1: at(700), 3: at(600), 4: at(600), 5: at(700) })[1]).toEqual([0, 1, 3, 5])
})

it('keeps a partition for 15 s after it has caught up', () => {
  const selection = new ReplicaSelection()
  select(selection, { 0: behind })
  const after = (mono: number) => select(selection, {}, { offsets: seen(offsetsWith(known, mono, {}), mono) })
  expect([after(14_000), after(15_000)]).toEqual([{ 1: [0], 2: [0] }, {}])
})

it.each<[CanaryError | undefined, object]>([
  [undefined, {}],
  ['denied', {}],
  ['no_response', { 2: [6, 7], 3: [6, 7] }],
])("selects all of the canary's partitions if a write fails: %s", (error, expected) => {
  const attempt = { sentAt: { mono: 0, wall: 0 }, produceMs: 1, consumeMs: 1 }
  const byBroker = new Map([
    [1, { attempts: [{ ...attempt, partition: 0, error }] }],
    [2, { attempts: [{ ...attempt, partition: 1, error: undefined }] }],
  ])
  const canary = { topic: 'canary', byBroker } as unknown as Canary
  expect(select(new ReplicaSelection(), {}, { canary: seen(canary) })).toEqual(expected)
})

it('selects the same partitions if a topic was created after the offsets were read', () => {
  const selection = new ReplicaSelection()
  select(selection, {})
  const { partitions } = topology({ topics: { _new: [{ leader: 3, replicas: [3] }], ...topics } })
  const view = viewOf({ offsets: seen(offsetsWith(known, 0, { 0: behind, 7: at(500) })) })
  const slices = selection.rowsByBroker(view, partitions, new Set([1, 2, 3]))
  let step = slices.next()
  while (step.done !== true) step = slices.next()
  expect(Object.fromEntries(step.value)).toEqual({ 1: [1], 2: [1, 8], 3: [8] })
})
