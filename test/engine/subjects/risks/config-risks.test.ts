import { describe, expect, it } from 'vitest'
import { plainKafka } from '../../../../src/model/facts/service.ts'
import type { Configs } from '../../../../src/model/facts/configs.ts'
import { judgeConfigRisks } from '../../../../src/engine/subjects/risks/config-risks.ts'
import { addressOf, configs, topology, type TopologySpec } from '../../../../testbed/scenes/facts.ts'

function risks(spec: TopologySpec, known?: Configs): string[] {
  const { brokers, partitions } = topology(spec)
  return judgeConfigRisks(
    partitions,
    new Map(brokers.map(({ id, rack }) => [id, rack])),
    known,
    [],
    undefined,
    plainKafka,
  ).map(({ scope, name, risk }) => [scope, name, risk].join(' '))
}

const racked = (...racks: readonly (string | undefined)[]) =>
  racks.map((rack, i) => ({ id: i + 1, ...addressOf(i + 1), rack }))
const rf = (...replicas: readonly number[]) => [{ leader: replicas[0] ?? 1, replicas }]
const ofBroker = (values: Readonly<Record<string, string>>): Configs => configs({}, {}, { 7: values })

describe('config risks', () => {
  it.each<[why: string, TopologySpec, Configs | undefined, string[]]>([
    ['no risk is reported for unknown configs', { topics: { t: rf(1, 2, 3) } }, undefined, []],
    ['two replicas, one of them needed', { topics: { t: rf(1, 2) } }, configs({ t: 1 }), []],
    ['one replica', { topics: { t: rf(1) } }, configs({ t: 1 }), ['topic t rf_one']],
    [
      'one of several partitions has one replica',
      { topics: { t: [...rf(1, 2), ...rf(2)] } },
      configs({ t: 1 }),
      ['topic t rf_one'],
    ],
    [
      'an internal topic with one replica',
      { topics: { __consumer_offsets: rf(1) } },
      undefined,
      ['topic __consumer_offsets internal_topic_rf_one'],
    ],
    ['every replica is needed', { topics: { t: rf(1, 2) } }, configs({ t: 2 }), ['topic t min_isr_equals_rf']],
    [
      'min ISR exceeds the replica count',
      { topics: { t: rf(1, 2) } },
      configs({ t: 3 }),
      ['topic t min_isr_equals_rf'],
    ],
    ['a topic without partitions', { topics: { t: [] } }, configs({ t: 1 }), []],
    ['every broker in one rack', { brokers: racked('a', 'a') }, undefined, ['cluster  single_rack']],
    ['one broker alone', { brokers: racked('a') }, undefined, []],
    ['no broker has a rack', { brokers: racked(undefined, undefined) }, undefined, []],
    ['some brokers have no rack', { brokers: racked('a', undefined) }, undefined, ['cluster  rack_missing']],
    [
      'replicas in one of two racks',
      { brokers: racked('a', 'a', 'b'), topics: { t: [...rf(1, 3), ...rf(2, 1)] } },
      undefined,
      ['topic t single_rack'],
    ],
    ['replicas in both racks', { brokers: racked('a', 'a', 'b'), topics: { t: rf(1, 3) } }, undefined, []],
    [
      'a single replica is no rack risk',
      { brokers: racked('a', 'b'), topics: { t: rf(1) } },
      undefined,
      ['topic t rf_one'],
    ],
    ['a replica whose broker is gone', { brokers: racked('a', 'b'), topics: { t: rf(1, 9) } }, undefined, []],
    [
      'internal topics without redundancy',
      {},
      ofBroker({
        'offsets.topic.replication.factor': '1',
        'transaction.state.log.replication.factor': '1',
        'transaction.state.log.min.isr': '1',
      }),
      ['broker 7 offsets_topic_rf_one', 'broker 7 transaction_log_rf_one', 'broker 7 transaction_log_min_isr_one'],
    ],
    [
      "share groups' state without redundancy",
      {},
      ofBroker({
        'share.coordinator.state.topic.replication.factor': '1',
        'share.coordinator.state.topic.min.isr': '1',
      }),
      ['broker 7 share_state_rf_one', 'broker 7 share_state_min_isr_one'],
    ],
    [
      'a safely configured broker',
      {},
      ofBroker({
        'offsets.topic.replication.factor': '3',
        'unclean.leader.election.enable': 'false',
        'controlled.shutdown.enable': 'true',
      }),
      [],
    ],
    [
      'broker defaults',
      {},
      ofBroker({
        'default.replication.factor': '1',
        'unclean.leader.election.enable': 'true',
        'controlled.shutdown.enable': 'false',
      }),
      ['broker 7 controlled_shutdown_disabled', 'broker 7 unclean_election_enabled', 'broker 7 default_rf_one'],
    ],
    [
      'with dedicated controllers, the default applies to auto-created topics',
      {},
      ofBroker({ 'process.roles': 'broker', 'default.replication.factor': '1', 'auto.create.topics.enable': 'true' }),
      ['broker 7 default_rf_one'],
    ],
    [
      'with dedicated controllers and no auto-creation, the default is unused',
      {},
      ofBroker({ 'process.roles': 'broker', 'default.replication.factor': '1', 'auto.create.topics.enable': 'false' }),
      [],
    ],
    [
      'a combined node decides for every new topic',
      {},
      ofBroker({
        'process.roles': 'broker,controller',
        'default.replication.factor': '1',
        'auto.create.topics.enable': 'false',
      }),
      ['broker 7 default_rf_one'],
    ],
  ])('%s', (_, spec, known, expected) => {
    expect(risks(spec, known)).toEqual(expected)
  })

  it('unclean elections allowed for a topic', () => {
    const topics = new Map([['t', { minInsyncReplicas: 1, uncleanElection: true, observedAt: 0 }]])
    expect(risks({ topics: { t: rf(1, 2) } }, configs({}, { topics }))).toEqual(['topic t unclean_election_enabled'])
  })
})

describe('brokers that differ in min.insync.replicas', () => {
  const { partitions } = topology({ topics: { t: [{ leader: 1, replicas: [1, 2] }] } })
  const topic = { minInsyncReplicas: 1, inheritsMinIsr: true, uncleanElection: false, observedAt: 0 }
  const brokers = { 1: { 'min.insync.replicas': '1' }, 2: { 'min.insync.replicas': '2' } }
  const known = configs({}, { topics: new Map([['t', topic]]) }, brokers)
  const risksOf = (ids: readonly number[]) =>
    judgeConfigRisks(partitions, new Map(ids.map((id) => [id, undefined])), known, [], undefined, plainKafka).map(
      ({ risk }) => risk,
    )

  it('are a risk, and the higher value counts for topics', () => {
    expect(risksOf([1, 2])).toEqual(['min_isr_differs', 'min_isr_equals_rf'])
  })

  it('are no risk once the differing broker has been removed', () => {
    expect(risksOf([1])).toEqual([])
  })
})

it("the canary's topic is no risk", () => {
  const single = [{ leader: 1, replicas: [1] }]
  const { partitions } = topology({ topics: { canary: single, orders: single } })
  expect(judgeConfigRisks(partitions, new Map([[1, undefined]]), undefined, [], 'canary', plainKafka)).toMatchObject([
    { scope: 'topic', name: 'orders', risk: 'rf_one' },
  ])
})
