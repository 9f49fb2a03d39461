import { describe, expect, it } from 'vitest'
import type { EligibleReplicas } from '../../../../src/model/facts/topology.ts'
import { nextPartitionMemory } from '../../../../src/engine/subjects/partitions/partition-memory.ts'
import { judgeAwaited } from '../../../../src/engine/subjects/partitions/partitions.ts'
import { down, liveness, topology, up, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

/** The awaited brokers after consecutive polls of one topic. */
function awaited(...polls: readonly (readonly PartitionSpec[])[]): Record<string, number> | undefined {
  const all = polls.map((t) => topology({ topics: { t } }).partitions)
  const same = Int32Array.from(polls[0] ?? [], (_, row) => row)
  const memory = all
    .slice(1)
    .reduce(
      (known, now) => nextPartitionMemory(known, same, now, 0),
      nextPartitionMemory(undefined, undefined, all[0] ?? topology().partitions, 0),
    )
  const found = judgeAwaited(all.at(-1) ?? topology().partitions, memory, undefined)
  return found && Object.fromEntries(found)
}

const p = (leader: number, isr: readonly number[]): PartitionSpec => ({ leader, replicas: [1, 2, 3], isr })

describe('the brokers that leaderless partitions wait for', () => {
  it.each<[why: string, polls: readonly (readonly PartitionSpec[])[], Record<string, number> | undefined]>([
    ['none if all partitions have a leader', [[p(1, [1, 2]), p(2, [2])]], {}],
    ['the last in-sync replica', [[p(-1, [2]), p(3, [3])]], { 2: 1 }],
    ['several partitions', [[p(-1, [2]), p(-1, [2]), p(-1, [1])]], { 1: 1, 2: 2 }],
    ['two died together: either brings it back', [[p(-1, [1, 2])]], { 1: 1, 2: 1 }],
    ['KRaft empties the ISR: the last one that was not empty', [[p(2, [2])], [p(-1, [])], [p(-1, [])]], { 2: 1 }],
    ['unknown for all partitions if one ISR has been empty since the first poll', [[p(-1, []), p(-1, [2])]], undefined],
    ['none after the broker came back', [[p(2, [2])], [p(-1, [])], [p(2, [2])]], {}],
  ])('%s', (_, polls, expected) => {
    expect(awaited(...polls)).toEqual(expected)
  })

  it.each<[why: string, EligibleReplicas | undefined, Record<string, number>]>([
    ['not read: the last ISR', undefined, { 1: 1 }],
    ['eligible replicas: one of those', { eligible: [2, 3], lastKnown: [], leaderEpoch: 4 }, { 2: 1, 3: 1 }],
    ['none eligible: the last known leader', { eligible: [], lastKnown: [3], leaderEpoch: 4 }, { 3: 1 }],
    ['neither: the last ISR', { eligible: [], lastKnown: [], leaderEpoch: 4 }, { 1: 1 }],
  ])('KRaft, %s', (_, reported, expected) => {
    const { partitions } = topology({ topics: { t: [p(-1, [1]), p(2, [2])] } })
    const elr = reported && { partitions: new Map([['t', new Map([[0, reported]])]]) }
    const found = judgeAwaited(partitions, nextPartitionMemory(undefined, undefined, partitions, 0), elr)
    expect(Object.fromEntries(found ?? [])).toEqual(expected)
  })

  it('the eligible replicas decide even if the ISR has been empty since the first poll', () => {
    const { partitions } = topology({ topics: { t: [p(-1, [])] } })
    const memory = nextPartitionMemory(undefined, undefined, partitions, 0)
    const elr = { partitions: new Map([['t', new Map([[0, { eligible: [3], lastKnown: [], leaderEpoch: 4 }]])]]) }
    expect(judgeAwaited(partitions, memory, elr)).toEqual(new Map([[3, 1]]))
    expect(judgeAwaited(partitions, memory, { partitions: new Map() })).toBeUndefined()
  })
})

describe('KRaft: of several eligible replicas', () => {
  const both = { partitions: new Map([['t', new Map([[0, { eligible: [2, 3], lastKnown: [3], leaderEpoch: 4 }]])]]) }

  /** Stops brokers 2 and 3 one after the other, by SIGTERM or SIGKILL. Kafka lists a killed broker for another 9 s. */
  function after(...ways: readonly ('stop' | 'kill')[]): unknown {
    const store = new TestStore().receives('elr', { partitions: new Map() })
    const answering = new Set([1, 2, 3])
    const listed = new Set([1, 2, 3])
    const poll = (seconds: number): void => {
      const states = Object.fromEntries([1, 2, 3].map((id) => [id, answering.has(id) ? up({ kraft: true }) : down()]))
      const isLed = listed.has(2) || listed.has(3)
      const t = [{ leader: isLed ? 3 : -1, replicas: [3, 2], isr: isLed ? [3] : [] }]
      for (let i = 0; i < seconds * 2; i++) {
        store.receives('liveness', liveness(states)).tick(250)
        store.receives('topology', topology({ brokers: [...listed], topics: { t } })).tick(250)
      }
    }
    poll(5)
    ways.forEach((way, i) => {
      if (way === 'stop') listed.delete(i + 2)
      answering.delete(i + 2)
      poll(9)
      listed.delete(i + 2)
      poll(2)
    })
    const { awaited } = store.receives('elr', both).state.judgement
    return awaited && Object.fromEntries(awaited)
  }

  it.each<[why: string, ways: readonly ('stop' | 'kill')[], Record<string, number>]>([
    ['both stopped: either brings it back', ['stop', 'stop'], { 2: 1, 3: 1 }],
    ['one was killed, and loses its eligibility when it registers again', ['stop', 'kill'], { 2: 1 }],
    ['the first was killed and the second stopped', ['kill', 'stop'], { 3: 1 }],
    ['both were killed: both are needed', ['kill', 'kill'], { 2: 1, 3: 1 }],
  ])('%s', (_, ways, expected) => {
    expect(after(...ways)).toEqual(expected)
  })
})
