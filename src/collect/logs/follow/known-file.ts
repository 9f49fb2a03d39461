/** Tracks the identity and read offset of one log file, independently of its name. */
import { createHash } from 'node:crypto'
import type { FileStat } from './disk.ts'
import type { LinesSink, LogStream, ReadPass } from './follower.ts'
import { LineCutter } from './line-cutter.ts'
import type { TimeoutDisk, TimeoutFile } from './timeout-disk.ts'
import type { Place } from './positions.ts'

/** This many leading bytes are hashed, to distinguish files that reuse an inode. */
const headLength = 256

/**
 * If at least this many leading bytes were hashed, the hash alone identifies a file. This recognizes copies, and files
 * whose device number changed in a reboot.
 */
const minIdentifyingBytes = 64

export interface OpenFile {
  readonly file: TimeoutFile
  readonly stat: FileStat
  /** The first `headLength` bytes, or the whole file if it is shorter. */
  readonly head: Buffer
}

export class KnownFile {
  /** The file's latest stat and committed offset, as saved in the positions file. */
  place: Place
  isDeleted = false
  #open: { readonly file: TimeoutFile; readonly stream: LogStream } | undefined
  #cutter: LineCutter
  /** When the file was last seen to change, in monotonic milliseconds. */
  #changedAt = 0
  /** The sink has been notified that the stream is idle. */
  #isIdleReported = true

  constructor(place: Place) {
    this.place = place
    this.#cutter = new LineCutter({ offset: place.offset, isInCutLine: place.isInCutLine })
  }

  /** Creates the entry for a file that has not been opened yet, to be read from `offset`. */
  static from({ dev, ino, size, mtimeMs, birthMs }: FileStat, offset: number): KnownFile {
    return new KnownFile({ dev, ino, size, mtimeMs, birthMs, ...headOf(Buffer.alloc(0)), offset, isInCutLine: false })
  }

  /** The path under which the file is being read. Undefined if it is closed. */
  get openedAs(): string | undefined {
    return this.#open?.stream.path
  }

