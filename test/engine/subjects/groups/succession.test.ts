import { expect, it } from 'vitest'
import { stemOf } from '../../../../src/engine/subjects/groups/succession.ts'

it.each([
  ['anonymous.3f2b8c1e-7a44-4d0e-9b1a-5c6d7e8f9a0b', 'anonymous.*'],
  ['3F2B8C1E7A444D0E9B1A5C6D7E8F9A0B', '*'],
  ['cache-7d9f8b6c4-x2k9p', 'cache*'],
  ['export-1798594021000', 'export-*'],
  ['worker-0a1b2c3d4e5f', 'worker-*'],
  ['app-3f2b8c1e-7a44-4d0e-9b1a-5c6d7e8f9a0b', 'app-*'],
  ['tenant-10000001', undefined],
  ['connect-sink-123456789012', undefined],
  ['billing-v2', undefined],
  ['billing-eu-west-1', undefined],
  ['tenant-4711', undefined],
  ['feedface-reader', undefined],
])('the stem of %s is %s', (id, stem) => {
  expect(stemOf(id)).toBe(stem)
})
