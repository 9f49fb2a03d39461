import { expect, it } from 'vitest'
import { CanaryScene, type Outcome } from '../../../support/canary-scene.ts'

type Latencies = (broker: number, second: number) => Outcome | undefined

/** A write that takes one round trip, and then the commit time. */
const took = (roundTripMs: number, commitMs: number): Outcome => ({
  pingMs: roundTripMs,
  produceMs: roundTripMs + commitMs,
  consumeMs: 2,
})

/** The remaining pause of a broker that runs for 50 ms after each pause of 400 ms. */
const pauseAt = (second: number): number => Math.max(0, 400 - ((second * 1_000) % 450))

const slowThird: Latencies = (id) => (id === 3 ? took(400, 400) : took(2, 400))
const slowOf = ({ verdict }: CanaryScene): readonly number[] => [...(verdict?.slow.keys() ?? [])]

it.each<[why: string, brokers: number, Latencies, slow: readonly number[]]>([
  ['a slow broker delays all writes, and only it is named', 3, slowThird, [3]],
  ['the slower of two brokers', 2, (id) => (id === 2 ? took(400, 400) : took(2, 400)), [2]],
  ['a long request queue delays only its own writes', 3, (id) => (id === 3 ? took(300, 600) : undefined), [3]],
  ['a broker that runs in bursts', 3, (id, s) => (id === 3 ? took(pauseAt(s), 10) : took(2, pauseAt(s))), [3]],
  ['a slow follower is named, not its leaders', 6, (id) => (id === 1 || id === 2 ? took(2, 400) : undefined), [3]],
  ['a slow disk delays its broker as leader and follower', 6, (id) => (id <= 3 ? took(2, 400) : undefined), [3]],
  ['a leader whose followers are fast elsewhere', 6, (id) => (id === 1 ? took(2, 400) : undefined), [1]],
  ['a slow responder explains the leaders that wait for it', 6, (id, s) => (id <= 3 ? slowThird(id, s) : {}), [3]],
  ['equally slow commits name no broker', 3, () => took(2, 400), []],
  ['slow commits that share no broker name none', 6, (id) => (id === 1 || id === 4 ? took(2, 400) : undefined), []],
  ['a slow link to all brokers', 3, () => took(600, 6), []],
  ['a slow link to one broker', 3, (id) => (id === 3 ? took(600, 6) : undefined), []],
  ['a broker in another region', 3, (id) => (id === 3 ? took(150, 150) : took(2, 150)), []],
  ['less than five times the peers in a busy cluster', 3, (id) => took(id === 3 ? 700 : 200, 700), []],
  ['a GC pause every ten seconds', 3, (id, s) => (s % 10 === 0 ? slowThird(id, s) : undefined), []],
  ['a single broker has no peers', 1, () => took(900, 900), []],
])('%s', (_, brokers, latencies, slow) => {
  expect(slowOf(new CanaryScene(brokers).play(20).play(90, latencies))).toEqual(slow)
})

it('a broker is slow after a minute, and until shortly after it has recovered', () => {
  const scene = new CanaryScene().play(20)
  const beganAt = scene.store.now.wall
  expect(slowOf(scene.play(60, slowThird))).toEqual([])
  expect(scene.play(5, slowThird).verdict?.slow).toEqual(new Map([[3, beganAt + 4_000]]))
  expect(slowOf(scene.play(15))).toEqual([3])
  expect(slowOf(scene.play(10))).toEqual([])
})

it('two slow periods of 40 s are not a minute', () => {
  const scene = new CanaryScene().play(20).play(40, slowThird).play(20).play(40, slowThird)
  expect(slowOf(scene)).toEqual([])
})
