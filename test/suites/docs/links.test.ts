import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { globSync } from 'tinyglobby'
import { expect, it } from 'vitest'
import { isDead, printedLinks, root, textOf } from './links.ts'
import { tasks } from '../../../scripts/tasks.ts'

const markdown = (folder: string, recursive = true): string[] =>
  readdirSync(join(root, folder), { recursive, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(folder, name))
const pages = [...markdown('.', false), ...markdown('docs'), ...markdown('contributing'), 'testbed/README.md']

/** A page's links within the repository, each as a path from its root with an optional anchor. */
const linksOf = (page: string): string[] =>
  [...textOf(page).matchAll(/\]\((?!https?:)([^)\s]+)\)/g)].map(([, link = '']) =>
    link.startsWith('#') ? page + link : join(dirname(page), link),
  )

it.each(pages)('every link in %s has a target', (page) => {
  expect(linksOf(page).filter(isDead)).toEqual([])
})

it('every link that the product prints has a target', () => {
  expect(printedLinks()).toContain('docs/runbooks.md')
  expect(printedLinks().filter(isDead)).toEqual([])
})

it('every page of the manual is in the index', () => {
  const index = 'docs/README.md'
  const listed = [index, ...linksOf(index)]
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
  const links = [...pages.filter((page) => packaged.includes(page)).flatMap(linksOf), ...printedLinks()]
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
