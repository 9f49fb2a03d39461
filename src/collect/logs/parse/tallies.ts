/** Counts log lines and events for the metrics, and keeps the newest events. */
import { logLevels, type LogComponent, type LogEvent, type LogLevel } from '../../../model/facts/log-event.ts'
import type { EventTally, Logs } from '../../../model/facts/logs.ts'
import type { Writable } from '../rules/line-pattern.ts'
import { retained } from './retained-events.ts'

/** Enough events for one node's logs during the outage of a large cluster. */
const maxKept = 3_000
const maxOlder = 1_000
/**
 * A timestamp this far in the future is not recorded as an event's latest time, because real timestamps could not
 * replace it. No time zone error is this large.
 */
const aheadMs = 24 * 3_600_000

export interface Countable {
  readonly component: LogComponent
  readonly event: string
}

type Counts = Pick<Logs, 'events' | 'lines'>

/** The getters return immutable snapshots. */
export class Tallies {
  /** By component and event. */
  readonly #events = new Map<string, Writable<EventTally>>()
  readonly #lines = new Map<LogComponent, Record<LogLevel, number>>()
  /** Trimmed in batches, so it holds up to twice `maxKept` events. */
  #kept: LogEvent[] = []
  #newest: readonly LogEvent[] | undefined
  /** The total number of events counted. */
  totalEvents = 0
  /** Rebuilt only after a change, because most polls find no new lines. */
  #counts: Counts | undefined

  /**
   * Starts every counter at 0, because Prometheus cannot compute an increase for a series that appears with its first
   * event.
   */
  constructor(countable: readonly Countable[]) {
    for (const { component, event } of countable) {
      this.#tallyOf(component, event)
      this.#linesOf(component)
    }
  }

  line(component: LogComponent, level: LogLevel): void {
    this.#counts = undefined
    this.#linesOf(component)[level]++
  }

  /** `nowMs` is this machine's wall-clock time. */
  event(event: LogEvent, nowMs: number): void {
    if (event.severity === 'noise') return
    const tally = this.#tallyOf(event.component, event.event)
    const { at } = event
    tally.count++
    this.#counts = undefined
    if (at !== undefined && at - nowMs < aheadMs) tally.lastAt = Math.max(at, tally.lastAt ?? at)
    this.totalEvents++
    this.#newest = undefined
    this.#kept.push(event)
    if (this.#kept.length === 2 * maxKept) this.#kept = [...retained(this.#kept, maxKept, maxOlder)]
  }

  get counts(): Counts {
    this.#counts ??= {
      events: [...this.#events.values()].map((tally) => ({ ...tally })),
      lines: [...this.#lines].flatMap(([component, counts]) =>
        logLevels.map((level) => ({ component, level, count: counts[level] })),
      ),
    }
    return this.#counts
  }

  get newest(): readonly LogEvent[] {
    this.#newest ??= retained([...this.#kept], maxKept, maxOlder)
    return this.#newest
  }

  #tallyOf(component: LogComponent, event: string): Writable<EventTally> {
    const key = `${component} ${event}`
    return this.#events.getOrInsert(key, { component, event, count: 0, lastAt: undefined })
  }

  #linesOf(component: LogComponent): Record<LogLevel, number> {
    return this.#lines.getOrInsert(component, { trace: 0, debug: 0, info: 0, warn: 0, error: 0, fatal: 0 })
  }
}
