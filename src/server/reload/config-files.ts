/**
 * The configuration in use, and the contents of the files from which it was built. Reloads (reloader.ts) and renewals
 * (renewal.ts) both replace it through this class.
 *
 * Changes are detected by comparing contents. File watches would be unreliable, because Kubernetes updates a mounted
 * ConfigMap or Secret by swapping a symlink, and editors replace a file by renaming another.
 */
import { readFile, stat } from 'node:fs/promises'
import { listenersOf } from '../../config/listeners.ts'
import type { Loaded } from '../../config/load.ts'
import {
  codeOf,
  directoryAt,
  maxFileBytes,
  readSmallFile,
  removedCode,
  type IsDirectory,
  type ReadFile,
} from '../../config/input/read-file.ts'
import { mountsPath } from '../../config/validator.ts'
import { deadline } from '../../collect/net/deadline.ts'
import { DiskSlots } from '../../collect/net/disk-slots.ts'

export type Valid = Extract<Loaded, { readonly ok: true }>

/** By path, a file's bytes or why they could not be read. */
export type Contents = ReadonlyMap<string, Uint8Array | Error>

export interface LoadAttempt {
  readonly loaded: Loaded
  /** The files that the configuration refers to. */
  readonly contents: Contents
  /** The paths of logs and state files that were found not to be directories. */
  readonly checkedPaths: ReadonlySet<string>
}

type Load = (readFile: ReadFile, isDirectory: IsDirectory) => Loaded

/** The timeout for reading a file. It includes the wait behind the other files of a fleet. */
const readTimeoutMs = 5_000
/** The number of concurrent reads. With two, one hung file leaves a slot for the other files. */
const diskSlots = 2

export class ConfigFiles {
  readonly #load: Load
  readonly #disk = new DiskSlots(diskSlots)
  /** A path is not read again while its last read hangs. */
  readonly #reading = new Set<string>()
  #inUse: LoadAttempt
  #last: Promise<unknown> = Promise.resolve()

  /** `load` builds the configuration from the original flags and environment, reading files through `readFile`. */
  constructor(load: Load) {
    this.#load = load
    this.#inUse = this.#attempt(new Map(), { contents: new Map(), checkedPaths: new Set() })
  }

  /** The configuration in use. It can be invalid only if it is the first one. */
  get loaded(): Loaded {
    return this.#inUse.loaded
  }

  get contents(): Contents {
    return this.#inUse.contents
  }

  /** Validates the configuration with these contents, without using it. Other files are read from the disk. */
  attempt(given: Contents): LoadAttempt {
    return this.#attempt(given, this.#inUse)
  }

  /**
   * Validates the configuration. A path that is already in use is not checked again for being a directory. That check
   * is synchronous, so one cluster's hung disk would stop all clusters.
   */
  #attempt(given: Contents, before: Omit<LoadAttempt, 'loaded'>): LoadAttempt {
    const contents = new Map<string, Uint8Array | Error>()
    const checkedPaths = new Set<string>()
    const isDirectory: IsDirectory = (path) => {
      if (!before.checkedPaths.has(path) && directoryAt(path)) return true
      checkedPaths.add(path)
      return false
    }
    const read: ReadFile = (path) => {
      const bytes = given.get(path) ?? readNow(path)
      if (path !== mountsPath) contents.set(path, bytes)
      if (codeOf(bytes) === 'ENOENT' && before.contents.get(path) instanceof Uint8Array) throw fileError(removedCode)
      if (bytes instanceof Error) throw bytes
      return bytes
    }
    return { loaded: this.#load(read, isDirectory), contents, checkedPaths }
  }

  use(attempt: LoadAttempt): void {
    this.#inUse = attempt
  }

  /** Reads without blocking the event loop. Never rejects. */
  async read(paths: Iterable<string>): Promise<Contents> {
    const read = async (path: string) => [path, await this.#readOne(path)] as const
    return new Map(await Promise.all([...new Set(paths)].map(read)))
  }

  /** Runs `change` after the changes before it, so that older contents never replace newer ones. */
  inOrder<Result>(change: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(change)
    this.#last = result.catch(() => undefined)
    return result
  }

  async #readOne(path: string): Promise<Uint8Array | Error> {
    const hung = fileError('the disk does not respond')
    if (this.#reading.has(path)) return hung
    this.#reading.add(path)
    const reading = this.#disk.run(() => bytesOf(path)).finally(() => this.#reading.delete(path))
    return (await deadline(reading, readTimeoutMs)) ?? hung
  }
}

/**
 * The paths of the YAML file and of each client.properties. These files can name other servers, and such a change takes
 * effect only with a reload.
 */
export function settingsPaths({ config, clusters }: Valid): readonly string[] {
  const properties = [...(clusters?.values() ?? [config])].flatMap(({ kafka }) =>
    listenersOf(kafka).map(({ commandConfig }) => commandConfig),
  )
  return [...new Set([config.reload.file, ...properties])].filter((path) => path !== undefined)
}

/** The paths of `current` whose content is different in `before`. */
export function changedPaths(current: Contents, before: Contents): readonly string[] {
  return [...current].filter(([path, content]) => !isSameContent(content, before.get(path))).map(([path]) => path)
}

function isSameContent(a: Uint8Array | Error, b: Uint8Array | Error | undefined): boolean {
  if (a instanceof Error) return b instanceof Error
  return b instanceof Uint8Array && Buffer.compare(a, b) === 0
}

function readNow(path: string): Uint8Array | Error {
  try {
    // Copy the bytes, because they are a view of a buffer as large as the size limit.
    return Buffer.from(readSmallFile(path))
  } catch (error) {
    return asError(error)
  }
}

async function bytesOf(path: string): Promise<Uint8Array | Error> {
  try {
    const file = await stat(path)
    if (!file.isFile()) return fileError('it is not a regular file')
    if (file.size > maxFileBytes) return fileError('it is larger than 1 MiB')
    const bytes = await readFile(path)
    const marks = (mark: string): number => bytes.toString('latin1').split(mark).length
    // Reject a file with an unfinished PEM block. Otherwise a half-written CA bundle would pass validation with only
    // its first certificates.
    return marks('-----BEGIN ') === marks('-----END ') ? bytes : fileError('it ends in the middle')
  } catch (error) {
    return asError(error)
  }
}

/** The message of an invalid configuration quotes the code of a file error. */
function fileError(reason: string): Error {
  return Object.assign(new Error(reason), { code: reason })
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error))
}
