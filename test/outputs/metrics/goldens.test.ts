import { describe, expect, it } from 'vitest'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { exposition } from '../../../testbed/scenes/exposition.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'

describe.each(Object.entries(scenes))('%s', (name, scene) => {
  const text = exposition(scene().state)

  it('matches its golden file', async () => {
    await expect(text).toMatchFileSnapshot(`golden/${name}.prom`)
  })

  it('is a valid exposition: every family once, every series once, no timestamps', () => {
    const { types, series } = parseExposition(text)
    expect([...new Set([...series.values()].map(({ family }) => family))]).toEqual([...types.keys()])
  })
})
