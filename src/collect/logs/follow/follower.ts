/** The interfaces of the log follower. create-follower.ts explains how it works. */
import type { LogComponent } from '../../../model/facts/log-event.ts'
import type { LogFile } from '../../../model/facts/logs.ts'
import type { Clock } from '../../../model/time/instant.ts'
import type { Failure } from '../../../model/helpers/result.ts'
import type { TimeoutDisk } from './timeout-disk.ts'

/** A path or glob to follow. `-` is standard input. */
export interface LogPattern {
  readonly pattern: string
  readonly component: LogComponent
}

/** Receives the lines that the follower reads. A stream is one file (inode), so a rotation starts a new stream. */
export interface LinesSink {
  /** Complete lines ending in `\n`, at most 1 MiB in total. Invalid UTF-8 is replaced, and NUL bytes are dropped. */
  lines(stream: LogStream, text: string): void
  /** The stream has been idle for a while. Any incomplete line has been emitted, so expect no continuation. */
  quiet(stream: LogStream): void
  /** The stream is closed. */
  ended(stream: LogStream): void
}

/** The state of one call of `LogFollower.read`. */
export interface ReadPass {
  readonly sink: LinesSink
  /** Monotonic milliseconds. */
  readonly now: number
  /** Bytes that may still be read. */
  left: number
}

export interface LogStream {
  /** Unique within the process. */
  readonly id: number
  /** The path under which the file was opened. It does not change when the file is rotated. */
  readonly path: string
  readonly component: LogComponent
}

/** Finds log files and reads new lines across rotations. Never throws: failures are reported per file. */
export interface LogFollower {
  /**
   * Reads up to about `bytes`, and starts no further file once `signal` is aborted. Returns true if more is waiting.
   */
  read(bytes: number, signal: AbortSignal, sink: LinesSink): Promise<boolean>
  /** True if `read` would find nothing to do, and `committed` nothing to save. Cheap, and never blocks. */
  isUntouched(): boolean
  /** Sorted by path. */
  files(): readonly LogFile[]
  /**
   * Marks the lines passed to the sink as processed, so that their offsets may be saved. For the streams in `waiting`,
   * the last line is not marked, because the parser has not finished with that line yet.
   */
  committed(waiting: ReadonlySet<number>): Promise<void>
  close(): Promise<void>
}

export interface FollowerEvents {
  /** A log could not be read, or the positions file could not be written. Called when a failure begins or changes. */
  failed(path: string, failure: Failure): void
  /** A problem that does not stop the follower, such as lost lines or a corrupt positions file. */
  warn(message: string, fields: Readonly<Record<string, string | number>>): void
}

/** What the parts of a follower share. */
export interface FollowerDeps {
  readonly disk: TimeoutDisk
  readonly clock: Clock
  readonly events: FollowerEvents
  /** Forwards a path's failure when it begins or changes. Pass undefined when the path has recovered. */
  readonly report: (path: string, failure: Failure | undefined) => void
}

export interface FollowerOptions {
  readonly patterns: readonly LogPattern[]
  /** The path of the positions file. Without one, a restart begins at the end of each log. */
  readonly positions: string | undefined
  /** At the first start, read existing files from their beginning. */
  readonly fromStart: boolean
  readonly clock: Clock
  readonly events: FollowerEvents
}
