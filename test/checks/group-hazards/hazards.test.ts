/** When a group is about to lose records, has committed beyond the log end, or has never committed in a partition. */
import { describe, expect, it } from 'vitest'
import { isOver } from '../../../src/checks/group-hazards/verdict.ts'
import { hazardsOf, type HazardKind } from '../../../src/checks/group-hazards/hazards.ts'
import { backfill, partition, readInTurn, Story } from '../../engine/subjects/groups/story.ts'

const hour = 3_600
const assigned = { assignment: new Map([['orders', [0, 1]]]) }

function outcomeOf({ state, id }: Story, kind: HazardKind): string {
  const [hazard] = hazardsOf(state, kind).get(id) ?? []
  if (hazard !== undefined) return hazard.begins ? `alerts for ${hazard.partitions.join()}` : 'lasts'
  return isOver(kind)(state, { consumergroup: id }) ? 'silent' : 'not known'
}

describe('retention', () => {
  const outcome = (story: Story): string => outcomeOf(story, 'near_retention')
  const stopped = (story = new Story()): Story =>
    story
      .run(60)
      .stop()
      .run(2.5 * hour, 60)

  it('alerts for the partition whose log start nears the committed offset, until the group catches up', () => {
    const story = stopped()
    expect(outcome(story.set({ start: 5_000 }).run(15))).toBe('silent')
    expect(outcome(story.set({ start: 9_000 }, 1).run(15))).toBe('alerts for 1')
    expect(outcome(story.resume().run(15))).toBe('silent')
  })

  it('does not alert for an hourly job, or for a log from which nothing was deleted', () => {
    expect(outcome(new Story().run(60).stop().set({ start: 10_000 }).run(hour, 60))).toBe('silent')
    expect(outcome(new Story().set({ committed: 1, reads: 0 }).run(60))).toBe('silent')
  })

  it('alerts before the first deletion if the retention time is nearly over', () => {
    const story = new Story().with({ retentionSeconds: 3 * hour }).set({ committed: 1, reads: 0 })
    expect(outcome(story.run(60))).toBe('alerts for 0,1')
  })

  it.each([
    ["Kafka's console consumer", () => new Story().with({ id: 'console-consumer-1' }), 'silent'],
    ['an ignored group', () => new Story({ isIgnored: true }), 'silent'],
    ['a short look', () => new Story().with({ exists: false }).run(30).with({ exists: true }), 'lasts'],
  ])('starts no alert for %s', (_, story, expected) => {
    expect(outcome(stopped(story()).set({ start: 9_000 }).run(15))).toBe(expected)
  })

  it.each([
    ['catches up long before the retention is over', 7 * 86_400, 'lasts'],
    ['leaves partitions queued for too long', 3 * hour, 'alerts for 1,2'],
  ])('judges a backfill that %s', (_, retentionSeconds, expected) => {
    const story = backfill(Number.NaN).with({
      retentionSeconds,
      ageOf: (_, offset) => 0.7 * retentionSeconds - offset / 20,
    })
    for (let poll = 0; poll < 8; poll++) readInTurn(story)
    expect(outcome(story)).toBe(expected)
  })

  it('does not alert for an abandoned topic', () => {
    const partitions = [{ ...partition('old', 100), start: 50, reads: 0 }, partition(), partition()]
    expect(outcome(new Story().with({ partitions, group: assigned }).run(120))).toBe('silent')
  })
})

describe('a partition without a commit', () => {
  const outcome = (story: Story): string => outcomeOf(story, 'never_committed')
  const poisoned = (story = new Story()): Story => story.with({ group: assigned }).set({ committed: Number.NaN }, 1)

  it('alerts after an hour, and resolves only after a commit', () => {
    const story = poisoned()
    expect(outcome(story.run(hour - 60, 60))).toBe('lasts')
    expect(outcome(story.run(300))).toBe('alerts for 1')
    expect(outcome(story.restart(false).run(15))).toBe('lasts')
    expect(outcome(story.stop().run(60))).toBe('not known')
    expect(outcome(story.set({ committed: 10_000 }, 1).run(15))).toBe('silent')
  })

  it.each([
    ['a share group', () => poisoned().with({ group: { ...assigned, type: 'share' } }), 'silent'],
    ['an unassigned partition', () => poisoned().with({ group: { assignment: new Map([['orders', [0]]]) } }), 'silent'],
    ['a group whose next commit is still to come', () => poisoned().set({ reads: 0 }), 'lasts'],
    ['a group that may lag by a day', () => poisoned(new Story({ maxLagMs: 86_400_000 })), 'lasts'],
  ])('starts no alert for %s', (_, story, expected) => {
    expect(outcome(story().run(1.5 * hour, 60))).toBe(expected)
  })

  it('gives a batch job time to reach the partition', () => {
    const story = poisoned().run(60).stop().run(hour, 60)
    expect(outcome(story.resume().with({ group: assigned }).run(900))).toBe('lasts')
  })
})
