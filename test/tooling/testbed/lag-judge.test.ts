import { expect, it } from 'vitest'
import { backdatedSeconds } from '../../../testbed/simulator/invariants/lag.ts'
import { Sight } from '../../../testbed/simulator/sight.ts'

const sight = new Sight()
Object.assign(sight.disturbed, { from: 100_000, until: 900_000 })

it.each<[when: string, second: number, seconds: number]>([
  ['before a fault of the wire seems no older', 99, 0],
  ['early in it may seem as old as the fault', 112, 12],
  ['late in it may seem older by the maximum age of a reading', 800, sight.maxAgeMs() / 1_000],
  ['after it seems no older', 901, 0],
])('a record that was written %s', (_, second, seconds) => {
  expect(backdatedSeconds(sight, 1_000 * second)).toBe(seconds)
})
