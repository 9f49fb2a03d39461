/** Writes the report to standard output or to the file of `--output`. */
import { createWriteStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { CommandIo } from '../options.ts'
import type { Input } from '../input/files.ts'

/** The input file that `output` would overwrite, if any. Compares inodes, so links are detected too. */
export async function overwrittenInput(output: string, inputs: readonly Input[]): Promise<string | undefined> {
  const stats = await stat(output).catch(() => undefined)
  if (stats?.isFile() !== true) return undefined
  for (const { path } of inputs) {
    const other = await stat(path === '-' ? '/dev/stdin' : path).catch(() => undefined)
    if (other?.dev === stats.dev && other.ino === stats.ino) return path
  }
  return undefined
}

const pieceLength = 64 * 1024

/** Joins small parts into larger chunks, because many small writes are slow. */
function* inPieces(parts: Iterable<string>): Generator<string> {
  let piece = ''
  for (const part of parts) {
    piece += part
    if (piece.length < pieceLength) continue
    yield piece
    piece = ''
  }
  if (piece !== '') yield piece
}

/** Streams the text with backpressure. The message of a write error includes the flag and the path. */
export async function writeReport(
  text: Iterable<string>,
  output: string | undefined,
  { out }: CommandIo,
): Promise<void> {
  try {
    if (output === undefined) await pipeline(Readable.from(inPieces(text)), out, { end: false })
    else await pipeline(Readable.from(inPieces(text)), createWriteStream(output))
  } catch (error) {
    // Ignore stream errors on standard output, because a reader such as `head` may close it early. Stream errors are
    // the only errors here that have a `code`.
    if (output === undefined && error instanceof Error && 'code' in error) return
    if (output === undefined) throw error
    throw new Error(`--output=${output}: ${error instanceof Error ? error.message : String(error)}`, { cause: error })
  }
}
