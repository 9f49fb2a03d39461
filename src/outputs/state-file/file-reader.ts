/**
 * Reads a state file in bounded memory, or reports why the file is unusable. It may be another kind of file, damaged,
 * of another version, or too large for this process. Any whitespace and a byte order mark are accepted, because the file
 * may have passed through an editor or a shell.
 *
 * A "part" is a top-level member of the file's JSON object. A "row" is an element of a part that is an array.
 */
import { promises as fs } from 'node:fs'
import type { TextDecoder } from 'node:util'
import { decoderFor } from '../../model/text/decode.ts'
import { getHeapStatistics } from 'node:v8'
import * as z from 'zod'
import { JsonError, JsonSplitter, parseJson, type Piece } from './json-pieces.ts'
import { ignoreMissing } from '../../collect/logs/follow/disk.ts'
import { deadline } from '../../collect/net/deadline.ts'
import { savedTime } from '../../model/helpers/schemas.ts'

export const stateVersion = 1

/** Receives the elements of a long JSON array one at a time, and stores them in a more compact form. */
export interface RowReader {
  /** Stores one element, and returns the heap bytes that it takes. Throws if the element is invalid. */
  add(row: unknown): number
}

export interface ReadOptions {
  /**
   * Top-level JSON key -> the reader for that key's array. In the result, the key holds the reader instead of the
   * array.
   */
  readonly rowReaders: ReadonlyMap<string, RowReader>
  /** The limit for the total time spent waiting for the disk. */
  readonly timeoutMs: number
  readonly maxHeapBytes?: number | undefined
}

/** The state file does not fit into the heap. It may be intact, so the fix is a larger heap, not deleting the file. */
export class TooLargeForHeap extends Error {
  constructor() {
    super(`it is too large for a heap of ${Math.round(getHeapStatistics().heap_size_limit / mebibyte)} MiB`)
  }
}

const header = z.looseObject({
  version: z.literal(stateVersion),
  clusterId: z.string().optional(),
  writtenAt: savedTime,
})

const mebibyte = 1024 * 1024
/** This size limit is enough for the snapshot of an outage with a million partitions. */
const maxFileBytes = 128 * mebibyte
const chunkBytes = mebibyte
/** The heap overhead of one top-level JSON key: its entry in the map, and in the objects built from that map. */
const heapBytesPerPart = 512
/** The heap overhead of one array element, including room for the array to grow. */
const heapBytesPerRow = 32

/**
 * Returns undefined if the file is missing or empty. Throws an error whose message is the cause if the file is
 * unusable.
 */
export async function readState(path: string, options: ReadOptions): Promise<z.infer<typeof header> | undefined> {
  // Leave half of the free heap for the state that is built from the file's content.
  const { maxHeapBytes = getHeapStatistics().total_available_size / 2 } = options
  const parts = new PartCollector(options.rowReaders, maxHeapBytes)
  const splitter = new JsonSplitter(() => parts.freeHeapBytes)
  let isEmpty = true
  let isBlank = true
  for await (const text of textOf(path, options.timeoutMs)) {
    isEmpty &&= text === ''
    // A crash can leave a file that consists only of zero bytes.
    isBlank &&= /^[\s\0]*$/.test(text)
    try {
      for (const piece of splitter.take(text)) parts.add(piece)
    } catch (error) {
      throw isBlank ? damaged() : causeOf(error, parts.parsed)
    }
  }
  if (isEmpty) return undefined
  if (!splitter.isComplete) throw damaged()
  if (!looksLikeState(parts.parsed)) throw otherKindOfFile(parts.parsed)
  checkVersion(parts.parsed)
  return header.parse(Object.fromEntries(parts.parsed))
}

type ParsedParts = ReadonlyMap<string, unknown>

/** Parses the pieces of the file, and tracks how much heap they take. */
class PartCollector {
  readonly parsed = new Map<string, unknown>()
  readonly #rowReaders: ReadOptions['rowReaders']
  #rows: unknown[] = []
  freeHeapBytes: number

  constructor(rowReaders: ReadOptions['rowReaders'], maxHeapBytes: number) {
    this.#rowReaders = rowReaders
    this.freeHeapBytes = maxHeapBytes
  }

