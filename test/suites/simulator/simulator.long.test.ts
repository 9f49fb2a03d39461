import { describe, expect, it } from 'vitest'
import { agreementOf, firstWordsOf } from '../../../testbed/check-agreement.ts'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import { drawStory } from '../../../testbed/simulator/draw.ts'
import { fixedStories } from '../../../testbed/simulator/fixed-stories.ts'
import { shrink } from '../../../testbed/simulator/shrink.ts'
import { storyText, type Story } from '../../../testbed/simulator/story.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'
import { OppositeFaults } from '../advice/opposite-faults.ts'

const { checkBeside, describeFinding, play, search } = await importOnWire<typeof Suite>('suite.ts')

describe('the exporter on a simulated cluster', () => {
  it.each(Object.entries(fixedStories))('keeps every invariant in the story %s', async (_, story) => {
    const faults = new OppositeFaults()
    expect(await play(story, { sample: (_truth, { state }) => faults.observe(state) })).toEqual([])
    expect([...faults.found]).toEqual([])
  })

  it.each([1, 11, 21, 31, 41, 51])('keeps every invariant in 10 random stories from seed %i', async (seed) => {
    const [first] = await search({ seed, stories: 10 })
    expect(first && (await describeFinding(first))).toBeUndefined()
  })
})

describe('check beside a running exporter, while a fault lasts', () => {
  const faults = ['stop', 'kill', 'fail-disk', 'isolate', 'block-fetches', 'hang-disk', 'refuse-login'] as const
  const modes = ['zookeeper', 'kraft'] as const

  it.each(modes.flatMap((mode) => faults.map((fault) => [fault, mode] as const)))(
    'has the same first line and first step after %s with %s',
    async (fault, mode) => {
      const setup = { mode, brokers: 3, topics: [{ name: 'orders', replicas: '123 231 312', minIsr: 2 }] }
      const { status, check } = await checkBeside({ setup, acts: [{ after: 4, do: fault, broker: 1 }] })
      expect(firstWordsOf(check)).toBe(firstWordsOf(status))
    },
  )

  it.each([true, false])('has the same first step after a lost quorum, with combined nodes: %s', async (combined) => {
    const topics = [{ name: 'orders', replicas: '123 231 312', minIsr: 2 }]
    const acts = [1, 3].map((voter) => ({ after: 4, do: 'kill-voter', voter }) as const)
    const { status, check } = await checkBeside({ setup: { mode: 'kraft', brokers: 3, topics, combined }, acts })
    expect(check.nextSteps[0]?.text).toBe(status.nextSteps[0]?.text)
  })

  it.each(Object.entries(fixedStories))('says the same or less in the story %s', async (_, story) => {
    const { status, check } = await checkBeside(story)
    expect(agreementOf(status, check), `${firstWordsOf(status)}\n${firstWordsOf(check)}`).not.toBe('different')
  })
})

describe('the simulator', () => {
  it('plays a printed story as it plays its seed', async () => {
    const traceOf = async (story: Story): Promise<readonly string[]> => {
      const lines: string[] = []
      await play(story, { trace: (line) => lines.push(line) })
      return lines
    }
    const trace = await traceOf(drawStory(3))
    expect(trace.length).toBeGreaterThan(10)
    expect(await traceOf(JSON.parse(storyText(drawStory(3))) as Story)).toEqual(trace)
  })

  it('shrinks a story to what its failure needs', async () => {
    const story: Story = {
      setup: { mode: 'elr', brokers: 5, topics: [{ name: 'a', replicas: '123 345', minIsr: 2 }], canary: true },
      acts: [
        { after: 30, do: 'pause', broker: 5 },
        { after: 30, do: 'kill', broker: 2 },
        { after: 30, do: 'heal' },
      ],
    }
    const fails = ({ setup, acts }: Story): Promise<boolean> =>
      Promise.resolve(
        setup.topics.some(({ replicas }) => replicas.includes('2')) && acts.some((act) => act.do === 'kill'),
      )
    expect(await shrink(story, fails)).toEqual({
      setup: { mode: 'kraft', brokers: 3, topics: [{ name: 'a', replicas: '123', minIsr: 2 }] },
      acts: [{ after: 4, do: 'kill', broker: 2 }],
    })
  })
})
