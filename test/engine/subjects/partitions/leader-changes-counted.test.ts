import { describe, expect, it } from 'vitest'
import { mapRows } from '../../../../src/model/facts/topology.ts'
import { noneEligible, type Eligible } from '../../../../src/engine/subjects/partitions/elr.ts'
import {
  countMovements,
  noMovements,
  type Movements,
} from '../../../../src/engine/subjects/partitions/leader-changes.ts'
import {
  nextPartitionMemory,
  type PartitionMemory,
} from '../../../../src/engine/subjects/partitions/partition-memory.ts'
import { topology, type PartitionSpec, type TopologySpec } from '../../../../testbed/scenes/facts.ts'

type Topics = NonNullable<TopologySpec['topics']>

/** Counts over consecutive polls, `ageMs` apart. The brokers in `down` do not respond. */
function counted(
  polls: readonly Topics[],
  down: readonly number[] = [],
  ageMs = 500,
  eligible: () => Eligible | undefined = () => noneEligible,
): Movements {
  let movements = noMovements
  let atMs = 0
  let memory: PartitionMemory | undefined
  for (const topics of polls) {
    const { partitions } = topology({ topics })
    const rows = memory && mapRows(memory.layout, partitions.layout)
    if (memory !== undefined && rows !== undefined) {
      const isUp = (id: number): boolean => !down.includes(id)
      movements = countMovements(movements, {
        now: partitions,
        rows,
        memory,
        ageMs,
        atMs,
        eligible,
        isUp,
      })
    }
    memory = nextPartitionMemory(memory, rows, partitions, atMs)
    atMs += ageMs
  }
  return movements
}

const pollsOf = (...partitions: readonly PartitionSpec[]): readonly Topics[] =>
  partitions.map((partition) => ({ t: [partition] }))
const led = (leader: number, epoch: number, isr = [1, 2, 3]): PartitionSpec => ({
  leader,
  epoch,
  replicas: [1, 2, 3],
  isr,
})
const changes = (movements: Movements) => Object.values(movements.leaderChanges).reduce((sum, count) => sum + count, 0)

