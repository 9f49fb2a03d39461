/**
 * Decides which coordinators a poll waits for. While another coordinator is prompt, a slow one is read in the
 * background. The end of that read triggers a poll, so that the high watermarks follow its commits without a delay. The
 * polls in between repeat the slow coordinator's last report (repeated-groups.ts). If the new report is already outdated
 * when the triggered poll starts, that poll reads the slow coordinator again and waits for the response. A read
 * also moves to the background if its coordinator becomes slow during the poll.
 */
import { slowResponseMs } from '../../../model/facts/response-times.ts'
import { deadline } from '../../net/deadline.ts'
import { maxAwaitedMs, type Coordinator, type CoordinatorReport, type GroupsSetup } from './coordinator.ts'

export interface Reports {
  /** The reports that no earlier poll has had. */
  readonly fresh: readonly CoordinatorReport[]
  /** The last reports of the slow coordinators that have no fresh one. */
  readonly repeated: readonly CoordinatorReport[]
}

type Read = (coordinator: Coordinator) => Promise<CoordinatorReport>

type PendingReports = ReadonlyMap<Coordinator, Promise<CoordinatorReport | undefined>>

/** Times are in `mono` ms. */
interface BackgroundRead {
  readonly startedAt: number
  finishedAt?: number
  /** Undefined once a poll has taken the report. */
  report: Promise<CoordinatorReport> | undefined
}

/** Background reads start at least this share of the normal poll interval apart. Polls can come a little early. */
export const minIntervalShare = 0.9

export class CoordinatorPolls {
  readonly #setup: GroupsSetup
  readonly #reads = new WeakMap<Coordinator, BackgroundRead>()
  /** The reports of the last poll. */
  #last: ReadonlyMap<Coordinator, CoordinatorReport> = new Map()

  constructor(setup: GroupsSetup) {
    this.#setup = setup
  }

