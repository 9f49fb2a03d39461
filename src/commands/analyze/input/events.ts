/** Holds the parsed events within a fixed memory limit, and merges repeated lines into one event. */
import type { LogEvent } from '../../../model/facts/log-event.ts'
import { byTime, unansweredFetchOf, type TimedEvent } from '../parsed-logs.ts'

/**
 * A process repeats these lines for as long as a failure lasts. So only the first line is stored, with a count of its
 * repeats.
 */
const repeatingEvents: ReadonlySet<string> = new Set([
  'kafka_fetch_session_error',
  'kafka_not_enough_replicas',
  'kafka_peer_disconnected',
  'kafka_peer_timed_out',
  'kafka_peer_unreachable',
  'kafka_ctrl_to_broker_fail',
  'kraft_election_backoff',
  'kraft_heartbeat_lost',
  'zk_cnxn_eof',
  'zk_cnxn_not_running',
  'zk_learner_connect_fail',
  'zk_notification',
  'zk_peer_unreachable',
  'zkc_connecting',
  'zkc_eof',
  'zkc_reconnect',
  'zkc_socket_error',
])

/** When old events are dropped to save memory, these are kept, because they identify nodes and their restarts. */
const essentialEvents: ReadonlySet<string> = new Set([
  'kafka_signal',
  'kafka_shutting_down',
  'kafka_controlled_shutdown_begin',
  'kafka_controlled_shutdown_req',
  'kafka_stopped',
  'kafka_fatal',
  'kafka_oom',
  'kafka_broker_registered',
  'kafka_controller_elected',
  'kafka_started',
  'kafka_starting',
  'kafka_process',
  'kraft_controlled_shutdown_granted',
  'kraft_controller_starting',
  'kraft_raft_follower',
  'kraft_raft_leader',
  'zk_following',
  'zk_leading',
  'zk_listening',
  'zk_looking',
  'zk_process',
  'zk_started',
  'zkc_session_established',
])

/**
 * A restart of a large cluster logs these events once per partition or connection. The timeline does not use them, so
 * they are dropped first when memory is short.
 */
const bulkEvents: ReadonlySet<string> = new Set([
  'kafka_truncating',
  'kafka_group_loaded',
  'kafka_group_unloaded',
  'zk_cnxn_closed',
])

/** An event whose repeat count may still grow. */
interface StoredEvent extends TimedEvent {
  lastAt: number
  repeats: number
}

/** How many of the newest events are kept, at about 500 bytes each. A typical outage has fewer. */
const maxEvents = 250_000

/** A line counts as a repeat if the same line was logged within this time. */
const repeatWithinMs = 5000

const maxOpenSeries = 10_000

/**
 * Also keep the events up to this long before and after the requested time range, because they may show an incident's
 * causes and consequences.
 */
const windowMarginMs = 10 * 60_000

/** The store may exceed its capacity by this fraction, so that it need not sort its events for each new one. */
const slack = 0.2

/**
 * After old events were dropped, the first minutes of the remaining period are also reported as incomplete, as a safety
 * margin. That margin is at most this fraction of the remaining period.
 */
const largestMarginShare = 0.25

/**
 * Stores the events. When the store is full, it frees memory in two steps:
 * 1. It drops the `bulkEvents`, and the events outside the requested time range.
 * 2. If that is not enough, it drops the oldest events, down to its capacity.
 *
 * Age is decided by timestamp and not by arrival, because files are read one after another. That way, the most recent
 * period stays complete for every file.
 */
export class EventStore {
  /** How many events in the requested range were dropped for lack of memory. */
  dropped = 0
  readonly #capacity: number
  readonly #from: number
  readonly #to: number
  #newest = -Infinity
  /** Events before `#cut` and after `#end` are dropped. */
  #cut = -Infinity
  #end = Infinity
  #hasFilledUp = false
  #events: StoredEvent[] = []
  readonly #open = new Map<string, StoredEvent>()

  /** `from` and `to` are milliseconds since 1970. */
  constructor(from = -Infinity, to = Infinity, capacity = maxEvents) {
    this.#from = from - windowMarginMs
    this.#to = to
    this.#capacity = capacity
  }

