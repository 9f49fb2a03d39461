/**
 * Two stages between the unwrapper and the line parser. PartJoiner rejoins lines that a container runtime split, and
 * Reverser reorders an export that has the newest record first.
 */
import { endOfTime } from './log-time.ts'
import { owned } from './owned.ts'
import type { LogRecord } from './records.ts'

export type TakeRecord = (record: LogRecord, line: number) => void

interface Numbered {
  record: LogRecord
  readonly line: number
}

/**
 * If a rejoined line exceeds this length, its middle is dropped. The end is kept, because it contains the logger name.
 */
const maxJoinedLength = 1024 * 1024
/** The limit on streams with an unfinished line at the same time. */
const maxOpenLines = 16

/** Container runtimes split a line after 16 KiB. Lines of other streams may come between its parts. */
export class PartJoiner {
  readonly #take: TakeRecord
  readonly #open = new Map<string, Numbered>()

  constructor(take: TakeRecord) {
    this.#take = take
  }

  get isWaiting(): boolean {
    return this.#open.size > 0
  }

  take(record: LogRecord, line: number): void {
    if (record.isPartial !== true && !this.isWaiting) {
      this.#take(record, line)
      return
    }
    const stream = `${record.source ?? ''} ${record.stream ?? ''}`
    // If a new log line begins, stop waiting for the rest of the previous line, and emit that line. Either its last
    // part was lost, or it was a long line that had not been split at all.
    if (beginsLogLine(record.message)) this.#release(stream)
    const open = this.#open.get(stream)
    if (open === undefined) {
      if (this.#open.size >= maxOpenLines) this.flush()
      this.#open.set(stream, { record: { ...record, message: owned(record.message) }, line })
    } else if (record.isPartial !== true || open.record.message.length < maxJoinedLength) {
      open.record = { ...open.record, message: open.record.message + owned(record.message) }
    }
    if (record.isPartial !== true) this.#release(stream)
  }

  flush(): void {
    for (const stream of this.#open.keys()) this.#release(stream)
  }

  #release(stream: string): void {
    const open = this.#open.get(stream)
    this.#open.delete(stream)
    if (open !== undefined) this.#take(open.record, open.line)
  }
}

export function beginsLogLine(text: string): boolean {
  return endOfTime(text, text.startsWith('[') ? 1 : 0) > 0
}

/** Input is reversed in blocks of this many characters, to bound memory. */
const maxReversedLength = 64 * 1024 * 1024

export class Reverser {
  readonly #take: TakeRecord
  #held: Numbered[] = []
  #length = 0

  constructor(take: TakeRecord) {
    this.#take = take
  }

  take(record: LogRecord, line: number): void {
    const previous = this.#held.at(-1)
    this.#length += record.message.length + 1
    // Even in a reversed export, a line without a timestamp continues the line above it.
    const isContinuation = record.isPlain === true && !/\d:\d\d:\d\d/.test(record.message.slice(0, 200))
    if (isContinuation && previous?.record.isPlain === true) {
      previous.record = { ...previous.record, message: `${previous.record.message}\n${record.message}` }
    } else this.#held.push({ record, line })
    if (this.#length > maxReversedLength) this.flush()
  }

  flush(): void {
    const held = this.#held.reverse()
    this.#held = []
    this.#length = 0
    for (const { record, line } of held) this.#take(record, line)
  }
}
