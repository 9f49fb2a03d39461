/**
 * Estimates the write times of one partition's records that predate the exporter's first poll, by bisecting with
 * ListOffsets. That needs only the Describe ACL. All groups share the responses, so the number of requests does not
 * grow with the groups or with time.
 *
 * Example: a group is at offset 500. The first record of the last 2 hours is 900, so record 500 is older than 2 hours.
 * The first record of the last 8 hours is 100, so record 500 is younger than 8 hours. The next search is for 4 hours.
 *
 * Two replies prove less than they seem to:
 * - Kafka searches only the first segment that is new enough, and replies -1 if that has no readable record, as after
 *   DeleteRecords or compaction. So -1 means "every record is older" only if the newest timestamp confirms it.
 * - If records 101 to 899 were compacted away, the search for 500 ends at the age of record 100, which the group has read.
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
interface WriteTimeBounds {
  readonly after: number
  readonly before: number
  /** True if `after` is only the limit of the search and no confirmed bound. The record may then be older, or gone. */
  readonly isOpen: boolean
}

export interface WriteTimeEstimate {
  /** The latest time at which the record can have been written. NaN if that would mislead. */
  readonly writtenAt: number
  /** The time to search for next with ListOffsets. While this is set, `writtenAt` can be far too late. */
  readonly askFor?: number | undefined
}

const maxAgeMs = 366 * 86_400_000
/**
 * An age is exact enough if it is known within one poll interval (`toleranceMs`), or within a share of the age
 * (`tolerance`).
 */
const toleranceMs = 15_000
const tolerance = 0.1
/** A producer's clock may be ahead by this much. */
const maxSkewMs = 60_000
/**
 * The most responses that are kept for a partition. Covering every age up to `maxAgeMs` within the tolerance takes
 * under 300.
 */
const maxAnswers = 1_000

export class TimeIndex {
  /** The log's largest timestamp before the first search. NaN if the leader has none, undefined until it was asked. */
  newestAt: number | undefined
  readonly #watched: RecordTimes
  /** Newest first. */
  readonly #answers: Answer[] = []
  /** The times for which the leader has replied with an unconfirmed -1. */
  readonly #deadEnds: number[] = []
  readonly #mayBeCompacted: boolean

  constructor(watched: RecordTimes, mayBeCompacted = false) {
    this.#mayBeCompacted = mayBeCompacted
    this.#watched = watched
  }

  get isFull(): boolean {
    return this.#replies >= maxAnswers
  }

  get #replies(): number {
    return this.#answers.length + this.#deadEnds.length
  }

  /** `offset` is the leader's reply to a search for `at`. */
  add(at: number, offset: number): void {
    if (offset >= 0) this.#answers.push({ at, offset })
    else if (at > (this.newestAt ?? Number.NaN)) this.#answers.push({ at, offset: Infinity })
    else this.#deadEnds.push(at)
    this.#answers.sort((a, b) => b.at - a.at)
  }

  /**
   * Estimates when the record at `offset` was written, exactly enough to decide whether it is older than `maxLagMs`.
   */
  date(offset: number, maxLagMs: number, now: number): WriteTimeEstimate {
    const own = this.#bisect(offset, offset + 1, maxLagMs, now)
    const { isOpen } = this.#boundsOf(offset, now)
    if (!isOpen && !this.#mayBeCompacted) return own

    // The record at `offset` may be gone. So use the first unread record that a search has found: the group's lag is at
    // least that record's age.
    const found = this.#firstFoundFrom(offset) ?? offset
    const { writtenAt, askFor } = this.#bisect(found, Math.max(found, offset + 1), maxLagMs, now)
    const ageMs = now - writtenAt
    const isConfirmed = !isOpen && writtenAt - own.writtenAt <= 2 * Math.max(toleranceMs, tolerance * ageMs)
    return { writtenAt: isConfirmed || ageMs > maxLagMs ? writtenAt : Number.NaN, askFor: own.askFor ?? askFor }
  }

  #firstFoundFrom(offset: number): number | undefined {
    return this.#answers.findLast((answer) => answer.offset >= offset && answer.offset !== Infinity)?.offset
  }

  /**
   * Returns the write time of the record at `offset` as far as it is known, and the next time to search for. `later` is
   * an unread offset after the group's own.
   */
  #bisect(offset: number, later: number, maxLagMs: number, now: number): WriteTimeEstimate {
    const limitAt = now - maxLagMs
    const isUndecided = ({ after, before }: WriteTimeBounds): boolean =>
      after < limitAt && limitAt <= before && before - after > toleranceMs
    const own = this.#boundsOf(offset, now)
    const isRough = own.before - own.after > Math.max(toleranceMs, tolerance * (now - own.before))
    const question = (bounds: WriteTimeBounds): number =>
      this.#replies === 0 && isUndecided(bounds) ? limitAt - toleranceMs : middleOf(bounds, now)
    const askFor = isRough || isUndecided(own) ? question(own) : undefined
    if (own.before >= limitAt)
      return askFor === undefined ? this.#unlessMasked(offset, own) : { writtenAt: Number.NaN, askFor }

    // The group may be at a transaction marker, which no consumer reads. So a later offset must be over the limit too.
    const next = this.#boundsOf(later, now)
    if (next.before < limitAt) return { writtenAt: own.before, askFor }
    return { writtenAt: Number.NaN, askFor: isUndecided(next) ? question(next) : undefined }
  }

  /**
   * Returns `before` as the write time, unless a record with a future timestamp may be hiding the real age. Every
   * search finds that record, so all records after it seem to be new. If no response has shown any age, one more search
   * tests for this, with a time too late for any record that the first poll saw.
   */
  #unlessMasked(offset: number, { after, before }: WriteTimeBounds): WriteTimeEstimate {
    if (after > before) return { writtenAt: Number.NaN }
    const isChecked = after === before || this.#answers.some((each) => each.at >= before && each.offset > offset)
    if (isChecked) return { writtenAt: before }
    const askFor = before + maxSkewMs
    return { writtenAt: Number.NaN, askFor: this.#deadEnds.includes(askFor) ? undefined : askFor }
  }

  #boundsOf(offset: number, now: number): WriteTimeBounds {
    const span = this.#watched.spanOf(offset)
    if (span === undefined || span.after !== undefined) {
      const at = this.#watched.estimate(offset) ?? now
      return { after: at, before: at, isOpen: false }
    }
    let { before } = span
    let after: number | undefined
    for (const answer of this.#answers) {
      if (answer.offset <= offset) {
        after = answer.at
        break
      }
      before = Math.min(before, answer.at)
    }
    // After an unconfirmed -1, search only among later times, which lead to later segments.
    const end = Math.max(after ?? span.before - maxAgeMs, ...this.#deadEnds.filter((at) => at < before))
    return { after: end, before, isOpen: end !== after }
  }
}

/**
 * The next time to search for: the geometric mean of the two ages. The age grows by a factor of 8 at most in one step,
 * because records far older than the group's position are the likeliest to be in remote storage.
 */
function middleOf({ after, before }: WriteTimeBounds, now: number): number {
  const minAgeMs = Math.max(1_000, now - before)
  return now - Math.min(8 * minAgeMs, Math.sqrt(minAgeMs * (now - after)))
}
