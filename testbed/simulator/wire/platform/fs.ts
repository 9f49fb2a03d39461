/** `node:fs` and `node:fs/promises` in the world. Real files would finish their I/O at times that no seed decides. */
import { fs, vol } from 'memfs'

// memfs binds its functions.
// oxlint-disable typescript/unbound-method
export const { appendFileSync, closeSync, constants, existsSync, fstatSync, mkdirSync, mkdtempSync, openSync } = fs
export const { readdirSync, readFileSync, readSync, renameSync, rmSync, statSync, writeFileSync } = fs
export const { lstat, readFile, rm, stat } = fs.promises

export const promises: unknown = Object.assign(Object.create(fs.promises), {
  /** memfs takes no async iterable. */
  async writeFile(path: string, text: string | AsyncIterable<string>): Promise<void> {
    writeFileSync(path, typeof text === 'string' ? text : (await Array.fromAsync(text)).join(''))
  },
})

/** Replaces all files with these, by path. */
export function resetFiles(files: Readonly<Record<string, string | null>>): void {
  vol.reset()
  vol.fromJSON(files)
}

// The log follower reads the times of Node's binary when it loads.
resetFiles({ [process.execPath]: '' })
