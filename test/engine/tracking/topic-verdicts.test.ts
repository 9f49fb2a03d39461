import { describe, expect, it } from 'vitest'
import { topicSummaryOf } from '../../../src/answers/topics/topic-list.ts'
import { topicNamed } from '../../../src/engine/questions/topics/details.ts'
import { toleratedFailures } from '../../../src/engine/questions/what-if/tolerance.ts'
import { produceRate } from '../../../src/engine/tracking/ledger/produce-rate.ts'
import { judgeTopic, type TopicVerdict } from '../../../src/engine/tracking/topic-verdicts.ts'
import { configs, liveness, offsets, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { pageScenes } from '../../../testbed/scenes/page-scenes.ts'
import { healthy, leaderless, quorumLost, rightAfterTheKill, totalOutage } from '../../../testbed/scenes/scenes.ts'
import { ClusterScene } from '../../../testbed/scenes/cluster-scene.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { shop } from '../../../testbed/scenes/topic-scenes.ts'

function verdictOn({ state }: TestStore, name: string): TopicVerdict {
  const topic = topicNamed(state, name)
  if (topic === undefined) throw new Error(`no topic ${name}`)
  return judgeTopic(state, topic)
}

/** The level, the writes, the reads and the tolerated failures. */
function answerOn(store: TestStore, name = 'orders'): string {
  const { level, writes, reads, tolerance } = verdictOn(store, name)
  return `${level} ${writes.answer} ${reads.answer} ${tolerance().failures ?? '?'}`
}

const allUp = liveness({ 1: up(), 2: up(), 3: up() })
const full: PartitionSpec = { leader: 1, replicas: [1, 2, 3] }

/** Three brokers that are up. `minIsr` lacks the topics whose config is not known. */
function clusterWith(
  topics: Record<string, readonly PartitionSpec[]>,
  minIsr: Record<string, number>,
  store = new TestStore(),
): TestStore {
  const metadata = topology({ topics })
  store.receives('topology', metadata).receives('liveness', allUp).receives('configs', configs(minIsr))
  store.receives('reassignments', { access: 'granted', partitions: [] })
  return store.state.sources.has('offsets') ? store.receives('offsets', offsets(metadata, store.now.mono)) : store
}

describe('a topic', () => {
  it.each([
    ['with three replicas and min ISR 2', healthy, 'pay.ments', 'ok yes yes 1'],
    ['with one partition that has a single replica', healthy, 'orders', 'ok yes yes 0'],
    ['whose dead follower is still in the ISR', rightAfterTheKill, 'pay.ments', 'critical no yes -1'],
    ['with one leaderless partition', leaderless, 'orders', 'critical partly partly -1'],
    ['beside a leaderless one', leaderless, 'pay.ments', 'warning yes yes 0'],
    ['in a cluster that cannot fail over', quorumLost, 'pay.ments', 'warning yes yes 0'],
    ['while every broker is down', totalOutage, 'pay.ments', 'critical no no -1'],
  ])('%s', (_, scene, name, expected) => {
    expect(answerOn(scene(), name)).toBe(expected)
  })

  it.each<[string, PartitionSpec, number, string]>([
    ['min ISR 1', full, 1, 'ok yes yes 2'],
    ['min ISR 3', full, 3, 'ok yes yes 0'],
    ['a replica out of sync, and one to spare', { ...full, isr: [1, 2] }, 1, 'warning yes yes 1'],
    ['too few in-sync replicas', { ...full, isr: [1] }, 2, 'critical no yes -1'],
  ])('with %s', (_, partition, minIsr, expected) => {
    const store = clusterWith({ orders: [partition], other: [full] }, { orders: minIsr, other: 2 })
    expect([answerOn(store), answerOn(store, 'other')]).toEqual([expected, 'ok yes yes 1'])
  })

  it('without a replica on the failed broker is not affected', () => {
    const { cluster } = shop()
    expect(answerOn(cluster.kill(4).run(20).store, 'audit-log')).toBe('ok yes yes 1')
    expect(answerOn(cluster.store)).toBe('warning yes yes 0')
  })

  it('whose groups cannot commit says so', () => {
    const { cluster } = shop()
    const verdict = verdictOn(cluster.kill(2, 3, 4).run(20).store, 'orders')
    expect(verdict.stalledGroups).toBe(2)
    expect(topicSummaryOf(cluster.store.state, verdict).summary).toContain('2 of its consumer groups cannot commit')
  })

  it('names the brokers of its own replicas that are in maintenance or do not answer', () => {
    const { cluster } = shop()
    const summaryOf = (name: string) => topicSummaryOf(cluster.store.state, verdictOn(cluster.store, name)).summary
    cluster.stopForMaintenance(4).run(20)
    expect(summaryOf('orders')).toContain('are under-replicated. Broker 4 is in maintenance. No redundancy')
    expect(summaryOf('audit-log')).not.toContain('Broker 4')
    cluster.kill(1).run(20)
    expect(summaryOf('orders')).toContain('Broker 1 does not answer. Broker 4 is in maintenance.')
  })

  it('that takes no writes with acks=all and is partly offline says each in a sentence', () => {
    const { store } = shop().cluster.kill(2, 3, 4).run(20)
    expect(topicSummaryOf(store.state, verdictOn(store, 'orders')).summary).toMatch(
      /^All writes with acks=all fail\. Some partitions cannot be written or read at all\./,
    )
  })

  it('with a leaderless partition does not limit the failure to acks=all', () => {
    const store = leaderless()
    expect(topicSummaryOf(store.state, verdictOn(store, 'orders')).summary).toMatch(/^Some writes and reads fail\./)
  })

  it('with a hanging transaction warns, and names only its own partitions', () => {
    const store = clusterWith({ orders: [full], audit: [full], other: [full] }, { orders: 2, audit: 2, other: 2 })
    const hanging = { partition: 0, records: 5, since: store.now.mono, start: 1, producerId: 7, transactionalId: 'a' }
    const blocked = ['audit', 'orders'].map((topic) => {
      return { ...hanging, topic, isCompleted: true, isUnknownToCoordinators: false }
    })
    store.receives('transactions', { blocked, omitted: 0 })
    expect([answerOn(store), answerOn(store, 'other')]).toEqual(['warning yes yes 1', 'ok yes yes 1'])
    const { summary } = topicSummaryOf(store.state, verdictOn(store, 'orders'))
    expect([summary.includes('orders'), summary.includes('audit')]).toEqual([true, false])
  })

  it.each([
    [[1], 'warning', true],
    [[1, 2], 'ok', false],
  ])('while the ISR of __transaction_state is %j', (isr, level, hasCaveat) => {
    const topics = { orders: [full], __transaction_state: [{ ...full, isr }] }
    const store = clusterWith(topics, { orders: 2, __transaction_state: 2 })
    const topic = topicSummaryOf(store.state, verdictOn(store, 'orders'))
    expect([topic.level, topic.summary.includes('Transactional producers may be unable')]).toEqual([level, hasCaveat])
  })

  it('is not OK while a critical alert outlasts its fault', () => {
    const { state } = clusterWith({ orders: [full] }, { orders: 2 })
    const recovered = { ...state, recoveredAlerts: [{ name: 'KafkaAcksAllWritesStalled', labels: {} }] }
    const verdicts = [recovered, state].flatMap((each) =>
      (each.judgement.partitions?.layout.topics ?? []).map((topic) => topicSummaryOf(each, judgeTopic(each, topic))),
    )
    expect(verdicts).toMatchObject([
      { level: 'warning', toleratedFailures: undefined, summary: expect.stringContaining('may affect') as unknown },
      { level: 'ok', toleratedFailures: 1 },
    ])
  })

  it.each(['calm', 'crash', 'lost-quorum'] as const)('at worst tolerates what the cluster does, in %s', (scene) => {
    const cluster = new ClusterScene({ brokers: 5 })
    pageScenes[scene](cluster.run(4))
    const { state } = cluster.store
    const failures = (state.judgement.partitions?.layout.topics ?? []).map(
      (topic) => judgeTopic(state, topic).tolerance().failures ?? Infinity,
    )
    expect(Math.min(...failures)).toBe(Math.max(-1, toleratedFailures(state) ?? Infinity))
  })
})

describe('the answer is not known', () => {
  it.each([
    ['topology', 'unknown unknown unknown ?', 'stale'],
    ['liveness', 'unknown unknown unknown ?', 'stale'],
    ['offsets', 'unknown unknown yes ?', 'offsets'],
  ] as const)('while the source %s is stale, and only so long', (source, expected, cause) => {
    const store = clusterWith({ orders: [full] }, { orders: 2 })
    const metadata = topology({ topics: { orders: [full] } })
    for (let seconds = 0; seconds < 60; seconds += 4) {
      store.tick(4_000)
      if (source !== 'liveness') store.receives('liveness', allUp)
      if (source !== 'topology') store.receives('topology', metadata)
      if (source !== 'offsets') store.receives('offsets', offsets(metadata, store.now.mono))
    }
    expect([answerOn(store), verdictOn(store, 'orders').unknownCause]).toEqual([expected, cause])
    expect(answerOn(clusterWith({ orders: [full] }, { orders: 2 }, store))).toMatch(/ yes yes /)
  })

  it('for an outage that only stale metadata shows', () => {
    expect(answerOn(leaderless().pass(60_000).receives('liveness', allUp))).toBe('unknown unknown unknown ?')
  })

  it('for writes without min ISR, but only if a replica is out of sync', () => {
    const store = clusterWith({ orders: [{ ...full, isr: [1, 2] }], full: [full], other: [full] }, { other: 2 })
    expect(['orders', 'full', 'other'].map((name) => answerOn(store, name))).toEqual([
      'unknown unknown yes ?',
      'ok yes yes ?',
      'ok yes yes 1',
    ])
    expect(verdictOn(store, 'full').tolerance()).toMatchObject({ gap: 'min_isr', failuresForReads: 2 })
  })

  it('for a leader that lacks the listener of the exporter', () => {
    const store = clusterWith({ orders: [{ ...full, leader: -2 }] }, { orders: 2 })
    expect(answerOn(store)).toBe('unknown unknown unknown ?')
  })

  it('for the partitions of a broker whose disk hangs, even those that get no writes', () => {
    const { cluster } = shop()
    const verdict = verdictOn(cluster.hangDisk(3).run(50).store, 'audit-log')
    expect([verdict.writes.answer, verdict.unknownCause, verdict.troubledBrokers]).toEqual([
      'unknown',
      'follower',
      expect.arrayContaining([3]),
    ])
  })

  it("for the canary's topic, whose health is not judged", () => {
    const store = clusterWith({ canary: [{ leader: -1, replicas: [1], isr: [] }], orders: [full] }, { orders: 2 })
    store.store.reconfigure({ bootstrapServers: [], brokerRetentionMs: 3_600_000, canaryTopic: 'canary' })
    expect([answerOn(store, 'canary'), verdictOn(store, 'canary').unknownCause]).toEqual([
      'unknown unknown unknown ?',
      'canary',
    ])
  })
})

it('answers without offsets if the set-up never reads them', () => {
  const store = new TestStore({ sources: ['liveness', 'topology', 'reassignments', 'configs'] })
  expect(answerOn(clusterWith({ orders: [full] }, { orders: 2 }, store))).toBe('ok yes yes 1')
})

describe('the produce rate', () => {
  const metadata = topology({ topics: { orders: [full, full] } })
  /** Polls every 5 s, with these high watermarks for both partitions. */
  function polled(...ends: readonly number[]): TestStore {
    const store = new TestStore()
    for (const end of ends) {
      store.pass(5_000).receives('topology', metadata).receives('liveness', allUp)
      const { layout } = store.state.judgement.partitions ?? metadata.partitions
      const fact = {
        ...offsets(metadata, store.now.mono),
        layout,
        latest: Float64Array.of(end, end),
        commits: undefined,
      }
      store.receives('offsets', fact)
    }
    return store
  }

  it.each([
    ['of a busy topic', [0, 50, 100, 150, 200], 20],
    ['of an idle topic', [7, 7, 7, 7, 7], 0],
    ['is not known in the first seconds', [0, 50], undefined],
    ['is not known right after a truncation', [0, 50, 100, 150, 10, 60], undefined],
    ['leaves out the time before a truncation', [0, 500, 1_000, 10, 15, 20, 25], 2],
  ])('%s', (_, ends, rate) => {
    expect(produceRate(polled(...ends).state, 'orders')).toBe(rate)
  })

  it('is not known without current offsets', () => {
    expect(produceRate(polled(0, 50, 100, 150, 200).tick(60_000).state, 'orders')).toBeUndefined()
  })
})
