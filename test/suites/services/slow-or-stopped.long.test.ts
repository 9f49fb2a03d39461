/** A slow broker and one that has stopped look alike for a while. Neither may be reported as the other. */
import { describe, expect, it } from 'vitest'
import { describeQuorumBody } from '../../../testbed/fake-kafka/protocol/kraft-replies.ts'
import { slowCluster } from './slow-cluster.ts'

const all = [1, 2, 3]

type Cluster = Awaited<ReturnType<typeof slowCluster>>

async function calm(mode: 'kraft' | 'zookeeper'): Promise<Cluster> {
  const cluster = await slowCluster(mode)
  cluster.start()
  await cluster.pass(20)
  return cluster
}

/** Reads the metrics and the status once a second. */
async function samples(cluster: Cluster, seconds: number) {
  const seen = []
  for (let i = 0; i < seconds; i++) seen.push({ ...(await cluster.after(1)), summary: cluster.view.status().summary })
  return seen
}

describe('a slow broker', () => {
  it.each([
    { mode: 'kraft', ids: [1] },
    { mode: 'zookeeper', ids: all },
  ] as const)('that hangs is unknown, and later down (brokers $ids, $mode)', async ({ mode, ids }) => {
    const cluster = await calm(mode)
    cluster.delay(ids, () => 6_000)
    await cluster.pass(100)
    cluster.delay(ids, () => Infinity)
    // The response that is under way, and twice the response time for the next.
    await cluster.pass(6 + 12)
    const seen = await samples(cluster, 50)
    expect(seen[0]?.summary).toMatch(/^Not known whether Kafka is serving: brokers? [^.]+ slow, and .* overdue\.$/)
    expect(seen[0]?.down).toEqual([])
    expect(seen.filter(({ summary, up }) => summary.startsWith('Serving') || up.includes(1))).toEqual([])
    expect(seen.at(-1)?.down).toEqual(ids)
  })

  it('that becomes three times as slow is unknown only until its response', async () => {
    const cluster = await calm('zookeeper')
    cluster.delay([1], () => 2_000)
    await cluster.pass(60)
    cluster.delay([1], () => 6_000)
    const seen = await samples(cluster, 40)
    expect(seen.flatMap(({ down }) => down)).toEqual([])
    expect(seen.slice(0, 10).map(({ up }) => up)).toContainEqual([2, 3])
    expect(new Set(seen.slice(10).map(({ up }) => up.join()))).toEqual(new Set(['1,2,3']))
    expect(cluster.alertNames()).toEqual(['KafkaBrokerDegraded'])
  })

  it('serves again as soon as an overdue response has arrived', async () => {
    const cluster = await calm('zookeeper')
    cluster.delay([1], () => 1_500)
    await cluster.pass(60)
    cluster.delay([1], () => 4_500)
    const summaries = (await samples(cluster, 25)).map(({ summary }) => summary.replace(/ \(.*/, ''))
    expect(new Set(summaries)).toEqual(
      new Set([
        'Serving, but broker 1 responds slowly',
        'Not known whether Kafka is serving: broker 1 was slow, and its next response is overdue.',
      ]),
    )
  })

  it('makes a stall in one of its ISRs unknown, until that is confirmed or has ended', async () => {
    const cluster = await calm('zookeeper')
    cluster.delay([3], () => 7_000)
    await cluster.pass(60)
    const { offsetOf } = cluster.mock.broker(1)
    cluster.stallWrites(1)
    expect((await cluster.after(12)).stalled).toBeUndefined()
    expect(cluster.view.status().summary).toBe(
      'Not known yet whether writes succeed: records wait to be committed, and broker 3 responds slowly (up to 7 s for a request).',
    )
    cluster.mock.broker(1).offsetOf = offsetOf
    expect((await cluster.after(6)).stalled).toBe(0)
    expect(cluster.view.status().summary).toMatch(/^Serving, but broker 3 responds slowly/)
  })
})

describe('combined KRaft nodes', () => {
  async function combined(): Promise<Cluster> {
    const cluster = await slowCluster('kraft')
    for (const broker of all.map((id) => cluster.mock.broker(id))) {
      const { intercept } = broker
      broker.intercept = (request) => {
        const usual = intercept(request)
        if (request.api !== 'DescribeQuorum') return usual
        const now = BigInt(Date.now())
        const voters = all.map((id) => ({ id, fetched: now, caughtUp: now }))
        return describeQuorumBody(request.version, { leaderId: 1, voters, observers: [], nodes: {} })
      }
    }
    cluster.start()
    await cluster.pass(20)
    return cluster
  }

  /** Without a quorum, a broker holds DescribeQuorum. */
  const holdQuorumRequests = (cluster: Cluster): void =>
    cluster.delay([3], ({ api }) => (api === 'DescribeQuorum' ? Infinity : 0))

  it.each([
    { ids: all, seconds: 5 },
    { ids: all, seconds: 9 },
    { ids: [1, 2], seconds: 9 },
    { ids: [2, 3], seconds: 20 },
  ])('keep their quorum if brokers $ids suddenly need $seconds s', async ({ ids, seconds }) => {
    const cluster = await combined()
    cluster.delay(ids, () => seconds * 1_000)
    const seen = await samples(cluster, 20 + 2 * seconds)
    expect(seen.map(({ quorumAvailable }) => quorumAvailable)).not.toContain(0)
    expect(cluster.alertNames()).not.toContain('KafkaQuorumLost')
  })

  it.each<[string, number, (cluster: Cluster) => void]>([
    ['killed', 2, (cluster) => cluster.mock.killBrokers(2)],
    ['paused', 8, (cluster) => cluster.delay([1, 2], () => Infinity)],
  ])('lose their quorum if two are %s, which shows within %i s and pages', async (_, seconds, stop) => {
    const cluster = await combined()
    stop(cluster)
    holdQuorumRequests(cluster)
    expect((await cluster.after(seconds)).quorumAvailable).toBe(0)
    await cluster.pass(30)
    expect(cluster.alertNames()).toContain('KafkaQuorumLost')
  })
})
