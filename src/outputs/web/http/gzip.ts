/**
 * Compresses a stream of chunks on the main thread. Node's gzip stream needs an iteration of the event loop for each chunk,
 * so a scrape would wait behind all other work hundreds of times.
 */
import { constants, crc32, deflateRawSync } from 'node:zlib'
import type { Request } from 'express'

/** RFC 1952: deflate, no name, no time, an unknown operating system. */
const header = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255])

export function acceptsGzip(request: Request): boolean {
  return request.acceptsEncodings(['gzip', 'identity']) === 'gzip'
}

/**
 * Compresses the chunks. It finishes each chunk before it requests the next, so the caller may reuse a buffer. The
 * default `level` is the fastest, which already compresses the metrics about 20 to 1.
 */
export async function* gzipped(
  chunks: AsyncIterable<string | Buffer> | Iterable<string | Buffer>,
  level = constants.Z_BEST_SPEED,
): AsyncGenerator<Buffer> {
  // After a sync flush, the next chunk's blocks can follow.
  const options = { level, finishFlush: constants.Z_SYNC_FLUSH }
  let checksum = 0
  let length = 0
  yield header
  for await (const chunk of chunks) {
    if (chunk.length === 0) continue
    checksum = crc32(chunk, checksum)
    length += Buffer.byteLength(chunk)
    yield deflateRawSync(chunk, options)
  }
  const trailer = Buffer.alloc(8)
  trailer.writeUInt32LE(checksum)
  trailer.writeUInt32LE(length % 2 ** 32, 4)
  const lastBlock = deflateRawSync('')
  yield Buffer.concat([lastBlock, trailer])
}
