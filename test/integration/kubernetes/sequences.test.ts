/** The first ten of the random sequences of `npm run drains`. */
import { afterAll, beforeAll, expect, it } from 'vitest'
import { FakeKafka } from '../../../testbed/kubernetes/fake-kafka.ts'
import { Plane } from '../../../testbed/kubernetes/plane.ts'
import { outcomeText, playSeries } from '../../../testbed/kubernetes/sequences/series.ts'
import { World } from '../../../testbed/kubernetes/world.ts'

let plane: Plane
beforeAll(async () => {
  plane = await Plane.start()
})
afterAll(() => plane.stop())

it('blames the second of two evictions if no exporter protects the brokers', async () => {
  const world = await World.create(plane, 'unprotected')
  const kafka = await FakeKafka.start(world)
  kafka.timing = { startMs: 60_000, catchUpMs: 0, shutdownMs: 0 }
  await world.drain(world.nodeOf('kafka-2'), { flags: ['--dry-run=server'] })
  await world.evict('kafka-0')
  await world.evict('kafka-1')
  await expect.poll(() => kafka.lowestIsr, { timeout: 30_000 }).toBe(1)
  expect(kafka.unsafeEvictions()).toMatchObject([{ pod: 'kafka-1', remaining: [3] }])
  await world.remove()
})

it(
  'ends every drain, and allows no eviction that takes a partition below its min ISR',
  { timeout: 1_200_000 },
  async () => {
    const seeds = Array.from({ length: 10 }, (_, index) => index + 1)
    const outcomes = await playSeries(plane, { seeds, worlds: 4, brokers: 3, advertise: 'name' })
    expect(outcomes.filter(({ violations }) => violations.length > 0).map((outcome) => outcomeText(outcome))).toEqual(
      [],
    )
    expect(outcomes.some(({ evictions }) => evictions.allowed > 0 && evictions.refused > 0)).toBe(true)
  },
)
