/**
 * Beside slow brokers, an exported lag is right, or it is an earlier lag with its age. The oracle is the mock's true
 * lag, in records and in seconds.
 */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { recordsPerSecond } from '../../../testbed/fake-kafka/services/mock.ts'
import { runs } from '../../support/property-runs.ts'
import { slowCluster } from './slow-cluster.ts'

/**
 * Broker 2 coordinates the group, and each broker leads one of its partitions. `blur` is the number of response times
 * by which the commit and the high watermark may be read apart.
 */
const roles = {
  leader: { brokers: [3], api: undefined, blur: 2 },
  'ListOffsets of a leader': { brokers: [3], api: 'ListOffsets', blur: 2 },
  coordinator: { brokers: [2], api: 'OffsetFetch', blur: 2 },
  'coordinator and leader': { brokers: [2], api: undefined, blur: 6 },
  all: { brokers: [1, 2, 3], api: undefined, blur: 10 },
} as const

interface Story {
  readonly slow: keyof typeof roles
  readonly delayed: 'request' | 'response'
  readonly seconds: number
  readonly mode: 'kraft' | 'zookeeper'
}

const slowRoles = Object.keys(roles) as Story['slow'][]
const delays = ['request', 'response'] as const
const randomStory = fc.record({
  slow: fc.constantFrom(...slowRoles),
  delayed: fc.constantFrom(...delays),
  seconds: fc.noBias(fc.integer({ min: 11, max: 60 })).map((tenths) => tenths / 10),
  mode: fc.constantFrom('kraft' as const, 'zookeeper' as const),
})
const everyKind = slowRoles.flatMap((slow) =>
  delays.map((delayed): Story => ({ slow, delayed, seconds: roles[slow].blur > 2 ? 3.5 : 7, mode: 'zookeeper' })),
)

const partitions = [0, 1, 2]
const usualLagSeconds = 5
const stepSeconds = 5
const pollSeconds = 15
/** Readings that are 3 s apart count as simultaneous, and the mock's offsets move once a second. */
const toleranceSeconds = 4

/** Starts a prompt cluster with a limit of `limitSeconds` of records in each partition, and then slows it down. */
async function slowedDown({ slow, delayed, seconds, mode }: Story, limitSeconds: number) {
  const maxRecords = Math.round(partitions.length * limitSeconds * recordsPerSecond)
  const cluster = await slowCluster(mode, [`--group.limits=[{group: billing, max-records: ${maxRecords}, wait: 0s}]`])
  const { mock } = cluster
  const now = (): number => mock.end / recordsPerSecond
  const stop = { at: Infinity, forSeconds: 0, catchesUpAt: Infinity }
  const part = (elapsed: number): number => Math.min(Math.max(0, elapsed), stop.forSeconds)
  const trueSeconds = (at: number): number => usualLagSeconds + part(at - stop.at) - part(10 * (at - stop.catchesUpAt))
  mock.lag = () => trueSeconds(now()) * recordsPerSecond
  cluster.start()
  await cluster.pass(40)
  const { brokers, api } = roles[slow]
  let polls = 0
  cluster.delay([1], (request) => {
    if (request.api === 'ListGroups') polls++
    return 0
  })
  cluster.delay(brokers, (request) => ((api ?? request.api) === request.api ? seconds * 1_000 : 0), delayed)

  /** Compares each lag with the true lags since the time that its age names. */
  async function step() {
    const seen = await cluster.after(stepSeconds)
    const age = Math.ceil(seen.lagHeldSeconds ?? pollSeconds + toleranceSeconds)
    const truths = Array.from({ length: age + 1 }, (_, ago) => trueSeconds(now() - ago))
    const [low, high] = [Math.min(...truths), Math.max(...truths)]
    for (const partition of partitions) {
      const { records = Number.NaN, seconds: lagSeconds } = seen.lagIn(partition)
      const what = `partition ${partition} with a true lag of ${low} to ${high} s`
      expect(records / recordsPerSecond, `records of ${what}`).toBeGreaterThanOrEqual(low - 1)
      expect(records / recordsPerSecond, `records of ${what}`).toBeLessThanOrEqual(1.25 * high + toleranceSeconds)
      if (lagSeconds === undefined) continue
      // A high watermark is dated by its arrival, so a delayed response makes its records look that much younger.
      const lateSeconds = delayed === 'response' && slow === 'all' ? seconds : 0
      expect(lagSeconds, `seconds of ${what}`).toBeGreaterThanOrEqual(0.75 * low - Math.max(2, lateSeconds))
      expect(lagSeconds, `seconds of ${what}`).toBeLessThanOrEqual(1.25 * high + toleranceSeconds)
    }
    return seen
  }
  return {
    /** How often broker 1 has been asked for its groups, unless it is slow. */
    polls: () => polls,
    async watch(forSeconds: number) {
      const steps = []
      for (let passed = 0; passed < forSeconds; passed += stepSeconds) steps.push(await step())
      return steps
    },
    /** The consumers pause, and then go on at the producers' rate. */
    fallBehind: (forSeconds: number) => Object.assign(stop, { at: now(), forSeconds }),
    catchUp: () => (stop.catchesUpAt = now()),
    recover: () => cluster.delay(brokers, () => 0),
  }
}

