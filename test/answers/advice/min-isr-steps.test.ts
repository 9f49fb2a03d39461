/** A partition is under min ISR: broker 1 leads, broker 2 runs outside the ISR, and broker 3 is down. */
import { expect, it } from 'vitest'
import { briefAdviceOf } from '../../../src/answers/advice/full-advice.ts'
import { nextSteps, problemsOf } from '../../../src/answers/advice/next-steps.ts'
import type { State } from '../../../src/engine/store.ts'
import { findingOf } from '../../../src/answers/status/problem-text.ts'
import { offlineDir, onlyAnswering, rf3, running } from '../../support/outages.ts'
import { idsOf } from '../../../src/wording/step.ts'

const outage = (minIsr: number) => onlyAnswering(running([rf3(1)], { minIsr }), [1, 2], [rf3(1, [1])])
const stepsOf = (state: State) => nextSteps(state).map((step) => `${step.action} ${idsOf(step).join()}`)
const textOf = (state: State) =>
  problemsOf(state)
    .map((problem) => findingOf(state, problem, false).text)
    .join(' ')

it('waits for the running follower that is enough, and protects it from a restart', () => {
  const { state } = outage(2)
  expect(stepsOf(state)).toEqual(['start 3', 'wait 2'])
  expect(textOf(state)).toContain('it is enough if running broker 2 catches up')
  expect(briefAdviceOf(state)).toContain('Do not restart running brokers until the ISR has recovered.')
})

it.each([
  ['the partition needs every replica', () => outage(3)],
  ["the follower's directory is offline", () => outage(2).receives('disks', { brokers: new Map([[2, [offlineDir]]]) })],
])('promises nothing from a catch-up if %s', (_, scene) => {
  const { state } = scene()
  expect(stepsOf(state)[0]).toBe('start 3')
  expect(stepsOf(state)).not.toContain('wait 2')
  expect(textOf(state)).not.toContain('it is enough')
})
