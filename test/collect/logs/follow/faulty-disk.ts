import {
  localDisk,
  type Disk,
  type DiskFile,
  type FileStat,
  type FileOperationRunner as MakeStep,
} from '../../../../src/collect/logs/follow/disk.ts'

type Step = 'stat' | 'open' | 'list' | 'find' | 'read' | 'fstat'

/** Wraps the real file system, and injects faults by operation and path suffix. */
export class FaultyDisk implements Disk {
  readonly #faults = new Map<string, () => Promise<void>>()
  /** Overrides creation times by path, in milliseconds since 1970. */
  readonly births = new Map<string, number>()
  /** Faults apply only below this directory. */
  only = ''
  /** The byte that sparse holes read as. */
  fill = 0
  opened = 0
  /** The operations that were called, in order. */
  readonly calls: Step[] = []

  /** Makes every matching operation fail with this code until `heal` is called. */
  fail(step: Step, path: string, code: string): void {
    const error = Object.assign(new Error(`${code}: injected, ${step}`), { code })
    this.#faults.set(`${step} ${path}`, () => Promise.reject(error))
  }

  /** Blocks every matching operation until `release` is called. `blocked` resolves when the first one is blocked. */
  hang(step: Step, path: string): { readonly blocked: Promise<void>; readonly release: () => void } {
    let release = (): void => undefined
    let onBlocked = (): void => undefined
    const released = new Promise<void>((resolve) => (release = resolve))
    const blocked = new Promise<void>((resolve) => (onBlocked = resolve))
    this.#faults.set(`${step} ${path}`, () => {
      onBlocked()
      return released
    })
    return {
      blocked,
      release: () => {
        this.heal()
        release()
      },
    }
  }

  heal(): void {
    this.#faults.clear()
  }

  async stat(path: string): ReturnType<Disk['stat']> {
    await this.#fault('stat', path)
    return this.#aged(path, await localDisk.stat(path))
  }

  async open(path: string): Promise<DiskFile> {
    await this.#fault('open', path)
    const file = await localDisk.open(path)
    this.opened += 1
    return {
      stat: async () => {
        await this.#fault('fstat', path)
        return this.#aged(path, await file.stat())
      },
      read: async (into, ...of) => {
        await this.#fault('read', path)
        const read = await file.read(into, ...of)
        // Fill only reads that lie entirely within a hole.
        if (this.fill !== 0 && into[0] === 0 && into[read - 1] === 0) into.fill(this.fill, 0, read)
        return read
      },
      close: () => {
        this.opened -= 1
        return file.close()
      },
    }
  }

  async list(directory: string): Promise<readonly string[]> {
    await this.#fault('list', directory)
    return localDisk.list(directory)
  }

  find(pattern: string, step: MakeStep): Promise<readonly string[]> {
    return localDisk.find(pattern, (path, work) =>
      step(path, async () => {
        await this.#fault('find', path)
        return work()
      }),
    )
  }

  #aged(path: string, stat: FileStat): FileStat {
    return { ...stat, birthMs: this.births.get(path) ?? stat.birthMs }
  }

  async #fault(step: Step, path: string): Promise<void> {
    this.calls.push(step)
    if (!path.startsWith(this.only)) return
    for (const [where, fault] of this.#faults) {
      const [faultyStep, end = ''] = where.split(' ')
      if (faultyStep === step && path.endsWith(end)) await fault()
    }
  }
}
