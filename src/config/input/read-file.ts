/** Reads the small files that the configuration refers to, and turns each failure into a message for the user. */
import { closeSync, constants, fstatSync, openSync, readSync, statSync } from 'node:fs'
import { decodeText } from '../../model/text/decode.ts'
import { binaryFormatHint } from '../security/certificate-formats.ts'
import { isInvalid, show, type Invalid } from '../values/invalid.ts'

export const maxFileBytes = 1_048_576

/** Returns a file's bytes, or throws like `node:fs`. */
export type ReadFile = (path: string) => Uint8Array

/** Never throws. */
export type IsDirectory = (path: string) => boolean

export function directoryAt(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
  } catch {
    return false
  }
}

/**
 * Reads at most one byte past the size limit, enough to detect an oversized file. O_NONBLOCK avoids hanging on a FIFO.
 */
export function readSmallFile(path: string): Uint8Array {
  const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  try {
    if (!fstatSync(file).isFile()) throw Object.assign(new Error('not a regular file'), { code: 'ENOTFILE' })
    const bytes = Buffer.alloc(maxFileBytes + 1)
    let length = 0
    for (let read = -1; read !== 0 && length < bytes.length; length += read) {
      read = readSync(file, bytes, length, bytes.length - length, null)
    }
    // Return a copy, which is only as large as the file. Callers keep the content, and a fleet has hundreds of files.
    return Buffer.from(bytes.subarray(0, length))
  } finally {
    closeSync(file)
  }
}

/**
 * The error code for a removed file that is in use. It replaces ENOENT, so that the file is not mistaken for an
 * optional file that never existed.
 */
export const removedCode = 'EREMOVED'

const reasons: Readonly<Record<string, string>> = {
  ENOENT: 'no such file',
  [removedCode]: 'no such file',
  ENOTDIR: 'no such file',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EISDIR: 'it is a directory',
  ENOTFILE: 'it is not a regular file',
}

export function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : 'unknown error'
}

/**
 * Whether the file does not exist. False for PEM text in the place of a path, which is a mistake and not an absent
 * file.
 */
export function isAbsent(path: string, readFile: ReadFile): boolean {
  try {
    readFile(path)
    return false
  } catch (error) {
    return codeOf(error) === 'ENOENT' && !path.includes('-----BEGIN')
  }
}

export function readBytes(path: string, readFile: ReadFile): { readonly bytes: Uint8Array } | Invalid {
  try {
    return { bytes: readFile(path) }
  } catch (error) {
    const code = codeOf(error)
    return { problem: `cannot read ${show(path)}: ${reasons[code] ?? code}` }
  }
}

/** The text of a small file, or why it cannot be used. */
export function readText(path: string, readFile: ReadFile): { readonly text: string } | Invalid {
  const read = readBytes(path, readFile)
  if (isInvalid(read)) return read
  const { bytes } = read
  if (bytes.length > maxFileBytes) return { problem: `${show(path)} is larger than 1 MiB` }
  const text = decodeText(bytes)
  if (text !== undefined) return { text }
  const kind = binaryFormatHint(bytes, path)
  return { problem: `${show(path)} is ${kind === undefined ? 'not UTF-8 text' : `not text, but ${kind}`}` }
}

/** Like `readText`. A missing file is named only if it looks like a path, because it may be the secret itself. */
export function readSecretText(path: string, readFile: ReadFile): ReturnType<typeof readText> {
  const read = readText(path, readFile)
  if (!isInvalid(read) || /^(?:~|\.{0,2})\/[\w./-]+$/.test(path)) return read
  return { problem: read.problem.replace(`cannot read ${show(path)}`, 'cannot read the file') }
}
