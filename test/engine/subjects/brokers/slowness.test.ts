import { describe, expect, it } from 'vitest'
import { nextSteps } from '../../../../src/answers/advice/next-steps.ts'
import { judgeStop } from '../../../../src/answers/may-stop/may-stop.ts'
import { findingsOf, headlineOf } from '../../../../src/answers/status/findings.ts'
import { finalFindings } from '../../../../src/commands/check/uncertainties.ts'
import { responseTimes } from '../../../../src/engine/questions/brokers/response-times.ts'
import { steadyUntil } from '../../../../src/engine/steady.ts'
import type { State } from '../../../../src/engine/store.ts'
import { judgeUnanswered } from '../../../../src/engine/subjects/brokers/unanswered.ts'
import type { SlowResponses } from '../../../../src/model/facts/response-times.ts'
import { stopOf } from '../../../../src/model/records/turns.ts'
import { down, liveness, offsets, textOf, topology, up } from '../../../../testbed/scenes/facts.ts'
import { withSymptoms } from '../../../support/degraded.ts'
import { ReplicatingCluster } from '../../../support/replicating-cluster.ts'

const overloaded = { probeMs: 2_600, offsetsMs: 2_700 }

function slowOn(ids: readonly number[], times: SlowResponses = overloaded): ReplicatingCluster {
  const cluster = new ReplicatingCluster().run(20)
  for (const id of ids) cluster.slow.set(id, times)
  return cluster
}

const conditionOf = ({ conditions }: State, name: string, id = 2) =>
  conditions.find(({ condition, broker }) => condition === name && broker === String(id))
const alerts = ({ store }: ReplicatingCluster) => conditionOf(store.state, 'broker_degraded')?.isOverdue

/** The objections of may-stop that are about slow brokers. */
function slowObjections({ store }: ReplicatingCluster, id: number): readonly string[] {
  const { against } = judgeStop(store.state, stopOf([{ kind: 'broker', id: String(id) }]))
  return against
    .filter(({ cause }) => cause.startsWith('slow'))
    .map(({ cause, brokers }) => `${cause} ${brokers?.join()}`)
}

it('`check` has one finding for brokers that became slow one after the other', () => {
  const cluster = slowOn([1, 2]).run(35)
  cluster.slow.set(3, overloaded)
  const { state } = cluster.run(5).store
  const nothingMissing = {
    withheld: new Set<never>(),
    late: [],
    refused: [],
    isCutShort: false,
    hasSparedBrokers: false,
  }
  const texts = finalFindings(findingsOf(state), { state, zookeeperServers: [], ...nothingMissing }).map(
    ({ text }) => text,
  )
  expect(texts.filter((text) => text.includes('slowly'))).toEqual([
    'Brokers 1, 2 and 3 respond slowly (up to 2.6 s for a request).',
  ])
})

