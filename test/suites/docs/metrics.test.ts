/** Checks what docs/reference/metrics.md says outside its generated tables. */
import { expect, it } from 'vitest'
import { families } from '../../../scripts/docs/metrics.ts'

it('the type of a family follows from its name', () => {
  for (const { name, type } of families.values()) {
    expect(name.endsWith('_total') ? ['counter'] : ['gauge', 'histogram'], name).toContain(type)
  }
})
