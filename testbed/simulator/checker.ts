/** Reads the outputs once a second, checks the invariants on them, and keeps the first violation of each kind. */
import type { Exporter, RestartPlan, Status, StopAnswer } from './exporter.ts'
import { invariants } from './invariants/all.ts'
import { isOutageOver } from './invariants/durations.ts'
import type { Invariant, Moment, Objection } from './invariants/invariant.ts'
import { reportsSurviveRestart, type Restart } from './invariants/restart.ts'
import { leavingIsSafe, stopIsSafe } from './invariants/safe-yes.ts'
import { stepMs } from './kafka/cluster.ts'
import { Outputs } from './outputs.ts'
import type { Question } from './questions.ts'
import type { Truth } from './truth.ts'
import type { World } from './world.ts'

export interface Violation {
  /** The invariant's number and the kind of objection, such as `4: serving while writes fail (stalled)`. */
  readonly signature: string
  readonly second: number
  readonly detail: string
}

/** Without a change, the costly outputs are read this often. */
const thoroughEveryMs = 15_000

export class Checker {
  readonly violations = new Map<string, Violation>()
  status: Status | undefined
  readonly #truth: Truth
  readonly #brokers: Moment['brokers']
  /** Since when each objection of an invariant with a grace period has lasted. */
  readonly #suspected = new Map<Invariant, ReadonlyMap<string, number>>()
  #digest = ''
  #checkedAt = 0
  #earlier: Moment['earlier']

  constructor({ truth, servers }: World) {
    this.#truth = truth
    this.#brokers = servers.brokers
  }

  check(exporter: Exporter, plan?: RestartPlan): void {
    const truth = this.#truth
    const { now } = truth.cluster
    this.#skipStall(now)
    const outputs = new Outputs(exporter, plan)
    this.status = outputs.status
    const digest = `${outputs.digest} ${now < truth.unnoticedUntil} ${isOutageOver(truth)}`
    const isDue = now - (this.#earlier?.at ?? 0) >= thoroughEveryMs
    const isThorough = plan !== undefined || isDue || digest !== this.#digest
    this.#digest = digest
    const moment = { truth, outputs, brokers: this.#brokers, earlier: this.#earlier }
    for (const invariant of invariants)
      if (isThorough || invariant.isCheap === true || this.#suspected.has(invariant)) this.#apply(invariant, moment)
    if (isThorough) this.#earlier = { at: now, series: outputs.series }
  }

  /**
   * Compares the reports across an exporter restart, and resets the checks: the new process's counters begin at 0, and
   * objections get a new grace period.
   */
  noteRestart(restart: Restart): void {
    for (const objection of reportsSurviveRestart(restart)) this.record(11, objection)
    this.#earlier = undefined
    this.#digest = ''
    this.#suspected.clear()
  }

  /** A turn rests on facts that were just read, so it gets no grace period. */
  checkTurn(question: Question, answer: StopAnswer): void {
    for (const objection of stopIsSafe(this.#truth, question, answer, 'turn')) this.record(1, objection)
    if (question.isForGood === true)
      for (const objection of leavingIsSafe(this.#truth.cluster, question, answer)) this.record(1, objection)
  }

  /** Leaves a stall of the exporter out of the grace periods, because a stalled process can correct nothing. */
  #skipStall(now: number): void {
    const stalledMs = now - this.#checkedAt - stepMs
    this.#checkedAt = now
    if (stalledMs <= 0) return
    for (const [invariant, kinds] of this.#suspected)
      this.#suspected.set(invariant, new Map(Array.from(kinds, ([kind, since]) => [kind, since + stalledMs])))
  }

  #apply(invariant: Invariant, moment: Moment): void {
    const { number, check } = invariant
    const {
      cluster: { now },
      sight,
    } = this.#truth
    if (invariant.sight === 'needs' ? sight.isImpaired : invariant.sight === 'dates' && sight.hasClockStepped) return
    const graceMs = (invariant.graceMs ?? 0) + (invariant.sight === 'allows' ? 0 : sight.graceMs)
    const suspected = new Map<string, number>()
    for (const objection of check(moment)) {
      const [kind] = objection
      const since = this.#suspected.get(invariant)?.get(kind) ?? now
      if (now - since >= graceMs) this.record(number, objection)
      else suspected.set(kind, since)
    }
    if (suspected.size > 0) this.#suspected.set(invariant, suspected)
    else this.#suspected.delete(invariant)
  }

  record(invariant: number | 'error', [kind, detail]: Objection): void {
    const signature = `${invariant}: ${kind}`
    if (!this.violations.has(signature))
      this.violations.set(signature, { signature, second: this.#truth.cluster.now / stepMs, detail })
  }
}
