/** The shared input from which all incidents of one analysis are built. */
import type { CitedLine } from '../../../model/records/incident.ts'
import type { LogFileFacts, TimedEvent } from '../parsed-logs.ts'
import type { ProofLine, Timeline } from '../timeline/types.ts'
import type { IncidentParts } from './grouping.ts'
import type { CountedError } from '../input/unknown-errors.ts'

/** Converts a log line to the form in which the report shows it. */
export type Cite = (proof: ProofLine) => CitedLine

export interface Context {
  readonly timeline: Timeline
  /** In time order. */
  readonly events: readonly TimedEvent[]
  readonly errors: readonly CountedError[]
  /** The time of the last line in any log. */
  readonly logsEndAt: number
  /** False if input was skipped or not understood. */
  readonly isInputComplete: boolean
  /**
   * Whether the topic is one of Kafka's internal topics or the canary's. These topics count towards the impact on
   * clients only if the logs show no affected user topic.
   */
  readonly isInternal: (topic: string) => boolean
  readonly cite: Cite
}

/**
 * Builds `isInternal`. The canary's topic is `canaryTopic`, or one that the exporter's log names. If neither is known,
 * any topic with "canary" in its name counts.
 */
export function internalTopicsOf(
  events: readonly TimedEvent[],
  canaryTopic: string | undefined,
): Context['isInternal'] {
  const logged = events.filter(({ event }) => event === 'exporter_canary_fails').map(({ facts }) => facts?.['topic'])
  const canaries = new Set([canaryTopic, ...logged].filter((topic) => topic !== undefined))
  return (topic) => topic.startsWith('__') || (canaries.size > 0 ? canaries.has(topic) : /canary/i.test(topic))
}

/** A healthy server logs little, so a log counts as complete for this long after its last line. */
const quietMs = 60_000

/** The period that the logs of one server, or of one quorum, cover. */
export interface LogCoverage {
  readonly from: number
  readonly lastAt: number
  readonly until: number
}

export function coverageOf(files: readonly LogFileFacts[]): LogCoverage {
  const from = files.reduce((first, { firstAt = first }) => Math.min(first, firstAt), Infinity)
  const lastAt = files.reduce((last, file) => Math.max(last, file.lastAt ?? last), -Infinity)
  return { from, lastAt, until: lastAt + quietMs }
}

/**
 * Whether the input has every broker's server log, with INFO lines, for the whole incident. Only then does the absence
 * of a line mean anything. The log of a broker that never returned may end at its failure.
 */
export function hasAllBrokerLogs(
  { timeline: { brokers, files }, isInputComplete }: Context,
  { from, until = from, failovers }: Pick<IncidentParts, 'from' | 'until'> & Pick<Timeline, 'failovers'>,
): boolean {
  const serverLogs = Map.groupBy(
    files.filter(({ hasInfo, logsConnections }) => hasInfo && logsConnections),
    ({ node }) => node,
  )
  const neverReturned = new Set(
    failovers
      .flatMap(({ losses }) => losses)
      .filter(({ process, backAt }) => process.role !== 'zookeeper' && backAt === undefined)
      .map(({ process }) => process.id),
  )
  const isCovered = (id: number): boolean => {
    const log = coverageOf(serverLogs.get(id) ?? [])
    return log.from <= from && (neverReturned.has(id) || (log.lastAt >= from && log.until >= until))
  }
  return isInputComplete && brokers.length > 0 && brokers.every(isCovered)
}
