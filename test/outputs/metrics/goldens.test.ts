import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { exposition } from '../../../testbed/scenes/exposition.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'

const update = process.env['UPDATE_GOLDEN'] === '1'

describe.each(Object.entries(scenes))('%s', (name, scene) => {
  const golden = new URL(`./golden/${name}.prom`, import.meta.url)
  const text = exposition(scene().state)

  it('matches its golden file (UPDATE_GOLDEN=1 rewrites it: review the diff)', () => {
    if (update) writeFileSync(golden, text)
    expect(existsSync(golden), `${name}.prom is missing`).toBe(true)
    expect(text).toBe(readFileSync(golden, 'utf8'))
  })

  it('is a valid exposition: every family once, every series once, no timestamps', () => {
    const { types, series } = parseExposition(text)
    expect([...new Set([...series.values()].map(({ family }) => family))]).toEqual([...types.keys()])
  })
})
