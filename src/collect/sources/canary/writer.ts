/**
 * The canary's loop for one broker: one attempt in each interval, and the list of recent attempts. The loops are
 * independent, so a broker that hangs delays no other.
 *
 * An interval in which nothing can be sent counts as a failed attempt. Otherwise an outage of an hour would count as one
 * failure among the successes, and the availability would hardly change. If the interval only waits for a response
 * (`mayBeLost`), the engine counts it once the fault is confirmed.
 */
import type { CanaryAttempt, CanaryBroker, CanaryError } from '../../../model/facts/canary.ts'
import type { Instant } from '../../../model/time/instant.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import { attemptWrite, stretchedDeadlines, failedAttempt, type AttemptSetup } from './attempt.ts'
import { CanaryConnection, type CanaryConnectionSetup } from './connection.ts'
import type { PartitionLeader } from './ledger.ts'

export interface WriterSetup extends AttemptSetup, CanaryConnectionSetup {
  readonly intervalMs: () => number
  /** Called when an attempt ends differently from the one before. */
  readonly outcomeChanged: () => void
  readonly topologyIsStale: () => void
}

/** Why no write is sent. */
export interface WriteObstacle {
  readonly partition: number
  readonly error: CanaryError
  readonly detail: string
  readonly mayBeLost?: true | undefined
}

export interface Writes {
  readonly broker: AnsweringBroker
  readonly partitions: ReadonlyMap<number, PartitionLeader>
  /** The response time of the slowest replica of the broker's partitions, in ms. 0 if all are prompt. */
  readonly responseMs: number
  /** Partition -> the high watermark that this broker last reported to the source `offsets`, and when (`mono` ms). */
  readonly highWatermarks: ReadonlyMap<number, { readonly offset: number; readonly at: number }>
}

/** What the loop does in each interval. undefined: nothing, because the broker leads no partition of the topic. */
export type Task = Writes | WriteObstacle | undefined

/** How long attempts are kept. The engine needs a minute of attempts to judge the canary as `slow`. */
const keepAttemptsMs = 90_000

/**
 * After a leader change, the old leader rejects writes until the next topology arrives. Every producer retries that, so
 * it is a failure only if it lasts this long.
 */
const leaderChangeMs = 2_000

/** Brokers log each denied request, so after a denial the next write waits this long. */
const deniedPauseMs = 5_000

/** The longest pause after a throttled request. The limit is needed because a broker can announce any throttle time. */
const maxThrottlePauseMs = 60_000

export class CanaryWriter {
  readonly #setup: WriterSetup
  #task: Task
  #link: { readonly broker: AnsweringBroker; readonly connection: CanaryConnection } | undefined
  #attempts: readonly CanaryAttempt[] = []
  #timer: NodeJS.Timeout | undefined
  #isRunning = false
  #isClosed = false
  #isWithheld = false
  /**
   * Whether a partition's growth may free the lane of an unanswered write. That is allowed once until a write is
   * acknowledged, because another exporter may have appended the records while each of these writes keeps a handler.
   */
  #mayRelease = true
  /** When the last attempt began. All times are in `mono` ms. */
  #startedAt = -Infinity
  #pause: (WriteObstacle & { readonly until: number }) | undefined
  #notLeaderSince: number | undefined
  /** Partition -> its first known high watermark since a write became overdue. */
  readonly #stuckAt = new Map<number, number>()

  constructor(setup: WriterSetup) {
    this.#setup = setup
  }

