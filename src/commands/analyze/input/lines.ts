/**
 * Turns the bytes of a saved log into lines, whatever its encoding and line endings. Also decodes quoted-printable
 * email.
 */
import { TextDecoder } from 'node:util'

/** The limit on a line's length. It is high because a whole exported or pasted log may be on a single line. */
const maxLineMiB = 64
/** The encoding, the line endings and any email headers are detected from this many leading bytes. */
const sniffedBytes = 16 * 1024

/** Yields blocks of whole lines, each with its `\n`. NUL characters are dropped: a crash may leave them in a file. */
export async function* linesOf(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let format: TextFormat | undefined
  /** The incomplete last line so far. It is known to contain no line break, so only new text is searched. */
  let partial = ''
  for await (const { piece, encoding } of decoded(bytes)) {
    format ??= detectFormat(piece, encoding)
    const text = format.endsLinesWithReturn ? piece.replace(/\r\n?/g, '\n') : piece
    const end = format.isMail ? endOfMailLines(text) : text.lastIndexOf('\n') + 1
    if (end > 0) {
      yield normalized(partial + text.slice(0, end), format)
      partial = ''
    }
    partial += text.slice(end)
    if (partial.length > maxLineMiB * 1024 * 1024)
      throw new Error(`a line is longer than ${maxLineMiB} MiB: save the log with one record per line`)
  }
  if (partial !== '' && format !== undefined) yield normalized(`${partial}\n`, format)
}

interface Decoded {
  readonly piece: string
  readonly encoding: string
}

/** Buffers the first piece until it is long enough for format detection, regardless of how the bytes are chunked. */
async function* decoded(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Decoded> {
  let decoder: TextDecoder | undefined
  let first: Uint8Array = new Uint8Array()
  const withoutNuls = (text: string): Decoded => ({ piece: text.replace(/\0+/g, ''), encoding: encodingOf(first) })
  const rest = (): Decoded => withoutNuls(decoder?.decode() ?? new TextDecoder(encodingOf(first)).decode(first))
  try {
    for await (const chunk of bytes) {
      if (decoder !== undefined) {
        yield withoutNuls(decoder.decode(chunk, { stream: true }))
        continue
      }
      first = Buffer.concat([first, chunk])
      if (first.length < sniffedBytes) continue
      decoder = new TextDecoder(encodingOf(first))
      yield withoutNuls(decoder.decode(first, { stream: true }))
    }
  } catch (error) {
    // The first lines of a truncated compressed file are still usable.
    yield rest()
    throw error
  }
  yield rest()
}

/** Detects the encoding from the first bytes. Windows tools save UTF-16, with or without a byte order mark. */
function encodingOf([first, second, third, fourth]: Uint8Array): string {
  if (first === 0xff && second === 0xfe && (third !== 0 || fourth !== 0)) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  if (first !== 0 && second === 0 && third !== 0 && fourth === 0) return 'utf-16le'
  if (first === 0 && second !== 0 && third === 0 && fourth !== 0) return 'utf-16be'
  return 'utf-8'
}

interface TextFormat {
  readonly encoding: string
  /** Lines end with a bare CR, as written by old Mac programs and some spreadsheets. */
  readonly endsLinesWithReturn: boolean
  /** The text is a quoted-printable email. */
  readonly isMail: boolean
}

function detectFormat(start: string, encoding: string): TextFormat {
  return {
    encoding,
    endsLinesWithReturn: /\r[^\r\n]/.test(start) && !start.includes('\r\n') && !/\n[^]*\n/.test(start),
    isMail: /^content-transfer-encoding: *quoted-printable/im.test(start),
  }
}

/**
 * Matches a bare CR that precedes a log line, in a file with mixed line endings. Other CRs are not treated as line
 * breaks, so that our line numbers match those of grep.
 */
const returnBeforeLine = /\r(?=\[?\d{4}-\d\d-\d\d|\{"|\tat )/g

function normalized(given: string, format: TextFormat): string {
  const lines = format.encoding === 'utf-8' ? given : withAppendedUtf8(given, format.encoding)
  const text = lines.includes('\r') ? lines.replace(returnBeforeLine, '\n') : lines
  return format.isMail ? unquoted(text) : text
}

/** UTF-8 text that is decoded as UTF-16 turns into characters beyond Latin-1. */
const beyondLatin1 = /[\u0100-\uffff]+/g

/**
 * Repairs a file that PowerShell began in UTF-16 and another program continued in UTF-8. When decoded as UTF-16, the
 * UTF-8 part looks like Chinese, so it is decoded again as UTF-8. The result is used only if it contains a time of day,
 * which leaves real Chinese text unchanged.
 */
function withAppendedUtf8(text: string, encoding: string): string {
  return text.replace(beyondLatin1, (run) => {
    const bytes = Buffer.from(run, 'utf16le')
    const appended = (encoding === 'utf-16be' ? bytes.swap16() : bytes).toString().replaceAll('\0', '')
    // If the byte count is odd, the final line break was decoded as U+FFFD.
    return /\d\d:\d\d:\d\d/.test(appended) ? appended.replace(/\ufffd+$/, '') : run
  })
}

/**
 * The offset after the last real line break in a quoted-printable email. A break after `=` is not real, because it only
 * wraps a long line. A break at the very start of the text is ignored too, because the previous chunk may have ended
 * with `=`.
 */
function endOfMailLines(text: string): number {
  for (let at = text.lastIndexOf('\n'); at > 1; at = text.lastIndexOf('\n', at - 1)) {
    if (text[text[at - 1] === '\r' ? at - 2 : at - 1] !== '=') return at + 1
  }
  return 0
}

/** Decodes quoted-printable. Each soft line break becomes an empty line, to preserve line numbers. */
function unquoted(text: string): string {
  let result = ''
  let line = ''
  let breaks = ''
  for (const part of text.split(/\r?\n/).slice(0, -1)) {
    breaks += '\n'
    line += part.replace(/=$/, '')
    if (part.endsWith('=')) continue
    result += unescaped(line) + breaks
    line = breaks = ''
  }
  return result + unescaped(line) + breaks
}

function unescaped(line: string): string {
  return line.replace(/(?:=(?:09|[2-9A-F][0-9A-F])){1,1000}/g, (codes) =>
    Buffer.from(codes.replaceAll('=', ''), 'hex').toString(),
  )
}
