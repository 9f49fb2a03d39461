/**
 * The positions file, which saves how far each log was read so that a restart resumes there. Its keys must stay
 * compatible across releases.
 */
import { promises as fs } from 'node:fs'
import * as z from 'zod'
import { diskFailure, HungError, ignoreMissing } from './disk.ts'
import type { FollowerDeps } from './follower.ts'
import { replaceFile } from './replace-file.ts'

/**
 * The minimum interval between writes of the positions file. If the exporter is killed, it re-reads at most the lines
 * that it processed during one interval.
 */
const writeIntervalMs = 1_000

/** Larger than any file that the exporter writes, so that a valid file is never rejected. */
const maxBytes = 32 * 1024 * 1024

/** The limit on saved paths: the maximum of followed paths, plus the same number of formerly followed ones. */
const maxPaths = 2_000

/** The identity of a file, and how far it was read. */
const place = z.strictObject({
  dev: z.string().regex(/^\d{1,20}$/),
  ino: z.string().regex(/^\d{1,20}$/),
  /** How many leading bytes were hashed. `head` is their SHA-256 in hex. */
  headBytes: z.int().min(0).max(256),
  head: z.string().regex(/^[0-9a-f]{64}$/),
  size: z.int().min(0),
  mtimeMs: z.number(),
  birthMs: z.number(),
  offset: z.int().min(0),
  isInCutLine: z.boolean(),
})

const path = z.strictObject({
  path: z.string().min(1).max(4096),
  /** The configured path or glob, such as `/var/log/kafka/*.log`. */
  pattern: z.string().min(1).max(4096),
  /** The most recent file at this path. */
  current: place.optional(),
  /** The files that the path referred to earlier. */
  rotated: z.array(place).max(256),
  /** After a restart, the follower looks for unread rotated files that are newer than these times. */
  since: z.strictObject({ mtimeMs: z.number(), birthMs: z.number() }).optional(),
})

const schema = z.strictObject({
  version: z.literal(1),
  /** Ignored. Earlier releases recorded the writing process here. */
  owner: z.unknown().optional(),
  /** Milliseconds since 1970. */
  writtenMs: z.number().min(0),
  paths: z.array(path).max(maxPaths),
})

export type Place = z.infer<typeof place>
export type PathPositions = z.infer<typeof path>
/** How far each file was read when the positions were written. */
export type Positions = Omit<z.infer<typeof schema>, 'version' | 'owner'>

/** Throws if the text is not a valid positions file. */
export function parsePositions(text: string): Positions {
  const { data, error } = schema.safeParse(JSON.parse(text))
  if (data) return data
  const [issue] = error.issues
  throw new Error(`${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'invalid positions file'}`)
}

/** If there are too many paths, keeps the last ones. */
export function renderPositions({ writtenMs, paths }: Positions): string {
  return `${JSON.stringify({ version: 1, writtenMs, paths: paths.slice(-maxPaths) })}\n`
}

/** The file system operations that the positions file needs. */
export interface PositionDisk {
  /** Rejects on I/O errors, and if the path is not a regular file of a plausible size. */
  read(path: string): Promise<string>
  /** Replaces the file atomically, even if the process is killed. */
  replace(path: string, text: string): Promise<void>
}

export const localPositions: PositionDisk = {
  async read(path) {
    const stat = await fs.stat(path)
    if (!stat.isFile() || stat.size > maxBytes) throw new Error('not a regular file of at most 32 MiB')
    return fs.readFile(path, 'utf8')
  },
  // Skips fsync, because on a broker's disk an fsync would also flush the broker's writes and wait for them. Killing
  // the exporter still loses nothing. After a power loss, the file may be a few seconds old or missing.
  replace: replaceFile,
}

/** Loads the positions once, and saves them at a limited rate. Does nothing if `path` is undefined. */
export class PositionKeeper {
  readonly #path: string | undefined
  readonly #positionDisk: PositionDisk
  readonly #deps: FollowerDeps
  /** Whether the positions file has been loaded. Saving before that would overwrite the previous run's positions. */
  isLoaded = false
  /** Whether the last call of `save` has left the file up to date. */
  isSaved = false
  #writtenAt = -Infinity
  #written = ''

  constructor(path: string | undefined, positionDisk: PositionDisk, deps: FollowerDeps) {
    this.#path = path
    this.#positionDisk = positionDisk
    this.#deps = deps
  }

  /** Returns undefined if the file is missing or invalid. If its disk is hung, `isLoaded` also stays false. */
  async load(): Promise<Positions | undefined> {
    const { disk, events, report } = this.#deps
    const path = this.#path
    this.isLoaded = true
    if (path === undefined) return undefined
    try {
      const text = await disk.step(path, () => this.#positionDisk.read(path)).catch(ignoreMissing)
      return text === undefined ? undefined : parsePositions(text)
    } catch (error) {
      this.isLoaded = !(error instanceof HungError)
      const { reason, detail } = diskFailure(error)
      if (!this.isLoaded) report(path, { reason, detail: `${detail}: no log is read` })
      else {
        const fields = { file: path, problem: detail }
        events.warn('the positions file cannot be read: logs are followed as on the first start', fields)
      }
      return undefined
    }
  }

  /** Writes the positions if they have changed and a write is due. A failed write is retried by the next call. */
  async save(collect: () => Positions['paths'], isLast: boolean): Promise<void> {
    const { clock, disk, report } = this.#deps
    const { mono, wall } = clock()
    const path = this.#path
    this.isSaved = path === undefined
    if (path === undefined || !this.isLoaded || (!isLast && mono - this.#writtenAt < writeIntervalMs)) return
    const paths = collect()
    const places = JSON.stringify(paths)
    this.isSaved = places === this.#written
    if (this.isSaved) return
    this.#writtenAt = mono
    try {
      await disk.step(path, () => this.#positionDisk.replace(path, renderPositions({ writtenMs: wall, paths })))
      this.#written = places
      this.isSaved = true
      report(path, undefined)
    } catch (error) {
      report(path, diskFailure(error))
    }
  }
}
