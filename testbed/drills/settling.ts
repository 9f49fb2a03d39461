/**
 * Distinguishes a value that is not yet updated from a wrong one, by the order of events and not by time.
 *
 * A broker is killed at 10 s. The scrapes at 10.1 s and 10.2 s still show no unavailable partition: the exporter is
 * behind, which a busy machine may prolong. At 10.3 s it shows four, after a poll that began at 10.2 s. From then on it
 * has caught up, and a single scrape without them is wrong.
 */
import type { Metrics } from './exposition.ts'
import type { Moment } from './scenario.ts'

/**
 * A generous deadline that only ends a drill in which the exporter never shows a value. `npm run bench -- detection`
 * measures the real times.
 */
export const SHOWN_DEADLINE_S = 60

/**
 * When the exporter's newest poll of the metadata began, on the drill's clock. While no broker responds, no
 * newer metadata is to be expected, so a failed poll counts as up to date.
 */
export function polledAt({ at, unix, metrics, truth }: Moment): number {
  if (metrics === undefined) return -Infinity
  const [up, endedAt, took] = ['up', 'last_success_timestamp_seconds', 'duration_seconds'].map((name) =>
    topologyValue(metrics, name),
  )
  if (up === 0 && truth.brokers.size === 0) return at
  if (up !== 1 || endedAt === undefined || took === undefined) return -Infinity
  return at - (unix - (endedAt - took)) * 1000
}

const topologyValue = (metrics: Metrics, name: string): number | undefined =>
  metrics.value(`kafka_ha_source_${name}`, { source: 'topology' })

/** Follows one expected value through the scrapes after a change in the cluster. */
export class Settling {
  readonly #changedAt: number
  #hasCaughtUp = false
  #isBehind = true

  constructor(changedAt: number) {
    this.#changedAt = changedAt
  }

  /** Whether this scrape counts against the exporter. */
  isWrong(scrape: Moment, isRight: boolean): boolean {
    // A right value from an older poll proves nothing: the exporter may still have to show what came in between.
    this.#hasCaughtUp ||= isRight && polledAt(scrape) >= this.#changedAt
    const isOverdue = scrape.at - this.#changedAt > SHOWN_DEADLINE_S * 1000
    this.#isBehind = !isRight && !this.#hasCaughtUp && !isOverdue
    return !isRight && !this.#isBehind
  }

  /** The exporter has yet to show the value. */
  get isBehind(): boolean {
    return this.#isBehind
  }
}
