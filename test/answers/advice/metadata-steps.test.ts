import { expect, it } from 'vitest'
import { briefAdviceOf } from '../../../src/answers/advice/full-advice.ts'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import type { WrongChroot } from '../../../src/model/facts/znodes.ts'
import type { State } from '../../../src/engine/store.ts'
import { findingsOf } from '../../../src/answers/status/findings.ts'
import { described, kraftQuorum, replica } from '../../../testbed/scenes/coordinators.ts'
import { liveness, up } from '../../../testbed/scenes/facts.ts'
import { withExitCauses, withJudgement } from '../../support/judgement.ts'
import { allDown, onlyAnswering, rf3, running, storedInZookeeper } from '../../support/outages.ts'

const outages = {
  'all brokers are down': () => allDown(running([rf3(1)])),
  'a follower is down': () => onlyAnswering(running([rf3(2)]), [2, 3], [rf3(2, [2, 3])]),
  'a leader is down': () => onlyAnswering(running([rf3(1)]), [2, 3], [rf3(1)], [1, 2, 3]),
}

function without(store: ReturnType<typeof running>, chroot: Partial<WrongChroot> = {}): State {
  const wrongChroot = { configured: '/', holds: 'no_kafka', actual: undefined, ...chroot } as const
  return store.receives('znodes', { ...storedInZookeeper([]), brokers: undefined, isrs: undefined, wrongChroot }).state
}

const exited = (state: State): State => withJudgement(withExitCauses(state, { 1: 'wrong_disk' }, ''), {})
const reasonsIn = (state: State) => nextSteps(state).map(({ reason }) => reason)

it.each(Object.entries(outages))('the restore is the only step after a loss, with or without logs: %s', (_, outage) => {
  const state = without(outage(), { hasLostData: true })
  expect(reasonsIn(state)).toEqual(['znodes_lost'])
  expect(reasonsIn(exited(state))).toEqual(['znodes_lost'])
})

it.each(Object.entries(outages))('an exporter that never saw the data advises a check first: %s', (_, outage) => {
  const usual = reasonsIn(without(outage(), { actual: '/kafka' }))
  expect(usual).not.toContain('metadata_missing')
  expect(reasonsIn(without(outage()))).toEqual(['metadata_missing', ...usual.filter((reason) => reason !== 'failover')])
  expect(reasonsIn(exited(without(outage())))).toEqual(['metadata_missing'])
})

it('names both causes, unless the cluster was found at another chroot', () => {
  const adviceFor = (actual?: string) => findingsOf(without(running([rf3(1)]), { actual }))[0]?.advice
  expect(adviceFor()).toMatch(/correct --zookeeper\.server.*lost its data/)
  expect(adviceFor('/kafka')).toBe('Add the chroot /kafka at the end of --zookeeper.server.')
})

it('does not blame the disk for an id mismatch alone', () => {
  const advice = briefAdviceOf(exited(outages['a follower is down']().state))
  expect(advice).toMatch(/disk is the wrong one.*chroot is wrong.*lost its data.*Do not delete/)
  expect(advice).not.toMatch(/mount/i)
})

it.each([
  [1, false],
  [2, true],
])('with %d of 3 controllers in another cluster, the metadata may be lost: %s', (foreign, isInDoubt) => {
  const state = withJudgement(outages['all brokers are down']().state, { coordinator: 'kraft' })
  const other = { kind: 'refused', detail: '', isOtherCluster: true } as const
  const controllers = new Map(
    [0, 1, 2].map((i) => [`c${i}:9093`, i < foreign ? other : ({ kind: 'not_leader' } as const)]),
  )
  const quorum = { at: state.at, value: { controllers, broker: undefined } }
  expect(reasonsIn({ ...state, view: { ...state.view, quorum } })[0] === 'metadata_missing').toBe(isInDoubt)
})

it('advises no broker start between the loss of the metadata log and its restore', () => {
  const broker = up({ kraft: true })
  const store = running([rf3(1)]).receives('liveness', liveness({ 1: broker, 2: broker, 3: broker }))
  const reasonsAt = (epoch: number, offset: number) =>
    reasonsIn(allDown(store).receives('quorum', kraftQuorum([described([replica(101, offset, 0)], epoch)])).state)
  const usual = reasonsAt(7, 5_000)
  for (const offset of [4, 6]) reasonsAt(1, offset)
  expect(reasonsAt(1, 8)).toEqual(['metadata_log_lost'])
  expect(reasonsAt(8, 5_001)).toEqual(usual)
})
