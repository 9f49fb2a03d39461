/** The steps of one problem never contradict those of another. */
import { expect, it } from 'vitest'
import { inAgreementWith } from '../../../src/answers/advice/step-guards.ts'
import { brokerStep, idsOf } from '../../../src/wording/step.ts'

it.each(['resume', 'bring_back'] as const)('a broker that is to be killed gets no %s step', (action) => {
  const recovery = brokerStep(action, [1, 2], 'down')
  expect(inAgreementWith([brokerStep('kill', [1], 'not_replicating'), recovery], [recovery]).map(idsOf)).toEqual([[2]])
})
