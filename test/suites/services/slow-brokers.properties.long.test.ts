/**
 * The exporter must be able to read any cluster that Kafka's clients can read. A slow cluster is never reported as
 * down, and never as OK for long.
 */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { ReceivedRequest } from '../../../testbed/fake-kafka/broker.ts'
import { requestedTopicCount } from '../../../testbed/fake-kafka/protocol/requests.ts'
import { runs } from '../../support/property-runs.ts'
import { slowCluster } from './slow-cluster.ts'

const isProbe = (request: ReceivedRequest): boolean => request.api === 'Metadata' && requestedTopicCount(request) === 0

const kinds = {
  every: () => true,
  probes: isProbe,
  topics: (request: ReceivedRequest) => request.api === 'Metadata' && !isProbe(request),
}
const apis = [
  'ApiVersions',
  'ListOffsets',
  'OffsetFetch',
  'ListGroups',
  'DescribeGroups',
  'DescribeConfigs',
  'DescribeLogDirs',
  'DescribeQuorum',
  'DescribeCluster',
  'ListPartitionReassignments',
  'ListTransactions',
  'Fetch',
]

const overload = fc.record({
  mode: fc.constantFrom('kraft' as const, 'zookeeper' as const),
  brokers: fc.constantFrom([1], [2], [3], [1, 2, 3], [1, 2, 3]),
  kind: fc.oneof(fc.constant('every'), fc.constantFrom('probes', 'topics', 'ListOffsets'), fc.constantFrom(...apis)),
  tenths: fc.noBias(fc.integer({ min: 1, max: 200 })),
  /** Percentages of the response time. Each response uses the next one. */
  shares: fc.oneof(
    fc.constant([100]),
    fc.array(fc.noBias(fc.integer({ min: 0, max: 100 })), { minLength: 5, maxLength: 11 }),
  ),
  isFromStart: fc.boolean(),
})

const stepSeconds = 5
/** A late response ends a hang, so no broker is down for longer than the longest response and one step. */
const maxDownSteps = 5

const everyRequest = { brokers: [1, 2, 3], kind: 'every', shares: [100] }
const stories = [
  { ...everyRequest, mode: 'kraft' as const, tenths: 25, isFromStart: false },
  { ...everyRequest, mode: 'zookeeper' as const, tenths: 200, isFromStart: true },
  ...(await fc.sample(overload, runs(6))),
]

it.each(stories)('reads a slow cluster: %j', async (story) => {
  const { mode, brokers, kind, tenths, shares, isFromStart } = story
  const seconds = tenths / 10
  const isSteady = shares.length === 1
  const isAffected = kinds[kind as keyof typeof kinds] as ((request: ReceivedRequest) => boolean) | undefined
  const cluster = await slowCluster(mode)
  let responses = 0
  const slowDown = () =>
    cluster.delay(brokers, (request) =>
      (isAffected?.(request) ?? request.api === kind) ? tenths * (shares[responses++ % shares.length] ?? 0) : 0,
    )
  if (isFromStart) slowDown()
  cluster.start()
  await cluster.pass(isFromStart ? 0 : 20)
  slowDown()

  // A new exporter needs a dozen round trips, one after the other, until it knows the groups.
  const settlingSeconds = 45 + 24 * seconds
  // A poll of the groups takes 15 to 18 round trips, and the test has to see one end.
  const watchedSeconds = 30 + 20 * seconds
  const downSteps = [0, 0, 0]
  const settled: (Awaited<ReturnType<typeof cluster.after>> & { level: string })[] = []
  for (let passed = 0; passed < settlingSeconds + watchedSeconds; passed += stepSeconds) {
    const seen = await cluster.after(stepSeconds)
    for (const [i, steps] of downSteps.entries()) downSteps[i] = seen.down.includes(i + 1) ? steps + 1 : 0
    expect(Math.max(...downSteps), `steps for which a broker is down, after ${passed} s`).toBeLessThanOrEqual(
      maxDownSteps,
    )
    if (passed >= settlingSeconds) settled.push({ ...seen, level: cluster.view.status().level })
  }

  const maxAge = 15 + 8 * seconds
  // A new exporter has no lag to hold, and cannot measure a small one through a slow broker.
  const isComplete = ({ offsetAges, commits, lags }: (typeof settled)[number]): boolean =>
    offsetAges.length === 3 && Math.max(...offsetAges) <= maxAge && (isFromStart ? commits : lags).length === 3
  if (isSteady) expect(settled.filter((seen) => !isComplete(seen))).toEqual([])
  else expect(settled.filter(isComplete).length).toBeGreaterThan(settled.length / 2)
  expect(new Set(settled.flatMap(({ commits }) => commits[0] ?? [])).size, 'new commits').toBeGreaterThan(1)
  expect(cluster.alertNames().filter((name) => name !== 'KafkaBrokerDegraded')).toEqual([])

  const slowAbove = { every: 1, probes: 1, ListOffsets: 10 }[kind] ?? Infinity
  if (isSteady && seconds > slowAbove) {
    expect(settled.map(({ level }) => level)).not.toContain('ok')
    expect(cluster.alertNames()).toEqual(['KafkaBrokerDegraded'])
  }
  if (seconds <= 1) expect(cluster.alertNames()).toEqual([])

  cluster.delay(brokers, () => 0)
  await cluster.after(120)
  expect((await cluster.after(6)).offsetAges).toEqual([0, 0, 0])
  expect(cluster.view.status().level, cluster.view.status().summary).toBe('ok')
})
