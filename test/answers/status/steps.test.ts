import { describe, expect, it } from 'vitest'
import { allDown, onlyAnswering, rf3, running, statusIn } from '../../support/outages.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import { wordingOf } from '../../support/wording.ts'

const withUncleanElections = () => allDown(onlyAnswering(running([rf3(1)], { unclean: true }), [1], [rf3(1, [1])]))

const statuses = Object.entries({ ...scenes, 'unclean-elections': withUncleanElections }).map(
  ([name, scene]) => [name, statusIn(scene())] as const,
)

describe('the steps as sentences', () => {
  it('wording', async () => {
    const texts = statuses
      .filter(([, { nextSteps }]) => nextSteps.length > 0)
      .map(([name, { nextSteps, adviceBesideSteps }]) => {
        const lines = nextSteps.map(({ text, why }, i) => `${i + 1}. ${text} (${why})`)
        return [name, [...lines, `Besides: ${adviceBesideSteps}`.trim()].join('\n')] as const
      })
    await expect(wordingOf(texts)).toMatchFileSnapshot('__snapshots__/steps.txt')
  })

  it.each(statuses)('keep every caution of the advice: %s', (_, { advice, nextSteps, adviceBesideSteps }) => {
    const shown = [...nextSteps.flatMap(({ text, why }) => [text, why]), adviceBesideSteps].join(' ')
    const cautions = advice.match(
      /Keep (?:its|their) disks?|Do not [^:.]*|take over|fail over|as of [\d:]+|Kafka still lists/g,
    )
    expect((cautions ?? []).filter((caution) => !shown.includes(caution))).toEqual([])
    expect(nextSteps.filter(({ why }) => why === '')).toEqual([])
  })
})
