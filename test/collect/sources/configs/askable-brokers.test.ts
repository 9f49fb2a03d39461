import { describe, expect, it } from 'vitest'
import { askableBrokers } from '../../../../src/collect/sources/configs/askable-brokers.ts'
import { callOf, GatedBrokers, type GatedBroker } from '../../../support/gated-brokers.ts'

const topicConfigs = callOf('DescribeConfigs', 'topics')

async function withFirstBlocked() {
  const cluster = new GatedBrokers()
  const all = [await cluster.add(), await cluster.add(), await cluster.add()] as const
  const block = async (broker: GatedBroker): Promise<void> => {
    broker.handlers.block(({ api }) => api === 'DescribeConfigs')
    await cluster.ask(broker, topicConfigs)
  }
  /** The ids of the brokers that may be asked in so many minutes. */
  const askable = (minutes = 0, { hasQuorum = false, brokers = all.slice() } = {}): string =>
    askableBrokers(cluster.gates, brokers, cluster.clock().mono + minutes * 60_000, hasQuorum)
      .map(({ id }) => id)
      .join('')
  expect(askable()).toBe('123')
  await block(all[0])
  return { cluster, all, block, askable }
}

describe('a broker that has not answered a request for topic configs', () => {
  it('gets no second request, and no other broker gets one for five minutes', async () => {
    const { cluster, all, askable } = await withFirstBlocked()
    expect([askable(4.9), askable(5), askable(600)]).toEqual(['', '23', '23'])
    all[0].handlers.thaw()
    await cluster.settle()
    expect(askable()).toBe('123')
  })

  it('doubles the pause if it is the second such broker, until one of the two responds', async () => {
    const { cluster, all, block, askable } = await withFirstBlocked()
    await block(all[1])
    expect([askable(9.9), askable(10)]).toEqual(['', '3'])
    all[0].handlers.thaw()
    await cluster.settle()
    expect(askable()).toBe('13')
  })

  it('delays no other broker while ZooKeeper has a quorum, unless it is the second such broker', async () => {
    const { all, block, askable } = await withFirstBlocked()
    expect(askable(0, { hasQuorum: true })).toBe('23')
    await block(all[1])
    expect(askable(0, { hasQuorum: true })).toBe('')
  })

  it('delays no other broker while it is down', async () => {
    const { all, askable } = await withFirstBlocked()
    expect(askable(0, { brokers: all.slice(1) })).toBe('23')
  })

  it('still has a blocked thread after it was paused', async () => {
    const { cluster, all, askable } = await withFirstBlocked()
    cluster.interruptProbes(all[0], 'hung')
    await cluster.pass(10)
    expect(askable()).toBe('')
  })

  it('may be asked at once after a restart, but not after a closed connection alone', async () => {
    const { cluster, all, askable } = await withFirstBlocked()
    all[0].fake.dropAll()
    await cluster.pass(10)
    expect(askable()).toBe('')
    cluster.isUnlisted = true
    cluster.interruptProbes(all[0], 'refused')
    expect(askable()).toBe('123')
  })
})
