/**
 * Finds when a restarted KRaft broker replicated again before the controller had removed it from the ISRs. It fetches as
 * soon as it has read the metadata, even while its old session keeps it from registering and from opening its listeners.
 * That happens after a quick restart, and after a lost quorum, because a new controller begins all sessions anew.
 */
import type { TimedEvent } from '../parsed-logs.ts'
import type { ProcessResolver } from './processes.ts'
import { between } from './by-time.ts'
import type { ExplainedOutage } from './causes.ts'
import { openEnd } from './timing.ts'
import type { ProofLine } from './types.ts'

export interface EarlyFetch {
  /** The earliest time at which the broker can have fetched. */
  readonly at: number
  readonly proof: readonly ProofLine[]
}

/** The lines in which a broker begins to follow, the most direct first. The second is in state-change.log. */
const followEvents = ['kafka_fetcher_added', 'kafka_follower_starts']

/** The shortest time from a broker's exit to its first fetch after the restart. */
const minRestartMs = 2000

/** A broker that is back this soon after its removal may have been running already, and retrying its registration. */
const registrationRetryMs = 10_000

export function earlyFetchOf(
  { process, cause, downtime, backAt = openEnd }: ExplainedOutage,
  { from, removedAt }: { readonly from: number; readonly removedAt: number },
  events: readonly TimedEvent[],
  processes: ProcessResolver,
): EarlyFetch | undefined {
  const start = downtime?.start
  const hasExited = start !== undefined || cause.how === 'crash' || cause.how === 'stop'
  const earliest = start?.at ?? from + minRestartMs
  if (!processes.kraft || !hasExited || earliest >= removedAt) return undefined
  const lines = between(events, earliest, removedAt)
  for (const name of followEvents) {
    const line = lines.find((event) => event.event === name && processes.writerOf(event) === process.id)
    if (line !== undefined) return { at: line.at, proof: [line] }
  }
  if (start !== undefined || backAt - removedAt > registrationRetryMs) return undefined
  // The broker's own log is missing. Use the controller's election as the earliest time, because the broker cannot read
  // the metadata without a controller.
  const election = lines.find(({ event }) => event === 'kraft_controller_active')
  return election === undefined ? { at: earliest, proof: [] } : { at: election.at, proof: [election] }
}
