/** Turns the bytes of a saved log into lines, whatever its line endings. */
import type { TextDecoder } from 'node:util'
import { decoderFor } from '../../../model/text/decode.ts'

/** The limit on a line's length. It is high because a whole exported or pasted log may be on a single line. */
const maxLineMiB = 64
/** The line endings are detected from this many leading bytes. */
const sniffedBytes = 16 * 1024
/** An email with this header writes `leader=2` as `leader=3D2`, which would be misread as broker 3. */
const encodedEmail = /^content-transfer-encoding: *quoted-printable/im
/**
 * A last line of this length without any ASCII character is an error. UTF-8 that was appended to a UTF-16 file decodes
 * to such a line, and its events would be lost in silence.
 */
const minForeignLength = 20

/** Yields blocks of whole lines, each with its `\n`. NUL characters are dropped: a crash may leave them in a file. */
export async function* linesOf(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let endsLinesWithReturn: boolean | undefined
  /** The incomplete last line so far. It is known to contain no line break, so only new text is searched. */
  let partial = ''
  for await (const withNuls of decoded(bytes)) {
    const piece = withNuls.replace(/\0+/g, '')
    if (endsLinesWithReturn === undefined && encodedEmail.test(piece))
      throw new Error('it is an encoded email: save the log from your mail program as plain text')
    endsLinesWithReturn ??= hasOnlyBareReturns(piece)
    const text = endsLinesWithReturn ? piece.replace(/\r\n?/g, '\n') : piece
    const end = text.lastIndexOf('\n') + 1
    if (end > 0) {
      yield normalized(partial + text.slice(0, end))
      partial = ''
    }
    partial += text.slice(end)
    if (partial.length > maxLineMiB * 1024 * 1024)
      throw new Error(`a line is longer than ${maxLineMiB} MiB: save the log with one record per line`)
  }
  if (partial.length >= minForeignLength && !/[ -~]/.test(partial))
    throw new Error('its last line is not readable in the encoding of its start: save the whole log as UTF-8')
  if (partial !== '') yield normalized(`${partial}\n`)
}

/** Buffers the first piece until it is long enough to show the line endings, however the bytes are chunked. */
async function* decoded(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined
  let first: Uint8Array = new Uint8Array()
  const rest = (): string => decoder?.decode() ?? decoderFor(first).decode(first)
  try {
    for await (const chunk of bytes) {
      if (decoder !== undefined) {
        yield decoder.decode(chunk, { stream: true })
        continue
      }
      first = Buffer.concat([first, chunk])
      if (first.length < sniffedBytes) continue
      decoder = decoderFor(first)
      yield decoder.decode(first, { stream: true })
    }
  } catch (error) {
    // The first lines of a truncated compressed file are still usable.
    yield rest()
    throw error
  }
  yield rest()
}

/** Whether lines end with a bare CR, as written by old Mac programs and some spreadsheets. */
function hasOnlyBareReturns(start: string): boolean {
  return /\r[^\r\n]/.test(start) && !start.includes('\r\n') && !/\n[^]*\n/.test(start)
}

/**
 * Matches a bare CR that precedes a log line, in a file with mixed line endings. Other CRs are not treated as line
 * breaks, so that our line numbers match those of grep.
 */
const returnBeforeLine = /\r(?=\[?\d{4}-\d\d-\d\d|\{"|\tat )/g

function normalized(lines: string): string {
  return lines.includes('\r') ? lines.replace(returnBeforeLine, '\n') : lines
}
