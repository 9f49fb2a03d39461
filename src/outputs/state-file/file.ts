/**
 * The state file, from which the exporter restores its knowledge after a restart. This module decides when the file is
 * written, and when it is left alone because it is unusable or belongs to another cluster. Each `Section` supplies its
 * own part of the content.
 */
import { promises as fs } from 'node:fs'
import * as z from 'zod'
import { replaceFile } from '../../collect/logs/follow/replace-file.ts'
import type { Clock } from '../../model/time/instant.ts'
import type { StateFileProblem } from '../../model/records/state-file.ts'
import { truncate } from '../../model/text/text.ts'
import { deadline } from '../../collect/net/deadline.ts'
import { DiskSlots } from '../../collect/net/disk-slots.ts'
import { readState, stateVersion as version, TooLargeForHeap, type RowReader } from './file-reader.ts'
import { JsonText, KeptParts } from './kept-parts.ts'
import { StateFileLock } from './lock.ts'
import { removeStaleTemporaryFiles, temporaryPath } from './temp-files.ts'

/**
 * The top-level members ("parts") of the file's JSON object. When writing, an array may also be given as a generator.
 */
export type Parts = Readonly<Record<string, unknown>>

/** A component that saves some of its state in the file. */
export interface Section {
  /**
   * Returns the parts to write, or undefined if the section is not ready yet. A write is due when an element of
   * `changes` differs (by `===`) from the last write.
   */
  write(): { readonly parts: Parts; readonly changes: readonly unknown[] } | undefined
  /**
   * Creates a reader for each of the section's long arrays, by JSON key. `read` then receives the reader instead of the
   * array.
   */
  rowReaders?(): Readonly<Record<string, RowReader>>
  /**
   * Restores the parts that were written at `writtenAt` (Unix ms), and throws if they are invalid. It is called with
   * `{}` to reset the section if the file is unusable or belongs to another cluster.
   */
  read(found: Parts, writtenAt: number): void
  /** Whether `read` is called again when this exporter takes the file over from another one that has exited. */
  readonly isTakenOver?: true
}

export interface StateFileDeps {
  readonly clock: Clock
  /** The id of the watched cluster. Undefined until a broker has reported it. */
  readonly clusterId: () => string | undefined
  readonly warn: (message: string, fields: Readonly<Record<string, string>>) => void
  /** How much heap the file's content may take. Default: half of what is free. */
  readonly maxHeapBytes?: number | undefined
  /** How much heap the unknown parts of all state files may take. Default: an eighth. */
  readonly maxKeptBytes?: number | undefined
  /**
   * Limits the concurrent disk operations. The state files of a fleet share it, so that a hung disk cannot take all
   * threads of the process.
   */
  readonly disk?: DiskSlots | undefined
  /** Whether to lock the file against other exporters. */
  readonly takesLock?: boolean | undefined
}

const minWriteIntervalMs = 2_000
/** The pause after a write is this many times the write's CPU time, so that saving uses at most 2% of a core. */
const idlePerBusyMs = 50
/**
 * The file is rewritten at this interval even without changes, so that its timestamp shows how long the exporter was
 * down.
 */
const maxWriteIntervalMs = 300_000
/** Serialization blocks the event loop for at most about this long at a time. */
const sliceMs = 5
/** A hung disk must not block the exporter's start or shutdown for longer than this. */
const diskTimeoutMs = 3_000
/** A write that takes longer than this is reported as a problem, although it may still succeed. */
const maxWriteMs = 30_000
const noResponse = 'the disk does not respond'
const inUse = 'another exporter is using it'
/** The maximum length of an error message. The message is shown on the status page, and may quote the file. */
const maxCauseLength = 300

const fixes = {
  inUse: 'give each exporter its own --state.file, or stop the other exporter',
  unusable: 'delete it, or set another --state.file, and restart the exporter',
  tooLarge: 'raise --max-old-space-size in NODE_OPTIONS, or delete the file, and restart the exporter',
  notWritable: "check that its directory exists, has free space and is writable for the exporter's user",
}

/** The file is replaced atomically. A file that the exporter does not understand is never overwritten. */
export class StateFile {
  readonly #path: string
  readonly #sections: readonly Section[]
  readonly #deps: StateFileDeps
  readonly #temporaryPath: string
  readonly #disk: DiskSlots
  readonly #lock: StateFileLock | undefined
  /** The cluster id that was read from the file. It is replaced once a broker reports the cluster id. */
  #clusterId: string | undefined
  #isConfirmed = false
  readonly #kept = new KeptParts()
  /** Whether the file may be written. False once a write would lose what a later release has saved. */
  #mayWrite = true
  #problem: StateFileProblem | undefined
  #writtenChanges: readonly unknown[] = []
  #writtenAt = -Infinity
  #workMs = 0
  #writing: Promise<void> | undefined

  constructor(path: string, sections: readonly Section[], deps: StateFileDeps) {
    this.#path = path
    this.#sections = sections
    this.#deps = deps
    this.#temporaryPath = temporaryPath(path)
    this.#disk = deps.disk ?? new DiskSlots(1)
    this.#lock = deps.takesLock === true ? new StateFileLock(path, deps.clock) : undefined
  }

