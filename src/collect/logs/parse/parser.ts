/** The interfaces of the log parser, which line-parser.ts implements. */
import type { LoggedError } from '../../../model/facts/log-errors.ts'
import type { LogComponent, LogEvent, LogLevel } from '../../../model/facts/log-event.ts'
import type { LogRule } from '../rules/rule.ts'
import type { LogRecord } from './records.ts'
import type { RepeatFilter } from './repeats.ts'

/** A line that has a time or a level. Its text may be a slice of a large chunk, so copy it before keeping it. */
export interface ReadLine {
  readonly component: LogComponent
  readonly level: LogLevel | undefined
  /** The line's timestamp, or else that of its record or prefix, in milliseconds since 1970. */
  readonly at: number | undefined
  /** The line number, counted from 1. */
  readonly line: number
  readonly text: string
  /** The container, host or file name in the line's prefix. Empty if there is none. */
  readonly source: string
}

/** A line of a `LoggedError`. Copy its strings before keeping them. */
export interface ErrorLine
  extends Pick<ReadLine, 'at' | 'line' | 'source'>, Pick<LoggedError, 'component' | 'self' | 'level'> {
  /** The line is JVM output, and `at` may be the time of the line before it. */
  readonly isTimeless: boolean
  readonly rule: LogRule | undefined
  readonly message: string
  readonly exception: string | undefined
  readonly middleCauses?: readonly string[] | undefined
  readonly rootCause: string | undefined
}

/** Receives the parser's output in line order. */
export interface ParserSink {
  line(line: ReadLine): void
  /**
   * `source` is the container, host or file name in the line's prefix. Empty if there is none. `inheritsTime` means that
   * the JVM wrote the line outside a stack trace, so the event has the timestamp of an unrelated line.
   */
  event(event: LogEvent, source: string, inheritsTime?: boolean): void
  /** Called when the error's stack trace has ended, and so after its event. */
  error?(error: ErrorLine): void
}

export interface ParserOptions {
  readonly file: string
  /**
   * The component to assume if a line does not show which one logged it. Set by `--logs.kafka` or `--logs.zookeeper`.
   */
  readonly component: LogComponent
  /**
   * An IANA name or an offset (`Europe/Berlin`, `+02:00`). If undefined or invalid, the machine's zone is used, so
   * validate it with `parseTimeZone` first.
   */
  readonly timeZone: string | undefined
  /**
   * The deduplication state, carried over from the log's previous file. Two lines about the same event may be separated
   * by a rotation, and must still count as one event.
   */
  readonly repeats?: RepeatFilter
  /** Also emit events of severity `noise`. */
  readonly noise?: boolean
  /**
   * The text may have been pasted, so repair lines that were joined, wrapped or truncated. Never set this for a
   * followed log, because a client could then forge log lines through its client id.
   */
  readonly pasted?: boolean
  /** The newest line comes first, as log collectors export them. */
  readonly newestFirst?: boolean
  /**
   * Parses records from programs other than Kafka and ZooKeeper. Returns undefined for a record that it does not
   * recognize.
   */
  readonly others?: (record: LogRecord) => Omit<LogEvent, 'file' | 'line'> | undefined
}

/** How much of a file the parser has understood so far. Complete after `flush`. */
export interface ParseCoverage {
  /** The number of lines and records with a timestamp. */
  readonly timed: number
  /** How many of the timed lines have a Kafka or ZooKeeper logger, layout or message, or were parsed by `others`. */
  readonly recognized: number
  /**
   * The number of lines and records that were not understood and may have held an event:
   * - broken or over-long JSON
   * - records and table rows without a message
   * - log lines without a readable time
   * - known messages in a layout that is not understood
   * - long runs of other text
   *
   * Stack traces, the rest of a multi-line message, the banner of a start script and blank lines are not counted.
   */
  readonly unreadable: number
  /** The line number of the first unreadable record, counted from 1. */
  readonly firstUnreadableLine: number | undefined
  /** Set if a timestamp has an ambiguous zone abbreviation, such as `CST`, that cannot mean the configured zone. */
  readonly ambiguousZone?: string | undefined
}

/**
 * Turns the lines of one file into events. It is synchronous, uses no timers, and buffers at most one line, JSON
 * record or chain of exceptions.
 */
export interface LogParser {
  /** Takes complete lines ending in `\n` or `\r\n`. */
  take(text: string, sink: ParserSink): void
  /** Call when the file is idle. Emits the line that is waiting for its stack trace. */
  flush(sink: ParserSink): void
  /** Whether the parser is holding back a line until it sees the next one. */
  readonly isWaiting: boolean
  /** Whether it is holding back an event until its stack trace ends. */
  readonly isHolding: boolean
  readonly coverage: ParseCoverage
  /**
   * Why the file is unreadable, quoting its first line. Undefined if it is readable, or too short to decide.
   * - If `isWhole` (the file has ended), only the timestamps are checked. `coverage` reports the other problems.
   * - Otherwise the file is also unreadable if none of its lines was recognized.
   */
  unreadableReason(isWhole: boolean): string | undefined
}
