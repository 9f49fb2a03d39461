/** The errors that a server logged, whether or not a rule of logs/rules/ knows them. */
import { logLevels, type LogComponent, type LogSeverity } from './log-event.ts'

/** The quoted text of an error. Each part is one short line, without control characters or credentials. */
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
 * One kind of error in one file: the lines that have the same exception classes, and whose messages differ only in
 * numbers, ids and partitions. The exporter quotes the newest line, and `analyze` the first.
 */
export interface LoggedError extends ErrorQuote {
  /** The key that identifies this kind of error. It is the same in every file. */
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
  /** The time of the last line of an earlier series of this kind of error. */
  readonly earlierAt?: number | undefined
  readonly count: number
  /** Unix ms. */
  readonly firstAt: number
  readonly lastAt: number
}

/**
 * How long after its last line an error counts as stopped. The time is short for a routine error, which may recur with
 * each step of a rolling restart. It is long for any other error, which may come from a task that runs every five
 * minutes.
 */
export const maxPauseMs = ({ isRoutine }: Pick<LoggedError, 'isRoutine'>): number => (isRoutine ? 20_000 : 600_000)

export const isError = <Line extends LoggedError>(line: Line): line is Line & { readonly level: 'error' | 'fatal' } =>
  line.level !== 'warn'

const lostConnection =
  /^(?:[\w.]{1,100}[.$])?(?:(?:Connect|Disconnect|NoRouteToHost|Socket|(?:Socket|Session)Timeout|EOF|EndOfStream|ClosedChannel|CancelledKey|Interrupted)Exception|IOException: (?:Connection|Broken pipe|Channel eof))/

/**
 * Whether the exception only reports a lost connection. Every server failure and restart causes such exceptions on the
 * other servers, so they do not explain the failure.
 */
export const isLostConnection = (exception: string): boolean => lostConnection.test(exception)

/** `Error while writing: java.io.IOException: Broken pipe; caused by ...` */
export function quoteText({ message, exception, middleCauses = [], rootCause = '' }: ErrorQuote): string {
  const head = exception === undefined ? message : `${message.replace(/[:.]$/, '')}: ${exception}`
  // Skip a cause that the text already contains, because a wrapping exception often repeats its cause.
  return [...middleCauses, rootCause].reduce(
    (text, cause) => (text.includes(cause) ? text : `${text}; caused by ${cause}`),
    head,
  )
}

/** Whether the error contains one of the texts in `ignored` (--logs.ignore-error). A fatal line is never ignored. */
export function isIgnored(error: ErrorQuote & Pick<LoggedError, 'level'>, ignored: readonly string[] = []): boolean {
  // Also match the quote without its middle causes. The user may have copied the text from a release that omitted them.
  const isQuoted = (words: string): boolean =>
    quoteText(error).includes(words) || quoteText({ ...error, middleCauses: [] }).includes(words)
  return error.level !== 'fatal' && ignored.some(isQuoted)
}

/** Keeps at most `limit` errors, in their original order. Higher levels are preferred, and then newer errors. */
export function mostSignificant(errors: readonly LoggedError[], limit: number): readonly LoggedError[] {
  const rankOf = ({ level }: LoggedError): number => logLevels.indexOf(level)
  const kept = new Set(errors.toSorted((a, b) => rankOf(b) - rankOf(a) || b.lastAt - a.lastAt).slice(0, limit))
  return errors.filter((error) => kept.has(error))
}
