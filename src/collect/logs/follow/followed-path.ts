/** Follows one log path, and reads in order every file that the path refers to as it is rotated or truncated. */
import type { LogFile } from '../../../model/facts/logs.ts'
import type { Failure } from '../../../model/helpers/result.ts'
import { diskFailure, HungError, maxStampTrustMs, type FileStat } from './disk.ts'
import type { LogPattern, LogStream, FollowerDeps, ReadPass } from './follower.ts'
import { isSameFile, KnownFile, openFile, type OpenFile } from './known-file.ts'
import type { Mounts } from './mounts.ts'
import type { PathPositions } from './positions.ts'
import { inodeOf, isCompressed, rotatedFiles, type RotatedFile } from './rotated-files.ts'

/** How many bytes one path may read before the next path is served. */
const shareBytes = 1024 * 1024

/** The limit on rotated files that one path keeps open or remembers. */
const maxRotated = 16

/** The limit on remembered rotated files, including those that could not be opened. */
const maxKnown = 2 * maxRotated

/** After this long without new bytes, an incomplete last line is emitted. */
export const quietMs = 1_000
/** After this long, an idle deleted file is closed and a missing path is reported as down. */
const goneMs = 10_000

/**
 * An idle rotated file is closed after this long. The delay exceeds an hour, because a second process may keep writing
 * to the file until that process does its own hourly rotation.
 */
const rotatedIdleMs = 65 * 60_000

/** The delay before retrying a rotated file that could not be read. */
const retryMs = 5_000

/** What all followed paths share. */
export interface PathDeps extends FollowerDeps {
  /** The files of all paths, current and rotated. */
  readonly knownFiles: () => readonly KnownFile[]
  /** Whether a path is followed directly, as opposed to being a rotated file of another path. */
  readonly isFollowed: (path: string) => boolean
  readonly mounts: Mounts
  readonly newStreamId: () => LogStream['id']
}

/** A creation time and a modification time, by the file system's clock. */
export type Since = Pick<FileStat, 'birthMs' | 'mtimeMs'>

/** The initial state of a path, before its first poll. */
export interface InitialState {
  /** The most recent file at this path. `rotated` has the earlier files, oldest first. */
  readonly current: KnownFile | undefined
  readonly rotated: readonly KnownFile[]
  /** A rotated file is read only if it was created and modified after these times, or is already being tracked. */
  readonly since: Since | undefined
  /** Read the first file from its beginning, and not from its end. */
  readonly isNew: boolean
}

export class FollowedPath {
  readonly path: string
  /** The pattern that matched the path. */
  origin: LogPattern
  /** False while no pattern matches the path. The offsets of its files are kept in case it reappears. */
  isFollowed = false
  readonly #deps: PathDeps
  readonly #counts = { bytes: 0, rotations: 0, truncations: 0, cutLines: 0 }
  /**
   * The file that is at this path now. If two followed paths lead to the same file, the file is read only once, through
   * the path that opened it.
   */
  #current: KnownFile | undefined
  /** The files that the path referred to earlier, oldest first. */
  #rotated: readonly KnownFile[]
  /**
   * The cutoff for rotated files that the follower has never seen. A file newer than this was created and rotated
   * between two polls, so it must still be read.
   */
  #since: Since | undefined
  #isNew: boolean
  /** When to list the directory next to look for missed rotated files, in monotonic milliseconds. */
  #searchAt: number
  /** For each unreadable rotated file, by inode, when to retry it. */
  readonly #retries = new Map<string, number>()
  /** When the path was first found missing. */
  #absentAt: number | undefined
  #failure: Failure | undefined
  /**
   * Set if the last visit found nothing to do: the open files' stamps (see `DiskFile.stamp`) from before that visit,
   * and when the stamps expire.
   */
  #idle: { readonly stamps: ReadonlyMap<KnownFile, string>; readonly until: number } | undefined

  constructor(path: string, origin: LogPattern, deps: PathDeps, { current, rotated, since, isNew }: InitialState) {
    this.path = path
    this.origin = origin
    this.#deps = deps
    this.#current = current
    this.#rotated = rotated
    this.#since = since
    this.#isNew = isNew
    this.#searchAt = since ? -Infinity : Infinity
  }

  get files(): readonly KnownFile[] {
    return this.#current ? [...this.#rotated, this.#current] : this.#rotated
  }

  /** The time of the next retry of an unreadable file, or Infinity if there is none. */
  get #retryAt(): number {
    return Math.min(Infinity, ...this.#retries.values())
  }

