/**
 * An event that a rule of logs/rules/ has recognized in a log line.
 */

/**
 * The component that wrote a line, judged by its logger name. Kafka's controller has a separate log, and ZooKeeper may
 * write to Kafka's log.
 */
export type LogComponent = 'kafka' | 'zookeeper' | 'controller' | 'exporter'

export const logLevels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal'] as const
export type LogLevel = (typeof logLevels)[number]

export const eventClasses = [
  'failover',
  'session',
  'quorum',
  'controller',
  'replication',
  'disk',
  'lifecycle',
  'fatal',
] as const
export type EventClass = (typeof eventClasses)[number]

/** Only events of these classes can show why a server exited. */
export const exitClasses: ReadonlySet<EventClass> = new Set(['lifecycle', 'disk', 'fatal'])

/** `noise` is a line that looks like a problem but is harmless. Noise is not counted. */
export type LogSeverity = 'critical' | 'major' | 'minor' | 'info' | 'noise'

/** The values extracted from a line. Session ids are `0x...` in lower case, and durations are in milliseconds. */
export interface EventFields {
  /** The id of the broker that wrote the line, if the line states it. */
  readonly self?: number
  /** The id of another broker, controller or ZooKeeper server (myid) that the line is about. */
  readonly peer?: number
  /** A partition such as `topic-0`. If the line lists several, this is the first. */
  readonly partition?: string
  /** The number of partitions that the line is about. */
  readonly partitions?: number
  readonly session?: string
  /** The remote address: `host:port`, or in whatever form the line has it. */
  readonly address?: string
  readonly epoch?: number
  readonly durationMs?: number
  readonly leader?: number
  /** Broker ids. */
  readonly isr?: readonly number[]
  readonly isrBefore?: readonly number[]
  /** The new state in a state change, spelled as in the line. */
  readonly state?: string
  /** The reason that the line gives, often the first line of the stack trace. */
  readonly reason?: string
  /** The name of the signal, directory or thread that the line is about. */
  readonly name?: string
  readonly count?: number
}

/** A log line that matched a rule. */
export interface LogEvent {
  /** The line's timestamp in Unix ms. Undefined if the line has no readable timestamp. */
  readonly at: number | undefined
  /**
   * When the exporter read the line. Set for a new line that the JVM itself printed: such a line has no timestamp, so
   * its `at` comes from an earlier line, which may be hours older.
   */
  readonly readAt?: number | undefined
  readonly component: LogComponent
  readonly level: LogLevel | undefined
  /** The event's name as listed in docs/reference/log-events.md, such as `zk_session_expired`. */
  readonly event: string
  readonly class: EventClass
  readonly severity: LogSeverity
  readonly fields: EventFields
  /** The `Caused by` lines of the exception in `fields.reason`, redacted. Only for the classes `fatal` and `disk`. */
  readonly causes?: readonly string[] | undefined
  /** The structured fields of a line from the exporter's log. */
  readonly facts?: Readonly<Record<string, string>>
  /** The path of the log file, as the user gave it or a glob matched it. */
  readonly file: string
  /** The host whose log this is. Absent for a local file. */
  readonly host?: string | undefined
  /** The line number, counted from 1 at the point where reading of the file began. */
  readonly line: number
  /** The message as written, cut to a readable length. */
  readonly text: string
}
