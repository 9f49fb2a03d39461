/**
 * The interface of a source, which polls one kind of data. The result of a poll is called a fact. Also has helpers that
 * measure how long a source blocks the event loop, and that split long work into short slices.
 */
import type tls from 'node:tls'
import type { Address } from '../../model/helpers/address.ts'
import type { Clock } from '../../model/time/instant.ts'
import type { Pace } from '../../model/sources.ts'
import type { View } from '../../model/view.ts'
import { runInSlice } from '../net/event-loop.ts'
import type { RequestCounters } from '../net/network-failure.ts'

export type { Pace }

/** The counters in which a source records its requests, failures and CPU time. */
export interface Counters extends RequestCounters {
  /** Records that the source blocked the event loop for `ms`. */
  busy(ms: number): void
  /** The longest response time that was passed to `waitsFor` in this poll or the last. */
  readonly responseMs?: number
}

/** Callbacks with which a source requests a poll ahead of schedule. */
export interface Triggers {
  /** Requests an immediate poll. */
  readonly trigger: () => void
  /** Requests an immediate poll, and switches all sources to the alert pace, their shorter poll interval. */
  readonly alert: () => void
}

/** The dependencies of a source that sends requests to ZooKeeper. */
export interface EnsembleSetup extends Triggers {
  readonly servers: readonly Address[]
  /** The base URLs of the AdminServers. `adminServerOf` matches them to the servers. */
  readonly adminServers: readonly string[]
  /** Undefined for plain TCP. */
  readonly tls: tls.ConnectionOptions | undefined
  readonly clock: Clock
  readonly counters: Counters
  readonly pace: Pace
}

export interface Poll {
  /** Aborted when the poll's deadline has passed. The poll's result is then dropped. */
  readonly signal: AbortSignal
  readonly view: View
  /**
   * Set if a may-stop request for a turn (a restart lock) is waiting for this poll. Cached data from before this `mono`
   * time must be read again.
   */
  readonly refreshAt?: number | undefined
}

/** Polls one kind of fact. A source does not retry: the next poll is the retry. */
export interface Source<Out> {
  readonly pace: Pace
  /** The APIs that the source may use. Their request counters start at 0. */
  readonly apis: readonly string[]
  /** Returns the new fact, or undefined if no target gave a usable response. May throw. */
  observe(poll: Poll): Promise<Out | undefined>
  /** Called after the store has accepted the fact. The next poll waits for this call, up to the deadline. */
  committed?(): Promise<void>
  /** May be called while a poll is still running. */
  close?(): void | Promise<void>
}

/**
 * A request times out this long before the deadline of its poll. That way only the slow target fails, and the responses
 * of the other targets are kept.
 */
export const requestMarginMs = 100

/** Runs `work`, and reports how long it blocked the event loop. */
export function timed<T>(counters: Counters, work: () => T): T {
  const startedAt = performance.now()
  const result = work()
  counters.busy(performance.now() - startedAt)
  return result
}

/** The number of items, such as partitions, that can be processed in a few milliseconds. */
export const rowsPerSlice = 50_000

/** Runs long work in slices, so that the event loop is not blocked. Each `yield` ends a slice. */
export async function inSlices<T>(counters: Counters, work: Iterator<undefined, T>): Promise<T> {
  for (;;) {
    const step = await runInSlice(() => timed(counters, () => work.next()), counters)
    if (step.done === true) return step.value
  }
}

/** Calls `work` for each index below `rows`, and yields to the event loop after every `rowsPerSlice` calls. */
export function forEachRowInSlices(counters: Counters, rows: number, work: (row: number) => void): Promise<void> {
  function* slices(): Generator<undefined, void> {
    for (let row = 0; row < rows; row++) {
      if (row > 0 && row % rowsPerSlice === 0) yield
      work(row)
    }
  }
  return inSlices(counters, slices())
}
