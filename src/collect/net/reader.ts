/**
 * Decodes the primitive types of the Kafka and ZooKeeper protocols from untrusted bytes.
 */

/** Kafka's maximum string length in non-flexible versions, which therefore bounds every name. */
const maxStringBytes = 0x7fff
const noUuid = '\0'.repeat(16)

/**
 * Reads one response and never throws. If the buffer ends early or a length is invalid, the reader sets `failure`. From
 * then on it returns zeros and empty values. A decoder therefore needs to check `failure` only in loops and once at the
 * end.
 */
export class Reader {
  failure: string | undefined
  #at = 0
  readonly #bytes: Buffer
  /**
   * DataView reads numbers several times faster than Buffer does, which matters for responses with millions of numbers.
   */
  readonly #view: DataView

  constructor(bytes: Buffer) {
    this.#bytes = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  /** Whether nothing has failed so far. */
  ok(): boolean {
    return this.failure === undefined
  }

  get remaining(): number {
    return this.#bytes.length - this.#at
  }

  /** The position of the next byte. */
  get at(): number {
    return this.#at
  }

  /** Moves back to a position that has already been read. */
  goTo(at: number): void {
    if (this.ok()) this.#at = at
  }

  fail(what: string): void {
    this.failure ??= `${what} at byte ${this.#at} of ${this.#bytes.length}`
    this.#at = this.#bytes.length
  }

  #take(size: number, what: string): number {
    const at = this.#at
    if (size < 0 || at + size > this.#bytes.length) {
      this.fail(`truncated ${what}`)
      return -1
    }
    this.#at = at + size
    return at
  }

  int8(): number {
    const at = this.#take(1, 'int8')
    return at < 0 ? 0 : this.#view.getInt8(at)
  }

  boolean(): boolean {
    return this.int8() !== 0
  }

  int16(): number {
    const at = this.#take(2, 'int16')
    return at < 0 ? 0 : this.#view.getInt16(at)
  }

  int32(): number {
    const at = this.#take(4, 'int32')
    return at < 0 ? 0 : this.#view.getInt32(at)
  }

  /** Reads an int64 as a number. The result is exact up to 2^53, which no offset reaches in practice. */
  int64(): number {
    const at = this.#take(8, 'int64')
    return at < 0 ? 0 : this.#view.getInt32(at) * 2 ** 32 + this.#view.getUint32(at + 4)
  }

  /** Reads an int64 without loss of precision, as ids need. */
  bigInt64(): bigint {
    const at = this.#take(8, 'int64')
    return at < 0 ? 0n : this.#view.getBigInt64(at)
  }

  /** Reads an int64 in which a negative value means unknown, and returns undefined for that case. */
  int64IfKnown(): number | undefined {
    const value = this.int64()
    return value < 0 ? undefined : value
  }

  uvarint(): number {
    // Fast path: most varints are one byte long, such as the length of a short array or an empty list of tagged fields.
    const first = this.#at < this.#bytes.length ? this.#view.getUint8(this.#at) : 0x80
    if (first < 0x80) {
      this.#at++
      return first
    }
    let value = 0
    for (let shift = 0; shift < 35; shift += 7) {
      const at = this.#take(1, 'varint')
      if (at < 0) return 0
      const byte = this.#view.getUint8(at)
      value += (byte & 0x7f) * 2 ** shift
      if (byte < 0x80) return value
    }
    this.fail('varint of more than 5 bytes')
    return 0
  }

  /**
   * Reads an array length, and returns 0 for a null array. Fails in two cases:
   *
   * - The rest of the buffer is too small for that many elements of `minBytes` each.
   * - The length exceeds `maxCount`. This limit is needed because a decoded element can take a hundred times its
   *   encoded size in memory.
   */
  count(flexible: boolean, minBytes: number, maxCount = Infinity): number {
    const count = flexible ? this.uvarint() - 1 : this.int32()
    if (count <= 0) return 0
    if (count * minBytes > this.remaining) {
      this.fail(`count ${count} beyond the end`)
      return 0
    }
    if (count > maxCount) {
      this.fail(`count ${count}, at most ${maxCount} expected,`)
      return 0
    }
    return count
  }

