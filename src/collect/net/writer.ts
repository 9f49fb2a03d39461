/**
 * Encodes the primitive types of the Kafka and ZooKeeper protocols.
 */

/** Builds one request in a buffer that doubles when it is full. */
export class Writer {
  #bytes = Buffer.allocUnsafe(256)
  #at = 0

  /** Reserves `size` bytes, and returns their position. May replace `#bytes`, so call it before reading that field. */
  #reserve(size: number): number {
    const at = this.#at
    if (at + size > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(this.#bytes.length * 2, at + size))
      this.#bytes.copy(larger, 0, 0, at)
      this.#bytes = larger
    }
    this.#at = at + size
    return at
  }

  int8(value: number): this {
    const at = this.#reserve(1)
    this.#bytes.writeInt8(value, at)
    return this
  }

  int16(value: number): this {
    const at = this.#reserve(2)
    this.#bytes.writeInt16BE(value, at)
    return this
  }

  int32(value: number): this {
    const at = this.#reserve(4)
    this.#bytes.writeInt32BE(value, at)
    return this
  }

  int64(value: bigint): this {
    const at = this.#reserve(8)
    this.#bytes.writeBigInt64BE(value, at)
    return this
  }

  uvarint(value: number): this {
    const at = this.#reserve(1)
    this.#bytes.writeUInt8(value < 0x80 ? value : (value & 0x7f) | 0x80, at)
    return value < 0x80 ? this : this.uvarint(Math.floor(value / 128))
  }

  /** Writes an array length. null writes a null array. */
  count(length: number | null, flexible: boolean): this {
    const value = length ?? -1
    return flexible ? this.uvarint(value + 1) : this.int32(value)
  }

  string(text: string | null, flexible: boolean): this {
    const length = text === null ? -1 : Buffer.byteLength(text)
    if (flexible) this.uvarint(length + 1)
    else this.int16(length)
    if (text === null) return this
    const at = this.#reserve(length)
    this.#bytes.write(text, at, 'utf8')
    return this
  }

  raw(bytes: Buffer): this {
    const at = this.#reserve(bytes.length)
    bytes.copy(this.#bytes, at)
    return this
  }

  tags(flexible: boolean): this {
    return flexible ? this.uvarint(0) : this
  }

  finish(): Buffer {
    return this.#bytes.subarray(0, this.#at)
  }
}
