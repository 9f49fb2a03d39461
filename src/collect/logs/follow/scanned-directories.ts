/**
 * Keeps open the directories that a glob scan has listed. A directory's stamp is a text that changes whenever its
 * entries do. So the stamps show, without a new listing, whether a new scan could give another result.
 */
import type { StampedDirectory } from './disk.ts'
import type { TimeoutDisk } from './timeout-disk.ts'

/**
 * The most directories that are kept open, which bounds the file descriptors. A glob over more directories is scanned
 * every time.
 */
const maxDirectories = 16

export class ScannedDirectories {
  readonly #disk: TimeoutDisk
  /** The value is undefined for a path without a stamp, such as a symbolic link or a directory on NFS. */
  readonly #open = new Map<string, StampedDirectory | undefined>()
  /** The stamps from just before each directory was listed. Undefined if any is unknown. */
  #stamps: ReadonlyMap<StampedDirectory, string> | undefined
  #isClosed = false

  constructor(disk: TimeoutDisk) {
    this.#disk = disk
  }

  get areUnchanged(): boolean {
    return this.#stamps !== undefined && [...this.#stamps].every(([directory, stamp]) => directory.stamp() === stamp)
  }

  /** The files that match a glob. */
  async scan(pattern: string): Promise<readonly string[]> {
    const stamps = new Map<StampedDirectory, string>()
    const before = [...this.#open]
    this.#release()
    // Open the directories again, because a path may lead to another directory by now.
    for (const [path, known] of before) {
      if (known === undefined) this.#open.set(path, undefined)
      else await this.#add(path)
      const directory = this.#open.get(path)
      const stamp = directory?.stamp()
      if (directory !== undefined && stamp !== undefined) stamps.set(directory, stamp)
    }
    const visited = new Set<string>()
    const found = await this.#disk.find(pattern, (path) => visited.add(path))
    if (visited.size > maxDirectories) {
      this.#release()
      return found
    }
    const isSame = visited.size === stamps.size && before.every(([path]) => visited.has(path))
    if (isSame && stamps.size === before.length && stamps.size > 0) this.#stamps = stamps
    for (const [path, directory] of this.#open) {
      if (visited.has(path)) continue
      directory?.close()
      this.#open.delete(path)
    }
    for (const path of visited) if (!this.#open.has(path)) await this.#add(path)
    return found
  }

  close(): void {
    this.#isClosed = true
    this.#release()
  }

  async #add(path: string): Promise<void> {
    const directory = await this.#disk.openDirectory(path)
    if (this.#isClosed) directory?.close()
    else this.#open.set(path, directory)
  }

  #release(): void {
    for (const directory of this.#open.values()) directory?.close()
    this.#open.clear()
    this.#stamps = undefined
  }
}