  /**
   * Calls `readOne` for each structure in an array, and skips each structure's tagged fields. The limits are passed to
   * `count`.
   */
  each(flexible: boolean, minBytes: number, maxCount: number | undefined, readOne: () => void): void {
    const count = this.count(flexible, minBytes, maxCount)
    for (let i = 0; i < count && this.ok(); i++) {
      readOne()
      this.tags(flexible)
    }
  }

  /** Like `each`, but returns the decoded structures. */
  list<T>(flexible: boolean, minBytes: number, maxCount: number | undefined, readOne: () => T): T[] {
    const items: T[] = []
    this.each(flexible, minBytes, maxCount, () => void items.push(readOne()))
    return items
  }

  #text(length: number, what: string): string | undefined {
    if (length < 0) return undefined
    if (length > maxStringBytes) this.fail(`${what} of ${length} bytes`)
    const at = this.#take(length, what)
    return at < 0 ? '' : this.#bytes.toString('utf8', at, at + length)
  }

  /** Reads a UUID as a string of 16 raw characters. Returns undefined for the all-zero UUID, which means "none". */
  uuid(): string | undefined {
    const at = this.#take(16, 'uuid')
    const id = at < 0 ? noUuid : this.#bytes.toString('latin1', at, at + 16)
    return id === noUuid ? undefined : id
  }

  nullableString(flexible: boolean): string | undefined {
    return this.#text(flexible ? this.uvarint() - 1 : this.int16(), 'string')
  }

  string(flexible: boolean): string {
    return this.nullableString(flexible) ?? ''
  }

  /**
   * Reads a string, and returns `expected` itself if that is the same ASCII text. This allocates nothing, and a map
   * finds its own key much faster than a copy of it.
   */
  expectedString(flexible: boolean, expected: string): string {
    const length = flexible ? this.uvarint() - 1 : this.int16()
    if (length !== expected.length) return this.#text(length, 'string') ?? ''
    const at = this.#take(length, 'string')
    if (at < 0) return ''
    for (let i = 0; i < length; i++) {
      // A byte outside ASCII is negative, so it never matches.
      if (this.#view.getInt8(at + i) !== expected.charCodeAt(i)) return this.#bytes.toString('utf8', at, at + length)
    }
    return expected
  }

  /** Skips a nullable string without decoding it. */
  skipString(flexible: boolean): void {
    const length = flexible ? this.uvarint() - 1 : this.int16()
    if (length > 0) this.skip(length)
  }

  skipStrings(flexible: boolean): void {
    const count = this.count(flexible, flexible ? 1 : 2)
    for (let i = 0; i < count && this.ok(); i++) this.skipString(flexible)
  }

  /** Skips a nullable byte array. */
  skipBytes(flexible: boolean): void {
    const length = flexible ? this.uvarint() - 1 : this.int32()
    if (length > 0) this.skip(length)
  }

  /** Reads a byte array with an int32 length. A null array is returned as an empty buffer. */
  bytes(): Buffer {
    const length = this.int32()
    const at = length < 0 ? -1 : this.#take(length, 'bytes')
    return at < 0 ? Buffer.alloc(0) : this.#bytes.subarray(at, at + length)
  }

  skip(size: number): void {
    this.#take(size, 'field')
  }

  /** Skips an array of int32, and returns its length. */
  skipInts(flexible: boolean): number {
    const count = this.count(flexible, 4)
    this.skip(4 * count)
    return count
  }

  /**
   * Reads an array of int32. A null array, which brokers send when a feature is disabled, is returned as an empty list.
   */
  ids(maxCount: number, flexible = true): readonly number[] {
    const ids = new Array<number>(this.count(flexible, 4, maxCount))
    for (let i = 0; i < ids.length; i++) ids[i] = this.int32()
    return ids
  }

  /**
   * Reads an array of int32 into `target` at index `start`, and returns the end index. Values beyond the end of
   * `target` are dropped.
   */
  ints(flexible: boolean, target: Int32Array, start: number): number {
    const count = this.count(flexible, 4)
    const at = this.#take(4 * count, 'array')
    for (let i = 0; i < count && at >= 0; i++) target[start + i] = this.#view.getInt32(at + 4 * i)
    return start + count
  }

  /** Skips the tagged fields at the end of a structure, which only flexible versions have. */
  tags(flexible: boolean): void {
    if (!flexible) return
    const fields = this.uvarint()
    for (let i = 0; i < fields && this.ok(); i++) {
      this.uvarint()
      this.skip(this.uvarint())
    }
  }
}
