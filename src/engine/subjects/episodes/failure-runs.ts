/** Converts between a broker's failures and their summary, which sentences and the state file use. */
import { wallOf, type Instant } from '../../../model/time/instant.ts'
import { maxEpisodes } from './recurrence.ts'
import type { Failure } from './server-episodes.ts'

/** A summary of one broker's consecutive failures. The state file has these keys. Times are Unix ms. */
export interface FailureRun {
  readonly broker: number
  readonly failures: number
  /** How many of the failures are failed starts whose cause a successful start disproves. */
  readonly disprovable?: number | undefined
  readonly firstAt: number
  readonly lastAt: number
  /** Identifies the last failed start that was counted, until the broker responds again. */
  readonly failedStartAt?: number | undefined
  /** Since when the broker has responded without a break. */
  readonly upSince?: number | undefined
}

export function failureRunOf(broker: number, failures: readonly Failure[], now: Instant): FailureRun | undefined {
  const [first, last] = [failures.at(0), failures.at(-1)]
  if (first === undefined || last === undefined) return undefined
  const unix = (mono: number): number => Math.round(wallOf(mono, now))
  return {
    broker,
    failures: failures.length,
    disprovable: failures.filter(({ isDisprovable }) => isDisprovable === true).length,
    firstAt: unix(first.from),
    lastAt: unix(last.from),
    failedStartAt: last.failedStartAt,
    upSince: last.isOver ? unix(last.until) : undefined,
  }
}

/** A summary has no times for the failures between the first and the last, so they get the time of the last. */
export function failuresOf(run: FailureRun, monoOf: (wall: number) => number): readonly Failure[] {
  const { disprovable = 0, firstAt, lastAt, failedStartAt, upSince } = run
  const length = Math.min(run.failures, maxEpisodes)
  return Array.from({ length }, (_, i) => ({
    from: monoOf(i === 0 && length > 1 ? firstAt : lastAt),
    until: monoOf(upSince ?? lastAt),
    isOver: upSince !== undefined,
    failedStartAt,
    isDisprovable: i >= length - disprovable,
  }))
}
