/** Checks what docs/reference/metrics.md says outside its generated tables. */
import { expect, it } from 'vitest'
import { families } from '../../../scripts/docs/metrics.ts'
import { textOfPage } from './saved-files.ts'

it('the page opens with ten series that the exporter has', () => {
  const [, first = ''] = textOfPage('reference/metrics.md').split(/^## /m)
  const names = [...first.matchAll(/^\| `(.+?)`/gm)].map(([, name = '']) => name)
  expect(new Set(names).size).toBe(10)
  expect(names.filter((name) => !families.has(name))).toEqual([])
})

it('the type of a family follows from its name', () => {
  for (const { name, type } of families.values()) {
    expect(name.endsWith('_total') ? ['counter'] : ['gauge', 'histogram'], name).toContain(type)
  }
})
