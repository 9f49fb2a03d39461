/**
 * Decompresses zstd within a memory limit. The decoder allocates whatever a frame or a block declares, so this file reads
 * their headers first (RFC 8878, section 3.1).
 */
import { Decompress } from 'fzstd'
import { bytesText } from '../../../model/text/text.ts'

const frameMagic = 0xfd2fb528
const maxBlockBytes = 128 * 1024
const rleBlock = 1
/**
 * The longest match distance that fzstd decodes correctly. Beyond it, fzstd returns wrong bytes without an error. A
 * match reaches back at most to the start of the window, and at most to the start of the frame's content.
 */
const maxDistanceBytes = 2 ** 25
const remedy = 'extract the file first (zstd -d --long=31)'

/** A skippable frame has no content. pzstd writes one before each frame. */
const isSkippable = (magic: number): boolean => magic >>> 4 === 0x184d2a5

export function isZstd(head: Buffer): boolean {
  return head.length >= 4 && (head.readUInt32LE() === frameMagic || isSkippable(head.readUInt32LE()))
}

export async function* unzstd(bytes: AsyncIterable<Uint8Array>, maxWindowBytes: number): AsyncGenerator<Uint8Array> {
  const input = new ByteReader(bytes)
  while (await input.hasMore()) {
    const magic = await input.take(4)
    if (magic.readUInt32LE() === frameMagic) yield* frame(input, magic, maxWindowBytes)
    else if (isSkippable(magic.readUInt32LE())) await input.skip((await input.take(4)).readUInt32LE())
    else throw new Error('invalid zstd data')
  }
}

async function* frame(input: ByteReader, magic: Buffer, maxWindowBytes: number): AsyncGenerator<Uint8Array> {
  const { header, windowBytes, declaredBytes, checksumBytes } = await frameHeader(input)
  if (windowBytes > maxWindowBytes)
    throw new Error(
      `its zstd window needs ${bytesText(windowBytes)} of memory, and the limit is ${bytesText(maxWindowBytes)}: ${remedy}`,
    )
  const out: Uint8Array[] = []
  let decodedBytes = 0
  const decompress = new Decompress((chunk) => {
    decodedBytes += chunk.length
    if (Math.min(windowBytes, Math.max(declaredBytes, decodedBytes)) > maxDistanceBytes)
      throw new Error(`its zstd window and its content both exceed ${bytesText(maxDistanceBytes)}: ${remedy}`)
    out.push(chunk)
  })
  for (let before = [magic, header], isLast = false; !isLast; before = []) {
    const blockHeader = await input.take(3)
    const bits = blockHeader.readUIntLE(0, 3)
    const [type, size] = [(bits >> 1) & 3, bits >> 3]
    if (size > maxBlockBytes) throw new Error('invalid zstd data')
    isLast = (bits & 1) === 1
    const block = await input.take((type === rleBlock ? 1 : size) + (isLast ? checksumBytes : 0))
    decompress.push(Buffer.concat([...before, blockHeader, block]), isLast)
    yield* out.splice(0)
  }
}

async function frameHeader(input: ByteReader) {
  const flags = (await input.take(1)).readUInt8()
  const isSingleSegment = (flags & 0x20) !== 0
  const dictionaryBytes = [0, 1, 2, 4][flags & 3] ?? 0
  const sizeBytes = [Number(isSingleSegment), 2, 4, 8][flags >> 6] ?? 0
  const fields = await input.take(Number(!isSingleSegment) + dictionaryBytes + sizeBytes)
  const descriptor = fields.readUInt8()
  // The size of the content is 0 if the compressor did not know it, as in a pipe.
  const declaredBytes = fields.subarray(fields.length - sizeBytes).reduceRight((size, byte) => size * 256 + byte, 0)
  // A single segment has no window descriptor: its window is its whole content.
  const windowBytes = isSingleSegment ? declaredBytes : 2 ** (10 + (descriptor >> 3)) * (1 + (descriptor & 7) / 8)
  return {
    header: Buffer.from([flags, ...fields]),
    windowBytes,
    declaredBytes,
    checksumBytes: (flags & 4) === 0 ? 0 : 4,
  }
}

/** Reads exact numbers of bytes from a stream, and throws if it ends before them. */
class ByteReader {
  readonly #chunks: AsyncIterator<Uint8Array>
  #unread: Uint8Array = new Uint8Array()

  constructor(bytes: AsyncIterable<Uint8Array>) {
    this.#chunks = bytes[Symbol.asyncIterator]()
  }

  async hasMore(): Promise<boolean> {
    while (this.#unread.length === 0) {
      const next = await this.#chunks.next()
      if (next.done === true) return false
      this.#unread = next.value
    }
    return true
  }

  async take(length: number): Promise<Buffer> {
    const bytes = Buffer.alloc(length)
    for (let at = 0; at < length;) {
      const part = await this.#takeUpTo(length - at)
      bytes.set(part, at)
      at += part.length
    }
    return bytes
  }

  async skip(length: number): Promise<void> {
    for (let left = length; left > 0;) left -= (await this.#takeUpTo(left)).length
  }

  async #takeUpTo(length: number): Promise<Uint8Array> {
    if (!(await this.hasMore())) throw new Error('unexpected EOF')
    const part = this.#unread.subarray(0, length)
    this.#unread = this.#unread.subarray(length)
    return part
  }
}
