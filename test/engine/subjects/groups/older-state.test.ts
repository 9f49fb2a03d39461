import { expect, it } from 'vitest'
import { judgeGroups } from '../../../../src/engine/questions/groups/states.ts'
import { Story } from './story.ts'

it('judges the groups once for a scrape, although a newer state is judged meanwhile', () => {
  const { state } = new Story().run(60)
  const verdicts = judgeGroups(state)
  const stalledGroups = [{ id: 'other', offsetsPartition: 0, since: 0, cause: 'unwritable' } as const]
  expect(judgeGroups({ ...state, judgement: { ...state.judgement, stalledGroups } })).toHaveLength(2)
  expect(judgeGroups(state)).toBe(verdicts)
})
