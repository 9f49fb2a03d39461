import { expect, it } from 'vitest'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import { refusingLeaderStory } from '../../../testbed/simulator/stop-stories.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'

const { play } = await importOnWire<typeof Suite>('suite.ts')

// The judges alone would pass an exporter that always refuses.
it.each([
  { mode: 'elr', text: /^Not yet: broker 3 holds a complete copy of .*orders-1/ },
  { mode: 'kraft', text: /^Yes/ },
] as const)(
  'beside a failed leader, a down broker is needed only if it is eligible ($mode)',
  async ({ mode, text }) => {
    let answer = ''
    await play(refusingLeaderStory(mode), {
      skipsInvariants: true,
      sample: (_, exporter) => (answer = exporter.mayStop('broker=3').text),
    })
    expect(answer).toMatch(text)
  },
)
