import { expect, it } from 'vitest'
import { DelayedResponses } from '../../../src/collect/net/delayed-responses.ts'

function after(count: number, msOf: (i: number) => number, responses = new DelayedResponses()): DelayedResponses {
  for (let i = 0; i < count; i++) responses.note(msOf(i))
  return responses
}

const lossy = (i: number): number => (i % 3 === 0 ? 210 : 3)

it.each<readonly [string, number, (i: number) => number, number]>([
  ['no response', 0, () => 0, 0],
  ['a distant server', 60, (i) => 300 + (i % 7) * 20, 0],
  ['a retransmission in every third response', 60, lossy, 30],
  ['the same on the way to a distant server', 60, (i) => 300 + lossy(i), 30],
  [
    'a busy server, with a quarter of its responses over 200 ms',
    60,
    (i) => -144 * Math.log((((i * 7) % 60) + 1) / 60),
    0,
  ],
  ['a heavy loss, which delays three responses in four', 60, (i) => (i % 4 === 0 ? 3 : 210), 75],
  ['a server that has become steadily slower', 60, (i) => (i < 30 ? 3 : 500), 0],
  ['a server that is prompt again', 60, (i) => (i < 30 ? 500 : 3), 0],
  ['a few responses, half of them delayed', 6, (i) => (i % 2) * 500, 5],
])('%s', (_, count, msOf, percent) => {
  expect(after(count, msOf).percent).toBe(percent)
})

it('forgets delays after 60 prompt responses, or with the process', () => {
  expect(after(60, () => 3, after(60, lossy)).percent).toBe(0)
  const responses = after(60, lossy)
  responses.forget()
  expect(responses.percent).toBe(0)
})
