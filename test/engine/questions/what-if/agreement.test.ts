/** The margin, may-stop and the next steps give one answer to "can this broker go?". */
import { describe, expect, it } from 'vitest'
import { nextSteps } from '../../../../src/answers/advice/next-steps.ts'
import { marginSuffix } from '../../../../src/answers/status/margin-text.ts'
import { decideStop, restartPlanOf } from '../../../../src/answers/may-stop/answers.ts'
import { described, kraftQuorum, replica } from '../../../../testbed/scenes/coordinators.ts'
import { withSymptoms } from '../../../support/degraded.ts'
import { configs, down, liveness, replicaEnds, up } from '../../../../testbed/scenes/facts.ts'
import { ReplicatingCluster } from '../../../support/replicating-cluster.ts'
import { cluster, everywhere, on, outcome } from '../../../../testbed/scenes/stops.ts'

const dir = (path: string, isOnline = true) => {
  return { path, isOnline, sizeBytes: undefined, totalBytes: undefined, usableBytes: undefined }
}

function replicating(minIsr: number): ReplicatingCluster {
  const model = new ReplicatingCluster()
  model.configs = configs({ t: minIsr })
  return model.run(60)
}

function withOfflineDirOnBroker1(model: ReplicatingCluster, seconds: number): ReplicatingCluster {
  const brokers = new Map([1, 2, 3].map((id) => [id, [dir('/a'), dir('/b', id !== 1)]]))
  for (let s = 0; s < seconds; s += 2) model.run(2).store.receives('disks', { brokers })
  return model
}

const restarts = ({ store }: ReplicatingCluster): readonly string[] =>
  nextSteps(store.state).flatMap(({ action, targets }) => (action === 'restart' ? targets.map(({ id }) => id) : []))

describe('the restart of a broker with an offline log directory', () => {
  it('is recommended and allowed while the other replicas work', () => {
    const model = withOfflineDirOnBroker1(replicating(2), 10)
    expect([restarts(model), outcome(model.store, 'broker=1')]).toEqual([['1'], 'yes'])
  })

  it.each([1, 2])('waits for a degraded member of the ISR, with min ISR %i', (minIsr) => {
    const model = withOfflineDirOnBroker1(replicating(minIsr).block('3<1 3<2'), 20)
    expect([model.named, model.partitions[0]?.isr.has(3)]).toEqual([{ 3: 'not_replicating' }, true])
    expect(restarts(model)).toEqual([])
    expect(outcome(model.store, 'broker=1')).toMatch(/^no /)
  })

  it('waits for a follower that fetches nothing from one leader', () => {
    const model = withOfflineDirOnBroker1(replicating(2).block('3<1'), 20)
    expect(restarts(model)).toEqual([])
    expect(outcome(model.store, 'broker=1')).toMatch(/^no /)
  })

  it('waits for a broker that was killed', () => {
    const model = replicating(2)
    model.probes.set(3, down())
    expect(restarts(withOfflineDirOnBroker1(model, 10))).toEqual([])
    expect(outcome(model.store, 'broker=1')).toMatch(/^no /)
  })
})

it.each([1, 2])('with a degraded member of the ISR and min ISR %i, no broker failure is tolerated', (minIsr) => {
  const { store } = replicating(minIsr).block('3<1 3<2').run(20)
  expect(outcome(store, 'broker=1')).toMatch(/^no /)
  expect(store.state.judgement.margins?.acksAll.all).toBe(0)
  expect(marginSuffix(store.state)).toContain('No redundancy left')
})

it('a degraded broker that is needed only because of an offline log directory may stop with accept=offline-replicas', () => {
  const store = cluster({ orders: [{ ...everywhere(2, [2, 3]), offline: [1] }] })
  const state = withSymptoms(store, { degraded: { 3: 'not_replicating' }, stalled: [0], ageMs: 60_000 })
  expect(nextSteps(state).filter(({ action }) => action === 'stop')).toEqual([])
  expect(decideStop(state, new URLSearchParams('broker=3'))?.answer.accept).toEqual(['offline-replicas'])
})

it('a replica whose lag stays unknown blocks the stop of its broker for a minute only', () => {
  const store = cluster({ orders: [everywhere(1, [1])] })
  const { topology, liveness: probes } = store.state.history
  const poll = () => {
    store.pass(2_000).receives('topology', topology).receives('liveness', probes)
    return store.receives('replicas', topology && replicaEnds(topology, { 1: [1_000] }))
  }
  expect(outcome(poll(), 'broker=3')).toBe('no unwritable')
  for (let i = 0; i < 30; i++) poll()
  expect(outcome(store, 'broker=3')).toBe('yes')
})

it('the margin of combined KRaft nodes is limited by their quorum', () => {
  const live = up({ kraft: true })
  const store = cluster(undefined, { minIsr: 1, states: liveness({ 1: live, 2: live, 3: live }) })
  const voters = [1, 2, 3].map((id) => replica(id, 5_000, 0))
  store.receives('quorum', { ...kraftQuorum([], described(voters)), fenced: new Set<number>() })
  expect(outcome(store, 'broker=1&broker=2')).toBe('no quorum')
  expect(store.state.judgement.margins).toMatchObject({ leader: { all: 1 }, acksAll: { all: 1 } })
})

it('a reload that turns the canary on gives the margin of a fresh start at once', () => {
  const { store } = cluster({ canary: [on(1), on(2), on(3)], orders: [everywhere(1)] })
  expect(marginSuffix(store.state)).toContain('Tolerates no broker failure')
  store.reconfigure({ bootstrapServers: ['kafka1:9092'], brokerRetentionMs: 86_400_000, canaryTopic: 'canary' })
  expect(marginSuffix(store.state)).toContain('Tolerates 1 broker failure')
  expect(store.state.judgement.risks).toEqual([])
})

it('the margin and the plan say when min ISR was read long ago', () => {
  const store = cluster()
  const { topology, liveness: probes, reassignments } = store.state.view
  const orders = { minInsyncReplicas: 2, uncleanElection: false, observedAt: store.now.mono }
  store.pass(150_000).receives('topology', topology?.value).receives('liveness', probes?.value)
  store
    .receives('reassignments', reassignments?.value)
    .receives('configs', configs({}, { topics: new Map([['orders', orders]]) }))
  expect(marginSuffix(store.state)).toContain('if min.insync.replicas has not changed in the last 3 minutes')
  expect(restartPlanOf(store.state).text).toContain('Topic configs were read up to')
})
