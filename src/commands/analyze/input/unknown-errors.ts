/** Counts the lines at level ERROR or FATAL that no rule knows, by file and kind, within a fixed memory limit. */
import { owned, printable } from '../../../collect/logs/parse/owned.ts'
import type { UnknownErrorLine } from '../../../collect/logs/parse/parser.ts'
import type { AnalyzeOptions } from '../options.ts'
import type { LogFileFacts } from '../parsed-logs.ts'
import { withoutSecrets } from '../../../model/text/log-secrets.ts'

/** The lines of one kind in one file. `line`, `at` and `text` are those of the earliest. */
export interface ErrorSeries {
  /** Equal for lines that differ only in numbers, ids and partitions. Undefined for the kinds that did not fit. */
  readonly kind: string | undefined
  readonly level: UnknownErrorLine['level']
  readonly file: string
  line: number
  at: number
  text: string
  lastAt: number
  lines: number
}

const maxSeries = 5_000
const maxKindLength = 120
const maxSearchedLength = 2_000

/** What a healthy cluster logs at level ERROR: a part of the message, and a part of the stack trace's first line. */
const routineErrors: readonly (readonly [message: string, trace: string])[] = [
  // A broker asked a controller that is not active, as after each start and each election.
  ['Unexpected error handling request', 'NotControllerException'],
  // After a leader change, the retries of an idempotent producer arrive out of order, and it sends them again.
  ['Error processing append operation', 'OutOfOrderSequenceException'],
  // A tool, such as this exporter, asked a controller that had not loaded its metadata yet.
  ['Unexpected error handling request', '-to-controller communication is not supported'],
  // A group coordinator's partition moved during a write, as in each rolling restart.
  ['failed due to: For requests intended only for the leader', ''],
  ['Execution of FlushBatch failed', 'NotLeaderOrFollowerException'],
  // The active controller is shutting down.
  ['because the event queue is now closed', ''],
  // A reassignment added a replica.
  ['to exist, but it was missing. Creating', ''],
]

export class UnknownErrors {
  readonly #series = new Map<string, ErrorSeries>()
  readonly #counts = { before: 0, within: 0, after: 0 }
  readonly #from: number
  readonly #to: number

  constructor({ from = -Infinity, to = Infinity }: Pick<AnalyzeOptions, 'from' | 'to'>) {
    this.#from = from
    this.#to = to
  }

  add(file: string, error: UnknownErrorLine): void {
    const { at, level, line, message, trace = '' } = error
    // A line without a time already makes the report incomplete.
    if (at === undefined || routineErrors.some(([text, cause]) => trace.includes(cause) && message.includes(text)))
      return
    // Lines outside the range are kept apart, because a correction of the file's time zone may move them into it.
    const side = at < this.#from ? 'before' : at > this.#to ? 'after' : 'within'
    const prefix = `${file} ${side} ${level} `
    const kind = kindOf(message, trace)
    const isFull = this.#counts[side] >= maxSeries
    const series = this.#series.get(prefix + kind) ?? (isFull ? this.#series.get(prefix) : undefined)
    if (series === undefined) {
      const first = { level, file, line, at, text: textOf(error), lastAt: at, lines: 1 }
      this.#series.set(isFull ? prefix : owned(prefix + kind), { ...first, kind: isFull ? undefined : owned(kind) })
      this.#counts[side]++
      return
    }
    series.lines++
    series.lastAt = Math.max(series.lastAt, at)
    if (at < series.at) Object.assign(series, { line, at, text: textOf(error) })
  }

  /** The series of these files that overlap the requested range, with corrected times, the earliest first. */
  of(files: readonly LogFileFacts[]): ErrorSeries[] {
    const shifts = new Map(files.map(({ file, shiftMs }) => [file, shiftMs]))
    return [...this.#series.values()]
      .flatMap((series) => {
        const shift = shifts.get(series.file)
        return shift === undefined ? [] : { ...series, at: series.at + shift, lastAt: series.lastAt + shift }
      })
      .filter(({ at, lastAt }) => at <= this.#to && lastAt >= this.#from)
      .sort((a, b) => a.at - b.at)
  }
}

/** A word with a digit, such as an id, an address, a partition or a segment's path. */
const variablePart = /(?<![\w./:-])[A-Za-z_./:-]*\d[\w./:-]*/g

function kindOf(message: string, trace: string): string {
  const words = message.slice(0, 2 * maxKindLength).replace(variablePart, '#')
  return `${words.slice(0, maxKindLength)} ${/^[\w.$]{0,200}/.exec(trace)?.[0] ?? ''}`
}

function textOf({ message, trace }: UnknownErrorLine): string {
  const safe = (text: string): string => printable(withoutSecrets(text.slice(0, maxSearchedLength)).trim(), 240)
  return trace === undefined ? safe(message) : `${safe(message).replace(/[:.]$/, '')}: ${safe(trace)}`
}
