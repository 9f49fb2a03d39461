/**
 * No broker can start without its quorum. So while the quorum is lost, no output may suggest restarting a broker that
 * hangs.
 */
import { describe, expect, it } from 'vitest'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import { acceptableReasons } from '../../../src/engine/questions/what-if/objections.ts'
import type { Liveness } from '../../../src/model/facts/liveness.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  notLeader,
  notServing,
  replica,
  silent,
} from '../../../testbed/scenes/coordinators.ts'
import { down, liveness, up } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { answerTo } from '../../../testbed/scenes/stops.ts'
import { withSymptoms } from '../../support/degraded.ts'
import { statusIn, stepsIn } from '../../support/outages.ts'
import { running } from '../../support/restarts.ts'

type Layout = 'zookeeper' | 'separate' | 'combined'

const acceptAll = acceptableReasons.map((reason) => `accept=${reason}`).join('&')
const lastBrokerHangs = liveness({ 1: down(), 2: down(), 3: down('hung') })

/** Two of three voters have not responded for 30 s. */
function withoutQuorum(
  layout: Layout,
  probes: Liveness,
  store: TestStore = running(layout === 'zookeeper' ? layout : 'kraft'),
): TestStore {
  const voters = (layout === 'combined' ? [1, 2, 3] : [101, 102, 103]).map((id) => replica(id, 10, 0))
  if (layout === 'zookeeper') store.receives('zookeeper', ensemble(follows(), leads(2), follows()))
  else store.receives('quorum', kraftQuorum([described(voters), notLeader, notLeader]))
  const gone = silent(store.now.mono, 'refused')
  for (let second = 0; second < 30; second++) {
    store.pass(1_000).receives('liveness', probes)
    if ([...probes.targets.values()].some((target) => target.up)) store.repeatsMetadata()
    if (layout === 'zookeeper') store.receives('zookeeper', ensemble(dead(), dead(), notServing))
    else store.receives('quorum', kraftQuorum([gone, gone, notLeader]))
  }
  return store
}

describe.each(['zookeeper', 'separate', 'combined'] as const)('without a quorum (%s)', (layout) => {
  const responds = up({ kraft: layout !== 'zookeeper' })
  const lastBrokerResponds = liveness({ 1: down(), 2: down(), 3: responds })

  it.each([
    ['hangs', down('hung')],
    ['times out', down('timeout')],
    ['responds', responds],
  ])('may-stop refuses a broker that %s, and offers no flag', (_state, probe) => {
    const store = withoutQuorum(layout, liveness({ 1: down(), 2: down(), 3: probe }))
    for (const query of ['broker=3', `broker=3&${acceptAll}`]) {
      const answer = answerTo(store, query)
      expect(answer).toMatchObject({ answer: 'no', accept: undefined })
      expect(answer?.text).toMatch(/^Not yet: [\w ]+ has no majority, so no broker can start/)
      expect(answer?.text).not.toMatch(/--accept|is safe/)
    }
  })

  it('the steps for a degraded broker follow those for the quorum', () => {
    const state = withSymptoms(withoutQuorum(layout, lastBrokerResponds), { degraded: { 3: 'not_writing' } })
    const actions = nextSteps(state).map(({ action }) => action)
    expect(actions[0]).toBe('start')
    expect(actions.join()).not.toMatch(/stop|kill|restart/)
  })

  it('an unanswered request points to the quorum', () => {
    const unanswered = new Map([['kafka3:9092', [{ subject: 'offsets' as const, since: 0 }]]])
    const { findings } = statusIn(withoutQuorum(layout, { ...lastBrokerResponds, unanswered }))
    expect(findings.find(({ text }) => text.includes('has not answered'))?.advice).toMatch(/^Restore the quorum first/)
  })
})

describe.each(['zookeeper', 'separate'] as const)('a broker that hangs without a quorum (%s)', (layout) => {
  it('is neither resumed nor restarted', () => {
    const store = withoutQuorum(layout, lastBrokerHangs)
    expect(stepsIn(store)[0]).toMatch(/^start .*\(quorum\)/)
    expect(stepsIn(store)).toContain('wait 3 (quorum)')
    expect(statusIn(store).advice).toContain('Do not restart broker 3')
  })

  it('is not taken for a TLS listener by an exporter that has just started', () => {
    const { summary, advice } = statusIn(
      withoutQuorum(layout, lastBrokerHangs, new TestStore({ seeds: ['kafka3:9092'] })),
    )
    expect(summary).toContain('no quorum')
    expect(advice).toMatch(/^Start .* Do not restart running brokers/)
    expect(advice).not.toContain('TLS')
  })
})

it('a hung combined node may be resumed or restarted if that restores the majority', () => {
  const store = withoutQuorum('combined', liveness({ 1: down(), 2: down('hung'), 3: up({ kraft: true }) }))
  expect(stepsIn(store).join()).toContain('resume 2')
  expect(answerTo(store, `broker=2&${acceptAll}`)?.answer).toBe('yes')
})
