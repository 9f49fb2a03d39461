import { expect, it } from 'vitest'
import type { TurnServer } from '../../../src/model/records/turns.ts'
import { firstProgress, progressOf, published } from '../../../src/answers/turns/lease-progress.ts'
import { Restarts, running } from '../../support/restarts.ts'

const voter: TurnServer = { kind: 'controller', id: '3000', phase: 'down', since: 0 }

it('takes a stopped voter from the Lease only if it has no older facts of its own', () => {
  const phases = [new Restarts(), running()].map(({ state }) => firstProgress(voter, undefined, state).server.phase)
  expect(phases).toEqual(['down', 'running'])
})

it.each([
  ['a closed port alone is no stop', { seen: { isPortClosed: true } }, false, ['running', undefined]],
  ['an unobserved stop is no crash', { exit: 'unclean', seen: { hasLeft: true } }, false, ['down', undefined]],
  ['a failure after a clean stop is one', { exit: 'unclean' }, true, ['down', 'unclean']],
  ['lost leaderships alone are no restart', { phase: 'catching_up' }, false, ['running', undefined]],
] as const)('publishes only evidence: %s', (_, change, wasClean, expected) => {
  const progress = { ...progressOf({ ...voter, ...change }), wasClean }
  const { phase, exit } = published(progress, { ...voter, phase: 'running', hasStopped: false })
  expect([phase, exit]).toEqual(expected)
})
