/**
 * Reads the recordings in test/fixtures/recordings. A recording is Brotli-compressed text with one input on each line,
 * in the encoding of codec.ts. An empty line separates two exporter processes.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { brotliDecompressSync } from 'node:zlib'
import { Decoder, type Borrow, type Json } from './codec.ts'
import type { Input } from './inputs.ts'

export type { Input, Poll } from './inputs.ts'

export const RECORDINGS = fileURLToPath(new URL('../../test/fixtures/recordings', import.meta.url))
const EXTENSION = '.jsonl.br'

/** The file of a recording. `name` may also be a path. */
export const fileOf = (name: string): string => resolve(RECORDINGS, `${name}${EXTENSION}`)

export function recordingNames(): readonly string[] {
  const files = readdirSync(RECORDINGS).filter((file) => file.endsWith(EXTENSION))
  return files.map((file) => file.slice(0, -EXTENSION.length)).sort()
}

/** All inputs in order. Each exporter process begins with `start`; compare times of two processes by `at.wall`. */
export function readRecording(name: string): readonly Input[] {
  return [...inputsOf(name)]
}

/** Decodes an input only when it is its turn, so that `borrow` can look into a store that has had the earlier ones. */
export function* inputsOf(name: string, borrow?: Borrow): Generator<Input> {
  const text = brotliDecompressSync(readFileSync(fileOf(name))).toString()
  for (const tape of text.split('\n\n')) {
    const decoder = new Decoder(borrow)
    for (const line of tape.split('\n')) yield decoder.decode(JSON.parse(line) as Json) as Input
  }
}
