// Checks that the public API of the last release (released.txt) still works. Additions need no entry.
// If an entry is missing, restore it. To remove one on purpose, add it to removed.txt, and an upgrade step to CHANGELOG.md.
import { readFileSync } from 'node:fs'
import { beforeAll, describe, expect, it } from 'vitest'
import { matches, released, removals } from './list.ts'
import { surface } from './surface.ts'

describe('the public API of the last release', () => {
  let today: ReadonlySet<string> = new Set()
  beforeAll(async () => {
    today = await surface(released())
  })

  it('still exists, except for what removed.txt lists', () => {
    const missing = released().filter((entry) => !today.has(entry))
    expect(missing.filter((entry) => !removals().some((removal) => matches(removal, entry)))).toEqual([])
  })

  it('has no entry that removed.txt lists although it still exists', () => {
    const existing = released().filter((entry) => today.has(entry))
    expect(removals().flatMap((removal) => existing.filter((entry) => matches(removal, entry)))).toEqual([])
  })
})

describe('each removal', () => {
  it('matches an entry of the last release', () => {
    const entries = released()
    expect(removals().filter((removal) => !entries.some((entry) => matches(removal, entry)))).toEqual([])
  })

  it('is named in the newest section of the changelog', () => {
    const [, newest = ''] = readFileSync('CHANGELOG.md', 'utf8').split(/^## /m)
    expect(removals().filter(({ name }) => !newest.includes(name))).toEqual([])
  })

  it.each([
    ['metric kafka_up *', 'metric kafka_up label broker', true],
    ['metric kafka_up *', 'metric kafka_up_total counter', false],
    ['json status nodes[].id', 'json status nodes[].id', true],
    ['json status nodes[].id', 'json status nodes[].idle', false],
    ['flag --a.b', 'flag --a-b', false],
  ])('with the pattern "%s" matches "%s": %s', (pattern, entry, isMatch) => {
    expect(matches({ pattern, name: 'any' }, entry)).toBe(isMatch)
  })
})
