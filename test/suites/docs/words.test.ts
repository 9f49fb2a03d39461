/** The guide and the topics use their readers' words. Our own terms are for the reference, which defines them. */
import { readFileSync } from 'node:fs'
import { globSync } from 'tinyglobby'
import { expect, it } from 'vitest'

const pages = globSync(['README.md', 'docs/*.md', 'docs/topics/*.md'])

/** Code and link targets may have any name. */
const proseOf = (page: string): string =>
  readFileSync(page, 'utf8').replaceAll(/^```[^]*?^```$|`[^`\n]*`|\]\([^)]*\)/gm, '')

it.each(pages)('%s has no term of the reference', (page) => {
  expect(proseOf(page).match(/\b(premises?|paces?|troubles?)\b/gi)).toBeNull()
})

it.each(pages)('%s links to the definition if it speaks of a turn', (page) => {
  const speaksOfTurn = /\b(a|the|its|their|your) \[?turns?\b/i.test(proseOf(page))
  expect(speaksOfTurn && !readFileSync(page, 'utf8').includes('#turns)')).toBe(false)
})

it.each(pages)('%s has no second name for a turn or for the plain rules', (page) => {
  const prose = proseOf(page).replace('A turn is a restart lock.', '')
  expect(prose.match(/(restart|may-stop) lock|recommended rules/gi)).toBeNull()
})
