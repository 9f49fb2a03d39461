import { expect, it } from 'vitest'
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
