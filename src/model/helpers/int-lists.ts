/**
 * One list of integers for each row: row r has `values[starts[r] .. starts[r + 1])`. This stores the replica lists of
 * 100,000 partitions in two typed arrays instead of 100,000 objects.
 */
export interface IntLists {
  readonly starts: Int32Array
  readonly values: Int32Array
}

export function listLength(lists: IntLists, row: number): number {
  return (lists.starts[row + 1] ?? 0) - (lists.starts[row] ?? 0)
}

export function listHas(lists: IntLists, row: number, value: number): boolean {
  const end = lists.starts[row + 1] ?? 0
  for (let i = lists.starts[row] ?? 0; i < end; i++) if (lists.values[i] === value) return true
  return false
}

/**
 * Counts the values of a row for which `counts` is true, without allocating. Filtering `listOf` would create two typed
 * arrays, which is too slow for a pass over all partitions.
 */
export function listCount(lists: IntLists, row: number, counts: (value: number) => boolean): number {
  const end = lists.starts[row + 1] ?? 0
  let count = 0
  for (let i = lists.starts[row] ?? 0; i < end; i++) if (counts(lists.values[i] ?? 0)) count++
  return count
}

export function listOf(lists: IntLists, row: number): Int32Array {
  return lists.values.subarray(lists.starts[row], lists.starts[row + 1])
}

/** Builds `IntLists` from plain arrays. Too slow for hot paths. */
export function intLists(rows: readonly (readonly number[] | Int32Array)[]): IntLists {
  const starts = new Int32Array(rows.length + 1)
  rows.forEach((row, i) => (starts[i + 1] = (starts[i] ?? 0) + row.length))
  const values = new Int32Array(starts[rows.length] ?? 0)
  rows.forEach((row, i) => values.set(row, starts[i]))
  return { starts, values }
}

/** Combines several `IntLists`: row r of the result is row `rows[r]` of `lists[from[r]]`. */
export function pickLists(lists: readonly IntLists[], from: Int32Array, rows: Int32Array): IntLists {
  const starts = new Int32Array(rows.length + 1)
  for (let i = 0; i < rows.length; i++) {
    const picked = lists[from[i] ?? 0]
    starts[i + 1] = (starts[i] ?? 0) + (picked === undefined ? 0 : listLength(picked, rows[i] ?? 0))
  }
  const values = new Int32Array(starts[rows.length] ?? 0)
  for (let i = 0; i < rows.length; i++) {
    const picked = lists[from[i] ?? 0]
    let at = picked?.starts[rows[i] ?? 0] ?? 0
    const end = starts[i + 1] ?? 0
    for (let to = starts[i] ?? 0; to < end; to++) values[to] = picked?.values[at++] ?? 0
  }
  return { starts, values }
}

export function sameInts(a: Int32Array, b: Int32Array): boolean {
  if (a === b) return true
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

export function sameLists(a: IntLists, b: IntLists): boolean {
  return sameInts(a.starts, b.starts) && sameInts(a.values, b.values)
}

/** Ids below this limit are counted in an array, because a Map is too slow for half a million replicas. */
const tableSize = 4_096

/** Counts how often each id occurs. Ids below `tableSize` come first, in ascending order. */
export function countIds(ids: Int32Array): ReadonlyMap<number, number> {
  // Size the table to the highest id. With a full-size table, a small cluster would spend most of the time on empty
  // slots.
  let size = 0
  for (const id of ids) if (id >= size && id < tableSize) size = id + 1
  const table = new Int32Array(size)
  const rest = new Map<number, number>()
  for (const id of ids) {
    if (id >= 0 && id < tableSize) table[id] = (table[id] ?? 0) + 1
    else rest.set(id, (rest.get(id) ?? 0) + 1)
  }
  const counts = new Map<number, number>()
  table.forEach((count, id) => count > 0 && counts.set(id, count))
  for (const [id, count] of rest) counts.set(id, count)
  return counts
}

/** A binary search in ascending rows, because filling a Map for each broker would block the event loop. -1: absent. */
export function indexOfRow(rows: Int32Array, row: number): number {
  let low = 0
  let high = rows.length
  while (low < high) {
    const middle = (low + high) >> 1
    if ((rows[middle] ?? row) < row) low = middle + 1
    else high = middle
  }
  return rows[low] === row ? low : -1
}
