import { expect, it } from 'vitest'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import { fixedStories } from '../../../testbed/simulator/fixed-stories.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'
import { OppositeFaults } from '../advice/opposite-faults.ts'

const { play } = await importOnWire<typeof Suite>('suite.ts')

it.each(Object.entries(fixedStories))('the exporter keeps every invariant in the story %s', async (_, story) => {
  const faults = new OppositeFaults()
  expect(await play(story, { sample: (_truth, { state }) => faults.observe(state) })).toEqual([])
  expect([...faults.found]).toEqual([])
})
