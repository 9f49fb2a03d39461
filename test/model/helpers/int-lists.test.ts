import { describe, expect, it } from 'vitest'
import {
  countIds,
  intLists,
  listHas,
  listLength,
  listOf,
  pickLists,
  sameInts,
} from '../../../src/model/helpers/int-lists.ts'
import { Prng, seeds } from '../../../testbed/helpers/prng.ts'

function randomLists(random: Prng): number[][] {
  return Array.from({ length: random.below(12) }, () =>
    Array.from({ length: random.chance(0.2) ? 0 : random.below(6) }, () => random.below(9) - 1),
  )
}

describe('int lists', () => {
  it.each(seeds)('hold the same values as plain arrays (seed %i)', (seed) => {
    const random = new Prng(seed)
    const plain = randomLists(random)
    const lists = intLists(plain)
    expect(plain.map((_, row) => [...listOf(lists, row)])).toEqual(plain)
    expect(plain.map((_, row) => listLength(lists, row))).toEqual(plain.map(({ length }) => length))
    for (const [row, values] of plain.entries()) {
      for (let value = -2; value < 10; value++) expect(listHas(lists, row, value)).toBe(values.includes(value))
    }
  })

  it.each(seeds)('can be picked from several lists, in any order and repeatedly (seed %i)', (seed) => {
    const random = new Prng(seed)
    const plain = Array.from({ length: 1 + random.below(4) }, () => [[7], ...randomLists(random)])
    const picks = Array.from({ length: random.below(20) }, () => {
      const from = random.below(plain.length)
      return { from, row: random.below(plain[from]?.length ?? 0) }
    })
    const picked = pickLists(
      plain.map((lists) => intLists(lists)),
      Int32Array.from(picks, ({ from }) => from),
      Int32Array.from(picks, ({ row }) => row),
    )
    expect(picks.map((_, i) => [...listOf(picked, i)])).toEqual(picks.map(({ from, row }) => plain[from]?.[row]))
    expect(picked.starts).toHaveLength(picks.length + 1)
    expect(picked.values).toHaveLength(picked.starts.at(-1) ?? -1)
  })
})

describe('sameInts', () => {
  it.each([
    ['both empty', [], [], true],
    ['equal', [1, 2], [1, 2], true],
    ['a different last value', [1, 2], [1, 3], false],
    ['one more', [1, 2], [1, 2, 3], false],
    ['one fewer', [1, 2], [1], false],
  ])('%s', (_, a, b, expected) => {
    expect(sameInts(Int32Array.from(a), Int32Array.from(b))).toBe(expected)
  })
})

describe('countIds', () => {
  it('counts small, large and negative ids', () => {
    const counts = countIds(Int32Array.of(3, 1, 3, -1, 4_095, 4_096, 2_147_483_647, 4_096, -1))
    expect([...counts]).toEqual([
      [1, 1],
      [3, 2],
      [4_095, 1],
      [-1, 2],
      [4_096, 2],
      [2_147_483_647, 1],
    ])
    expect(countIds(new Int32Array(0)).size).toBe(0)
  })
})
