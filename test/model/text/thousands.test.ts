import { expect, it } from 'vitest'
import { thousands } from '../../../src/model/text/text.ts'

it.each([0, 999, 1_000, -100, -123_456, 1_234_567, 1_234.5678, 2 ** 53 - 1, 1e21, NaN])(
  'writes %d as Intl does',
  (number) => {
    expect(thousands(number)).toBe(number.toLocaleString('en-US'))
  },
)
