import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { globSync } from 'tinyglobby'
import { expect, it } from 'vitest'
import { movedLinks, printedLinks } from './printed-links.ts'
import { tasks } from '../../../scripts/tasks.ts'

const root = resolve(import.meta.dirname, '../../..')
const markdown = (folder: string, recursive = true): string[] =>
  readdirSync(join(root, folder), { recursive, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(folder, name))
const pages = [...markdown('.', false), ...markdown('docs'), ...markdown('contributing'), 'testbed/README.md']

/** The page without its code blocks, in which brackets and `#` are not Markdown. */
const textOf = (page: string): string => readFileSync(join(root, page), 'utf8').replaceAll(/^```[^]*?^```$/gm, '')

/** The anchor that GitHub derives from a heading. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-')

const anchorsOf = (page: string): string[] => [
  ...[...textOf(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) => anchorOf(heading)),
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

/** The text that a link leads to: a page, a section with its subsections, or the line of an explicit anchor. */
function targetOf(link: string): string {
  const [page = '', anchor] = link.split('#')
  const text = textOf(page)
  if (anchor === undefined) return text
  const section = text.split(/^## /m).find((part) => anchorOf(part.slice(0, part.indexOf('\n'))) === anchor)
  return section ?? text.split('\n').find((line) => line.includes(`<a id="${anchor}">`)) ?? ''
}

it.each(Object.entries(printedLinks))('%s, which a release prints, leads to "%s"', (link, subject) => {
  expect(targetOf(link)).toContain(subject)
})

it('every link that the product prints is listed in printed-links.ts', () => {
  const links = ['src', 'deploy', 'alerts', 'dashboards']
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile() && !entry.parentPath.includes('node_modules'))
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8').replaceAll(/^\s*(\/\/|\/?\*).*/gm, ''))
    .flatMap((text) => text.match(/(docs\/[\w/-]+|SECURITY)\.md(#[\w-]+)?/g) ?? [])
  const unlisted = [...new Set(links)].filter((link) => !(link in printedLinks))
  expect(unlisted.filter((link) => !link.startsWith('docs/runbooks.md#') || isDead(link))).toEqual([])
})

it('no page links to one that has moved', () => {
  expect(pages.flatMap(linksOf).filter((link) => link.replace(/#.*/, '') in movedLinks)).toEqual([])
})

it('a page that only says that it has moved is one that a release prints', () => {
  const forwarding = pages.filter((page) => textOf(page).startsWith('This page has moved'))
  expect(forwarding.filter((page) => !(page in movedLinks))).toEqual([])
})

it('every page of the manual is in the index', () => {
  const index = 'docs/README.md'
  const listed = [index, ...linksOf(index), ...Object.keys(movedLinks)]
  expect(markdown('docs').filter((page) => !listed.includes(page))).toEqual([])
})

it('every page for contributors is in CONTRIBUTING.md or in the index of decisions', () => {
  const listed = ['CONTRIBUTING.md', 'contributing/decisions/README.md'].flatMap(linksOf)
  expect(markdown('contributing').filter((page) => !listed.includes(page))).toEqual([])
})

const { scripts, files } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  scripts: object
  files: string[]
}

it('the package has no page for contributors, and no link that leaves it', () => {
  const packaged = globSync(files, { cwd: root })
  const links = [...pages.filter((page) => packaged.includes(page)).flatMap(linksOf), ...Object.keys(printedLinks)]
  expect(packaged.filter((path) => /^contributing/i.test(path))).toEqual([])
  expect(links.filter((link) => !packaged.includes(link.replace(/#.*/, '')))).toEqual([])
})

it.each(pages)('every npm script and file that %s mentions exists', (page) => {
  const text = readFileSync(join(root, page), 'utf8')
  // A script that is run with --prefix belongs to another package.
  const named = [...text.matchAll(/\bnpm run ([\w:-]+)(?![\w:-]| --prefix)/g)].map(([, script = '']) => script)
  const paths = text.match(/(?<![\w./-])(?:src|test|testbed|bench|alerts|dashboards|scripts)\/[\w./-]*\w/g) ?? []
  const chosen = [...text.matchAll(/\bnpm run (suite|trial|bench) -- ([a-z][\w-]*)/g)]
  expect(chosen.filter(([, kind = '', name = '']) => tasks[kind]?.[name] === undefined)).toEqual([])
  expect(named.filter((script) => !(script in scripts))).toEqual([])
  expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([])
})
