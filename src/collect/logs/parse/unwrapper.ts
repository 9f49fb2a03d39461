/** Extracts log lines from their container format: JSON of any shape, tables, and the files of a container runtime. */
import { bracketsOf, parsedBeginning, valuesIn, type JsonValues } from './json-values.ts'
import type { Times } from './log-time.ts'
import type { ParserOptions } from './parser.ts'
import { beginsLogLine, PartJoiner, Reverser, type TakeRecord } from './record-order.ts'
import { recordsOf, rowRecord } from './records.ts'
import { Table } from './table.ts'

/**
 * The limit on a multi-line JSON record or table row. Exports get a larger limit, because the whole file may be one
 * list.
 */
const maxRecordLength = 262_144
const maxExportLength = 64 * 1024 * 1024
/** A pretty-printed JSON document starts with a short line. */
const maxOpeningLength = 200
/** A table header must be within the first lines. A title or `sep=;` may precede it. */
const maxHeaderLine = 10

const jsonStart = /^\s*(?:(?:,\s*)?\{|\[\s*(?:[[{"']|$))/
/** The CRI format of Kubernetes: `2024-02-23T07:47:50.149123456Z stdout F text`. */
const criPrefix = /^(\S{20,40}) (std(?:out|err)) ([FP])\S{0,16}(?: |$)/

export interface RecordSink {
  readonly record: TakeRecord
  /** Reports how many records starting at this line could not be read. */
  readonly unreadable: (line: number, count: number) => void
}

/** An incomplete multi-line record. */
interface PartialRecord {
  readonly lines: string[]
  readonly line: number
  length: number
}

interface PartialJson extends PartialRecord {
  openBrackets: number
}

export class Unwrapper {
  readonly #times: Times
  readonly #sink: RecordSink
  readonly #maxJsonLength: number
  readonly #parts: PartJoiner
  readonly #reverser: Reverser | undefined
  #json: PartialJson | undefined
  /** True while the intact entries of a broken JSON list are being recovered. */
  #isSalvaging = false
  #table: Table | undefined
  /** A row whose quoted cell continues on the next line. */
  #row: PartialRecord | undefined

  constructor(times: Times, { pasted, newestFirst }: Pick<ParserOptions, 'pasted' | 'newestFirst'>, sink: RecordSink) {
    this.#times = times
    this.#sink = sink
    this.#maxJsonLength = pasted === true ? maxExportLength : maxRecordLength
    const reverser = newestFirst === true ? new Reverser(sink.record) : undefined
    this.#reverser = reverser
    this.#parts = new PartJoiner(reverser === undefined ? sink.record : (record, line) => reverser.take(record, line))
  }

  /** Whether records are buffered. If so, the next line must not take the fast path, or it would overtake them. */
  get isWaiting(): boolean {
    return (this.#reverser ?? this.#json ?? this.#row) !== undefined || this.#parts.isWaiting
  }

  /** In a table, a line that starts with a tab is a row and not a stack frame. */
  get isTable(): boolean {
    return this.#table !== undefined
  }

  take(text: string, line: number): void {
    if (this.#json !== undefined) this.#addToJson(this.#json, text, line)
    else if (this.#table !== undefined) this.#addToRow(this.#table, text, line)
    else if (jsonStart.test(text)) this.#beginJson(text, line)
    else {
      if (line <= maxHeaderLine) this.#table = Table.ofHeader(text)
      if (this.#table === undefined) this.#plain(text, line)
    }
  }

  /** Emits everything that is buffered, because the input is idle or has ended. */
  flush(): void {
    if (this.#json !== undefined) this.#abandonJson(this.#json)
    if (this.#row !== undefined && this.#table !== undefined) this.#abandonRow(this.#table, this.#row)
    this.#parts.flush()
    this.#reverser?.flush()
  }

  #plain(text: string, line: number): void {
    const cri = criPrefix.exec(text)
    if (cri === null) {
      this.#parts.take({ message: text, isPlain: true }, line)
      return
    }
    const [prefix, time, stream, part] = cri
    const message = text.slice(prefix.length)
    this.#parts.take({ message, at: this.#times.ofValue(time), stream, isPartial: part === 'P' }, line)
  }

  #beginJson(text: string, line: number): void {
    if (this.#readJson(valuesIn(text), line)) return
    const { open } = bracketsOf(text, 0)
    if (open > 0 && text.length < maxOpeningLength) {
      this.#json = { lines: [text], line, length: text.length, openBrackets: open }
      return
    }
    // The first line of a list with one record per line, or a truncated list.
    if (text.startsWith('[') && this.#readJson(valuesIn(text.slice(1)), line)) return
    // Try to parse a truncated JSON record, because it may still contain its message. The follower truncates very long
    // lines, for example.
    if (!this.#readJson({ values: [parsedBeginning(text)], isComplete: false }, line)) this.#plain(text, line)
  }

  #addToJson(json: PartialJson, text: string, line: number): void {
    // A plain log line shows that the buffered lines were not JSON after all.
    if (beginsLogLine(text)) {
      this.#abandonJson(json)
      this.take(text, line)
      return
    }
    json.lines.push(text)
    json.length += text.length + 1
    json.openBrackets = bracketsOf(text, json.openBrackets).open
    if (json.openBrackets > 0 && json.length < this.#maxJsonLength) return
    this.#json = undefined
    if (!this.#readJson(valuesIn(json.lines.join('\n')), json.line)) this.#abandonJson(json)
  }

  #abandonJson({ lines, line }: PartialJson): void {
    this.#json = undefined
    const [first = '', ...others] = lines
    // A truncated, broken or oversized list may still have intact entries. Salvage only one level deep, to keep the
    // cost linear.
    if (!this.#isSalvaging && first.trimStart().startsWith('[')) {
      this.#isSalvaging = true
      for (const [i, text] of [first.replace('[', ''), ...others].entries()) this.take(text, line + i)
      this.#abandonPartialJson()
      this.#isSalvaging = false
      return
    }
    if (lines.some((text) => /["']\s*:/.test(text))) this.#sink.unreadable(line, 1)
    for (const [i, text] of lines.entries()) this.#plain(text, line + i)
  }

  #abandonPartialJson(): void {
    if (this.#json !== undefined) this.#abandonJson(this.#json)
  }

  /** Returns false if the values contain no record with a message. */
  #readJson({ values, isComplete }: JsonValues, line: number): boolean {
    const { records, withoutMessage } = recordsOf(values, this.#times)
    if (records.length === 0) return false
    const unreadable = withoutMessage + (isComplete ? 0 : 1)
    if (unreadable > 0) this.#sink.unreadable(line, unreadable)
    for (const record of records) this.#parts.take(record, line)
    return true
  }

  #addToRow(table: Table, text: string, line: number): void {
    const isOpen = table.endsInQuotes(text, this.#row !== undefined)
    const row = this.#row ?? { lines: [], line, length: 0 }
    row.lines.push(text)
    row.length += text.length + 1
    this.#row = row
    if (!isOpen) this.#endRow(table, row)
    else if (row.length > maxRecordLength) this.#abandonRow(table, row)
  }

  /**
   * Handles a table row whose quote is never closed. All its lines are counted as unreadable, because they may really
   * be separate rows.
   */
  #abandonRow(table: Table, row: PartialRecord): void {
    this.#sink.unreadable(row.line, row.lines.length)
    this.#endRow(table, row)
  }

  #endRow(table: Table, { lines, line }: PartialRecord): void {
    this.#row = undefined
    const text = lines.join('\n')
    const row = table.row(text)
    if (row === undefined) return
    const record = rowRecord(row.cells, this.#times)
    if (record !== undefined) this.#parts.take(record, line)
    // Ignore a horizontal rule or a Markdown fence.
    else if (!row.hasMessageCell && /\w/.test(text)) {
      this.#sink.unreadable(line, 1)
      // Also parse the row as plain text, because it may be a log line that was pasted below the table.
      this.#plain(text, line)
    }
  }
}
