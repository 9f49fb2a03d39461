/** Reads the promise lists and appends to them. Never removes an entry. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'

const folder = new URL('./', import.meta.url)

/** The additions since the last release. Every other list is frozen. */
export const unreleased = 'unreleased.txt'

export const addCommand = 'npm run regenerate -- api'

export function listNames(): readonly string[] {
  return readdirSync(folder).filter((name) => name.endsWith('.txt'))
}

export function entriesOf(list: string): readonly string[] {
  const lines = readFileSync(new URL(list, folder), 'utf8').split(/\r?\n/)
  return lines.filter((line) => line !== '')
}

export function promised(): ReadonlySet<string> {
  return new Set(listNames().flatMap(entriesOf))
}

/** By code unit, so that the order does not depend on the locale. */
export function sorted(entries: Iterable<string>): readonly string[] {
  return [...new Set(entries)].sort()
}

export function missingFrom(set: ReadonlySet<string>, entries: Iterable<string>): readonly string[] {
  return sorted(entries).filter((entry) => !set.has(entry))
}

export function addUnreleased(entries: readonly string[]): void {
  const all = sorted([...entriesOf(unreleased), ...entries])
  writeFileSync(new URL(unreleased, folder), all.map((entry) => `${entry}\n`).join(''))
}
