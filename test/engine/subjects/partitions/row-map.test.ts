import { expect, it } from 'vitest'
import { RowMap } from '../../../../src/engine/subjects/partitions/row-map.ts'

it('counts each row once, and only while it has a value', () => {
  const map = new RowMap<string>(3)
  map.set(2, 'first')
  map.set(2, 'second')
  expect([map.size, map.get(2), map.has(1)]).toEqual([1, 'second', false])
  expect([map.delete(2), map.delete(2), map.size, map.get(2)]).toEqual([true, false, 0, undefined])
})

it('a copy is independent of the original', () => {
  const original = new RowMap<string>(2)
  original.set(0, 'kept')
  const copy = original.copy()
  copy.delete(0)
  copy.set(1, 'added')
  expect([original.get(0), original.get(1), copy.get(0), copy.get(1)]).toEqual(['kept', undefined, undefined, 'added'])
})
