/** OffsetFetch omits a topic for which the exporter lacks Describe, without an error. */
import { expect, it } from 'vitest'
import { partition, Story } from './story.ts'

/** A group that reads `audit`, and is three hours behind in `orders`. */
const behind = (): Story =>
  new Story()
    .with({ partitions: [partition('audit'), partition('orders')] })
    .run(60)
    .set({ reads: 0 }, 1)
    .run(10_800, 300)

it('does not mistake a revoked ACL for a recovery', () => {
  const story = behind()
  expect(story.outcome).toMatch(/alerts$/)
  expect(story.deny('orders').run(30).outcome).toBe('unknown, not known')
  expect(story.deny().run(30).outcome).toMatch(/alerts$/)
})

it('still alerts on the visible topics', () => {
  expect(behind().deny('audit').run(30).outcome).toMatch(/alerts$/)
})

it('forgets a hidden topic once it counts as deleted', () => {
  const story = behind().deny('orders').run(30)
  story.partitions.pop()
  story.with({ group: { assignment: new Map([['audit', [0]]]) } })
  expect(story.deny().run(30).outcome).toBe('keeping_up, silent')
})

it.each([
  ['it is assigned to a member', { assignment: new Map(['audit', 'orders'].map((topic) => [topic, [0]])) }],
  ['the assignment is not known', {}],
])('keeps the lag of a hidden topic unknown while %s', (_, group) => {
  const story = behind().deny('orders').run(30)
  story.partitions.pop()
  expect(story.with({ group }).deny().run(3_600, 300).outcome).toBe('unknown, not known')
  expect(story.stop().run(30).outcome).toMatch(/silent$/)
})
