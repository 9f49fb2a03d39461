/**
 * Decides whether a failed drill is retried. It is retried if its set-up failed or a correct value came too late. It is
 * never retried after a wrong value, because that would hide intermittent false alarms.
 */
import { existsSync, readFileSync } from 'node:fs'
import type { Check } from './scenario.ts'
import { failureName, type Report } from './timeline.ts'

/** A value that is more than this many seconds past its grace period or tolerance is classified as wrong, not late. */
export const MAX_LATE_S = 2

/**
 * Classifies a failed check that has a grace period as late or wrong. The value is late only if the exporter has not
 * yet shown the right value since the condition began. If the value was right and then changed, it is wrong.
 */
export class Lateness {
  readonly #graceS: number
  #wasRight = false
  #hasWrongValue = false
  #worstS: number | undefined

  constructor(graceS: number) {
    this.#graceS = graceS
  }

  /** Call when the condition stops holding. Its next occurrence gets a new grace period. */
  beginAgain(): void {
    this.#wasRight = false
  }

  /**
   * Records a scrape that was made `seconds` after the condition began. Returns `seconds` if a violation at this scrape
   * would be classified as late, and undefined if it would be classified as wrong.
   */
  sample(seconds: number, isRight: boolean): number | undefined {
    this.#wasRight ||= isRight
    const isLate = this.#graceS > 0 && !this.#wasRight && seconds <= this.#graceS + MAX_LATE_S
    return isLate ? seconds : undefined
  }

  /** Records a violation, with what `sample` returned for it. */
  violated(lateS: number | undefined): void {
    if (lateS === undefined) this.#hasWrongValue = true
    else this.#worstS = Math.max(this.#worstS ?? 0, lateS)
  }

  /** The fields that mark a check as late. Empty unless there were violations and all of them were late. */
  get failure(): Pick<Check, 'failure' | 'seconds' | 'withinS'> {
    if (this.#hasWrongValue || this.#worstS === undefined) return {}
    return { failure: 'late', seconds: this.#worstS, withinS: this.#graceS }
  }
}

/** The clock ticks of all CPUs so far, and the steal time among them: ticks that the hypervisor gave to other guests. */
export interface CpuTicks {
  readonly all: number
  readonly stolen: number
}

function readTicks(): CpuTicks {
  const [line = ''] = existsSync('/proc/stat') ? readFileSync('/proc/stat', 'utf8').split('\n') : []
  const counts = line.split(/ +/).slice(1, 9).map(Number)
  return { all: counts.reduce((sum, count) => sum + count, 0), stolen: counts[7] ?? 0 }
}

/**
 * Above this share of CPU steal time, all processes pause repeatedly. The second try of a drill may then miss a time
 * limit by up to `STEAL_SLACK_S`.
 */
const MAX_STEAL = 0.02
const STEAL_SLACK_S = 1

/** One line for a failed check. */
export function describeFailure({ name, failure, seconds, withinS, detail = '' }: Check): string {
  const bound = withinS === undefined ? '' : ` (< ${withinS} s)`
  const measured = seconds === undefined ? '' : ` ${seconds.toFixed(2)} s${bound}`
  return `${failureName(failure)}: ${name}:${measured} ${detail}`.trimEnd()
}

export async function withRetry(attempt: () => Promise<Report>, ticks = readTicks): Promise<Report> {
  const first = await attempt()
  const failed = first.checks.filter(({ ok }) => !ok)
  if (failed.length === 0 || failed.some(({ failure }) => failure === undefined)) return first

  const before = ticks()
  const second = await attempt()
  const after = ticks()
  const steal = (after.stolen - before.stolen) / (after.all - before.all)
  const forgiven = steal > MAX_STEAL ? second.checks.filter(isSlightlyLate) : []
  const checks = second.checks.filter((check) => !forgiven.includes(check))
  const retried = [
    ...failed.map((check) => `first try, ${describeFailure(check)}`),
    ...(first.evidence === undefined ? [] : [`first try, evidence: ${first.evidence}`]),
    ...forgiven.map((check) => `forgiven with ${(steal * 100).toFixed(0)} % steal time, ${describeFailure(check)}`),
  ]
  return { ...second, checks, ok: checks.every(({ ok }) => ok), retried }
}

function isSlightlyLate({ failure, seconds, withinS }: Check): boolean {
  if (failure !== 'late' || seconds === undefined || withinS === undefined) return false
  return seconds > withinS && seconds <= withinS + STEAL_SLACK_S
}
