import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll } from 'vitest'

export type Files = Readonly<Record<string, string | Buffer>>

interface Scratch {
  readonly directory: string
  /** Writes a file, and returns its path. */
  readonly written: (name: string, content: string | Buffer) => string
  /** Creates a subdirectory with these files, and returns its path. */
  readonly directoryWith: (files: Files) => string
}

/** A temporary directory that is removed after the tests of the calling file or suite. */
export function scratch(prefix: string): Scratch {
  const directory = mkdtempSync(join(tmpdir(), `${prefix}-`))
  afterAll(() => rmSync(directory, { recursive: true }))
  return {
    directory,
    written(name, content) {
      writeFileSync(join(directory, name), content)
      return join(directory, name)
    },
    directoryWith(files) {
      const subdirectory = mkdtempSync(join(directory, 'case-'))
      for (const [name, content] of Object.entries(files)) writeFileSync(join(subdirectory, name), content)
      return subdirectory
    },
  }
}
