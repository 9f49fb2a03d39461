/** The metadata shows that a dead follower has left the ISR before the offsets show the effect. */
import { expect, it } from 'vitest'
import { topology } from '../../../../testbed/scenes/facts.ts'
import type { TestStore } from '../../../../testbed/scenes/state.ts'
import { onlyAnswering, rf3, running, statusIn } from '../../../support/outages.ts'
import { stallOffsets } from '../../../support/stalls.ts'

const first = topology({ topics: { t: [rf3(1)] } })
const stalledIn = ({ state }: TestStore): number | undefined => state.judgement.stalls?.rows.length

function afterShrink(minIsr: number): TestStore {
  const store = stallOffsets(onlyAnswering(running([rf3(1)], { minIsr }), [1, 2], [rf3(1)], [1, 2, 3]), first, [0])
  expect(stalledIn(store)).toBe(1)
  return onlyAnswering(store, [1, 2], [rf3(1, [1, 2])])
}

it('does not infer a stall from offsets that were read before the ISR shrank', () => {
  const store = afterShrink(2)
  expect(statusIn(store).summary).not.toContain('are stalled')
  expect(stalledIn(store)).toBe(0)
})

it('detects the stall again if it continues after the ISR has shrunk', () => {
  expect(stalledIn(stallOffsets(afterShrink(2), first, [0]))).toBe(1)
})

it('keeps the stall if too few replicas are left to commit', () => {
  expect(stalledIn(afterShrink(3))).toBe(1)
})
