import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { DisksSource } from '../../../src/collect/sources/disks.ts'
import { mayDescribeCluster } from '../../../src/engine/subjects/brokers/access.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { allUp, knownBrokersOf } from '../../support/clusters.ts'
import { plain } from '../../support/connections.ts'
import { close } from '../../../testbed/fake-kafka/behaviours.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { describeLogDirsBody, type FakeLogDir } from '../../../testbed/fake-kafka/protocol/group-replies.ts'
import { pollOf, TestCounters, paceOf } from '../../support/counters.ts'
import { seen, viewOf } from '../../support/views.ts'

const clock = () => ({ mono: 0, wall: 0 })
const startBroker = useFakeBrokers()

async function brokerWith(directories: readonly FakeLogDir[], error = 0, version = 4): Promise<FakeBroker> {
  const broker = await startBroker({ versions: { [apiKeys.DescribeLogDirs]: [1, version] } })
  broker.bodyOf = (request) => describeLogDirsBody(request.version, directories, error)
  return broker
}

it('reports the log directories of each responding broker, including an offline directory', async () => {
  const healthy = { path: '/data/a', topics: { t: [100n], u: [20n, 3n] }, total: 1_000n, usable: 400n }
  const brokers = [
    await brokerWith([healthy, { path: '/data/b', error: 56 }]),
    await brokerWith([healthy], 0, 1),
    await brokerWith([], 31),
    await brokerWith([healthy]),
  ]
  if (brokers[3] !== undefined) brokers[3].behaviours = { DescribeLogDirs: close }
  const counters = new TestCounters()
  const source = new DisksSource({ connection: plain, clock, counters, pace: paceOf({}) })
  onTestFinished(() => source.close())
  const found = await source.observe(
    pollOf(viewOf({ knownBrokers: knownBrokersOf(brokers), liveness: seen(allUp(brokers)) })),
  )
  const known = { path: '/data/a', isOnline: true, sizeBytes: 123 }
  const offline = { path: '/data/b', isOnline: false }
  expect(found).toEqual({
    brokers: new Map([
      [1, [{ ...known, totalBytes: 1_000, usableBytes: 400 }, offline]],
      [2, [known]],
      [3, []],
    ]),
  })
  expect(counters.failures).toEqual([[brokers[3]?.text, 'closed']])
})

it.each([
  ['does not offer DescribeLogDirs', undefined, () => startBroker({ versions: { [apiKeys.Metadata]: [0, 9] } })],
  ['denies it', false, () => brokerWith([], 31)],
  ['lists no directory, without an error', undefined, () => brokerWith([])],
  ['lists a directory', true, () => brokerWith([{ path: '/data' }])],
])('if a broker %s, Describe on the cluster is %s', async (_, expected, start) => {
  const brokers = [await start()]
  const source = new DisksSource({ connection: plain, clock, counters: new TestCounters(), pace: paceOf({}) })
  onTestFinished(() => source.close())
  const found = await source.observe(
    pollOf(viewOf({ knownBrokers: knownBrokersOf(brokers), liveness: seen(allUp(brokers)) })),
  )
  expect(found?.brokers.size).toBe(1)
  expect(mayDescribeCluster(viewOf({ disks: found && seen(found) }))).toBe(expected)
})

it('takes an error for every directory as a failed poll of that broker, and not as a missing ACL', async () => {
  const brokers = [await brokerWith([{ path: '/data', error: -1 }]), await brokerWith([{ path: '/data' }])]
  const counters = new TestCounters()
  const source = new DisksSource({ connection: plain, clock, counters, pace: paceOf({}) })
  onTestFinished(() => source.close())
  const found = await source.observe(
    pollOf(viewOf({ knownBrokers: knownBrokersOf(brokers), liveness: seen(allUp(brokers)) })),
  )
  expect([...(found?.brokers.keys() ?? [])]).toEqual([2])
  expect(mayDescribeCluster(viewOf({ disks: found && seen(found) }))).toBe(true)
  expect(counters.failures).toEqual([[brokers[0]?.text, 'protocol']])
})

it('repeats its first poll soon while it knows no broker, but not once it has asked one', async () => {
  const pace = paceOf({ calmMs: 60_000, alertMs: 15_000 })
  const source = new DisksSource({ connection: plain, clock, counters: new TestCounters(), pace })
  onTestFinished(() => source.close())
  await source.observe(pollOf(viewOf({})))
  expect(source.pace).toMatchObject({ calmMs: 1_000, alertMs: 1_000 })
  const broker = await brokerWith([])
  broker.behaviours = { DescribeLogDirs: close }
  await source.observe(pollOf(viewOf({ knownBrokers: knownBrokersOf([broker]), liveness: seen(allUp([broker])) })))
  expect(source.pace).toEqual(pace)
})

describe('the source polls', () => {
  const mb = 1_000_000n
  const calm = { calmMs: 60_000, alertMs: 15_000 }

  it.each([
    ['seldom while nothing changes', 500_000n * mb, 500_000n * mb, calm],
    ['seldom while a large volume fills slowly', 500_000n * mb, 499_999n * mb, { ...calm, calmMs: 60_000 }],
    [
      'more often at alert pace if the volume is small, because it may be full within seconds',
      50n * mb,
      50n * mb,
      { calmMs: 60_000 },
    ],
    ['more often while a volume fills quickly', 500_000n * mb, 100_000n * mb, {}],
    ['seldom once the volume is full', 50n * mb, 0n, calm],
  ] as const)('%s', async (_, first, second, expected) => {
    const directory = { path: '/data', topics: { t: [1n] }, total: 1_000_000n * mb }
    const broker = await brokerWith([{ ...directory, usable: first }])
    const source = new DisksSource({ connection: plain, clock, counters: new TestCounters(), pace: paceOf(calm) })
    onTestFinished(() => source.close())
    const poll = pollOf(viewOf({ knownBrokers: knownBrokersOf([broker]), liveness: seen(allUp([broker])) }))
    // The source divides by the time between two polls, so that time must not depend on the machine.
    const startedAt = performance.now()
    const now = vi.spyOn(performance, 'now').mockReturnValue(startedAt)
    onTestFinished(() => now.mockRestore())
    await source.observe(poll)
    now.mockReturnValue(startedAt + calm.calmMs)
    broker.bodyOf = (request) => describeLogDirsBody(request.version, [{ ...directory, usable: second }], 0)
    await source.observe(poll)
    const { calmMs, alertMs } = source.pace
    expect({ calmMs, alertMs }).toMatchObject(expected)
    for (const ms of [calmMs, alertMs]) expect(ms).toBeGreaterThanOrEqual(3_000)
    if (!('alertMs' in expected)) expect(alertMs).toBeLessThan(15_000)
    if (!('calmMs' in expected)) expect(calmMs).toBeLessThan(60_000)
  })
})
