import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { expect, it } from 'vitest'

const root = resolve(import.meta.dirname, '../..')
const markdown = (folder: string, recursive = true): string[] =>
  readdirSync(join(root, folder), { recursive, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(folder, name))
const pages = [...markdown('.', false), ...markdown('docs'), 'testbed/README.md']

/** The page without its code blocks, in which brackets and `#` are not Markdown. */
const textOf = (page: string): string => readFileSync(join(root, page), 'utf8').replaceAll(/^```[^]*?^```$/gm, '')

/** The anchors that GitHub derives from a page's headings, and the explicit ones. */
const anchorsOf = (page: string): string[] => [
  ...[...textOf(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  ),
  ...[...textOf(page).matchAll(/<a id="([^"]+)">/g)].map(([, id = '']) => id),
]

/** A page's links within the repository, each as a path from its root with an optional anchor. */
const linksOf = (page: string): string[] =>
  [...textOf(page).matchAll(/\]\((?!https?:)([^)\s]+)\)/g)].map(([, link = '']) =>
    link.startsWith('#') ? page + link : join(dirname(page), link),
  )

function isDead(link: string): boolean {
  const [path = '', anchor] = link.split('#')
  return !existsSync(join(root, path)) || (anchor !== undefined && !anchorsOf(path).includes(anchor))
}

it.each(pages)('every link in %s has a target', (page) => {
  expect(linksOf(page).filter(isDead)).toEqual([])
})

// Bookmarks and wikis hold these links, so the list only grows. If you rename or move a section, leave
// `<a id="OLD"></a>` at its subject, or beside a link to it.
it('every page and anchor that was published still exists', () => {
  const published = readFileSync(join(import.meta.dirname, 'published-links.txt'), 'utf8')
  expect(published.trim().split('\n').filter(isDead)).toEqual([])
})

it('every page of the manual is in the index', () => {
  const index = 'docs/README.md'
  const decisions = linksOf('docs/decisions/README.md').filter((link) => link.startsWith('docs/decisions/'))
  const listed = [index, ...linksOf(index), ...decisions]
  expect(markdown('docs').filter((page) => !listed.includes(page))).toEqual([])
})

const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { scripts: object }

it.each(pages)('every npm script and file that %s mentions exists', (page) => {
  const text = readFileSync(join(root, page), 'utf8')
  // A script that is run with --prefix belongs to another package.
  const named = [...text.matchAll(/\bnpm run ([\w:-]+)(?![\w:-]| --prefix)/g)].map(([, script = '']) => script)
  const paths = text.match(/(?<![\w./-])(?:src|test|testbed|bench|alerts|dashboards|scripts)\/[\w./-]*\w/g) ?? []
  expect(named.filter((script) => !(script in scripts))).toEqual([])
  expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([])
})
