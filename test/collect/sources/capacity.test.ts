import { describe, expect, it } from 'vitest'
import { FleetCapacity } from '../../../src/collect/sources/capacity.ts'

const mebibyte = 2 ** 20
/** With two or three clusters. */
const roomFor38000 = 260 * mebibyte

function fleetOf(count: number, memoryBytes?: number) {
  const capacity = new FleetCapacity(memoryBytes)
  const allowances = Array.from({ length: count }, () => capacity.join())
  return { capacity, allowances, take: (index: number, partitions: number) => allowances[index]?.take(partitions) }
}

describe('the capacity of a fleet', () => {
  it.each<[number | undefined, number, string]>([
    [undefined, 300_000, 'no memory limit: the limit for one cluster'],
    [0, 300_000, 'some versions of Node report no limit as 0'],
    [2 ** 64, 300_000, 'and others as the largest number'],
    [1_536 * mebibyte, 300_000, 'the documented limit for 300,000 partitions'],
    [512 * mebibyte, 114_000, 'the documented limit for 100,000 partitions'],
    [256 * mebibyte, 37_000, "the chart's default"],
    [64 * mebibyte, 10_000, 'small clusters always fit'],
  ])('with %s bytes a cluster may have %d partitions: %s', (memoryBytes, partitions) => {
    const { take } = fleetOf(1, memoryBytes)
    expect([take(0, partitions + 1), take(0, partitions)]).toEqual([false, true])
  })

  it('refuses the cluster that overflows, and leaves the others what they have', () => {
    const { take, allowances } = fleetOf(3, roomFor38000)
    expect([take(0, 15_000), take(1, 15_000), take(2, 8_001)]).toEqual([true, true, false])
    expect(allowances[2]?.limit().advice).toContain('38,000 partitions in all')
    expect([take(0, 15_000), take(1, 15_000), take(2, 8_000)]).toEqual([true, true, true])
  })

  it('keeps room for a small cluster that responds after the large ones', () => {
    const { take } = fleetOf(10)
    expect([0, 1, 2, 3].map((index) => take(index, 100_000))).toEqual([true, true, true, false])
    expect([4, 5, 6, 7, 8, 9].every((index) => take(index, 25_000))).toBe(true)
  })

  it.each([2, 10, 200])('has room for a cluster of the largest size among %d', (count) => {
    const { allowances } = fleetOf(count)
    expect(allowances.every((allowance, index) => allowance.take(index === 0 ? 300_000 : 1_000))).toBe(true)
  })

  it('refuses a cluster of more than 100,000 partitions first, even if it responded first', () => {
    const { take, allowances } = fleetOf(5)
    expect(take(0, 250_000)).toBe(true)
    expect([1, 2, 3, 4].map((index) => take(index, 80_000))).toEqual([true, true, true, true])
    expect(take(0, 250_000)).toBe(false)
    allowances[4]?.release()
    expect(take(0, 250_000)).toBe(true)
  })

  it('refuses only one of two very large clusters if the other still fits', () => {
    const { take } = fleetOf(4)
    const sizes = [200_000, 150_000, 80_000, 80_000]
    const poll = () => sizes.map((partitions, index) => take(index, partitions))
    expect(poll()).toEqual([true, true, true, true])
    expect(poll()).toEqual([true, false, true, true])
    expect([take(0, 201_000), take(1, 150_000)]).toEqual([true, false])
  })

  it('refuses a cluster that is added to a full fleet, until another is removed', () => {
    const { capacity, take, allowances } = fleetOf(2, roomFor38000)
    expect([take(0, 19_000), take(1, 19_000)]).toEqual([true, true])
    const added = capacity.join()
    expect([added.take(1), take(1, 19_000)]).toEqual([false, true])
    allowances[0]?.release()
    expect([take(0, 1), added.take(19_000)]).toEqual([false, true])
  })

  it('refuses the clusters beyond those that the memory limit has room for, until one is removed', () => {
    const { take, allowances } = fleetOf(86, 256 * mebibyte)
    expect([take(84, 50), take(85, 50)]).toEqual([true, false])
    expect(allowances[85]?.limit().noRoom).toContain('only 85 clusters')
    allowances[0]?.release()
    expect(take(85, 50)).toBe(true)
  })

  it.each([
    [undefined, /exporter of its own/],
    [256 * mebibyte, /room for 37,000 partitions in all\. Raise its memory limit/],
  ])('with %s bytes advises %s', (memoryBytes, advice) => {
    expect(fleetOf(1, memoryBytes).allowances[0]?.limit().advice).toMatch(advice)
  })
})
