/**
 * The list of partitions with uncommitted records that stalls.ts follows from poll to poll. It is packed into a typed
 * array, because one broken broker can put most partitions on it, and as many objects would block the event loop.
 */
import { time, type ClockStep } from '../../../model/time/time-shift.ts'

export interface LedPartition {
  readonly row: number
  readonly leader: number
}

/** A partition whose leader has records that were not committed by the end of a poll. Times are `mono` ms. */
export interface Backlog extends LedPartition {
  /** The log end offset that the high watermark has to reach, and when the leader reported it. */
  readonly target: number
  readonly targetAt: number
  /** The log end offset at the last poll. */
  readonly logEnd: number
  readonly highWatermark: number
  /** When the high watermark was first seen at this value. */
  readonly movedAt: number
  /** For how long the high watermark is known not to have moved. */
  readonly standstillMs: number
  /** When the stall began, in Unix ms. NaN: the partition is not stalled. */
  readonly stalledSince: number
}

/** The position of each field within an entry. */
const field = {
  row: 0,
  leader: 1,
  target: 2,
  targetAt: 3,
  logEnd: 4,
  highWatermark: 5,
  movedAt: 6,
  standstillMs: 7,
  stalledSince: 8,
} as const satisfies Record<keyof Backlog, number>

const entrySize = Object.keys(field).length

export class Backlogs {
  length = 0
  #values: Float64Array

  /** The list grows beyond `expectedLength` if necessary. */
  constructor(expectedLength = 0) {
    this.#values = new Float64Array(expectedLength * entrySize)
  }

  /** Entries must be added in ascending order of rows. */
  push(backlog: Backlog): void {
    const start = this.length++ * entrySize
    if (start === this.#values.length) {
      const grown = new Float64Array(2 * start + entrySize)
      grown.set(this.#values)
      this.#values = grown
    }
    const values = this.#values
    values[start + field.row] = backlog.row
    values[start + field.leader] = backlog.leader
    values[start + field.target] = backlog.target
    values[start + field.targetAt] = backlog.targetAt
    values[start + field.logEnd] = backlog.logEnd
    values[start + field.highWatermark] = backlog.highWatermark
    values[start + field.movedAt] = backlog.movedAt
    values[start + field.standstillMs] = backlog.standstillMs
    values[start + field.stalledSince] = backlog.stalledSince
  }

  /** Returns a function that finds the entry of a row. */
  byRow(): (row: number) => Backlog | undefined {
    const indexes = new Int32Array(this.length === 0 ? 0 : this.#value(this.length - 1, field.row) + 1).fill(-1)
    for (let i = 0; i < this.length; i++) indexes[this.#value(i, field.row)] = i
    return (row) => {
      const index = indexes[row] ?? -1
      return index < 0 ? undefined : this.#entry(index)
    }
  }

  /** The rows of the stalled entries, and their `stalledSince`. */
  stalled(): { readonly rows: Int32Array; readonly since: Float64Array } {
    const rows = new Int32Array(this.length)
    const since = new Float64Array(this.length)
    let count = 0
    for (let i = 0; i < this.length; i++) {
      const stalledSince = this.#value(i, field.stalledSince)
      if (Number.isNaN(stalledSince)) continue
      rows[count] = this.#value(i, field.row)
      since[count++] = stalledSince
    }
    return { rows: rows.subarray(0, count), since: since.subarray(0, count) }
  }

  /** The rows of the entries that are not stalled yet, although their high watermark has not moved for `minMs`. */
  suspected(minMs: number): readonly number[] {
    const rows: number[] = []
    for (let i = 0; i < this.length; i++) {
      const isSuspect = Number.isNaN(this.#value(i, field.stalledSince)) && this.#value(i, field.standstillMs) >= minMs
      if (isSuspect) rows.push(this.#value(i, field.row))
    }
    return rows
  }

  shifted(step: ClockStep): Backlogs {
    const shifted = new Backlogs(this.length)
    for (let i = 0; i < this.length; i++) {
      const entry = this.#entry(i)
      shifted.push({ ...entry, stalledSince: time(entry.stalledSince, step) })
    }
    return shifted
  }

  #entry(index: number): Backlog {
    return {
      row: this.#value(index, field.row),
      leader: this.#value(index, field.leader),
      target: this.#value(index, field.target),
      targetAt: this.#value(index, field.targetAt),
      logEnd: this.#value(index, field.logEnd),
      highWatermark: this.#value(index, field.highWatermark),
      movedAt: this.#value(index, field.movedAt),
      standstillMs: this.#value(index, field.standstillMs),
      stalledSince: this.#value(index, field.stalledSince),
    }
  }

  #value(index: number, position: number): number {
    return this.#values[index * entrySize + position] ?? Number.NaN
  }
}
