import { describe, expect, it } from 'vitest'
import { mapRows, type Reassignment } from '../../../../src/model/facts/topology.ts'
import {
  addingReplicas,
  judgeMoves,
  nothingAdded,
  presumeAdded,
  type Adding,
} from '../../../../src/engine/subjects/partitions/reassignments.ts'
import { topology, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'

const of = (specs: Readonly<Record<string, readonly PartitionSpec[]>>) => topology({ topics: specs }).partitions
const rows = (adding: Adding) => Object.fromEntries(adding)

describe('what a reassignment adds', () => {
  const partitions = of({
    a: [{ leader: 1, replicas: [1] }],
    b: [
      { leader: 1, replicas: [1, 2] },
      { leader: 1, replicas: [1] },
    ],
  })
  const listed = (...all: readonly Reassignment[]) => all

  it('is what Kafka lists, by row', () => {
    const adding = addingReplicas(partitions, listed({ topic: 'b', partition: 1, adding: [2, 3] }), nothingAdded)
    expect(rows(adding)).toEqual({ 2: [2, 3] })
  })

  it('a partition that the topology does not know is left out', () => {
    const strangers = listed({ topic: 'b', partition: 7, adding: [2] }, { topic: 'z', partition: 0, adding: [2] })
    expect(rows(addingReplicas(partitions, strangers, nothingAdded))).toEqual({})
  })

  it('includes the presumed replicas', () => {
    const presumed = new Map([
      [0, [9]],
      [2, [2]],
    ])
    expect(rows(addingReplicas(partitions, listed({ topic: 'b', partition: 1, adding: [2, 3] }), presumed))).toEqual({
      0: [9],
      2: [2, 3],
    })
    expect(rows(addingReplicas(partitions, [], presumed))).toEqual({ 0: [9], 2: [2] })
  })
})

describe('what is presumed to be added', () => {
  const all: PartitionSpec = { leader: 1, replicas: [1, 2] }
  const grown: PartitionSpec = { leader: 1, replicas: [3, 1, 2], isr: [1, 2] }
  const next = (before: Adding, previous: PartitionSpec, current: PartitionSpec) => {
    const [last, now] = [of({ t: [previous] }), of({ t: [current] })]
    return presumeAdded(before, last, mapRows(last.layout, now.layout), now)
  }
  const three: Adding = new Map([[0, [3]]])

  it.each<
    [why: string, before: Adding, previous: PartitionSpec, current: PartitionSpec, adding: object, isGrown: boolean]
  >([
    ['nothing, while nothing changes', nothingAdded, all, all, {}, false],
    ['a replica that has just appeared', nothingAdded, all, grown, { 0: [3] }, true],
    ['the same replica at the next poll', three, grown, grown, { 0: [3] }, false],
    ['nothing once the replica is in sync', three, grown, { ...grown, isr: [1, 2, 3] }, {}, false],
    ['nothing once the reassignment is cancelled', three, grown, all, {}, false],
    ['not an existing replica that fell out of the ISR', nothingAdded, all, { ...all, isr: [1] }, {}, false],
    [
      'not a replica that appears already in sync',
      nothingAdded,
      all,
      { leader: 1, replicas: [3, 1, 2], isr: [3, 1, 2] },
      {},
      false,
    ],
    ['a second new replica', three, grown, { leader: 1, replicas: [4, 3, 1, 2], isr: [1, 2] }, { 0: [4, 3] }, true],
  ])('%s', (_, before, previous, current, adding, isGrown) => {
    const { adding: found, grown: more } = next(before, previous, current)
    expect({ adding: rows(found), grown: more }).toEqual({ adding, grown: isGrown })
  })

  it('goes with its partition when topics come around it, and a new topic adds nothing', () => {
    const [last, now] = [of({ t: [grown] }), of({ a: [{ leader: 1, replicas: [1, 2], isr: [1] }], t: [grown] })]
    expect(rows(presumeAdded(three, last, mapRows(last.layout, now.layout), now).adding)).toEqual({ 1: [3] })
  })
})

it.each([
  ['the ACL is missing', { access: 'refused', partitions: [] }, undefined],
  ['nothing is moved', { access: 'granted', partitions: [] }, { partitions: 0, to: [] }],
  [
    'replicas are added to two brokers, and one partition only loses a replica',
    {
      access: 'granted',
      partitions: [
        { topic: 't', partition: 0, adding: [10, 4] },
        { topic: 't', partition: 1, adding: [4] },
        { topic: 'u', partition: 0, adding: [] },
      ],
    },
    { partitions: 3, to: [4, 10] },
  ],
] as const)('what is being moved: %s', (_, reported, moves) => {
  expect(judgeMoves(reported)).toEqual(moves)
})
