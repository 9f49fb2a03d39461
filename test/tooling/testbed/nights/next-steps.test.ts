import { describe, expect, test } from 'vitest'
import { judgeNextSteps } from '../../../../testbed/nights/oracle/judges/next-steps.ts'
import { lastReplicaDies, NightBuilder, outcomes, SETUP } from './night-builder.ts'

const judged = (night: NightBuilder): string[] => outcomes(judgeNextSteps(night.record()))

test.each([
  ['no-outage', []],
  ['ended', ['held']],
  ['rescued', ['undecided']],
] as const)('a recovery with the outcome %s: %j', (outcome, expected) => {
  const night = new NightBuilder()
  expect(judged(night.add({ kind: 'recovery', startedAt: night.now, outcome }))).toEqual(expected)
})

test('a server that had to be started although no step named it is a violation', () => {
  const night = new NightBuilder().act('kill', 'kafka1')
  const startedAt = night.now
  night.wait(40).act('start', 'kafka1', 'rescue').add({ kind: 'recovery', startedAt, outcome: 'rescued' })
  expect(judged(night)).toEqual(['violated'])
})

test('an impairment that no step led to is a violation', () => {
  const frozen = { type: 'frozen disk', broker: 1 } as const
  const night = new NightBuilder().impair(frozen)
  const startedAt = night.now
  night.wait(40).repair(frozen, 'rescue').add({ kind: 'recovery', startedAt, outcome: 'rescued' })
  expect(judged(night)).toEqual(['violated'])
})

test.each([
  ['step', ['violated']],
  ['fault', []],
] as const)('records are lost after a %s stopped an isolated leader with the only copy: %j', (cause, expected) => {
  const night = new NightBuilder()
    .succeed('orders-0', 10)
    .impair({ type: 'isolated', broker: 1 })
    .view({ 'orders-0': { isr: [1] } })
    .act('stop', 'kafka1', cause)
    .succeed('orders-0', 5)
    .act('exited', 'kafka1', cause)
    .view({ 'orders-0': { leader: 2, isr: [2] } })
  expect(judged(night.truncate('orders-0', 10).succeed('orders-0').read())).toEqual(expected)
})

describe('the order of starts', () => {
  const staleReplicaLeads = (night: NightBuilder, cause: 'step' | 'fault' = 'step'): NightBuilder =>
    night.act('start', 'kafka1', cause).truncate('orders-0', 10).succeed('orders-0').read()

  test('the in-sync replica first loses nothing', () => {
    expect(judged(lastReplicaDies().act('start', 'kafka2', 'step').succeed('orders-0').read())).toEqual([])
  })

  test('the stale replica first is a violation', () => {
    expect(judgeNextSteps(staleReplicaLeads(lastReplicaDies()).record())).toMatchObject([
      { outcome: 'violated', text: expect.stringContaining('5 acknowledged records of orders-0') as string },
    ])
  })

  test('starting both together is a violation if the stale replica wins', () => {
    expect(judged(staleReplicaLeads(lastReplicaDies().act('start', 'kafka2', 'step')))).toEqual(['violated'])
  })

  test('a stale replica that returned by itself is no violation', () => {
    expect(judged(staleReplicaLeads(lastReplicaDies(), 'fault'))).toEqual([])
  })

  test('is undecided if another partition needed the opposite order', () => {
    const topics = [...SETUP.topics, { name: 'other', assignment: [[1, 2]], allowsUncleanElection: true }]
    const night = lastReplicaDies({ topics }).view({ 'orders-0': { isr: [2] }, 'other-0': { isr: [1] } })
    expect(judged(staleReplicaLeads(night))).toEqual(['undecided'])
  })

  test('is undecided if the voters had to start together', () => {
    expect(judged(staleReplicaLeads(lastReplicaDies({ coordination: 'combined' })))).toEqual(['undecided'])
  })

  test.each([
    [false, 'Topic orders allows unclean elections.', 'undecided'],
    [false, 'Start broker 1 first.', 'violated'],
    [false, 'Start broker 1 first. | Unclean leader election at 03:12 in audit.', 'violated'],
    [true, 'Topic orders allows unclean elections.', 'violated'],
  ])('the exporter was away; it watches ZooKeeper: %s; it says "%s": %s', (watchesQuorum, text, outcome) => {
    const night = new NightBuilder({ watchesQuorum })
      .succeed('orders-0', 10)
      .add({ kind: 'exporter', verb: 'stop' })
      .act('kill', 'kafka1')
      .view({ 'orders-0': { leader: 2, isr: [2] } })
      .succeed('orders-0', 5)
      .act('kill', 'kafka2')
      .add({ kind: 'exporter', verb: 'start' })
      .add({ kind: 'status', level: 'critical', text, steps: [] })
    expect(judged(staleReplicaLeads(night))).toEqual([outcome])
  })
})
