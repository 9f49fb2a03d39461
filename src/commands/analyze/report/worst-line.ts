/** Finds the most severe log line. If the logs show no incident, the report opens with that line. */
import { allRules } from '../../../collect/logs/rules/all.ts'
import { quoteText } from '../../../model/facts/log-errors.ts'
import { logLevels, type LogLevel, type LogSeverity } from '../../../model/facts/log-event.ts'
import type { CountedError } from '../input/unknown-errors.ts'
import type { TimedEvent } from '../parsed-logs.ts'
import { between } from '../timeline/by-time.ts'

export interface WorstLine {
  /** What the line means, as a sentence without its full stop. */
  readonly meaning: string
  readonly at: number
  readonly text: string
  /**
   * The line is critical, or was logged as an error. The verdict then quotes it even if there are also unrecognized
   * errors.
   */
  readonly isGrave: boolean
}

export const meanings: ReadonlyMap<string, string> = new Map(allRules.map(({ event, meaning }) => [event, meaning]))
export const severities: readonly LogSeverity[] = ['critical', 'major', 'minor', 'info', 'noise']

const rankOf = (level: LogLevel | undefined): number => logLevels.indexOf(level ?? 'info')
/**
 * Warnings up to this long before a broker has started are ignored, because servers that start together warn about each
 * other.
 */
const startMs = 60_000

/**
 * A healthy server also logs events of some severity, such as its election as the controller. So a line counts only if
 * it is critical, or if the server logged it as a warning or worse. `events` and `errors` must be in time order.
 */
export function worstLineOf(events: readonly TimedEvent[], errors: readonly CountedError[]): WorstLine | undefined {
  const quotes = new Map(errors.map((error) => [`${error.line} ${error.file}`, quoteText(error)]))
  const known = events
    .filter(({ severity }) => severities.indexOf(severity) <= severities.indexOf('minor'))
    .filter(({ severity, level }) => severity === 'critical' || rankOf(level) >= rankOf('warn'))
    // A lone ZooKeeper server warns at each start that it is standalone.
    .filter(({ event }) => event !== 'zk_standalone')
    .map(({ event, at, lastAt, file, line, text, severity, level }) => ({
      meaning: (meanings.get(event) ?? event).replace(/\.(?: .*)?$/, ''),
      at,
      lastAt,
      text: quotes.get(`${line} ${file}`) ?? text,
      severity,
      isGrave: severity === 'critical' || rankOf(level) >= rankOf('error'),
    }))
  const warnings = errors
    .filter(({ level, rule, isRoutine }) => level === 'warn' && rule === undefined && !isRoutine)
    .map((warning) => ({
      meaning: 'A warning with an exception',
      at: warning.firstAt,
      lastAt: warning.lastAt,
      text: quoteText(warning),
      severity: 'major' as const,
      isGrave: false,
    }))
  const starts = events.filter(({ event }) => event === 'kafka_started')
  return [...known, ...warnings]
    .filter(({ isGrave, at, lastAt }) => isGrave || between(starts, lastAt, at + startMs).length === 0)
    .sort(
      (a, b) =>
        Number(b.isGrave) - Number(a.isGrave) || severities.indexOf(a.severity) - severities.indexOf(b.severity),
    )[0]
}
