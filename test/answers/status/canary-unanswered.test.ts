/** A request of the canary that gets no response: lost in the network, or blocked in the broker. */
import { describe, expect, it } from 'vitest'
import { degradedAdvice } from '../../../src/answers/advice/replication-faults.ts'
import { headlineOf } from '../../../src/answers/status/findings.ts'
import { canaryOutcomes } from '../../../src/engine/questions/canary/results.ts'
import { hasOutage } from '../../../src/engine/tracking/faults/faults.ts'
import {
  isOnlySeenByCanary,
  mayOnlyBeUnreachable,
  rolesOf,
} from '../../../src/engine/questions/brokers/degraded-roles.ts'
import { changeBlocker } from '../../../src/engine/questions/risks/change-blockers.ts'
import type { CanaryError } from '../../../src/model/facts/canary.ts'
import { down } from '../../../testbed/scenes/facts.ts'
import { CanaryScene, only } from '../../support/canary-scene.ts'

/** One request to broker 2 fails, and the following intervals wait for it. */
function lose(scene: CanaryScene, error: CanaryError, seconds: number): CanaryScene {
  return wait(scene.play(1, only(2, { error, mayBeLost: true })), error, seconds - 1)
}

function wait(scene: CanaryScene, error: CanaryError, seconds: number): CanaryScene {
  return scene.play(seconds, only(2, { error, mayBeLost: true, isSkipped: true }))
}

function confirmed(): CanaryScene {
  const scene = lose(healthy(), 'no_response', 12)
  scene.gates[2] = { isConfirmed: true }
  return scene
}

const healthy = (): CanaryScene => new CanaryScene().play(20)
const failures = ({ state }: CanaryScene) => state.history.canary.totals.get(2)?.failed
const overdue = ({ state }: CanaryScene) =>
  state.conditions.flatMap((each) => (each.isOverdue === true ? [each.condition] : []))

it.each(['no_response', 'not_read_back', 'unreachable'] as const)(
  'a single lost request leaves the level unknown, however often it happens: %s',
  (error) => {
    const scene = healthy()
    for (let losses = 1; losses <= 7; losses++) {
      const { state } = lose(scene, error, 11)
      expect(headlineOf(state).level).toBe('unknown')
      expect(scene.verdict).toMatchObject({ verified: [1, 3], unconfirmed: [2] })
      expect([hasOutage(state), canaryOutcomes(state).get(2), degradedAdvice(state), overdue(scene)]).toEqual([
        false,
        undefined,
        [],
        [],
      ])
      expect(scene.play(1).verdict?.verified).toEqual([1, 2, 3])
      expect(Object.values(failures(scene) ?? {})).toEqual([losses])
    }
  },
)

it('a confirmed hang alerts without a delay for the confirmation, and every interval counts as a failure', () => {
  const scene = confirmed()
  expect(overdue(wait(scene, 'no_response', 20))).toEqual([])
  expect(overdue(wait(scene, 'no_response', 1))).toEqual(['broker_degraded'])
  expect(overdue(wait(scene, 'no_response', 14))).toEqual(['broker_degraded'])
  expect(overdue(wait(scene, 'no_response', 1))).toEqual(['broker_degraded', 'writes_stalled'])
  expect(failures(scene)).toEqual({ leader_not_writing: 48 })
})

it('a second read that fails confirms the first', () => {
  const scene = lose(lose(healthy(), 'not_read_back', 11), 'not_read_back', 1)
  expect(scene.verdict?.failing.get(2)?.cause).toBe('not_read_back')
  expect(failures(scene)).toEqual({ not_read_back: 12 })
})

it('a write that waits for the broker as a follower confirms the hang at once', () => {
  const skipped = { error: 'no_response', mayBeLost: true, isSkipped: true } as const
  const scene = lose(healthy(), 'no_response', 2).play(1, (id) => (id === 2 ? skipped : { error: 'not_replicated' }))
  expect(scene.verdict?.failing.get(2)?.cause).toBe('leader_not_writing')
})

it('a withheld write is neither verified nor failed', () => {
  const scene = healthy()
  scene.gates[2] = { isWithheld: true }
  expect(scene.play(1, only(2, 'none')).verdict).toMatchObject({ verified: [1, 3], failing: new Map() })
})

it('a withheld write does not end a failure', () => {
  const scene = healthy().play(50, only(2, { error: 'not_replicated' }))
  scene.gates[2] = { isWithheld: true }
  const { state } = scene.play(30, only(2, 'none'))
  expect([headlineOf(state).level, changeBlocker(state)]).toEqual([
    'unknown',
    { kind: 'request_unanswered', brokers: [2] },
  ])
  expect(state.conditions.find(({ condition }) => condition === 'writes_stalled')?.holds).toBeUndefined()
})

it("the canary's own repeated request is not a second symptom, but a probe that hangs is", () => {
  const scene = wait(confirmed(), 'no_response', 30)
  const lacksSign = ({ state }: CanaryScene): boolean =>
    isOnlySeenByCanary(state, 2, rolesOf(state, 2, { reason: 'not_writing', since: 0, partitions: 1 }))
  expect(lacksSign(scene)).toBe(true)
  scene.probes[2] = down('hung')
  expect(lacksSign(wait(scene, 'no_response', 5))).toBe(false)
})

describe('a broker stops responding while its write is unanswered and other writes stall', () => {
  function unresponsiveAfter(seconds: number, reason: 'timeout' | 'hung'): CanaryScene {
    const scene = new CanaryScene().play(3).play(seconds, only(2, 'hangs'))
    scene.probes[2] = down(reason)
    return scene.play(20, only(2, 'hangs'))
  }

  function isUnproven({ state }: CanaryScene): boolean {
    expect(state.judgement.degradation?.brokers.get(2)?.reason).toBe('not_writing')
    return mayOnlyBeUnreachable(state, 2)
  }

  it('proves no hang if connections time out at once, until the other leaders have dropped the broker', () => {
    const scene = unresponsiveAfter(3, 'timeout')
    expect(isUnproven(scene)).toBe(true)
    scene.partitions[2] = { leader: 3, replicas: [3, 1, 2], isr: [3, 1] }
    expect(isUnproven(scene.play(1, only(2, 'hangs')))).toBe(true)
    scene.partitions[0] = { leader: 1, replicas: [1, 2, 3], isr: [1, 3] }
    expect(isUnproven(scene.play(1, only(2, 'hangs')))).toBe(false)
  })

  it.each([
    ['still accepts connections', 3, 'hung'],
    ['had responded to probes for long', 15, 'timeout'],
  ] as const)('proves a hang if the broker %s', (_, seconds, reason) => {
    expect(isUnproven(unresponsiveAfter(seconds, reason))).toBe(false)
  })
})
