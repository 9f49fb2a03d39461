import { describe, expect, it } from 'vitest'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import { planRestarts } from '../../../src/answers/may-stop/restart-plan.ts'
import { worstFailures } from '../../../src/engine/questions/what-if/worst-failures.ts'
import { hiddenLeader, type Offsets } from '../../../src/model/facts/topology.ts'
import { stopOf } from '../../../src/model/records/turns.ts'
import type { State } from '../../../src/engine/store.ts'
import { takeTurn } from '../../../src/answers/turns/turns.ts'
import { findingsOfAlert } from '../../../src/outputs/alerts/alert-text.ts'
import { headlineOf } from '../../../src/answers/status/findings.ts'
import { statusOf } from '../../../src/answers/status/status.ts'
import { decideStop } from '../../../src/answers/may-stop/answers.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  notServing,
  replica,
} from '../../../testbed/scenes/coordinators.ts'
import { withSymptoms, type Symptoms } from '../../support/degraded.ts'
import { down, liveness, offsets, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { rf3, running, wholeVerdict } from '../../support/outages.ts'
import { cluster, everywhere, on } from '../../../testbed/scenes/stops.ts'
import { wordingOf } from '../../support/wording.ts'

const inSync = [everywhere(1), everywhere(2), everywhere(3)]
/** The other leaders have removed broker 3 from their ISRs. */
const without3 = [everywhere(1, [1, 2]), everywhere(2, [1, 2]), everywhere(3)]
/** Broker 3 has also shrunk its own ISR to itself. */
const split = [everywhere(1, [1, 2]), everywhere(2, [1, 2]), everywhere(3, [3])]
const behind3 = [everywhere(1, [1, 2]), everywhere(2, [1, 2])]
const hung3 = { states: liveness({ 1: up(), 2: up(), 3: down('hung') }) }

const state =
  (orders: readonly PartitionSpec[], symptoms: Symptoms, spec?: Parameters<typeof cluster>[1]) => (): State =>
    withSymptoms(cluster({ orders }, spec), symptoms)

const throttle = (isLeftOver: boolean | undefined): Symptoms => ({
  throttle: {
    brokers: new Map([1, 2, 3].map((id) => [id, 1_024])),
    topics: ['orders'],
    isLeftOver,
    keys: {
      brokers: new Map([
        [1, ['leader.replication.throttled.rate']],
        [2, ['leader.replication.throttled.rate']],
        [3, ['follower.replication.throttled.rate']],
      ]),
      topics: new Map(),
    },
  },
  catchUp: new Map([[3, 'not_shrinking']]),
})

function stepsOf(situation: State): string {
  return nextSteps(situation)
    .map(({ action, targets, reason }) => `${action} ${targets.map(({ id }) => id).join('&')} (${reason})`)
    .join('; ')
}

const answerOf = (situation: State, query: string) => decideStop(situation, new URLSearchParams(query))?.answer

function outcomeOf(situation: State, query: string): string {
  const { answer, reasons = [] } = answerOf(situation, query) ?? {}
  return [answer, ...new Set(reasons.filter(({ isAccepted }) => !isAccepted).map(({ reason }) => reason))].join(' ')
}

type Case = readonly [why: string, state: () => State, level: string, steps: string, stop3: string, stop1: string]

const kill3 = 'kill 3 (not_writing); check_broker 3 (not_writing)'
const stop3 = 'stop 3 (not_replicating); check_broker 3 (not_replicating)'
const check3 = 'check_broker 3 (not_replicating)'
const needs3 = 'no unwritable not-replicating'

const cases: readonly Case[] = [
  ['the canary verifies every broker', state(inSync, { verified: [1, 2, 3] }), 'ok', '', 'yes', 'yes'],
  ['the canary does not cover a broker', state(inSync, { verified: [1, 2], uncovered: [3] }), 'ok', '', 'yes', 'yes'],
  ['a write of the canary is overdue', state(inSync, { verified: [1, 2] }), 'ok', '', 'yes', 'yes'],
  [
    'an isolated broker is first named only as a follower',
    state(without3, { stalled: [2], degraded: { 3: 'not_replicating' } }),
    'critical',
    check3,
    'no only-copy',
    needs3,
  ],
  [
    'writes stall, and no cause is known',
    state(inSync, { stalled: [0] }),
    'critical',
    'wait 1 (stalled)',
    'no not-replicating',
    'no not-replicating',
  ],
  [
    'only the canary fails',
    state(inSync, { failing: { 2: 'waiting_for_follower' } }),
    'critical',
    'wait 2 (stalled)',
    'no not-replicating',
    'no not-replicating',
  ],
  [
    'a disk hangs, and other replicas are in sync',
    state(inSync, { stalled: [0, 1], degraded: { 3: 'not_writing' } }),
    'critical',
    kill3,
    'yes',
    needs3,
  ],
  [
    'a disk hangs, and the stalls have ended',
    state(without3, { degraded: { 3: 'not_writing' } }),
    'critical',
    kill3,
    'yes',
    needs3,
  ],
  [
    'a hung disk has used up the request threads',
    state(without3, { degraded: { 3: 'not_replicating' } }, hung3),
    'critical',
    'kill 3 (not_replicating); check_broker 3 (not_replicating)',
    'yes',
    'no unwritable not-replicating',
  ],
  [
    'a hung disk has the only complete copy',
    state(split, { degraded: { 3: 'not_writing' } }, { minIsr: 1 }),
    'critical',
    'check_broker 3 (not_writing)',
    'no leaderless',
    'yes',
  ],
  [
    'a hung disk has a partition with one replica, which is unwritable anyway',
    state([...without3, on(3)], { degraded: { 3: 'not_writing' } }),
    'critical',
    kill3,
    'yes',
    needs3,
  ],
  [
    'a follower that fetches nothing blocks writes',
    state(inSync, { stalled: [0, 1], degraded: { 3: 'not_replicating' } }, { minIsr: 1 }),
    'critical',
    stop3,
    'yes',
    'no not-replicating',
  ],
  [
    'it has left the ISRs, and nothing shows that it writes as a leader',
    state(without3, { degraded: { 3: 'not_replicating' } }),
    'unknown',
    stop3,
    'yes',
    needs3,
  ],
  [
    'it has left the ISRs, and the canary verifies it',
    state(without3, { degraded: { 3: 'not_replicating' }, verified: [1, 2, 3] }),
    'warning',
    check3,
    'yes',
    needs3,
  ],
  [
    'it has left the ISRs, and commits records as a leader',
    state(without3, { degraded: { 3: 'not_replicating' }, details: { isCommitting: true } }),
    'warning',
    check3,
    'yes',
    needs3,
  ],
  [
    'an isolated leader has not managed to shrink its ISR in a minute',
    state(without3, { stalled: [2], degraded: { 3: 'isolated' }, details: { since: 0 } }),
    'critical',
    'stop 3 (isolated); check_network 3 (isolated)',
    'yes',
    needs3,
  ],
  [
    'a killed broker keeps its sockets open on a hung disk',
    state(behind3, { stopped: new Map([[3, 'not_replicating']]) }, { ...hung3, brokers: [1, 2] }),
    'warning',
    'repair 3 (not_replicating); start 3 (down)',
    'yes',
    'no unwritable',
  ],
  [
    'its stop would take a partition offline that may still work',
    state([...without3, on(3)], { degraded: { 3: 'not_replicating' } }),
    'unknown',
    check3,
    'no single-replica',
    needs3,
  ],
  [
    'an isolated leader is about to shrink its ISR',
    state(inSync, { stalled: [0, 1, 2], degraded: { 3: 'isolated' } }),
    'critical',
    'check_network 3 (isolated)',
    'no only-copy',
    needs3,
  ],
  [
    'an isolated leader has shrunk its ISR to itself',
    state(split, { degraded: { 3: 'isolated' } }),
    'critical',
    'check_network 3 (isolated)',
    'no leaderless',
    'no unwritable',
  ],
  [
    'a leader advertises a wrong address',
    state([everywhere(1), everywhere(3, [3])], { degraded: { 3: 'not_fetched_from' } }),
    'critical',
    'check_network 3 (not_fetched_from); check_settings 3 (not_fetched_from)',
    'no only-copy',
    needs3,
  ],
  [
    'a slow broker still counts as a replica',
    state(inSync, { degraded: { 3: 'slow' } }),
    'warning',
    'check_broker 3 (slow)',
    'yes',
    'yes',
  ],
  [
    'a flapping broker does not count towards min ISR',
    state(inSync, { degraded: { 3: 'isr_flapping' } }),
    'warning',
    'check_broker 3 (isr_flapping)',
    'yes',
    'no unwritable',
  ],
  [
    'one link is broken',
    state(inSync, { stalled: [0], links: [{ follower: 3, leader: 1, partitions: 1, since: 0 }] }),
    'critical',
    'check_network 3&1 (link)',
    'yes',
    'no not-replicating',
  ],
  [
    'one replica is stuck',
    state([everywhere(1, [1, 2]), everywhere(2)], {
      replicas: [{ topic: 'orders', partition: 0, follower: 3, leader: 1, isInSync: false, since: 0 }],
    }),
    'warning',
    'check_broker 3 (stuck_replica)',
    'yes',
    'no unwritable',
  ],
  [
    'the lag shrinks',
    state(behind3, { catchUp: new Map([[3, 'shrinking']]) }),
    'warning',
    'wait 3 (catching_up)',
    'yes',
    'no unwritable',
  ],
  [
    'the lag does not shrink',
    state(behind3, { catchUp: new Map([[3, 'not_shrinking']]) }),
    'warning',
    'check_broker 3 (not_catching_up)',
    'yes',
    'no unwritable',
  ],
  ['the trend of the lag is not known', state(behind3, {}), 'warning', 'wait 3 (out_of_sync)', 'yes', 'no unwritable'],
  [
    'a throttle was left behind',
    state(behind3, throttle(true)),
    'warning',
    'remove_throttle 1&2&3 (throttled)',
    'yes',
    'no unwritable',
  ],
  [
    'a reassignment needs the throttle',
    state(behind3, throttle(false)),
    'warning',
    'wait 1&2&3 (throttled)',
    'yes',
    'no unwritable',
  ],
  [
    'a reassignment may need the throttle',
    state(behind3, throttle(undefined)),
    'warning',
    'wait 1&2&3 (throttled)',
    'yes',
    'no unwritable',
  ],
  [
    'a leader does not admit a follower that has every record',
    state([everywhere(2, [1, 2])], {
      notAdmitted: [{ follower: 3, leader: 2, partitions: 1, since: 0 }],
      catchUp: new Map([[3, 'not_shrinking']]),
    }),
    'warning',
    'check_broker 2 (isr_not_expanding)',
    'yes',
    'no unwritable',
  ],
  [
    'a link flaps, and is in sync now',
    state(inSync, { links: [{ follower: 1, leader: 3, partitions: 1, since: 0, isFlapping: true }] }),
    'warning',
    'check_network 1&3 (link)',
    'yes',
    'yes',
  ],
  [
    'the followers of one leader flap',
    state(inSync, { degraded: { 3: 'isr_flapping' }, details: { asLeader: true } }),
    'warning',
    'check_broker 3 (isr_flapping)',
    'yes',
    'no unwritable',
  ],
]

describe('brokers that respond but do not work', () => {
  it.each(cases)('%s', (_, build, ...expected) => {
    const situation = build()
    const found = [
      headlineOf(situation).level,
      stepsOf(situation),
      outcomeOf(situation, 'broker=3'),
      outcomeOf(situation, 'broker=1'),
    ]
    expect(found).toEqual(expected)
  })

  it.each(cases.filter(([, , level]) => level === 'critical' || level === 'unknown'))(
    'never says "serving": %s',
    (_, build) => {
      const { findings } = statusOf(build(), { version: '1', changes: [] })
      expect(findings.map(({ text }) => text).join(' ')).not.toMatch(/serving/i)
    },
  )

  it('wording', async () => {
    const texts = cases.map(([why, build]): [string, string] => {
      const answers = [3, 1].map((id) => `may-stop ${id}: ${answerOf(build(), `broker=${id}`)?.text ?? ''}`)
      return [why, [wholeVerdict(headlineOf(build())), ...answers].join('\n')]
    })
    await expect(wordingOf(texts)).toMatchFileSnapshot('__snapshots__/replication-faults.txt')
  })

  const waiting: Symptoms = { failing: { 1: 'waiting_for_follower', 2: 'waiting_for_follower' }, followers: [3] }
  const recent = { isRecent: true }

  it.each<[why: string, symptoms: Symptoms, steps: string]>([
    ['the canary names the follower', waiting, 'check_broker 3 (canary_failing)'],
    ['other topics stall as well', { ...waiting, stalled: [0, 1] }, 'check_broker 3 (canary_failing)'],
    ['the leader itself fails', { failing: { 2: 'not_read_back' } }, 'check_broker 2 (canary_failing)'],
    ['Kafka may still shrink the ISR', { stalled: [0, 1], ageMs: 29_000 }, 'wait 1&2 (stalled)'],
    ['it has not done so', { stalled: [0, 1], ageMs: 30_000 }, 'check_broker 1&2 (stalled)'],
    [
      'a forgotten throttle comes first',
      { ...throttle(true), stalled: [0], ageMs: 30_000 },
      'remove_throttle 1&2&3 (throttled); check_broker 1 (stalled)',
    ],
    ['too early to kill', { degraded: { 3: 'not_writing' }, details: recent }, 'check_broker 3 (not_writing)'],
    ['too early to stop', { stalled: [0, 1], degraded: { 3: 'not_replicating' }, details: recent }, check3],
  ])('acts on no more than is known: %s', (_, symptoms, steps) => {
    expect(stepsOf(state(inSync, symptoms)())).toBe(steps)
  })

  it('does not blame a healthy broker for the canary failures of a failover', () => {
    const killed2 = { states: liveness({ 1: up(), 2: down(), 3: up() }) }
    const failedOver = state(
      [everywhere(1, [1, 3]), everywhere(3, [1, 3])],
      { failing: { 3: 'not_read_back' } },
      killed2,
    )()
    const stepsAfter = (ms: number): string => {
      const changedAt = { ...failedOver.history.changedAt, topology: failedOver.at.mono - ms }
      return stepsOf({ ...failedOver, history: { ...failedOver.history, changedAt } })
    }
    expect(stepsAfter(1_000)).not.toContain('check_broker')
    expect(stepsAfter(4_000)).toContain('check_broker 3 (canary_failing)')
  })

  it("does not kill a broker on the canary's evidence alone", () => {
    const situation = state(inSync, { degraded: { 3: 'not_writing' } })()
    expect(stepsOf(situation)).toBe('check_broker 3 (not_writing)')
    expect(headlineOf(situation).advice).toContain('only the canary shows this fault')
  })

  it('does not kill a broker that the canary cannot reach, although other writes stall', () => {
    const symptoms: Symptoms = { stalled: [0, 1], degraded: { 3: 'not_writing' } }
    const situation = withSymptoms(cluster({ orders: inSync, canary: inSync }), {
      ...symptoms,
      failing: { 3: 'leader_unreachable' },
    })
    expect(stepsOf(situation)).toBe('check_broker 3 (not_writing)')
    expect(headlineOf(situation).advice).toContain("the fault may be in the exporter's connection to the broker")
    expect(stepsOf(state(inSync, { ...symptoms, failing: { 3: 'leader_not_writing' } })())).toContain('kill 3')
  })

  it('does not count a replica that was stuck long before as a second symptom', () => {
    const situation = state(
      [on(3, 1, 2), { ...on(1, 2, 3), isr: [1, 2] }],
      { degraded: { 3: 'not_writing' } },
      { minIsr: 1 },
    )()
    const stuckFor = (ms: number) => {
      const stuck = { holds: true, heldSince: situation.at.mono - ms }
      const conditions = situation.conditions.map((each) =>
        each.condition === 'under_replicated' && each.broker === '3' ? { ...each, ...stuck } : each,
      )
      return stepsOf({ ...situation, conditions }).includes('kill 3')
    }
    expect([stuckFor(0), stuckFor(3_600_000)]).toEqual([true, false])
  })

  it('says to wait while a broker may only be slow', () => {
    const { advice } = headlineOf(state(inSync, { stalled: [0], degraded: { 3: 'not_writing' }, details: recent })())
    expect(advice).toContain('Broker 3 may only be slow. If nothing has changed in ten seconds, stop it')
  })

  it.each([
    ['it is registered', [1, 2, 3], kill3],
    ['its session has ended, and Metadata still lists it', [1, 2], 'wait 3 (failover)'],
  ])('kills a broker only once: %s', (_, alive, steps) => {
    const situation = state(without3, { degraded: { 3: 'not_writing' } }, hung3)()
    const elections = { ...situation.history.elections, alive: new Set(alive), isQuorumOfCluster: true }
    expect(stepsOf({ ...situation, history: { ...situation.history, elections } })).toBe(steps)
  })

  it.each([
    ['it has just fetched', 500, 'warning'],
    ['it stays silent', 3_500, 'critical'],
  ])('a restarted broker is in the ISR before it responds: %s', (_, elapsedMs, level) => {
    const states = liveness({ 1: up(), 2: up(), 3: down('refused') })
    const store = cluster({ orders: behind3 }).pass(500).receives('liveness', states)
    store.receives('topology', topology({ brokers: [1, 2], topics: { orders: behind3 } })).pass(500)
    store.receives('topology', topology({ topics: { orders: [everywhere(1), everywhere(2)] } }))
    store.pass(elapsedMs).receives('liveness', states)
    expect(headlineOf(withSymptoms(store, {})).level).toBe(level)
  })

  it.each([
    [
      'it may be paused',
      2,
      /^Other brokers take over in \d s\. A broker that does not respond can keep its session: .* log of broker 3/,
    ],
    ['its session has outlived the timeout', 6, /^The controller still receives heartbeats from broker 3/],
  ])('promises no failover for deadlocked request threads: %s', (_, polls, advice) => {
    const live = up({ kraft: true })
    const store = cluster({ orders: inSync }, { states: liveness({ 1: live, 2: live, 3: live }) })
    const voters = [replica(1, 5_000, 0), replica(2, 5_000, 100), replica(3, 5_000, 100)]
    for (let i = 0; i < polls; i++) {
      store.pass(3_000).receives('liveness', liveness({ 1: live, 2: live, 3: down('hung') }))
      store.receives('quorum', kraftQuorum([], described(voters)))
      store.receives('topology', topology({ topics: { orders: inSync } }))
    }
    expect(headlineOf(store.state).advice).toMatch(advice)
  })

  it('keeps the cached partitions of different links apart', () => {
    const store = cluster({ orders: inSync })
    const ask = (follower: number): string =>
      outcomeOf(withSymptoms(store, { links: [{ follower, leader: 1, partitions: 1, since: 0 }] }), 'broker=2')
    expect([ask(3), ask(2), ask(3)]).toEqual(['no not-replicating', 'yes', 'no not-replicating'])
  })

  it('lets the operator restart a broker with a wrong address, but not an isolated one', () => {
    const accepting = (reason: 'isolated' | 'not_fetched_from'): string =>
      outcomeOf(state(split, { degraded: { 3: reason } })(), 'broker=3&accept=only-copy')
    expect([accepting('not_fetched_from'), accepting('isolated')]).toEqual(['yes', 'no leaderless'])
  })

  it('removes a throttle by topic if the rates cannot be read, and keeps illegal names out of the command', () => {
    const names = ['orders', '$(reboot)']
    const topics = new Map(names.map((name) => [name, ['leader.replication.throttled.replicas']]))
    const found = { brokers: new Map(), replicas: new Map([[3, 2]]), topics: names, isLeftOver: true }
    const { advice } = headlineOf(state(behind3, { throttle: { ...found, keys: { brokers: new Map(), topics } } })())
    expect(advice).toMatch(/--entity-type topics --entity-name orders /)
  })

  it('kills a combined KRaft node whose hung disk has already cost the quorum its vote', () => {
    const live = up({ kraft: true })
    const states = liveness({ 1: live, 2: live, 3: down('hung') })
    const store = cluster({ orders: without3 }, { states })
    const voters = [replica(1, 5_000, 0), replica(2, 5_000, 100), replica(3, 4_000, 90_000)]
    // For longer than a controller may take to replace a dead leader.
    for (let i = 0; i < 8; i++) {
      store
        .pass(3_000)
        .receives('liveness', states)
        .receives('quorum', kraftQuorum([], described(voters)))
      store.receives('topology', topology({ topics: { orders: without3 } }))
    }
    const situation = withSymptoms(store, { degraded: { 3: 'not_writing' } })
    expect([situation.judgement.controller?.up, stepsOf(situation)]).toEqual([true, kill3])
    expect(outcomeOf(situation, 'broker=3')).toBe('yes')
  })

  it('waits for the failover once the session of a killed broker is running out', () => {
    const situation = state(without3, { degraded: { 3: 'not_writing' } }, hung3)()
    const sessions = new Map([[3, { isRunningOut: true }]]) as unknown as State['judgement']['sessions']
    expect(stepsOf({ ...situation, judgement: { ...situation.judgement, sessions } })).toBe('wait 3 (failover)')
  })

  it('promises no failover for a partition that only the killed broker has', () => {
    const situation = state([...without3, on(3)], { degraded: { 3: 'not_writing' } }, hung3)()
    const sessions = new Map([[3, { isRunningOut: true }]]) as unknown as State['judgement']['sessions']
    const { advice } = headlineOf({ ...situation, judgement: { ...situation.judgement, sessions } })
    expect(advice).toContain('Partitions that another broker can lead fail over when the session expires.')
  })

  it('suspects the inter-broker address of a broker that gets no metadata, and allows its restart', () => {
    const situation = state(behind3, { degraded: { 3: 'not_replicating' }, details: { hasNoMetadata: true } })()
    expect(stepsOf(situation)).toBe('check_network 3 (not_fetched_from); check_settings 3 (not_fetched_from)')
    expect(outcomeOf(situation, 'broker=3')).toBe('yes')
  })

  it('stops one degraded broker at a time', () => {
    const orders = [on(2, 1), on(3, 1)]
    const situation = state(
      orders,
      { stalled: [0, 1], degraded: { 2: 'not_writing', 3: 'not_writing' } },
      { minIsr: 1 },
    )()
    expect(stepsOf(situation)).toBe('kill 2 (not_writing); check_broker 2 (not_writing); check_broker 3 (not_writing)')
  })

  it('does not claim that a broker has the only copy if the other in-sync replica hangs too', () => {
    const situation = state([on(2, 3), on(3, 2)], { degraded: { 2: 'not_writing', 3: 'not_writing' } }, { minIsr: 1 })()
    expect(stepsOf(situation)).toBe('check_broker 2 (not_writing); check_broker 3 (not_writing)')
    expect(headlineOf(situation).advice).toContain('no other in-sync replica is able to take over 2 partitions')
  })

  it('does not stop a broker whose only successor has a turn', () => {
    const store = cluster({ orders: [on(3, 1)] }, { minIsr: 1 })
    const steps = (): string => stepsOf(withSymptoms(store, { degraded: { 3: 'not_replicating' } }))
    expect(steps()).toBe(stop3)
    const stop = stopOf([{ kind: 'broker', id: '1' }])
    const request = { stop, holder: 'ops', reason: undefined, isForced: false, durationMs: 300_000 }
    store.store.setTurns(takeTurn(store.state, request).turns)
    expect(steps()).toBe(check3)
  })

  it.each([
    ['the default has passed', '30000', 61_000, 'stop'],
    ['the leader is configured to wait longer', '120000', 61_000, 'check_network'],
    ['the longer time has passed too', '120000', 196_000, 'stop'],
  ])('stops an isolated leader only once it has failed to shrink its ISR: %s', (_, lagMs, elapsedMs, action) => {
    const store = cluster({ orders: without3 }, { brokerSettings: { 3: { 'replica.lag.time.max.ms': lagMs } } })
    const details = { since: store.now.wall - elapsedMs }
    expect(nextSteps(withSymptoms(store, { stalled: [2], degraded: { 3: 'isolated' }, details }))[0]?.action).toBe(
      action,
    )
  })

  it('does not let --accept=only-copy hide a remaining replica that does not work', () => {
    const links = [{ follower: 2, leader: 1, partitions: 2, since: 0 }]
    const situation = state(inSync, { degraded: { 3: 'isolated' }, links }, { minIsr: 1 })()
    expect(outcomeOf(situation, 'broker=3&accept=only-copy')).toBe('no not-replicating')
  })

  it('stops no broker while failover is impossible', () => {
    const store = cluster({ orders: inSync }).receives('zookeeper', ensemble(leads(2), follows(), follows()))
    store
      .pass(500)
      .receives('zookeeper', ensemble(dead(), dead(), notServing))
      .tick(100)
    const situation = withSymptoms(store, { degraded: { 3: 'not_writing' } })
    expect(stepsOf(situation)).toBe('start zk1:2181&zk2:2181 (quorum); check_broker 3 (not_writing)')
    expect(headlineOf(situation).summary).not.toMatch(/serving/i)
  })

  it('leaves a stall to the failover that explains it', () => {
    const states = liveness({ 1: up(), 2: up(), 3: down('refused') })
    const situation = state([everywhere(1)], { stalled: [0], failing: { 3: 'leader_unreachable' } }, { states })()
    expect(stepsOf(situation)).toBe('wait 3 (leaves_isr)')
  })

  it('restarts the degraded broker first', () => {
    expect(planRestarts(state(without3, { degraded: { 3: 'not_replicating' } })())?.rounds[0]?.brokers).toEqual([3])
  })

  it('gives each alert the finding about its own broker', () => {
    const situation = state(inSync, { stalled: [0], degraded: { 3: 'not_writing' } })()
    const about = (broker: string) => findingsOfAlert(situation, 'KafkaBrokerDegraded', { broker }).length
    expect([about('3'), about('1')]).toEqual([1, 0])
    expect(findingsOfAlert(situation, 'KafkaAcksAllWritesStalled', {})[0]?.advice).toMatch(/^Kill broker 3/)
  })

  it('shows stalls, the degraded broker and the canary in the JSON', () => {
    const symptoms: Symptoms = { stalled: [0, 1], degraded: { 3: 'not_writing' }, failing: { 3: 'leader_not_writing' } }
    const { partitions, nodes, canary } = statusOf(state(inSync, symptoms)(), { version: '1', changes: [] })
    expect([partitions.stalled, canary?.failing]).toEqual([2, [3]])
    expect(nodes.flatMap(({ servers }) => servers.map(({ degraded }) => degraded))).toEqual([
      undefined,
      undefined,
      'not_writing',
    ])
  })
})

describe('without evidence that high watermarks advance', () => {
  const t = [rf3(1), rf3(2)]
  /** Polls for longer than a leader change takes. */
  const polledWith = (change: (read: Offsets) => Offsets): State => {
    const store = running(t)
    const known = store.state.history.topology ?? topology()
    for (let poll = 0; poll < 3; poll++) {
      store
        .pass(3_000)
        .receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
        .receives('topology', known)
      store.receives('offsets', change(offsets(known, store.now.mono)))
    }
    return store.state
  }
  const polled = (unanswered?: number): State =>
    polledWith((read) => ({ ...read, answeredBy: read.answeredBy.map((id) => (id === unanswered ? -1 : id)) }))

  it('a leader that reports no offsets makes the headline and may-stop unknown', () => {
    expect([headlineOf(polled()).level, outcomeOf(polled(), 'broker=1')]).toEqual(['ok', 'yes'])
    expect([headlineOf(polled(2)).level, outcomeOf(polled(2), 'broker=1')]).toEqual(['unknown', 'unknown unknown'])
    expect(headlineOf(polled(2)).summary).toContain('broker 2')
  })

  it('a leader without metadata blocks every stop but its own, which repairs its address', () => {
    const { judgement, ...rest } = polled(2)
    const brokers = new Map([[2, { reason: 'not_replicating', since: 0, partitions: 1, hasNoMetadata: true } as const]])
    const degradation = { brokers, links: [], replicas: [], catchUp: new Map(), throttle: undefined }
    const situation = { ...rest, judgement: { ...judgement, degradation } }
    expect([outcomeOf(situation, 'broker=1'), outcomeOf(situation, 'broker=2')]).toEqual(['unknown unknown', 'yes'])
  })

  it('a stall elsewhere does not make up for a leader that reports no offsets', () => {
    const store = running([on(1, 3), on(3, 1), { leader: 2, replicas: [2, 3], isr: [2] }])
    const situation = withSymptoms(store, { stalled: [2] })
    const unread = { ...situation, judgement: { ...situation.judgement, unreadLeaders: [3] } }
    expect([outcomeOf(situation, 'broker=1'), outcomeOf(unread, 'broker=1')]).toEqual(['yes', 'unknown unknown'])
  })

  it('a service that refuses log end offsets leaves the headline ok, and does not block a restart', () => {
    const situation = polledWith((read) => ({ ...read, commits: undefined }))
    expect([headlineOf(situation).level, outcomeOf(situation, 'broker=1')]).toEqual(['ok', 'yes'])
    expect(answerOf(situation, 'broker=1')?.premises).toContainEqual(
      expect.objectContaining({ premise: 'replicating', status: 'assumed' }),
    )
  })

  it('a leader that lacks the listener of the exporter does not block the restart of other brokers', () => {
    const { history, judgement, ...rest } = polled()
    const stalls = { ...history.stalls, unreadLeaders: [hiddenLeader] }
    const situation = { ...rest, history: { ...history, stalls }, judgement: { ...judgement, stalls: undefined } }
    expect([headlineOf(situation).level, outcomeOf(situation, 'broker=1')]).toEqual(['ok', 'yes'])
  })

  it('a disabled source is a note and an assumption', () => {
    const situation = cluster().state
    const { level, findings } = statusOf(situation, { version: '1', changes: [] })
    expect([level, findings[0]?.advice]).toEqual(['ok', 'Remove --no-source.offsets.'])
    expect(answerOf(situation, 'broker=1')?.premises).toContainEqual(
      expect.objectContaining({ premise: 'replicating', status: 'assumed' }),
    )
  })
})

describe("the canary's topic", () => {
  const withCanary = (test: ReturnType<typeof cluster>, canaryTopic: string | undefined) => {
    test.store.reconfigure({ bootstrapServers: ['kafka1:9092'], brokerRetentionMs: 86_400_000, canaryTopic })
    return test
  }
  const build = (canaryTopic: string | undefined): State =>
    withCanary(cluster({ canary: [on(1), on(2, 3)], orders: [on(1, 2, 3)] }, { minIsr: 1 }), canaryTopic).state

  it('does not count for may-stop', () => {
    expect([undefined, 'canary'].map((topic) => outcomeOf(build(topic), 'broker=1'))).toEqual([
      'no single-replica',
      'yes',
    ])
  })

  it('is not named as a stalled topic', () => {
    const store = withCanary(cluster({ canary: inSync }), 'canary')
    const situation = withSymptoms(store, { stalled: [0], failing: { 1: 'waiting_for_follower' } })
    const { summary } = headlineOf(situation)
    expect(summary).toBe('Canary writes through broker 1 fail: they wait for a follower.')
  })

  it('does not count for the restart plan', () => {
    const roundsOf = (topic: string | undefined) => planRestarts(build(topic))?.rounds.map(({ brokers }) => brokers)
    expect([roundsOf(undefined), roundsOf('canary')]).toEqual([
      [[2], [3], [1]],
      [[2, 3], [1]],
    ])
  })

  it('does not count for the worst failures', () => {
    expect([undefined, 'canary'].map((topic) => worstFailures(build(topic))?.together?.brokers)).toEqual([
      [2, 3],
      [1, 2, 3],
    ])
  })
})