it.each([...everyKind, ...(await fc.sample(randomStory, runs(3)))])(
  'follows the true lag, and its alert fires and resolves: %j',
  async (story) => {
    const blurSeconds = Math.ceil(roles[story.slow].blur * story.seconds)
    const settlingSeconds = 60 + 3 * blurSeconds
    const limitSeconds = usualLagSeconds + pollSeconds + blurSeconds
    const cluster = await slowedDown(story, limitSeconds)
    const calm = await cluster.watch(settlingSeconds)
    expect(calm.filter(({ isLagAlertFiring }) => isLagAlertFiring)).toEqual([])
    expect(partitions.map((partition) => calm.at(-1)?.lagIn(partition).seconds)).not.toContain(undefined)

    cluster.fallBehind(2 * limitSeconds)
    const behind = (await cluster.watch(2 * limitSeconds + settlingSeconds)).at(-1)
    expect(behind?.isLagAlertFiring).toBe(true)
    expect(Math.min(...(behind?.lags ?? []))).toBeGreaterThan(limitSeconds * recordsPerSecond)

    cluster.catchUp()
    const caughtUp = (await cluster.watch(120 + settlingSeconds)).at(-1)
    expect(caughtUp?.isLagAlertFiring).toBe(false)
    expect(Math.max(...(caughtUp?.lags ?? []))).toBeLessThanOrEqual(limitSeconds * recordsPerSecond)

    cluster.recover()
    const recovered = (await cluster.watch(settlingSeconds)).at(-1)
    expect(recovered?.lags).toEqual(partitions.map(() => usualLagSeconds * recordsPerSecond))
    expect(recovered?.lagHeldSeconds).toBeUndefined()
  },
)

it.each(everyKind)('a limit just above the true lag raises no alert: %j', async (story) => {
  const cluster = await slowedDown(story, 1.3 * usualLagSeconds)
  expect((await cluster.watch(150)).filter(({ isLagAlertFiring }) => isLagAlertFiring)).toEqual([])
  // The change itself and late responses add polls. The reads of a slow leader add none.
  const pollsPerInterval = roles[story.slow].brokers[0] === 3 ? 2 : 4
  expect(cluster.polls()).toBeLessThanOrEqual((pollsPerInterval * 150) / pollSeconds)
})

it.each(everyKind.filter(({ slow }) => roles[slow].brokers[0] === 3))(
  'a slow leader leaves the lag of the other partitions exact: %j',
  async (story) => {
    const cluster = await slowedDown(story, 1_000)
    await cluster.watch(60)
    cluster.fallBehind(120)
    for (const [i, { lags }] of (await cluster.watch(120)).entries()) {
      const trueSeconds = usualLagSeconds + (i + 1) * stepSeconds
      expect(lags[0]).toBe(lags[1])
      expect(trueSeconds - (lags[0] ?? 0) / recordsPerSecond).toBeLessThanOrEqual(pollSeconds)
    }
  },
)

it('shows the age of the lag while a poll waits for a coordinator that has just become slow', async () => {
  const cluster = await slowedDown({ slow: 'all', delayed: 'request', seconds: 7, mode: 'zookeeper' }, 1_000)
  const steps = await cluster.watch(50)
  for (const { lagHeldSeconds = 0 } of steps.slice(5)) expect(lagHeldSeconds).toBeGreaterThan(0)
})
