/**
 * Finds compressed copies of logs. During a rotation, `server.log.1` and `server.log.1.gz` both exist. Comparing names
 * is not enough, because the compressed file may hold an older log.
 */
import { createReadStream } from 'node:fs'
import { open } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import { constants, createGunzip } from 'node:zlib'
import type { LogFileFacts, ParsedLogs } from '../parsed-logs.ts'
import type { Input } from './files.ts'

export const withoutGz = (path: string): string => path.replace(/\.gz$/, '')

/**
 * Finds the .gz files on disk that are copies. `x.log.gz` is a copy if its content equals `x.log`, or the beginning of
 * `x.log`.
 */
export async function copiesOnDisk(inputs: readonly Input[]): Promise<Set<string>> {
  const files = new Set(inputs.filter(({ size }) => size > 0).map(({ path }) => path))
  const copies = new Set<string>()
  for (const path of files) {
    const plain = withoutGz(path)
    // If the comparison fails, the file is read like any other, and the error is reported then.
    if (plain !== path && files.has(plain) && (await isPrefixOf(path, plain).catch(() => false))) copies.add(path)
  }
  return copies
}

async function isPrefixOf(compressed: string, plain: string): Promise<boolean> {
  const file = await open(plain)
  let isSame = true
  try {
    // gzip may still be writing the file, so tolerate a truncated stream.
    const gunzip = createGunzip({ finishFlush: constants.Z_SYNC_FLUSH, chunkSize: 256 * 1024 })
    await pipeline(createReadStream(compressed), gunzip, async (chunks: AsyncIterable<Buffer>) => {
      for await (const chunk of chunks) {
        const { buffer, bytesRead } = await file.read(Buffer.alloc(chunk.length))
        isSame = chunk.equals(buffer.subarray(0, bytesRead))
        if (!isSame) return
      }
    })
  } finally {
    await file.close()
  }
  return isSame
}

/**
 * Drops duplicate files that could not be compared before reading, such as `x.log` and `x.log.gz` inside an archive. A
 * file is a duplicate if the other file of the pair:
 * - comes from the same node,
 * - covers the file's whole time range, and
 * - has at least as many lines.
 */
export function withoutCopies(record: ParsedLogs): { readonly record: ParsedLogs; readonly copies: readonly string[] } {
  const byName = new Map(record.files.map((facts) => [facts.file, facts]))
  const copies = new Set<string>()
  for (const compressed of record.files) {
    const plain = byName.get(withoutGz(compressed.file))
    if (plain === undefined || plain === compressed) continue
    if (plain.node !== compressed.node || plain.myid !== compressed.myid) continue
    if (covers(plain, compressed)) copies.add(compressed.file)
    else if (covers(compressed, plain)) copies.add(plain.file)
  }
  if (copies.size === 0) return { record, copies: [] }
  const isKept = ({ file }: { readonly file: string }): boolean => !copies.has(file)
  return { record: { files: record.files.filter(isKept), events: record.events.filter(isKept) }, copies: [...copies] }
}

function covers(whole: LogFileFacts, part: LogFileFacts): boolean {
  if (whole.firstAt === undefined || whole.lastAt === undefined) return false
  if (part.firstAt === undefined || part.lastAt === undefined) return false
  return whole.firstAt <= part.firstAt && whole.lastAt >= part.lastAt && whole.lines >= part.lines
}
