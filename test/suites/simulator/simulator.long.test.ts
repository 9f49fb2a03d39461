import { describe, expect, it } from 'vitest'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import { drawStory } from '../../../testbed/simulator/draw.ts'
import { shrink } from '../../../testbed/simulator/shrink.ts'
import { storyText, type Story } from '../../../testbed/simulator/story.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'

const { describeFinding, play, search } = await importOnWire<typeof Suite>('suite.ts')

describe('the exporter on a simulated cluster', () => {
  it.each([1, 11, 21, 31])('keeps every invariant in 10 random stories from seed %i', async (seed) => {
    const [first] = await search({ seed, stories: 10 })
    expect(first && (await describeFinding(first))).toBeUndefined()
  })
})

describe('the simulator', () => {
  it('plays a printed story as it plays its seed, whatever it has played in between', async () => {
    const traceOf = async (story: Story): Promise<readonly string[]> => {
      const lines: string[] = []
      await play(story, { trace: (line) => lines.push(line) })
      return lines
    }
    const trace = await traceOf(drawStory(3))
    expect(trace.length).toBeGreaterThan(10)
    await play({
      ...drawStory(4),
      acts: [
        { after: 5, do: 'stall-exporter', seconds: 9 },
        { after: 2, do: 'wait' },
      ],
    })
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
