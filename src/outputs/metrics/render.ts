/** Renders families in Prometheus' text format, chunk by chunk, so that a large scrape never blocks the event loop. */
import type { State } from '../../engine/store.ts'
import { Bytes, maxNumberLength, EncodedText } from './bytes.ts'
import type { Columns, Family } from './family.ts'
import type { LabelBlock } from './labels.ts'

/** Text exposition format 0.0.4. */
export const contentType = 'text/plain; version=0.0.4; charset=utf-8'

/**
 * The sizes of the first chunk and of the later ones. Each chunk waits for the event loop, behind whatever else is due,
 * so a large exposition needs larger chunks. Even those are filled in a few milliseconds.
 */
const chunkBytes = { first: 128 * 1024, later: 512 * 1024 }

/**
 * Renders the families that have series, as UTF-8 chunks of whole lines. A chunk holds at most 512 KiB, unless a single
 * line is longer. Chunks are produced on demand from the same state, so a slow reader blocks nothing. `common` is
 * label text that comes first in every series. kafka_exporter's families get `ofKafkaExporter` instead. With
 * `mayOverwrite`, a chunk is valid only until the next one is requested.
 */
export function* render(
  families: readonly Family[],
  state: State,
  common = '',
  ofKafkaExporter = common,
  mayOverwrite = false,
): Generator<Buffer> {
  let chunk = new Bytes(chunkBytes.first)
  const nextChunk = (minBytes: number): Bytes => {
    const size = Math.max(minBytes, chunkBytes.later)
    if (!mayOverwrite || size !== chunk.length + chunk.room) return new Bytes(size)
    chunk.clear()
    return chunk
  }
  for (const family of families) {
    const constant = /^kafka_(?!ha_)/.test(family.name) ? ofKafkaExporter : common
    if (family.columns === undefined) {
      for (const text of lines(family, state, constant)) {
        if (chunk.room < maxBytes(text)) {
          if (chunk.length > 0) yield chunk.written
          chunk = nextChunk(maxBytes(text))
        }
        chunk.text(text)
      }
      continue
    }
    const columns = family.columns(state)
    if (columns === undefined) continue
    const writer = new ColumnWriter(family, columns, constant)
    while (!writer.write(chunk)) {
      if (chunk.length > 0) yield chunk.written
      chunk = nextChunk(writer.needs)
    }
  }
  if (chunk.length > 0) yield chunk.written
}

const [brace, space, newline] = [0x7d, 0x20, 0x0a]

/** Writes a family's columns chunk after chunk. */
class ColumnWriter {
  readonly #columns: Columns
  readonly #prefix: EncodedText
  /** The HELP and TYPE lines. They are written before the first row, and then set to undefined. */
  #header: EncodedText | undefined
  #row = 0
  #needs = 0

  constructor(family: Family, columns: Columns, constant: string) {
    this.#columns = columns
    this.#prefix = new EncodedText(`${family.name}{${constant === '' ? '' : `${constant},`}`)
    this.#header = new EncodedText(headerOf(family))
  }

  /** The maximum number of bytes that the next series needs. */
  get needs(): number {
    return this.#needs
  }

  /** Writes as many series as fit into the chunk. Returns true if all series have been written. */
  write(chunk: Bytes): boolean {
    const { labels, value } = this.#columns
    for (;;) {
      // Skip absent series before building any label text. In an outage all series of a family may be absent, and their
      // label text is then never built.
      while (this.#row < labels.length && Number.isNaN(value(this.#row))) this.#row++
      if (this.#row >= labels.length) return true
      const block = labels.block(this.#row)
      this.#row = this.#fill(chunk, block)
      if (this.#row < block.end) return false
    }
  }

  /** Returns the index of the first series that did not fit. */
  #fill(chunk: Bytes, { first, end, bytes, starts }: LabelBlock): number {
    const { value } = this.#columns
    const prefix = this.#prefix
    for (let row = this.#row; row < end; row++) {
      const from = starts[row - first] ?? 0
      const to = starts[row - first + 1] ?? 0
      if (from === to) continue
      const known = value(row)
      if (Number.isNaN(known)) continue
      const needs = prefix.length + to - from + maxNumberLength + 3
      if (chunk.room < needs || this.#header !== undefined) {
        this.#needs = needs + (this.#header?.length ?? 0)
        if (chunk.room < this.#needs) return row
        if (this.#header !== undefined) chunk.copy(this.#header, 0, this.#header.length)
        this.#header = undefined
      }
      chunk.copy(prefix, 0, prefix.length)
      chunk.copy(bytes, from, to)
      chunk.byte(brace)
      chunk.byte(space)
      chunk.number(known)
      chunk.byte(newline)
    }
    return end
  }
}

/**
 * Lines are joined up to this length before they are encoded, because the cost of encoding lies mostly in the call and
 * not in the characters.
 */
const batchLength = 4 * 1024

function* lines(family: Family, state: State, constant: string): Generator<string> {
  let batch: string | undefined
  for (const { labels, value, suffix = '' } of family.rows(state)) {
    const name = `${family.name}${suffix}`
    const pairs = constant === '' ? labels : labels === '' ? constant : `${constant},${labels}`
    const line = pairs === '' ? `${name} ${value}\n` : `${name}{${pairs}} ${value}\n`
    batch ??= headerOf(family)
    if (batch.length + line.length > batchLength) {
      yield batch
      batch = ''
    }
    batch += line
  }
  if (batch !== undefined) yield batch
}

function headerOf({ name, help, type }: Family): string {
  return `# HELP ${name} ${escapeHelp(help)}\n# TYPE ${name} ${type}\n`
}

/** An upper bound on the UTF-8 size of a string: each UTF-16 code unit takes at most three bytes. */
function maxBytes(text: string): number {
  return 3 * text.length
}

function escapeHelp(help: string): string {
  return help.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
}
