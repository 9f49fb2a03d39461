/** Finds the worst line of logs that show no incident, for the report's verdict. */
import { quoteText } from '../../../model/facts/log-errors.ts'
import { logLevels, type LogLevel, type Severity } from '../../../model/facts/log-event.ts'
import type { CountedError } from '../input/unknown-errors.ts'
import type { TimedEvent } from '../parsed-logs.ts'

export interface WorstLine {
  /** What the line means, as a sentence without its full stop. */
  readonly meaning: string
  readonly at: number
  readonly text: string
  /** It says more than an error that no rule knows. */
  readonly isGrave: boolean
}

const worstFirst: readonly Severity[] = ['critical', 'major', 'minor', 'info', 'noise']
const rankOf = (level: LogLevel | undefined): number => logLevels.indexOf(level ?? 'info')

/**
 * A healthy server also logs events of some severity, such as its election as the controller. So a line counts only if
 * it is critical, or if the server logged it as a warning or worse. `events` and `errors` must be in time order.
 */
export function worstLineOf(
  events: readonly (TimedEvent & { readonly meaning: string })[],
  errors: readonly CountedError[],
): WorstLine | undefined {
  const known = events
    .filter(({ severity, level }) => severity === 'critical' || rankOf(level) >= rankOf('warn'))
    .map(({ meaning, at, text, severity, level }) => ({
      meaning: meaning.replace(/\.(?: .*)?$/, ''),
      at,
      text,
      severity,
      isGrave: severity === 'critical' || rankOf(level) >= rankOf('error'),
    }))
  const warnings = errors
    .filter(({ level, rule, isRoutine }) => level === 'warn' && rule === undefined && !isRoutine)
    .map((warning) => ({
      meaning: 'A warning with an exception',
      at: warning.firstAt,
      text: quoteText(warning),
      severity: 'major' as const,
      isGrave: false,
    }))
  return [...known, ...warnings].sort(
    (a, b) => Number(b.isGrave) - Number(a.isGrave) || worstFirst.indexOf(a.severity) - worstFirst.indexOf(b.severity),
  )[0]
}
