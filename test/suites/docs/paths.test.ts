/** Docs and comments name source files. A move must not leave those names behind. */
import { readFileSync } from 'node:fs'
import { globSync } from 'tinyglobby'
import { expect, it } from 'vitest'

const ignore = ['node_modules', 'dist', '.git', '.testbed']
const paths = globSync('**', { dot: true, ignore, onlyFiles: false }).map((path) => `/${path}`)

/** A text may leave out the folders at the start of a path. */
const endings = new Set(paths.flatMap((path) => [...path.matchAll(/\//g)].map(({ index }) => path.slice(index + 1))))

const sourceFile = /(?<![\w./@*{}$-])(?:[\w-]+\/)*[a-z][\w.-]*\.(?:ts|mjs)\b(?![\w(*-])/g
const ourFolder = /(?<![\w./@-])(?:src|test|testbed)\/(?:[\w-]+\/)+(?![\w*{$])/g
const comment = /^\s*(?:\/\/|\/?\*|#).*$/gm

it.each([
  ['pages', ['**/*.md', '!CHANGELOG.md'], (text: string) => text],
  ['comments', ['**/*.{ts,mjs,sh,yaml,tpl}', '.ci/run'], (text: string) => text.match(comment)?.join('\n') ?? ''],
])('every source path in the %s exists', (_, patterns, proseOf) => {
  const named = globSync(patterns, { ignore }).flatMap((file) => {
    const prose = proseOf(readFileSync(file, 'utf8'))
    return [sourceFile, ourFolder].flatMap((pattern) => prose.match(pattern) ?? []).map((path) => ({ file, path }))
  })
  expect(named.length).toBeGreaterThan(50)
  expect(named.filter(({ path }) => !endings.has(path)).map(({ file, path }) => `${file}: ${path}`)).toEqual([])
})
