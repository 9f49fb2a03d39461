/** A step, its reason and its forecast apply to the case at hand. */
import { describe, expect, it } from 'vitest'
import { StartupEntries } from '../../../src/answers/journal/since-start.ts'
import { entry } from '../../../src/answers/journal/kinds.ts'
import { adviceOf } from '../../../src/answers/advice/step-text.ts'
import type { FailureReason } from '../../../src/model/helpers/result.ts'
import { described, kraftQuorum, notLeader, replica } from '../../../testbed/scenes/coordinators.ts'
import { down, liveness, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { kraft } from '../../../testbed/scenes/scenes.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { onlyAnswering, rf3, running, settingsOf, statusIn, stepsIn } from '../../support/outages.ts'
import { brokerStep } from '../../../src/wording/step.ts'

/** KRaft broker 1 has died, and Kafka still lists it. */
function withDeadBroker(t: readonly PartitionSpec[], hasQuorum: boolean, settings = settingsOf({})): TestStore {
  const live = up({ kraft: true, controllerId: 2 })
  const voters = [3_000, 3_001, 3_002].map((id) => replica(id, 5_000, 100))
  const store = new TestStore()
    .receives('liveness', liveness({ 1: live, 2: live, 3: live }))
    .receives('topology', topology({ topics: { t } }))
    .receives('configs', settings)
  if (hasQuorum) store.receives('quorum', kraftQuorum([notLeader, described(voters, 7), notLeader]))
  return store
    .pass(750)
    .receives('liveness', liveness({ 1: down(), 2: live, 3: live }))
    .pass(250)
    .receives('topology', topology({ topics: { t } }))
}

describe('a forecast', () => {
  it.each([true, false])('of partitions under min ISR needs a proven quorum: %s', (hasQuorum) => {
    const store = withDeadBroker(
      [{ leader: 2, replicas: [1, 2, 3], isr: [1, 2] }],
      hasQuorum,
      settingsOf({ minIsr: 2 }),
    )
    const texts = JSON.stringify(statusIn(store))
    expect(texts).toContain('are stalled')
    expect(texts.includes('will be under min ISR')).toBe(hasQuorum)
  })

  it.each([
    ['failover', 1],
    ['leaves_isr', 2],
  ])('(%s) needs a proven quorum', (reason, leader) => {
    expect(stepsIn(withDeadBroker([rf3(leader)], true))).toEqual([`wait 1 (${reason})`])
    const unproven = withDeadBroker([rf3(leader)], false)
    expect(stepsIn(unproven)).toEqual(['start 1 (no_failover)'])
    expect(statusIn(unproven).advice).toMatch(/^Start broker 1: a failover needs a quorum, and none is confirmed\./)
  })

  it.each([
    [true, /^Broker 2 can be elected leader\./],
    [false, /^Check that the controllers have a quorum/],
  ])('of an election, with a proven quorum: %s', (hasQuorum, advice) => {
    const { state } = withDeadBroker([rf3(2)], hasQuorum)
    expect(adviceOf([brokerStep('wait', [2], 'election')], state)).toMatch(advice)
  })
})

it('min ISR is the reason to start a broker only if that broker has a replica of the partition', () => {
  const pair = (isr: readonly number[]): PartitionSpec[] => [{ leader: 1, replicas: [1, 2], isr }]
  const store = onlyAnswering(running(pair([1, 2]), { minIsr: 2 }), [1], pair([1]))
  expect(stepsIn(store)).toEqual(['start 2 (min_isr)', 'start 3 (down)'])
})

it.each<FailureReason>(['refused', 'tls', 'auth'])(
  'a first connection that fails (%s) says nothing of a quorum',
  (reason) => {
    const store = new TestStore().receives('liveness', liveness({ 1: down(reason) }))
    const { summary, advice, brief } = statusIn(store)
    expect(summary).toMatch(/^No broker|^The exporter cannot talk/)
    expect(JSON.stringify({ advice, brief })).not.toMatch(/ZooKeeper|controllers/)
  },
)

it.each(['voters_absent', 'quorum_without_margin'] as const)(
  '%s after an election is not reported as older than the exporter if the quorum was seen before',
  (kind) => {
    const [healthy, electing] = [kraft().state, new TestStore().state]
    const failed = entry(kind, { kind: 'kraft', voters: '3000' } as never)
    expect(new StartupEntries().mark([failed], electing, electing)[0]?.found).toBe('undated')
    const startup = new StartupEntries()
    startup.mark([], healthy, electing)
    expect(startup.mark([failed], electing, electing)).toEqual([failed])
  },
)
