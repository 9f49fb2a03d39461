/** Follows log lines that are piped in, as from journalctl or kubectl logs. A pipe has no saved position. */
import { PassThrough, type Readable } from 'node:stream'
import type { LogFile } from '../../../model/facts/logs.ts'
import type { FollowerEvents, LogStream, ReadPass } from './follower.ts'
import { LineCutter } from './line-cutter.ts'

/** The buffer size in bytes. When the buffer is full, backpressure blocks the process that writes to the pipe. */
const maxBufferedBytes = 4 * 1024 * 1024

export class StandardInput {
  readonly #input: Readable
  readonly #events: FollowerEvents
  readonly #stream: LogStream
  readonly #quietMs: number
  readonly #waiting = new PassThrough({ readableHighWaterMark: maxBufferedBytes })
  readonly #cutter = new LineCutter({ offset: 0, isInCutLine: false })
  #hasEnded = false
  /** Set once the end of the input has been reported. */
  #failure: string | undefined
  #isQuiet = true
  #changedAt = 0

  constructor(input: Readable, stream: LogStream, quietMs: number, events: FollowerEvents) {
    this.#input = input
    this.#stream = stream
    this.#quietMs = quietMs
    this.#events = events
    input.pipe(this.#waiting)
    for (const end of ['end', 'close', 'error']) input.on(end, () => (this.#hasEnded = true))
  }

  /** Consumes buffered input within the byte budget. Returns true if more is waiting. */
  visit(pass: ReadPass): boolean {
    const chunk = this.#waiting.read(Math.min(pass.left, this.#waiting.readableLength)) as Buffer | null
    if (chunk) {
      pass.left -= chunk.length
      this.#isQuiet = false
      this.#changedAt = pass.now
      this.#cutter.take(chunk, (text) => pass.sink.lines(this.#stream, text))
    }
    const isMore = this.#lag > 0
    const isEnd = this.#hasEnded && this.#failure === undefined
    if (isMore || !(isEnd || (!this.#isQuiet && pass.now - this.#changedAt >= this.#quietMs))) return isMore
    this.#isQuiet = true
    this.#cutter.flush((text) => pass.sink.lines(this.#stream, text))
    if (isEnd) {
      pass.sink.ended(this.#stream)
      this.#failure = 'standard input has ended'
      this.#events.failed('-', { reason: 'closed', detail: this.#failure })
    } else pass.sink.quiet(this.#stream)
    return false
  }

  get #lag(): number {
    return this.#waiting.readableLength + this.#waiting.writableLength
  }

  file(): LogFile {
    const { offset: bytes, cutLines } = this.#cutter
    const counts = { lagBytes: this.#lag, bytes, rotations: 0, truncations: 0, cutLines }
    return { path: '-', up: !this.#hasEnded, failure: this.#failure, ...counts }
  }

  close(): void {
    this.#input.destroy()
  }
}
