/** V8's block coverage of the bundle, mapped to the lines of src/. A line counts as run if its first token has run. */
import { readFileSync } from 'node:fs'
import type { Profiler } from 'node:inspector'
import { Session } from 'node:inspector/promises'
import { SourceMap, type SourceMapPayload, type SourceMapping } from 'node:module'
import { basename, dirname, relative, resolve } from 'node:path'
import { globSync } from 'tinyglobby'
import { thisCheckout } from './bundle.ts'

/** File -> line number -> whether it has run. */
export type Coverage = ReadonlyMap<string, ReadonlyMap<number, boolean>>

/** `run` has to load the bundle. */
export async function measureCoverage(bundle: string, run: () => Promise<void>): Promise<Coverage> {
  const session = new Session()
  session.connect()
  await session.post('Profiler.enable')
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true })
  await run()
  const { result } = await session.post('Profiler.takePreciseCoverage')
  session.disconnect()
  return linesOf(bundle, result.find(({ url }) => url.endsWith(basename(bundle)))?.functions ?? [])
}

function linesOf(bundle: string, functions: readonly Profiler.FunctionCoverage[]): Coverage {
  const text = readFileSync(bundle, 'utf8')
  const hasRun = new Uint8Array(text.length)
  const lengthOf = ({ startOffset, endOffset }: Profiler.CoverageRange): number => endOffset - startOffset
  // An inner range overrides the one around it.
  const ranges = functions.flatMap((each) => each.ranges).sort((a, b) => lengthOf(b) - lengthOf(a))
  for (const { count, startOffset, endOffset } of ranges) hasRun.fill(Math.sign(count), startOffset, endOffset)
  const map = new SourceMap(JSON.parse(readFileSync(`${bundle}.map`, 'utf8')) as SourceMapPayload)
  const files = new Map<string, Map<number, boolean>>()
  let offset = 0
  for (const [index, line] of text.split('\n').entries()) {
    const column = /^\s*(?:\/\/|\/?\*)/.test(line) ? -1 : line.search(/[\w'"`]/)
    const entry: Partial<SourceMapping> = column < 0 ? {} : map.findEntry(index, column)
    if (entry.originalSource !== undefined && entry.originalLine !== undefined && entry.generatedLine === index) {
      const file = relative(thisCheckout, resolve(dirname(bundle), entry.originalSource))
      const lines = files.get(file) ?? new Map<number, boolean>()
      const number = entry.originalLine + 1
      files.set(file, lines.set(number, lines.get(number) !== false && hasRun[offset + column] === 1))
    }
    offset += line.length + 1
  }
  return files
}

/** The lines that have not run, for each file of these folders, and the sum for each folder. */
export function coverageReport(coverage: Coverage, folders: readonly string[]): readonly string[] {
  const share = (lines: readonly boolean[]): string => {
    const run = lines.filter(Boolean).length
    return `${((100 * run) / lines.length).toFixed(0).padStart(3)} % ${`${run}/${lines.length}`.padStart(10)}`
  }
  const filesOf = (folder: string): string[] => globSync(`${folder}/**/*.ts`, { cwd: thisCheckout }).sort()
  const details = folders.flatMap(filesOf).flatMap((file) => {
    const lines = coverage.get(file)
    if (lines === undefined) return [`${' '.repeat(16)}  ${file}: not loaded, or only types`]
    const missed = missedRanges(lines)
    return missed.length === 0 ? [] : [`${share([...lines.values()])}  ${file}: ${missed.join(' ')}`]
  })
  const sums = folders.map(
    (folder) => `${share(filesOf(folder).flatMap((file) => [...(coverage.get(file)?.values() ?? [])]))}  ${folder}`,
  )
  return [...details, '', ...sums]
}

function missedRanges(lines: ReadonlyMap<number, boolean>): readonly string[] {
  const ranges: { from: number; to: number }[] = []
  let open: { from: number; to: number } | undefined
  for (const [number, hasRun] of [...lines].sort(([a], [b]) => a - b)) {
    if (hasRun) open = undefined
    else if (open === undefined) ranges.push((open = { from: number, to: number }))
    else open.to = number
  }
  return ranges.map(({ from, to }) => (from === to ? `${from}` : `${from}-${to}`))
}
