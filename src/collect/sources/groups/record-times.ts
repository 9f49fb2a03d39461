/**
 * Estimates when the records of one partition were written, from the high watermark at each poll. This needs no Fetch
 * request, and does not depend on the clocks of producers.
 */

/**
 * The interval in which a record was written, in `mono` ms. `after` is undefined if the record predates the first poll.
 */
export interface Span {
  readonly after: number | undefined
  readonly before: number
}

/**
 * The number of high watermark samples ("marks") kept per partition. A few are enough, because the age of an old record
 * needs less precision.
 */
const maxMarks = 16
/**
 * Each high watermark sample is three numbers: the offset, the time it was first seen, and the time it was last seen.
 */
const markSize = 3

/** A typed array takes over 200 bytes of heap besides its content, so this many partitions share one. */
const partitionsPerArray = 16
let shared = { marks: new Float64Array(), used: 0 }

export class RecordTimes {
  readonly #marks: Float64Array
  /** Where this partition's marks begin. */
  readonly #base: number
  #count = 0

  constructor() {
    if (shared.used === shared.marks.length)
      shared = { marks: new Float64Array(partitionsPerArray * maxMarks * markSize), used: 0 }
    this.#marks = shared.marks
    this.#base = shared.used
    shared.used += maxMarks * markSize
  }

  /** Records that the high watermark is `offset` at time `at`. Returns false if the log has shrunk. */
  observe(offset: number, at: number): boolean {
    const last = (this.#count - 1) * markSize
    // A slow leader's high watermark can be older than the last sample, and is then lower although nothing has shrunk.
    if (this.#count > 0 && at < (this.#marks[this.#base + last + 2] ?? 0)) return true
    const known = this.#count === 0 ? -1 : (this.#marks[this.#base + last] ?? -1)
    if (offset === known) {
      this.#marks[this.#base + last + 2] = at
      return true
    }
    // A log that has shrunk was truncated, or its topic was recreated.
    const isIntact = offset > known
    if (!isIntact) this.#count = 0
    if (this.#count === maxMarks) this.#dropOne(at)
    const first = this.#count * markSize
    this.#marks[this.#base + first] = offset
    this.#marks[this.#base + first + 1] = at
    this.#marks[this.#base + first + 2] = at
    this.#count++
    return isIntact
  }

  /** For how long the high watermark has not moved. Undefined if it has just risen, or was never seen to rise. */
  get stoppedForMs(): number | undefined {
    if (this.#count < 2) return undefined
    const last = this.#base + (this.#count - 1) * markSize
    return (this.#marks[last + 2] ?? 0) - (this.#marks[last + 1] ?? 0) || undefined
  }

  /** The interval in which the record at `offset` was written. Undefined if no poll has seen that record yet. */
  spanOf(offset: number): Span | undefined {
    const next = this.#firstAbove(offset)
    if (next === this.#count) return undefined
    const before = this.#marks[this.#base + next * markSize + 1] ?? 0
    return { after: next === 0 ? undefined : this.#marks[this.#base + (next - 1) * markSize + 2], before }
  }

  /**
   * Estimates when the record at `offset` was written. It interpolates between the poll before the write and the poll
   * after it, assuming a constant write rate. Returns undefined if either poll is missing.
   */
  estimate(offset: number): number | undefined {
    const next = this.#firstAbove(offset)
    if (next === 0 || next === this.#count) return undefined
    const marks = this.#marks
    const previous = this.#base + (next - 1) * markSize
    const from = marks[previous] ?? 0
    const after = marks[previous + 2] ?? 0
    const to = marks[previous + markSize] ?? 0
    const before = marks[previous + markSize + 1] ?? 0
    return after + ((offset - from + 1) / (to - from)) * (before - after)
  }

  #firstAbove(offset: number): number {
    let next = this.#count
    while (next > 0 && (this.#marks[this.#base + (next - 1) * markSize] ?? 0) > offset) next--
    return next
  }

  /**
   * Drops one high watermark sample. It picks the sample whose removal adds the smallest relative error to the
   * estimated record ages.
   */
  #dropOne(now: number): void {
    let minError = Infinity
    let victim = 1
    for (let i = 1; i < this.#count - 1; i++) {
      const after = this.#marks[this.#base + (i - 1) * markSize + 2] ?? 0
      const before = this.#marks[this.#base + (i + 1) * markSize + 1] ?? 0
      const error = (before - after) / (now - after)
      if (error < minError) {
        minError = error
        victim = i
      }
    }
    const at = this.#base + victim * markSize
    this.#marks.copyWithin(at, at + markSize, this.#base + this.#count * markSize)
    this.#count--
  }
}
