/** The series on a group's usage over time: its last progress, and whether it is in use. */
import { expect, it } from 'vitest'
import { groupVerdictFamilies } from '../../../src/outputs/metrics/group-verdicts.ts'
import type { State } from '../../../src/engine/store.ts'
import { Story } from '../../engine/subjects/groups/story.ts'

function valueOf(suffix: string, state: State): number | undefined {
  const family = groupVerdictFamilies.find(({ name }) => name === `kafka_ha_consumergroup_${suffix}`)
  return [...(family?.rows(state) ?? [])][0]?.value
}

const progressAt = (state: State) => valueOf('last_progress_timestamp_seconds', state)

it('the last progress is absent until an offset advances, and then outlasts a pause and a restart', () => {
  const story = new Story().set({ reads: 0 }).run(60)
  expect(progressAt(story.state)).toBeUndefined()
  const seconds = Math.floor(story.resume().run(30).state.at.wall / 1_000)
  expect(progressAt(story.state)).toBe(seconds)
  expect(progressAt(story.stop().run(600).state)).toBe(seconds)
  expect(progressAt(story.restart(true).run(30).state)).toBe(seconds)
})

it('the last progress follows a step of the system clock, but not its jitter', () => {
  const { state } = new Story().run(60)
  const seconds = progressAt(state) ?? 0
  const withClock = (ms: number) => progressAt({ ...state, at: { ...state.at, wall: state.at.wall + ms } })
  expect([-600, 600, 60_000].map(withClock)).toEqual([seconds, seconds, seconds + 60])
})

it('in_use is 1 for a stopped service, 0 for a brief consumer, and absent in a new exporter', () => {
  const inUse = (story: Story) => valueOf('in_use', story.run(120).state)
  const service = new Story().run(60).stop()
  const look = new Story().with({ exists: false }).run(30).with({ exists: true }).run(60).stop()
  expect([inUse(service), inUse(look), inUse(service.restart(false))]).toEqual([1, 0, undefined])
})