  async poll(coordinators: readonly Coordinator[], read: Read): Promise<Reports> {
    const { counters, clock } = this.#setup
    const startedAt = clock().mono
    // A background read's time budget depends on the longest response time in the counters. They forget that time after
    // two polls, so renew it while a read is under way.
    if (coordinators.some((each) => this.#isBeingRead(each))) counters.waitsFor?.(counters.responseMs ?? 0)
    const isAnyPrompt = coordinators.some(({ isTooSlowToAwait }) => !isTooSlowToAwait)
    const slow = coordinators.filter(
      (each) => this.#isBeingRead(each) || (isAnyPrompt && each.isTooSlowToAwait && !this.#hasOutdatedReport(each)),
    )
    const awaited = coordinators.filter((each) => !slow.includes(each))
    for (const coordinator of awaited) this.#reads.delete(coordinator)
    const background = slow.map((each) => [each, this.#readInBackground(each, read)] as const)
    const pending = new Map([...background, ...(await this.#readAwaited(awaited, read))])
    const isLate = ({ fetchedAt }: CoordinatorReport): boolean => fetchedAt - startedAt > slowResponseMs
    const arrived = (await Promise.all(coordinators.map(async (each) => pending.get(each)))).map((report) =>
      report !== undefined && isLate(report) ? withReadingTime(report) : report,
    )
    const reports = new Map<Coordinator, CoordinatorReport>()
    for (const [i, coordinator] of coordinators.entries()) {
      const report = arrived[i] ?? this.#last.get(coordinator)
      if (report !== undefined) reports.set(coordinator, report)
    }
    this.#last = reports
    const fresh = arrived.filter((report) => report !== undefined)
    return { fresh, repeated: [...reports.values()].filter((report) => !fresh.includes(report)) }
  }

  /**
   * Reads the coordinators that the poll waits for. If a coordinator becomes too slow during its read, the read moves to
   * the background once a prompt coordinator has responded. A prompt coordinator is read again if its report is over a
   * second old at the end, because the records that were written since would count as lag.
   */
  async #readAwaited(coordinators: readonly Coordinator[], read: Read): Promise<PendingReports> {
    let hasPromptReport = false
    const pending = pollSlowFirst(coordinators, async (coordinator) => {
      const [startedAt, wasTooSlow] = [this.#setup.clock().mono, coordinator.isTooSlowToAwait]
      const reading = read(coordinator)
      for (;;) {
        const report = await deadline(reading, maxAwaitedMs)
        hasPromptReport ||= report?.hasResponded === true && !coordinator.isTooSlowToAwait
        if (report !== undefined) return report
        if (hasPromptReport && !wasTooSlow && coordinator.isTooSlowToAwait) break
      }
      this.#continueInBackground(coordinator, reading, startedAt)
      return undefined
    })
    const reports = await Promise.all(coordinators.map(async (each) => pending.get(each)))
    const outdatedBefore = this.#setup.clock().mono - slowResponseMs
    const outdated = coordinators.filter(
      (each, i) => reports[i]?.hasResponded === true && reports[i].answeredAt < outdatedBefore && !each.isSlow,
    )
    return new Map([...pending, ...outdated.map((each) => [each, read(each)] as const)])
  }

  #isBeingRead(coordinator: Coordinator): boolean {
    const read = this.#reads.get(coordinator)
    return read !== undefined && read.finishedAt === undefined
  }

  /**
   * Whether a report has waited too long for a poll: for longer than its read took, or for a whole poll interval. Every
   * record that was written meanwhile would count as lag, so the poll reads the coordinator again, and waits for it.
   * Another background read would not help, because the polls of a very large cluster are always that far apart.
   */
  #hasOutdatedReport(coordinator: Coordinator): boolean {
    const { clock, pace } = this.#setup
    const read = this.#reads.get(coordinator)
    if (read?.report === undefined || read.finishedAt === undefined) return false
    return clock().mono - read.finishedAt > Math.min(read.finishedAt - read.startedAt, pace.calmMs)
  }

  /** Returns the report that has just arrived, if any, and starts the next read if it is due. */
  #readInBackground(coordinator: Coordinator, read: Read): Promise<CoordinatorReport> | undefined {
    if (this.#isBeingRead(coordinator)) return undefined
    const { clock, pace } = this.#setup
    const now = clock().mono
    const last = this.#reads.get(coordinator)
    const arrived = last?.report
    if (last !== undefined && now - last.startedAt < minIntervalShare * pace.calmMs) {
      last.report = undefined
      return arrived
    }
    this.#continueInBackground(coordinator, read(coordinator), now)
    return arrived
  }

  #continueInBackground(coordinator: Coordinator, reading: Promise<CoordinatorReport>, startedAt: number): void {
    const { clock, pollAgain } = this.#setup
    const report = reading.then(withReadingTime)
    const next: BackgroundRead = { startedAt, report }
    this.#reads.set(coordinator, next)
    void Promise.allSettled([report]).then(() => {
      next.finishedAt = clock().mono
      return pollAgain?.()
    })
  }
}

/**
 * Dates the groups by the request for their commits. The start of the poll would be too early or too late, and with the
 * time of the response, the wait could count as the age of their lag and raise an alert.
 */
function withReadingTime(report: CoordinatorReport): CoordinatorReport {
  const groups = report.groups.map((entry) => ({ ...entry, group: { ...entry.group, readAt: report.fetchedAt } }))
  return { ...report, groups }
}

/**
 * Polls the prompt coordinators after the slow ones have finished. The high watermarks are read after the last commit,
 * so a commit that was read early would have every record that was written during the wait as its lag.
 */
function pollSlowFirst(
  coordinators: readonly Coordinator[],
  read: (coordinator: Coordinator) => Promise<CoordinatorReport | undefined>,
): PendingReports {
  const slow = new Map(coordinators.filter(({ isSlow }) => isSlow).map((each) => [each, read(each)]))
  const slowFinished = Promise.allSettled(slow.values())
  return new Map(coordinators.map((each) => [each, slow.get(each) ?? slowFinished.then(() => read(each))]))
}
