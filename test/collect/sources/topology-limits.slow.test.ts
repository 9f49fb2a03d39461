import { describe, expect, it, onTestFinished } from 'vitest'
import { hugePartitions, paceForSize, sources } from '../../../src/model/sources.ts'
import { maxTimelyPartitions } from '../../../src/engine/tracking/faults/unknowns.ts'
import { statusOf } from '../../../src/answers/status/status.ts'
import type { CapacityShare } from '../../../src/collect/sources/capacity.ts'
import { TopologySource } from '../../../src/collect/sources/topology.ts'
import { Store } from '../../../src/engine/store.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { allUp, knownBrokersOf, livenessOf } from '../../support/clusters.ts'
import { longTimeoutMs, plain } from '../../support/connections.ts'
import { paceOf, pollOf } from '../../support/counters.ts'
import { seen, upWith, viewOf } from '../../support/views.ts'

const startBroker = useFakeBrokers()

/** A source and a store for five brokers that have this many partitions, and an allowance that the test can change. */
async function setUp(partitions: number) {
  const list = Array.from({ length: partitions }, (_, partition) => ({ partition, leader: 1, replicas: [1], isr: [1] }))
  const metadata = { topics: [{ name: 't', partitions: list }] }
  const brokers = await Promise.all([1, 2, 3, 4, 5].map(() => startBroker({ metadata })))
  const limit = { partitions, brokers: 100, advice: 'Move it.' }
  const world = { now: 100_000, warnings: [] as string[] }
  const allowance: CapacityShare = {
    limit: () => limit,
    take: (count) => count <= limit.partitions,
    release: () => undefined,
  }
  const clock = () => ({ mono: world.now, wall: world.now })
  const store = new Store({ clock, bootstrapServers: brokers.map(({ text }) => text), brokerRetentionMs: 1e9 })
  const source = new TopologySource({
    bootstrapServers: brokers.map(({ address }) => address),
    connection: plain,
    clock,
    counters: store.addSource('topology', 15_000),
    pace: paceOf({ deadlineMs: longTimeoutMs }),
    capacityShare: allowance,
    warn: (message) => void world.warnings.push(message),
  })
  onTestFinished(() => source.close())
  async function poll(liveness = allUp(brokers)) {
    const fact = await source.observe(
      pollOf(viewOf({ knownBrokers: knownBrokersOf(brokers), liveness: seen(liveness) })),
    )
    const report = { startedAt: clock(), tookMs: 0, failure: undefined }
    store.accept('liveness', { ...report, fact: liveness })
    store.accept('topology', { ...report, fact })
    return fact
  }
  const requests = (): number => brokers.reduce((sum, broker) => sum + broker.count('Metadata', 'all'), 0)
  const status = () => statusOf(store.state, { version: '', changes: [] })
  return { brokers, limit, world, poll, requests, status }
}

describe('a cluster that is too large', () => {
  it('is unknown, with the limit and what to do', async () => {
    const { limit, poll, status } = await setUp(10)
    limit.partitions = 9
    expect(await poll()).toBeUndefined()
    expect(status()).toMatchObject({ level: 'unknown', advice: 'Move it.' })
    expect(status().summary).toContain('more than 9 partitions')
  })

  it('is not read at all if the exporter has no room for another cluster', async () => {
    const { limit, poll, requests, status } = await setUp(10)
    Object.assign(limit, { noRoom: 'room for only 3 clusters' })
    expect([await poll(), requests()]).toEqual([undefined, 0])
    expect(status().summary).toContain('room for only 3 clusters')
  })

  it('is refused for its brokers too', async () => {
    const { limit, poll, status } = await setUp(10)
    limit.brokers = 0
    expect(await poll()).toBeUndefined()
    expect(status().summary).toContain('more than 0 brokers')
  })

  it('is read from one broker once a minute, is logged once, and is served as soon as it fits', async () => {
    const { limit, world, poll, requests, status } = await setUp(10)
    limit.partitions = 9
    for (const afterMs of [0, 59_000, 1_000]) {
      world.now += afterMs
      await poll()
    }
    expect([requests(), world.warnings.length]).toEqual([2, 1])
    limit.partitions = 10
    world.now += 60_000
    expect((await poll())?.partitions.leader).toHaveLength(10)
    expect(JSON.stringify(status().findings)).not.toContain('does not fit')
  })
})

it('in a huge cluster only three brokers are queried, among them the one that disagrees', async () => {
  const { brokers, poll } = await setUp(200_001)
  await poll()
  const merged = await poll(livenessOf(brokers.map((broker, i) => [broker, upWith({ controllerId: i === 4 ? 2 : 1 })])))
  expect(merged?.respondedFrom).toHaveLength(3)
  expect(merged?.respondedFrom).toContain(brokers[4]?.text)
})

it.each([
  ['at the limit, nothing is said', maxTimelyPartitions, []],
  ['above the limit, a note names it', maxTimelyPartitions + 1, ['note']],
])('a cluster that is too large to be followed in time is still read: %s', async (_, partitions, severities) => {
  const { poll, status } = await setUp(partitions)
  expect((await poll())?.partitions.leader).toHaveLength(partitions)
  const said = status().findings.filter(({ text }) => text.includes('may be shown late'))
  expect(said.map(({ severity }) => severity)).toEqual(severities)
  for (const { text } of said) expect(text).toContain(`at most ${maxTimelyPartitions.toLocaleString('en-US')}`)
})

it.each(['topology', 'offsets'] as const)('%s gets more time only in a huge cluster, and stays fresh', (name) => {
  const { pace } = sources[name]
  expect(paceForSize(pace, hugePartitions)).toBe(pace)
  const { deadlineMs, maxAgeMs, busyShare } = paceForSize(pace, hugePartitions + 1)
  expect([deadlineMs, maxAgeMs, busyShare]).toEqual([6_000, pace.maxAgeMs, 3])
  expect(2 * deadlineMs).toBeLessThan(maxAgeMs)
})
