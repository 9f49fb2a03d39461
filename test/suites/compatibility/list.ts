/** Reads the snapshot of the last release's public API, and the list of deliberate removals from it. */
import { readFileSync } from 'node:fs'

export const releasedFile = new URL('released.txt', import.meta.url)
export const removedFile = new URL('removed.txt', import.meta.url)

export interface Removal {
  /** An entry of the snapshot, in which `*` stands for any text. */
  readonly pattern: string
  /** The words by which the changelog names what was removed. */
  readonly name: string
}

function linesOf(file: URL): readonly string[] {
  const lines = readFileSync(file, 'utf8').split(/\r?\n/)
  return lines.filter((line) => line !== '' && !line.startsWith('#'))
}

export function released(): readonly string[] {
  return linesOf(releasedFile)
}

export function removals(): readonly Removal[] {
  return linesOf(removedFile).map((line) => {
    const [pattern, name] = line.split(' | ')
    if (!pattern || !name) throw new Error(`removed.txt: expected "PATTERN | NAME", but found "${line}"`)
    return { pattern, name }
  })
}

export function matches({ pattern }: Removal, entry: string): boolean {
  const literals = pattern.split('*').map((text) => text.replaceAll(/\W/g, '\\$&'))
  return new RegExp(`^${literals.join('.*')}$`).test(entry)
}
