/** The manual lists each kind of journal line. Users filter by these names, so a listed kind must never go away. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { entry, kindNames } from '../../../src/answers/journal/kinds.ts'

it.each(['warn', 'info'])('lists each kind of the level %s', (level) => {
  const page = readFileSync('docs/reference/exporter-log.md', 'utf8')
  const [, listed] = new RegExp(`^At the level \`${level}\`: (.*)`, 'm').exec(page) ?? []
  const kinds = kindNames.filter((kind) => entry(kind, { problem: 'not_kafka' } as never).level === level)
  expect(listed).toBe(kinds.map((kind) => `\`${kind}\``).join(', '))
})
