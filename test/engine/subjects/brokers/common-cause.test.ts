import { expect, it } from 'vitest'
import { commonCauses } from '../../../../src/engine/subjects/brokers/common-cause.ts'

const ids = [1, 2, 3, 4]
const links = ids.flatMap((follower) => ids.filter((id) => id !== follower).map((leader) => ({ follower, leader })))
const ofBroken = links.filter(({ follower, leader }) => follower === 3 || leader === 3)

it.each([
  ['carry records', 20],
  ['are idle', -Infinity],
])('never names a healthy broker, whichever links of the broken one fail, while the others %s', (_, copiedAfter) => {
  for (let subset = 0; subset < 2 ** ofBroken.length; subset++) {
    const bad = ofBroken.filter((_, i) => (subset >> i) % 2 === 1)
    const causes = commonCauses(
      bad.map((link) => ({ ...link, since: 10, partitions: 1 })),
      links.filter((link) => !bad.includes(link)).map((link) => ({ ...link, copiedAfter })),
    )
    expect(
      [...causes.keys()].filter((id) => id !== 3),
      JSON.stringify(bad),
    ).toEqual([])
  }
})

it.each<[why: string, copiedAfter: number, named: readonly number[]]>([
  ['records that a third link carried before the fault prove nothing', 9, [3]],
  ['records that it has carried since then clear the broker', 10, []],
])('%s', (_, copiedAfter, named) => {
  const bad = [1, 2].map((leader) => ({ follower: 3, leader, since: 10, partitions: 1 }))
  expect([...commonCauses(bad, [{ follower: 3, leader: 4, copiedAfter }]).keys()]).toEqual(named)
})

it.each([
  ['was idle', 0, 1_000],
  ['went on working', 20_000, 22_000],
])('estimates when a broker became faulty if its second link %s after the first failed', (_, copiedAfter, since) => {
  const bad = [
    { follower: 3, leader: 2, since: 1_000, partitions: 1, copiedAfter: 0 },
    { follower: 2, leader: 1, since: 22_000, partitions: 1, copiedAfter },
  ]
  expect(commonCauses(bad, []).get(2)?.since).toBe(since)
})
