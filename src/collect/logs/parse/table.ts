/** Parses CSV and similar tables whose header has a message column. */
import { fieldNameOf } from './field-names.ts'

const separators = [',', ';', '\t', '|']
const columnName = /^[\w@.: /[\]-]{0,60}$/
/**
 * Matches a file name such as `server.log`, in a title or grep's output. It must not be taken for a column called
 * `log`.
 */
const fileReference = /[\w-]\.log(?:[:-]\d|[.:\d-]*$)/

export interface Row {
  /** By column name. */
  readonly cells: Readonly<Record<string, string>>
  /** False if the row ends before the message column. An empty message cell is just an empty log line. */
  readonly hasMessageCell: boolean
}

export class Table {
  readonly #separator: string
  readonly #header: readonly string[]
  readonly #messageColumn: number

  private constructor(separator: string, header: readonly string[], messageColumn: number) {
    this.#separator = separator
    this.#header = header
    this.#messageColumn = messageColumn
  }

  /** Returns undefined if the line is not the header of a table of log lines. */
  static ofHeader(line: string): Table | undefined {
    const separator = separators.find((candidate) => line.includes(candidate)) ?? ','
    const header = cellsOf(line, separator).map((name) => name.trim())
    if (!header.every((name) => columnName.test(name))) return undefined
    if (/\d:\d\d/.test(line) || (header.length === 1 && fileReference.test(line))) return undefined
    const ranks = header.map(fieldNameOf).map((name) => (name?.role === 'message' ? name.rank : Infinity))
    const best = ranks.reduce((a, b) => Math.min(a, b))
    return best === Infinity ? undefined : new Table(separator, header, ranks.indexOf(best))
  }

  /** Whether the line ends inside a quoted cell. `wasOpen` means that the line also began inside a quoted cell. */
  endsInQuotes(line: string, wasOpen: boolean): boolean {
    let isOpen = wasOpen
    let closedAt = -2
    for (let at = line.indexOf('"'); at >= 0; at = line.indexOf('"', at + 1)) {
      if (isOpen) closedAt = at
      // Quoting begins only at the start of a cell, or resumes after a doubled quote. Any other quote is text:
      // `19" rack`.
      isOpen = !isOpen && (at === 0 || line[at - 1] === this.#separator || closedAt === at - 1)
    }
    return isOpen
  }

  /** Returns undefined if the row is empty or repeats the header. */
  row(text: string): Row | undefined {
    const header = this.#header
    const cells = cellsOf(text, this.#separator)
    while (cells.length > header.length && cells.at(-1) === '') cells.pop()
    // Surplus cells come from separators inside an unquoted message, so merge them back into it.
    const parts = 1 + cells.length - header.length
    if (parts > 1) {
      const column = this.#messageColumn
      cells.splice(column, parts, cells.slice(column, column + parts).join(this.#separator))
    }
    const values = cells.map((cell) => cell.trim())
    if (values.every((value, column) => value === '' || value === header[column])) return undefined
    const named = Object.fromEntries(header.map((name, column) => [name, values[column] ?? '']))
    return { cells: named, hasMessageCell: values.length > this.#messageColumn }
  }
}

/** Cells may be quoted, and may then contain doubled quotes and line breaks. */
function cellsOf(row: string, separator: string): string[] {
  const cells: string[] = []
  for (let at = 0; at <= row.length;) {
    let cell = ''
    while (row[at] === '"') {
      const close = row.indexOf('"', at + 1)
      const end = close < 0 ? row.length : close
      cell += row.slice(at + 1, end)
      at = end + 1
      if (row[at] === '"') cell += '"'
    }
    const next = row.indexOf(separator, at)
    const end = next < 0 ? row.length : next
    cells.push(cell + row.slice(at, end))
    at = end + 1
  }
  return cells
}
