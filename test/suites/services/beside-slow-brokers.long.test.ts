/**
 * Waiting for slow brokers must not cause the opposite faults: real failures must show as quickly as before, and
 * nothing else may be called slow.
 */
import { describe, expect, it } from 'vitest'
import { lag } from '../../../testbed/fake-kafka/services/mock.ts'
import { slowCluster } from './slow-cluster.ts'

const all = [1, 2, 3]

describe.each(['kraft', 'zookeeper'] as const)('with %s', (mode) => {
  const situations = {
    'beside a slow broker': async () => {
      const cluster = await calm()
      cluster.delay([3], () => 7_000)
      await cluster.pass(60)
      return cluster
    },
    'right after an overload': async () => {
      const cluster = await calm()
      cluster.delay(all, () => 2_500)
      await cluster.pass(60)
      cluster.delay(all, () => 0)
      // Wait for the last late response, and for three prompt probes.
      await cluster.pass(6)
      return cluster
    },
  }

  async function calm(flags: readonly string[] = []) {
    const cluster = await slowCluster(mode, flags)
    cluster.start()
    await cluster.pass(20)
    return cluster
  }

  describe.each(Object.entries(situations))('%s', (name, prepare) => {
    it('a kill and the new leader show within a second', async () => {
      const cluster = await prepare()
      cluster.mock.killBrokers(1)
      const { down, leaders } = await cluster.after(1)
      expect({ down, leaders }).toEqual({ down: [1], leaders: [2, 2, 3] })
    })

    it('a pause shows within 4 s', async () => {
      const cluster = await prepare()
      cluster.delay([1], () => Infinity)
      expect((await cluster.after(4.1)).down).toEqual([1])
    })

    // The slow broker is in the ISR, so a commit is given four of its response times more.
    const stallSeconds = name === 'beside a slow broker' ? 10 + 4 * 7 : 10

    it(`a write stall shows within ${stallSeconds} s, and pages`, async () => {
      const cluster = await prepare()
      cluster.stallWrites(1)
      expect((await cluster.after(stallSeconds)).stalled).toBe(1)
      await cluster.pass(50)
      expect(cluster.alertNames()).toContain('KafkaAcksAllWritesStalled')
    })
  })

  it('a dead broker takes the headline and the first step from a slow one', async () => {
    const cluster = await calm()
    cluster.delay([3], () => 1_200)
    await cluster.pass(60)
    cluster.mock.killBrokers(1)
    await cluster.pass(40)
    const { summary, nextSteps } = cluster.view.status()
    expect(summary).toMatch(/^Serving, but broker 1 does not answer\. No redundancy left/)
    expect(nextSteps.map(({ action }) => action)).toEqual(['start', 'check_broker'])
  })

  it('a write stall on an overloaded cluster pages', async () => {
    const cluster = await calm()
    cluster.delay(all, () => 2_500)
    await cluster.pass(60)
    cluster.stallWrites(1)
    await cluster.pass(120)
    expect(cluster.alertNames()).toContain('KafkaAcksAllWritesStalled')
  })

  it('a slow broker that stops responding is down within two of its deadlines', async () => {
    const cluster = await calm()
    cluster.delay([1], () => 2_500)
    expect((await cluster.after(60)).down).toEqual([])
    cluster.delay([1], () => Infinity)
    expect((await cluster.after(24)).down).toEqual([1])
  })

  it('the offsets of prompt brokers stay fresh beside a slow one', async () => {
    const cluster = await situations['beside a slow broker']()
    for (let i = 0; i < 12; i++) {
      const [first = 0, second = 0, third = 0] = (await cluster.after(5)).offsetAges
      expect(Math.max(first, second)).toBeLessThanOrEqual(6)
      expect(third).toBeLessThanOrEqual(15 + 8 * 7)
    }
  })

  it.each([2.5, 7])('the canary writes to brokers that need %d s, and does not page', async (seconds) => {
    const cluster = await calm(['--canary.topic=canary', '--canary.create-topic'])
    cluster.delay(all, () => seconds * 1_000)
    await cluster.pass(60)
    const { written } = cluster.mock
    await cluster.pass(120)
    expect(cluster.mock.written - written).toBeGreaterThanOrEqual(9)
    expect(cluster.alertNames()).toEqual(['KafkaBrokerDegraded'])
  })

  it('a link with 300 ms raises no alert', async () => {
    const cluster = await slowCluster(mode)
    cluster.delay(all, () => 300)
    cluster.start()
    await cluster.pass(120)
    expect([cluster.alertNames(), cluster.view.status().level]).toEqual([[], 'ok'])
  })

  it.each([2, 8, 25])('one garbage collection of %d s raises no alert about slowness', async (seconds) => {
    const cluster = await calm()
    const endsAt = performance.now() + seconds * 1_000
    cluster.delay([1], () => Math.max(0, endsAt - performance.now()))
    await cluster.pass(seconds + 10)
    expect(cluster.view.status().summary).not.toMatch(/slow/)
    await cluster.pass(90)
    expect(cluster.alertNames()).not.toContain('KafkaBrokerDegraded')
    expect(cluster.view.status().level).toBe('ok')
  })
})

it.each(['every request', 'ListGroups'])('a broker that delays %s adds no lag to the other brokers', async (kind) => {
  const cluster = await slowCluster('zookeeper')
  // Broker 1 leads the first partition, and broker 2 coordinates the group.
  cluster.delay([1], ({ api }) => (kind === 'every request' || api === kind ? 5_000 : 0))
  cluster.start()
  await cluster.pass(150)
  const { lags } = await cluster.after(0)
  // The lag on a leader that has been slow since the start is an estimate.
  const ofSlowLeader: unknown = kind === 'ListGroups' ? lag : expect.toSatisfy((records: number) => records > 0)
  expect(lags).toEqual([ofSlowLeader, lag, lag])
})

it.each([
  { ids: [1], delayMs: Infinity, timeout: '8s', level: 'critical' },
  { ids: all, delayMs: Infinity, timeout: '9s', level: 'critical' },
  { ids: all, delayMs: 5_500, timeout: '8s', level: 'unknown' },
  { ids: all, delayMs: 7_000, timeout: '15s', level: 'unknown' },
])('check --timeout=$timeout is $level if brokers $ids need $delayMs ms', async ({ ids, delayMs, timeout, level }) => {
  const cluster = await slowCluster('zookeeper')
  cluster.delay(ids, () => delayMs)
  expect((await cluster.check(`--timeout=${timeout}`)).level).toBe(level)
})

it('a link with 450 ms of latency does not make the exporter query the quorum without a pause', async () => {
  const cluster = await slowCluster('kraft')
  let requests = 0
  cluster.delay(all, ({ api }) => {
    if (api === 'DescribeQuorum') requests++
    return 450
  })
  cluster.start()
  await cluster.pass(60)
  requests = 0
  await cluster.pass(60)
  // One poll every 5 s, which asks a further broker every 400 ms.
  expect(requests).toBeGreaterThanOrEqual(11)
  expect(requests).toBeLessThanOrEqual(3 * 13)
})