  /** The number of unread bytes. */
  get lag(): number {
    return Math.max(0, this.place.size - this.#cutter.offset)
  }

  /**
   * The file's idle time in milliseconds. Undefined while the file has unread bytes, and until `settle` has reported
   * the file as idle.
   */
  quietFor(now: number): number | undefined {
    return this.#isIdleReported && this.lag === 0 ? now - this.#changedAt : undefined
  }

  /** See `DiskFile.stamp`. Undefined unless the file is open, and has been reported as idle. */
  get idleStamp(): string | undefined {
    return this.#isIdleReported && this.lag === 0 ? this.#open?.file.stamp() : undefined
  }

  /**
   * Forgets the inode, because the file was truncated or the inode now belongs to another file. The saved offset is
   * kept, so that reading can resume in a copy of the old file (copytruncate).
   */
  forgetInode(): void {
    this.place = { ...this.place, ino: '0' }
  }

  /** Whether the file is unchanged since it was read to the end. */
  isReadAsOf({ size, mtimeMs }: FileStat): boolean {
    return this.lag === 0 && size === this.place.size && mtimeMs === this.place.mtimeMs
  }

  /** Whether the given open file is the file that this object tracks, even if it was renamed. */
  isAt({ stat, head }: OpenFile): boolean {
    const { headBytes, ino } = this.place
    if (headBytes === 0) return isSameFile(this.place, stat)
    if (stat.ino !== ino || !this.#beginsWith(head)) return false
    return headBytes >= minIdentifyingBytes || (isSameFile(this.place, stat) && stat.size >= this.#cutter.offset)
  }

  /** Whether the given open file starts with the same bytes as the tracked file, and so is that file or a copy. */
  beginsLike({ head }: OpenFile): boolean {
    return this.place.headBytes >= minIdentifyingBytes && this.#beginsWith(head)
  }

  #beginsWith(head: Buffer): boolean {
    const { headBytes } = this.place
    return head.length >= headBytes && headOf(head.subarray(0, headBytes)).head === this.place.head
  }

  #update({ dev, ino, size, mtimeMs, birthMs, links }: FileStat, head?: Buffer): void {
    this.isDeleted = links === 0
    this.place = { ...this.place, dev, ino, size, mtimeMs, birthMs, ...(head && headOf(head)) }
  }

  /** Resumes reading from an open file, which is this file or a copy of it. */
  open({ file, stat, head }: OpenFile, stream: LogStream, pass: ReadPass): void {
    this.#open = { file, stream }
    this.#changedAt = pass.now
    this.#update(stat, head)
    // The file is shorter than the saved offset, as after a power loss.
    if (this.#cutter.offset > stat.size) this.#cutter = new LineCutter({ offset: stat.size, isInCutLine: true })
  }

  /** Refreshes the file's stat, using `knownStat` if given. Returns false if the file was truncated. */
  async check(pass: ReadPass, knownStat?: FileStat): Promise<boolean> {
    if (this.#open === undefined) return true
    const { file } = this.#open
    const stat = knownStat ?? (await file.stat())
    const isChanged = stat.size !== this.place.size || stat.mtimeMs !== this.place.mtimeMs
    const head = isChanged ? await firstBytes(file) : undefined
    if (stat.size < this.#cutter.offset || (head && !this.#beginsWith(head))) return false
    if (isChanged) this.#changedAt = pass.now
    this.#update(stat, head)
    return true
  }

  /** Reads up to `maxBytes`, and returns the number of bytes read. */
  async read(pass: ReadPass, maxBytes: number, counts: { bytes: number; cutLines: number }): Promise<number> {
    const { offset, cutLines } = this.#cutter
    const end = offset + maxBytes
    while (this.#open && this.lag > 0 && this.#cutter.offset < end) {
      const { file, stream } = this.#open
      const bytes = await file.read(end - this.#cutter.offset, this.#cutter.offset)
      if (bytes.length === 0) break
      this.#isIdleReported = false
      this.#changedAt = pass.now
      this.#cutter.take(bytes, (text) => pass.sink.lines(stream, text))
    }
    counts.bytes += this.#cutter.offset - offset
    counts.cutLines += this.#cutter.cutLines - cutLines
    return this.#cutter.offset - offset
  }

  /** After `quietMs` without new bytes, emits any incomplete line and notifies the sink once. */
  settle({ now, sink }: ReadPass, quietMs: number): void {
    if (!this.#open || this.#isIdleReported || this.lag > 0 || now - this.#changedAt < quietMs) return
    const { stream } = this.#open
    this.#isIdleReported = true
    this.#cutter.flush((text) => sink.lines(stream, text))
    sink.quiet(stream)
  }

  /**
   * Closes the file. The offset moves back to the end of the last emitted line, so that an incomplete line is read
   * again after reopening.
   */
  close(sink?: LinesSink): void {
    if (this.#open === undefined) return
    const { file, stream } = this.#open
    this.#open = undefined
    this.#isIdleReported = true
    this.#cutter = new LineCutter(this.#cutter.given)
    sink?.ended(stream)
    file.close()
  }

  /** Advances the saved offset past the emitted lines. If the stream is in `waiting`, the last line is excluded. */
  commit(waiting: ReadonlySet<number>): void {
    const isWaiting = this.#open !== undefined && waiting.has(this.#open.stream.id)
    this.place = { ...this.place, ...(isWaiting ? this.#cutter.lastLine : this.#cutter.given) }
  }
}

function headOf(bytes: Buffer): Pick<Place, 'headBytes' | 'head'> {
  return { headBytes: bytes.length, head: createHash('sha256').update(bytes).digest('hex') }
}

type Identity = Pick<FileStat, 'dev' | 'ino' | 'birthMs'>

/** Also compares creation times, because the inode of a deleted file is soon reused. */
export function isSameFile(a: Identity, b: Identity): boolean {
  return a.ino === b.ino && a.dev === b.dev && (a.birthMs === b.birthMs || a.birthMs === 0 || b.birthMs === 0)
}

/**
 * Opens a file and reads its stat and first bytes. Returns undefined if it does not exist, and closes it on any error.
 */
export async function openFile(disk: TimeoutDisk, path: string): Promise<OpenFile | undefined> {
  const file = await disk.open(path)
  if (!file) return undefined
  try {
    const stat = await file.stat()
    if (!stat.isFile) throw new Error(`${path} is not a regular file`)
    return { file, stat, head: await firstBytes(file) }
  } catch (error) {
    file.close()
    throw error
  }
}

async function firstBytes(file: TimeoutFile): Promise<Buffer> {
  return Buffer.from(await file.read(headLength, 0))
}
