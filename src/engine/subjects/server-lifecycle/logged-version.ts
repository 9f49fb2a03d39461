/** Reads from a server's log which Kafka version its last start had. */
import { memoize } from '../../../model/helpers/memoize.ts'
import { startEvents } from '../brokers/exit-causes.ts'
import type { ServerLog } from './server-logs.ts'

/**
 * The longest time from a server's version line to its line "started". A client inside the broker, such as a metrics
 * reporter, logs the same line with its own version, so only the last one before "started" counts.
 */
const maxVersionLeadMs = 5_000

/** A version as Kafka or a vendor prints it. A build without one prints `unknown`. */
const versionPattern = /^\d[\w.+-]{0,39}$/

/** The version and the time (`mono` ms) of the last start. undefined if that start has not completed, or was shut down. */
export const lastStartIn = memoize(({ lines }: ServerLog): { version: string; at: number } | undefined => {
  const last = lines.findLastIndex(
    ({ event: { event } }) => startEvents.has(event) || event === 'kafka_started' || event === 'kafka_shutting_down',
  )
  const started = lines[last]
  if (started?.event.event !== 'kafka_started') return undefined
  const logged = lines.slice(0, last).findLast(({ event }) => event.event === 'kafka_version')?.event
  const version = logged?.fields.name ?? ''
  const isOfStart = logged !== undefined && started.event.at - logged.at <= maxVersionLeadMs
  return isOfStart && versionPattern.test(version) ? { version, at: started.writtenAt } : undefined
})