  add(piece: Piece): void {
    const reader = this.#rowReaders.get(piece.key)
    if (piece.kind === 'array') {
      this.#rows = []
      this.#setPart(piece.key, reader ?? this.#rows)
    } else if (piece.kind === 'value') {
      this.#setPart(piece.key, parseJson(piece.text))
      this.freeHeapBytes -= piece.heapBytes
    } else if (reader === undefined) {
      this.#rows.push(parseJson(piece.text))
      this.freeHeapBytes -= piece.heapBytes + heapBytesPerRow
    } else {
      this.freeHeapBytes -= reader.add(parseJson(piece.text))
    }
  }

  #setPart(key: string, part: unknown): void {
    this.parsed.set(key, part)
    this.freeHeapBytes -= heapBytesPerPart + 2 * key.length
  }
}

/**
 * Whether the keys read so far identify a state file. Either `writtenAt` or `outage` is enough. `writtenAt` may not
 * have been read yet, because it comes last if an editor has sorted the keys.
 */
function looksLikeState(parsed: ParsedParts): boolean {
  return parsed.has('writtenAt') || parsed.has('outage')
}

function damaged(): Error {
  return new Error('it is cut or damaged')
}

function otherVersion(parsed: ParsedParts): string | undefined {
  const version = parsed.get('version')
  if (typeof version !== 'number' || version === stateVersion) return undefined
  return `it has version ${version}, and this exporter reads version ${stateVersion}`
}

function checkVersion(parsed: ParsedParts): void {
  const problem = otherVersion(parsed)
  if (problem !== undefined) throw new Error(problem)
}

function otherKindOfFile(parsed: ParsedParts): Error {
  if (parsed.has('paths') && parsed.has('writtenMs')) return new Error('it is not a state file, but a positions file')
  const version = otherVersion(parsed)
  return new Error(`it is not a state file${version === undefined ? '' : `, or ${version}`}`)
}

/**
 * Chooses the error to report when parsing fails in the middle of the file. The keys that were read before the failure
 * show whether it is a state file at all.
 */
function causeOf(error: unknown, parsed: ParsedParts): unknown {
  const fault = error instanceof JsonError ? error.fault : undefined
  if (fault === 'syntax') return damaged()
  if (!looksLikeState(parsed)) return otherKindOfFile(parsed)
  checkVersion(parsed)
  if (fault === 'too_large') return new TooLargeForHeap()
  return fault === undefined ? error : damaged()
}

/** Yields the file's text in chunks, without a BOM. */
async function* textOf(path: string, timeoutMs: number): AsyncGenerator<string> {
  let remainingMs = timeoutMs
  const fromDisk = async <T>(work: Promise<T>): Promise<T> => {
    const startedAt = performance.now()
    const done = await deadline(
      work.then((value) => ({ value })),
      Math.max(0, remainingMs),
    )
    remainingMs -= performance.now() - startedAt
    if (done === undefined) throw new Error('the disk does not respond')
    return done.value
  }
  const stat = await fromDisk(fs.stat(path).catch(ignoreMissing))
  if (stat === undefined) return
  if (!stat.isFile()) throw new Error('it is not a regular file')
  if (stat.size > maxFileBytes)
    throw new Error(`it is larger than ${maxFileBytes / mebibyte} MiB, the limit for a state file`)
  const file = await fromDisk(fs.open(path))
  try {
    const buffer = Buffer.alloc(chunkBytes)
    let decoder: TextDecoder | undefined
    // Stop at the size that was checked above, because another process may be appending to the file.
    for (let position = 0; position < stat.size;) {
      const { bytesRead } = await fromDisk(file.read(buffer, 0, chunkBytes, position))
      if (bytesRead === 0) return
      position += bytesRead
      const bytes = buffer.subarray(0, bytesRead)
      decoder ??= decoderFor(bytes)
      yield decoder.decode(bytes, { stream: position < stat.size })
    }
  } finally {
    // Do not await the close, because the disk may hang.
    void file.close().catch(() => undefined)
  }
}
