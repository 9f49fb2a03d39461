import { expect, it } from 'vitest'
import { mapResponse } from '../../../../src/collect/sources/groups/commits.ts'

it('counts a partition once if a group lists it twice, and still reads it for the next group', () => {
  const topic = { name: 'orders', internal: false, first: 0, count: 2 }
  const layout = { topics: [topic], topicOf: Int32Array.of(0, 0), partition: Int32Array.of(0, 1) }
  const response = {
    groups: [
      { group: 'damaged', errorCode: 0, first: 0, end: 2 },
      { group: 'next', errorCode: 0, first: 2, end: 3 },
    ],
    topics: [
      { topic: 'orders', first: 0, end: 3 },
      { topic: 'orders', first: 3, end: 4 },
      { topic: 'orders', first: 4, end: 5 },
    ],
    partitions: Int32Array.of(1, 0, 1, 0, 1),
    offsets: Float64Array.of(5, 6, 7, 8, 9),
    errors: new Int16Array(5),
  }
  expect(mapResponse(response, { layout, byName: new Map([['orders', topic]]) })).toMatchObject({
    starts: Int32Array.of(0, 2, 3),
    partitionOf: Int32Array.of(0, 1, 1),
    responseRow: Int32Array.of(1, 0, 4),
  })
})
