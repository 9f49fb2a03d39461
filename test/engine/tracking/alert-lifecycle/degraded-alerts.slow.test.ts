/** Direct alerts for stalled writes, degraded brokers and the canary, from given conditions and verdicts. */
import { describe, expect, it } from 'vitest'
import {
  isFiring,
  nextAlerts,
  withInherited,
  type Alert,
} from '../../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import type { State } from '../../../../src/engine/store.ts'
import type { CanaryVerdict } from '../../../../src/engine/subjects/canary/canary.ts'
import type { ConditionName, ConditionState } from '../../../../src/engine/records/faults.ts'
import { liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const readings = {
  false: { holds: false, isOverdue: false, heldSince: undefined },
  new: { holds: true, isOverdue: false, heldSince: 0 },
  overdue: { holds: true, isOverdue: true, heldSince: 0 },
  planned: { holds: true, isOverdue: false, heldSince: 0, plannedAt: 0 },
  unknown: { holds: undefined, isOverdue: undefined, heldSince: undefined },
  unknownAfterTrue: { holds: undefined, isOverdue: undefined, heldSince: 0 },
}

function is(condition: ConditionName, reading: keyof typeof readings, broker = ''): ConditionState {
  return { condition, broker, kind: '', since: readings[reading].heldSince, ...readings[reading] }
}

type Change = (state: State) => State
type Phase = readonly [seconds: number, change: Change]

const having =
  (...conditions: readonly ConditionState[]): Change =>
  (state) => ({ ...state, conditions })

/** The firing alerts after each phase, in a cluster whose metadata is healthy and whose offsets are monitored. */
function firingAfter(phases: readonly Phase[], inherited: readonly Alert['name'][] = []): readonly string[] {
  const store = new TestStore()
  const earlier = inherited.map((name) => ({ name, labels: {}, startsAt: store.now.wall }))
  let alerts = withInherited([], earlier, store.now)
  return phases.map(([seconds, change]) => {
    for (let second = 0; second < seconds; second += 5) {
      store.tick(5_000).receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
      store.receives('topology', topology({ topics: { orders: [{ leader: 1, replicas: [1, 2, 3] }] } }))
      alerts = nextAlerts(alerts, change(store.state), store.now)
    }
    return alerts
      .filter(isFiring)
      .map(({ name, labels }) => [name, ...Object.values(labels)].join(' '))
      .join(', ')
  })
}

describe('KafkaAcksAllWritesStalled', () => {
  const name = 'KafkaAcksAllWritesStalled'
  type Reading = keyof typeof readings
  const stall = (isr: Reading, stalled: Reading) => having(is('unreachable_isr', isr), is('writes_stalled', stalled))

  it.each<[string, Reading, Reading, string]>([
    ['waits out a failover', 'new', 'new', ''],
    ['fires for a stall while all brokers respond', 'false', 'overdue', name],
    ['fires for an unreachable replica of an idle partition', 'overdue', 'false', name],
    ['fires once for both', 'overdue', 'overdue', name],
    ['is not delayed by a second condition that is new', 'overdue', 'new', name],
    ['is not hidden by maintenance that explains only one condition', 'planned', 'overdue', name],
  ])('%s', (_, isr, stalled, expected) => {
    expect(firingAfter([[5, stall(isr, stalled)]])).toEqual([expected])
  })

  it.each<[string, Reading, Reading, string]>([
    ['resolves when both conditions are false', 'false', 'false', ''],
    ['resolves if the unknown condition was never true', 'false', 'unknown', ''],
    ['keeps firing while a stall is unknown, however healthy the metadata', 'false', 'unknownAfterTrue', name],
  ])('%s', (_, isr, stalled, expected) => {
    const phases: readonly Phase[] = [
      [5, stall('overdue', 'overdue')],
      [600, stall(isr, stalled)],
    ]
    expect(firingAfter(phases)).toEqual([name, expected])
  })

  it('of an earlier process resolves only once stalls are known', () => {
    const phases: readonly Phase[] = [
      [120, stall('false', 'unknown')],
      [40, stall('false', 'false')],
    ]
    expect(firingAfter(phases, [name])).toEqual([name, ''])
  })
})

describe('KafkaBrokerDegraded', () => {
  const name = 'KafkaBrokerDegraded 3'
  const degraded = (reading: keyof typeof readings) => having(is('broker_degraded', reading, '3'))

  it('resolves 75 s after the symptom has gone, like every alert', () => {
    const phases: readonly Phase[] = [
      [5, degraded('overdue')],
      [75, degraded('false')],
      [5, degraded('false')],
    ]
    expect(firingAfter(phases)).toEqual([name, name, ''])
  })

  it('stays one alert if the symptom returns within that time', () => {
    const phases: readonly Phase[] = [
      [5, degraded('overdue')],
      [60, degraded('false')],
      [25, degraded('new')],
    ]
    expect(firingAfter(phases)).toEqual([name, name, name])
  })
})

describe('one cause is one alert', () => {
  const degraded = is('broker_degraded', 'overdue', '3')
  const outOfSync = (broker: string) => is('under_replicated', 'overdue', broker)

  it.each<[string, readonly ConditionState[], string]>([
    ['replicas without a known cause', [outOfSync('2')], 'KafkaPartitionsUnderReplicated 2'],
    ['the followers of an isolated broker', [degraded, outOfSync('1'), outOfSync('2')], 'KafkaBrokerDegraded 3'],
    ['a degraded broker that stops responding', [degraded, is('broker_down', 'overdue', '3')], 'KafkaBrokerDegraded 3'],
    [
      'another broker that is down is another cause',
      [degraded, is('broker_down', 'overdue', '1')],
      'KafkaBrokerDown 1, KafkaBrokerDegraded 3',
    ],
    [
      'an unregistered broker explains only its own replicas',
      [is('broker_unregistered', 'overdue', '1'), outOfSync('1'), outOfSync('2')],
      'KafkaBrokerUnregistered 1, KafkaPartitionsUnderReplicated 2',
    ],
  ])('%s', (_, conditions, expected) => {
    expect(firingAfter([[5, having(...conditions)]])).toEqual([expected])
  })
})

describe('the canary', () => {
  const withCanary =
    (setupProblem: CanaryVerdict['setupProblem']): Change =>
    (state) => {
      const canary = { topic: 'canary', verified: [], failing: new Map(), slow: new Map(), uncovered: [], setupProblem }
      return { ...state, judgement: { ...state.judgement, canary } }
    }

  it('warns of a lasting setup problem, until a fresh verdict has none', () => {
    const name = 'KafkaHaCanaryNotWorking denied'
    const phases: readonly Phase[] = [
      [290, withCanary('denied')],
      [20, withCanary('denied')],
      [120, (state) => state],
      [90, withCanary(undefined)],
    ]
    expect(firingAfter(phases)).toEqual(['', name, name, ''])
  })

  it('alerts on lost records at once, and for an hour', () => {
    let lostAt: number | undefined
    const afterLoss: Change = (state) => {
      lostAt ??= state.at.wall
      return { ...state, history: { ...state.history, canary: { ...state.history.canary, lostAt } } }
    }
    const name = 'KafkaCanaryRecordsLost'
    const phases = [5, 3_590, 100].map((seconds): Phase => [seconds, afterLoss])
    expect(firingAfter(phases)).toEqual([name, name, ''])
  })
})
