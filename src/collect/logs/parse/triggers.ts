/** Decides which log events trigger an immediate poll of the cluster, and of which sources. */
import type { EventClass, LogEvent } from '../../../model/facts/log-event.ts'
import type { FactName } from '../../../model/view.ts'

/**
 * The sources (the parts of the exporter that poll the cluster) to trigger for each event class. Other classes change
 * nothing that the sources read, or are not urgent.
 */
const sourcesOf: Readonly<Partial<Record<EventClass, readonly FactName[]>>> = {
  failover: ['liveness', 'topology', 'zookeeper', 'quorum'],
  session: ['sessions', 'znodes', 'topology'],
  quorum: ['zookeeper', 'quorum', 'sessions', 'topology'],
  controller: ['liveness', 'topology', 'znodes', 'quorum'],
  fatal: ['liveness', 'topology', 'zookeeper', 'quorum'],
}

/**
 * A line older than this triggers no poll. Such a line comes from a backlog or has the wrong time zone, so a regular
 * poll is expected to have seen the change already.
 */
const freshMs = 10_000
/**
 * An event that repeats within this time triggers no poll, because nothing has changed. This lets the exporter return
 * to its normal poll interval while a cluster stays degraded.
 */
const quietMs = 120_000
/** The minimum interval between two triggers. */
const minIntervalMs = 1_000
/** The limit on distinct recent events that are tracked. */
const maxTracked = 1_000

export class LogTriggers {
  /** When each combination of event, peer and session was last seen (monotonic milliseconds), oldest first. */
  readonly #lastSeen = new Map<string, number>()
  #triggeredAt = -Infinity

  /** The sources to trigger. Empty if the event is minor, old or a repeat. */
  triggeredBy(event: LogEvent, now: { readonly mono: number; readonly wall: number }): readonly FactName[] {
    const names = sourcesOf[event.class]
    if (names === undefined || (event.severity !== 'critical' && event.severity !== 'major')) return []
    if (event.at === undefined || Math.abs(now.wall - event.at) > freshMs) return []
    if (this.#isRepeat(event, now.mono) || now.mono - this.#triggeredAt < minIntervalMs) return []
    this.#triggeredAt = now.mono
    return names
  }

  /** Whether the same event was seen within the last `quietMs`. Each repeat restarts that period. */
  #isRepeat({ event, fields: { peer, session } }: LogEvent, now: number): boolean {
    const key = `${event} ${peer ?? ''} ${session?.slice(0, 20) ?? ''}`
    const before = this.#lastSeen.get(key)
    this.#lastSeen.delete(key)
    this.#lastSeen.set(key, now)
    if (this.#lastSeen.size > maxTracked) this.#lastSeen.delete(this.#lastSeen.keys().next().value ?? '')
    return before !== undefined && now - before < quietMs
  }
}
