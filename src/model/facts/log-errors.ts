/** The errors that a server logged, whether or not a rule of logs/rules/ knows them. */
import { logLevels, type LogComponent, type LogSeverity } from './log-event.ts'

/** The words of an error. Each part is one short line, without control characters or credentials. */
export interface ErrorQuote {
  readonly message: string
  /** The first line of the stack trace: `java.io.IOException: No space left on device`. */
  readonly exception?: string | undefined
  /** The causes between the exception and its root cause. */
  readonly middleCauses?: readonly string[] | undefined
  /** The stack trace's last `Caused by`, without these two words. */
  readonly rootCause?: string | undefined
}

/**
 * The lines of one file that have the same classes of exception, and whose messages differ only in numbers, ids and
 * partitions. The exporter quotes the newest, and `analyze` the first.
 */
export interface LoggedError extends ErrorQuote {
  /** Equal for such lines, also across files. */
  readonly kind: string
  readonly file: string
  /** See `LogEvent`. */
  readonly host?: string | undefined
  /** The number of the first line, counted as in `LogEvent`. */
  readonly line: number
  readonly component: LogComponent
  /** The id of the server that wrote the line, if the line states it. */
  readonly self?: number | undefined
  /**
   * `fatal` for the level FATAL, and for a rule of the class `fatal`: Kafka logs most fatal errors at ERROR. `warn` is a
   * warning with an exception, which is quoted only for a server that has a fault.
   */
  readonly level: 'warn' | 'error' | 'fatal'
  /** The event of the rule that knows the line or its exception, with that rule's severity and description. */
  readonly rule?: { readonly event: string; readonly severity: LogSeverity; readonly meaning: string } | undefined
  /** Servers log this error also during an ordinary restart or leader change. */
  readonly isRoutine: boolean
  /** It was logged more often, and for longer, than a restart explains. */
  readonly isRepeating: boolean
  /** The last line of an earlier series of this kind. */
  readonly earlierAt?: number | undefined
  readonly count: number
  /** Unix ms. */
  readonly firstAt: number
  readonly lastAt: number
}

/**
 * An error has stopped after this long without a line. A routine error may come with each step of a rolling restart, so
 * it counts only while it hardly pauses. Any other may come from a task that runs every five minutes.
 */
export const maxPauseMs = ({ isRoutine }: Pick<LoggedError, 'isRoutine'>): number => (isRoutine ? 20_000 : 600_000)

export const isError = <Line extends LoggedError>(line: Line): line is Line & { readonly level: 'error' | 'fatal' } =>
  line.level !== 'warn'

const lostConnection =
  /^(?:[\w.]{1,100}[.$])?(?:(?:Connect|Disconnect|NoRouteToHost|Socket|(?:Socket|Session)Timeout|EOF|EndOfStream|ClosedChannel|CancelledKey|Interrupted)Exception|IOException: (?:Connection|Broken pipe|Channel eof))/

/** Every failure and restart causes these exceptions on the other servers, and they do not say why it happened. */
export const isLostConnection = (exception: string): boolean => lostConnection.test(exception)

/** `Error while writing: java.io.IOException: Broken pipe; caused by ...` */
export function quoteText({ message, exception, middleCauses = [], rootCause = '' }: ErrorQuote): string {
  const head = exception === undefined ? message : `${message.replace(/[:.]$/, '')}: ${exception}`
  // A wrapping exception often repeats its cause.
  return [...middleCauses, rootCause].reduce(
    (text, cause) => (text.includes(cause) ? text : `${text}; caused by ${cause}`),
    head,
  )
}

/** `ignored` is --logs.ignore-error. A fatal line is never ignored. */
export function isIgnored(error: ErrorQuote & Pick<LoggedError, 'level'>, ignored: readonly string[] = []): boolean {
  // The words may have been copied from a release whose quotes had no middle causes.
  const isQuoted = (words: string): boolean =>
    quoteText(error).includes(words) || quoteText({ ...error, middleCauses: [] }).includes(words)
  return error.level !== 'fatal' && ignored.some(isQuoted)
}

/** The highest levels, and of these the newest, in their original order. */
export function mostSignificant(errors: readonly LoggedError[], limit: number): readonly LoggedError[] {
  const rankOf = ({ level }: LoggedError): number => logLevels.indexOf(level)
  const kept = new Set(errors.toSorted((a, b) => rankOf(b) - rankOf(a) || b.lastAt - a.lastAt).slice(0, limit))
  return errors.filter((error) => kept.has(error))
}
