import { expect, test } from 'vitest'
import { wrongFigures } from '../../../testbed/monitoring/upgrade-figures.ts'

const response = (seconds: number, groups = [{ group: 'billing', stalledSeconds: 16 }]) => ({
  incidents: [
    {
      id: 'a',
      impactSeconds: 135,
      topics: [{ topic: 'orders', unwritableSeconds: seconds, unreadableSeconds: 0, partitions: 1 }],
      groups,
    },
  ],
  availability: { observedSeconds: 160, topics: [{ topic: 'orders', unwritableSeconds: 135 }] },
})

test('accepts figures that have stayed or grown', () => {
  expect(wrongFigures(response(135), response(140), 5)).toEqual([])
})

test('names a figure that has shrunk, and one that has vanished', () => {
  expect(wrongFigures(response(135), response(4, []), 5)).toEqual([
    'unwritableSeconds of topic orders in incident a was 135, and is 4',
    'stalledSeconds of group billing in incident a was 16, and is missing',
  ])
})

test('names a duration that has grown by more than the elapsed time', () => {
  expect(wrongFigures(response(135), response(270), 60)).toEqual([
    'unwritableSeconds of topic orders in incident a was 135, and is 270',
  ])
})
