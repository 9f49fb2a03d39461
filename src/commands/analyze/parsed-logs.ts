/** What input/ hands to timeline/: the parsed events of all logs, and a summary of each log file. */
import type { LogEvent } from '../../model/facts/log-event.ts'

/** A log event whose timestamp is comparable with those of all other files. */
export interface TimedEvent extends LogEvent {
  /** Milliseconds since 1970, including the file's `shiftMs`. */
  readonly at: number
  /** How many repeats of the line were merged into this event. */
  readonly repeats: number
  /** The time of the last repeat, or `at` if there was none. */
  readonly lastAt: number
}

/** Sorts by time, and within one millisecond by file and line. */
export const byTime = (a: TimedEvent, b: TimedEvent): number =>
  a.at - b.at || (a.file === b.file ? a.line - b.line : a.file < b.file ? -1 : 1)

/** Whether a connection error means "no response", as opposed to a refused or closed connection. */
export const isTimeout = (reason: string): boolean => /timed? ?out|no route|unreachable/i.test(reason)

/** Reads the line in which a follower cancels a fetch request that its leader has not answered for seconds. */
export function unansweredFetchOf({
  event,
  fields,
  text,
}: LogEvent): { follower: number; leader: number; waitedMs: number } | undefined {
  if (event !== 'kafka_peer_disconnected' || fields.state !== 'unanswered') return undefined
  const found = /ReplicaFetcher replicaId=(\d+), leaderId=(\d+).{0,200}? since send: (\d{1,10})ms/.exec(text)
  return found === null
    ? undefined
    : { follower: Number(found[1]), leader: Number(found[2]), waitedMs: Number(found[3]) }
}

/** A period in which nothing was written to a log. */
export interface LogGap {
  /** The time, line number and text of the last line before the gap. */
  readonly from: number
  readonly line: number
  readonly text: string
  /** The time of the first line after the gap. */
  readonly to: number
}

/** How many of a file's longest log gaps are kept. */
export const maxLogGaps = 64

/** A summary of one log file. Times are milliseconds since 1970, including `shiftMs`. */
export interface LogFileFacts {
  readonly file: string
  /**
   * The broker id or KRaft node id. Undefined if the file is not a Kafka log, or neither its lines nor its name show
   * the id.
   */
  readonly node: number | undefined
  /** The ZooKeeper server id, found in the same way as `node`. */
  readonly myid: number | undefined
  /** Whether the ids come from the log lines or from the file name. */
  readonly idFrom: 'lines' | 'name' | undefined
  /** The kinds of process that write to the file. Kafka and ZooKeeper share a file if they share a log4j.properties. */
  readonly roles: readonly LogRole[]
  /** The Kafka or ZooKeeper version, if a line states it. */
  readonly version: string | undefined
  /**
   * The cluster ids that the broker logged at startup. There are several if its data was deleted between two starts.
   */
  readonly clusters: readonly string[]
  /** The ids of the other nodes that the log mentions. */
  readonly peers: readonly number[]
  readonly lines: number
  /** False if the log has only warnings and errors. Starts, stops and recoveries are logged at INFO. */
  readonly hasInfo: boolean
  /** False for controller.log and state-change.log, which never contain connection errors. */
  readonly logsConnections: boolean
  /** Set for a log of the exporter in which no line reports a cluster event. */
  readonly lacksJournal?: true
  /** Set if a line mentions ZooKeeper. Without one, the log may be from KRaft even if nothing shows that. */
  readonly mentionsZooKeeper?: true
  readonly bytes: number
  readonly firstAt: number | undefined
  readonly lastAt: number | undefined
  /**
   * Set if Kafka and ZooKeeper write to the same file. Holds the time of each one's first line, because they may start
   * at different times.
   */
  readonly begins?: Readonly<Partial<Record<'kafka' | 'zookeeper', number | undefined>>>
  readonly lastLine: { readonly line: number; readonly text: string } | undefined
  /**
   * Periods without a log line, in time order. Only the longest periods and those just before a process start are kept.
   */
  readonly silences: readonly LogGap[]
  /**
   * The time zone correction that was added to the file's timestamps. It is derived from events shared with other logs.
   */
  readonly shiftMs: number
}

/** `kraft`: a broker or controller in KRaft mode; `client`: an application; `exporter`: this program. */
export type LogRole = 'broker' | 'zookeeper' | 'kraft' | 'client' | 'exporter'

/** The log files that were read, and the events that fit into memory. */
export interface ParsedLogs {
  readonly files: readonly LogFileFacts[]
  /** In time order. */
  readonly events: readonly TimedEvent[]
}
