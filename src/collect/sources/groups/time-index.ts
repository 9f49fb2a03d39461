/**
 * Dates the records of one partition that predate the exporter's first poll, by bisecting with ListOffsets. That needs
 * only the ACL Describe. All groups share the answers, so their number does not grow with the groups or with time.
 *
 * Example: a group is at offset 500. The first record of the last 2 hours is 900, so record 500 is older. That of the
 * last 8 hours is 100, so record 500 is younger. The next question is about 4 hours.
 *
 * All times are in `mono` ms.
 */
import type { RecordTimes } from './record-times.ts'

/** Every record before `offset` is older than `at`. */
interface Answer {
  readonly at: number
  readonly offset: number
}

/** A record was written between these times. */
interface Bounds {
  readonly after: number
  readonly before: number
}

export interface Dating {
  /** The latest time at which the record can have been written. NaN if that would mislead. */
  readonly writtenAt: number
  /** The time to ask the leader for. While it is set, `writtenAt` can be far too late. */
  readonly askFor?: number | undefined
}

const maxAgeMs = 366 * 86_400_000
/** An age is exact enough if it is known within one poll, or within this share of it. */
const toleranceMs = 15_000
const tolerance = 0.1
/** A producer's clock may be ahead by this much. */
const maxSkewMs = 60_000
/** Every age up to `maxAgeMs` at that tolerance takes under 300 answers. */
const maxAnswers = 1_000

export class TimeIndex {
  readonly #watched: RecordTimes
  /** Newest first. */
  readonly #answers: Answer[] = []

  constructor(watched: RecordTimes) {
    this.#watched = watched
  }

  get isFull(): boolean {
    return this.#answers.length >= maxAnswers
  }

  /** `offset` is Infinity if every record is older than `at`. */
  add(at: number, offset: number): void {
    this.#answers.push({ at, offset })
    this.#answers.sort((a, b) => b.at - a.at)
  }

  /** Dates the record at `offset` exactly enough to decide whether it is older than `maxLagMs`. */
  date(offset: number, maxLagMs: number, now: number): Dating {
    const limitAt = now - maxLagMs
    const isUndecided = ({ after, before }: Bounds): boolean =>
      after < limitAt && limitAt <= before && before - after > toleranceMs
    const own = this.#boundsOf(offset, now)
    const isRough = own.before - own.after > Math.max(toleranceMs, tolerance * (now - own.before))
    const question = (bounds: Bounds): number =>
      this.#answers.length === 0 && isUndecided(bounds) ? limitAt - toleranceMs : middleOf(bounds, now)
    const askFor = isRough || isUndecided(own) ? question(own) : undefined
    if (own.before >= limitAt)
      return askFor === undefined ? this.#unlessMasked(offset, own) : { writtenAt: Number.NaN, askFor }

    // The offset may be a transaction marker, which no consumer reads. So the next one must be over the limit too.
    const next = this.#boundsOf(offset + 1, now)
    if (next.before < limitAt) return { writtenAt: own.before, askFor }
    return { writtenAt: Number.NaN, askFor: isUndecided(next) ? question(next) : undefined }
  }

  /**
   * Every search finds an earlier record with a future timestamp, so all records after it seem to be new. If no answer
   * has shown any age, one more question is about a time that no record of the first poll can rightly have.
   */
  #unlessMasked(offset: number, { after, before }: Bounds): Dating {
    if (after > before) return { writtenAt: Number.NaN }
    const isChecked = after === before || this.#answers.some((each) => each.at >= before && each.offset > offset)
    return isChecked ? { writtenAt: before } : { writtenAt: Number.NaN, askFor: before + maxSkewMs }
  }

  #boundsOf(offset: number, now: number): Bounds {
    const span = this.#watched.spanOf(offset)
    if (span === undefined || span.after !== undefined) {
      const at = this.#watched.estimate(offset) ?? now
      return { after: at, before: at }
    }
    let { before } = span
    for (const answer of this.#answers) {
      if (answer.offset <= offset) return { after: answer.at, before }
      before = Math.min(before, answer.at)
    }
    return { after: span.before - maxAgeMs, before }
  }
}

/**
 * The geometric mean of the two ages. It goes back by a factor of 8 at most, because records far beyond the group's are
 * the likeliest to be in remote storage.
 */
function middleOf({ after, before }: Bounds, now: number): number {
  const minAgeMs = Math.max(1_000, now - before)
  return now - Math.min(8 * minAgeMs, Math.sqrt(minAgeMs * (now - after)))
}
