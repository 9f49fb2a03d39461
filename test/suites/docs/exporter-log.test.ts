/** The manual lists each kind of journal line. Users filter by these names, so a listed kind must never go away. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { entry, kindNames } from '../../../src/answers/journal/kinds.ts'

it('lists each kind with its level and message', () => {
  const page = readFileSync('docs/reference/exporter-log.md', 'utf8')
  const listed = [...page.matchAll(/^\| `(\w+)` +\| (info|warn) +\| (.*?) +\|$/gm)].map((row) => row.slice(1))
  const actual = kindNames.map((kind) => {
    const { level, message } = entry(kind, { problem: 'not_kafka' } as never)
    return [kind, level, kind === 'address_wrong' ? '(describes the problem)' : message]
  })
  expect(listed).toEqual(actual)
})
