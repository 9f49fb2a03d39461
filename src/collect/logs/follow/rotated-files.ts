/** Recognizes the names of rotated logs, and lists the rotated files of a path. */
import { basename, dirname, join } from 'node:path'
import { HungError, type FileStat } from './disk.ts'
import type { TimeoutDisk } from './timeout-disk.ts'

/** The follower skips compressed files. It has normally read their content before they were compressed. */
const compressed = /\.(gz|bz2|xz|zst|zip|lz4|lzma|7z|Z)$/

export function isCompressed(name: string): boolean {
  return compressed.test(name)
}

/** The suffixes that log4j, logback and logrotate append: `.1`, `.2024-02-23-07`, `-20240223`, `.old`. */
const suffix = /^(?:[._-][\w.:-]{0,100}\d[\w.:-]{0,100}|[._-](?:old|bak|backup|orig|prev|previous|last|save)|~)$/

/** Whether `name` is one of `names` plus a rotation suffix. */
export function isRotationOfAny(names: ReadonlySet<string>, name: string): boolean {
  for (let at = name.length - 1; at > 0 && name[at] !== '/'; at--) {
    if ('._-~'.includes(name[at] ?? ' ') && names.has(name.slice(0, at)) && suffix.test(name.slice(at))) return true
  }
  return false
}

/** Matches `server.log.1`, and also names with a date before the extension, such as `server-2024-02-23.log`. */
function mayBeRotated(base: string, name: string): boolean {
  if (isRotationOfAny(new Set([base]), name)) return true
  const dot = base.lastIndexOf('.')
  const stem = dot > 0 ? base.slice(0, dot) : base
  return name.startsWith(stem) && /^[._-]\d/.test(name.slice(stem.length))
}

/** Directory entries beyond this limit are ignored. Hourly rotation without cleanup produces 8,760 files a year. */
const maxNames = 20_000

export interface RotatedFile {
  readonly path: string
  readonly stat: FileStat
}

/** A key that is unique among the files that exist at one time. */
export const inodeOf = ({ dev, ino }: Pick<FileStat, 'dev' | 'ino'>): string => `${dev} ${ino}`

/** The rotated files of a path, oldest first. Undefined if the directory does not exist. */
export async function rotatedFiles(disk: TimeoutDisk, path: string): Promise<readonly RotatedFile[] | undefined> {
  const [directory, base] = [dirname(path), basename(path)]
  const found = new Map<string, RotatedFile>()
  // List twice, because a rotation during the listing renames files, and one pass may miss some.
  for (let pass = 1; pass <= 2; pass++) {
    const names = await disk.list(directory)
    if (!names) return undefined
    for (const name of names.slice(0, maxNames)) {
      if (name === base || isCompressed(name) || !mayBeRotated(base, name)) continue
      const candidate = join(directory, name)
      // Skip entries whose stat fails, such as a symlink loop.
      const stat = await disk.stat(candidate).catch(unlessHung)
      if (stat?.isFile === true) found.set(inodeOf(stat), { path: candidate, stat })
    }
  }
  return [...found.values()].sort(({ stat: a }, { stat: b }) => a.birthMs - b.birthMs || a.mtimeMs - b.mtimeMs)
}

function unlessHung(error: unknown): undefined {
  if (error instanceof HungError) throw error
}