describe('a slow broker', () => {
  it.each<[why: string, times: SlowResponses, measured: string]>([
    ['its probes need over a second', overloaded, '2.6 s for a request'],
    ['its offsets need over 10 s', { offsetsMs: 11_000 }, '11 s for offsets'],
  ])('is a warning after 30 s if %s', (_, times, measured) => {
    const cluster = slowOn([2], times).run(30)
    expect([cluster.named, alerts(cluster), slowObjections(cluster, 1)]).toEqual([{}, false, ['slow_response 2']])
    expect(steadyUntil(cluster.store.state)).toBe(-Infinity)
    cluster.run(2)
    expect([cluster.named, alerts(cluster)]).toEqual([{ 2: 'slow' }, true])
    expect([slowObjections(cluster, 1), slowObjections(cluster, 2)]).toEqual([['slow_broker 2'], []])
    expect(headlineOf(cluster.store.state)).toEqual({
      level: 'warning',
      summary: `Serving, but broker 2 responds slowly (up to ${measured}).`,
      advice: 'Check the load (CPU, disk, garbage collection) and the network of broker 2.',
    })
    cluster.slow.clear()
    expect([cluster.run(12).named, alerts(cluster), slowObjections(cluster, 1)]).toEqual([{}, false, []])
  })

  it('is one finding and one step together with the other slow brokers', () => {
    const cluster = slowOn([1, 2, 3])
    cluster.slow.set(3, { probeMs: 4_000 })
    const { state } = cluster.run(32).store
    expect(findingsOf(state).flatMap(({ severity, text }) => (severity === 'note' ? [] : [text]))).toEqual([
      'Serving, but brokers 1, 2 and 3 respond slowly (up to 4 s for a request).',
    ])
    expect(nextSteps(state).map(({ action, targets }) => [action, targets.length])).toEqual([['check_broker', 3]])
  })

  it('is detected even if it responds promptly between slow periods', () => {
    const cluster = slowOn([])
    for (let i = 0; i < 5; i++) {
      cluster.slow.clear()
      cluster.run(6).slow.set(2, overloaded)
      cluster.run(8)
    }
    expect([cluster.named, alerts(cluster)]).toEqual([{ 2: 'slow' }, true])
  })

  it('is down while it hangs, and its alert lasts through a short hang', () => {
    const cluster = slowOn([2]).run(32)
    cluster.probes.set(2, down('hung'))
    expect([cluster.run(2).named, alerts(cluster)]).toEqual([{}, undefined])
    expect(conditionOf(cluster.store.state, 'broker_down')?.holds).toBe(true)
    cluster.probes.clear()
    expect([cluster.run(2).named, alerts(cluster)]).toEqual([{ 2: 'slow' }, true])
  })

  it('is not called slow right after its process has restarted', () => {
    const cluster = slowOn([2]).run(32)
    cluster.probes.set(2, down('refused'))
    cluster.run(2).probes.clear()
    expect(cluster.run(2).named).toEqual({})
  })

  it('stays degraded without metadata, which leaves the other brokers unknown', () => {
    const cluster = slowOn([2]).run(32)
    const { store } = cluster
    for (let i = 0; i < 60; i++) store.pass(1_000).receives('liveness', store.state.history.liveness)
    expect([store.state.judgement.hasMetadata, cluster.named, alerts(cluster)]).toEqual([false, { 2: 'slow' }, true])
    expect(conditionOf(store.state, 'broker_degraded', 1)?.holds).toBeUndefined()
  })

  it('explains why its offsets have not been read yet', () => {
    const { store } = slowOn([2]).run(2)
    for (let i = 0; i < 6; i++) {
      const fact = offsets(store.state.history.topology ?? topology(), store.pass(1_000).now.mono)
      fact.answeredBy.fill(-1, 2, 4)
      store.receives('liveness', store.state.history.liveness).receives('offsets', fact)
    }
    expect(headlineOf(store.state)).toEqual({
      level: 'unknown',
      summary: 'Not known yet whether writes succeed: broker 2 responds slowly (up to 2.6 s for a request).',
      advice: 'Check the load (CPU, disk, garbage collection) and the network of broker 2.',
    })
  })

  it.each([
    ['offsets', 40_000],
    ['configs', 5_000],
  ] as const)('gets extra time for a request for %s only if its responses to those are slow', (subject, noticedAt) => {
    const address = textOf(2)
    const facts = {
      ...liveness({ 2: up() }),
      slow: new Map([[address, { offsetsMs: 11_000 }]]),
      unanswered: new Map([[address, [{ subject, since: 0 }]]]),
    }
    expect([noticedAt - 1, noticedAt].map((now) => judgeUnanswered(facts, address, now)?.isNoticed)).toEqual([
      false,
      true,
    ])
  })

  it('gets no advice to stop it while its probes are slow', () => {
    const cluster = slowOn([3])
    const roles = { stalled: [0], degraded: { 3: 'not_replicating' } } as const
    const actions = () => nextSteps(withSymptoms(cluster.run(12).store, roles)).map(({ action }) => action)
    expect(actions()).toEqual(['check_broker'])
    cluster.slow.clear()
    expect(actions()).toEqual(['stop', 'check_broker'])
  })

  it('does not hide a broker that replicates nothing', () => {
    expect(slowOn([1, 2, 3]).run(32).block('3<1 3<2').run(24).named).toEqual({
      1: 'slow',
      2: 'slow',
      3: 'not_replicating',
    })
  })
})

describe('no broker is slow', () => {
  it('if its offsets need some seconds', () => {
    const cluster = slowOn([2], { offsetsMs: 9_000 }).run(60)
    expect([cluster.everNamed, slowObjections(cluster, 1)]).toEqual([[], []])
  })

  it('because of old, slow offset responses from a broker that no longer leads a partition', () => {
    const cluster = new ReplicatingCluster('123 321')
    cluster.slow.set(2, { offsetsMs: 11_000 })
    expect(cluster.run(60).everNamed).toEqual([])
  })

  it('after a long GC pause every minute', () => {
    const cluster = slowOn([])
    for (let i = 0; i < 10; i++) {
      cluster.slow.set(2, { probeMs: 15_000 })
      cluster.run(4).slow.clear()
      cluster.run(56)
    }
    expect(cluster.everNamed).toEqual([])
  })
})

it('has the response time of each broker that is up and has been measured', () => {
  const cluster = slowOn([])
  const measured = new Map([
    [textOf(1), 3],
    [textOf(2), 2_500],
  ])
  cluster.store.receives('liveness', { ...liveness({ 1: up(), 2: down('hung'), 3: up() }), responseTimes: measured })
  expect([...responseTimes(cluster.store.state)]).toEqual([[1, 3]])
})