  get #openFiles(): readonly KnownFile[] {
    return this.files.filter(({ openedAs }) => openedAs === this.path)
  }

  /** Whether a visit would find nothing to do. Needs no asynchronous call, which would cost ten times the CPU. */
  isUntouched(now: number): boolean {
    if (this.#idle === undefined || now >= this.#idle.until) return false
    for (const [file, stamp] of this.#idle.stamps) if (file.idleStamp !== stamp) return false
    return true
  }

  /** Reads new lines. Returns true if more are waiting. */
  async visit(pass: ReadPass): Promise<boolean> {
    // Take the stamps first, so that a change during the visit is not mistaken for one that the visit has seen.
    const stamps = new Map<KnownFile, string>()
    for (const file of this.#openFiles) {
      const stamp = file.idleStamp
      if (stamp !== undefined) stamps.set(file, stamp)
    }
    this.#idle = undefined
    const isMore = await this.#read(pass)
    if (this.#isAtRest && this.#openFiles.every((file) => stamps.has(file) && !file.isDeleted))
      this.#idle = { stamps, until: pass.now + maxStampTrustMs }
    return isMore
  }

  /** Whether this path has no work left, so that it needs another visit only if one of its open files changes. */
  get #isAtRest(): boolean {
    return (
      this.#failure === undefined &&
      this.#searchAt === Infinity &&
      this.#current?.openedAs === this.path &&
      !this.#deps.mounts.isMountedAlone(this.path)
    )
  }

  async #read(pass: ReadPass): Promise<boolean> {
    const failures = [await catchFailure(() => this.#lookUp(pass))]
    const share = Math.min(shareBytes, pass.left)
    let left = share
    for (const file of this.#openFiles) {
      const isCurrent = file === this.#current
      // To keep lines in order, do not read the current file while a search for rotated files is due.
      if (isCurrent && pass.now >= this.#searchAt) break
      // The current file can skip the truncation check below if it has nothing to read. Any other file is checked
      // again, because it may have been truncated since the last stat.
      const isQuiet = isCurrent && failures[0] === undefined && file.lag === 0
      const failure = await catchFailure(async () => {
        if (!isQuiet && !(await file.check(pass))) file.close(pass.sink)
        left -= await file.read(pass, left, this.#counts)
        return undefined
      })
      if (failure && failure.reason !== 'hung') {
        // The handle may be stale, as on NFS, so close the file and reopen it later.
        file.close(pass.sink)
        this.#retries.set(inodeOf(file.place), pass.now + retryMs)
        this.#searchAt = Math.min(this.#searchAt, pass.now + retryMs)
      }
      failures.push(failure)
      file.settle(pass, this.#isOld(file) ? 0 : quietMs)
      if (file.lag > 0) break
    }
    pass.left -= share - left
    this.#closeQuiet(pass)
    this.#failure = failures.find((other) => other !== undefined)
    this.#deps.report(this.path, this.#failure)
    return (left < share && pass.now >= this.#searchAt) || (left <= 0 && this.lag > 0)
  }

  /** Checks which file the path refers to now, and opens any new files. */
  async #lookUp(pass: ReadPass): Promise<Failure | undefined> {
    const { disk, mounts } = this.#deps
    const pathStat = await disk.stat(this.path)
    const isFirst = !this.#isNew
    this.#isNew = true
    if (pathStat) {
      if (!pathStat.isFile) return { reason: 'closed', detail: `${this.path} is not a regular file` }
      if (isCompressed(this.path)) {
        return { reason: 'closed', detail: `${this.path} is compressed: follow the file that is being written` }
      }
      this.#absentAt = undefined
      if (isFirst) this.#beginAtEnd(pathStat)
      this.#since ??= pathStat
      // If too many open files still have unread lines, open no more. An open file keeps its disk space even after it
      // is deleted.
      const isBehind = this.#openFiles.filter(({ lag }) => lag > 0).length > maxRotated
      if (!(await this.#isUnchanged(pathStat, pass)) && !isBehind) await this.#openCurrent(pass)
    } else if (this.#absentAt === undefined) {
      this.#absentAt = this.#searchAt = pass.now
      this.#switchTo(undefined, pass)
    }
    if (pass.now >= this.#searchAt) await this.#search(pass)
    const isDown = this.isGone || pass.now - (this.#absentAt ?? pass.now) >= goneMs
    if (isDown) return { reason: 'refused', detail: `${this.path} does not exist` }
    const stale = mounts.staleness(this.path)
    return stale === undefined ? undefined : { reason: 'closed', detail: stale }
  }

  /**
   * At the first start, skips the log's existing content. The end offset is recorded before the file is opened, because
   * the open may fail if the file has just been renamed or is unreadable.
   */
  #beginAtEnd(pathStat: FileStat): void {
    const isLater = this.#since !== undefined && pathStat.birthMs > 0 && pathStat.birthMs >= this.#since.birthMs
    if (isLater || this.#deps.knownFiles().some(({ place }) => isSameFile(place, pathStat))) return
    this.#current = KnownFile.from(pathStat, pathStat.size)
  }

  /** Whether the path still refers to the same file, and that file was not truncated. */
  async #isUnchanged(pathStat: FileStat, pass: ReadPass): Promise<boolean> {
    const current = this.#current
    if (current?.openedAs === undefined || !isSameFile(current.place, pathStat)) return false
    // Advance `#since` only while the file is fully read. Otherwise a copytruncate could lose lines: the copy may be
    // older than the file's latest times, so the search for rotated files would skip the copy.
    if (current.lag === 0 && this.#searchAt === this.#retryAt) this.#since = current.place
    if (await current.check(pass, pathStat)) return true
    current.close(pass.sink)
    return false
  }

  /**
   * Opens the file that is at the path now. This runs before the search for rotated files, so that the search
   * recognizes this file if it is rotated in between.
   */
  async #openCurrent(pass: ReadPass): Promise<void> {
    const open = await openFile(this.#deps.disk, this.path)
    // The file was renamed after the stat. The search for rotated files will find it under its new name.
    if (!open) {
      this.#switchTo(undefined, pass)
      return
    }
    const known = this.#deps.knownFiles().find((file) => file.isAt(open))
    if (known?.openedAs === undefined) this.#switchTo(this.#begin(open, known, pass), pass)
    else {
      open.file.close()
      await known.check(pass, open.stat)
      this.#switchTo(known, pass)
    }
  }

  #switchTo(file: KnownFile | undefined, pass: ReadPass): void {
    if (file === this.#current) return
    this.#rotated = this.files.filter((other) => other !== file)
    this.#current = file
    this.#searchAt = pass.now
  }

  /** Resumes a `known` file at its saved offset, whatever its name was, or starts a new file at its beginning. */
  #begin(open: OpenFile, known: KnownFile | undefined, pass: ReadPass): KnownFile {
    const { path, origin } = this
    const file = known ?? KnownFile.from(open.stat, 0)
    if (!known) {
      const truncated = this.#deps.knownFiles().find(({ place }) => isSameFile(place, open.stat))
      truncated?.forgetInode()
      if (this.files.length > 0) this.#counts[truncated ? 'truncations' : 'rotations'] += 1
    }
    file.open(open, { id: this.#deps.newStreamId(), path, component: origin.component }, pass)
    return file
  }

  /**
   * Opens the rotated files with unread lines, oldest first. That includes files created and rotated between two polls.
   */
  async #search(pass: ReadPass): Promise<void> {
    this.#searchAt = pass.now
    // Finish the open files first.
    if (this.#rotated.some(({ openedAs, lag }) => openedAs === this.path && lag > 0)) return
    const { disk, knownFiles } = this.#deps
    // Schedule a retry first, in case listing the directory fails. The current file is then still read until the retry.
    this.#searchAt = pass.now + retryMs
    const unread = await this.#unreadFiles(pass)
    this.#searchAt = pass.now
    let opened = 0
    for (const { path, stat } of unread) {
      if (opened === maxRotated) break
      let open: OpenFile | undefined
      try {
        open = await openFile(disk, path)
      } catch (error) {
        if (error instanceof HungError) throw error
        // Skip the rotated file until the retry. Log no warning, because a permission problem is already reported for
        // the followed path.
        const isKnown = this.#rotated.some(({ place }) => isSameFile(place, stat))
        if (!isKnown) this.#rotated = [KnownFile.from(stat, 0), ...this.#rotated].slice(-maxKnown)
        this.#retries.set(inodeOf(stat), pass.now + retryMs)
        continue
      }
      // The file was renamed since the listing, so the next poll lists the directory again.
      if (!open || !isSameFile(open.stat, stat)) return open?.file.close()
      // After a copytruncate, continue in the copy at the original file's offset. If the original file is still open,
      // skip the copy.
      const known = knownFiles().find((file) => file.isAt(open)) ?? this.files.find((file) => file.beginsLike(open))
      if (known?.openedAs !== undefined) {
        open.file.close()
        continue
      }
      this.#rotated = [...this.#rotated.filter((file) => file !== known), this.#begin(open, known, pass)]
      const { birthMs, mtimeMs } = this.#since ?? stat
      this.#since = { birthMs: Math.max(birthMs, stat.birthMs), mtimeMs: stat.birthMs > 0 ? mtimeMs : stat.mtimeMs }
      opened++
    }
    // The listing may have missed files newer than those just opened, so search again.
    this.#searchAt = opened > 0 ? pass.now : this.#retryAt
    if (this.#searchAt === Infinity && this.#current) this.#dropLost()
  }

  /** The rotated files of this path that have not been read to the end. */
  async #unreadFiles({ now }: ReadPass): Promise<readonly RotatedFile[]> {
    const { disk, events, knownFiles, isFollowed } = this.#deps
    const siblings = await rotatedFiles(disk, this.path).catch((error: unknown) => {
      if (error instanceof HungError) throw error
      events.failed(this.path, diskFailure(error))
      return []
    })
    if (!siblings) return []
    // If there is no cutoff yet, set it just after the newest rotated file, so that files from before the first poll
    // are not read.
    const { birthMs, mtimeMs } = siblings.at(-1)?.stat ?? { birthMs: 0, mtimeMs: 0 }
    this.#since ??= { birthMs: birthMs + 0.001, mtimeMs: mtimeMs + 0.001 }
    for (const [key, at] of this.#retries) if (now >= at) this.#retries.delete(key)
    const files = knownFiles()
    const isUnread = ({ path, stat }: RotatedFile): boolean => {
      const known = files.find(({ place }) => isSameFile(place, stat))
      if (isFollowed(path) || this.#retries.has(inodeOf(stat))) return false
      return known ? known.openedAs === undefined && !known.isReadAsOf(stat) : isNewer(this.#since, stat)
    }
    return siblings.filter(isUnread)
  }

  /** Forgets, with a warning, the rotated files that vanished before they were read to the end. */
  #dropLost(): void {
    this.#rotated = this.#rotated.filter(({ openedAs, lag }) => {
      if (openedAs !== undefined || lag === 0) return true
      const fields = { file: this.path, bytes: lag }
      this.#deps.events.warn('a log file was truncated or removed before it was read to its end', fields)
      return false
    })
  }

  #isOld(file: KnownFile): boolean {
    return this.#rotated.slice(0, -maxRotated).includes(file)
  }

  #closeQuiet({ now, sink }: ReadPass): void {
    this.#rotated = this.#rotated.filter((file) => {
      const isOld = this.#isOld(file)
      const idleTimeoutMs = isOld ? 0 : file.isDeleted ? goneMs : rotatedIdleMs
      if (file.openedAs === this.path && (file.quietFor(now) ?? -1) >= idleTimeoutMs) file.close(sink)
      return !isOld || file.openedAs === this.path || file.lag > 0
    })
  }

  /** Whether the path is missing and all its files have been read and closed. */
  get isGone(): boolean {
    return this.#absentAt !== undefined && this.#openFiles.length === 0
  }

  get lag(): number {
    return this.#openFiles.reduce((sum, { lag }) => sum + lag, 0)
  }

  file(): LogFile {
    const up = this.#failure === undefined && this.files.length > 0
    return { path: this.path, up, failure: this.#failure?.detail, lagBytes: this.lag, ...this.#counts }
  }

  commit(waiting: ReadonlySet<number>): void {
    for (const file of this.files) file.commit(waiting)
  }

  positions(): PathPositions {
    const since = this.#since && { mtimeMs: this.#since.mtimeMs, birthMs: this.#since.birthMs }
    const rotated = this.#rotated.map(({ place }) => place)
    return { path: this.path, pattern: this.origin.pattern, current: this.#current?.place, rotated, since }
  }

  close(): void {
    for (const file of this.files) file.close()
  }
}

async function catchFailure(work: () => Promise<Failure | undefined>): Promise<Failure | undefined> {
  try {
    return await work()
  } catch (error) {
    return diskFailure(error)
  }
}

/**
 * Whether a file was both created and modified after `since`. Both are required, because a copy or backup of an old log
 * meets only one of the two conditions.
 */
function isNewer(since: Since | undefined, { birthMs, mtimeMs }: Since): boolean {
  if (since === undefined || mtimeMs < since.mtimeMs) return false
  return since.birthMs === 0 || birthMs === 0 || birthMs >= since.birthMs
}
