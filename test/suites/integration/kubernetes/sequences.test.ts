/** Ten of the random sequences of `npm run trial -- drains`. */
import { afterAll, beforeAll, expect, it } from 'vitest'
import { FakeKafka } from '../../../../testbed/kubernetes/fake-kafka.ts'
import { Plane } from '../../../../testbed/kubernetes/plane.ts'
import { drawSequence } from '../../../../testbed/kubernetes/sequences/draw.ts'
import { outcomeText, playSeries } from '../../../../testbed/kubernetes/sequences/series.ts'
import { World } from '../../../../testbed/kubernetes/world.ts'
import { DEADLINE_MS, FOREVER_MS, scenarioOptions } from './scenario.ts'

let plane: Plane
beforeAll(async () => {
  plane = await Plane.start()
})
afterAll(() => plane.stop())

it('blames the second of two evictions if no exporter protects the brokers', async () => {
  const world = await World.create(plane, 'unprotected')
  const kafka = await FakeKafka.start(world)
  kafka.timing = { startMs: FOREVER_MS, catchUpMs: 0, shutdownMs: 0 }
  await world.drain(world.nodeOf('kafka-2'), { flags: ['--dry-run=server'] })
  await world.evict('kafka-0')
  await world.evict('kafka-1')
  await expect.poll(() => kafka.lowestIsr, { timeout: DEADLINE_MS }).toBe(1)
  expect(kafka.unsafeEvictions()).toMatchObject([{ pod: 'kafka-1', remaining: [3] }])
  await world.remove()
})

const pauses = (seed: number) => drawSequence(seed, 3).steps.some((step) => step.do === 'pause-api-server')
const all = Array.from({ length: 50 }, (_, index) => index + 1)
const [paused, unpaused] = [all.filter(pauses), all.filter((seed) => !pauses(seed))]

// Under Ignore, Kubernetes itself admits the evictions that time out during a pause.
it.each([
  { failurePolicy: 'Fail', seeds: [...paused.slice(0, 3), ...unpaused.slice(0, 3)] },
  { failurePolicy: 'Ignore', seeds: unpaused.slice(3, 7) },
] as const)(
  'ends every drain, and no eviction takes a partition below its min ISR, under $failurePolicy',
  scenarioOptions,
  async (series) => {
    const outcomes = await playSeries(plane, { ...series, worlds: 4, brokers: 3, advertise: 'name' })
    expect(outcomes.filter(({ violations }) => violations.length > 0).map((outcome) => outcomeText(outcome))).toEqual(
      [],
    )
    expect(outcomes.some(({ evictions }) => evictions.allowed > 0 && evictions.refused > 0)).toBe(true)
  },
)