describe('leader changes', () => {
  it.each<[why: string, readonly Topics[], number]>([
    ['the same leader twice', pollsOf(led(1, 0), led(1, 0)), 0],
    ['another leader', pollsOf(led(1, 0), led(2, 1)), 1],
    ['there and back again', pollsOf(led(1, 0), led(2, 1), led(1, 2)), 2],
    ['leaderless in between, then the same leader', pollsOf(led(1, 0), led(-1, 1), led(1, 2)), 0],
    ['leaderless in between, then another leader', pollsOf(led(1, 0), led(-1, 1), led(2, 2)), 1],
    ['a lagging broker reports an old epoch', pollsOf(led(1, 0), led(2, 1), led(1, 0), led(2, 1)), 1],
    ['two brokers contradict each other in one epoch', pollsOf(led(1, 3), led(2, 3)), 0],
    ['brokers that give no epochs', pollsOf(led(1, -1), led(2, -1), led(1, -1)), 2],
    ['the first leader ever', pollsOf(led(-1, 0), led(2, 1)), 0],
    ['a partition that is new', [{ t: [led(1, 0)] }, { t: [led(1, 0), led(2, 0)] }], 0],
    ['the topic is recreated', [{ t: [led(1, 5)] }, {}, { t: [led(2, 0)] }], 0],
    ['a preceding topic is deleted', [{ a: [led(3, 0)], t: [led(1, 0)] }, { t: [led(1, 0)] }], 0],
    ['one of several partitions', [{ t: [led(1, 0), led(2, 0)] }, { t: [led(1, 0), led(3, 1)] }], 1],
  ])('%s', (_, polls, expected) => {
    expect(changes(counted(polls))).toBe(expected)
  })

  it('are classified by whether the old leader is up and the new leader was in sync', () => {
    const unclean = pollsOf(
      { leader: -1, epoch: 4, replicas: [1, 2], isr: [1] },
      { leader: 2, epoch: 5, replicas: [1, 2], isr: [2] },
    )
    const seen = pollsOf({ leader: 1, epoch: 3, replicas: [1, 2], isr: [1] }, ...[])
    expect(counted([...seen, ...unclean], [1]).leaderChanges).toEqual({
      failover: 0,
      preferred: 0,
      unclean: 1,
      other: 0,
    })
    expect(counted(pollsOf(led(2, 0), led(1, 1))).leaderChanges).toMatchObject({ preferred: 1 })
    expect(counted(pollsOf(led(1, 0), led(2, 1, [2, 3]))).leaderChanges).toMatchObject({ failover: 1 })
    expect(counted(pollsOf(led(1, 0), led(3, 1))).leaderChanges).toMatchObject({ other: 1 })
  })

  it('use the last non-empty ISR', () => {
    const polls = pollsOf(led(1, 0, [1]), led(-1, 1, []), led(-1, 1, []), led(2, 2, [2]))
    expect(counted(polls, [1]).leaderChanges).toMatchObject({ failover: 0, unclean: 1 })
  })

  it.each<[why: string, Eligible | undefined, 'unclean' | 'failover']>([
    ['not eligible', { ids: [3], ageMs: 400 }, 'unclean'],
    ['eligible', { ids: [2], ageMs: 400 }, 'failover'],
    ['of unknown eligibility', undefined, 'failover'],
  ])('KRaft, the new leader was %s', (_, eligible, reason) => {
    const polls = pollsOf(led(1, 0, [1]), led(-1, 1, []), led(2, 2, [2]))
    const { leaderChanges } = counted(polls, [1], 500, () => eligible)
    expect(leaderChanges).toEqual({ failover: 0, preferred: 0, unclean: 0, other: 0, [reason]: 1 })
  })

  it('are not called unclean if the ELR was read more than a second ago', () => {
    const polls = pollsOf(led(1, 0, [1]), led(2, 1, [2]))
    const reason = (ageMs: number) => counted(polls, [1], 500, () => ({ ids: [], ageMs })).leaderChanges
    expect(reason(1_000)).toMatchObject({ unclean: 1, failover: 0 })
    expect(reason(1_001)).toMatchObject({ unclean: 0, failover: 1 })
  })

  it('include an unclean election even if the previous leader is unknown', () => {
    const polls = pollsOf(led(-1, 4, [1]), led(2, 5, [2]))
    expect(counted(polls, [1]).leaderChanges).toMatchObject({ failover: 0, unclean: 1 })
    expect(changes(counted(pollsOf(led(-1, 4, [2]), led(2, 5, [2])), [1]))).toBe(0)
  })

  it('of a topic recreated between two polls are counted again once its epochs have stayed lower for a minute', () => {
    const polls = pollsOf(
      led(1, 7),
      ...Array.from({ length: 4 }, (_, i) => led(2, 0, i % 2 === 0 ? [2] : [2, 3])),
      led(3, 1, [3]),
    )
    expect(changes(counted(polls, [], 30_000))).toBe(1)
    expect(changes(counted(polls, [], 5_000))).toBe(0)
  })
})

describe('ISR changes', () => {
  it.each<[why: string, readonly Topics[], shrinks: number, expands: number]>([
    ['nothing', pollsOf(led(1, 0), led(1, 0)), 0, 0],
    ['another order', pollsOf(led(1, 0), led(1, 0, [3, 2, 1])), 0, 0],
    ['one left', pollsOf(led(1, 0), led(1, 0, [1, 2])), 1, 0],
    ['two left together: one shrink', pollsOf(led(1, 0), led(1, 0, [1])), 1, 0],
    ['one came back', pollsOf(led(1, 0, [1, 2]), led(1, 0)), 0, 1],
    ['one replaced another', pollsOf(led(1, 0, [1, 2]), led(1, 0, [1, 3])), 1, 1],
    ['left and came back', pollsOf(led(1, 0), led(1, 0, [1]), led(1, 0)), 1, 1],
    [
      'a lagging broker reports an old epoch',
      pollsOf(led(1, 0), led(2, 1, [2, 3]), led(1, 0), led(2, 1, [2, 3])),
      1,
      0,
    ],
    ['a new topic is no expansion', [{}, { t: [led(1, 0)] }], 0, 0],
  ])('%s', (_, polls, shrinks, expands) => {
    const { isrShrinks, isrExpands } = counted(polls)
    expect({ isrShrinks, isrExpands }).toEqual({ isrShrinks: shrinks, isrExpands: expands })
  })
})
