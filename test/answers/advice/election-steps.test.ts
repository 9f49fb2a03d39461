import { describe, expect, it } from 'vitest'
import { findingsOfAlert } from '../../../src/outputs/alerts/alert-text.ts'
import {
  down,
  liveness,
  offsets,
  replicaEnds,
  topology,
  up,
  type PartitionSpec,
} from '../../../testbed/scenes/facts.ts'
import { all, onlyAnswering, rf3, running, settingsOf, statusIn, stepsIn } from '../../support/outages.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

interface Outage {
  /**
   * The only member of the last ISR, which had 100 committed records. undefined if the exporter started too late to see
   * that ISR.
   */
  readonly last?: number
  /** The log end offset on each running broker. */
  readonly ends: Readonly<Record<number, number>>
  readonly eligible?: readonly number[]
  readonly epochsAhead?: number
  readonly others?: readonly PartitionSpec[]
}

/** A KRaft cluster in which t-0 has no leader and no ISR. */
function outage({ last, ends, eligible = [], epochsAhead = 0, others = [] }: Outage): TestStore {
  const probes = (ids: readonly number[]) =>
    liveness(Object.fromEntries(all.map((id) => [id, ids.includes(id) ? up({ kraft: true }) : down()])))
  const store = new TestStore().receives('liveness', probes(all))
  if (last !== undefined) {
    const before = topology({ topics: { t: [rf3(last, [last]), ...others] } })
    store.receives('topology', before).receives('offsets', offsets(before, store.now.mono))
  }
  const live = Object.keys(ends).map(Number)
  const dead = all.filter((id) => !live.includes(id))
  const after = topology({ brokers: live, topics: { t: [rf3(-1, [], dead), ...others] } })
  const leaderEpoch = (after.partitions.leaderEpoch[0] ?? 0) + epochsAhead
  store.pass(1_000).receives('topology', after).receives('liveness', probes(live))
  store.receives('configs', settingsOf({ minIsr: 2 }))
  const lists = Array.from(
    after.partitions.layout.partition,
    (id) => [id, { eligible, lastKnown: [], leaderEpoch }] as const,
  )
  store.receives('elr', { partitions: new Map([['t', new Map(lists)]]) })
  const byBroker = Object.fromEntries(Object.entries(ends).map(([id, end]) => [id, [end]]))
  return store.receives('replicas', replicaEnds(store.state.history.topology ?? after, byBroker, Number.NaN))
}

const elect = 'elect_leader t (no_eligible_leader)'
const reorder = 'reorder_replicas t (no_eligible_leader)'
const equal = { 1: 100, 2: 100, 3: 100 }

describe('a partition without an ISR', () => {
  it.each<[why: string, outage: Outage, step: string, advice: string]>([
    ['the first replica was in sync', { last: 1, ends: equal }, elect, 'unclean --topic t --partition 0`'],
    ['another replica was in sync', { last: 2, ends: { ...equal, 1: 40 } }, reorder, '"replicas":[2,1,3]'],
    ['reordering needs every broker', { last: 2, ends: { 1: 40, 2: 100 } }, `start 3 (down); ${reorder}`, 'Start'],
    ['a longer log may have diverged', { last: 2, ends: { ...equal, 1: 120 } }, reorder, '[2,1,3]'],
    ['the complete replica is down', { last: 2, ends: { 1: 40 } }, 'start 2 (awaited)', "Keep broker 2's disk"],
    ['it returned with an empty disk', { last: 1, ends: { 1: 0, 2: 40, 3: 90 } }, reorder, '[3,1,2]'],
    ['then a stopped one may have more', { last: 1, ends: { 1: 0, 2: 40 } }, 'start 3 (newest_records)', 'Start'],
    ['the last ISR is not known', { ends: equal }, elect, 'not known whether it has all'],
    ['then every replica is needed', { ends: { 1: 100, 2: 100 } }, 'start 3 (down)', 'Start'],
    ['an offset is missing', { ends: { ...equal, 2: Number.NaN } }, elect, 'first compare the replicas'],
    ['an eligible replica runs', { last: 1, ends: equal, eligible: [1] }, 'wait 1 (election)', 'can be elected leader'],
    [
      'an election has emptied the ELR',
      { last: 1, ends: equal, epochsAhead: 1 },
      'wait 1 (election)',
      'can be elected leader',
    ],
  ])('%s', (_, spec, step, advice) => {
    const store = outage(spec)
    expect(stepsIn(store).join('; ')).toBe(step)
    expect(statusIn(store).advice).toContain(advice)
  })

  it.each(['KafkaPartitionsLeaderless', 'KafkaPartitionsUnderMinIsr'])(
    'makes %s warn against lowering min ISR',
    (name) => {
      const { state } = outage({ last: 1, ends: { 3: 40 }, eligible: [1], others: [rf3(3, [3])] })
      expect(findingsOfAlert(state, name, {})[0]?.advice).toContain('Do not change min.insync.replicas')
    },
  )
})

describe('an election', () => {
  it('is forced only for named partitions, however many there are', () => {
    const { advice } = statusIn(outage({ ends: equal, others: Array.from({ length: 60 }, () => rf3(-1, [])) }))
    expect(advice).toMatch(/`for p in 0 1 [\d ]+ 49; do .* --topic t --partition \$p; done`/)
  })

  it('is not predicted for a replica that is offline on a running broker', () => {
    expect(stepsIn(running([rf3(-1, [2], [2])]))).toEqual(['check_broker 2 (replica_offline)'])
  })

  it('is awaited for a minute from the return of the broker, however long the outage was', () => {
    const t = [rf3(-1, [2])]
    const store = onlyAnswering(running([rf3(2, [2])]), [1, 3], t).pass(600_000)
    expect(stepsIn(onlyAnswering(store, all, t))).toEqual(['wait 2 (election)'])
    expect(stepsIn(onlyAnswering(store.pass(60_000), all, t))).toEqual(['replace_controller 1 (not_electing)'])
  })
})
