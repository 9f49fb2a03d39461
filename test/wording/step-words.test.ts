import { expect, it } from 'vitest'
import { targetsText } from '../../src/wording/step-words.ts'
import { brokerStep } from '../../src/wording/step.ts'

it.each([
  ['topic', 'orders'],
  ['controller', 'the controller on orders'],
] as const)('names the target of a step about a %s', (kind, text) => {
  const step = { ...brokerStep('check_broker', [1], 'down'), kind, targets: [{ id: 'orders', name: 'orders' }] }
  expect(targetsText(step)).toBe(text)
})
