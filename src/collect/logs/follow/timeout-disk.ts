/** Wraps the file system with timeouts, so that a hung disk, such as a dead NFS mount, cannot stall the follower. */
import { deadline } from '../../net/deadline.ts'
import { HungError, ignoreMissing, type Disk, type FileStat, type StampedDirectory } from './disk.ts'

/** A disk is treated as hung if it does not respond within this time. */
const defaultTimeoutMs = 2_000

/** Listing a huge directory is slow even on a healthy disk, so its timeout is this many times longer. */
const directoryTimeoutFactor = 5

/**
 * The limit on hung disks. Each blocks one of Node's four libuv threads, and one thread must stay free for DNS lookups.
 */
const maxHung = 3

const bufferBytes = 256 * 1024

export interface TimeoutFile {
  stat(): Promise<FileStat>
  /** Returns fewer than `length` bytes at the end of the file. The buffer is valid until the next read. */
  read(length: number, position: number): Promise<Buffer>
  /** See `DiskFile.stamp`. */
  stamp(): string | undefined
  close(): void
}

/**
 * Runs the disk operations of one or more followers one at a time. `hung` has the devices on which an operation hangs.
 */
export class DiskQueue {
  readonly hung = new Set<string>()
  #last: Promise<unknown> = Promise.resolve()

  run<T>(step: () => Promise<T>): Promise<T> {
    const result = this.#last.then(step)
    this.#last = result.catch(() => undefined)
    return result
  }
}

/** Runs one operation at a time. Operations on a hung disk fail immediately until its pending operation returns. */
export class TimeoutDisk {
  readonly #disk: Disk
  readonly #deviceOf: (path: string) => string
  readonly #timeoutMs: number
  readonly #queue: DiskQueue
  #buffer = Buffer.allocUnsafe(bufferBytes)

  /** `deviceOf` identifies the disk that holds a path. */
  constructor(disk: Disk, deviceOf: (path: string) => string, timeoutMs = defaultTimeoutMs, queue = new DiskQueue()) {
    this.#queue = queue
    this.#disk = disk
    this.#deviceOf = deviceOf
    this.#timeoutMs = timeoutMs
  }

  /** Like `open` and `list`, resolves with undefined if the path does not exist. */
  stat(path: string): Promise<FileStat | undefined> {
    return this.step(path, () => this.#disk.stat(path)).catch(ignoreMissing)
  }

  async open(path: string): Promise<TimeoutFile | undefined> {
    // The file is read-only, so a failure to close it can safely be ignored.
    const close = (file: { close(): Promise<void> }): void => void file.close().catch(() => undefined)
    const file = await this.step(path, () => this.#disk.open(path), close).catch(ignoreMissing)
    return (
      file && {
        stat: () => this.step(path, () => file.stat()),
        read: async (length, position) => {
          const buffer = this.#buffer
          const wanted = Math.min(length, buffer.length)
          return buffer.subarray(0, await this.step(path, () => file.read(buffer, wanted, position)))
        },
        stamp: () => file.stamp?.(),
        close: () => close(file),
      }
    )
  }

  list(directory: string): Promise<readonly string[] | undefined> {
    return this.directory(directory, () => this.#disk.list(directory)).catch(ignoreMissing)
  }

  /** Resolves with undefined on any failure, which the listing of the directory reports. */
  async openDirectory(path: string): Promise<StampedDirectory | undefined> {
    if (this.#disk.openDirectory === undefined) return undefined
    const open = async (): Promise<StampedDirectory | undefined> => this.#disk.openDirectory?.(path)
    return this.step(path, open, (late) => late?.close()).catch(() => undefined)
  }

  /** `onVisit` is called with each path that the search reads. */
  find(pattern: string, onVisit?: (path: string) => void): Promise<readonly string[]> {
    return this.#disk.find(pattern, (path, work) => {
      onVisit?.(path)
      return this.directory(path, work)
    })
  }

  /** `late` receives a result that arrives after the timeout, so that the caller can release it. */
  readonly step = <T>(path: string, work: () => Promise<T>, late?: (result: T) => void): Promise<T> =>
    this.#queue.run(() => this.#within(this.#timeoutMs, path, work, late))

  readonly directory = <T>(path: string, work: () => Promise<T>): Promise<T> =>
    this.#queue.run(() => this.#within(directoryTimeoutFactor * this.#timeoutMs, path, work))

  async #within<T>(ms: number, path: string, work: () => Promise<T>, late?: (result: T) => void): Promise<T> {
    // Look up the device only if some disk is hung, which is rare.
    const { hung } = this.#queue
    const { size } = hung
    if (size >= maxHung || (size > 0 && hung.has(this.#deviceOf(path)))) throw new HungError(path)
    const working = work().then((result) => ({ result }))
    const inTime = await deadline(working, ms)
    if (inTime) return inTime.result
    const disk = this.#deviceOf(path)
    hung.add(disk)
    // Replace the buffer, because the pending read may still write into it.
    this.#buffer = Buffer.allocUnsafe(bufferBytes)
    working
      .then(({ result }) => late?.(result))
      .catch(() => undefined)
      .finally(() => hung.delete(disk))
    throw new HungError(path)
  }
}
