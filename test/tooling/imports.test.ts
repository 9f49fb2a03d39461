import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import { expect, it } from 'vitest'

const sources = readdirSync('src', { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.ts'))
  .map((name) => join('src', name))

type Imports = ReadonlyMap<string, readonly string[]>

/** By file, the files that `pattern` finds in it. */
function importsBy(pattern: RegExp): Imports {
  return new Map(
    sources.map((file) => {
      const found = readFileSync(file, 'utf8').matchAll(pattern)
      return [file, [...found].map(([, path = '']) => normalize(join(dirname(file), path)))]
    }),
  )
}

/** Type-only imports are excluded, because they are erased. */
const runtimeImports = importsBy(/^(?:import|export) (?!type )[^'"]*from '(\.[^']+)'/gm)
const allImports = importsBy(/(?:\bfrom |\bimport\()'(\.[^']+)'/g)

it('src/ has no import cycles', () => {
  const done = new Set<string>()
  const cycles: string[] = []
  const visit = (file: string, path: readonly string[]): void => {
    if (path.includes(file)) cycles.push([...path.slice(path.indexOf(file)), file].join(' -> '))
    if (done.has(file) || path.includes(file)) return
    for (const next of runtimeImports.get(file) ?? []) visit(next, [...path, file])
    done.add(file)
  }
  for (const file of runtimeImports.keys()) visit(file, [])
  expect(runtimeImports.size).toBeGreaterThan(100)
  expect(cycles).toEqual([])
})

/** The files of a cycle can only be understood together, even if they share nothing but types. */
const maxCycleFiles = 10

function reachableFrom(file: string): ReadonlySet<string> {
  const reached = new Set(allImports.get(file))
  // The loop also visits the files that it adds.
  for (const each of reached) for (const next of allImports.get(each) ?? []) reached.add(next)
  return reached
}

it(`no cycle has more than ${maxCycleFiles} files, type imports included`, async ({ annotate }) => {
  const reachable = new Map(sources.map((file) => [file, reachableFrom(file)]))
  const cycles = [...reachable].map(([file, reached]) =>
    [...reached].filter((other) => reachable.get(other)?.has(file)),
  )
  const largest = cycles.reduce((a, b) => (b.length > a.length ? b : a)).sort()
  await annotate(`largest cycle: ${largest.length} files (${largest.join(', ')})`)
  expect(largest.length, largest.join(', ')).toBeLessThanOrEqual(maxCycleFiles)
})
