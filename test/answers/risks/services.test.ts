import { describe, expect, it } from 'vitest'
import { restartPlanOf } from '../../../src/answers/may-stop/answers.ts'
import type { TopicConfig } from '../../../src/model/facts/configs.ts'
import { serviceNames, serviceTraits, type ServiceName } from '../../../src/model/facts/service.ts'
import { riskReportOf } from '../../../src/answers/risks/report.ts'
import { statusOf } from '../../../src/answers/status/status.ts'
import { configs, down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { kafkaSources, TestStore } from '../../../testbed/scenes/state.ts'
import { answerTo, on, outcome } from '../../../testbed/scenes/stops.ts'

const weak = {
  'default.replication.factor': '1',
  'offsets.topic.replication.factor': '1',
  'controlled.shutdown.enable': 'false',
  'unclean.leader.election.enable': 'true',
}

/** Three brokers with weak defaults. `plain` has one replica, and so has `special` unless it has observers. */
function cluster(declaredService: ServiceName, special: Partial<TopicConfig> = {}): TestStore {
  const store = new TestStore({ sources: kafkaSources.filter((name) => name !== 'offsets') })
  store.store.reconfigure({ bootstrapServers: ['kafka1:9092'], brokerRetentionMs: Infinity, declaredService })
  const known = configs({ plain: 1, special: 1 }, {}, { 1: weak, 2: weak, 3: weak })
  const topics = new Map(
    [...known.topics].map(([name, own]) => [name, name === 'special' ? { ...own, ...special } : own]),
  )
  const partition = special.placement === undefined ? on(2) : { ...on(1, 2, 3), isr: [1, 2] }
  return store
    .receives('topology', topology({ topics: { plain: [on(1)], special: [partition] } }))
    .receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    .receives('reassignments', { access: 'granted', partitions: [] })
    .receives('configs', { ...known, topics })
    .tick(100)
}

describe('risks and fixes', () => {
  it.each(serviceNames)('fit %s', (name) => {
    const { replication, reassignments, hasServerProperties } = serviceTraits[name]
    const report = riskReportOf(cluster(name).state)
    const text = JSON.stringify(report)
    expect(report.risks?.some(({ risk }) => risk === 'rf_one')).toBe(['isr', 'raft'].includes(replication))
    expect(report.reassignment.kind === 'plan').toBe(replication === 'isr' && reassignments !== 'no')
    expect(/server\.properties|Restart/.test(text)).toBe(hasServerProperties)
    expect(text.includes('intelligent rebalancing')).toBe(reassignments === 'unless_rebalancing')
    expect(text.includes('min.insync.replicas')).toBe(report.reassignment.kind === 'plan')
    expect(text).not.toContain('once the cluster is healthy')
  })

  it.each([
    ['is diskless', { isDiskless: true }],
    ['has observers', { placement: { replicas: 2, observers: 1, observerRacks: undefined } }],
  ])('leave alone a topic that %s', (_, special) => {
    const { risks, reassignment, steps } = riskReportOf(cluster('kafka', special).state)
    expect(risks?.find(({ risk }) => risk === 'rf_one')?.names).toEqual(['plain'])
    expect(reassignment.kind === 'plan' && JSON.parse(reassignment.planFileText())).toMatchObject({
      partitions: [{ topic: 'plain' }],
    })
    expect(JSON.stringify(steps)).not.toContain('special')
  })
})

describe('may-stop', () => {
  it('allows a stop on shared storage only while another broker can take over', () => {
    const store = cluster('shared-storage')
    expect(outcome(store, 'broker=1')).toBe('yes')
    expect(restartPlanOf(store.state).rounds).toEqual([[2], [3], [1]])
    expect(answerTo(store, 'broker=1&broker=2&broker=3')?.answer).toBe('no')
    store.receives('liveness', liveness({ 1: up(), 2: down(), 3: down() })).tick(100)
    expect(answerTo(store, 'broker=1')?.answer).toBe('no')
  })

  it('refuses a stop that costs a partition its Raft majority', () => {
    const store = cluster('redpanda').receives('topology', topology({ topics: { plain: [on(1, 2, 3)] } }))
    expect(outcome(store, 'broker=1')).toBe('unknown unknown')
    expect(outcome(store, 'broker=1&broker=2')).toBe('no unknown leaderless')
    expect(JSON.stringify(answerTo(store, 'broker=1&broker=2'))).not.toContain('--force')
  })

  it('still protects the other topics beside a diskless one', () => {
    const store = cluster('kafka', { isDiskless: true })
    expect([outcome(store, 'broker=1'), outcome(store, 'broker=2')]).toEqual(['no single-replica', 'yes'])
  })

  it.each(['redpanda', 'event-hubs', 'confluent-cloud', 'compatible'] as const)(
    'never allows a stop on %s, not even of an empty broker, which may be a voter',
    (name) => {
      expect(answerTo(cluster(name), 'broker=3')).toMatchObject({ answer: 'unknown', canWait: false })
    },
  )
})

it('says that a hidden quorum is not judged, and that the margin depends on it', () => {
  const store = cluster('confluent-cloud').receives('topology', topology({ topics: { plain: [on(1, 2, 3)] } }))
  const status = statusOf(store.state, { version: '1', changes: [] })
  expect(status.summary).toContain('if the service keeps its quorum')
  expect(status.cluster.service?.text).toMatch(/^Declared as Confluent Cloud.*Not judged: the quorum.*disk space/)
})
