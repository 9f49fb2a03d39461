/** Low-level UTF-8 output for the renderer, which writes millions of lines without allocating a string for each. */
const minus = 0x2d
const zero = 0x30

/** The maximum length of a JavaScript number as text. */
export const maxNumberLength = 25

/** `copy` moves eight bytes at a time, so every buffer needs seven spare bytes at its end. */
const padding = 7

/** Text that was encoded as UTF-8 once, to be copied many times. */
export class EncodedText {
  readonly length: number
  /** Holds `length` bytes, followed by the padding. */
  readonly view: DataView

  constructor(text: string) {
    const bytes = Buffer.from(text)
    const padded = new Uint8Array(bytes.length + padding)
    padded.set(bytes)
    this.length = bytes.length
    this.view = new DataView(padded.buffer)
  }
}

/** Writes UTF-8 into a buffer of fixed size. The caller checks `room` first. */
export class Bytes {
  readonly #buffer: Buffer
  readonly #view: DataView
  #length = 0

  constructor(capacity: number) {
    this.#buffer = Buffer.allocUnsafeSlow(capacity + padding)
    this.#view = new DataView(this.#buffer.buffer)
  }

  get length(): number {
    return this.#length
  }

  get room(): number {
    return this.#buffer.length - padding - this.#length
  }

  /** The bytes written so far. They stay as they are until `clear`. */
  get written(): Buffer {
    return this.#buffer.subarray(0, this.#length)
  }

  clear(): void {
    this.#length = 0
  }

  text(text: string): void {
    this.#length += this.#buffer.write(text, this.#length)
  }

  byte(code: number): void {
    this.#buffer[this.#length++] = code
  }

  /**
   * Copies `from[start .. end)`, eight bytes at a time as floats. For a few dozen bytes, this is several times faster
   * than a byte loop or `Buffer.copy`. It is safe because a float keeps its bits unless it is NaN, and UTF-8 text never
   * forms a NaN: a NaN ends in 0xff, or in 0x7f after a byte of 0xf0 or more.
   */
  copy({ view: from }: EncodedText, start: number, end: number): void {
    const to = this.#view
    let at = this.#length
    for (let i = start; i < end; i += 8, at += 8) to.setFloat64(at, from.getFloat64(i, true), true)
    this.#length += end - start
  }

  /** Writes the same text as `String(value)`, without allocating for integers. */
  number(value: number): void {
    if (!Number.isSafeInteger(value)) {
      const text = String(value)
      for (let i = 0; i < text.length; i++) this.byte(text.charCodeAt(i))
      return
    }
    if (value < 0) this.byte(minus)
    const rest = Math.abs(value)
    if (rest < 1e9) {
      this.#digits(rest, digitsOf(rest))
    } else {
      const high = Math.floor(rest / 1e9)
      this.#digits(high, digitsOf(high))
      this.#digits(rest - high * 1e9, 9)
    }
  }

  /** Writes the last `count` digits of an integer below 2^31. */
  #digits(value: number, count: number): void {
    const buffer = this.#buffer
    const start = this.#length
    let rest = value | 0
    for (let at = start + count - 1; at >= start; at--) {
      const tens = (rest / 10) | 0
      buffer[at] = zero + rest - tens * 10
      rest = tens
    }
    this.#length = start + count
  }
}

function digitsOf(value: number): number {
  let count = 1
  for (let limit = 10; value >= limit; limit *= 10) count++
  return count
}
