/**
 * One slow broker must not delay the lag that the other brokers report. Its own groups and partitions are read later,
 * and their age must neither start nor resolve an alert.
 */
import { expect, it } from 'vitest'
import { lag, recordsPerSecond } from '../../../testbed/fake-kafka/services/mock.ts'
import { slowCluster } from './slow-cluster.ts'

/** Broker 2 coordinates the group, and each broker leads one of its partitions. */
const [coordinator, leader] = [2, 3]

async function slowedDown(id: number, seconds: number, limit = 'max-lag: 60s') {
  const cluster = await slowCluster('zookeeper', [`--group.limits=[{group: billing, ${limit}}]`])
  cluster.start()
  await cluster.pass(20)
  cluster.delay([id], () => seconds * 1_000)
  return { ...cluster, hasLagAlert: () => cluster.alertNames().some((name) => name.includes('Consumer')) }
}

it.each([2.5, 25])('a leader that needs %d s delays neither the other partitions nor the alert', async (seconds) => {
  const cluster = await slowedDown(leader, seconds)
  for (let i = 0; i < 30; i++) {
    const { commits, lags } = await cluster.after(5)
    expect((cluster.mock.end - lag - (commits[0] ?? 0)) / recordsPerSecond).toBeLessThanOrEqual(15)
    expect(lags).toEqual([
      lag,
      lag,
      expect.toSatisfy((records: number) => records >= lag && records <= lag + 3 * recordsPerSecond),
    ])
  }
  cluster.mock.stopConsumers()
  await cluster.pass(330)
  expect(cluster.hasLagAlert()).toBe(false)
  const { lags } = await cluster.after(35)
  expect(cluster.hasLagAlert()).toBe(true)
  expect(lags[2]).toBeGreaterThan((365 - 15 - 8 * seconds) * recordsPerSecond)
})

it.each([7, 25])('a coordinator that needs %d s is read, and only a real lag alerts', async (seconds) => {
  const cluster = await slowedDown(coordinator, seconds, 'max-lag: 30s, wait: 0s')
  await cluster.pass(60)
  const lagsByCommit = new Map<number | undefined, number | undefined>()
  for (let i = 0; i < 60; i++) {
    const { commits, lags } = await cluster.after(5)
    expect(lags).toHaveLength(3)
    // The lag changes only with a new reading of the commit.
    expect(lags[0]).toBe(lagsByCommit.get(commits[0]) ?? lags[0])
    lagsByCommit.set(commits[0], lags[0])
  }
  expect(lagsByCommit.size).toBeGreaterThan(2)
  expect(cluster.hasLagAlert()).toBe(false)
  cluster.mock.stopConsumers()
  await cluster.pass(60 + 16 * seconds)
  expect(cluster.hasLagAlert()).toBe(true)
})

it('a slow coordinator is read once in a poll interval, and promptly again after its recovery', async () => {
  const cluster = await slowedDown(coordinator, 0)
  let requests = 0
  cluster.delay([coordinator], ({ api }) => {
    if (api === 'ListGroups') requests++
    return api === 'ListGroups' ? 4_000 : 0
  })
  await cluster.pass(60)
  requests = 0
  await cluster.pass(150)
  expect(requests).toBeGreaterThanOrEqual(5)
  expect(requests).toBeLessThanOrEqual(10)
  cluster.delay([coordinator], () => 0)
  await cluster.pass(60)
  const { commits, lags } = await cluster.after(0)
  expect(lags).toEqual([lag, lag, lag])
  expect((cluster.mock.end - lag - (commits[0] ?? 0)) / recordsPerSecond).toBeLessThanOrEqual(15)
})

it('a slow leader is read once in a poll interval, also if each poll waits for a coordinator', async () => {
  const cluster = await slowedDown(leader, 0)
  let polls = 0
  // The group's own coordinator is read after broker 1, so its commits are requested late in each poll.
  cluster.delay([1], ({ api }) => {
    if (api === 'ListGroups') polls++
    return api === 'ListGroups' ? 1_500 : 0
  })
  cluster.delay([leader], ({ api }) => (api === 'ListOffsets' ? 1_500 : 0))
  await cluster.pass(60)
  polls = 0
  await cluster.pass(150)
  expect(polls).toBeGreaterThanOrEqual(10)
  expect(polls).toBeLessThanOrEqual(11)
})

