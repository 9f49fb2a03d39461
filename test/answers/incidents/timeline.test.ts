import { expect, it } from 'vitest'
import type { ImpactRun } from '../../../src/answers/incidents/record.ts'
import { maxSegments, TimelineRecorder } from '../../../src/answers/incidents/timeline.ts'

const run = (from: number, until: number): ImpactRun => ({ severity: 'unwritable', from, until, min: 1, max: 1 })

/** Draws the runs over a row that is healthy in the `watched` periods. */
function drawn(watched: readonly [number, number][], seen: readonly ImpactRun[], counted = seen) {
  const segments = watched.map(([from, until]) => ({ from, until, state: 'ok', phase: '', label: '' }) as const)
  const timeline = new TimelineRecorder([{ kind: 'writes', name: 'writes', segments }])
  const [row] = timeline.lanes({ from: 0, until: Infinity }, { seen, counted, unconfirmed: [] })
  return (row?.segments ?? []).map(({ from, until = Infinity, state }) => [from, until, state] as const)
}

it('draws what counts over what was only seen, and both over the row and its gaps', () => {
  const watched: [number, number][] = [
    [0, 30],
    [40, 60],
    [70, 100],
  ]
  expect(drawn(watched, [run(10, 50), run(62, 68), run(70, 80)], [run(20, 50), run(62, 68), run(70, 80)])).toEqual([
    [0, 10, 'ok'],
    [10, 20, 'unknown'],
    [20, 50, 'critical'],
    [50, 60, 'ok'],
    [62, 68, 'critical'],
    [70, 80, 'critical'],
    [80, 100, 'ok'],
  ])
})

it('hides none of more outages than a row has room for', () => {
  const runs = Array.from({ length: 300 }, (_, i) => run(45 * i, 45 * i + 18))
  const segments = drawn([[0, 45 * runs.length]], runs)
  const critical = segments.filter(([, , state]) => state === 'critical')
  expect(segments).toHaveLength(maxSegments)
  expect(runs.filter(({ from, until }) => !critical.some(([start, end]) => start <= from && until <= end))).toEqual([])
})