  /** Returns undefined if the broker has nothing to report. */
  report(): CanaryBroker | undefined {
    this.#dropOldAttempts()
    const task = this.#task
    if (task === undefined && this.#attempts.length === 0) return undefined
    const connection = this.#link?.connection
    return {
      attempts: this.#attempts,
      unansweredSince: connection?.unansweredSince,
      ...(connection?.isConfirmed === true && { isConfirmed: true }),
      ...(this.#isWithheld && { isWithheld: true }),
      partitions: task === undefined ? [] : 'error' in task ? [task.partition] : [...task.partitions.keys()],
    }
  }

  assign(task: Task): void {
    this.#task = task
    this.reschedule()
  }

  /** Call this when the interval has changed. */
  reschedule(): void {
    if (this.#isRunning || this.#isClosed) return
    clearTimeout(this.#timer)
    if (this.#task === undefined) {
      this.#notLeaderSince = undefined
      return
    }
    const { clock, intervalMs } = this.#setup
    this.#timer = setTimeout(() => void this.#run(), Math.max(0, this.#startedAt + intervalMs() - clock().mono))
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#timer)
    this.#link?.connection.close()
  }

  async #run(): Promise<void> {
    const task = this.#task
    if (task === undefined) return
    const now = this.#setup.clock()
    this.#startedAt = now.mono
    this.#isRunning = true
    this.#isWithheld = false
    try {
      if ('error' in task) this.#record([skipped(task, now)])
      else await this.#write(task, now)
    } catch (error) {
      // A bug must end neither the process nor the loop, and must not look like an outage.
      this.#record([failedAttempt(0, now, 'rejected', String(error))])
    }
    this.#isRunning = false
    this.reschedule()
  }

  async #write(task: Writes, now: Instant): Promise<void> {
    const connection = this.#connectionTo(task.broker)
    if (this.#hasAppendedSince(connection.unansweredSince, task) && this.#mayRelease) {
      this.#mayRelease = false
      connection.release()
    }
    const obstacle = this.#obstacle(connection, task, now)
    if (obstacle !== undefined) {
      this.#record([skipped(obstacle, now)])
      return
    }
    if (connection.isBusy) return
    this.#isWithheld = connection.isWithheld
    if (this.#isWithheld) return
    const deadlines = stretchedDeadlines(this.#setup.deadlines, task.responseMs)
    const {
      attempt,
      hasLeaderMoved,
      isWithheld = false,
      throttleTimeMs = 0,
    } = await attemptWrite({ ...this.#setup, deadlines }, connection, task.partitions)
    this.#isWithheld = isWithheld
    this.#mayRelease ||= attempt.acknowledgement !== undefined
    if (this.#isClosed || isWithheld) return
    const { partition, error, detail = '' } = attempt
    const endedAt = this.#setup.clock().mono
    if (error === 'denied') this.#pause = { partition, error, detail, until: endedAt + deniedPauseMs }
    else if (throttleTimeMs > 0) {
      const until = endedAt + Math.min(throttleTimeMs, maxThrottlePauseMs)
      this.#pause = { partition, error: 'throttled', detail: `a quota delays requests by ${throttleTimeMs} ms`, until }
    }
    if (hasLeaderMoved === true) this.#setup.topologyIsStale()
    this.#notLeaderSince = error === 'no_leader' ? (this.#notLeaderSince ?? endedAt) : undefined
    if (this.#notLeaderSince !== undefined && endedAt - this.#notLeaderSince < leaderChangeMs) return
    this.#record([attempt, ...this.#missedDuring(attempt, endedAt)])
  }

  #connectionTo(broker: AnsweringBroker): CanaryConnection {
    const link = this.#link
    if (link?.broker.text === broker.text && link.broker.returnedAt === broker.returnedAt) return link.connection
    link?.connection.close()
    this.#link = { broker, connection: new CanaryConnection(this.#setup, broker) }
    return this.#link.connection
  }

  /**
   * Whether every partition has grown since the write became overdue. If so, the write counts as appended, and only its
   * response is missing.
   */
  #hasAppendedSince(unansweredSince: Instant | undefined, { partitions, highWatermarks }: Writes): boolean {
    if (unansweredSince === undefined) {
      this.#stuckAt.clear()
      return false
    }
    const overdueAt = unansweredSince.mono + this.#setup.deadlines.writeMs
    for (const [partition, { offset, at }] of highWatermarks) {
      if (at >= overdueAt && !this.#stuckAt.has(partition)) this.#stuckAt.set(partition, offset)
    }
    const hasGrown = (partition: number): boolean =>
      (highWatermarks.get(partition)?.offset ?? -Infinity) > (this.#stuckAt.get(partition) ?? Infinity)
    if (![...partitions.keys()].every(hasGrown)) return false
    this.#stuckAt.clear()
    return true
  }

  #obstacle(connection: CanaryConnection, { partitions }: Writes, now: Instant): WriteObstacle | undefined {
    const [partition = 0] = partitions.keys()
    if (connection.unansweredSince !== undefined)
      return { partition, error: 'no_response', detail: 'an earlier write is still unanswered', mayBeLost: true }
    if (connection.isReadOverdue)
      return { partition, error: 'not_read_back', detail: 'an earlier read is still unanswered', mayBeLost: true }
    return this.#pause !== undefined && now.mono < this.#pause.until ? this.#pause : undefined
  }

  /** Returns a skipped attempt for each further whole interval that passed while a failed attempt was waiting. */
  #missedDuring(
    { partition, sentAt, error, detail = '', mayBeLost }: CanaryAttempt,
    endedAt: number,
  ): readonly CanaryAttempt[] {
    if (error === undefined) return []
    const intervalMs = this.#setup.intervalMs()
    const count = Math.floor(Math.min(endedAt - sentAt.mono, keepAttemptsMs) / intervalMs) - 1
    return Array.from({ length: Math.max(0, count) }, (_, i) => {
      const laterMs = (i + 1) * intervalMs
      return skipped(
        { partition, error, detail, mayBeLost },
        { mono: sentAt.mono + laterMs, wall: sentAt.wall + laterMs },
      )
    })
  }

  #record(attempts: readonly CanaryAttempt[]): void {
    const before = this.#attempts.at(-1)
    this.#attempts = [...this.#attempts, ...attempts]
    this.#dropOldAttempts()
    if (before === undefined || before.error !== attempts.at(-1)?.error) this.#setup.outcomeChanged()
  }

  #dropOldAttempts(): void {
    const oldest = this.#setup.clock().mono - keepAttemptsMs
    const isRecent = ({ sentAt }: CanaryAttempt): boolean => sentAt.mono >= oldest
    const [first] = this.#attempts
    if (first !== undefined && !isRecent(first)) this.#attempts = this.#attempts.filter(isRecent)
  }
}

function skipped({ partition, error, detail, mayBeLost }: WriteObstacle, at: Instant): CanaryAttempt {
  return { ...failedAttempt(partition, at, error, detail), isSkipped: true, ...(mayBeLost && { mayBeLost }) }
}
