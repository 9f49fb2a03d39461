import { expect, it } from 'vitest'
import { Prng } from '../../../../testbed/helpers/prng.ts'
import { play } from '../../../../testbed/trials/disk-months/judge.ts'
import { day, usageOf } from '../../../../testbed/trials/disk-months/volume.ts'
import { workloads } from '../../../../testbed/trials/disk-months/workloads.ts'

it.each(workloads)('$name: no page after the first day, and a flood pages in time', (workload) => {
  const random = new Prng(1)
  const { pages, notices } = play(usageOf(workload, 10, random), 0.7, random)
  expect(pages.filter((minute) => minute >= day)).toEqual([])
  // The notice is shortest if a load arrives on top of a flood.
  expect(Math.min(...notices)).toBeGreaterThanOrEqual(5)
})
