/** Reads the mount table, to find the device of each path and to detect logs that are bind-mounted as single files. */
import { readFileSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { isRotationOfAny } from './rotated-files.ts'

const refreshIntervalMs = 5_000

interface Mount {
  readonly device: string
  /**
   * The path of the mounted file or directory on its device. `root` is the current path, and `first` is the path when
   * the exporter first saw the mount.
   */
  readonly root: string
  readonly first: string
}

/** The Linux mount table. Empty on other systems. */
export function readMounts(): string {
  try {
    return readFileSync('/proc/self/mountinfo', 'utf8')
  } catch {
    return ''
  }
}

export class Mounts {
  readonly #read: () => string
  #mounts: ReadonlyMap<string, Mount> = new Map()
  #text = ''
  #readAt = -Infinity

  constructor(read: () => string) {
    this.#read = read
  }

  /** `now` is in monotonic milliseconds. */
  refresh(now: number): void {
    if (now - this.#readAt < refreshIntervalMs) return
    this.#readAt = now
    const text = this.#read()
    if (text === this.#text) return
    this.#text = text
    const before = this.#mounts
    const mounts = text.split('\n').map((line): [string, Mount] => {
      const [, , device = '', root = '', point = ''] = line.split(' ').map(unescape)
      return [point, { device, root, first: before.get(point)?.first ?? root }]
    })
    this.#mounts = new Map(mounts)
  }

  /** The device that holds a path. A hung device blocks only the files on that device. */
  deviceOf(path: string): string {
    let at = resolve(path)
    while (!this.#mounts.has(at) && at !== '/') at = resolve(at, '..')
    return this.#mounts.get(at)?.device ?? ''
  }

  isMountedAlone(path: string): boolean {
    return this.#mounts.has(resolve(path))
  }

  /**
   * Returns an error message if a log file is bind-mounted without its directory, and has been rotated. The mount still
   * points to the old file, so no new lines will appear.
   */
  staleness(path: string): string | undefined {
    const { root, first } = this.#mounts.get(resolve(path)) ?? {}
    if (root === undefined) return undefined
    const isRotated =
      root !== first || root.endsWith('//deleted') || isRotationOfAny(new Set([basename(path)]), basename(root))
    return isRotated
      ? `${path} shows a file that was deleted or replaced: mount its directory, not the file alone`
      : undefined
  }
}

/** The mount table escapes special characters in octal, such as `\040` for a space. */
function unescape(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)))
}
