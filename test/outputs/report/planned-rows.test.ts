import { expect, it } from 'vitest'
import { withPlannedPauses } from '../../../src/outputs/report/planned-rows.ts'

it.each([
  ['maintenance', 'outage', 0, 'warning'],
  ['maintenance', 'outage', 30, 'maintenance'],
  ['maintenance', 'maintenance', 0, 'maintenance'],
  ['critical', 'maintenance', 0, 'maintenance'],
  ['critical', 'outage', 0, 'critical'],
] as const)('a %s segment from 10 to 20, with %s from %i, is shown as %s', (state, kind, from, shown) => {
  const segments = [{ from: 10, until: 20, state, label: 'stopped' }]
  const [lane] = withPlannedPauses([{ kind: 'server', name: 'broker 1', segments }], [{ kind, from, until: undefined }])
  expect(lane?.segments[0]?.state).toBe(shown)
})