it.each([2.5, 7])('a leader that needs %d s from the start gets a lag, and no false 0', async (seconds) => {
  const cluster = await slowCluster('zookeeper')
  cluster.delay([leader], () => seconds * 1_000)
  cluster.start()
  for (let passed = 0; passed < 30 + 12 * seconds; passed += 3)
    expect((await cluster.after(3)).lagIn(2).records).not.toBe(0)
  for (let i = 0; i < 8; i++) {
    const { records } = (await cluster.after(5)).lagIn(2)
    expect(records).toBeGreaterThan(0)
    expect(records).toBeLessThanOrEqual(lag + 3 * seconds * recordsPerSecond)
  }
})

it('the earlier high watermark of a slow leader resolves no alert', async () => {
  // The lag of all three partitions exceeds the limit, and that of two does not.
  const cluster = await slowedDown(leader, 0, `max-records: ${2.5 * lag}, wait: 0s`)
  await cluster.pass(30)
  expect(cluster.hasLagAlert()).toBe(true)
  cluster.delay([leader], () => 7_000)
  await cluster.pass(400)
  expect(cluster.alerts.filter(({ labels }) => labels.alertname.includes('Consumer'))).not.toContainEqual(
    expect.objectContaining({ status: 'resolved' }),
  )
})

it.each([
  ['unknown', `max-records: ${2.9 * lag}`],
  ['keeping_up', `max-records: ${5 * lag}`],
  ['keeping_up', 'max-lag: 10m'],
])('a lag that is only roughly known is diagnosed as %s under the limit %s', async (diagnosis, limit) => {
  const cluster = await slowedDown(leader, 7, limit)
  await cluster.pass(60)
  expect(/diagnosis="(\w+)"/.exec(await cluster.run(15))?.[1]).toBe(diagnosis)
})

it('an alert on records resolves although the leader stays a little slow', async () => {
  const cluster = await slowedDown(leader, 0, `max-records: ${5 * lag}, wait: 0s`)
  shiftEnd(cluster, 10 * lag)
  await cluster.pass(60)
  expect(cluster.hasLagAlert()).toBe(true)
  cluster.delay([leader], () => 2_500)
  await cluster.pass(60)
  shiftEnd(cluster, 0)
  await cluster.pass(900)
  expect(cluster.alerts.filter(({ labels }) => labels.alertname.includes('Consumer'))).toContainEqual(
    expect.objectContaining({ status: 'resolved' }),
  )
})

it.each([
  ['before', 0],
  ['after', 2.5],
])('a commit beyond the log end keeps its negative lag if it is made %s the leader slows down', async (_, seconds) => {
  const cluster = await slowedDown(leader, seconds)
  cluster.mock.stopConsumers()
  await cluster.pass(30)
  shiftEnd(cluster, -10_000)
  await cluster.pass(30)
  cluster.delay([leader], () => 2_500)
  if (seconds > 0) await cluster.pass(330)
  for (let i = 0; i < 6; i++) expect((await cluster.after(15)).lags[2]).toBeLessThan(0)
  shiftEnd(cluster, 0)
  expect((await cluster.after(60)).lags[2]).toBeGreaterThan(0)
})

/** Puts the end of the slow leader's partition of `orders` that many records after the ends of the others. */
function shiftEnd({ mock }: Awaited<ReturnType<typeof slowedDown>>, records: number): void {
  const broker = mock.broker(leader)
  const { offsetOf } = broker
  broker.offsetOf = (asked) => {
    const answer = offsetOf(asked)
    const isEnd = asked.topic === 'orders' && asked.timestamp === -1
    return isEnd ? { ...answer, offset: BigInt(mock.end + records) } : answer
  }
}
