import { expect, it } from 'vitest'
import { maxListedTopics, type Disks } from '../../../../src/model/facts/disks.ts'
import { FillingDisks, gib, steady } from '../../../support/filling-disks.ts'

const totalBytes = 1_000 * gib

/** One directory of broker 1. Its listed topics are a `large` one, and 99 of size 1. Sizes are in GiB. */
interface Directory {
  readonly large: number
  /** What has been added to the topics that are too small to be listed. */
  readonly unlisted?: number
  readonly replicas: number
}

function disksOf(directories: readonly Directory[]): Disks {
  const contents = directories.map(({ large, replicas }, i) => {
    const topics = Array.from({ length: maxListedTopics }, (_, rank) => ({
      topic: `t${rank}`,
      bytes: (rank === 0 ? large : 1) * gib,
      replicas: 1,
      lackingBytes: 0,
    }))
    return { broker: 1, path: `/data${i}`, topics, replicas, bytesToCopy: 0 }
  })
  const reports = directories.map(({ large, unlisted = 0 }, i) => {
    const sizeBytes = (large + 99 + unlisted) * gib
    return { path: `/data${i}`, isOnline: true, sizeBytes, totalBytes, usableBytes: totalBytes - sizeBytes }
  })
  return { brokers: new Map([[1, reports]]), contents, largest: [] }
}

/** The minutes in which the first of 12 directories pages. The others are on disks of the same size, and grow slowly. */
function pagingMinutes(first: (minute: number) => Directory): readonly number[] {
  const store = new FillingDisks().play(1, steady)
  return Array.from({ length: 25 }, (_, minute) => minute).filter((minute) => {
    const others = Array.from({ length: 11 }, () => ({ large: 10 + 10 * minute, replicas: 100 }))
    store.pass(60_000)
    store.receives('disks', disksOf([first(minute), ...others])).tick()
    return store.state.history.disks.brokers.get(1)?.directories[0]?.forecast?.pages === true
  })
}

it('keeps paging for a flood if a partition is created in the directory while the other disks grow', () => {
  const minutes = pagingMinutes((minute) => ({ large: 300 + 20 * minute, replicas: minute < 20 ? 100 : 101 }))
  expect(minutes).toEqual(Array.from({ length: 9 }, (_, i) => 16 + i))
})

it("does not page for copies of the directory's own unlisted topics", () => {
  expect(pagingMinutes((minute) => ({ large: 300, unlisted: 20 * minute, replicas: 100 + minute }))).toEqual([])
})
