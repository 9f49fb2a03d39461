import { expect, it } from 'vitest'
import { leaseName } from '../../src/server/turn-lease.ts'

it("names a Lease as the chart's Role does", () => {
  expect([leaseName('turns', undefined), leaseName('turns', 'Prod_EU')]).toEqual(['turns', 'turns-5100671187'])
})
