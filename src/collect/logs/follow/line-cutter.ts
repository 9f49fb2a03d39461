/** Splits a byte stream into lines, truncates overlong ones, and tracks the file offset of what it has emitted. */

/** The limit in bytes, excluding the `\n`. The rest of a longer line is dropped. */
export const maxLineBytes = 65_536

const newline = 10
const zeros = Buffer.alloc(4_096)

/** A position in a file. */
export interface Mark {
  readonly offset: number
  /** The position is inside an overlong line, whose remainder must be dropped. */
  readonly isInCutLine: boolean
}

/**
 * Splits bytes into lines before decoding them. That is safe, because in UTF-8 the byte `\n` is never part of another
 * character.
 */
export class LineCutter {
  /** The offset up to which bytes have been consumed. */
  offset: number
  cutLines = 0
  /** The start of the last emitted line. */
  lastLine: Mark
  /** The incomplete last line, at most `maxLineBytes` long. */
  #partial: Buffer = Buffer.alloc(0)
  #isDropping: boolean

  constructor(from: Mark) {
    this.offset = from.offset
    this.#isDropping = from.isInCutLine
    this.lastLine = from
  }

  /** The position up to which lines have been emitted. */
  get given(): Mark {
    return { offset: this.offset - this.#partial.length, isInCutLine: this.#isDropping }
  }

  take(bytes: Buffer, emit: (text: string) => void): void {
    const data = this.#partial.length === 0 ? bytes : Buffer.concat([this.#partial, bytes])
    this.offset += bytes.length
    const emitLines = (from: number, lastLine: number, text: string): void => {
      this.lastLine = { offset: this.offset - data.length + Math.max(from, lastLine), isInCutLine: false }
      // A full disk or a power loss can leave NUL bytes inside lines.
      emit(text.includes('\0') ? text.replaceAll('\0', '') : text)
    }
    let at = 0
    while (at < data.length) {
      if (this.#isDropping) {
        const end = data.indexOf(newline, at)
        this.#isDropping = end < 0
        at = end < 0 ? data.length : end + 1
        continue
      }
      // Skip NUL bytes. If a process keeps writing at its old offset after a truncation, the hole before it reads as
      // NULs.
      while (zeros.equals(data.subarray(at, at + zeros.length))) at += zeros.length
      while (data[at] === 0) at += 1
      const end = endOfLines(data, at)
      if (end > at) emitLines(at, end < 2 ? 0 : data.lastIndexOf(newline, end - 2) + 1, data.toString('utf8', at, end))
      else if (data.length - at <= maxLineBytes) break
      else {
        this.cutLines += 1
        this.#isDropping = true
        emitLines(at, at, `${data.toString('utf8', at, at + maxLineBytes)}\n`)
      }
      at = this.#isDropping ? at + maxLineBytes : end
    }
    // Copy the bytes, because the caller reuses its buffer.
    this.#partial = Buffer.from(data.subarray(at))
  }

  /** Emits the incomplete line with a `\n` added. Anything appended to it later becomes a separate line. */
  flush(emit: (text: string) => void): void {
    if (this.#partial.length === 0) return
    this.lastLine = this.given
    const text = this.#partial.toString('utf8').replaceAll('\0', '')
    this.#partial = Buffer.alloc(0)
    emit(`${text}\n`)
  }
}

/** The offset after the last complete line. If there is an overlong line, stops before that line. */
function endOfLines(data: Buffer, from: number): number {
  for (let end = from; ;) {
    const length = data.subarray(end, end + maxLineBytes + 1).lastIndexOf(newline) + 1
    if (length === 0) return end
    end += length
  }
}