  /** Whether the state is being saved, so that it would survive a restart. */
  get isKept(): boolean {
    return this.#problem === undefined
  }

  get problem(): StateFileProblem | undefined {
    return this.#problem
  }

  get #isLeftAlone(): boolean {
    return this.#problem?.kind === 'left_alone'
  }

  /** `knownClusterId` is given if a broker has already reported it. Nothing of another cluster is restored then. */
  async load(knownClusterId?: string): Promise<void> {
    // A read that times out keeps its libuv thread blocked, so first check within a slot that the disk responds.
    const responds = this.#disk.run(() => fs.stat(this.#path).catch(() => undefined), 'first').then(() => true)
    if ((await deadline(responds, diskTimeoutMs)) === undefined) {
      this.#leaveAlone(noResponse)
      return
    }
    const rowReaders = new Map(this.#sections.flatMap((section) => Object.entries(section.rowReaders?.() ?? {})))
    try {
      const { maxHeapBytes } = this.#deps
      const found = await readState(this.#path, { rowReaders, timeoutMs: diskTimeoutMs, maxHeapBytes })
      if (found !== undefined) {
        const { clusterId, writtenAt, ...parts } = found
        if (clusterId !== undefined && knownClusterId !== undefined && clusterId !== knownClusterId)
          throw new Error(otherCluster(clusterId, knownClusterId))
        this.#clusterId = clusterId
        for (const section of this.#sections) section.read(parts, writtenAt)
        this.#keepUnknown(parts, writtenAt)
      }
    } catch (error) {
      this.#leaveAlone(problemOf(error), error instanceof TooLargeForHeap ? fixes.tooLarge : fixes.unusable)
    }
    if (this.#mayWrite && !this.#isLeftAlone)
      await deadline(
        this.#disk.run(() => this.#takeOwnership(), 'first'),
        diskTimeoutMs,
      )
  }

  async #takeOwnership(): Promise<void> {
    if ((await this.#lock?.acquire()) === false) this.#report(inUse, fixes.inUse)
    else await removeStaleTemporaryFiles(this.#path)
  }

  async #releaseLock(): Promise<void> {
    const lock = this.#lock
    if (lock !== undefined) await this.#disk.run(() => lock.release())
  }

  #keepUnknown(found: Parts, writtenAt: number): void {
    const understood = Object.fromEntries(
      this.#sections.flatMap((section) => Object.entries(section.write()?.parts ?? {})),
    )
    this.#mayWrite = this.#kept.take(found, understood, writtenAt, this.#deps.maxKeptBytes)
    const parts = truncate(this.#kept.names.join(','), maxCauseLength)
    if (!this.#mayWrite) this.#report('the parts that this release does not know are too large to keep', fixes.tooLarge)
    else if (parts !== '')
      this.#deps.warn('the state file has data that this release does not know: it is kept, but not used', {
        file: this.#path,
        parts,
      })
  }

  /** Called once a second. Writes the file if something has changed and the last write was long enough ago. */
  async tick(): Promise<void> {
    const elapsedMs = this.#deps.clock().mono - this.#writtenAt
    if (this.#writing !== undefined && elapsedMs >= maxWriteMs) this.#report(noResponse)
    if (elapsedMs >= Math.max(minWriteIntervalMs, idlePerBusyMs * this.#workMs))
      await this.#save(elapsedMs >= maxWriteIntervalMs)
  }

  /**
   * Writes pending changes immediately. Resolves when they are on disk, or at the deadline. Concurrent callers share
   * one write.
   */
  async flush(deadlineMs: number): Promise<void> {
    await deadline(this.#saveAfterWrite(false), deadlineMs)
  }

  async close(): Promise<void> {
    await deadline(
      this.#saveAfterWrite(true).then(() => this.#releaseLock()),
      diskTimeoutMs,
    )
    if (!this.#kept.isEmpty) this.#mayWrite = false
    this.#kept.release()
  }

  /** Waits for the write in progress before saving, because that write may lack the newest change. */
  async #saveAfterWrite(isForced: boolean): Promise<void> {
    await this.#writing
    await this.#save(isForced)
    // `#save` does not write if another caller has just started a write, so wait for that write too.
    await this.#writing
  }

  #leaveAlone(cause: string, todo = fixes.unusable): void {
    if (this.#isLeftAlone) return
    const problem = truncate(cause, maxCauseLength)
    this.#problem = { kind: 'left_alone', file: this.#path, cause: problem, fix: todo }
    this.#kept.release()
    for (const section of this.#sections) section.read({}, 0)
    this.#deps.warn('the state file cannot be used: it is left unchanged, and no state is saved', {
      file: this.#path,
      problem,
      todo,
    })
  }

  /**
   * Stops using the file if it belongs to another cluster. Only the first cluster id that a broker reports is compared.
   */
  #checkCluster(): void {
    const reported = this.#deps.clusterId()
    if (reported === undefined) return
    if (!this.#isConfirmed && this.#clusterId !== undefined && this.#clusterId !== reported) {
      this.#leaveAlone(otherCluster(this.#clusterId, reported))
      void this.#releaseLock()
    }
    this.#isConfirmed = true
    this.#clusterId = reported
  }

  async #save(isForced: boolean): Promise<void> {
    this.#checkCluster()
    if (!this.#mayWrite) return
    const ready = this.#sections.flatMap((section) => section.write() ?? [])
    if (this.#isLeftAlone || this.#writing !== undefined || ready.length < this.#sections.length) return
    const changes = ready.flatMap((section) => section.changes)
    if (!isForced && changes.every((change, i) => change === this.#writtenChanges[i])) return
    const { mono, wall } = this.#deps.clock()
    this.#writtenAt = mono
    this.#writtenChanges = changes
    const header = { version, clusterId: this.#clusterId, writtenAt: wall }
    const parts = this.#kept.addTo(Object.assign(header, ...ready.map((section) => section.parts)) as Parts)
    this.#writing = this.#disk
      .run(() => this.#write(parts))
      .then((problem) => {
        this.#writing = undefined
        this.#report(problem, problem === inUse ? fixes.inUse : fixes.notWritable)
      })
    await this.#writing
  }

  /** Resolves with the cause if the write fails, else with undefined. */
  async #write(parts: Parts): Promise<string | undefined> {
    if ((await this.#lock?.acquire()) === false) return inUse
    try {
      if (this.#problem?.cause === inUse) {
        await this.#takeOver()
        return undefined
      }
      await replaceFile(this.#path, this.#inSlices(textOf(parts)), { neighbour: this.#temporaryPath, flush: true })
      return undefined
    } catch (error) {
      // Remove the partial file, which on a full disk would hold the last free space.
      await fs.unlink(this.#temporaryPath).catch(() => undefined)
      // Cut the system call and the temporary file's name from Node's message: they mean nothing to the user.
      return problemOf(error).replace(/, \w+ '.*$/s, '')
    }
  }

  /** Reads what the previous owner saved after this exporter's start, such as a turn. The next write includes that. */
  async #takeOver(): Promise<void> {
    const { maxHeapBytes } = this.#deps
    const found = await readState(this.#path, { rowReaders: new Map(), timeoutMs: diskTimeoutMs, maxHeapBytes })
    this.#writtenChanges = []
    if (found === undefined) return
    const { clusterId, writtenAt, ...parts } = found
    if (clusterId !== undefined && this.#clusterId !== undefined && clusterId !== this.#clusterId)
      this.#leaveAlone(otherCluster(clusterId, this.#clusterId))
    else for (const section of this.#sections) if (section.isTakenOver === true) section.read(parts, writtenAt)
  }

  #report(problem: string | undefined, fix = fixes.notWritable): void {
    if (this.#isLeftAlone) return
    if (problem === undefined) {
      this.#problem = undefined
      return
    }
    if (this.#problem === undefined)
      this.#deps.warn('the state file cannot be written: changes are not saved', {
        file: this.#path,
        problem,
        todo: fix,
      })
    this.#writtenChanges = []
    this.#problem = { kind: 'not_writable', file: this.#path, cause: problem, fix }
  }

  /**
   * Joins the pieces into chunks that take about `sliceMs` to serialize. The event loop is free while a chunk is being
   * written.
   */
  // eslint-disable-next-line @typescript-eslint/require-await -- the caller needs an async iterable
  async *#inSlices(pieces: Iterable<string>): AsyncGenerator<string> {
    this.#workMs = 0
    let text = ''
    let startedAt = performance.now()
    for (const piece of pieces) {
      text += piece
      const tookMs = performance.now() - startedAt
      if (tookMs < sliceMs) continue
      this.#workMs += tookMs
      yield text
      text = ''
      startedAt = performance.now()
    }
    yield text
  }
}

function otherCluster(ofFile: string, reported: string): string {
  return `it belongs to cluster ${ofFile}, but this is cluster ${reported}`
}

function problemOf(error: unknown): string {
  if (!(error instanceof z.ZodError)) return error instanceof Error ? error.message : String(error)
  const [issue] = error.issues
  return `it is damaged: ${[...(issue?.path ?? []), issue?.message].join(' ')}`
}

/** Serializes the parts as JSON, with one line for each top-level key and for each element of a long array. */
function* textOf(parts: Parts): Generator<string> {
  let separator = '{'
  for (const [name, part] of Object.entries(parts)) {
    if (part === undefined) continue
    yield `${separator}\n${JSON.stringify(name)}: `
    separator = ','
    if (typeof part !== 'object' || part === null || !(Symbol.iterator in part)) {
      yield part instanceof JsonText ? part.text : JSON.stringify(part)
      continue
    }
    let row = '['
    for (const item of part as Iterable<unknown>) {
      yield `${row}\n${JSON.stringify(item)}`
      row = ','
    }
    yield row === '[' ? '[]' : ']'
  }
  yield '\n}\n'
}
