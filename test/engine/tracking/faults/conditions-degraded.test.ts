/** The conditions that rest on the verdicts about degraded brokers and the canary. */
import { describe, expect, it } from 'vitest'
import type { Degradation } from '../../../../src/engine/subjects/brokers/degraded.ts'
import type { CanaryCause } from '../../../../src/engine/subjects/canary/canary.ts'
import { nextConditions } from '../../../../src/engine/tracking/faults/conditions.ts'
import type { Judgement } from '../../../../src/engine/judgement.ts'
import { withMaintenance } from '../../../../src/engine/tracking/faults/maintenance.ts'
import type { ConditionName, ConditionState } from '../../../../src/engine/records/faults.ts'
import { down, liveness, offsets, topology, up, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const inSync: PartitionSpec = { leader: 1, replicas: [1, 2, 3] }
const without3: PartitionSpec = { ...inSync, isr: [1, 2] }

interface Moment {
  readonly partition?: PartitionSpec
  readonly dead?: number
  readonly isAdding?: boolean
  readonly catchUp?: 'shrinking' | 'not_shrinking' | 'unknown'
  readonly isDegraded?: boolean
  readonly canaryCause?: CanaryCause
  readonly isInMaintenance?: boolean
}

function factsOf({ partition = inSync, dead, isAdding, catchUp, isDegraded, canaryCause }: Moment) {
  const known = topology({ topics: { orders: [partition] } })
  const probe = (id: number) => (id === dead ? down() : up())
  const moving = isAdding === true ? [{ topic: 'orders', partition: 0, adding: [3] }] : []
  const { state } = new TestStore()
    .receives('topology', known)
    .receives('liveness', liveness({ 1: probe(1), 2: probe(2), 3: probe(3) }))
    .receives('reassignments', { access: 'granted', partitions: moving })
    .receives('offsets', offsets(known, 0))
  const degradation: Degradation = {
    brokers: new Map(isDegraded === true ? [[3, { reason: 'not_replicating', since: 0, partitions: 1 }]] : []),
    links: [],
    replicas: [],
    catchUp: new Map(catchUp === undefined ? [] : [[3, catchUp]]),
    throttle: undefined,
  }
  const failing = new Map(canaryCause === undefined ? [] : [[3, { cause: canaryCause, followers: [], since: 0 }]])
  const canary = { topic: 'canary', verified: [], failing, slow: new Map(), uncovered: [], setupProblem: undefined }
  const judgement: Judgement = { ...state.judgement, degradation, canary }
  return { ...state, judgement }
}

/** Plays each moment for its number of seconds, and returns the seconds in which the condition was overdue. */
function overdueSeconds(name: ConditionName, ...script: readonly (readonly [number, Moment])[]): readonly number[] {
  const overdue: number[] = []
  let conditions: readonly ConditionState[] = []
  let second = 0
  for (const [seconds, moment] of script) {
    const facts = factsOf(moment)
    const brokers = new Set(moment.isInMaintenance === true ? [3] : [])
    const maintenance = { brokers, controllers: new Set<string>(), zookeepers: new Set<string>() }
    for (const end = second + seconds; second < end; second++) {
      const at = { mono: second * 1_000, wall: second * 1_000 }
      const measured = nextConditions(conditions, facts.view, facts.judgement, at, () => true)
      conditions = withMaintenance(conditions, measured, { ...facts, at }, maintenance)
      if (conditions.some(({ condition, isOverdue }) => condition === name && isOverdue === true)) overdue.push(second)
    }
  }
  return overdue
}

describe('under_replicated', () => {
  const stuck: Moment = { partition: without3, catchUp: 'not_shrinking' }

  it.each<[string, Moment, number | undefined]>([
    ['all replicas are in sync', {}, undefined],
    ['the lag does not shrink', stuck, 120],
    ['the lag shrinks', { ...stuck, catchUp: 'shrinking' }, undefined],
    ['the progress is unknown', { ...stuck, catchUp: 'unknown' }, 900],
    ['the broker is down', { ...stuck, dead: 3 }, undefined],
    ['the leader is down', { ...stuck, dead: 1 }, undefined],
    ['there is no leader', { ...stuck, partition: { ...without3, leader: -1 } }, undefined],
    ['a reassignment of unknown progress', { ...stuck, isAdding: true, catchUp: 'unknown' }, undefined],
    ['a reassignment without progress', { ...stuck, isAdding: true }, 120],
    ['maintenance of unknown progress', { ...stuck, isInMaintenance: true, catchUp: 'unknown' }, undefined],
    ['maintenance without progress', { ...stuck, isInMaintenance: true }, 120],
  ])('%s', (_, moment, expected) => {
    expect(overdueSeconds('under_replicated', [1_000, moment])[0]).toBe(expected)
  })

  it('does not count the time before and during a restart', () => {
    expect(overdueSeconds('under_replicated', [5, stuck], [200, { ...stuck, dead: 3 }], [121, stuck])).toEqual([325])
  })

  it('stays overdue when the progress becomes unknown', () => {
    expect(overdueSeconds('under_replicated', [121, stuck], [2, { ...stuck, catchUp: 'unknown' }])).toEqual([
      120, 121, 122,
    ])
  })
})

it.each<[string, Moment, number | undefined]>([
  ['a healthy broker', {}, undefined],
  ['a degraded broker', { isDegraded: true }, 30],
  ['a degraded broker in maintenance', { isDegraded: true, isInMaintenance: true }, undefined],
])('broker_degraded: %s', (_, moment, expected) => {
  expect(overdueSeconds('broker_degraded', [100, moment])[0]).toBe(expected)
})

it.each<[CanaryCause, number | undefined]>([
  ['leader_not_writing', 45],
  ['waiting_for_follower', 45],
  ['not_read_back', 45],
  ['no_leader', undefined],
  ['leader_unreachable', undefined],
  ['under_min_isr', undefined],
])('writes_stalled: the canary fails with %s', (canaryCause, expected) => {
  expect(overdueSeconds('writes_stalled', [100, { canaryCause }])[0]).toBe(expected)
})
