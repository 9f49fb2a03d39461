import { describe, expect, it } from 'vitest'
import { sumOfSkips } from '../../../../src/engine/subjects/groups/skips.ts'
import { Story } from './story.ts'

const afterExpiry = (...expired: { partition: number; offset: number }[]) => ({
  topic: 'orders',
  partition: 0,
  records: 10,
  isInferred: true,
  expired,
})

it('keeps the first offset of a partition whose offsets expired twice, so that one reset restores both skips', () => {
  const first = afterExpiry({ partition: 0, offset: 100 })
  const second = afterExpiry({ partition: 0, offset: 200 }, { partition: 1, offset: 50 })
  expect(sumOfSkips(first, second)).toMatchObject({
    records: 20,
    expired: [
      { partition: 0, offset: 100 },
      { partition: 1, offset: 50 },
    ],
  })
})

it('waits for the next commit after a gap before it calls purged records lost', () => {
  const story = new Story().set({ reads: 0 })
  for (let commit = 0; commit < 8; commit++) story.run(45).set({ reads: Infinity }).run(15).set({ reads: 0 })
  story.run(30)
  story.set({ start: story.partitions[0]?.end ?? 0 })
  story.with({ hidden: true }).run(150).with({ hidden: false })
  expect(story.run(45).loss).toBeUndefined()
  expect(story.run(45).loss).toMatchObject({ kind: 'records_skipped' })
})

describe('records that are purged after their partition was offline', () => {
  /** The first partition is offline for 90 s, and is purged as soon as it is back. */
  function afterOutage(story = new Story().run(120)): Story {
    story.set({ reads: 0, isOffline: true }, 0).run(90)
    return story.set({ isOffline: false, start: story.partitions[0]?.end ?? 0 }, 0).run(15)
  }

  it('are not lost if the consumer commits in time', () => {
    const story = afterOutage()
    expect(story.loss).toBeUndefined()
    expect(story.run(15).loss).toBeUndefined()
    expect(story.resume().run(30).loss).toBeUndefined()
  })

  it('are lost once the commit is late without the outage', () => {
    expect(afterOutage().run(45).loss).toMatchObject({ kind: 'records_skipped' })
  })

  it('are lost at once if the consumer had stopped before the outage', () => {
    const story = new Story().run(120).set({ reads: 0 }, 0).run(60)
    expect(afterOutage(story).loss).toMatchObject({ kind: 'records_skipped' })
  })

  it('are lost at once if the consumer has stopped after its recovery', () => {
    const story = afterOutage().resume().run(60).set({ reads: 0 }, 0).run(60)
    story.set({ start: story.partitions[0]?.end ?? 0 }, 0)
    expect(story.run(15).loss).toMatchObject({ kind: 'records_skipped' })
  })

  it('are lost if the consumer has a backlog', () => {
    const story = new Story().set({ committed: 7_000, reads: 1 }).run(120)
    story.set({ reads: 0, isOffline: true }, 0).run(1_800)
    const start = 7_120 + 1_200
    expect(story.set({ isOffline: false, start }, 0).run(15).loss?.kind).toBe('records_skipped')
    expect(story.set({ committed: start, reads: 1 }, 0).run(30).loss?.kind).toBe('records_skipped')
  })

  it('are not lost if a consumer with a backlog read them while only the exporter got no offsets', () => {
    const story = new Story().set({ committed: 1_000, reads: 0 })
    const commit = (committed: number): Story => story.set({ committed }).run(15)
    for (const committed of [1_600, 2_200, 2_800]) commit(committed).run(585)
    commit(3_400).run(45).set({ isOffline: true }, 0).run(480)
    story.set({ isOffline: false, start: 3_800 }, 0).run(60)
    expect(commit(4_000).run(30).loss).toBeUndefined()
  })

  it('do not delay the report of a loss in another partition', () => {
    const story = new Story().run(120).set({ reads: 0 }).set({ isOffline: true }, 0).run(60)
    story.set({ start: story.partitions[1]?.end ?? 0 }, 1)
    expect(story.run(15).loss).toMatchObject({ kind: 'records_skipped' })
  })
})