  /**
   * The time from which the stored events are complete. Undefined if the store dropped no event that the report needs.
   */
  get completeFrom(): number | undefined {
    if (this.#cut <= this.#from) return undefined
    // If the stored events span only a few minutes, use a smaller safety margin, because the full margin would leave no
    // period to report on.
    const left = Math.max(0, Math.min(this.#newest, this.#to) - this.#cut)
    return this.#cut + Math.min(windowMarginMs, left * largestMarginShare)
  }

  /**
   * Whether the store has filled up and dropped events. Events are dropped by their timestamps as logged, before any
   * time zone correction.
   */
  get isTrimmed(): boolean {
    return this.#hasFilledUp
  }

  add(event: LogEvent): void {
    const { at } = event
    if (at === undefined || at > this.#end) return
    if (this.#hasFilledUp && bulkEvents.has(event.event)) return
    if (event.event === 'zkc_session_established') {
      // The broker has connected to ZooKeeper, so treat its next connection error as new and not as a repeat.
      for (const key of this.#open.keys()) if (key.startsWith(`${event.file} zkc_`)) this.#open.delete(key)
    }
    const row = { ...event, at, lastAt: at, repeats: 0 }
    if (!this.#isRetained(row)) {
      if (at >= this.#from) this.dropped++
      return
    }
    // Never merge a line that states a duration, because it may be the only line that shows the length of a pause.
    const hasDuration = event.fields.durationMs !== undefined || unansweredFetchOf(event) !== undefined
    if (repeatingEvents.has(event.event) && !hasDuration && this.#isRepeat(row)) return
    this.#newest = Math.max(this.#newest, at)
    this.#events.push(row)
    if (this.#events.length >= this.#capacity * (1 + slack)) this.#evict()
  }

  /** Sorted by time, and within one millisecond by file and line. */
  inOrder(): TimedEvent[] {
    return this.#events.sort(byTime)
  }

  /** If this line repeats a recent event, increments that event's count. Otherwise remembers it for later repeats. */
  #isRepeat(row: StoredEvent): boolean {
    const key = keyOf(row)
    const open = this.#open.get(key)
    if (open !== undefined && row.at - open.lastAt <= repeatWithinMs && row.at >= open.at) {
      open.repeats++
      open.lastAt = row.at
      return true
    }
    if (this.#open.size >= maxOpenSeries) this.#open.clear()
    this.#open.set(key, row)
    return false
  }

  #isRetained({ lastAt, event }: StoredEvent): boolean {
    return lastAt >= this.#cut || essentialEvents.has(event)
  }

  #evict(): void {
    this.#open.clear()
    this.#end = this.#to + windowMarginMs
    this.#hasFilledUp = true
    this.#cut = Math.max(this.#cut, this.#from)
    const events = this.#events
      .filter((row) => row.at <= this.#end && !bulkEvents.has(row.event) && this.#isRetained(row))
      .sort((a, b) => a.at - b.at)
    const lastDropped = events.at(-this.#capacity - 1)
    if (lastDropped === undefined) {
      this.#events = events
      return
    }
    this.#cut = Math.max(this.#cut, lastDropped.at + 1)
    const left = events.filter((row) => this.#isRetained(row))
    // Drop the old essential events too if they take more than half of the slack.
    this.#events = left.length > this.#capacity * (1 + slack / 2) ? left.slice(-this.#capacity) : left
    this.dropped += this.#countRequested(events) - this.#countRequested(this.#events)
  }

  #countRequested(events: readonly StoredEvent[]): number {
    return events.reduce((count, { at }) => count + Number(at >= this.#from), 0)
  }
}

const keyOf = ({ file, event, fields }: LogEvent): string =>
  [
    file,
    event,
    fields.self,
    fields.peer,
    fields.partition,
    fields.address,
    fields.session,
    /refused|timed? ?out|no route|disconnected|shutdown/i.exec(fields.reason ?? '')?.[0],
  ].join(' ')
