/**
 * A map from partition indexes (rows) to values, backed by an array. With 100,000 entries, lookups and copies are
 * several times faster than with a `Map`. The array is allocated only when the first value is set.
 */

export type ReadonlyRowMap<Value> = Pick<RowMap<Value>, 'size' | 'get' | 'has' | 'copy'>

export class RowMap<Value> {
  private readonly rows: number
  private values: (Value | undefined)[] = []
  private count = 0

  constructor(rows: number) {
    this.rows = rows
  }

  get size(): number {
    return this.count
  }

  get(row: number): Value | undefined {
    return this.count === 0 ? undefined : this.values[row]
  }

  has(row: number): boolean {
    return this.get(row) !== undefined
  }

  set(row: number, value: Value): void {
    if (this.values.length === 0) this.values = new Array<Value | undefined>(this.rows)
    if (this.values[row] === undefined) this.count++
    this.values[row] = value
  }

  /** Returns whether the partition had a value. */
  delete(row: number): boolean {
    if (!this.has(row)) return false
    this.values[row] = undefined
    this.count--
    return true
  }

  copy(): RowMap<Value> {
    const copy = new RowMap<Value>(this.rows)
    copy.values = this.count === 0 ? [] : this.values.slice()
    copy.count = this.count
    return copy
  }
}
