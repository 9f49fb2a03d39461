import { expect, it } from 'vitest'
import { DegradationJournal } from '../../../src/answers/journal/degradation.ts'
import type { State } from '../../../src/engine/store.ts'
import type { CanaryVerdict } from '../../../src/engine/subjects/canary/canary.ts'
import type { Judgement } from '../../../src/engine/judgement.ts'
import { down, layoutOf } from '../../../testbed/scenes/facts.ts'
import { ReplicatingCluster } from '../../support/replicating-cluster.ts'

function logged(states: readonly State[]): readonly object[] {
  const journal = new DegradationJournal()
  return states.flatMap((state) => journal.entries(state)).map(({ kind, fields }) => ({ kind, ...fields }))
}

function statesWith(...judgements: readonly Partial<Judgement>[]): readonly State[] {
  const { state } = new ReplicatingCluster().store
  return judgements.map((judgement) => ({ ...state, judgement: { ...state.judgement, ...judgement } }))
}

it('logs a degraded broker once, and its recovery only when it is up again', () => {
  const cluster = new ReplicatingCluster().block('3<1 3<2').run(60)
  cluster.unregistered.add(3)
  cluster.run(2).probes.set(3, down('refused'))
  const degraded = { kind: 'broker_degraded', broker: 3, reason: 'not_replicating', partitions: 4 }
  expect(logged(cluster.run(10).states)).toEqual([degraded])
  cluster.probes.clear()
  cluster.unregistered.clear()
  expect(logged(cluster.block('').run(4).states)).toEqual([degraded, { kind: 'broker_not_degraded', broker: 3 }])
})

it('logs a stuck link and its end', () => {
  expect(logged(new ReplicatingCluster().block('3<1').run(60).block('').run(4).states)).toEqual([
    { kind: 'replicas_stuck', replicas: 2, links: 'broker 3 from broker 1' },
    { kind: 'replicas_not_stuck' },
  ])
})

it('logs the start and the end of a stall, and nothing while it is unknown', () => {
  const layout = layoutOf({ a: [{}], b: [{}, {}] })
  const stalled = (...rows: number[]) => ({
    stalls: { layout, rows: Int32Array.from(rows), since: new Float64Array(rows.length) },
  })
  const states = statesWith(stalled(), stalled(0, 1, 2), stalled(1), { stalls: undefined }, stalled(1), stalled())
  expect(logged(states)).toEqual([
    { kind: 'writes_stalled', partitions: 3, topics: 'b (2), a (1)' },
    { kind: 'writes_resumed' },
  ])
})

it('logs no end of a stall while a degraded leader may still be losing writes', () => {
  const cluster = new ReplicatingCluster()
  const { layout } = cluster.store.state.judgement.partitions ?? { layout: layoutOf({}) }
  const stalled = { stalls: { layout, rows: Int32Array.of(0), since: Float64Array.of(0) } }
  const [degraded = cluster.store.state] = cluster.block('3<1 3<2').run(60).states.slice(-1)
  const brokers = new Map(
    [...(degraded.judgement.degradation?.brokers ?? [])].map(([id, how]) => [id, { ...how, isCommitting: false }]),
  )
  const degradation = degraded.judgement.degradation && { ...degraded.judgement.degradation, brokers }
  const inDoubt = { ...degraded, judgement: { ...degraded.judgement, degradation } }
  const kinds = (...states: readonly State[]) =>
    logged([...statesWith(stalled), ...states])
      .map((each) => JSON.stringify(each))
      .join()
  expect(kinds(inDoubt)).not.toContain('writes_resumed')
  expect(kinds(inDoubt, ...statesWith({}))).toContain('writes_resumed')
})

it('logs that the canary works again only after a verified write', () => {
  const silent: CanaryVerdict = {
    topic: 'c',
    verified: [],
    failing: new Map(),
    slow: new Map(),
    uncovered: [],
    setupProblem: undefined,
  }
  const failing: CanaryVerdict = { ...silent, failing: new Map([[1, { cause: 'no_leader', followers: [], since: 0 }]]) }
  const untilSilent = [{ canary: failing }, { canary: failing }, { canary: silent }]
  const failure = { kind: 'canary_fails', broker: 1, cause: 'no_leader' }
  expect(logged(statesWith(...untilSilent))).toEqual([failure])
  expect(logged(statesWith(...untilSilent, { canary: { ...silent, verified: [1, 2] } }))).toEqual([
    failure,
    { kind: 'canary_works', broker: 1 },
  ])
})
