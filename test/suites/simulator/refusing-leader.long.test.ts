import { describe, expect, it } from 'vitest'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import { refusingLeaderStory } from '../../../testbed/simulator/stop-stories.ts'
import type { Story } from '../../../testbed/simulator/story.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'

const { play } = await importOnWire<typeof Suite>('suite.ts')

/** The answer for broker 3 every 4 s. */
async function answersIn(story: Story): Promise<readonly string[]> {
  const answers: string[] = []
  await play(story, { skipsInvariants: true, sample: (_, exporter) => answers.push(exporter.mayStop('broker=3').text) })
  return answers
}

const mayBeAllThatIsLeft = /^Not yet: no running broker is known to have a complete copy of .* broker 3 may have/

it("a leader's failed log directory without replicas does not refuse a down broker while the quorum works", async () => {
  const { setup, acts } = refusingLeaderStory('kraft')
  const answers = await answersIn({
    // Partition 0 is in the directory that does not fail.
    setup: { ...setup, combined: false, topics: [{ name: 'orders', replicas: '23', minIsr: 1 }] },
    acts: acts.filter((act) => act.do !== 'kill-voter'),
  })
  expect(answers.at(-1)).toMatch(/^Yes/)
})

// The judges alone would pass an exporter that always refuses.
describe('a down broker beside a leader whose disk has failed, without a quorum', () => {
  it.each([
    { mode: 'elr', text: /^Not yet: broker 3 holds a complete copy of .*orders-1/ },
    { mode: 'kraft', text: mayBeAllThatIsLeft },
  ] as const)('is needed, whether or not it is eligible ($mode)', async ({ mode, text }) => {
    const answers = await answersIn(refusingLeaderStory(mode))
    expect(answers.at(-1)).toMatch(text)
    // At 36 s, the disk's failure is known, and the leader's refusal is not confirmed yet.
    expect(answers[8]).toMatch(mayBeAllThatIsLeft)
  })

  it('is needed while it starts', async () => {
    const { setup, acts } = refusingLeaderStory('kraft')
    const answers = await answersIn({
      setup,
      acts: [...acts, { after: 1, do: 'start', broker: 3 }, { after: 5, do: 'wait' }],
    })
    expect(answers.at(-1)).toMatch(/all that is left.*still starting/)
  })

  it('is needed if the disk of the other running replica has failed too', async () => {
    const { setup, acts } = refusingLeaderStory('kraft')
    const answers = await answersIn({
      setup: { ...setup, combined: false, topics: [{ name: 'orders', replicas: '231', minIsr: 2 }] },
      acts: acts.flatMap((act) => {
        if (act.do === 'kill-voter') return [act, { ...act, after: 1, voter: 2 }]
        return act.do === 'fail-disk' ? [act, { ...act, after: 0, broker: 1 }] : [act]
      }),
    })
    expect(answers.at(-1)).toMatch(mayBeAllThatIsLeft)
  })

  it.each([
    { why: 'another replica is ready', replicas: '321 231', minIsr: 2 },
    { why: 'it has no replica of the partitions of that leader', replicas: '13 2', minIsr: 1 },
  ])('is not needed if $why', async ({ replicas, minIsr }) => {
    const { setup, acts } = refusingLeaderStory('kraft')
    const answers = await answersIn({
      setup: { ...setup, combined: false, topics: [{ name: 'orders', replicas, minIsr }] },
      acts: acts.flatMap((act) => (act.do === 'kill-voter' ? [act, { ...act, after: 1, voter: 2 }] : [act])),
    })
    expect(answers.at(-1)).toMatch(/^Yes/)
  })
})
