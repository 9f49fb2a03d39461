import { describe, expect, it } from 'vitest'
import { firstHistory, forgetCluster, type History } from '../../src/engine/history.ts'
import { remembered, shiftMemories, withoutMemoriesOf, type Memory } from '../../src/engine/memories.ts'
import { applyNewFact } from '../../src/engine/update/apply-fact.ts'
import { time } from '../../src/model/time/time-shift.ts'
import { emptyView, type FactName } from '../../src/model/view.ts'

const lastPoll: Memory<number> = {
  key: 'lastPoll',
  empty: 0,
  next: (value, { arrived, now }) => (arrived === 'disks' ? now.wall : value),
  sources: ['disks'],
  shift: time,
}
const polls: Memory<number> = {
  key: 'polls',
  empty: 0,
  next: (value, { arrived }) => value + Number(arrived === 'disks'),
}
const memories = [lastPoll, polls]

const now = { mono: 5, wall: 1_000 }
const after = (history: History, name: FactName): History =>
  applyNewFact(history, emptyView, name, now, { brokerRetentionMs: 1, memories }).history
const valuesIn = (history: History) => memories.map((memory) => remembered({ history }, memory))

describe("the checks' memories", () => {
  const first = firstHistory(now)
  const history = after(after(first, 'disks'), 'disks')

  it('start empty, and take each fact', () => {
    expect([first, history].map(valuesIn)).toEqual([
      [0, 0],
      [1_000, 2],
    ])
  })

  it('are not copied for a fact that changes none of them', () => {
    expect(after(history, 'logs').memories).toBe(history.memories)
  })

  it('move with the clock if they declare a shift, unless they are empty', () => {
    const shifted = (each: History) =>
      valuesIn({ ...each, memories: shiftMemories(memories, each.memories, { byMs: 500 }) })
    expect([first, history].map(shifted)).toEqual([
      [0, 0],
      [1_500, 2],
    ])
  })

  it('are emptied with a source that they declare, and all with the cluster', () => {
    const without = (name: FactName) =>
      valuesIn({ ...history, memories: withoutMemoriesOf(name, memories, history.memories) })
    expect([without('logs'), without('disks'), valuesIn(forgetCluster(history))]).toEqual([
      [1_000, 2],
      [0, 2],
      [0, 0],
    ])
  })
})
