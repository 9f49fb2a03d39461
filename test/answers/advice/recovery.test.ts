import { describe, expect, it } from 'vitest'
import { briefAdviceOf } from '../../../src/answers/advice/full-advice.ts'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import { adviceOf } from '../../../src/answers/advice/step-text.ts'
import type { QuorumReplica } from '../../../src/model/facts/kraft.ts'
import type { FailureReason } from '../../../src/model/helpers/result.ts'
import { described, kraftQuorum, notLeader, replica, silent } from '../../../testbed/scenes/coordinators.ts'
import { down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { offlineDir, rf3, statusIn, stepsIn } from '../../support/outages.ts'
import { kraft } from '../../../testbed/scenes/scenes.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { brokerStep } from '../../../src/wording/step.ts'

const two = [replica(3_001, 5_000, 0), replica(3_000, 5_000, 200)]
const fetching = replica(3_002, 5_000, 100)
const quorumOf = (voters: readonly QuorumReplica[], observers: readonly QuorumReplica[] = []) =>
  kraftQuorum([notLeader, described(voters, 7, observers), notLeader])

describe('a lost quorum', () => {
  it.each<[FailureReason, FailureReason, string]>([
    ['hung', 'refused', 'start c3:9093 (quorum)'],
    ['hung', 'timeout', 'resume c2:9093 (quorum)'],
    ['hung', 'hung', 'resume c2:9093|c3:9093 (quorum)'],
  ])('with one server %s and one %s starts no running process', (second, third, step) => {
    const store = kraft().pass(500)
    const { mono } = store.now
    store.receives('quorum', kraftQuorum([notLeader, silent(mono, second), silent(mono, third)])).tick(500)
    expect(stepsIn(store)).toEqual([step])
    expect(statusIn(store).advice.includes('is not paused')).toBe(step.startsWith('resume'))
    expect(statusIn(store).advice).not.toContain('kill')
  })
})

describe('a new disk in KRaft mode', () => {
  const old = { ...replica(3_002, 50, 600_000), directoryId: '-old' }

  it('takes a controller through remove-controller and add-controller', () => {
    const store = kraft().receives('quorum', quorumOf([...two, old], [fetching]))
    expect(stepsIn(store)).toEqual(['replace_voter 3002 (new_disk)'])
    expect(statusIn(store).advice).toMatch(/--controller-id 3002 --controller-directory-id=-old`.* add-controller`/)
    store.receives('quorum', quorumOf(two, [fetching]))
    expect(store.state.judgement.quorums.get('kraft')?.newDisks).toEqual([{ id: 3_002, oldVoter: undefined }])
    expect(stepsIn(store.receives('quorum', quorumOf([...two, fetching], [fetching])))).toEqual([])
  })

  it('asks first how the disk was formatted, also in a notification without room for the commands', () => {
    const store = kraft().receives('quorum', quorumOf([...two, old], [fetching]))
    expect(statusIn(store).nextSteps[0]?.text).toMatch(/^Check how the new disk of controller 3002 was formatted/)
    expect(briefAdviceOf(store.state, { maxLength: 1 })).toContain(
      '--standalone or --initial-controllers, change no voter',
    )
  })

  it('keeps its caution out of a text that has no room for its step', () => {
    const { state } = kraft().receives('quorum', quorumOf([...two, old], [fetching]))
    const steps = [brokerStep('start', [4], 'down'), ...nextSteps(state)]
    expect(briefAdviceOf(state, { steps, maxLength: 1 })).not.toContain('3002')
    expect(briefAdviceOf(state, { steps, maxLength: 2_000 })).toContain('change no voter')
  })

  it('is not inferred from an observer that has stopped, or from a voter that was removed on purpose', () => {
    expect(stepsIn(kraft().receives('quorum', quorumOf([...two, old], [old])))).toEqual([])
    expect(stepsIn(kraft().receives('quorum', quorumOf(two, [fetching])))).toEqual([])
  })

  it('of a broker has to be formatted', () => {
    const advice = adviceOf([brokerStep('replace_disk', [2], 'disk_failed')], kraft().state)
    expect(advice).toContain('kafka-storage.sh format --ignore-formatted')
  })

  it('is not advised for a log directory that failed for an unknown reason', () => {
    const store = kraft().receives('disks', { brokers: new Map([[2, [offlineDir]]]) })
    expect(statusIn(store).advice).not.toMatch(/format|replace/)
  })
})

describe('a leader that hangs', () => {
  it.each([true, false])('has a countdown only if it was seen responding: %s', (wasSeen) => {
    const live = up({ kraft: true })
    const store = new TestStore().receives('topology', topology({ topics: { t: [rf3(3)] } }))
    if (wasSeen) store.receives('liveness', liveness({ 1: live, 2: live, 3: live }))
    store.pass(1_000).receives('liveness', liveness({ 1: live, 2: live, 3: down('hung') }))
    const { advice, nextSteps } = statusIn(store.receives('quorum', quorumOf([...two, fetching])))
    expect(nextSteps[0]?.notBeforeSeconds).toBe(wasSeen ? 8 : undefined)
    expect(advice).toContain('log of broker 3 for a connection or open file limit')
    expect(advice).not.toContain('kill')
  })
})
